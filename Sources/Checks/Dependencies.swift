// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API

/// Something that dies with a machine, and that the other peers need.
struct Dependency {
    /// What stops without it; nil for the blocks.
    var duty: Survival.Duty?
    var text: String
    var remedy: String
}

extension Facts {
    var singlePointsOfFailure: [Symptom] {
        // A peer that is missing now may have what the others lack.
        guard all.count == members.count, all.allSatisfy({ $0.nodeos?.reachable != false }) else { return [] }
        return members.flatMap { peer in
            dependencies(of: all.filter { $0.peer.id != peer && $0.peer.witness != true }, on: [peer], machines: [peer])
                .map {
                    Symptom(.it, "must not fail: \($0.text)", remedy: $0.remedy).about(peer)
                }
        }
    }

    /// What the peers that could lead would lack without the lost peers, and without all else on these machines.
    func dependencies(of candidates: [StatusDocument], on lost: Set<Int>, machines: Set<Int>) -> [Dependency] {
        let able = candidates.filter { needForBlocks(of: $0, on: machines) == nil }
        guard !able.isEmpty else { return candidates.prefix(1).compactMap { needForBlocks(of: $0, on: machines) } }
        // Leadership does not move for the queue's sake, so one peer without a broker is enough.
        let broker = able.flatMap { $0.evidence?.services ?? [] }.first {
            $0.kind == .broker && dies($0.address, with: machines)
        }
        let queue = broker.map {
            Dependency(
                duty: .queue, text: "the broker, \($0.address), runs there",
                remedy: "run the broker on other machines, and write its address under amqp in every file")
        }
        return [needForVotes(of: able, on: lost), queue].compactMap(\.self)
    }

    /// Why it cannot be known whether these peers would go on.
    func doubt(about candidates: [StatusDocument], losing lost: Set<Int>, machines: Set<Int>) -> String? {
        if let doubt = doubtAboutFinality(losing: lost) { return doubt }
        guard !machines.isEmpty else { return nil }
        // As in `dependencies`, one peer without a broker is enough.
        let brokers = candidates.flatMap { $0.evidence?.services ?? [] }.filter { $0.kind == .broker }
        if let broker = brokers.first(where: { isPlaceUnknown($0.address) }) {
            return "the broker at \(broker.address) may run there"
        }
        let doubts: [String] = candidates.compactMap { status in
            guard let services = status.evidence?.services else {
                return status.nodeos.map { _ in
                    "the version of peer \(status.peer.id) does not report what it depends on"
                }
            }
            if let need = needForBlocks(of: status, on: machines) { return need.text }
            return services.first { isPlaceUnknown($0.address) }.map {
                "the \($0.kind.rawValue) at \($0.address) may run there"
            }
        }
        return doubts.count == candidates.count ? doubts.first : nil
    }

    private func isPlaceUnknown(_ address: String) -> Bool {
        peers(at: address).isEmpty && !isNumeric(host: host(of: address))
    }

    private func dies(_ address: String, with lost: Set<Int>) -> Bool {
        let owners = isLoopback(host: host(of: address)) ? [] : peers(at: address)
        return !owners.isEmpty && lost.isSuperset(of: owners)
    }

    private func needForBlocks(of status: StatusDocument, on lost: Set<Int>) -> Dependency? {
        if let service = status.evidence?.services?.first(where: { $0.kind != .broker && dies($0.address, with: lost) })
        {
            let name = service.kind.rawValue
            return Dependency(
                text: "the \(name) of peer \(status.peer.id), \(service.address), runs there",
                remedy: "give each machine a \(name) of its own, and write its address into that machine's file")
        }
        // A list that was cut off proves nothing.
        guard let links = status.liveChain?.linkedAddresses, links.count < StatusDocument.LinkedNode.limit else {
            return nil
        }
        let members = ownNodes
        let outside = links.filter { !members.contains($0.nodeID) }.map(\.address)
        guard !outside.isEmpty, outside.allSatisfy({ dies($0, with: lost) }) else { return nil }
        return Dependency(
            text: "the others' only p2p way out of the group, \(enumeration(outside)), runs there",
            remedy: "add a node on another machine to nodeos.p2p.peers in every file, and reload the peers")
    }

