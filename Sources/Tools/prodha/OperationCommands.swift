// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ArgumentParser
import CommandKit
import Console
import Glibc
import Operations

/// A subcommand that changes something in one region.
protocol OperationCommand: ClientCommand, SessionCommand {
    var options: OperationOptions { get }
    /// What the console asks before it runs the command.
    func question(region: String) -> ConfirmationPrompt?
}

extension OperationCommand {
    var target: TargetOptions { options.target }
    func confirmation(region: String) -> Confirmation? { question(region: region).map(Confirmation.question) }
}

/// A subcommand that changes the shared configuration, and so all regions.
protocol ConfigurationCommand: ClientCommand, SessionCommand {
    var options: OperationOptions { get }
}

extension ConfigurationCommand {
    var target: TargetOptions { options.target }
    func confirmation(region _: String) -> Confirmation? { .byCommand }
}

/// The options of every command that changes something.
struct OperationOptions: ParsableArguments {
    static let exitCodes: String = OutcomeKind.help([
        .done, .failed, .refused, .unknown, .usage, .unreachable, .denied, .badConfiguration, .interrupted,
    ])

    @OptionGroup var target: TargetOptions

    @Option(
        help: ArgumentHelp("The region. Default: that of the configuration file or the peer.", valueName: "region"),
        completion: .regions)
    var region: String?

    @Option(help: ArgumentHelp("The reason, recorded in the history, up to 512 bytes.", valueName: "text"))
    var reason: String?

    @Flag(name: .shortAndLong, help: "Do not ask for confirmation.")
    var yes = false

    func validate() throws { try Self.check(reason: reason) }

    /// Everybody who may read the status can read the history, and nobody can delete an entry.
    static func check(reason: String?) throws {
        guard let reason, Scrubber.withoutKeys(reason) != reason else { return }
        throw ValidationError("--reason contains a private key or a password, which the history would keep")
    }

    /// A command typed at a terminal asks for confirmation; one in a shell script does not. Only an interactive shell
    /// makes the command the leader of its process group. The console decides for itself.
    private var ask: (@Sendable (String) -> String?)? {
        Invocation.current.ownsProcess && (yes || getpgrp() != getpid()) ? nil : Invocation.current.ask
    }

    /// Whether the command can neither ask for confirmation nor has `--yes`.
    var isUnconfirmed: Bool { !yes && ask == nil && Invocation.current.ownsProcess }

    /// Runs a command, prints its result, and throws the exit code.
    /// - Parameters:
    ///   - name: the prefix of the operation id.
    ///   - token: one that the command makes. It is the only text on standard output, or a fact of the document.
    ///   - body: does the work. It can print intermediate text through the closure that it receives.
    func conclude(
        _ name: String, isNow: Bool = false, skipsChecks: Bool = false, token: String? = nil,
        _ body: (OperationRunner, OperationRequest, _ show: (String) -> Void) throws -> CommandResult
    ) throws {
        let progress = ProgressLine()
        let invocation = Invocation.current
        var question: (@Sendable (String) -> String?)?
        if let ask {
            question = { text in
                progress.clear()
                let answer = ask(text)
                // At the prompt ^C kills the process. From here on, the command must first determine the outcome.
                invocation.stopsOnInterrupt()
                return answer
            }
        }
        let runner: OperationRunner = OperationRunner(
            try target.client(), progress: progress.show, ask: question, skipsChecks: skipsChecks)
        let metadata = RequestMetadata(
            operation: "\(name)-\(String(UInt64.random(in: 0 ... .max), radix: 36))", who: Self.whoami(), reason: reason
        )
        let request: OperationRequest = OperationRequest(region: region, metadata, isNow: isNow)
        if question == nil { invocation.stopsOnInterrupt() }
        let isPlain = target.output == .table || target.output == .tsv
        func show(_ text: String) {
            progress.clear()
            // A result in JSON or YAML is one document.
            if isPlain { try? invocation.sink.write(text) } else { target.note(text) }
        }
        var outcome: CommandResult = try runner.denial(of: request) ?? body(runner, request, show)
        progress.clear()
        // After an unknown outcome, the group may have it.
        if let token, outcome.kind == .done || outcome.kind == .unknown {
            if !invocation.ownsProcess {
                // The console's transcript leaves this kind of output out.
                invocation.sink.show(token + "\n")
            } else if isPlain {
                try target.print(token + "\n")
                target.note(outcome.message)
                throw ExitCode(outcome.kind.exitCode)
            } else {
                outcome.facts = outcome.facts.updated(with: ["token": token])
            }
        }
        let isError: Bool = invocation.isStopped || isPlain && !outcome.kind.isSuccess
        let line = (isError ? "prodha: " : "") + outcome.message
        let text = target.output.text(
            table: folded(line, width: (isError ? invocation.errorTerminal : invocation.terminal).width),
            document: outcome.document, tsv: [line].printedLines)
        if isError { invocation.sink.conclude(text) } else { try target.print(text) }
        throw ExitCode(outcome.kind.exitCode)
    }

