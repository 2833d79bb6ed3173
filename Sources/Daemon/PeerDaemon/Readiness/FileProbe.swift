// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import Configuration
import FoundationEssentials
import Glibc
import NIOSSL
import Transport
import Vocabulary

/// Compares a peer's files with what it runs with, and measures its disk. It blocks, so it runs on the thread of
/// `Readiness`. Files are read again only when `stat` shows a change.
struct FileProbe: Sendable {
    /// How the process was told to read its file.
    struct Origin: Sendable {
        var overrides = ConfigurationLoader.Overrides()
        var environment: [String: String] = [:]
        var service: @Sendable () -> NodeosServiceFacts = { NodeosServiceFacts() }
    }

    struct Input: Hashable, Sendable {
        var running: Configuration
        /// The group's settings, which the peer would start with, too.
        var sharedSettings: [String: String] = [:]
        /// The log lists the members, so the file's list does not count.
        var hasChangedMembers: Bool
        /// Grows whenever the peer has read its tokens and certificates again.
        var reloads: Int
    }

    /// Between two readings of nodeos's unit, whose files can lie in many folders.
    private static let unitInterval = Duration.seconds(10)

    private let origin: Origin
    private(set) var files: StatusDocument.Files?
    private(set) var authorities: [StatusDocument.Certificate] = []
    /// The one that this peer shows to the broker. It is read anew for each connection.
    private(set) var brokerCertificate: StatusDocument.Certificate?
    private(set) var disk: StatusDocument.Disk?
    private(set) var nodeosDisks: [StatusDocument.Disk] = []
    private(set) var stateFile: StatusDocument.StateFile?
    /// Where the peer has found it.
    private(set) var statePath: String?
    private var service = NodeosServiceFacts()
    var stopLimit: StopLimit? { service.stopLimit }
    private(set) var unreadable = StatusDocument.Unreadable()
    private var unitReadAt: ContinuousClock.Instant?
    private(set) var snapshots: StatusDocument.Snapshots?
    /// See `AptSettings.automaticReboot`.
    private(set) var automaticReboot: String?
    private var stampsOfApt: [[Int]] = []
    /// The contents of the files when the peer read them, by key.
    private var loaded: [String: Checksum256] = [:]
    private var last: (input: Input, stamps: [String: [Int]])?

    init(_ origin: Origin) { self.origin = origin }

    mutating func run(_ input: Input) {
        disk = Self.disk(of: input.running.dataDirectory) ?? disk
        let nodeos = input.running.nodeos
        let readsUnit = nodeos.http != nil && unitReadAt.map { .now - $0 > Self.unitInterval } ?? true
        if readsUnit { (service, unitReadAt) = (origin.service(), .now) }
        unreadable.unit = service.unreadableFile
        let folders = service.dataDirectories(listed: nodeos.dataDirectories)
        measureDisks(ofNodeos: folders)
        if readsUnit {
            let states = folders.prefix(1).map { NodeosLayout(data: $0).state } + folders.dropFirst()
            let layout: NodeosLayout? = states.map { NodeosLayout(state: FolderView.reachable($0)) }
                .first { $0.measuredStateFile != nil }
            (stateFile, statePath) = (layout?.measuredStateFile, layout?.stateFile)
        }
        if nodeos.http != nil {
            let store = SnapshotStore(dataDirectory: input.running.dataDirectory, chosen: nodeos.keptSnapshotsDirectory)
            (snapshots, unreadable.snapshots) = (store.evidence, DeniedRead(store.folder)?.path)
        }
        let ofApt = AptSettings.filesOfUnattendedUpgrades
        unreadable.apt = ofApt.isEmpty ? nil : DeniedRead(firstOf: [AptSettings.folder] + ofApt)?.path
        if case let stamps = ofApt.map(Self.stamp), stamps != stampsOfApt {
            (automaticReboot, stampsOfApt) = (AptSettings(reading: ofApt).automaticReboot, stamps)
        }
        if let last, last.input == input, last.stamps.allSatisfy({ Self.stamp($0.key) == $0.value }) { return }
        let named = input.running.namedFiles
        let ofBroker = [input.running.amqp?.tls?.rootFile, input.running.amqp?.tls?.certificateFile].compactMap(\.self)
        let own: [String] = [input.running.file, GeneratedFile.path(beside: input.running.file)]
        var stamps = Dictionary((own + named.map(\.path) + ofBroker).map { ($0, Self.stamp($0)) }) { $1 }
        for file in named where last == nil || file.isReloaded && last?.input.reloads != input.reloads {
            loaded[file.key] = Self.digest(file.path)
        }
        // Which root the broker uses is not known here, so only the end of the last one is certain to stop the queue.
        let roots = Self.certificates(in: input.running.amqp?.tls?.rootFile)
        let lastRoot = roots.max { $0.notValidAfter < $1.notValidAfter }.map { Self.document($0, use: "broker") }
        authorities = Self.authorities(of: input.running) + [lastRoot].compactMap(\.self)
        brokerCertificate = Self.certificates(in: input.running.amqp?.tls?.certificateFile).first.map {
            Self.document($0, use: "broker")
        }
        files = compare(input, stamps: &stamps)
        last = (input, stamps)
    }

    /// - Parameter folders: the first is the data directory.
    private mutating func measureDisks(ofNodeos folders: [String]) {
        let listed = folders.map { Self.disk(of: $0) ?? .init(freeBytes: 0, totalBytes: 0, path: $0) }
        // A usual folder may be a link or a mount point. It need not exist.
        let usual = folders.prefix(1).flatMap { NodeosLayout(data: $0).watched }
        nodeosDisks = usual.compactMap(Self.disk).reduce(into: listed) { disks, disk in
            if !disks.contains(where: { Self.device(of: $0) == Self.device(of: disk) }) { disks.append(disk) }
        }
        // With a view of the data directory, each usual folder that exists has one, too.
        unreadable.nodeosData = folders.first.flatMap {
            FolderView.reachable($0) == $0 && FolderView.isClosed($0) ? $0 : nil
        }
    }

