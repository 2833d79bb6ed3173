// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// The checks that warn before nodeos stops itself for lack of room, or is killed for lack of time.

extension Check {
    static let diskSpace = Check(
        "disk_space", .warning, about: .reserve, label: "disk nearly full",
        promise:
            "the disks of data_dir and of nodeos are more than five percentage points below the share at which nodeos stops, or as far from its absolute limit as nodeos demands",
        remedy: "free some space on that disk", alert: Alert("ProdhaDiskNearlyFull")
    ) { facts in
        let evidence: StatusDocument.Evidence = facts.status.evidence
        guard let own = evidence.disk else { return .skipped("not measured yet") }
        let ofNodeos = evidence.nodeosDisks ?? []
        // Unless the file says otherwise, nodeos is taken to share prodha's disk.
        let isShared = ofNodeos.isEmpty || ofNodeos.contains(where: own.looksLike)
        let others = ofNodeos.filter { $0.totalBytes > 0 && !own.looksLike($0) }.map {
            facts.symptom(of: $0, holdsStore: false, holdsChain: true)
        }
        let unmeasured = ofNodeos.filter { $0.totalBytes == 0 }.map(\.path) + [evidence.unreadable?.nodeosData]
        let symptoms =
            ([facts.symptom(of: own, holdsStore: true, holdsChain: isShared)] + others).compactMap(\.self)
            + unmeasured.compactMap(\.self).uniqued().map(Symptom.unmeasuredDisk)
        if symptoms.isEmpty, evidence.nodeosDisks == [], facts.status.nodeos != nil {
            return .skipped("data_dir has room, but nodeos's disks are unknown: set nodeos.data_dirs")
        }
        return Outcome(symptoms)
    }

    static let stateSpace = Check(
        "state_space", .warning, about: .reserve, label: "state nearly full",
        promise: "nodeos's state database has a tenth of its size free, besides its guard",
        remedy: "on {host}, raise chain-state-db-size-mb in nodeos's config.ini, and restart nodeos",
        alert: Alert("ProdhaStateNearlyFull")
    ) { facts in
        guard let nodeos = facts.status.nodeos else { return .skipped("no nodeos is attached") }
        guard let state = facts.status.evidence.chain?.stateDatabase else {
            return .skipped("nodeos reports it only with db_size_api_plugin")
        }
        // nodeos does not report its guard, and a small database cannot have the default one.
        let reserve = min(Thresholds.stateGuardBytes, state.totalBytes / 2)
        guard state.freeBytes < reserve + state.totalBytes / 10 else { return .passed }
        let hasStopped = !nodeos.reachable && state.freeBytes < reserve + reserve / 10
        return .failed(
            Symptom(
                .its,
                "nodeos has only \(sizeText(state.freeBytes)) of \(sizeText(state.totalBytes)) free in its state database, and stops itself at chain-state-db-guard-size-mb",
                relation: hasStopped ? .usual : .harmless
            ).from(["the chain's state"]))
    }

    static let stopTimeout = Check(
        "stop_timeout", .warning, about: .reserve, label: "stop too short",
        promise: "systemd gives nodeos the time to write its state at 100 MB/s when it is stopped",
        remedy: "on {host}, set TimeoutStopSec=infinity in nodeos's unit",
        alert: Alert("ProdhaStopTimeoutShort", after: "10m")
    ) { facts in
        let evidence: StatusDocument.Evidence = facts.status.evidence
        if let path = evidence.unreadable?.unit {
            return .failed(.unreadable(path, hiding: "how long nodeos may take to stop"))
        }
        guard let limit = evidence.stopLimit else { return .skipped("no unit with a limit is known") }
        let used = evidence.chain?.stateDatabase.map(\.usedBytes) ?? evidence.stateFile?.bytes ?? 0
        guard let shortage = limit.shortage(forWriting: evidence.stateFile?.inMemory == true ? 0 : used) else {
            return .passed
        }
        return .failed(
            Symptom(shortage, remedy: "as root (sudo -s) on {host}: \(limit.remedy)", relation: .harmless))
    }
}

