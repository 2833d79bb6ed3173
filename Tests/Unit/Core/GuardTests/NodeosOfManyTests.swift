// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing

@testable import Guard

/// A nodeos on a chain with several producers, and its group's log. It answers `get_info` at once, and the rest as the test says.
private struct NodeosOfMany {
    private(set) var control: NodeosControl
    private(set) var now = Instant(nanoseconds: 0)
    /// The requests that it received, in order, without `get_info`.
    private(set) var asked: [NodeosRequest] = []
    var isPaused = true
    var mainThreadHangs = false
    var orders = NodeosOrders(mayProduce: true) {
        didSet { step(.orders(orders)) }
    }
    /// From the last irreversible block to the head.
    private(set) var chain: [FeedBlock]
    private var known: [BlockID: FeedBlock] = [:]
    /// The blocks that the group has committed.
    var log: [UInt32: FeedBlock] = [:]

    /// Blocks that another producer made.
    var ofOthers: Set<BlockID> = []
    /// Without a block log, nodeos cannot return its last irreversible block or any below.
    var hasBlockLog = true

    private let name: Name
    private var due: [(at: Instant, event: NodeosControl.Event)] = []

    init(chain: [FeedBlock]) throws {
        name = try Name("yourbp")
        control = NodeosControl(producers: .only([name]), at: now)
        self.chain = chain
        for block in chain { known[block.id] = block }
    }

    var isHealthy: Bool { control.isHealthy(at: now) }
    var given: [FeedBlock] { asked.compactMap { if case .push(let block) = $0 { block } else { nil } } }

    mutating func commit(_ blocks: [FeedBlock]) {
        for block in blocks { log[block.number] = block }
        if let last = blocks.last {
            var new = orders
            (new.committed, new.committedSlot) = (last.id, BlockTimestamp(slot: last.number))
            orders = new
        }
    }

    /// A block comes, from the group or by p2p. The longest branch is nodeos's chain.
    mutating func take(_ block: FeedBlock) {
        guard known[block.previous] != nil else { return }
        known[block.id] = block
        guard let head = chain.last, block.number > head.number else { return }
        let (known, root) = (known, chain[0].number)
        chain = sequence(first: block) { known[$0.previous] }.prefix { $0.number >= root }.reversed()
    }

    mutating func sign() { step(.signing(.signed)) }

    mutating func run(for length: Duration) {
        let end = now + length
        while true {
            let next = due.indices.min { due[$0].at < due[$1].at }
            if let next, due[next].at <= min(end, control.nextWake) {
                let item = due.remove(at: next)
                now = item.at
                step(item.event)
            } else if control.nextWake <= end {
                now = max(now + .microseconds(1), control.nextWake)
                step(.tick)
            } else {
                break
            }
        }
        now = end
    }

    private mutating func step(_ event: NodeosControl.Event) {
        for action in control.step(event, at: now) {
            switch action {
            case .call(let id, let request):
                if request != .info { asked.append(request) }
                guard request == .info || !mainThreadHangs else {
                    due.append((now + request.timeout, .failed(id, .late("no answer in time"))))
                    continue
                }
                let time = BlockTimestamp(slot: chain[chain.count - 1].number)
                due.append((now + .milliseconds(1), .answered(id, answer(request), wallClock: time.unixMilliseconds)))
            case .load(let height): due.append((now + .milliseconds(1), .loaded(height, log[height])))
            case .confirmed, .propose, .statusChanged: break
            case .trialResumed, .trialEnded, .foundPaused: break
            }
        }
    }

    private mutating func answer(_ request: NodeosRequest) -> NodeosAnswer {
        switch request {
        case .info:
            let head = chain[chain.count - 1].id
            return .info(
                NodeosInfo(
                    chainID: .zero, head: head, headTime: BlockTimestamp(slot: head.blockNumber),
                    headProducer: ofOthers.contains(head) ? Name(rawValue: 1) : name, irreversible: chain[0].id))
        case .isPaused: return .isPaused(isPaused)
        case .blockID(let number):
            return .blockID(chain.dropFirst(hasBlockLog ? 0 : 1).first { $0.number == number }?.id)
        case .header, .headerAt: preconditionFailure("the control of nodeos asks for no headers")
        case .rawBlock(let id): return .rawBlock(FeedBlock(id: id, previous: known[id]?.previous ?? .zero))
        case .pause: isPaused = true
        case .resume: isPaused = false
        case .push(let block): take(block)
        }
        return .done
    }
}

/// A block of this height on top of another; `branch` tells those of one height apart.
private func block(_ number: UInt32, _ branch: UInt8, on previous: FeedBlock? = nil) -> FeedBlock {
    let digest = Checksum256(Array(repeating: branch, count: 32)) ?? .zero
    return FeedBlock(id: BlockID(number: number, digest: digest), previous: previous?.id ?? .zero)
}

@Suite struct NodeosOfManyTests {
    private func producing() throws -> NodeosOfMany {
        let head = block(7, 1)
        var nodeos = try NodeosOfMany(chain: [head])
        nodeos.commit([head])
        nodeos.run(for: .seconds(10))
        #expect(nodeos.isHealthy && !nodeos.isPaused && nodeos.control.status.isReadyToProduce)
        return nodeos
    }

    /// Its HTTP threads answer `get_info` all the while, and others make the chain's blocks.
    @Test func aHungMainThreadIsNoticedAlthoughGetInfoAnswers() throws {
        var nodeos = try producing()
        nodeos.mainThreadHangs = true
        nodeos.run(for: .seconds(6))
        #expect(!nodeos.isHealthy, "\(nodeos.control.status)")
        #expect(nodeos.control.status.problem?.contains("its main thread does not answer") == true)
        nodeos.mainThreadHangs = false
        nodeos.run(for: .seconds(6))
        #expect(nodeos.isHealthy && nodeos.control.status.problem == nil, "\(nodeos.control.status)")
    }

