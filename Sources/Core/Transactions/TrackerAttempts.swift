// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Raft
import Vocabulary

/// Sends waiting transactions to the leader's nodeos, and decides from its responses whether to send them again.
extension TransactionTracker {
    /// Limit for nodeos's response. A paused nodeos does not respond at all.
    public static let nodeosTime = Duration.seconds(5)
    /// Limit for the response if the transaction goes through the leader.
    public static let peerTime = Duration.milliseconds(5500)
    /// An attempt that lasts longer may have made a block overdue, and so may be the cause of the next change of leader.
    public static let slowAttempt = Duration.milliseconds(300)

    /// The current leader, and the state of flow control towards it.
    struct Destination {
        let leader: Leader
        var backoff: RetryPause
        var inFlight: Set<Attempt> = []
        /// The leader did not accept a transaction, so nothing is sent until this time.
        var pausedUntil: Instant?
        /// After a pause, transactions are sent one at a time until the leader accepts one.
        var isProbing = false

        func hasRoom(_ bounds: Bounds) -> Bool { inFlight.count < (isProbing ? 1 : bounds.attempts) }
    }

    mutating func leaderChanged(to new: Leader?, _ now: Instant) {
        guard new != destination?.leader else { return }
        destination = new.map {
            Destination(leader: $0, backoff: RetryPause(first: bounds.firstBackoff, longest: bounds.maxBackoff))
        }
        guard let new else { return }
        queue.emptyForNewLeader()
        // Keys are in the order of arrival. What has only had errors goes last.
        for (_, key) in entries.map({ ($1.hasOnlyErrors ? 1 : 0, $0) }).sorted(by: <) {
            if case .sending = entries[key]?.phase {
                entries[key]?.mayBeHandedIn = true
                countIfSlow(key, isAnswered: false, now)
            }
            entries[key]?.resendDelay.reset()
            queueAgain(key)
        }
        let resent = entries.values.count { $0.mayBeHandedIn && $0.phase == .queued }
        if resent > 0 { actions.append(.resent(resent, new)) }
    }

    /// Counts the latest attempt once, when it has ended or is given up.
    private mutating func countIfSlow(_ key: Key, isAnswered: Bool, _ now: Instant) {
        guard let sentAt = entries[key]?.sentAt.take(), now - sentAt > Self.slowAttempt else { return }
        entries[key]?.slowAttempts += isAnswered ? 1 : 2
    }

    mutating func queueAgain(_ key: Key) {
        guard let entry = entries[key] else { return }
        guard entry.slowAttempts < bounds.slowAttempts else {
            entries[key]?.phase = .held
            entries[key]?.trouble = "several attempts were slow, so only a new request sends it again"
            return
        }
        let isPaced = entry.hasOnlyErrors || entry.weight > bounds.cheapBytes
        let keepsFailing = entry.unacceptedAttempts >= bounds.quickAttempts
        let lane: SendQueue.Lane = keepsFailing ? .failing : isPaced ? .paced : .free
        entries[key]?.phase = .queued
        entries[key]?.lane = lane
        queue.append(key, to: lane)
    }

    /// A plain nodeos would execute each request, so a new one need not wait behind other callers' failures.
    mutating func grantAttempt(to key: Key) {
        guard let entry = entries[key] else { return }
        entries[key]?.unacceptedAttempts = min(entry.unacceptedAttempts, bounds.quickAttempts - 1)
        entries[key]?.slowAttempts = min(entry.slowAttempts, bounds.slowAttempts - 1)
        if entry.phase == .held {
            entries[key]?.trouble = nil
            return queueAgain(key)
        }
        guard entry.phase == .queued, entry.lane == .failing else { return }
        queue.removeAll { $0 == key }
        queueAgain(key)
    }

    /// When a queued transaction can be sent, unless it waits for a leader or a response.
    var nextSending: Instant? {
        guard let destination, queue.count > 0 else { return nil }
        return destination.pausedUntil ?? (destination.hasRoom(bounds) ? queue.nextWake : nil)
    }

    mutating func sendQueued(_ now: Instant) {
        guard var destination else { return }
        if let pausedUntil = destination.pausedUntil {
            guard now >= pausedUntil else { return }
            destination.pausedUntil = nil
            destination.isProbing = true
        }
        while destination.hasRoom(bounds), let key = queue.take(at: now) {
            guard let entry = entries[key], entry.phase == .queued else { continue }
            let attempt = nextAttempt
            nextAttempt += 1
            entries[key]?.phase = .sending(attempt)
            entries[key]?.unacceptedAttempts += 1
            entries[key]?.sentAt = now
            let cost = bounds.repetitionPacePerByte * max(entry.weight, bounds.cheapBytes)
            queue.began(attempt, in: entry.lane, cost: cost, at: now)
            attempts[attempt] = key
            destination.inFlight.insert(attempt)
            if entry.mayBeHandedIn { counters.repeated += 1 }
            actions.append(.send(attempt, to: destination.leader.peer, entry.call, body: entry.body))
        }
        self.destination = destination
    }

