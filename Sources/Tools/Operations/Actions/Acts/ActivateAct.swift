// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

/// `prodha activate`.
public struct ActivateAct: Act {
    /// How long the leader searches for the block at which the region starts.
    private static let searchMS: Int64 = 8000

    /// Once the old producer has ended, nothing produces until the activation, so the command does not give up by itself.
    private static let longestTakeOver = Duration.seconds(7 * 86_400)

    let takeOver: HostPort?
    let word: StartWord

    /// - Parameter takeOver: where the nodeos that produces now listens. The region becomes active when that one ends.
    public init(takeOver: HostPort? = nil, word: StartWord = StartWord()) {
        (self.takeOver, self.word) = (takeOver, word)
    }

    public var name: String { "activate" }
    public var endpoint: RegionEndpoint { Endpoints.activate }
    /// Peers that have just started are well within seconds.
    public var waitsOutFindings: Bool { true }
    /// The request names the epoch from before the wait for the old producer, so epoch 0 would be refused afterwards.
    public var needsBootstrap: Bool { true }
    public var extraAnswerMS: Int64 { Self.searchMS }

    public func settled(in region: RegionView, _ run: ActRun) -> ActOutcome? { run.settled(region, toBeActive: true) }

    public func change(in region: RegionView) -> RegionRequest {
        var change = RegionRequest(expects: region.epoch)
        // It is sent only after `waitUntilDue`.
        if takeOver != nil { change.producerEnded = true }
        word.add(to: &change)
        return change
    }

    public func amend(_ change: inout RegionRequest, _ run: ActRun) {
        change.producerEndedAgeMS = run.producerEndedAt.map { Milliseconds(.now - $0) }
    }

    public func findings(in region: RegionView, of view: ClusterView) -> [String] {
        region.faultsBeforeActivation(takingOver: takeOver)
    }

    public func question(about region: String) -> ActQuestion {
        guard let takeOver else {
            return ActQuestion(text: "Activate \(region)? No nodeos outside the group may produce with its key.")
        }
        return ActQuestion(text: "Activate \(region) as soon as the nodeos at \(takeOver) ends?")
    }

    /// Returns nil once the former producer has ended.
    public func waitUntilDue(_ run: inout ActRun, runner: ActRunner) -> ActOutcome? {
        guard let old = takeOver, !run.hasProducerEnded else { return nil }
        let watch: ListenerWatch
        do { watch = try ListenerWatch(old, runner.inspector) } catch {
            if Invocation.current.isStopped { return run.stopped() }
            return run.outcome(
                .refused, reason: "no_producer",
                "nothing was done: \(old) \(error). If that nodeos has ended already, leave out --take-over")
        }
        if let warning = run.region?.waitForOldNodeos(at: old) { Invocation.current.announce(warning) }
        Invocation.current.announce("Ready. Now restart the nodeos at \(old) with its new configuration.")
        guard watch.waitUntilClosed() else { return run.stopped() }
        run.producerEndedAt = runner.clock.now
        run.deadline = runner.clock.now + Self.longestTakeOver
        // Not earlier: a command that waits unseen would activate the group at some later restart of a plain producer.
        run.hangUp = IgnoredHangUp()
        return nil
    }

    /// After its whole search, the leader answers `busy` with the obstacle that it has met.
    public func finalFailure(_ error: ErrorDocument, after duration: Duration, _ run: ActRun) -> ActOutcome? {
        guard !run.hasProducerEnded, duration >= .milliseconds(Self.searchMS), error.error.name == ErrorKind.busy.name
        else { return nil }
        return run.outcome(
            .refused, reason: "no_start_block",
            "nothing was done: the leader found no block to start at: \(printable(error.message, limit: 600))")
    }

    public func outcome(of document: RegionDocument, in region: RegionView, _ run: ActRun, runner: ActRunner)
        -> ActOutcome
    {
        run.changedActivity(of: region, to: document)
    }
}

extension RegionView {
    /// A sole producer starts only at a block that a quorum's nodeos have. With a witness, the old nodeos is one of them.
    fileprivate func waitForOldNodeos(at old: HostPort) -> String? {
        let usable = answers.count { $0.status.nodeos?.usableHead != nil }
        guard !isAmongOthers, usable < quorumOrMajority else { return nil }
        return
            "As the chain's only producer, the group needs \(quorumOrMajority) nodeos that agree on the last block, and has "
            + "\(usable). No block is made from the end of the nodeos at \(old) until it is back behind its gates."
    }

    /// - Parameter old: its machine joins the group later, so it may be missing.
    func faultsBeforeActivation(takingOver old: HostPort?) -> [String] {
        obstaclesToActivation(excusing: old == nil ? [] : [.spareQuorum, .p2pLinks])
            .map { "\($0.sentence) (\($0.remedy))" }
    }
}
