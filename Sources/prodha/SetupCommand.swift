// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import Checks
import Operations
import Setup

struct SetupCommand: Command {
    static let configuration = CommandConfiguration(
        commandName: "setup",
        abstract: "Make or extend the files of a group: configuration, certificates and tokens.",
        discussion: """
            Makes a folder with an archive for each machine, to be unpacked in /etc/prodha there, and with the group's \
            own authority, which `prodha certificate` needs. Shows what it is going to write, and asks. Then \
            prints the commands for each machine, in a safe order. --add-peer, --add-region and --remove-peer change an \
            existing folder, and can be repeated.

            With --nodeos-config the archives have a configuration for nodeos, too, that works behind prodha: \
            `nodeos.ini`, to take the place of config.ini. Keys that sign blocks move from it to prodha; those of a \
            finalizer stay with one machine, since each nodeos has its own. Every other line stays in effect, or a \
            note says what becomes of it. What would open or close a service needs consent: an answer, or --accept.

            Examples:
              prodha setup east=bp1.example.net,bp2.example.net,bp3.example.net
              prodha setup east=10.0.0.1,10.0.0.2,10.0.0.3 --nodeos-config config.ini
              prodha setup east=a,b,c --name wax --nodeos-config config.ini --nodeos-script start.sh
              prodha setup bp=paris/10.0.0.1,oslo/10.0.0.2,rome/10.0.0.3 --witness 10.0.0.3
              prodha setup --add-peer 10.0.0.4
              prodha setup --add-region west=10.1.0.1,10.1.0.2,10.1.0.3

            Exit codes: 0 written, or shown with --dry-run; 1 nothing was written; 64 usage; 69 the nodeos of \
            --nodeos-url does not answer; 74 the folder cannot be made; 78 nodeos's configuration cannot be used, or \
            needs an --accept.
            """)

    @Argument(
        help: ArgumentHelp(
            "Regions, each with the hosts of its peers, or SITE/HOST. Asked for when left out.",
            valueName: "region=host,..."))
    var regions: [String] = []

    @Option(
        help: ArgumentHelp(
            "The config.ini of the nodeos beside each peer: one for all, or one for each in their order.",
            valueName: "file"), completion: .file(extensions: ["ini"]))
    var nodeosConfig: [String] = []

