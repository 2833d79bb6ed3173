// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import CommandKit
import Configuration
import FoundationEssentials
import NIOCore
import NIOPosix
import Networking
import Operations
import POSIX
import Vocabulary

/// What `prodha setup --ssh` asks a machine. Both run the same version.
struct MachineQuestion: Codable {
    /// The permission with which the leader is to activate its finalizer key.
    struct Permission: Codable {
        var account: String
        var name: String
        var publicKey: String
    }

    var group: String?
    /// Nil if nothing is asked about a nodeos.
    var nodeos: NodeosHints?
    var known: NodeosService = .unseen
    var restart: String?
    /// The addresses of other machines that this one must reach.
    var probes: [String] = []
    var permission: Permission?
}

/// A machine's answer. It has the keys of its `config.ini`, and the tokens of its peer.
public struct MachineFacts: Codable {
    struct Nodeos: Codable {
        var start: NodeosStart
        var file: InputFile
        /// Nil if it serves no chain API.
        var chain: RunningNodeos?
        var stateBytes: UInt64 = 0
        /// That of its program, where `spring-util` may lie, too.
        var programFolder: String?
        /// It runs with a producer's name and a key of its own, and is not paused.
        var mayProduce: Bool = false
        /// The chain accepts its keys.
        var isAccepted: Bool = false
        var isPermitted: Bool?
    }

    struct Peer: Codable {
        var name: String
        var authority: String?
        /// In JSON, of each peer that answers there.
        var statuses: [Data] = []
        var tokenFiles: [String: [UInt8]] = [:]
    }

    struct Probe: Codable {
        var isBlocked: Bool
        /// Those of the host that was tried. Empty if its name is not known.
        var addresses: [String]
    }

    private static let probeTimeout: TimeAmount = .seconds(3)

    var nodeos: Nodeos?
    /// Nil unless the group's files are installed.
    var peer: Peer?
    /// Why its nodeos cannot be guarded.
    var obstacle: String?
    /// Those on which another program than its nodeos listens.
    var usedPorts: Set<Int> = []
    /// On the disk of the peer's data.
    var freeBytes: UInt64?
    var probes: [String: Probe] = [:]

    /// `prodha setup --answer`: reads a question, and returns one line of JSON. It changes nothing.
    public static func answer(to line: String) throws(CommandError) -> String {
        guard let question = try? JSONDecoder().decode(MachineQuestion.self, from: Data(line.utf8)),
            let json = try? JSONEncoder().encode(Self(question))
        else { throw .usage("--answer is for prodha setup --ssh of the same version") }
        return String(decoding: json, as: UTF8.self) + "\n"
    }
}

extension MachineFacts {
    private init(_ question: MachineQuestion) {
        self.init()
        let folder: String = UsualFile.groupFolder(question.group)
        if let own = RunningGroup.ofThisMachine(in: folder) {
            peer = Peer(
                name: "\(own.configuration.regionName)-\(own.configuration.selfID)",
                authority: own.configuration.tls.flatMap { try? InputFile(reading: $0.rootFile).text },
                statuses: own.group.statuses.map { Data($0.json()) }, tokenFiles: own.group.tokenFiles)
        }
        var ownSockets: [String] = []
        do throws(CommandError) {
            if let hints = question.nodeos {
                let known: NodeosService = try ServiceRecord.read(in: folder)?.nodeos ?? question.known
                let start: NodeosStart = try NodeosStart(
                    onThisMachine: hints, known: known, isOnlyChain: question.group == nil)
                let file: String = try start.file()
                let process: NodeosProcess? = try NodeosProcess.all(reading: file).first
                ownSockets = process?.openFiles ?? []
                nodeos = Nodeos(
                    start, file: try InputFile(reading: file), process: process,
                    hasPeer: peer?.statuses.isEmpty == false, question.permission)
                // An installed machine may have the command of an earlier `--restart`.
                if peer == nil { try start.commands(restart: question.restart).requireSafety() }
            }
        } catch {
            obstacle = error.reason
        }
        usedPorts = Set(NodeosProcess.listeners.filter { !ownSockets.contains($0.socket) }.map(\.port))
        freeBytes = try? DiskRoom(of: "/var/lib/prodha").freeBytes
        let attempts: [EventLoopFuture<Probe>] = question.probes.compactMap { try? HostPort(parsing: $0) }.map(
            Self.probe)
        probes = Dictionary(zip(question.probes, attempts.compactMap { try? $0.wait() })) { $1 }
    }

    /// Nothing needs to listen yet: a machine refuses the connection, and a firewall drops it or reports the host unreachable.
    private static func probe(_ place: HostPort) -> EventLoopFuture<Probe> {
        let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
        return NameResolver.shared.addresses(of: place, within: probeTimeout, on: loop).flatMap { addresses in
            let attempts: [EventLoopFuture<Bool>] = addresses.map { address in
                ClientBootstrap(group: loop).connectTimeout(probeTimeout).connect(to: address)
                    .flatMap { $0.close() }.map { true }.recover { $0.isRefusedConnection }
            }
            return EventLoopFuture.whenAllSucceed(attempts, on: loop).map { answers in
                // A nodeos listens on IPv4 alone, so an open IPv6 address is not enough.
                let ofIPv4: [Bool] = zip(addresses, answers).filter { $0.0.protocol == .inet }.map(\.1)
                return Probe(
                    isBlocked: !(ofIPv4.isEmpty ? answers : ofIPv4).contains(true),
                    addresses: addresses.compactMap(\.ipAddress))
            }
        }.recover { _ in Probe(isBlocked: true, addresses: []) }
    }
}

extension MachineFacts.Nodeos {
    fileprivate init(
        _ start: NodeosStart, file: InputFile, process: NodeosProcess?, hasPeer: Bool,
        _ permission: MachineQuestion.Permission?
    ) {
        self.init(start: start, file: file)
        guard let process else { return }
        // An interrupted step may have replaced the file of a nodeos that still runs with the old one.
        let hasOldFile: Bool =
            EditedINI(file.text, file: "").hasHeading && !hasPeer && !process.isNewer(than: file.name)
        let backup: String? = hasOldFile ? ConfigBackups.all(of: file.name).last : nil
        let text: String = backup.flatMap { try? InputFile(reading: $0).text } ?? file.text
        let options: EffectiveOptions = EffectiveOptions(file: text, commandLine: process.commandLine?.options ?? [])
        let lines: ProviderLines = ProviderLines(options.all.map { "\($0.name) = \($0.value)" }.joinedLines)
        let addresses: [ServiceURL] = options.httpAddresses
        stateBytes = MachineNodeos(process)?.stateBytes ?? 0
        programFolder = process.hasOwnRoot ? nil : process.run?.program?.parentFolder
        for url in addresses where chain == nil {
            chain = try? RunningNodeos.ask(at: url.description, about: lines.producers)
            isPermitted = permission.flatMap { try? RunningNodeos.permits($0, at: url) }
        }
        let isPaused: Bool =
            addresses.lazy.compactMap(RunningNodeos.isPaused).first
            ?? (options.value("pause-on-startup").flatMap(NodeosOptions.flag) == true)
        mayProduce = !isPaused && !lines.producers.isEmpty && !EditedINI(text, file: "").hasHeading
        isAccepted = chain?.accepts(lines.keys, forAnyOf: lines.producers) ?? true
    }
}
