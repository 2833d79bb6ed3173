// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import Checks
import CommandKit
import Configuration
import Glibc
import NIOConcurrencyHelpers
import Operations
import POSIX
import Setup
import Vocabulary

/// `prodha serve-request`: root carries out one `RootRequest`, with the code and the defaults of the local command.
///
/// The request chooses an action and nothing else. The peer's identity comes from the unit's instance, and all paths and
/// commands come from files that only root can change.
public struct RequestedWork {
    /// The peer's file, and what the local command would make of it.
    public struct Machine {
        let file: String
        let selfID: Int?
        let client: ClusterClient
        let who: String
        let validate: MachineRestart.Validation

        public init(
            file: String, selfID: Int?, client: ClusterClient, who: String,
            validate: @escaping MachineRestart.Validation
        ) {
            (self.file, self.selfID, self.client) = (file, selfID, client)
            (self.who, self.validate) = (who, validate)
        }
    }

    /// A snapshot must not take the cores from nodeos. The unit cannot say so, because a restarted nodeos would inherit it.
    private static let snapshotNiceness: Int32 = 10

    private let claim: RootRequestFiles.Claim

    /// Nil if the peer's file has no valid and recent request.
    public init?(instance: String) throws(CommandError) {
        do {
            guard let claim = try RootRequestFiles(instance: instance).take() else { return nil }
            self.claim = claim
        } catch {
            throw .cannotWrite("\(error)")
        }
    }

    /// The outcome goes into the answer, and into the journal.
    public func run(on machine: () throws(CommandError) -> Machine) {
        var invocation: Invocation = Invocation.current
        invocation.narrate("the peer asks for: \(claim.request.line)")
        let writer: AnswerWriter = AnswerWriter(claim, journal: invocation.sink)
        (invocation.sink, invocation.ask) = (writer, nil)
        invocation.progress.observer = writer.show(progress:)
        invocation.progress.isNarrated = false
        writer.end(
            with: Invocation.$current.withValue(invocation) {
                Result { () throws(CommandError) in try perform(on: machine()) }
            })
    }

    /// Whoever can change the peer's file chooses the programs that root runs. It must also load, or the command would
    /// take its settings from the last good copy, which the peer writes.
    public static func requireTrust(in file: String, selfID: Int?) throws(CommandError) {
        for path in [file.parentFolder, file] {
            var status: stat = stat()
            guard stat(path, &status) == 0, status.st_uid != 0 || status.st_mode & (S_IWGRP | S_IWOTH) != 0 else {
                continue
            }
            throw .refused(
                .files,
                "root takes no request while another user can change \(path); on that machine: "
                    + shell("chown root \(path) && chmod go-w \(path)"))
        }
        _ = try PeerFiles.read(file, selfID: selfID)
    }

    /// What the plan that the operator has confirmed gives up. Nil unless the request confirms a plan.
    static func confirmedLosses(of request: RootRequest, after previous: RootAnswer?) throws(CommandError) -> [String]?
    {
        guard request.mode == .confirm else { return nil }
        guard previous?.request == request.with(.plan)?.line, let plan = previous?.result else {
            throw .refused(.planOutdated, "root has had another request since it made the plan, so repeat this command")
        }
        return plan.losses
    }

    private func perform(on machine: Machine) throws(CommandError) -> RootAnswer.Result {
        let request: RootRequest = claim.request
        let losses: [String]? = try Self.confirmedLosses(of: request, after: claim.previous)
        var isShown: Bool = request.mode == .confirm
        func show(plan: [String]) throws(CommandError) {
            if !isShown { Invocation.current.sink.writeError(plan.printedLines) }
            // A restore makes another plan if its source fails.
            isShown = false
        }
        let confirm: (([String]) throws(CommandError) -> Void)? = request.mode == .plan ? nil : show
        switch request.action {
        case .restart: return try restart(.both, machine, confirm)
        case .restartPeer: return try restart(.peer, machine, confirm)
        case .restartNodeos: return try restart(.nodeos, machine, confirm)
        case .reinit:
            var options: Reinit.Options = Reinit.Options()
            (options.selfID, options.origin, options.confirmedLosses) = (machine.selfID, .requested, losses)
            let report: ReinitReport = try Reinit(
                file: machine.file, options: options, client: machine.client, who: machine.who
            ).run(confirm: confirm)
            return .init(
                report.outcome, table: report.text, tsv: report.text, report.document, losses: report.plan?.losses ?? []
            )
        case .snapshot, .supply:
            setpriority(Int32(PRIO_PROCESS.rawValue), 0, Self.snapshotNiceness)
            let kept: KeptSnapshots = try snapshot(machine)
            return .init(.done, table: kept.text, tsv: kept.tsv, kept.document)
        }
    }