    @Option(
        help: ArgumentHelp(
            "The script or systemd unit that starts nodeos, for its options. It is not run.", valueName: "file"),
        completion: .file())
    var nodeosScript: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("The arguments of nodeos in one string, in place of --nodeos-script.", valueName: "text"))
    var nodeosArguments: String?

    @Option(help: ArgumentHelp("A running nodeos, to ask for its version and the chain's producers.", valueName: "url"))
    var nodeosUrl: String?

    @Option(help: ArgumentHelp("The version of nodeos, like 4.0, 5.0 or 1.2.", valueName: "version"))
    var nodeosVersion: String?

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

    @Option(help: ArgumentHelp("Make the archives for one more region.", valueName: "region=host,..."))
    var addRegion: String?

    @Option(help: ArgumentHelp("Take a machine out of the archives, like east-1.", valueName: "peer"))
    var removePeer: String?

    @Option(
        help: ArgumentHelp(
            "On a machine: take the members and regions from its archive into its group.yaml, and keep all else.",
            valueName: "archive"), completion: .file(extensions: ["tar"]))
    var update: String?

    @Flag(help: "Let the APIs listen on the network, with TLS and a reading token, for a Prometheus elsewhere.")
    var remotePrometheus = false

    @Option(help: ArgumentHelp("The folder to create or change.", valueName: "folder"), completion: .directory)
    var directory = SetupFolder.usualPath

    @Flag(help: "Show what would be written, and write nothing.")
    var dryRun = false

    @Flag(name: .shortAndLong, help: "Do not ask for confirmation.")
    var yes = false

    private var changes: [String] { [addPeer, addRegion, removePeer, update].compactMap { $0 } }

    func validate() throws {
        let ofNewGroup = regions + nodeosConfig + [nodeosScript, nodeosArguments, nodeosUrl, name].compactMap { $0 }
        guard changes.isEmpty || changes.count == 1 && ofNewGroup.isEmpty && !soleProducer else {
            throw ValidationError(
                "give one of --add-peer, --add-region, --remove-peer and --update, without the arguments of a new group: "
                    + "the archives in the folder have the rest")
        }
        if update != nil, dryRun { throw ValidationError("--update has no --dry-run") }
        guard nodeosScript == nil || nodeosArguments == nil else {
            throw ValidationError("give either --nodeos-script or --nodeos-arguments")
        }
        if let nodeosVersion, NodeosVersion(nodeosVersion) == nil {
            throw ValidationError(
                "--nodeos-version \(nodeosVersion) is not supported: write 4.x or 5.x for Leap, 1.x or 2.x for Spring")
        }
    }

    private func changeFolder() throws {
        if let update { return try Invocation.current.print(GroupFile.update(from: update), isJSON: false) }
        var change = try FolderChange(SetupFolder(directory))
        if let addPeer { try change.addPeer(addPeer, witnesses: witness) }
        if let addRegion { try change.addRegion(addRegion, witnesses: witness) }
        if let removePeer { try change.removePeer(removePeer) }
        try change.write(isDryRun: dryRun)
        try Invocation.current.print((dryRun ? "Nothing is written. Otherwise:\n" : "") + change.steps, isJSON: false)
    }

    func execute() throws {
        guard changes.isEmpty else { return try changeFolder() }
        let invocation = Invocation.current
        var choices = GroupSetup.Choices()
        (choices.script, choices.arguments) = (nodeosScript, nodeosArguments)
        choices.isSoleProducer = soleProducer
        choices.version = nodeosVersion.flatMap(NodeosVersion.init)
        choices.accepted = Set(accept)
        var (regions, nodeosConfig) = (regions, nodeosConfig)
        if regions.isEmpty {
            guard let ask = invocation.ask, !yes else {
                throw ValidationError("no region is named: write NAME=HOST,HOST,HOST")
            }
            (regions, nodeosConfig) = Self.answers(ask, nodeosConfig)
        }
        var plan: GroupPlan
        do throws(CommandError) { plan = try GroupPlan(regions, witnesses: witness, name: name) } catch {
            throw ValidationError("\(error)")
        }
        if remotePrometheus { plan.hasReaderToken = true }
        guard nodeosConfig.count <= 1 || nodeosConfig.count == plan.guarded.count else {
            throw ValidationError(
                "\(nodeosConfig.count) --nodeos-config and \(plan.guarded.count) peers with a nodeos: give one for all, or one for each"
            )
        }
        let hasCommandLine = nodeosScript != nil || nodeosArguments != nil
        guard !nodeosConfig.isEmpty || !hasCommandLine && nodeosUrl == nil && !soleProducer else {
            throw ValidationError("--nodeos-config is missing; give /dev/null if nodeos has no config.ini")
        }
        let ask = yes || dryRun ? nil : invocation.ask
        if let ask, !nodeosConfig.isEmpty, !hasCommandLine {
            let answer = ask("Options on nodeos's command line, as `ps -o args= -C nodeos` shows them [none]: ") ?? ""
            if !answer.allSatisfy(\.isWhitespace) { choices.arguments = answer }
        }
        choices.running = try nodeosUrl.map(RunningNodeos.ask(at:))
        let setup = try GroupSetup(plan, nodeosFiles: nodeosConfig, choices: choices)
        for finding in setup.findings { invocation.sink.writeError(line: "\(finding)") }
        guard setup.isUsable else { throw ExitCode.badConfiguration }
        try invocation.print(setup.text, isJSON: false)
        if !setup.notes.isEmpty { invocation.sink.writeError("\n") }
        for note in setup.notes { invocation.sink.writeError(line: "\(note)") }
        try obtain(Set(setup.notes.compactMap(\.consent)).subtracting(accept), ask)
        guard !dryRun else { return }
        let question = ActQuestion(text: "Make the folder \(directory) with this?")
        if let ask, !question.isConfirmed(by: ask("\n" + question.prompt)) {
            throw CommandError("nothing was written", name: "not_confirmed", exitCode: 1)
        }
        try SetupFolder(directory).create(setup)
        try invocation.print("\n" + setup.nextSteps(in: directory), isJSON: false)
    }

    private func obtain(_ consents: Set<SetupConsent>, _ ask: ((String) -> String?)?) throws {
        let missing = SetupConsent.allCases.filter(consents.contains)
        guard !missing.isEmpty else { return }
        guard let ask else {
            let options = missing.map { "--accept \($0.rawValue)" }.joined(separator: " ")
            throw CommandError.badConfiguration(
                "nothing was written; to go on despite the warning above, give \(options)")
        }
        for consent in missing {
            let question = ActQuestion(text: "Go on despite the warning above (\(consent.rawValue))?")
            guard question.isConfirmed(by: ask(question.prompt)) else {
                throw CommandError("nothing was written", name: "not_confirmed", exitCode: 1)
            }
        }
    }

    private static func answers(_ ask: (String) -> String?, _ files: [String]) -> ([String], [String]) {
        func answer(_ question: String, default usual: String = "") -> String {
            let text = (ask(question) ?? "").filter { !$0.isWhitespace }
            return text.isEmpty ? usual : text
        }
        var regions: [String] = []
        while true {
            let question =
                regions.isEmpty
                ? "Name of the region [east]: " : "Another region, to take over when this one is lost [none]: "
            let name = answer(question, default: regions.isEmpty ? "east" : "")
            if name.isEmpty { break }
            regions.append("\(name)=\(answer("Hosts of its peers, with commas between them: "))")
        }
        guard files.isEmpty else { return (regions, files) }
        let file = answer("config.ini of the nodeos beside each peer [none]: ")
        return (regions, file.isEmpty ? [] : [file])
    }
}

