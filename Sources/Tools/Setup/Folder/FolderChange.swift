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
///
/// The existing machines learn of other machines from the group's log. Their archives get the new lists only for a
/// reinstallation, after which a peer has no log and admits nobody but those in its file.
public struct FolderChange {
    /// The archives of removed machines keep their ids from being used again.
    private static let removedSuffix = ".removed"

    let folder: SetupFolder
    var archives: [MachineArchive] = []
    private(set) var removed: [MachineArchive] = []
    /// The archives before the change.
    private var former: [MachineArchive] = []
    private var new: [GroupPlan.Machine] = []
    var summary: [String] = []
    /// The commands that bring the change to the machines.
    var steps: [SetupStep] = []
    /// The machines that the command has named, new or not.
    var named: [GroupPlan.Machine] = []
    var finalizers: FinalizerKeys = FinalizerKeys()
    var running: RunningGroup = RunningGroup()
    /// Set these before a change of machines or regions. The last one is for the machines that such a change names.
    public var queue: QueuePlan?
    public var admitsRemoteClients = false
    public var outsideNodes: [P2PEndpoint] = []
    /// The operators' tokens for the machines that a change names.
    public var tokenFile: InputFile?

    public init(_ folder: SetupFolder) throws(CommandError) {
        self.folder = folder
        finalizers.formerThirdPlace = try? InputFile(reading: folder.authority.file(PolicyProposal.thirdPlaceFile)).text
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
        let services: [String: NodeosService] = try SetupRecord.read(in: folder.path)?.services ?? [:]
        for index in archives.indices { archives[index].serviceInFolder = services[archives[index].machine.name] }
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
        let services = archives.filter(\.hasNodeos).map { ($0.machine.name, $0.service) }
        return InstallationSteps(
            plan: plan, services: Dictionary(services) { $1 })
    }

    /// Reads the file of `--token-file`. The peer checks the form of its tokens when it starts.
    public static func tokens(in path: String) throws(CommandError) -> InputFile {
        let file: InputFile = try InputFile(reading: path)
        guard !RunningGroup.tokens(in: file.text).isEmpty else { throw .badConfiguration("\(path) holds no token") }
        return file
    }

    /// Asks the peers, and takes over what `prodha member` has changed. Call it before a change.
    public mutating func followRunningGroup() {
        follow(
            RunningGroup(
                of: folder, archives: archives, isAPIOpen: archives.contains { $0.configuration.apiTLS != nil }))
    }

    mutating func follow(_ group: RunningGroup) {
        running = group
        for var archive in archives {
            let machine: GroupPlan.Machine = archive.machine
            guard let members = group.members(of: machine.region) else { continue }
            guard let member = members.first(where: { $0.id == machine.id }) else {
                // Ids only rise, so one above all members may belong to a machine that is yet to be installed.
                if members.contains(where: { $0.id > machine.id }) { retire(machine) }
                continue
            }
            var present: GroupPlan.Machine = machine
            (present.address, present.site) = ((try? HostPort(parsing: member.address)) ?? machine.address, member.site)
            if present != machine { archive.move(to: present) }
            if member.voter, !members.contains(where: { $0.id == archive.join?.replaces }) { archive.join = nil }
            archives = archives.map { $0.machine == machine ? archive : $0 }
        }
    }

    private mutating func retire(_ machine: GroupPlan.Machine) {
        removed += archives.filter { $0.machine == machine }
        archives.removeAll { $0.machine == machine }
    }

