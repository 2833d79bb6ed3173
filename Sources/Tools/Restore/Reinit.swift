// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import Checks
import CommandKit
import Configuration
import Glibc
import NodeosAPI
import Operations
import POSIX
import Setup
import Vocabulary

/// `prodha reinit`: restores this machine's nodeos from a snapshot.
///
/// nodeos is stopped only when it has accepted the loader's options, and a verified snapshot lies on its disk. Each run
/// plans from the files as they are, and continues a copy, a load or a start. So a run that was killed needs only to be
/// repeated. This file plans and fetches; ReinitSteps.swift changes nodeos.
public struct Reinit {
    public struct Options: Sendable {
        public var selfID: Int?
        public var from: String?
        public var nodeosConfig: String?
        public var nodeosCommand: String?
        public var nodeosURL: String?
        /// Shell commands, in place of the recorded or usual ones.
        public var stop: String?
        public var restart: String?
        /// The operator's limit for nodeos to answer, and for its next block while it catches up.
        public var wait: Duration?
        public var isForced = false
        public var allowsLeader = false
        public var replacesBlockLog = false
        /// The `RestorePlan.losses` of a plan that the operator has confirmed before this run.
        var confirmedLosses: [String]?
        public var origin: MachineWork.Origin = .local

        public init() {}
    }

    /// This machine's nodeos: how it is run, and its files.
    struct Site {
        let launch: NodeosLaunch
        let data: NodeosData
        let loader: SnapshotLoader
        let version: NodeosVersion?

        var folder: RestoreFolder { loader.folder }
        var state: StateDatabase { data.state(for: version) }
        var versionText: String? { version.map { "\($0.family) \($0.major)" } }
        var optionsDigest: String {
            Checksum256.sha256(
                Array(
                    (SnapshotLoader.configuration(loader.options, data: "", socket: "") + "\(versionText ?? "")").utf8)
            ).description
        }

        init(_ reinit: Reinit) throws(CommandError) {
            launch = try NodeosLaunch.find(
                reinit.files, command: reinit.options.nodeosCommand, earlier: reinit.pending?.launch)
            let options = EffectiveOptions(file: reinit.files.nodeos.text, commandLine: launch.options)
            data = NodeosData(layout: options.layout(data: launch.dataFolder))
            loader = SnapshotLoader(
                launch: launch, options: options, folder: RestoreFolder(data.layout, account: launch.account))
            version = try loader.version()
        }
    }

    /// The value of `--from` for standard input.
    public static let standardInput = "-"
    /// Leap 4 and 5 read no later format.
    private static let newestFormatOfLeap: UInt32 = 6
    /// How many sources are tried.
    private static let attempts = 3

    let files: PeerFiles
    let client: ClusterClient
    let who: String
    let options: Options
    let waiting = Waiting()
    let nodeos: NodeosRestart
    private let outside: ServiceURL?

    public init(file: String, options: Options, client: ClusterClient, who: String) throws(CommandError) {
        files = try PeerFiles(group: file, selfID: options.selfID, nodeos: options.nodeosConfig)
        do { outside = try options.nodeosURL.map(ServiceURL.init(parsing:)) } catch {
            throw .usage("--nodeos-url: \(error)")
        }
        (self.options, self.client, self.who) = (options, client, who)
        nodeos = NodeosRestart(files, wait: options.wait)
    }

    var pending: PendingRestore? { PendingRestore.read(in: files.folder) }
    private var supply: SnapshotSupply { SnapshotSupply(client: client, who: who, progress: waiting.show) }
    private var consent: RestorePlan.Consent {
        .init(
            isForced: options.isForced, allowsLeader: options.allowsLeader, replacesBlockLog: options.replacesBlockLog,
            isAutomatic: isAutomatic)
    }
    var isAutomatic: Bool { options.origin == .automatic }

    var processes: [NodeosProcess] { (try? NodeosProcess.all(reading: files.nodeos.name)) ?? [] }
    var answers: Bool { files.configuration.nodeos.http.flatMap { try? RunningNodeos.info(at: $0) } != nil }
    func member() throws(CommandError) -> ClusterMember { try client.member(files.configuration) }

    /// - Parameter confirm: gets the lines of the plan, and throws unless it may be carried out. Nil for a dry run.
    public func run(confirm: (([String]) throws(CommandError) -> Void)?) throws(CommandError) -> ReinitReport {
        let lock = try lock()
        defer { close(lock) }
        guard let confirm else { return try planAndRun(confirm: nil) }
        let recorder: WorkRecorder = WorkRecorder(
            .restore, of: ["nodeos"], files.configuration, origin: options.origin, who: who)
        return try recorder.run(summary: \.lines) { () throws(CommandError) in
            try planAndRun { plan throws(CommandError) in
                try confirm(plan)
                recorder.begin()
            }
        }
    }

