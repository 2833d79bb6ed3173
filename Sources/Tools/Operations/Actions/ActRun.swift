// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit

/// The state of an act across its attempts.
public struct ActRun {
    private static let stoppedProducer =
        "The old producer has ended, and makes no blocks any more. Unless prodha status shows an active region, run "
        + "prodha activate --old-producer-stopped, or start that nodeos with its former configuration"

    let metadata: RequestMetadata
    var deadline: ContinuousClock.Instant
    var isConfirmed: Bool
    let isNow: Bool
    /// How often the end of the producer's turn was waited for.
    var waits: Int
    /// How often a peer that is to be removed has handed over.
    var handOvers = 0
    /// When the nodeos that is taken over has ended.
    var producerEndedAt: ContinuousClock.Instant?
    /// From then on, only this command can start production.
    var hangUp: IgnoredHangUp?
    var hasProducerEnded: Bool { producerEndedAt != nil }
    /// What the take-over has said about its wait since, without the heights and times.
    var toldObstacles: Set<String> = []
    /// A reply was lost, or reported an unknown outcome.
    var mayBeApplied = false
    /// Why the last attempt failed.
    var obstacle: (name: String, text: String)?
    var region: RegionView?
    /// The active region when the act was first sent, or the current one before that.
    var activeRegion: String?
    /// The warning that a different region is the active one.
    var remark: String?
    /// The region's state when the act was first sent.
    var before: RegionView?

    func outcome(
        _ kind: OutcomeKind, reason: String? = nil, _ message: String, _ facts: Tree = [:]
    ) -> ActOutcome {
        let remarks = [remark, hasProducerEnded && kind.exitCode != 0 ? Self.stoppedProducer : nil].compactMap(\.self)
        return ActOutcome(
            kind: kind, reason: reason, message: ([message] + remarks).joined(separator: ". "),
            operation: metadata.operation ?? "",
            region: region?.name, activeRegion: activeRegion, facts: facts)
    }

    /// The outcome after ^C. A request that was sent may still take effect.
    func stopped() -> ActOutcome {
        mayBeApplied
            ? outcome(.unknown, reason: "interrupted", "stopped waiting; \(unknownOutcomeText)")
            : outcome(.interrupted, reason: "interrupted", "stopped waiting; nothing was done")
    }

    private var unknownOutcomeText: String {
        "whether it was done is unknown; prodha history shows operation \(metadata.operation ?? "") if it was"
    }

    func giveUp(_ view: ClusterView) -> ActOutcome {
        if mayBeApplied { return outcome(.unknown, reason: "outcome_unknown", unknownOutcomeText) }
        if view.isDenied {
            return outcome(
                .denied, reason: "unauthorized",
                "nothing was done: \(view.synopsis); \(CredentialChoice.hint)")
        }
        if region == nil || region?.verdict == .unreachable {
            return outcome(.unreachable, reason: "unreachable", "nothing was done: \(view.synopsis)")
        }
        return outcome(
            .refused, reason: obstacle?.name ?? "no_leader", "nothing was done: \(obstacle?.text ?? view.synopsis)"
        )
    }
}

extension RequestMetadata {
    /// Derives the operation id for a further request of the same command.
    func with(suffix: String) -> RequestMetadata {
        var result = self
        result.operation = operation.map { "\($0)-\(suffix)" }
        return result
    }
}
