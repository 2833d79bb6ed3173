// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import HTTP
import NIOConcurrencyHelpers
import NIOCore
import NIOEmbedded
import NIOHTTP1
import Networking
import Testing
import Transactions

@testable import PeerDaemon

/// The bounds of what callers can ask of a peer.
@Suite struct CallersWorkTests {
    private static let ordinary = body("none", String(repeating: "00", count: 16))
    /// A transaction with 100,000 bytes after it.
    private static let inflating = body(
        "zlib", "78daedc1010d000000c2a0f74f6d0e37a" + String(repeating: "00", count: 96) + "080170386bf0001")

    private let lanes = RequestLanes(WorkQueue(eventLoop: EmbeddedEventLoop(), beside: nil), region: "east", id: 1)

    private static func body(_ compression: String, _ hex: String) -> [UInt8] {
        Array(#"{"compression":"\#(compression)","packed_trx":"\#(hex)"}"#.utf8)
    }

    @Test func inflatingTransactionsAreBoundedAndHoldUpNeitherOrdinaryOnesNorBlocks() throws {
        let (thread, node) = (EmbeddedEventLoop(), EmbeddedEventLoop())
        thread.advanceTime(by: .hours(1))
        // Each job takes a millisecond.
        let used = NIOLockedValueBox(TimeAmount.zero)
        let queue = WorkQueue(eventLoop: thread, beside: nil) {
            used.withLockedValue { time in
                time += .milliseconds(1)
                return time
            }
        }
        let parser = Parser(on: queue, answeringOn: WorkQueue(eventLoop: node, beside: nil) { .zero })
        var results: [String] = []
        func read(_ body: [UInt8], as name: String) {
            parser.transaction(in: body, of: .sendTransaction, from: .loopback).assumeIsolated().whenSuccess {
                results.append((try? $0.get()) == nil ? "refused \(name)" : name)
            }
        }
        for _ in 0..<1000 { read(Self.inflating, as: "inflating") }
        read(Self.ordinary, as: "ordinary")
        for name in ["block 1", "block 2"] {
            parser.inOrder { name }.assumeIsolated().whenSuccess { results.append($0) }
        }
        node.run()
        #expect(results.isEmpty, "nothing is parsed on the node's loop")
        thread.advanceTime(by: .hours(1))
        node.run()
        #expect(results.count == 1003 && results.contains("inflating") && results.contains("refused inflating"))
        let accepted = results.filter { !$0.hasPrefix("refused") }
        #expect(accepted.prefix(5).filter { $0.hasPrefix("block") } == ["block 1", "block 2"])
        #expect(accepted.contains("ordinary") && accepted.last == "inflating")
    }

    @Test func aSmallBlockNeedsNoThreadAndOvertakesNoOther() throws {
        let (thread, node) = (EmbeddedEventLoop(), EmbeddedEventLoop())
        let parser = Parser(
            on: WorkQueue(eventLoop: thread, beside: nil) { .zero },
            answeringOn: WorkQueue(eventLoop: node, beside: nil) { .zero })
        var read: [UInt32?] = []
        for (number, size) in zip(UInt32(2)..., [500, 2 * Parser.smallBlockBytes, 500]) {
            let builder = try BlockBuilder(startingAt: number, timestamp: BlockTimestamp(slot: 1), producer: Name("a"))
            parser.block(try builder.build(paddedTo: size))?.assumeIsolated().whenSuccess {
                read.append($0?.reference.number)
            }
            node.run()
        }
        #expect(read == [2])
        thread.run()
        node.run()
        #expect(read == [2, 3, 4])
    }

    @Test(arguments: [
        ("SIG_K1_", "z", 40_000, 1, true), ("EOS", "z", 40_000, 1, true), ("PUB_R1\\_ \t", "\\z", 40_000, 1, true),
        ("SIG_WA_", "z", 11_300, 2, true), ("SIG_WA_", "z", 11_300, 1, false), ("", "ff", 1_000_000, 1, false),
        ("SIG_K1_", "z", 94, 5_000, false), ("", "", 0, 100_000, true), ("", "{}", 200_000, 1, true),
        ("", "1 ", 400_000, 1, true), ("", "1,", 50_000, 1, false),
    ])
    func aBodyThatWouldStallNodeosIsRefused(prefix: String, digit: String, digits: Int, count: Int, isRefused: Bool) {
        let loop = EmbeddedEventLoop()
        let queue = WorkQueue(eventLoop: loop, beside: nil) { .zero }
        let body = String(repeating: "\"\(prefix)\(String(repeating: digit, count: digits))\",", count: count)
        var result: Parser.Parsed?
        Parser(on: queue, answeringOn: queue).transaction(in: Array(body.utf8), of: .sendTransaction, from: .loopback)
            .assumeIsolated().whenSuccess { result = $0 }
        loop.advanceTime(by: .seconds(1))
        #expect(result == (isRefused ? .failure(.tooCostly) : .success(nil)))
    }

    @Test(arguments: [("", 2 << 20), ("SIG_WA_", 7_090)])
    func longTransactionsWaitForNodeosAndHoldUpNoOrdinaryOne(prefix: String, digits: Int) {
        let loop = EmbeddedEventLoop()
        loop.advanceTime(by: .hours(1))
        let queue = WorkQueue(eventLoop: loop, beside: nil) { .zero }
        let parser = Parser(on: queue, answeringOn: queue)
        // Each counts as 63 ms, and the lane may exceed its burst of 250 by one job.
        let long =
            Array(#"{"signatures":["\#(prefix)\#(String(repeating: "z", count: digits))"],"#.utf8)
            + Self.ordinary.dropFirst()
        var read: [Int] = []
        for (number, body) in (Array(repeating: long, count: 6) + [Self.ordinary]).enumerated() {
            parser.transaction(in: body, of: .sendTransaction, from: .loopback).assumeIsolated().whenSuccess { _ in
                read.append(number)
            }
        }
        loop.run()
        #expect(read.sorted() == [0, 1, 2, 3, 4, 6])
        loop.advanceTime(by: .seconds(1))
        #expect(read.count == 7)
    }

    @Test func blocksThatWaitForTheParserAreBounded() {
        let (thread, node) = (EmbeddedEventLoop(), EmbeddedEventLoop())
        let parser = Parser(
            on: WorkQueue(eventLoop: thread, beside: nil) { .zero },
            answeringOn: WorkQueue(eventLoop: node, beside: nil) { .zero })
        let block = [UInt8](repeating: 0xff, count: Parser.mostBlockBytes / 64)
        for _ in 0..<2 {
            #expect((0..<100).count { _ in parser.block(block) != nil } == 63)
            thread.run()
            node.run()
        }
    }

    @Test func aTransactionWithoutRoomIsRefusedAtOnce() {
        let (thread, node) = (EmbeddedEventLoop(), EmbeddedEventLoop())
        let parser = Parser(
            on: WorkQueue(eventLoop: thread, beside: nil) { .zero },
            answeringOn: WorkQueue(eventLoop: node, beside: nil) { .zero })
        var refused: [ClientOrigin] = []
        let origins = Array(repeating: ClientOrigin.loopback, count: Parser.ordinaryLimits.jobs + 1) + [.network([1])]
        for origin in origins {
            parser.transaction(in: Self.ordinary, of: .sendTransaction, from: origin).assumeIsolated().whenSuccess {
                if case .failure = $0 { refused.append(origin) }
            }
        }
        #expect(refused == [.loopback, .loopback])
        thread.run()
        node.run()
    }

    @Test(arguments: [
        ("/v1/prodha/region/head", RequestLanes.Kind.stored), ("/v1/prodha/log", .stored),
        ("/v1/prodha/peer/east/2/v1/chain/get_block", .relayed), ("/v1/prodha/peer/east/2/v1/prodha/block", .relayed),
        ("/v1/prodha/peer/east/1/v1/prodha/block", .stored), ("/v1/prodha/peer/east/+01/v1/prodha/log", .stored),
        ("/v1/prodha/peer/west/1/v1/prodha/block", .relayed),
        ("/v1/chain/send_transaction", .other), ("/v1/prodha/events", .other), ("/unknown", .other),
    ])
    func anUnauthenticatedRequestWaitsInTheLaneOfItsCost(path: String, kind: RequestLanes.Kind) {
        var request = Request(method: .GET, path: path)
        #expect(lanes.place(of: request).kind == kind)
        request.isTrusted = true
        #expect(lanes.place(of: request).kind == .trusted)
    }

    @Test func aCallerCannotInventTopicsToGetMoreTurns() {
        let paths = ["/a", "/b", "/v1/chain/get_a", "/v1/chain/get_b", "/v1/prodha/peer/x/1/c"]
        #expect(Set(paths.map { lanes.place(of: Request(method: .GET, path: $0)).topic }) == [""])
    }
}
