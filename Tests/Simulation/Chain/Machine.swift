// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Keys
import Raft
import ReplicatedState
import Simulation

/// One of the group's machines: a nodeos, the peer that guards it, and the local calls between them.
final class Machine {
    /// The files in the peer's data directory.
    var outsideNodes: [String] = []
    var hasTestMark = false
    /// One way between two processes.
    static let loopback: Time = 200_000

    let host: Int
    let nodeos: Nodeos
    private unowned let group: SimulatedGroup
    /// Nil while its process is down.
    var peer: Peer?
    /// Nil if the group is the only region.
    weak var region: Region?
    /// The link of unlisted nodes.
    let unlistedPort: Port
    /// The link of a node that reads only now and then.
    let slowPort: Port
    /// How long the key takes for a signature, as behind a keosd.
    var signingTime: Time = 0
    /// Its nodeos had signed a block ahead of the slot of its last production test, as with a clock that was fast.
    var wasTestedInSpentSlot = false
    /// The keys in the peer's file.
    private(set) var keys = ChainPlan.signingKeys
    /// The next signature reaches nodeos only after it has stopped waiting.
    var isNextSignatureLate = false
    private var signingRequests = 0
    private var connections: UInt64 = 0

    init(host: Int, nodeos: Nodeos, group: SimulatedGroup) {
        (self.host, self.nodeos, self.group) = (host, nodeos, group)
        unlistedPort = Port(of: nodeos, delay: 0)
        slowPort = Port(of: nodeos, delay: 0)
        nodeos.machine = self
    }

    var clockError: Time { group.clockError(of: host) }
    private var timeline: Timeline { nodeos.timeline }

    var replica: Replica {
        guard let replica = group.hosts[host].replica else { preconditionFailure("the peer's process is down") }
        return replica
    }

    var otherClocks: [ClockLead.Link] {
        let linked = group.hosts.indices.filter { $0 != host && group.isLinked(host, to: $0) }
        return linked.map { (.nanoseconds(group.clockError(of: $0) - clockError), .zero) }
    }

    func guardFacts(latestVotes: LatestVotes) -> NodeosGuard.Facts {
        let (group, clockError) = (group, clockError)
        var links: [NodeosGuard.Facts.Link] = []
        links.reserveCapacity(group.hosts.count)
        for other in group.hosts.indices where other != host && group.isLinked(host, to: other) {
            links.append(
                .init(to: PeerID(other + 1), clockOffset: .nanoseconds(group.clockError(of: other) - clockError)))
        }
        return NodeosGuard.Facts(
            replica, links: links, latestVotes: latestVotes, now: group.now(on: host),
            wallClock: wallClock)
    }

    var wallClock: Int64 { (timeline.time + clockError).unixMilliseconds }
    var presentSlot: UInt32 { BlockTimestamp(containingUnixMilliseconds: wallClock)?.slot ?? 0 }

    // MARK: - Calls to nodeos

    func call(_ request: NodeosRequest, then done: @escaping (Peer, Result<NodeosAnswer, NodeosFailure>) -> Void) {
        // A block goes over p2p, and nothing waits for nodeos.
        if case .push = request, nodeos.isRunning {
            nodeos.after(Self.loopback) { [nodeos] in _ = nodeos.answer(request) }
            peer?.after(0) { done($0, .success(.done)) }
            return
        }
        let timeout = if case .rawBlock = request { NodeosRequest.rawBlockTimeout } else { NodeosRequest.usualTimeout }
        call(
            needsMainThread: nodeos.needsMainThread(for: request), timeout: timeout,
            { [nodeos] in $0(nodeos.answer(request)) },
            then: done)
    }

    /// - Parameter done: gets nil if the call has failed.
    func read<Answer>(
        timeout: Duration = NodeosRequest.usualTimeout, _ value: @escaping (Nodeos) -> Answer,
        then done: @escaping (Peer, Answer?) -> Void
    ) {
        call(
            timeout: timeout, { [nodeos] respond in respond(.success(value(nodeos))) },
            then: { done($0, try? $1.get()) })
    }

