// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

// `prodha survive`. The group has no leader to ask, so it goes to a single peer.

extension ConfirmationPrompt {
    public static func survival(of region: String) -> ConfirmationPrompt {
        let region = printable(region, limit: 80)
        return ConfirmationPrompt(
            text: """
                The peers that do not answer must be off, and not only cut off: if they still produce, the chain forks. Type \
                the name of the region (\(region)) to continue without them:\u{20}
                """, expected: region)
    }
}

extension RegionView {
    /// The peer with a nodeos and the longest log, or why none may go on alone.
    func survivor(isForced: Bool) -> Result<PeerView, CommandError> {
        func refuse(_ cause: FailureCause, _ text: String) -> Result<PeerView, CommandError> {
            .failure(.refused(cause, text))
        }
        if let leader, !obsoletePeers.contains(where: { $0.id == leader.id }) {
            return refuse(.hasQuorum, "\(label) has a quorum, and peer \(leader.id) leads")
        }
        if !obsoletePeers.isEmpty, !isForced {
            return refuse(
                .reported(CanProduceReason.groupSuperseded.rawValue),
                "another peer has continued alone already: run prodha rejoin. Only if that one is lost, too, give --force"
            )
        }
        if !peersOfOtherGroups.isEmpty, !isForced {
            return refuse(
                .twoGroups,
                "a second group runs on the machines of \(peerNames(peersOfOtherGroups)), and may produce: stop its peers first"
            )
        }
        func length(_ peer: PeerView) -> (UInt64, UInt64) {
            (peer.status?.raft.commitIndex ?? 0, peer.status?.raft.lastIndex ?? 0)
        }
        guard
            let best = respondents.filter({ $0.isWitness != true && !$0.isJoining }).max(by: { length($0) < length($1) }
            )
        else {
            return refuse(.onlyWitnesses, "only witnesses and peers that are still joining answer")
        }
        return .success(best)
    }
}

extension OperationRunner {
    /// A node that has the last blocks and dials in is back within two `connection-cleanup-period` of 30 s. The region stays
    /// standby if the command gives up.
    private static let survivorsTimeoutMS: Int64 = 80_000

    /// Lets the best of the peers that answer continue as the group, and activates the region if it was active.
    /// - Parameter confirmation: the region's name, in place of the question.
    public func survive(
        _ request: OperationRequest, confirmation: String?, word: StartWord = StartWord()
    ) -> CommandResult {
        let run: OperationRun = OperationRun(request, by: self)
        do throws(CommandError) {
            var region: RegionView = try run.inspect()
            _ = try region.survivor(isForced: skipsChecks).get()
            let question: ConfirmationPrompt = .survival(of: region.label)
            if confirmation != nil || ask != nil {
                let answer = confirmation ?? ask?([region.synopsis].printedLines + question.prompt)
                guard question.isConfirmed(by: answer) else { throw .wrongName(answer, of: region.label) }
                region = try run.inspect()
            }
            let survivor = try region.survivor(isForced: skipsChecks).get()
            var change: OwnPeerRequest = OwnPeerRequest(id: survivor.id ?? -1)
            word.add(to: &change)
            try call(Endpoints.survive, change, of: survivor, request.metadata)
            let leads: Bool = waitUntil(request.region) {
                $0.leaderStatus?.peer.id == survivor.id && $0.leaderStatus?.raft.lease.held == true
            }
            guard leads else {
                return run.result(
                    .unknown, cause: .outcomeUnknown, "\(survivor.name) does not lead yet; see prodha status")
            }
            let done =
                "\(survivor.name) continues \(region.label) alone. On each machine that returns, run prodha rejoin"
            guard survivor.status?.production.regionActive == true else {
                return namingNextStep(after: run.done("\(done). The region is standby, as before"))
            }
            var outcome: CommandResult = activateSurvivor(word, run)
            let isActive: Bool = outcome.kind.isSuccess
            if !isActive { outcome.kind = .halfway }
            outcome.message =
                isActive
                ? "\(done). \(outcome.message)"
                : "\(done). It is standby until prodha activate --force, or failover --force if another region is lost, too: \(outcome.message)"
            return outcome
        } catch {
            return run.result(error)
        }
    }

    /// Repeats the search for the base while the survivor waits for an outside node.
    private func activateSurvivor(_ word: StartWord, _ run: OperationRun) -> CommandResult {
        // The checks would find the missing peers.
        let runner: OperationRunner = OperationRunner(
            client, timeoutMS: Self.survivorsTimeoutMS, progress: progress, skipsChecks: true)
        let deadline: ContinuousClock.Instant = .now + .milliseconds(Self.survivorsTimeoutMS)
        while true {
            let outcome: CommandResult = runner.activate(word, run.request.step("activate", in: run.request.region))
            guard outcome.kind == .refused, ContinuousClock.now < deadline, !Invocation.current.isStopped,
                let nodes = (try? run.inspect())?.leaderStatus?.nodeos?.awaitedNodes
            else { return outcome }
            progress("waiting for the last blocks of \(printable(enumeration(nodes), limit: 200))")
        }
    }
}

extension CommandError {
    /// The operator was to confirm with the region's name.
    fileprivate static func wrongName(_ answer: String?, of region: String) -> Self {
        guard let answer = answer?.filter({ !$0.isNewline }), !answer.isEmpty else { return notConfirmed() }
        return notConfirmed(
            "the confirmation must be the region's name, \(printable(region, limit: 80)), and not "
                + "\(printable(answer, limit: 80)); --region chooses another region")
    }
}
