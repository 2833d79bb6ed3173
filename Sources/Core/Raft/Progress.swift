// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DequeModule

/// What a leader knows about one follower.
public struct Progress: Sendable {
    public enum State: Hashable, Sendable {
        /// Looks for the point where the logs agree, with one message at a time.
        case probing
        /// Sends without waiting for answers.
        case replicating
        /// Waits until the follower has a snapshot that ends at this index.
        case snapshot(LogIndex)
    }

    public internal(set) var state = State.probing
    /// Up to here the follower's log equals the leader's and is durable.
    public internal(set) var match: LogIndex = 0
    public internal(set) var next: LogIndex
    public internal(set) var isLinked: Bool
    /// It has a vote in this term.
    public internal(set) var isVoter = false
    /// The first term in which it has a vote, as far as is known on this link.
    public internal(set) var voterSince: Term?
    /// When the latest message was sent that it acknowledged as a voter.
    public internal(set) var acknowledgedRound: Instant?
    public internal(set) var lastContact: Instant?
    public internal(set) var roundTrip: Duration?

    /// The leader's last entry when the link came up, or when the term began.
    var linkedAt: LogIndex
    var awaitsProbe = false
    var isLoading = false
    var commitSent: LogIndex = 0
    var snapshotSentAt: Instant?
    private var inFlight: Deque<(last: LogIndex, bytes: Int)> = []
    private var bytesInFlight = 0

    init(next: LogIndex, isLinked: Bool) {
        self.next = next
        linkedAt = next - 1
        self.isLinked = isLinked
    }

    public func hasAnswered(within longest: Duration, at now: Instant) -> Bool {
        lastContact.map { now - $0 <= longest } ?? false
    }

    func hasRoom(_ limits: Limits) -> Bool {
        inFlight.count < limits.appendsInFlight && bytesInFlight < limits.bytesInFlight
    }

    func lacksCommit(_ index: LogIndex) -> Bool { state == .replicating && commitSent < index }

    mutating func sent(through last: LogIndex, bytes: Int) {
        inFlight.append((last, bytes))
        bytesInFlight += bytes
        next = last + 1
    }

    mutating func acknowledged(through index: LogIndex) {
        match = max(match, index)
        next = max(next, match + 1)
        while let first = inFlight.first, first.last <= index {
            bytesInFlight -= first.bytes
            inFlight.removeFirst()
        }
    }

    mutating func probe(from next: LogIndex) {
        state = .probing
        self.next = next
        clearFlight()
    }

    mutating func replicate() {
        state = .replicating
        next = match + 1
        clearFlight()
    }

    mutating func snapshotSent(index: LogIndex, at now: Instant) {
        state = .snapshot(index)
        snapshotSentAt = now
        clearFlight()
    }

    /// Messages on the old link are lost, and the follower may have lost its data.
    mutating func relinked(next: LogIndex) {
        isLinked = true
        linkedAt = next - 1
        match = 0
        isVoter = false
        voterSince = nil
        isLoading = false
        probe(from: next)
    }

    private mutating func clearFlight() {
        awaitsProbe = false
        inFlight.removeAll()
        bytesInFlight = 0
    }
}
