// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// Something that dies with a machine or a region, and that the other peers need.
struct Dependency {
    /// What stops without it; nil for the blocks.
    var duty: Survival.Duty?
    var text: String
    var remedy: String
}

extension CheckInput {
    var singlePointsOfFailure: [Symptom] {
        // A peer that is missing now may have what the others lack.
        guard isComplete else { return [] }
        return members.flatMap { peer in
            let others = all.filter { $0.peer.id != peer && !$0.peer.isWitness }
            return dependencies(of: others, in: Outage(peers: [peer], machines: [peer])).map {
                Symptom(.it, "must not fail: \($0.text)", remedy: $0.remedy).about(peer)
            }
        }
    }

    /// Every peer and every nodeos of the region answers.
    var isComplete: Bool { all.count == members.count && all.allSatisfy { $0.nodeos?.reachable != false } }

    /// What the peers that could lead would lack.
    func dependencies(of candidates: [StatusDocument], in outage: Outage) -> [Dependency] {
        let able = candidates.filter { needForBlocks(of: $0, in: outage) == nil }
        guard !able.isEmpty else { return candidates.prefix(1).compactMap { needForBlocks(of: $0, in: outage) } }
        let ofRegion = outage.region.map { needs(of: able, toReplace: $0) } ?? []
        return [needForVotes(of: able, in: outage), needForBroker(of: able, in: outage)].compactMap(\.self) + ofRegion
    }

    /// Why it cannot be known whether these peers would go on.
    func doubt(about candidates: [StatusDocument], in outage: Outage) -> String? {
        if let doubt = doubtAboutFinality(in: outage) ?? doubtAboutActivation(by: candidates, in: outage) {
            return doubt
        }
        guard !outage.machines.isEmpty || outage.region != nil else { return nil }
        // Not for a restart: a peer of 0.6.0 never measures its disk, and its neighbour's upgrade must not wait for that.
        if let doubt = doubtAboutDisks(without: outage.peers) { return doubt }
        func isPlaceUnknown(_ address: String) -> Bool {
            peers(at: address).isEmpty && outage.region?.peers(at: address, calledBy: self).isEmpty != false
                && !hosts(of: address).contains(where: isNumeric)
        }
        for brokers in candidates.map(\.brokers)
        where brokers.allSatisfy({ isPlaceUnknown($0) || dies($0, in: outage) }) {
            if let broker = brokers.first(where: isPlaceUnknown) { return "the broker at \(broker) may run there" }
        }
        let doubts: [String] = candidates.compactMap { status in
            if let need = needForBlocks(of: status, in: outage) { return need.text }
            if isAmongOthers, status.liveChain?.linkedAddresses?.isEmpty == true {
                return "peer \(status.peer.id) has no p2p link now"
            }
            return status.evidence.services.first { $0.kind != .broker && isPlaceUnknown($0.address) }.map {
                "the \($0.kind.rawValue) at \($0.address) may run there"
            }
        }
        return doubts.count == candidates.count ? doubts.first : nil
    }

    func dies(_ address: String, in outage: Outage) -> Bool {
        guard !isLoopback(host: host(of: address)) else { return false }
        let owners = peers(at: address)
        return owners.isEmpty
            ? outage.region?.peers(at: address, calledBy: self).isEmpty == false
            : outage.machines.isSuperset(of: owners)
    }

    /// Leadership does not move for the queue's sake, so one peer without a broker is enough.
    private func needForBroker(of candidates: [StatusDocument], in outage: Outage) -> Dependency? {
        if let lost = candidates.map(\.brokers).first(where: { !$0.isEmpty && $0.allSatisfy { dies($0, in: outage) } })
        {
            return Dependency(
                duty: .queue, text: "the broker, \(enumeration(lost)), runs there",
                remedy: "run the broker on other machines, and write its address under amqp in every file")
        }
        let endsConsumer = all.contains {
            outage.peers.contains($0.peer.id) && $0.transactions?.queue?.state == .consuming
        }
        guard endsConsumer || outage.region != nil else { return nil }
        for status in candidates {
            guard let problem = status.transactions?.queue?.brokerProblem else { continue }
            return Dependency(
                duty: .queue,
                text: "peer \(status.peer.id) of \(name) cannot use the broker: \(printable(problem, limit: 400))",
                remedy: "let \(name) reach the broker, or correct the keys under amqp in its files")
        }
        return nil
    }

