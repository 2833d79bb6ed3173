// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Checks
import Configuration
import Keys
import Operations

/// The files that `prodha setup` will write, with the findings of `prodha validate`.
public struct GroupSetup: Sendable {
    /// What the operator says about nodeos, beyond its `config.ini`.
    public struct Choices: Sendable {
        /// A start script or systemd unit, and the arguments alone. At most one of them is given.
        public var script: String?
        public var arguments: String?
        public var isSoleProducer = false
        public var version: NodeosVersion?
        public var running: RunningNodeos?
        public var accepted: Set<SetupConsent> = []

        var knownVersion: NodeosVersion? { version ?? running?.version }

        public init() {}
    }

    /// With ports that nodeos does not use.
    public private(set) var plan: GroupPlan
    /// Empty without `--nodeos-config`.
    private(set) var nodeos: [GroupPlan.Machine: GuardedNodeos] = [:]
    /// The machine that the first `config.ini` is from, which is taken to be the one that produces now.
    private var producer: GroupPlan.Machine?
    /// The files of `--nodeos-config` as they were.
    private(set) var originals: [(file: String, text: String)] = []
    public private(set) var findings: [Diagnostic] = []
    public private(set) var notes: [SetupNote] = []
    /// False if a peer would not run with its files.
    public private(set) var isUsable = true

    /// - Parameter nodeosFiles: none, one for all machines, or one for each machine that is not a witness.
    public init(_ plan: GroupPlan, nodeosFiles: [String], choices: Choices = Choices()) throws(CommandError) {
        self.plan = plan
        let files = try Self.read(nodeosFiles, choices)
        originals = nodeosFiles.map { ($0, (try? NodeosConfigFile.text(of: $0)) ?? "") }
        if !files.isEmpty { try guardNodeos(files, choices) }
        var check = NodeosConfigCheck()
        check.reportsExposure = !choices.accepted.contains(.openAPI)
        for machine in self.plan.machines { validate(machine, with: &check) }
        var seen: Set<SetupNote> = []
        notes = self.plan.guarded.flatMap { nodeos[$0]?.ini.notes ?? [] }.filter { seen.insert($0).inserted }
        if isUsable, let error = findings.first(where: { $0.severity == .error }) {
            notes.append(
                SetupNote(
                    place: SourcePlace(file: error.file),
                    text:
                        "unless the errors above are corrected, nodeos may not start or may be unsafe with the new file",
                    consent: .nodeosErrors))
        }
    }

    private static func read(_ files: [String], _ choices: Choices) throws(CommandError) -> [EditedINI] {
        func text(of file: String) throws(CommandError) -> String {
            do { return try NodeosConfigFile.text(of: file) } catch { throw .badConfiguration("\(error)") }
        }
        var commandLine: NodeosCommandLine?
        if let script = choices.script {
            commandLine = try NodeosCommandLine(script: try text(of: script), file: script)
        }
        if let arguments = choices.arguments { commandLine = try NodeosCommandLine(arguments: arguments) }
        return try files.map { file throws(CommandError) in
            var ini = EditedINI(try text(of: file), file: file)
            commandLine?.merge(into: &ini)
            if commandLine == nil {
                ini.note(
                    at: nil,
                    "options on nodeos's command line override this file, and peers or keys there would bypass the gates; "
                        + "give --nodeos-script or --nodeos-arguments to learn which must be removed")
            }
            return ini
        }
    }

    private mutating func guardNodeos(_ files: [EditedINI], _ choices: Choices) throws(CommandError) {
        let used = files.map { $0.options.usedPorts(in: plan) }
        try plan.avoid(ports: Set(used.joined()))
        let owners = files.map { $0.options.owner(in: plan) }
        producer = (files.count == 1 ? owners[0] : nil) ?? plan.guarded.first
        var all: [GuardedNodeos] = []
        for (index, machine) in plan.guarded.enumerated() {
            let file = files.count == 1 ? 0 : index
            let addresses = MachineAddresses(
                of: machine, in: plan, ownsFile: files.count > 1 || machine == producer, taken: used[file])
            var own = try GuardedNodeos(files[file], addresses: addresses, plan: plan, choices: choices)
            if addresses.ownsFile { own.noteFinalizerKeys(owner: owners[file], isOnlyFile: files.count == 1) }
            all.append(own)
        }
        let lists = all.map { NodeosAllowList($0.ini.options) }
        let key = lists.contains { $0.mode != .anybody } ? NewKey() : nil
        for (index, machine) in plan.guarded.enumerated() {
            var own = all[index]
            own.link(with: all.filter { $0.addresses.machine != machine })
            if let key { own.admitGroup(key: key, members: lists.flatMap(\.ownKeys)) }
            nodeos[machine] = own
        }
    }

    private mutating func validate(_ machine: GroupPlan.Machine, with check: inout NodeosConfigCheck) {
        let text = plan.configuration(of: machine, beside: nodeos[machine])
        let result = ConfigurationLoader.load(
            bytes: Array(text.utf8), file: "\(machine.name)/group.yaml", environment: [:], purpose: .tool)
        var new = result.diagnostics.filter { $0.severity == .error }
        if !new.isEmpty { isUsable = false }
        if let ini = nodeos[machine]?.ini, var peer = result.configuration {
            // These files do not exist yet, and those of an earlier setup must not be taken for them.
            peer.nodeos.signer?.secretFile = nil
            if peer.nodeos.p2p?.keyFile != nil { peer.nodeos.p2p?.keyFile = "" }
            new += check.findings(in: Array(ini.text.utf8), file: "\(machine.name)/nodeos.ini", beside: peer).map {
                // The operator corrects the old file.
                var finding = $0
                let place = ini.place(ofLine: finding.line)
                (finding.file, finding.line) = (place.file, place.line ?? 1)
                return finding
            }
        }
        // The files of the machines are similar: report the same error once.
        let known = Set(findings.map { [$0.key, $0.message] })
        findings += new.filter { !known.contains([$0.key, $0.message]) }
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
        lines += plan.configuration(of: first, beside: nodeos[first]).split(
            separator: "\n", omittingEmptySubsequences: false
        )
        .dropLast().map { $0.isEmpty ? "" : "  \($0)" }
        if let own = nodeos[first] {
            lines +=
                ["", "nodeos.ini, changed lines only:"] + own.ini.changes.map { "  \($0)".replacing("\t", with: " ") }
        }
        return lines.printedLines
    }

    public func nextSteps(in folder: String) -> String {
        let old = producer.map { machine in
            InstallationSteps.Producer(
                machine: machine, listener: nodeos[machine]?.formerListener, http: nodeos[machine]?.formerHTTP,
                names: nodeos[machine]?.producers)
        }
        let steps = InstallationSteps(plan: plan, hasNodeos: !nodeos.isEmpty, configFile: originals.first?.file)
        return
            (steps.start(after: old) + [
                "", PrometheusFiles(plan: plan).hint(in: folder),
                "Keep \(folder) where nobody else can read it: it has the group's keys.",
            ])
            .printedLines
    }
}
