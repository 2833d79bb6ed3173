// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
//
// Vocabulary declares the types that the replicated state, the API and the commands share, such as reasons, region
// states and the switch record. It imports nothing.

/// A name from a list that later versions may extend. An unknown name is preserved.
public protocol Word: RawRepresentable, Codable, Hashable, Sendable, CustomStringConvertible, ExpressibleByStringLiteral
where RawValue == String {
    init(rawValue: String)
}

extension Word {
    public init(stringLiteral word: String) { self.init(rawValue: word) }
    public var description: String { rawValue }
}