    private func needForBlocks(of status: StatusDocument, in outage: Outage) -> Dependency? {
        if let service = status.evidence.services.first(where: { $0.kind != .broker && dies($0.address, in: outage) }) {
            let name = service.kind.rawValue
            return Dependency(
                text: "the \(name) of peer \(status.peer.id), \(service.address), runs there",
                remedy: "give each machine a \(name) of its own, and write its address into that machine's file")
        }
        // A list that was cut off proves nothing.
        guard let links = status.liveChain?.linkedAddresses, links.count < StatusDocument.LinkedNode.limit else {
            return nil
        }
        let members = ownNodes.union(outage.region?.ownNodes ?? [])
        let outside = links.filter { !members.contains($0.nodeID) }.map(\.address)
        guard outside.allSatisfy({ dies($0, in: outage) }) else { return nil }
        let remedy = "add a node on another machine to nodeos.p2p.peers, with: prodha config edit"
        guard let region = outage.region else {
            let text = "the others' only p2p way out of the group, \(enumeration(outside)), runs there"
            return outside.isEmpty ? nil : Dependency(text: text, remedy: remedy)
        }
        // A sole producer makes its blocks without any link.
        guard isAmongOthers, !links.isEmpty else { return nil }
        let missing = nodesReachedOnly(by: region)
        let names = missing.isEmpty ? "" : "; only \(region.name) reaches \(listing(missing))"
        return Dependency(
            text: "\(name) has no p2p link to other producers but through \(region.name)\(names)", remedy: remedy)
    }

    // MARK: - Finalizers

    private var finalizerPolicy: StatusDocument.FinalizerPolicy? {
        all.lazy.compactMap(\.liveChain?.finalizerPolicy).first
    }

    /// The keys with which these peers' nodeos vote now.
    private func finalizerKeys(of peers: Set<Int>) -> [String] {
        all.filter { peers.contains($0.peer.id) }.compactMap(\.nodeos).filter(\.reachable).flatMap { nodeos in
            let head = nodeos.head?.blockNum ?? 0
            return nodeos.finalizers.filter { head - min(head, $0.lastVoteBlockNum) <= Thresholds.votes }.map(
                \.publicKey)
        }
    }

    /// `needForVotes` takes the keys that it does not see for those of other machines. That needs every nodeos in view.
    private func doubtAboutFinality(in outage: Outage) -> String? {
        guard !isAmongOthers else { return nil }
        guard let policy = finalizerPolicy else {
            return finalizerKeys(of: Set(members)).isEmpty ? nil : "the finalizer policy is not known"
        }
        let inView = Set(ofEachPeer.filter(\.areVotesKnown).map(\.status.peer.id))
        let seen = finalizerKeys(of: inView.subtracting(outage.peers))
        if policy.isReached(by: seen) { return nil }
        let unseen = members.filter { !inView.contains($0) }
        guard unseen.isEmpty else { return "finality may need votes that are not seen, from \(peerNames(unseen))" }
        if let region = outage.region, !region.isComplete {
            return "finality may need votes that are not seen, from \(region.name)"
        }
        guard policy.finalizers.contains(where: { $0.voteLagBlocks == nil }) else { return nil }
        return "finality needs finalizers elsewhere, and no peer reports whether they vote"
    }

    /// `needForVotes` counts on each activation that is not known to fail. One peer's test proves the account for all.
    /// Without the table of keys, `nodeos.finalizer.system_account` may not be the contract that has `actfinkey`.
    private func doubtAboutActivation(by candidates: [StatusDocument], in outage: Outage) -> String? {
        let (gone, left): ([String], [String]) = votingKeys(in: outage)
        guard isAmongOthers, !gone.isEmpty, left.isEmpty,
            candidates.allSatisfy({ $0.liveChain?.activationTest == nil || $0.liveChain?.finalizerRegistered == nil })
        else { return nil }
        return "no peer that is left has tested whether the chain would let it activate its finalizer key"
    }

    private func votingKeys(in outage: Outage) -> (gone: [String], left: [String]) {
        let ofRegion: [String] = outage.region.map { $0.finalizerKeys(of: Set($0.members)) } ?? []
        return (finalizerKeys(of: outage.peers) + ofRegion, finalizerKeys(of: Set(members).subtracting(outage.peers)))
    }

    /// For a forced switch, when nobody can say which keys the lost region has.
    public var riskToFinalityAlone: Symptom? {
        guard !isAmongOthers, let policy = finalizerPolicy, !policy.isReached(by: finalizerKeys(of: Set(members)))
        else {
            return nil
        }
        return Symptom(
            "the finalizer keys that vote in \(name) do not reach the threshold by themselves",
            remedy:
                "unless finalizers in a third place vote, no block becomes irreversible; then \(Check.finalityRunbook)")
    }

    private var doesNodeosFollowChain: Bool {
        let needed = [
            "nodeos_answers", "nodeos_obeys", "nodeos_fits", "nodeos_branch", "nodeos_head", "p2p_node", "p2p_links",
        ]
        return peerResults.filter { needed.contains($0.check.name) }.obstacle == nil
    }