    private func planAndRun(confirm: (([String]) throws(CommandError) -> Void)?) throws(CommandError) -> ReinitReport {
        defer { waiting.end() }
        let site = try Site(self)
        let commands = try files.commands(stop: options.stop, restart: options.restart)
        // Its restart policy would start a container again in the middle of the restore.
        if commands.stop.isEmpty, files.isInContainer {
            throw .usage("nodeos runs in a container; give --stop the command that stops that")
        }
        let heading = "This is the nodeos of \(files.configuration.machineText)."
        if let rest = try unfinishedSteps(site) {
            guard let confirm else { return ReinitReport(outcome: .wouldBegin, lines: [heading, rest]) }
            try confirm([heading, rest])
            return try finish(site, commands, ReinitReport(outcome: .done, lines: []))
        }
        // A snapshot that was read from a pipe is the only thing that a dry run has written.
        let hadCopy = site.folder.offer() != nil
        defer { if confirm == nil, !hadCopy, site.folder.offer() != nil { site.folder.remove() } }
        var (failed, failure) = (Set<RestorePlan.Source>(), CommandError?.none)
        for attempt in 0..<Self.attempts {
            let own: ClusterMember = try client.settledMember(files.configuration) {
                (answers ? $0.nodeosFault : nil) ?? (namedFile == nil ? $0.faultOfSpares : nil)
            }
            let isNeeded: Bool
            do { isNeeded = try RestorePlan.isNeeded(facts(own, site), consent) } catch { throw error.error }
            guard isNeeded else {
                if confirm != nil {
                    PendingRestore.remove(in: files.folder)
                    site.folder.remove()
                }
                let line: String =
                    OutcomeKind.unchanged.withoutEffect("nodeos is healthy") + "; --force restores it all the same"
                return ReinitReport(outcome: .unchanged, lines: [heading, line], isReady: own.isReady)
            }
            if attempt == 0 { try requireLoadable(site, commands) }
            var stock = try supply.stock(own, from: namedFile == nil ? options.from : nil, outside: outside)
            if let file = namedFile {
                if let failure { throw failure }
                stock = .init(chain: stock.chain, offers: [try offer(in: file, of: stock.chain, site)], makers: [])
            }
            // Unpacking may have taken an hour.
            var facts = facts(namedFile == nil ? own : try member(), site)
            facts.offers = offers(in: stock, site).filter { !failed.contains(.existing($0.withoutCopy)) }
            facts.makers = stock.makers.filter { !failed.contains(.new($0)) }
            (facts.obstacles, facts.isSourceNamed) = (stock.obstacles, options.from != nil)
            let plan: RestorePlan
            do { plan = try decide(facts, own, site) } catch {
                throw failure?.followed(by: "Without that source, \(error.reason)") ?? error
            }
            var lines = plan.lines(
                facts, dataFolder: site.launch.dataFolder, stop: commands.stop, start: commands.start)
            if isLeftByFailedLoad(site) { lines[0] = "An earlier run has not loaded its snapshot." }
            guard let confirm else { return ReinitReport(outcome: .wouldBegin, plan: plan, lines: [heading] + lines) }
            try plan.requireConsent(toLose: options.confirmedLosses)
            try confirm([heading] + lines)
            try MachineShell.run(commands.precondition)
            let fetched: RestoreFacts.Offer
            do throws(CommandError) {
                defer { waiting.end() }
                fetched = try fetch(plan.source, of: stock.chain, site)
            } catch {
                // What has arrived from a peer that no longer answers is kept for the next run.
                if error.kind != .unreachable { site.folder.remove() }
                Invocation.current.narrate("this source has failed: \(error)")
                if case .existing(let offer) = plan.source {
                    failed.insert(.existing(offer.withoutCopy))
                } else {
                    failed.insert(plan.source)
                }
                failure = error
                continue
            }
            let done = try replace(with: fetched, of: stock.chain, site, commands, confirmed: plan)
            let summary =
                ["Restored nodeos with \(fetched.text)."] + done.fateLines
            return try finish(site, commands, ReinitReport(outcome: .done, plan: done, lines: summary))
        }
        throw failure ?? .refused(.noSnapshot, "no source has delivered a snapshot")
    }

    // MARK: - Planning

