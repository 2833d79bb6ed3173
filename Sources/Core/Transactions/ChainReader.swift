// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import DequeModule
import Raft

/// What nodeos answered when it was asked for a block.
public enum BlockReading: Hashable, Sendable {
    case block(CommittedBlock)
    /// nodeos is busy, or did not answer.
    case later
    /// An error that may pass.
    case failed(String)
    /// Asking again would not help.
    case unavailable(String)
}

/// What the guard knows of the local nodeos's chain.
public struct NodeosChain: Hashable, Sendable {
    /// A nodeos whose head is older, in milliseconds, is catching up. Reading its blocks would only slow it down.
    private static let oldestHead: Int64 = 600_000

    /// Nil unless its blocks are worth reading.
    fileprivate var tips: Tips?

    fileprivate struct Tips: Hashable {
        var head: BlockID
        var irreversible: BlockID
    }

    /// - Parameters:
    ///   - isTrusted: nodeos answers, and has the chain that the group continues.
    ///   - wallClock: in milliseconds since 1970.
    public init(isTrusted: Bool, head: BlockID?, headTime: BlockTimestamp?, irreversible: BlockID?, wallClock: Int64) {
        guard isTrusted, let head, let headTime, let irreversible,
            wallClock - headTime.unixMilliseconds < Self.oldestHead
        else { return }
        tips = Tips(head: head, irreversible: irreversible)
    }
}

/// Gets the blocks that `IrreversibleBlocks` wants, one at a time. Only nodeos names their ids; the bytes come from a `Copy`
/// that has passed the p2p gate if the id proves them, and otherwise from nodeos. A value without clock or I/O.
public struct ChainReader<Copy> {
    public enum Event {
        /// After anything that may have changed it, and at least once a second.
        case nodeos(NodeosChain)
        /// A block of the group, so that the producing nodeos need not be asked for it.
        case committed(CommittedBlock)
        /// A block from outside, which nobody has verified.
        case offered(Copy, id: BlockID, size: Int)
        /// The result of `check`; nil if the id does not prove the copy.
        case checked(BlockID, CommittedBlock?)
        case fetched(BlockID, BlockReading)
        /// The known blocks may not be part of the chain.
        case reset
        /// The answer to `pause`.
        case resumed
    }

    public enum Action {
        case pass(IrreversibleBlocks.Step)
        /// More steps are ready. Answer with `resumed` after other work: finality can jump by thousands of blocks, and each
        /// costs the tracker a visit of every waiting transaction.
        case pause
        case check(Copy, BlockID)
        case fetch(BlockID)
        case cannotRead(BlockID, why: String)
    }

    private enum Activity {
        case idle
        case reading(since: Instant)
        /// nodeos was lost while a block was being read, so the answer may come from a process that has not applied it.
        case readingInVain(since: Instant)
        case pausing(until: Instant)
    }

    /// nodeos goes on writing a block after its caller has given up, and a second call would take its other HTTP thread.
    /// Long WebAuthn signatures, which any account can send, take it tenths of a second each.
    public static var fetchTimeout: Duration { .seconds(120) }
    /// A call that takes so long may have cost nodeos as much.
    private static var slowCall: Duration { .seconds(1) }
    /// The pause after a call that brought no block.
    private static var retryPause: Duration { .milliseconds(250) }

    private var blocks = IrreversibleBlocks()
    private var shelf = BlockShelf<Copy>()
    private var activity = Activity.idle
    /// Nothing is read while these wait, so `IrreversibleBlocks.Bounds` bounds them, too.
    private var ready: Deque<IrreversibleBlocks.Step> = []
    private var isPaused = false

    /// The last irreversible block that has been read. It may not have been passed on yet.
    public var lastRead: BlockID? { blocks.last }

    public init() {}

    public mutating func step(_ event: Event, at now: Instant) -> [Action] {
        var actions: [Action] = []
        switch event {
        case .nodeos(let chain): ready += follow(chain)
        case .committed(let block): ready += blocks.add(block)
        case .offered(let copy, let id, let size): shelf.put(copy, id: id, size: size)
        case .checked(let id, let block?): actions = finish(id, with: .block(block), at: now)
        case .checked(let id, nil): actions = [.fetch(id)]
        case .fetched(let id, let reading):
            let isVouchedFor = if case .reading = activity { true } else { false }
            actions = finish(id, with: isVouchedFor ? reading : .later, at: now)
        case .reset: (blocks, ready) = (IrreversibleBlocks(), [])
        case .resumed: isPaused = false
        }
        actions += passOneBlock()
        if case .pausing(let end) = activity, now >= end { activity = .idle }
        guard ready.isEmpty, case .idle = activity, let id = blocks.wanted else { return actions }
        activity = .reading(since: now)
        return actions + [shelf.take(id).map { .check($0, id) } ?? .fetch(id)]
    }

    private mutating func passOneBlock() -> [Action] {
        guard !isPaused else { return [] }
        var actions: [Action] = []
        while let step = ready.popFirst() {
            actions.append(.pass(step))
            if case .block = step { break }
        }
        isPaused = !ready.isEmpty
        return isPaused ? actions + [.pause] : actions
    }

    private mutating func follow(_ chain: NodeosChain) -> [IrreversibleBlocks.Step] {
        if let tips = chain.tips { return blocks.nodeosReported(head: tips.head, irreversible: tips.irreversible) }
        if case .reading(let since) = activity { activity = .readingInVain(since: since) }
        blocks.nodeosLost()
        return []
    }

    private mutating func finish(_ id: BlockID, with reading: BlockReading, at now: Instant) -> [Action] {
        let wasSlow =
            switch activity {
            case .reading(let since), .readingInVain(let since): now - since >= Self.slowCall
            case .idle, .pausing: false
            }
        let isGivenUp = wasSlow && !blocks.allowsCall(afterSlowOneFor: id)
        let reading = isGivenUp && reading == .later ? .unavailable("nodeos takes too long to write it") : reading
        switch reading {
        case .block, .unavailable: activity = .idle
        case .later, .failed: activity = .pausing(until: now + Self.retryPause)
        }
        switch reading {
        case .block(let block): ready += blocks.add(block)
        case .later: break
        case .failed(let why) where !isGivenUp:
            ready += blocks.failed(id)
            return [.cannotRead(id, why: why)]
        case .failed(let why), .unavailable(let why):
            ready += blocks.skip(id)
            return [.cannotRead(id, why: why)]
        }
        return []
    }
}

extension ChainReader.Action: Equatable where Copy: Equatable {}
