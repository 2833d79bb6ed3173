// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// The p2p gate. nodeos reaches other nodes only through its prodha, which relays p2p streams frame by frame. It reads
// blocks, and the votes and notices that name them, and lets them leave only if its owner permits it. Everything else
// passes, except transactions from a message queue, unknown kinds, and messages that do not end with their frame.
//
// Anybody can send to the gate, so it has an event loop of its own. The owner stays on the loop that renews the lease:
// it commands the gate through `P2PGateHandle`, and the gate asks it through `P2PQuestions`.
//
// Read in this order: P2PGateOwner, P2PGateHandle, P2PGate, P2PLink, P2PLinkReading, P2PBacklog, P2PLinkDelivery,
// P2PWorkload.
//
// Other nodes can still learn number and id of a held block, because nodeos's handshakes name its head. They cannot get
// the block's content before it is released.
import Antelope
import Guard
import NIOCore

/// Decides what may pass. Everything is called on the owner's event loop, and may call `P2PGateHandle.release`.
package protocol P2PGateOwner: AnyObject {
    /// The chain's id (nodeos's get_info); nil until it is known. Until then the gate does not connect to
    /// `nodeos.p2p.peers`, because the first message of a p2p session contains it.
    var chainID: Checksum256? { get }
    /// nodeos is known to be paused or to produce. Before that it gets no blocks from outside, and therefore no links:
    /// it would ask for the blocks that it lacks, and some of them would be dropped.
    var isNodeosReady: Bool { get }

    /// The head that the local nodeos has reported last.
    var nodeosHead: BlockID? { get }
    /// Returns one verdict for each block of a run that the local nodeos sent over one link, in its order. nodeos sends
    /// a copy over every link. A link has one run in flight, and its later messages wait. A failure ends the link.
    func outgoing(blocks: [SignedBlockView]) -> EventLoopFuture<[P2POutgoingVerdict]>
    /// Whether the local nodeos's votes and notices for a block may leave. Completes with true once the block is proved,
    /// for an own block after its release, or with false within 5 s. The gate has one question open for each id, and
    /// remembers the latest ids that got true.
    func mayName(_ id: BlockID) -> EventLoopFuture<Bool>
    /// Not nil while blocks from outside must wait, for a few seconds at most. The later messages of their links wait, too.
    func endOfDeferral() -> EventLoopFuture<Void>?
    /// A block from outside. Nobody has checked its signature yet.
    func incoming(block: SignedBlockView) -> P2PIncomingVerdict
    /// Nil if no transaction is ever held back. Read once, at the gate's start.
    var withheld: WithheldTransactions? { get }
    /// A block got the verdict `hold`. Called once for each id, as far as the last `P2PLimits.maxRememberedBlocks` ids
    /// are concerned. Only `P2PGateHandle.release` sends the block.
    func held(block: SignedBlockView)
    /// The highest head that a dialled node has announced or sent, if its link lasts or has ended a short time ago, and that of
    /// each node on another fork. Called with each of the gate's reports.
    func announced(_ head: AnnouncedHead)
    /// The links that last, and those that have ended since the last report. Called with each of the gate's reports.
    func linked(_ links: [NodeLink])
    /// Whether a listed node has accepted a connection, or is about to be dialled, and has not sent its handshake. Called when
    /// that changes, after `announced`.
    func handshakes(arePending: Bool)
    /// The local nodeos has closed an established link, and there is none left. An unlisted node can cause that, so it is
    /// only a reason to look whether nodeos still runs.
    func nodeosLeft()
}

/// A block that passes through the gate. Only its header has been parsed.
public struct SignedBlockView: Sendable {
    /// Enough for a header without a new schedule or finalizer policy, in bytes.
    private static let usualHeaderBytes = 512

    public let header: BlockHeader
    /// It came from outside, over a link without a reserved place.
    public internal(set) var isFromUnlistedNode = false
    /// The packed block. Shares its memory with what the socket delivered.
    private let content: ByteBuffer

    init(_ frame: P2PFrame) throws(P2PLinkError) {
        content = frame.content
        header = try content.withUnsafeReadableBytes { bytes throws(P2PLinkError) in
            // The parser copies what it is given.
            if let header = try? BlockHeader(parsingPrefixOf: bytes.prefix(Self.usualHeaderBytes)) { return header }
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
