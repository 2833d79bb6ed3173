// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Raft
import Simulation

// Stands in for the p2p gate's sockets: the messages that wait on each link for the guard's verdict.

extension Peer {
    struct Links {
        var votes = P2PVotes()
        var held: Set<BlockID> = []
        /// By port: what nodeos has sent, and the gate has not judged yet.
        var backlogs: [UInt64: [P2PMessage]] = [:]
        /// What has come from outside behind a deferred block, beginning with that block.
        var deferred: [(message: P2PMessage, port: Port)] = []
        var runs: [ProofQueue.Ticket: (blocks: [Block], port: Port)] = [:]
        var heldVotes: [ProofQueue.Ticket: (vote: Vote, port: Port)] = [:]
        var lastTicket: ProofQueue.Ticket = 0
        var wait = ReconnectDelay()
        /// The highest head that another node has named or sent.
        var announcedHeight: UInt32 = 0
        /// The node id in nodeos's latest handshake, which is new at each of its starts.
        var localNode: String?

        init() { wait.begin() }
    }

    /// After a start of either, the gate waits for nodeos to be ready.
    var acceptsLinks: Bool {
        guard !process.isStopped, nodeosGuard.status.chainID != nil else { return false }
        let isReady = nodeosGuard.takesBlocksFromOutside
        links.wait.portIsOpen(isNodeosReady: isReady, limit: NodeosGuard.longestWaitOfLinks, at: now)
        return links.wait.isOver
    }

    func nodeosEnded(hadLinks: Bool) {
        links.wait.begin()
        links.deferred = []
        let request = nodeos.production.signing
        after(Machine.loopback) { peer in
            if let request { peer.nodeosGaveUp(on: request) }
            if hadLinks { peer.handle(.p2p(.linksLost)) }
        }
    }

    /// A handshake takes less time here than the guard waits for a connection, so none is reported as pending.
    func askForHeads() {
        for port in nodeos.ports where port.far != nil && run.plan.gatesDial {
            if run.timeline.time - port.lastHeard > milliseconds(1000) { port.close() }
            after(Machine.loopback) { _ in port.dial() }
        }
    }

    func passIn(_ message: P2PMessage, over port: Port) {
        let isDeferred = message.block != nil && nodeosGuard.defersIncomingBlocks
        if isDeferred || links.deferred.contains(where: { $0.port === port }) {
            return links.deferred.append((message, port))
        }
        switch message {
        case .block(let block):
            port.farHeight = port.farHeight.map { max($0, block.number) }
            if block.number > nodeos.best.number { announce(block, over: port) }
            if case .drop(let reason) = judge(incoming: block, over: port) {
                if reason.endsLink { port.close() }
                return note { "keeps \(block) out: \(reason.rawValue)" }
            }
            shelve(block)
        case .vote(let vote):
            links.votes.received(vote.parsed, signatureEnd: vote.signatureEnd, link: port.number, at: now)
        case .handshake(let head):
            port.farHeight = head.number
            announce(head, over: port)
            reportLinks()
        case .request, .transaction: break
        }
        nodeos.receive(message, over: port)
    }

    func reportLinks() {
        let links = nodeos.ports.compactMap { port -> NodeLink? in
            guard port.isUp, let node = port.far?.nodeos, let height = port.farHeight else { return nil }
            let kind: NodeLink.Kind = node.machine != nil ? .guarded : run.plan.gatesDial ? .listed : .accepted
            return NodeLink(
                to: node.label, kind, height: height, silence: .nanoseconds(run.timeline.time - port.lastHeard))
        }
        handle(.p2p(.linked(links)))
    }

    private func announce(_ head: Block, over port: Port) {
        guard run.plan.gatesDial, let node = port.far?.nodeos else { return }
        links.announcedHeight = max(links.announcedHeight, head.number)
        var announced = AnnouncedHead(height: head.number, by: node.label)
        // Real nodeos end such a link at once.
        announced.isOnOtherFork = !nodeos.root.descends(from: node.root) && !node.root.descends(from: nodeos.root)
        handle(.p2p(.announced(announced)))
    }

    func passDeferredIn() {
        let deferred = links.deferred
        links.deferred = []
        for (message, port) in deferred { passIn(message, over: port) }
    }

    func passOut(_ message: P2PMessage, over port: Port) {
        if case .handshake = message { links.localNode = "\(nodeos.life)" }
        links.backlogs[port.number, default: []].append(message)
        readBacklog(of: port)
    }

    /// Messages keep their order behind a run of blocks. Votes wait aside.
    func readBacklog(of port: Port) {
        while port.isRead, !links.runs.values.contains(where: { $0.port === port }),
            let message = links.backlogs[port.number]?.first
        {
            let blocks = links.backlogs[port.number]?.prefix { $0.block != nil }.compactMap(\.block) ?? []
            links.backlogs[port.number]?.removeFirst(max(1, blocks.count))
            links.lastTicket += 1
            switch message {
            case .block:
                links.runs[links.lastTicket] = (blocks, port)
                handle(.p2p(.outgoing(blocks.map(\.asNodeosHasIt), links.lastTicket)))
            case .vote(let vote):
                _ = links.votes.sent(vote.parsed, signatureEnd: vote.signatureEnd, link: port.number, at: now)
                links.heldVotes[links.lastTicket] = (vote, port)
                handle(.p2p(.naming(vote.block.id, links.lastTicket)))
            case .handshake, .request, .transaction: publish(message, over: port)
            }
        }
    }

    func carryOut(_ verdict: ProofQueue.Verdict) {
        switch verdict {
        case .judged(let ticket, let verdicts):
            guard let (blocks, port) = links.runs.removeValue(forKey: ticket) else { break }
            for (block, verdict) in zip(blocks, verdicts) {
                if verdict == .pass { publish(.block(block), over: port) } else { hold(block) }
            }
            if links.backlogs[port.number]?.isEmpty == false { after(0) { $0.readBacklog(of: port) } }
        case .failed(let ticket, _):
            guard let port = links.runs.removeValue(forKey: ticket)?.port else { break }
            links.backlogs[port.number] = nil
            port.close()
        case .named(let ticket, let mayLeave):
            guard let (vote, port) = links.heldVotes.removeValue(forKey: ticket), mayLeave else { break }
            publish(.vote(vote), over: port)
        }
    }

    private func hold(_ block: Block) {
        guard links.held.insert(block.id).inserted else { return }
        note { "holds \(block) back" }
        handle(.p2p(.held(block.bytes)))
    }

    /// Sends a committed block to the nodes that can use it.
    func release(_ block: Block) {
        for port in nodeos.ports {
            guard let other = port.far?.nodeos, !other.has(block) else { continue }
            if links.held.contains(block.id) || block.parent.map(other.has) == true {
                publish(.block(block), over: port)
            }
        }
    }

    private func publish(_ message: P2PMessage, over port: Port) {
        guard port.isUp else { return }
        if let (block, how) = message.sighting { run.reveal(block, how, by: host) }
        run.checkers.leaves(message, from: host)
        port.transmit(message)
    }
}
