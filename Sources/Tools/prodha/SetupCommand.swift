// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ArgumentParser
import Checks
import CommandKit
import Configuration
import FoundationEssentials
import Operations
import POSIX
import Setup

struct SetupCommand: Command {
    static let configuration = CommandConfiguration(
        commandName: "setup",
        abstract: "Put a producer under the guard of a group, or extend the group.",
        discussion: """
            With --ssh, it does all the work over your own ssh and sudo: it asks each machine about its nodeos, shows \
            one plan, installs in a safe order, takes over, and ends with the verdicts of `prodha doctor`. It stops \
            only to print commands for a firewall or a wallet. After any interruption, repeat it.

            It makes a folder with an archive for each machine, which --install unpacks there, and with the group's \
            CA, which `prodha certificate` needs. Without --ssh, it then prints the commands for each machine. --add-peer, --add-region, --remove-region and --savanna change an \
            existing folder, as do --queue and --remote-clients without regions, and --new-key and --keep-key rotate its signing key, as `prodha key` does on the machines. Every form can be repeated: it then changes nothing, and exits with 0. Only --new-finalizer-key makes another key each time.

            With --ssh or --nodeos-config the archives have a configuration for nodeos, too, that works behind prodha: \
            `nodeos.ini`, to take the place of config.ini. Keys that sign blocks move from it to prodha; those of a \
            finalizer stay with their machine, and the others get new ones from spring-util. Every other line stays in effect, or a \
            note says what becomes of it. What would open or close a service needs consent: an answer, or --accept.

            Examples:
              prodha setup east=bp1,bp2,bp3 --witness bp3 --ssh
              prodha setup east=a,b,c --name wax --nodeos-script /opt/wax/start.sh --ssh
              prodha setup east=10.0.0.1,10.0.0.2,10.0.0.3 --nodeos-config config.ini
              prodha setup bp=paris/10.0.0.1,oslo/10.0.0.2,rome/10.0.0.3 --witness 10.0.0.3
              prodha setup --install east-2.tar --start
              prodha setup --new-key next.key
              prodha setup --savanna
              prodha setup --add-peer 10.0.0.4 --replace east-3 --ssh
              prodha setup --add-region west=10.1.0.1,10.1.0.2,10.1.0.3 --p2p-peer api.example.net:9876
              prodha setup --remote-clients --queue amqps://bp@broker.example.net --queue-password pw.txt --queue-ca ca.pem


            """
                + OutcomeKind.help(
                    [.usage],
                    own: [
                        .done: "written, there already, or shown with --dry-run",
                        .failed: "it was not confirmed, or a command of --start has failed",
                        .degraded: "with --ssh, the group runs, and `prodha doctor` has a finding",
                        .halfway: "a step remains, such as the new peer's vote or a firewall, repeat the command",
                        .denied: "sudo does not work on a machine",
                        .refused:
                            "a machine is not ready, the chain may need a key that --keep-key would remove, or the region to remove is the active one",
                        .unreachable: "a machine, or the nodeos of --nodeos-url, does not answer",
                        .cannotWrite: "the files cannot be written, or others are in their place",
                        .badConfiguration:
                            "nodeos's configuration cannot be used, or needs an --accept, or the archive's finalizer key has lost its record of votes",
                    ]))

    @Argument(
        help: ArgumentHelp(
            "Regions, each with the hosts of its peers, or SITE/HOST.",
            valueName: "region=host,..."))
    var regions: [String] = []

    @Flag(help: "Ask and install the machines over ssh. For a new group, --add-peer and --add-region.")
    var ssh: Bool = false

    /// What --ssh runs on each machine.
    @Flag(help: .private)
    var answer: Bool = false

    @Option(
        help: ArgumentHelp(
            "The config.ini of the nodeos beside each peer: one for all, or one for each in their order. With --ssh or --install, its path on the machine, if several nodeos run there.",
            valueName: "file"), completion: .file(extensions: ["ini"]))
    var nodeosConfig: [String] = []

    @Option(
        help: ArgumentHelp(
            "The script that starts nodeos, if no systemd unit does: one for all, or one for each. It is run, and never read.",
            valueName: "file"),
        completion: .file())
    var nodeosScript: [String] = []

    @Option(
        parsing: .unconditionalSingleValue,
        help: ArgumentHelp(
            "The arguments of a nodeos that is stopped or elsewhere, in one string: once, or once for each.",
            valueName: "text"))
    var nodeosArguments: [String] = []

