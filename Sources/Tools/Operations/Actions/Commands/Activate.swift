// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

extension ConfirmationPrompt {
    public static func activating(_ region: String, takingOver old: HostPort?) -> Self {
        guard let old else {
            return Self(text: "Activate \(shown(region))? No nodeos outside the group may produce with its key.")
        }
        return Self(text: "Activate \(shown(region)) as soon as the nodeos at \(old) ends?")
    }
}

/// Begins the line with which `activate --take-over` says that the old producer may stop. Scripts and `setup --ssh` wait for it.
package let takeOverSignal: String = "Ready."

extension OperationRunner {
    /// How long the leader searches for the block at which the region starts.
    private static let searchMS: Int64 = 8000

    /// `prodha activate`.
    /// - Parameter old: where the nodeos that produces now listens. The region becomes active when that one ends.
    public func activate(takingOver old: HostPort? = nil, _ word: StartWord = StartWord(), _ request: OperationRequest)
        -> CommandResult
    {
        var takeOver: TakeOver?
        var result: CommandResult = perform(request) { attempt in
            let region: RegionView = attempt.region
            if let result = try attempt.resultIfAlready(active: true) { return result }
            // Peers that have just started are well within seconds.
            if takeOver == nil {
                try attempt.requireNo(region.faultsBeforeActivation(takingOver: old), waitsForThem: true)
            }
            try attempt.confirm(.activating(region.label, takingOver: old))
            _ = try attempt.leader()
            // The request names the epoch from before the wait for the old producer, so epoch 0 would be refused afterwards.
            guard region.epoch != .unset else {
                throw attempt.retry(
                    after: .refused(.peerError(.busy), "the group has not begun yet: \(region.synopsis)"))
            }
            if let old, takeOver == nil { takeOver = try TakeOver(afterEndOf: old, attempt) }

            var change: RegionRequest = RegionRequest(expects: region.epoch)
            word.add(to: &change)
            takeOver?.add(to: &change)
            let sentAt: ContinuousClock.Instant = .now
            let reply: PeerReply = try attempt.post(Endpoints.activate, change, extraMS: Self.searchMS)
            try takeOver?.waitOut(reply, attempt)
            // After its whole search, the leader answers `busy` with the obstacle that it has met.
            if reply.cause == .peerError(.busy), sentAt.duration(to: .now) >= .milliseconds(Self.searchMS) {
                throw CommandError.refused(.noStartBlock, "the leader found no block to start at: \(reply.text)")
            }
            return attempt.resultOfActivity(try attempt.answer(in: reply))
        }
        if takeOver != nil, !result.kind.isSuccess {
            result.message +=
                ". The old producer has ended, and makes no blocks any more. Unless prodha status shows an active region, run "
                + "prodha activate --old-producer-stopped, or start that nodeos with its former configuration"
        }
        return result
    }
}

/// The time from the end of the old producer to the activation. Meanwhile nothing produces, and only this command can change that.
private struct TakeOver {
    /// The command does not give up by itself.
    private static let timeout: Duration = .seconds(7 * 86_400)

    private let endedAt: ContinuousClock.Instant
    private let hangUp: IgnoredHangUp
    /// What the command has said about its wait, without the heights and times.
    private var toldObstacles: Set<String> = []

    /// Blocks until the nodeos at that address has ended.
    init(afterEndOf old: HostPort, _ attempt: Attempt) throws {
        let watch: ListenerWatch
        do { watch = try ListenerWatch(old, attempt.run.runner.client) } catch {
            if Invocation.current.isStopped { throw attempt.run.interruption }
            throw CommandError.refused(
                .noProducer, "\(old) \(error). If that nodeos has ended already, leave out --take-over")
        }
        if let warning = attempt.region.waitForOldNodeos(at: old) { Invocation.current.announce(warning) }
        Invocation.current.announce("\(takeOverSignal) Now restart the nodeos at \(old) with its new configuration.")
        guard watch.waitUntilClosed() else { throw attempt.run.interruption }
        endedAt = .now
        attempt.run.deadline = endedAt + Self.timeout
        // Not earlier: a command that waits unseen would activate the group at some later restart of a plain producer.
        hangUp = IgnoredHangUp()
    }

    func add(to change: inout RegionRequest) {
        (change.producerEnded, change.producerEndedAgeMS) = (true, Milliseconds(endedAt.duration(to: .now)))
    }

    /// The other region's report and the epoch change by themselves once the old producer has ended.
    mutating func waitOut(_ reply: PeerReply, _ attempt: Attempt) throws {
        let passing: [FailureCause] = [.peerError(.otherRegionSilent), .peerError(.epochChanged)]
        guard reply.kind == .postponed || passing.contains(reply.cause) else { return }
        let obstacle: String = "\(try attempt.leader().target.name): \(reply.text)"
        // A take-over can wait for minutes, and a script's log has no progress line.
        if toldObstacles.insert(obstacle.filter { !$0.isNumber }).inserted {
            Invocation.current.announce("Still waiting: \(obstacle)")
        }
        throw attempt.retry(after: .refused(reply.cause, obstacle))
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
