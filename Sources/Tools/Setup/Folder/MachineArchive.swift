// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import FoundationEssentials
import Keys
import POSIX
import Vocabulary

/// One machine's archive from `prodha setup`. The archives are the folder's only record of the group.
struct MachineArchive {
    static let groupFile = "group.yaml"
    static let nodeosFile = "nodeos.ini"
    static let tokenFile: String = "operator.token"
    static let generatedFile: String = GeneratedFile.path(beside: groupFile)
    static let secretFile = "signer.secret"

    /// Without the folder of a named group.
    private(set) var entries: [Tar.Entry]
    private(set) var groupName: String?
    /// Follows every change of `group.yaml` and its generated file that leaves it valid.
    private(set) var configuration: Configuration
    var machine: GroupPlan.Machine
    /// From the folder's `SetupRecord`, because a stored archive may lack its `ServiceRecord`.
    var serviceInFolder: NodeosService?

    init(reading path: String) throws(CommandError) {
        guard let data = contents(ofFile: path) else {
            throw .cannotWrite(DeniedRead.text(for: path, otherwise: "cannot read \(path)"))
        }
        let foreign = CommandError.badConfiguration("\(path) is not a machine's archive as prodha setup wrote it")
        guard var entries = Tar.entries(of: data),
            let file = entries.first(where: { $0.name.hasSuffix(Self.groupFile) })
        else { throw foreign }
        let folder = file.name.dropLast(Self.groupFile.count)
        if !folder.isEmpty { groupName = String(folder.dropLast()) }
        for index in entries.indices { entries[index].name = String(entries[index].name.dropFirst(folder.count)) }
        self.entries = entries.filter { !$0.name.isEmpty }
        guard groupName.map(UsualFile.isGroupName) ?? true, !entries.contains(where: { $0.name.contains("..") }),
            Self.generated(in: self.entries) != nil, let configuration = Self.load(self.entries).configuration,
            let peer = configuration.selfPeer
        else { throw foreign }
        self.configuration = configuration
        machine = GroupPlan.Machine(
            region: configuration.regionName, id: peer.id, address: peer.address, site: peer.site,
            isWitness: peer.isWitness, joins: configuration.joins)
    }

    /// That of a new group, still without its certificate. The findings of an error follow from the arguments.
    init(of machine: GroupPlan.Machine, in plan: GroupPlan, beside nodeos: GuardedNodeos?) throws(CommandError) {
        let group: [UInt8] = Array(plan.configuration(of: machine, beside: nodeos).utf8)
        // Without an entry of its own, a strict umask of root would keep the daemon out of `tls`.
        entries =
            [
                .init(name: Self.groupFile, bytes: group, access: .everybody),
                .init(name: "tls/", bytes: [], access: .folder),
            ]
            + (plan.queue?.files(of: machine) ?? []) + (nodeos?.files ?? [])
        let result: LoadResult = Self.load(entries, in: machine.name)
        guard let configuration = result.configuration else {
            throw .badConfiguration("", findings: result.diagnostics)
        }
        (self.configuration, self.machine, groupName) = (configuration, machine, plan.name)
    }

    /// - Parameter folder: for the findings.
    static func load(_ entries: [Tar.Entry], in folder: String = "") -> LoadResult {
        ConfigurationLoader.load(
            bytes: entries.first { $0.name == groupFile }?.bytes ?? [], file: "\(folder)/\(groupFile)",
            generated: generated(in: entries) ?? GeneratedFile(), environment: [:], purpose: .tool)
    }

    /// Nil if it is damaged.
    private static func generated(in entries: [Tar.Entry]) -> GeneratedFile? {
        GeneratedFile(bytes: entries.first { $0.name == generatedFile }?.bytes ?? Array("{}".utf8))
    }

    var generated: GeneratedFile { Self.generated(in: entries) ?? GeneratedFile() }

    /// Where it is unpacked.
    func folder(in root: String) -> String { root + (groupName.map { "/\($0)" } ?? "") }

    func text(of name: String) -> String? {
        entries.first { $0.name == name }.map { String(decoding: $0.bytes, as: UTF8.self) }
    }

    mutating func put(_ entry: Tar.Entry) {
        guard let index = entries.firstIndex(where: { $0.name == entry.name }) else { return entries.append(entry) }
        entries[index] = entry
    }

    private mutating func edit(_ name: String, _ change: (String) -> String) {
        guard let index = entries.firstIndex(where: { $0.name == name }), let old = text(of: name) else { return }
        entries[index].bytes = Array(change(old).utf8)
        if name == Self.groupFile { configuration = Self.load(entries).configuration ?? configuration }
    }

