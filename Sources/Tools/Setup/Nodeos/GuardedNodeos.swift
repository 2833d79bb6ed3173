// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import Checks
import CommandKit
import Configuration
import Keys
import POSIX
import Vocabulary

/// Rewrites one machine's `config.ini` to work behind the gates, and derives the `nodeos` section of prodha's file from
/// it. Every line stays in effect, or a note explains what becomes of it.
///
/// This file has signing and production; GuardedHTTP.swift and GuardedLinks.swift have the rest.
struct GuardedNodeos: Sendable {
    /// A block signing key, and where its private key is kept.
    struct Key: Hashable, Sendable {
        enum Place: Hashable, Sendable {
            /// The private key, which moves into a file that prodha reads.
            case file(String)
            case keosd(ServiceURL)
        }

        var publicKey: PublicKey
        /// As the old file spells it.
        var text: String
        var place: Place
    }

    /// In milliseconds: how long nodeos must wait for a signature.
    private static let signingTimeout = 1000
    /// The port in keosd's documentation.
    private static let usualKeosdPort = 8900

    var ini: EditedINI
    var addresses: MachineAddresses
    var http: ServiceURL = ServiceURL(endpoint: NodeosHTTPServer.usual)
    var producerHTTP: ServiceURL?
    /// How its nodeos runs, as far as that is known.
    let service: NodeosService?
    var links = GateLinks()
    let secret = SigningSecret()
    private var keys: [Key] = []
    /// Nil if the group makes all blocks.
    private(set) var producers: [String]?
    /// Where this machine reaches the chain API of nodeos with its old file.
    let formerHTTP: HostPort?

    var text: String { ini.text }

    init(
        _ ini: EditedINI, start: NodeosStart?, addresses: MachineAddresses, plan: GroupPlan, choices: GroupSetup.Choices
    ) {
        self.ini = ini
        service = start?.service
        self.addresses = addresses
        let server = ini.options.last(NodeosHTTPServer.option).map(NodeosConfigFile.address) ?? NodeosHTTPServer.usual
        formerHTTP = server.flatMap { address in
            guard ini.options.plugins.contains("chain_api_plugin") else { return nil }
            return address.isWildcard ? HostPort(host: "127.0.0.1", port: address.port) : address
        }
        // Each part is tried, so that the operator sees all errors at once.
        do { try refuseGuardedFile() } catch {
            self.ini.notes.append(error)
            return
        }
        refuseUnreadableValues()
        noteUncommittedBlocks()
        self.ini.addComment(EditedINI.heading)
        let socket: String? =
            start?.sees(NodeosFolders.sockets) ?? true
            ? NodeosFolders.socket(of: addresses.machine, group: plan.name) : nil
        do { try guardHTTP(socket: socket, choices) } catch { self.ini.notes.append(error) }
        do { try guardLinks(isNamed: plan.name != nil) } catch { self.ini.notes.append(error) }
        do { try guardProduction(choices) } catch { self.ini.notes.append(error) }
        do { try guardSigning(hasOwnCommandLine: choices.hasCommandLineForEach) } catch { self.ini.notes.append(error) }
        if let version = choices.knownVersion { noteOptions(refusedBy: version) }
    }

    func problem(at entry: EditedINI.Entry?, _ text: String) -> SetupNote {
        SetupNote(.error, at: ini.place(of: entry), text)
    }

