// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import Keys
import Vocabulary

/// The files that `prodha setup` will write, with the findings of `prodha validate`.
public struct GroupSetup {
    /// What the operator says about nodeos, beyond its `config.ini`.
    public struct Choices {
        /// The paths of start scripts or systemd units, and nodeos's arguments: none, one for all machines, or one for each.
        public var scripts: [String] = []
        public var arguments: [String] = []
        /// What each machine has told over ssh, and the one among them that produces.
        var starts: [NodeosStart] = []
        var producer: GroupPlan.Machine?
        public var finalizerPermission: String?
        var springUtil = SpringUtil()
        /// Every gate dials them, besides the nodes that its `config.ini` names.
        public var outsideNodes: [P2PEndpoint] = []
        public var isSoleProducer = false
        public var version: NodeosVersion?
        var running: RunningNodeos?
        /// The nodeos that `running` is to come from.
        public var nodeosURL: String?
        public var accepted: Set<SetupConsent> = []
        /// Without an operator to answer, a mere doubt about keys or a container's network is only a warning.
        public var canAsk = true

        var hasCommandLineForEach: Bool { arguments.count > 1 || starts.count > 1 }
        var knownVersion: NodeosVersion? { version ?? running?.version }

        public init() {}
    }

    /// With ports that nodeos does not use.
    public private(set) var plan: GroupPlan
    /// Empty without `--nodeos-config`.
    private(set) var nodeos: [GroupPlan.Machine: GuardedNodeos] = [:]
    /// The machine that the first `config.ini` is from, which is taken to be the one that produces now.
    private var producer: GroupPlan.Machine?
    /// By the name of each machine that has a nodeos.
    private var starts: [String: NodeosStart] = [:]
    var services: [String: NodeosService] { starts.mapValues(\.service) }
    /// Without certificates and tokens. Empty if a peer's file has an error.
    private(set) var archives: [MachineArchive] = []
    private(set) var finalizers = FinalizerKeys()
    let request: SetupRequest
    public private(set) var findings: [Diagnostic] = []
    /// Those of `findings` that are about the peers' files. They follow from the arguments, and the files are never written.
    private var errorsOfArguments: [Diagnostic] = []

    public var linesOfFindings: [String] {
        findings.map { errorsOfArguments.contains($0) ? $0.textWithoutPlace : $0.description }
    }
    public private(set) var notes: [SetupNote] = []
    /// False if a file is refused, or a peer would not run with its files.
    public private(set) var isUsable = true

    public init(_ request: SetupRequest) throws(CommandError) {
        (self.request, plan) = (request, request.plan)
        try plan.queue?.check(regions: plan.regions.map(\.name), needed: plan.regions.map(\.name))
        var choices = request.choices
        var files = readFiles()
        if let url = choices.nodeosURL {
            let producers = files.flatMap { $0.options["producer-name"] }.map(\.value).uniqued()
            choices.running = try RunningNodeos.ask(at: url, about: producers)
        }
        // Without the permission, the producer's votes would stop with one machine.
        let names: Set<String> = Set(files.flatMap { $0.options["producer-name"] }.map(\.value))
        if choices.producer != nil, let chain = choices.running, chain.hasSavanna, names.count == 1,
            !chain.producers.isSubset(of: names)
        {
            choices.finalizerPermission = choices.finalizerPermission ?? FinalizerKeys.usualPermission
        }
        if let index = choices.producer.flatMap(plan.guarded.firstIndex) {
            SigningKeys.equipFollowers(among: &files, from: index)
        }
        if !files.isEmpty {
            if !files.contains(where: \.isRefused) {
                SigningKeys(of: files, chain: choices.running?.authorities).complete(
                    &files, mayAsk: choices.canAsk || choices.accepted.contains(.allKeys))
            }
            try guardNodeos(files, choices)
        }
        do throws(CommandError) {
            archives = try plan.machines.map(archive)
        } catch {
            errorsOfArguments = (error.findings ?? []).filter { $0.severity == .error }
        }
        if nodeos.count == plan.guarded.count { adoptSavanna(choices) }
        notes = (notes + (plan.queue?.notes ?? [])).uniqued()
        for index in notes.indices where !choices.canAsk && notes[index].consent == .hostNetwork {
            notes[index].consent = nil
        }
        isUsable = !notes.contains { $0.severity == .error }
        validate(reportsExposure: !choices.accepted.contains(.openAPI))
        if isUsable, let error = findings.first(where: { $0.severity == .error }) {
            notes.append(
                SetupNote(
                    .warning, at: SourcePlace(file: error.file),
                    "unless the errors above are corrected, nodeos may not start or may be unsafe with the new file",
                    consent: .nodeosErrors))
        }
    }

