// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Configuration
import Guard
import Keys
import NIOCore
import Raft
import Testing

@testable import NodeosAPI
@testable import PeerDaemon

@Suite struct EvidenceTests {
    private func at(_ seconds: Int64) -> Instant { Instant(nanoseconds: seconds * 1_000_000_000, wallAhead: 0) }

    @Test func onlyTheClockThatDiffersFromMostIsOff() {
        func lead(_ offsets: Int..., roundTrip: Int = 0) -> Duration? {
            ClockLead.of(offsets.map { (.milliseconds($0), .milliseconds(roundTrip)) })
        }
        #expect(lead() == nil && lead(2000, 0) == .zero && lead(-2000, -1900) == .milliseconds(1900))
        #expect(lead(2000) == .milliseconds(-2000) && lead(400, 400, roundTrip: 1000) == .zero)
    }

    @Test func finalityIsLateOnlyWhileBlocksCome() {
        var progress = ChainProgress()
        progress.saw(head: 10, irreversible: 8, vote: 1, showsVotes: true, at: at(0))
        progress.saw(head: 10, irreversible: 8, vote: 1, showsVotes: true, at: at(100))
        #expect(progress.irreversibleAge(at: at(100)) == .zero && progress.blocksWithoutVotes == 0)
        progress.saw(head: 30, irreversible: 8, vote: 1, showsVotes: true, at: at(110))
        #expect(progress.irreversibleAge(at: at(110)) == .seconds(10) && progress.blocksWithoutVotes == 20)
        progress.saw(head: 31, irreversible: 29, vote: 2, showsVotes: true, at: at(111))
        #expect(progress.irreversibleAge(at: at(111)) == .zero && progress.blocksWithoutVotes == 0)
    }

    @Test func blocksLackVotesOnlyWhileVotesCanBeSeen() {
        var progress = ChainProgress()
        let counts = [(10, true), (20, true), (30, false), (50, false), (51, true), (70, true)].map { head, shows in
            progress.saw(head: UInt32(head), irreversible: 8, vote: 1, showsVotes: shows, at: at(0))
            return progress.blocksWithoutVotes
        }
        #expect(counts == [0, 10, nil, nil, 0, 19])
    }

    @Test func aLeadersOwnReasonForLeavingReplacesOtherPeersGuesses() {
        var leader = Departures()
        leader.intend("its nodeos is behind", isFailure: true, at: at(0))
        let first = leader.departure(from: 4, of: PeerID(2), after: .higherTerm(5), at: at(1))
        leader.intend("this hand-over failed", isFailure: true, at: at(10))
        let second = leader.departure(from: 6, of: PeerID(2), after: .quorumLost, at: at(60))
        for departure in [first, second].compactMap(\.self) { leader.add(departure) }
        var report = PeerReport(chain: .init(acceptsOtherProducers: false))
        report.departures = leader.latest
        var other = Departures()
        other.add(.init(term: 4, isHandOver: false, reason: "peer 2 was lost", isFailure: true))
        for departure in PeerReport(encoded: report.encoded())?.departures ?? [] { other.add(departure) }
        #expect(
            other.latest.map(\.reason) == [
                "peer 2 handed over: its nodeos is behind", "peer 2 stepped down: no quorum answered",
            ])
    }

    @Test func theTestDigestIsNoBlocksID() {
        #expect(NodeosProbe.testDigest != .zero && BlockID(NodeosProbe.testDigest).blockNumber == 0)
    }

    @Test func everyStageOfTheSigningAuthorityIsChecked() throws {
        let (own, other) = (
            "EOS6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5GDW5CV",
            "EOS63hZRKM9e9oFFnEJytVfAqxPMRU4s8dtNgLaq2BTEhsYHUxexe"
        )
        let key = try PublicKey(text: own)
        let json = """
            {"active": {"producers": [{"producer_name": "bp", "authority": [0, {"threshold": 1, "keys": [{"key": "\(key.text)", "weight": 1}]}]},
                                      {"producer_name": "bq", "block_signing_key": "\(other)"}]},
             "pending": {"producers": [{"producer_name": "bp", "authority": ["block_signing_authority_v0",
                 {"threshold": 3, "keys": [{"key": "\(own)", "weight": 2}, {"key": "\(other)", "weight": 1}]}]}]}, "proposed": null}
            """
        let schedules = try NodeosDocuments.activeSchedule(Array(json.utf8))
        #expect(
            schedules.authorities(of: .only([try Name("bp")]), keys: [key]) == [
                .init(producer: "bp", stage: "active", threshold: 1, weight: 1, missingKeys: []),
                .init(producer: "bp", stage: "pending", threshold: 3, weight: 2, missingKeys: [other]),
            ])
    }

    @Test func everyChangedSettingIsNamedWithoutItsValue() throws {
        func load(_ more: String) throws -> Configuration {
            let peers = (1...3).map { "{id: \($0), address: \"10.0.0.\($0):8988\"}" }.joined(separator: ", ")
            let text = "self: 1\nleader_election_quorum_size: 2\npeers: [\(peers)]\n\(more)"
            return try #require(
                ConfigurationLoader.load(bytes: Array(text.utf8), file: "group.yaml", environment: [:], purpose: .tool)
                    .configuration)
        }
        let old = try load("on_change: [/bin/notify, SECRET1]\nnodeos: {http: \"http://127.0.0.1:8888\"}")
        let new = try load("on_change: [/bin/notify, SECRET2]\nnodeos: {http: \"http://127.0.0.1:8889\"}\njoins: true")
        #expect(FileProbe.changedKeys(from: old, to: old, ignoresMembers: false).isEmpty)
        #expect(
            FileProbe.changedKeys(from: old, to: new, ignoresMembers: false) == ["joins", "nodeos.http", "on_change"])
        #expect(FileProbe.changedKeys(from: old, to: new, ignoresMembers: true) == ["nodeos.http", "on_change"])
    }
}
