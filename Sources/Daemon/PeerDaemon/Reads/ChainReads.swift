// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Guard
import HTTP
import NIOCore
import NIOHTTP1
import Raft
import ReplicatedState

/// Proxies nodeos's read-only API, so that a wallet or client library needs one address for reads and transactions.
///
/// nodeos shows every block that it has, and the state that its head made. So only a nodeos whose head is committed or public
/// is asked, and never for a block beside its chain. The leader's is the last resort, and only for blocks.
enum ChainReads {
    /// The most reads that a peer has at its nodeos, or at other peers. Further ones wait. See `ReadPlaces`.
    static let most = 32
    /// One for each connection of the API, and room for those of other peers.
    static let mostWaiting: Int = 2 * NodeAPI.maxConnections
    static let timeout = TimeAmount.seconds(10)
    /// For a place at a nodeos that answers. If that stalls, the guard revokes the permits much sooner.
    static let longestWait: TimeAmount = .seconds(60)
    /// Limit for a read at another peer, which may first wait for its nodeos to catch up.
    static let peerTimeout = Duration.seconds(13)

    /// How long a read waits for its place at the leader's nodeos, between two blocks.
    static let waitAtLeader = TimeAmount.seconds(2)
    static let retryAtLeader = TimeAmount.milliseconds(20)
    /// After a read, the leader's nodeos gets none for this multiple of its duration. Anybody may read, and must not keep it
    /// from producing.
    static let restAtLeader: Int64 = 4

    private static let callsForBlocks: Set<Substring> = [
        "get_info", "get_block", "get_block_info", "get_block_header", "get_block_header_state", "get_raw_block",
    ]

    static func scope(of path: String) -> ChainRead.Scope {
        callsForBlocks.contains(path.dropFirst(Endpoints.chainPrefix.count)) ? .blocks : .state
    }

    private static let blockPrefixes: [String] = ["get_block", "get_raw_block"].map { Endpoints.chainPrefix + $0 }

    static func asksForBlock(_ path: String) -> Bool {
        blockPrefixes.contains { path.hasPrefix($0) }
    }

    /// See `Sender`. Clients with a token get turns of their own, also behind the same proxy as a flood.
    static func topic(of request: Request) -> String { request.isTrusted ? "trusted read" : "read" }

    /// The peers that have a nodeos, first those whose nodeos is known to be healthy.
    static func servers(among peers: [PeerID], _ members: GroupMembers, healthy: Set<PeerID>) -> [PeerID] {
        let all = peers.filter { !members.isWitness($0) }
        return all.filter(healthy.contains) + all.filter { !healthy.contains($0) }
    }

    /// Nil unless the path is a read, and one that no server or proxy can turn into another call.
    static func endpoint(at path: String) -> (any AnyEndpoint)? {
        Endpoints.readChain(at: path).flatMap { Routes.isPlain(path) ? $0 : nil }
    }

    static func isRead(_ path: String) -> Bool { endpoint(at: path) != nil }

    /// How a read names a block.
    enum Subject: Equatable {
        /// By number, or not at all: nodeos answers from its chain.
        case chain
        /// By id: nodeos also finds a block that it has orphaned.
        case block(BlockID)
        case unreadable
    }

    /// Looks for hex digits instead of parsing the body, because nodeos accepts more than JSON, and shortened ids.
    static func subject(of path: String, body: some Collection<UInt8>) -> Subject {
        guard asksForBlock(path) else { return .chain }
        guard !body.contains(UInt8(ascii: "\\")) else { return .unreadable }
        // A block number has at most ten digits.
        let ids = body.split { $0 >= 0x80 || !Character(Unicode.Scalar($0)).isHexDigit }.filter { $0.count > 10 }
        guard let digits = ids.first else { return .chain }
        guard ids.count == 1, let id = BlockID(hex: String(decoding: digits, as: UTF8.self).lowercased()) else {
            return .unreadable
        }
        return .block(id)
    }

    /// What nodeos answers for a block that it does not have.
    static func unknownBlock(_ id: BlockID) -> Response {
        let text = """
            {"code":400,"message":"Unknown Block","error":{"code":3100002,"name":"unknown_block_exception",\
            "what":"Unknown block","details":[{"message":"Could not find block: \(id.hex)","file":"prodha",\
            "line_number":0,"method":"get_block"}]}}
            """
        return .json(.badRequest, Array(text.utf8))
    }
}
