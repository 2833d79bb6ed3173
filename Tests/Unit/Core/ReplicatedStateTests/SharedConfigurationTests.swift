// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing
import Vocabulary

@testable import ReplicaFixtures
@testable import ReplicatedState

@Suite struct SharedConfigurationTests {
    private typealias Item = SharedConfiguration.Item

    private static func entry(_ item: Item, _ version: Int64, by operation: String = "op") -> SharedConfiguration.Entry
    {
        .init(
            item, version: version, act: OperatorAct(operation: operation, who: "a@bp1", from: "x", reason: "", at: 1))
    }

    private static let address = HostPort(host: "bp4", port: 8988)
    private static let everyKind: [SharedConfiguration.Entry] = [
        entry(.setting(key: "logging_level", value: "4"), 1), entry(.setting(key: "return_gate_ms", value: nil), 2),
        entry(.token(hash: "ab", name: "alice", .reading), 3),
        entry(.rootToken(.init(region: "east", id: 1), hash: "cd"), 4),
        entry(.region(name: "west", isPresent: true), 5),
        entry(.peer(.init(region: "east", id: 3), nil, certificateName: "east-3"), 6),
        entry(
            .peer(
                .init(region: "east", id: 4),
                .init(address: address, api: ServiceURL(scheme: .https, endpoint: address), former: [address]),
                certificateName: "east-4"), 7),
    ]

    private func change(_ items: Item...) -> Change {
        .record(.configuration(ConfigurationChange(items.map { Self.entry($0, 9) })))
    }

    // MARK: - Merging

    @Test func everyOrderOfMergingGivesTheSameResult() {
        let rivals = [
            Self.entry(.setting(key: "a", value: "1"), 5, by: "east"),
            Self.entry(.setting(key: "a", value: "2"), 5, by: "west"),
            Self.entry(.setting(key: "a", value: nil), 4), Self.entry(.setting(key: "b", value: "1"), 1),
            Self.entry(.setting(key: "b", value: nil), 2),
        ]
        for turn in rivals.indices {
            let turned = Array(rivals[turn...] + rivals[..<turn])
            for order in [turned, turned.reversed(), turned + turned] {
                #expect(SharedConfiguration(order).settings == ["a": "2"])
            }
        }
    }

    @Test func aChangeReplacesAnEntryFromAClockThatWasAhead() {
        var shared = SharedConfiguration([Self.entry(.setting(key: "a", value: "1"), 9_000_000)])
        shared.merge(shared.entries(for: [.setting(key: "a", value: "2")], Self.everyKind[0].act))
        #expect(shared.settings == ["a": "2"])
        #expect(shared.entries(for: [.setting(key: "a", value: "2")], Self.everyKind[0].act).isEmpty)
    }

    @Test func aRevokedTokenNeverReturns() {
        let revoked = Self.entry(.token(hash: "ab", name: "alice", .revoked), 1)
        let added = Self.entry(.token(hash: "ab", name: "alice", .operating), 2)
        #expect(SharedConfiguration([revoked, added]).items == [revoked.item])
        #expect(SharedConfiguration([added, revoked]).items == [revoked.item])
    }

    // MARK: - The log and snapshots

