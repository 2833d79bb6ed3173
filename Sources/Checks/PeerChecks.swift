// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API

// The checks by which a peer proves that it could take over. Causes stand before their effects, because `status` shows
// only the first fault of a peer.

extension Check {
    public static let ofPeer: [Check] = membership + nodeos + keys + machine

    private static let membership: [Check] = [
        Check(
            "running", .fault, label: "shutting down", promise: "the peer is not shutting down",
            remedy: "systemctl start {service}", alert: Alert("ProdhaPeerStopping")
        ) { $0.withEvidence { $0.shuttingDown ? .failed("it is shutting down") : .passed } },
        Check(
            "group_current", .fault, label: "superseded",
            promise: "no survivor has continued the group without the peer",
            remedy: "on its machine: prodha rejoin", alert: Alert("ProdhaGroupSuperseded", "critical")
        ) { facts in
            facts.status.production.reason == .groupSuperseded
                ? .failed("a survivor has continued the group without it") : .passed
        },
        Check(
            "disk_writes", .fault, label: "disk blocked", promise: "the disk takes writes",
            remedy: "free some space or repair the disk; the peer then continues by itself",
            alert: Alert("ProdhaDiskFull", "critical", after: "0s")
        ) { $0.withEvidence { $0.diskBlocked ? .failed("its disk is full or hangs") : .passed } },
        Check(
            "vote", .fault, label: "no vote", promise: "the peer's vote counts",
            remedy:
                "wait: it gets its vote a few seconds after it has caught up. Under a leader of version 0.1.0: prodha transfer",
            alert: Alert("ProdhaNoVote", after: "10m")
        ) { $0.withEvidence { $0.voter ? .passed : .failed("it has no vote yet, because it started without data") } },
        Check(
            "in_quorum", .fault, label: "cut off", promise: "the peer follows a leader, or leads a quorum",
            remedy: "start the other peers, or repair the network to them", alert: Alert("ProdhaPeerCutOff")
        ) { facts in
            facts.withEvidence {
                if $0.inQuorum { return .passed }
                return .failed(facts.status.raft.role == .leader ? "it hears no quorum" : "it knows no leader")
            }
        },
        Check(
            "file_allows", .fault, label: "file says false", promise: "the peer's file lets it produce",
            remedy: "write is_active_raft_cluster: true into its file, then: systemctl reload {service}",
            alert: Alert("ProdhaForbiddenByFile")
        ) { facts in
            facts.withEvidence {
                $0.forbiddenByFile ? .failed("its file says is_active_raft_cluster: false") : .passed
            }
        },
        maintenance, spareQuorum, peerLinks,
        Check(
            "log", .fault, label: "log behind", promise: "the peer has applied the group's log",
            remedy: "wait until it has caught up; if this lasts, check its disk and its network",
            alert: Alert("ProdhaPeerBehind")
        ) { facts in
            let raft = facts.status.raft
            // A deposed leader may have answered at another moment than the others.
            let term = facts.all.map(\.raft.term).max()
            let best = facts.all.filter { $0.raft.term == term }.map(\.raft.commitIndex).max() ?? 0
            let lag = best - min(best, raft.commitIndex)
            if lag > Margin.entries { return .failed("it is \(lag) entries behind") }
            let unapplied = raft.commitIndex - min(raft.commitIndex, raft.appliedIndex)
            return unapplied > Margin.entries
                ? .failed("it has applied \(raft.appliedIndex) of \(raft.commitIndex) committed entries") : .passed
        },
    ]

    public static let peerLinks = Check(
        "peer_links", .warning, label: "link down", promise: "the peer has a link to every peer that runs",
        remedy: "repair the network between them; the reason is in: journalctl -u {service}",
        alert: Alert("ProdhaLinksDown")
    ) { facts in
        let missing = facts.status.peers.filter { link in
            !link.connected && (facts.survey == nil || facts.others.contains { $0.peer.id == link.id })
        }
        return missing.isEmpty ? .passed : .failed("it has no link to \(peerNames(missing.map(\.id)))")
    }

    public static let maintenance = Check(
        "maintenance", .fault, label: "maintenance", promise: "the peer is not in maintenance",
        remedy: "prodha maintenance off {peer}", alert: Alert("ProdhaMaintenance", "info", after: "12h")
    ) { facts in
        facts.status.maintenance?.contains { $0.peer == facts.status.peer.id } == true
            ? .failed("it is in maintenance") : .passed
    }

