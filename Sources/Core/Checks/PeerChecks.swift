// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// The checks by which a peer proves that it could take over. Causes stand before their effects, because
// `/health/ready` names only the first fault of a peer.

extension Check {
    public static let ofPeer: [Check] = (membership + nodeos + p2p + keys + machine + NodeosFault.allCases.map(\.check))
        .uniqued()

    private static let membership: [Check] = [
        Check(
            "running", .fault, about: .production, label: "shutting down", promise: "the peer is not shutting down",
            remedy: "on {host}: systemctl start {service}", alert: Alert("ProdhaPeerStopping"), bearing: .observed
        ) { $0.status.evidence.shuttingDown ? .it("is shutting down") : .passed },
        Check(
            "group_current", .fault, about: .reserve, label: "superseded",
            promise: "no survivor has continued the group without the peer",
            remedy: "on {host}: prodha rejoin", alert: Alert("ProdhaGroupSuperseded", "critical"), bearing: .observed
        ) { facts in
            facts.status.production.reason == .groupSuperseded
                ? .failed("a survivor has continued the group without it") : .passed
        },
        Check(
            "disk_writes", .fault, about: .production, label: "disk blocked", promise: "the disk takes writes",
            remedy: "on {host}, free some space or repair the disk of data_dir; the peer then continues by itself",
            alert: Alert("ProdhaDiskFull", "critical", after: "0s"), explainedBy: [.own("disk_space")]
        ) { $0.status.evidence.diskBlocked ? .its("disk is full or hangs") : .passed },
        Check(
            "vote", .fault, about: .reserve, label: "no vote", promise: "the peer's vote counts",
            remedy:
                "wait: it gets its vote a few seconds after it has caught up; if not: prodha transfer{region}",
            alert: Alert("ProdhaNoVote", after: "10m"), explainedBy: [.own("one_process", "in_quorum", "disk_writes")],
            bearing: .observed
        ) { facts in
            facts.status.evidence.voter
                ? .passed
                : .failed(Symptom(.it, "has no vote yet, because it started without data", isExpected: true))
        },
        Check(
            "in_quorum", .fault, about: .reserve, label: "cut off",
            promise: "the peer follows a leader, or leads a quorum",
            remedy: "start the other peers, or repair the network to them", alert: Alert("ProdhaPeerCutOff"),
            explainedBy: [.split, .own("running", "disk_writes", "peer_links"), .anywhere("quorum", "production")],
            bearing: .observed
        ) { facts in
            if facts.status.evidence.inQuorum { return .passed }
            return .it(facts.status.raft.role == .leader ? "hears no quorum" : "knows no leader")
        },
        Check(
            "file_allows", .fault, about: .production, label: "file says false",
            promise: "the peer's file lets it produce",
            remedy: "on {host}, write is_active_raft_cluster: true into {file}, then: systemctl reload {service}",
            alert: Alert("ProdhaForbiddenByFile"), bearing: .observed
        ) { facts in
            facts.status.evidence.forbiddenByFile ? .its("file says is_active_raft_cluster: false") : .passed
        },
        maintenance, spareQuorum, peerLinks,
        Check(
            "log", .fault, about: .log, label: "log behind", promise: "the peer has applied the group's log",
            remedy: "wait until it has caught up; if this lasts, check its disk and its network",
            alert: Alert("ProdhaPeerBehind"),
            explainedBy: [.split, .own("disk_writes", "in_quorum", "vote", "peer_links")], bearing: .observed
        ) { facts in
            let raft = facts.status.raft
            // A deposed leader may have answered at another moment than the others.
            let term = facts.all.map(\.raft.term).max()
            let best = facts.all.filter { $0.raft.term == term }.map(\.raft.commitIndex).max() ?? 0
            let lag = best - min(best, raft.commitIndex)
            if lag > Thresholds.entries { return .it("is \(lag) entries behind") }
            let unapplied = raft.commitIndex - min(raft.commitIndex, raft.appliedIndex)
            return unapplied > Thresholds.entries
                ? .it("has applied \(raft.appliedIndex) of \(raft.commitIndex) committed entries") : .passed
        },
    ]

