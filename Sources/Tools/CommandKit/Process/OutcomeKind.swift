// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// How a command has ended. The exit code follows from it.
public enum OutcomeKind: String, CaseIterable, Hashable, Sendable {
    case done
    /// The requested state was already in effect, or there is no switch to resume.
    case unchanged
    /// A dry run found no obstacle.
    case wouldBegin = "would_begin"
    case failed
    /// A command that only looks has found something wrong, or has not found what it was asked for.
    case degraded
    case refused
    case rolledBack = "rolled_back"
    case unknown
    case halfway
    case usage
    case unreachable
    case cannotWrite = "cannot_write"
    case denied
    case badConfiguration = "bad_configuration"
    case interrupted

    public var exitCode: Int32 {
        switch self {
        case .done, .unchanged, .wouldBegin: 0
        case .failed: 1
        case .degraded: 2
        case .refused: 3
        case .rolledBack: 4
        case .unknown: 5
        case .halfway: 6
        case .usage: 64
        case .unreachable: 69
        case .cannotWrite: 74
        case .denied: 77
        case .badConfiguration: 78
        case .interrupted: 130
        }
    }

    public var isSuccess: Bool { exitCode == 0 }

    /// What the exit code means, for the help and for the manual's table.
    public var meaning: String {
        switch self {
        case .done, .unchanged, .wouldBegin: "done, or nothing to do"
        case .failed: "failed"
        case .degraded: "the command has found a problem, or its result is incomplete"
        case .refused: "refused, \(Self.noEffect)"
        case .rolledBack: "a switch was rolled back"
        case .unknown: "unknown, `prodha history` shows whether it was done"
        case .halfway: "begun and not finished"
        case .usage: "usage"
        case .unreachable: "no peer could be asked"
        case .cannotWrite: "a file cannot be written"
        case .denied: "the peers refuse the token"
        case .badConfiguration: "the configuration file cannot be used"
        case .interrupted: "after ^C, if \(Self.noEffect)"
        }
    }

    /// The paragraph of a command's help that lists these outcomes.
    public static func help(_ kinds: [Self]) -> String {
        "Exit codes: " + kinds.map { "\($0.exitCode) \($0.meaning)" }.joined(separator: "; ") + "."
    }

    private static let noEffect: String = "nothing was done"

    /// The message of a command that has ended this way without any effect.
    package func withoutEffect(_ reason: String) -> String {
        isSuccess ? "\(reason); \(Self.noEffect)" : "\(Self.noEffect): \(reason)"
    }
}
