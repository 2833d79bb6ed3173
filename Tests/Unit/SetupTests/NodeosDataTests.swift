// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import ChainFiles
import Foundation
import Operations
import Testing

@testable import Setup

private func packed(_ value: some FixedWidthInteger) -> [UInt8] { withUnsafeBytes(of: value.littleEndian, Array.init) }
private func zeros(_ count: Int) -> [UInt8] { [UInt8](repeating: 0, count: count) }

let chainID = Checksum256.sha256([7])

/// The files of a chain of 20 blocks, in nodeos's formats.
struct Chain {
    var headers: [[UInt8]] = []
    var ids: [BlockID] = []

    init() throws {
        for number in UInt32(1)...20 {
            headers.append(packed(number) + zeros(10) + (ids.last ?? .zero).checksum.bytes + zeros(70))
            ids.append(try BlockHeader(parsingPrefixOf: headers[headers.count - 1]).id)
        }
    }

    func log(_ numbers: ClosedRange<Int>, isHistory: Bool = false) -> (log: [UInt8], index: [UInt8]) {
        var log =
            isHistory ? [] : packed(UInt32(3)) + packed(UInt32(numbers.lowerBound)) + chainID.bytes + packed(UInt64.max)
        var index: [UInt8] = []
        for number in numbers {
            let position = packed(UInt64(log.count))
            let head = isHistory ? zeros(8) + ids[number - 1].checksum.bytes + packed(UInt64(70)) : headers[number - 1]
            log += head + zeros(70) + position
            index += position
        }
        return (log, index)
    }

    func snapshot(_ number: Int, of chain: Checksum256 = chainID) -> [UInt8] {
        let sections: KeyValuePairs<String, [UInt8]> = [
            "chain_snapshot_header": packed(UInt32(6)),
            "block_state": zeros(9) + ids[0].checksum.bytes + ids[number - 1].checksum.bytes + headers[number - 1],
            "global_property_object": zeros(5) + chain.bytes + zeros(44),
        ]
        var file = packed(UInt32(0x3051_0550)) + packed(UInt32(1))
        for (name, rows) in sections {
            let body = packed(UInt64(1)) + Array("eosio::chain::\(name)\0".utf8) + rows
            file += packed(UInt64(body.count)) + body
        }
        return file + packed(UInt64.max)
    }
}

extension Scratch {
    @discardableResult fileprivate func put(_ name: String, _ bytes: [UInt8]) throws -> String {
        let file = try write(name, "")
        try Data(bytes).write(to: URL(filePath: file))
        return file
    }

    fileprivate func put(_ name: String, _ files: (log: [UInt8], index: [UInt8])) throws {
        try put("\(name).log", files.log)
        try put("\(name).index", files.index)
    }

    fileprivate func bytes(_ name: String) -> [UInt8]? { contents(ofFile: "\(path)/\(name)") }
}

private let now = UTCInstant(unixMilliseconds: 0)
private let aside = "replaced-19700101T000000000Z"

/// A plan for a snapshot of block 10, among other producers.
private func plan(for data: NodeosData, _ chain: Chain, replacing: Bool = false) throws -> RestorePlan {
    let offer = RestoreFacts.Offer(place: .file(""), block: chain.ids[9], time: now, bytes: 1, format: 6, isFinal: true)
    let facts = RestoreFacts(
        nodeos: .ended(.dirty), isAmongOthers: true, blockLog: data.blockLog, history: data.history, offers: [offer],
        now: now
    ) { _ in [] }
    return try #require(try RestorePlan.decide(facts, .init(replacesBlockLog: replacing)))
}

@Suite struct NodeosDataTests {
    @Test func nothingIsDeletedAndSafetyDatStaysEvenAmongTheReplacedFiles() throws {
        let (scratch, chain) = (try Scratch(), try Chain())
        let settings = [
            "state-dir": ".", "blocks-dir": ".", "state-history-dir": ".", "plugin": "eosio::state_history_plugin",
        ]
        let data = NodeosData(folder: scratch.path, settings: settings.map { .init(name: $0, value: $1) })
        try scratch.put("blocks", chain.log(1...20))
        try scratch.put("trace_history", chain.log(1...5, isHistory: true))
        for name in ["shared_memory.bin", "reversible/fork_db.dat", "safety.dat", "finalizers/safety.dat", "notes.log"]
        {
            try scratch.write(name, "some bytes")
        }
        func inodes() throws -> String { try bash(shell("find \(scratch.path) -type f -printf '%f %i %s\\n' | sort")) }
        let before = try inodes()
        #expect(data.state == .dirty)
        try data.prepare(for: plan(for: data, chain, replacing: true), at: now)
        #expect(try inodes() == before && data.state == .missing)
        #expect(fileNames(in: scratch.path) == ["finalizers", "notes.log", aside, "reversible", "safety.dat"])
        #expect(data.asideFolders == ["\(scratch.path)/\(aside)", "\(scratch.path)/reversible/\(aside)"])
    }