    @Test func onlyWholeBytesAreAConfiguration() {
        let (shared, bytes) = (SharedConfiguration(Self.everyKind), SharedConfiguration(Self.everyKind).encoded())
        #expect(SharedConfiguration(encoded: bytes) == shared && SharedConfiguration(encoded: bytes + [0]) == nil)
        for count in bytes.indices { #expect(SharedConfiguration(encoded: Array(bytes.prefix(count))) == nil) }
    }

    @Test func aSnapshotHasVersion9OnlyWithASharedConfiguration() throws {
        var state = GroupState()
        #expect(state.snapshot().state.first == 4)
        let record = Record.configuration(ConfigurationChange(Self.everyKind))
        #expect(state.apply(Entry(index: 1, term: 1, kind: .operation, payload: record.encoded())) == .accepted)
        #expect(state.snapshot().state.first == 9 && GroupState(state.snapshot()) == state)

        var refusals = RefusedMessages(capacity: 1)
        refusals.add(.zero, errorCode: 1)
        #expect(state.apply(Entry(index: 2, term: 1, kind: .noop, payload: refusals.encoded())) == .accepted)
        #expect(GroupState(state.snapshot()) == state && state.snapshot().splittingOffRefusals().rest.state.first == 9)
    }

    @Test func aLeaderCommitsWhatItHasHeardOnceAndRecordsWhoChangedIt() throws {
        let trio = try Trio.serving()
        let heard = SharedConfiguration([Self.entry(.setting(key: "a", value: "1"), 1, by: "in-west")])
        #expect(trio.replicas[1].adopt(heard, at: trio.now).isEmpty)
        for _ in 0..<2 {
            trio.perform(trio.replicas[0].adopt(heard, at: trio.now), 0)
            trio.lead(for: .milliseconds(100))
        }
        for replica in trio.replicas {
            #expect(replica.state.configuration == heard)
            let items = replica.state.history.items.filter { $0.act?.operation == "in-west" }
            #expect(items.map(\.event) == [.configuration("a is 1")])
        }
    }

    @Test func aRefusedChangeOfMembersAnnouncesNothing() throws {
        let trio = try Trio.serving()
        let (entries, act) = ([Self.everyKind[6]], Self.everyKind[6].act)
        let refusal = trio.answer(to: .member(.add(.init(id: PeerID(2))), act, entries: entries), at: 0)
        #expect(
            refusal == .refused(.member(.idTooLow(highest: PeerID(2)))) && trio.replicas[0].state.configuration.isEmpty)
        _ = trio.answer(to: .member(.add(.init(id: PeerID(4))), act, entries: entries), at: 0)
        let state = trio.replicas[0].state
        #expect(
            state.configuration.entries == entries
                && state.history.item(of: act.operation)?.event == .member(PeerID(4), .join))
    }

    // MARK: - Regions

    private func producing(otherRegions: [String] = []) throws -> Trio {
        let trio = try Trio(otherRegions: otherRegions, returnGate: .seconds(10))
        trio.elect(0)
        trio.lead(for: .milliseconds(1500))
        return trio
    }

    @Test func aRegionKeepsProducingWhenItGetsOneThatDoesNotAnswer() throws {
        let trio = try producing()
        _ = trio.answer(to: change(.region(name: "west", isPresent: true)), at: 0)
        trio.lead(for: .milliseconds(100))
        #expect(trio.replicas.allSatisfy { $0.regions.others == ["west"] } && trio.obstacle(0) == nil)
        trio.cut = [0]
        trio.elect(1)
        trio.lead(for: .milliseconds(1500))
        #expect(trio.obstacle(1) == nil)
    }

    @Test func aPeerThatLearnsOfTheFirstOtherRegionAfterAnOutageConfirmsNothing() throws {
        let trio = try producing()
        trio.cut = [2]
        _ = trio.answer(to: change(.region(name: "west", isPresent: true)), at: 0)
        trio.cut = []
        trio.returnAfterAMinute()
        trio.lead(for: .milliseconds(1500))
        trio.exchangeConfirmations()
        #expect(trio.replicas[2].regions.others == ["west"] && trio.obstacle(0) == .regionUnconfirmed)
    }

    @Test func onlyARegionThatIsCertainToProduceRemovesAnother() throws {
        let trio = try producing(otherRegions: ["west"])
        #expect(trio.replicas[0].obstacle(toRemoving: "west", at: trio.now) == .isNotProducing)
        trio.hear(RegionReport(name: "west", epoch: 1, activity: .standby, activatedEpoch: 0, isCurrent: true), at: 0)
        trio.lead(for: .seconds(5))
        #expect(trio.replicas[0].obstacle(toRemoving: "west", at: trio.now) == nil)

        _ = trio.answer(to: change(.region(name: "west", isPresent: false)), at: 0)
        trio.returnAfterAMinute()
        trio.lead(for: .milliseconds(1500))
        #expect(trio.replicas[0].regions.heard.isEmpty && trio.obstacle(0) == nil)
    }
}
