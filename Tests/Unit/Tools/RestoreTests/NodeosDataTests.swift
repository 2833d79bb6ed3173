// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import Checks
import Foundation
import Operations
import POSIX
import ScratchFiles
import Testing
import Vocabulary

@testable import Restore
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

private func nodeos(in scratch: Scratch, _ lines: String...) -> NodeosData {
    NodeosData(
        layout: EffectiveOptions(file: lines.joined(separator: "\n"), commandLine: []).layout(data: scratch.path))
}

extension NodeosData {
    fileprivate func prepare(for plan: RestorePlan) throws {
        try prepare(for: plan, aside: Self.asideName(at: now), scratch: "\(layout.data)/state.part")
    }
}

/// A plan for a snapshot of block 10, among other producers.
private func plan(for data: NodeosData, _ chain: Chain, replacing: Bool = false) throws -> RestorePlan {
    let offer = RestoreFacts.Offer(place: .file(""), block: chain.ids[9], time: now, bytes: 1, format: 6, isFinal: true)
    let facts = RestoreFacts(
        nodeos: .ended(.dirty), isAmongOthers: true, blockLog: data.blockLog, history: data.history,
        hasTraces: !data.traceFiles.isEmpty, offers: [offer],
        now: now
    ) { _ in [] }
    return try #require(try RestorePlan.decide(facts, .init(replacesBlockLog: replacing)))
}

