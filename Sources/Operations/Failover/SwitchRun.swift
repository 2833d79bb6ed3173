// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API
import Failover
import FoundationEssentials
import Vocabulary

/// The time, in milliseconds from anywhere, and waiting.
struct Timing {
    var now: () -> Int64
    var pause: (_ milliseconds: Int64) -> Void

    static var real: Timing {
        let clock = ContinuousClock()
        let start = clock.now
        return Timing(
            now: { Int64(Milliseconds(clock.now - start).value) },
            pause: { Pause.until(clock.now + .milliseconds($0), clock) })
    }
}

/// One switch, carried out: reads both regions, asks the engine what to do, does it, and again.
struct SwitchRun {
    /// How often a refused base is offered again: the leader's nodeos may be about to have that block.
    static let baseTries = 4

    private var engine: RegionSwitch
    private let record: SwitchRecord
    /// As they were before the switch was begun, or gone on with.
    private let regions: [RegionView]
    private let givenUp: GivenUpDocument?
    private let from: RegionGroup?
    private let to: RegionGroup?
    private let inspector: Inspector
    private let limits: RegionGroup.Limits
    private let who: String
    private let reason: String?
    private let interruptions: () -> Int
    private let tell: (String) -> Void
    private let timing: Timing

    private var steps: [FailoverOutcome.Taken] = []
    private var step: (step: Step, region: String, since: Int64)?
    /// The last that was said of the present step.
    private var said = ""
    /// The switch was seen in a log, so that it can be resumed.
    private var isSeen: Bool
    /// A request was carried out, or may have been.
    private var mayHaveChanged = false
    private var denial: String?
    private var refusedBases = 0
    /// By id: what is looked for again and again.
    private var blocks: [String: CommittedBlock] = [:]
    private var first: (block: CommittedBlock, teller: PeerTarget, isIndependent: Bool)?
    private var base: BlockReference?

    init(
        _ job: FailoverRunner.Job, _ inspector: Inspector, _ limits: RegionGroup.Limits, _ timing: Timing,
        who: String, reason: String?, interruptions: @escaping () -> Int, tell: @escaping (String) -> Void
    ) {
        self.timing = timing
        record = job.record
        regions = job.regions
        givenUp = job.givenUp
        engine = RegionSwitch(
            job.record, goal: job.goal, fromIsLost: job.fromIsLost, known: job.known,
            forcedBase: job.base.map { Block($0) })
        from = job.group(.from, inspector, limits)
        to = job.group(.to, inspector, limits)
        self.inspector = inspector
        self.limits = limits
        self.who = who
        self.reason = reason
        self.interruptions = interruptions
        self.tell = tell
        isSeen = job.isSeen
        if let base = job.base { blocks[base.id] = base }
    }

    private var now: Int64 { timing.now() }

    mutating func finish(_ outcome: FailoverOutcome) -> FailoverOutcome {
        var outcome = outcome
        outcome.id = record.id
        let end = seeThrough()
        leave(step: nil, region: "")
        outcome.steps = steps
        outcome.proof = proof
        outcome.region = record.to
        conclude(&outcome, end)
        return outcome
    }

    private enum End {
        case ended(Ending)
        /// A peer does not take the token, and nothing was done before.
        case denied(String)
        case interrupted
    }

    private mutating func seeThrough() -> End {
        while true {
            if interruptions() > 1 { return leaveIt() }
            if interruptions() == 1 { engine.rollBack(because: "the operator interrupted it") }
            let (readingOfFrom, readingOfTo) = read()
            let directive = engine.next(from: readingOfFrom, to: readingOfTo, at: now)
            switch directive {
            case .ended(let ending): return .ended(ending)
            case .wait(let until, let step):
                show(step, region: "")
                timing.pause(max(1, min(until - now, limits.pauseMS)))
            case .send(let request):
                show(request.step, region: request.region)
                send(request)
                if let denial, !mayHaveChanged { return .denied(denial) }
            }
        }
    }

    /// Sends nothing more, and looks once more so that the operator is told how things are.
    private mutating func leaveIt() -> End {
        let (readingOfFrom, readingOfTo) = read()
        guard case .ended(let ending) = engine.next(from: readingOfFrom, to: readingOfTo, at: now) else {
            return .interrupted
        }
        return .ended(ending)
    }

    // MARK: - Reading

    private var looks: [Failover.Side: RegionGroup.Look] = [:]