    // MARK: - Finalizers

    private var finalizerPolicy: StatusDocument.FinalizerPolicy? {
        all.lazy.compactMap(\.liveChain?.finalizerPolicy).first
    }

    /// The keys with which these peers' nodeos vote now.
    private func finalizerKeys(of peers: Set<Int>) -> [String] {
        all.filter { peers.contains($0.peer.id) }.compactMap(\.nodeos).filter(\.reachable).flatMap { nodeos in
            let head = nodeos.head?.blockNum ?? 0
            return (nodeos.finalizers ?? []).filter { head - min(head, $0.lastVoteBlockNum) <= Margin.votes }.map(
                \.publicKey)
        }
    }

    /// `needForVotes` takes the keys that it does not see for those of other machines. That needs every nodeos in view.
    private func doubtAboutFinality(losing lost: Set<Int>) -> String? {
        guard !isAmongOthers else { return nil }
        guard let policy = finalizerPolicy else {
            return finalizerKeys(of: Set(members)).isEmpty ? nil : "the finalizer policy is not known"
        }
        let inView = Set(ofEachPeer.filter(\.areVotesKnown).map(\.status.peer.id))
        let seen = finalizerKeys(of: inView.subtracting(lost))
        if policy.isReached(by: { start in seen.contains { $0.starts(with: start) } }) { return nil }
        let unseen = members.filter { !inView.contains($0) }
        return unseen.isEmpty ? nil : "finality may need votes that are not seen, from \(peerNames(unseen))"
    }

    /// This peer's nodeos votes and can go on voting, or it has had the chance and has no key that counts.
    private var areVotesKnown: Bool {
        guard let nodeos = status.nodeos else { return true }
        let needed = [
            "nodeos_answers", "nodeos_obeys", "nodeos_fits", "nodeos_branch", "nodeos_head", "p2p_node", "p2p_links",
        ]
        guard peerResults.filter({ needed.contains($0.check.name) }).obstacle == nil else { return false }
        guard nodeos.finalizers?.isEmpty == false else { return status.peer.uptimeMS.value > Margin.firstVote.value }
        return !finalizerKeys(of: [status.peer.id]).isEmpty
    }

    private func needForVotes(of candidates: [StatusDocument], on lost: Set<Int>) -> Dependency? {
        let (gone, left) = (finalizerKeys(of: lost), finalizerKeys(of: Set(members).subtracting(lost)))
        guard !gone.isEmpty else { return nil }
        if !isAmongOthers, let policy = finalizerPolicy {
            // A key that is not seen here votes elsewhere, unless it may be that of a nodeos that is down.
            let isComplete = all.count == members.count && all.allSatisfy { $0.nodeos?.reachable != false }
            let isReached = policy.isReached { start in
                let isEntry = { (key: String) in key.starts(with: start) }
                return left.contains(where: isEntry) || !gone.contains(where: isEntry) && isComplete
            }
            guard !isReached else { return nil }
            return Dependency(
                duty: .finality,
                text: "the other finalizer keys do not reach the threshold, and nodeos stops at max-reversible-blocks",
                remedy:
                    "give each nodeos a finalizer key of its own, and set a policy whose threshold the others reach without any one"
            )
        }
        let canActivate = candidates.allSatisfy {
            $0.nodeos?.finalizerActivation != nil && $0.liveChain?.finalizerRegistered != false
        }
        guard left.isEmpty, !canActivate || !isAmongOthers else { return nil }
        return Dependency(
            duty: .votes, text: "the only usable finalizer key is there",
            remedy:
                "give each nodeos a finalizer key of its own, register it with regfinkey, and set nodeos.finalizer in every file"
        )
    }
}

extension StatusDocument.FinalizerPolicy {
    /// - Parameter votes: gets the start of a key.
    fileprivate func isReached(by votes: (String) -> Bool) -> Bool {
        finalizers.filter { votes($0.keyStart) }.reduce(0) { $0 + Double($1.weight) } >= Double(threshold)
    }
}