@Suite struct NodeosDataTests {
    @Test func nothingIsDeletedAndSafetyDatStaysEvenAmongTheReplacedFiles() throws {
        let (scratch, chain) = (try Scratch(), try Chain())
        let data = nodeos(
            in: scratch, "state-dir = .", "blocks-dir = .", "state-history-dir = .",
            "plugin = eosio::state_history_plugin")
        try scratch.put("blocks", chain.log(1...20))
        try scratch.put("trace_history", chain.log(1...5, isHistory: true))
        for name in ["shared_memory.bin", "reversible/fork_db.dat", "safety.dat", "finalizers/safety.dat", "notes.log"]
        {
            try scratch.write(name, "some bytes")
        }
        func inodes() throws -> String { try bash(shell("find \(scratch.path) -type f -printf '%f %i %s\\n' | sort")) }
        let before = try inodes()
        #expect(data.state == .dirty)
        try data.prepare(for: plan(for: data, chain, replacing: true))
        #expect(try inodes() == before && data.state == .missing)
        #expect(fileNames(in: scratch.path) == ["finalizers", "notes.log", aside, "reversible", "safety.dat"])
        #expect(
            data.asideFolders(named: aside).map(\.path) == [
                "\(scratch.path)/\(aside)", "\(scratch.path)/reversible/\(aside)",
            ])
    }

    @Test func logsThatFitStayAsTheyAreAlsoInSeveralFiles() throws {
        let (scratch, chain) = (try Scratch(), try Chain())
        let data = nodeos(in: scratch, "plugin = eosio::state_history_plugin")
        try scratch.put("blocks/blocks-1-15", chain.log(1...15))
        try scratch.put("blocks/blocks", chain.log(16...20))
        try scratch.put("state-history/trace_history", chain.log(2...20, isHistory: true))
        let (before, plan) = (try scratch.state(), try plan(for: data, chain))
        #expect(plan.blockLog == .kept && plan.history == .kept && data.blockLog.blocks?.last == chain.ids[19])
        try data.prepare(for: plan)
        #expect(try scratch.state() == before)
    }

    /// The blocks in the log, those in the index, and the bytes of a torn block or of zeros that follow.
    @Test(arguments: [(18, 15, 0, 0), (15, 18, 0, 0), (15, 16, 100, 0), (15, 18, 0, 600), (15, 0, 0, 0)])
    func theEndThatALossOfPowerLeavesIsRepaired(blocks: Int, indexed: Int, torn: Int, blank: Int) throws {
        let (scratch, chain) = (try Scratch(), try Chain())
        let (whole, sound) = (chain.log(1...20), chain.log(1...blocks))
        let tail = Array(whole.log.dropFirst(sound.log.count).prefix(torn)) + zeros(blank)
        try scratch.put("blocks/blocks", (sound.log + tail, Array(whole.index.prefix(8 * indexed))))
        let data = nodeos(in: scratch)
        #expect((1...blocks).allSatisfy { data.blockLog.blocks?.id(UInt32($0)) == chain.ids[$0 - 1] })
        try data.prepare(for: plan(for: data, chain))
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
        let claim = try #require(try store.claim())
        defer { close(claim) }
        for number in [5, 9, 7, 3] {
            let file = try OpenFile(reading: scratch.put("s.bin", chain.snapshot(number)))
            let kept = try store.add(file, chain: chainID, isRequested: number == 3)
            #expect(kept.sha256 == Checksum256.sha256(chain.snapshot(number)).description)
        }
        try scratch.write("snapshots/snapshot-mine.bin", "")
        #expect(try store.keepNewest(1, where: \.requested).isEmpty)
        #expect(try store.keepNewest(2).map(\.blockNum) == [5, 3] && store.snapshots.map(\.blockNum) == [9, 7])
        #expect(fileNames(in: store.folder).count { $0 != ".claim" } == 5)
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
        let lines = SnapshotLoader.configuration(
            EffectiveOptions(file: text, commandLine: []), data: "/d", socket: "/s"
        )
        .split(separator: "\n")
        #expect(lines.filter { text.contains($0) } == text.split(separator: "\n").suffix(2))
    }

    @Test func theLoaderGetsValuesAsTheyAreWrittenAndTheDefaultsOfAProducer() {
        let text = """
            blocks-dir = "/my blocks"
            plugin = eosio::net_api_plugin, eosio::trace_api_plugin
            trace-dir = /traces
            blocks-archive-dir =
            read-only-threads = 0
            trace-rpc-abi = eosio=abis/eosio.abi
            trace-rpc-abi = token=/token.abi
            """
        let options = EffectiveOptions(file: text, commandLine: [])
        let lines = SnapshotLoader.configuration(options, data: "/d", socket: "/s").split(separator: "\n")
        #expect(lines.contains("blocks-dir = \"/my blocks\"") && lines.contains("plugin = eosio::trace_api_plugin"))
        #expect(!lines.joined().contains("net_api") && lines.count { $0 == "read-only-threads = 0" } == 1)
        #expect(
            SnapshotLoader.configuration(.init(file: "", commandLine: []), data: "/d", socket: "/s").contains(
                "read-only-threads = 0"))
        #expect(
            lines.contains("trace-rpc-abi = eosio=/d/abis/eosio.abi")
                && lines.contains("trace-rpc-abi = token=/token.abi"))
        // The trial must not touch the folders of the nodeos that still runs.
        #expect(
            SnapshotLoader.trialArguments(options).filter { $0.contains("-dir") } == [
                "--blocks-dir=blocks-dir", "--trace-dir=trace-dir",
            ])
    }

    @Test(arguments: [
        "error 12:00 nodeos main.cpp:2 main ] base.cpp(341): Throw in function\nDynamic exception type: x\nstd::exception::what: Unknown option 'spam'",
        "info 12:00 nodeos a.cpp:1 f ] starting\nerror 12:00 nodeos main.cpp:2 main ] 3110006 plugin_config_exception\nUnknown option 'spam'",
    ]) func theRefusalQuotesWhatNodeosObjectsTo(log: String) throws {
        let scratch = try Scratch()
        #expect(SnapshotLoader.complaint(in: try scratch.write("log", log)).hasSuffix("Unknown option 'spam'"))
    }

    @Test(arguments: [false, true]) func aPrunedLogBeginsWhereItsCountSays(isHistory: Bool) throws {
        let (scratch, chain) = (try Scratch(), try Chain())
        var files = chain.log(2...20, isHistory: isHistory)
        files.log[isHistory ? 2 : 3] |= isHistory ? 1 : 0x80
        try scratch.put(
            isHistory ? "state-history/trace_history" : "blocks/blocks", (files.log + packed(UInt32(5)), files.index))
        let data = nodeos(in: scratch, "plugin = eosio::state_history_plugin")
        let blocks = try #require((data.history + [data.blockLog]).compactMap(\.blocks).first)
        #expect(blocks.first == 16 && blocks.id(15) == nil && blocks.id(16) == chain.ids[15])
        let plan = try plan(for: data, chain)
        #expect(
            (isHistory ? plan.history : plan.blockLog)
                == .replaced(because: "it has blocks 16 to 20, without the snapshot's block 10"))
    }

    @Test func aStateIsMovedToAnotherDiskWithItsHolesOrDeletedAndTracesGoWithTheirFate() throws {
        let (scratch, chain) = (try Scratch(), try Chain())
        let data = nodeos(in: scratch, "plugin = eosio::trace_api_plugin")
        for name in ["trace_0000000000-0000010000.clog", "trace_index_0000000000-0000010000.log", "abi.json"] {
            try scratch.write("traces/\(name)", "x")
        }
        try scratch.write("state/shared_memory.bin", "head")
        try scratch.write("far/mine", "")
        _ = try bash(
            shell(
                "cd \(scratch.path) && echo -n middle | dd of=state/shared_memory.bin seek=5 bs=1M conv=notrunc status=none && truncate -s 9M state/shared_memory.bin"
            ))
        let state = scratch.bytes("state/shared_memory.bin")
        var plan = try plan(for: data, chain)
        (plan.state, plan.traces) = (.moved(to: "\(scratch.path)/far"), .replaced(because: ""))
        try data.prepare(for: plan)
        #expect(data.state == .missing && scratch.bytes("far/\(aside)/shared_memory.bin") == state)
        #expect(NodeosLayout(state: "\(scratch.path)/far/\(aside)").measuredStateFile?.bytes ?? .max < 1 << 20)
        #expect(fileNames(in: "\(scratch.path)/traces") == ["abi.json", aside])
        try scratch.write("state/shared_memory.bin", "dirty")
        plan.state = .deleted
        try data.prepare(for: plan)
        #expect(fileNames(in: "\(scratch.path)/state").isEmpty)
    }

    @Test func aCleanStateIsUnusableIfThisNodeosCannotStartWithIt() throws {
        let (scratch, chain) = (try Scratch(), try Chain())
        let (data, spring, leap) = (nodeos(in: scratch), NodeosVersion("1.2.2"), NodeosVersion("5.0.3"))
        func isUsable(by version: NodeosVersion?) -> Bool { data.state(for: version) == .clean }
        try scratch.put("state/shared_memory.bin", Array("CHAINB01".utf8) + zeros(100))
        #expect(!isUsable(by: spring) && isUsable(by: nil))
        try scratch.put("state/chain_head.dat", zeros(17) + chain.ids[0].checksum.bytes + chain.headers[0] + zeros(9))
        try scratch.put("blocks/reversible/fork_db.dat", zeros(9))
        #expect(isUsable(by: spring) && !isUsable(by: leap) && data.stateBlock == chain.ids[0])
        try scratch.put("blocks/blocks", chain.log(10...20))
        #expect(data.state(for: spring) == .unusable(because: "it is of block 1, and the block log begins at 10"))
    }

    @Test func theCopyOfAnEarlierRunCountsOnlyForTheSameSnapshot() throws {
        let (scratch, chain) = (try Scratch(), try Chain())
        let folder = RestoreFolder(nodeos(in: scratch).layout, account: try #require(Account(owning: scratch.path)))
        let source = try scratch.put("s.zst", [1])
        let offer = RestoreFacts.Offer(
            place: .file(source), block: chain.ids[9], time: now, bytes: 4, format: 6, sha256: "a")
        var other = offer
        other.sha256 = "b"
        try folder.open(for: offer).write([1, 2, 3], at: 0)
        #expect(folder.copiedBytes(of: offer) == 3 && folder.copiedBytes(of: other) == 0 && folder.offer() == nil)
        try folder.open(for: offer).write([4], at: 3)
        try folder.noteVerified(offer, from: source)
        #expect(folder.offer()?.isCopied == true && folder.offer(from: source)?.text == offer.text)
        try scratch.put("s.zst", [1, 2])
        #expect(folder.offer(from: source) == nil && folder.offer(from: "-") == nil)
        #expect(try folder.open(for: other).size == 0 && folder.offer() == nil)
        folder.remove()
        #expect(fileNames(in: scratch.path) == ["s.zst"])
    }
}