    private mutating func read() -> (Reading, Reading) {
        let groups = [from, to].compactMap { $0 }
        // Until the new region holds the last block of the old one, all its peers count.
        let last = engine.step == .hold ? engine.lastBlock : nil
        let found = RegionGroup.look(at: groups, untilHeld: groups.map { $0 === to ? last : nil })
        looks = [:]
        var next = found.makeIterator()
        if from != nil { looks[.from] = next.next() }
        if to != nil { looks[.to] = next.next() }
        for look in looks.values where look.isDenied { denial = look.trouble }
        let readingOfFrom = reading(.from, headOfOld: nil)
        var oldHead: Block?
        if case .facts(let facts) = readingOfFrom { oldHead = facts.head }
        return (readingOfFrom, reading(.to, headOfOld: oldHead))
    }

    private mutating func reading(_ side: Failover.Side, headOfOld: Block?) -> Reading {
        guard let look = looks[side] else { return .silent("it cannot be reached") }
        guard let (target, status) = look.leader else { return .silent(look.trouble) }
        guard var facts = RegionFacts(status) else {
            return .silent("it says that it is \(printable(status.production.state?.rawValue ?? "", limit: 20))")
        }
        if facts.openSwitch?.id == record.id { isSeen = true }
        if side == .from {
            // Its last block is the new region's base, and has to be given with its bytes.
            if facts.standing != .active, let head = facts.head, let group = from {
                facts.head?.timeMS = fetch(head.id, group, look).map(\.time)
            }
            return .facts(facts)
        }
        facts.chain = Chain(look, needed: status.raft.quorumSize, last: engine.lastBlock, head: headOfOld)
        if facts.standing == .active, facts.activatedEpoch > record.toExpects {
            // Only this says which block it went on from.
            let report = try? inspector.document(RegionReportDocument.self, "/v1/prodha/region", of: target)
            if let report, report.activatedEpoch == facts.activatedEpoch { base = report.base }
            facts.base = base.map { Block($0) }
            if let base { facts.base?.timeMS = time(of: base) }
            facts.witnessed = witness(look)
        }
        return .facts(facts)
    }

    private mutating func fetch(_ id: String, _ group: RegionGroup, _ look: RegionGroup.Look) -> CommittedBlock? {
        if let known = blocks[id] { return known }
        guard let found = group.block("id=\(id)", from: group.peers(look))?.block, found.id == id else { return nil }
        blocks[id] = found
        return found
    }

    private mutating func time(of base: BlockReference) -> Int64? {
        for (group, side) in [(to, Failover.Side.to), (from, .from)] {
            guard let group, let look = looks[side] else { continue }
            if let found = fetch(base.blockID, group, look) { return found.time }
        }
        return nil
    }

    /// The first block of the new region, at a peer that does not lead; at the leader alone, it is no witness.
    private mutating func witness(_ look: RegionGroup.Look) -> Block? {
        if let first, first.isIndependent { return Block(first.block) }
        // Without a base nothing tells a new block from one that was there before the activation.
        guard let base, let to, let leader = look.leader else { return nil }
        let head = leader.status.production.head?.blockNum ?? 0
        guard head > base.blockNum else { return nil }
        let number = base.blockNum + 1
        let others = to.peers(look).filter { $0 != leader.target }
        func firstBlock(from peers: [PeerTarget]) -> (block: CommittedBlock, teller: PeerTarget)? {
            guard let found = to.block("num=\(number)", from: peers), found.block.number == number,
                found.block.previous == base.blockID
            else { return nil }
            return found
        }
        if let (block, teller) = firstBlock(from: others) {
            first = (block, teller, true)
            return Block(block)
        }
        if first == nil, let (block, teller) = firstBlock(from: [leader.target]) {
            first = (block, teller, false)
        }
        // With several producers the next block may be another's; then one that is committed at a peer counts.
        let heads = look.statuses.filter { $0.peer.id != leader.status.peer.id }.compactMap(\.production.head)
        return heads.filter { $0.blockNum > number }.min { $0.blockNum < $1.blockNum }
            .map { Block(number: $0.blockNum, id: $0.blockID) }
    }

    private var proof: FailoverOutcome.Proof? {
        guard let base, let last = blocks[base.blockID], let first, first.block.number == base.blockNum &+ 1 else {
            return nil
        }
        return FailoverOutcome.Proof(
            last: base, first: first.block.reference, gapMS: first.block.time - last.time,
            teller: "\(first.teller.name) of \(record.to)", isIndependent: first.isIndependent)
    }