    static func whoami() -> String {
        let environment = Invocation.current.environment
        let user = ["SUDO_USER", "LOGNAME", "USER"].lazy.compactMap { environment[$0] }.first { !$0.isEmpty }
        let account = getpwuid(getuid()).map { String(cString: $0.pointee.pw_name) }
        return "\(user ?? account ?? "uid \(getuid())")@\(Invocation.hostName)"
    }
}

struct PauseCommand: OperationCommand {
    static let configuration = CommandConfiguration(
        commandName: "pause",
        abstract: "Stop a region's production, until it is resumed.",
        discussion: """
            Signed blocks are committed first. The pause is in the replicated log: it outlives restarts and changes of \
            the leader, until `prodha resume`.

            Example:
              prodha pause --reason "chain upgrade"

            \(OperationOptions.exitCodes)
            """)

    @OptionGroup var options: OperationOptions

    func question(region: String) -> ConfirmationPrompt? { .pausing(region, true) }

    func execute() throws {
        try options.conclude("pause") { runner, request, _ in runner.setPaused(true, request) }
    }
}

struct ResumeCommand: OperationCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume", abstract: "Let a paused region produce again.",
        discussion: """
            The resumption is in the replicated log, as the pause is.

            Example:
              prodha resume

            \(OperationOptions.exitCodes)
            """)

    @OptionGroup var options: OperationOptions

    func question(region: String) -> ConfirmationPrompt? { .pausing(region, false) }

    func execute() throws {
        try options.conclude("resume") { runner, request, _ in
            runner.namingNextStep(after: runner.setPaused(false, request))
        }
    }
}

struct ConfirmCommand: OperationCommand {
    static let configuration = CommandConfiguration(
        commandName: "confirm",
        abstract: "Confirm that no other region is producing.",
        discussion: """
            After a time without a leader, an active region asks the others before it produces, and waits while one of them does \
            not answer (region_unconfirmed). This command replaces that answer. Use it with care: two regions that \
            produce fork the chain. Its options also end a wait for another signer or for an outside node. Refused while another region is known to be active, or while the producer's blocks arrive \
            from elsewhere.

            Example:
              prodha confirm --region east --reason "west has no power"

            \(OperationOptions.exitCodes)
            """)

    @OptionGroup var start: StartOptions
    @OptionGroup var options: OperationOptions

    func question(region: String) -> ConfirmationPrompt? { .confirming(region) }

    func execute() throws {
        try options.conclude("confirm") { runner, request, _ in
            runner.namingNextStep(after: runner.confirm(start.word, request))
        }
    }
}

struct TransferCommand: OperationCommand {
    static let configuration = CommandConfiguration(
        commandName: "transfer",
        abstract: "Move leadership to another peer of the region.",
        discussion: """
            Finds the leader, which commits what it has signed and hands over; waits until the other peer leads and \
            reports how many slots were missed. A lagging or unhealthy peer is refused. On a chain with several \
            producers it first waits until this producer's turn is over, and shows how long that takes.

            Example:
              prodha transfer 2 --reason "new kernel on bp1"
              prodha transfer --site west

            \(OperationOptions.exitCodes)
            """)

    @Argument(
        help: ArgumentHelp(
            "The new leader: 2, west/2, west-2 or an address. Default: the healthy peer with the least lag.",
            valueName: "peer"),
        completion: .peers)
    var peer: PeerName?

    @Option(help: ArgumentHelp("Another way to name the new leader.", valueName: "peer"), completion: .peers)
    var to: PeerName?

    @Option(help: ArgumentHelp("Choose the best peer of this site.", valueName: "site"), completion: .sites)
    var site: String?

    @Flag(help: "Do not wait for the end of the producer's turn.")
    var now = false

    @OptionGroup var options: OperationOptions

