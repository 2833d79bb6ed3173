// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import Checks
import Configuration
import Gate
import Guard
import Raft
import ReplicatedState
import Transport
import Vocabulary

// Puts together the facts of the checks, from the peer's state and from the last results of `Readiness`.

extension PeerSnapshot {
    var facts: CheckInput {
        let others = probes.others.filter { isLinked(to: PeerID($0.peer.id)) }
        return CheckInput(status, others: others, now: time)
    }

    var evidence: StatusDocument.Evidence {
        var evidence = StatusDocument.Evidence(service: UsualFile.service(of: configuration.file, peer: id.value))
        evidence.takesRequests = RootRequestFiles.ofThisPeer == nil ? nil : true
        evidence.voter = replica.raft.isVoter
        evidence.inQuorum = replica.isInQuorum(at: now)
        evidence.shuttingDown = replica.isShuttingDown
        evidence.forbiddenByFile = replica.isForbidden()
        evidence.diskBlocked = replica.raft.storageIsBlocked || replica.raft.isBacklogged
        evidence.writeMS = writeTime.map { Milliseconds($0) }
        evidence.peersOfOtherGroups = links.filter(\.value.isOfAnotherGroup).map(\.key.value).sorted()
        evidence.clockOffsetMS = clockLead.map { Milliseconds($0) }
        evidence.disk = probes.files.disk
        evidence.nodeosDisks = probes.files.nodeosDisks
        evidence.diskThreshold = configuration.nodeos.diskThreshold
        evidence.diskReserveGibibytes = configuration.nodeos.diskReserveGibibytes
        evidence.stopLimit = probes.files.stopLimit
        evidence.stateFile = probes.files.stateFile
        evidence.outage = probes.outage
        evidence.file = configuration.file
        evidence.links = links.sorted { $0.key < $1.key }.map { peer, link in
            let problem = link.address == nil ? link.lastFailure.map { printable($0, limit: 300) } : nil
            var entry: StatusDocument.PeerLink = .init(
                peer: peer.value, address: link.address, problem: problem, copies: link.copies)
            entry.outdated = link.outdatedVersion?.description
            return entry
        }
        evidence.services = configuration.remoteServices.map { .init($0.kind, at: "\($0.address)") }
        evidence.hosts = hosts.isEmpty ? nil : hosts
        evidence.authorities = probes.files.authorities
        evidence.files = probes.files.files
        evidence.snapshots = probes.files.snapshots
        evidence.snapshots?.earliestBlockNumInLog = replica.blocks.firstHeight(from: 0)
        evidence.automaticReboot = probes.files.automaticReboot
        evidence.unreadable = probes.files.unreadable == .init() ? nil : probes.files.unreadable
        evidence.chain = nodeos?.evidence
        evidence.stay = nodeos?.stay
        evidence.standbyReason = replica.reasonOfStandby
        return evidence
    }
}

extension Configuration {
    var remoteServices: [(kind: StatusDocument.Service.Kind, address: HostPort)] {
        var all: [(StatusDocument.Service.Kind, HostPort?)] = [(.nodeos, nodeos.http?.endpoint)]
        // One node of the broker is enough, and one on this machine lives as long as the peer.
        if let brokers = amqp?.addresses.map(\.endpoint), !brokers.contains(where: \.isLoopback) {
            all += brokers.map { (.broker, $0) }
        }
        for case .keosd(let url) in nodeos.signer?.keys.map(\.source) ?? [] where url.unixSocket == nil {
            all.append((.keosd, url.endpoint))
        }
        return all.compactMap { kind, address in address.flatMap { $0.isLoopback ? nil : (kind, $0) } }
    }
}

