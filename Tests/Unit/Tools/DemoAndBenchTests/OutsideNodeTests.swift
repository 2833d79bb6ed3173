// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Antelope
import Foundation
import POSIX
import Testing
import Vocabulary

@testable import DemoAndBench

struct MakerSearchTests {
    func id(_ number: UInt32, _ letter: UInt8 = 1) -> BlockID {
        BlockID(number: number, digest: Checksum256([UInt8](repeating: letter, count: 32)) ?? .zero)
    }

    func entry(_ number: UInt32, term: UInt64) -> LogEntryDocument {
        LogEntryDocument(
            index: UInt64(number), term: term, kind: .block, size: 100,
            block: .init(
                number: number, id: id(number).hex, previous: "", producer: "eosio",
                timestamp: UTCInstant(unixMilliseconds: Int64(number) * 500)))
    }

    @Test func aBlockIsAttributedToThePeerThatLedItsTerm() {
        var search = MakerSearch()
        search.leaders[7] = 2
        search.received(id(5), at: .seconds(1))
        #expect(search.isWaiting)
        #expect(search.take(at: .seconds(1)).isEmpty, "its log entry is not there yet")
        search.read([entry(4, term: 7), entry(5, term: 7), entry(6, term: 8)])
        #expect(search.nextIndex == 7)
        let maker = MakerSearch.Maker(peer: 2, term: 7, slotUnixMS: 2500)
        #expect(search.take(at: .seconds(2)) == [.init(id: id(5), at: .seconds(1), maker: maker)])
        #expect(!search.isWaiting)
    }

    @Test func blocksAreReportedInOrderAsSoonAsTheLeaderIsKnown() {
        var search = MakerSearch()
        search.leaders[8] = 1
        search.read([entry(5, term: 7), entry(6, term: 8)])
        search.received(id(5), at: .seconds(1))
        search.received(id(6), at: .seconds(1))
        #expect(search.take(at: .seconds(1)).isEmpty, "block 6 must wait for block 5")
        search.leaders[7] = 3
        #expect(search.take(at: .seconds(1)).map { $0.maker?.peer } == [3, 1])
    }

    @Test func aBlockThatNoLogHasIsReportedWithoutAMaker() {
        var search = MakerSearch()
        search.leaders[7] = 1
        search.read([entry(5, term: 7), entry(6, term: 7)])
        search.received(id(5, 9), at: .seconds(1))
        search.received(id(6), at: .seconds(2))
        #expect(search.take(at: .seconds(3)).isEmpty)
        #expect(search.take(at: .seconds(4)).map { $0.maker?.peer } == [nil, 1])
    }
}

struct ForkLogTests {
    let received =
        "info  2026-11-24T15:58:22.455 nodeos    producer_plugin.cpp:596       on_incoming_block    ] Received block "
        + "df220a84253beab9... #180 @ 2026-11-24T15:58:23.000 signed by eosio [trxs: 7, lib: 161, confirmed: 0]\n"
    let unlinkable =
        "error 2026-11-24T15:56:56.790 nodeos    net_plugin.cpp:3397           process_signed_block ] "
        + "unlinkable_block_exception connection 3: #180 4764ad7e04a2b9ca...: Unlinkable block (3030001)\n"

    @Test func blocksAreParsedFromLogLines() throws {
        let one = try #require(ForkLog.block(in: received))
        #expect(one.number == 180 && one.id == "df220a84253beab9")
        let other = try #require(ForkLog.block(in: unlinkable))
        #expect(other.number == 180 && other.id == "4764ad7e04a2b9ca")
        #expect(ForkLog.block(in: "info  nodeos ] handshake lib 4, head 5, #7") == nil)
        #expect(ForkLog.block(in: "") == nil)
    }

    @Test func aSecondBlockAtAHeightIsAFork() throws {
        let path = "/tmp/prodha-forks-\(UInt64.random(in: 0...UInt64.max))"
        defer { try? FileManager.default.removeItem(atPath: path) }
        var log = ForkLog(GrowingFile(path))
        func read() -> Bool { log.read() }
        #expect(!read(), "there is no file")
        var text = ""
        func write(_ more: String) throws {
            text += more
            try text.write(toFile: path, atomically: false, encoding: .utf8)
        }
        try write(received + received)
        #expect(!read(), "the same block twice is no fork")
        try write(String(unlinkable.prefix(100)))
        #expect(!read())
        try write(String(unlinkable.dropFirst(100)))
        #expect(read() && log.heights == [180])
    }
}
