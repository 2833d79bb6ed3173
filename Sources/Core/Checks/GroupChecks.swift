// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// The checks of a region as a whole.

extension Check {
    public static let ofGroup: [Check] =
        [oneGroup, oneProcess] + ofAllAnswers + chain + redundancy + [
            lostTransactions, regionLoss, replicationLag, snapshots, snapshotRuns, queueSize,
            sharedConfiguration,
        ]

    /// Peers that lose their data begin a group of their own if they are a quorum and reach nobody who has it.
    static let oneGroup = Check(
        "one_group", .critical, about: .group, label: "two groups",
        promise: "all peers have the data of the same group",
        remedy:
            "choose the group that continues; stop the other one's peers, empty their data directories, and start them again",
        alert: Alert("ProdhaTwoGroups", "critical", after: "30s"), explainedBy: [.anywhere("group_current")]
    ) { facts in
        guard let reporter = facts.all.first(where: { !$0.evidence.peersOfOtherGroups.isEmpty }) else { return .passed }
        let others: [Int] = reporter.evidence.peersOfOtherGroups
        let chain = reporter.nodeos?.chainID
        let foreign = others.filter { chain != nil && facts.status(of: $0)?.nodeos?.chainID ?? chain != chain }
        guard foreign.isEmpty else {
            return .failed(
                "\(peerNames(foreign)) and peer \(reporter.peer.id) belong to groups of different chains",
                remedy:
                    "delete no data; correct the addresses under peers in their files, so that each chain's group has ports of its own"
            )
        }
        let verb = others.count == 1 ? "has" : "have"
        return .failed("there are two groups: \(peerNames(others)) \(verb) other data than peer \(reporter.peer.id)")
    }

    static let oneProcess = Check(
        "one_process", .critical, about: .group, label: "runs twice", promise: "no copy of a peer runs beside it",
        remedy: "on the copy: systemctl disable --now {service}; stop the copy's nodeos, too",
        alert: Alert("ProdhaPeerRunsTwice", "critical", after: "0s")
    ) { facts in
        Outcome(
            facts.members.compactMap { peer in
                facts.links(to: peer).first { !$0.copies.isEmpty }.map { link in
                    let hosts = link.copies.map(host)
                    let unlisted = hosts.filter { $0 != facts.address(of: peer).map(host) }
                    let remedy =
                        unlisted.count == 1
                        ? "on the copy, \(unlisted[0]): systemctl disable --now {service}; stop its nodeos, too" : nil
                    return Symptom(
                        .it, "runs twice, at \(enumeration(hosts)): one is a copy of the other", remedy: remedy
                    ).about(peer)
                }
            })
    }

    /// A command finds these by comparing the peers' answers. Prometheus has rules of its own for that.
    private static let ofAllAnswers: [Check] = [
        safety, production, quorum, localPeer, peersAnswer, peersAgree,
        Check(
            "timings", .fault, about: .group, label: "timings too short",
            promise: "a round trip to a quorum is short enough for an election",
            remedy:
                "set a longer election_timeout_lower_bound_ms and leadership_expiry_ms with prodha config, and restart the peers",
            alert: nil
        ) { facts in facts.withRegion { [$0.slowRoundTrip] } },
        Check(
            "abandoned_block", .fault, about: .group, label: "abandoned block",
            promise: "a running nodeos can continue from the committed block",
            remedy:
                "bring back the peer that made the committed block; only if it is lost, give the peer of this nodeos to prodha reinit",
            alert: nil
        ) { facts in facts.withRegion { [$0.stopOnOrphanedBlock(facts.whereabouts)] } },
        regionsAnswer, regionSwitch,
    ]

    public static let safety = Check(
        "safety", .critical, about: .safety, label: "alarm",
        promise: "one peer at most may produce, and nobody else has the key",
        remedy: "look again; if it stays, stop every nodeos that has the producer's key but the leader's", alert: nil
    ) { facts in
        let secondSigner = SecondSigner(seenBy: facts.all, at: facts.now).map { [Symptom($0.text, remedy: $0.remedy)] }
        return Outcome((facts.region?.contradictions ?? []).map { Symptom($0) } + (secondSigner ?? []))
    }

