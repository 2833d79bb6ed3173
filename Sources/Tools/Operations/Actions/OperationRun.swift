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
    func attempt(at view: ClusterView, naming peer: PeerName?, in chosenRegion: String?) throws -> Attempt {
        request.region = try view.regionName(of: peer, given: chosenRegion ?? request.region)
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

    func result(_ kind: OutcomeKind, cause: FailureCause? = nil, _ message: String, _ facts: Tree = [:])
        -> CommandResult
    {
        var result: CommandResult = CommandResult(
            kind, cause: cause, [message, remark].compactMap(\.self).joined(separator: ". "), region: region?.name)
        (result.operation, result.activeRegion, result.facts) = (request.metadata.operation, activeRegion, facts)
        return result
    }

    func result(_ error: CommandError) -> CommandResult { result(error.kind, cause: error.cause, "\(error)") }
    func done(_ message: String, _ facts: Tree = [:]) -> CommandResult { result(.done, message, facts) }

    func unchanged(_ state: String, _ facts: Tree = [:]) -> CommandResult {
        result(.unchanged, OutcomeKind.unchanged.withoutEffect(state), facts)
    }

    /// The end after ^C. A request that was sent may still take effect.
    var interruption: CommandError {
        mayBeApplied
            ? CommandError(.unknown, cause: .interrupted, "stopped waiting; \(unknownOutcomeText)")
            : .refused(.interrupted, "stopped waiting", as: .interrupted)
    }

    private var unknownOutcomeText: String {
        "whether it was done is unknown; prodha history shows operation \(request.metadata.operation ?? "") if it was"
    }

    /// The end of a command that makes no further attempt.
    func lastObstacle(in view: ClusterView) -> CommandError {
        if mayBeApplied { return CommandError(.unknown, cause: .outcomeUnknown, unknownOutcomeText) }
        if view.isDenied { return .tokenRefused(view.synopsis) }
        if region == nil || region?.verdict == .unreachable {
            return .refused(.noAnswer, view.synopsis, as: .unreachable)
        }
        return obstacle ?? .refused(.noLeader, view.synopsis)
    }
}

extension CommandError {
    static func tokenRefused(_ reason: String) -> Self {
        .refused(.unauthorized, "\(reason); \(CredentialChoice.hint)", as: .denied)
    }
}
