// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Configuration
import FoundationEssentials
import Glibc
import Operations
import POSIX
import Vocabulary

/// Changes the folder of a group that runs: its machines, its regions, its queue, or who may call its API. A new machine gets
/// the files of an existing one, with its own addresses, secret and certificate. Repeating a change gives the same archives,
/// except that each `replaceFinalizerKey` makes another key.
public struct FolderChange {
    /// The archives of removed machines keep their ids from being used again.
    private static let removedSuffix = ".removed"

    private let folder: SetupFolder
    private(set) var archives: [MachineArchive] = []
    private(set) var removed: [MachineArchive] = []
    /// The archives before the change.
    private var former: [MachineArchive] = []
    private var new: [GroupPlan.Machine] = []
    private var record: SetupRecord?
    private var summary: [String] = []
    /// The commands that bring the change to the machines.
    private var steps: [SetupStep] = []
    /// The machines that the command has named, new or not.
    private var named: [GroupPlan.Machine] = []
    private var policy: PolicyProposal?
    var springUtil = SpringUtil()
    /// Set these before a change of machines or regions. The last one is for the machines that such a change names.
    public var queue: QueuePlan?
    public var admitsRemoteClients = false
    public var outsideNodes: [P2PEndpoint] = []

    public init(_ folder: SetupFolder) throws(CommandError) {
        self.folder = folder
        record = try SetupRecord.read(in: folder.path)
        for name in try folder.peerNames() where access("\(folder.path)/\(name).tar", F_OK) == 0 {
            archives.append(try MachineArchive(reading: "\(folder.path)/\(name).tar"))
        }
        guard let first = archives.first else {
            throw .cannotWrite("\(folder.path) has none of the machines' archives any more: copy them back")
        }
        for name in fileNames(in: folder.path)
        where name.hasSuffix(".tar" + Self.removedSuffix) {
            removed.append(try MachineArchive(reading: "\(folder.path)/\(name)"))
        }
        if let missing = try folder.peerNames().first(where: { name in !archives.contains { $0.machine.name == name } }
        ),
            archives.contains(where: { $0.configuration.tls?.allowedSubjectNames.contains(missing) == true })
        {
            throw .cannotWrite("\(folder.path)/\(missing).tar is missing: copy it back")
        }
        // A region may have been removed and added again.
        removed.removeAll { [archives] old in archives.contains { $0.machine.name == old.machine.name } }
        let order = first.configuration.regions.map(\.name)
        func place(_ machine: GroupPlan.Machine) -> (Int, Int) {
            (order.firstIndex(of: machine.region) ?? order.count, machine.id)
        }
        archives.sort { place($0.machine) < place($1.machine) }
        // In a stored folder, a file of an added region can name the key of another machine.
        for index in archives.indices { archives[index].nameOwnFinalizerKey() }
        former = archives
    }

    var plan: GroupPlan {
        let regions = archives.map(\.machine).grouped(by: \.region).map { GroupPlan.Region(name: $0, machines: $1) }
        var plan = GroupPlan(regions: regions, name: folder.groupName)
        plan.servesRemoteClients = admitsRemoteClients || archives.contains(where: \.configuration.servesRemoteClients)
        plan.hasReaderToken =
            admitsRemoteClients || regions.count > 1 || archives.contains { $0.configuration.readTokenFile != nil }
        plan.hadOtherRegions = archives.contains { !$0.configuration.regions.isEmpty }
        (plan.queue, plan.chainErrors) = (queue, archives.first?.configuration.chainErrors ?? .prodha)
        return plan
    }

    private var installation: InstallationSteps {
        let services = archives.filter(\.hasNodeos).map { ($0.machine.name, service(of: $0.machine)) }
        return InstallationSteps(
            plan: plan, services: Dictionary(services) { $1 })
    }

    private func service(of machine: GroupPlan.Machine) -> NodeosService {
        record?.services[machine.name] ?? NodeosService()
    }

    /// - Parameter text: `HOST`, `SITE/HOST`, or either after `REGION=`.
    public mutating func addPeer(_ text: String, witnesses: [String]) throws(CommandError) {
        let regions = plan.regions.map(\.name)
        guard text.contains("=") || regions.count == 1 else {
            let option = shell("--add-peer \(regions[0] + "=" + text)")
            throw .usage("the group has the regions \(enumeration(regions)): write \(option)")
        }
        let wanted = try GroupPlan([text.contains("=") ? text : "\(regions[0])=\(text)"], witnesses: witnesses).machines
        guard wanted.count == 1, var machine = wanted.first else {
            throw .usage("members change one at a time: give one host")
        }
        guard regions.contains(machine.region) else {
            throw .usage("there is no region \(machine.region); make it with --add-region")
        }
        let ids = (archives + removed).map(\.machine).filter { $0.region == machine.region }.map(\.id)
        (machine.id, machine.joins) = ((ids.max() ?? 0) + 1, true)
        machine = try add(machine)
        let others = plan.machines.filter { $0 != machine }
        let member = others.first { $0.region == machine.region } ?? machine
        var command: ShellCommand = "prodha member add \(machine.id) \(machine.address)"
        if let site = machine.site { command = "\(command) --site \(site)" }
        if machine.isWitness { command = "\(command) --witness" }
        summary = ["made \(folder.path)/\(machine.name).tar"]
        let joining = SetupStep(
            ["On \(member.address.host):"], on: member, ["\(command) --wait 1s\(plan.configOption)"])
        named = [machine]
        steps = withFinalizerSteps(around: [firewallStep, joining] + updates(of: others) + installation(on: named))
    }

