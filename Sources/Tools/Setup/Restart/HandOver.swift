// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Operations

/// Lets the group do without this machine while `key add` or `restart` works on it, and waits for its peer.
struct HandOver {
    /// For a reload, a hand-over, and for the machine before this one to be ready again.
    static let shortWait = Duration.seconds(20)
    private static let interval = Duration.milliseconds(250)

    let peer: any OwnPeer
    /// Bounds each wait.
    let patience: Duration
    /// Blocks or votes may be lost.
    let isForced: Bool
    let progress: (String) -> Void
    /// Why the group cannot do without this machine.
    var risk: (OwnPeerFacts) -> String? = \.indispensability

    /// Changes nothing.
    func requireSpare() throws(CommandError) {
        guard !isForced else { return }
        // The machine before this one is tested in a later turn, which can be minutes away.
        do { try wait(Self.shortWait, after: \.expectsTest, for: risk) } catch { throw Self.refusal(error) }
    }

    /// Returns when the peer is in maintenance, and the group produces without it.
    /// - Parameter undo: called before a refusal, also after ^C.
    func begin(undo: () throws(CommandError) -> Void) throws(CommandError) {
        do throws(CommandError) {
            try peer.setMaintenance(true)
            // The transfer can take a whole turn, so recheck that another peer can produce.
            try wait(Self.shortWait) { !$0.isRelieved ? "no other peer has taken over" : isForced ? nil : risk($0) }
        } catch {
            if isForced, !Invocation.current.isStopped { return }
            var invocation = Invocation.current
            invocation.shouldStop = { false }
            try Invocation.$current.withValue(invocation) { Result(catching: undo) }.get()
            throw Self.refusal(error)
        }
    }

    static func refusal(_ error: CommandError) -> CommandError {
        if Invocation.current.isStopped { return interruption }
        if [OutcomeKind.denied, .unreachable].map(\.exitCode).contains(error.exitCode) { return error }
        return .refused("a restart could cost blocks or votes: \(error). To continue all the same, give --force")
    }

    private static let interruption = CommandError(
        "stopped waiting", name: "interrupted", exitCode: OutcomeKind.interrupted.exitCode)

    /// Throws the last obstacle when the time is over.
    /// - Parameter isPending: the limit begins when this no longer holds. `patience` bounds the whole.
    func wait(
        _ limit: Duration, after isPending: (OwnPeerFacts) -> Bool = { _ in false },
        for obstacle: (OwnPeerFacts) -> String?
    ) throws(CommandError) {
        let latest = ContinuousClock.now + patience
        var deadline = min(.now + limit, latest)
        while true {
            do throws(CommandError) {
                let facts = try peer.facts()
                guard let text = obstacle(facts) else { return }
                if isPending(facts) { deadline = min(.now + limit, latest) }
                throw .halfway(text)
            } catch {
                if Invocation.current.isStopped { throw Self.interruption }
                guard ContinuousClock.now < deadline else { throw error }
                progress("waiting: \(error)")
            }
            Pause.until(.now + Self.interval)
        }
    }

    /// Waits without a limit while nodeos catches up: `patience` begins again whenever it has come further.
    func waitForNodeos(_ obstacle: (OwnPeerFacts) -> String?) throws(CommandError) {
        var (highest, isDone) = (UInt32(0), false)
        while !isDone {
            try wait(patience) { facts in
                let text = obstacle(facts)
                isDone = text == nil
                guard let text, let head = facts.headWhileBehind, head > highest else { return text }
                highest = head
                progress("catching up, at block \(head): \(text)")
                return nil
            }
            if !isDone { Pause.until(.now + Self.interval) }
            if Invocation.current.isStopped { throw Self.interruption }
        }
    }
}
