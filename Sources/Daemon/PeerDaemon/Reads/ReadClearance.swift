// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import Guard
import NIOConcurrencyHelpers
import NIOCore
import Raft
import ReplicatedState
import Vocabulary

/// Lets the API's loop read from the local nodeos without asking the node's loop each time. To the guard, all reads of one permit are
/// one long `ChainRead`.
struct ReadPermit: Sendable {
    /// See `NodeosGuard.isCurrent`.
    let isCurrent: Bool
    /// It holds while `ReadEpoch.revocations` is still this.
    let revocations: UInt64
}

/// What the node's loop has done since a permit was given. It changes before anybody else can learn of the cause.
struct ReadEpoch: Hashable, Sendable {
    /// Counts the applied blocks and changes of the region. A read that comes after one needs a new permit.
    var changes: UInt64 = 0
    var revocations: UInt64 = 0
    /// The highest block of another region with which this peer has answered a transaction, or a peer that passes its reads to this one.
    private(set) var relayedHeight: UInt32 = 0

    mutating func noteRelayed(_ height: UInt32) { relayedHeight = max(relayedHeight, height) }
}

/// Asks nodeos for its head and the guard for its judgement, and revokes the permits when that changes. Runs on the node's event loop.
final class ReadClearance {
    /// How long reads wait for a nodeos that is not current, or is in a production test. An election or a full block takes less.
    private static let patience: Duration = .seconds(1)
    /// The pause between two looks doubles, because a block is usually applied within the first one.
    private static let firstPause: Duration = .milliseconds(2)
    private static let longestPause: Duration = .milliseconds(50)
    /// A read may wait for its place, and then for nodeos.
    private static let longestUse: Duration = Duration(ChainReads.longestWait + ChainReads.timeout)

    private struct Grant {
        let read: ChainRead
        let head: BlockID
        /// No read of it is open afterwards.
        let end: Instant
    }

    /// The owner of this object.
    private unowned let attachment: NodeosAttachment
    /// The latest of each scope.
    private var grants: [ChainRead.Scope: Grant] = [:]
    private var unready: HeldSince = HeldSince()

    init(_ attachment: NodeosAttachment) { self.attachment = attachment }

    private var loop: any EventLoop { attachment.group.eventLoop }
    private var epoch: NIOLockedValueBox<ReadEpoch> { attachment.group.workers.readEpoch }

    /// Call this after each step of the guard, before its actions are carried out.
    func review() {
        guard grants.values.contains(where: { Clock.now() > $0.end || !holds($0, attachment.facts) }) else { return }
        grants = [:]
        epoch.withLockedValue { $0.revocations += 1 }
    }

    private func holds(_ grant: Grant, _ facts: NodeosGuard.Facts) -> Bool {
        attachment.nodeosGuard.mayAnswer(grant.read, facts)
            && !attachment.nodeosGuard.mayGetOrphanedBlocks(above: grant.head, facts)
    }

    /// Fails with `ReadElsewhere`.
    func permit(for scope: ChainRead.Scope) -> EventLoopFuture<ReadPermit> {
        let committed: UInt32 = attachment.group.replica.state.head?.block.number ?? 0
        let relayed: UInt32 = epoch.withLockedValue(\.relayedHeight)
        return look(
            scope, after: (committed, relayed), pause: RetryPause(first: Self.firstPause, longest: Self.longestPause))
    }

    private func look(_ scope: ChainRead.Scope, after heights: (committed: UInt32, relayed: UInt32), pause: RetryPause)
        -> EventLoopFuture<ReadPermit>
    {
        func lookAgain() -> EventLoopFuture<ReadPermit>? {
            // The leader's nodeos must not be asked so often, and `ReadFallback` repeats its reads.
            guard scope == .state else { return nil }
            unready.observe(true, at: Clock.now())
            guard !unready.hasHeld(for: Self.patience, at: Clock.now()) else { return nil }
            var next: RetryPause = pause
            next.extend()
            return loop.assumeIsolated().flatScheduleTask(deadline: .now() + TimeAmount(pause.length)) { [self, next] in
                look(scope, after: heights, pause: next)
            }.futureResult
        }
        guard let read: ChainRead = attachment.nodeosGuard.beginChainRead(of: scope, attachment.facts) else {
            // There may be no other follower.
            if attachment.nodeosGuard.isTestingProduction, let later = lookAgain() { return later }
            return loop.makeFailedFuture(attachment.status.isReachable ? ReadElsewhere.mayProduce : .unreachable)
        }
        return head().assumeIsolated().flatMap { [self] info, producer in
            let facts: NodeosGuard.Facts = attachment.facts
            let new: Grant = Grant(read: read, head: info.head, end: facts.now + Self.longestUse)
            // The leader's gate may bring nodeos a block before this peer has heard of its commit.
            guard holds(new, facts), attachment.nodeosGuard.mayShowChain(of: info, unappliedProducer: producer, facts)
            else { return lookAgain() ?? loop.makeFailedFuture(ReadElsewhere.notShown) }
            let isCurrent: Bool = attachment.nodeosGuard.isCurrent(
                info, committed: heights.committed, relayed: heights.relayed, facts)
            if !isCurrent, let later = lookAgain() { return later }
            if isCurrent, scope == .state { unready.reset() }
            review()
            grants[scope] = new
            return loop.makeSucceededFuture(
                ReadPermit(isCurrent: isCurrent, revocations: epoch.withLockedValue { $0.revocations }))
        }.nonisolated()
    }

    /// nodeos's present head, and the producer of the last block that it has yet to apply.
    private func head() -> EventLoopFuture<(NodeosInfo, Name?)> {
        attachment.client.call(.info).assumeIsolated().flatMap { [self] answer in
            guard case .info(let info) = answer else { return loop.makeFailedFuture(ReadElsewhere.notShown) }
            guard let block: BlockID = info.unapplied else { return loop.makeSucceededFuture((info, nil)) }
            return attachment.client.call(.header(block)).map {
                if case .header(let header) = $0 { (info, header?.producer) } else { (info, nil) }
            }
        }.flatMapErrorThrowing { throw ReadElsewhere($0) }.nonisolated()
    }
}
