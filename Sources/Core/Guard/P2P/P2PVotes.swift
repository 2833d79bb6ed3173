// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import DequeModule
import Keys
import Raft

/// The finalizers' votes that passed through the gate. They show which finalizer keys the local nodeos has, which
/// nodeos does not report: it sends its own votes over every link, but another node's vote only over the other links.
package struct P2PVotes {
    /// Remembered votes and own keys. A chain with 21 finalizers makes 42 votes a second.
    static let maxVotes = 2048
    /// nodeos passes a vote on within this time, or never. It keeps one for 5 s if it lacks the block.
    static let longestRelay = Duration.seconds(20)
    /// A slow link can deliver nodeos's vote after any time. It is old if its block is more than so many below the head.
    static let recentBlocks: UInt32 = 20
    package static let maxKeys = 16
    /// How long a key counts as shared after another node voted with it.
    static let sharedTime = Duration.seconds(60)

    package struct Own {
        package var key: FinalizerKey
        package var block: BlockID
        package var at: Instant
        /// When another node last voted with the same key.
        var sharedAt: Instant?

        package func isShared(at now: Instant) -> Bool { sharedAt.map { now - $0 <= sharedTime } ?? false }
    }

    private struct Vote: Hashable {
        var block: BlockID
        var key: [UInt8]
        /// Only the key's owner can make the signature, so an unlisted node cannot announce a vote before nodeos casts it.
        var signatureEnd: UInt64
    }

    /// The links over which a vote arrived before nodeos sent it, without those over which nodeos has sent it since.
    private var arrivals: [Vote: (links: Set<UInt64>, at: Instant)] = [:]
    private var order: Deque<Vote> = []
    /// When the last vote arrived that was pushed out of `arrivals`.
    private var forgottenUntil: Instant?
    private let learnsFrom: Instant?
    private var head: UInt32?
    /// The last heights that nodeos has reached for the first time.
    private var reached: Deque<(number: UInt32, at: Instant)> = []
    package private(set) var own: [Own] = []
    /// The keys of the other peers' nodeos.
    package var peerKeys: Set<FinalizerKey.Fingerprint> = []
    package private(set) var latest = LatestVotes()

    /// - Parameter learnsFrom: until then, nodeos may pass on votes that it got through an earlier gate.
    package init(learnsFrom: Instant? = nil) { self.learnsFrom = learnsFrom }

    /// Those of the local nodeos and of the other peers'. Only a vote with another key shows that the chain is heard.
    package var groupKeys: Set<FinalizerKey.Fingerprint> { Set(own.map(\.key.fingerprint)).union(peerKeys) }

    package mutating func nodeosReported(head number: UInt32, at now: Instant) {
        head = number
        if number > reached.last?.number ?? 0 { reached.append((number, now)) }
        if reached.count > Self.recentBlocks { reached.removeFirst() }
    }

    /// Whether `arrivals` still has every vote for this block that nodeos may pass on. nodeos keeps an early vote only for
    /// `longestRelay`, so forgotten votes do not matter if nodeos was still below the block after that time.
    private func remembersVotes(for block: BlockID) -> Bool {
        guard let forgottenUntil else { return true }
        guard let before = reached.last(where: { $0.number < block.blockNumber }) else { return false }
        return before.at > forgottenUntil + Self.longestRelay
    }

    package mutating func received(_ vote: FinalizerVote, signatureEnd: UInt64, link: UInt64, at now: Instant) {
        let vote = Vote(block: vote.blockID, key: vote.key, signatureEnd: signatureEnd)
        if let links = arrivals[vote]?.links {
            // Our own vote comes back.
            if !links.isEmpty { arrivals[vote]?.links.insert(link) }
        } else {
            remember(vote, [link], at: now)
        }
    }

    /// The local nodeos sent a vote over a link.
    /// - Returns: the key, if this is the first sign for some time that another node uses it, too.
    package mutating func sent(_ vote: FinalizerVote, signatureEnd: UInt64, link: UInt64, at now: Instant)
        -> FinalizerKey?
    {
        let id = Vote(block: vote.blockID, key: vote.key, signatureEnd: signatureEnd)
        guard let key = FinalizerKey(bytes: vote.key) else { return nil }
        let isOld = head.map { UInt64(vote.blockID.blockNumber) + UInt64(Self.recentBlocks) < $0 } ?? false
        let isNews = !isOld || arrivals[id].map { now - $0.at <= Self.longestRelay } ?? false
        defer {
            let isOfGroup = groupKeys.contains(key.fingerprint)
            if isNews, isOfGroup { latest.ofGroup = now }
            if isNews, !isOfGroup { latest.ofOthers = now }
        }
        // Anybody can flood the gate, or read slowly. A vote that it has forgotten must not make another producer's key look
        // like its own.
        let isNew = learnsFrom.map { now < $0 } ?? false
        let knowsAllArrivals = !isNew && remembersVotes(for: vote.blockID)
        guard let links = arrivals[id]?.links else {
            remember(id, [], at: now)
            let isKnownOwn = !isOld && own.contains { $0.key == key }
            if knowsAllArrivals || isKnownOwn { recordOwn(key, vote.blockID, at: now) }
            return nil
        }
        guard knowsAllArrivals, links.contains(link) else { return nil }
        arrivals[id]?.links.remove(link)
        guard links.count == 1 else { return nil }
        // nodeos sent it over all links from which it had come. So the vote is its own, and another node had made the
        // same one before.
        guard let index = recordOwn(key, vote.blockID, at: now) else { return nil }
        defer { own[index].sharedAt = now }
        return own[index].isShared(at: now) ? nil : key
    }

    /// Returns the index of the key in `own`; nil if there is no room.
    @discardableResult
    private mutating func recordOwn(_ key: FinalizerKey, _ block: BlockID, at now: Instant) -> Int? {
        if let index = own.firstIndex(where: { $0.key == key }) {
            (own[index].block, own[index].at) = (block, now)
            return index
        }
        guard own.count < Self.maxKeys else { return nil }
        own.append(Own(key: key, block: block, at: now))
        return own.count - 1
    }

    private mutating func remember(_ vote: Vote, _ links: Set<UInt64>, at now: Instant) {
        arrivals[vote] = (links, now)
        order.append(vote)
        guard order.count > Self.maxVotes, let oldest = arrivals.removeValue(forKey: order.removeFirst()) else {
            return
        }
        forgottenUntil = oldest.at
    }
}

/// When the local nodeos last cast a vote or passed one on. It passes on only votes whose signature it has verified.
/// What merely arrives at the gate proves nothing.
public struct LatestVotes: Hashable, Sendable {
    /// With a key of one of the group's nodeos.
    public var ofGroup: Instant?
    public var ofOthers: Instant?

    public init(ofGroup: Instant? = nil, ofOthers: Instant? = nil) {
        self.ofGroup = ofGroup
        self.ofOthers = ofOthers
    }
}
