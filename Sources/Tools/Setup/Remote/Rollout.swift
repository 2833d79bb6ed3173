// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import FoundationEssentials
import Keys
import Operations
import POSIX
import Vocabulary

/// `prodha setup --ssh`: asks the machines, and runs there the steps that setup would print. It keeps no state. Each step
/// can be repeated, so the same command finishes an interrupted run.
///
/// This file asks and checks; RolloutSteps.swift changes the machines.
public final class Rollout {
    /// What the operator says, beyond the machines.
    public struct Choices {
        /// Each list has none, one for all machines with a nodeos, or one for each.
        public var (scripts, arguments, configFiles): ([String], [String], [String]) = ([], [], [])
        public var restart: String?
        public var hasUnusedKey: Bool = false
        /// What `prodha --version` must begin with.
        public var version: String

        public init(version: String) { self.version = version }
    }

    private static let lock: String = "/run/prodha-setup.lock"

    let shell: RemoteShell
    let folder: SetupFolder
    let choices: Choices
    /// Those that get an archive.
    private(set) var machines: [SurveyedMachine] = []
    /// The other machines of a group that exists, as far as they answer.
    private(set) var members: [SurveyedMachine] = []
    private(set) var group: String?

    public init(_ folder: SetupFolder, _ choices: Choices) throws(CommandError) {
        (self.folder, self.choices, shell) = (folder, choices, try RemoteShell())
    }

    func hints(for machine: GroupPlan.Machine, among all: [GroupPlan.Machine]) -> NodeosHints? {
        all.filter { !$0.isWitness }.map(\.name).firstIndex(of: machine.name).map { index in
            NodeosHints(
                script: choices.scripts.element(forMachine: index),
                arguments: choices.arguments.element(forMachine: index),
                configFile: choices.configFiles.element(forMachine: index))
        }
    }

    /// Holds the machine's lock, and so waits for a step of an interrupted run. A nodeos that it starts does not inherit that.
    static func locked(_ command: ShellCommand) -> ShellCommand {
        "flock -o \(lock) bash -c \(command.description)"
    }

    private func ask(_ host: String, _ question: MachineQuestion) throws(CommandError) -> MachineFacts {
        let line: Data = (try? JSONEncoder().encode(question)) ?? Data()
        let answer: CapturedJob.Result = try shell.start(Self.locked("prodha setup --answer"), on: host).send(line)
            .finish()
        // A login may print text of its own.
        guard answer.code == 0, let json = answer.lines.last(where: { $0.hasPrefix("{") }),
            let facts = try? JSONDecoder().decode(MachineFacts.self, from: Data(json.utf8))
        else { throw .commandFailed("\(host) has not described itself: \(answer.lastLines())") }
        return facts
    }

    func survey(_ machine: GroupPlan.Machine, _ question: MachineQuestion) throws(CommandError)
        -> SurveyedMachine
    {
        let host: String = machine.address.host
        Invocation.current.narrate("asking \(host)")
        try shell.connect(to: machine.address)
        let shown: CapturedJob.Result = try shell.start("prodha --version", on: host).finish()
        guard shown.lines.contains(where: { $0.hasPrefix(choices.version) }) else {
            throw .refused(
                .cannotRun, "\(host) needs the package of \(choices.version.trimmed), and says: \(shown.lastLines())")
        }
        if try shell.start("flock -n \(Self.lock) true", on: host).finish().code != 0 {
            Invocation.current.narrate("waiting for a step that an earlier run has begun on \(host)")
        }
        let before: Int64 = UTCInstant.now.unixMilliseconds
        let time: Int64? = try shell.start("date +%s%3N", on: host).finish().lines.compactMap { UInt64($0) }.last
            .flatMap(Int64.init(exactly:))
        let after: Int64 = max(UTCInstant.now.unixMilliseconds, before)
        guard let time else { throw .commandFailed("\(host) has not told its time") }
        return SurveyedMachine(
            machine: machine, facts: try ask(host, question), clock: (time - after)...(time - before))
    }

