// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc

/// A file or folder that this user may not read. What it holds is unknown, and never taken for absent or for correct.
public struct DeniedRead: Error, Hashable, Sendable, CustomStringConvertible {
    public static let remedy = "repeat the command with sudo"

    public let path: String

    /// Nil if it can be read, or certainly does not exist.
    public init?(_ path: String) {
        guard access(path, R_OK) != 0, errno == EACCES else { return nil }
        self.path = path
    }

    public init?(firstOf paths: [String]) {
        guard let first = paths.lazy.compactMap({ Self($0) }).first else { return nil }
        self = first
    }

    public var description: String { "this user may not read \(path); \(Self.remedy)" }

    /// The message for a file that could not be read: the denial, or else `otherwise`.
    public static func text(for path: String, otherwise: String) -> String { Self(path)?.description ?? otherwise }
}