    public static let peerLinks = Check(
        "peer_links", .warning, about: .reserve, label: "link down",
        promise: "the peer has a link to every peer that runs",
        remedy: "repair the network between them; the reason is in: journalctl -u {unit}",
        alert: Alert("ProdhaLinksDown"),
        explainedBy: [.split, .eachInvolved("peers_answer", "running", "peer_links")]
    ) { facts in
        let missing = facts.status.peers.filter { link in
            !link.connected && (facts.region == nil || facts.others.contains { $0.peer.id == link.id })
        }
        guard !missing.isEmpty else { return .passed }
        let ids = missing.map(\.id)
        // The peer with the higher id dials, so it has seen the error.
        let (dialled, dialler) = (min(ids[0], facts.status.peer.id), max(ids[0], facts.status.peer.id))
        let link = facts.status(of: dialler)?.evidence.links.first { $0.peer == dialled }
        let problem = link?.problem.map { " (from peer \(dialler): \($0))" } ?? ""
        return .failed(
            Symptom(
                .it, "has no link to \(peerNames(ids))\(problem)",
                remedy: facts.linkRemedy(to: ids + [facts.status.peer.id]), involving: ids))
    }

    public static let maintenance = Check(
        "maintenance", .fault, about: .reserve, label: "maintenance", promise: "the peer is not in maintenance",
        remedy: "prodha maintenance off {peer}{region}", alert: Alert("ProdhaMaintenance", "info", after: "12h"),
        bearing: .observed
    ) { facts in
        guard facts.isInMaintenance(facts.status.peer.id) else { return .passed }
        return .failed(
            Symptom(
                .it, "is in maintenance", plural: "are in maintenance", remedy: facts.remedyForUnfinishedCommand,
                isExpected: true))
    }

    public static let spareQuorum = Check(
        "spare_quorum", .fault, about: .reserve, label: "too few links",
        promise: "the peer has links to a quorum without the leader",
        remedy: "start the other peers, or repair the network to them", alert: Alert("ProdhaNoSpareQuorum"),
        explainedBy: [.split, .own("peer_links"), .oneInvolved("peers_answer", "vote"), .anywhere("successor")],
        bearing: .irrelevant
    ) { facts in
        let raft = facts.status.raft
        if raft.role == .leader { return .skipped("it leads") }
        if facts.status.peer.isWitness { return .skipped("a witness does not take over") }
        guard raft.leaderID >= 0 else { return .skipped("it knows no leader") }
        let linked = facts.status.peers.count { $0.connected && !$0.joining && $0.id != raft.leaderID }
        let missing = facts.status.peers.filter { !$0.connected || $0.joining }.map(\.id)
        return linked + 1 >= raft.quorumSize
            ? .passed : .failed(Symptom(.it, "has no links to a quorum without the leader", involving: missing))
    }

    // MARK: - nodeos

    /// A call to any peer counts for all, because a producer may call only the leader. It is no fault, so that an operator can
    /// still move the lead or the region.
    public static let producerGuarded: Check = Check(
        "producer_guarded", .warning, about: .reserve, label: "unguarded",
        promise: "a nodeos is attached, or another producer asks the group before it makes a block",
        remedy:
            "add the section nodeos to {file}; if another program asks can_produce before each block, start it, or write external_producer_control: true",
        alert: Alert("ProdhaProducerUnguarded", after: "10m")
    ) { facts in
        guard !facts.status.peer.isWitness else { return .skipped("it is a witness") }
        let isUnguarded: Bool =
            facts.status.production.control == .nobody && !facts.all.contains { $0.production.control == .external }
        return isUnguarded ? .it("has no nodeos, and no producer has called") : .passed
    }

    public static let nodeosAnswers = Check(
        "nodeos_answers", .fault, about: .chainHead, label: "nodeos down", promise: "nodeos answers",
        remedy: "prodha status says why nodeos is down, and names the command",
        alert: Alert("ProdhaNodeosDown"),
        explainedBy: [.own("snapshot_pause", "disk_space", "state_space")], bearing: .observed
    ) { facts in
        facts.status.nodeos == nil ? .skipped("no nodeos is attached") : .passed
    }

