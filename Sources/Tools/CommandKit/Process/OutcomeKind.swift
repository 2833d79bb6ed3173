// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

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
        case .refused: "refused, \(noEffectText)"
        case .rolledBack: "a switch was rolled back"
        case .unknown: "unknown, `prodha history` shows whether it was done"
        case .halfway: "begun and not finished"
        case .usage: "usage"
        case .unreachable: "no peer could be asked"
        case .cannotWrite: "a file cannot be written"
        case .denied: "the peers refuse the token"
        case .badConfiguration: "the configuration file cannot be used"
        case .interrupted: "after ^C, if \(noEffectText)"
        }
    }

    /// The paragraph of a command's help that lists its outcomes.
    /// - Parameters:
    ///   - own: the outcomes that mean something more particular for this command.
    ///   - further: exit codes that are no outcome of a command, such as those of the daemon.
    public static func help(_ kinds: [Self], own: [Self: String] = [:], further: [Int32: String] = [:]) -> String {
        let all: [(Int32, String)] =
            kinds.map { ($0.exitCode, $0.meaning) } + own.map { ($0.exitCode, $1) } + further.map { ($0, $1) }
        return "Exit codes: " + all.sorted { $0.0 < $1.0 }.map { "\($0) \($1)" }.joined(separator: "; ") + "."
    }

    /// The message of a command that has ended this way without any effect.
    package func withoutEffect(_ reason: String) -> String {
        isSuccess ? Vocabulary.withoutEffect(reason) : "\(noEffectText): \(reason)"
    }
}
