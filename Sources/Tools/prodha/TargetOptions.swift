// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import Checks
import CommandKit
import Configuration
import Glibc
import Operations
import POSIX
import Setup

/// The options of every command that calls peers.
struct TargetOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The group's file; see prodha --help.",
            valueName: "file"), completion: .configurationFile)
    var config: String?

    @Option(
        name: .customLong("peer"),
        help: ArgumentHelp(
            "The peers to ask, by address or like west/2.",
            valueName: "host:port"), completion: .apis)
    var peers: [String] = []

    @OptionGroup var credentials: CredentialOptions

    @Option(help: ArgumentHelp("The timeout for each peer.", valueName: "time"))
    var timeout = Timeout(Invocation.current.defaultTimeout)

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp("How to print the result; with json, errors are JSON too.", valueName: "format"))
    var output = Invocation.current.defaultFormat

    @Flag(help: "No colours. (environment: NO_COLOR)")
    var noColor = false

    var choice: TargetChoice {
        TargetChoice(config: config, peer: peers.isEmpty ? nil : PeerName(peers.joined(separator: ",")))
    }

    /// All peers of the group, whichever `--peer` names.
    private func group() throws(CommandError) -> PeerSource {
        if config == nil, choice.peer?.isAddress != true, let known = Invocation.current.peers.defaultSource {
            return known
        }
        return try choice.source(environment: Invocation.current.environment)
    }

    var denial: DeniedRead? {
        try? credentials.choice.credentials(for: group(), environment: Invocation.current.environment).denial
    }

    /// For a command that changes the files of this machine.
    /// - Parameter selfID: if the command line names this machine's peer.
    func ownMachine(selfID: Int?) throws -> (file: String, client: ClusterClient) {
        let source = try source()
        let client = try client(for: source)
        if let denial = source.deniedFile ?? denial { throw CommandError.cannotWrite("\(denial)") }
        guard let file = source.file else {
            throw ValidationError(
                "this changes the files of this machine, so run it as root there, or give --config. For another machine, "
                    + "restart, reinit and snapshot take its peer as an argument, such as east/2")
        }
        if let name = choice.peerName {
            let (own, _): (Configuration, String) = try PeerFiles.load(file, selfID: selfID)
            let named: PeerTarget = try self.client(for: group()).locate(name).peer
            guard named.region == own.regionName, named.id == own.selfID else {
                throw CommandError.usage(
                    "--peer names \(named.label), and only chooses whom to ask; this command would act on the machine of "
                        + "\(own.regionName)/\(own.selfID). restart, reinit and snapshot take \(named.label) as an "
                        + "argument; run any other command on that machine")
            }
        }
        return (file, client)
    }

    /// The peers to call.
    func source() throws(CommandError) -> PeerSource {
        let (source, invocation) = (try group(), Invocation.current)
        if let error = source.errorOfFile, source != invocation.peers.defaultSource {
            note("a peer would not start with this file, so its last good copy is used: \(error)")
        }
        guard let name = choice.peerName else { return source }
        return try invocation.client(source, timeout: timeout.duration, credentials.choice).locate(name).source
    }

    func client(for peers: PeerSource? = nil) throws -> ClusterClient {
        try Invocation.current.client(peers ?? source(), timeout: timeout.duration, credentials.choice)
    }

    /// A formatter for the chosen output format and the terminal's present width.
    func report<Subject>(of _: Subject.Type = Subject.self) -> Report<Subject> {
        let terminal = Invocation.current.terminal
        let style = terminal.style(noColor: noColor, environment: Invocation.current.environment)
        return Report(format: output, style: style, width: terminal.width)
    }

    /// Prints a remark to standard error, in JSON if that is the output format.
    func note(_ text: String) {
        Invocation.current.note(output == .json ? text : "prodha: \(text)", isJSON: output == .json)
    }

    func print(_ text: String) throws { try Invocation.current.print(text, isJSON: output == .json) }
}

extension Invocation {
    /// Prints a result. A write error fails the command, silently in the case of a broken pipe.
    func print(_ text: String, isJSON: Bool) throws {
        do throws(SystemError) {
            try sink.write(text)
        } catch {
            if error.number == EPIPE { throw ExitCode.failure }
            throw ExitCode(CommandError.outputFailed(error).report(isJSON: isJSON))
        }
    }
}

/// The default configuration file: that of the console's session, or else this machine's.
/// - Parameter remedy: how the command takes another file.
func usualFile(remedy: String = "give --config FILE") throws -> String {
    if let file = Invocation.current.peers.defaultSource?.file { return file }
    do throws(UsualFile.Ambiguous) {
        if let file = try UsualFile.find() { return file }
    } catch {
        throw ValidationError("\(error)")
    }
    if let denial = UsualFile.denial() { throw ValidationError("\(denial)") }
    throw ValidationError("no configuration file is named, and there is no \(UsualFile.places); \(remedy)")
}

/// A time on the command line: seconds, or with `s` or `ms`.
struct Timeout: ExpressibleByArgument {
    static let range = 10...300_000

    let milliseconds: Int

    init(_ duration: Duration) { milliseconds = Int((duration / .milliseconds(1)).rounded()) }

    init?(argument: String) {
        let isMilliseconds = argument.hasSuffix("ms")
        let number =
            isMilliseconds ? argument.dropLast(2) : argument.hasSuffix("s") ? argument.dropLast() : argument[...]
        guard let value = Double(number),
            let milliseconds = Int(exactly: (isMilliseconds ? value : value * 1000).rounded()),
            Self.range.contains(milliseconds)
        else { return nil }
        self.milliseconds = milliseconds
    }

    var duration: Duration { .milliseconds(milliseconds) }
    var defaultValueDescription: String { milliseconds % 1000 == 0 ? "\(milliseconds / 1000)s" : "\(milliseconds)ms" }
}

/// A time on the command line that may be long: like `Timeout`, or as 5m or 1h.
struct WaitingTime: ExpressibleByArgument {
    let duration: Duration

    init(_ duration: Duration) { self.duration = duration }

    init?(argument: String) {
        let seconds = UInt32(argument).map(Int64.init) ?? PastTime.duration(argument[...])
        guard let duration = Timeout(argument: argument)?.duration ?? seconds.map(Duration.seconds) else { return nil }
        self.duration = duration
    }

    var defaultValueDescription: String { Timeout(duration).defaultValueDescription }
}

extension OutputFormat: ExpressibleByArgument {}

extension PeerName: ExpressibleByArgument {
    public init?(argument: String) { self.init(argument) }
}

/// The TLS options: the trusted authority and the client certificate.
struct CredentialOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The CA for https.",
            valueName: "file"), completion: .file(extensions: ["pem", "crt"]))
    var cacert: String?

    @Option(
        help: ArgumentHelp("Your certificate, for https.", valueName: "file"),
        completion: .file(extensions: ["pem", "crt"]))
    var cert: String?

    @Option(
        help: ArgumentHelp("The private key for --cert.", valueName: "file"),
        completion: .file(extensions: ["pem", "key"]))
    var key: String?

    var choice: CredentialChoice { CredentialChoice(authorityFile: cacert, certificateFile: cert, keyFile: key) }
}
