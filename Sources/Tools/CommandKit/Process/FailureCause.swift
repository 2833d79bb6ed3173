// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes

/// Why a command was refused or has failed. Code and tests compare the cause; the message only explains it to a person.
public enum FailureCause: Hashable, Sendable {
    /// The name of a peer's error, or of the check that refuses a switch.
    case reported(String)

    // The operator's input.
    case notConfirmed, needsForce, readOnly, needsShell, interrupted
    case unknownRegion, unknownPeer, unknownGroup, anotherGroup, isSite
    case unauthorized, credentials

    // The state of the group.
    case noPeer, noLeader, leaderUnreachable, hasQuorum, twoGroups, onlyWitnesses, noSurvivor, memberRemoved
    case noVoteYet, noStartBlock, noProducer, peersRemain, outcomeUnknown, unreadableAnswer, httpError

    // A switch or a drill.
    case laterVersion, notActivated, overtaken, noBlock, notBack, notReady

    // This machine.
    case commandFailed, notStopped, cannotRead, cannotRun, damaged, outputFailed, benchFailed

    // JSON output has the name of the outcome for each of the following.

    /// No peer answers.
    case noAnswer
    /// What the plan was made for is no longer true.
    case planOutdated
    /// The regions' reports do not allow the switch to begin or to continue.
    case regionsObject
    /// Blocks or votes could be lost without this machine or region.
    case neededByGroup
    /// The chain may need the key, or the group would have none left.
    case keyNeeded
    /// Another command or a snapshot is under way on this machine or in its region.
    case otherWork
    case noRoom
    /// No snapshot can be made or used.
    case noSnapshot
    /// Only the leader's nodeos could make a snapshot.
    case onlyLeader
    /// A restore would move a block log aside that may be the only one with its blocks.
    case onlyBlockLog
    /// The chain is another one than the region's, or it is not known.
    case chainUnproved
    /// A restore would give up blocks that nothing else has, or that must stay.
    case blocksNeeded
    /// nodeos could not be stopped and started again as it runs now.
    case cannotRestartNodeos
    /// Files that exist, or that would be written, do not allow the change.
    case files

    /// The name in JSON output. Nil if that of the outcome stands there.
    public var name: String? {
        switch self {
        case .reported(let name): name
        case .notConfirmed: "not_confirmed"
        case .needsForce: "needs_force"
        case .readOnly: "read_only"
        case .needsShell: "needs_shell"
        case .interrupted: "interrupted"
        case .unknownRegion: "unknown_region"
        case .unknownPeer: "unknown_peer"
        case .unknownGroup: "unknown_group"
        case .anotherGroup: "another_group"
        case .isSite: "is_site"
        case .unauthorized: "unauthorized"
        case .credentials: "credentials"
        case .noPeer: "no_peer"
        case .noLeader: "no_leader"
        case .leaderUnreachable: "unreachable"
        case .hasQuorum: "has_quorum"
        case .twoGroups: "two_groups"
        case .onlyWitnesses: "witness"
        case .noSurvivor: "no_survivor"
        case .memberRemoved: "member_removed"
        case .noVoteYet: "no_vote_yet"
        case .noStartBlock: "no_start_block"
        case .noProducer: "no_producer"
        case .peersRemain: "peers_remain"
        case .outcomeUnknown: "outcome_unknown"
        case .unreadableAnswer: "garbage"
        case .httpError: "http_error"
        case .laterVersion: "later_version"
        case .notActivated: "not_activated"
        case .overtaken: "overtaken"
        case .noBlock: "no_block"
        case .notBack: "not_back"
        case .notReady: "not_ready"
        case .commandFailed: "command_failed"
        case .notStopped: "not_stopped"
        case .cannotRead: "cannot_read"
        case .cannotRun: "cannot_run"
        case .damaged: "damaged"
        case .outputFailed: "output_failed"
        case .benchFailed: "bench_failed"
        case .noAnswer, .planOutdated, .regionsObject, .neededByGroup, .keyNeeded, .otherWork, .noRoom, .noSnapshot,
            .onlyLeader, .onlyBlockLog, .chainUnproved, .blocksNeeded, .cannotRestartNodeos, .files:
            nil
        }
    }
}

extension FailureCause {
    /// The error that a peer has answered with, or would.
    public static func peerError(_ kind: ErrorKind) -> Self { .reported(kind.name) }
}