    /// As in nodeos's resource monitor, the blocks that are reserved for root do not count as free.
    private static func disk(of path: String) -> StatusDocument.Disk? {
        var space = statvfs()
        // What systemd puts in the place of a hidden directory has no permissions, and lies on another file system.
        var status = stat()
        let place = FolderView.reachable(path)
        guard stat(place, &status) == 0, status.st_mode & 0o777 != 0, statvfs(place, &space) == 0, space.f_blocks > 0
        else { return nil }
        let unit = UInt64(space.f_frsize)
        return .init(freeBytes: UInt64(space.f_bavail) &* unit, totalBytes: UInt64(space.f_blocks) &* unit, path: path)
    }

    private static func device(of disk: StatusDocument.Disk) -> dev_t? {
        var status = stat()
        return stat(FolderView.reachable(disk.path ?? ""), &status) == 0 ? status.st_dev : nil
    }

    private func compare(_ input: Input, stamps: inout [String: [Int]]) -> StatusDocument.Files? {
        let running = input.running
        // A pipe can be read only once.
        var status = stat()
        if stat(running.file, &status) == 0, status.st_mode & S_IFMT != S_IFREG { return nil }
        var files = StatusDocument.Files()
        let result = ConfigurationLoader.load(
            file: running.file, overrides: origin.overrides, environment: origin.environment)
        let scrubber = Scrubber(known: running.secrets)
        guard let file = result.configuration else {
            // The error may be about a file that is yet to come, so the next round looks again.
            stamps[running.file] = [-1]
            files.problem = scrubber.scrubbed(result.diagnostics.first { $0.severity == .error }.map { "\($0)" } ?? "")
            return files
        }
        let written: Configuration = file.effective(with: input.sharedSettings)
        for file in written.namedFiles where stamps[file.path] == nil { stamps[file.path] = Self.stamp(file.path) }
        files.problem = Daemon.refusals(of: written).first.map(scrubber.scrubbed)
        let rewritten = running.namedFiles.filter { $0.isCompared && Self.digest($0.path) != loaded[$0.key] }
        let keys = Self.changedKeys(from: running, to: written, ignoresMembers: input.hasChangedMembers)
        files.changed = Set(keys + rewritten.map(\.key)).sorted()
        let reloaded = running.reloaded(from: written)
        files.needsRestart =
            rewritten.contains { !$0.isReloaded }
            || !Self.changedKeys(from: reloaded, to: written, ignoresMembers: input.hasChangedMembers).isEmpty
        return files
    }

    static func changedKeys(from old: Configuration, to new: Configuration, ignoresMembers: Bool) -> [String] {
        func differences(_ a: [String: JSONValue], _ b: [String: JSONValue]) -> [String] {
            Set(a.keys).union(b.keys).flatMap { key -> [String] in
                guard case .object(let left)? = a[key], case .object(let right)? = b[key] else {
                    return a[key] == b[key] ? [] : [key]
                }
                return differences(left, right).map { "\(key).\($0)" }
            }
        }
        let ofMembers = ignoresMembers ? ["peers", "leader_election_quorum_size", "joins"] : []
        var keys = differences(old.shown, new.shown).filter { !ofMembers.contains($0) }
        // `shown` masks what may be secret.
        if old.onChange != new.onChange { keys.append("on_change") }
        if old.amqp != new.amqp, !keys.contains(where: { $0.hasPrefix("amqp") }) { keys.append("amqp") }
        return Set(keys).sorted()
    }

    private static func stamp(_ path: String) -> [Int] {
        var status = stat()
        guard stat(path, &status) == 0 else { return [] }
        return [Int(truncatingIfNeeded: status.st_ino), status.st_size, status.st_ctim.tv_sec, status.st_ctim.tv_nsec]
    }

    private static func digest(_ path: String) -> Checksum256? {
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
        return (try? Data(contentsOf: URL(filePath: path))).map { Checksum256.sha256(Array($0)) }
    }

    /// For each of the peer's certificates, the one of its issuers that expires first. An authority that has only issued
    /// earlier certificates does not count.
    private static func authorities(of configuration: Configuration) -> [StatusDocument.Certificate] {
        let uses: [(String, String?, String?)] = [
            ("peers", configuration.tls?.certificateFile, configuration.tls?.rootFile),
            ("api", configuration.apiTLS?.certificateFile, configuration.apiAuthorityFile),
        ]
        return uses.compactMap { use, file, roots in
            let all = [file, roots].flatMap(certificates)
            var path = Array(all.prefix(1))
            while let last = path.last,
                let issuer = all.filter({ $0.subjectName == last.issuerName })
                    .max(by: { $0.notValidAfter < $1.notValidAfter }), !path.contains(issuer)
            {
                path.append(issuer)
            }
            return path.dropFirst().min { $0.notValidAfter < $1.notValidAfter }.map { document($0, use: use) }
        }
    }

    private static func certificates(in file: String?) -> [NIOSSLCertificate] {
        file.flatMap { try? NIOSSLCertificate.fromPEMFile($0) } ?? []
    }

    private static func document(_ certificate: NIOSSLCertificate, use: String) -> StatusDocument.Certificate {
        let own = OwnCertificate(certificate)
        return .init(use: use, subject: own.subject, expiresAt: UTCInstant(unixMilliseconds: own.expiresAt * 1000))
    }
}