    // MARK: - Sending

    private mutating func send(_ request: SwitchRequest) {
        guard let group = request.to == .from ? from : to, let target = looks[request.to]?.leader?.target else {
            return
        }
        let body: [UInt8]
        let path: String
        switch call(request) {
        case .success(let call): (path, body) = call
        case .failure(let problem):
            note(problem.words)
            return
        }
        let reply = group.send(path, body, to: target, timeoutMS: limits.answerMS)
        switch reply {
        case .done: mayHaveChanged = true
        case .unknown(let why):
            mayHaveChanged = true
            note(why)
        case .notSent(let why): note(why)
        case .denied(let why):
            denial = why
            engine.refused(request, because: why)
        case .refused(let name, let why):
            // A peer that failed may have done it before.
            if name == ErrorKind.internalError.name { mayHaveChanged = true }
            note(why)
            if isFinal(name) {
                engine.refused(request, because: why)
            } else {
                engine.putOff(request, because: why)
            }
        }
    }

    /// Whether the same would be refused again. What the next look at the region tells is not.
    private mutating func isFinal(_ name: String) -> Bool {
        switch name {
        case ErrorKind.notLeader.name, ErrorKind.noQuorum.name, ErrorKind.epochChanged.name, ErrorKind.busy.name,
            ErrorKind.switchRunning.name, ErrorKind.noSuchSwitch.name, ErrorKind.overloaded.name,
            CanProduceReason.termNotApplied.rawValue, CanProduceReason.leaseExpired.rawValue,
            // What it heard of the other region may be a second old.
            ErrorKind.otherRegionActive.name, ErrorKind.tooManyConnections.name:
            return false
        case ErrorKind.baseRefused.name:
            refusedBases += 1
            return refusedBases >= Self.baseTries
        default: return true
        }
    }

    private struct Problem: Error { var words: String }

    private func call(_ request: SwitchRequest) -> Result<(String, [UInt8]), Problem> {
        func call(_ path: String, _ change: some Codable & Hashable & Sendable) -> Result<(String, [UInt8]), Problem> {
            let metadata = RequestMetadata(operation: request.operation, who: who, reason: reason)
            return .success(("/v1/prodha/region/" + path, OperatorRequest(change, metadata).json()))
        }
        switch request.change {
        case .begin(let record): return call("switch/begin", record)
        case .deactivate(let activity, let expects, let epoch, let id):
            return call(
                "deactivate", RegionRequest(expects: expects, epoch: epoch, state: activity, switch: id))
        case .seal(let expects, let id):
            return call("deactivate", RegionRequest(expects: expects, state: .standby, switch: id, renew: true))
        case .activate(let expects, let epoch, let base, let isForced, let id):
            let block = base.flatMap { blocks[$0.id] }
            if let base, block == nil {
                return .failure(
                    Problem(words: "no peer of \(record.from) gives block \(base.number), which is to be the base"))
            }
            return call(
                "activate",
                RegionRequest(
                    expects: expects, epoch: epoch, base: block.map { Hex.encode($0.bytes) }, switch: id, renew: true,
                    force: isForced ? true : nil, givenUp: isForced ? givenUp : nil))
        case .end(let id, let result, let words, let gapMS):
            return call(
                "switch/end",
                SwitchEndRequest(
                    id: id, result: SwitchResult(rawValue: result.rawValue), words: Self.cut(words),
                    gapMS: gapMS))
        }
    }

    /// The log takes 512 bytes of one line.
    private static func cut(_ words: String) -> String {
        var text = printable(words, limit: 500)
        while text.utf8.count > 512 { text.removeLast() }
        return text
    }

    // MARK: - Telling

    private mutating func show(_ next: Step, region: String) {
        guard step?.step != next else { return }
        leave(step: next, region: region)
        tell(
            "\(Self.time) \(next.rawValue): \(next.does(record, fromIsLost: engine.fromIsLost)) (within \(span(Double(next.limitMS))))"
        )
    }

    private mutating func leave(step next: Step?, region: String) {
        if let step {
            let took = now - step.since
            steps.append(.init(step: step.step.rawValue, region: step.region, tookMS: took))
            tell("\(Self.time) \(step.step.rawValue): \(next == nil ? "ended" : "left") after \(span(Double(took)))")
        }
        step = next.map { ($0, region, now) }
        said = ""
    }

