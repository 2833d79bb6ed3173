// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// The checks of a peer's way to the chain.

extension Check {
    static let p2p: [Check] = [p2pNode, p2pLinks, p2pPeers, p2pFork, p2pGate]

    /// nodeos closes the links of a node whose clock is wrong, and a gate has no links without its nodeos.
    private static let ofLostLinks = [
        "peers_answer", "running", "snapshot_pause", "nodeos_answers", "nodeos_fits", "clock", "p2p_node",
    ]

    private static let ofSilentRegion = Cause(scope: .hostsOfSources, checks: ["regions_answer"])

    private static let p2pNode = Check(
        "p2p_node", .fault, about: .production, label: "p2p port closed", promise: "the gate reaches nodeos's p2p port",
        remedy:
            "on {host}, write nodeos's p2p-listen-endpoint into nodeos.p2p.node in {file}, then: systemctl restart {service}",
        alert: Alert("ProdhaP2PNodeUnreached"), explainedBy: [.own("snapshot_pause", "nodeos_fits")]
    ) { facts in
        facts.withGate { _, chain in
            chain.unreachedNode.map { .its("gate cannot connect to nodeos's p2p port, \($0)") } ?? .passed
        }
    }

    public static let p2pLinks = Check(
        "p2p_links", .fault, about: .production, label: "no p2p link",
        promise: "nodeos has p2p links that need no other peer",
        remedy:
            "list nodes outside the group in nodeos.p2p.peers, with: prodha config edit",
        alert: Alert("ProdhaNoP2PLinks"),
        explainedBy: [
            .own("group_current"), Cause(scope: .own, checks: ofLostLinks),
            Cause(scope: .eachInvolved, checks: ofLostLinks), .anywhere("peers_answer").when { $0.isIsolated },
            ofSilentRegion,
        ], bearing: .reportedAmongOthers
    ) { facts in
        facts.withGate { p2p, chain in
            let leadsOutside = facts.leadsOutside
            // A private chain may consist of the group alone.
            let hasOutside = chain.amongOthers || facts.all.compactMap(\.evidence.chain).contains(where: leadsOutside)
            let isAlone = chain.linkedNodes.isEmpty && (chain.expectsLinks || chain.amongOthers)
            guard isAlone || hasOutside && !leadsOutside(chain) else { return .passed }
            let text = "nodeos has no p2p link" + (isAlone ? "" : " to a node outside the group")
            // A link that has died silently has no failed attempt yet.
            let down = p2p.peers.filter { isAlone || !$0.linked && $0.failures > 0 }
            // Without any way out, the other producers get none of the leader's blocks.
            let losesBlocks =
                chain.amongOthers && facts.isInService && facts.status.raft.role == .leader
                && facts.status.nodeos?.scheduled != false
                && facts.all.count == facts.members.count
                && !facts.all.compactMap(\.liveChain).contains(where: leadsOutside)
            let severity: Severity? = losesBlocks ? .critical : nil
            // The entries outside count even before an attempt has failed, which is not at the same time on all peers.
            let lost = down + p2p.peers.filter { facts.peers(at: $0.address).isEmpty }
            let sources = lost.isEmpty ? ["the nodes that dial in"] : lost.map { facts.sharedForm(of: $0.address) }
            let unexplained: [StatusDocument.P2P.Peer] = down.filter { !facts.isGateOfDeadNodeosElsewhere($0.address) }
            guard !unexplained.isEmpty else {
                // Among other producers, it is a fault of its own that the way to them leads only through such gates.
                return down.isEmpty || chain.amongOthers
                    ? .failed(Symptom(.its, text, severity: severity).from(sources))
                    : .skipped("the nodeos that it dials in another region are down")
            }
            let machines = unexplained.map { facts.otherPeers(at: $0.address) }
            return .failed(
                Symptom(
                    .its, "\(text): it cannot link to \(listing(down))",
                    remedy: chain.areOfOtherChains(unexplained)
                        ? otherChainRemedy
                        : "start the listed nodes, repair the network to them, or raise max-clients of one that closes the link; or add others to nodeos.p2p.peers, with: prodha config edit",
                    severity: severity, involving: machines.contains([]) ? [] : Array(machines.joined())
                ).from(sources))
        }
    }

