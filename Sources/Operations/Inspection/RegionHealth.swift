// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API

/// The problems of a region, by severity: alarms, concerns and notices.
extension RegionView {
    public var verdict: ClusterView.Verdict {
        if up == 0 { return .unreachable }
        let isInService = producers.count == 1 || state == .standby
        let isWell =
            up == total && isInService && isCertain && alarms.isEmpty && disagreements.isEmpty && concerns.isEmpty
            && leader?.isSelfDeclared == true && readiness?.isReady != false && openSwitch == nil
        return isWell ? .well : .degraded
    }

    /// Safety violations.
    public var alarms: [String] {
        var alarms: [String] = []
        func named(_ ids: [Int]) -> String {
            enumeration(answers.filter { ids.contains($0.id) }.map { "peer \($0.id) (term \($0.term))" })
        }
        if producers.count > 1 {
            alarms.append(
                "\(producers.count) peers say that they may produce: \(named(producers))\(staleNote(producers))")
        }
        let holders = leaseHolders
        if holders.count > 1, holders != producers {
            alarms.append("\(holders.count) peers say that they hold the lease: \(named(holders))\(staleNote(holders))")
        }
        let leaders = answers.filter { $0.status.raft.role == .leader }
        for (term, claimants) in Dictionary(grouping: leaders, by: \.term).sorted(by: { $0.key < $1.key })
        where claimants.count > 1 {
            alarms.append("\(peerNames(claimants.map(\.id))) both say that they lead in term \(term)")
        }
        for answer in answers where answer.status.production.canProduce {
            let production = answer.status.production
            var contradictions: [String] = []
            if answer.status.raft.role != .leader { contradictions.append("it does not lead") }
            if !answer.status.raft.lease.held { contradictions.append("it holds no lease") }
            if !production.regionActive { contradictions.append("its region is standby") }
            if production.paused { contradictions.append("its region is paused") }
            if contradictions.isEmpty { continue }
            alarms.append("peer \(answer.id) says that it may produce, yet \(enumeration(contradictions))")
        }
        let heads = answers.compactMap { answer in answer.status.production.head.map { (answer.id, $0) } }
        for (number, holders) in Dictionary(grouping: heads, by: \.1.blockNum).sorted(by: { $0.key < $1.key })
        where Set(holders.map(\.1.blockID)).count > 1 {
            let ids = holders.map { "peer \($0.0) has \(printable(String($0.1.blockID.prefix(16))))" }
            alarms.append("block \(number) is committed with different ids: \(enumeration(ids))")
        }
        if let block = answers.compactMap(\.status.nodeos?.signedElsewhere).max(by: { $0.blockNum < $1.blockNum }) {
            alarms.append(
                "a nodeos outside the group has the producer's key and made block \(block.blockNum): find it and stop it"
            )
        }
        return alarms
    }

    /// Answers that are further apart than a lease may both have been true, one after the other.
    private func staleNote(_ ids: [Int]) -> String {
        let instants = answers.filter { ids.contains($0.id) }.map(\.at.unixMilliseconds)
        let lease = answers.map(\.status.raft.lease.expiryMS.value).max() ?? 0
        guard let first = instants.min(), let last = instants.max(), Double(last - first) > lease else { return "" }
        return ", but the answers are \(span(Double(last - first))) apart: look again"
    }

    /// Problems that make the region degraded, other than missing answers and disagreements.
    public var concerns: [String] {
        var concerns = [stopOnAbandonedBlock].compactMap { $0 }
        for peer in peers {
            guard let answer = peer.report.answer, let id = peer.id else { continue }
            let status = answer.status
            if let members = changedMembers?.members, !members.contains(where: { $0.id == id }) {
                concerns.append("peer \(id) was removed from the group and still runs: disable its service")
                continue
            }
            if let lag = peer.lag, lag > ClusterView.maxLag { concerns.append("peer \(id) is \(lag) entries behind") }
            let raft = status.raft
            if raft.commitIndex > raft.appliedIndex, raft.commitIndex - raft.appliedIndex > ClusterView.maxLag {
                concerns.append("peer \(id) has applied \(raft.appliedIndex) of \(raft.commitIndex) committed entries")
            }
            if let best = bestCommitIndex, raft.commitIndex > best {
                concerns.append("peer \(id), of another term, has committed \(raft.commitIndex - best) entries more")
            }
            // Both ends report a broken link; list it once.
            let missing = unlinkedPeers(of: id).filter { !($0 < id && unlinkedPeers(of: $0).contains(id)) }
            if !missing.isEmpty { concerns.append("peer \(id) has no link to \(peerNames(missing))") }
            if let nodeos = status.nodeos, !nodeos.reachable {
                // For the leader, the headline already gives this as the reason why it cannot produce.
                let isInHeadline = peer.isLeader && status.production.reason == .nodeosUnreachable
                if !isInHeadline { concerns.append("peer \(id)'s nodeos does not answer") }
            }
            concerns += Self.expiring(status.peer.certificates ?? [], at: answer.at).map { "peer \(id)'s \($0)" }
            if let queue = status.transactions?.queue, queue.state == .failing {
                concerns.append(
                    "peer \(id) cannot consume the queue \(queue.name): \(queue.reason ?? "why is not known")")
            }
        }
        if [.noLeader, .noQuorum].contains(state.reason), let latencyConcern { concerns.append(latencyConcern) }
        if let quiet, quiet > ClusterView.maxQuiet, isBlockDue { concerns.append("no block for \(span(quiet.value))") }
        if !hasQuorum, !answers.isEmpty, let quorum, state.reason != .noQuorum {
            concerns.append("fewer than the quorum of \(quorum) answer")
        }
        return concerns
    }

