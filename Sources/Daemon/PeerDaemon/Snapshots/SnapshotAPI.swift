// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import Configuration
import Gate
import Glibc
import Guard
import HTTP
import Logging
import NIOCore
import NodeosAPI
import ReplicatedState
import Vocabulary

/// The routes that `prodha reinit` and `prodha snapshot` use. A caller names a snapshot by its block's id, never by a path.
struct SnapshotAPI: APISection {
    let group: any Group
    private let attachment: NodeosAttachment?
    private let live: LiveSettings
    private let store: SnapshotStore
    private let maker: SnapshotMaker

    init(group: any Group, attachment: NodeosAttachment?, live: LiveSettings) {
        (self.group, self.attachment, self.live) = (group, attachment, live)
        store = SnapshotStore(
            dataDirectory: group.settings.atStart.dataDirectory,
            chosen: live.configuration.nodeos.keptSnapshotsDirectory)
        maker = SnapshotMaker(group, store: store)
    }

    var routes: [ServedEndpoint] {
        [
            serve(Endpoints.snapshots, by: { _ in list() }),
            serve(Endpoints.snapshotContent, by: { try SnapshotContent($0).answer(from: store, on: group.eventLoop) }),
            serve(Endpoints.blockID, by: blockID),
            operation(Endpoints.createSnapshot, create),
            operation(Endpoints.reportReinit, report),
        ]
    }

    /// - Parameter first: gets what the store shows, before the answer is made.
    private func list(first: @escaping (SnapshotMaker.Reading) -> Void = { _ in }) -> Answer<SnapshotsDocument> {
        Workers.snapshotLoop.submit { [store] in (SnapshotMaker.Reading(of: store), store.snapshots) }
            .hop(to: group.eventLoop).assumeIsolated().map { reading, snapshots in
                first(reading)
                let list = SnapshotsDocument(
                    folder: store.folder, chainID: group.replica.state.chainID?.description, snapshots: snapshots,
                    creation: maker.creation(after: reading), claimed: reading.isClaimed, user: geteuid())
                return .document(list)
            }.nonisolated()
    }

    private func blockID(_ request: Request) throws -> Answer<BlockIDDocument> {
        guard let number = request.query["num"].flatMap({ UInt32($0) }) else {
            throw Rejection.malformed("give num=, a block number")
        }
        let none = group.eventLoop.makeSucceededFuture(String?.none)
        // `reinit` demands this proof whenever the statuses show no other producers, so the same predicate must grant it. A
        // witness shows nothing of the chain, and knows only what the files allow.
        let isAmongOthers: Bool =
            attachment.map { $0.nodeosGuard.showsOtherProducers($0.facts) } ?? group.replica.hasOtherProducers
        let inLog = isAmongOthers ? none : group.committedBlock(number).map { $0?.block.id.hex }
        var inNodeos = none
        // A block above the irreversible one may be uncommitted, or on a fork.
        if let attachment, attachment.status.condition == .well, let final = attachment.status.irreversible,
            number <= final.blockNumber
        {
            // A nodeos that has started from a snapshot has no earlier block, and not even that one.
            let known = number == final.blockNumber ? final.hex : nil
            inNodeos = attachment.client.api.send(.blockInfo(at: number)).map { $0.id.hex }.recover { _ in known }
        }
        return inLog.and(inNodeos).map { .document(BlockIDDocument(inLog: $0, inNodeos: $1)) }
    }

    private func create(_ body: SnapshotRequest, _ act: OperatorAct) throws -> Answer<SnapshotsDocument> {
        guard let attachment, attachment.status.isReachable, attachment.nodeosGuard.isSteady(at: Clock.now()) else {
            throw Rejection(.snapshotRefused, withoutEffect("this peer has no healthy nodeos"))
        }
        // The caller has chosen a follower, but leadership may have moved since.
        guard !group.isLeader || group.replica.state.region.activity != .active || body.allowLeader == true else {
            throw Rejection(.snapshotRefused, withoutEffect("this peer leads, so a snapshot would cost blocks"))
        }
        return list { maker.begin(act, file: live.configuration.file, $0) }
    }

    private func report(_ result: ReinitResult, _: OperatorAct) -> Answer<ReinitResult> {
        group.announce(
            .nodeos, printable(result.message, limit: ReinitResult.longestMessage),
            ["reinit": .string(result.restored ? "restored" : "failed")], level: result.restored ? .notice : .warning)
        return answer(.document(result))
    }
}