    /// Proves what can be proved without a snapshot.
    private func requireLoadable(_ site: Site, _ commands: NodeosCommands) throws(CommandError) {
        try commands.requireSafety(keepsState: false)
        let user = site.launch.account.name
        if let obstacle = try site.launch.account.perform({ site.data.obstacle(for: user) }) {
            throw .refused(.cannotRestartNodeos, obstacle)
        }
        for folder in site.data.layout.watched {
            do { _ = try DiskRoom(of: folder) } catch { throw .refused(.noRoom, "\(error); is its volume mounted?") }
        }
        // A nodeos that cannot start has nothing to lose, so the trial must not be able to close the last way.
        guard !options.isForced || !processes.isEmpty || answers || site.state == .clean else { return }
        try site.loader.requireAcceptedOptions()
    }

    /// A nodeos that fails to load a snapshot leaves a database that is marked as clean.
    private func isLeftByFailedLoad(_ site: Site) -> Bool {
        pending?.refusal != nil && site.data.state == .clean && site.data.stateBlock.map { $0.blockNumber <= 1 } ?? true
    }

    /// Without offers and makers.
    func facts(_ own: ClusterMember, _ site: Site) -> RestoreFacts {
        let (cluster, status, data) = (own.cluster, own.status, site.data)
        let isResumed = status.raft.role == .leader && status.nodeos?.production == "resumed"
        let hasEnded = processes.isEmpty && !answers
        let condition: RestoreFacts.Nodeos =
            if hasEnded {
                .ended(site.state)
            } else if status.production.canProduce || isResumed && own.nodeosFault == nil {
                .producing
            } else if status.evidence.snapshots?.writingSince != nil {
                .writingSnapshot
            } else {
                own.nodeosFault.map { .faulty($0) } ?? .healthy
            }
        let orphanedHeights = client.orphanedHeights(of: [own])[own.target] ?? OrphanedHeights()
        let outsideHeight = outside.flatMap { try? RunningNodeos.info(at: $0) }?.irreversible.blockNumber
        var known: [UInt32: [RestoreFacts.Testimony]] = [:]
        var facts = RestoreFacts(
            nodeos: condition, isInMaintenance: own.isInMaintenance,
            risk: own.region.risk(ofRestartingNodeosOf: own.id),
            hasLastBlocks: !cluster.statuses.isAmongOthers && cluster.hasLastBlocks(status, in: own.region)
                && !hasEnded, isAmongOthers: cluster.statuses.isAmongOthers,
            isAlone: !cluster.hasActiveRegion && cluster.irreversibleHeight(besides: status) == 0
                && outside == nil,
            isSuspect: own.isOffTheChain || own.region.superseded != nil && !orphanedHeights.ranges.isEmpty,
            isBranchUndecided: own.region.superseded != nil && !cluster.hasActiveRegion,
            orphanedHeights: orphanedHeights,
            chainHeight: own.chainHeight,
            irreversibleHeight: max(cluster.irreversibleHeight(besides: status), outsideHeight ?? 0),
            newestFormat: site.version?.family == .leap ? Self.newestFormatOfLeap : nil, blockLog: data.blockLog,
            history: data.history, hasTraces: !data.traceFiles.isEmpty, now: .now
        ) { number in
            let found = known[number] ?? client.testimonies(at: number, for: own, outside: outside)
            known[number] = found
            return found
        }
        let hasStoredOrphans = if case .orphaned = facts.localBranch { true } else { false }
        facts.abandonedFinalBranch = own.region.facts?.finalBranch(withStoredOrphans: hasStoredOrphans).flatMap {
            $0.isAbandoned && $0.regions.contains(status.peer.region) ? $0 : nil
        }
        return facts
    }

    /// Those of the stock, and the copy of an earlier run.
    private func offers(in stock: SnapshotSupply.Stock, _ site: Site) -> [RestoreFacts.Offer] {
        let copy = options.from == nil ? site.folder.offer() : nil
        let isOffered = stock.offers.contains { $0.sha256 != nil && $0.sha256 == copy?.sha256 }
        return (stock.offers + [isOffered ? nil : copy].compactMap(\.self)).map { offer in
            var offer = offer
            offer.copiedBytes = site.folder.copiedBytes(of: offer)
            offer.wasRefused = pending?.refusal == .init(snapshot: offer.block.hex, options: site.optionsDigest)
            return offer
        }
    }

