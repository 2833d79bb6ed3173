// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Configuration
import DequeModule
import Guard
import NIOCore
import Vocabulary

/// A pair of connections, one to the local nodeos and one to another node. Neither side is read while the other side
/// accepts nothing. Confined to the gate's event loop. Continued in P2PLinkReading.swift and P2PLinkDelivery.swift.
final class P2PLink {
    enum Phase {
        /// Another node has connected, but its handshake has not arrived. Leap 5 and Spring send their time before it.
        case hello
        /// One end waits for the other.
        case joining
        case joined
        case ended
    }

    /// The raw value is the name in the status document.
    enum Direction: String {
        /// Another node connected to `listen`.
        case dialedIn = "in"
        /// The gate connected to both ends.
        case dialedOut = "out"
        /// The local nodeos connected to `local_listen`, and the gate to the peer.
        case dialedByNodeos = "nodeos"
    }

    let number: UInt64
    let direction: Direction
    /// The configured peer at the other end, if any.
    let peer: HostPort?
    let traffic: P2PEndpoint.Traffic
    /// The other node has connected, and has none of the places of the group and of `nodeos.p2p.peers`.
    let isUnlisted: Bool
    let since = NIODeadline.now()
    private(set) var phase: Phase
    private(set) var outside: P2PLinkEnd?
    private(set) var local: P2PLinkEnd?
    unowned let gate: P2PGate
    private var joinedAt: NIODeadline?
    private(set) var upSince: NIODeadline?
    /// One of the two nodes already has a link to the other (go_away, `duplicate`).
    var isDuplicate = false
    /// One of the two nodes has said so (go_away, `wrong_chain`).
    var isOfAnotherChain = false
    /// Likewise (go_away, `forked`).
    var isForked = false
    /// When nodeos last got a block over this link that follows its head.
    var lastChildOfHead: (parent: BlockID, at: NIODeadline)?
    /// From the other node's first handshake.
    var outsideNodeID: P2PNodeID?
    /// Nil unless the gate has dialled the node. One that dials in may be an unlisted node at a listed node's address.
    var announcedHead: AnnouncedHead?
    /// The other node has sent a handshake of this chain.
    var hasNamedHead: Bool = false
    /// By that handshake, it is behind a gate, too.
    var isOutsideGuarded: Bool = false

    /// What the other node sent before nodeos was connected: its handshake and what came with it.
    private var early: [ByteBuffer] = []
    /// The gate sent the first handshake. What nodeos sends before its own handshake is not for the other node.
    var awaitsLocalHandshake = false
    var sentLocalHandshake = false
    var sawOutsideHandshake = false
    /// How many messages came before the other node's handshake.
    var earlyFrames: UInt64 = 0
    /// A dialled node that is ahead says so before its handshake. Spring would find nobody to ask for those blocks, and try
    /// again only with the next heartbeat, which is after the search for a survivor. So the notice follows the handshake.
    var earlyNotice: [UInt8]?
    /// Such a notice has two block ids at most.
    static let longestEarlyNotice = 256

    /// Blocks that the other node has, because it sent or received them.
    private(set) var known: RecentIDs<BlockID>
    /// From its last handshake, and those blocks. They decide only what that node is asked for.
    var outsideHeights = P2PBlockRequest.Heights()
    /// Blocks that nodeos sent over this link and that were held back.
    var swallowed: RecentIDs<BlockID>
    /// Blocks that were released here and that nodeos has not sent over this link yet. Its copy will be a duplicate.
    var expectedCopies: Deque<BlockID> = []
    /// Released blocks that wait for the handshakes.
    var waiting: [P2PReleasedBlock] = []
    /// Votes and notices that wait until the block that they name is proved.
    var aside: Deque<(id: BlockID, frame: ByteBuffer)> = []

    lazy var counters = StatusDocument.P2P.Link(number: number, outside: outsideAddress, direction: direction.rawValue)

    init(
        number: UInt64, direction: Direction, peer: HostPort?, traffic: P2PEndpoint.Traffic, isUnlisted: Bool,
        first end: P2PLinkEnd, gate: P2PGate
    ) {
        self.traffic = traffic
        self.number = number
        self.direction = direction
        self.peer = peer
        self.isUnlisted = isUnlisted
        self.gate = gate
        phase = direction == .dialedIn ? .hello : .joining
        let limits = gate.limits
        known = RecentIDs(limit: limits.maxRememberedBlocks)
        swallowed = RecentIDs(limit: limits.maxRememberedBlocks)
        if phase == .hello { end.reader.maxEarlyFrameBytes = min(limits.maxHandshakeBytes, limits.maxFrameBytes) }
        attach(end)
    }

    var outsideAddress: String { outside?.address ?? peer?.description ?? "?" }
    var isUp: Bool { upSince != nil && phase == .joined }
    var limits: P2PLimits { gate.limits }