    /// - Parameters:
    ///   - text: `HOST`, `SITE/HOST`, or either after `REGION=`.
    ///   - oldName: like `east-3`. The new machine gets its site, and is a witness if that was one.
    ///   - isOldRemoved: the operator says that the group has removed that peer already.
    public mutating func addPeer(
        _ text: String, witnesses: [String], replacing oldName: String? = nil, isOldRemoved: Bool = false
    ) throws(CommandError) {
        let old: MachineArchive? = (archives + removed).first { $0.machine.name == oldName }
        if let oldName, old == nil { throw noPeer(oldName) }
        let regions = old.map { [$0.machine.region] } ?? plan.regions.map(\.name)
        guard text.contains("=") || regions.count == 1 else {
            let option = shell("--add-peer \(regions[0] + "=" + text)")
            throw .usage("the group has the regions \(enumeration(regions)): write \(option)")
        }
        let wanted = try GroupPlan([text.contains("=") ? text : "\(regions[0])=\(text)"], witnesses: witnesses).machines
        guard wanted.count == 1, var machine = wanted.first else {
            throw .usage("members change one at a time: give one host")
        }
        if let old, old.machine.region != machine.region {
            throw .usage("\(old.machine.name) can be replaced only by a machine of \(old.machine.region)")
        }
        guard plan.regions.map(\.name).contains(machine.region) else {
            throw .usage("there is no region \(machine.region); make it with --add-region")
        }
        let ids = (archives + removed).map(\.machine).filter { $0.region == machine.region }.map(\.id)
        let members: [Int]? = running.members(of: machine.region)?.map(\.id)
        (machine.id, machine.joins) = (((ids + (members ?? [])).max() ?? 0) + 1, true)
        var replaced: Int?
        if let old = old?.machine {
            (machine.site, machine.isWitness) = (machine.site ?? old.site, machine.isWitness || old.isWitness)
            let isGone: Bool = members.map { !$0.contains(old.id) } ?? isOldRemoved
            if old.isOnHost(of: machine), archives.contains(where: { $0.machine == old }) {
                guard isGone else { throw Self.hostInUse(by: old) }
                retire(old)
            }
            replaced = isGone || old.isOnHost(of: machine) ? nil : old.id
        }
        machine = try add(machine)
        if let index = archives.firstIndex(where: { $0.machine == machine }) {
            if new.contains(machine) {
                archives[index].join = JoinRecord(replaces: replaced)
            } else if let old, archives.contains(where: { $0.machine == old.machine }) {
                // A slip of the host would take a member out of the folder, and no machine would take its place.
                guard let join = archives[index].join, join.replaces == nil else { throw Self.hostInUse(by: machine) }
                archives[index].join = JoinRecord(replaces: replaced)
            }
        }
        if let old { retire(old.machine) }
        summary = ["made \(folder.path)/\(machine.name).tar"]
        named = [machine]
        let leaving: [SetupStep] = old.flatMap { $0.machine.isOnHost(of: machine) ? nil : [stop($0)] } ?? []
        steps = withFinalizerSteps(around: [firewallStep] + installation(on: named)) + leaving
    }

    private static func hostInUse(by known: GroupPlan.Machine) -> CommandError {
        .usage(
            "\(known.address.host) is the machine of \(known.name) already; its archive reinstalls it. If the group "
                + "has removed that peer, give --replace \(known.name) --accept \(SetupConsent.removedPeer.rawValue)"
        )
    }

    /// For a machine that has lost nodeos's record of votes. With its former key it could vote for two branches.
    /// - Parameter name: like `east-1`.
    public mutating func replaceFinalizerKey(of name: String) throws(CommandError) {
        guard let index = archives.firstIndex(where: { $0.machine.name == name }) else { throw noPeer(name) }
        guard archives[index].hasNodeos else { throw .usage("\(name) has no nodeos, so it needs no finalizer key") }
        try finalizers.replaceKey(in: &archives[index])
        summary = ["\(folder.path)/\(name).tar has a new finalizer key"]
        named = [archives[index].machine]
        steps = withFinalizerSteps(around: [
            copyStep(for: named), installation.preface, installation.step(for: named[0]),
        ])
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
        let hosts: String = named.map(\.address.description).joined(separator: ",")
        let start: [SetupStep] =
            [firewallStep] + installation(on: named)
            + groupStep("prodha region add \("\(wanted[0].region)=\(hosts)")", outside: wanted[0].region)
        proposePolicy()
        steps = (policySteps.isEmpty ? withFinalizerSteps(around: start) : start + policySteps) + [hintForClients]
        if former.contains(where: { $0.configuration.readTokenFile == nil }) {
            let text: String = "The older machines accept that token after: prodha setup --install ARCHIVE --services"
            steps[steps.count - 1].text.append(text)
        }
    }

    /// A command for any one machine that is not in that region.
    private func groupStep(_ command: ShellCommand, outside region: String) -> [SetupStep] {
        plan.machines.filter { $0.region != region }.prefix(1).map {
            SetupStep(
                ["On \($0.address.host), or any other machine of \($0.region):"], on: $0,
                ["\(command)\(plan.configOption)"])
        }
    }

    /// The region need not answer. The others stop asking it, so they no longer wait for it after an outage.
    public mutating func removeRegion(_ name: String) throws(CommandError) {
        let leaving = (archives + removed).filter { $0.machine.region == name }
        guard !leaving.isEmpty else {
            throw .usage("\(folder.path) has no region \(name); it has \(enumeration(plan.regions.map(\.name)))")
        }
        guard archives.contains(where: { $0.machine.region != name }) else {
            throw .usage("\(name) is the only region")
        }
        let activity = ActiveRegion(running.statuses)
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
            [SetupStep(warning)] + policySteps + leaving.map(stop)
            + groupStep("prodha region remove \(name)", outside: name)
    }

