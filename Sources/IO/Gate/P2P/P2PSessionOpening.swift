// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Antelope
import Configuration
import Keys
import NIOCore

/// Starts a session between two nodeos that the gate has connected. A nodeos that accepts a connection is silent until
/// it receives a handshake, so both would remain silent.
///
/// The gate sends a handshake to the local nodeos, as a node of the same chain without name and blocks. nodeos answers
/// with a notice and its own handshake. The notice is dropped. The handshake goes to the peer, which believes that a
/// node has connected to it, and answers with its own. The local nodeos accepts that as a new state of the other side,
/// as it does with any later handshake. From then on everything passes.
enum P2PSessionOpening {
    /// `net_version_base` + `proto_leap_initial`: Leap's version, which EOSIO 2.0 accepts as a later one.
    static let networkVersion: UInt16 = 1212
    /// The versions of EOSIO 2.1, whose blocks have another format and another kind of message (`net_plugin.cpp`,
    /// `proto_pruned_types` to `proto_dup_node_id_goaway`).
    static let unknownVersions: ClosedRange<UInt16> = 1208...1211
    /// The latest version whose messages the gate knows: Spring 1.3 and 2.0 (`proto_version_t::trx_notice`).
    static let latestVersion: UInt16 = 1217
    /// nodeos takes a number above `net_version_base` + `net_version_range` for the earliest version.
    private static let highestVersion: UInt16 = 1311
    /// It differs from `NodeosConnection.gateMark`, because a nodeos can be linked to another gate past its own.
    static let guardedMark: String = "guarded"
    /// The packed sizes of K1 and R1 keys and signatures, including the byte for the curve.
    private static let keyBytes = 34
    private static let signatureBytes = 66
    /// Where a handshake has its address: after version, chain, node, key, time, token and signature.
    static let addressOffset = 2 + 32 + 32 + keyBytes + 8 + 32 + signatureBytes

    /// `net_plugin/protocol.hpp`, `handshake_message`. `unixMilliseconds` is the current time. The address tells
    /// nodeos what the link is to carry (`net_plugin.cpp`, `set_connection_type`). With `key`, the handshake passes
    /// nodeos's `allowed-connection` (`authenticate_peer`).
    static func handshake(
        chainID: Checksum256, unixMilliseconds: Int64, traffic: P2PEndpoint.Traffic, key: PrivateKey?
    ) -> ByteBuffer {
        let time = unixMilliseconds &* 1_000_000
        let token = Checksum256.sha256(withUnsafeBytes(of: time.littleEndian) { Array($0) })
        let proof = (try? key?.sign(token)).map { token.bytes + $0.packed }
        var content = ByteBuffer()
        content.writeInteger(networkVersion, endianness: .little)
        content.writeBytes(chainID.bytes)
        content.writeBytes((0..<32).map { _ in UInt8.random(in: .min ... .max) })  // the node id
        // Zeros stand for no key, no token and no signature.
        content.writeBytes(key?.publicKey.packed ?? Array(repeating: 0, count: keyBytes))
        content.writeInteger(time, endianness: .little)
        content.writeBytes(proof ?? Array(repeating: 0, count: 32 + signatureBytes))
        content.writeText("127.0.0.1:1\(traffic.rawValue) - prodha")
        // Last irreversible block and head: none.
        content.writeRepeatingByte(0, count: 2 * (4 + 32))
        content.writeText(NodeosConnection.gateMark)
        content.writeText("prodha")
        content.writeInteger(Int16(1), endianness: .little)  // generation
        return frame(.handshake, content)
    }

    /// `net_plugin/protocol.hpp`, `time_message`. Keeps a session alive; nodeos answers with its own.
    static func time(unixMilliseconds: Int64) -> ByteBuffer {
        var content = ByteBuffer()
        for value in [0, 0, unixMilliseconds &* 1_000_000, 0] { content.writeInteger(value, endianness: .little) }
        return frame(.time, content)
    }

    static func frame(_ type: P2PMessageType, _ content: ByteBuffer) -> ByteBuffer {
        var frame = ByteBuffer()
        frame.reserveCapacity(5 + content.readableBytes)
        frame.writeInteger(UInt32(clamping: 1 + content.readableBytes), endianness: .little)
        frame.writeInteger(UInt8(truncatingIfNeeded: type.code))
        frame.writeImmutableBuffer(content)
        return frame
    }

    /// A handshake that announces no later version than the gate knows. nodeos sends a kind of message only to nodes
    /// whose version has it, so two later nodes do not rely on messages that the gate would drop.
    static func limitingVersion(of handshake: P2PFrame) throws(P2PLinkError) -> P2PFrame {
        var content = handshake.content
        guard let version = content.peekInteger(endianness: .little, as: UInt16.self),
            version > latestVersion, version <= highestVersion
        else { return handshake }
        content.setInteger(latestVersion, at: content.readerIndex, endianness: .little)
        return try P2PFrame(frame(.handshake, content))
    }

    /// Another node's handshake with the gate's mark in place of its operating system, which nodeos only shows. Every
    /// handshake gets it, so that no node can make its link through the gate look like one past it: see `LinksPastGate`.
    static func markingAsGated(_ handshake: P2PFrame) throws(P2PLinkError) -> P2PFrame {
        try replacingOS(of: handshake, with: NodeosConnection.gateMark)
    }

    /// The local nodeos's handshake for a node that may be behind a gate, too. That gate then takes it for no outside node.
    static func markingAsGuarded(_ handshake: P2PFrame) throws(P2PLinkError) -> P2PFrame {
        try replacingOS(of: handshake, with: guardedMark)
    }

    static func isOfGuardedNode(_ handshake: P2PFrame) -> Bool {
        guard let os = handshake.content.withUnsafeReadableBytes(P2PMessageLayout.os(inHandshake:)) else {
            return false
        }
        return handshake.content.readableBytesView.prefix(os.upperBound).dropFirst(os.lowerBound + 1)
            .elementsEqual(guardedMark.utf8)
    }

    private static func replacingOS(of handshake: P2PFrame, with text: String) throws(P2PLinkError) -> P2PFrame {
        let old = handshake.content
        guard let os = old.withUnsafeReadableBytes(P2PMessageLayout.os(inHandshake:)) else {
            throw .badStream(.misframed(.handshake))
        }
        var content = ByteBuffer(bytes: old.readableBytesView.prefix(os.lowerBound))
        content.writeText(text)
        content.writeBytes(old.readableBytesView.dropFirst(os.upperBound))
        return try P2PFrame(frame(.handshake, content))
    }

    /// Throws if the local nodeos is of a version whose blocks the gate cannot recognize.
    static func check(_ handshake: P2PFrame) throws(P2PLinkError) {
        guard let version = handshake.content.peekInteger(endianness: .little, as: UInt16.self) else { return }
        if unknownVersions.contains(version) { throw .unknownProtocol(version) }
    }
}

extension ByteBuffer {
    /// At most 127 bytes.
    fileprivate mutating func writeText(_ text: String) {
        writeInteger(UInt8(clamping: text.utf8.count))
        writeString(text)
    }
}
