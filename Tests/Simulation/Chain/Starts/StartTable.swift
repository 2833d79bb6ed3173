// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Every way in which a region can begin to produce, against every kind of chain, group and evidence. `StartRun` acts a cell out.

import Guard

/// One cell of the table.
public struct StartCell: Hashable, Sendable, CustomStringConvertible {
    enum Way: Hashable, Sendable {
        case activate
        /// `activate --take-over`, after the watched nodeos has ended.
        case takeOver
        /// `is_active_raft_cluster` is edited.
        case files
        case namedBase
        case plannedSwitch
        case rollback
        /// The API's `force` without a switch.
        case forcedActivation
        case forcedSwitch
        case ownBranch
        case confirm
        case survive
        /// All peers of an active region start again.
        case groupReturn

        /// A new `StartMode` does not compile until it has its ways here, and these until they have their rows.
        static func all(of mode: StartMode) -> [Way] {
            switch mode {
            case .byHand: [.activate, .takeOver, .files]
            case .namedBase: [.namedBase]
            case .plannedSwitch: [.plannedSwitch]
            case .rollback: [.rollback]
            case .forced: [.forcedActivation, .forcedSwitch]
            case .ownBranch: [.ownBranch]
            case .confirmation: [.confirm]
            case .survival: [.survive]
            case .groupReturn: [.groupReturn]
            }
        }
    }

    enum Standing: CaseIterable, Sendable {
        case sole
        case several
        /// The only producer, whose files have `nodeos.producers`.
        case soleWithDefaultFile
    }

    enum Machines: CaseIterable, Sendable {
        case threeNodeos
        case witness
        /// A group with a witness has lost the nodeos of its leader.
        case oneNodeosLeft
    }

    enum Evidence: Int, CaseIterable, Sendable {
        case quiet
        /// A plain nodeos makes the producer's blocks.
        case blocksArrive
        /// A listed node names a much higher head, and never sends it.
        case higherBlockAnnounced
        /// The other region reports that it has been activated later.
        case laterEpoch

        // The evidence changes. A plain nodeos makes the producer's blocks in each of these.
        /// The region's links to the chain are cut before that nodeos begins.
        case nodeosGetsNothing
        /// The region's only relay is 10 s behind. A sole producer's other signer has just stopped. In a force, it was the lost region.
        case oldBlocksArrive
        /// The blocks have arrived, and then the links fail for 8 s from the beginning of a turn.
        case linkFailsDuringStart
        /// The chain has blocks that none of the region's machines has seen. Their signer has stopped, and the links return 15 s
        /// after the command.
        case dataIsFromBackup
        /// It begins when the region has produced.
        case signerAppears

        var changes: Bool { rawValue >= Self.nodeosGetsNothing.rawValue }
    }

    enum Outcome: Sendable {
        case starts
        /// No command is refused, and the region makes no block.
        case waits
        case refused
        /// With evidence that changes: the region commits a block for a slot or a height that the other signer has published.
        case signsTwice
        /// It has done so for two turns at most, and has stopped.
        case yields
    }

    let way: Way
    let standing: Standing
    let machines: Machines
    let evidence: Evidence

    public static let all = StartMode.allCases.flatMap(Way.all).flatMap { way in
        Standing.allCases.flatMap { standing in
            Machines.allCases.flatMap { machines in
                Evidence.allCases.filter { !$0.changes || machines == .witness }.map {
                    StartCell(way: way, standing: standing, machines: machines, evidence: $0)
                }
            }
        }
    }

    /// One cell for each way in which a start has gone wrong beside real nodeos.
    public static let sample = [
        StartCell(way: .takeOver, standing: .several, machines: .oneNodeosLeft, evidence: .quiet),
        StartCell(way: .confirm, standing: .several, machines: .witness, evidence: .blocksArrive),
        StartCell(way: .survive, standing: .several, machines: .witness, evidence: .blocksArrive),
        StartCell(way: .activate, standing: .soleWithDefaultFile, machines: .witness, evidence: .blocksArrive),
        StartCell(way: .ownBranch, standing: .several, machines: .witness, evidence: .blocksArrive),
        StartCell(way: .survive, standing: .sole, machines: .witness, evidence: .blocksArrive),
        StartCell(way: .survive, standing: .sole, machines: .witness, evidence: .nodeosGetsNothing),
        StartCell(way: .groupReturn, standing: .sole, machines: .witness, evidence: .dataIsFromBackup),
        StartCell(way: .groupReturn, standing: .several, machines: .witness, evidence: .linkFailsDuringStart),
        StartCell(way: .forcedSwitch, standing: .sole, machines: .witness, evidence: .oldBlocksArrive),
        StartCell(way: .activate, standing: .several, machines: .witness, evidence: .signerAppears),
    ]

    public var description: String { "start-\(way)-\(standing)-\(machines)-\(evidence)" }

    /// The file never decides whether a region starts, and a witness only once a nodeos is lost.
    var expected: Outcome {
        if evidence.changes {
            let row = standing == .several ? way.changingRows.several : way.changingRows.sole
            return row[evidence.rawValue - Evidence.nodeosGetsNothing.rawValue]
        }
        let rows = way.rows
        let row = standing == .several ? rows.several : machines == .oneNodeosLeft ? rows.soleWithOneNodeos : rows.sole
        return row[evidence.rawValue]
    }
}

