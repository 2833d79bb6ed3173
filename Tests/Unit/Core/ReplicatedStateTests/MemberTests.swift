// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing
import Vocabulary

@testable import ReplicaFixtures
@testable import ReplicatedState

@Suite struct MemberTests {
    private static let act = OperatorAct(operation: "x", who: "alice", from: "", reason: "", at: 0)

    private func ask(_ trio: Trio, _ request: MemberRequest) -> ChangeAnswer? {
        trio.answer(to: .member(request, Self.act), at: 0)
    }

    @Test func aPeerThatJoinsLaterWasNotRemoved() {
        let members = GroupMembers([2, 3, 4].map { .init(id: PeerID($0)) }, quorum: 2)
        #expect((1...5).filter { members.wasRemoved(PeerID($0)) } == [1])
    }

    /// Peers are numbered from 0. The fourth one gets the log, then its vote, in the same term; then one of the others leaves.
    @Test func aNewMemberVotesOnceItHasTheLogAndAnotherOneLeaves() throws {
        let trio = try Trio.serving()
        let block = try Chain.block(on: nil, slot: 9)
        _ = try trio.answer(to: block, at: 0)
        let term = trio.replicas[0].raft.term
        guard case .applied? = ask(trio, .add(.init(id: PeerID(3)))) else { throw Trio.NotCommitted() }
        #expect(trio.replicas[0].raft.members.learners == [PeerID(3)] && trio.replicas[0].raft.members.quorum == 2)
        #expect(ask(trio, .add(.init(id: PeerID(4)))) == .refused(.member(.unfinished(PeerID(3)))))
        try trio.join(3)
        trio.lead(for: .milliseconds(500))
        for replica in trio.replicas {
            #expect(
                replica.raft.members == Members(voters: (0...3).map { PeerID($0) }, quorum: 3), "\(replica.raft.id)")
        }
        #expect(trio.replicas[3].state.head?.block == (try Chain.ref(block)))
        #expect(trio.replicas[0].raft.term == term)
        guard case .applied? = ask(trio, .remove(PeerID(1), isForced: false)) else { throw Trio.NotCommitted() }
        trio.lead(for: .milliseconds(100))
        #expect(trio.replicas[1].state.members?[PeerID(1)] == nil)
        // Two of the three that are left are enough, and the one that left is not asked.
        trio.cut = [1, 2]
        let next = try Chain.block(on: Chain.ref(block), slot: 10)
        #expect(
            try trio.answer(to: next, at: 0)
                == .committed(index: trio.replicas[0].state.index, term: term, Chain.ref(next)))
        trio.cut = [2, 3]
        let last = try trio.commit(try Chain.block(on: Chain.ref(next), slot: 11), at: 0)
        trio.deliver()
        #expect(trio.answers[last] == nil)
    }

    /// Peer 0 is lost, and the timers of the others run for a minute.
    private func survivorLeads(_ trio: Trio) -> Bool {
        trio.cut = [0]
        for _ in 0..<600 {
            trio.now = trio.now + .milliseconds(100)
            for id in 1...3 { trio.step(id, .tick) }
            trio.deliver()
        }
        return trio.replicas[1...].contains { $0.canProduce(at: trio.now) }
    }

    /// Only the removed peer knows that its removal is committed, and it has the longest log.
    @Test func theGroupSurvivesALeaderThatFailsDuringARemoval() throws {
        let trio = try Trio.serving()
        _ = ask(trio, .add(.init(id: PeerID(3))))
        try trio.join(3)
        trio.lead(for: .milliseconds(500))
        trio.perform(
            trio.replicas[0].change(.member(.remove(PeerID(1), isForced: false), Self.act), at: trio.now) { _ in }, 0)
        trio.deliver { trio.replicas[0].groupMembers.departing != nil }
        trio.cut = [2, 3]
        trio.lead(for: .milliseconds(100))
        try #require(trio.replicas.map(\.raft.members.voters.count) == [3, 3, 4, 4])
        #expect(!trio.replicas[1].groupMembers.wasRemoved(PeerID(1)))
        #expect(survivorLeads(trio))
        #expect(trio.replicas[1].groupMembers.wasRemoved(PeerID(1)))
    }

    @Test func aRemovedPeerNeitherStandsNorVotes() throws {
        let trio = try Trio.serving()
        _ = ask(trio, .add(.init(id: PeerID(3))))
        try trio.join(3)
        trio.lead(for: .milliseconds(500))
        _ = ask(trio, .remove(PeerID(1), isForced: false))
        trio.now = trio.now + .seconds(10)
        for id in [1, 2] { trio.step(id, .tick) }
        #expect(trio.replicas[1].raft.role == .follower)
        let term = trio.replicas[2].raft.term + 1
        let answers: [Message] = [
            .preVoteResponse(.init(term: term, granted: true)),
            .voteResponse(.init(term: term, granted: true, grantRemaining: .zero)),
        ]
        // Each answer comes from the removed peer first, then from a member.
        let roles = answers.flatMap { answer in
            [1, 3].map { sender in
                trio.step(2, .received(answer, from: PeerID(sender)))
                return trio.replicas[2].raft.role
            }
        }
        #expect(roles == [.preCandidate, .candidate, .candidate, .leader])
    }

    @Test func membersChangeOnlyUnderALease() throws {
        let trio = try Trio.serving()
        trio.now = trio.now + .milliseconds(1500)
        #expect(ask(trio, .add(.init(id: PeerID(3)))) == .refused(.busy))
    }

    @Test func aMemberChangeThatWouldStopTheGroupIsRefused() throws {
        let trio = try Trio.serving()
        #expect(ask(trio, .remove(PeerID(0), isForced: false)) == .refused(.member(.leads)))
        #expect(ask(trio, .remove(PeerID(7), isForced: false)) == .refused(.member(.unknownPeer)))
        #expect(ask(trio, .remove(PeerID(1), isForced: true)) == .refused(.member(.tooFew)))
        #expect(ask(trio, .add(.init(id: PeerID(2)))) == .refused(.member(.idTooLow(highest: PeerID(2)))))
        // The group has five members, of which three answer. Removing one of those three would leave two, but four
        // members need a quorum of three.
        for id in [3, 4] {
            _ = ask(trio, .add(.init(id: PeerID(id))))
            try trio.join(id)
            trio.lead(for: .milliseconds(500))
        }
        #expect(trio.replicas[0].raft.members.voters.count == 5)
        trio.cut = [3, 4]
        trio.lead(for: .seconds(5))
        #expect(ask(trio, .remove(PeerID(2), isForced: false)) == .refused(.member(.noQuorum(answering: 2, needed: 3))))
        guard case .applied? = ask(trio, .remove(PeerID(4), isForced: false)) else { throw Trio.NotCommitted() }
        #expect(ask(trio, .add(.init(id: PeerID(4)))) == .refused(.member(.idTooLow(highest: PeerID(4)))))
    }

    @Test(arguments: [false, true]) func theRemovalOfAnAbsentPeerEndsOnlyAfterTheCheckForASurvivor(isPaused: Bool)
        throws
    {
        let trio = try Trio.returned(listensToChain: true)
        trio.lead(for: ReturnCheck.longestWait)
        _ = ask(trio, .add(.init(id: PeerID(3))))
        try trio.join(3)
        trio.lead(for: .milliseconds(500))
        guard case .applied? = ask(trio, .remove(PeerID(2), isForced: false)) else { throw Trio.NotCommitted() }
        trio.lead(for: .milliseconds(500))
        #expect(trio.replicas[0].state.members?.departing?.id == PeerID(2) && trio.obstacle(0) != nil)
        // Any peer that returns now looks for it, too.
        #expect(trio.replicas[1].peersThatMaySurvive.contains(PeerID(2)))
        if isPaused { _ = trio.change(0, isPaused: true) } else { trio.replicas[0].returnCheck.listened() }
        trio.lead(for: .milliseconds(500))
        #expect(trio.replicas[0].state.members?.departing == nil)
        // Among other producers, a survivor shows only in its turn.
        #expect(trio.replicas[0].possibleSurvivors == [PeerID(2)])
    }

    /// If the silent member had a vote, every commit could depend on it.
    @Test func aNewMemberThatDoesNotAnswerGetsNoVote() throws {
        let trio = try Trio.serving()
        _ = ask(trio, .add(.init(id: PeerID(3))))
        trio.cut = [3]
        try trio.join(3)
        trio.lead(for: .seconds(5))
        #expect(trio.replicas[0].raft.members.learners == [PeerID(3)])
        trio.cut = []
        trio.lead(for: .seconds(1))
        #expect(trio.replicas[0].raft.members.voters.count == 4)
    }

    @Test func aFormerMembersIDIsNotTakenAgain() throws {
        let members = GroupMembers((1...3).map { .init(id: PeerID($0)) }, quorum: 2)
        let four = try #require(members.after(.join, of: .init(id: PeerID(4))))
        let again = try #require(
            four.after(.leave, of: .init(id: PeerID(4)))?.after(.release, of: .init(id: PeerID(4))))
        #expect(again.after(.join, of: .init(id: PeerID(4))) == nil && again.quorum == 2)
        #expect(again.after(.join, of: .init(id: PeerID(5))) != nil)
    }

    /// The quorums before and after any single change have a voter in common.
    @Test func quorumsOfSuccessiveMembershipsOverlap() throws {
        var removals = 0
        for count in 3...9 {
            for quorum in count / 2 + 1...count {
                let members = GroupMembers((1...count).map { .init(id: PeerID($0)) }, quorum: quorum)
                let joined = try #require(members.after(.join, of: .init(id: PeerID(count + 1))))
                let larger = try #require(joined.after(.vote, of: .init(id: PeerID(count + 1))))
                #expect(larger.raft.overlaps(members.raft))
                guard let smaller = members.after(.leave, of: .init(id: PeerID(1))) else { continue }
                #expect(smaller.raft.overlaps(members.raft))
                removals += 1
            }
        }
        #expect(removals > 0)
        let some = [[1, 2, 3], [1, 4, 5]].map { Members(voters: $0.map { PeerID($0) }, quorum: 2) }
        #expect(!some[0].overlaps(some[1]))
    }

    @Test func aChangeIsReadAsItWasWritten() throws {
        var members = GroupMembers(
            [
                .init(id: PeerID(1), address: "a:1", api: "http://a:2", site: "oslo"),
                .init(id: PeerID(2), address: "b:1", api: "http://b:2", isWitness: true), .init(id: PeerID(3)),
            ], quorum: 2)
        members = try #require(members.after(.join, of: .init(id: PeerID(9), address: "[::1]:5", api: "c")))
        members = try #require(members.after(.vote, of: .init(id: PeerID(9)))?.after(.leave, of: .init(id: PeerID(2))))
        #expect(members.departing?.address == "b:1" && !members.wasRemoved(PeerID(2)))
        for act in [nil, Self.act] {
            let change = MemberChange(expects: 7, step: .join, peer: PeerID(9), members: members, at: -5, act: act)
            let bytes = change.encoded()
            #expect(MemberChange(encoded: bytes) == change)
            for length in bytes.indices { #expect(MemberChange(encoded: Array(bytes[..<length])) == nil) }
        }
    }

    /// The snapshot keeps its earlier version until the members change.
    @Test func aSnapshotHasTheMembers() throws {
        let trio = try Trio.serving()
        #expect(trio.replicas[0].state.snapshot().state.first == 4)
        _ = ask(trio, .add(.init(id: PeerID(3), address: "x:1", api: "y")))
        let state = trio.replicas[0].state
        #expect(state.snapshot().state.first == 5)
        #expect(GroupState(state.snapshot()) == state && state.members?[PeerID(3)]?.isLearner == true)
    }

    @Test func aLearnerIsNeverChosenAsSuccessor() throws {
        let trio = try Trio.serving()
        _ = ask(trio, .add(.init(id: PeerID(3))))
        trio.step(0, .transfer(to: PeerID(3)))
        #expect(trio.transfers.last?.2 == .notAMember)
    }
}