    /// A nodeos without the chain's data finds no key in the chain's table, whatever is registered.
    private var isFinalizerKeyUnregistered: Bool {
        status.liveChain?.finalizerRegistered == false && doesNodeosFollowChain
    }

    /// This peer's nodeos votes and can go on voting, or it has had the chance and has no key that counts.
    private var areVotesKnown: Bool {
        guard let nodeos = status.nodeos else { return true }
        guard doesNodeosFollowChain else { return false }
        guard !nodeos.finalizers.isEmpty else { return status.peer.uptimeMS.value > Thresholds.firstVote.value }
        return !finalizerKeys(of: [status.peer.id]).isEmpty
    }

    private func needForVotes(of candidates: [StatusDocument], in outage: Outage) -> Dependency? {
        let (gone, left): ([String], [String]) = votingKeys(in: outage)
        guard !gone.isEmpty else { return nil }
        let ids = candidates.map(\.peer.id)
        let canActivate = ofEachPeer.filter { ids.contains($0.status.peer.id) }.allSatisfy {
            $0.status.nodeos?.finalizerActivation != nil && !$0.isFinalizerKeyUnregistered
                && $0.status.liveChain?.activationTest?.obstacle == nil
        }
        // Before a restart, the next leader activates its key while the old one still votes.
        let isReplacedFirst = isAmongOthers && canActivate && outage.machines.isEmpty && outage.region == nil
        if let policy = finalizerPolicy, !isReplacedFirst {
            let need = needForThreshold(of: policy, keeping: left, losing: gone, in: outage)
            if need != nil || !isAmongOthers { return need }
        }
        guard left.isEmpty, !canActivate || !isAmongOthers else { return nil }
        for status in candidates where isAmongOthers {
            guard let symptom = status.liveChain?.activationTest?.symptom else { continue }
            let finding: Finding = Finding(
                .finalizerActivation, symptom.about(status.peer.id), at: whereabouts(of: status.peer.id))
            return Dependency(duty: .votes, text: finding.sentence, remedy: finding.remedy)
        }
        return Dependency(
            duty: .votes, text: "the only usable finalizer key is there",
            remedy:
                "give each nodeos a finalizer key of its own, register it with regfinkey, and set nodeos.finalizer in every file"
        )
    }

    /// `actfinkey` is no way out, because a new policy takes effect only when its block is irreversible under the old one.
    private func needForThreshold(
        of policy: StatusDocument.FinalizerPolicy, keeping left: [String], losing gone: [String], in outage: Outage
    ) -> Dependency? {
        // A key that is not seen here votes elsewhere, unless it is silent, or may be that of a nodeos that is down. Among other
        // producers, the policy has only one key of the group.
        let areUnseenKeysElsewhere = isAmongOthers || isComplete || outage.region != nil
        func isReached(without silent: [String]) -> Bool {
            policy.isReached { start in
                let isEntry = { (key: String) in key.starts(with: start) }
                return left.contains(where: isEntry)
                    || !(gone + silent).contains(where: isEntry) && areUnseenKeysElsewhere
            }
        }
        let silent = policy.finalizers.filter { $0.voteLagBlocks ?? 0 > Thresholds.votes }.map(\.keyStart)
        guard !isReached(without: silent) else { return nil }
        guard !isReached(without: []) else {
            let names = listing(silent.map { printable($0) + "..." })
            return Dependency(
                duty: .finality, text: "the threshold then needs \(names), of which the chain has no recent vote",
                remedy: isAmongOthers
                    ? "ask the producers of those keys to start their finalizers"
                    : "start the nodeos that has such a finalizer key, and link it to each region")
        }
        let ofChain =
            "only more finalizers in the chain's policy end this. Until then, keep a copy of the active finalizer key: "
            + "another key can be activated only while that one votes"
        let ofMachine =
            "give each nodeos a finalizer key of its own, and set a policy whose threshold the others reach without any one"
        let ofRegion =
            "set a policy with the keys of all regions and a finalizer in a third place; prodha setup --add-region "
            + "prints it, also for a region that exists"
        return Dependency(
            duty: .finality,
            text: "the other finalizer keys do not reach the threshold, and nodeos stops at max-reversible-blocks",
            remedy: isAmongOthers ? ofChain : outage.region == nil ? ofMachine : ofRegion)
    }
}

extension StatusDocument {
    fileprivate var brokers: [String] { evidence.services.filter { $0.kind == .broker }.map(\.address) }
}

extension StatusDocument.FinalizerPolicy {
    fileprivate func isReached(by keys: [String]) -> Bool {
        isReached { start in keys.contains { $0.starts(with: start) } }
    }

    /// - Parameter votes: gets the start of a key.
    fileprivate func isReached(by votes: (String) -> Bool) -> Bool {
        finalizers.filter { votes($0.keyStart) }.reduce(0) { $0 + Double($1.weight) } >= Double(threshold)
    }
}
