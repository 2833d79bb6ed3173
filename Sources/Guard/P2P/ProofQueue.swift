// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import DequeModule
import Raft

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
    /// Strangers choose how many runs there are, so the questions about them keep this distance on average, and a longer
    /// one after a long run, whose blocks must all be judged. No node applies blocks that fast.
    static let runPace = Duration.milliseconds(2)
    static let blockPace = Duration.microseconds(20)
    /// Unused time that may be caught up on.
    static let runBurst = Duration.milliseconds(100)
    static let pauseAfterFailure = Duration.milliseconds(200)

    package enum Action: Equatable {
        /// Make this call, and report its result with `proofAnswered`.
        case ask(NodeosRequest)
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

    private var lastTicket: Ticket = 0
    fileprivate var runs: Deque<Run> = []
    fileprivate var names: [Naming] = []
    fileprivate var question: Question?
    fileprivate var nextRunAt: Instant?
    fileprivate var actions: [Action] = []

    package init() {}

    /// When `advanceProofs` must be called at the latest.
    package var nextWake: Instant? {
        [names.first?.deadline, runs.isEmpty || question != nil ? nil : nextRunAt].compactMap { $0 }.min()
    }

    /// Spring votes for a block just before it can report its header.
    mutating func nodeosChanged() { for index in names.indices { names[index].wasAsked = false } }

    fileprivate mutating func newTicket() -> Ticket {
        lastTicket += 1
        return lastTicket
    }
}

extension NodeosGuard {
    /// Takes blocks that nodeos has sent over one link. `advanceProofs` gives the verdicts.
    package func submit(outgoing blocks: [NodeosHeader]) -> ProofQueue.Ticket {
        let run = ProofQueue.Run(ticket: proofs.newTicket(), since: now, blocks: OutgoingRun(blocks))
        enqueue(run)
        return run.ticket
    }

    /// Takes the id that a vote or a block notice of nodeos names. `advanceProofs` says whether the message may leave.
    package func submit(naming id: BlockID) -> ProofQueue.Ticket {
        let ticket = proofs.newTicket()
        // nodeos names only blocks that it has, so the oldest ids are those of abandoned blocks.
        if proofs.names.count == ProofQueue.maxNames {
            let oldest = proofs.names.removeFirst()
            proofs.actions.append(.named(oldest.ticket, mayLeave: false))
        }
        let naming = ProofQueue.Naming(ticket: ticket, id: id, deadline: now + ProofQueue.nameWait)
        proofs.names.append(naming)
        return ticket
    }

    /// Must be called after a submission, an answer, a commit or a new status of nodeos, and at `nextWake`.
    package func advanceProofs() -> [ProofQueue.Action] {
        let now = now
        settleNames(at: now)
        if proofs.question == nil, let request = nextHeaderQuestion() ?? nextRunQuestion(at: now) {
            proofs.actions.append(.ask(request))
        }
        defer { proofs.actions = [] }
        return proofs.actions
    }

    /// The result of the call that `advanceProofs` asked for.
    package func proofAnswered(_ result: Result<NodeosAnswer, NodeosFailure>) {
        let question = proofs.question
        proofs.question = nil
        switch (question, result) {
        case (.header, .success(.header(let header?))):
            let (floor, ids) = (nodeosStatus.irreversible?.blockNumber ?? 0, committedIDs)
            publicBlocks.answered(header, isGuarded: producers.contains(header.producer), above: floor, ids: ids)
            followPublicBlocks()
        case (.header(let id), _): publicBlocks.failed(id)
        case (.irreversible(let height, var run), .success(.header(let header))):
            run.blocks.answered(header?.id, at: height)
            enqueue(run)
        case (.irreversible(let height, let run), _):
            let now = now
            proofs.nextRunAt = now + ProofQueue.pauseAfterFailure
            guard now - run.since >= ProofQueue.runWait else { return enqueue(run) }
            proofs.actions.append(.failed(run.ticket, reason: "the local nodeos does not confirm its block \(height)"))
        case (nil, _): break
        }
    }

    /// Returns the height about which nodeos must be asked, or nil after it has settled the run.
    private func decide(_ run: ProofQueue.Run) -> UInt32? {
        switch run.blocks.judge(standing: standing(of:), last: irreversibleChain) {
        case .ask(let height): return height
        case .undecidable(let height):
            let reason = "the local nodeos may have its block \(height) from a branch that the group has left"
            proofs.actions.append(.failed(run.ticket, reason: reason))
            return nil
        case .decided(let verdicts):
            proofs.actions.append(.judged(run.ticket, verdicts))
            return nil
        }
    }

    private func enqueue(_ run: ProofQueue.Run) {
        guard decide(run) != nil else { return }
        guard proofs.runs.count < ProofQueue.maxRuns else {
            return proofs.actions.append(.failed(run.ticket, reason: "too many links wait for old blocks"))
        }
        proofs.runs.append(run)
    }

    private func settleNames(at now: Instant) {
        var waiting: [ProofQueue.Naming] = []
        for naming in proofs.names {
            let isProved = standing(ofNamed: naming.id) == .proved
            if isProved || now >= naming.deadline {
                proofs.actions.append(.named(naming.ticket, mayLeave: isProved))
            } else {
                waiting.append(naming)
            }
        }
        proofs.names = waiting
    }

    /// Votes come first, because finality waits for them.
    private func nextHeaderQuestion() -> NodeosRequest? {
        // Only the log can prove a block that was just signed.
        let place = proofs.names.firstIndex {
            !$0.wasAsked && $0.id.checksum != outstandingDigest && !publicBlocks.hasCopy(of: $0.id)
        }
        if let place { proofs.names[place].wasAsked = true }
        guard let id = place.map({ proofs.names[$0].id }) ?? publicBlocks.wanted else { return nil }
        proofs.question = .header(id)
        return .header(id)
    }

    private func nextRunQuestion(at now: Instant) -> NodeosRequest? {
        if let next = proofs.nextRunAt, now < next { return nil }
        while let run = proofs.runs.popFirst() {
            guard let height = decide(run) else { continue }
            let earliest = now + (.zero - ProofQueue.runBurst)
            let pace = max(ProofQueue.runPace, ProofQueue.blockPace * run.blocks.count)
            let next = max(proofs.nextRunAt ?? earliest, earliest) + pace
            (proofs.question, proofs.nextRunAt) = (.irreversible(height, run), next)
            return .headerAt(height)
        }
        return nil
    }
}
