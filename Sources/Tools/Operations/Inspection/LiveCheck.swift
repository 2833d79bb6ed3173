// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import Configuration
import Vocabulary

/// `prodha validate --live`: compares the running peers with a configuration file and with each other.
public struct LiveCheck: Hashable, Sendable {

    /// The tolerated clock difference, in milliseconds. nodeos timestamps its blocks, and a slot lasts 500 ms.
    public static let clockSkewWarningMS = Thresholds.clock.value

    public var region: String
    public var findings: [Finding] = []
    public var timings: TimingAdvice?
    public var isReachable: Bool
    /// No peer returned a status, and at least one rejected the token.
    public var isDenied: Bool
    /// The peers that gave a status, but not their settings. Only what their status shows is compared.
    public let uncompared: [Int]
    private let answers: [PeerAnswer]
    private let group: MembersDocument?

    /// - Parameters:
    ///   - directory: the peers that the file lists.
    ///   - configuration: the whole file; nil when it does not say which peer it is for.
    ///   - inspection: the answers of that group's peers.
    ///   - settings: what those peers run with, by their ids.
    ///   - otherFiles: further files of the region.
    public init(
        _ directory: PeerDirectory, _ configuration: Configuration?, _ inspection: Inspection,
        settings: [Int: [String: JSONValue]] = [:], otherFiles: [Configuration] = []
    ) {
        region = directory.regionName
        let reports = inspection.reports.filter { $0.target.region == directory.regionName }
        answers = reports.compactMap(\.answer)
        uncompared = answers.map(\.id).filter { settings[$0] == nil }
        isReachable = !answers.isEmpty
        isDenied = !isReachable && reports.contains { $0.failure?.isDenial == true }
        group = reports.changedMembers
        for report in reports {
            guard let failure = report.failure else { continue }
            add(
                .peerMissing, report.target.id, "gave no status, so it was not compared: \(printable(failure.message))",
                "see prodha status")
        }
        for answer in answers { compare(answer, directory, configuration) }
        let files = [configuration].compactMap(\.self) + otherFiles
        var running = RunningSettings(running: settings, files: files, peers: directory.peers)
        running.hasSharedConfiguration = reports.latestShared != nil
        for (check, text) in settings.isEmpty ? [] : running.differences {
            add(
                check, nil, text,
                "unless that is intended, correct the file on each machine, and reload or restart its peer")
        }
        timings = TimingAdvice(leader: answers.map(\.status).leaderStatus)
        if let timings, timings.isUrgent {
            add(
                .fileTimings, nil, timings.text,
                "set them with prodha config, and restart the peers one after the other"
            )
        }
        if let text = versionDifference(answers.map { ($0.id, $0) }, naming: peerNames) {
            add(.versionsDiffer, nil, text, "finish the update")
        }
        if let clocks = ClockSpread(answers.map { ("peer \($0.id)", $0) }), clocks.apart > Self.clockSkewWarningMS {
            add(.clocksDiffer, nil, clocks.text, "synchronize their clocks")
        }
        compareState(answers, configuration)
    }

    private mutating func add(_ check: Check, _ peer: Int?, _ text: String, _ remedy: String) {
        let whereabouts = answers.first { $0.id == peer }.map {
            CheckInput($0.status, others: [], now: $0.at).whereabouts(of: $0.id)
        }
        findings.append(
            Finding(check, Symptom(peer == nil ? .sentence : .it, text, remedy: remedy).about(peer), at: whereabouts))
    }

    private mutating func compare(_ answer: PeerAnswer, _ directory: PeerDirectory, _ configuration: Configuration?) {
        let id = answer.id
        let status = answer.status
        if group == nil, status.raft.quorumSize != directory.quorumSize {
            add(
                .fileQuorum, id,
                "runs with the quorum \(status.raft.quorumSize), the file says \(directory.quorumSize)",
                "the files cannot change it once a group has run: correct the file")
        }
        let members = Set(answer.members)
        let listed = Set(directory.peers.map(\.id))
        if group == nil, members != listed {
            add(
                .fileMembers, id, "runs with the peers \(idList(members)), the file lists \(idList(listed))",
                "the files cannot change them once a group has run: correct the file, and use prodha member")
        }
        for peer in directory.peers {
            let address = peer.id == id ? status.peer.address : status.peers.first { $0.id == peer.id }?.address
            guard let address, address != peer.address.description else { continue }
            add(
                .fileAddresses, id,
                "runs with \(printable(address)) for peer \(peer.id), the file says \(peer.address)",
                "if the file is right, on {host}: systemctl restart {service}")
        }
        if let finding = Check.files.finding(in: status, at: answer.at) {
            findings.append(finding)
        }
        guard let configuration, configuration.selfID == id, uncompared.contains(id) else { return }
        if let running = status.nodeos?.signer?.publicKeys,
            case let written = configuration.nodeos.signer?.keys.map({ "\($0.publicKey)" }) ?? [],
            Set(running) != Set(written)
        {
            add(
                .fileKeys, id,
                "signs with \(printable(enumeration(running), limit: 1000)), the file says \(enumeration(written))",
                "if the file is right, on {host}: systemctl restart {service}")
        }
        let expiry = Milliseconds(configuration.leadershipExpiry)
        if status.raft.lease.expiryMS != expiry {
            add(
                .fileTimings, id,
                "runs with leadership_expiry_ms \(Int(status.raft.lease.expiryMS.value)), the file says \(Int(expiry.value))",
                "timings take effect at the next start")
        }
    }

    private mutating func compareState(_ answers: [PeerAnswer], _ configuration: Configuration?) {
        // The peer that has applied the most entries has the latest state.
        guard let configuration,
            let state = answers.max(by: { $0.status.raft.appliedIndex < $1.status.raft.appliedIndex })?.status
                .production, state.epoch.isSet, state.regionActive != configuration.isActive
        else { return }
        let text =
            "the region is \(state.regionActive ? "active" : "standby") (epoch \(state.epoch)), and the file has "
            + "is_active_raft_cluster \(configuration.isActive)"
        guard state.regionActive else {
            return add(
                .fileActivity, nil, text, "the group decides, not the file; correct the file so that nobody is misled")
        }
        // After `prodha activate` the files may stay as they are. The peer knows whether its `false` counts.
        let own = answers.first { $0.id == configuration.selfID }?.status.evidence
        guard own?.forbiddenByFile != false else { return }
        add(.fileActivity, nil, text, "that keeps the peer from producing; correct the file, and reload")
    }

    /// 0 everything matches, 2 something differs, 69 no peer answers, 77 the token is rejected.
    public var exitCode: Int32 {
        (isDenied ? OutcomeKind.denied : !isReachable ? .unreachable : findings.isEmpty ? .done : .degraded).exitCode
    }

    public var document: Tree {
        [
            "region": region, "reachable": isReachable, "timings": timings?.document,
            "settings_not_compared": uncompared,
            "findings": findings.map { finding -> Tree in
                [
                    "severity": finding.level.rawValue, "check": finding.check.name, "peer": finding.peer,
                    "message": finding.predicate, "suggestion": finding.remedy,
                ]
            },
        ]
    }

    /// One for each finding.
    public var lines: [String] { findings.map { "\(region): \($0.level.rawValue): \($0.sentence); \($0.remedy)" } }
}

extension Finding {
    /// The severity in the terms of `prodha validate`.
    var level: Diagnostic.Severity { severity >= .fault ? .error : .warning }
}