extension SetupConsent: ExpressibleByArgument {}

struct CertificateCommand: Command {
    static let configuration = CommandConfiguration(
        commandName: "certificate",
        abstract: "Renew the certificates of peers, or of the authority that setup made.",
        discussion: """
            Makes a new key and certificate, in an archive to be unpacked in /etc/prodha on the peer's machine. The \
            peer uses them after a reload: `systemctl reload prodha@2`. The authority keeps its key, so old and \
            new certificates accept each other, and the machines can follow one by one.

            Examples:
              prodha certificate east-2
              prodha certificate --authority

            Exit codes: 0 made; 64 usage; 74 it cannot be made.
            """)

    @Argument(help: ArgumentHelp("The peer: its region and id, like east-2.", valueName: "peer"))
    var peer: String?

    @Flag(help: "Renew the certificates of all peers.")
    var all = false

    @Flag(help: "Renew the authority's certificate for 3650 days, and those of all peers.")
    var authority = false

    @Option(help: ArgumentHelp("The folder that setup made.", valueName: "folder"), completion: .directory)
    var directory = SetupFolder.usualPath

    @Option(help: ArgumentHelp("The validity in days, at most 3650.", valueName: "days"))
    var days = CertificateAuthority.defaultPeerDays

    func validate() throws {
        guard (1...3650).contains(days) else { throw ValidationError("--days \(days) is not from 1 to 3650") }
        guard (peer == nil) == (all || authority) else {
            throw ValidationError("give either a peer, or --all or --authority")
        }
        if let peer, peer.contains("/") || peer == "ca" {
            throw ValidationError("\(peer) is no peer: write REGION-ID, like east-2")
        }
    }

    func execute() throws {
        let folder = SetupFolder(directory)
        if authority { try folder.renewAuthority() }
        for peer in try peer.map({ [$0] }) ?? folder.peerNames() {
            let archive = try folder.renew(peer, days: days)
            try? Invocation.current.sink.write(folder.renewalSteps(peer, archive))
        }
    }
}