    /// The plan, with what the disks demand.
    func decide(_ facts: RestoreFacts, _ own: ClusterMember, _ site: Site) throws(CommandError) -> RestorePlan {
        let decision: RestorePlan?
        do { decision = try RestorePlan.decide(facts, consent) } catch { throw error.error }
        guard var plan = decision else {
            throw .refused(.planOutdated, "nodeos has become healthy meanwhile")
        }
        let layout = site.data.layout
        let old = layout.measuredStateFile?.bytes ?? 0
        let used = own.cluster.members.filter { $0.nodeosFault == nil }.compactMap(
            \.status.liveChain?.stateDatabase?.usedBytes)
        let state = used.max() ?? old
        // One that is yet to be made is measured again when it exists.
        let snapshot = if case .existing(let offer) = plan.source { offer.bytes } else { state / 4 }
        let room: RestoreRoom
        do {
            room = RestoreRoom(
                work: (site.folder.parent, try DiskRoom(of: site.folder.path)),
                state: (layout.state, try DiskRoom(of: layout.state)),
                limit: layout.limit ?? (isAutomatic ? files.configuration.nodeos.diskLimit : .full),
                snapshotBytes: snapshot - min(snapshot, site.folder.snapshotBytes),
                newStateBytes: max(state, snapshot), oldStateBytes: old,
                isOldStateWorthless: facts.nodeos == .ended(.dirty) || isLeftByFailedLoad(site),
                isAutomatic: isAutomatic)
        } catch {
            throw .cannotWrite("\(error)")
        }
        plan.state = try room.decide()
        return plan
    }

    // MARK: - Getting the snapshot

    /// `--from`, unless that names a peer. It may be a pipe.
    private var namedFile: String? {
        var status = stat()
        return options.from.flatMap {
            $0 == Self.standardInput || stat($0, &status) == 0 && status.st_mode & S_IFMT != S_IFDIR ? $0 : nil
        }
    }

    /// A packed file or a pipe shows its block only when it is unpacked, so that is done before the plan.
    private func offer(in name: String, of chain: Checksum256, _ site: Site) throws(CommandError) -> RestoreFacts.Offer
    {
        if let copy = site.folder.offer(from: name) { return copy }
        if name != Self.standardInput, let file = try? OpenFile(reading: name), !PackedSnapshot.isPacked(file) {
            return try SnapshotSupply.offer(of: file, chain: chain)
        }
        let descriptor = name == Self.standardInput ? dup(STDIN_FILENO) : open(name, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .usage("cannot read \(name): \(errorText())") }
        defer {
            close(descriptor)
            waiting.end()
        }
        let origin = name == Self.standardInput ? "standard input" : name
        var writer = SnapshotWriter(to: try site.folder.open(for: nil))
        do {
            let limit = try DiskRoom(of: site.folder.path).usableBytes(below: site.data.layout.limit ?? .full)
            try PackedSnapshot.unpack(from: descriptor, named: origin, into: &writer, limit: limit) {
                waiting.show("unpacking to \(site.folder.path): \(sizeText($0))")
            }
            let checksum = try writer.finish()
            var offer: RestoreFacts.Offer = try SnapshotSupply.offer(
                of: OpenFile(reading: site.folder.snapshotFile), named: origin, chain: chain)
            (offer.sha256, offer.origin) = (checksum, origin)
            try site.folder.noteVerified(offer, from: name)
            return offer
        } catch {
            site.folder.remove()
            throw .refused(.noSnapshot, (error as? CommandError)?.reason ?? "\(error)")
        }
    }

    private func fetch(_ source: RestorePlan.Source, of chain: Checksum256, _ site: Site) throws(CommandError)
        -> RestoreFacts.Offer
    {
        var fetched: RestoreFacts.Offer
        switch source {
        case .existing(let offer): fetched = offer
        case .new(let maker):
            fetched = try supply.order(from: maker)
            waiting.end()
            let own: ClusterMember = try member()
            var facts = facts(own, site)
            facts.offers = [fetched]
            _ = try decide(facts, own, site)
        }
        // Without a checksum there is nothing by which to verify the copy again.
        if !fetched.isCopied || fetched.sha256 != nil {
            try supply.copy(fetched, of: chain, to: try site.folder.open(for: fetched))
            try site.folder.noteVerified(fetched, from: namedFile)
        }
        fetched.copiedBytes = fetched.bytes
        return fetched
    }
}

extension RestoreFacts.Offer {
    /// The same in each attempt of a run.
    fileprivate var withoutCopy: Self {
        var offer = self
        offer.copiedBytes = 0
        return offer
    }
}

extension ClusterMember {
    /// Why no other nodeos than the leader's could make a snapshot, although one answers.
    fileprivate var faultOfSpares: String? {
        let spares: [ClusterMember] = others.filter { $0.status.reachableHead != nil && maker($0)?.isProducer != true }
        guard spares.allSatisfy({ $0.obstacleToSnapshot != nil }) else { return nil }
        return spares.lazy.compactMap { spare in spare.nodeosFault.map { "\(spare.name): \($0)" } }.first
    }
}
