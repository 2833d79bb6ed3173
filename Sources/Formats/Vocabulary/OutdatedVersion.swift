// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The version of a peer that is too old to run beside this program. It gets no link, and commands do not use its status,
/// because the members that its reports lack would otherwise have to be guessed.
public struct OutdatedVersion: Hashable, Sendable, CustomStringConvertible {
    /// The oldest release from which a group upgrades peer by peer.
    private static let oldestSupported: [Int] = [0, 6, 0]
    private static let supportedName: String = oldestSupported.map(String.init).joined(separator: ".")

    public static let remedy: String =
        "upgrade it to \(supportedName) first, or stop the whole group and start it with this version"

    private let numbers: [Int]

    /// Nil unless the text names an older release.
    /// - Parameter version: as a greeting or a status has it: "0.6.0", or "0.6.0+1a2b3c4".
    public init?(_ version: String) {
        numbers = version.prefix { $0 != "+" }.split(separator: ".").compactMap { Int($0) }
        guard numbers.count == Self.oldestSupported.count, numbers.lexicographicallyPrecedes(Self.oldestSupported)
        else { return nil }
    }

    /// The rest of a sentence about the peer.
    public var description: String {
        "runs version \(numbers.map(String.init).joined(separator: ".")), which is older than \(Self.supportedName)"
    }
}