    @Option(
        help: ArgumentHelp(
            "A running nodeos, to ask for its version and the chain's producers and keys.", valueName: "url"))
    var nodeosUrl: String?

    @Option(help: ArgumentHelp("The version of nodeos, like 4.0, 5.0 or 1.2.", valueName: "version"))
    var nodeosVersion: String?

    @Option(
        help: ArgumentHelp(
            "A new permission of the producer's account, with which the leader activates its finalizer key. Default with --savanna: finkeys.",
            valueName: "name"))
    var finalizerPermission: String?

    @Flag(
        help:
            "Prepare a group that exists for Savanna: make its finalizer keys and their permission. With --install, take only those from the archive."
    )
    var savanna: Bool = false

    @Flag(help: "The group makes all blocks of the chain.")
    var soleProducer = false

    @Option(help: ArgumentHelp("Agree to a change that needs consent; --yes does not.", valueName: "change"))
    var accept: [SetupConsent] = []

    @Option(
        help: ArgumentHelp(
            "Gives the group a folder, a unit and ports of its own, for machines with several chains.",
            valueName: "name"))
    var name: String?

    @Option(help: ArgumentHelp("A host whose peer only votes and stores blocks, without a nodeos.", valueName: "host"))
    var witness: [String] = []

    @Option(
        help: ArgumentHelp(
            "Make the archive for one more machine: HOST or SITE/HOST, after REGION= if there are several.",
            valueName: "host"))
    var addPeer: String?

    @Option(
        help: ArgumentHelp(
            "With --add-peer: the machine that leaves, like east-3. --install --start removes it when the new one has its vote.",
            valueName: "peer"))
    var replace: String?

    @Option(
        help: ArgumentHelp(
            "The operators' tokens for the new machines. Default: those that the peers are known to use, or else a new one.",
            valueName: "file"), completion: .file())
    var tokenFile: String?

    @Option(help: ArgumentHelp("Make the archives for one more region.", valueName: "region=host,..."))
    var addRegion: String?

    @Option(help: ArgumentHelp("Take a region out of the archives, also a lost one.", valueName: "name"))
    var removeRegion: String?

    @Option(
        name: .customLong("p2p-peer"),
        help: ArgumentHelp(
            "One more node for the new machines to dial, such as an API node; once for each.", valueName: "address"))
    var outsideNodes: [String] = []

    @Option(
        help: ArgumentHelp(
            "A node of the message broker, like amqps://user@host/vhost; once for each. After REGION=, it is for that region.",
            valueName: "url"))
    var queue: [String] = []

    @Option(help: ArgumentHelp("The queue at that broker.", valueName: "name"))
    var queueName = "trx"

    @Option(help: ArgumentHelp("The file with the password for the broker.", valueName: "file"), completion: .file())
    var queuePassword: String?

    @Option(
        help: ArgumentHelp("For amqps: the authority of the broker's certificate.", valueName: "file"),
        completion: .file(extensions: ["pem", "crt"]))
    var queueCa: String?

    @Option(
        help: ArgumentHelp(
            "On a machine: unpack its archive in /etc/prodha. No file is replaced.", valueName: "archive"),
        completion: .file(extensions: ["tar"]))
    var install: String?

    @Option(
        help: ArgumentHelp(
            "With --install: the user of nodeos, if it is stopped. It gets the folder of nodeos's socket.",
            valueName: "name"))
    var nodeosUser: String?

    @Flag(
        help:
            "With --install: also replace nodeos's config.ini, restart nodeos by its unit or script, and start the peer. On an added machine, wait for its vote."
    )
    var start = false

    @Flag(
        help:
            "With --install, on an installed machine: take only the queue and the access for clients from the archive.")
    var services: Bool = false

    @Option(
        help: ArgumentHelp(
            "With --start or --ssh: root's shell command that restarts nodeos, if its script alone does not. Later restarts use it, too.",
            valueName: "command"))
    var restart: String?

    @Option(
        help: ArgumentHelp(
            "Add the signing key in this file to the archives; a missing file gets a new key. For a keosd, give the public key.",
            valueName: "file"), completion: .file())
    var newKey: String?

    @Option(
        help: ArgumentHelp(
            "Take all signing keys out of the archives but this public key; once for each.", valueName: "key"))
    var keepKey: [String] = []

    @Option(
        help: ArgumentHelp(
            "Replace the finalizer key in a machine's archive, like east-1, before you reinstall that machine.",
            valueName: "peer"))
    var newFinalizerKey: String?

