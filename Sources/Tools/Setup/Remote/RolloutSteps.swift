// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import Keys
import Operations
import POSIX
import Vocabulary

// The part of `prodha setup --ssh` that changes the machines.

extension Rollout {
    /// For the restarted nodeos to catch up, and for the checks of `prodha activate` to pass.
    private static let activationTimeout: Duration = .seconds(600)
    /// Among 21 producers, a spare proves itself within one round.
    private static let verdictTimeout: Duration = .seconds(180)
    /// How long `activate` outlives a lost connection once the old producer's step has begun.
    private static let orphanTimeout: Duration = TurnEnd.longestWait + activationTimeout

    private var producer: SurveyedMachine? { members.isEmpty ? RolloutChecks.producers(among: machines).first : nil }
    /// A witness gives the first restarted nodeos a quorum.
    private var order: [SurveyedMachine] {
        let others: [SurveyedMachine] = machines.filter { $0.host != producer?.host }
        return others.filter(\.machine.isWitness) + others.filter { !$0.machine.isWitness }
            + [producer].compactMap(\.self)
    }

    /// What the operator confirms.
    public var plan: [String] {
        var lines: [String] = order.enumerated().map { index, one in
            var text: String = "\(index + 1). \(one.host) becomes \(one.machine.name)"
            guard let nodeos = one.facts.nodeos else { return text + ", a witness." }
            if EditedINI(nodeos.file.text, file: "").hasHeading {
                return text + ". Its nodeos has its new file already."
            }
            let service: NodeosService = nodeos.start.service
            let means: String =
                choices.restart.map { "root's command `\($0)`" } ?? service.script?.path
                ?? "the unit \(service.unit?.name ?? "")"
            text +=
                ". \(nodeos.file.name) is replaced, and \(means) restarts \(nodeos.chain?.version?.name ?? "nodeos")"
            text += service.user.map { ", whose user is \($0)." } ?? "."
            if one.host == producer?.host { text += " It produces now, and \(one.machine.region) takes over from it." }
            if let free = one.facts.freeBytes, free < nodeos.stateBytes {
                text +=
                    " Warning: /var/lib/prodha has \(free >> 20) MiB free, which may be too little for its snapshots."
            }
            return text
        }
        // A sole producer starts only at a block that a quorum's nodeos have.
        if let producer, producer.facts.nodeos?.chain?.producers.count == 1,
            machines.contains(where: { $0.machine.isWitness && $0.machine.region == producer.machine.region })
        {
            lines.append("With a witness, the chain may stand still while the nodeos on \(producer.host) restarts.")
        }
        return lines + ["Each old config.ini is kept, with .~1~ after its name."]
            + (members.isEmpty ? ["If you have a failover script, switch it off for good before you continue."] : [])
    }

    /// Puts the folder's archives to work.
    /// - Parameter report: of the setup or the change. It gets `doctor`'s verdicts, and keeps the steps that remain.
    /// - Returns: whether `doctor` has no finding, and knows each verdict.
    public func run(_ report: inout SetupReport) throws(CommandError) -> Bool {
        let present: FolderChange = try FolderChange(folder)
        let (archives, config): ([MachineArchive], ShellCommand) = (present.archives, present.plan.configOption)
        let first: Int = report.steps.firstIndex { $0.host != nil } ?? 0
        let copy: SetupStep = present.copyStep(for: machines.map(\.machine))
        let wallet: [SetupStep] = report.steps[..<first].filter { !$0.commands.isEmpty && $0 != copy }
        let (firewall, isWalletDone): ([SetupStep], Bool?) = try workOfOperator(archives + present.removed)
        let due: [SetupStep] = firewall + (isWalletDone == false ? wallet : [])
        guard due.isEmpty else {
            (report.summary, report.steps) = ([], due)
            throw .halfway("the machines are as they were. Run the commands above, and then repeat this one")
        }
        let later: [SetupStep] = Array(report.steps[first...])
        // What no nodeos could confirm remains in the report, also after a failure.
        (report.summary, report.steps, report.isChanged) = ([], isWalletDone == nil ? wallet : [], true)
        for one in order where one.host != producer?.host { try install(one) }
        if members.isEmpty {
            try activate(archives, config)
        } else {
            for step in later where !machines.contains(where: { $0.host == step.host }) {
                if try !follow(step, of: present) { report.steps.append(step) }
            }
            try giveReaderToken(of: present)
        }
        report.steps += later.filter { $0.host == nil }
        let desk: String = (staying(in: present) + machines)[0].host
        let poll: Poll = Poll(every: .seconds(2), timeout: Self.verdictTimeout)
        let outcome: Poll.Outcome<Void> = try poll.run { () throws(CommandError) -> Poll.Step<Void> in
            let answer: CapturedJob.Result = try shell.start("prodha doctor -o json\(config)", on: desk).finish()
            let verdicts: CapturedJob.Result = try shell.start("prodha doctor\(config)", on: desk).finish()
            report.summary = verdicts.lines
            let doubt: String? = RolloutChecks.doubt(inDoctors: answer) ?? (verdicts.code == 0 ? nil : "a check fails")
            return .unless(doubt.map { "the group runs; waiting, because \($0)" })
        }
        return outcome.value != nil
    }

