// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit

/// What one command keeps from one attempt to the next.
final class OperationRun {
    let runner: OperationRunner
    private(set) var request: OperationRequest
    var deadline: ContinuousClock.Instant
    /// How often the command has waited for the end of the producer's turn.
    var turnWaits: Int = 0
    /// How often a peer that is to be removed has handed over.
    var handOvers: Int = 0
    /// A reply was lost, or reported an unknown outcome.
    var mayBeApplied: Bool = false
    /// Why the last attempt failed.
    var obstacle: CommandError?
    /// The region as it was last seen.
    var region: RegionView?
    /// The region's state when the request was first sent.
    var before: RegionView?
    /// The warning that a different region is the active one.
    var remark: String?
    /// The active region when the request was first sent, or the current one before that.
    private var activeRegion: String?

    init(_ request: OperationRequest, by runner: OperationRunner) {
        (self.request, self.runner) = (request, runner)
        deadline = .now + .milliseconds(runner.timeoutMS)
    }

    /// The time that a wait or a question has taken does not count.
    func restartTimeout() { deadline = .now + .milliseconds(runner.timeoutMS) }

    func noteConfirmation() {
        request.isConfirmed = true
        restartTimeout()
    }

    /// Selects the region of the next attempt.
    func attempt(at view: ClusterView, naming peer: PeerName?) throws -> Attempt {
        request.region = try view.regionName(of: peer, given: request.region)
        guard let region = view.region(named: request.region) else {
            let error: CommandError = view.unknown(request.region ?? "")
            if view.verdict == .unreachable, error.kind == .unreachable { throw Attempt.Retry() }
            throw error
        }
        self.region = region
        if before == nil {
            activeRegion = view.activeRegion(seenFrom: region)
            remark = view.remark(onActingOn: region, peer: peer)
        }
        return Attempt(run: self, view: view, region: region)
    }

    // MARK: - Results

    func result(_ kind: OutcomeKind, reason: String? = nil, _ message: String, _ facts: Tree = [:]) -> CommandResult {
        CommandResult(
            kind: kind, reason: reason, message: [message, remark].compactMap(\.self).joined(separator: ". "),
            operation: request.metadata.operation ?? "", region: region?.name, activeRegion: activeRegion, facts: facts)
    }

    func result(_ error: CommandError) -> CommandResult { result(error.kind, reason: error.name, "\(error)") }
    func done(_ message: String, _ facts: Tree = [:]) -> CommandResult { result(.done, message, facts) }

    func unchanged(_ state: String, _ facts: Tree = [:]) -> CommandResult {
        result(.unchanged, OutcomeKind.unchanged.withoutEffect(state), facts)
    }

    /// The end after ^C. A request that was sent may still take effect.
    var interruption: CommandError {
        mayBeApplied
            ? CommandError(.unknown, name: "interrupted", "stopped waiting; \(unknownOutcomeText)")
            : .refused("stopped waiting", as: .interrupted)
    }

    private var unknownOutcomeText: String {
        "whether it was done is unknown; prodha history shows operation \(request.metadata.operation ?? "") if it was"
    }

    /// The end of a command that makes no further attempt.
    func lastObstacle(in view: ClusterView) -> CommandError {
        if mayBeApplied { return CommandError(.unknown, name: "outcome_unknown", unknownOutcomeText) }
        if view.isDenied { return .tokenRefused(view.synopsis) }
        if region == nil || region?.verdict == .unreachable { return .refused(view.synopsis, as: .unreachable) }
        return obstacle ?? .refused(view.synopsis, name: "no_leader")
    }
}

extension CommandError {
    static func tokenRefused(_ reason: String) -> Self {
        .refused("\(reason); \(CredentialChoice.hint)", name: "unauthorized", as: .denied)
    }
}
