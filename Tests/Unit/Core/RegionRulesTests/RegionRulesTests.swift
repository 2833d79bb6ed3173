// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Guard
import Raft
import RegionRules
import Testing
import Vocabulary

@testable import ReplicaFixtures
@testable import ReplicatedState

/// The rules that depend on nodeos or on a survivor. The simulation of two regions has neither.
@Suite struct RegionRulesTests {
    private enum Outcome: Equatable {
        case done, searches
        case refused(String)

        static let (busy, baseRefused) = (refused(ErrorKind.busy.name), refused(ErrorKind.baseRefused.name))
    }

    private static let record = SwitchRecord(
        id: "s", kind: .planned, from: "east", to: "west", fromExpects: 1, toExpects: 1)
    private static let stop = RegionCall.state(.deactivate, RegionRequest(switch: "s"))
    private static let restart = RegionCall.state(.activate, RegionRequest(switch: "s", renew: true))

    /// Sends the call to peer 0, and carries it out.
    /// - Parameters:
    ///   - chainEnd: the height that a listed node announces.
    ///   - head: that of nodeos, unless it has the call's base.
    private func send(
        _ call: RegionCall, to trio: Trio, chainEnd: UInt32 = 0, head: BlockID? = nil, isAmongOthers: Bool = false
    ) -> Outcome {
        var head = head
        if case .state(_, let body) = call, let base = body.base {
            head = head ?? (try? Chain.ref(Hex.decode(base)))?.id
        }
        let nodeos = ChainEvidence(head: head, recentBlocks: [head].compactMap(\.self), isAmongOthers: isAmongOthers) {
            chainEnd > $0 ? .chainIsLonger(AnnouncedHead(height: chainEnd, by: "a relay")) : nil
        }
        let rules = RegionRules(region: "east", trio.replicas[0], chain: .guarded(nodeos), at: trio.now)
        let change: Change
        do {
            switch try rules.decide(call, act(in: trio)) {
            case .inEffect: return .done
            case .search: return .searches
            case .change(let region): change = .region(region)
            case .record(let record): change = .record(record)
            }
        } catch {
            if case .objection(let kind, _) = error { return .refused(kind.name) }
            return .refused("\(error)")
        }
        guard case .applied = trio.answer(to: change, at: 0) else { return .refused("by the group") }
        return .done
    }

    private func act(in trio: Trio) -> OperatorAct {
        OperatorAct(
            operation: "after-\(trio.replicas[0].state.index)", who: "somebody", from: "here", reason: "", at: 1)
    }

    /// The group has block 100 and an open switch, and has returned without a peer.
    private func returnedDuringSwitch() throws -> Trio {
        let trio = try Trio.returned(listensToChain: true)
        _ = trio.answer(to: .record(.switchBegins(OpenSwitch(Self.record, act: act(in: trio)))), at: 0)
        trio.lead(for: ReturnCheck.longestWait)
        return trio
    }

    @Test func aSwitchBeginsOnlyAfterTheCheckForASurvivor() throws {
        let trio = try Trio.returned(listensToChain: true)
        trio.lead(for: ReturnCheck.longestWait)
        #expect(send(.beginSwitch(Self.record), to: trio) == .busy)
        trio.replicas[0].returnCheck.listened()
        #expect(send(.beginSwitch(Self.record), to: trio) == .done)
    }

    @Test func anOpenSwitchWaitsForThatCheck() throws {
        let trio = try returnedDuringSwitch()
        #expect(send(Self.stop, to: trio) == .busy)
        let base = Hex.encode(try Chain.block(on: nil, slot: 1))
        #expect(send(.state(.activate, RegionRequest(base: base, switch: "s", renew: true)), to: trio) == .busy)
        trio.replicas[0].returnCheck.listened()
        #expect(send(Self.stop, to: trio) == .done)
    }

    @Test func aSwitchDoesNotBeginBeforeAReturnIsNoticed() throws {
        let trio = try Trio.returned(listensToChain: true)
        trio.replicas[0].returnCheck.listened()
        trio.now = trio.now + .seconds(60)
        #expect(send(.beginSwitch(Self.record), to: trio) == .busy)
    }