    private static let otherChainRemedy =
        "for the gate of another region, follow that region's own finding. Otherwise, "
        + "list only nodes of this chain in nodeos.p2p.peers, with: prodha config edit"

    private static let p2pPeers = Check(
        "p2p_peers", .warning, about: .reserve, label: "p2p peer down", promise: "all of nodeos.p2p.peers are linked",
        remedy:
            "start that node, or repair the network to it. Only if a node outside the group is gone for good, "
            + "take it out of nodeos.p2p.peers, with: prodha config edit. "
            + "If that node closes the link, raise its max-clients and p2p-max-nodes-per-host; if the local nodeos does, give it max-clients = 0",
        alert: Alert("ProdhaP2PPeerDown", after: "10m"),
        explainedBy: [
            .own("group_current"), Cause(scope: .own, checks: ofLostLinks),
            Cause(scope: .oneInvolved, checks: ofLostLinks), .own("p2p_links"), ofSilentRegion,
        ]
    ) { facts in
        facts.withNodeos { nodeos in
            guard let p2p = nodeos.p2p else { return .skipped("there is no p2p gate") }
            let chain = facts.status.liveChain ?? .init()
            let hasEnough = Set(chain.linkedNodes).subtracting(facts.ownNodes).count >= Thresholds.outsideLinks
            let down = p2p.peers.filter {
                !$0.linked && $0.failures >= Thresholds.dials && chain.forkedNodes?.contains($0.address) != true
                    && !facts.isGateOfDeadNodeosElsewhere($0.address)
            }
            // The entries on another peer's machine, or in another region, may have a cause there.
            let remote = down.filter { facts.isInSilentRegion($0.address) }
            let machines = Dictionary(grouping: down.filter { !remote.contains($0) }) {
                facts.otherPeers(at: $0.address)
            }
            let groups: [([Int], [StatusDocument.P2P.Peer])] =
                machines.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { ($0.key, $0.value) }
                + (remote.isEmpty ? [] : [([], remote)])
            return Outcome(
                groups.map { peers, entries in
                    Symptom(
                        .its, "p2p gate has no link to \(listing(entries))",
                        remedy: chain.areOfOtherChains(entries) ? otherChainRemedy : nil,
                        severity: hasEnough ? .note : nil, involving: peers
                    ).from(entries.map { facts.sharedForm(of: $0.address) })
                })
        }
    }

    private static let p2pFork = Check(
        "p2p_fork", .warning, about: .reserve, label: "forked node",
        promise: "no node has other irreversible blocks than nodeos",
        remedy:
            "such a node never returns to the chain by itself, and transactions with its reference blocks are refused. "
            + "If prodha guards it, give its peer to prodha reinit; otherwise start it from a snapshot of this chain. "
            + "After a forced switch, first see in prodha status which branch is the chain",
        alert: Alert("ProdhaNodeForked"),
        explainedBy: [.own("nodeos_branch"), .eachInvolved("nodeos_branch"), .twoBranches]
    ) { facts in
        facts.withGate { p2p, chain in
            let listed = Set(p2p.peers.map(\.address))
            return Outcome(
                (chain.forkedNodes ?? []).prefix(StatusDocument.LinkedNode.limit).map { node in
                    // Anybody can dial in, and claim a fork.
                    Symptom(
                        .its, "nodeos and the node \(printable(node, limit: 100)) are on different forks",
                        remedy: facts.caution(
                            before:
                                "start that node from a snapshot of this chain, or if prodha guards it, give its peer to prodha reinit"
                        ),
                        severity: listed.contains(node) ? nil : .note, involving: facts.otherPeers(at: node)
                    ).from([node])
                })
        }
    }

