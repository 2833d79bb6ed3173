// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

extension ConfirmationPrompt {
    public static func transferring(_ region: String, to peer: PeerName?, site: String?) -> Self {
        let successor: String? = peer.map { "peer \(shown($0.text))" } ?? site.map { "site \(shown($0))" }
        return Self(
            text: "Hand the leadership of \(shown(region)) over to \(successor ?? "the peer that is closest behind")?")
    }
}

extension RegionView {
    fileprivate func fullName(ofSite name: String) throws(CommandError) -> String {
        guard let known = site(named: name) else {
            let hint: String = sites.isEmpty ? "" : "; there is \(enumeration(sites.map { printable($0.name) }))"
            throw .usage("there is no site \(printable(name)) in \(label)\(hint)")
        }
        return known.name
    }

    /// The leader knows only that another peer has a fault. That peer's own status says which. Nil unless the statuses
    /// explain why none of the requested peers can lead.
    fileprivate func refusal(of request: TransferRequest) -> String? {
        let candidates: [PeerView] = peers.filter { peer in
            !peer.isLeader && request.to ?? peer.id == peer.id && request.site ?? peer.site == peer.site
        }
        let obstacles: [String] = candidates.compactMap { peer in
            obstacleToLeading(peer).map { request.to == nil ? "\(peer.name): \($0)" : $0 }
        }
        guard !obstacles.isEmpty, obstacles.count == candidates.count else { return nil }
        let subject: String = request.to.map { "peer \($0) could not" } ?? "no peer could"
        return "\(subject) take over: \(obstacles.joined(separator: "; "))"
    }
}

extension OperationRunner {
    /// `prodha transfer`. Without a peer, the leader chooses the best one, within `site` if that is given.
    public func transfer(to peer: PeerName? = nil, site: String? = nil, _ request: OperationRequest) -> CommandResult {
        perform(request, naming: peer) { attempt in
            let (run, region): (OperationRun, RegionView) = (attempt.run, attempt.region)
            let change: TransferRequest = TransferRequest(
                to: try peer.map(attempt.id(of:)), site: try attempt.lookUp { try site.map(region.fullName(ofSite:)) })
            try attempt.confirm(.transferring(region.label, to: peer, site: site))
            try attempt.waitForEndOfTurn()
            let reply: PeerReply = try attempt.post(Endpoints.transfer, change)
            if reply.cause == .peerError(.transferRefused) {
                throw CommandError.refused(reply.cause, region.refusal(of: change) ?? reply.text)
            }
            let answer: TransferDocument = try attempt.answer(in: reply)

            let facts: Tree = [
                "leader_id": answer.leaderID, "term": answer.term, "previous_leader_id": run.before?.leader?.id,
            ]
            guard let before = run.before, before.leader?.id != answer.leaderID else {
                return run.unchanged("peer \(answer.leaderID) leads \(region.label) already", facts)
            }
            let was: String = before.leader.map { " (it was peer \($0.id))" } ?? ""
            let message: String = "peer \(answer.leaderID) leads \(region.label) now\(was)"
            guard let cost = cost(of: answer, in: region, before: before) else { return run.done(message, facts) }
            return run.done("\(message); \(cost.text)", facts.updated(with: ["missed_slots": cost.slots]))
        }
    }

    /// The slots that the transfer has left empty. Nil if the region did not produce before it.
    private func cost(of answer: TransferDocument, in region: RegionView, before: RegionView)
        -> (text: String, slots: Int?)?
    {
        func missing(_ slots: Int) -> (text: String, slots: Int?) {
            (slots == 0 ? "no time slot was missed" : "\(counted(slots, "time slot")) went without a block", slots)
        }
        // Between two turns no block is due, and the slots until the next one belong to other producers.
        if before.leaderStatus?.production.turnEndsInMS?.value == 0 { return missing(0) }
        guard before.isSeenProducing else { return nil }
        guard let target = region.target(of: answer.leaderID), let block = firstBlock(of: answer.term, at: target)
        else {
            return ("no block was committed since: see prodha status", nil)
        }
        let slots: Int? = (try? client.document(Endpoints.history, of: target))?.missedSlots(before: block)
        return slots.map(missing) ?? ("it has committed a block, but has not said which slots were missed", nil)
    }

    private static let entriesAroundATransfer: UInt64 = 200

    /// Waits for the first block of a new leader. Nil if none arrives.
    private func firstBlock(of term: UInt64, at target: PeerTarget) -> LogEntryDocument? {
        let poll = Poll(every: Self.interval, timeout: .seconds(3), progress: progress)
        return poll.run { () -> Poll.Step<LogEntryDocument> in
            // After a block of the former leader, the new one's first block cannot be further back.
            let read = try? client.newestLogEntries(Self.entriesAroundATransfer, of: target) { page in
                page.contains { $0.block != nil && $0.term < term }
            }
            guard let first = read?.first(where: { $0.block != nil && $0.term >= term }) else {
                return .waiting("waiting for the first block of the new leader")
            }
            return .done(first)
        }.value
    }
}