    /// For a machine that has lost nodeos's record of votes. With its former key it could vote for two branches.
    /// - Parameter name: like `east-1`.
    public mutating func replaceFinalizerKey(of name: String) throws(CommandError) {
        guard let index = archives.firstIndex(where: { $0.machine.name == name }) else { throw noPeer(name) }
        guard archives[index].hasNodeos else { throw .usage("\(name) has no nodeos, so it needs no finalizer key") }
        let (key, service) = (try newFinalizerKey(for: name), self.service(of: archives[index].machine))
        archives[index].replaceFinalizerKeys(with: key, service)
        summary = ["\(folder.path)/\(name).tar has a new finalizer key"]
        named = [archives[index].machine]
        steps = withFinalizerSteps(around: [installation.preface, installation.step(for: named[0])])
    }

    private func newFinalizerKey(for name: String) throws(CommandError) -> FinalizerKeyPair {
        do { return try springUtil.key() } catch {
            throw .badConfiguration("\(name) needs a finalizer key: \(error); run setup where Spring is installed")
        }
    }

    private func noPeer(_ name: String) -> CommandError {
        .usage("\(folder.path) has no peer \(name); it has \(enumeration(plan.machines.map(\.name)))")
    }

    /// - Parameter text: like `west=HOST,HOST,HOST`.
    public mutating func addRegion(_ text: String, witnesses: [String]) throws(CommandError) {
        let wanted = try GroupPlan([text], witnesses: witnesses).machines
        let present = plan.machines.filter { $0.region == wanted[0].region }
        guard present.isEmpty || present.map(\.address.host) == wanted.map(\.address.host) else {
            throw .usage("the region \(wanted[0].region) exists with other machines; extend it with --add-peer")
        }
        removed.removeAll { $0.machine.region == wanted[0].region && present.isEmpty }
        for machine in wanted { named.append(try add(machine)) }
        summary = named.map { "made \(folder.path)/\($0.name).tar" }
        let start = [firewallStep] + installation(on: named) + updates(of: plan.machines.filter { !named.contains($0) })
        proposePolicy()
        steps =
            (policy.map { start + $0.steps(in: folder.path) } ?? withFinalizerSteps(around: start)) + [hintForClients]
    }

    /// The peers, as the folder can reach them. Nil unless their APIs are on the network.
    public var peers: PeerSource? {
        guard var directory = archives.first?.configuration.directory, plan.regions.count > 1 else { return nil }
        directory.apiAuthorityFile = folder.authority.file("ca.pem")
        var source = PeerSource.directory(directory)
        source.tokenFile = folder.authority.file(PrometheusFiles.token)
        return source
    }

    /// The region need not answer. The others stop asking it, so they no longer wait for it after an outage.
    /// - Parameter statuses: of the peers that answer.
    public mutating func removeRegion(_ name: String, statuses: [StatusDocument] = []) throws(CommandError) {
        let leaving = (archives + removed).filter { $0.machine.region == name }
        guard !leaving.isEmpty else {
            throw .usage("\(folder.path) has no region \(name); it has \(enumeration(plan.regions.map(\.name)))")
        }
        guard archives.contains(where: { $0.machine.region != name }) else {
            throw .usage("\(name) is the only region")
        }
        let activity = ActiveRegion(statuses)
        try activity.requireOther(than: [name])
        removed += archives.filter { $0.machine.region == name }
        archives.removeAll { $0.machine.region == name }
        summary = ["\(name) is in no archive of \(folder.path) any more"]
        let doubt =
            "No peer has told which region is active. If \(name) is, switch first: the others will not hear it any more."
        let warning =
            (activity.name == nil ? [doubt] : [])
            + ["The machines of \(name) have the producer's key, so erase them, or replace the key with prodha key."]
        proposePolicy()
        // The old policy must still reach its threshold when the new one is set.
        steps =
            [SetupStep(warning)] + (policy?.steps(in: folder.path) ?? []) + leaving.map(stop)
            + updates(of: plan.machines)
    }