    private func restart(
        _ subject: MachineRestart.Subject, _ machine: Machine, _ confirm: (([String]) throws(CommandError) -> Void)?
    ) throws(CommandError) -> RootAnswer.Result {
        var options: MachineRestart.Options = MachineRestart.Options()
        (options.subject, options.selfID, options.origin) = (subject, machine.selfID, .requested)
        let report: RestartReport = try MachineRestart(
            file: machine.file, options: options, client: machine.client, who: machine.who, validate: machine.validate
        ).run(confirm: confirm)
        let text: String = report.lines.printedLines
        return .init(report.outcome, table: text, tsv: text, report.document)
    }

    /// The peer names the folder of its snapshots, and root writes there only as the peer's user.
    private func snapshot(_ machine: Machine) throws(CommandError) -> KeptSnapshots {
        let account: Account = Account(user: claim.peer.user)
        guard claim.request.action == .supply else {
            return try KeptSnapshots.make(
                file: machine.file, selfID: machine.selfID, keeping: KeptSnapshots.usualCount, isForced: false,
                machine.client, as: account)
        }
        let own: PeerTarget = try machine.client.member(PeerFiles.read(machine.file, selfID: machine.selfID).0).target
        return try KeptSnapshots.supply(
            file: machine.file, selfID: machine.selfID, to: machine.client.snapshots(of: own).folder, as: account)
    }
}

extension RootAnswer.Result {
    fileprivate init(_ outcome: OutcomeKind, table: String, tsv: String, _ document: Tree, losses: [String] = []) {
        self.init(outcome: outcome.rawValue, table: table, tsv: tsv, document: document.value, losses: losses)
    }
}

/// Takes the place of the terminal: all that the command prints goes into root's answer.
private final class AnswerWriter: OutputSink {
    private let claim: RootRequestFiles.Claim
    private let journal: any OutputSink
    private let answer: NIOLockedValueBox<RootAnswer>

    init(_ claim: RootRequestFiles.Claim, journal: any OutputSink) {
        (self.claim, self.journal) = (claim, journal)
        answer = NIOLockedValueBox(RootAnswer(to: claim.request))
    }

    func write(_ text: String) { writeError(text) }
    func conclude(_ text: String) { writeError(text) }
    func show(_: String) {}

    func writeError(_ text: String) {
        journal.writeError(text)
        // A start script may print its command line.
        let lines: [Substring] = Scrubber.withoutKeys(TerminalText.plain(text)).split(separator: "\n")
        update { answer in for line in lines { answer.append(line: String(line)) } }
    }

    @Sendable func show(progress: String?) {
        update { $0.progress = progress.map { printable(Scrubber.withoutKeys($0), limit: RootAnswer.longestLine) } }
    }

    func end(with outcome: Result<RootAnswer.Result, CommandError>) {
        update { answer in
            (answer.running, answer.progress) = (false, nil)
            switch outcome {
            case .success(let result): answer.result = result
            case .failure(let error): answer.failure = RootAnswer.Failure(error)
            }
        }
        switch outcome {
        case .success(let result): journal.writeError(result.table)
        case .failure(let error): _ = error.report(isJSON: false)
        }
    }

    /// The work continues if /run is full. A later write has all that this one has missed.
    private func update(_ change: (inout RootAnswer) -> Void) {
        answer.withLockedValue { answer in
            let before: RootAnswer = answer
            change(&answer)
            if answer != before { try? claim.write(answer) }
        }
    }
}