    private mutating func note(_ words: String) {
        guard words != said else { return }
        said = words
        tell("  \(words)")
    }

    private static var time: String {
        let now = UTCInstant(unixMilliseconds: Int64(Date().timeIntervalSince1970 * 1000))
        return String(now.description.dropFirst(11))
    }

    // MARK: - The end

    private func conclude(_ outcome: inout FailoverOutcome, _ end: End) {
        switch end {
        case .ended(.done(let isWitnessed, let gapMS, let words)):
            outcome.kind = .done
            let proven =
                proof.map(\.words)
                ?? (isWitnessed
                    ? "\(words)\(gapMS.map { "; the gap is \(tenths(Double($0)))" } ?? "")"
                    : "\(words): see prodha status")
            let late = interruptions() > 0 ? "it was too late to roll back: " : ""
            outcome.message = "\(late)\(record.to) is active now; \(proven)"
        case .ended(.rolledBack(let why)):
            outcome.kind = .rolledBack
            outcome.reason = "rolled_back"
            outcome.message = "rolled back: \(clause(why)). \(afterRollback)"
        case .ended(.refused(let why)):
            outcome.kind = denial == nil ? .refused : .denied
            outcome.reason = denial == nil ? "refused" : "unauthorized"
            outcome.message = "nothing was done: \(why)"
        case .denied(let why):
            outcome.kind = .denied
            outcome.reason = "unauthorized"
            let open =
                isSeen ? "; the switch is open as before: go on with it, or undo it, with a token that they take" : ""
            outcome.message = "nothing was done: the token was refused: \(why); \(CredentialChoice.whatIsShown)\(open)"
        case .ended(.halfway(let why, let stands, let todo)):
            let todo = todo + lostRegion
            outcome.kind = isSeen ? .halfway : .unknown
            outcome.reason = isSeen ? "halfway" : "outcome_unknown"
            outcome.message =
                isSeen
                ? "halfway: \(clause(why)). \(stands). \(todo)"
                : "unknown whether it has begun: \(clause(why)). \(todo)"
        case .ended(.overtaken(let stands, let todo)):
            outcome.kind = .failed
            outcome.reason = "overtaken"
            outcome.message = "somebody else changed the regions, and this switch is left as it is: \(stands); \(todo)"
        case .interrupted:
            outcome.kind = isSeen ? .halfway : mayHaveChanged ? .unknown : .refused
            outcome.reason = "interrupted"
            let todo = "go on with prodha failover --resume, or undo it with --rollback, from anywhere"
            outcome.message =
                isSeen
                ? "left halfway, as you asked: \(stands); \(todo)"
                : mayHaveChanged
                    ? "interrupted; unknown whether it has begun: \(todo)" : "interrupted; nothing was done"
        }
    }

    /// What to do if a region is lost for good. Empty while any peer of it answers, or is heard by the other region.
    private var lostRegion: String {
        for (side, other) in [(Failover.Side.from, Failover.Side.to), (.to, .from)] {
            let (lost, remaining) = side == .from ? (record.from, record.to) : (record.to, record.from)
            guard !lost.isEmpty, looks[side]?.isSilent ?? regions.first(where: { $0.name == lost })?.isSilent ?? false,
                looks[other]?.hears(lost) != true
            else { continue }
            return "; if \(lost) is lost for good: prodha failover --region \(remaining) --force --accept-loss"
        }
        return ""
    }

    /// As it was seen: somebody may have stopped or paused the old region since.
    private var afterRollback: String {
        guard !engine.fromIsLost else {
            let old = record.from.isEmpty ? "" : "; whether \(record.from) is active is not known"
            let new = engine.to.map { "; \($0.name) is \($0.standing)" } ?? ""
            return "Nothing was activated by it\(new)\(old)"
        }
        guard let from = engine.from else { return "How \(record.from) stands is not known" }
        switch (from.standing, from.isPaused) {
        case (.active, false): return "\(from.name) is active, as before"
        case (.active, true): return "\(from.name) is active, and paused: prodha resume --region \(from.name)"
        default:
            return "\(from.name) was active again, and is \(from.standing) now: somebody stopped it since"
        }
    }

    private var stands: String {
        let states = [engine.from, engine.to].compactMap { $0 }.map { "\($0.name) is \($0.standing)" }
        return states.isEmpty ? "how the regions stand is not known" : enumeration(states)
    }
}
