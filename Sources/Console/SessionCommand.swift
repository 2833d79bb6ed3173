// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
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
}

extension SessionCommand {
    public func confirmation(region _: String) -> Confirmation? { nil }
    public var canBeWatched: Bool { true }
    public var printsAsItGoes: Bool { false }
    public var namedPeer: PeerName? { nil }

    /// Runs the command in `Invocation.current`, and returns its exit code.
    func runInSession() -> Int32 {
        do {
            var command = self
            try command.run()
            return 0
        } catch let code as ExitCode {
            return code.rawValue
        } catch {
            return CommandError(Self.message(for: error), name: "failed", exitCode: Self.exitCode(for: error).rawValue)
                .report(isJSON: Invocation.current.defaultFormat == .json)
        }
    }
}

/// How an operator must confirm a command.
public enum Confirmation: Hashable, Sendable {
    case question(ActQuestion)
    /// A change that concerns no region, but the machine on which the session runs.
    case ofThisMachine(ActQuestion)
    /// A switch between regions. It continues when the session ends.
    case `switch`(FailoverRequest)
}