    public static let nodeosBranch = Check(
        "nodeos_branch", .fault, about: .chainHead, label: "diverged", promise: "nodeos is on the group's branch",
        remedy: "if this lasts: prodha reinit {name}{config}",
        alert: Alert("ProdhaNodeosDiverged"),
        explainedBy: [
            .split, .anywhere("abandoned_block"), .own("nodeos_fits", "clock", "disk_writes", "log", "p2p_node"),
            .anywhere("safety"), .twoBranches,
        ], bearing: .observed
    ) { facts in
        facts.withChain { nodeos, _ in
            nodeos.condition == .diverged && !facts.status.evidence.inQuorum
                ? .skipped("the peer has no quorum") : .passed
        }
    }

    static let nodeosFits: Check = Check(
        "nodeos_fits", .fault, about: .chainHead, label: "wrong nodeos",
        promise:
            "nodeos is of a supported version, is on the chain of the group and of the active region, and accepts its blocks",
        remedy:
            "correct nodeos.http or nodeos.producers, or run Spring 1.x, Leap 4 or Leap 5",
        alert: Alert("ProdhaNodeosWrong"), bearing: .observed
    ) { facts in
        facts.withNodeos { nodeos in
            (facts.otherChain(of: nodeos) ?? facts.rejectedBlock).map(Outcome.failed) ?? .passed
        }
    }

    static let nodeosHead: Check = Check(
        "nodeos_head", .fault, about: .chainHead, label: "nodeos behind", promise: "nodeos is at the chain's head",
        remedy:
            "wait until nodeos has caught up; if this lasts, check its p2p links and its load; if it has reached a pause_at_block, which is not supported (use prodha pause), call its /v1/producer/resume; if its head stands still for another reason: prodha restart {name}{config}, and if that does not help: prodha reinit {name}{config}",
        alert: Alert("ProdhaNodeosBehind"),
        explainedBy: [
            .split,
            .own(
                "snapshot_pause", "nodeos_fits", "clock", "p2p_node", "disk_writes", "in_quorum", "p2p_links",
                "nodeos_branch", "log"),
        ], bearing: .observed
    ) { facts in
        facts.withChain { _, chain in chain.lagBlocks.map { .failed(.nodeosIsBehind(by: Int($0))) } ?? .passed }
    }

    private static let nodeos: [Check] = [
        producerGuarded, snapshotPause, nodeosAnswers,
        nodeosFits,
        Check(
            "nodeos_tried", .note, about: .reserve, label: "untried nodeos",
            promise: "nodeos is not newer than the versions that prodha was tried with",
            remedy: "try a failover on a test chain, and look for a newer prodha", alert: nil
        ) { facts in
            facts.withChain { _, chain in
                guard let text = chain.version else { return .skipped("not known yet") }
                guard let version = NodeosVersion(text), let newest = version.newestTried else {
                    return .its("nodeos is \(text), and prodha was tried with no such version")
                }
                if version <= newest { return .passed }
                return .its("nodeos is \(text), and prodha was tried only up to \(newest.fullName)")
            }
        },
        nodeosBranch,
        nodeosHead,

    ]

    // MARK: - Keys and votes

    static let signer: Check = Check(
        "signer", .fault, about: .signer, label: "cannot sign",
        promise: "every key of the signer makes a test signature",
        remedy:
            "start keosd or unlock its wallet, as prodha doctor says; or on {host}, correct nodeos.signer in {file}, then: systemctl reload {service}",
        alert: Alert("ProdhaSignerFails")
    ) { facts in
        guard facts.status.nodeos?.signer != nil else { return .skipped("there is no signature gate") }
        if let empty = facts.status.evidence.chain?.emptySlots, empty.requests == .unknownKey {
            return .failed(empty.symptom)
        }
        guard let test = facts.status.evidence.chain?.signerTest else { return .skipped("not tested yet") }
        guard let problem = test.problem else { return .passed }
        return .failed(
            Symptom(
                .its, "\(NodeosFault.signerFailing.text): \(problem)",
                remedy: test.remedy(remoteKeosds: facts.status.remoteKeosds),
                severity: facts.losesTurnsForLackOfSigner ? .critical : nil
            ).from(facts.sourcesOfSigner(problem)))
    }