    @Test func logsThatFitStayAsTheyAreAlsoInSeveralFiles() throws {
        let (scratch, chain) = (try Scratch(), try Chain())
        let data = NodeosData(
            folder: scratch.path, settings: [.init(name: "plugin", value: "eosio::state_history_plugin")])
        try scratch.put("blocks/blocks-1-15", chain.log(1...15))
        try scratch.put("blocks/blocks", chain.log(16...20))
        try scratch.put("state-history/trace_history", chain.log(2...20, isHistory: true))
        let (before, plan) = (try scratch.state(), try plan(for: data, chain))
        #expect(plan.blockLog == .kept && plan.history == .kept && data.blockLog.blocks?.last == chain.ids[19])
        try data.prepare(for: plan, at: now)
        #expect(try scratch.state() == before)
    }

    /// The blocks in the log, those in the index, and the bytes of a torn block or of zeros that follow.
    @Test(arguments: [(18, 15, 0, 0), (15, 18, 0, 0), (15, 16, 100, 0), (15, 18, 0, 600), (15, 0, 0, 0)])
    func theEndThatALossOfPowerLeavesIsRepaired(blocks: Int, indexed: Int, torn: Int, blank: Int) throws {
        let (scratch, chain) = (try Scratch(), try Chain())
        let (whole, sound) = (chain.log(1...20), chain.log(1...blocks))
        let tail = Array(whole.log.dropFirst(sound.log.count).prefix(torn)) + zeros(blank)
        try scratch.put("blocks/blocks", (sound.log + tail, Array(whole.index.prefix(8 * indexed))))
        let data = NodeosData(folder: scratch.path, settings: [])
        #expect((1...blocks).allSatisfy { data.blockLog.blocks?.id(UInt32($0)) == chain.ids[$0 - 1] })
        try data.prepare(for: plan(for: data, chain), at: now)
        #expect(scratch.bytes("blocks/blocks.log") == sound.log && scratch.bytes("blocks/blocks.index") == sound.index)
        #expect(scratch.bytes("blocks/\(aside)/blocks.log.tail") ?? [] == tail)
    }

    @Test func aSnapshotMustHaveItsChecksumItsChainItsBlockAndAllItsBytes() throws {
        let (scratch, chain) = (try Scratch(), try Chain())
        let offer = RestoreFacts.Offer(
            place: .file(""), block: chain.ids[9], time: now, bytes: 1, format: 6, sha256: "a")
        func passes(_ bytes: [UInt8], checksum: String = "a") throws -> Bool {
            let file = try OpenFile(reading: scratch.put("s.bin", bytes))
            return (try? SnapshotSupply.verify(file, checksum: checksum, is: offer, of: chainID)) != nil
        }
        let good = chain.snapshot(10)
        #expect(try passes(good) && !passes(good, checksum: "b"))
        #expect(try !passes(chain.snapshot(11)) && !passes(chain.snapshot(10, of: .sha256([8]))))
        for count in stride(from: good.count - 1, through: 0, by: -13) {
            #expect(try !passes(Array(good.prefix(count))))
        }
    }

    @Test func theStoreKeepsTheNewestAndNoOtherFileIsDeleted() throws {
        let (scratch, chain) = (try Scratch(), try Chain())
        let store = SnapshotStore(dataDirectory: scratch.path)
        for number in [5, 9, 7, 3] {
            let file = try OpenFile(reading: scratch.put("s.bin", chain.snapshot(number)))
            let kept = try store.add(file, chain: chainID, isRequested: number == 3, threshold: 100)
            #expect(kept.sha256 == Checksum256.sha256(chain.snapshot(number)).description)
        }
        try scratch.write("snapshots/snapshot-mine.bin", "")
        #expect(try store.keepNewest(1, where: \.requested).isEmpty)
        #expect(try store.keepNewest(2).map(\.blockNum) == [5, 3] && store.snapshots.map(\.blockNum) == [9, 7])
        #expect(fileNames(in: store.folder).count == 5)
    }

    @Test func theNodeosThatLoadsHasNoKeyAndNoLink() {
        let text = """
            producer-name = bp
            signature-provider = PUB_BLS_x=KEY:PVT_BLS_x
            p2p-peer-address = relay:9876
            plugin = eosio::producer_api_plugin
            plugin = eosio::state_history_plugin
            chain-state-db-size-mb = 9
            """
        let settings = text.split(separator: "\n").map { $0.split(separator: " = ") }.map {
            NodeosLaunch.Option(name: String($0[0]), value: String($0[1]))
        }
        let lines = SnapshotLoader.configuration(settings, socket: "/s").split(separator: "\n")
        #expect(lines.filter { text.contains($0) } == text.split(separator: "\n").suffix(2))
    }
}
