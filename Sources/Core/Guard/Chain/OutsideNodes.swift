// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// A p2p link that carries blocks, and whose other node has named its head.
package struct NodeLink: Hashable, Sendable {
    package enum Kind: UInt8, Sendable {
        /// The gate has dialled the node, so `nodeos.p2p.peers` lists it.
        case listed
        /// The node has dialled the gate. It may be anybody.
        case accepted
        /// The node is itself behind a gate, in this region or another, so it is no outside node.
        case guarded
    }

    /// The address of the node's machine. A listed node on this machine has its port, too.
    package let name: String
    package let kind: Kind
    /// The highest block that the node has named, sent or received.
    package let height: UInt32
    /// The time since it last sent anything. Nil if the link has ended.
    package var silence: Duration?

    package init(to name: String, _ kind: Kind, height: UInt32, silence: Duration?) {
        (self.name, self.kind, self.height, self.silence) = (name, kind, height, silence)
    }
}

/// The nodes outside the group that follow a sole producer's chain. They are the only ones that can show where it ends when
/// the group's own machines may have missed or forgotten blocks.
///
/// Rule "outside answer": after an absence, a sole producer starts only when a listed or known outside node has just answered.
/// A node becomes known by being linked while the chain moves, so a group that has never had such a link does not wait, and a
/// node that first connects during the wait decides nothing.
///
/// Say all machines are restored from a backup of block 11, while the API node has block 42 and has not dialled again yet.
/// Nothing on the machines differs from a power failure, and a start would sign 31 published heights again.
///
/// Rule "outside head": it does not start below a head that such a node has named since the chain stopped, however long ago,
/// unless that node has named a lower one since. Say the API node names block 42, lacks the blocks after 11, and hangs up. If
/// that were forgotten, the answer of a relay that was restored with the group would let it sign block 12.
///
/// Anybody who can dial in can become known and lie later. So the answer of a listed node outweighs the head of one that has
/// dialled in, whose blocks are still asked for once.
package struct OutsideNodes {
    package static let mostNames: Int = 32
    /// An answer counts for so long. Silent links are probed once a second, and reports take as long again.
    fileprivate static let answerLifetime: Duration = .seconds(3)
    /// A producer that has ended was heard until then if it has sent something so long before.
    fileprivate static let gapBeforeEnd: Duration = .milliseconds(1500)
    /// When the list is full, a node that has been away for so long makes room.
    private static let shortestAbsence: Duration = .seconds(60)
    /// The chain moves if nodeos's head is at most so old, in milliseconds.
    fileprivate static let movingAgeMS: Int64 = 3000

    /// When this process last saw each known node linked.
    private var linkedAt: [String: Instant]
    /// By the peer whose gate has heard them.
    private var heads: [PeerID: [String: NodeLink]] = [:]
    private var answeredAt: [NodeLink.Kind: Instant] = [:]
    /// The last list of this peer's gate.
    fileprivate var own: (links: [NodeLink], at: Instant)?
    /// As this process has last seen it.
    fileprivate var hasRegionBeenActive: Bool?

    init(known: [String], at now: Instant) {
        linkedAt = Dictionary(known.prefix(Self.mostNames).map { ($0, now) }) { first, _ in first }
    }

    package var known: [String] { linkedAt.keys.sorted() }

    fileprivate func counts(_ link: NodeLink) -> Bool { link.kind != .accepted || linkedAt[link.name] != nil }

    fileprivate mutating func learn(from links: [NodeLink], at now: Instant) {
        heads = [:]
        for link in links where link.kind != .guarded && link.silence != nil {
            if linkedAt[link.name] == nil, linkedAt.count >= Self.mostNames {
                guard let oldest = linkedAt.min(by: { ($0.value, $0.key) < ($1.value, $1.key) }),
                    now - oldest.value >= Self.shortestAbsence
                else { continue }
                linkedAt[oldest.key] = nil
            }
            linkedAt[link.name] = now
        }
    }

    /// - Parameter links: only those that count.
    fileprivate mutating func hear(_ links: [NodeLink], through peer: PeerID, at now: Instant) {
        // A node on the machine of a gate shares the fate of that machine.
        let gates: Set<String> = Set(links.filter { $0.kind == .guarded }.map(\.name))
        let outside: [NodeLink] = links.filter { !gates.contains($0.name) }
        let named = Dictionary(outside.map { ($0.name, $0) }) { $0.height < $1.height ? $1 : $0 }
        heads[peer, default: [:]].merge(named) { $1 }
        for link in outside {
            guard let heardAt = link.silence.map({ now + (.zero - $0) }) else { continue }
            answeredAt[link.kind] = max(answeredAt[link.kind] ?? heardAt, heardAt)
        }
    }

    /// A plain nodeos has come behind its gates.
    fileprivate mutating func forget(_ name: String) {
        linkedAt[name] = nil
        for peer in heads.keys { heads[peer]?[name] = nil }
    }

    fileprivate mutating func forgetKnownNodes() { linkedAt = [:] }

    func head(above height: UInt32, isListed: Bool = false) -> AnnouncedHead? {
        heads.values.flatMap(\.values).filter { $0.height > height && (!isListed || $0.kind == .listed) }
            .map { AnnouncedHead(height: $0.height, by: $0.name) }.max()
    }

    fileprivate func hasAnswer(since start: Instant, isListed: Bool = false) -> Bool {
        answeredAt.contains { $0.value >= start && (!isListed || $0.key == .listed) }
    }
}

