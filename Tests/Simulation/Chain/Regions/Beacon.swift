// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Guard
import Raft
import RegionRules
import ReplicatedState
import Simulation
import Vocabulary

/// Stands in for the `RegionBeacon` and the `LossKeeper` of each peer of a region. It belongs to no `Peer`, because a
/// witness has them, too.
final class Beacon {
    private static let interval = milliseconds(1000)

    private unowned let region: Region

    init(of region: Region) { self.region = region }

    private var group: SimulatedGroup { region.group }
    private var timeline: Timeline { region.run.timeline }

    private func reaches(_ other: Region) -> Bool { region.reachedRegions.contains { $0 === other } }

    func begin() {
        let chain = region.run.chain
        for host in region.hosts {
            timeline.after(chain.random.milliseconds(0...1000)) { [self] in
                chain.repeatedly(every: Self.interval) { [unowned self] in ask(from: host) }
            }
        }
    }

    /// The peer asks each peer of the other regions.
    func ask(from host: Int) { for other in region.reachedRegions { ask(other, from: host) } }

    /// The other region's leader answers from its log or its nodeos.
    func ask(_ question: BranchComparison.Question, for peer: Peer) {
        guard let other = region.reachedRegions.first(where: { $0.name == question.region }),
            let leader = other.group.leader, let answer = answer(of: leader, in: other), answer.current,
            answer.activatedEpoch == question.activatedEpoch,
            let head = answer.head.flatMap({ BlockID(hex: $0.blockID) }).flatMap(region.run.chain.block),
            case let block = head.ancestor(at: question.height), block.number == question.height
        else { return }
        peer.after(2 * region.distance) { $0.handle(.group(.answeredByRegion(question, block.id))) }
    }

    private func ask(_ other: Region, from host: Int) {
        guard group.isRunning(host) else { return }
        let (askedAt, asked) = (timeline.time, group.now(on: host))
        timeline.after(region.distance) { [self] in
            let answers = other.hosts.compactMap { answer(of: $0, in: other) }
            timeline.after(region.distance) { [self] in
                guard reaches(other), group.isRunning(host) else { return }
                for answer in answers {
                    guard let report = report(answer, asHeardBy: host) else { continue }
                    if report.isCurrent { region.mustAsk = false }
                    hear(report, of: PeerID(answer.peer), askedAt: askedAt, on: host)
                    group.hosts[host].finisher.hear(answer, askedAt: asked)
                    compareLoss(with: report, on: host)
                }
                if let last = answers.last { passOn(last, askedAt: askedAt, from: host) }
            }
        }
    }

    private func answer(of host: Int, in other: Region) -> RegionReportDocument? {
        guard other.group.isRunning(host), let replica = other.group.hosts[host].replica else { return nil }
        return RegionReportDocument(of: replica, named: other.name, at: other.group.now(on: host))
    }

    private func report(_ answer: RegionReportDocument, asHeardBy host: Int) -> RegionReport? {
        guard let state = group.hosts[host].replica?.state else { return nil }
        return RegionReport(answer, heardBy: state.region, on: state.head?.block.id)
    }

    private func compareLoss(with report: RegionReport, on host: Int) {
        let chain = region.run.chain
        guard chain.isSole, report.isCurrent, let loss = group.hosts[host].replica?.state.region.superseded,
            loss.by.name == report.name,
            let last = loss.head.flatMap(chain.block), let theirs = report.head.flatMap(chain.block),
            let shared = sequence(first: last, next: \.parent).first(where: theirs.descends)
        else { return }
        let block = SharedBlock(shared.id, inChainOf: report.activatedEpoch)
        region.run.machines[host]?.peer?.handle(.group(.foundInChain(block)))
    }

    /// The peer's next report tells the others of its group.
    private func passOn(_ answer: RegionReportDocument, askedAt: Time, from host: Int) {
        guard let report = report(answer, asHeardBy: host)?.asSecondHand else { return }
        timeline.after(region.run.chain.random.milliseconds(0...1000)) { [self] in
            for other in region.hosts where other != host && group.delay(from: host, to: other) != nil {
                guard group.isRunning(host), group.isRunning(other) else { continue }
                hear(report, of: PeerID(answer.peer), askedAt: askedAt, on: other)
            }
        }
    }

    private func hear(_ report: RegionReport, of peer: PeerID, askedAt: Time, on host: Int) {
        // A confirmation causes no action, and the guard must still see it at once.
        if host == group.leader { region.run.machines[host]?.peer?.hasNews = true }
        let age = Duration.nanoseconds(timeline.time - askedAt)
        group.perform(on: host) { $0.hear(report, from: peer, age: age, at: $1) }
    }
}

extension SimulatedGroup {
    func isRunning(_ host: Int) -> Bool { hosts[host].replica != nil && !hosts[host].isStopped }
}