    /// Its symptom involves the peers that could be to blame.
    public static let production = Check(
        "production", .critical, about: .group, label: "cannot produce",
        promise: "the leader may produce, or the region is standby",
        remedy: "look again; if it stays, the reason is on {host}, in: journalctl -u {unit}", alert: nil,
        explainedBy: [
            .split, .anywhere("safety").when { $0.region?.contradictions.isEmpty == false },
            .anywhere("quorum", "timings", "abandoned_block"),
            Cause(scope: .leader, checks: Cause.obstacles), .slowQuorum,
            .oneInvolved("disk_writes", "peers_answer", "peer_links", "file_allows"),
        ]
    ) { facts in facts.withRegion { [$0.standstill] } }

    public static let quorum = Check(
        "quorum", .critical, about: .group, label: "no quorum", promise: "a quorum of the peers answers",
        remedy:
            "start the missing peers; if their machines are certainly off, and not only cut off: prodha survive{region}",
        alert: nil, explainedBy: [.split, .oneInvolved("peers_answer")]
    ) { facts in
        let own = Symptom("fewer than the quorum of \(facts.status.raft.quorumSize) answer", involving: facts.members)
        var symptoms: [Symptom] =
            facts.region.map { [$0.lackOfQuorum].compactMap(\.self) } ?? (facts.lacksQuorum ? [own] : [])
        if let arriving = facts.all.arrivingBlocksText {
            for index in symptoms.indices {
                symptoms[index].remedy = "\(arriving), so the missing peers may run: reach them"
            }
        }
        return Outcome(symptoms)
    }

    public static let localPeer = Check(
        "local_peer", .fault, about: .presence, label: "peer down", promise: "this machine's peer runs",
        remedy:
            "systemctl start {service}; if it ends again, the reason is in: journalctl -u {unit}; if it is active, it hangs: systemctl restart {service}",
        alert: nil
    ) { facts in facts.withRegion { [$0.stoppedLocalPeer?.symptom] } }

    /// A restart also helps a process that hangs.
    static let restartRemedy =
        "on {host}: systemctl restart {service}; if that machine is off or cut off, bring it back"

    public static let peersAnswer = Check(
        "peers_answer", .fault, about: .presence, label: "peer down", promise: "every peer answers",
        remedy: restartRemedy, alert: nil,
        explainedBy: [.own("local_peer", "one_process"), .anywhere("group_current", "one_group")]
    ) { facts in Outcome(facts.silentPeers.map { facts.symptom(of: $0).about($0.id) }) }

    public static let peersAgree = Check(
        "peers_agree", .fault, about: .group, label: "disagreement",
        promise: "the peers agree on the group and its state",
        remedy: "look again; if it stays: prodha validate --live", alert: nil,
        explainedBy: [.split, .oneInvolved("in_quorum", "disk_writes", "peer_links", "log")]
    ) { facts in facts.withRegion { $0.lackOfAgreement } }

    public static let regionsAnswer = Check(
        "regions_answer", .warning, about: .group, label: "region down", promise: "every other region answers",
        remedy: "start its peers, or repair the network to them", alert: nil
    ) { facts in facts.withRegion { _ in facts.silentRegions.map(facts.symptom) } }

    public static let regionSwitch = Check(
        "region_switch", .fault, about: .group, label: "not ready for a switch",
        promise: "no switch is open, and a standby region could take over",
        remedy:
            "the peers end it within 10 s of its command if the regions hear each other; otherwise prodha failover --resume continues it, and --rollback undoes it",
        alert: nil,
        explainedBy: [Cause(scope: .oneInvolved, checks: nil)]
    ) { facts in facts.withRegion { [$0.openSwitch.map { Symptom("\($0.text) has not ended") }] } }

