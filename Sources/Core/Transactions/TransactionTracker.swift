// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import DequeModule
import HeapModule
import Raft
import Vocabulary

/// The transactions that wait at this peer for a committed block, and the results of earlier ones. Like `RaftCore` it
/// is a value without clock or I/O: events and the time go in, actions come out.
///
/// It relies on tests with nodeos (Leap 4):
/// - nodeos refuses a transaction whose id is in the chain or in its current block as a duplicate. So a transaction may
///   be sent any number of times, to any nodeos.
/// - A block never contains a transaction that expired before the block's time, and the times of blocks only grow.
/// - A paused nodeos answers nothing, and may execute a transaction much later.
/// - A nodeos keeps the transactions of an orphaned block, and executes them again when it next produces. So once any
///   nodeos may hold a transaction, only a block decides about it: no refusal is final until it has expired.
public struct TransactionTracker: Sendable {
    typealias Key = UInt64

    enum Phase: Hashable {
        /// Waits to be sent.
        case queued
        case sending(Attempt)
        /// A nodeos has it, or may have it. It is sent again at that time.
        case awaitingCommit(until: Instant)
        /// It has used up `Bounds.slowAttempts`. Blocks still decide about it.
        case held
    }

    /// A waiting transaction. Clients that send the same body share it.
    struct Entry {
        /// Nil until nodeos reports it, if the body cannot be read here.
        var id: TransactionID?
        /// Nil if the body cannot be read here, or if nodeos reads another transaction from it.
        var transaction: UnpackedTransaction?
        let call: TransactionCall
        let body: [UInt8]
        /// See `ReadingCost.bytes`.
        let weight: Int
        let since: Instant
        var clients: [Ticket: Wait] = [:]
        var phase = Phase.queued
        var resendDelay: RetryPause
        var mayBeHandedIn = false
        /// A nodeos has executed it, or has called it a duplicate.
        var wasAccepted = false
        var wasExecuted = false
        /// An attempt has ended with `NodeosVerdict.inconclusive`.
        var wasInconclusive = false
        /// It is proved that no block up to the index's last contains it. The proof outlasts the eviction of old blocks
        /// from the index, but not a missed block.
        var isInNoBlock = false
        var reply: NodeosReply?
        /// nodeos's latest error, as long as it is not final.
        var refusal: NodeosReply?
        var trouble: String?
        /// It has waited for `Bounds.longestWait`.
        var isOverdue = false
        /// Attempts that may have reached a nodeos since `noteAcceptance` last reset them.
        var unacceptedAttempts = 0
        var slowAttempts = 0
        /// See `NodeosReply.attemptsIfTooSlow`.
        var tooSlowAttempts: Int = 0
        /// When its latest attempt began, until that is counted.
        var sentAt: Instant?
        /// Where it waits while it is queued.
        var lane = SendQueue.Lane.free

        /// In seconds since 1970.
        var expiration: UInt32? { transaction?.expiration }

        /// It may not even be signed.
        var hasOnlyErrors: Bool { !wasAccepted && (refusal != nil || wasInconclusive) }

        /// A nodeos may have it, or may be receiving it now.
        var mayBeAtNodeos: Bool { if case .sending = phase { true } else { mayBeHandedIn } }

        /// Anybody can make a costly duplicate of somebody else's transaction, so that alone does not keep it out of the
        /// failing lane.
        mutating func noteAcceptance() {
            (mayBeHandedIn, wasAccepted) = (true, true)
            if wasExecuted { unacceptedAttempts = 0 }
        }
    }

    struct Alarm: Comparable {
        enum Target {
            case client(Ticket)
            case entry(Key)
            case overdue(Key)
        }

        let at: Instant
        let target: Target

        static func < (a: Alarm, b: Alarm) -> Bool { a.at < b.at }
        static func == (a: Alarm, b: Alarm) -> Bool { a.at == b.at }
    }

    public let bounds: Bounds
    public let source: Source
    public internal(set) var index: CommittedTransactions
    var counters = StatusDocument.Transactions()
    public private(set) var waitingBytes = 0

    var entries: [Key: Entry] = [:]
    var keys: [TransactionID: [Key]] = [:]
    private var tickets: [Ticket: Key] = [:]
    var attempts: [Attempt: Key] = [:]
    var queue = SendQueue()
    private(set) var alarms = Heap<Alarm>()
    var expired: [TransactionID: Expired] = [:]
    var expiredInOrder: Deque<TransactionID> = []
    var replyBytes = 0
    private var nextKey: Key = 1
    var nextAttempt: Attempt = 1
    /// Nil while the leader is unknown.
    var destination: Destination?
    private var isShutDown = false
    var actions: [Action] = []

    public init(source: Source = .wholeLog, bounds: Bounds = Bounds()) {
        self.source = source
        self.bounds = bounds
        // Other producers' transactions would always fill the index, so it is kept at about 6 MB.
        index = source == .irreversibleBlocks ? CommittedTransactions(limit: 50_000) : CommittedTransactions()
    }