    static let finalizerVotes: Check = Check(
        "finalizer_votes", .fault, about: .production, label: "no votes arrive",
        promise: "the other finalizers' votes arrive",
        remedy: "link nodeos to nodes that pass votes on, which need vote-threads",
        alert: Alert("ProdhaNoFinalizerVotes"),
        explainedBy: [.own("snapshot_pause", "clock", "p2p_links", "nodeos_head")]
    ) { facts in
        facts.withChain { _, chain in
            if chain.blocksWithoutVotes ?? 0 > Thresholds.votes {
                return .its(NodeosFault.lacksVotes.text).from(["the finalizers"])
            }
            return chain.blocksWithoutVotes == nil ? .skipped("no other finalizers can be seen") : .passed
        }
    }

    private static let keys: [Check] = [
        signer,
        Check(
            "producer_key", .fault, about: .production, label: "wrong key",
            promise: "the signer's keys satisfy the producer's block signing authority, as scheduled and as registered",
            remedy:
                "on {host}, put the private key into a file, and run: prodha key add KEY_FILE --config {file} (with --force if no peer has the key). "
                + "By hand: add that key to nodeos.signer.keys in {file} (public_key and key_file), "
                + "then: systemctl reload {service}; if nodeos has no signature-provider for it, copy its KEOSD line with that key, and restart nodeos",
            alert: Alert("ProdhaWrongKey", "critical", after: "30s"),
            explainedBy: [.own("nodeos_fits")]
        ) { facts in
            facts.withChain { nodeos, chain in
                guard nodeos.signer != nil else { return .skipped("there is no signature gate") }
                // The authorities would be those of all producers.
                guard chain.obstacle != .nodeosOtherProducers else { return .skipped("the producer is not known") }
                guard let all = chain.authorities, !all.isEmpty else { return .skipped("the chain names no key") }
                guard let unmet = all.first(where: { $0.weight < $0.threshold }) else { return .passed }
                let place = unmet.stage == "registered" ? "table of producers" : "\(unmet.stage) schedule"
                return .its(
                    "signer lacks the block signing key of \(unmet.producer) in the \(place), \(enumeration(unmet.missingKeys))"
                ).from(unmet.missingKeys)
            }
        },
        Check(
            "finalizer_key", .fault, about: .reserve, label: "finalizer key",
            promise:
                "the file names nodeos's finalizer key, which is registered, and which no other peer or nodeos has",
            remedy: "give each nodeos a key of its own, and register it: cleos push action eosio regfinkey",
            alert: Alert("ProdhaFinalizerKey"), explainedBy: [.own("nodeos_fits", "one_process")]
        ) { facts in
            facts.withChain { nodeos, chain in
                if case let shared = nodeos.finalizers.filter(\.shared), !shared.isEmpty {
                    return .failed("another nodeos votes with its finalizer key").from(shared.map(\.publicKey))
                }
                guard let activation = nodeos.finalizerActivation else {
                    return .skipped("nodeos.finalizer is not set")
                }
                if let symptom = facts.foreignFinalizerKey { return .failed(symptom) }
                if chain.finalizerRegistered == false { return .its("finalizer key is not registered") }
                if activation.state == .failed {
                    let remedy: String = "correct what the chain's answer names; the leader then tries again by itself"
                    var symptom: Symptom =
                        chain.activationTest?.symptom
                        ?? Symptom(.its, "finalizer key was not activated: \(activation.problem ?? "")", remedy: remedy)
                    symptom.comesWithLead = true
                    return .failed(symptom)
                }
                return chain.finalizerRegistered == nil ? .skipped("the chain has no table finkeys") : .passed
            }
        },
        finalizerActivation,
        finalizerVotes,
    ]

    // MARK: - The machine