    /// The remedy while no region has been active, so that a plain nodeos may still produce.
    public static func firstActivation(_ command: String) -> String {
        "\(command), if no other nodeos produces with the key; to take over from one, give its p2p address: \(command) --take-over HOST:PORT"
    }

    public static let regionActive = Check(
        "region_active", .critical, about: .group, label: "nothing produces", promise: "a region is active",
        remedy: "when no other nodeos produces with the key: prodha activate{region}",
        alert: Alert("ProdhaNothingProduces", "critical")
    ) { facts in
        let evidence: StatusDocument.Evidence = facts.status.evidence
        let production = facts.status.production
        if production.regionActive { return .passed }
        guard production.epoch.isSet else { return .skipped("the group has not begun yet") }
        if production.reason == .groupSuperseded { return .skipped("a survivor continues the group") }
        let others = facts.status.regions
        let takeOver = facts.all.takeOver(with: "prodha activate{region}")
        if let reason = evidence.standbyReason, others.allSatisfy({ $0.report?.state != .active }) {
            return .failed(
                Symptom("prodha has made the region standby, so nothing produces: \(reason)", remedy: takeOver))
        }
        if let choice = facts.choiceOfBranch { return .failed(choice) }
        if facts.hasAskedOtherRegions { return .skipped("other regions were asked") }
        let start = takeOver ?? (facts.isNew ? firstActivation("prodha activate") : nil)
        if others.isEmpty {
            return .failed(
                Symptom(
                    "the only region is standby, so nothing produces", remedy: start,
                    isExpected: facts.isNew))
        }
        return others.allSatisfy {
            $0.report?.state == .standby && $0.isRecent
        }
            ? .failed(Symptom("no region is active, so nothing produces", remedy: start)) : .passed
    }

    public static let blocksMade = Check(
        "blocks_made", .critical, about: .group, label: "no blocks",
        promise: "a scheduled producer has made a block within 3 minutes",
        remedy: "read the log of the leader's nodeos, on {host}", alert: nil,
        explainedBy: Cause.ofLostBlocks + [.anywhere("chain_advances")]
    ) { facts in
        guard facts.status.production.canProduce else { return .skipped("no peer may produce") }
        // A producer that has just entered the schedule may not have had a turn yet.
        let nodeos = facts.status.nodeos
        guard nodeos?.scheduled != false, nodeos?.scheduledForMS.map({ $0 > Thresholds.quiet }) ?? true else {
            return .skipped("no turn was due")
        }
        let last = facts.all.compactMap(\.production.head?.committedAt).max()
        let quiet = last.map { Double(facts.now.unixMilliseconds - $0.unixMilliseconds) }
        let time = quiet ?? facts.status.peer.uptimeMS.value
        return time > Thresholds.quiet.value ? .failed("no block for \(span(time))") : .passed
    }