    private func survey(new: [GroupPlan.Machine], known: (GroupPlan.Machine) -> NodeosService) throws(CommandError) {
        for machine in new {
            let question: MachineQuestion = MachineQuestion(
                group: group, nodeos: hints(for: machine, among: new), known: known(machine), restart: choices.restart)
            machines.append(try survey(machine, question))
        }
        let authority: String? = try? InputFile(reading: folder.authority.file("ca.pem")).text
        let chainID: String? = members.compactMap(RunningGroup.init).flatMap(\.statuses).compactMap(
            \.production.chainID
        ).first
        try refuse(RolloutChecks.obstacles(of: machines, authority: authority, chainID: chainID))
    }

    private func refuse(_ obstacles: [String]) throws(CommandError) {
        guard !obstacles.isEmpty else { return }
        for text in obstacles { Invocation.current.narrate(printable(text, limit: 2000)) }
        let findings: [Diagnostic] = obstacles.map { Diagnostic(file: "--ssh", error: printable($0, limit: 2000)) }
        throw .refused(
            .cannotRun, "correct this on the machines, and repeat the command",
            findings: Invocation.current.printsErrorsAsJSON ? findings : nil)
    }

    /// The first machine that has `spring-util` makes the finalizer keys, because a workstation may lack Spring.
    private var springUtil: SpringUtil {
        let guarded: [SurveyedMachine] = (machines + members).filter { !$0.machine.isWitness }
        var tool: SpringUtil = SpringUtil()
        tool.run = { [shell, here = tool.run] command, input in
            let answers = guarded.lazy.compactMap {
                try? shell.start($0.besideNodeos(command), on: $0.host).send(input.utf8).finish()
            }
            return answers.first { $0.code == 0 }?.lines.joinedLines ?? here(command, input)
        }
        return tool
    }

    // MARK: - A new group

    /// Asks each machine, and returns the request that the operator would have made with copies of their files.
    public func request(for plan: GroupPlan, _ given: GroupSetup.Choices) throws(CommandError) -> SetupRequest {
        group = plan.name
        try survey(new: plan.machines) { _ in .unseen }
        let found: [(host: String, nodeos: MachineFacts.Nodeos)] = machines.compactMap { one in
            one.facts.nodeos.map { (one.host, $0) }
        }
        guard found.count == plan.guarded.count else { throw .commandFailed("a machine has not told of its nodeos") }
        var choices: GroupSetup.Choices = given
        let producer: SurveyedMachine? = RolloutChecks.producers(among: machines).first
        (choices.starts, choices.producer) = (found.map(\.nodeos.start), producer?.machine ?? plan.guarded.first)
        // Only a nodeos with the producer's name has asked for its registration.
        let named = found.filter { !ProviderLines($0.nodeos.file.text).producers.isEmpty }
        choices.running = producer?.facts.nodeos?.chain ?? (named + found).lazy.compactMap(\.nodeos.chain).first
        choices.springUtil = springUtil
        let files: [InputFile] = found.map {
            InputFile(name: printable("\($0.host):\($0.nodeos.file.name)", limit: 400), text: $0.nodeos.file.text)
        }
        return SetupRequest(plan, files: files, choices: choices)
    }

    public func check(_ setup: GroupSetup) throws(CommandError) { try check(setup.archives) }

    /// Refuses if a machine cannot take its new files.
    private func check(_ archives: [MachineArchive]) throws(CommandError) {
        var obstacles: [String] = []
        for archive in archives {
            guard let index = machines.firstIndex(where: { $0.machine.name == archive.machine.name }) else { continue }
            // Setup may have moved its ports.
            machines[index].machine = archive.machine
            obstacles += RolloutChecks.obstacles(
                of: machines[index], to: archive.configuration, nodeos: archive.nodeosText)
        }
        try refuse(obstacles)
    }

    // MARK: - A group that exists

