// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import Guard
import HTTP
import Keys
import NIOCore
import Networking
import NodeosAPI
import Raft
import Vocabulary

/// nodeos's latest answers, besides those that the guard keeps. A member is nil if nodeos refuses the call, or if its answer
/// has an unknown form. While nodeos does not answer, the earlier values stand.
struct NodeosReadings: Sendable {
    /// The guarded producers' rows in the system contract. A value is nil if that producer is not registered.
    var registered: [Name: SigningAuthority?] = [:]
    /// With the height of nodeos's head at that time.
    var finalizers: (info: FinalizerInfo, head: UInt32)?
    /// The keys that the account of `nodeos.finalizer` has registered.
    var finalizerKeys: [FinalizerKey]?
    var activation: ActivationReadings = ActivationReadings()
    var blockLists: BlockLists?
    var databaseSize: DatabaseSize?
    /// nodeos has answered or refused each call about the chain's tables at least once.
    var hasTables: Bool = false
}

/// Polls nodeos's connections and what only the checks need, for `NodeosAttachment`. Runs on the node's event loop. The answers
/// may have megabytes, so the loop of replies receives and parses them.
final class NodeosPoller {
    /// Fails if nodeos does not answer.
    private typealias Query = () -> EventLoopFuture<Void>

    /// A problem that has to be seen twice is then known within seven seconds.
    static let interval = Duration.seconds(3)
    /// For what rarely changes, and for what nodeos has refused.
    private static let longInterval = Duration.seconds(60)

    private let settings: AttachmentSettings
    private let client: NodeosClient
    private let eventLoop: any EventLoop

    private(set) var readings = NodeosReadings()
    private(set) var endedRounds: UInt64 = 0
    private var isPolling = false
    private var polledAt: Instant?
    private var polledAllAt: Instant?
    private var node: String?
    /// Since the last round began.
    private var mayHaveRestarted = false
    /// By `NodeosCall.key`.
    private var refused: Set<String> = []
    /// One call about connections at a time, so that no list is older than a `disconnect` before it.
    private var isBusyWithConnections = false
    private var connectionsAskedAt: Instant?

    init(_ settings: AttachmentSettings, client: NodeosClient, workers: Workers) {
        self.settings = settings
        self.client = client.using(HTTPClient(eventLoop: workers.replyLoop))
        eventLoop = workers.queue.eventLoop
    }

    /// - Parameters:
    ///   - node: nodeos's p2p id, which changes with each start.
    ///   - ended: called after the round, if one was due.
    func pollIfDue(_ status: NodeosStatus, node: String?, at now: Instant, ended: @escaping () -> Void) {
        if !status.isReachable || node != self.node { mayHaveRestarted = true }
        self.node = node
        guard status.isReachable, !isPolling, polledAt.map({ now - $0 >= Self.interval }) ?? true else { return }
        // It may be another version now, with other plug-ins.
        if mayHaveRestarted { polledAllAt = nil }
        let asksAll = polledAllAt.map { now - $0 >= Self.longInterval } ?? true
        if asksAll { refused = [] }
        (isPolling, polledAt, mayHaveRestarted) = (true, now, false)
        let queries = usualQueries(head: status.head?.blockNumber ?? 0) + (asksAll ? rareQueries : [])
        let round = queries.reduce(eventLoop.makeSucceededVoidFuture().assumeIsolated()) { earlier, query in
            earlier.flatMap { query() }
        }
        // `NodeosControl` reports a nodeos that does not answer.
        round.whenComplete { [self] result in
            if asksAll, case .success = result { polledAllAt = now }
            (isPolling, endedRounds) = (false, endedRounds + 1)
            ended()
        }
    }

    /// - Parameter listed: gets nil if nodeos does not offer the list. Not called after a failure that may pass.
    func listConnections(every interval: Duration, at now: Instant, listed: @escaping ([NodeosConnection]?) -> Void) {
        guard !isBusyWithConnections, connectionsAskedAt.map({ now - $0 >= interval }) ?? true else { return }
        (isBusyWithConnections, connectionsAskedAt) = (true, now)
        let parsed = client.response(to: .connections).flatMapThrowing { response -> [NodeosConnection]? in
            if response.isBusy || response.isServerError { throw PlainError("nodeos cannot answer now") }
            return try? response.answer()
        }
        parsed.hop(to: eventLoop).assumeIsolated().whenComplete { [self] result in
            isBusyWithConnections = false
            if case .success(let connections) = result { listed(connections) }
        }
    }

    /// - Parameter ended: called after the last answer, or after the first call that got none.
    func disconnect(_ addresses: [String], ended: @escaping () -> Void) {
        isBusyWithConnections = true
        let calls = addresses.reduce(eventLoop.makeSucceededVoidFuture()) { [client] earlier, address in
            earlier.flatMap { client.response(to: .disconnect(address)).map { _ in } }
        }
        calls.assumeIsolated().whenComplete { [self] _ in
            isBusyWithConnections = false
            ended()
        }
    }

    private func usualQueries(head: UInt32) -> [Query] {
        var queries: [Query] = []
        if case .only(let names) = settings.producers,
            let contract = settings.finalizer?.systemAccount ?? (try? Name("eosio"))
        {
            queries += names.map { name in
                query(.registeredAuthority(of: name, contract: contract)) { self.readings.registered[name] = $0 }
            }
        }
        queries.append(query(.finalizerInfo) { info in self.readings.finalizers = info.map { ($0, head) } })
        if let finalizer = settings.finalizer {
            let call = NodeosCall.finalizerKeys(of: finalizer.account, contract: finalizer.systemAccount)
            queries.append(query(call) { self.readings.finalizerKeys = $0 })
            queries += [
                query(.account(finalizer.account)) { self.readings.activation.account = $0 },
                query(.isSatisfied(finalizer.permission, of: finalizer.account, by: finalizer.key.publicKey)) {
                    self.readings.activation.isKeySufficient = $0
                },
            ]
        }
        queries.append { [self] in
            readings.hasTables = true
            return eventLoop.makeSucceededVoidFuture()
        }
        return queries
    }

    private var rareQueries: [Query] {
        var size: DatabaseSize?
        let places = client.hasTwoAddresses ? [false, true] : [false]
        let sizes = places.map { place in
            query(.databaseSize(besideChainAPI: place)) {
                size = size ?? $0
                if place == places.last || size != nil { self.readings.databaseSize = size }
            }
        }
        let acceptance: Query = query(.acceptsTransactions) { self.readings.activation.acceptsTransactions = $0 }
        return [query(.blockLists) { self.readings.blockLists = $0 }] + sizes
            + (settings.finalizer == nil ? [] : [acceptance])
    }

    private func query<Answer>(_ call: NodeosCall<Answer>, keep: @escaping (Answer?) -> Void) -> Query {
        { [self] in
            guard !refused.contains(call.key) else { return eventLoop.makeSucceededFuture(keep(nil)) }
            let parsed = client.response(to: call).flatMapThrowing { response -> (Answer?, Bool) in
                if response.isBusy { throw PlainError("nodeos is busy") }
                return (try? response.answer(), response.isSuccess)
            }
            return parsed.hop(to: eventLoop).assumeIsolated().map { [self] answer, isSuccess in
                if !isSuccess, answer == nil { refused.insert(call.key) }
                keep(answer)
            }.nonisolated()
        }
    }
}
