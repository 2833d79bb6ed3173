// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import Checks
import CommandKit
import Configuration
import Operations
import Setup
import Vocabulary

// The steps of `prodha reinit` that change nodeos. `PendingRestore` records each before it begins.

extension Reinit {
    private var sequence: RestartSequence { RestartSequence(files, client, who: who, timeout: options.wait) }

    /// The plan for the rest of an interrupted restore. Nil if there is none, or if it has to be planned anew.
    func unfinishedSteps(_ site: Site) throws(CommandError) -> String? {
        guard let pending else { return nil }
        if pending.load != nil, site.loader.process != nil {
            return
                "The nodeos of an earlier run is still loading the snapshot. Plan: wait for it, start nodeos, and wait until it has caught up."
        }
        if pending.hasStalled == true, options.isForced { return nil }
        guard pending.isLoaded, pending.load.map({ $0.version == site.versionText }) ?? true else { return nil }
        if answers {
            // The restore has ended by itself, so this run is about something else.
            let own: ClusterMember = try client.settledMember(files.configuration) {
                options.isForced ? $0.nodeosFault : nil
            }
            guard !own.isOffTheChain, !options.isForced || own.nodeosFault != nil || !own.status.hasLiveHead else {
                return nil
            }
        } else if processes.isEmpty {
            let loaded = pending.load.flatMap { BlockID(hex: $0.head) }?.blockNumber ?? .max
            guard site.state == .clean, site.data.stateBlock?.blockNumber ?? 0 <= loaded else { return nil }
            return "An earlier run has loaded the snapshot. Plan: start nodeos, and wait until it has caught up."
        }
        return "An earlier run has loaded the snapshot, and started nodeos. Plan: wait until it has caught up."
    }

    /// Stops nodeos, and begins to load the snapshot. Returns what has become of its files.
    func replace(
        with offer: RestoreFacts.Offer, of chain: Checksum256, _ site: Site, _ commands: NodeosCommands,
        confirmed: RestorePlan
    ) throws(CommandError) -> RestorePlan {
        func decide() throws(CommandError) -> RestorePlan {
            let own: ClusterMember = try member()
            var facts = facts(own, site)
            facts.offers = [offer]
            let plan = try self.decide(facts, own, site)
            let fates = zip(
                [plan.blockLog, plan.history, plan.traces], [confirmed.blockLog, confirmed.history, confirmed.traces])
            guard fates.allSatisfy({ $0 == .kept || $1 != .kept }),
                plan.state != .deleted || confirmed.state == .deleted
            else {
                throw .refused(
                    .planOutdated, "nodeos's files have changed since the plan was made, so repeat this command")
            }
            return plan
        }
        do throws(CommandError) {
            try nodeos.waitUntilStoppable()
            try sequence.waitForFinalizerKey()
        } catch {
            throw .refused(.neededByGroup, "\(error); repeat this command later")
        }
        // The copy has taken minutes, in which this peer may have become the leader.
        _ = try decide()
        // An earlier restore that was loaded has ended, and its folders are not this one's.
        var record = pending.flatMap { $0.isLoaded ? nil : $0 } ?? PendingRestore(launch: site.launch)
        (record.launch, record.load) = (site.launch, nil)
        try record.write(in: files.folder)
        Invocation.current.stopsOnInterrupt()
        do throws(CommandError) {
            try nodeos.stop(with: commands)
            try site.loader.process?.stop()
            guard site.data.state != .inUse else {
                throw .halfway("a nodeos still runs with \(site.data.stateFile); give --stop the command that stops it")
            }
            // A running nodeos has added blocks to its log.
            let (plan, name) = (try decide(), NodeosData.asideName(at: .now))
            record.aside = (record.aside ?? []) + [.init(name: name, retainsLog: plan.retainsLog)]
            try record.write(in: files.folder)
            let bytes = site.data.layout.measuredStateFile?.bytes ?? 0
            try site.launch.account.perform {
                try site.data.prepare(for: plan, aside: name, scratch: site.folder.scratchFile) {
                    waiting.show("moving the old state \(progressBar($0, of: bytes))")
                }
            }
            waiting.end()
            let load = PendingRestore.Load(
                place: SnapshotLoader.newPlace(), snapshot: offer.block.hex, chain: chain.description,
                head: (site.data.blockLog.blocks?.last ?? offer.block).hex, version: site.versionText)
            (record.load, record.refusal) = (load, nil)
            try record.write(in: files.folder)
            try completeLoad(by: try site.loader.begin(place: load.place), site)
            return plan
        } catch {
            throw Self.unfinished(error)
        }
    }

    /// Waits until that nodeos has the state, and has written it.
    private func completeLoad(by process: NodeosProcess, _ site: Site) throws(CommandError) {
        guard var record = pending, let load = record.load else { return }
        let info = record.isLoaded ? nil : site.loader.awaitLoad(by: process, place: load.place)
        // The next run waits for this process again.
        if Invocation.current.isStopped { throw .halfway("a nodeos continues to load the snapshot") }
        defer { site.loader.remove(place: load.place) }
        if !record.isLoaded {
            guard let info, info.chainID.description == load.chain, info.head.hex == load.head else {
                try process.stop()
                // One that was killed leaves a dirty state, and has said nothing about the snapshot.
                if site.data.state != .dirty {
                    record.refusal = .init(snapshot: load.snapshot, options: site.optionsDigest)
                }
                try record.write(in: files.folder)
                let log = site.folder.logFile
                throw .halfway(
                    info.map { "nodeos has loaded block \($0.head.hex) instead of \(load.head)" }
                        ?? "nodeos could not load the snapshot: \(SnapshotLoader.complaint(in: log)) (see \(log))")
            }
            record.isLoaded = true
            try record.write(in: files.folder)
        }
        try process.stop()
        guard site.data.state == .clean else {
            throw .halfway("nodeos has not written the state that it has loaded (see \(site.folder.logFile))")
        }
    }

    /// Starts nodeos unless it runs, and waits until it has caught up.
    func finish(_ site: Site, _ commands: NodeosCommands, _ begun: ReinitReport) throws(CommandError) -> ReinitReport {
        var report = begun
        Invocation.current.stopsOnInterrupt()
        do throws(CommandError) {
            if let process = site.loader.process { try completeLoad(by: process, site) }
            site.folder.remove()
            if nodeos.runs { try nodeos.resume() } else { try nodeos.start(with: commands, isStopped: true) }
        } catch {
            throw Self.unfinished(error)
        }
        for aside in pending?.aside ?? [] {
            let folders = site.data.asideFolders(named: aside.name)
            report.movedAside += folders.map(\.path)
            report.retained += folders.filter { aside.retainsLog && $0.hasBlockLog }.map(\.path)
        }
        do {
            let (line, isReady) = try sequence.catchUp(to: member().chainHeight, outlastsSilence: options.wait == nil)
            report.lines.append(line)
            report.isReady = isReady && (try? member().isReady) == true
        } catch {
            if Invocation.current.isStopped { throw Self.unfinished(error) }
            var record = pending
            record?.hasStalled = true
            try record?.write(in: files.folder)
            throw .halfway("\(Self.unfinished(error)). With --force it begins anew")
        }
        PendingRestore.remove(in: files.folder)
        return report
    }

    private static func unfinished(_ error: CommandError) -> CommandError {
        .halfway(
            "\(error.reason). \(RestartSequence.adviceToRepeat); it continues where it has stopped"
        )
    }
}
