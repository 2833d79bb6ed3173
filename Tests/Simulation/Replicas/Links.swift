// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState

// How the simulated network handles messages and connections.

extension World {
    func send(_ message: Message, from: Int, to: Int) {
        // A process writes to the connection that it knows.
        guard let connection = network[to, from].established else { return }
        write(.received(message, from: PeerID(from + 1)), connection, from: from, to: to)
    }

    private func write(_ event: Event, _ connection: Int, from: Int, to: Int) {
        if network[from, to].cuts > 0 {
            if plan.network.kind == .streams, network[from, to].heldUp.count < 5000 {
                network[from, to].heldUp.append((connection, event))
            }
            return
        }
        carry(event, connection, from: from, to: to)
    }

    /// A ping takes no time. Its answer travels behind the other side's earlier messages.
    func ping(_ other: Int, from host: Int) {
        guard let connection = network[other, host].established, !hosts[host].isStopped,
            hosts[other].replica != nil, !hosts[other].isStopped, network[host, other].cuts == 0
        else { return }
        // The other side has closed this connection, unless its greeting is still on the way.
        guard network[host, other].established == connection || network[host, other].greeted < connection else {
            return
        }
        let askedAt = hosts[host].clock.reading(at: time)
        write(.answered(PeerID(other + 1), askedAt: askedAt), connection, from: other, to: host)
    }

    func pingAll(from host: Int) {
        for other in hosts.indices where other != host {
            ping(other, from: host)
            reportWatermark(of: host, to: other)
        }
        agenda.add(.pingAll(host: host, life: hosts[host].life), at: time + 1_000_000_000)
    }

    private func reportWatermark(of host: Int, to other: Int) {
        guard let connection = network[other, host].established, !hosts[host].isStopped,
            let watermark = hosts[host].replica?.inPlace({ $0.reportedWatermark })
        else { return }
        write(.reported(watermark, by: PeerID(host + 1)), connection, from: host, to: other)
    }

    private func distance(_ a: Int, _ b: Int) -> Int64 { plan.site(of: a) == plan.site(of: b) ? 0 : plan.distance }

    func delay(from: Int, to: Int) -> Int64 {
        Int64.random(in: plan.network.delay, using: &random) + network[from, to].slowness + distance(from, to)
    }

    func carry(_ event: Event, _ connection: Int, from: Int, to: Int) {
        let delay = delay(from: from, to: to)
        switch plan.network.kind {
        case .streams:
            let arrival = max(time + delay, network[from, to].lastArrival + 1)
            network[from, to].lastArrival = arrival
            agenda.add(.arrive(from: from, to: to, connection: connection, event), at: arrival)
        case .datagrams:
            if !isCalm, random.chance(plan.network.lossPerMille, in: 1000) { return }
            agenda.add(.arrive(from: from, to: to, connection: connection, event), at: time + delay)
            if random.chance(plan.network.doublesPerMille, in: 1000) {
                let again = time + delay + random.milliseconds(0...200)
                agenda.add(.arrive(from: from, to: to, connection: connection, event), at: again)
            }
        }
    }

    /// Two processes meet: each says what it is at this moment, and hears the other some time later.
    func connect(_ a: Int, _ b: Int) {
        guard let one = hosts[a].replica, let other = hosts[b].replica, !hosts[a].isStopped, !hosts[b].isStopped,
            !network.isCut(a, b), mayMeet(a, b), mayMeet(b, a)
        else { return }
        guard accepts(one, b, other), accepts(other, a, one), refusal(of: a, at: b) == nil, refusal(of: b, at: a) == nil
        else {
            return agenda.add(.connect(a, b), at: time + random.milliseconds(100...400))
        }
        if let there = network[a, b].established, there == network[b, a].established { return }
        let connection = network.newConnection()
        for (from, to, replica) in [(a, b, one), (b, a, other)] {
            let delay = Int64.random(in: plan.network.delay, using: &random) + distance(from, to)
            let arrival = max(time + delay, network[from, to].lastArrival + 1)
            network[from, to].lastArrival = arrival
            let greeting = Greeting(
                emptyDisk: replica.raft.hasEmptyDisk, group: replica.state.groupID,
                remembers: replica.raft.watermark(of: PeerID(to + 1)))
            agenda.add(.greeting(from: from, to: to, connection: connection, greeting), at: arrival)
        }
    }

    func refusal(of sender: Int, at host: Int) -> GreetingRefusal? {
        let group = hosts[sender].replica?.state.groupID
        return hosts[host].replica?.refusal(ofGreetingFrom: PeerID(sender + 1), group: group)
    }

    /// A peer with an old copy of its disk first meets a peer that remembers more.
    private func mayMeet(_ host: Int, _ other: Int) -> Bool {
        guard let contact = hosts[host].firstContact else { return true }
        return contact.host == other
    }

    func greet(_ from: Int, _ to: Int, _ connection: Int, _ greeting: Greeting) {
        guard hosts[to].replica != nil, (network[from, to].established ?? 0) < connection else { return }
        if network[from, to].established != nil { reach(to, .linkDown(PeerID(from + 1))) }
        trace.add(time, to) {
            "has a link to \(from + 1)\(greeting.emptyDisk ? ", fresh" : "")\(greeting.group != nil ? "" : ", without a group")"
        }
        (network[from, to].established, network[from, to].greeted) = (connection, connection)
        reach(
            to,
            .linkUp(
                PeerID(from + 1), emptyDisk: greeting.emptyDisk, group: greeting.group,
                remembers: greeting.remembers))
        ping(from, from: to)
        reportFlag(to, to: from)
    }

    func disconnected(_ host: Int, _ from: Int, _ connection: Int) {
        guard network[from, host].established == connection else { return }
        trace.add(time, host) { "has no link to \(from + 1) any more" }
        network[from, host].established = nil
        network[host, from].heldUp = []
        reach(host, .linkDown(PeerID(from + 1)))
        agenda.add(.connect(host, from), at: time + random.milliseconds(10...300))
    }

    /// Cuts a connection; each side notices in its own time.
    func disconnect(_ a: Int, _ b: Int, within: ClosedRange<Int64>) {
        noticeEnd(ofLinkTo: a, at: b, within: within)
        noticeEnd(ofLinkTo: b, at: a, within: within)
    }

    func noticeEnd(ofLinkTo other: Int, at host: Int, within: ClosedRange<Int64>) {
        guard let connection = network[other, host].established else { return }
        agenda.add(
            .disconnected(host: host, from: other, connection: connection), at: time + random.milliseconds(within))
    }

    /// As `PeerLinks.close` does.
    func closeLink(of host: Int, to other: Int) {
        hosts[host].inbox.removeAll {
            switch $0 {
            case .received(_, let peer), .answered(let peer, _), .reported(_, let peer): peer.value == other + 1
            default: false
            }
        }
        disconnect(host, other, within: 0...50)
        if let connection = network[other, host].established { disconnected(host, other, connection) }
    }

    func closeLinks(of host: Int) { for other in hosts.indices where other != host { closeLink(of: host, to: other) } }

    func flushHeldUp(_ from: Int, _ to: Int) {
        let heldUp = network[from, to].heldUp
        network[from, to].heldUp = []
        for (connection, event) in heldUp { carry(event, connection, from: from, to: to) }
    }
}
