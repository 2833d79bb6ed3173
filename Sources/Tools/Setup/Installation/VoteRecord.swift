// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import Glibc
import Keys
import Operations
import POSIX
import Vocabulary

/// Where the nodeos of an archive has its record of votes, `safety.dat`.
///
/// Say a finalizer has voted for block 100, and loses that record. It may then vote for a rival of block 100, and both can
/// become final. A copy of the record that nodeos no longer writes is just as dangerous.
struct VoteRecord {
    private static let file: String = "safety.dat"

    private let keys: [String]
    /// Nil if neither a process nor the script shows it.
    private let dataFolder: String?
    /// The `finalizers-dir` of the archive's file. Nil if it is not known.
    private let folder: String?
    /// Setup's folder for this machine.
    private let ownFolder: String
    private let system: String
    private let service: NodeosService

    /// Nil without a finalizer key.
    /// - Parameter system: precedes the path of setup's folder; empty for this machine.
    init?(of archive: MachineArchive, _ service: NodeosService, below system: String) {
        let options: NodeosConfigFile = .options(in: archive.nodeosText ?? "")
        keys = options.finalizerProviders.map { FinalizerKey(text: $0.publicKey)?.description ?? $0.publicKey }
        guard !keys.isEmpty else { return nil }
        let process: NodeosProcess? = service.configFile.flatMap { try? NodeosProcess.all(reading: $0) }?.first
        dataFolder = process.flatMap(MachineNodeos.init)?.dataFolder ?? service.dataFolder
        let written: String = options.last(NodeosFolders.votesOption)?.value ?? "finalizers"
        let onMachine: String? = written.hasPrefix("/") ? service.mounts?.pathOnMachine(written) : nil
        folder = (service.folderOptions?[NodeosFolders.votesOption] ?? onMachine ?? written).resolved(in: dataFolder)
        ownFolder = NodeosFolders.votes(of: archive.machine, group: archive.groupName)
        (self.system, self.service) = (system, service)
    }

    // MARK: - A lost record

    /// Whether the keys are about to vote without a record. A nodeos that runs with them has whatever record there is.
    var isMissing: Bool {
        let texts: [String] = Self.processes(of: service).compactMap(\.allOptions).flatMap { $0.all.map(\.value) }
        return !keys.allSatisfy { key in texts.contains { $0.hasPrefix(key) } }
            && ![folder, system + ownFolder].contains {
                $0.flatMap { contents(ofFile: "\($0)/\(Self.file)") }?.isEmpty == false
            }
    }

    /// Why the keys may have voted.
    enum Obstacle: Equatable {
        case counted(key: String)
        case policyUnknown
    }

    /// Nil if the chain counts none of the keys. The votes of a key that has left the policy no longer bind it.
    func obstacle(given reports: [PolicyReport]) -> Obstacle? {
        let counted: [String] = reports.flatMap(\.keys)
        if let key = keys.first(where: { counted.contains(where: $0.hasPrefix) }) { return .counted(key: key) }
        return reports.contains(where: \.isCurrent) ? nil : .policyUnknown
    }

    /// Another nodeos of this machine may follow another chain, and has a record of its own.
    private static func processes(of service: NodeosService) -> [NodeosProcess] {
        service.configFile.map { (try? NodeosProcess.all(reading: $0)) ?? [] } ?? NodeosProcess.all
    }

    /// The finalizer policy, as this machine's nodeos and the region's other peers know it.
    static func policyReports(for configuration: Configuration, service: NodeosService) -> [PolicyReport] {
        let own: [ServiceURL] = processes(of: service).compactMap(\.allOptions).flatMap(\.httpAddresses).uniqued()
        let ofPeers: [PolicyReport] = configuration.statusesOfOtherPeers().compactMap(PolicyReport.init)
        return own.compactMap { try? RunningNodeos.finalizerPolicy(at: $0) } + ofPeers
    }

    // MARK: - Leaving the data directory

    /// Whether `--start` moves the record of such a nodeos. It cannot override the command line.
    static func isMoved(by service: NodeosService) -> Bool {
        service.isCertain && service.seesNewFolders && service.folderOptions?[NodeosFolders.votesOption] == nil
    }

    var isToBeMoved: Bool {
        guard Self.isMoved(by: service), let folder, let dataFolder else { return false }
        return folder.isWithin(dataFolder)
    }

    /// Call this only while nodeos is stopped. After each step, `config.ini` leads nodeos to the current record. A link stays
    /// in the old place, so that the `config.ini` from before prodha does, too.
    func move(configFile: String) throws(CommandError) -> String {
        guard let folder, let account = service.account else { throw .usage("the user of nodeos is not known") }
        let (old, new): (String, String) = ("\(folder)/\(Self.file)", "\(system)\(ownFolder)/\(Self.file)")
        try NodeosFolders.make(new.parentFolder, mode: 0o700, for: account)
        try account.perform { () throws in
            if access(old, F_OK) == 0 {
                guard let votes = contents(ofFile: old) else { throw CommandError.cannotWrite("cannot read \(old)") }
                if access(new, F_OK) != 0 { try NewFile.write(new, votes) }
                guard NewFile.holds(new, votes) else {
                    throw CommandError.cannotWrite("\(new) is another record; remove it if it is the older one")
                }
            }
            let link: String = "\(old).new"
            unlink(link)
            guard mkdir(folder, 0o700) == 0 || errno == EEXIST, symlink(new, link) == 0 else {
                throw CommandError.cannotWrite(link, number: errno)
            }
            try AtomicFile(old, temporary: link).publish()
        }
        let text: String = try InputFile(reading: configFile).text
        try NewFile.edit([InputFile(name: configFile, text: NodeosFolders.naming(ownFolder, in: text))])
        return "moved nodeos's record of votes to \(ownFolder)"
    }
}

/// The finalizer policy that one nodeos knows.
struct PolicyReport {
    /// Keys, or their beginnings.
    var keys: [String]
    /// Nil if it is not known.
    var headAgeMS: Double?

    var isCurrent: Bool { headAgeMS.map { $0 <= Thresholds.currentHead.value } ?? false }
}

extension PolicyReport {
    init?(_ status: StatusDocument) {
        guard let policy = status.evidence.chain?.finalizerPolicy else { return nil }
        self.init(keys: policy.finalizers.map(\.keyStart), headAgeMS: status.liveChain?.headAgeMS?.value)
    }
}

extension EffectiveOptions {
    /// Those that nodeos may serve its chain API at.
    var httpAddresses: [ServiceURL] {
        let named: [String] = all.filter {
            [NodeosHTTPServer.option, NodeosHTTPServer.categoryOption].contains($0.name)
        }
        .map { String($0.value.split(separator: ",").last ?? "") }
        return (named.isEmpty ? [NodeosHTTPServer.usual] : named.compactMap(HostPort.init(nodeosListener:))).map {
            $0.isWildcard ? ServiceURL(endpoint: $0).onThisMachine : ServiceURL(endpoint: $0)
        }
    }
}
