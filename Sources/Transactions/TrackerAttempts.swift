// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DequeModule
import Raft

/// Sends waiting transactions to the leader's nodeos, and decides from its responses whether to send them again.
extension TransactionTracker {
    /// The current leader, and the state of flow control towards it.
    struct Destination {
        let leader: Leader
        var backoff: Duration
        var inFlight: Set<Attempt> = []
        /// The leader did not accept a transaction, so nothing is sent until this time.
        var pausedUntil: Instant?
        /// After a pause, transactions are sent one at a time until the leader accepts one.
        var isProbing = false
    }

    mutating func leaderChanged(to new: Leader?) {
        guard new != destination?.leader else { return }
        destination = new.map { Destination(leader: $0, backoff: bounds.firstBackoff) }
        guard let new else { return }
        // Keys are in the order of arrival.
        queue = Deque(entries.keys.sorted())
        for key in queue {
            if case .sending = entries[key]?.phase { entries[key]?.mayBeHandedIn = true }
            entries[key]?.phase = .queued
            entries[key]?.resendDelay = bounds.resendDelay
            // A refusal by an earlier leader's nodeos says nothing about the new one.
            entries[key]?.refusal = nil
        }
        let resent = entries.values.count(where: \.mayBeHandedIn)
        if resent > 0 { actions.append(.resent(resent, new)) }
    }

    mutating func sendQueued(_ now: Instant) {
        guard var destination else { return }
        if let pausedUntil = destination.pausedUntil {
            guard now >= pausedUntil else { return }
            destination.pausedUntil = nil
            destination.isProbing = true
        }
        while destination.inFlight.count < (destination.isProbing ? 1 : bounds.attempts), let key = queue.popFirst() {
            guard let entry = entries[key], entry.phase == .queued else { continue }
            let attempt = nextAttempt
            nextAttempt += 1
            entries[key]?.phase = .sending(attempt)
            attempts[attempt] = key
            destination.inFlight.insert(attempt)
            if entry.mayBeHandedIn { counters.repeated += 1 }
            actions.append(.send(attempt, to: destination.leader.peer, entry.call, body: entry.body))
        }
        self.destination = destination
    }

    mutating func attemptEnded(_ attempt: Attempt, _ outcome: Outcome, _ now: Instant) {
        let key = attempts.removeValue(forKey: attempt)
        guard destination?.inFlight.remove(attempt) != nil else { return staleAttemptEnded(key, outcome) }
        switch outcome {
        case .answered, .unknown:
            destination?.isProbing = false
            destination?.backoff = bounds.firstBackoff
        case .notTaken:
            // If several attempts are in progress, only the first refusal counts.
            if let backoff = destination?.backoff, destination?.pausedUntil == nil {
                destination?.pausedUntil = now + backoff
                destination?.backoff = min(backoff * 2, bounds.maxBackoff)
            }
        }
        // The transaction may have been committed before the response arrived.
        guard let key, entries[key] != nil else { return }
        switch outcome {
        case .answered(let reply):
            entries[key]?.trouble = nil
            answered(key, reply, now)
        case .notTaken(let why):
            entries[key]?.trouble = why
            entries[key]?.phase = .queued
            queue.prepend(key)
        case .unknown(let why):
            entries[key]?.trouble = why
            entries[key]?.mayBeHandedIn = true
            scheduleResend(key, for: bounds.resendDelayIfUnknown, now)
        }
    }

    /// The result of an attempt with an earlier leader. Only its trace is still of use, because the new leader may not
    /// report it again.
    private mutating func staleAttemptEnded(_ key: Key?, _ outcome: Outcome) {
        guard let key, let entry = entries[key], entry.reply == nil, case .answered(let reply) = outcome,
            case .executed(let id) = NodeosVerdict(reply), id == entry.id
        else { return }
        keep(reply, for: key)
    }

    private mutating func keep(_ reply: NodeosReply, for key: Key) {
        let old = entries[key]?.reply?.body.count ?? 0
        guard replyBytes - old + reply.body.count <= bounds.replyBytes else { return }
        replyBytes += reply.body.count - old
        entries[key]?.reply = reply
    }

    private mutating func answered(_ key: Key, _ reply: NodeosReply, _ now: Instant) {
        guard let entry = entries[key] else { return }
        switch NodeosVerdict(reply) {
        case .executed(let id):
            // The body may be unreadable here, or nodeos may read it differently. nodeos's id counts, because nodeos
            // makes the block.
            if entry.id != id { setID(id, of: key) }
            keep(reply, for: key)
            entries[key]?.mayBeHandedIn = true
            entries[key]?.wasNew = true
            entries[key]?.refusal = nil
            answerClients(of: key, .nodeos(reply), waitingFor: .executed)
            if let place = index[id] {
                return finish(key, .committed, .committed(place, reply: entries[key]?.reply), now)
            }
            dropIfAbandoned(key)
            scheduleResend(key, now)
        case .duplicate:
            // Without an id there is nothing to wait for.
            guard entry.id != nil else { return finish(key, .rejected, .nodeos(reply), now) }
            entries[key]?.mayBeHandedIn = true
            scheduleResend(key, now)
        case .expired where entry.mayBeHandedIn && entry.id != nil: scheduleResend(key, now)
        case .refused where entry.mayBeHandedIn:
            // An earlier attempt may still bring it into the next block.
            entries[key]?.refusal = (reply, bounds.blocksAfterRefusal)
            scheduleResend(key, now)
        case .expired, .refused: finish(key, .rejected, .nodeos(reply), now)
        }
    }

    private mutating func scheduleResend(_ key: Key, for time: Duration? = nil, _ now: Instant) {
        guard let entry = entries[key] else { return }
        let until = now + (time ?? entry.resendDelay)
        if time == nil { entries[key]?.resendDelay = min(entry.resendDelay * 2, bounds.maxResendDelay) }
        entries[key]?.phase = .awaitingCommit(until: until)
        setAlarm(Alarm(at: until, target: .entry(key)))
    }
}