    @Flag(
        name: [.long, .customLong("remote-prometheus")],
        help: """
            Let the APIs listen on the network, with TLS and a reading token, for clients or a Prometheus elsewhere. \
            Whoever reaches them can read the chain and send transactions.
            """
    )
    var remoteClients = false

    @Option(help: ArgumentHelp("The folder to create or change.", valueName: "folder"), completion: .directory)
    var directory = SetupFolder.usualPath

    @Flag(help: "Show what would be written, and write nothing.")
    var dryRun = false

    @Flag(name: .shortAndLong, help: "Do not ask for confirmation.")
    var yes = false

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp("How to print the result. With json, nothing is asked.", valueName: "format"))
    var output = ValidateCommand.ListFormat(rawValue: Invocation.current.defaultFormat.rawValue) ?? .table

    var printsErrorsAsJSON: Bool { output == .json }

    private var changes: [String] {
        [addPeer, addRegion, removeRegion, install, newKey, keepKey.first, newFinalizerKey, adoptsSavanna ? "" : nil]
            .compactMap { $0 }
    }
    private var adoptsSavanna: Bool { savanna && install == nil }
    /// Without regions or a config.ini, these options are for the folder that exists.
    private var changesServices: Bool {
        (!queue.isEmpty || remoteClients) && changes.isEmpty && regions.isEmpty && nodeosConfig.isEmpty
            && (try? SetupFolder(directory).peerNames()) != nil
    }
    private var changesKeys: Bool { newKey != nil || !keepKey.isEmpty }

    func validate() throws {
        let ofNewGroup = [
            regions, install != nil || ssh ? [] : nodeosConfig + nodeosScript + nodeosArguments,
            [changesKeys ? nil : nodeosUrl, name, adoptsSavanna ? nil : finalizerPermission].compactMap { $0 },
        ].joined()
        guard changes.isEmpty || changes.count == 1 && ofNewGroup.isEmpty && !soleProducer else {
            throw ValidationError(
                "give one of --add-peer, --add-region, --remove-region, --new-key, --keep-key, --new-finalizer-key, "
                    + "--savanna and --install, without the arguments of a new group: the archives in the folder have the rest"
            )
        }
        if queue.isEmpty, queuePassword != nil || queueCa != nil || queueName != "trx" {
            throw ValidationError("--queue-name, --queue-password and --queue-ca need --queue")
        }
        let addsMachines = changes.isEmpty && !changesServices || addPeer != nil || addRegion != nil
        if !queue.isEmpty, !addsMachines, !changesServices {
            throw ValidationError("give --queue for a new group, peer or region, or by itself")
        }
        if !outsideNodes.isEmpty, !addsMachines {
            throw ValidationError("--p2p-peer is for a new group, peer or region")
        }
        if start, install == nil { throw ValidationError("--start needs --install") }
        if nodeosUser != nil, install == nil { throw ValidationError("--nodeos-user needs --install") }
        if restart != nil, !start, !ssh { throw ValidationError("--restart needs --start or --ssh") }
        if ssh, !addsMachines { throw ValidationError("--ssh is for a new group, --add-peer and --add-region") }
        if install != nil, [nodeosConfig, nodeosScript, nodeosArguments].contains(where: { $0.count > 1 }) {
            throw ValidationError("--install is for one nodeos, so give each --nodeos option once")
        }
        if services, install == nil || start || nodeosUser != nil {
            throw ValidationError("--services needs --install, without --start and --nodeos-user")
        }
        if savanna, start || services || nodeosUser != nil {
            throw ValidationError("--savanna excludes --start, --services and --nodeos-user")
        }
        if finalizerPermission != nil, !savanna, regions.isEmpty, (try? SetupFolder(directory).peerNames()) != nil {
            throw ValidationError("for the group in \(directory), give --savanna, too")
        }
        if replace != nil, addPeer == nil { throw ValidationError("--replace needs --add-peer") }
        if tokenFile != nil, addPeer ?? addRegion ?? newFinalizerKey == nil {
            throw ValidationError("--token-file needs --add-peer, --add-region or --new-finalizer-key")
        }
        if ["active", "owner"].contains(finalizerPermission) {
            throw ValidationError("--finalizer-permission gets a new key, so name a new permission, such as finkeys")
        }
        if let nodeosVersion, NodeosVersion(nodeosVersion) == nil {
            throw ValidationError(
                "--nodeos-version \(nodeosVersion) is not supported: write 4.x or 5.x for Leap, 1.x or 2.x for Spring")
        }
    }

    func execute() throws {
        if answer { return try Invocation.current.print(MachineFacts.answer(to: readLine() ?? ""), isJSON: true) }
        if ssh { return try rollOut() }
        let report = try changes.isEmpty && !changesServices ? makeFolder() : change()
        if !changes.isEmpty, output != .json {
            for note in report.notes { Invocation.current.sink.writeError(line: "\(note)") }
        }
        try print(report)
    }

    func print(_ report: SetupReport) throws {
        try Invocation.current.print(
            output == .json ? report.document.json() + "\n" : report.text, isJSON: output == .json)
    }

    private func change() throws -> SetupReport {
        if changesKeys {
            let keys = try FolderKeys(SetupFolder(directory), nodeosURL: nodeosUrl, isDryRun: dryRun)
            if let newKey { return try keys.add(newKey) }
            return try keys.keep(keepKey, isUnchecked: accept.contains(.uncheckedKeys))
        }
        if let install { return try installation(of: install) }
        return try folderChange { $0.followRunningGroup() }.write(isDryRun: dryRun)
    }

    /// - Parameter follow: brings the folder up to date with the running group.
    func folderChange(after follow: (inout FolderChange) throws -> Void) throws -> FolderChange {
        var change = try FolderChange(SetupFolder(directory))
        (change.queue, change.admitsRemoteClients, change.outsideNodes) = (
            try queuePlan(), remoteClients, try endpoints()
        )
        let notes: [SetupNote] = change.queue?.notes ?? []
        for note in notes where output != .json { Invocation.current.sink.writeError(line: "\(note)") }
        try obtainConsent(for: notes, findings: [])
        change.tokenFile = try tokenFile.map(FolderChange.tokens(in:))
        try follow(&change)
        if changesServices { change.changeServices() }
        if let removeRegion { try change.removeRegion(removeRegion) }
        if let addPeer {
            try change.addPeer(
                addPeer, witnesses: witness, replacing: replace, isOldRemoved: accept.contains(.removedPeer))
        }
        if let addRegion { try change.addRegion(addRegion, witnesses: witness) }
        if let newFinalizerKey { try change.replaceFinalizerKey(of: newFinalizerKey) }
        if savanna { try change.adoptSavanna(permission: finalizerPermission) }
        return change
    }

    private func installation(of archive: String) throws -> SetupReport {
        if services { return try ServiceInstallation.run(archive, isDryRun: dryRun) }
        if savanna {
            return try SavannaInstallation(archive, hasUnusedKey: accept.contains(.unusedKey)).run(isDryRun: dryRun)
        }
        let here: String = FileManager.default.currentDirectoryPath
        let hints: NodeosHints = NodeosHints(
            script: nodeosScript.first, arguments: nodeosArguments.first,
            configFile: nodeosConfig.first?.resolved(in: here),
            user: nodeosUser)
        let choices: ArchiveInstallation.Choices = .init(hints, hasUnusedKey: accept.contains(.unusedKey))
        guard start else { return try ArchiveInstallation.run(archive, choices, isDryRun: dryRun) }
        var report: SetupReport = try MachineStart(archive, choices, restartCommand: restart).run(isDryRun: dryRun)
        guard let join = try MachineJoin(archive) else { return report }
        if dryRun { join.describe(in: &report) } else { try join.finish(&report, who: OperationOptions.whoami()) }
        return report
    }

    private func queuePlan() throws -> QueuePlan? {
        guard !queue.isEmpty else { return nil }
        return try QueuePlan(
            brokers: queue, name: queueName, password: queuePassword.map(InputFile.init(reading:)),
            authority: queueCa.map(InputFile.init(reading:)))
    }

    private func endpoints() throws -> [P2PEndpoint] {
        do { return try outsideNodes.map(P2PEndpoint.init(parsing:)) } catch {
            throw ValidationError("--p2p-peer: \(error)")
        }
    }

    var ask: (@Sendable (String) -> String?)? { yes || output == .json ? nil : Invocation.current.ask }

    func groupPlan() throws -> GroupPlan {
        guard !regions.isEmpty else {
            throw ValidationError("name the machines, as in: prodha setup east=bp1,bp2,bp3 --witness bp3 --ssh")
        }
        var plan: GroupPlan
        do throws(CommandError) { plan = try GroupPlan(regions, witnesses: witness, name: name) } catch {
            throw ValidationError("\(error)")
        }
        if ssh || !nodeosConfig.isEmpty { plan.lookUpHosts() }
        if remoteClients { (plan.hasReaderToken, plan.servesRemoteClients) = (true, true) }
        plan.queue = try queuePlan()
        for (option, values) in [("config", nodeosConfig), ("script", nodeosScript), ("arguments", nodeosArguments)]
        where values.count > 1 && values.count != plan.guarded.count {
            throw ValidationError(
                "\(values.count) --nodeos-\(option) and \(plan.guarded.count) peers with a nodeos: give one for all, or one for each"
            )
        }
        return plan
    }

    private func request() throws -> SetupRequest {
        let plan: GroupPlan = try groupPlan()
        let hasCommandLine = !nodeosScript.isEmpty || !nodeosArguments.isEmpty
        if nodeosConfig.isEmpty, !queue.isEmpty || !outsideNodes.isEmpty {
            throw ValidationError("--queue and --p2p-peer need --nodeos-config")
        }
        guard
            !nodeosConfig.isEmpty || !hasCommandLine && nodeosUrl == nil && finalizerPermission == nil && !soleProducer
        else {
            throw ValidationError("--ssh or --nodeos-config is missing; give /dev/null if nodeos has no config.ini")
        }
        return SetupRequest(plan, files: try nodeosConfig.map(InputFile.init(reading:)), choices: try choices())
    }

    func choices() throws -> GroupSetup.Choices {
        var choices = GroupSetup.Choices()
        (choices.scripts, choices.arguments) = (nodeosScript, nodeosArguments)
        (choices.isSoleProducer, choices.finalizerPermission) = (soleProducer, finalizerPermission)
        (choices.version, choices.nodeosURL) = (nodeosVersion.flatMap(NodeosVersion.init), nodeosUrl)
        choices.outsideNodes = try endpoints()
        (choices.accepted, choices.canAsk) = (Set(accept), ask != nil && !dryRun)
        return choices
    }

    private func makeFolder() throws -> SetupReport {
        let (request, folder) = (try request(), SetupFolder(directory))
        if let earlier = try folder.repetition(of: request, isDryRun: dryRun) { return earlier }
        let setup = try GroupSetup(request)
        if output == .table { try show(setup) }
        guard setup.isUsable else { throw refusal(of: setup.notes, setup.findings, "correct the errors") }
        try obtainConsent(for: setup.notes, findings: setup.findings)
        guard !dryRun else { return setup.report(in: directory, isDryRun: true) }
        let question = ConfirmationPrompt(text: "Make the folder \(directory) with this?")
        if let ask, !question.isConfirmed(by: ask("\n" + question.prompt)) {
            throw CommandError.refused(.notConfirmed, "it was not confirmed", as: .failed)
        }
        try folder.create(setup)
        return setup.report(in: directory)
    }

    private func show(_ setup: GroupSetup) throws {
        let sink = Invocation.current.sink
        for line in setup.linesOfFindings { sink.writeError(line: line) }
        guard setup.isUsable else {
            for note in setup.notes where note.finding != nil { sink.writeError(line: "\(note)") }
            return
        }
        try Invocation.current.print(setup.text, isJSON: false)
        if !setup.notes.isEmpty { sink.writeError("\n") }
        for note in setup.notes { sink.writeError(line: "\(note)") }
    }

    func refusal(of notes: [SetupNote], _ findings: [Diagnostic], _ remedy: String) -> CommandError {
        .refused(
            .files, remedy, as: .badConfiguration,
            findings: output == .json ? findings + notes.compactMap(\.finding) : nil)
    }

    func obtainConsent(for notes: [SetupNote], findings: [Diagnostic]) throws {
        let missing = SetupConsent.allCases.filter(Set(notes.compactMap(\.consent)).subtracting(accept).contains)
        guard !missing.isEmpty else { return }
        guard let ask, !dryRun else {
            let options = missing.map { "--accept \($0.rawValue)" }.joined(separator: " ")
            throw refusal(of: notes, findings, "to continue despite the warning above, give \(options)")
        }
        for consent in missing {
            let question = ConfirmationPrompt(text: "Continue despite the warning above (\(consent.rawValue))?")
            guard question.isConfirmed(by: ask(question.prompt)) else {
                throw CommandError.refused(.notConfirmed, "it was not confirmed", as: .failed)
            }
        }
    }
}

extension SetupConsent: ExpressibleByArgument {}
