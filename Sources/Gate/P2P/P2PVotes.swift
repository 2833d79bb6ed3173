// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import DequeModule
import Keys
import NIOCore

/// The finalizers' votes that passed through the gate. They show which finalizer keys the local nodeos has, which
/// nodeos does not report: it sends its own votes over every link, but another node's vote only over the other links.
struct P2PVotes {
    /// Remembered votes and own keys. A chain with 21 finalizers makes 42 votes a second.
    static let maxVotes = 2048
    static let maxKeys = 16
    /// How long a key counts as shared after another node voted with it.
    static let sharedTime = TimeAmount.minutes(1)

    struct Own {
        var key: FinalizerKey
        var block: BlockID
        var at: NIODeadline
        /// When another node last voted with the same key.
        var sharedAt: NIODeadline?

        var isShared: Bool { sharedAt.map { .now() - $0 <= sharedTime } ?? false }

        var status: StatusDocument.Finalizer {
            .init(
                publicKey: key.description, lastVoteBlockNum: block.blockNumber,
                lastVoteMS: Milliseconds(Duration(.now() - at)), shared: isShared)
        }
    }

    private struct Vote: Hashable {
        var block: BlockID
        var key: [UInt8]
        /// Only the key's owner can make the signature, so a stranger cannot announce a vote before nodeos casts it.
        var signatureEnd: UInt64
    }

    /// The links over which a vote arrived before nodeos sent it, without those over which nodeos has sent it since.
    private var arrivals: [Vote: Set<UInt64>] = [:]
    private var order: Deque<Vote> = []
    private(set) var own: [Own] = []
    /// The keys of the other peers' nodeos.
    var peerKeys: Set<FinalizerKey.Fingerprint> = []
    private(set) var latest = LatestVotes()

    mutating func received(_ vote: FinalizerVote, signatureEnd: UInt64, link: UInt64) {
        let vote = Vote(block: vote.blockID, key: vote.key, signatureEnd: signatureEnd)
        if let links = arrivals[vote] {
            // Our own vote comes back.
            if !links.isEmpty { arrivals[vote]?.insert(link) }
        } else {
            remember(vote, [link])
        }
    }

    /// The local nodeos sent a vote over a link.
    /// - Returns: the key, if this is the first sign for some time that another node uses it, too.
    mutating func sent(_ vote: FinalizerVote, signatureEnd: UInt64, link: UInt64) -> FinalizerKey? {
        let id = Vote(block: vote.blockID, key: vote.key, signatureEnd: signatureEnd)
        guard let key = FinalizerKey(bytes: vote.key) else { return nil }
        defer {
            let isOfGroup = peerKeys.contains(key.fingerprint) || own.contains { $0.key == key }
            if isOfGroup { latest.ofGroup = .now() } else { latest.ofOthers = .now() }
        }
        guard let links = arrivals[id] else {
            remember(id, [])
            recordOwn(key, vote.blockID)
            return nil
        }
        guard links.contains(link) else { return nil }
        arrivals[id]?.remove(link)
        guard links.count == 1 else { return nil }
        // nodeos sent it over all links from which it had come. So the vote is its own, and another node had made the
        // same one before.
        guard let index = recordOwn(key, vote.blockID) else { return nil }
        defer { own[index].sharedAt = .now() }
        return own[index].isShared ? nil : key
    }

    /// Returns the index of the key in `own`; nil if there is no room.
    @discardableResult
    private mutating func recordOwn(_ key: FinalizerKey, _ block: BlockID) -> Int? {
        if let index = own.firstIndex(where: { $0.key == key }) {
            (own[index].block, own[index].at) = (block, .now())
            return index
        }
        guard own.count < Self.maxKeys else { return nil }
        own.append(Own(key: key, block: block, at: .now()))
        return own.count - 1
    }

    private mutating func remember(_ vote: Vote, _ links: Set<UInt64>) {
        arrivals[vote] = links
        order.append(vote)
        if order.count > Self.maxVotes { arrivals[order.removeFirst()] = nil }
    }
}

/// When the local nodeos last cast a vote or passed one on. It passes on only votes whose signature it has verified.
/// What merely arrives at the gate proves nothing.
public struct LatestVotes: Hashable, Sendable {
    /// With a key of one of the group's nodeos.
    public var ofGroup: NIODeadline?
    public var ofOthers: NIODeadline?

    public init(ofGroup: NIODeadline? = nil, ofOthers: NIODeadline? = nil) {
        self.ofGroup = ofGroup
        self.ofOthers = ofOthers
    }
}

extension P2PFrame {
    /// The last bytes of a vote, which belong to its signature.
    var signatureEnd: UInt64 { content.getInteger(at: max(0, content.writerIndex - 8)) ?? 0 }
}

/// A link's votes that wait for their block. One for each key is enough, because nodeos has only one uncommitted block
/// at a time.
struct HeldVotes {
    /// nodeos keeps a vote for an unknown block for the same time.
    static let maxAge = TimeAmount.seconds(5)

    private var votes: [(vote: FinalizerVote, frame: ByteBuffer, since: NIODeadline)] = []

    mutating func hold(_ vote: FinalizerVote, _ frame: ByteBuffer) {
        votes.removeAll { $0.vote.key == vote.key }
        guard votes.count < P2PVotes.maxKeys else { return }
        votes.append((vote, frame, .now()))
    }

    /// Removes the votes for blocks up to this height, and returns those for the block that was committed.
    mutating func settle(_ committed: BlockID) -> [ByteBuffer] {
        let frames = votes.filter { $0.vote.blockID == committed }.map(\.frame)
        votes.removeAll { $0.vote.blockID.blockNumber <= committed.blockNumber }
        return frames
    }

    mutating func sweep(at now: NIODeadline) { votes.removeAll { now - $0.since > Self.maxAge } }
}