    /// The file of each machine that has a nodeos, with the options of its command line.
    private mutating func readFiles() -> [EditedINI] {
        plan.guarded.enumerated().compactMap { index, machine in
            guard let file = request.files.element(forMachine: index) else { return nil }
            var ini = EditedINI(file.text, file: file.name)
            do throws(CommandError) {
                var start: NodeosStart = try request.start(ofMachine: index)
                start.commandLine?.merge(into: &ini)
                if let moved = start.commandLine?.moved, !moved.isEmpty {
                    start.service.movedOptions = NodeosCommandLine.list(moved)
                }
                starts[machine.name] = start
                if start.service.isInContainer, !start.isRunning { ini.notes.append(doubt(about: start, index)) }
            } catch {
                ini.notes.append(SetupNote(.error, at: SourcePlace(file: file.name), error.reason))
            }
            return ini
        }
    }

    /// For a Compose file whose nodeos does not run here.
    private func doubt(about start: NodeosStart, _ index: Int) -> SetupNote {
        let place: SourcePlace = SourcePlace(file: request.choices.scripts.element(forMachine: index) ?? "")
        guard start.commandLine != nil else {
            return SetupNote(
                .error, at: place,
                "setup does not read a Compose file; run it where nodeos runs, or give --nodeos-arguments")
        }
        return SetupNote(
            .warning, at: place,
            "Compose may give nodeos a network of its own; continue only if it has network_mode: host",
            consent: .hostNetwork)
    }

    private mutating func guardNodeos(_ files: [EditedINI], _ choices: Choices) throws(CommandError) {
        let used = files.map { $0.options.usedPorts(in: plan) }
        try plan.avoid(ports: Set(used.joined()))
        let owners = files.map { $0.options.owner(in: plan) }
        let isOnlyFile = request.files.count == 1
        let told: GroupPlan.Machine? = choices.producer.flatMap { plan.guarded.first(where: $0.isOnHost) }
        producer = told ?? (isOnlyFile ? owners[0] : nil) ?? plan.guarded.first
        var all: [GuardedNodeos] = []
        for (index, machine) in plan.guarded.enumerated() {
            let addresses = MachineAddresses(
                of: machine, in: plan, ownsFile: !isOnlyFile || machine == producer, taken: used[index])
            // Without its command line, a file may only seem to lack something.
            guard !files[index].isRefused else {
                notes += files[index].notes
                continue
            }
            var own = GuardedNodeos(
                files[index], start: starts[machine.name], addresses: addresses, plan: plan, choices: choices)
            if addresses.ownsFile { own.noteFinalizerKeys(owner: owners[index], isOnlyFile: isOnlyFile) }
            if own.ini.isRefused { notes += own.ini.notes } else { all.append(own) }
        }
        let lists = all.map { NodeosAllowList($0.ini.options) }
        let key = lists.contains { $0.mode != .anybody } ? NewKey() : nil
        for var own in all {
            let machine = own.addresses.machine
            own.link(with: all.filter { $0.addresses.machine != machine }, outside: choices.outsideNodes, in: plan)
            if let key { own.admitGroup(key: key, members: lists.flatMap(\.ownKeys)) }
            nodeos[machine] = own
            notes += own.ini.notes
        }
    }

    private func archive(of machine: GroupPlan.Machine) throws(CommandError) -> MachineArchive {
        var archive: MachineArchive = try MachineArchive(of: machine, in: plan, beside: nodeos[machine])
        if let service = services[machine.name] {
            archive.put(ServiceRecord(nodeos: service, turn: machine == producer ? oldProducer?.turn : nil).entry)
        }
        return archive
    }

