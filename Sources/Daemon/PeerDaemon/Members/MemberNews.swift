// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import Raft

/// What each peer tells the others once a second about its place in the group. It travels like a `PeerReport`, as a
/// version that no reader of those accepts.
struct MemberNews: Hashable {
    private static let version: UInt8 = 0

    /// See `Replica.isClearedByFiles`.
    var isClearedByFiles = false
    /// The port at which the other members reach this peer's p2p gate.
    var gatePort: Int?
    var linked: Set<PeerID> = []
    /// The hosts of the members, without TLS. A peer that lags admits a new member by them.
    var hosts: [PeerID: String] = [:]

    func encoded() -> [UInt8] {
        var out = ByteBuffer(bytes: [Self.version, isClearedByFiles ? 1 : 0])
        let peers = linked.sorted().prefix(Int(UInt8.max))
        out.writeMultipleIntegers(UInt16(clamping: gatePort ?? 0), UInt8(peers.count), endianness: .little)
        for peer in peers { out.writeInteger(UInt32(clamping: peer.value), endianness: .little) }
        for (peer, host) in hosts.sorted(by: { $0.key < $1.key }) {
            out.writeInteger(UInt32(clamping: peer.value), endianness: .little)
            out.writeNullTerminatedString(host)
        }
        return Array(buffer: out)
    }
}

extension MemberNews {
    /// Ignores an incomplete host at the end.
    init?(encoded: [UInt8]) {
        var input = ByteBuffer(bytes: encoded)
        guard
            let (version, flags, port, count) = input.readMultipleIntegers(
                endianness: .little, as: (UInt8, UInt8, UInt16, UInt8).self), version == Self.version
        else { return nil }
        let peers = (0..<count).compactMap { _ in input.readInteger(endianness: .little, as: UInt32.self) }
        guard peers.count == count else { return nil }
        var hosts: [PeerID: String] = [:]
        while let id = input.readInteger(endianness: .little, as: UInt32.self),
            let host = input.readNullTerminatedString()
        {
            hosts[PeerID(Int(id))] = host
        }
        self.init(
            isClearedByFiles: flags & 1 == 1, gatePort: port == 0 ? nil : Int(port),
            linked: Set(peers.map { PeerID(Int($0)) }), hosts: hosts)
    }
}
