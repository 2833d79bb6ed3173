// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import HTTP

// `survive` and `rejoin`. They concern single peers of a group that has no leader to ask.

extension ActQuestion {
    public static func survival(of region: String) -> ActQuestion {
        let region = printable(region, limit: 80)
        return ActQuestion(
            text: """
                The peers that do not answer must be off, and not only cut off: if they still produce, the chain forks. Type \
                the name of the region (\(region)) to go on without them:\u{20}
                """, expected: region)
    }

    public static func rejoining(_ region: String) -> ActQuestion {
        ActQuestion(text: "Set the old data aside, and join the survivor of \(printable(region, limit: 80))?")
    }
}

extension RegionView {
    var obsoletePeers: [PeerView] { respondents.filter { $0.status?.production.reason == .groupSuperseded } }

    /// The peers that seem to be down, but run with the data of another group.
    var peersOfOtherGroups: [Int] { Set(answers.flatMap { $0.status.evidence?.peersOfOtherGroups ?? [] }).sorted() }

    /// Peers that do not answer here have gone on without those that do.
    var isContinuedElsewhere: Bool { !obsoletePeers.isEmpty || !peersOfOtherGroups.isEmpty }

    /// The peer with a nodeos and the longest log, or why none may go on alone.
    func survivor(isForced: Bool) -> Result<PeerView, CommandError> {
        func refuse(_ name: String, _ text: String) -> Result<PeerView, CommandError> {
            .failure(CommandError("nothing was done: \(text)", name: name, exitCode: OutcomeKind.refused.exitCode))
        }
        if let leader, !obsoletePeers.contains(where: { $0.id == leader.id }) {
            return refuse("has_quorum", "\(label) has a quorum, and peer \(leader.id) leads")
        }
        if !obsoletePeers.isEmpty, !isForced {
            return refuse(
                CanProduceReason.groupSuperseded.rawValue,
                "another peer has gone on alone already: run prodha rejoin. Only if that one is lost, too, give --force"
            )
        }
        if !peersOfOtherGroups.isEmpty, !isForced {
            return refuse(
                "two_groups",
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
            return refuse("witness", "only witnesses and peers that are still joining answer")
        }
        return .success(best)
    }
}

extension ActRunner {
    /// Lets the best of the peers that answer continue as the group, and activates the region if it was active.
    /// - Parameter confirmation: the region's name, in place of the question.
    public func survive(region name: String?, _ metadata: RequestMetadata, confirmation: String?) -> ActOutcome {
        var run = OwnPeerRun(metadata: metadata)
        do throws(CommandError) {
            var region = try inspect(name, &run)
            _ = try region.survivor(isForced: skipsChecks).get()
            let question = ActQuestion.survival(of: region.label)
            if confirmation != nil || ask != nil {
                let answer = confirmation ?? ask?("\(region.headline)\n\(question.prompt)")
                guard question.isConfirmed(by: answer) else { throw .wrongName(answer, of: region.label) }
                region = try inspect(name, &run)
            }
            let survivor = try region.survivor(isForced: skipsChecks).get()
            try call("survive", of: survivor, metadata)
            let leads = waitUntil(name) {
                $0.leaderStatus?.peer.id == survivor.id && $0.leaderStatus?.raft.lease.held == true
            }
            guard leads else {
                return run.outcome(.unknown, "outcome_unknown", "\(survivor.name) does not lead yet; see prodha status")
            }
            let done =
                "\(survivor.name) continues \(region.label) alone. On each machine that returns, run prodha rejoin"
            guard survivor.status?.production.regionActive == true else {
                return run.outcome(.done, nil, "\(done). The region is standby, as before")
            }
            // The checks would find the missing peers.
            var outcome = ActRunner(inspector, progress: progress, skipsChecks: true)
                .carryOut(.activate(), region: name, metadata.with(suffix: "activate"))
            let isActive = outcome.kind.exitCode == 0
            if !isActive { outcome.kind = .halfway }
            outcome.message =
                isActive
                ? "\(done). \(outcome.message)"
                : "\(done). It is standby until prodha activate --force, or failover --force if another region is lost, too: \(outcome.message)"
            return outcome
        } catch {
            return run.outcome(error)
        }
    }

