// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Foundation
import HTTP
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import Testing
import Vocabulary

@testable import Checks
@testable import Operations
@testable import StatusFixtures

/// A fake group of peers 1 to 3, which further peers may join. It enforces the rules for member changes.
private final class FakeGroup: Sendable {
    struct State: Sendable {
        var members = [1, 2, 3]
        var index: UInt64 = 0
        var leader = 1
        /// How many times the leader reports that the new member has no vote yet.
        var looksUntilVote = 2
        var joining: Int?
        var requests: [String] = []
        var history: [HistoryEntry] = []
        /// This request is carried out, but the leader answers that its outcome is unknown.
        var losesAnswer: String?
        /// How many answers with the history have no result for its entries yet.
        var looksUntilResult = 0
    }

    let net = Loopback()
    let state = NIOLockedValueBox(State())
    private let ports = SharedPorts()

    init() async throws {
        var all: [Int] = []
        for id in 1...5 {
            all.append(
                try await net.serve { [self] request in
                    net.loop.makeSucceededFuture(state.withLockedValue { answer(id, request, &$0) })
                })
        }
        ports.ports = all
    }

    private func answer(_ id: Int, _ request: Request, _ state: inout State) -> Response {
        guard request.method == .POST else {
            if request.path.hasSuffix("/history") {
                state.looksUntilResult -= 1
                var entries = state.history
                for index in entries.indices where state.looksUntilResult > 0 { entries[index].result = .open }
                return .json(.ok, HistoryDocument(region: "east", entries: entries).json())
            }
            if id == state.leader, state.joining != nil {
                state.looksUntilVote -= 1
                if state.looksUntilVote <= 0 { (state.joining, state.index) = (nil, state.index + 1) }
            }
            return .json(.ok, status(id, state).json())
        }
        guard id == state.leader else { return .json(.conflict, ErrorDocument(.notLeader).json()) }
        let body = Array(request.body.readableBytesView)
        let call = request.path.replacing("/v1/prodha/", with: "")
        let operation: String?
        if let add = try? OperatorRequest<MemberAddRequest>(json: body), call == "member/add" {
            state.requests.append("add \(add.change.id)")
            state.members.append(add.change.id)
            state.joining = add.change.id
            operation = add.metadata.operation
        } else if let remove = try? OperatorRequest<MemberRemoveRequest>(json: body), call == "member/remove" {
            state.requests.append("remove \(remove.change.id)")
            if remove.change.id == id { return .json(.conflict, ErrorDocument(.memberRefused).json()) }
            state.members.removeAll { $0 == remove.change.id }
            operation = remove.metadata.operation
        } else {
            state.leader = state.members.first { $0 != id } ?? id
            state.requests.append("transfer to \(state.leader)")
            guard state.losesAnswer == call else {
                return .json(.ok, TransferDocument(leaderID: state.leader, term: 8).json())
            }
            operation = (try? OperatorRequest<TransferRequest>(json: body))?.metadata.operation
        }
        state.index += 1
        state.history.append(
            HistoryEntry(
                index: state.index, term: 7, epoch: 3, at: nil, event: .memberAdded,
                act: OperatorAct(
                    operation: operation ?? "", who: "", from: "", reason: "",
                    at: PeerFixture.now)))
        if state.losesAnswer == call { return .json(.conflict, ErrorDocument(.outcomeUnknown).json()) }
        return .json(.ok, MembersDocument(status(id, state)).json())
    }

    private func status(_ id: Int, _ state: State) -> StatusDocument {
        var fixture =
            id == state.leader ? PeerFixture.leader(id) : PeerFixture.follower(id) { $0.leader = state.leader }
        (fixture.members, fixture.membersIndex) = (state.members, state.index)
        fixture.quorum = (state.members.count - (state.joining == nil ? 0 : 1)) / 2 + 1
        if let new = state.joining { fixture.joining = [new] }
        var status = fixture.status
        for index in status.peers.indices {
            status.peers[index].api = "http://127.0.0.1:\(ports.ports[status.peers[index].id - 1])"
        }
        return status
    }

