// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// The p2p gate. nodeos reaches other nodes only through its prodha, which relays p2p streams frame by frame and reads
// two kinds of messages: blocks, and finalizers' votes for them. Blocks that the group has not committed are held back.
// Everything else passes, except transactions from a message queue, and messages that do not end with their frame.
//
// Read in this order: P2PGateOwner, P2PGateRule, P2PGate, P2PLink, P2PLinkEnd, P2PFrameReader, P2PSessionOpening.
//
// Other nodes can still learn number and id of a held block, because nodeos's handshakes and notices name its head.
// They cannot get the block's content before it is released.
import Antelope
import NIOCore

/// Decides what may pass. All methods are called on the event loop while a socket is being read, so they must decide
/// from memory. Those about blocks and votes may call `P2PGate.release`.
public protocol P2PGateOwner: AnyObject {
    /// The chain's id (nodeos's get_info); nil until it is known. Until then the gate does not connect to
    /// `nodeos.p2p.peers`, because the first message of a p2p session contains it.
    var chainID: Checksum256? { get }
    /// nodeos is known to be paused or to produce. Before that it gets no blocks from outside, and therefore no links:
    /// it would ask for the blocks that it lacks, and some of them would be dropped.
    var isNodeosReady: Bool { get }
    /// A block from the local nodeos. Called for each copy, and nodeos sends one over every link.
    func outgoing(block: SignedBlockView) -> P2POutgoingVerdict
    /// A vote from the local nodeos. `wasHeld`: nodeos sent the block that it names, and the gate held it back. A vote
    /// may come before its block.
    func outgoing(voteFor id: BlockID, wasHeld: Bool) -> P2PVoteVerdict
    /// A block from outside. Nobody has checked its signature yet.
    func incoming(block: SignedBlockView) -> P2PIncomingVerdict
    /// Some transactions of the local nodeos may have to be held back: see `withholds`.
    var mayWithholdTransactions: Bool { get }
    /// A transaction from the local nodeos must never leave this machine. `packed`: the digest of the packed
    /// transaction as it is in the message, compressed or not.
    func withholds(packed: Checksum256) -> Bool
    /// A block was held back. Called once for each id, as far as the last `P2PLimits.maxRememberedBlocks` ids are
    /// concerned. Only `P2PGate.release` sends the block.
    func held(block: SignedBlockView)
    /// The local nodeos has closed an established link, and there is none left. A stranger can cause that, so it is
    /// only a reason to look whether nodeos still runs.
    func nodeosLeft()
}

/// A block that passes through the gate. Only its header has been parsed.
public struct SignedBlockView: Sendable {
    public let header: BlockHeader
    /// The packed block. Shares its memory with what the socket delivered.
    private let content: ByteBuffer

    init(_ frame: P2PFrame) throws(P2PLinkError) {
        content = frame.content
        header = try content.withUnsafeReadableBytes { bytes throws(P2PLinkError) in
            do throws(MalformedBlock) { return try BlockHeader(parsingPrefixOf: bytes) } catch {
                throw .badBlock(error)
            }
        }
    }

    public var number: UInt32 { header.number }
    public var id: BlockID { header.id }

    /// The producer's signature; nil if the bytes end before it.
    public var signature: Signature? {
        Signature(parsingPrefixOf: content.readableBytesView.dropFirst(header.packedSize))
    }

    /// In bytes.
    public var size: Int { content.readableBytes }

    /// A copy of the packed block.
    public var packed: [UInt8] { Array(content.readableBytesView) }
}
