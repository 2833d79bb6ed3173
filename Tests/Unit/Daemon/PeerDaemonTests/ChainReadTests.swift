// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import HTTP
import NIOCore
import NIOEmbedded
import NIOHTTP1
import Raft
import ReplicatedState
import Testing

@testable import Guard
@testable import PeerDaemon

@Suite struct ChainReadTests {
    @Test func readsPreferAHealthyNodeosAndNeverGoToAWitness() {
        let members = GroupMembers((1...4).map { .init(id: PeerID($0), isWitness: $0 == 4) }, quorum: 3)
        func servers(among followers: [Int], healthy: [Int]) -> [Int] {
            ChainReads.servers(among: followers.map { PeerID($0) }, members, healthy: Set(healthy.map { PeerID($0) }))
                .map(\.value)
        }
        #expect(servers(among: [2, 3, 4], healthy: [1, 3]) == [3, 2])
        #expect(servers(among: [2, 3, 4], healthy: [1]) == [2, 3])
        #expect(servers(among: [4], healthy: [1]) == [])
    }

    @Test func onlyPlainNamesReachNodeos() {
        for name in ["get_info", "get_table_rows", "abi_json_to_bin", "get_block2"] {
            #expect(ChainReads.isRead("/v1/chain/" + name), "\(name)")
        }
        let others = [
            "get_/../../producer/pause", "get_%2e%2e", "get_info/", "get_info?x", "get_info#", "get_\\..", "get_info;x",
            "get_info ", "get_info\r\n", "get_ınfo", "get_.", "push_block", "",
        ]
        for name in others { #expect(!ChainReads.isRead("/v1/chain/" + name), "\(name)") }
    }

    @Test func aBlockIDIsFoundHoweverTheBodyIsWritten() {
        func subject(_ body: String, _ call: String = "get_block") -> ChainReads.Subject {
            ChainReads.subject(of: "/v1/chain/" + call, body: body.utf8)
        }
        let id = BlockID(number: 0xabc, digest: .sha256([1]))
        for call in ["get_block", "get_raw_block", "get_block_header", "get_block_header_state"] {
            for body in [
                #"{"block_num_or_id":"\#(id.hex)"}"#, "[\"\(id.hex.uppercased())\"]", "{block_num_or_id:\(id.hex)}",
            ] {
                #expect(subject(body, call) == .block(id), "\(call) \(body)")
            }
        }
        #expect(subject(#"{"block_num_or_id":4294967295}"#) == .chain && subject("") == .chain)
        #expect(subject(id.hex, "get_transaction_status") == .chain)
        for text in [String(id.hex.dropLast(2)), id.hex + "00", "\(id.hex),\(id.hex)", #"\u0030"#] {
            #expect(subject(#"{"block_num_or_id":"\#(text)"}"#) == .unreadable, "\(text)")
        }
    }

    @Test func aTransactionsStatusNamesNoOrphanedBlock() throws {
        func filtered(_ state: String) throws -> String {
            let answer =
                #"{"state":"\#(state)","block_number":7,"block_id":"07ab","block_timestamp":"t","head_number":9}"#
            return String(decoding: try TransactionStatusFilter.apply(to: answer.utf8), as: UTF8.self)
        }
        for state in ["FORKED_OUT", "FAILED", "LOCALLY_APPLIED"] {
            #expect(try filtered(state) == #"{"head_number":9,"state":"\#(state)"}"#)
        }
        for state in ["IN_BLOCK", "IRREVERSIBLE"] { #expect(try filtered(state).contains(#""block_id":"07ab""#)) }
        #expect(throws: (any Error).self) { try TransactionStatusFilter.apply(to: "07ab".utf8) }
    }

    private static let branches = [.verified] + NodeosBranch.Reason.allCases.map(NodeosBranch.suspect)

    @Test(arguments: branches, Provenance.Record.allCases)
    func onlyCommittedAndPublicBlocksAreShown(branch: NodeosBranch, record: Provenance.Record) {
        func isShown(_ known: WritableKeyPath<Provenance, Bool>...) -> Bool {
            var block = Provenance(record)
            for fact in known { block[keyPath: fact] = true }
            return ShownBlocks.mayShow(block, on: branch)
        }
        #expect(isShown(\.isForeign) && isShown(\.isInPublicChain))
        #expect(isShown(\.isTooHigh, \.isReceived) == (record == .committed))
    }

    @Test(arguments: branches)
    func anotherRegionsBlockIsShownUnlessNodeosMayHaveOrphanedBlocks(branch: NodeosBranch) {
        let shown = Provenance.SignOfOtherRegion.allCases.filter { sign in
            var block = Provenance(.aboveTheHead)
            block.signOfOtherRegion = sign
            return ShownBlocks.mayShow(block, on: branch)
        }
        switch branch {
        case .suspect(.rebased), .suspect(.superseded): #expect(shown == [.emptyLog])
        default: #expect(shown == [.emptyLog, .tooHigh, .tooLate])
        }
    }
}

@Suite struct RoutesTests {
    @Test func aForwardedCallNeedsAtLeastWhatItsRouteNeeds() {
        let loop = EmbeddedEventLoop()
        var routes = Routes(eventLoop: loop) { Response.plainError($0) }
        for need in Permission.allCases {
            routes.on([.POST], "/\(need)", Route(need: need) { _ in loop.makeSucceededFuture(.text(.ok, "")) })
        }
        let paths = ["/nothing", "/reading", "/inspecting", "/operating", "/v1/chain/get_info", "/of_a_later_version"]
        #expect(
            paths.map(routes.needForForwarding) == [.reading, .reading, .inspecting, .operating, .reading, .operating])
    }

    @Test func onlyPlainPathsAreForwarded() {
        #expect(Routes.isPlain("/v1/prodha/region/switch/begin") && Routes.isPlain("/metrics"))
        for path in ["", "/", "metrics", "/v1//status", "/v1/../metrics", "/v1/%61", "/metrics?", "/metrics/", "/a b"] {
            #expect(!Routes.isPlain(path), "\(path)")
        }
    }

    @Test func forwardingThroughAnOpenPeerDoesNotBypassAccessControl() {
        var request = Request(method: .GET, path: "/")
        request.voucher = Access.Voucher(permission: .operating, from: "127.0.0.1", isAnonymous: true)
        let closed = Access(hasOtherAuthentication: true)
        #expect(
            closed.verdict(.operating, request) == .tokenMissing
                && closed.verdict(.inspecting, request) == .tokenMissing)
        #expect(closed.verdict(.reading, request) == .permitted(.vouched))
        #expect(Access().verdict(.operating, request) == .permitted(.vouched))
    }
}
