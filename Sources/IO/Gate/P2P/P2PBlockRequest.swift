// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NIOCore

/// The gate's request, in the name of the local nodeos, for the blocks after one that nodeos has. They arrive like any
/// others, so the gate judges them, and nodeos verifies them.
///
/// nodeos does not ask in time for blocks that the gate has dropped. On the old link it asks after 10 to 20 s. On a new one,
/// Spring asks for nothing while it remembers the same head from the closed connection, which is up to 30 s
/// (`net_plugin.cpp`, `verify_catchup`; `connection-cleanup-period`).
struct P2PBlockRequest {
    /// As many as nodeos asks for at a time (`sync-fetch-span`).
    static let mostBlocks: UInt32 = 1000
    /// `net_plugin/protocol.hpp`, `id_list_modes`.
    private enum Mode: UInt32 { case none, catchUp }

    /// What another node has at least.
    struct Heights {
        var head: UInt32 = 0
        var irreversible: UInt32 = 0
    }

    let after: BlockID
    let madeAt: NIODeadline

    /// Nil if that node may lack the block `after`, because it would then end the link.
    ///
    /// Like nodeos, it asks for irreversible blocks in portions, and for all reversible ones at once. nodeos asks for the next
    /// portion itself when it has got one.
    func frame(forNodeAt heights: Heights) -> ByteBuffer? {
        guard heights.head >= after.blockNumber else { return nil }
        var content = ByteBuffer()
        guard Int64(heights.irreversible) - Int64(after.blockNumber) <= Self.mostBlocks else {
            // `sync_request_message`: the first and the last block.
            content.writeInteger(after.blockNumber + 1, endianness: .little)
            content.writeInteger(after.blockNumber + Self.mostBlocks, endianness: .little)
            return P2PSessionOpening.frame(.syncRequest, content)
        }
        // `request_message`: no transactions, and the blocks up to the node's head, which may be higher than is known.
        for (mode, ids) in [(Mode.none, []), (.catchUp, [after])] {
            content.writeInteger(mode.rawValue, endianness: .little)
            content.writeInteger(UInt32(0))  // pending
            content.writeInteger(UInt8(ids.count))
            for id in ids { content.writeBytes(id.checksum.bytes) }
        }
        return P2PSessionOpening.frame(.request, content)
    }
}

extension P2PGate {
    /// The links with listed nodes are made anew first, which takes tenths of a second and renews those nodes' heads. Any
    /// other link continues, because it might not be back for a minute.
    /// - Parameter keepsAcceptedLinks: also those from a listed address continue. They may be of another node on that machine.
    func askForBlocks(after id: BlockID?, keepsAcceptedLinks: Bool) {
        blockRequest = id.map { P2PBlockRequest(after: $0, madeAt: .now()) }
        for link in links {
            let isMadeAnew =
                switch link.direction {
                case .dialedOut: true
                case .dialedIn: !link.isUnlisted && !keepsAcceptedLinks
                case .dialedByNodeos: false
                }
            if isMadeAnew {
                end(link, reason: "the node is to be asked for blocks again", by: nil)
            } else {
                sendBlockRequest(over: link)
            }
        }
        dialAtOnce()
    }

    /// Call this also when a link is established.
    func sendBlockRequest(over link: P2PLink) {
        guard let blockRequest, .now() - blockRequest.madeAt < TimeAmount(limits.blockRequestLife),
            link.isUp, link.traffic.carries(.signedBlock),
            let frame = blockRequest.frame(forNodeAt: link.outsideHeights)
        else { return }
        link.forward(frame, from: .local)
        link.outside?.flush()
    }
}