extension StartCell.Way {
    fileprivate typealias Row = [StartCell.Outcome]

    /// The columns: all is quiet, blocks arrive, a higher block is announced, a later epoch is reported.
    fileprivate var rows: (several: Row, sole: Row, soleWithOneNodeos: Row) {
        switch self {
        // A sole producer needs a quorum of nodeos.
        case .activate:
            (
                [.starts, .refused, .refused, .refused], [.starts, .refused, .refused, .refused],
                [.refused, .refused, .refused, .refused]
            )
        // Between two turns, the end of the old producer outweighs the blocks of its last turn. The command never gives up on a wait.
        case .takeOver:
            (
                [.starts, .starts, .starts, .refused], [.starts, .waits, .waits, .refused],
                [.waits, .waits, .waits, .refused]
            )
        case .files:
            ([.starts, .waits, .waits, .waits], [.starts, .waits, .waits, .waits], [.waits, .waits, .waits, .waits])
        case .namedBase:
            (
                [.starts, .refused, .refused, .refused], [.starts, .refused, .refused, .refused],
                [.starts, .refused, .refused, .refused]
            )
        // The old region's log says where the chain ends, so an announcement does not count. Whatever its epoch, it is stopped first.
        case .plannedSwitch:
            (
                [.starts, .refused, .starts, .starts], [.starts, .refused, .starts, .starts],
                [.starts, .refused, .starts, .starts]
            )
        case .rollback:
            (
                [.starts, .refused, .starts, .refused], [.starts, .refused, .refused, .refused],
                [.starts, .refused, .refused, .refused]
            )
        // Announced blocks are given up if they cannot be fetched.
        case .forcedActivation, .forcedSwitch:
            (
                [.starts, .refused, .starts, .starts], [.starts, .refused, .starts, .starts],
                [.starts, .refused, .starts, .starts]
            )
        // A sole producer's own branch is not the one on which the blocks from elsewhere arrive.
        case .ownBranch:
            (
                [.starts, .refused, .starts, .starts], [.starts, .waits, .starts, .starts],
                [.starts, .waits, .starts, .starts]
            )
        // A sole producer's leader keeps out the blocks from elsewhere until its return check, which makes the region standby. A
        // follower's nodeos fetches them at once.
        case .confirm:
            (
                [.starts, .refused, .refused, .waits], [.starts, .refused, .waits, .waits],
                [.starts, .waits, .waits, .waits]
            )
        case .survive:
            (
                [.starts, .refused, .refused, .refused], [.starts, .refused, .refused, .refused],
                [.starts, .refused, .refused, .refused]
            )
        case .groupReturn:
            (
                [.starts, .waits, .starts, .waits], [.starts, .waits, .waits, .waits],
                [.starts, .waits, .waits, .waits]
            )
        }
    }

    /// The columns: nodeos gets nothing, old blocks arrive, a link fails during the start, the data is from a backup, the other
    /// signer appears later. A running sole producer keeps its branch, so it continues in the last column.
    fileprivate var changingRows: (several: Row, sole: Row) {
        switch self {
        case .activate:
            ([.refused, .refused, .refused, .refused, .yields], [.refused, .starts, .refused, .refused, .starts])
        case .namedBase:
            ([.refused, .refused, .refused, .refused, .yields], [.refused, .refused, .refused, .refused, .starts])
        // The other signer has ended just before the command.
        case .takeOver:
            ([.starts, .starts, .starts, .starts, .yields], [.waits, .starts, .starts, .starts, .starts])
        case .files: ([.waits, .waits, .waits, .starts, .yields], [.waits, .starts, .waits, .starts, .starts])
        // A region has been active until the switch, so a sole producer keeps that branch.
        case .plannedSwitch:
            (
                [.refused, .refused, .refused, .refused, .yields],
                [.signsTwice, .refused, .waits, .signsTwice, .starts]
            )
        case .rollback:
            (
                [.signsTwice, .refused, .refused, .starts, .yields],
                [.signsTwice, .refused, .refused, .signsTwice, .starts]
            )
        // The operator gives up what cannot be seen.
        case .forcedActivation, .forcedSwitch:
            (
                [.signsTwice, .starts, .refused, .starts, .yields],
                [.signsTwice, .starts, .signsTwice, .signsTwice, .starts]
            )
        case .ownBranch:
            (
                [.signsTwice, .refused, .refused, .starts, .yields],
                [.signsTwice, .waits, .waits, .signsTwice, .starts]
            )
        case .confirm:
            (
                [.refused, .refused, .refused, .refused, .yields], [.waits, .refused, .waits, .waits, .starts]
            )
        case .survive:
            ([.refused, .refused, .refused, .refused, .yields], [.refused, .refused, .refused, .refused, .starts])
        case .groupReturn: ([.waits, .waits, .waits, .starts, .yields], [.waits, .waits, .waits, .waits, .starts])
        }
    }
}