    /// Lets superseded peers set their data aside and join the survivor.
    /// - Parameter peer: nil for all that answer and know that they are superseded.
    public func rejoin(_ peer: PeerName?, region name: String?, _ metadata: RequestMetadata, waitMS: Int64)
        -> ActOutcome
    {
        var run = OwnPeerRun(metadata: metadata)
        do throws(CommandError) {
            var region = try inspect(name, &run)
            // A peer that has just started needs a moment to hear of the survivor.
            if peer == nil, region.obsoletePeers.isEmpty, region.leader == nil,
                waitUntil(name, { !$0.obsoletePeers.isEmpty })
            {
                region = try inspect(name, &run)
            }
            let peers =
                peer.map { peer in region.respondents.filter { $0.id == region.peer(named: peer) } }
                ?? region.obsoletePeers
            guard !peers.isEmpty else {
                if let peer { throw .usage("no peer \(printable(peer)) of \(region.label) answers") }
                return region.leader == nil
                    ? run.outcome(
                        .refused, "no_survivor", "nothing was done: no peer that answers has heard of a survivor")
                    : run.outcome(.unchanged, nil, "no peer that answers is superseded; nothing was done")
            }
            let question = ActQuestion.rejoining(region.label)
            guard ask.map({ question.isConfirmed(by: $0(question.prompt)) }) ?? true else { throw .notConfirmed }
            for peer in peers { try call("rejoin", of: peer, metadata) }
            let ids = peers.compactMap(\.id)
            let haveVotes = waitUntil(name, atMost: waitMS) { region in
                guard region.peers.allSatisfy({ !ids.contains($0.id ?? -1) || $0.status?.raft.leaderID ?? -1 >= 0 }),
                    let members = region.leaderStatus.map({ MembersDocument($0).members })
                else { return false }
                return ids.allSatisfy { id in members.contains { $0.id == id && $0.voter } }
            }
            let state =
                haveVotes ? "rejoined, with a vote" : "started without data; the vote follows once it has caught up"
            return run.outcome(.done, nil, "\(peerNames(ids)) of \(region.label) \(state)")
        } catch {
            return run.outcome(error)
        }
    }

    private func inspect(_ name: String?, _ run: inout OwnPeerRun) throws(CommandError) -> RegionView {
        let view = inspector.clusterView()
        if view.isDenied {
            throw CommandError(
                "nothing was done: \(view.headline); \(CredentialChoice.hint)", name: "unauthorized", exitCode: 77)
        }
        guard let region = view.region(named: name) else { throw view.unknown(name ?? "") }
        run.region = region.name
        guard region.up > 0 else {
            throw CommandError("nothing was done: \(region.headline)", name: "unreachable", exitCode: 69)
        }
        return region
    }

    /// Repeats the request while the peer is busy.
    private func call(_ route: String, of peer: PeerView, _ metadata: RequestMetadata) throws(CommandError) {
        let body = metadata.body(requesting: OwnPeerRequest(id: peer.id ?? -1))
        let deadline = clock.now + .milliseconds(patienceMS)
        while true {
            let request = inspector.send(.POST, "/v1/prodha/\(route)", to: peer.report.target, body: body)
            let answer: HTTPAnswer
            do { answer = try inspector.wait(for: request) } catch {
                throw CommandError(
                    "whether it was done is unknown, see prodha status: \(peer.name): \(error)",
                    name: "outcome_unknown", exitCode: 5)
            }
            guard answer.status != .ok else { return }
            let error = try? ErrorDocument(json: answer.body.readableBytesView)
            guard error?.error.name == ErrorKind.busy.name, clock.now < deadline, !Invocation.current.isStopped else {
                let isDenied = [401, 403].contains(answer.status.code)
                throw CommandError(
                    "\(peer.name): \(printable(error?.message ?? "HTTP \(answer.status.code)", limit: 400))",
                    name: error?.error.name ?? "http_error", exitCode: isDenied ? 77 : 3)
            }
            Pause.until(clock.now + .milliseconds(Self.pauseMS))
        }
    }

    private func waitUntil(_ name: String?, atMost limit: Int64? = nil, _ isDone: (RegionView) -> Bool) -> Bool {
        let deadline = clock.now + .milliseconds(limit ?? patienceMS)
        while clock.now < deadline, !Invocation.current.isStopped {
            if let region = inspector.clusterView().region(named: name) {
                if isDone(region) { return true }
                progress("waiting: \(region.headline)")
            }
            Pause.until(clock.now + .milliseconds(Self.pauseMS))
        }
        return false
    }
}

private struct OwnPeerRun {
    let metadata: RequestMetadata
    var region: String?

    func outcome(_ kind: OutcomeKind, _ reason: String?, _ message: String) -> ActOutcome {
        ActOutcome(
            kind: kind, reason: reason, message: message, operation: metadata.operation ?? "", region: region,
            facts: [:])
    }

    func outcome(_ error: CommandError) -> ActOutcome {
        let kinds: [OutcomeKind] = [.unknown, .usage, .unreachable, .denied]
        return outcome(kinds.first { $0.exitCode == error.exitCode } ?? .refused, error.name, "\(error)")
    }
}

extension CommandError {
    fileprivate static var notConfirmed: Self {
        Self("nothing was done: it was not confirmed", name: "not_confirmed", exitCode: OutcomeKind.refused.exitCode)
    }

    /// The operator was to confirm with the region's name.
    fileprivate static func wrongName(_ answer: String?, of region: String) -> Self {
        guard let answer = answer?.filter({ !$0.isNewline }), !answer.isEmpty else { return notConfirmed }
        return Self(
            "nothing was done: the confirmation must be the region's name, \(printable(region, limit: 80)), and not "
                + "\(printable(answer, limit: 80)); --region chooses another region",
            name: notConfirmed.name, exitCode: notConfirmed.exitCode)
    }
}