    private static let chain: [Check] = [
        regionActive,
        Check(
            "chain_advances", .critical, about: .group, label: "no recent block", promise: "the chain's head is recent",
            remedy:
                "if the head of a nodeos rises, wait until it has caught up; otherwise check the p2p links of every nodeos, and compare the head with a node outside",
            alert: Alert("ProdhaHeadIsOld", "critical", after: "30s"),
            explainedBy: [.anywhere("group_current"), .anywhere("chain_final").when { $0.reversibleBlocks != nil }]
                + (Cause.ofLostBlocks + [.anywhere("quorum", "region_active")]).map { $0.when { !$0.isAmongOthers } }
                + [Cause.silentActiveRegion.when { $0.lacksActiveRegion && !$0.isAmongOthers }]
                + [.eachInvolved("p2p_links", "clock")]
        ) { facts in
            let chains = facts.all.compactMap(\.liveChain)
            guard let age = chains.compactMap(\.headAgeMS).min() else { return .skipped("no nodeos answers") }
            let isShared = facts.isAmongOthers
            guard isShared || !facts.status.production.paused else { return .skipped("the region is paused") }
            let limit = facts.isInService && !isShared ? Thresholds.ownHead : Thresholds.sharedHead
            let witnesses = facts.all.filter { $0.liveChain != nil }.map(\.peer.id)
            // The chain may be far ahead of a nodeos that is catching up.
            return age > limit
                ? .failed(
                    Symptom("no nodeos has a recent block: the newest is \(span(age.value)) old", involving: witnesses))
                : .passed
        },
        chainFinal,
        Check(
            "last_turn", .critical, about: .group, label: "turn missed",
            promise: "the chain has kept blocks of the last turn",
            remedy: "prodha history says why", alert: Alert("ProdhaLastTurnEmpty", after: "0s"),
            explainedBy: Cause.ofLostBlocks + [.anywhere("chain_advances", "safety"), .silentActiveRegion]
        ) { $0.lastTurnOutcome },
        Check(
            "short_turns", .critical, about: .group, label: "short turns",
            promise: "the turns do not lose blocks repeatedly",
            remedy: "prodha history says why; if the leader's machine is slow or badly linked: prodha transfer{region}",
            alert: Alert("ProdhaTurnsShort", "critical", after: "0s"),
            explainedBy: Cause.ofLostBlocks + [.anywhere("chain_advances", "safety"), .silentActiveRegion]
        ) { $0.shortTurnsOutcome },
        blocksMade,
        Check(
            "producer_registered", .warning, about: .group, label: "not registered",
            promise: "the system contract knows the producer",
            remedy: "correct nodeos.producers, or register it: cleos system regproducer",
            alert: Alert("ProdhaProducerNotRegistered")
        ) { facts in
            guard let names = facts.all.compactMap(\.liveChain?.unregistered).min(by: { $0.count < $1.count }) else {
                return .skipped("no table of producers was read")
            }
            return names.isEmpty ? .passed : .failed("the chain has no registered producer \(enumeration(names))")
        },
        Check(
            "finalizer_active", .fault, about: .group, label: "no finalizer",
            promise: "the producer's active finalizer key is on a living machine, and votes",
            remedy:
                "set nodeos.finalizer in every file, or activate the leader's key: cleos push action eosio actfinkey",
            alert: Alert("ProdhaFinalizerSilent"),
            // While the group produces, the key should have moved, so this finding has a remedy of its own.
            explainedBy: [
                .anywhere("group_current", "quorum"), .silentActiveRegion,
                Cause(scope: .leader, checks: ["finalizer_key", "finalizer_activation"]),
            ]
        ) { facts in
            guard let active = facts.all.lazy.compactMap(\.liveChain?.activeFinalizers).first, !active.isEmpty else {
                return .skipped("the producer is no finalizer")
            }
            // The old producer votes until it joins, and blocks need not record its votes.
            if facts.isNew, !facts.silentPeers.isEmpty { return .skipped("a peer has not joined yet") }
            return Outcome(finding: active.lazy.compactMap(facts.problem).first)
        },
    ]

