// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import DequeModule
import Raft
import ReplicatedState

/// What the local nodeos has sent and what waits for its proof: runs of blocks, and the ids that votes and notices name.
/// nodeos is asked one question at a time, whatever other nodes make it send.
package struct ProofQueue {
    package typealias Ticket = UInt64

    /// nodeos keeps a vote for an unknown block for the same time.
    static let nameWait = Duration.seconds(5)
    /// A run fails if nodeos has not answered for so long. Writing a snapshot can stall Leap 4 for some seconds.
    static let runWait = Duration.seconds(30)
    /// A link has one run at a time, and one id is named by all links.
    static let maxRuns = 4096
    static let maxNames = 256
    /// Unlisted nodes choose how many runs there are, so the questions about them keep this distance on average, and a
    /// longer one after a long run, whose blocks must all be judged. No node applies blocks that fast.
    static let runPace = Duration.milliseconds(2)
    static let blockPace = Duration.microseconds(20)
    /// Unused time that may be caught up on.
    static let runBurst = Duration.milliseconds(100)
    static let pauseAfterFailure = Duration.milliseconds(200)

    package enum Verdict: Equatable {
        case judged(Ticket, [P2POutgoingVerdict])
        /// The run's link must end, because it would have a gap.
        case failed(Ticket, reason: String)
        case named(Ticket, mayLeave: Bool)
    }

    fileprivate struct Run {
        let ticket: Ticket
        let since: Instant
        var blocks: OutgoingRun
    }

    fileprivate struct Naming {
        let ticket: Ticket
        let id: BlockID
        let deadline: Instant
        var wasAsked = false
    }

    fileprivate enum Question {
        case header(BlockID)
        case irreversible(UInt32, Run)
    }

    fileprivate var runs: Deque<Run> = []
    fileprivate var names: [Naming] = []
    fileprivate var question: Question?
    fileprivate var pace = Pace(burst: runBurst)

    package init() {}

    /// When `advanceProofs` must be called at the latest.
    package var nextWake: Instant? {
        earlier(names.first?.deadline, runs.isEmpty || question != nil ? nil : pace.next)
    }

    /// Spring votes for a block just before it can report its header.
    mutating func nodeosChanged() { for index in names.indices { names[index].wasAsked = false } }
}

extension NodeosGuard {
    /// Takes blocks that nodeos has sent over one link.
    mutating func submit(outgoing blocks: [NodeosHeader], _ ticket: ProofQueue.Ticket, _ facts: Facts) {
        for block in blocks { if let signature = block.signature { signer.sawInBlock(signature) } }
        enqueue(ProofQueue.Run(ticket: ticket, since: facts.now, blocks: OutgoingRun(blocks)), facts)
    }

    /// Takes the id that a vote or a block notice of nodeos names.
    mutating func submit(naming id: BlockID, _ ticket: ProofQueue.Ticket, _ facts: Facts) {
        // nodeos names only blocks that it has, so the oldest ids are those of orphaned blocks.
        if proofs.names.count == ProofQueue.maxNames {
            let oldest = proofs.names.removeFirst()
            actions.append(.verdict(.named(oldest.ticket, mayLeave: false)))
        }
        let naming = ProofQueue.Naming(ticket: ticket, id: id, deadline: facts.now + ProofQueue.nameWait)
        proofs.names.append(naming)
    }

    /// Must be called after a submission, an answer, a commit or a new status of nodeos, and at `nextWake`.
    mutating func advanceProofs(_ facts: Facts) {
        settleNames(facts)
        if proofs.question == nil, let request = nextHeaderQuestion() ?? nextRunQuestion(facts) {
            actions.append(.call(.proof, request))
        }
    }