    /// Runs a step of a change that is for any one member, or for a machine that has left.
    /// - Returns: false if it remains for the operator.
    private func follow(_ step: SetupStep, of folder: FolderChange) throws(CommandError) -> Bool {
        guard let host = step.host else { return true }
        let script: ShellCommand = ShellCommand(stringLiteral: step.commands.joined(separator: " && "))
        if folder.plan.machines.contains(where: { $0.address.host == host }), let member = staying(in: folder).first {
            try require(try start("\(script) --yes", on: member.host).finish(label: member.host), on: member.host)
            return true
        }
        // By now, its address may be that of another machine.
        guard let old = folder.removed.map(\.machine).first(where: { $0.address.host == host }),
            (try? survey(old, MachineQuestion(group: group)))?.facts.peer?.name == old.name
        else { return false }
        return try start(script, on: host).finish(label: host).code == 0
    }

    private func staying(in folder: FolderChange) -> [SurveyedMachine] {
        members.filter { folder.plan.machines.contains($0.machine) }
    }

    /// The group has that token since its second region.
    private func giveReaderToken(of folder: FolderChange) throws(CommandError) {
        for one in staying(in: folder) where folder.plan.hasReaderToken {
            guard let tokens = one.facts.peer?.tokenFiles, !tokens.isEmpty, tokens[PrometheusFiles.peersToken] == nil
            else { continue }
            try run(
                "prodha setup --install \(one.machine.name).tar --services && systemctl reload \(folder.plan.unit)",
                on: one)
        }
    }

    private func start(_ command: ShellCommand, on host: String) throws(CommandError) -> CapturedJob {
        Invocation.current.narrate("\(host): + \(command)")
        return try shell.start(command, on: host)
    }

    private func require(_ result: CapturedJob.Result, on host: String) throws(CommandError) {
        guard result.code != 0 else { return }
        throw .halfway("the step on \(host) has failed: \(result.lastLines(1)). \(RestartSequence.adviceToRepeat)")
    }

    /// - Parameter last: runs in the same step, also after a failure.
    private func install(_ one: SurveyedMachine, then last: ShellCommand? = nil) throws(CommandError) {
        let hints: NodeosHints? = hints(for: one.machine, among: machines.map(\.machine))
        // A relative path in it begins at nodeos's file.
        let restart: String? = one.facts.nodeos.flatMap { nodeos in
            choices.restart.map { ("cd \(nodeos.file.name.parentFolder); " as ShellCommand).description + $0 }
        }
        let key: FinalizerKey? = try MachineArchive(reading: folder.authority.file("\(one.machine.name).tar"))
            .finalizerKey
        let isUnused: Bool = choices.hasUnusedKey || key.map { RolloutChecks.isUncounted($0, on: machines) } == true
        let options: [(ShellCommand, String?)] = [
            ("--nodeos-config", one.facts.nodeos?.file.name), ("--nodeos-script", hints?.script),
            ("--restart", restart),
            ("--accept", isUnused ? "unused-key" : nil),
        ]
        var command: ShellCommand = InstallationSteps.start(of: one.machine)
        for case (let option, let value?) in options { command = "\(command) \(option) \(value)" }
        try run(last.map { "{ \(command); c=$?; \($0); exit $c; }" } ?? command, on: one)
    }

    /// Runs a command beside the machine's archive, which is only in its memory, and only for that time.
    private func run(_ command: ShellCommand, on one: SurveyedMachine) throws(CommandError) {
        let name: String = "\(one.machine.name).tar"
        guard let bytes = contents(ofFile: folder.authority.file(name)) else {
            throw .cannotWrite("cannot read \(name)")
        }
        Invocation.current.narrate("\(one.host): + \(command)")
        // A lost connection may have cut the archive short.
        let script: ShellCommand = """
            d=$(mktemp -d /run/prodha-setup.XXXXXX) && trap 'rm -r $d' EXIT && cd $d && cat > \(name) && \
            [ $(wc -c < \(name)) = \(bytes.count) ] && \(command)
            """
        try require(
            try shell.start(Self.locked(script), on: one.host).send(bytes).finish(label: one.host), on: one.host)
    }

