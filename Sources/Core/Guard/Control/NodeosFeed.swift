// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

/// The state of the block delivery. It starts at the first height at which nodeos's chain differs from the group's, and
/// sends one block after the other.
struct Feed: Sendable {
    enum Step: Hashable {
        /// nodeos's head is above the group's. Does nodeos have the group's head?
        case compare
        /// Does nodeos have the block before the group's block of this height?
        case locate(UInt32)
        case push(UInt32)
        /// Only with several producers: does nodeos have the block before the group's block of this height? Spring
        /// closes a session over which it receives a block that does not link to its chain.
        case link(UInt32)
        /// nodeos lacks the parent of the group's block above this height. Did the group make that parent, too?
        case descend(UInt32, parent: BlockID)
        /// Did nodeos accept this block? Asked again until `NodeosTiming.verifyTime` after `since`.
        case verify(FeedBlock, since: Instant, next: Instant, wait: RetryPause)
        /// The block competes with nodeos's own, and its child does not exist yet. nodeos may have accepted it
        /// nevertheless.
        case verifyFork(FeedBlock)
        /// The group's block of this height was sent and competes with nodeos's own. nodeos switches to it when its
        /// child arrives.
        case waitForChild(of: UInt32)
        /// Nothing can be done now.
        case idle(until: Instant)
    }

    var step: Step
    /// nodeos has the block before the group's block of this height.
    var linked: UInt32?
    /// The block that was sent last. It may compete with nodeos's own.
    var lastSent: BlockID?
    /// The height of nodeos's own head when the delivery started.
    let ownHead: UInt32
}

extension NodeosControl {
    /// Waiting times when nothing can be done, unless a head changes before. The longer one is for a chain that left
    /// the group's below its last irreversible block, which cannot be repaired by sending blocks.
    private static let retryDelay = Duration.seconds(1)
    private static let longRetryDelay = Duration.seconds(10)
    /// With several producers, a nodeos that lacks more blocks than this first gets them from its p2p peers.
    private static let farBehind: UInt32 = 250

    /// The next call or read, while nodeos is known to be paused.
    mutating func nextFeedCall(_ now: Instant) -> PendingCall? {
        guard let committed = orders.committed, let head, !isInStep,
            !orders.isStandby || head.blockNumber < committed.blockNumber
        else {
            feed = nil
            isForked = false
            feedProblem = nil
            return nil
        }
        if case .idle(let until) = feed?.step {
            guard isDue(until, now) else { return nil }
            feed = nil
        }
        if feed == nil {
            let step: Feed.Step
            if case .only = producers {
                // The blocks between come over p2p. The log lacks the heights of other producers.
                let isFar =
                    head.blockNumber < committed.blockNumber
                    && committed.blockNumber - head.blockNumber > Self.farBehind
                // nodeos's own head may have been orphaned. Then the group's block of that height comes first.
                let first = headIsOurs ? head.blockNumber : head.blockNumber + 1
                step = isFar ? .idle(until: now + Self.retryDelay) : .push(min(first, committed.blockNumber))
            } else if head.blockNumber > committed.blockNumber {
                step = .compare
            } else {
                isForked = isForked || head.blockNumber == committed.blockNumber
                step = .locate(min(head.blockNumber + 1, committed.blockNumber))
            }
            feed = Feed(step: step, ownHead: head.blockNumber)
        }
        while let step = feed?.step {
            switch step {
            case .compare: return .call(.blockID(committed.blockNumber))
            case .locate(let height):
                guard let block = loaded, block.number == height else { return .load(height) }
                // A nodeos without a block log cannot show its irreversible block.
                let hasParent = [head, info?.irreversible].contains(block.previous)
                guard hasParent || height - 1 == head.blockNumber else { return .call(.blockID(height - 1)) }
                located(height, hasParent, now)
            case .push(let height):
                guard height <= committed.blockNumber else {
                    feed = nil
                    return nil
                }
                guard let block = loaded, block.number == height else { return .load(height) }
                if producers != .all {
                    if block.id == head {
                        feed?.step = .push(height + 1)
                        continue
                    }
                    isForked = isForked || height <= head.blockNumber
                    if ![head, feed?.lastSent, info?.irreversible].contains(block.previous), feed?.linked != height {
                        feed?.step = .link(height)
                        continue
                    }
                }
                return .call(.push(block))
            case .link(let height): return .call(.blockID(height - 1))
            case .descend(let height, _): return .load(height)
            case .verify(let block, _, let next, _):
                return isDue(next, now) ? .call(.blockID(block.number)) : nil
            case .verifyFork(let block): return .call(.blockID(block.number))
            case .waitForChild(let height):
                guard height < committed.blockNumber else { return nil }
                feed?.step = .push(height + 1)
            case .idle: return nil
            }
        }
        return nil
    }