    /// The other node has this block.
    /// - Returns: whether that is news.
    @discardableResult
    func noteKnown(_ id: BlockID) -> Bool {
        outsideHeights.head = max(outsideHeights.head, id.blockNumber)
        return known.insert(id)
    }

    func other(than end: P2PLinkEnd) -> P2PLinkEnd? { end.side == .outside ? local : outside }

    /// The long frame from outside for which this link holds memory, if any.
    var longFrame: P2PLongFrames.Footprint? {
        guard let outside else { return nil }
        let isHeld = outside.reader.bufferedBytes > 0 || !outside.backlog.isEmpty || local?.isWritable == false
        return isHeld ? outside.reader.longFrame : nil
    }

    var status: StatusDocument.P2P.Link {
        var status = counters
        status.outside = outsideAddress
        status.up = isUp
        status.queuedBytes = (outside?.queuedBytes ?? 0) + (local?.queuedBytes ?? 0)
        return status
    }

    // MARK: - Joining

    private func attach(_ end: P2PLinkEnd) {
        if end.side == .outside { outside = end } else { local = end }
        end.begin(in: self)
    }

    /// The other node's handshake has arrived.
    func awaitNodeos() {
        phase = .joining
        gate.joinLocal(self)
    }

    /// Connects the second end. `opening`: the gate's handshake for the local nodeos, if the gate connected to both
    /// ends.
    func join(_ end: P2PLinkEnd, opening: ByteBuffer?) {
        precondition(phase == .joining, "link \(number) is joined while it is \(phase)")
        attach(end)
        guard let outside, let local else { preconditionFailure("link \(number) has two ends of one side") }
        phase = .joined
        joinedAt = .now()
        if let opening {
            awaitsLocalHandshake = true
            local.write(opening)
        }
        for run in early { local.write(run) }
        early = []
        local.flush()
        proceed(outside)
        proceed(local)
    }

    func becomeUp() {
        guard upSince == nil, sentLocalHandshake, sawOutsideHandshake else { return }
        upSince = .now()
        gate.established(self)
        waiting.forEach(write)
        waiting = []
    }

    // MARK: - Writing

    /// Gives frames to the other side. They are sent with the next `flush`.
    func forward(_ frames: ByteBuffer, from side: P2PLinkEnd.Side) {
        switch side {
        case .outside:
            counters.bytesIn += UInt64(frames.readableBytes)
            if let local { local.write(frames) } else { early.append(frames) }
        case .local:
            counters.bytesOut += UInt64(frames.readableBytes)
            outside?.write(frames)
        }
    }

    func flush() {
        outside?.flush()
        local?.flush()
        if let outside { checkQueue(outside) }
        if let local { checkQueue(local) }
    }

    func writabilityChanged(_ end: P2PLinkEnd) {
        if end.isWritable, let other = other(than: end) { proceed(other) }
    }

    // MARK: - Bounds and end

    private func checkQueue(_ end: P2PLinkEnd) {
        guard !end.isWritable else { return }
        let queued = end.queuedBytes
        guard queued > limits.maxQueuedBytes else { return }
        fail(end.side, "is too slow: \(queued) bytes waited for it")
    }

    func sweep(at now: NIODeadline) {
        switch phase {
        case .hello where now - since > TimeAmount(limits.helloTimeout) && outside?.hasUnread != true:
            return fail(.outside, "sent no handshake in \(limits.helloTimeout)")
        case .joining where now - since > TimeAmount(limits.joinTimeout + limits.helloTimeout):
            return fail(local == nil ? .local : .outside, "cannot be reached")
        case .joined:
            if let joinedAt, !isUp, now - joinedAt > TimeAmount(limits.handshakeTimeout) {
                return fail(sentLocalHandshake ? .outside : .local, "sent no handshake in \(limits.handshakeTimeout)")
            }
        case .hello, .joining: break
        case .ended: return
        }
        for case let end? in [outside, local] {
            if let reason = end.overdue(at: now) { return fail(end.side, reason) }
            if let askedAt = end.backlog.askedAt, now - askedAt > TimeAmount(limits.stallTimeout) {
                return gate.end(self, reason: "a message got no verdict in \(limits.stallTimeout)", by: nil)
            }
        }
    }

    /// Ends the link because of one side. `what` continues a sentence whose subject is that side.
    func fail(_ side: P2PLinkEnd.Side, _ what: String) {
        gate.end(self, reason: "\(side == .outside ? "the other node" : "the local nodeos") \(what)", by: side)
    }

    /// Closes both connections; false if they are closed. The side that did not cause the end still gets what is on its
    /// way.
    func shut(by cause: P2PLinkEnd.Side?) -> Bool {
        guard phase != .ended else { return false }
        phase = .ended
        cause == .outside ? outside?.close() : outside?.finish()
        cause == .local ? local?.close() : local?.finish()
        early = []
        waiting = []
        aside = []
        return true
    }
}