    mutating func attemptEnded(_ attempt: Attempt, _ outcome: Outcome, _ now: Instant) {
        let key = attempts.removeValue(forKey: attempt)
        if let key, entries[key]?.phase == .sending(attempt) {
            switch outcome {
            case .answered: countIfSlow(key, isAnswered: true, now)
            case .unknown: countIfSlow(key, isAnswered: false, now)
            case .notTaken: entries[key]?.sentAt = nil
            }
        }
        guard destination?.inFlight.remove(attempt) != nil else { return staleAttemptEnded(key, outcome) }
        switch outcome {
        case .answered, .unknown:
            destination?.isProbing = false
            destination?.backoff.reset()
        case .notTaken:
            // If several attempts are in progress, only the first refusal counts.
            if let backoff = destination?.backoff, destination?.pausedUntil == nil {
                destination?.pausedUntil = now + backoff.length
                destination?.backoff.extend()
            }
        }
        // The transaction may have been committed before the response arrived.
        guard let key, let lane = entries[key]?.lane else { return queue.ended(attempt, hasFailed: false, at: now) }
        defer { queue.ended(attempt, hasFailed: entries[key]?.unacceptedAttempts != 0, at: now) }
        switch outcome {
        case .answered(let reply):
            entries[key]?.trouble = nil
            answered(key, reply, now)
        case .notTaken(let why):
            entries[key]?.trouble = why
            entries[key]?.phase = .queued
            entries[key]?.unacceptedAttempts -= 1
            queue.prepend(key, to: lane)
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

    private mutating func keep(
        _ reply: NodeosReply?, for key: Key, as place: WritableKeyPath<Entry, NodeosReply?> = \.reply
    ) {
        let growth = (reply?.body.count ?? 0) - (entries[key]?[keyPath: place]?.body.count ?? 0)
        guard replyBytes + growth <= bounds.replyBytes else { return }
        replyBytes += growth
        entries[key]?[keyPath: place] = reply
    }

    private mutating func answered(_ key: Key, _ reply: NodeosReply, _ now: Instant) {
        guard let entry = entries[key] else { return }
        let verdict = NodeosVerdict(reply)
        switch verdict {
        case .executed(let id):
            // The body may be unreadable here, or nodeos may read it differently. nodeos's id counts, because nodeos
            // makes the block.
            if entry.id != id {
                setID(id, of: key)
                entries[key]?.transaction = nil
            }
            keep(reply, for: key)
            entries[key]?.wasExecuted = true
            entries[key]?.noteAcceptance()
            if hasBlocksBeforeIndex(nodeosOf: reply) { entries[key]?.isInNoBlock = true }
            keep(nil, for: key, as: \.refusal)
            answerClients(of: key, .nodeos(reply), waitingFor: .executed)
            if let place = index[id] { return finish(key, in: place, now) }
            scheduleResend(key, now)
        case .duplicate:
            entries[key]?.noteAcceptance()
            // No block can decide about a transaction whose id is unknown here.
            if entry.id == nil { return giveUp(key, reply, now) }
            scheduleResend(key, now)
        case .inconclusive where entry.wasInconclusive && !entry.wasAccepted:
            // If the first error had followed the effect, nodeos would call this attempt a duplicate. That is no proof,
            // but waiting would hardly bring one, and anybody can cause such errors without a signature.
            giveUp(key, reply, now)
        case .unclear, .inconclusive:
            let isFirstOfItsKind = verdict == .inconclusive && !entry.wasInconclusive
            if isFirstOfItsKind { entries[key]?.wasInconclusive = true }
            entries[key]?.mayBeHandedIn = true
            keep(reply, for: key, as: \.refusal)
            scheduleResend(key, for: isFirstOfItsKind ? bounds.resendDelayIfUnknown : nil, now)
        case .expired:
            // Its error does not say whether a block has the transaction, so only `expire` can give that answer.
            guard let transaction: UnpackedTransaction = entry.transaction, source != .ownBlocks else {
                return giveUp(key, reply, now)
            }
            keep(reply, for: key, as: \.refusal)
            if isPast(transaction.expiration) { expire(key, transaction, at: now) } else { scheduleResend(key, now) }
        case .refused where reply.mayBlameMachine && entry.tooSlowAttempts + 1 < NodeosReply.attemptsIfTooSlow:
            entries[key]?.tooSlowAttempts += 1
            entries[key]?.trouble = reply.errorText
            queueAgain(key)
        case .refused: refused(key, reply, now)
        }
        dropIfAbandoned(key)
    }

    /// Tells the clients now that the outcome is unknown.
    mutating func giveUp(_ key: Key, _ reply: NodeosReply, _ now: Instant) {
        keep(reply, for: key, as: \.refusal)
        guard let entry = entries[key] else { return }
        counters.unknown += UInt64(entry.clients.count)
        finish(key, .unknown, .unknown(facts(about: entry)), now)
    }

    /// A refusal is final only if every body of the transaction was refused, and none can be at a nodeos.
    ///
    /// Rule "proved refusal": it must also be proved that no block has the transaction. Say a payment is in block 100, peer 2
    /// restarts with an index that begins at 105, and the client sends the payment again with an option that nodeos lacks. nodeos
    /// refuses that before it looks for a duplicate. The client would sign the payment anew.
    private mutating func refused(_ key: Key, _ reply: NodeosReply, _ now: Instant) {
        guard let entry = entries[key] else { return }
        let others = entry.id.flatMap { keys[$0] }?.filter { $0 != key } ?? []
        let othersAreRefused = others.allSatisfy { entries[$0]?.refusal != nil && entries[$0]?.mayBeAtNodeos == false }
        guard !entry.mayBeHandedIn, othersAreRefused else {
            keep(reply, for: key, as: \.refusal)
            return scheduleResend(key, now)
        }
        guard reply.isRefusalOfExecution || entry.isInNoBlock || entry.id == nil else { return giveUp(key, reply, now) }
        finish(key, .rejected, .nodeos(reply), now)
        for other in others { finish(other, .rejected, entries[other]?.refusal.map { .nodeos($0) }, now) }
    }

    private mutating func scheduleResend(_ key: Key, for time: Duration? = nil, _ now: Instant) {
        guard let entry = entries[key] else { return }
        let until = now + (time ?? entry.resendDelay.length)
        if time == nil { entries[key]?.resendDelay.extend() }
        entries[key]?.phase = .awaitingCommit(until: until)
        setAlarm(Alarm(at: until, target: .entry(key)))
    }
}
