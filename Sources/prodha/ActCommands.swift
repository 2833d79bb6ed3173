// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import ArgumentParser
import Console
import Glibc
import Operations

/// A subcommand that changes something in one region.
protocol ActCommand: ClientCommand, SessionCommand {
    var act: Act { get throws }
    var options: ActOptions { get }
    /// `--now`
    var now: Bool { get }
}

extension ActCommand {
    var target: TargetOptions { options.target }
    var now: Bool { false }

    func confirmation(region: String) -> Confirmation {
        // An act that cannot be built also makes `execute` fail.
        guard let question = try? act.question(region: region) else { return .none }
        guard let expected = question.expected else { return .yes(question: question.text) }
        return .typed([FailoverPrompt(question: question.text, expected: expected)])
    }

    func execute() throws { try options.carryOut(act, isNow: now) }
}

/// What every command takes that changes something.
struct ActOptions: ParsableArguments {
    static let exitCodes = """
        Exit codes: 0 done, or it was so already; 1 tried, and things are as before; 3 refused, nothing was done; \
        5 unknown, `prodha history` shows whether it was done; 64 usage; 69 no peer could be asked, nothing was done; \
        77 the peers refuse the token; 78 the configuration file cannot be used; 130 after ^C, if nothing was done.
        """

    @OptionGroup var target: TargetOptions

    @Option(
        name: .long,
        help: ArgumentHelp("The region; else that of the configuration file or the peer.", valueName: "region"),
        completion: .regions)
    var region: String?

    @Option(name: .long, help: ArgumentHelp("Why; kept in the history for others, up to 512 bytes.", valueName: "text"))
    var reason: String?

    @Flag(name: .shortAndLong, help: "Do not ask, at a terminal either.")
    var yes = false

    /// Whoever types the command at a terminal is asked first. A shell script that runs there is not: its commands are in
    /// the script's process group, those of an interactive shell lead their own.
    private var ask: (@Sendable (String) -> String?)? { yes || getpgrp() != getpid() ? nil : Invocation.current.ask }

    /// Whether nobody is there to be asked, and `--yes` does not speak for them.
    var isMute: Bool { !yes && ask == nil && Invocation.current.ownsProcess }

    /// Carries it out, prints what became of it, and ends the command.
    func carryOut(_ act: Act, isNow: Bool) throws {
        try conclude(act.name) { runner, metadata, _ in
            runner.carryOut(act, region: region, metadata, isNow: isNow)
        }
    }

    /// - Parameters:
    ///   - name: begins the names of the requests.
    ///   - body: does the work. What is to be read before its end goes to the closure.
    func conclude(
        _ name: String, _ body: (ActRunner, RequestMetadata, _ tell: (String) -> Void) throws -> ActOutcome
    ) throws {
        let progress = ProgressLine()
        let invocation = Invocation.current
        var question: (@Sendable (String) -> String?)?
        if let ask {
            question = { text in
                progress.clear()
                let answer = ask(text)
                // At the question ^C ends the command; from here on it may have to find out what was done.
                invocation.stopsOnInterrupt()
                return answer
            }
        }
        let inspector = try target.inspector()
        let actor = ActRunner(inspector, progress: progress.show, ask: question)
        let metadata = RequestMetadata(
            operation: "\(name)-\(String(UInt64.random(in: 0 ... .max), radix: 36))", who: Self.whoami(), reason: reason
        )
        if question == nil { invocation.stopsOnInterrupt() }
        let isPlain = target.output == .table || target.output == .tsv
        let outcome = try body(actor, metadata) { text in
            progress.clear()
            // A result in JSON or YAML is one document.
            if isPlain { try? invocation.outlet.write(text) } else { target.note(text) }
        }
        progress.clear()
        let line = outcome.message + "\n"
        let text = target.output.text(table: line, document: outcome.document, tsv: line)
        if Invocation.current.isStopped || isPlain && outcome.kind.exitCode != 0 {
            Invocation.current.outlet.conclude((isPlain ? "prodha: " : "") + text)
        } else {
            try target.print(text)
        }
        throw ExitCode(outcome.kind.exitCode)
    }

    static func whoami() -> String {
        let environment = Invocation.current.environment
        let user = ["SUDO_USER", "LOGNAME", "USER"].lazy.compactMap { environment[$0] }.first { !$0.isEmpty }
        var name = [CChar](repeating: 0, count: 256)
        let host =
            gethostname(&name, name.count - 1) == 0
            ? String(decoding: name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self) : ""
        let account = getpwuid(getuid()).map { String(cString: $0.pointee.pw_name) }
        return "\(user ?? account ?? "uid \(getuid())")@\(host)"
    }
}

struct PauseCommand: ActCommand {
    static let configuration = CommandConfiguration(
        commandName: "pause",
        abstract: "Stop a region's production, until it is resumed.",
        discussion: """
            What was signed is committed first. The pause is in the replicated log: it outlives restarts and changes of the \
            leader, until `prodha resume`.

            Example:
              prodha pause --reason "chain upgrade"

            \(ActOptions.exitCodes)
            """)

