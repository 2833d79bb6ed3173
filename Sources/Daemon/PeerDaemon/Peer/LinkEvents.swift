// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import Gate
import Guard
import NIOCore
import Raft
import ReplicatedState
import Transactions
import Transport

// Passes what arrives over the peer links to the parts of the peer.

extension RunningPeer: PeerLinksOwner {
    func makeGreeting(to peer: PeerID) -> Greeting {
        Greeting(
            to: peer, settings: node.links?.settings ?? node.settings.links,
            softwareVersion: node.settings.versions.software,
            group: node.replica.state.groupID,
            emptyDisk: node.replica.raft.hasEmptyDisk, lastIndex: node.replica.raft.lastIndex,
            lastTerm: node.replica.raft.lastTerm,
            session: node.settings.session, remembers: node.replica.raft.watermark(of: peer))
    }

    func linkUp(_ peer: PeerID, greeting: Greeting) {
        node.events.emit(.peer, "the link to peer \(peer) is up", ["peer": JSONValue(peer), "connected": true])
        sync.linkUp(peer, greeting: greeting)
        node.handle(.linkUp(peer, emptyDisk: greeting.emptyDisk, group: greeting.group, remembers: greeting.remembers))
    }

    func linkDown(_ peer: PeerID, reason: String) {
        node.events.emit(
            .peer, "the link to peer \(peer) is down: \(reason)", ["peer": JSONValue(peer), "connected": false])
        sync.linkDown(peer)
        node.keep(nil, of: peer)
        attachment?.handle(.group(.heard(nil, from: peer)))
        node.handle(.linkDown(peer))
    }

    func readClock() -> Instant { Clock.now() }

    func answered(_ peer: PeerID, askedAt: Instant) { node.handle(.answered(peer, askedAt: askedAt)) }

    func received(_ message: Message, from peer: PeerID) {
        reports.sawMessage(from: peer, at: Clock.now())
        if case .transferRequest(node.replica.raft.term) = message, node.isLeader {
            if !transfers.isHandingOver {
                leaders.intendHandOver(because: "peer \(peer) asked to lead", isFailure: false, at: Clock.now())
                if attachment != nil { transfers.handOver(to: peer) }
            }
            if attachment != nil { return }
        }
        node.handle(.received(message, from: peer))
    }

    func received(report: [UInt8], from peer: PeerID) {
        if let news = MemberNews(encoded: report) { return membership.heard(news, from: peer) }
        if let report = MessageReport(encoded: report) { return messages.hear(report, from: peer) }
        guard let report = PeerReport(encoded: report) else { return }
        let ofGuard = GuardReport(
            nodeos: report.nodeos, chain: report.chain, record: report.record, announcedHeight: report.announcedHeight,
            isStalling: report.isStalling, defersBlocks: report.defersBlocks, isAskingForHeads: report.isAskingForHeads,
            confirmedActivation: report.confirmedActivation, mayChangeChain: report.mayChangeChain,
            start: report.start)
        node.keep(ofGuard, of: peer)
        for departure in report.departures { leaders.add(departure) }
        node.perform { replica, now in
            replica.hear(report.edit, from: peer)
            return replica.step(.reported(report.watermark, by: peer), at: now)
        }
        for heard in report.regions {
            regions.hear(heard.report, from: heard.sourcePeer, age: .milliseconds(heard.ageMS))
        }
        // Last, because it may complete an activation, to which the news of other regions may object.
        attachment?.handle(.group(.heard(ofGuard, from: peer)))
    }

    func statusForInquiry() -> [UInt8]? { readiness.admitsInquiry() ? snapshot().status.json() : nil }

    func received(call: [UInt8], from peer: PeerID) -> EventLoopFuture<[UInt8]> {
        switch PeerCall(encoded: call) {
        case .transaction(let code, let body):
            TransactionCall(code: code).map { transactions.executor.execute($0, body).map { $0.encoded() } }
                ?? refuseUnknownCall()
        case .status: node.eventLoop.makeSucceededFuture(snapshot().status.json())
        case .handOver(let record): transfers.handOver(to: peer, asRecorded: record).map { $0.encoded() }
        case .request(let call): api.forwarding.received(call)
        case .configuration(let digest): node.eventLoop.makeSucceededFuture(sync.answer(peer, withDigest: digest))
        case nil: refuseUnknownCall()
        }
    }

    private func refuseUnknownCall() -> EventLoopFuture<[UInt8]> {
        let outcome = TransactionTracker.Outcome.notTaken("peer \(node.id) does not know this call: update its prodha")
        return node.eventLoop.makeSucceededFuture(outcome.encoded())
    }

    func removedFromGroup() { membership.removedFromGroup() }

    func refusal(of greeting: Greeting) -> LinkRefusal? {
        survivors.refusal(of: greeting) ?? sync.refusal(of: greeting)
    }

    func accepts(_ invitation: PeerInvitation) -> Bool { membership.accepts(invitation) }

    func refused(by peer: PeerID, with refusal: LinkRefusal) { survivors.refused(by: peer, with: refusal) }

    func failedToReach(_ peer: PeerID, after length: Duration) { survivors.failedToReach(peer, after: length) }
}