    /// A guarded file has neither the keys nor the peers any more, and its keosd is a signature gate.
    private mutating func refuseGuardedFile() throws(SetupNote) {
        let listeners = ini.options["p2p-listen-endpoint"].compactMap(NodeosConfigFile.address)
        let looksGuarded =
            ini.options.flag("pause-on-startup") && ini.options["p2p-peer-address"].isEmpty && !listeners.isEmpty
            && listeners.allSatisfy(\.isLoopback)
        for entry in ini.options["signature-provider"] {
            guard let data = NodeosSignatureProvider(entry.value)?.data, let url = try? ServiceURL(parsing: data)
            else { continue }
            let isUsualGate =
                url.endpoint.isLoopback && url.port == GroupPlan.usualPort + GroupPlan.Machine.signerOffset
            if url.path.hasPrefix("\(SigningSecret.route)/") || ini.hasHeading || isUsualGate {
                throw problem(
                    at: entry,
                    "this nodeos is already behind prodha's gates, so the file has neither its keys nor its peers; give "
                        + "the config.ini from before prodha")
            }
            guard looksGuarded, url.endpoint.isLoopback, url.port != Self.usualKeosdPort else { continue }
            ini.note(
                at: entry,
                "this nodeos may already be behind prodha's gates; continue only if \(url.endpoint) is a keosd, and not "
                    + "a signature gate", needs: .realKeosd)
        }
    }

    /// Setup replaces these values, so the check of the new file would not see a wrong one.
    private mutating func refuseUnreadableValues() {
        for name in ["max-clients", "p2p-max-nodes-per-host", "keosd-provider-timeout"]
        where ini.options.number(name, default: 0) == nil {
            ini.notes.append(
                problem(at: ini.options.last(name), "nodeos cannot read this \(name) as a number; write digits alone"))
        }
        for name in ["pause-on-startup", "enable-stale-production"] {
            guard let entry = ini.options.last(name), NodeosOptions.flag(entry.value) == nil else { continue }
            ini.notes.append(problem(at: entry, "nodeos cannot read this \(name); write true or false"))
        }
    }

    private mutating func noteOptions(refusedBy version: NodeosVersion) {
        for entry in ini.options.entries where version.refuses(entry) {
            ini.note(
                at: entry, "\(version.name) does not start with this \(entry.name); remove the line",
                needs: .nodeosErrors)
        }
    }

    // MARK: - Production

    private mutating func guardProduction(_ choices: GroupSetup.Choices) throws(SetupNote) {
        let entries = ini.options["producer-name"]
        let names = Set(entries.map(\.value))
        guard !names.isEmpty else {
            throw problem(
                at: nil, "there is no producer-name; if it is on nodeos's command line, give --nodeos-arguments")
        }
        if let entry = entries.first(where: { $0.value.isEmpty || (try? Name($0.value)) == nil }) {
            throw problem(
                at: entry, "this producer-name is no account; write up to 12 of a-z, 1-5 and '.', without quotes")
        }
        let others = choices.running.map { $0.producers.subtracting(names).sorted() }
        if choices.isSoleProducer, let other = others?.first {
            throw problem(at: nil, "--sole-producer is wrong: the running nodeos has \(other) in its schedule")
        }
        if !ini.options.flag("pause-on-startup") { ini.set("pause-on-startup", "true") }
        guard choices.isSoleProducer || others == [] && choices.running?.producers.isEmpty == false else {
            producers = names.sorted()
            if others == nil {
                ini.note(
                    at: entries.first,
                    "setup assumes that the chain has other producers; if this group makes all blocks, give "
                        + "--sole-producer, or --nodeos-url to ask the running nodeos")
            }
            return
        }
        // Nobody else makes the block that would let a nodeos begin after a standstill.
        if !ini.options.flag("enable-stale-production") { ini.set("enable-stale-production", "true") }
        ini.note(
            at: entries.first,
            "the group is set up to make all blocks of the chain; add nodeos.producers before other producers join")
    }

    // MARK: - Signing

