// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NIOCore
import Vocabulary

/// The id in a node's handshakes. nodeos chooses it at random at each start. Nothing proves it.
public struct P2PNodeID: Hashable {
    /// Where a handshake has the id: after the version and the chain.
    static let offset = 2 + 32
    /// The bytes stay as released: the ids that nodeos shows for unlisted nodes contain them.
    static let unlistedMark = (offset: 4, bytes: Array("prodha:stranger!".utf8))

    private let bytes: [UInt8]
    /// The start of the id in hex: enough to tell the nodes of a chain apart.
    let short: String

    init(_ bytes: [UInt8]) {
        self.bytes = bytes
        short = Hex.encode(Array(bytes.prefix(6)))
    }

    /// An unlisted node's handshake with a mark in its id, so that it cannot be the id of any other node.
    ///
    /// nodeos refuses a new link if the last handshake on another one had the same id (`net_plugin.cpp`, "checking for
    /// duplicate"). An unlisted node that claimed a peer's id would therefore keep that peer out for as long as it
    /// liked. The handshake's signature does not cover the id. The first bytes stay, because nodeos logs them, and
    /// orders two nodes by them to decide which one closes a duplicate.
    static func marking(unlisted handshake: P2PFrame) throws(P2PLinkError) -> P2PFrame {
        guard handshake.nodeID != nil else { return handshake }
        var content = handshake.content
        content.setBytes(unlistedMark.bytes, at: content.readerIndex + offset + unlistedMark.offset)
        return try P2PFrame(P2PSessionOpening.frame(.handshake, content))
    }
}