    static let clock: Check = Check(
        "clock", .fault, about: .clock, label: "clock off",
        promise: "the clock is within 250 ms of most peers' clocks",
        remedy: "on {host}: timedatectl set-ntp true", alert: Alert("ProdhaClockOff"), bearing: .observed
    ) { facts in
        let evidence: StatusDocument.Evidence = facts.status.evidence
        func text(_ offset: Double) -> String { "\(span(abs(offset))) \(offset > 0 ? "ahead of" : "behind")" }
        if let offset = evidence.clockOffsetMS?.value, abs(offset) > Thresholds.clock.value {
            return .its("clock is \(text(offset)) the other peers'")
        }
        if let offset = facts.status.nodeos?.clockOffsetMS?.value, !Thresholds.nodeosClock.contains(offset) {
            return .its("nodeos's clock is \(text(offset)) the machine's")
        }
        return .passed
    }

    static let nodeosObeys: Check = Check(
        "nodeos_obeys", .fault, about: .production, label: "nodeos stuck",
        promise: "nodeos pauses and produces on request",
        remedy: "on {host}, read nodeos's log; if it hangs: prodha restart {name}{config}",
        alert: Alert("ProdhaNodeosUnwell"),
        explainedBy: [
            .own(
                "snapshot_pause", "nodeos_fits", "clock", "signer", "producer_key", "disk_writes", "p2p_node",
                "finalizer_votes",
                "production_test")
        ], bearing: .observed
    ) { facts in
        facts.withChain { _, chain in chain.emptySlots.map { .failed($0.symptom) } ?? .passed }
    }

    private static let machine: [Check] = [
        clock,
        nodeosObeys,
        productionTest, firstChecks, spareTested, diskSpeed, diskSpace, stateSpace, stopTimeout,
        Check(
            "certificates", .warning, about: .reserve, label: "certificate",
            promise: "the certificates and their authorities are valid for 14 more days",
            remedy: "make new ones with prodha certificate, install them on {host}, then: systemctl reload {service}",
            alert: Alert("ProdhaCertificateExpires", after: "0s")
        ) { facts in
            let own = facts.status.peer.certificates.map { ("certificate", $0) }
            let all = own + facts.status.evidence.authorities.map { ("certificate authority", $0) }
            guard !all.isEmpty else { return .skipped("there is no TLS") }
            let due = all.filter {
                Double($1.expiresAt.unixMilliseconds - facts.now.unixMilliseconds) < Thresholds.certificate.value
            }
            let expiring: [String] = due.map { kind, certificate in
                let left = Double(certificate.expiresAt.unixMilliseconds - facts.now.unixMilliseconds)
                let name =
                    "\(kind) for \(["peers": "other peers", "broker": "the broker"][certificate.use] ?? "its API")"
                return left > 0 ? "\(name) expires in \(span(left))" : "\(name) has expired, so new connections fail"
            }
            // Certificates that were made together expire on one day.
            let days = due.map { "\($0) until day \($1.expiresAt.unixMilliseconds / 86_400_000)" }
            let ofBroker =
                "on {host}, replace the files that the section amqp of {file} names; the next connection uses them"
            let remedy = due.allSatisfy { $1.use == "broker" } ? ofBroker : nil
            return expiring.isEmpty ? .passed : .its(expiring.joined(separator: "; its "), remedy: remedy).from(days)
        },
        Check(
            "reboots", .warning, about: .reserve, label: "reboots itself",
            promise: "unattended-upgrades does not reboot the machine",
            remedy:
                "on {host}, set Unattended-Upgrade::Automatic-Reboot to false in /etc/apt, and reboot one machine at a time yourself",
            alert: Alert("ProdhaAutomaticReboot", after: "10m")
        ) { facts in
            let evidence: StatusDocument.Evidence = facts.status.evidence
            guard let file = evidence.automaticReboot else {
                guard let path = evidence.unreadable?.apt else { return .passed }
                return .failed(.unreadable(path, hiding: "whether its machine reboots by itself"))
            }
            return .its(
                "machine reboots by itself after updates, perhaps together with the others: \(file) says so")
        },
        files,
        Check(
            "queue", .warning, about: .reserve, label: "queue fails", promise: "the message queue can be consumed",
            remedy: "start the broker, or correct the keys under amqp in {file}",
            alert: Alert("ProdhaQueueFailing", "critical")
        ) { facts in
            guard let queue = facts.status.transactions?.queue else { return .skipped("there is no queue") }
            if queue.state == .consuming, let reason = queue.reason {
                return .it("may get no messages from the queue \(queue.name): \(reason)").from([
                    "queue \(queue.name)", reason,
                ])
            }
            if queue.state == .failing {
                return .it("cannot consume the queue \(queue.name): \(queue.reason ?? "why is not known")").from([
                    "queue \(queue.name)", queue.reason ?? "",
                ])
            }
            guard let problem = queue.brokerProblem else { return .passed }
            return .it("cannot use the broker: \(problem)").from([problem])
        },
    ]

