// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import NIOCore

// Turns the leader's answer, or the history's record if the answer was lost, into an outcome for the operator.

extension ActRunner {
    func done(
        _ bytes: ByteBufferView, _ region: RegionView, _ run: Run
    ) throws(MalformedDocument) -> ActOutcome {
        switch run.act {
        case .pause, .resume:
            let document = try RegionDocument(json: bytes)
            let state =
                document.paused ? "is paused" : document.regionActive ? "may produce" : "is standby, and not paused"
            let head = document.head.map { ", block \($0.blockNum) is the last" } ?? ""
            let facts: Tree = [
                "epoch": document.epoch, "paused": document.paused,
                "region_active": document.regionActive, "index": document.index,
                "head_block_num": document.head?.blockNum,
            ]
            guard document.changed else {
                let pause = region.pause.map { "; \($0.attribution())" } ?? ""
                return run.outcome(
                    .unchanged, "\(region.label) \(state) already (epoch \(document.epoch))\(pause); nothing was done",
                    facts)
            }
            let undo = document.paused ? "; prodha resume ends it" : ""
            return run.outcome(
                .done, "\(region.label) \(state) now (epoch \(document.epoch))\(document.paused ? head : "")\(undo)",
                facts)
        case .activate, .deactivate:
            let document = try RegionDocument(json: bytes)
            let facts: Tree = [
                "epoch": document.epoch, "region_active": document.regionActive, "paused": document.paused,
                "index": document.index, "head_block_num": document.head?.blockNum,
            ]
            let head = document.head.map {
                document.regionActive ? ", from block \($0.blockNum)" : ", after block \($0.blockNum)"
            }
            let pause = document.regionActive && document.paused ? "; it is paused until prodha resume" : ""
            let state = document.regionActive ? "active" : "standby"
            return run.outcome(
                document.changed ? .done : .unchanged,
                "\(region.label) is \(state) now (epoch \(document.epoch))\(head ?? "")\(pause)", facts)
        case .setMember(let peer, _, _): return run.changed(peer, try MembersDocument(json: bytes))
        case .confirm:
            let document = try RegionDocument(json: bytes)
            let facts: Tree = [
                "epoch": document.epoch, "region_active": document.regionActive,
                "index": document.index,
            ]
            guard document.changed else {
                return run.outcome(
                    .unchanged, "\(region.label) waits for no confirmation (epoch \(document.epoch)); nothing was done",
                    facts)
            }
            return run.outcome(
                .done,
                "\(region.label) is confirmed (epoch \(document.epoch)): it asks no other region before it produces",
                facts)
        case .maintenance:
            let document = try MaintenanceDocument(json: bytes)
            let facts: Tree = [
                "peer": document.peer, "on": document.on,
                "index": document.index, "leader_id": document.leaderID,
            ]
            let state = document.on ? "is in maintenance" : "takes part as before"
            guard document.changed else {
                return run.outcome(
                    .unchanged, "peer \(document.peer) of \(region.label) \(state) already; nothing was done", facts)
            }
            let stillLeads = document.on && document.leaderID == document.peer
            let leader =
                stillLeads
                ? ", and leads until another peer can take over"
                : document.leaderID >= 0 ? "; peer \(document.leaderID) leads" : "; no peer is known to lead"
            return run.outcome(.done, "peer \(document.peer) of \(region.label) \(state) now\(leader)", facts)
        case .addMember(let member, _):
            return run.added(member.id, try MembersDocument(json: bytes), .done)
        case .removeMember(let peer, _):
            return run.removed(peer, try MembersDocument(json: bytes))
        case .transfer:
            let document = try TransferDocument(json: bytes)
            return handedOver(to: document.leaderID, term: document.term, region, run)
        }
    }

    private func handedOver(to leader: Int, term: UInt64, _ region: RegionView, _ run: Run) -> ActOutcome {
        let facts: Tree = [
            "leader_id": leader, "term": term,
            "previous_leader_id": run.before?.leader?.id,
        ]
        guard let before = run.before, before.leader?.id != leader else {
            return run.outcome(
                .unchanged, "peer \(leader) leads \(region.label) already; nothing was done", facts)
        }
        let was = before.leader.map { " (it was peer \($0.id))" } ?? ""
        let message = "peer \(leader) leads \(region.label) now\(was)"
        // Between two turns no block is due, and the slots until the next one belong to other producers.
        let isBetweenTurns = before.leaderStatus?.production.turnEndsInMS?.value == 0
        guard isBetweenTurns || before.isSeenProducing else { return run.outcome(.done, message, facts) }
        let slots = isBetweenTurns ? 0 : missedSlots(leader: leader, term: term, region)
        let cost =
            switch slots {
            case nil: "no block was committed since: see prodha status"
            case 0?: "no time slot was missed"
            case let slots?: "\(counted(Int(slots), "time slot")) went without a block"
            }
        return run.outcome(.done, "\(message); \(cost)", facts.updated(with: ["missed_slots": slots]))
    }

    /// Counts the empty slots between the old leader's last block and the new leader's first. Nil if no block arrives.
    private func missedSlots(leader: Int, term: UInt64, _ region: RegionView) -> Int64? {
        guard let target = region.target(of: leader) else { return nil }
        let deadline = clock.now + .milliseconds(3000)
        repeat {
            if let log = try? inspector.document(LogDocument.self, "/v1/prodha/log?limit=200", of: target) {
                let blocks = log.entries.compactMap { entry in entry.block.map { (entry.term, $0) } }
                if let first = blocks.firstIndex(where: { $0.0 >= term }), first > 0 {
                    let time =
                        blocks[first].1.timestamp.unixMilliseconds - blocks[first - 1].1.timestamp.unixMilliseconds
                    return max(0, time / Incident.slot - 1)
                }
            }
            Pause.until(clock.now + .milliseconds(Self.pauseMS))
        } while clock.now < deadline && !Invocation.current.isStopped
        return nil
    }

    /// Looks for the request in the peers' histories. One peer's record proves that it was committed.
    func findInHistory(_ region: RegionView, _ run: Run) -> HistoryEntry? {
        for peer in region.peers where peer.status != nil {
            let entries = inspector.history(of: peer)?.entries ?? []
            if let entry = entries.last(where: { $0.act?.operation == run.metadata.operation }) { return entry }
        }
        return nil
    }

    /// Returns nil while the entry has no result.
    func outcome(of entry: HistoryEntry, _ run: Run) -> ActOutcome? {
        let facts: Tree = ["index": entry.index, "epoch": entry.epoch]
        let evidence = "its answer was lost, and the history has it as entry \(entry.index)"
        let detail = entry.outcome.map { printable($0) }
        return switch entry.result {
        case .done: run.outcome(.done, "it was done: \(evidence)\(detail.map { "; \($0)" } ?? "")", facts)
        case .failed: run.outcome(.failed, reason: "transfer_failed", "\(evidence): \(detail ?? "it failed")", facts)
        default: nil
        }
    }
}