    /// Brings `queue` and `admitsRemoteClients` to all machines.
    public mutating func changeServices() {
        summary = ["changed the archives in \(folder.path)"]
        let updates: [SetupStep] = plan.machines.map {
            SetupStep(
                ["On \($0.address.host), when all other peers are ready:"], on: $0,
                ["prodha setup --install \($0.name).tar --services", "systemctl restart \(plan.unit)"])
        }
        steps = [copyStep(for: plan.machines)] + updates + (admitsRemoteClients ? [firewallStep, hintForClients] : [])
    }

    private var firewallStep: SetupStep {
        plan.firewallStep { machine in archives.first { $0.machine == machine && !machine.isWitness }?.gate }
    }

    private var hintForClients: SetupStep { SetupStep([PrometheusFiles(plan: plan).hint(in: folder.path)]) }

    private func stop(_ archive: MachineArchive) -> SetupStep {
        let machine = archive.machine
        let stop = archive.hasNodeos ? archive.service.stop : nil
        let remarks = archive.hasNodeos && stop == nil ? ["Stop its nodeos, too."] : []
        return SetupStep(
            ["On \(machine.address.host), if it still runs:"] + remarks, on: machine,
            ["systemctl disable --now \(plan.unit)", stop].compactMap(\.self))
    }

    /// Only root can read an archive, and only the operator's own login can reach the machines, so scp would fail.
    func copyStep(for machines: [GroupPlan.Machine]) -> SetupStep {
        let commands: [ShellCommand] = machines.map { machine in
            let store: String = shell("umask 077; cat > \(machine.name).tar")
            return "sudo cat \(folder.authority.file("\(machine.name).tar")) | ssh \(machine.address.host) \(store)"
        }
        return SetupStep(["Here, from your own login, copy the archive\(machines.count > 1 ? "s" : ""):"], commands)
    }

    /// Returns the machine as the folder has it now.
    private mutating func add(_ wanted: GroupPlan.Machine) throws(CommandError) -> GroupPlan.Machine {
        if let known = plan.machines.first(where: wanted.isOnHost) {
            guard known.region == wanted.region, known.site == wanted.site, known.isWitness == wanted.isWitness,
                known.joins == wanted.joins, !wanted.isPortGiven || known.address == wanted.address
            else {
                throw Self.hostInUse(by: known)
            }
            return known
        }
        let producers = archives.filter { !$0.machine.isWitness }
        // The first machine may have addresses that are its own only.
        let model = producers.last { $0.machine.region == wanted.region } ?? producers.last ?? archives[0]
        var machine = wanted
        if !machine.isPortGiven { machine.address.port = model.machine.address.port }
        var copy = model.copy(for: machine)
        if copy.hasNodeos, archives.contains(where: { $0.finalizer != nil }) {
            do { try finalizers.replaceKey(in: &copy) } catch {
                // The copy would activate its model's key. Without that setting, the steps tell the operator to add one.
                guard model.configuration.nodeos.finalizer == nil else { throw error }
            }
        }
        archives.insert(
            copy, at: archives.lastIndex { $0.machine.region == machine.region }.map { $0 + 1 } ?? archives.count)
        new.append(machine)
        return machine
    }

    private func installation(on machines: [GroupPlan.Machine]) -> [SetupStep] {
        let guarded = archives.filter { machines.contains($0.machine) && $0.hasNodeos }
        var hints = [
            "A new machine gets the settings of prodha config, but no edit of another machine's config.ini or group.yaml.",
            "A new nodeos needs the chain. When all peers run, and it has none or another one, run there: prodha reinit"
                + "\(plan.configOption)",
        ]
        if guarded.contains(where: { $0.finalizer != nil && !$0.service.seesNewFolders }) {
            hints.append(
                "Check that its finalizers-dir is outside its data directory, and mounted if it is in a container.")
        }
        let installations: [SetupStep] = machines.map { installation.step(for: $0) }
        return [copyStep(for: machines), installation.preface] + installations
            + (guarded.isEmpty ? [] : [SetupStep(hints)])
    }

    /// Adds those for the keys of the named machines. A peer's checks want its key registered when it starts, but a policy
    /// may only get keys that vote already.
    private func withFinalizerSteps(around start: [SetupStep]) -> [SetupStep] {
        let chains = running.statuses.compactMap(\.evidence.chain)
        if !chains.isEmpty, chains.allSatisfy({ $0.finalizerPolicy == nil }),
            archives.allSatisfy({ $0.finalizer == nil })
        {
            return start
        }
        let keys = archives.filter { named.contains($0.machine) && $0.hasNodeos }.map(finalizerStep).uniqued()
        let isSole = archives.contains { $0.hasNodeos && $0.producers == nil }
        guard isSole else { return keys + start }
        let risk =
            "With Savanna, finality survives the loss of a region only with a finalizer in a third place: see private-chain.md."
        return start + keys + (plan.regions.count > 1 && !keys.isEmpty ? [SetupStep([risk])] : [])
    }

