// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// What a standby needs beyond blocks in order to replace the active region. A drill shows none of it, because the old region
// still runs. `Survival.swift` gives the verdict.

extension Check {
    static let finalityRunbook = "see \(Runbook.finalityLost.file)"
    public static let locksRunbook = "see \"The final branch is gone\" in branches.md"

    public static let regionLoss = Check(
        "region_loss", .warning, about: .group, label: "needs other region",
        promise: "the region could serve without any other one",
        remedy: "give this region what only the other one has; prodha doctor names it", alert: nil
    ) { facts in
        facts.withRegion { _ in
            facts.regionsThatMatter.flatMap { other in
                // The faults of its own peers are findings of their own.
                guard facts.isComplete else { return [Symptom]() }
                let needs = facts.dependencies(
                    of: facts.all.filter { !$0.peer.isWitness }, in: Outage(region: other))
                return needs.map { need in
                    let verdict: Survival =
                        need.duty.map { .impaired([$0], because: need.text) } ?? .stops(because: need.text)
                    return Symptom(
                        "loss of region \(other.name): \(verdict.text)", remedy: need.remedy, relation: .unrelated)
                }
            }
        }
    }
}

extension CheckInput {
    var name: String { printable(status.peer.region, limit: 64) }

    /// The other regions that answer. One standby need not outlive another.
    public var regionsThatMatter: [CheckInput] {
        otherRegions.filter { status.production.regionActive != $0.status.production.regionActive }
    }

    func needs(of candidates: [StatusDocument], toReplace other: CheckInput) -> [Dependency] {
        guard other.status.production.regionActive else { return [] }
        let deaf = [(other, self), (self, other)].filter { $0.0.hasHadTimeToHear }.compactMap {
            $0.troubleHearing($1.name)
        }
        return [needForQueue(of: candidates, like: other), needForOutsideNodes(of: other)].compactMap(\.self)
            + deaf.map { Dependency(duty: .fencing, text: $0.predicate, remedy: $0.remedy) }
    }

    // MARK: - The queue

    private func needForQueue(of candidates: [StatusDocument], like other: CheckInput) -> Dependency? {
        guard let queue = other.all.lazy.compactMap(\.transactions?.queue).first else { return nil }
        let queueName = printable(queue.name, limit: 80)
        let without = candidates.filter { $0.transactions?.queue?.name != queue.name }.map(\.peer.id).sorted()
        guard without.isEmpty else {
            return Dependency(
                duty: .queue,
                text: "\(other.name) consumes the queue \(queueName), and \(peerNames(without)) of \(name) would not",
                remedy:
                    "give the peers of \(name) the same section amqp, and restart them; prodha setup --queue writes it")
        }
        return nil
    }

    // MARK: - Nodes outside

    /// Among other producers, every node has other ways to the blocks, and `needForBlocks` asks for one link.
    private func needForOutsideNodes(of other: CheckInput) -> Dependency? {
        let missing = nodesReachedOnly(by: other)
        guard !isAmongOthers, !missing.isEmpty else { return nil }
        return Dependency(
            duty: .outsideNodes, text: "only \(other.name) has a p2p link to \(listing(missing))",
            remedy:
                "list each such node in nodeos.p2p.peers, with prodha config edit. Otherwise it gets no "
                + "blocks after a forced switch, and forks if it is ahead of \(name)")
    }

    /// The addresses of the nodes outside all regions that would outlive the other region, and have a link only to that.
    func nodesReachedOnly(by other: CheckInput) -> [String] {
        let lists = all.compactMap(\.liveChain?.linkedAddresses)
        // A list that was cut off proves nothing.
        guard !lists.isEmpty, lists.allSatisfy({ $0.count < StatusDocument.LinkedNode.limit }) else { return [] }
        let members = ([self] + otherRegions).flatMap(\.ownNodes)
        let reached = Set((lists.joined().map(\.nodeID) + members).map(StatusDocument.LinkedNode.identity))
        return other.all.flatMap { $0.liveChain?.linkedAddresses ?? [] }
            .filter { !reached.contains(StatusDocument.LinkedNode.identity($0.nodeID)) }
            .filter { !dies($0.address, in: Outage(region: other)) }
            .uniqued { StatusDocument.LinkedNode.identity($0.nodeID) }.map { link in
                let isListed = other.all.contains {
                    $0.nodeos?.p2p?.peers.contains { $0.address == link.address } == true
                }
                return isListed ? link.address : "the node on \(host(of: link.address))"
            }.uniqued().sorted()
    }

    // MARK: - Hearing

    private var hasHadTimeToHear: Bool { all.contains { $0.peer.uptimeMS > Thresholds.regionReport } }

    /// Nil if a peer has heard that region lately.
    public func troubleHearing(_ other: String) -> Finding? {
        let entries = all.flatMap(\.regions).filter { $0.name == other }
        guard !entries.isEmpty else {
            let text = "the peers of \(name) do not know of \(other)"
            return Finding(
                .regionNotListed, Symptom(text, remedy: "list it under regions in their files"), region: name)
        }
        let age = entries.compactMap(\.ageMS).min()
        guard age.map({ $0 > Thresholds.regionReport }) ?? true else { return nil }
        let symptom = Symptom(
            "\(name) has not heard \(other) \(age.map { "for \(span($0.value))" } ?? "yet")",
            remedy: "check that its peers reach the APIs that the files name, and with https trust their certificates "
                + "(api.tls.ca_file)")
        return Finding(.regionNotHeard, symptom, region: name)
    }
}
