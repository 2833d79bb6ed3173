// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Gate
import Guard
import NIOCore
import Raft
import ReplicatedState

/// Activates a region beside nodeos: waits while the guard searches for the base, and then proposes the change.
final class ActivationWaiters {
    private let attachment: NodeosAttachment
    private let regions: RegionService
    private var waiting: [Activation.ID: EventLoopPromise<ChangeAnswer>] = [:]

    init(_ attachment: NodeosAttachment, regions: RegionService) {
        self.attachment = attachment
        self.regions = regions
    }

    /// The region is to become active, but its first block is not known yet.
    var isActivating: Bool { !waiting.isEmpty }

    /// See `Activation` for the parameters.
    func begin(
        with change: RegionChange, isForced: Bool, word: OperatorWord = .none,
        within limit: Duration? = Activation.usualLimit
    ) -> EventLoopFuture<ChangeAnswer> {
        let loop = attachment.group.eventLoop
        guard !attachment.nodeosGuard.hasStopped else { return loop.makeSucceededFuture(.refused(.notLeader)) }
        let activation = Activation(
            change, isForced: isForced, word: word, deadline: limit.map { Clock.now() + $0 })
        let promise = waiting[activation.id] ?? loop.makePromise()
        waiting[activation.id] = promise
        attachment.handle(.request(.activate(activation)))
        return promise.futureResult
    }

    func pass(_ request: NodeosGuard.Request) { attachment.handle(.request(request)) }

    func withdrawActivationByFiles() { attachment.handle(.request(.withdrawActivationByFiles)) }

    func ended(_ id: Activation.ID, _ outcome: Activation.Outcome) {
        guard let promise = waiting.removeValue(forKey: id) else { return }
        switch outcome {
        case .found(let change): promise.completeWith(regions.change(change))
        case .refused(let refusal): promise.succeed(.refused(refusal))
        }
    }
}