    /// False while the producer is outside the chain's schedule, and until it can have had its first turn.
    private var isBlockDue: Bool {
        guard let nodeos = leaderStatus?.nodeos else { return true }
        return nodeos.scheduled != false && nodeos.scheduledForMS.map { $0 > ClusterView.maxQuiet } ?? true
    }

    /// The peers that answered, but to which this peer has no link.
    private func unlinkedPeers(of id: Int) -> [Int] {
        let links = answers.first { $0.id == id }?.status.peers ?? []
        return links.filter { link in !link.connected && answers.contains { $0.id == link.id } }.map(\.id)
    }

    /// Reports that the round trip to a quorum is too long for the configured timings.
    private var latencyConcern: String? {
        guard let quorum else { return nil }
        for answer in answers {
            guard let time = answer.status.peers.compactMap(\.rttMS).reachingQuorum(of: quorum),
                time.value * 2 > answer.status.raft.lease.expiryMS.value
            else { continue }
            return
                "a round trip from peer \(answer.id) to a quorum takes \(span(time.value)), too long for these "
                + "timings: write a longer election_timeout_lower_bound_ms and leadership_expiry_ms into every file"
        }
        return nil
    }

    /// Describes the certificates that have expired or will expire soon.
    private static func expiring(_ certificates: [StatusDocument.Certificate], at now: UTCInstant) -> [String] {
        certificates.compactMap { certificate in
            let left = Double(certificate.expiresAt.unixMilliseconds - now.unixMilliseconds)
            guard left < ClusterView.certificateWarning.value else { return nil }
            let name = "certificate for \(certificate.use == "peers" ? "other peers" : "its API")"
            return left > 0 ? "\(name) expires in \(span(left))" : "\(name) has expired, so new connections fail"
        }
    }

    /// The peers whose block producer is controlled neither by prodha nor by another program.
    var uncontrolled: [Int] {
        answers.filter { $0.status.production.control == .nobody && $0.status.peer.witness != true }.map(\.id)
    }

    /// Hints for the operator. They do not affect the verdict.
    public var notices: [String] {
        var notices = outdatedFileNotices
        if !uncontrolled.isEmpty {
            notices.append(
                "no nodeos is attached to \(peerNames(uncontrolled)), so any with the producer's key makes blocks of its "
                    + "own: give nodeos in the files, or external_producer_control if another program asks can_produce")
        }
        // A member without an API address was not discovered after a change; the file may simply be wrong.
        let origins = peers.map(\.report.target).filter { $0.api != nil }.map(\.origin)
        if origins.contains(.file), origins.contains(.derived) {
            notices.append(
                "the members of \(label) have changed since the configuration file was written: prodha validate --live prints the "
                    + "lines for it")
        }
        for peer in peers {
            let unlinked = peer.status?.nodeos?.p2p?.peers.filter { !$0.linked && $0.failures > 0 } ?? []
            if let first = unlinked.first {
                let why = first.lastFailure.map { ": \(printable($0, limit: 200))" } ?? ""
                notices.append(
                    "the p2p gate of \(peer.name) has no link to \(counted(unlinked.count, "peer")), such as "
                        + "\(printable(first.address))\(why)")
            }
            guard let queue = peer.status?.transactions?.queue, queue.state == .idle, let reason = queue.reason else {
                continue
            }
            notices.append("\(peer.name) does not consume the queue \(printable(queue.name)): \(printable(reason))")
        }
        return notices
    }
}