    private mutating func guardSigning(hasOwnCommandLine: Bool) throws(SetupNote) {
        for entry in ini.options["signature-provider"] {
            guard let provider = NodeosSignatureProvider(entry.verbatim), ["KEY", "KEOSD"].contains(provider.type)
            else {
                throw problem(at: entry, "this signature-provider is neither PUBLIC=KEY:PRIVATE nor PUBLIC=KEOSD:URL")
            }
            if provider.isFinalizer {
                guard !addresses.ownsFile else { continue }
                if hasOwnCommandLine, ini.place(of: entry).file != ini.file { continue }
            } else {
                let key = try readKey(of: provider, entry)
                // As in nodeos, the last provider of a key counts.
                keys = keys.filter { $0.publicKey != key.publicKey } + [key]
            }
            ini.remove([entry])
        }
        guard !keys.isEmpty else {
            throw problem(
                at: nil,
                "there is no signature-provider with the key that signs blocks; if it is on nodeos's command line, give "
                    + "--nodeos-arguments")
        }
        let url = "http://127.0.0.1:\(addresses.machine.signerPort)\(secret.path)"
        for key in keys { ini.add("signature-provider", "\(key.text)=KEOSD:\(url)") }
        let timeout = ini.options.number("keosd-provider-timeout", default: 0) ?? 0
        // A negative value is no limit.
        if (0..<Self.signingTimeout).contains(timeout) { ini.set("keosd-provider-timeout", "\(Self.signingTimeout)") }
    }

    /// A finalizer key must stay where its record of votes is: on another machine it could vote against that record.
    /// - Parameter owner: the machine that the file shows to be its own.
    mutating func noteFinalizerKeys(owner: GroupPlan.Machine?, isOnlyFile: Bool) {
        let machine = addresses.machine
        let host = machine.address.host
        let doubt: String? =
            switch owner {
            case let other? where other != machine: "the file names \(other.address.host) as its machine"
            // A group on loopback has one machine.
            case nil where isOnlyFile && !machine.address.isLoopback: "the file does not show which machine it is from"
            default: nil
            }
        for entry in ini.options["signature-provider"] where NodeosSignatureProvider(entry.value)?.isFinalizer == true {
            if let doubt {
                let remedy = isOnlyFile ? "name that host first" : "give the files in the order of the hosts"
                ini.note(
                    at: entry,
                    "the finalizer key goes to \(host), but \(doubt); if another host votes with it now, \(remedy)",
                    needs: .finalizerHost)
            }
            guard isOnlyFile else { continue }
            ini.note(at: entry, "only \(host) has the finalizer key of this line, because each nodeos needs its own")
        }
    }

    /// Setup registers, proposes and activates a file's first key. An operator who has lost `safety.dat` activates another
    /// key, and may leave the old line. So the first of several keys must be one that the chain counts.
    func doubtAboutFirstFinalizerKey(on chain: RunningNodeos?) -> SetupNote? {
        let keys: [FinalizerKey?] = ini.options.finalizerProviders.map { FinalizerKey(text: $0.publicKey) }
        guard keys.count > 1, keys[0].map({ chain?.countedFinalizerKeys.contains($0) }) != true else { return nil }
        let doubt: String =
            chain == nil
            ? "one may be retired; remove those that must not vote again, or give --nodeos-url"
            : "the chain does not count the first; remove those that must not vote again, or put the active one first"
        return problem(at: nil, "the file has \(keys.count) finalizer keys, and \(doubt)")
    }

    private mutating func readKey(of provider: NodeosSignatureProvider, _ entry: EditedINI.Entry) throws(SetupNote)
        -> Key
    {
        let publicKey: PublicKey
        do { publicKey = try PublicKey(text: provider.publicKey) } catch {
            throw problem(at: entry, "this signature-provider does not begin with a public key: \(error)")
        }
        if provider.type == "KEY" {
            guard (try? PrivateKey(text: provider.data))?.publicKey == publicKey else {
                throw problem(at: entry, "what follows KEY: is not the private key of \(provider.publicKey)")
            }
            return Key(publicKey: publicKey, text: provider.publicKey, place: .file(provider.data))
        }
        guard let url = try? ServiceURL(parsing: provider.data) else {
            throw problem(
                at: entry,
                "prodha reaches a keosd by http:// only; write its http-server-address here, or KEY: and the private key"
            )
        }
        ini.note(
            at: entry, "prodha on every machine asks the keosd at \(url.endpoint), which must have the key unlocked")
        return Key(publicKey: publicKey, text: provider.publicKey, place: .keosd(url))
    }

    // MARK: - prodha's files

