// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing

@testable import Leadership

private func at(_ seconds: Double) -> Instant { Instant(nanoseconds: Int64(seconds * 1e9)) }

extension HandOverPolicy.Decision {
    var successor: PeerID? { if case .handOver(let peer, _) = self { peer } else { nil } }
}

@Suite struct HandOverPolicyTests {
    private let two = PeerID(2)
    private let three = PeerID(3)

    private func option(_ reason: HandOverPolicy.Reason, to successor: PeerID?) -> HandOverPolicy.Option {
        (reason, .init(successor, else: .noSuccessor))
    }

    /// The seconds at which a policy hands over, if these options hold all the time.
    private func attempts(
        _ policy: inout HandOverPolicy, _ options: [HandOverPolicy.Option], during seconds: Range<Int>
    ) -> [Int] {
        seconds.filter { policy.choose(among: options, at: at(Double($0)))?.successor != nil }
    }

    @Test func theMostUrgentReasonWithASuccessorDecides() {
        var policy = HandOverPolicy()
        let options = [
            option(.nodeos, to: nil), option(.file, to: three), option(.maintenance, to: two),
        ]
        #expect(policy.choose(among: options, at: at(0)) == .handOver(to: three, .file))
    }

    @Test func aLeaderWithAnUnhealthyNodeosStaysIfNoOtherIsHealthy() {
        var policy = HandOverPolicy()
        #expect(
            policy.choose(among: [option(.nodeos, to: nil)], at: at(0))
                == .stay(despite: .nodeos, because: .noSuccessor))
        #expect(policy.choose(among: [option(.nodeos, to: two)], at: at(0.1)) == .handOver(to: two, .nodeos))
    }

    @Test func attemptsForOneReasonAreSpacedOutUpToAMinute() {
        var policy = HandOverPolicy()
        #expect(
            attempts(&policy, [option(.nodeos, to: two)], during: 0..<220) == [0, 3, 9, 21, 45, 93, 153, 213])
        policy = HandOverPolicy()
        #expect(attempts(&policy, [option(.maintenance, to: two)], during: 0..<20) == [0, 1, 3, 7, 15])
    }

    @Test func aFaultOfNodeosDoesNotWaitForThePauseOfAnotherReason() {
        var policy = HandOverPolicy()
        _ = attempts(&policy, [option(.preferredSite, to: two)], during: 0..<20)
        #expect(attempts(&policy, [option(.nodeos, to: two)], during: 20..<24) == [20, 23])
    }

    @Test func aDeadNodeosDoesNotWaitForThePauseAfterBadResults() {
        var policy = HandOverPolicy()
        let results = option(.results, to: two)
        #expect(attempts(&policy, [results], during: 0..<40) == [0, 1, 3, 7, 15, 31])
        #expect(attempts(&policy, [results, option(.nodeos, to: two)], during: 40..<60) == [40, 43, 49])
    }

    @Test func aLeaderInMaintenanceHandsOverAsSoonAsAPeerCanTakeOver() {
        var policy = HandOverPolicy()
        let alone = [option(.maintenance, to: nil)]
        #expect(policy.choose(among: alone, at: at(0)) == .stay(despite: .maintenance, because: .noSuccessor))
        #expect(
            policy.choose(among: [option(.maintenance, to: two)], at: at(20)) == .handOver(to: two, .maintenance)
        )
    }

    @Test func aCommittedBlockEndsOnlyThePauseAfterAFaultOfNodeos() {
        for reason in HandOverPolicy.Reason.allCases {
            var policy = HandOverPolicy()
            let options = [option(reason, to: two)]
            #expect(policy.choose(among: options, at: at(0))?.successor != nil)
            policy.sawBlock()
            #expect(
                (policy.choose(among: options, at: at(0.5))?.successor != nil)
                    == [.nodeos, .lastResort].contains(reason), "\(reason)")
            policy.sawOperatorChange()
            #expect(policy.choose(among: options, at: at(0.6))?.successor != nil, "\(reason)")
        }
    }

    @Test func aNewIncidentBeginsWithAShortPause() {
        var policy = HandOverPolicy()
        let options = [option(.nodeos, to: two)]
        _ = attempts(&policy, options, during: 0..<100)
        #expect(attempts(&policy, options, during: 1000..<1010) == [1000, 1003, 1009])
    }
}

@Suite struct DrainTests {
    @Test func signingResumesOnlyWhenAllDrainsHaveEnded() {
        var drain = Drain()
        drain.end()
        for _ in 0..<2 { drain.begin(for: .renewTerm, expectsBlock: false, at: at(1)) }
        #expect(drain.advance(awaitsCommit: false, at: at(1)).count == 2)
        drain.end()
        #expect(drain.isDraining)
        drain.end()
        #expect(!drain.isDraining)
    }

    @Test(arguments: [true, false]) func aDrainWaitsForTheCommitOfASignedBlockButNotForEver(isCommitted: Bool) throws {
        var drain = Drain()
        drain.begin(for: .shutDown, expectsBlock: false, at: at(1))
        #expect(drain.advance(awaitsCommit: true, at: at(1)) == [] && drain.isDraining)
        let later = isCommitted ? at(1.1) : try #require(drain.nextWake)
        #expect(drain.advance(awaitsCommit: !isCommitted, at: later) == [.shutDown] && drain.nextWake == nil)
    }

    @Test func aPlannedHandOverBeginsRightAfterABlock() {
        var drain = Drain()
        func waits(isProducing: Bool = true, at time: Double) -> Bool {
            var copy = drain
            copy.begin(for: .shutDown, expectsBlock: isProducing, at: at(time))
            guard copy.advance(awaitsCommit: false, at: at(time)).isEmpty else { return false }
            #expect(copy.isBusy && !copy.isDraining)
            copy.sawBlock(asLeader: true, at: at(time))
            #expect(copy.advance(awaitsCommit: false, at: at(time)) == [.shutDown])
            return true
        }
        #expect(!waits(at: 1))
        drain.sawBlock(asLeader: true, at: at(1))
        #expect([waits(at: 1.05), waits(at: 1.3), waits(isProducing: false, at: 1.3)] == [false, true, false])
        drain.sawBlock(asLeader: false, at: at(2))
        #expect(!waits(at: 2.3))
    }
}
