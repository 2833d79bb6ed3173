// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Operations
import Vocabulary

/// The steps of a restart while the rest of the group produces, for `restart`, `key add` and `reinit`:
///
/// 1. Wait until the group can do without this machine: `begin`.
/// 2. Stop nodeos, and start it: `NodeosRestart`. `setup --start` has only this step, because no peer runs yet.
/// 3. Wait until nodeos has caught up: `catchUp`.
/// 4. End the maintenance: `end`.
///
/// A restore takes no maintenance, because the group may have no other peer that could lead.
package struct RestartSequence {
    /// Without Savanna, a block of 21 producers is irreversible after three minutes.
    package static let usualTimeout = Duration.seconds(300)
    /// For a reload, a hand-over, and for the machine before this one to be ready again.
    static let shortTimeout = Duration.seconds(20)

    let peer: any OwnPeer
    /// Bounds each wait in which nothing advances.
    let timeout: Duration
    /// Blocks or votes may be lost.
    var isForced = false
    /// nodeos has ended, so only the peer's vote can be missed. The other nodeos may even have a fault until this one is back.
    var hasNodeosEnded = false

    // MARK: - May this machine be missed now?

    /// A peer in maintenance may stop at any moment, and that holds for a witness, too. Without this rule, a loop that ignores
    /// the failure of peer 1's upgrade would install the same nodeos on peer 2, and two commands at once would each count on
    /// the other's vote.
    func risk(_ own: ClusterMember) -> String? {
        guard let other = own.othersInMaintenance.first else {
            return hasNodeosEnded ? own.riskOfRestartingPeer : own.riskOfRestart
        }
        return "peer \(other) is in maintenance, so finish the work on that machine first"
    }

    /// Changes nothing.
    func requireSpare() throws(CommandError) {
        guard !isForced else { return }
        // The machine before this one is tested in a later turn, which can be minutes away.
        do { try wait(Self.shortTimeout, after: \.expectsTest, for: risk) } catch { throw Self.refusal(error) }
    }

    /// Returns when the peer is in maintenance, and the group produces and votes without it. After a refusal or ^C, a
    /// maintenance that this call has begun is over.
    func begin(_ purpose: MaintenancePurpose, stopsNodeos: Bool = true) throws(CommandError) {
        // From here on, ^C must leave a message that says how to continue.
        Invocation.current.stopsOnInterrupt()
        if stopsNodeos, !isForced {
            do { try waitForSnapshot() } catch { throw Self.refusal(error) }
        }
        try requireSpare()
        let wasInMaintenance = try peer.member().isInMaintenance
        do throws(CommandError) {
            try peer.setMaintenance(true, for: purpose)
            try wait(Self.shortTimeout, for: obstacleInMaintenance)
            guard !isForced else { return }
            try waitForFinalizerKey()
            // That can take a minute, in which another machine may have failed.
            try wait(Self.shortTimeout, for: obstacleInMaintenance)
        } catch {
            if isForced, !Invocation.current.isStopped { return }
            if !wasInMaintenance { try takeBack(purpose) }
            throw Self.refusal(error)
        }
    }

    /// Of two commands at once, the later one in the log sees the earlier one's maintenance as soon as it sees its own.
    private func obstacleInMaintenance(_ own: ClusterMember) -> String? {
        guard own.isInMaintenance, own.isRelieved else { return "no other peer has taken over" }
        return isForced ? nil : risk(own)
    }

    private func takeBack(_ purpose: MaintenancePurpose) throws(CommandError) {
        var invocation = Invocation.current
        invocation.shouldStop = { false }
        do { try Invocation.$current.withValue(invocation) { try endMaintenance(purpose) } } catch {
            throw .halfway(
                "nothing was restarted, but the maintenance could not be ended. Repeat this command, and restart no other machine"
            )
        }
    }

    private func waitForSnapshot() throws(CommandError) {
        try watch(timeout) { own -> Poll.Step<Void> in
            if peer.isWritingSnapshot { return .advancing("nodeos writes a snapshot") }
            return .unless(own.hasUnfinishedSnapshot ? "prodha snapshot has not ended on this machine" : nil)
        }
    }

    /// Returns when the producer no longer needs this nodeos's votes, unless no other peer could take them over.
    package func waitForFinalizerKey() throws(CommandError) {
        try wait(timeout) { $0.awaitsFinalizerKey ? "the leader has not activated its finalizer key yet" : nil }
    }

    static func refusal(_ error: CommandError) -> CommandError {
        if Invocation.current.isStopped { return interruption }
        if [.denied, .unreachable].contains(error.kind) { return error }
        return .refused(
            .neededByGroup, "a restart could cost blocks or votes: \(error). To continue all the same, give --force")
    }

    /// For a command that has ended halfway.
    package static var adviceToRepeat: String {
        (Invocation.current.isStopped ? "To finish" : "When that is corrected") + ", repeat this command"
    }

    // MARK: - Stop and start

    /// Returns when the peer's status is that of the new nodeos.
    /// - Parameters:
    ///   - former: the `nodeID` before the stop.
    ///   - isTrusted: nothing can show the restart to the peer.
    func startNodeos(with commands: NodeosCommands, isStopped: Bool = false, former: String?, isTrusted: Bool)
        throws(CommandError)
    {
        try peer.startNodeos(with: commands, isStopped: isStopped)
        try wait(timeout) { own in
            let present: String? = peer.nodeID(of: own)
            return isTrusted || present != nil && present != former ? nil : "the peer does not see a restarted nodeos"
        }
    }

    // MARK: - Has it caught up?

    /// Returns a sentence about the result when nodeos has the group's blocks, also if the peer is not ready for another reason.
    /// - Parameters:
    ///   - target: the highest block of the chain, by default that of the region's other nodeos.
    ///   - outlastsSilence: a nodeos that runs without an answer is waited for without a limit.
    @discardableResult
    package func catchUp(to target: UInt32? = nil, outlastsSilence: Bool = false) throws(CommandError) -> (
        line: String, isReady: Bool
    ) {
        let first: ClusterMember = try wait(Self.shortTimeout) { _ in nil }
        guard first.status.nodeos != nil else { return ("The peer has no nodeos.", first.ownFault == nil) }
        // The group makes all blocks, and its active region answers. So no block exists beyond the group's.
        let knowsChainHead: Bool = !first.cluster.statuses.isAmongOthers && first.cluster.hasActiveRegion
        var catchUp: CatchUp = CatchUp(
            target: target ?? first.chainHeight, isTargetHead: knowsChainHead, timeout: timeout)
        let (begun, isVisible) = (ContinuousClock.now, !peer.nodeos.processes.isEmpty)
        let outcome = try Poll().run { () throws(CommandError) -> Poll.Step<(line: String, isReady: Bool)> in
            var sighting =
                (try? peer.member()).map(CatchUp.Sighting.init) ?? .init(nodeosFault: "the peer does not answer")
            if isVisible, sighting.head == nil {
                let nodeos = peer.nodeos
                sighting.process =
                    nodeos.processes.isEmpty ? .ended : outlastsSilence && !nodeos.answers ? .silent : .answering
            }
            switch catchUp.verdict(on: sighting, at: .now - begun) {
            case .waiting(let text): return .waiting(text)
            case .ended(let line, let isReady): return .done((line, isReady))
            case .failed(let text): throw Invocation.current.isStopped ? Self.interruption : .halfway(text)
            }
        }
        guard let result = outcome.value else { throw Self.interruption }
        return result
    }

    /// Waits until nodeos has caught up and the peer is ready, and ends the command's own maintenance. Returns false if
    /// another maintenance stays.
    /// - Parameter obstacle: what else must be over before the peer may lead.
    @discardableResult
    func end(_ purpose: MaintenancePurpose, unless obstacle: (ClusterMember) -> String? = { _ in nil })
        throws(CommandError) -> Bool
    {
        try catchUp()
        let own: ClusterMember = try wait(timeout) { $0.ownFault ?? obstacle($0) }
        guard !own.isInMaintenance || own.maintenancePurpose == purpose else { return false }
        try endMaintenance(purpose)
        try wait(timeout) { $0.isInMaintenance ? "the maintenance has not ended" : $0.ownFault ?? $0.failedTest }
        return true
    }

    private func endMaintenance(_ purpose: MaintenancePurpose) throws(CommandError) {
        if try peer.member().maintenancePurpose == purpose { try peer.setMaintenance(false, for: purpose) }
    }

    // MARK: - Waiting

    private static let interruption = CommandError(
        .interrupted,
        "stopped waiting")

    /// Returns the round without an obstacle, or throws the last obstacle when the time is over.
    /// - Parameter isPending: the limit begins when this no longer holds. `timeout` bounds the whole.
    @discardableResult
    func wait(
        _ limit: Duration, after isPending: (ClusterMember) -> Bool = { _ in false },
        for obstacle: (ClusterMember) -> String?
    ) throws(CommandError) -> ClusterMember {
        let latestBeginning = ContinuousClock.now + timeout - limit
        return try watch(min(limit, timeout)) { own in
            guard let text = obstacle(own) else { return .done(own) }
            return isPending(own) && ContinuousClock.now < latestBeginning ? .advancing(text) : .waiting(text)
        }
    }

    /// A peer that does not answer is waited for, too, because it may be restarting.
    private func watch<Value>(_ limit: Duration, _ step: (ClusterMember) -> Poll.Step<Value>) throws(CommandError)
        -> Value
    {
        var silence: CommandError?
        let outcome = Poll(timeout: limit).run { () -> Poll.Step<Value> in
            silence = nil
            do throws(CommandError) { return step(try peer.member()) } catch {
                silence = error
                return .waiting("\(error)")
            }
        }
        switch outcome {
        case .done(let value): return value
        case .timedOut(let text): throw silence ?? .halfway(text)
        case .interrupted: throw Self.interruption
        }
    }
}

extension RestartSequence {
    /// For a restore, which gives nodeos's links their time even with a short `--wait`.
    package init(_ files: PeerFiles, _ client: ClusterClient, who: String, timeout: Duration?) {
        self.init(
            peer: RunningOwnPeer(files.configuration, files, client, who: who),
            timeout: max(timeout ?? Self.usualTimeout, CatchUp.settleTime))
    }
}
