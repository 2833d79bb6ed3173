// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Foundation
import HTTP
import NIOCore
import NIOEmbedded
import NIOHTTP1
import Testing
import Vocabulary

@testable import Guard
@testable import PeerDaemon
@testable import Raft
@testable import ReplicaFixtures
@testable import ReplicatedState
@testable import Slots
@testable import Storage
@testable import Transactions

/// Each part of a peer that reads the stored log gets all of it, from a real store with large blocks.
@Suite struct LogReaderTests {
    struct Blocks: Sendable, CustomTestStringConvertible {
        let size: Int
        let count: Int

        var testDescription: String { "\(count) of \(size) bytes" }

        /// Each fills several pages of the store, and more than 4 MiB.
        static let large = [Blocks(size: 40_000, count: 130), Blocks(size: 1_000_000, count: 35)]
    }

    /// A group that was activated at a large block, and has made one in each slot since, except the last but one.
    private final class Rig {
        let folder = FileManager.default.temporaryDirectory.appending(path: "prodha-log-\(UUID())").path
        let group: FakeGroup
        /// The id in each entry, from entry 1 on.
        let ids: [BlockID]

        init(_ blocks: Blocks) throws {
            var (state, index, log) = (GroupState(), BlockIndex(), [Entry]())
            let start = SlotCounter.presentSlot - 1000
            for count in 0..<UInt32(blocks.count) {
                let slot = start + count + (count + 1 == blocks.count ? 1 : 0)
                var block = try [UInt8].block(
                    on: state.head?.block.id ?? BlockID(number: 99, digest: .zero), slot: slot)
                block += [UInt8](repeating: 0, count: blocks.size - block.count)
                let activation = RegionChange(expects: 0, epoch: 1, activity: .active, isPaused: false, base: block)
                let entry = Entry(
                    index: state.index + 1, term: 1, kind: count == 0 ? .region : .block,
                    payload: count == 0 ? activation.encoded() : block)
                try #require(state.apply(entry) == .accepted)
                index.applied(entry, leaving: state.lastBlock)
                log.append(entry)
            }
            ids = log.compactMap(\.blockID)
            group = try FakeGroup(state, blocks: index, log: log)
            var hardState = HardState()
            (hardState.term, hardState.commit) = (1, state.index)
            let shape = GroupShape(id: PeerID(1), peers: [PeerID(1)], quorum: 1)
            let store = try Store(directory: try DataDirectory(path: folder), shape: shape)
            try store.write([.persist(Persist(sequence: 1, hardState: hardState, snapshot: nil, entries: log))])
            group.store = store
        }

        deinit { try? FileManager.default.removeItem(atPath: folder) }

        /// Compacts the log while the page with this number is on its way.
        func compact(through index: LogIndex, atPage number: Int) {
            var pages = 0
            group.afterPage = { [unowned group] in
                pages += 1
                guard pages == number else { return }
                group.perform { replica, now in
                    replica.blocks.drop(through: index)
                    replica.drive(.compacted(through: index), at: now)
                    return []
                }
            }
        }

        /// What the scan at the start finds: the committed ids, and the length of each gap.
        func scan() throws -> (ids: [BlockID], gaps: [Int]) {
            var settings = try #require(try AttachmentSettings(group.settings.atStart))
            // Each attachment locks the name of its nodeos.
            settings.http = ServiceURL(endpoint: HostPort(host: "\(UUID()).invalid", port: 1), path: "")
            let attachment = try NodeosAttachment(settings, group: group, halt: nil)
            let slots = SlotCounter(group, attachment: attachment, leaders: LeaderHistory(group))
            LogScan(group: group, attachment: attachment, slots: slots).start()
            let gaps = slots.ledger.historyEntries(group.replica, handedOver: [], at: UTCInstant(unixMilliseconds: 0))
            return (ids.compactMap { attachment.nodeosGuard.committedIDs[$0.blockNumber] }, gaps.compactMap(\.slots))
        }

        func log(_ query: String) throws -> LogDocument {
            let route = try #require(LogAPI(group: group).routes.first { $0.endpoint.path == Endpoints.log.path })
            let request = Request(method: .GET, path: Endpoints.log.path, query: try #require(Query(parsing: query)))
            guard case .bytes(let body) = try route.handle(request, .nobody).wait().body else {
                throw PlainError("it is a stream")
            }
            return try LogDocument(json: body.readableBytesView)
        }
    }

    @Test(arguments: Blocks.large) func theScanAtTheStartFindsEveryIDAndOnlyTheRealGap(blocks: Blocks) throws {
        let rig = try Rig(blocks)
        let (ids, gaps) = try rig.scan()
        #expect(ids == rig.ids)
        #expect(gaps == [1])
    }

    @Test func aScanThatCompactionOvertakesInventsNoGap() throws {
        let rig = try Rig(Blocks.large[0])
        rig.compact(through: 100, atPage: 2)
        let (ids, gaps) = try rig.scan()
        #expect(ids.suffix(30) == rig.ids.suffix(30))
        #expect(gaps == [1])
    }

    @Test(arguments: Blocks.large) func theRouteAnswersWithEverySelectedEntry(blocks: Blocks) throws {
        let rig = try Rig(blocks)
        let all = try rig.log("limit=1000").entries
        #expect(all.map(\.index) == Array(1...UInt64(blocks.count)))
        #expect(all.first?.region?.base == 100)
        #expect(all.compactMap(\.block?.id) == rig.ids.dropFirst().map(\.hex))
        #expect(try rig.log("limit=33").entries == all.suffix(33))
        #expect(try rig.log("from=2&limit=33").entries == Array(all[1...33]))
    }

    @Test func anAnswerThatCompactionOvertakesHasNoHole() throws {
        let rig = try Rig(Blocks.large[0])
        rig.compact(through: 100, atPage: 2)
        let page = try rig.log("from=1&limit=1000")
        #expect(page.firstIndex == 101 && page.entries.map(\.index) == Array(101...130))
    }

    @Test(arguments: Blocks.large) func theIndexOfTransactionsReachesBackToTheBase(blocks: Blocks) throws {
        let rig = try Rig(blocks)
        let service = TransactionService(rig.group, attachment: nil, queue: nil)
        service.start()
        for _ in 0..<1000 where service.isLoading { rig.group.loop.advanceTime(by: .milliseconds(10)) }
        #expect(!service.isLoading)
        #expect(service.tracker.index.first?.id == rig.ids.first && service.tracker.index.last?.id == rig.ids.last)
    }
}
