// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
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
    }

    public enum Action {
        case pass(IrreversibleBlocks.Step)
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

    public init() {}

    public mutating func step(_ event: Event, at now: Instant) -> [Action] {
        var actions: [Action] = []
        switch event {
        case .nodeos(let chain): actions = follow(chain).map(Action.pass)
        case .committed(let block): actions = blocks.add(block).map(Action.pass)
        case .offered(let copy, let id, let size): shelf.put(copy, id: id, size: size)
        case .checked(let id, let block?): actions = finish(id, with: .block(block), at: now)
        case .checked(let id, nil): actions = [.fetch(id)]
        case .fetched(let id, let reading):
            let isVouchedFor = if case .reading = activity { true } else { false }
            actions = finish(id, with: isVouchedFor ? reading : .later, at: now)
        case .reset: blocks = IrreversibleBlocks()
        }
        if case .pausing(let end) = activity, now >= end { activity = .idle }
        guard case .idle = activity, let id = blocks.wanted else { return actions }
        activity = .reading(since: now)
        return actions + [shelf.take(id).map { .check($0, id) } ?? .fetch(id)]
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
        case .block(let block): return blocks.add(block).map(Action.pass)
        case .later: return []
        case .failed(let why) where !isGivenUp:
            return [.cannotRead(id, why: why)] + blocks.failed(id).map(Action.pass)
        case .failed(let why), .unavailable(let why):
            return [.cannotRead(id, why: why)] + blocks.skip(id).map(Action.pass)
        }
    }
}

extension ChainReader.Action: Equatable where Copy: Equatable {}