    public var waiting: Int { entries.count }

    public var status: StatusDocument.Transactions {
        var status = counters
        status.waiting = waiting
        status.waitingBytes = waitingBytes
        status.knownFromBlockNum = index.first?.number
        return status
    }

    /// When `step(.tick)` must be called, if no other event comes before.
    public var nextWake: Instant? { earlier(alarms.min?.at, nextSending) }

    public mutating func step(_ event: Event, at now: Instant) -> [Action] {
        switch event {
        case .handedIn(let handIn): accept(handIn, now)
        case .outcome(let attempt, let outcome): attemptEnded(attempt, outcome, now)
        case .leader(let new): leaderChanged(to: new, now)
        case .committed(let block): committed(block, now)
        case .gap: resetIndex()
        case .orphaned:
            resetIndex()
            (expired, expiredInOrder) = ([:], [])
        case .gone(let ticket): detach(ticket)
        case .tick: break
        case .shutDown: shutDown()
        }
        fireAlarms(now)
        sendQueued(now)
        defer { actions = [] }
        return actions
    }

    /// Adds a block that was committed before all known ones. Returns false if no earlier block is needed.
    public mutating func load(_ block: CommittedBlock) -> Bool {
        (source == .ownBlocks || block.reference.id == index.beforeFirst) && index.prepend(block)
    }

    // MARK: - Clients

    private mutating func accept(_ handIn: HandIn, _ now: Instant) {
        if let id = handIn.transaction?.id {
            if let place = index[id] { return answer(handIn.ticket, .committed(place, reply: nil)) }
            if let end = expired[id] { return answer(handIn.ticket, .expired(end)) }
        }
        let twins = handIn.transaction.flatMap { keys[$0.id] } ?? []
        // Another body may have other signatures, and so another response.
        let key = twins.first { entries[$0]?.body == handIn.body && entries[$0]?.call == handIn.call }
        // A client that joins a waiting transaction needs no room for its body.
        let bodyFits = key != nil || entries.count < bounds.waiting && waitingBytes + handIn.body.count <= bounds.bytes
        let twinFits =
            key.map { entries[$0]?.clients.count ?? 0 < bounds.twins }
            ?? (twins.count < bounds.twins || bodyFits && giveUpOne(of: twins))
        guard !isShutDown, tickets.count < bounds.waiting, bodyFits, twinFits else {
            counters.overloaded += 1
            return answer(handIn.ticket, .overloaded(waiting: entries.count, bytes: waitingBytes))
        }
        guard let key else { return add(handIn, now) }
        if handIn.wait == .executed, let reply = entries[key]?.reply { return answer(handIn.ticket, .nodeos(reply)) }
        attach(handIn, to: key)
        grantAttempt(to: key)
    }

    /// Whoever knows a transaction can send it with wrong signatures, and must not keep the right ones out.
    private mutating func giveUpOne(of twins: [Key]) -> Bool {
        let useless = twins.first { key in
            guard let entry = entries[key], !entry.wasAccepted else { return false }
            return entry.clients.isEmpty || entry.refusal != nil || entry.wasInconclusive
        }
        guard let useless, let entry = entries[useless] else { return false }
        entries[useless]?.mayBeHandedIn = entry.mayBeAtNodeos
        for ticket in entry.clients.keys.sorted() { timeOut(ticket) }
        remove(useless)
        return true
    }

    private mutating func add(_ handIn: HandIn, _ now: Instant) {
        let key = nextKey
        nextKey += 1
        entries[key] = Entry(
            transaction: handIn.transaction, call: handIn.call, body: handIn.body,
            weight: ReadingCost(of: handIn.body).bytes, since: now,
            resendDelay: RetryPause(first: bounds.resendDelay, longest: bounds.maxResendDelay))
        setID(handIn.transaction?.id, of: key)
        if let transaction = handIn.transaction, isInNoBlock(transaction) { entries[key]?.isInNoBlock = true }
        waitingBytes += handIn.body.count
        counters.handedIn += 1
        attach(handIn, to: key)
        setAlarm(Alarm(at: now + bounds.longestWait, target: .overdue(key)))
        queue.append(key, to: .free)
        // Drop the keys of entries that finished before they were sent.
        if queue.count > 2 * entries.count + 64 { queue.removeAll { [entries] in entries[$0] == nil } }
    }

    private mutating func attach(_ handIn: HandIn, to key: Key) {
        entries[key]?.clients[handIn.ticket] = handIn.wait
        tickets[handIn.ticket] = key
        setAlarm(Alarm(at: handIn.deadline, target: .client(handIn.ticket)))
    }

    private mutating func answer(_ ticket: Ticket, _ answer: Answer) { actions.append(.answer(ticket, answer)) }

