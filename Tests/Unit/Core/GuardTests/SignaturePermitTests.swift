// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Testing

import struct Raft.SplitMix64

@testable import Guard

/// A nodeos as the permit knows it: one signing call at a time, a chain, and an own head that may never be committed.
/// Calls time out, answers come late, either side restarts, leaders come and go.
private struct Bench {
    struct Block: Equatable {
        var id: BlockID
        /// Nil for a block that another peer signed.
        var signature: Signature?

        /// The signature is no part of a block's identity: a lost block may be signed again with another key.
        static func == (one: Block, other: Block) -> Bool { one.id == other.id }
    }

    typealias Call = SignaturePermit.Call

    /// A call that the gate has not answered: it waits for the permit, or for the key.
    struct Pending {
        var call: Call
        /// See `SignaturePermit.confirmedPaused`: nodeos may have lost a block unnoticed.
        var tookAny: Bool
        var isWaiting = false
    }

    var random: SplitMix64
    var permit = SignaturePermit()
    var committed: [Block] = []
    var chain: [Block] = []
    /// The call that nodeos makes now, and the gate's answer to it.
    var call: Call?
    var answer: SignaturePermit.Decision?
    var calls: UInt64 = 0
    var connection: SignaturePermit.Connection = 1
    /// The permit accepted this connection without asking for nodeos's head. It gets one signature at most.
    var uncheckedConnection: SignaturePermit.Connection?
    /// The calls in progress at the gate. An earlier call may still be with the signer.
    var pending: [Pending] = []
    /// Calls of which the gate knows that nodeos waits no more.
    var abandoned: Set<UInt64> = []
    var leads = false
    /// The recent digests, because nodeos may request an earlier one again.
    var digests: [Checksum256] = []
    var questions: [SignaturePermit.Question] = []
    var answers: [(question: SignaturePermit.Question, head: BlockID?)] = []
    var wrong: String?
    var made = 0
    var freedByNodeos = 0
    var freedByPause = 0
    var signedAfterWait = 0
    var refusedAsAbandoned = 0
    var keptBack = 0

    /// Own blocks that nodeos has above what it shares with the group.
    var uncommitted: Int {
        var shared = 0
        while shared < min(chain.count, committed.count), chain[shared] == committed[shared] { shared += 1 }
        return chain.count - shared
    }

    init(seed: UInt64) {
        random = SplitMix64(seed: seed)
        commitForeign()
        chain = committed
    }

    mutating func fresh() -> Checksum256 {
        Checksum256((0..<32).map { _ in UInt8.random(in: 0...255, using: &random) }) ?? .zero
    }

    mutating func commitForeign() {
        committed.append(Block(id: BlockID(fresh()), signature: nil))
    }

    mutating func step() {
        switch Int.random(in: 0..<20, using: &random) {
        case 0...2: request()
        case 3...4: deliverAnswer()
        case 19: decideAgain()
        case 5:
            guard Int.random(in: 0..<6, using: &random) == 0 else { return }
            loseCall()
            // A restart, after which it may have less than it had.
            if Int.random(in: 0..<4, using: &random) == 0, chain.count > 2 { chain.removeLast() }
        case 6 where Int.random(in: 0..<12, using: &random) == 0:
            // prodha restarts. Its last answer may still be in flight.
            connection += 1
            if answer == nil { call = nil }
            permit = SignaturePermit()
            pending = []
            questions = []
            answers = []
        case 7, 14: if permit.wantsQuestion { questions.append(permit.ask()) }
        case 8, 15:
            // Later versions answer while they wait for a signature.
            guard !questions.isEmpty else { return }
            let question = questions.removeFirst()
            answers.append((question, Int.random(in: 0..<8, using: &random) == 0 ? nil : chain.last?.id))
        case 9, 16:
            guard !answers.isEmpty else { return }
            let answer = answers.remove(at: Int.random(in: 0..<answers.count, using: &random))
            let before = permit.outstanding
            permit.answered(answer.question, head: answer.head, committed: committed.last?.id)
            if before != nil && permit.outstanding == nil { freedByNodeos += 1 }
        case 10, 17, 18: commitOwn()
        case 11:
            if leads {
                leads = Int.random(in: 0..<20, using: &random) > 0
            } else if chain == committed {
                leads = true
            }
        case 12: if !leads, Int.random(in: 0..<3, using: &random) == 0 { commitForeign() }
        // Fed while it is paused: no call is under way.
        case 13:
            if !leads, call == nil { chain = committed }
            forget()
            if !leads, call == nil, chain == committed, Int.random(in: 0..<4, using: &random) == 0 {
                if !permit.takesAnyConnection { freedByPause += 1 }
                permit.confirmedPaused()
            }
        default: break
        }
    }

    /// Drops the blocks that both nodeos and the group have for good.
    private mutating func forget() {
        guard chain == committed, chain.count > 20 else { return }
        chain = chain.suffix(2)
        committed = chain
    }

