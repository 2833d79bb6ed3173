// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// The steps of a switch, in their order, as the plan and the progress show them.
public enum Step: String, CaseIterable, Hashable, Sendable {
    case look
    case begin
    case catchUp = "catch up"
    case stop
    case hold
    case handOver = "hand over"
    case activate
    case standDown = "stand down"
    case prove
    case close
    /// This step and the following ones belong to a rollback.
    case seal
    case restart
    case closeBack = "close again"

    /// The steps of a switch that succeeds.
    public static func plan(fromIsLost: Bool) -> [Step] {
        fromIsLost
            ? [.look, .begin, .activate, .prove, .close]
            : [.look, .begin, .catchUp, .stop, .hold, .handOver, .activate, .standDown, .prove, .close]
    }

    /// The step's time limit.
    public func limitMS(fromIsLost: Bool) -> Int64 {
        switch self {
        // The new region first fetches the blocks that it lacks, and may have to change its leader for that.
        case .activate where fromIsLost: 30_000
        case .look, .begin, .stop, .hold, .handOver, .activate, .close: 5_000
        case .catchUp: 60_000
        case .prove, .standDown, .closeBack: 10_000
        case .seal, .restart: 15_000
        }
    }

    /// Describes the step for the plan and the progress output.
    public func action(_ record: SwitchRecord, fromIsLost: Bool) -> String {
        let (old, new) = (record.from, record.to)
        let leaders = fromIsLost ? "the leader of \(new) for its state" : "the leaders of both regions for their state"
        let logs = fromIsLost ? "the log of \(new)" : "the logs of both regions"
        return switch self {
        case .look: "asks \(leaders)"
        case .begin: "writes into \(logs) that the switch has begun; no other one can begin"
        case .catchUp: "waits until the nodeos of \(new) are close behind the head of \(old), which still produces"
        case .stop: "makes \(old) standby: its last block is signed and committed, and it stops signing"
        case .hold: "waits until the nodeos of \(new) can continue from the last block of \(old)"
        case .handOver: "records that \(old) may start again only if \(new) can no longer start"
        case .activate: "makes \(new) active, to continue from that block"
        case .standDown: "makes \(old) standby"
        case .prove: "waits until a peer of \(new) that does not lead has a new block"
        case .close: "writes into \(logs) how the switch ended"
        case .seal: "raises the epoch of \(new), so that an activation on its way is refused"
        case .restart: "makes \(old) active again, at an epoch above all known"
        case .closeBack: "writes into \(logs) that the switch was rolled back"
        }
    }

    /// Describes what happens if the step fails or times out.
    public func wayBack(_ record: SwitchRecord) -> String {
        switch self {
        case .look: "nothing has been begun"
        case .begin, .catchUp: "\(record.from) continues; the switch is closed"
        case .stop, .hold, .handOver: "\(record.from) is made active again"
        case .activate: "\(record.to) is kept from starting, then \(record.from) is made active again"
        case .standDown, .prove, .close: "\(record.to) stays active; the switch can no longer be rolled back"
        case .seal, .restart, .closeBack: "it stays halfway, and says so"
        }
    }
}

/// The bounds of a switch, apart from the time limits of single steps.
public enum SwitchLimits {
    /// The longest time between stopping the old region and activating the new one. After it, the switch rolls back.
    public static let gapMS: Int64 = 10_000
    /// The time limit of each phase: going forward, rolling back, and finishing after the activation.
    public static let phaseMS: Int64 = 120_000
    /// A request without a visible effect is sent again after this time.
    public static let retryMS: Int64 = 500
    /// How often a refused base is offered: the leader's nodeos may be about to receive that block.
    public static let baseTries = 4
    /// The pause between two readings while there is nothing to send.
    public static let pauseMS: Int64 = 50
    /// A command tells both leaders at this interval that it still drives the switch.
    public static let heartbeatMS: Int64 = 1_000
    /// The peers finish a switch whose command has been silent for this long. The command's requests time out sooner.
    public static let abandonedMS: Int64 = 5_000
    /// The old region is stopped once the new region's nodeos are at most this many blocks behind.
    public static let nearBlocks: UInt32 = 4
}