    func run(_ body: @escaping @Sendable (OperationRunner, OperationRequest) -> CommandResult) async throws
        -> CommandResult
    {
        let source = PeerSource.directory(try directory("east", Array(ports.ports.prefix(3))))
        return await withCheckedContinuation { continuation in
            Thread.detachNewThread {
                let runner = OperationRunner(self.net.client(source, timeout: .milliseconds(800)), timeoutMS: 4_000)
                continuation.resume(returning: body(runner, OperationRequest(RequestMetadata(operation: "test-1"))))
            }
        }
    }

    var requests: [String] { state.withLockedValue(\.requests) }
}

@Suite struct MemberChangeTests {
    private let four = MemberAddRequest(id: 4, address: "10.0.0.4:8988")

    @Test func aNewPeerIsWaitedForAndAddedOnce() async throws {
        let group = try await FakeGroup()
        let told = NIOLockedValueBox<[String]>([])
        let add: @Sendable (OperationRunner, OperationRequest) -> CommandResult = { [four] runner, request in
            runner.add(four, request) { lines in told.withLockedValue { $0.append(lines.text(for: nil)) }
            }
        }
        let outcome = try await group.run(add)
        #expect(outcome.kind == .done && outcome.message.hasPrefix("peer 4 of east has its vote"), "\(outcome)")
        #expect(outcome.facts.fields.contains { $0.key == "quorum_size" && $0.value == .integer(3) }, "\(outcome)")
        let lines = told.withLockedValue { $0 }
        try #require(lines.count == 1)
        #expect(
            lines[0].hasPrefix("region: \"east\"\nself: 4\njoins: true\nleader_election_quorum_size: 3\npeers:\n"),
            "\(lines)")
        let again = try await group.run(add)
        #expect(again.kind == .unchanged && group.requests == ["add 4"], "\(again)")
        let elsewhere = try await group.run { runner, request in
            runner.add(MemberAddRequest(id: 4, address: "10.0.0.9:8988"), request)
        }
        #expect(
            elsewhere.kind == .refused && elsewhere.cause == .peerError(.memberRefused)
                && elsewhere.message.contains("with the address 10.0.0.4:8988"), "\(elsewhere)")
    }

    @Test func aNewPeerStaysAMemberWhenTheWaitForItTimesOut() async throws {
        let group = try await FakeGroup()
        group.state.withLockedValue { $0.looksUntilVote = 1000 }
        let added = try await group.run { [four] in $0.add(four, $1, waitMS: 100) }
        #expect(added.kind.exitCode == 0 && added.message.contains("gets its vote by itself"), "\(added)")
        let replaced = try await group.run { [four] in
            $0.replace("1", with: four, $1, waitMS: 100)
        }
        #expect(replaced.kind == .failed && replaced.message.contains("Peer 1 stays"), "\(replaced)")
        #expect(group.requests == ["add 4"])
        // The same command goes on from there.
        group.state.withLockedValue { $0.looksUntilVote = 2 }
        let last = try await group.run { [four] in $0.replace("1", with: four, $1)
        }
        #expect(
            last.kind == .done && group.requests == ["add 4", "transfer to 2", "remove 1"], "\(last) \(group.requests)")
        let again = try await group.run { [four] in $0.replace("1", with: four, $1)
        }
        #expect(again.kind == .unchanged && group.requests.count == 3, "\(again)")
    }

    @Test func aLostAnswerIsFoundInTheHistory() async throws {
        let group = try await FakeGroup()
        group.state.withLockedValue { $0.losesAnswer = "member/add" }
        let added = try await group.run { [four] in $0.add(four, $1) }
        #expect(added.kind == .done && group.requests == ["add 4"], "\(added)")
        group.state.withLockedValue { $0.losesAnswer = "member/remove" }
        let removed = try await group.run { $0.remove("3", $1) }
        #expect(removed.kind == .done && group.requests == ["add 4", "remove 3"], "\(removed)")
    }

    @Test func aRequestThatTheHistoryHasWithoutAResultIsNotSentAgain() async throws {
        let group = try await FakeGroup()
        group.state.withLockedValue { ($0.losesAnswer, $0.looksUntilResult) = ("transfer", 4) }
        let result = try await group.run { $0.transfer($1) }
        #expect(result.kind == .done && group.requests == ["transfer to 2"], "\(result) \(group.requests)")
    }

    @Test func theLeaderOfThreePeersIsNotRemoved() async throws {
        let group = try await FakeGroup()
        let refused = try await group.run { $0.remove("1", $1) }
        #expect(refused.kind == .refused && refused.cause == .peerError(.memberRefused), "\(refused)")
        #expect(group.requests == [])
        let unknown = try await group.run { [four] in
            $0.replace("9", with: four, $1)
        }
        #expect(unknown.kind == .usage && group.requests == [], "\(unknown)")
    }

    @Test func onlyAForcedRemovalMustBeConfirmedByName() {
        let usual = ConfirmationPrompt.removing("3", from: "east", isForced: false)
        #expect(usual.expected == nil && usual.text.contains("for good"))
        let forced = ConfirmationPrompt.removing("3", from: "east", isForced: true)
        #expect(forced.expected == "3" && forced.text.contains("stops producing"))
    }
}