    /// Brings `queue` and `admitsRemoteClients` to all machines.
    public mutating func changeServices() {
        summary = ["changed the archives in \(folder.path)"]
        steps = updates(of: plan.machines) + (admitsRemoteClients ? [firewallStep, hintForClients] : [])
    }

    private var firewallStep: SetupStep {
        plan.firewallStep { machine in archives.first { $0.machine == machine && !machine.isWitness }?.gate }
    }

    private var hintForClients: SetupStep { SetupStep([PrometheusFiles(plan: plan).hint(in: folder.path)]) }

    /// Only for a group that makes all blocks, and has a finalizer key for each nodeos.
    private mutating func proposePolicy() {
        let guarded = archives.filter(\.hasNodeos)
        guard guarded.allSatisfy({ $0.finalizer != nil && $0.configuration.nodeos.producers == .all }), !guarded.isEmpty
        else {
            return
        }
        let earlier = (try? folder.authority.read(PolicyProposal.thirdPlaceFile)).map {
            String(decoding: $0, as: UTF8.self)
        }
        policy = try? PolicyProposal(
            guarded.map { ($0.machine, try springUtil.key(for: $0.finalizer?.data)) },
            gates: guarded.compactMap(\.publicGate),
            earlierFile: earlier, tool: springUtil)
    }

    private func stop(_ archive: MachineArchive) -> SetupStep {
        let machine = archive.machine
        let stop = archive.hasNodeos ? service(of: machine).stop : nil
        let remarks = archive.hasNodeos && stop == nil ? ["Stop its nodeos, too."] : []
        return SetupStep(
            ["On \(machine.address.host), if it still runs:"] + remarks, on: machine,
            ["systemctl disable --now \(plan.unit(of: machine))", stop].compactMap(\.self))
    }

    /// - Parameter name: like `east-1`.
    public mutating func removePeer(_ name: String) throws(CommandError) {
        guard let archive = (archives + removed).first(where: { $0.machine.name == name }) else { throw noPeer(name) }
        let machine = archive.machine
        archives.removeAll { $0.machine == machine }
        removed.append(archive)
        let member = plan.machines.first { $0.region == machine.region } ?? machine
        summary = ["\(name) is in no archive of \(folder.path) any more"]
        steps = [
            SetupStep(
                ["On \(member.address.host):"], on: member, ["prodha member remove \(machine.id)\(plan.configOption)"]),
            stop(archive),
        ]
        steps += updates(of: plan.machines)
    }

    /// Returns the machine as the folder has it now.
    private mutating func add(_ wanted: GroupPlan.Machine) throws(CommandError) -> GroupPlan.Machine {
        if let known = plan.machines.first(where: { $0.address.host.lowercased() == wanted.address.host.lowercased() })
        {
            guard known.region == wanted.region, known.site == wanted.site, known.isWitness == wanted.isWitness,
                known.joins == wanted.joins, !wanted.isPortGiven || known.address == wanted.address
            else {
                throw .usage("\(known.address.host) is the machine of \(known.name) already; its archive reinstalls it")
            }
            return known
        }
        let producers = archives.filter { !$0.machine.isWitness }
        // The first machine may have addresses that are its own only.
        let model = producers.last { $0.machine.region == wanted.region } ?? producers.last ?? archives[0]
        var machine = wanted
        if !machine.isPortGiven { machine.address.port = model.machine.address.port }
        var copy = model.copy(for: machine)
        let service = service(of: model.machine)
        if copy.hasNodeos, archives.contains(where: { $0.finalizer != nil }) {
            do { copy.replaceFinalizerKeys(with: try newFinalizerKey(for: machine.name), service) } catch {
                // The copy would activate its model's key. Without that setting, the steps tell the operator to add one.
                guard model.configuration.nodeos.finalizer == nil else { throw error }
            }
        }
        if copy.hasNodeos { record?.services[machine.name] = service }
        archives.insert(
            copy, at: archives.lastIndex { $0.machine.region == machine.region }.map { $0 + 1 } ?? archives.count)
        new.append(machine)
        return machine
    }

    private func installation(on machines: [GroupPlan.Machine]) -> [SetupStep] {
        let guarded = archives.filter { machines.contains($0.machine) && $0.hasNodeos }
        var hints = [
            "A new machine has none of the edits that were made on the others. Repeat those of config.ini and group.yaml there.",
            "A new nodeos needs the chain. When all peers run, and it has none or another one, run there: prodha reinit"
                + "\(plan.configOption)",
        ]
        if guarded.contains(where: { $0.finalizer != nil && !service(of: $0.machine).canUseNewFolder }) {
            hints.append(
                "Check that its finalizers-dir is outside its data directory, and mounted if it is in a container.")
        }
        return [installation.preface] + machines.map { installation.step(for: $0) }
            + (guarded.isEmpty ? [] : [SetupStep(hints)])
    }

