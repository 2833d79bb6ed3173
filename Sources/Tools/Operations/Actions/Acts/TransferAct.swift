// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

/// `prodha transfer`.
public struct TransferAct: Act {
    let peer: PeerName?
    let site: String?

    /// Without a peer, the leader chooses the best one, within `site` if that is given.
    public init(to peer: PeerName? = nil, site: String? = nil) {
        self.peer = peer
        self.site = site
    }

    public var name: String { "transfer" }
    public var namedPeer: PeerName? { peer }
    public var endpoint: OperatorEndpoint<TransferRequest, TransferDocument> { Endpoints.transfer }

    public func change(in region: RegionView) throws(CommandError) -> TransferRequest {
        if let peer { return TransferRequest(to: try region.id(ofPeer: peer)) }
        guard let site else { return TransferRequest() }
        return TransferRequest(site: try fullName(ofSite: site, region))
    }

    private func fullName(ofSite site: String, _ region: RegionView) throws(CommandError) -> String {
        guard let known = region.site(named: site) else {
            let hint = region.sites.isEmpty ? "" : "; there is \(enumeration(region.sites.map { printable($0.name) }))"
            throw .usage("there is no site \(printable(site)) in \(region.label)\(hint)")
        }
        return known.name
    }

    public func question(about region: String) -> ActQuestion {
        let to = peer.map(named) ?? site.map { "site \(printable($0, limit: 80))" } ?? "the peer that is closest behind"
        return ActQuestion(text: "Hand the leadership of \(region) over to \(to)?")
    }

    public func endsLeadership(of leader: Int, in region: RegionView) -> Bool { true }

    public func outcome(of document: TransferDocument, in region: RegionView, _ run: ActRun, runner: ActRunner)
        -> ActOutcome
    {
        let (leader, term) = (document.leaderID, document.term)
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
        func done(_ cost: String, slots: Int?) -> ActOutcome {
            run.outcome(.done, "\(message); \(cost)", facts.updated(with: ["missed_slots": slots]))
        }
        func done(missing slots: Int) -> ActOutcome {
            done(
                slots == 0 ? "no time slot was missed" : "\(counted(slots, "time slot")) went without a block",
                slots: slots)
        }
        if isBetweenTurns { return done(missing: 0) }
        guard let target = region.target(of: leader), let block = runner.firstBlock(of: term, at: target) else {
            return done("no block was committed since: see prodha status", slots: nil)
        }
        let history = try? runner.inspector.document(Endpoints.history, of: target)
        return history?.missedSlots(before: block).map(done(missing:))
            ?? done("it has committed a block, but has not said which slots were missed", slots: nil)
    }
}

extension ActRunner {
    private static let entriesAroundATransfer: UInt64 = 200

    /// Waits for the first block of a new leader. Nil if none arrives.
    fileprivate func firstBlock(of term: UInt64, at target: PeerTarget) -> LogEntryDocument? {
        let poll = Poll(every: Self.interval, timeout: .seconds(3), progress: progress)
        return poll.run { () -> Poll.Step<LogEntryDocument> in
            // After a block of the former leader, the new one's first block cannot be further back.
            let read = try? inspector.newestLogEntries(Self.entriesAroundATransfer, of: target) { page in
                page.contains { $0.block != nil && $0.term < term }
            }
            guard let first = read?.first(where: { $0.block != nil && $0.term >= term }) else {
                return .waiting("waiting for the first block of the new leader")
            }
            return .done(first)
        }.value
    }
}