@Suite struct MemberViewTests {
    /// Peer 1 was removed and peer 4 joins, as the others say. The file still lists 1 to 3.
    private func reports(_ change: (inout PeerFixture) -> Void = { _ in }) -> [StatusReply] {
        [2, 3, 4].map { id -> StatusReply in
            var fixture = id == 2 ? PeerFixture.leader() : PeerFixture.follower(id)
            (fixture.members, fixture.membersIndex, fixture.joining) = ([2, 3, 4], 93, [4])
            change(&fixture)
            var report = fixture.report
            if id == 4 { report.target.origin = .derived }
            return report
        }
    }

    @Test func anOlderFileIsNoDisagreement() throws {
        let view = view([missing(1)] + reports(), quorumInFile: ["east": 3])
        // Peer 4 has no vote yet, so the group cannot do without its leader.
        #expect(
            view.headline
                == "east is producing, peer 2 leads, 3 of 3 up, peer 3 has no links to a quorum without the leader")
        #expect(view.regions[0].disagreements.isEmpty)
        #expect(view.regions[0].notices.isEmpty)
        let lines = StatusScreen(width: 120).lines(view)
        #expect(lines.contains { $0.contains(" 4 ") && $0.contains("joining") }, "\(lines)")
        #expect(!lines.contains { $0.contains("10.0.0.1") }, "\(lines)")
    }

    @Test func aRemovedPeerThatStillRunsIsReported() {
        let old = PeerFixture.follower(1) { $0.membersIndex = 40 }
        let view = view([old.report] + reports())
        #expect(view.headline.contains("peer 1 was removed from the group and still runs"), "\(view.headline)")
    }

    @Test(arguments: [OutputFormat.table, .json, .yaml, .tsv])
    func membersAreListed(_ format: OutputFormat) {
        let groups = view(reports()).regions.map { RegionMembers($0) }
        let text = Report<RegionMembers>(format: format, width: 100).text(groups)
        switch format {
        case .table:
            #expect(
                text.hasPrefix("east: 3 peers, 2 are a quorum\n") && text.contains("joining, no vote yet"), "\(text)")
        case .json: #expect(text.contains("\"voter\": false") && text.contains("\"index\": 93"), "\(text)")
        case .yaml: #expect(text.contains("voter: false"), "\(text)")
        case .tsv: #expect(text.contains("east\t4\t10.0.0.4:8988\t") && text.hasSuffix("\tfalse\tfalse\n"), "\(text)")
        }
    }
}
