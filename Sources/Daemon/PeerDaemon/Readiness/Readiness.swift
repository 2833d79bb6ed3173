// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Checks
import Configuration
import Gate
import Guard
import HTTP
import Logging
import NIOCore
import NIOPosix
import Networking
import Raft
import ReplicatedState
import Vocabulary

/// Gathers the facts of the checks that take time: files, the disk, a test signature, nodeos's tables, and the other
/// peers' statuses. All of that happens on a thread of its own, and the event loop only copies the results. Nothing here
/// decides whether the group produces.
final class Readiness {
    /// Goes to the thread for one round, and comes back with the results.
    struct Probes: Sendable {
        var files: FileProbe
        var nodeos: NodeosProbe?
        var outage: NodeosOutage?
        var others: [StatusDocument] = []
    }

    /// Called when a round has brought new results.
    var onRound: () -> Void = {}

    private let group: any Group
    private let live: LiveSettings
    private let attachment: NodeosAttachment?
    private let reports: PeerReports
    private let head: CommittedHead
    private let thread = NIOThreadPool(numberOfThreads: 1)
    private(set) var probes: Probes
    let hosts: HostProbe
    private(set) var progress = ChainProgress()
    private var isProbing = false
    private var probedAt: Instant?
    private var reloads = 0
    private(set) var keys: [SigningKey]
    private var inquiries = 0

    init(
        _ group: any Group, live: LiveSettings, attachment: NodeosAttachment?, reports: PeerReports,
        head: CommittedHead,
        origin: FileProbe.Origin
    ) {
        self.group = group
        self.live = live
        self.attachment = attachment
        self.reports = reports
        self.head = head
        hosts = HostProbe(on: group.eventLoop)
        keys = attachment?.settings.signer?.keys ?? []
        probes = Probes(
            files: FileProbe(origin),
            nodeos: attachment.map {
                NodeosProbe(
                    producers: $0.settings.producers, finalizer: $0.settings.finalizer,
                    keosd: HTTPClient(eventLoop: group.eventLoop))
            })
        thread.start()
        thread.submit { _ in giveUpRaisedPriority() }
    }

    /// Call this once a second.
    func runPeriodicTasks(_ now: Instant) {
        inquiries = 0
        let members = live.configuration.peers(among: group.replica.state.members)
        hosts.lookUp(members.map(\.address) + live.configuration.remoteServices.map(\.address), at: now)
        if let attachment {
            let status = attachment.status
            progress.saw(
                head: status.isReachable ? status.head?.blockNumber : nil,
                irreversible: status.irreversible?.blockNumber,
                vote: attachment.latestVotes.ofOthers.map { UInt64(clamping: $0.nanoseconds) },
                showsVotes: attachment.p2p?.linkEvidence.showsVotes(of: probes.nodeos?.otherFinalizerKeys ?? [])
                    == true, at: now)
            attachment.passOnNodeID()
            attachment.reviewProductionTests(probe: probes.nodeos)
        }
        guard probedAt.map({ now - $0 > longestPause }) ?? true else { return }
        probe(now)
    }

    /// While nodeos answers, each of its polls begins a round. Otherwise the nearest periodic call does.
    private var longestPause: Duration {
        NodeosPoller.interval + (attachment?.status.isReachable == true ? .seconds(1) : .milliseconds(-500))
    }

    /// The disk of the store has reached the mark of the check `disk_space`.
    var isDiskNearlyFull: Bool {
        probes.files.disk?.hasReached(live.configuration.nodeos.diskLimit.warning) ?? false
    }

    /// Runs all checks for all peers on the thread, so that no block waits for them. Call this at most once a round.
    func assess(_ facts: CheckInput) -> EventLoopFuture<Assessment> {
        thread.runIfActive(eventLoop: group.eventLoop) { Assessment(facts) }
    }

    /// The peer has read its file, its tokens and its certificates again.
    func reloaded() {
        reloads += 1
        probe(Clock.now())
    }

    /// The signature gate has other keys now.
    func signs(with keys: [SigningKey]) {
        self.keys = keys
        probe(Clock.now())
    }

    /// Anybody who passes the TLS check of the peers' port can ask, and each answer takes the event loop's time.
    func admitsInquiry() -> Bool {
        inquiries += 1
        return inquiries <= 20
    }

    private var fileInput: FileProbe.Input {
        FileProbe.Input(
            running: live.running, sharedSettings: live.shared.settings,
            hasChangedMembers: group.replica.state.members != nil, reloads: reloads)
    }

    /// Begins a round, unless one is in progress.
    func probe(_ now: Instant) {
        guard !isProbing else { return }
        (isProbing, probedAt) = (true, now)
        let (files, polls) = (fileInput, attachment?.poller.endedRounds)
        let nodeos = attachment.map { attachment in
            let status = attachment.status
            return NodeosProbe.Input(
                keys: keys, status: status, schedule: attachment.turns.active, readings: attachment.poller.readings,
                isSigning: group.isLeader && head.appliedAt.map { Clock.unixMilliseconds() - $0 < 1000 } ?? false)
        }
        let statuses = group.others.filter(group.isLinked).compactMap { reports.statuses.json(of: $0, at: now) }
        thread.runIfActive(eventLoop: group.eventLoop) { [probes] in
            var probes = probes
            probes.files.run(files)
            if let nodeos { probes.nodeos?.run(nodeos) }
            probes.outage =
                nodeos?.status.isReachable == false
                ? OutageProbe.run(files.running, stateFile: probes.files.statePath) : nil
            probes.others = statuses.compactMap { try? StatusDocument(json: $0) }
            return probes
        }.assumeIsolated().whenSuccess { [self] results in
            (probes, isProbing) = (results, false)
            // A reload during the round has made its result old.
            if fileInput != files { probe(Clock.now()) } else { onRound() }
            if attachment?.poller.endedRounds != polls { probe(Clock.now()) }
        }
    }
}
