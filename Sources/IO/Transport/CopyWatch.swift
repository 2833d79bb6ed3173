// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore

/// Finds out that two processes run as one peer, as after a running machine was cloned.
///
/// A new session alone proves nothing, because a restart brings one, too. The proof is that the earlier process is heard
/// again afterwards.
struct CopyWatch {
    struct Process: Equatable {
        var session: UInt64
        var address: String
    }

    /// Two processes that take the link from each other do so several times within this time.
    static let rivalMemory = TimeAmount.seconds(5)
    /// A process that nobody dials asks the others once a minute.
    static let visitorMemory = TimeAmount.seconds(70)
    /// What a process has sent before its end has arrived after this time.
    static let transit = TimeAmount.seconds(2)

    /// The processes of the last links, oldest first.
    private var linked: [Process] = []
    private var linkedAt = NIODeadline.distantPast
    private var visitor: (process: Process, first: NIODeadline, last: NIODeadline)?

    mutating func linked(with process: Process, at now: NIODeadline) {
        guard linked.last?.session != process.session else { return }
        (linked, linkedAt, visitor) = (linked.suffix(3) + [process], now, nil)
    }

    /// A process has greeted in the peer's name, and got no link.
    mutating func visited(by process: Process, at now: NIODeadline) {
        guard linked.last?.session != process.session else { return }
        let first = visitor.flatMap { $0.process.session == process.session ? $0.first : nil }
        visitor = (process, first ?? now, now)
    }

    /// The addresses of both processes; empty without a proof.
    /// - Parameter lastHeard: on the link, if there is one.
    func copies(lastHeard: NIODeadline?, at now: NIODeadline) -> [String] {
        // One return could be a connection that the earlier process opened just before its end.
        let returns = linked.count - Set(linked.map(\.session)).count
        if returns >= 2, now < linkedAt + Self.rivalMemory { return linked.suffix(2).map(\.address).sorted() }
        guard let visitor, let holder = linked.last, let lastHeard, lastHeard > visitor.first + Self.transit,
            now < visitor.last + Self.visitorMemory
        else { return [] }
        return [holder.address, visitor.process.address].sorted()
    }
}
