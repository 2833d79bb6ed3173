// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Configuration
import Guard
import Keys
import Logging
import NIOCore
import Networking
import Raft

/// The p2p gate as its owner sees it. Confined to the owner's event loop. Commands reach the gate in the order in which
/// they are given, and nothing here waits for the gate.
public final class P2PGateHandle {
    let gate: NIOLoopBoundBox<P2PGate?>
    private let calls: P2POwnerCalls
    private let ownerLoop: any EventLoop

    /// The gate does not retain its owner; without an owner it passes no blocks.
    /// - Parameters:
    ///   - key: signs the gate's own handshakes with the local nodeos.
    ///   - now: the clock of `latestVotes`.
    ///   - wallClock: returns milliseconds since 1970.
    package init(
        gateLoop: any EventLoop, ownerQueue: WorkQueue, settings: NodeosSettings.P2P, key: PrivateKey? = nil,
        limits: P2PLimits = P2PLimits(), owner: any P2PGateOwner, logger: Logger,
        now: @escaping @Sendable () -> Instant, wallClock: @escaping @Sendable () -> Int64
    ) {
        ownerLoop = ownerQueue.eventLoop
        calls = P2POwnerCalls(owner, ownerLoop: ownerLoop, gateLoop: gateLoop, limits: limits)
        gate = .makeEmptyBox(valueType: P2PGate.self, eventLoop: gateLoop)
        let calls = NIOLoopBound(calls, eventLoop: ownerLoop)
        gateLoop.execute { [gate] in
            gate.value = P2PGate(
                on: WorkQueue(eventLoop: gateLoop, beside: ownerQueue), settings: settings, key: key, limits: limits,
                owner: calls, logger: logger,
                now: now, wallClock: wallClock)
        }
    }

    // MARK: - Commands

    /// Listens, then connects to the peers. Fails with a `PlainError`, and then nothing is running. Call it once.
    public func start() -> EventLoopFuture<Void> {
        let facts = calls.facts
        let withheld: WithheldTransactions? = calls.owner?.withheld
        return perform { $0.start(facts, withheld: withheld) }
    }

    /// Closes everything. The owner is not called any more. Completes when all connections are closed.
    public func stop() -> EventLoopFuture<Void> {
        calls.stop()
        return perform { $0.stop() }
    }

    /// Sends a committed block over every link that needs it. Must be called in the chain's order. `block` is a packed
    /// signed_block.
    /// - Parameter isFirstSender: false if another peer's gate has just sent the block. A node that gets several copies at
    ///   once checks each of them, so a long block is then left to the local nodeos, which relays it as any node does.
    public func release(_ block: [UInt8], isFirstSender: Bool = true) throws(MalformedBlock) {
        let header = try BlockHeader(parsingPrefixOf: block)
        guard block.count <= ChainLimits.blockSize else {
            throw MalformedBlock(reading: "block", offset: 0, problem: .tooLong(block.count))
        }
        calls.released += 1
        command { $0.release(block, header, isFirstSender: isFirstSender) }
    }

    /// Ends all links and connects again at once, so that nodeos begins its synchronization anew.
    public func relink() { command { $0.relink() } }

    /// Asks every linked node for the blocks after this one: see `P2PBlockRequest`.
    public func askForBlocks(after id: BlockID?, keepsAcceptedLinks: Bool) {
        command { $0.askForBlocks(after: id, keepsAcceptedLinks: keepsAcceptedLinks) }
    }

    /// Connects again at once to the listed nodes whose links are silent or down, so that their handshakes name their heads.
    public func askForHeads() { command { $0.askForHeads() } }

    /// Makes the node of every link send something, unless it is behind a gate.
    public func probeLinks() { command { $0.probeLinks() } }

    /// Connects to new peers, and ends the links that the gate has made to former ones. All other links continue.
    public func setPeers(_ endpoints: [P2PEndpoint], memberHosts: [String]) {
        command { $0.setPeers(endpoints, memberHosts: memberHosts) }
    }

    /// Votes with these keys are the group's, although they come from other nodes.
    public func setPeerFinalizerKeys(_ keys: Set<FinalizerKey.Fingerprint>) { command { $0.votes.peerKeys = keys } }

    /// Completes when the gate has received all earlier commands.
    public func commandsReceived() -> EventLoopFuture<Void> { perform { $0.eventLoop.makeSucceededVoidFuture() } }

    private func command(_ body: @escaping @Sendable (P2PGate) -> Void) {
        gate.eventLoop.execute { [gate] in gate.value.map(body) }
    }

    private func perform(_ body: @escaping @Sendable (P2PGate) -> EventLoopFuture<Void>) -> EventLoopFuture<Void> {
        let done = ownerLoop.makePromise(of: Void.self)
        command { body($0).cascade(to: done) }
        return done.futureResult
    }

    // MARK: - What the gate has reported. It does so every `P2PLimits.sweepInterval`, and for votes at once.

    public var status: StatusDocument.P2P {
        var status = calls.report.status
        (status.held, status.released) = (calls.held, calls.released)
        return status
    }

    public var withheldTransactions: UInt64 { calls.owner?.withheld?.count ?? 0 }
    /// Connections that were closed before they became a link: above a limit, invalid or too slow.
    public var turnedAway: UInt64 { calls.report.turnedAway }
    /// By how many milliseconds the local nodeos's clock is ahead of this machine's. nodeos sends its time every 10 s;
    /// nil after a minute without it. For display only, because a delayed message makes the clock appear late.
    public var nodeosClockOffset: Int64? { calls.report.nodeosClockOffset }
    /// The start of the local nodeos's node id. Nil until it has sent a handshake.
    public var localNode: String? { calls.report.localNode }
    /// The nodes at the other end of the working links that carry blocks.
    public var outsideNodes: [String] { calls.report.outsideNodes }
    public var linkEvidence: P2PLinkEvidence { calls.report.linkEvidence }
    /// The finalizer keys with which the local nodeos has voted since the gate started.
    public var finalizers: [StatusDocument.Finalizer] { calls.report.finalizers }
    public var ownFinalizerKeys: [FinalizerKey] { calls.report.ownFinalizerKeys }
    public var latestVotes: LatestVotes { calls.latestVotes }
}