    private func finalizerStep(for archive: MachineArchive) -> SetupStep {
        guard let own = archive.finalizer else {
            return SetupStep(["With Savanna, give each new nodeos a finalizer key of its own."])
        }
        if let names = archive.producers, names.count == 1,
            let step = try? finalizers.registration(of: archive, for: names[0])
        {
            return step
        }
        let key: FinalizerKeyPair? = try? finalizers.key(of: archive)
        return SetupStep(
            ["Tell the chain the finalizer key of \(archive.machine.address.host):", own.publicKey, key?.proof]
                .compactMap(\.self))
    }

    /// The lists of one machine. A new one must also dial the member that it replaces, because that may lead.
    private func lists(of archive: MachineArchive) -> GroupPlan {
        let old: GroupPlan.Machine? = removed.map(\.machine).first {
            $0.region == archive.machine.region && $0.id == archive.join?.replaces
        }
        guard let old, !plan.machines.contains(where: old.isOnHost) else { return plan }
        return plan.including(old)
    }

    /// The operator may have withdrawn the folder's tokens by editing the machines' files, and a new peer would accept them
    /// again. So a new archive gets only tokens that are known to be in use, or else new ones.
    private func putCurrentTokens(into archives: inout [MachineArchive], readers: Tar.Entry?) -> [SetupNote] {
        var current: [String: [UInt8]] = running.tokenFiles
        // No machine has had a token for readers yet.
        if let readers, former.allSatisfy({ $0.text(of: readers.name) == nil }), current[readers.name] == nil {
            current[readers.name] = readers.bytes
        }
        var notes: [SetupNote] = []
        for (name, owner) in [(MachineArchive.tokenFile, "operator"), (PrometheusFiles.peersToken, "prometheus")] {
            let given: [UInt8]? = name == MachineArchive.tokenFile ? tokenFile.map { Array($0.text.utf8) } : nil
            let fresh: [UInt8] = SetupFolder.newTokenEntry(name, for: owner).bytes
            for index in archives.indices where archives[index].text(of: name) != nil {
                let machine: GroupPlan.Machine = archives[index].machine
                let isNew: Bool = new.contains(machine)
                let known: [UInt8]? =
                    named.contains(machine) || machine.region == running.regionOfTokens ? current[name] : nil
                guard let bytes = (named.contains(machine) ? given : nil) ?? known ?? (isNew ? fresh : nil) else {
                    continue
                }
                archives[index].put(Tar.Entry(name: name, bytes: bytes, access: .daemon))
            }
            guard given == nil, current[name] == nil, !new.isEmpty,
                archives.contains(where: { $0.text(of: name) != nil })
            else { continue }
            let remedy: String =
                name == MachineArchive.tokenFile
                ? "repeat this command with --token-file"
                : "copy that file from a running machine after the installation"
            let text: String =
                "no peer has confirmed that the folder's \(name) is still in use, so \(enumeration(new.map(\.name))) "
                + "\(new.count > 1 ? "get" : "gets") a new token. For the group's token, \(remedy)"
            notes.append(SetupNote(.warning, at: SourcePlace(file: folder.path), text))
        }
        return notes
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
            let own: GroupPlan = lists(of: archives[index])
            archives[index].describe(
                in: own, gates: others, formerGates: formerGates,
                outside: (new.contains(machine) ? outside : []) + (named.contains(machine) ? outsideNodes : []))
            archives[index].put(try folder.authority.certificateEntry())
        }
        try GroupValidation.require(archives, replacing: former)
        let readers: Tar.Entry? = plan.hasReaderToken ? try folder.readerToken(isDryRun: isDryRun) : nil
        if let token = readers {
            for index in archives.indices where archives[index].text(of: token.name) == nil {
                archives[index].put(token)
            }
        }
        let notes: [SetupNote] = putCurrentTokens(into: &archives, readers: readers)
        archives.removeAll {
            (try? MachineArchive(reading: "\(folder.path)/\($0.machine.name).tar"))?.hasSameFiles(as: $0) == true
        }
        let report = SetupReport(
            isChanged: !archives.isEmpty, isDryRun: isDryRun, directory: folder.path, machines: plan.machines,
            summary: summary, notes: notes, steps: steps)
        guard !isDryRun else { return report }
        try folder.store(archives, new: new, of: plan, finalizers.policy)
        for file in removed.flatMap({ ["\($0.machine.name).tar", "\($0.machine.name).cnf"] }).map(folder.authority.file)
        {
            guard rename(file, file + Self.removedSuffix) == 0 || errno == ENOENT else {
                throw .cannotWrite(file, number: errno)
            }
        }
        return report
    }
}