    mutating func request() {
        guard call == nil else { return }
        let isRepeat = Int.random(in: 0..<3, using: &random) == 0
        let digest = isRepeat ? digests.randomElement(using: &random) ?? fresh() : fresh()
        digests = digests.suffix(2) + [digest]
        calls += 1
        let new = Call(
            number: calls, digest: digest, key: Int.random(in: 0..<5, using: &random) / 4, connection: connection)
        (call, answer) = (new, nil)
        if permit.takesAnyConnection { uncheckedConnection = connection }
        let tookAny = uncheckedConnection == connection
        abandoned.formUnion(pending.map(\.call.number))
        decide(Pending(call: new, tookAny: tookAny))
        // Like the gate, decide the waiting calls after the one that overtook them.
        decideAgain()
    }

    /// The gate's part: a refused call may wait.
    mutating func decide(_ new: Pending) {
        var new = new
        let wasWaiting = new.isWaiting
        let isLeaseLate = Int.random(in: 0..<6, using: &random) == 0
        let obstacle: SigningObstacle? =
            if leads { isLeaseLate ? .init("lease_expired", .transient) : nil } else {
                .init("not_leader", .standingBy)
            }
        let decision = permit.request(new.call, obstacle: obstacle)
        let isAbandoned = abandoned.contains(new.call.number)
        switch decision {
        case .sign, .again:
            if isAbandoned { wrong = "signs for a call that nodeos has given up" }
            if call == new.call, chain != committed, decision == .sign, permit.outstanding == nil,
                !(new.tookAny && chain.count < committed.count)
            {
                wrong = "signs on a head that is not the committed one"
            }
            if wasWaiting { signedAfterWait += 1 }
            if decision == .sign {
                new.isWaiting = false
                pending.append(new)
            } else {
                give(new.call, decision)
            }
        case .refuse(let refusal):
            if refusal == .abandoned { refusedAsAbandoned += 1 }
            if refusal.isTransient, Int.random(in: 0..<4, using: &random) > 0 {
                new.isWaiting = true
                pending.append(new)
            } else {
                give(new.call, decision)
            }
        }
    }

    /// Reconsiders the waiting calls, whether or not anything has changed.
    mutating func decideAgain() {
        for waiting in pending.filter(\.isWaiting) {
            pending.removeAll { $0.call == waiting.call }
            decide(waiting)
        }
    }

    mutating func give(_ call: Call, _ decision: SignaturePermit.Decision) {
        permit.ended(call)
        if call == self.call { answer = decision }
        if case .refuse = decision { return }
        permit.closedConnection()
        connection += 1
    }

    mutating func finishSigning() {
        guard let signed = pending.first(where: { !$0.isWaiting })?.call else { return }
        pending.removeAll { $0.call == signed }
        if Int.random(in: 0..<6, using: &random) == 0 {
            permit.abandon(signed)
            return give(signed, .refuse(.busy))
        }
        let goesOut = permit.signed(signed, signature(of: signed))
        if goesOut, abandoned.contains(signed.number) { wrong = "gives a signature that nodeos does not wait for" }
        if !goesOut { keptBack += 1 }
        give(signed, goesOut ? .sign : .refuse(.abandoned))
    }

    func signature(of call: Call) -> Signature {
        Signature(k1: [31 + UInt8(call.key)] + call.digest.bytes + call.digest.bytes) ?? .zero
    }

    mutating func deliverAnswer() {
        finishSigning()
        guard let answered = call, let decision = answer else { return }
        call = nil
        switch decision {
        case .sign, .again:
            // The same digest is the same block: on the same parent it is made once.
            let block = Block(
                id: BlockID(answered.digest), signature: signature(of: answered))
            guard !chain.contains(where: { $0.id == block.id }) else { return }
            chain.append(block)
            made += 1
        case .refuse: break
        }
    }

    /// A time-out of nodeos, a restart, or a lost connection. The gate learns of it at once, or by the next call.
    mutating func loseCall() {
        if let call, answer == nil, Bool.random(using: &random) {
            permit.ended(call)
            abandoned.insert(call.number)
        }
        call = nil
        connection += 1
    }

    /// The group commits nodeos's own block, by this leader or by a later one that has it in its log.
    mutating func commitOwn() {
        guard chain.count == committed.count + 1, chain.dropLast().elementsEqual(committed), let block = chain.last,
            let signature = block.signature
        else { return }
        committed.append(block)
        permit.committed(signature)
    }
}

@Suite struct SignaturePermitTests {
    private static let one = Checksum256([UInt8](repeating: 1, count: 32)) ?? .zero

    private static func call(
        _ number: UInt64, _ digest: Checksum256 = .zero, key: Int = 0, on connection: UInt64 = 1
    ) -> SignaturePermit.Call {
        .init(number: number, digest: digest, key: key, connection: connection)
    }

    private static func signature(_ byte: UInt8) -> Signature {
        Signature(k1: [31] + [UInt8](repeating: byte, count: 64)) ?? .zero
    }

