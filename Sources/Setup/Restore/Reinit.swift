// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import ChainFiles
import Checks
import Configuration
import FoundationEssentials
import NodeosAPI
import Operations
import POSIX
import Vocabulary

/// `prodha reinit`: restores this machine's nodeos from a snapshot.
///
/// nodeos is stopped only when a verified snapshot lies on its disk. Each later step renames files or makes new ones, and
/// each run plans from the files as they are. So a run that was killed needs only to be repeated.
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
        /// For nodeos to answer, and for its next block while it catches up.
        public var wait = Duration.seconds(300)
        public var isForced = false
        public var allowsLeader = false
        public var replacesBlockLog = false

        public init() {}
    }

    /// A restore that has begun to change nodeos.
    private struct Pending: Codable {
        var launch: NodeosLaunch
        /// Only starting nodeos and waiting for it are left.
        var isLoaded = false
    }

    /// Leap 4 and 5 read no later format.
    private static let newestFormatOfLeap: UInt32 = 6
    /// How many sources are tried.
    private static let attempts = 3
    /// For the findings that are not about nodeos's blocks, such as a link that is still being made.
    private static let settleTime = Duration.seconds(10)
    private static let interval = Duration.milliseconds(250)

    let files: PeerFiles
    let inspector: Inspector
    let who: String
    private let options: Options
    private let outside: ServiceURL?
    /// Receives what is waited for, and an empty text before other output.
    private let progress: (String) -> Void

    public init(file: String, options: Options, inspector: Inspector, who: String, progress: @escaping (String) -> Void)
        throws(CommandError)
    {
        files = try PeerFiles(group: file, selfID: options.selfID, nodeos: options.nodeosConfig)
        do { outside = try options.nodeosURL.map(ServiceURL.init(parsing:)) } catch {
            throw .usage("--nodeos-url: \(error)")
        }
        (self.options, self.inspector, self.who, self.progress) = (options, inspector, who, progress)
    }

    private var pendingFile: String { "\(files.folder)/reinit.pending" }
    private var pending: Pending? {
        contents(ofFile: pendingFile).flatMap { try? JSONDecoder().decode(Pending.self, from: Data($0)) }
    }
    private var supply: SnapshotSupply { SnapshotSupply(inspector: inspector, who: who, progress: progress) }
    private var consent: RestorePlan.Consent {
        .init(
            isForced: options.isForced, allowsLeader: options.allowsLeader, replacesBlockLog: options.replacesBlockLog)
    }

    var processes: [NodeosProcess] { (try? NodeosProcess.all(reading: files.nodeos.name)) ?? [] }
    var answers: Bool { files.configuration.nodeos.http.flatMap { try? RunningNodeos.info(at: $0) } != nil }
    func sight() throws(CommandError) -> GroupSight { try GroupSight(inspector, peer: files.configuration.selfID) }

    func launch() throws(CommandError) -> NodeosLaunch {
        try NodeosLaunch.find(files, command: options.nodeosCommand, earlier: pending?.launch)
    }

    func data(of launch: NodeosLaunch) -> NodeosData {
        NodeosData(folder: launch.dataFolder, settings: launch.settings(with: files.nodeos))
    }

    /// - Parameter confirm: gets the lines of the plan, and throws unless it may be carried out. Nil for a dry run.
    public func run(confirm: (([String]) throws(CommandError) -> Void)?) throws(CommandError) -> ReinitReport {
        let lock = try PeerFiles.lock(files.folder)
        defer { close(lock) }
        let launch = try launch()
        guard let start = options.restart.map({ [ShellCommand(stringLiteral: $0)] }) ?? files.service?.laterRestart
        else {
            throw .usage("give --restart the command that starts the nodeos of \(files.nodeos.name)")
        }
        let stop = options.stop.map { [ShellCommand(stringLiteral: $0)] } ?? files.service?.halt ?? []
        let (data, loader) = (data(of: launch), SnapshotLoader(launch: launch))
        if pending?.isLoaded == true, data.state == .clean || !processes.isEmpty || answers {
            let lines = ["An earlier run has loaded the snapshot. Plan: start nodeos, and wait until it has caught up."]
            guard let confirm else { return ReinitReport(outcome: .wouldBegin, lines: lines) }
            try confirm(lines)
            return try finish(launch, start: start, ReinitReport(outcome: .done, lines: []))
        }
        let newestFormat = try loader.version()?.family == .leap ? Self.newestFormatOfLeap : nil
        var (failed, failure) = (Set<RestorePlan.Source>(), CommandError?.none)
        for _ in 0..<Self.attempts {
            let sight = try settledSight()
            let stock = try supply.stock(sight, from: options.from, isAmongOthers: isAmongOthers, outside: outside)
            var facts = facts(sight, data, newestFormat: newestFormat)
            facts.offers = stock.offers.filter { !failed.contains(.existing($0)) }
            facts.makers = stock.makers.filter { !failed.contains(.new($0)) }
            facts.isSourceNamed = options.from != nil
            let decided: RestorePlan?
            do { decided = try RestorePlan.decide(facts, consent) } catch {
                failure?.description +=
                    "; without that source, \(error.description.trimmingPrefix(CommandError.unchanged))"
                throw failure ?? error
            }
            guard let plan = decided else {
                if confirm != nil { unlink(pendingFile) }
                let line = "nodeos is healthy, so nothing was changed; --force restores it all the same"
                return ReinitReport(outcome: .unchanged, lines: [line], isReady: sight.own.faults.isEmpty)
            }
            try requireRoom(for: plan.source, sight, launch)
            progress("")
            var lines = plan.lines(facts, dataFolder: launch.dataFolder, stop: stop, start: start)
            // A nodeos that fails to load a snapshot leaves a database that is marked as clean.
            if pending != nil, facts.nodeos == .ended(.clean) {
                lines[0] = "An earlier run has not loaded its snapshot."
            }
            guard let confirm else { return ReinitReport(outcome: .wouldBegin, plan: plan, lines: lines) }
            try confirm(lines)
            if options.restart == nil { try MachineShell.run(files.service?.precondition ?? []) }
            try loader.reset()
            let fetched: (offer: RestoreFacts.Offer, note: String?)
            do throws(CommandError) {
                fetched = try fetch(plan.source, of: stock.chain, with: loader, newestFormat: newestFormat)
            } catch {
                loader.remove()
                progress("")
                Invocation.current.sink.writeError(line: "this source has failed: \(error)")
                failed.insert(plan.source)
                failure = error
                continue
            }
            let done = try replace(with: fetched.offer, of: stock.chain, loader, stop: stop, confirmed: plan)
            let summary =
                ["Restored nodeos with \(fetched.offer.text)."] + done.fateLines + [fetched.note].compactMap(\.self)
            return try finish(launch, start: start, ReinitReport(outcome: .done, plan: done, lines: summary))
        }
        throw failure ?? .refused("no source has delivered a snapshot")
    }

    // MARK: - Planning

    private var isAmongOthers: Bool { files.configuration.nodeos.producers != .all }

    /// A busy nodeos falls behind for a moment, which is no reason to restore it, nor to do without it as a source.
    private func settledSight() throws(CommandError) -> GroupSight {
        let deadline = ContinuousClock.now + Self.settleTime
        while true {
            let sight = try sight()
            let fault = (answers ? sight.own.nodeosFault : nil) ?? sight.faultOfSpares
            guard let fault, ContinuousClock.now < deadline else { return sight }
            progress("watching whether this lasts: \(fault)")
            Pause.until(.now + Self.interval)
        }
    }

    /// Without offers and makers.
    private func facts(_ sight: GroupSight, _ data: NodeosData, newestFormat: UInt32? = nil) -> RestoreFacts {
        let (own, status) = (sight.own, sight.own.status)
        let isResumed = status.raft.role == .leader && status.nodeos?.production == "resumed"
        let nodeos: RestoreFacts.Nodeos =
            if processes.isEmpty, !answers {
                .ended(data.state)
            } else if status.production.canProduce || isResumed && own.nodeosFault == nil {
                .producing
            } else {
                own.nodeosFault.map { .faulty($0) } ?? .healthy
            }
        var known: [UInt32: [RestoreFacts.Testimony]] = [:]
        return RestoreFacts(
            nodeos: nodeos, risk: own.region.risk(ofRestartingNodeosOf: own.id),
            hasLastBlocks: !isAmongOthers && sight.hasLastBlocks && nodeos != .ended(data.state),
            isAmongOthers: isAmongOthers, chainHeight: sight.chainHeight, newestFormat: newestFormat,
            blockLog: data.blockLog, history: data.history, now: .now
        ) { number in
            let found = known[number] ?? sight.testimonies(at: number, inspector, outside: outside)
            known[number] = found
            return found
        }
    }

    private func requireRoom(for source: RestorePlan.Source, _ sight: GroupSight, _ launch: NodeosLaunch)
        throws(CommandError)
    {
        let (data, settings) = (data(of: launch), launch.settings(with: files.nodeos))
        let used = sight.members.filter { $0.nodeosFault == nil }.compactMap(\.status.liveChain?.stateDatabase).map {
            $0.totalBytes - min($0.freeBytes, $0.totalBytes)
        }
        let state = used.max() ?? data.stateBytes
        // A state has indices that a snapshot lacks, and is about twice as large.
        let snapshot = if case .existing(let offer) = source { offer.bytes } else { state / 2 }
        func value(_ name: String) -> String? { settings.last { $0.name == "resource-monitor-\(name)" }?.value }
        let goesOn = value("not-shutdown-on-threshold-exceeded").flatMap(NodeosOptions.flag) == true
        let threshold = goesOn ? 100 : value("space-threshold").flatMap { Int($0) } ?? Margin.diskThreshold
        var needs: [(folder: String, bytes: UInt64, disk: DiskRoom)] = []
        // The copy of an interrupted run is deleted first.
        let copied = (try? OpenFile(reading: SnapshotLoader(launch: launch).snapshotFile))?.size ?? 0
        let newState = max(state, min(snapshot, .max / 8) * 2)
        for (folder, bytes) in [
            (launch.dataFolder, snapshot - min(snapshot, copied)), (data.stateFile.parentFolder, newState),
        ] {
            do { needs.append((folder, min(bytes, .max / 4), try DiskRoom(of: folder))) } catch {
                throw .cannotWrite("\(error)")
            }
        }
        try RestoreRoom.require(needs, threshold: threshold)
    }

    // MARK: - Steps

    private func fetch(
        _ source: RestorePlan.Source, of chain: Checksum256, with loader: SnapshotLoader, newestFormat: UInt32?
    )
        throws(CommandError) -> (offer: RestoreFacts.Offer, note: String?)
    {
        let fetched: (offer: RestoreFacts.Offer, note: String?)
        switch source {
        case .existing(let offer): fetched = (offer, nil)
        case .new(let maker):
            fetched = try supply.order(from: maker)
            let sight = try sight()
            var facts = facts(sight, data(of: loader.launch), newestFormat: newestFormat)
            facts.offers = [fetched.offer]
            _ = try RestorePlan.decide(facts, consent)
            try requireRoom(for: .existing(fetched.offer), sight, loader.launch)
        }
        let file = try loader.launch.account.perform { try OpenFile(creating: loader.snapshotFile) }
        try supply.copy(fetched.offer, of: chain, to: file)
        return fetched
    }

    /// Stops nodeos, and gives it a new state. Returns what has become of its files.
    private func replace(
        with offer: RestoreFacts.Offer, of chain: Checksum256, _ loader: SnapshotLoader, stop: [ShellCommand],
        confirmed: RestorePlan
    ) throws(CommandError) -> RestorePlan {
        let (launch, data) = (loader.launch, data(of: loader.launch))
        func decide() throws(CommandError) -> RestorePlan {
            var facts = facts(try sight(), data)
            facts.offers = [offer]
            guard let plan = try RestorePlan.decide(facts, consent) else {
                throw .refused("nodeos has become healthy meanwhile")
            }
            guard plan.blockLog == .kept || confirmed.blockLog != .kept,
                plan.history == .kept || confirmed.history != .kept
            else { throw .refused("the block log or the state history no longer fits, so repeat this command") }
            return plan
        }
        // The copy has taken minutes, in which this peer may have become the leader.
        do { _ = try decide() } catch {
            loader.remove()
            throw error
        }
        try NewFile.update(pendingFile, recordJSON(Pending(launch: launch)))
        do throws(CommandError) {
            progress("")
            try MachineShell.run(stop)
            for process in processes { try process.stop() }
            guard data.state != .inUse, !answers else {
                throw .halfway("a nodeos still runs with \(data.stateFile); give --stop the command that stops it")
            }
            // A running nodeos has added blocks to its log.
            let plan = try decide()
            try launch.account.perform { try data.prepare(for: plan, at: .now) }
            let end = data.blockLog.blocks?.last ?? offer.block
            let info = try loader.load(launch.settings(with: files.nodeos), progress: progress)
            guard info.chainID == chain, info.head == end, data.state == .clean else {
                throw .halfway("nodeos has loaded block \(info.head.hex) instead of \(end.hex)")
            }
            try NewFile.update(pendingFile, recordJSON(Pending(launch: launch, isLoaded: true)))
            return plan
        } catch {
            throw Self.unfinished(error)
        }
    }

    private func finish(_ launch: NodeosLaunch, start: [ShellCommand], _ begun: ReinitReport) throws(CommandError)
        -> ReinitReport
    {
        var report = begun
        SnapshotLoader(launch: launch).remove()
        do throws(CommandError) {
            progress("")
            if processes.isEmpty, !answers {
                try NodeosRestart(
                    configFile: files.nodeos.name, settings: files.configuration.nodeos, isGuarded: true,
                    wait: options.wait
                ).run(start)
            }
        } catch {
            throw Self.unfinished(error)
        }
        // If it does not catch up, the next run has to plan anew.
        defer { unlink(pendingFile) }
        do {
            let (head, fault) = try catchUp()
            report.isReady = fault == nil
            report.lines.append(
                "nodeos has caught up to block \(head), " + (fault.map { "but \($0)." } ?? "and its peer is ready."))
        } catch {
            throw Self.unfinished(error)
        }
        report.movedAside = data(of: launch).asideFolders
        return report
    }

    /// Waits for as long as nodeos comes nearer to the head. `fault` is one that its blocks cannot end: the other machines
    /// may still be waiting for their restore.
    private func catchUp() throws(CommandError) -> (head: UInt32, fault: String?) {
        let target = try sight().chainHeight
        var (last, movedAt) = (UInt32(0), ContinuousClock.now)
        while true {
            var obstacle = "the peer does not answer"
            if let own = try? sight().own {
                let head = own.head ?? 0
                if head > last, last < target || !own.isLive { movedAt = .now }
                last = max(last, head)
                if own.nodeosFault == nil, head >= target {
                    let fault = own.faults.first?.sentence
                    if fault == nil || ContinuousClock.now > movedAt + Self.settleTime { return (head, fault) }
                }
                obstacle = own.nodeosFault ?? "nodeos is at block \(head) of \(target)"
                progress("catching up: block \(head) of \(max(head, target))")
            }
            guard ContinuousClock.now < movedAt + max(options.wait, Self.settleTime * 2) else {
                throw .halfway(
                    "nodeos does not catch up: \(obstacle). Check that nodeos.p2p.peers has a node with the blocks after \(last)"
                )
            }
            Pause.until(.now + Self.interval)
        }
    }

    private static func unfinished(_ error: CommandError) -> CommandError {
        .halfway("\(error). Nothing was deleted; when that is corrected, repeat this command")
    }
}