extension NodeosGuard {
    /// - Parameter peer: the one whose gate has these links. A follower reports only those that count.
    mutating func noteLinks(_ links: [NodeLink], of peer: PeerID, _ facts: Facts) {
        guard !showsOtherProducers(facts) else { return }
        let before: [String] = outsideNodes.known
        // Each peer must know all nodes, because any peer may be the survivor.
        if let head = status.head, let slot = status.headTime, isChainMoving(at: slot, facts) {
            outsideNodes.learn(from: links.filter { $0.isAtOrBelow(head) }, at: facts.now)
        }
        if peer == facts.id { outsideNodes.own = (links, facts.now) }
        outsideNodes.hear(peer == facts.id ? links.filter(outsideNodes.counts) : links, through: peer, at: facts.now)
        for link in links where link.kind == .guarded { outsideNodes.forget(link.name) }
        if outsideNodes.known != before { actions.append(.remember(outsideNodes: outsideNodes.known)) }
    }

    private func isChainMoving(at headSlot: BlockTimestamp, _ facts: Facts) -> Bool {
        status.isReachable && abs(facts.wallClock - headSlot.unixMilliseconds) <= OutsideNodes.movingAgeMS
    }

    /// For the report.
    func linksThatCount(_ facts: Facts) -> [NodeLink] {
        guard let (links, at) = outsideNodes.own, !showsOtherProducers(facts) else { return [] }
        // Anybody can call itself guarded, so those must not take the place of the others.
        let counting: [NodeLink] = links.filter(outsideNodes.counts)
        return (counting.filter { $0.kind != .guarded } + counting.filter { $0.kind == .guarded }).prefix(
            OutsideNodes.mostNames
        ).map { link in
            var aged: NodeLink = link
            aged.silence = link.silence.map { $0 + (facts.now - at) }
            return aged
        }
    }

    /// Call this after each step of the replica. The producer from which a region first takes over may never return. The nodes
    /// that stay linked become known again with the first block.
    mutating func forgetOutsideNodesAtTakeOver(_ facts: Facts) {
        let hasBeenActive: Bool = facts.state.region.activatedEpoch.isSet
        let before: Bool? = exchange(&outsideNodes.hasRegionBeenActive, with: hasBeenActive)
        guard before == false, hasBeenActive, !outsideNodes.known.isEmpty else { return }
        outsideNodes.forgetKnownNodes()
        actions += [.remember(outsideNodes: []), .sendReport(to: nil)]
    }

    /// Call this once a second. A node that has all blocks sends nothing by itself for 10 s.
    mutating func probeOutsideNodes(_ facts: Facts) {
        let isRunning: Bool = facts.replica.hasBeenPresent(at: facts.now)
        if !isRunning, !knownOutsideNodes.isEmpty, !showsOtherProducers(facts) { actions.append(.probeLinks) }
    }

    /// Those that any peer knows.
    private var knownOutsideNodes: [String] {
        Set(outsideNodes.known + peers.values.flatMap(\.start.knownNodes)).sorted()
    }

    /// The known nodes, if a sole producer must wait for one of them.
    package func silentOutsideNodes(after signer: OtherSigner, _ facts: Facts) -> [String]? {
        let known: [String] = knownOutsideNodes
        guard !known.isEmpty, !showsOtherProducers(facts) else { return nil }
        return outsideNodes.hasAnswer(since: earliestAnswer(after: signer, facts)) ? nil : known
    }

    /// A head that keeps a sole producer from starting at this height.
    func outsideHead(above height: UInt32, _ facts: Facts) -> AnnouncedHead? {
        guard !showsOtherProducers(facts) else { return nil }
        let isListed: Bool = outsideNodes.hasAnswer(since: earliestAnswer(after: .unknown, facts), isListed: true)
        return outsideNodes.head(above: height, isListed: isListed)
    }

    /// - Parameter signer: a former producer that has ended may have been the only outside node. It must have been heard until then.
    private func earliestAnswer(after signer: OtherSigner, _ facts: Facts) -> Instant {
        var start: Instant = facts.now + (.zero - OutsideNodes.answerLifetime)
        // A link that fails looks like a producer that stops, unless it answers after the next block was due.
        if let last = elsewhere.latest?.at { start = max(start, last + BootstrapProgress.longestGap) }
        // What a frozen process reads when it thaws can be of any age.
        if facts.replica.wasAbsent, let returnedAt = facts.replica.returnCheck.latest?.at {
            start = max(start, returnedAt)
        }
        if case .ended(let agoMS) = signer {
            start = facts.now + (.zero - .milliseconds(min(max(agoMS, 0), 1e9)) - OutsideNodes.gapBeforeEnd)
        }
        return start
    }
}

extension NodeLink {
    /// nodeos's status can be some blocks old.
    fileprivate func isAtOrBelow(_ head: BlockID) -> Bool {
        Int64(height) - Int64(head.blockNumber) <= HeadLag.toleratedSlots
    }
}