    public static let files = Check(
        "files", .warning, about: .reserve, label: "files differ", promise: "what runs is what the files say",
        remedy: "prodha validate, then systemctl reload {service}, or restart where the finding says so",
        alert: Alert("ProdhaFilesDiffer", after: "10m")
    ) { facts in
        let evidence: StatusDocument.Evidence = facts.status.evidence
        guard let files = evidence.files else { return .skipped("not read yet") }
        if let problem = files.problem {
            return .it(
                "would not start with its files: \(problem)",
                remedy:
                    "on {host}, correct that, and check it: prodha validate {file}; then: systemctl reload {service}"
            )
        }
        guard !files.changed.isEmpty else { return .passed }
        let step = files.needsRestart ? "restart" : "reload"
        return .it(
            "needs a \(step) to apply the changes to \(enumeration(files.changed))",
            remedy: (files.needsRestart ? "prodha restart --all{config}; or for this peer alone, " : "")
                + "on {host}: systemctl \(step) {service}")
    }

    /// The outcome for one peer, whatever the others say.
    public func finding(in status: StatusDocument, at now: UTCInstant) -> Finding? {
        CheckResult(self, CheckInput(status, others: [], now: now), isOfPeer: true).finding
    }
}

extension StatusDocument {
    fileprivate var remoteKeosds: [String] {
        Set(evidence.services.filter { $0.kind == .keosd }.map(\.address)).sorted()
    }
}

extension CheckInput {
    fileprivate var rejectedBlock: Symptom? {
        guard let number = status.liveChain?.rejectedBlockNum else { return nil }
        // With a slow clock, nodeos rejects blocks as too early.
        let offsets = [status.evidence.clockOffsetMS, status.nodeos?.clockOffsetMS].compactMap(\.self?.value)
        guard offsets.allSatisfy({ $0 >= Thresholds.nodeosClock.lowerBound }) else { return nil }
        return Symptom(
            .its, "nodeos rejects block \(number) of the chain, and closes each link that brings it",
            remedy:
                "on {host}, read nodeos's log for the reason. If it lacks a protocol feature, install a nodeos that "
                + "has it, or enable it in the folder protocol_features, and restart nodeos",
            label: "rejects blocks"
        ).from(["block \(number)"])
    }

    /// Leadership then goes round, so the lost turns follow from no single peer's finding for long.
    fileprivate var losesTurnsForLackOfSigner: Bool {
        isInService && status.nodeos?.scheduled != false && all.count == members.count
            && all.allSatisfy { $0.peer.isWitness || $0.evidence.chain?.signerTest?.problem != nil }
    }

    /// A peer does not report a keosd on loopback. It may be the one that other peers call on this machine, or one that
    /// gives another peer on this machine the same error.
    fileprivate func sourcesOfSigner(_ problem: String) -> [String] {
        guard status.remoteKeosds.isEmpty else { return status.remoteKeosds }
        let here = others.flatMap(\.remoteKeosds).filter { peers(at: $0).contains(status.peer.id) }
        return here.isEmpty ? ["the signer on \(host(of: status.peer.address))", problem] : here
    }
}