    var nodeosText: String? { text(of: Self.nodeosFile) }
    /// What nodeos's `config.ini` has after an installation: that text, or the same after `--start` has moved the votes.
    var installedTexts: [String] {
        nodeosText.map { [$0, NodeosFolders.naming(NodeosFolders.votes(of: machine, group: groupName), in: $0)] } ?? []
    }
    var hasNodeos: Bool { nodeosText != nil }
    /// Whether this text of a `config.ini` leads to this machine's signature gate, with its secret.
    func guards(_ text: String) -> Bool {
        guard let gate = configuration.nodeos.signer?.listen, let url = ProviderLines(text).url(ofGate: gate) else {
            return false
        }
        return url == ProviderLines(nodeosText ?? "").url(ofGate: gate)
    }
    var finalizer: NodeosSignatureProvider? {
        nodeosText.flatMap { NodeosConfigFile.options(in: $0).finalizerProviders.first }
    }

    var finalizerKey: FinalizerKey? { finalizer.flatMap { FinalizerKey(text: $0.publicKey) } }

    /// Nil if the group makes all blocks.
    var producers: [String]? { if case .only(let names) = configuration.nodeos.producers { names } else { nil } }

    var signingKeys: [KeyChange.Key] { configuration.nodeos.signer?.keys ?? [] }
    var record: ServiceRecord? { decoded(ServiceRecord.file) }
    var service: NodeosService { record?.nodeos ?? serviceInFolder ?? .unseen }

    private func decoded<Record: Decodable>(_ name: String) -> Record? {
        text(of: name).flatMap { try? JSONDecoder().decode(Record.self, from: Data($0.utf8)) }
    }

    /// Set on a machine that `--add-peer` has made, until the group is known to have finished that change.
    var join: JoinRecord? {
        get { decoded(JoinRecord.file) }
        set { if let newValue { put(newValue.entry) } else { entries.removeAll { $0.name == JoinRecord.file } } }
    }

    func applying(_ change: KeyChange) throws(CommandError) -> Self {
        guard let signer = configuration.nodeos.signer else { return self }
        let keys = try change.applied(to: signer.keys, of: "\(machine.name).tar", in: UsualFile.groupFolder(groupName))
        var (new, generated): (Self, GeneratedFile) = (self, generated)
        generated.changeKeys(from: signer.keys, to: keys)
        if keys != signer.keys {
            new.put(.init(name: Self.generatedFile, bytes: Array(generated.text.utf8), access: .everybody))
            new.configuration = Self.load(new.entries).configuration ?? configuration
        }
        new.edit(Self.nodeosFile) { ProviderLines($0).text(after: change, gate: signer.listen) }
        let unused = signer.keys.filter { !keys.contains($0) }.compactMap(\.file?.lastPathPart)
        new.entries.removeAll { unused.contains($0.name) }
        if case .add(let key) = change, keys != signer.keys, let content = key.fileContent {
            new.put(.init(name: key.fileName, bytes: content, access: .daemon))
        }
        return new
    }

    func hasSameFiles(as other: Self) -> Bool {
        entries.elementsEqual(other.entries) { $0.name == $1.name && $0.bytes == $1.bytes }
    }

    mutating func replaceFinalizerKeys(with key: FinalizerKeyPair) {
        let rest: String = Self.withoutFinalizerKeys(nodeosText ?? "")
        let text: String = adding(finalizer: key.provider, to: rest, service)
        edit(Self.nodeosFile) { _ in text }
        guard let activated = configuration.nodeos.finalizer?.finalizerKey else { return }
        edit(Self.groupFile) { $0.replacing(activated, with: key.publicKey) }
    }

    /// The text of this machine's `config.ini` with a key that has never voted, and with a folder for its votes.
    func adding(finalizer provider: String, to text: String, _ service: NodeosService) -> String {
        var ini: EditedINI = EditedINI(text, file: "")
        if let folder = NodeosFolders.votes(forNewKeyOf: machine, group: groupName, file: text, service) {
            ini.set(NodeosFolders.votesOption, folder)
        }
        ini.add("signature-provider", provider)
        return ini.text
    }

    /// Adds `nodeos.finalizer`, for the key that its nodeos has.
    /// - Parameter privateKey: that of the permission.
    mutating func addActivation(account: String, permission: String, privateKey: String) {
        guard let own = finalizer?.publicKey else { return }
        let block: [String] = [
            "  finalizer:", "    finalizer_key: \(own)", "    account: \(quoted(account))",
            "    permission: \(quoted(permission))",
            "    key_file: \(UsualFile.groupFolder(groupName))/\(FinalizerKeys.permissionKeyFile)",
        ]
        edit(Self.groupFile) { $0.replacing("\nnodeos:\n", with: "\nnodeos:\n" + block.joinedLines) }
        put(.init(name: FinalizerKeys.permissionKeyFile, bytes: Array("\(privateKey)\n".utf8), access: .daemon))
    }

    private static func withoutFinalizerKeys(_ text: String) -> String {
        var ini: EditedINI = EditedINI(text, file: "")
        ini.remove(ini.options["signature-provider"].filter { NodeosSignatureProvider($0.value)?.isFinalizer == true })
        return ini.text
    }

