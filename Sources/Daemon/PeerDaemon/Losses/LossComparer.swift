// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Configuration
import HTTP
import Logging
import NIOCore
import Raft
import ReplicatedState
import Transactions
import Vocabulary

/// Fetches the blocks of the continued chain that one record asks for, one at a time and only by calls that need no
/// token. Runs on the node's event loop.
final class LossComparer {
    /// After so many blocks, a round ends and the next one checks the peer's state again.
    private static let blocksOfRound = 500
    /// Between two rounds, unless the first has failed.
    private static let interval = Duration.milliseconds(500)

    private struct Source {
        var region: RegionReport
        var peer: Region.Member
    }

    /// Why the last round could not get a block that the record needs.
    private(set) var problem: String?
    /// A round has ended, or none is needed.
    private(set) var hasTried = false

    private let loss: KeptLoss
    private let group: any Group
    private let beacon: RegionBeacon?
    private var isRunning = false
    /// The record has got a block in this round.
    private var hasAdvanced = false
    private var backOff = RetryPause(first: .seconds(1), longest: .seconds(16))
    private var nextRound: Instant?

    init(_ loss: KeptLoss, group: any Group, beacon: RegionBeacon?) {
        self.loss = loss
        self.group = group
        self.beacon = beacon
    }

    /// Begins a round if one is due, and calls `done` at its end.
    func advance(done: @escaping () -> Void) {
        guard loss.isRead, !isRunning, nextRound.map({ Clock.now() >= $0 }) ?? true else { return }
        let own = group.replica.regionReport(named: group.settings.region, at: Clock.now())
        let reports = group.replica.regions.heard.values.map(\.report) + [own].compactMap(\.self)
        let record = loss.record
        guard let beacon,
            let sources = ChainSources(
                after: record.superseded, among: reports, isOfSoleProducer: !group.replica.hasOtherProducers)
        else {
            let why = "no peer of \(record.superseded.by) has answered; check the list `regions` and the network"
            (problem, hasTried) = (record.isSettled ? nil : Self.text(why), true)
            return
        }
        guard record.needsComparison(with: sources.version) else {
            (problem, hasTried) = (nil, true)
            return
        }
        var untried = sources.regions.flatMap { region in
            peers(of: region, beacon).map { Source(region: region, peer: $0) }
        }[...]
        var failures: [String] = []
        isRunning = true
        group.eventLoop.repeating { [self] in
            guard let source = untried.popFirst() else { return nil }
            return compare(at: source, sources, beacon).assumeIsolated().map { untried = [] }.recover {
                failures.append("peer \(source.peer.id) of \(source.region.name): \($0)")
            }.nonisolated()
        }.assumeIsolated().whenComplete { [self] _ in
            endRound(failure: loss.record.needsComparison(with: sources.version) ? failures.first : nil)
            done()
        }
    }

    private static func text(_ why: String) -> String { "the chain cannot be read: \(printable(why, limit: 400))" }

    /// A round in which a second peer has helped does not count as failed.
    private func endRound(failure: String?) {
        let text = exchange(&hasAdvanced, with: false) ? nil : failure.map(Self.text)
        if let text, problem == nil {
            group.logger.info("the record of the loss at epoch \(loss.record.superseded.epoch): \(text)")
        }
        if text == nil { backOff.reset() }
        (problem, hasTried, isRunning) = (text, true, false)
        nextRound = Clock.now() + (text == nil ? Self.interval : backOff.next())
    }

    /// Those that answer come first.
    private func peers(of region: RegionReport, _ beacon: RegionBeacon) -> [Region.Member] {
        let all = beacon.allRegions.first { $0.name == region.name }?.peers ?? []
        let silent =
            region.name == group.settings.region
            ? group.others.filter { !group.isLinked(to: $0) }.map(\.value)
            : beacon.contacts(with: region.name, at: Clock.now()).filter { $0.trouble != nil }.map(\.id)
        return all.filter { !silent.contains($0.id) } + all.filter { silent.contains($0.id) }
    }

    // MARK: - One peer

    private func compare(at source: Source, _ sources: ChainSources, _ beacon: RegionBeacon) -> EventLoopFuture<Void> {
        let peer = ChainPeer(api: source.peer.api, http: beacon.forwardingClient, loop: group.eventLoop)
        let finalHeight = peer.get(Endpoints.region, within: ChainPeer.reportTimeout).flatMapThrowing { report in
            guard sources.accepts(report, for: source.region) else { throw PlainError("it is not up to date") }
            return report.head?.blockNum ?? 0
        }.flatMap { sources.isOfSoleProducer ? peer.loop.makeSucceededFuture($0) : peer.irreversibleHeight() }
        var count = 0
        return finalHeight.assumeIsolated().flatMap { [self] finalHeight in
            let chain = sources.chain(of: source.region, finalHeight: finalHeight)
            return group.eventLoop.repeating { [self] in
                guard count < Self.blocksOfRound, !loss.isDiscarded, let height = loss.record.nextHeight(of: chain)
                else { return nil }
                count += 1
                let block = peer.block(at: height, triesLog: sources.isOfSoleProducer)
                return block.assumeIsolated().flatMapThrowing { [self] in
                    try loss.record.compare(with: $0, of: chain)
                    (loss.isChanged, hasAdvanced) = (true, true)
                }.nonisolated()
            }
        }.nonisolated()
    }
}