    static let spareQuorum = Check(
        "spare_quorum", .fault, label: "too few links", promise: "the peer has links to a quorum without the leader",
        remedy: "start the other peers, or repair the network to them", alert: Alert("ProdhaNoSpareQuorum")
    ) { facts in
        facts.withEvidence { _ in
            let raft = facts.status.raft
            if raft.role == .leader { return .skipped("it leads") }
            if facts.status.peer.witness == true { return .skipped("a witness does not take over") }
            guard raft.leaderID >= 0 else { return .skipped("it knows no leader") }
            let linked = facts.status.peers.count { $0.connected && $0.joining != true && $0.id != raft.leaderID }
            return linked + 1 >= raft.quorumSize
                ? .passed : .failed("it has no links to a quorum without the leader")
        }
    }

    // MARK: - nodeos

    public static let nodeosAnswers = Check(
        "nodeos_answers", .fault, label: "nodeos down", promise: "nodeos answers",
        remedy: "start nodeos, and compare its address with nodeos.http", alert: Alert("ProdhaNodeosDown")
    ) { facts in
        guard let nodeos = facts.status.nodeos else { return .skipped("no nodeos is attached") }
        return nodeos.reachable ? .passed : .failed("its nodeos does not answer")
    }

    private static let nodeos: [Check] = [
        nodeosAnswers,
        Check(
            "nodeos_fits", .fault, label: "wrong nodeos",
            promise: "nodeos is of a supported version, and on the chain that the file describes",
            remedy:
                "correct nodeos.http, write nodeos.producers as prodha status advises, or run Spring 1.x, Leap 4 or Leap 5",
            alert: Alert("ProdhaNodeosWrong")
        ) { facts in
            facts.withNodeos { nodeos in
                if nodeos.condition == .wrongChain { return .failed("its nodeos is on another chain") }
                if nodeos.condition == .unsupported { return .failed("its nodeos cannot be guarded") }
                return facts.status.liveChain?.obstacle == .nodeosOtherProducers
                    ? .failed("it expects to make all blocks, but the chain has other producers") : .passed
            }
        },
        Check(
            "nodeos_tried", .note, label: "untried nodeos",
            promise: "nodeos is not newer than the versions that prodha was tried with",
            remedy: "try a failover on a test chain, and look for a newer prodha", alert: nil
        ) { facts in
            facts.withChain { _, chain in
                guard let text = chain.version else { return .skipped("not known yet") }
                guard let version = NodeosVersion(text), let newest = version.newestTried else {
                    return .failed("its nodeos is \(text), and prodha was tried with no such version")
                }
                if version <= newest { return .passed }
                return .failed("its nodeos is \(text), and prodha was tried only up to \(newest.fullName)")
            }
        },
        Check(
            "nodeos_branch", .fault, label: "diverged", promise: "nodeos is on the group's branch",
            remedy: "if this lasts, restore nodeos from a snapshot of the chain", alert: Alert("ProdhaNodeosDiverged")
        ) { facts in
            facts.withChain { nodeos, chain in
                guard nodeos.condition == .diverged, !chain.steady else { return .passed }
                // Its last block may only be waiting for a commit.
                if facts.status.evidence?.inQuorum == false { return .skipped("the peer has no quorum") }
                return .failed("its nodeos is on another branch")
            }
        },
        Check(
            "nodeos_head", .fault, label: "nodeos behind", promise: "nodeos is at the chain's head",
            remedy: "wait until nodeos has caught up; if this lasts, check its p2p links and its load",
            alert: Alert("ProdhaNodeosBehind")
        ) { facts in
            facts.withChain { nodeos, chain in
                if let lag = chain.lagBlocks { return .failed("its nodeos is \(counted(Int(lag), "block")) behind") }
                let distance = nodeos.distance ?? 0
                return nodeos.condition == .behind && (!chain.steady || distance > Margin.blocks)
                    ? .failed("its nodeos is \(counted(Int(clamping: distance), "block")) behind") : .passed
            }
        },
        Check(
            "p2p_links", .fault, label: "no p2p link", promise: "nodeos has p2p links that need no other peer",
            remedy: "list nodes outside the group in nodeos.p2p.peers, then: systemctl reload {service}",
            alert: Alert("ProdhaNoP2PLinks")
        ) { facts in
            facts.withChain { nodeos, chain in
                guard nodeos.p2p != nil else { return .skipped("there is no p2p gate") }
                if chain.linkedNodes.isEmpty, chain.expectsLinks || chain.amongOthers {
                    return .failed("its nodeos has no p2p link")
                }
                let chains = facts.all.compactMap(\.evidence?.chain)
                let members = Set(chains.compactMap(\.nodeID))
                let leadsOutside = { (chain: StatusDocument.Chain) in !members.isSuperset(of: chain.linkedNodes) }
                // A private chain may consist of the group alone.
                let hasOutside = chain.amongOthers || chains.contains(where: leadsOutside)
                return hasOutside && !leadsOutside(chain)
                    ? .failed("its nodeos has no p2p link to a node outside the group") : .passed
            }
        },
        Check(
            "p2p_peers", .warning, label: "p2p peer down", promise: "all of nodeos.p2p.peers are linked",
            remedy:
                "start that node, or take it out of nodeos.p2p.peers; if the local nodeos closes links, give it max-clients = 0",
            alert: Alert("ProdhaP2PPeerDown", after: "10m")
        ) { facts in
            facts.withNodeos { nodeos in
                guard let p2p = nodeos.p2p else { return .skipped("there is no p2p gate") }
                let down = p2p.peers.filter { !$0.linked && $0.failures >= Margin.dials }
                guard let first = down.first else { return .passed }
                let more = down.count > 1 ? ", and to \(down.count - 1) more" : ""
                return .failed(
                    "its p2p gate has no link to \(first.address)\(first.lastFailure.map { " (\($0))" } ?? "")\(more)")
            }
        },
        Check(
            "p2p_gate", .fault, label: "link past gate", promise: "nodeos has no p2p link past the gate",
            remedy: "remove p2p-peer-address from nodeos's file and command line, let it listen for p2p on loopback "
                + "only, and restart it", alert: Alert("ProdhaLinkPastGate", "critical")
        ) { facts in
            facts.withChain { nodeos, chain in
                guard nodeos.p2p != nil else { return .skipped("there is no p2p gate") }
                guard let links = chain.linksPastGate else { return .skipped("nodeos has no net_api_plugin") }
                return links.isEmpty
                    ? .passed : .failed("its nodeos has a link past the gate, to \(enumeration(links))")
            }
        },
    ]