    @Test(arguments: [false, true]) func onlyABlockThatIsNotCommittedCountsAsOrphaned(isCommitted: Bool) {
        var permit = SignaturePermit()
        #expect(permit.mayHaveOpenBlock, "an earlier process may have signed one")
        permit.confirmedPaused()
        let (call, before) = (Self.call(1, Self.one), permit.orphanedCount)
        #expect(!permit.mayHaveOpenBlock)
        #expect(permit.request(call, obstacle: nil) == .sign)
        _ = permit.signed(call, .zero)
        #expect(permit.mayHaveOpenBlock)
        if isCommitted { permit.committed(.zero) }
        permit.confirmedPaused()
        #expect(permit.orphanedCount == before + (isCommitted ? 0 : 1))
    }

    @Test func aPausedNodeosAtTheHeadNeedsNoQuestion() {
        var permit = SignaturePermit()
        permit.confirmedPaused()
        let first = Self.call(1, Self.one)
        #expect(permit.request(first, obstacle: nil) == .sign)
        // While a signature is made, nothing is known to be paused.
        permit.confirmedPaused()
        #expect(permit.signed(first, .zero) == true)
        #expect(permit.request(Self.call(2), obstacle: nil) == .refuse(.uncommittedBlock))
        permit.confirmedPaused()
        #expect(permit.request(Self.call(3, on: 2), obstacle: nil) == .sign)
    }

    @Test func anAbandonedCallGetsNoSignatureAndDoesNotSpendThePermit() {
        var permit = SignaturePermit()
        permit.confirmedPaused()
        let late = SigningObstacle("lease_expired", .transient)
        #expect(permit.request(Self.call(1), obstacle: late) == .refuse(.mayNotProduce(late)))
        permit.ended(Self.call(1))
        #expect(permit.request(Self.call(1), obstacle: nil) == .refuse(.abandoned))
        // The connection closes while the key is signing.
        #expect(permit.request(Self.call(2), obstacle: nil) == .sign)
        permit.ended(Self.call(2))
        #expect(permit.signed(Self.call(2), .zero) == false)
        #expect(permit.outstanding == nil)
        // A later call overtakes an earlier one.
        #expect(permit.request(Self.call(3), obstacle: late) == .refuse(.mayNotProduce(late)))
        #expect(permit.request(Self.call(4), obstacle: nil) == .sign)
        #expect(permit.request(Self.call(3), obstacle: nil) == .refuse(.abandoned))
        #expect(permit.signed(Self.call(4), .zero) == true)
    }

    /// A producer's authority may need two keys: nodeos asks for one block's digest with each.
    @Test func severalKeysSignOneBlock() {
        var permit = SignaturePermit()
        permit.confirmedPaused()
        for key in 0...1 {
            let call = Self.call(UInt64(key) + 1, Self.one, key: key)
            #expect(permit.request(call, obstacle: nil) == .sign)
            #expect(permit.signed(call, Self.signature(UInt8(key))) == true)
            permit.ended(call)
        }
        #expect(permit.request(Self.call(3, Self.one, key: 0), obstacle: nil) == .again(Self.signature(0)))
        // The other key signs no other block.
        #expect(permit.request(Self.call(4, key: 1), obstacle: nil) == .refuse(.uncommittedBlock))
        // A failure of one key does not revoke the signatures that were already given.
        #expect(permit.request(Self.call(5, Self.one, key: 2), obstacle: nil) == .sign)
        #expect(permit.outstanding?.signatures.count == 2)
        permit.abandon(Self.call(5, Self.one, key: 2))
        #expect(permit.request(Self.call(6, key: 1), obstacle: nil) == .refuse(.uncommittedBlock))
        // The commit names only the block's last signature.
        permit.committed(Self.signature(1))
        #expect(permit.request(Self.call(7, key: 1), obstacle: nil) == .sign)
    }

    @Test func anotherBlocksCommitFreesNothing() {
        var permit = SignaturePermit()
        permit.confirmedPaused()
        #expect(permit.request(Self.call(1), obstacle: nil) == .sign)
        #expect(permit.signed(Self.call(1), Self.signature(1)) == true)
        permit.committed(Self.signature(2))
        #expect(permit.outstanding != nil)
        permit.committed(Self.signature(1))
        #expect(permit.outstanding == nil)
    }

    @Test func nodeosIsNeverMoreThanOneBlockAheadOfTheGroup() {
        var (made, freed, paused) = (0, 0, 0)
        var (waited, abandoned, keptBack) = (0, 0, 0)
        for seed in 1...200 as ClosedRange<UInt64> {
            var bench = Bench(seed: seed)
            for step in 0..<2000 {
                bench.step()
                if bench.uncommitted > 1 { bench.wrong = "\(bench.uncommitted) own blocks are not committed" }
                if let wrong = bench.wrong {
                    Issue.record("seed \(seed), step \(step): \(wrong)")
                    return
                }
            }
            made += bench.made
            freed += bench.freedByNodeos
            paused += bench.freedByPause
            waited += bench.signedAfterWait
            abandoned += bench.refusedAsAbandoned
            keptBack += bench.keptBack
        }
        // Check that the runs reached each case often enough.
        #expect(made > 2_000)
        #expect(freed > 100)
        #expect(paused > 100)
        #expect(waited > 100)
        #expect(abandoned > 100)
        #expect(keptBack > 100)
    }
}