    /// Answers an entry's clients, or only those that wait for `wait`.
    mutating func answerClients(of key: Key, _ result: Answer, waitingFor wait: Wait? = nil) {
        guard let clients = entries[key]?.clients else { return }
        for ticket in clients.keys.sorted() where wait == nil || clients[ticket] == wait {
            entries[key]?.clients[ticket] = nil
            tickets[ticket] = nil
            answer(ticket, result)
        }
    }

    private mutating func detach(_ ticket: Ticket) {
        guard let key = tickets.removeValue(forKey: ticket) else { return }
        entries[key]?.clients[ticket] = nil
        dropIfAbandoned(key)
    }

    /// An entry without clients is kept only while its result can still be determined. One that has only had errors may
    /// not even be signed, so such entries never take more than half of the room.
    mutating func dropIfAbandoned(_ key: Key) {
        guard let entry = entries[key], entry.clients.isEmpty else { return }
        let isCrowded = entries.count > bounds.waiting / 2 || waitingBytes > bounds.bytes / 2
        let isInTheWay = isCrowded && !entry.wasAccepted && (entry.mayBeHandedIn || entry.refusal != nil)
        if let expiration = entry.expiration, !isPast(expiration), !entry.isOverdue, !isInTheWay { return }
        remove(key)
    }

    private mutating func shutDown() {
        isShutDown = true
        for ticket in tickets.keys.sorted() { timeOut(ticket) }
        for key in entries.keys { remove(key) }
    }

    private mutating func timeOut(_ ticket: Ticket) {
        guard let key = tickets[ticket], let entry = entries[key] else { return }
        counters.unknown += 1
        answer(ticket, .unknown(facts(about: entry)))
        detach(ticket)
    }

    func facts(about entry: Entry) -> Unknown {
        Unknown(
            id: entry.id, expiration: entry.expiration,
            mayBeHandedIn: entry.mayBeAtNodeos || entry.id.map(mayBeAtNodeos) == true, trouble: entry.trouble,
            refusal: entry.refusal, blocks: blocks, isShuttingDown: isShutDown)
    }

    /// Whether a nodeos may have this transaction, from any body.
    func mayBeAtNodeos(_ id: TransactionID) -> Bool {
        keys[id, default: []].contains { entries[$0]?.mayBeAtNodeos == true }
    }

    // MARK: - Entries

    /// Changes an entry's id, and updates `keys`.
    mutating func setID(_ id: TransactionID?, of key: Key) {
        if let old = entries[key]?.id {
            keys[old]?.removeAll { $0 == key }
            if keys[old]?.isEmpty == true { keys[old] = nil }
        }
        entries[key]?.id = id
        if let id { keys[id, default: []].append(key) }
    }

    private mutating func remove(_ key: Key) {
        // A nodeos may still hold this body, so no refusal of another one is final.
        if let entry = entries[key], entry.mayBeHandedIn, let id = entry.id {
            for twin in keys[id, default: []] { entries[twin]?.mayBeHandedIn = true }
        }
        setID(nil, of: key)
        guard let entry = entries.removeValue(forKey: key) else { return }
        for ticket in entry.clients.keys { tickets[ticket] = nil }
        if case .sending(let attempt) = entry.phase { attempts[attempt] = nil }
        waitingBytes -= entry.body.count
        replyBytes -= (entry.reply?.body.count ?? 0) + (entry.refusal?.body.count ?? 0)
    }

    mutating func finish(_ key: Key, _ ending: Ending, _ result: Answer?, _ now: Instant) {
        guard let entry = entries[key] else { return }
        switch ending {
        case .committed: counters.committed += 1
        case .rejected: counters.rejected += 1
        case .expired: counters.expired += 1
        case .unknown: break
        }
        if let result { answerClients(of: key, result) }
        remove(key)
        actions.append(.ended(entry.id, ending, after: now - entry.since))
    }

    // MARK: - Timers

    mutating func setAlarm(_ alarm: Alarm) {
        alarms.insert(alarm)
        // Most alarms are obsolete before they are due. Remove these if there are too many.
        guard alarms.count > 4 * bounds.waiting else { return }
        alarms = Heap(alarms.unordered.filter(isCurrent))
    }

    private func isCurrent(_ alarm: Alarm) -> Bool {
        switch alarm.target {
        case .client(let ticket): tickets[ticket] != nil
        case .entry(let key): entries[key]?.phase == .awaitingCommit(until: alarm.at)
        case .overdue(let key): entries[key] != nil
        }
    }

    private mutating func fireAlarms(_ now: Instant) {
        while let alarm = alarms.min, alarm.at <= now {
            alarms.removeMin()
            guard isCurrent(alarm) else { continue }
            switch alarm.target {
            case .client(let ticket): timeOut(ticket)
            case .entry(let key): queueAgain(key)
            case .overdue(let key):
                entries[key]?.isOverdue = true
                dropIfAbandoned(key)
            }
        }
    }
}