    // MARK: - Keys and votes

    private static let keys: [Check] = [
        Check(
            "signer", .fault, label: "cannot sign", promise: "every key of the signer makes a test signature",
            remedy: "start keosd and unlock its wallet, or compare nodeos.signer with nodeos's signature-provider",
            alert: Alert("ProdhaSignerFails")
        ) { facts in
            guard facts.status.nodeos?.signer != nil else { return .skipped("there is no signature gate") }
            guard let test = facts.status.evidence?.chain?.signerTest else { return .skipped("not tested yet") }
            return Outcome(finding: test.problem.map { "its signer fails: \($0)" })
        },
        Check(
            "producer_key", .fault, label: "wrong key",
            promise: "the signer's keys satisfy the producer's active, pending and registered authority",
            remedy: "add that key to nodeos.signer.keys and to nodeos's signature-provider, or register the signer's "
                + "key: cleos system regproducer", alert: Alert("ProdhaWrongKey", "critical", after: "30s")
        ) { facts in
            facts.withChain { nodeos, chain in
                guard nodeos.signer != nil else { return .skipped("there is no signature gate") }
                // The authorities would be those of all producers.
                guard chain.obstacle != .nodeosOtherProducers else { return .skipped("the producer is not known") }
                guard let all = chain.authorities, !all.isEmpty else { return .skipped("the chain names no key") }
                guard let unmet = all.first(where: { $0.weight < $0.threshold }) else { return .passed }
                return .failed(
                    "its signer lacks the \(unmet.stage) key of \(unmet.producer), \(enumeration(unmet.missingKeys))")
            }
        },
        Check(
            "finalizer_key", .fault, label: "finalizer key",
            promise: "nodeos's finalizer key is registered, and no other nodeos uses it",
            remedy: "give each nodeos a key of its own, and register it: cleos push action eosio regfinkey",
            alert: Alert("ProdhaFinalizerKey")
        ) { facts in
            facts.withChain { nodeos, chain in
                if nodeos.finalizers?.contains(where: \.shared) == true {
                    return .failed("another nodeos votes with its finalizer key")
                }
                guard let activation = nodeos.finalizerActivation else {
                    return .skipped("nodeos.finalizer is not set")
                }
                if chain.finalizerRegistered == false { return .failed("its finalizer key is not registered") }
                if activation.state == .failed {
                    return .failed("its finalizer key was not activated: \(activation.problem ?? "")")
                }
                return chain.finalizerRegistered == nil ? .skipped("the chain has no table finkeys") : .passed
            }
        },
        Check(
            "finalizer_votes", .fault, label: "no votes arrive", promise: "the other finalizers' votes arrive",
            remedy: "link nodeos to nodes that pass votes on, which need vote-threads",
            alert: Alert("ProdhaNoFinalizerVotes")
        ) { facts in
            facts.withChain { _, chain in
                if chain.obstacle == .nodeosWithoutVotes || chain.blocksWithoutVotes ?? 0 > Margin.votes {
                    return .failed("its nodeos gets no finalizer votes")
                }
                return chain.blocksWithoutVotes == nil ? .skipped("no other finalizers can be seen") : .passed
            }
        },
    ]