    private static let redundancy: [Check] = [
        // The finding stands beside the leader's fault if it has a remedy of its own. Without a successor it has none.
        Check(
            "hand_over", .warning, about: .group, label: "leader stays", promise: "a leader that fails hands over",
            remedy: "prodha transfer{region}", alert: nil, explainedBy: [.anywhere("successor")]
        ) { facts in
            guard let leader = facts.status(of: facts.status.raft.leaderID), let stay = leader.evidence.stay else {
                return .passed
            }
            let text = "peer \(leader.peer.id) \(printable(stay.text, limit: 600))"
            let relation: Symptom.Relation = [.noSuccessor, .noneIsBetter].contains(stay.reason) ? .usual : .unrelated
            return .failed(Symptom(text, remedy: printable(stay.remedy, limit: 300), relation: relation))
        },
        Check(
            "successor", .fault, about: .group, label: "no successor",
            promise: "a peer besides the leader is ready to take over",
            remedy: "correct the findings of the followers: prodha doctor",
            alert: Alert("ProdhaNoSuccessor", "critical"),
            explainedBy: [.eachInvolved("snapshot_pause"), Cause(scope: .eachInvolved, checks: nil)]
        ) { facts in
            let leader = facts.status.raft.leaderID
            guard leader >= 0 else { return .skipped("nobody leads") }
            let isAnyReady = facts.ofEachPeer.contains {
                $0.status.peer.id != leader && !$0.status.peer.isWitness && $0.peerResults.obstacle == nil
            }
            if isAnyReady { return .passed }
            guard facts.members.count > facts.status.raft.quorumSize else {
                return .failed(
                    "no peer can take over in a group of \(facts.members.count)",
                    remedy: "add a machine: prodha member add ID ADDRESS{region}")
            }
            let witnesses = facts.all.flatMap(\.peers).filter(\.witness).map(\.id)
            let spares = facts.members.filter { $0 != leader && !witnesses.contains($0) }
            return .failed(Symptom("no peer is ready to take over", involving: spares))
        },
        Check(
            "independent", .warning, about: .group, label: "single point of failure",
            promise: "no machine has the only finalizer key, or a relay, keosd or broker that the others need",
            remedy: "give the other machines what only this one has; prodha doctor names it",
            alert: Alert("ProdhaSinglePointOfFailure", after: "10m"),
            explainedBy: [.anywhere("finalizer_key", "finalizer_activation"), .anywhere("queue")]
        ) { Outcome($0.singlePointsOfFailure) },
        Check(
            "nodeos_versions", .note, about: .group, label: "versions differ",
            promise: "all nodeos have the same version",
            remedy: "finish the upgrade", alert: Alert("ProdhaNodeosVersionsDiffer", "info", after: "24h")
        ) { facts in facts.difference(in: \.version) { "the versions of nodeos differ: " + $0.joined(separator: "; ") }
        },
        Check(
            "nodeos_lists", .note, about: .group, label: "lists differ",
            promise: "all nodeos have the same whitelists and blacklists",
            remedy: "compare what each nodeos answers at /v1/producer/get_whitelist_blacklist",
            alert: Alert("ProdhaNodeosListsDiffer", "info", after: "1h")
        ) { facts in
            facts.difference(in: \.blockLists) {
                "the whitelists or blacklists of nodeos differ: " + $0.joined(separator: "; ")
            }
        },
    ]
}

extension CheckInput {
    /// - Parameter text: gets one text like "peers 1 and 2 have v1.2.2" for each value.
    fileprivate func difference(in value: (StatusDocument.Chain) -> String?, text: ([String]) -> String)
        -> Check.Outcome
    {
        var peers: [String: [Int]] = [:]
        for status in all {
            if let found = status.liveChain.flatMap(value) { peers[found, default: []].append(status.peer.id) }
        }
        guard !peers.isEmpty else { return .skipped("no nodeos has reported it") }
        let camps = peers.sorted { $0.key < $1.key }.map {
            "\(peerNames($1.sorted())) \($1.count == 1 ? "has" : "have") \($0)"
        }
        return camps.count == 1 ? .passed : .failed(text(camps))
    }

    /// The gate beside the key sees every vote. For a key elsewhere, such as in another region, the chain's record counts.
    fileprivate func problem(of finalizer: StatusDocument.ActiveFinalizer) -> String? {
        guard let key = finalizer.publicKey else { return "the finalizer policy has no key of \(finalizer.producer)" }
        let votesHere = all.compactMap(\.nodeos).contains { nodeos in
            guard nodeos.reachable, let vote = nodeos.finalizers.first(where: { $0.publicKey == key }) else {
                return false
            }
            let head = nodeos.head?.blockNum ?? 0
            return head - min(head, vote.lastVoteBlockNum) <= Thresholds.votes
        }
        if votesHere || finalizer.blocksSinceVote ?? .max <= Thresholds.recordedVotes { return nil }
        return "no living nodeos votes with the active finalizer key of \(finalizer.producer), \(key.prefix(20))..."
    }
}