    private final class Call {
        var isOver = false
    }

    /// The calls that nodeos has not answered at once.
    private var waitingCalls: [(call: Call, close: () -> Void)] = []

    /// Calls nodeos over HTTP. A call that has timed out may still be carried out.
    /// - Parameter work: runs in nodeos, and is given the function that responds.
    func call<Answer>(
        needsMainThread: Bool = true, timeout: Duration = NodeosRequest.usualTimeout,
        _ work: @escaping (_ respond: @escaping (Result<Answer, NodeosFailure>) -> Void) -> Void,
        then done: @escaping (Peer, Result<Answer, NodeosFailure>) -> Void
    ) {
        guard let peer else { return }
        guard nodeos.isRunning else {
            return peer.after(Self.loopback) { done($0, .failure(.unreachable("connection refused"))) }
        }
        let (call, nodeos, life) = (Call(), nodeos, nodeos.life)
        let end = { (result: Result<Answer, NodeosFailure>) in
            guard !call.isOver else { return }
            call.isOver = true
            peer.after(Self.loopback) { done($0, result) }
        }
        timeline.after(Self.loopback) { [self] in
            guard nodeos.life == life else { return end(.failure(.noAnswer("connection closed"))) }
            nodeos.serve(onMainThread: needsMainThread) { work(end) }
            guard !call.isOver else { return }
            waitingCalls.removeAll { $0.call.isOver }
            waitingCalls.append((call, { end(.failure(.noAnswer("connection closed"))) }))
            timeline.after(timeout.inNanoseconds) { end(.failure(.late("no answer in time"))) }
        }
    }

    /// The system closes the connections of a process that ends.
    func nodeosEnded(hadLinks: Bool) {
        for waiting in exchange(&waitingCalls, with: []) { waiting.close() }
        peer?.nodeosEnded(hadLinks: hadLinks)
    }

    // MARK: - Calls to the signature gate

    /// An operator changes `nodeos.signer`, and reloads the peer.
    func reload(keys: [PublicKey]) {
        self.keys = keys
        peer?.whenRunning { $0.handle(.signing(.keysChanged(keys))) }
    }

    /// Sends nodeos's signing request, and returns its number.
    /// - Parameter done: gets that number, and nil after a refusal or a failure.
    func requestSignature(of digest: Checksum256, key: Int, then done: @escaping (Int, Signature?) -> Void) -> Int {
        signingRequests += 1
        if nodeos.production.connection == nil {
            connections += 1
            nodeos.production.connection = connections
        }
        let (number, call, nodeos) = (signingRequests, Call(), nodeos)
        let end = { (signature: Signature?, closesConnection: Bool) in
            guard !call.isOver, nodeos.production.signing == number else { return }
            call.isOver = true
            if closesConnection { nodeos.production.connection = nil }
            done(number, signature)
        }
        let asked = SigningRequest(
            number: UInt64(number), digest: digest, key: ChainPlan.signingKeys[key], connection: connections)
        let request = SigningCall(request: asked) { [unowned self] signature, closes in
            if signature != nil, isNextSignatureLate {
                isNextSignatureLate = false
                return
            }
            nodeos.after(Self.loopback) { end(signature, closes) }
        }
        guard let peer else {
            request.respond(nil, true)
            return number
        }
        peer.after(Self.loopback) { $0.received(request) }
        nodeos.after(nodeos.chain.plan.signingTimeout) {
            guard !call.isOver else { return }
            peer.after(Self.loopback) { $0.nodeosGaveUp(on: number) }
            end(nil, true)
        }
        return number
    }
}

struct SigningCall {
    let request: SigningRequest
    /// Takes the signature, or nil for a refusal, and whether the connection is closed.
    let respond: (Signature?, Bool) -> Void
}