    func validate() throws {
        if peer != nil, to != nil { throw ValidationError("name the new leader once, with or without --to") }
        if to != nil, site != nil { throw ValidationError("--to and --site exclude each other") }
        if peer != nil, site != nil { throw ValidationError("a peer and --site exclude each other") }
    }

    var namedPeer: PeerName? { peer ?? to }
    func question(region: String) -> ConfirmationPrompt? { .transferring(region, to: namedPeer, site: site) }

    func execute() throws {
        try options.conclude("transfer", isNow: now) { runner, request, _ in
            runner.transfer(to: namedPeer, site: site, request)
        }
    }
}

struct MaintenanceCommand: OperationCommand {
    static let configuration = CommandConfiguration(
        commandName: "maintenance",
        abstract: "Keep a peer from leading, or let it lead again.",
        discussion: """
            A peer in maintenance keeps its vote and its log. It does not lead while another peer can; if it leads it \
            hands over first, after its producer's turn as with `transfer`. `maintenance on` is refused when no other \
            peer could lead.

            Examples:
              prodha maintenance on 1 --reason "new kernel"
              prodha maintenance off 1

            \(OperationOptions.exitCodes)
            """)

    enum Switch: String, ExpressibleByArgument, CaseIterable { case on, off }

    @Argument(help: "Turn maintenance on or off.")
    var state: Switch

    @Argument(help: ArgumentHelp("The peer: 2, west/2, west-2 or an address.", valueName: "peer"), completion: .peers)
    var peer: PeerName

    @Flag(help: "Do not wait for the end of the producer's turn.")
    var now = false

    @OptionGroup var options: OperationOptions

    var namedPeer: PeerName? { peer }
    func question(region: String) -> ConfirmationPrompt? { .maintenance(of: peer, in: region, isOn: state == .on) }

    func execute() throws {
        try options.conclude("maintenance", isNow: now) { runner, request, _ in
            runner.setMaintenance(of: peer, isOn: state == .on, request)
        }
    }
}

struct HistoryCommand: ClientCommand, SessionCommand {
    static let configuration = CommandConfiguration(
        commandName: "history",
        abstract: "Show who changed what and who led, from the replicated log.",
        discussion: """
            Shows the latest hundred actions and the latest hundred leaders of each region. Times are those of the \
            peers that wrote them. With --loss, after a forced switch: the blocks that only the old region has, and \
            what has become of their transactions. JSON and YAML also have the packed transactions. The region keeps \
            this record until `prodha discard-loss`.

            Examples:
              prodha history -n 20
              prodha history --since 2d
              prodha history --loss


            """
                + OutcomeKind.help(
                    [.usage, .denied, .badConfiguration],
                    own: [
                        .done: "shown", .failed: "the result could not be written",
                        .unreachable: "no peer of a region returned its history",
                    ]))

    @OptionGroup var target: TargetOptions

    @Option(help: ArgumentHelp("Show only this region.", valueName: "region"), completion: .regions)
    var region: String?

    @Flag(help: "Show the blocks that only the old region has after a forced switch.")
    var loss = false

    @Option(
        name: [.customShort("n"), .long],
        help: ArgumentHelp("Show only so many of the newest entries of each region.", valueName: "number"))
    var limit: Int?

    @Option(help: ArgumentHelp("The start: 10m, 03:10, \"2026-12-22 03:10\" or with a zone.", valueName: "time"))
    var since: Span?

    func validate() throws {
        if let limit, limit < 1 { throw ValidationError("--limit \(limit) shows nothing") }
        if loss, limit != nil || since != nil { throw ValidationError("--loss goes with neither --limit nor --since") }
    }

    func execute() throws {
        let client = try target.client()
        if loss {
            let losses = try client.losses(region: region, isPacked: [.json, .yaml].contains(target.output))
            try target.print(target.report(of: RegionLoss.self).text(losses))
            if losses.contains(where: \.isDenied) { throw ExitCode.denied }
            if losses.contains(where: { !$0.isComplete }) { throw ExitCode.unreachable }
            return
        }
        let histories = try client.histories(
            region: region, HistorySelection(lastSeconds: since?.seconds, limit: limit))
        try target.print(target.report(of: RegionHistory.self).text(histories))
        if histories.contains(where: \.isDenied) { throw ExitCode.denied }
        if histories.contains(where: { $0.peerID == nil }) { throw ExitCode.unreachable }
    }
}