    @Test func aMainThreadThatMakesBlocksInsteadOfAnsweringIsHealthy() throws {
        var nodeos = try producing()
        nodeos.mainThreadHangs = true
        for _ in 0..<12 {
            nodeos.sign()
            nodeos.run(for: .milliseconds(400))
            #expect(nodeos.isHealthy && nodeos.control.status.problem == nil, "\(nodeos.control.status)")
        }
        nodeos.run(for: .seconds(6))
        #expect(!nodeos.isHealthy)
    }

    /// Spring stops producing by itself when no votes come: it may be cut off from the chain.
    @Test func aPauseForWantOfVotesIsNotOverruled() throws {
        var nodeos = try producing()
        nodeos.isPaused = true
        nodeos.orders.lacksVotes = true
        let before = nodeos.asked.count
        nodeos.run(for: .seconds(20))
        #expect(!nodeos.asked[before...].contains(.resume))
        #expect(nodeos.control.status.isWithoutVotes && !nodeos.control.status.isReadyToProduce)
        nodeos.orders.lacksVotes = false
        nodeos.run(for: .seconds(10))
        #expect(nodeos.asked.last { $0 == .resume } != nil && !nodeos.isPaused)
        #expect(!nodeos.control.status.isWithoutVotes && nodeos.control.status.isReadyToProduce)
    }

    /// Spring would stop after 6 s, perhaps in the middle of a turn.
    @Test func whileOnlyTheOwnFinalizerIsSilentNodeosIsKeptFromPausing() throws {
        var nodeos = try producing()
        let before = nodeos.asked.count
        nodeos.run(for: .seconds(10))
        #expect(!nodeos.asked[before...].contains(.resume))
        nodeos.orders.lacksOnlyOwnVotes = true
        for _ in 0..<3 {
            let before = nodeos.asked.count
            nodeos.run(for: .seconds(4))
            #expect(nodeos.asked[before...].contains(.resume) && nodeos.control.status.isReadyToProduce)
        }
    }

    /// It has no block log, was started from a snapshot, or is on the fork that dropped that block.
    @Test(arguments: [UInt32(7), 8, 5000]) func aNodeosWithoutTheGroupsLastBlockProduces(height: UInt32) throws {
        let head = block(height, 2)
        var nodeos = try NodeosOfMany(chain: [head])
        nodeos.ofOthers = [head.id]
        nodeos.hasBlockLog = false
        nodeos.commit([block(7, 1)])
        nodeos.run(for: .seconds(5))
        #expect(nodeos.isHealthy && nodeos.control.status.isReadyToProduce, "\(nodeos.control.status)")
        #expect(nodeos.given.isEmpty)
    }

    @Test func anOrphanedBlockIsReplacedWithoutABlockLog() throws {
        let base = block(48, 1)
        var nodeos = try NodeosOfMany(chain: [base, block(49, 9, on: base)])
        nodeos.hasBlockLog = false
        let first = block(49, 1, on: base)
        nodeos.commit([first, block(50, 1, on: first)])
        nodeos.run(for: .seconds(5))
        #expect(nodeos.chain.last == nodeos.log[50] && nodeos.control.status.isReadyToProduce)
    }

    /// The previous producer's last block reached this nodeos, but the leader's had begun its turn without it.
    @Test func theGroupsBranchIsGivenFromItsFirstBlock() throws {
        let base = block(48, 1)
        let (late, first) = (block(49, 2, on: base), block(49, 1, on: base))
        var nodeos = try NodeosOfMany(chain: [base, late])
        nodeos.ofOthers = [base.id, late.id]
        let second = block(50, 1, on: first)
        nodeos.commit([first, second])
        nodeos.run(for: .seconds(5))
        #expect(nodeos.given == [first, second] && nodeos.chain.last == second)
    }

    /// Somebody paused it by hand, or it was restarted: votes do come.
    @Test func anyOtherPauseIsEnded() throws {
        var nodeos = try producing()
        nodeos.isPaused = true
        nodeos.run(for: .seconds(10))
        #expect(!nodeos.isPaused && nodeos.control.status.isReadyToProduce)
    }

    /// It was killed with a signed block that the group never committed. The group's block of that height comes first, since nodeos
    /// takes none that it cannot link.
    @Test func theGroupsBlocksAreGivenBesideAnOrphanedOne() throws {
        let (base, common) = (block(48, 1), block(49, 1, on: block(48, 1)))
        var nodeos = try NodeosOfMany(chain: [base, common, block(50, 9, on: common)])
        let first = block(50, 1, on: common)
        let second = block(51, 1, on: first)
        nodeos.commit([common, first, second])
        nodeos.run(for: .seconds(5))
        #expect(nodeos.given == [first, second])
        #expect(nodeos.chain.last == second && nodeos.control.status.isReadyToProduce, "\(nodeos.control.status)")
    }

    /// Another producer made the next one, which comes by p2p.
    @Test func anotherProducersBlockMovesNodeosOffAnOrphanedOne() throws {
        let (base, common) = (block(48, 1), block(49, 1, on: block(48, 1)))
        var nodeos = try NodeosOfMany(chain: [base, common, block(50, 9, on: common)])
        let first = block(50, 1, on: common)
        let others = block(51, 1, on: first)
        let last = block(52, 1, on: others)
        nodeos.commit([common, first, last])
        nodeos.run(for: .seconds(5))
        nodeos.take(others)
        nodeos.run(for: .seconds(5))
        #expect(nodeos.chain.last == last && nodeos.control.status.isReadyToProduce, "\(nodeos.control.status)")
    }
}