    /// For the machine's archive. `nodeos.ini` has the signature gate's secret, too.
    var files: [Tar.Entry] {
        var secrets: [(String, String?)] = [
            (MachineArchive.secretFile, secret.text), (Self.linkKeyFile, links.key?.privateText),
        ]
        for case (let index, .file(let key)) in keys.map(\.place).enumerated() {
            secrets.append((Self.keyFile(index), key))
        }
        return [.init(name: MachineArchive.nodeosFile, bytes: Array(text.utf8), access: .unpacker)]
            + secrets.compactMap { name, text in
                text.map { .init(name: name, bytes: Array("\($0)\n".utf8), access: .daemon) }
            }
    }

    private static let linkKeyFile = "p2p.key"
    private static func keyFile(_ index: Int) -> String { index == 0 ? "bp.key" : "bp-\(index + 1).key" }

    /// The lines about the disks that prodha watches for nodeos. The peer finds the usual folders by itself.
    private var diskLines: [String] {
        let named = (service?.folderOptions ?? [:]).map { NodeosOption(name: $0.key, value: $0.value) }
        let (options, data) = (EffectiveOptions(file: ini.text, commandLine: named), service?.dataFolder ?? "")
        let usual = NodeosLayout(data: data).watched.dropFirst()
        var folders = options.layout(data: data).watched.filter { $0.hasPrefix("/") && !usual.contains($0) }
        if let mounts = service?.mounts {
            // Those of the command line are the machine's already, but the file has the container's.
            let known = ([data] + named.map(\.value)).filter { $0.hasPrefix("/") }
            folders = folders.compactMap { known.contains(where: $0.isWithin) ? $0 : mounts.pathOnMachine($0) }
        }
        let lines = folders.isEmpty ? [] : ["  data_dirs: [\(folders.map { quoted($0) }.joined(separator: ", "))]"]
        return switch NodeosLayout.writtenLimit(options.value) {
        case .percent(let share)
        where options.value("resource-monitor-space-threshold") != nil && (6...99).contains(share):
            lines + ["  disk_threshold: \(share)"]
        case .reserve(let bytes) where (1...1_000_000).contains(bytes >> 30):
            lines + ["  disk_reserve_gb: \(bytes >> 30)"]
        default: lines
        }
    }

    /// The lines below `nodeos:` in prodha's file, which is in `folder`.
    func block(in folder: String) -> [String] {
        func list(_ items: [some CustomStringConvertible]) -> String {
            "[\(items.map { quoted($0.description) }.joined(separator: ", "))]"
        }
        var lines = ["  http: \(quoted(http.description))"]
        if let producerHTTP { lines.append("  producer_http: \(quoted(producerHTTP.description))") }
        if let producers { lines.append("  producers: \(list(producers))") }
        lines += diskLines
        lines += ["  p2p:", "    node: \(quoted("\(links.node)"))"]
        if let first = links.listeners.first {
            let value = links.listeners.count == 1 ? quoted("\(first)") : list(links.listeners)
            lines += [
                "    listen: \(value)          # where the network connects; until now nodeos's",
                "    max_links: \(links.maxLinks)", "    max_links_per_address: \(links.maxLinksPerAddress)",
            ]
        }
        if let address = links.groupListen { lines.append("    group_listen: \(quoted("\(address)"))") }
        if links.key != nil { lines.append("    key_file: \(folder)/\(Self.linkKeyFile)") }
        lines +=
            [links.peers.isEmpty ? "    peers: []" : "    peers:"] + links.peers.map { "      - \(quoted("\($0)"))" }
        lines += ["  signer:", "    secret_file: \(folder)/\(MachineArchive.secretFile)"]
        for (index, key) in keys.enumerated() {
            let source: String =
                switch key.place {
                case .file: "key_file: \(folder)/\(Self.keyFile(index))"
                case .keosd(let url): "keosd_url: \(quoted("\(url)"))"
                }
            let name: String = "public_key: \(key.publicKey)"
            if index == 1 { lines.append("    keys:") }
            lines += index == 0 ? ["    \(name)", "    \(source)"] : ["      - \(name)", "        \(source)"]
        }
        return lines
    }
}