    @OptionGroup var options: ActOptions

    var act: Act { .pause }
}

struct ResumeCommand: ActCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume", abstract: "Let a paused region produce again.",
        discussion: """
            The resumption is in the replicated log, as the pause is.

            Example:
              prodha resume

            \(ActOptions.exitCodes)
            """)

    @OptionGroup var options: ActOptions

    var act: Act { .resume }
}

struct ConfirmCommand: ActCommand {
    static let configuration = CommandConfiguration(
        commandName: "confirm",
        abstract: "Confirm that no other region is producing.",
        discussion: """
            After a long silence an active region asks the others before it produces, and waits while one of them does not \
            answer (region_unconfirmed). This takes the place of that answer, so be sure: two regions that produce fork the \
            chain. Refused while another region says that it is active.

            Example:
              prodha confirm --region east --reason "west has no power"

            \(ActOptions.exitCodes)
            """)

    @OptionGroup var options: ActOptions

    var act: Act { .confirm }
}

struct TransferCommand: ActCommand {
    static let configuration = CommandConfiguration(
        commandName: "transfer",
        abstract: "Move leadership to another peer of the region.",
        discussion: """
            Finds the leader, which commits what it has signed and hands over; waits until the other peer leads and \
            says how many time slots went without a block. A peer that is behind or not well is refused. On a chain with \
            several producers it first waits until the turn of this one is over, and says for how long.

            Example:
              prodha transfer --to 2 --reason "new kernel on bp1"
              prodha transfer --site west

            \(ActOptions.exitCodes)
            """)

    @Option(
        name: .long,
        help: ArgumentHelp(
            "The new leader's id or API; else the peer that is closest behind and well.", valueName: "peer"),
        completion: .peers)
    var to: String?

    @Option(name: .long, help: ArgumentHelp("To the best peer of that site.", valueName: "site"), completion: .sites)
    var site: String?

    @Flag(name: .long, help: "Do not wait for the end of the producer's turn.")
    var now = false

    @OptionGroup var options: ActOptions

    func validate() throws {
        if to != nil, site != nil { throw ValidationError("--to and --site exclude each other") }
    }

    var act: Act { .transfer(to: to.map { PeerName($0) }, site: site) }
}

struct MaintenanceCommand: ActCommand {
    static let configuration = CommandConfiguration(
        commandName: "maintenance",
        abstract: "Keep a peer from leading, or let it lead again.",
        discussion: """
            A peer in maintenance keeps its vote and its log. It takes no leadership while another peer can have it; if it \
            leads it hands over first, after its producer's turn as with `transfer`. Beginning it is refused when no other peer \
            could lead.

            Examples:
              prodha maintenance on 1 --reason "new kernel"
              prodha maintenance off 1

            \(ActOptions.exitCodes)
            """)

    enum Switch: String, ExpressibleByArgument, CaseIterable { case on, off }

    @Argument(help: "Begin it or end it.")
    var state: Switch

    @Argument(help: ArgumentHelp("The peer's id or API.", valueName: "peer"), completion: .peers)
    var peer: String

    @Flag(name: .long, help: "Do not wait for the end of the producer's turn.")
    var now = false

    @OptionGroup var options: ActOptions

    var act: Act { .maintenance(PeerName(peer), isOn: state == .on) }
}

struct HistoryCommand: ClientCommand, SessionCommand {
    static let configuration = CommandConfiguration(
        commandName: "history",
        abstract: "Show who changed what and who led, as the replicated log has it.",
        discussion: """
            The latest hundred actions and the latest hundred leaders of each region. Times are those of the peers that \
            wrote them. With --loss, after a forced switch: the blocks that only the old region has, with the ids of their \
            transactions.

            Examples:
              prodha history
              prodha history --loss

            Exit codes: 0 shown; 1 the result could not be written; 64 usage; 69 no peer of a region tells its history; \
            77 the peers refuse the token; 78 the configuration file cannot be used.
            """)

    @OptionGroup var target: TargetOptions

    @Option(name: .long, help: ArgumentHelp("This region alone.", valueName: "region"), completion: .regions)
    var region: String?

    @Flag(name: .long, help: "The blocks that are in a region alone, because another one went on without it.")
    var loss = false

    func execute() throws {
        let runner = ActRunner(try target.inspector())
        if loss {
            let losses = try runner.losses(region: region)
            try target.print(target.report(of: RegionLoss.self).text(losses))
            if losses.contains(where: \.isDenied) { throw ExitCode.denied }
            if losses.contains(where: { $0.document == nil }) { throw ExitCode.unreachable }
            return
        }
        let histories = try runner.histories(region: region)
        try target.print(target.report(of: RegionHistory.self).text(histories))
        if histories.contains(where: \.isDenied) { throw ExitCode.denied }
        if histories.contains(where: { $0.teller == nil }) { throw ExitCode.unreachable }
    }
}
