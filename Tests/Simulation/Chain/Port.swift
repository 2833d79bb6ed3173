// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Simulation

enum P2PMessage {
    case block(Block)
    case vote(Vote)
    case handshake(head: Block)
    /// Asks for the blocks that the sender lacks.
    case request
    case transaction(Transaction)

    var block: Block? { if case .block(let block) = self { block } else { nil } }
}

/// One end of a p2p link. Messages arrive in order, or not at all if the link breaks before.
final class Port {
    /// A nodeos that lacks blocks asks over one link at most so often.
    static let requestInterval = milliseconds(300)

    let number: UInt64
    unowned let nodeos: Nodeos
    /// Nil for an unlisted node, which runs no nodeos.
    private(set) weak var far: Port?
    var delay: Time
    private var session = 0
    private var lastArrival: Time = 0
    private(set) var isUp = false
    /// The link cannot be made before this time.
    var cutUntil: Time = 0
    /// What is sent from here arrives no earlier.
    var stalledUntil: Time = 0
    /// The link looks established, but what is sent from here does not arrive, as after a partition. A new link works.
    var isStale = false
    private(set) var lastHeard: Time = 0
    /// The highest block that the other node has named or sent over this link, as the gate has read it.
    var farHeight: UInt32?
    var nextRequest: Time = 0
    /// False while the other node reads nothing. The gate then reads nothing of nodeos either, and judges it later.
    var isRead = true

    init(of nodeos: Nodeos, delay: Time) {
        number = UInt64(nodeos.ports.count)
        self.nodeos = nodeos
        self.delay = delay
        nodeos.ports.append(self)
    }

    /// Returns the end of `a`.
    @discardableResult
    static func link(_ a: Nodeos, _ b: Nodeos, delay: Time) -> Port {
        let (one, other) = (Port(of: a, delay: delay), Port(of: b, delay: delay))
        (one.far, other.far) = (other, one)
        return one
    }

    /// Makes the link if both ends are ready for it.
    func dial() {
        guard !isUp, let far, max(cutUntil, far.cutUntil) <= nodeos.timeline.time, nodeos.acceptsLinks,
            far.nodeos.acceptsLinks
        else { return }
        (isUp, far.isUp) = (true, true)
        for end in [self, far] { end.nodeos.send(.handshake(head: end.nodeos.head), over: end) }
    }

    /// An unlisted node connects.
    func accept() { if nodeos.acceptsLinks { isUp = true } }

    func close() {
        for end in [self, far].compactMap({ $0 }) where end.isUp {
            end.isUp = false
            end.session += 1
            (end.lastArrival, end.isStale, end.farHeight) = (0, false, nil)
        }
    }

    /// The gate sends a time message, which the other node answers behind all that it has sent before.
    func probe() {
        guard isUp, !isStale, let far, !far.isStale, !far.nodeos.isFrozen, far.nodeos.machine == nil else { return }
        let (timeline, session) = (nodeos.timeline, session)
        let arrival = max(max(timeline.time + delay, far.stalledUntil) + delay, far.lastArrival)
        timeline.after(arrival - timeline.time) { [self] in
            guard self.session == session else { return }
            lastHeard = timeline.time
            nodeos.machine?.peer?.whenRunning { $0.reportLinks() }
        }
    }

    /// Sends what has passed the gate, if there is one.
    func transmit(_ message: P2PMessage) {
        guard isUp, !isStale, let far else { return }
        let (timeline, session) = (nodeos.timeline, session)
        let isMissed = timeline.time < far.nodeos.missesOwnBlocksUntil && nodeos !== nodeos.chain.network
        if isMissed, message.block?.header.producer == ChainPlan.ownProducer { return }
        lastArrival = max(max(timeline.time, stalledUntil) + delay, lastArrival)
        timeline.after(lastArrival - timeline.time) { [self] in
            if self.session == session { far.arrive(message) }
        }
    }

    func arrive(_ message: P2PMessage) {
        lastHeard = nodeos.timeline.time
        guard let machine = nodeos.machine else { return nodeos.receive(message, over: self) }
        machine.peer?.whenRunning { $0.passIn(message, over: self) }
    }
}