extension Symptom {
    /// - Parameter subject: what the peer cannot tell without that file or folder.
    static func unreadable(_ path: String, hiding subject: String) -> Symptom {
        Symptom(
            .it, "may not read \(shell("\(path)")), and so cannot tell \(subject)",
            remedy: "on {host}: " + shell("sudo chgrp -R prodha \(path) && sudo chmod -R g=rX \(path)"),
            label: "cannot check",
            severity: .note, relation: .unrelated)
    }

    fileprivate static func unmeasuredDisk(of path: String) -> Symptom {
        Symptom(
            .it, "cannot measure the disk of \(shell("\(path)"))",
            remedy: "on {host}, check that path of nodeos.data_dirs; " + sandboxRemedy, label: "cannot check",
            severity: .note)
    }

    static let sandboxRemedy =
        "restart the peer, after adding the drop-in for its unit if this prints one: sudo prodha validate {file}"
}

extension StatusDocument.Disk {
    public var usedBytes: UInt64 { totalBytes - min(freeBytes, totalBytes) }

    /// In percent, rounded down.
    fileprivate var share: Int { Int(Double(usedBytes) * 100 / Double(max(1, totalBytes))) }

    public func hasReached(_ limit: DiskLimit) -> Bool {
        if case .percent(let most) = limit { share >= most } else { freeBytes < limit.reserve(of: totalBytes) }
    }

    fileprivate func looksLike(_ other: Self) -> Bool { totalBytes == other.totalBytes && share == other.share }
}

extension StatusDocument {
    /// A disk has reached the limit at which nodeos stops itself, and does not start.
    package var hasFullDiskOfNodeos: Bool {
        let limit: DiskLimit = DiskLimit(percent: evidence.diskThreshold, gibibytes: evidence.diskReserveGibibytes)
        let listed: [StatusDocument.Disk] = evidence.nodeosDisks ?? []
        return (listed.isEmpty ? [evidence.disk].compactMap(\.self) : listed).contains {
            $0.totalBytes > 0 && $0.hasReached(limit)
        }
    }
}

extension CheckInput {
    fileprivate func symptom(of disk: StatusDocument.Disk, holdsStore: Bool, holdsChain: Bool) -> Symptom? {
        let path = disk.path.map { shell("\($0)") } ?? "data_dir"
        let stopsNodeos = holdsChain && status.nodeos != nil
        let limit = DiskLimit(
            percent: status.evidence.diskThreshold,
            gibibytes: stopsNodeos ? status.evidence.diskReserveGibibytes : nil)
        guard disk.hasReached(limit.warning) else { return nil }
        let hasStoppedNodeos = stopsNodeos && disk.hasReached(limit) && mayHaveEnded
        // nodeos does not report `resource-monitor-not-shutdown-on-threshold-exceeded`.
        let isLimitDisabled: Bool = disk.hasReached(limit) && !hasStoppedNodeos
        let goal =
            if case .percent = limit { "is less than \(limit.warning.text) full" } else { "has \(limit.warning.text)" }
        let hasStoppedProdha = holdsStore && disk.share >= 99 && status.evidence.diskBlocked
        return Symptom(
            .its,
            "disk of \(path) is \(disk.share) % full, with \(sizeText(disk.freeBytes)) free"
                + (stopsNodeos && !isLimitDisabled ? "; nodeos stops itself at \(limit.text)" : "")
                + (hasStoppedNodeos ? ", and is down" : ""),
            remedy: "on {host}, free space on that disk until it \(goal)"
                + (holdsStore ? ", but remove nothing in \(path)" : "")
                + (hasStoppedNodeos ? "; \(stepAfterMakingRoom)" : ""),
            label: hasStoppedProdha || disk.freeBytes < 1 << 20 ? "disk full" : hasStoppedNodeos ? "no room" : nil,
            relation: hasStoppedNodeos || hasStoppedProdha ? .usual : .harmless)
    }
}
