// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import HTTP
import NIOCore
import NIOEmbedded
import NIOHTTP1
import Raft
import Testing
import Vocabulary

@testable import Guard
@testable import PeerDaemon
@testable import ReplicaFixtures
@testable import ReplicatedState

/// What a peer shows after a start, if its region has committed block 101 late.
@Suite struct LeftOverBlockRouteTests {
    enum Fate: CaseIterable {
        case provisional, lost, released
    }

    private struct Rig {
        let group: FakeGroup
        let base: BlockID
        let last: BlockID

        init(_ fate: Fate) throws {
            let first = try [UInt8].other(100)
            base = try BlockHeader(parsingPrefixOf: first).id
            let second = try [UInt8].block(on: base, slot: 101)
            last = try BlockHeader(parsingPrefixOf: second).id
            var (state, blocks, log) = (GroupState(), BlockIndex(), [Entry]())
            func add(_ kind: EntryKind, _ payload: [UInt8]) throws {
                let entry = Entry(index: state.index + 1, term: 1, kind: kind, payload: payload)
                try #require(state.apply(entry) == .accepted)
                blocks.applied(entry, leaving: state.lastBlock)
                log.append(entry)
            }
            try add(
                .region, RegionChange(expects: 0, epoch: 1, activity: .active, isPaused: false, base: first).encoded())
            let proved = state.head
            try add(.block, second)
            state.unsettle(to: proved, as: .lateCommit(from: 2))
            try add(.noop, [])
            switch fate {
            case .provisional: break
            case .released: state.settle()
            case .lost:
                let west = RegionReport(
                    name: "west", epoch: 9, activity: .active, activatedEpoch: 9, isCurrent: true, inherited: base)
                let fence = RegionChange(
                    expects: 1, epoch: 2, activity: .standby, isPaused: false, superseder: west, orphanedFrom: 100)
                try add(.region, fence.encoded())
            }
            group = try FakeGroup(try #require(GroupState(state.snapshot())), blocks: blocks, log: log)
        }

        /// The body of the response, after any wait has timed out.
        func get(_ endpoint: any AnyEndpoint, _ query: String) throws -> String {
            let routes =
                BlockAPI(group: group, attachment: nil, beacon: nil, head: CommittedHead(), traffic: APITraffic())
                .routes
                + LogAPI(group: group).routes
            let route = try #require(routes.first { $0.endpoint.path == endpoint.path })
            let request = Request(method: .GET, path: endpoint.path, query: try #require(Query(parsing: query)))
            let response = try route.handle(request, .nobody)
            group.loop.advanceTime(by: .seconds(61))
            guard case .bytes(let body) = try response.wait().body else { throw PlainError("it is a stream") }
            return String(buffer: body)
        }
    }

    @Test(arguments: Fate.allCases) func onlyAReleasedBlockIsFoundByItsHeight(fate: Fate) throws {
        let rig = try Rig(fate)
        for endpoint in [Endpoints.block, Endpoints.waitBlock] as [any AnyEndpoint] {
            #expect(try rig.get(endpoint, "num=100").contains(rig.base.hex))
            #expect(try rig.get(endpoint, "num=101").contains(rig.last.hex) == (fate == .released))
        }
        #expect(try rig.get(Endpoints.waitBlock, "num=101").contains("wait_timeout") == (fate != .released))
        #expect(try rig.get(Endpoints.block, "num=101").contains("block_not_found") == (fate != .released))
    }

    @Test(arguments: Fate.allCases) func aProvisionalBlockIsNeitherInTheLogNorFoundByItsID(fate: Fate) throws {
        let rig = try Rig(fate)
        #expect(try rig.get(Endpoints.log, "from=1").contains(rig.last.hex) == (fate != .provisional))
        #expect(
            try rig.get(Endpoints.block, "id=\(rig.last.hex)").contains("block_not_found") == (fate == .provisional))
    }

    @Test(arguments: [Fate.provisional, .released]) func theGateDoesNotLearnAProvisionalIDFromTheLog(fate: Fate) throws
    {
        let rig = try Rig(fate)
        var settings = try #require(try AttachmentSettings(rig.group.settings.atStart))
        // Each attachment locks the name of its nodeos.
        settings.http = ServiceURL(endpoint: HostPort(host: "\(rig.group.settings.session).invalid", port: 1), path: "")
        let attachment = try NodeosAttachment(settings, group: rig.group, halt: nil)
        let slots = SlotCounter(rig.group, attachment: attachment, leaders: LeaderHistory(rig.group))
        LogScan(group: rig.group, attachment: attachment, slots: slots).start()
        #expect(attachment.mayShow(rig.base, madeBy: nil, at: nil))
        #expect(attachment.mayShow(rig.last, madeBy: nil, at: nil) == (fate == .released))
        // Being above the head hides it now, but the id would count once the head has passed that height.
        #expect((attachment.nodeosGuard.committedIDs[101] == rig.last) == (fate == .released))
    }
}