    @Test(arguments: [false, true]) func aRollbackDoesNotSpareTheRegionThatCheck(wasStopped: Bool) throws {
        let trio = try returnedDuringSwitch()
        trio.replicas[0].returnCheck.listened()
        if wasStopped { #expect(send(Self.stop, to: trio) == .done) }
        trio.returnAfterAMinute()
        trio.lead(for: ReturnCheck.longestWait)
        #expect(send(Self.restart, to: trio) == .done)
        #expect(trio.obstacle(0) == .askingMembers && trio.replicas[0].listensToChain(at: trio.now))
        trio.replicas[0].returnCheck.listened()
        #expect(trio.obstacle(0) == nil)
    }

    /// Among other producers, a survivor shows only in its turn.
    @Test func absentPeersStayPossibleSurvivorsThroughBlocksAndARollback() throws {
        let trio = try returnedDuringSwitch()
        trio.replicas[0].returnCheck.listened()
        for slot: UInt32 in [2, 3] {
            _ = try trio.answer(to: Chain.block(on: trio.replicas[0].state.head?.block, slot: slot), at: 0)
            #expect(send(Self.restart, to: trio) == .done)
            #expect(trio.replicas[0].possibleSurvivors == [PeerID(2)] && !trio.replicas[0].mayHaveSurvivor)
        }
    }

    @Test(arguments: [RegionCall.Verb.pause, .deactivate])
    func noRollbackStartsBelowTheChainsEnd(after verb: RegionCall.Verb) throws {
        let trio = try returnedDuringSwitch()
        #expect(send(.state(verb, RegionRequest()), to: trio) == .done)
        #expect(send(Self.restart, to: trio, chainEnd: 110) == .baseRefused)
        #expect(send(Self.restart, to: trio, chainEnd: 100) == .done)
    }

    @Test func aNamedBaseMustBeTheEndOfNodeossChain() throws {
        let trio = try Trio.serving(startsActive: false)
        let call = RegionCall.state(.activate, RegionRequest(base: Hex.encode(try Chain.block(on: nil, slot: 1))))
        #expect(send(.state(.activate, RegionRequest()), to: trio) == .searches)
        #expect(send(call, to: trio, head: BlockID(number: 90, digest: .zero)) == .baseRefused)
        #expect(send(call, to: trio, chainEnd: 110) == .baseRefused)
        #expect(send(call, to: trio) == .done)
    }

    /// The old region's last block is 100. Among other producers, the chain may have dropped it, or be far beyond it.
    @Test(arguments: [98, 99, 100, 400] as [UInt32], [false, true])
    func aPlannedSwitchNeedsANodeosThatCanMakeTheNextBlock(height: UInt32, isAmongOthers: Bool) throws {
        let block = try Chain.block(on: nil, slot: 1)
        let call = RegionCall.state(.activate, RegionRequest(base: Hex.encode(block), switch: "s", renew: true))
        func outcome(head: BlockID) throws -> Outcome {
            let trio = try Trio.serving(startsActive: false)
            _ = trio.answer(to: .record(.switchBegins(OpenSwitch(Self.record, act: act(in: trio)))), at: 0)
            return send(call, to: trio, head: head, isAmongOthers: isAmongOthers)
        }
        let other = BlockID(number: height, digest: .sha256([7]))
        #expect(try outcome(head: other) == (isAmongOthers && height >= 100 ? .done : .baseRefused))
        #expect(try outcome(head: Chain.ref(block).previous) == .done, "the log delivers the base itself")
    }

    @Test func onlyOutsideASwitchDoesForceTakeANamedBase() throws {
        let trio = try returnedDuringSwitch()
        var body = RegionRequest(
            base: Hex.encode(try Chain.block(on: nil, slot: 2)), switch: "s", renew: true, force: true)
        #expect(send(.state(.activate, body), to: trio) == .searches)
        body.switch = nil
        #expect(
            send(.state(.activate, body), to: trio, chainEnd: 110, head: BlockID(number: 90, digest: .zero)) == .done)
        #expect(trio.obstacle(0) == nil, "a base ends the check for a survivor")
    }
}
