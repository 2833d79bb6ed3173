// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Configuration
import NIOCore

// Links for blocks only and for transactions only. The gate tells both nodes as nodeos itself would, by a suffix of the
// address in the handshake (`net_plugin.cpp`, `set_connection_type`), and drops what they send nevertheless.

extension P2PEndpoint.Traffic {
    /// No link carries a kind that the gate does not know, because it might hold or name a block.
    func carries(_ type: P2PMessageType) -> Bool {
        if case .unknown = type { return false }
        return switch self {
        case .all: true
        case .blocks: type != .packedTransaction && type != .transactionNotice
        case .transactions: type != .signedBlock && type != .vote
        }
    }

    /// A handshake's frame with the suffix of this kind of link. Its signature covers only its time.
    func marking(handshake: P2PFrame) -> ByteBuffer {
        var rest = handshake.content
        guard self != .all, var content = rest.readSlice(length: P2PSessionOpening.addressOffset),
            let address = rest.readAddress(), let marked = marking(address: address)
        else { return handshake.bytes }
        let count = marked.utf8.count
        content.writeBytes(count < 0x80 ? [UInt8(count)] : [UInt8(count & 0x7f) | 0x80, UInt8(count >> 7)])
        content.writeString(marked)
        content.writeBuffer(&rest)
        return P2PSessionOpening.frame(.handshake, content)
    }

    /// `host:port - id` becomes `host:port:blk - id`. Nil if it has no port, or asks for one kind of traffic itself.
    private func marking(address: String) -> String? {
        let hostEnd = address.hasPrefix("[") ? address.firstIndex(of: "]") : address.startIndex
        guard let colon = hostEnd.flatMap({ address[$0...].firstIndex(of: ":") }) else { return nil }
        let port = address[colon...].dropFirst().prefix(while: \.isNumber)
        let rest = address[port.endIndex...]
        guard !port.isEmpty, !rest.hasPrefix(Self.blocks.rawValue), !rest.hasPrefix(Self.transactions.rawValue) else {
            return nil
        }
        return "\(address[..<port.endIndex])\(rawValue)\(rest)"
    }
}

extension ByteBuffer {
    /// nodeos refuses a longer address (`max_handshake_str_length`).
    private static let longestAddress = 384

    /// Reads a text with its length, a varuint32, before it.
    fileprivate mutating func readAddress() -> String? {
        guard let first = readInteger(as: UInt8.self) else { return nil }
        var length = Int(first & 0x7f)
        if first >= 0x80 {
            guard let second = readInteger(as: UInt8.self) else { return nil }
            length |= Int(second) << 7
        }
        return length <= Self.longestAddress ? readString(length: length) : nil
    }
}
