// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

/// What all commands that change a group take from the operator.
public struct OperationRequest: Sendable {
    /// Nil for the region of the configuration file, or of the named peer.
    public var region: String?
    public var metadata: RequestMetadata
    /// The command does not wait for the end of the producer's turn.
    public var isNow: Bool
    var isConfirmed: Bool = false

    public init(region: String? = nil, _ metadata: RequestMetadata, isNow: Bool = false) {
        (self.region, self.metadata, self.isNow) = (region, metadata, isNow)
    }

    /// A further step of the same command, which has its own operation id and needs no confirmation.
    func step(_ suffix: String, in region: String?) -> Self {
        var step: Self = self
        (step.region, step.isConfirmed) = (region, true)
        step.metadata.operation = metadata.operation.map { "\($0)-\(suffix)" }
        return step
    }
}

/// Carries out the commands that change a group. Each is a function in the folder `Commands`, and blocks the calling thread.
///
/// Each request has an operation id. The group carries it out at most once, and records it in the history. If a reply
/// is lost, the runner looks there before it retries.
public final class OperationRunner: Sendable {
    /// How long a command may take before its outcome is reported as unknown.
    public static let defaultTimeoutMS: Int64 = 12_000
    static let interval: Duration = .milliseconds(150)

    let client: ClusterClient
    let timeoutMS: Int64
    let progress: @Sendable (String) -> Void
    let ask: (@Sendable (String) -> String?)?
    /// The operator has given `--force`, so what the checks before a change find does not stop it.
    let skipsChecks: Bool

    /// - Parameter progress: receives a short description of each wait.
    /// - Parameter ask: asks the operator for confirmation. If nil, no command needs one.
    public init(
        _ client: ClusterClient, timeoutMS: Int64 = OperationRunner.defaultTimeoutMS,
        progress: @escaping @Sendable (String) -> Void = { _ in }, ask: (@Sendable (String) -> String?)? = nil,
        skipsChecks: Bool = false
    ) {
        self.skipsChecks = skipsChecks
        self.ask = ask
        self.client = client
        self.timeoutMS = timeoutMS
        self.progress = progress
    }

    /// The result of every command, if this user cannot read the operator's token.
    public func denial(of request: OperationRequest) -> CommandResult? {
        client.refusalOfChanges().map(OperationRun(request, by: self).result)
    }

    /// Runs a command that needs the leader. Each attempt gets a new view of the cluster, until one returns a result or
    /// throws a `CommandError`, or the time is over.
    /// - Parameters:
    ///   - peer: the one that the operator has named. Its name can select the region.
    ///   - chooseRegion: for a command that any region can take. Nil keeps the region of the last attempt.
    func perform(
        _ request: OperationRequest, naming peer: PeerName? = nil,
        chooseRegion: (ClusterView) -> String? = { _ in nil }, _ body: (Attempt) throws -> CommandResult
    ) -> CommandResult {
        let run: OperationRun = OperationRun(request, by: self)
        progress("asking the peers who leads")
        // A question to the operator or a turn moves the deadline, so the run keeps it.
        let poll: Poll = Poll(every: Self.interval, progress: progress)
        let outcome: Poll.Outcome<CommandResult> = poll.run { () -> Poll.Step<CommandResult> in
            let view: ClusterView = client.clusterView()
            if Invocation.current.isStopped { return .done(run.result(run.interruption)) }
            // A rejected token would be rejected again.
            if view.isDenied { return .done(run.result(run.lastObstacle(in: view))) }
            do {
                let attempt: Attempt = try run.attempt(at: view, naming: peer, in: chooseRegion(view))
                return .done(try attempt.resultInHistory() ?? body(attempt))
            } catch is Attempt.Retry where ContinuousClock.now < run.deadline {
                let obstacle: String = run.obstacle?.reason ?? view.synopsis
                return .waiting(run.mayBeApplied ? "finding out whether it was done" : "waiting: \(obstacle)")
            } catch is Attempt.Retry {
                return .done(run.result(run.lastObstacle(in: view)))
            } catch {
                return .done(run.result(error as? CommandError ?? CommandError(.failed, "\(error)")))
            }
        }
        return outcome.value ?? run.result(run.interruption)
    }
}