    static let p2pGate: Check = Check(
        "p2p_gate", .fault, about: .production, label: "link past gate",
        promise: "nodeos has no p2p link past the gate",
        remedy:
            "on {host}, stop a node that dials nodeos's own p2p port, or give it the gate's address. Otherwise let nodeos "
            + "listen for p2p on loopback only, remove p2p-peer-address from nodeos's file and command line, and restart nodeos",
        alert: Alert("ProdhaLinkPastGate", "critical"), explainedBy: [.own("nodeos_fits")], bearing: .observed
    ) { facts in
        facts.withGate { _, chain in
            guard let links = chain.linksPastGate else { return .skipped("nodeos has no net_api_plugin") }
            guard !links.isEmpty else {
                guard let closed = chain.closedLinksPastGate else { return .passed }
                return .failed(
                    Symptom(
                        .its, "nodeos had a link past the gate, to \(enumeration(closed)), which the peer has closed",
                        remedy:
                            "list such nodes in nodeos.p2p.peers, with prodha config edit; on {host}, remove p2p-peer-address from "
                            + "nodeos's file and command line. This note ends when nodeos restarts",
                        severity: .note))
            }
            // A peer of version 0.6.0 only reports such links.
            let result = chain.obstacle == .nodeosLinkPastGate ? ", and gets no signatures" : ""
            return .its("\(NodeosFault.linkPastGate.text), to \(enumeration(links))\(result)")
        }
    }

    private static func listing(_ entries: [StatusDocument.P2P.Peer]) -> String {
        Checks.listing(entries.map { entry in entry.address + (entry.lastFailure.map { " (\($0))" } ?? "") })
    }
}

/// Names the first three.
func listing(_ items: [String]) -> String {
    enumeration(items.prefix(3) + (items.count > 3 ? ["\(items.count - 3) more"] : []))
}

extension StatusDocument.Chain {
    fileprivate func areOfOtherChains(_ entries: [StatusDocument.P2P.Peer]) -> Bool {
        entries.allSatisfy { peersOfOtherChains?.contains($0.address) == true }
    }
}

extension CheckInput {
    fileprivate func leadsOutside(_ chain: StatusDocument.Chain) -> Bool { !ownNodes.isSuperset(of: chain.linkedNodes) }

    /// The region's nodeos answer, and reach at most each other.
    public var lacksOutsideLinks: Bool {
        let running = all.filter { $0.nodeos?.reachable == true }
        // Without a gate, a peer does not see the links.
        return !running.isEmpty
            && running.allSatisfy { $0.nodeos?.p2p != nil && $0.liveChain.map(leadsOutside) == false }
    }

    fileprivate func withGate(_ check: (StatusDocument.P2P, StatusDocument.Chain) -> Check.Outcome) -> Check.Outcome {
        withChain { nodeos, chain in nodeos.p2p.map { check($0, chain) } ?? .skipped("there is no p2p gate") }
    }

    /// The other region has the finding for that nodeos, and its gate takes no links without it.
    fileprivate func isGateOfDeadNodeosElsewhere(_ address: String) -> Bool {
        regions.dropFirst().contains { other in
            let listening: [Int] = other.peers(listeningAt: address, calledBy: self)
            // Behind a port forwarding, only the machine tells whose gate it is.
            let owners: [Int] =
                listening.isEmpty && peers(at: address).isEmpty ? other.peers(at: address, calledBy: self) : listening
            return !owners.isEmpty && owners.allSatisfy { other.status(of: $0)?.nodeos?.reachable == false }
        }
    }

    private func peers(listeningAt address: String, calledBy caller: CheckInput? = nil) -> [Int] {
        peers(at: address, calledBy: caller).filter { peer in
            status(of: peer)?.nodeos?.p2p?.ports?.contains { address.hasSuffix(":\($0)") } == true
        }
    }

    /// The peer whose gate has this address, or else those on its machine.
    fileprivate func otherPeers(at address: String) -> [Int] {
        let listening: [Int] = peers(listeningAt: address)
        return (listening.isEmpty ? peers(at: address) : listening).filter { $0 != status.peer.id }
    }
}
