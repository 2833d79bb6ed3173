// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A version of Leap or Spring, such as `v5.0.3` or `1.2`. A chain's fork counts as the version whose number it has:
/// WAX appends its own, as in `v5.0.3wax02`, and TelosZero continues Spring's, as in `v1.4.1`.
public struct NodeosVersion: Hashable, Comparable, Sendable {
    /// Spring succeeds Leap 5, and counts from 1 again.
    public enum Family: Comparable, Sendable {
        case leap, spring
    }

    /// A version such as `v2.0.0-dev1` precedes `v2.0.0` and its release candidates.
    enum Stage: Comparable, Sendable {
        case development, release
    }

    /// The newest version of each major number that prodha was run with, as in the table of Documentation/reference/nodeos.md.
    /// Forks continue an old number, so a later major version says nothing about them.
    private static let tried = [
        NodeosVersion(family: .leap, major: 4, minor: 1, patch: 0, stage: .release),
        NodeosVersion(family: .leap, major: 5, minor: 0, patch: 3, stage: .release),
        NodeosVersion(family: .spring, major: 1, minor: 2, patch: 2, stage: .release),
        NodeosVersion(family: .spring, major: 2, minor: 0, patch: 0, stage: .development),
    ]

    /// The newest tried version with this one's major number.
    var newestTried: NodeosVersion? { Self.tried.last { $0.major == major } }

    public let family: Family
    public let major: Int
    public let minor: Int
    let patch: Int
    let stage: Stage

    public var name: String { "\(family == .spring ? "Spring" : "Leap") \(major).\(minor)" }
    var fullName: String { "\(name).\(patch)\(stage == .development ? "-dev" : "")" }

    public static func < (a: Self, b: Self) -> Bool {
        (a.family, a.major, a.minor, a.patch, a.stage) < (b.family, b.major, b.minor, b.patch, b.stage)
    }
}

extension NodeosVersion {
    /// Nil unless it is Leap 4 or 5, or Spring 1 or 2. EOSIO had the numbers 1 and 2 as well, so a caller that has the
    /// text from a nodeos must rule that out by other means.
    public init?(_ text: String) {
        let numbers = text.drop { $0 == "v" }.prefix { $0 == "." || $0.isASCII && $0.isNumber }
            .split(separator: ".", omittingEmptySubsequences: false).map { Int($0) }
        func number(_ index: Int) -> Int { numbers.dropFirst(index).first.flatMap { $0 } ?? 0 }
        let family: Family
        switch number(0) {
        case 1, 2: family = .spring
        case 4, 5: family = .leap
        default: return nil
        }
        let stage: Stage = text.drop { $0 != "-" }.hasPrefix("-dev") ? .development : .release
        self.init(family: family, major: number(0), minor: number(1), patch: number(2), stage: stage)
    }
}