    /// The group's head has changed, so earlier findings may be out of date.
    mutating func committedChanged() {
        switch feed?.step {
        case .compare, .idle: feed = nil
        case .waitForChild(let height) where orders.committed.map({ $0.blockNumber <= height }) ?? true: feed = nil
        case .locate, .push, .link, .descend, .verify, .verifyFork, .waitForChild, nil: break
        }
    }

    /// nodeos's head has changed, but not because of the block that was sent.
    mutating func headChangedByItself() {
        guard let head, let feed else { return }
        switch feed.step {
        case .push(let height) where head.blockNumber >= height && !isForked: self.feed = nil
        case .compare, .locate, .link, .descend, .idle, .waitForChild: self.feed = nil
        case .push, .verify, .verifyFork: break
        }
    }

    mutating func loadEnded(_ height: UInt32, _ block: FeedBlock?, _ now: Instant) {
        switch feed?.step {
        case .push(height) where block == nil && producers != .all: feed?.step = .push(height + 1)
        case .descend(height, let parent):
            guard block?.id == parent else { return waitForOtherProducers(before: height + 1, now) }
            loaded = block
            feed?.step = .push(height)
        case .locate(height), .push(height):
            guard let block, block.number == height else {
                loaded = nil
                feedProblem =
                    "block \(height) is not in the group's log any more; nodeos has to get it from its p2p peers"
                feed?.step = .idle(until: now + Self.retryDelay)
                return
            }
            loaded = block
        case .compare, .locate, .push, .link, .descend, .verify, .verifyFork, .waitForChild, .idle, nil: break
        }
    }

    mutating func pushed(_ block: FeedBlock, _ now: Instant) {
        guard let feed, case .push(block.number) = feed.step, let committed = orders.committed else { return }
        self.feed?.lastSent = block.id
        guard isForked && block.number <= feed.ownHead else {
            self.feed?.step = .verify(block, since: now, next: now, wait: NodeosTiming.firstVerifyWait)
            return
        }
        self.feed?.step = block.number < committed.blockNumber ? .push(block.number + 1) : .verifyFork(block)
    }

    /// nodeos reported its block at a height, in response to call `id`, sent at `sentAt`.
    mutating func blockIDReceived(_ number: UInt32, _ found: BlockID?, _ id: CallID, _ sentAt: Instant, _ now: Instant)
    {
        succeeded()
        switch feed?.step {
        case .compare:
            guard let committed = orders.committed, committed.blockNumber == number else { break }
            isForked = found != committed
            feed?.step = isForked ? .locate(number) : .idle(until: now + Self.retryDelay)
        case .locate(let height) where height == number + 1:
            guard let block = loaded, block.number == height else { break }
            guard let found else {
                feedProblem = "nodeos does not report its block \(number)"
                feed = nil
                return retryLater(now)
            }
            located(height, found == block.previous, now)
        case .link(let height) where height == number + 1:
            guard let block = loaded, block.number == height else { break }
            guard found == block.previous else {
                // Blocks below the irreversible one can neither be replaced nor, without a block log, be compared.
                guard number > info?.irreversible.blockNumber ?? 0 else {
                    return waitForOtherProducers(before: height, now)
                }
                feed?.step = .descend(number, parent: block.previous)
                return
            }
            feed?.linked = height
            feed?.step = .push(height)
        case .verify(let block, _, _, _) where block.number == number && found == block.id,
            .verifyFork(let block) where block.number == number && found == block.id:
            foundInChain(block.id, by: id, sentAt, now)
            feed?.step = .push(number + 1)
        case .verify(let block, let since, _, let wait) where block.number == number:
            if now - since < NodeosTiming.verifyTime {
                feed?.step = .verify(block, since: since, next: now + wait.length, wait: wait.extended)
            } else if producers != .all {
                waitForOtherProducers(before: number, now)
            } else {
                feedProblem = "nodeos does not take block \(number), \(block.id.hex), of the group; its log may say why"
                feed = nil
                // nodeos drops blocks while it produces.
                doubtPause()
                retryLater(now)
            }
        case .verifyFork(let block) where block.number == number: feed?.step = .waitForChild(of: number)
        case .locate, .push, .link, .descend, .verify, .verifyFork, .waitForChild, .idle, nil: break
        }
    }

    private mutating func waitForOtherProducers(before number: UInt32, _ now: Instant) {
        feedProblem = "nodeos does not take block \(number) yet; it may lack blocks of other producers before it"
        feed?.step = .idle(until: now + Self.retryDelay)
    }

    /// Starts the delivery at `height` if nodeos has the parent of that block, and otherwise searches further down.
    private mutating func located(_ height: UInt32, _ hasParent: Bool, _ now: Instant) {
        if hasParent {
            feed?.step = .push(height)
            return
        }
        isForked = true
        guard let info, height > 1, height - 1 > info.irreversible.blockNumber else {
            feedProblem = """
                nodeos's chain has left the group's at or below its last irreversible block, which it never undoes: \
                restore it with prodha reinit
                """
            feed?.step = .idle(until: now + Self.longRetryDelay)
            return
        }
        feed?.step = .locate(height - 1)
    }
}