    // MARK: - Activation

    private func activate(_ archives: [MachineArchive], _ config: ShellCommand) throws(CommandError) {
        let region: String = (producer ?? machines[0]).machine.region
        let desk: String = (order.last { $0.machine.region == region && $0.host != producer?.host } ?? machines[0]).host
        let command: ShellCommand = "prodha activate --yes\(config)"
        // The operator may since have deactivated the group, or switched to another region.
        let statuses: [StatusDocument] = machines.compactMap(RunningGroup.init).flatMap(\.statuses)
        if statuses.contains(where: \.production.activatedEpoch.isSet) {
            if let producer { try install(producer) }
            return
        }
        if let producer {
            let listener: P2PEndpoint? = archives.first { $0.machine.name == producer.machine.name }?
                .configuration.nodeos.p2p?.listeners.first { !$0.address.isLoopback }
            if let port = listener?.address.port, producer.facts.nodeos?.start.isRunning == true {
                return try takeOver(
                    from: producer, "\(command) --take-over \(HostPort(host: producer.host, port: port))", on: desk)
            }
            // Without a port to watch, the same step activates the group, so that no interruption falls between the two. The
            // peer runs only if the plain nodeos has ended. If all attempts are refused, the activation below says why.
            let attempt: ShellCommand = "\(command) --old-producer-stopped && break; sleep 2"
            let unit: String = GroupPlan(regions: [], name: group).instance(of: producer.machine)
            let count: Int64 = Self.activationTimeout.components.seconds / 2
            try install(
                producer, then: "systemctl is-active --quiet \(unit) && for i in $(seq \(count)); do \(attempt); done")
        }
        // A producer that this run has not stopped may be on another machine, so the group's own check must rule that out.
        try untilAccepted(on: desk) { () throws(CommandError) in
            try shell.start(command, on: desk)
        }.wait(label: desk)
    }

    /// Repeats an activation while its checks refuse it, and returns it when it has succeeded or waits for the old producer.
    private func untilAccepted(on host: String, _ begin: () throws(CommandError) -> CapturedJob) throws(CommandError)
        -> CapturedJob
    {
        var refusal: CapturedJob.Result = CapturedJob.Result(code: 0, lines: [])
        let poll: Poll = Poll(every: .seconds(2), timeout: Self.activationTimeout)
        let outcome: Poll.Outcome<CapturedJob> = try poll.run { () throws(CommandError) -> Poll.Step<CapturedJob> in
            let job: CapturedJob = try begin()
            job.wait { !job.lines.contains { $0.hasPrefix(takeOverSignal) } }
            guard job.hasEnded else { return .done(job) }
            refusal = job.finish()
            let passing: [Int32] = [OutcomeKind.refused, .unreachable].map(\.exitCode)
            if !passing.contains(refusal.code) { try require(refusal, on: host) }
            return refusal.code == 0 ? .done(job) : .waiting("\(host): \(refusal.lastLines())")
        }
        guard let job = outcome.value else {
            throw .halfway("the group is not activated: \(refusal.lastLines()). \(RestartSequence.adviceToRepeat)")
        }
        return job
    }

    /// `activate` must wait if the old producer is going to stop, or nobody would produce. It must end if that is not going to
    /// stop, or it would activate the group unseen at a later restart of the plain nodeos. So it is told through its input.
    /// The first line says that the producer's step begins, and a second one that this has ended. If the input ends between
    /// the two, that step still runs. Once the producer has stopped, `activate` ignores SIGHUP.
    private func takeOver(from producer: SurveyedMachine, _ command: ShellCommand, on desk: String) throws(CommandError)
    {
        let script: ShellCommand = """
            exec 3<&0; \(command) & p=$!; \
            { read a && ! read b && sleep \(Self.orphanTimeout.components.seconds); kill -HUP $p; } <&3 > /dev/null 2>&1 & \
            wait $p; c=$?; kill $! 2> /dev/null; exit $c
            """
        Invocation.current.narrate("\(desk): + \(command)")
        let job: CapturedJob = try untilAccepted(on: desk) { () throws(CommandError) in
            try shell.start(script, on: desk)
        }
        job.send("begun\n".utf8).wait(label: desk) { false }
        do { try install(producer) } catch {
            // Without an answer from that machine, its step may still run.
            if (try? shell.start(Self.locked("true"), on: producer.host).finish().code) == 0 {
                job.send("ended\n".utf8)
            }
            throw error
        }
        try require(job.send("ended\n".utf8).finish(label: desk), on: desk)
    }
}