    /// Asks the members in place of `followRunningGroup`. One that is lost or leaves need not answer.
    public func follow(_ change: inout FolderChange) throws(CommandError) {
        group = folder.groupName
        var failure: CommandError?
        for machine in change.plan.machines {
            do { members.append(try survey(machine, MachineQuestion(group: group))) } catch {
                Invocation.current.narrate("continuing without \(machine.address.host): \(error.reason)")
                failure = failure ?? error
            }
        }
        members.removeAll { $0.facts.peer?.name != $0.machine.name }
        guard let running = members.compactMap(RunningGroup.init).max(by: { $0.tokenFiles.count < $1.tokenFiles.count })
        else {
            throw failure ?? .unreachable("no peer of the group runs; start one, and repeat this")
        }
        change.follow(running)
        change.finalizers.tool = springUtil
    }

    /// Asks the machines that the change adds, and refuses if one cannot take its files.
    public func check(_ change: FolderChange) throws(CommandError) {
        members.removeAll { member in change.named.contains { $0.name == member.machine.name } }
        try survey(new: change.named) { machine in change.archives.first { $0.machine == machine }?.service ?? .unseen }
        try check(change.archives)
    }

    // MARK: - What only the operator can do

    /// The steps that the firewalls still need, and whether the chain has the finalizer keys and their permission. That is nil
    /// if no nodeos tells.
    /// - Parameter archives: also that of a member which is to be replaced, because it may lead until then.
    func workOfOperator(_ archives: [MachineArchive]) throws(CommandError) -> (
        firewall: [SetupStep], isWalletDone: Bool?
    ) {
        func archive(of one: SurveyedMachine) -> MachineArchive? {
            archives.first { $0.machine.name == one.machine.name }
        }
        let all: [SurveyedMachine] = (machines + members).filter { archive(of: $0) != nil }
        let hasRegions: Bool = Set(all.map(\.machine.region)).count > 1
        func addresses(from source: SurveyedMachine, to target: SurveyedMachine) -> [HostPort] {
            let isNew: Bool = machines.contains { [source.host, target.host].contains($0.host) }
            guard isNew, source.host != target.host, let own = archive(of: target) else { return [] }
            let needs: [HostPort?] = [
                source.machine.region == own.machine.region ? own.machine.address : nil,
                source.machine.isWitness || own.machine.isWitness ? nil : own.gate,
                hasRegions ? GroupPlan.api(own.machine) : nil,
            ]
            return needs.compactMap(\.self)
        }
        let new: [MachineArchive] = machines.compactMap(archive)
        var asked: [SurveyedMachine] = []
        for var one in all {
            var question: MachineQuestion = MachineQuestion(group: group)
            question.probes = all.flatMap { addresses(from: one, to: $0) }.map(\.description)
            if let own = archive(of: one), let permission = own.finalizerPermission, let start = one.facts.nodeos?.start
            {
                (question.nodeos, question.known, question.permission) = (NodeosHints(), start.service, permission)
            }
            one.facts = try ask(one.host, question)
            asked.append(one)
        }
        let needs = asked.flatMap { from in asked.flatMap { to in addresses(from: from, to: to).map { (from, to, $0) } }
        }
        let keys: [FinalizerKey] = new.compactMap(\.finalizerKey)
        let answers: [MachineFacts.Nodeos] = asked.compactMap(\.facts.nodeos).filter { $0.isPermitted != nil }
        let isReady: Bool = answers.contains {
            $0.isPermitted == true && $0.chain?.finalizerKeys.isSuperset(of: keys) == true
        }
        return (RolloutChecks.firewallSteps(for: needs), answers.isEmpty ? nil : isReady)
    }
}

extension RunningGroup {
    /// Nil unless the machine's peer answers.
    init?(_ member: SurveyedMachine) {
        guard let peer = member.facts.peer, !peer.tokenFiles.isEmpty else { return nil }
        self.init()
        statuses = peer.statuses.compactMap { try? StatusDocument(json: $0) }
        (tokenFiles, regionOfTokens) = (peer.tokenFiles, member.machine.region)
    }
}

extension MachineArchive {
    fileprivate var finalizerPermission: MachineQuestion.Permission? {
        guard let settings = configuration.nodeos.finalizer, let text = text(of: FinalizerKeys.permissionKeyFile),
            let key = try? PrivateKey(text: text.trimmed)
        else { return nil }
        return .init(account: "\(settings.account)", name: "\(settings.permission)", publicKey: "\(key.publicKey)")
    }
}