    /// The result of the call that `advanceProofs` asked for.
    mutating func proofAnswered(_ result: Result<NodeosAnswer, NodeosFailure>, _ facts: Facts) {
        let question = proofs.question
        proofs.question = nil
        switch (question, result) {
        case (.header, .success(.header(let header?))):
            let (floor, ids) = (status.irreversible?.blockNumber ?? 0, committedIDs)
            publicBlocks.answered(header, isGuarded: producers.contains(header.producer), above: floor, ids: ids)
            followPublicBlocks(facts)
        case (.header(let id), _): publicBlocks.failed(id)
        case (.irreversible(let height, var run), .success(.header(let header))):
            run.blocks.answered(header?.id, at: height)
            enqueue(run, facts)
        case (.irreversible(let height, let run), _):
            proofs.pace.pause(until: facts.now + ProofQueue.pauseAfterFailure)
            guard facts.now - run.since >= ProofQueue.runWait else { return enqueue(run, facts) }
            actions.append(
                .verdict(.failed(run.ticket, reason: "the local nodeos does not confirm its block \(height)")))
        case (nil, _): break
        }
    }

    /// Returns the height about which nodeos must be asked, or nil after it has settled the run.
    private mutating func decide(_ run: ProofQueue.Run, _ facts: Facts) -> UInt32? {
        // A node syncs from those that announce the highest block. Say a restored nodeos stands at the fork, block 13, the
        // west is at 60, and two nodeos of the east are at 159. If their gates only held the blocks, it would wait for
        // each of them in turn until the west had passed 159. A run that begins below the fork still delivers that part.
        // A log without those blocks cannot tell which of them are orphaned, so none of such a nodeos's may leave.
        let isUnknownBranch = contradictingRegion(facts) != nil && facts.state.region.superseded == nil
        if let first = run.blocks.first, isUnknownBranch || record(of: first, facts) == .orphaned {
            let reason = "the local nodeos has sent block \(first.blockNumber) of its orphaned branch"
            actions.append(.verdict(.failed(run.ticket, reason: reason)))
            return nil
        }
        switch run.blocks.judge(standing: { standing(of: $0, facts) }, last: irreversibleChain(facts)) {
        case .ask(let height): return height
        case .undecidable(let height):
            let reason = "the local nodeos may have its block \(height) from a branch that the group has left"
            actions.append(.verdict(.failed(run.ticket, reason: reason)))
            return nil
        case .decided(let verdicts):
            actions.append(.verdict(.judged(run.ticket, verdicts)))
            return nil
        }
    }

    private mutating func enqueue(_ run: ProofQueue.Run, _ facts: Facts) {
        guard decide(run, facts) != nil else { return }
        guard proofs.runs.count < ProofQueue.maxRuns else {
            return actions.append(.verdict(.failed(run.ticket, reason: "too many links wait for old blocks")))
        }
        proofs.runs.append(run)
    }

    private mutating func settleNames(_ facts: Facts) {
        var waiting: [ProofQueue.Naming] = []
        for naming in proofs.names {
            let isProved = standing(ofNamed: naming.id, facts) == .proved
            if isProved || facts.now >= naming.deadline {
                actions.append(.verdict(.named(naming.ticket, mayLeave: isProved)))
            } else {
                waiting.append(naming)
            }
        }
        proofs.names = waiting
    }

    /// Votes come first, because finality waits for them.
    private mutating func nextHeaderQuestion() -> NodeosRequest? {
        // Only the log can prove a block that was just signed.
        let place = proofs.names.firstIndex {
            !$0.wasAsked && $0.id.checksum != outstandingDigest && !publicBlocks.hasCopy(of: $0.id)
        }
        if let place { proofs.names[place].wasAsked = true }
        guard let id = place.map({ proofs.names[$0].id }) ?? publicBlocks.wanted else { return nil }
        proofs.question = .header(id)
        return .header(id)
    }

    private mutating func nextRunQuestion(_ facts: Facts) -> NodeosRequest? {
        guard proofs.pace.allows(at: facts.now) else { return nil }
        while let run = proofs.runs.popFirst() {
            guard let height = decide(run, facts) else { continue }
            let cost = max(ProofQueue.runPace, ProofQueue.blockPace * run.blocks.count)
            proofs.pace.charge(cost, at: facts.now)
            proofs.question = .irreversible(height, run)
            return .headerAt(height)
        }
        return nil
    }
}