    /// Adds those for the keys of the named machines. A peer's checks want its key registered when it starts, but a policy
    /// may only get keys that vote already.
    private func withFinalizerSteps(around start: [SetupStep]) -> [SetupStep] {
        let keys = archives.filter { named.contains($0.machine) && $0.hasNodeos }.map(finalizerStep).uniqued()
        let isSole = archives.contains { $0.hasNodeos && $0.configuration.nodeos.producers == .all }
        guard isSole else { return keys + start }
        let risk =
            "With Savanna, finality survives the loss of a region only with a finalizer in a third place: see sole-producer.md."
        return start + keys + (plan.regions.count > 1 && !keys.isEmpty ? [SetupStep([risk])] : [])
    }

    private func finalizerStep(for archive: MachineArchive) -> SetupStep {
        guard let own = archive.finalizer else {
            return SetupStep(["With Savanna, give each new nodeos a finalizer key of its own."])
        }
        let key = try? springUtil.key(for: own.data)
        if let key, case .only(let names) = archive.configuration.nodeos.producers, names.count == 1,
            let account = names.first
        {
            return FinalizerKeys.registration(of: key, on: archive.machine, account: account, isNew: true)
        }
        return SetupStep(
            ["Tell the chain the finalizer key of \(archive.machine.address.host):", own.publicKey, key?.proof]
                .compactMap(\.self))
    }

    private func updates(of machines: [GroupPlan.Machine]) -> [SetupStep] {
        let verb =
            plan.regions.count > 1 || plan.hadOtherRegions || queue != nil || admitsRemoteClients ? "restart" : "reload"
        return machines.map { machine in
            SetupStep(
                ["Copy \(machine.name).tar to \(machine.address.host), and run there:"], on: machine,
                ["prodha setup --update \(machine.name).tar", "systemctl \(verb) \(plan.unit(of: machine))"])
        }
    }

    /// Writes the archives that change, unless one of them would not be valid.
    @discardableResult public func write(isDryRun: Bool = false) throws(CommandError) -> SetupReport {
        var archives = archives
        let gates = archives.map { $0.machine.isWitness ? nil : $0.gate }
        let regions = plan.regions.map(\.name)
        try queue?.check(regions: regions, needed: archives.contains { $0.configuration.amqp != nil } ? [] : regions)
        let formerGates = removed.compactMap(\.gate)
        // What any machine dials, apart from the gates and its own loopback.
        let outside = archives.flatMap { $0.configuration.nodeos.p2p?.peers ?? [] }.filter {
            !gates.contains($0.address) && !formerGates.contains($0.address) && !$0.address.isLoopback
        }
        for index in archives.indices {
            let (machine, others) = (
                archives[index].machine, gates.indices.filter { $0 != index }.compactMap { gates[$0] }
            )
            archives[index].describe(
                in: plan, gates: others, formerGates: formerGates,
                outside: (new.contains(machine) ? outside : []) + (named.contains(machine) ? outsideNodes : []))
            archives[index].put(
                .init(name: "tls/ca.pem", bytes: try folder.authority.read("ca.pem"), access: .everybody))
        }
        try GroupValidation.require(archives, replacing: former)
        if plan.hasReaderToken {
            let token = try folder.readerToken(isDryRun: isDryRun)
            for index in archives.indices where archives[index].text(of: token.name) == nil {
                archives[index].put(token)
            }
        }
        archives.removeAll {
            (try? MachineArchive(reading: "\(folder.path)/\($0.machine.name).tar"))?.hasSameFiles(as: $0) == true
        }
        let report = SetupReport(
            isChanged: !archives.isEmpty, isDryRun: isDryRun, directory: folder.path, machines: plan.machines,
            summary: summary, steps: steps)
        guard !isDryRun else { return report }
        try record?.write(in: folder.path)
        try PrometheusFiles(plan: plan).write(to: folder.authority)
        if let text = policy?.thirdPlaceText {
            try NewFile.update(folder.authority.file(PolicyProposal.thirdPlaceFile), Array(text.utf8))
        }
        for var archive in archives.reversed() {
            if new.contains(archive.machine) {
                try folder.authority.enroll(archive.machine)
                let days = CertificateAuthority.defaultPeerDays
                for entry in try folder.authority.issue(archive.machine.name, days: days) { archive.put(entry) }
            }
            try folder.pack(archive.entries, "\(archive.machine.name).tar")
        }
        for file in removed.flatMap({ ["\($0.machine.name).tar", "\($0.machine.name).cnf"] }).map(folder.authority.file)
        {
            guard rename(file, file + Self.removedSuffix) == 0 || errno == ENOENT else {
                throw .cannotWrite(file, number: errno)
            }
        }
        return report
    }
}