    // MARK: - The machine

    private static let machine: [Check] = [
        Check(
            "clock", .fault, label: "clock off", promise: "the clock is within 250 ms of most peers' clocks",
            remedy: "timedatectl set-ntp true", alert: Alert("ProdhaClockOff")
        ) { facts in
            facts.withEvidence { evidence in
                func text(_ offset: Double) -> String { "\(span(abs(offset))) \(offset > 0 ? "ahead of" : "behind")" }
                if let offset = evidence.clockOffsetMS?.value, abs(offset) > Margin.clock.value {
                    return .failed("its clock is \(text(offset)) the other peers'")
                }
                if let offset = facts.status.nodeos?.clockOffsetMS?.value, !Margin.nodeosClock.contains(offset) {
                    return .failed("its nodeos's clock is \(text(offset)) the machine's")
                }
                return evidence.chain?.obstacle == .nodeosClockOff ? .failed("its nodeos's clock is off") : .passed
            }
        },
        Check(
            "nodeos_obeys", .fault, label: "nodeos stuck", promise: "nodeos pauses and produces when it is told to",
            remedy: "read nodeos's log, and restart it if it hangs", alert: Alert("ProdhaNodeosUnwell")
        ) { facts in
            facts.withChain { nodeos, chain in
                nodeos.condition == .well && !chain.steady ? .failed("its nodeos hangs or makes no block") : .passed
            }
        },
        Check(
            "disk_space", .warning, label: "disk nearly full",
            promise: "the disk has 1 GiB or a tenth of its size free",
            remedy: "free some space on the disk of the data directory", alert: Alert("ProdhaDiskNearlyFull")
        ) { facts in
            facts.withEvidence { evidence in
                guard let disk = evidence.disk else { return .skipped("not measured yet") }
                return disk.freeBytes < min(Margin.diskBytes, disk.totalBytes / 10)
                    ? .failed("its disk has only \(disk.freeBytes >> 20) MiB free") : .passed
            }
        },
        Check(
            "certificates", .warning, label: "certificate",
            promise: "the certificates and their authorities are valid for 14 more days",
            remedy: "make new ones with prodha certificate, then: systemctl reload {service}",
            alert: Alert("ProdhaCertificateExpires", after: "0s")
        ) { facts in
            let own = (facts.status.peer.certificates ?? []).map { ("certificate", $0) }
            let all = own + (facts.status.evidence?.authorities ?? []).map { ("certificate authority", $0) }
            guard !all.isEmpty else { return .skipped("there is no TLS") }
            let expiring: [String] = all.compactMap { kind, certificate in
                let left = Double(certificate.expiresAt.unixMilliseconds - facts.now.unixMilliseconds)
                guard left < Margin.certificate.value else { return nil }
                let name = "its \(kind) for \(certificate.use == "peers" ? "other peers" : "its API")"
                return left > 0 ? "\(name) expires in \(span(left))" : "\(name) has expired, so new connections fail"
            }
            return expiring.isEmpty ? .passed : .failed(expiring.joined(separator: "; "))
        },
        files,
        Check(
            "queue", .warning, label: "queue fails", promise: "the message queue can be consumed",
            remedy: "check the broker and the keys under amqp", alert: Alert("ProdhaQueueFailing", "critical")
        ) { facts in
            guard let queue = facts.status.transactions?.queue else { return .skipped("there is no queue") }
            return queue.state == .failing
                ? .failed("it cannot consume the queue \(queue.name): \(queue.reason ?? "why is not known")") : .passed
        },
    ]

    public static let files = Check(
        "files", .warning, label: "files differ", promise: "what runs is what the files say",
        remedy: "prodha validate, then systemctl reload {service}, or restart where the finding says so",
        alert: Alert("ProdhaFilesDiffer", after: "10m")
    ) { facts in
        facts.withEvidence { evidence in
            guard let files = evidence.files else { return .skipped("not read yet") }
            if let problem = files.problem { return .failed("it would not start with its files: \(problem)") }
            guard !files.changed.isEmpty else { return .passed }
            let step = files.needsRestart ? "restart" : "reload"
            return .failed("it needs a \(step) to run with what its files say of \(enumeration(files.changed))")
        }
    }

    /// The outcome for one peer, whatever the others say.
    public func finding(in status: StatusDocument, at now: UTCInstant) -> Finding? {
        CheckResult(self, Facts(status, others: [], now: now), isOfPeer: true).finding
    }
}
