// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// The calls to nodeos and their results.

/// A block of the group that nodeos is to receive.
public struct FeedBlock: Hashable, Sendable {
    public let id: BlockID
    public let previous: BlockID
    public let bytes: [UInt8]
    let headerSize: Int
    public var number: UInt32 { id.blockNumber }

    /// The producer's signature; nil if the bytes end before it.
    public var signature: Signature? { Signature(parsingPrefixOf: bytes.dropFirst(headerSize)) }
}

extension FeedBlock {
    public init(_ bytes: [UInt8]) throws(MalformedBlock) {
        let header = try BlockHeader(parsingPrefixOf: bytes)
        self.init(id: header.id, previous: header.previous, bytes: bytes, headerSize: header.packedSize)
    }
}

/// What the gates need of a block's header, as the local nodeos has sent or reported it.
public struct NodeosHeader: Hashable, Sendable {
    public var id: BlockID
    public var previous: BlockID
    public var producer: Name
    /// Nil if it was not read, or has a form that prodha does not know. It then matches no other.
    public var signature: Signature?
    /// Nil if it was not read.
    public var slot: BlockTimestamp?

    public init(id: BlockID, previous: BlockID, producer: Name, signature: Signature?, slot: BlockTimestamp? = nil) {
        (self.id, self.previous, self.producer, self.signature, self.slot) = (id, previous, producer, signature, slot)
    }

    public init(_ header: BlockHeader, signature: Signature?) {
        self.init(
            id: header.id, previous: header.previous, producer: header.producer, signature: signature,
            slot: header.timestamp)
    }
}

/// What the guard asks of nodeos. `LocalNodeos` makes the call.
public enum NodeosRequest: Hashable, Sendable {
    /// Generous, because nodeos answers no calls while it waits for a signature.
    package static let usualTimeout = Duration.seconds(1)
    package static let rawBlockTimeout = Duration.seconds(2)

    case info
    /// Whether production is paused. True immediately after a pause, even while nodeos still finishes a block.
    case isPaused
    case pause
    case resume
    /// Sends a block over p2p. The response does not say whether nodeos accepted it.
    case push(FeedBlock)
    case blockID(UInt32)
    /// The header of this block, on whichever branch nodeos has it. Since Leap 5, the main thread is not needed for it.
    case header(BlockID)
    /// The header of the block of this height in nodeos's chain.
    case headerAt(UInt32)
    case rawBlock(BlockID)

    package var name: String {
        switch self {
        case .info: "get_info"
        case .isPaused: "paused"
        case .pause: "pause"
        case .resume: "resume"
        case .push(let block): "block \(block.number) over p2p"
        case .blockID(let number), .headerAt(let number): "block \(number)"
        case .header(let id): "block \(id.blockNumber)"
        case .rawBlock(let id): "get_raw_block \(id.blockNumber)"
        }
    }

    /// nodeos's main thread answers these calls. Since Spring 1.1, other threads answer the rest.
    package var isForProducerAPI: Bool { [.isPaused, .pause, .resume].contains(self) }
}

public enum NodeosAnswer: Hashable, Sendable {
    case info(NodeosInfo)
    case isPaused(Bool)
    /// pause, resume and push: see `NodeosRequest.push`.
    case done
    /// Nil: nodeos has no block there.
    case blockID(BlockID?)
    /// Nil: nodeos does not have that block.
    case header(NodeosHeader?)
    case rawBlock(FeedBlock)
}

/// nodeos's report about itself (`/v1/chain/get_info`), as far as it is needed.
public struct NodeosInfo: Hashable, Sendable {
    public var chainID: Checksum256
    public var head: BlockID
    /// The slot and producer of the head. The first block of a chain has no producer.
    public var headTime: BlockTimestamp
    public var headProducer: Name?
    /// The end of nodeos's best branch, unless that is the head. Spring answers reads from that branch before it has
    /// applied it, and after a start it can leave a part of it unapplied.
    public var unapplied: BlockID?
    /// The last irreversible block, which nodeos never undoes.
    public var irreversible: BlockID
    /// Such as `v1.2.2`.
    public var version: String?
    /// Why this version of nodeos cannot be guarded, and which to use instead; nil if it can.
    public var unsupported: String?
    /// The oldest block that nodeos can give to another node.
    public var earliestBlock: UInt32?

    package init(
        chainID: Checksum256, head: BlockID, headTime: BlockTimestamp, headProducer: Name? = nil,
        bestBlock: BlockID? = nil, irreversible: BlockID, version: String? = nil, unsupported: String? = nil,
        earliestBlock: UInt32? = nil
    ) {
        self.chainID = chainID
        self.head = head
        self.headTime = headTime
        self.headProducer = headProducer
        unapplied = bestBlock == head ? nil : bestBlock
        self.irreversible = irreversible
        self.version = version
        self.unsupported = unsupported
        self.earliestBlock = earliestBlock
    }
}

/// One of nodeos's p2p connections (`/v1/net/connections`).
public struct NodeosConnection: Hashable, Sendable {
    /// The `os` of every handshake that nodeos gets from prodha, whoever has written the rest of it.
    public static let gateMark = "prodha"

    /// The address that nodeos dials; empty for a connection that it has accepted.
    public var peer: String
    // From the other node's last handshake. Both are empty before the first, and nodeos accepts none in which they are.
    public var p2pAddress: String
    public var os: String

    public init(peer: String, p2pAddress: String, os: String) {
        (self.peer, self.p2pAddress, self.os) = (peer, p2pAddress, os)
    }
}

/// The chain's active producer schedule.
public struct ActiveSchedule: Hashable, Sendable {
    public var turns: ProducerSchedule
    /// The block signing keys of each producer, as nodeos writes them. This includes the pending and the proposed
    /// schedule: with Savanna, the next block may already follow one of those.
    public var keys: [Name: Set<String>]
    /// Before Savanna, each block's header has the version of the schedule that was active before that block.
    public var version: UInt32 = 0
    /// The pending and the proposed schedule, as far as there are any.
    public var upcoming: [ProducerSchedule] = []
    /// The entries of all three schedules, with their authorities.
    public var producers: [ScheduledProducer] = []

    public var isAboutToChange: Bool { !upcoming.isEmpty }

    public init(turns: ProducerSchedule, keys: [Name: Set<String>]) {
        self.turns = turns
        self.keys = keys
    }
}

/// Why a call to nodeos has no result.
public enum NodeosFailure: Error, Hashable, Sendable, CustomStringConvertible {
    /// Nothing was sent: nodeos is not running, or not at this address.
    case unreachable(String)
    /// The call was sent, but there was no response in time. nodeos may still carry it out.
    case late(String)
    /// The call was sent, but the connection broke. nodeos may still carry it out, or have ended.
    case noAnswer(String)
    case refused(status: Int, message: String)
    /// The response is not one of nodeos. Whether the call was carried out is unknown.
    case garbage(String)

    public var description: String {
        switch self {
        case .unreachable(let why), .late(let why), .noAnswer(let why): why
        case .refused(let status, let message): "nodeos answers \(status): \(message)"
        case .garbage(let what): "the answer is not one of nodeos: \(what); is this the right port?"
        }
    }
}