    /// Where the group's other gates connect to this machine's.
    var gate: HostPort? {
        let p2p = configuration.nodeos.p2p
        let listener = p2p?.groupListen ?? p2p?.listeners.first { $0.traffic == .all }?.address
        return listener.map { HostPort(host: machine.address.host, port: $0.port) }
    }

    /// Nil if that gate accepts only the group's hosts.
    var publicGate: HostPort? { configuration.nodeos.p2p?.groupListen == nil ? gate : nil }

    /// This machine's files for another one, with a signing secret of its own and without finalizer keys. It still needs
    /// its certificate, and `describe`.
    func copy(for new: GroupPlan.Machine) -> MachineArchive {
        var copy = self
        copy.join = nil
        copy.move(to: new)
        guard !new.isWitness else {
            copy.entries.removeAll {
                ![Self.groupFile, Self.tokenFile, PrometheusFiles.peersToken].contains($0.name)
                    && !$0.name.hasPrefix("tls/")
            }
            return copy
        }
        if var nodeos = record?.nodeos {
            nodeos.user = nil
            copy.put(ServiceRecord(nodeos: nodeos).entry)
        }
        copy.edit(Self.nodeosFile, Self.withoutFinalizerKeys)
        guard let former = text(of: Self.secretFile)?.trimmed else { return copy }
        let secret: String = SigningSecret().text
        copy.edit(Self.secretFile) { _ in "\(secret)\n" }
        copy.edit(Self.nodeosFile) { $0.replacing(former, with: secret) }
        return copy
    }

    /// Gives the listeners of nodeos and of its gates another machine's address. It still needs `describe`.
    mutating func move(to new: GroupPlan.Machine) {
        let old: Self = self
        machine = new
        edit(Self.nodeosFile) { text in
            text.split(separator: "\n", omittingEmptySubsequences: false).dropLast().map { line in
                guard line.hasPrefix("signature-provider") else { return old.moved(line, to: new) }
                return String(line.replacing(":\(old.machine.signerPort)/", with: ":\(new.signerPort)/"))
            }.joinedLines
        }
        edit(Self.groupFile) { text in
            text.split(separator: "\n").map {
                $0.contains("listen:") || $0.contains("http:") ? old.moved($0, to: new) : String($0)
            }
            .joinedLines
        }
    }

    /// Replaces this machine's socket, and its host where that is the whole host of an address.
    private func moved(_ line: Substring, to new: GroupPlan.Machine) -> String {
        let hosts = [machine, new].map { String("\($0.address)".dropLast("\($0.address.port)".count)) }
        let sockets: [String] = [machine, new].map { NodeosFolders.socket(of: $0, group: groupName) }
        return [" ", "=", ",", "\"", "/"].reduce(String(line).replacing(sockets[0], with: sockets[1])) {
            $0.replacing($1 + hosts[0], with: $1 + hosts[1])
        }
    }

    /// Writes `group.yaml` anew. It keeps its section `nodeos`, and `amqp` unless the plan has one.
    /// - Parameters:
    ///   - gates: those of the other machines.
    ///   - formerGates: those that must not be dialled any more.
    ///   - outside: further nodes to dial.
    mutating func describe(in plan: GroupPlan, gates: [HostPort], formerGates: [HostPort], outside: [P2PEndpoint]) {
        var text = plan.configuration(of: machine)
        for file in plan.queue?.files(of: machine) ?? [] { put(file) }
        if !machine.isWitness, plan.queue?.section(of: machine, in: "") == nil, let old = section("amqp") {
            text += ([""] + old).joinedLines
        }
        if !machine.isWitness, let section = section("nodeos") {
            let seeds =
                configuration.nodeos.p2p?.peers.filter { !formerGates.contains($0.address) && $0.address != gate } ?? []
            let peers = P2PEndpoint.merged(gates.map { P2PEndpoint($0) } + seeds + outside)
            let before = section.prefix { !$0.hasPrefix("    peers:") }
            let after = section.dropFirst(before.count + 1).drop { $0.hasPrefix("      - ") }
            let list = ["    peers:\(peers.isEmpty ? " []" : "")"] + peers.map { "      - \(quoted("\($0)"))" }
            text += ([""] + before + list + after).joinedLines
        }
        edit(Self.groupFile) { _ in text }
    }

    /// The lines of a top-level key of `group.yaml`. Only setup writes that copy of the file, so its layout is known.
    private func section(_ key: String) -> [String]? {
        let lines: [String] = (text(of: Self.groupFile) ?? "").split(separator: "\n").map(String.init)
        return lines.firstIndex(of: "\(key):").map { [lines[$0]] + lines[($0 + 1)...].prefix { $0.hasPrefix(" ") } }
    }
}