extension NodeosAttachment {
    func chainEvidence(_ readiness: Readiness, turns lastTurns: [StatusDocument.Turn]) -> StatusDocument.Chain {
        let (status, now, wall) = (status, Clock.now(), Clock.unixMilliseconds())
        let probe = readiness.probes.nodeos
        var chain = probe?.chain ?? StatusDocument.Chain()
        chain.steady = nodeosGuard.isSteady(at: now) && !isOrphaned
        chain.obstacle = nodeosGuard.obstacle(facts) ?? (nodeosGuard.lacksVotes(facts) ? .nodeosWithoutVotes : nil)
        chain.emptySlots = nodeosGuard.record.emptySlots.map { .init($0) }
        chain.productionTest = productionTestStatus
        chain.headAgeMS = status.headTime.map { Milliseconds(Double(max(0, wall - $0.unixMilliseconds))) }
        chain.irreversibleAgeMS = readiness.progress.irreversibleAge(at: now).map { Milliseconds($0) }
        chain.amongOthers = nodeosGuard.showsOtherProducers(facts)
        chain.turns = lastTurns
        chain.earliestBlockNum = status.earliestBlock
        chain.signerTest = probe?.signerTest(of: readiness.keys.map(\.publicKey))
        if nodeosGuard.isSignerFailing(at: now), chain.signerTest?.problem == nil {
            chain.signerTest = .init(problem: "nodeos's last requests got no signature")
        }
        let isSignerTested: Bool = readiness.keys.isEmpty || chain.signerTest != nil
        chain.awaitsFirstChecks = probe?.hasReadTables == true && isSignerTested ? nil : true
        let isStandby = group.replica.state.region.activity != .active
        chain.lagBlocks = isStandby ? nodeosGuard.lagOnStandby(facts) : nodeosGuard.lag(facts)
        if isAmongOthers, let clock = BlockTimestamp(containingUnixMilliseconds: wall),
            let slot = turns.schedule?.nextSlot(of: settings.producers.contains, after: clock)
        {
            let isOn = slot.slot == clock.slot + 1
            chain.nextTurnInMS = Milliseconds(isOn ? 0 : Double(slot.unixMilliseconds - wall))
        }
        guard let p2p, let gate = settings.p2p else { return chain }
        chain.nodeID = p2p.localNode
        let links = nodeosGuard.linksPastGate
        chain.linksPastGate = links.stayingAddresses
        chain.closedLinksPastGate = links.closedAddresses.isEmpty ? nil : links.closedAddresses
        chain.linkedNodes = p2p.outsideNodes
        chain.linkedAddresses = Array(p2p.linkEvidence.working.prefix(StatusDocument.LinkedNode.limit))
        chain.peersOfOtherChains = p2p.linkEvidence.peersOfOtherChains
        chain.forkedNodes = p2p.linkEvidence.forkedNodes.isEmpty ? nil : p2p.linkEvidence.forkedNodes
        chain.rejectedBlockNum = p2p.linkEvidence.rejectedHeight
        chain.unreachedNode = p2p.linkEvidence.reachesNodeos ? nil : gate.node?.description
        chain.expectsLinks = !gate.peers.isEmpty || !gate.listeners.isEmpty
        chain.blocksWithoutVotes = isAmongOthers ? readiness.progress.blocksWithoutVotes : nil
        return chain
    }
}

/// The outcomes of all checks that a peer can make, as one gauge with a label for each.
struct CheckGauges: MetricValue {
    static let labels = ["check", "level"]

    let facts: CheckInput

    func samples(_ name: String, _ labels: String) -> String {
        (facts.groupResults + facts.peerResults).filter { $0.check.alert != nil }.map { result in
            let value = result.raisesAlert ? 1 : 0
            return
                "\(name){\(labels),check=\"\(result.check.name)\",level=\"\(result.check.severity.rawValue)\"} \(value)\n"
        }.joined()
    }
}

/// The alerts' remedies name the unit, which the peer's id does not show if the group has a name. It has a metric of its own, because
/// a further label on another one would break the queries that match it with others.
struct UnitInfo: MetricValue {
    static let labels = ["unit"]

    let unit: String

    func samples(_ name: String, _ labels: String) -> String { "\(name){\(labels),unit=\"\(unit)\"} 1\n" }
}
