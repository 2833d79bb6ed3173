// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import Operations

/// A subcommand of `prodha` that is also available in the console.
public protocol SessionCommand: ParsableCommand {
    /// How the operator must confirm the command before it acts on `region`. Nil if it changes nothing.
    func confirmation(region: String) -> Confirmation?
    /// Whether `watch` may repeat the command: it shows something, ends, and writes no files.
    var canBeWatched: Bool { get }
    /// Whether it runs until it is stopped, so that its output cannot wait for a pager.
    var printsAsItGoes: Bool { get }
    /// The peer that it acts on. Its name can select the region.
    var namedPeer: PeerName? { get }
    /// It names no peer, and so would work on this machine's files, which a session does not do.
    var needsShell: Bool { get }
}

extension SessionCommand {
    public func confirmation(region _: String) -> Confirmation? { nil }
    public var canBeWatched: Bool { true }
    public var printsAsItGoes: Bool { false }
    public var namedPeer: PeerName? { nil }
    public var needsShell: Bool { false }

    /// Runs the command in `Invocation.current`, and returns its exit code.
    func runInSession() -> Int32 {
        do {
            var command = self
            try command.run()
            return 0
        } catch let code as ExitCode {
            return code.rawValue
        } catch {
            return CommandError(
                Self.message(for: error), cause: .reported("failed"), exitCode: Self.exitCode(for: error).rawValue
            )
            .report(isJSON: Invocation.current.defaultFormat == .json)
        }
    }
}

extension ParsableCommand {
    /// The error for words that begin with no subcommand of this command, or with none of that subcommand.
    /// - Parameter path: the words that name this command.
    public static func unknownCommand(in words: [String], path: String = "prodha") -> CommandError? {
        let known = configuration.subcommands
        guard let word = words.first, !known.isEmpty, !word.hasPrefix("-") else { return nil }
        if word == "help" { return unknownCommand(in: Array(words.dropFirst()), path: path) }
        let inner = known.first { $0.configuration.commandName == word || $0.configuration.aliases.contains(word) }
        if let inner { return inner.unknownCommand(in: Array(words.dropFirst()), path: "\(path) \(word)") }
        return .unknownCommand(
            word, among: known.compactMap { $0.configuration.commandName }, otherwise: "see \(path) --help")
    }
}

/// How an operator must confirm a command.
public enum Confirmation: Hashable, Sendable {
    case question(ConfirmationPrompt)
    /// A change that concerns no region, but the machine on which the session runs.
    case ofThisMachine(ConfirmationPrompt)
    /// A change whose command asks by itself, after it has shown what would change.
    case byCommand
    /// A switch between regions. It continues after ^C, and the peers finish it if the session ends.
    case `switch`(FailoverRequest)
}