    private mutating func adoptSavanna(_ choices: Choices) {
        let guarded: [MachineArchive] = archives.filter(\.hasNodeos)
        let lacking: [GroupPlan.Machine] = guarded.filter { $0.finalizer == nil }.map(\.machine)
        let (permission, chain): (String?, RunningNodeos?) = (choices.finalizerPermission, choices.running)
        guard let first = guarded.first, let place = nodeos[first.machine]?.ini.place(of: nil),
            lacking.count < guarded.count || chain?.hasSavanna == true || permission != nil
        else { return }
        // What the operator has asked for must not be left out.
        let severity: SetupNote.Severity = permission == nil ? .warning : .error
        let leap: String? = choices.knownVersion.flatMap {
            $0.family == .leap ? "\($0.name) has no finalizer keys" : nil
        }
        if let obstacle = leap ?? FinalizerKeys.obstacle(producers: first.producers, permission: permission) {
            return notes.append(SetupNote(severity, at: place, obstacle))
        }
        let doubts: [SetupNote] = guarded.compactMap { nodeos[$0.machine]?.doubtAboutFirstFinalizerKey(on: chain) }
        guard doubts.isEmpty else {
            notes += doubts
            return
        }
        if first.producers != nil, permission == nil {
            let text: String =
                "the chain counts one of your finalizer keys, so your votes stop with the machine that has it; with "
                + "--finalizer-permission finkeys, the leader activates its own"
            notes.append(SetupNote(.warning, at: place, text))
        }
        // Keys that all exist may be in a policy that fits one region, but none of them alone lets two regions survive.
        guard !lacking.isEmpty || permission != nil || first.producers == nil && plan.regions.count > 1 else { return }
        do {
            finalizers.tool = choices.springUtil
            try finalizers.adopt(in: &archives, permission: permission, registered: chain?.finalizerKeys ?? [])
            notes += lacking.map { SetupNote(.note, at: place, "\($0.address.host) gets a new finalizer key") }
        } catch {
            notes.append(
                SetupNote(
                    severity, at: place, "setup has made no finalizer keys and no policy, because \(error.reason)"))
        }
    }

    private mutating func validate(reportsExposure: Bool) {
        let validation = GroupValidation(archives, reportsExposure: reportsExposure)
        errorsOfArguments += validation.errorsOfPeers
        findings = errorsOfArguments
        if !findings.isEmpty { isUsable = false }
        for (machine, found) in zip(plan.machines, validation.findingsOfNodeos) {
            guard let ini = nodeos[machine]?.ini else { continue }
            // `--start` does what this warning asks for.
            let moved: String? =
                services[machine.name].map(VoteRecord.isMoved) == true ? NodeosFolders.votesOption : nil
            findings += found.filter { moved == nil || $0.key != moved || $0.severity == .error }.map {
                // The operator corrects the old file.
                var finding = $0
                let place = ini.place(ofLine: finding.line)
                (finding.file, finding.line) = (place.file, place.line ?? 1)
                return finding
            }
        }
        // Several machines may have one file.
        findings = findings.uniqued { [$0.file, "\($0.line)", $0.key, $0.message] }
    }

    // MARK: - Output

    public var text: String {
        var lines: [String] = []
        for region in plan.regions {
            lines.append(
                "Region \(region.name), standby: \(region.machines.count) peers, and \(region.quorum) must run")
            lines += region.machines.map { "  \($0.name).tar  for \($0.address.host)" }
        }
        let first = plan.guarded.first ?? plan.machines[0]
        lines += ["", "group.yaml for \(first.address.host):"]
        lines += (archives.first { $0.machine == first }?.text(of: MachineArchive.groupFile) ?? "").split(
            separator: "\n", omittingEmptySubsequences: false
        )
        .dropLast().map { $0.isEmpty ? "" : "  \($0)" }
        if let own = nodeos[first] {
            lines +=
                ["", "nodeos.ini, changed lines only:"] + own.ini.changes.map { "  \($0)".replacing("\t", with: " ") }
        }
        return lines.printedLines
    }

    /// - Parameter isDryRun: the steps are then left out, because the keys in them are not kept.
    public func report(in folder: String, isDryRun: Bool = false) -> SetupReport {
        SetupReport(
            isChanged: true, isDryRun: isDryRun, directory: folder, machines: plan.machines, findings: findings,
            notes: notes,
            steps: isDryRun ? [] : steps(in: folder))
    }

    private var oldProducer: InstallationSteps.Producer? {
        producer.map { machine in
            let own = nodeos[machine]
            var old = InstallationSteps.Producer(machine: machine, listener: own?.links.formerAddress)
            if let http = own?.formerHTTP, let names = own?.producers {
                old.turn = .init(url: "http://\(http)", producers: names)
            }
            return old
        }
    }

    func steps(in folder: String) -> [SetupStep] {
        let start = InstallationSteps(plan: plan, services: services).start(
            after: oldProducer, preparation: finalizers.registration + [plan.firewallStep { nodeos[$0]?.links.address }]
        )
        let last = [
            PrometheusFiles(plan: plan).hint(in: folder),
            "Keep \(folder) where nobody else can read it: it has the group's keys.",
        ]
        return start + (finalizers.policy?.steps(in: folder) ?? []) + [SetupStep(last)]
    }
}
