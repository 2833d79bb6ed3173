// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import DemoAndBench
import Foundation
import Guard
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Networking
import Raft
import Testing
import Vocabulary

@testable import Configuration
@testable import Gate

/// The timeout of every wait. It is generous, because machines are shared.
let p2pPatience = TimeAmount.seconds(60)

struct P2PTooLate: Error { var what: String }

/// Waits until a condition holds.
func eventually(_ what: String, _ holds: () async throws -> Bool) async throws {
    let deadline = NIODeadline.now() + p2pPatience
    while !(try await holds()) {
        guard NIODeadline.now() < deadline else { throw P2PTooLate(what: what) }
        try await Task.sleep(for: .milliseconds(2))
    }
}

// MARK: - Frames

enum Frames {
    /// The recorded output of a real nodeos on two consecutive links.
    static let recorded: [UInt8] = recording("nodeos-p2p.bin")

    /// Real blocks from number 2 on, packed.
    static let blocks: [[UInt8]] = {
        var rest = recording("nodeos-blocks.bin")[...]
        var blocks: [[UInt8]] = []
        while rest.count >= 4 {
            let length = rest.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
            blocks.append(Array(rest.dropFirst(4).prefix(length)))
            rest = rest.dropFirst(4 + length)
        }
        return blocks
    }()

    static func id(_ block: [UInt8]) -> BlockID { (try? BlockHeader(parsingPrefixOf: block).id) ?? .zero }

    static func frame(_ kind: UInt8, _ content: [UInt8]) -> [UInt8] {
        let length = UInt32(content.count + 1)
        return [UInt8(length & 255), UInt8(length >> 8 & 255), UInt8(length >> 16 & 255), UInt8(length >> 24), kind]
            + content
    }

    static func block(_ index: Int) -> [UInt8] { frame(7, blocks[index]) }
    /// In nodeos's layout, without key and signature. `mark` tells one from another. By default its node id looks like an
    /// unlisted node's already, and it has the gate's mark, so that it passes any link unchanged.
    static func handshake(
        _ mark: UInt8 = 1, version: UInt16 = 1212, address: String = "", os: String = NodeosConnection.gateMark,
        asUnlisted: Bool = true
    ) -> [UInt8] {
        func marked(_ count: Int) -> [UInt8] { [UInt8](repeating: mark, count: count) }
        var content = [UInt8(version & 255), UInt8(version >> 8)] + marked(64)
        content += [0] + marked(33 + 8 + 32) + [0] + marked(65)
        content += .counted(address.utf8) + marked(72)
        content += .counted(os.utf8) + [0, 1, 0]
        let (offset, unlisted) = P2PNodeID.unlistedMark
        let start = P2PNodeID.offset + offset
        if asUnlisted { content.replaceSubrange(start..<start + unlisted.count, with: unlisted) }
        return frame(0, content)
    }
    /// One of the local nodeos. It has the mark of a guarded node already, so that it passes any link unchanged.
    static func ownHandshake(_ mark: UInt8 = 1, version: UInt16 = 1212, address: String = "") -> [UInt8] {
        handshake(mark, version: version, address: address, os: P2PSessionOpening.guardedMark)
    }

    /// What nodeos gets of these frames from an unlisted node that runs on Linux.
    static func markingUnlisted(in stream: [UInt8]) -> [UInt8] {
        let (offset, mark) = P2PNodeID.unlistedMark
        let start = 5 + P2PNodeID.offset + offset
        return split(stream).flatMap { whole -> [UInt8] in
            guard whole[4] == 0 else { return whole }
            var content = Array(whole[5..<start] + mark + whole[(start + mark.count)...])
            let linux: [UInt8] = .counted("linux".utf8)
            if let os = content.firstRange(of: linux) {
                content.replaceSubrange(os, with: [UInt8].counted(NodeosConnection.gateMark.utf8))
            }
            return frame(0, content)
        }
    }
    static func time(_ mark: UInt8) -> [UInt8] { frame(3, [UInt8](repeating: mark, count: 32)) }
    static func notice(_ mark: UInt8) -> [UInt8] { frame(4, (0..<18).map { $0 % 9 == 8 ? 0 : mark }) }
    /// A finalizer's vote. `key` tells one finalizer from another.
    static func vote(_ block: BlockID, key: UInt8) -> [UInt8] {
        var content = block.checksum.bytes + [1, 96] + [UInt8](repeating: key, count: 96)
        content += [0xc0, 1] + [UInt8](repeating: 7, count: 192)
        return frame(9, content)
    }
    static func blockNotice(_ block: BlockID) -> [UInt8] {
        frame(11, [UInt8](repeating: 0, count: 32) + block.checksum.bytes)
    }
    static let syncRequest = frame(6, [1, 0, 0, 0, 2, 0, 0, 0])

    /// A session between two Spring nodes: what the one that dialled sent, and the other one.
    static let springSession: (dialler: [UInt8], dialled: [UInt8]) = {
        var rest = recording("spring-p2p.bin")[...]
        var sides: (dialler: [UInt8], dialled: [UInt8]) = ([], [])
        while let side = rest.popFirst() {
            let frame = rest.prefix(4 + rest.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) })
            if side == UInt8(ascii: "a") { sides.dialler += frame } else { sides.dialled += frame }
            rest = rest.dropFirst(frame.count)
        }
        return sides
    }()

    /// Every frame of a stream.
    static func split(_ stream: [UInt8]) -> [[UInt8]] {
        var rest = stream[...]
        var frames: [[UInt8]] = []
        while rest.count >= 4 {
            let length = 4 + rest.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
            frames.append(Array(rest.prefix(length)))
            rest = rest.dropFirst(length)
        }
        return frames
    }
}

// MARK: - Sockets

/// A raw connection: what came in, and whether the other side has closed.
final class Wire: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer

    private struct State {
        var bytes: [UInt8] = []
        var isClosed = false
        var channel: (any Channel)?
    }
    private let state = NIOLockedValueBox(State())

    var bytes: [UInt8] { state.withLockedValue(\.bytes) }
    var isClosed: Bool { state.withLockedValue(\.isClosed) }
    var channel: any Channel {
        get throws {
            let channel = state.withLockedValue(\.channel)
            return try #require(channel)
        }
    }

    func channelActive(context: ChannelHandlerContext) { attach(context) }
    func handlerAdded(context: ChannelHandlerContext) { attach(context) }
    private func attach(_ context: ChannelHandlerContext) {
        let channel = context.channel
        state.withLockedValue { $0.channel = channel }
    }
    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let chunk = unwrapInboundIn(data)
        state.withLockedValue { $0.bytes.append(contentsOf: chunk.readableBytesView) }
    }
    func channelInactive(context: ChannelHandlerContext) { state.withLockedValue { $0.isClosed = true } }
    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    static func dial(_ port: Int, autoRead: Bool = true) async throws -> Wire {
        let wire = Wire()
        _ = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(.autoRead, value: autoRead)
            .channelInitializer { $0.pipeline.addHandler(wire) }
            .connect(host: "127.0.0.1", port: port).get()
        return wire
    }

    func send(_ bytes: [UInt8]) async throws { try await channel.writeAndFlush(ByteBuffer(bytes: bytes)).get() }
    func close() async { try? await channel.close().get() }
    func receives(_ expected: [UInt8], _ what: String = "the expected bytes") async throws {
        do { try await eventually(what) { self.bytes.count >= expected.count || self.isClosed } } catch {}
        let bytes = bytes
        let isEqual = bytes == expected
        #expect(isEqual, "\(what): \(bytes.count) bytes, not \(expected.count)")
    }
    func closes(_ what: String = "the connection closes") async throws { try await eventually(what) { self.isClosed } }
}

/// A node that is dialled.
final class FakeNode: Sendable {
    private let wires: NIOLockedValueBox<[Wire]>
    private let server: any Channel
    let port: Int

    private init(_ server: any Channel, _ wires: NIOLockedValueBox<[Wire]>) {
        self.server = server
        self.wires = wires
        port = server.localAddress?.port ?? 0
    }

    static func start(port: Int? = nil, autoRead: Bool = true) async throws -> FakeNode {
        let wires = NIOLockedValueBox<[Wire]>([])
        let server = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelOption(.backlog, value: 512)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.autoRead, value: autoRead)
            .childChannelInitializer { channel in
                let wire = Wire()
                // A test may use the wire as soon as it is listed.
                return channel.pipeline.addHandler(wire).map { wires.withLockedValue { $0.append(wire) } }
            }
            .bind(host: "127.0.0.1", port: port ?? Ports.free()).get()
        return FakeNode(server, wires)
    }

    var count: Int { wires.withLockedValue(\.count) }
    /// The connections, in the order of their coming.
    func wire(_ index: Int) async throws -> Wire {
        try await eventually("connection \(index) is there") { self.count > index }
        return wires.withLockedValue { $0[index] }
    }
    /// The connection over which these bytes came, and no others.
    func wire(thatGot bytes: [UInt8]) async throws -> Wire {
        func find() -> Wire? { wires.withLockedValue { $0.first { $0.bytes == bytes } } }
        try await eventually("nodeos gets what was sent") { find() != nil }
        return try #require(find())
    }
    func stop() async {
        try? await server.close().get()
        for wire in wires.withLockedValue({ $0 }) { await wire.close() }
    }
}

// MARK: - The gate

final class FakeOwner: P2PGateOwner, Sendable {
    struct State {
        var heldBlocks: [BlockID] = []
        var heldBytes: [[UInt8]] = []
        var hold: @Sendable (SignedBlockView) -> Bool = { _ in false }
        var drop: @Sendable (SignedBlockView) -> P2PDropReason? = { _ in nil }
        var chainID: Checksum256? = .zero
        var isNodeosReady = true
        var hasNodeosLeft = false
        var withheld: WithheldTransactions?
        var deferral: EventLoopFuture<Void>?
        var deferredQuestions = 0
        var nodeLinks: [NodeLink] = []
        var announcedHeight: UInt32?
        var areHandshakesPending = false
        /// Blocks that may be named only when a test says so, and the open questions about them.
        var unproved: Set<BlockID> = []
        var naming: [BlockID: EventLoopPromise<Bool>] = [:]
        var namingQuestions: [BlockID] = []
        /// Runs that begin with such a block get their verdicts only when a test gives them.
        var isSlow: @Sendable (SignedBlockView) -> Bool = { _ in false }
        var slowRuns: [(blocks: [BlockID], verdicts: EventLoopPromise<[P2POutgoingVerdict]>)] = []
    }
    let loop: any EventLoop
    let state = NIOLockedValueBox(State())
    var heldBlocks: [BlockID] { state.withLockedValue(\.heldBlocks) }

    init(loop: any EventLoop) { self.loop = loop }

    /// Waits until the gate has asked about so many slow runs, and returns the last of them.
    func slowRun(_ count: Int) async throws -> (blocks: [BlockID], verdicts: EventLoopPromise<[P2POutgoingVerdict]>) {
        try await eventually("run \(count) is asked about") { self.state.withLockedValue(\.slowRuns.count) >= count }
        return state.withLockedValue { $0.slowRuns[count - 1] }
    }

    /// Waits until the gate has asked whether it may name an unproved block, and answers.
    func answer(_ mayName: Bool, about id: BlockID) async throws {
        try await eventually("the gate asks") { self.state.withLockedValue { $0.naming[id] != nil } }
        let promise = try #require(state.withLockedValue { $0.naming.removeValue(forKey: id) })
        try await loop.submit { promise.succeed(mayName) }.get()
    }

    var chainID: Checksum256? { state.withLockedValue(\.chainID) }
    var nodeosHead: BlockID? { nil }
    var isNodeosReady: Bool { state.withLockedValue(\.isNodeosReady) }
    func outgoing(blocks: [SignedBlockView]) -> EventLoopFuture<[P2POutgoingVerdict]> {
        loop.preconditionInEventLoop()
        let (hold, isSlow) = state.withLockedValue { ($0.hold, $0.isSlow) }
        guard isSlow(blocks[0]) else { return loop.makeSucceededFuture(blocks.map { hold($0) ? .hold : .pass }) }
        let verdicts = loop.makePromise(of: [P2POutgoingVerdict].self)
        state.withLockedValue { $0.slowRuns.append((blocks.map(\.id), verdicts)) }
        return verdicts.futureResult
    }
    func mayName(_ id: BlockID) -> EventLoopFuture<Bool> {
        state.withLockedValue {
            $0.namingQuestions.append(id)
            guard $0.unproved.contains(id) else { return loop.makeSucceededFuture(true) }
            let promise = loop.makePromise(of: Bool.self)
            $0.naming[id] = promise
            return promise.futureResult
        }
    }
    func endOfDeferral() -> EventLoopFuture<Void>? {
        state.withLockedValue {
            if $0.deferral != nil { $0.deferredQuestions += 1 }
            return $0.deferral
        }
    }
    func incoming(block: SignedBlockView) -> P2PIncomingVerdict {
        loop.preconditionInEventLoop()
        return state.withLockedValue { $0.drop }(block).map { .drop($0) } ?? .pass
    }
    var withheld: WithheldTransactions? { state.withLockedValue(\.withheld) }
    func announced(_ head: AnnouncedHead) { state.withLockedValue { $0.announcedHeight = head.height } }
    func linked(_ links: [NodeLink]) { state.withLockedValue { $0.nodeLinks = links } }
    func handshakes(arePending: Bool) { state.withLockedValue { $0.areHandshakesPending = arePending } }
    func nodeosLeft() { state.withLockedValue { $0.hasNodeosLeft = true } }
    func held(block: SignedBlockView) {
        state.withLockedValue {
            $0.heldBlocks.append(block.id)
            $0.heldBytes.append(block.packed)
        }
    }
}

/// A gate and its owner, each on a thread of its own, with a fake nodeos behind it.
struct TestGate {
    let owner: FakeOwner
    let handle: NIOLoopBound<P2PGateHandle>
    let gate: NIOLoopBoundBox<P2PGate?>
    let loop: any EventLoop
    let port: Int
    let groupPort: Int
    let localPort: Int

    static func run(
        node: Int?, peers: [Int] = [], limits: P2PLimits = P2PLimits(), hold: Bool = false,
        chainID: Checksum256 = .zero, withheld: Set<TransactionID>? = nil, maxLinks: Int = 256, maxPerAddress: Int = 32,
        traffic: P2PEndpoint.Traffic = .all, members: [String] = [], isNodeosReady: Bool = true,
        _ body: (TestGate) async throws -> Void
    ) async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 2)
        let (loop, owner) = (group.next(), FakeOwner(loop: group.next()))
        owner.state.withLockedValue {
            $0.chainID = chainID
            $0.withheld = withheld.map { WithheldTransactions(limit: $0.count) }
            for id in withheld ?? [] { $0.withheld?.insert(id) }
            $0.isNodeosReady = isNodeosReady
        }
        if hold { owner.state.withLockedValue { $0.hold = { _ in true } } }
        let any = HostPort(host: "127.0.0.1", port: 0)
        let settings = NodeosSettings.P2P(
            node: node.map { HostPort(host: "127.0.0.1", port: $0) }, localListen: any,
            listeners: [P2PEndpoint(any, traffic: traffic)], groupListen: any,
            peers: peers.map { P2PEndpoint(HostPort(host: "127.0.0.1", port: $0), traffic: traffic) },
            maxLinks: maxLinks,
            maxLinksPerAddress: maxPerAddress, memberHosts: members)
        let (handle, gate) = try await owner.loop.submit {
            let handle = P2PGateHandle(
                gateLoop: loop, ownerQueue: WorkQueue(eventLoop: owner.loop, beside: nil), settings: settings,
                limits: limits, owner: owner,
                logger: Logger(label: "test", factory: { _ in SwiftLogNoOpLogHandler() }), now: { Instant(.now()) },
                wallClock: { 0 })
            return (NIOLoopBound(handle, eventLoop: owner.loop), handle.gate)
        }.get()
        try await owner.loop.flatSubmit { handle.value.start() }.get()
        let ports = try await loop.submit {
            gate.value?.listeners.map { $0.channel.localAddress?.port ?? 0 } ?? []
        }.get()
        let test = TestGate(
            owner: owner, handle: handle, gate: gate, loop: loop, port: ports[0], groupPort: ports[1],
            localPort: ports[2])
        do {
            try await body(test)
        } catch {
            Issue.record(error)
        }
        try await owner.loop.flatSubmit { handle.value.stop() }.get()
        #expect(try await test.openConnections == 0, "connections outlive the gate")
        try await group.shutdownGracefully()
    }

    func on<Result: Sendable>(_ body: @escaping @Sendable (P2PGate) throws -> Result) async throws -> Result {
        try await loop.submit { try body(try #require(gate.value)) }.get()
    }
    func onHandle<Result: Sendable>(_ body: @escaping @Sendable (P2PGateHandle) throws -> Result) async throws -> Result
    {
        try await owner.loop.submit { try body(handle.value) }.get()
    }
    /// Without the delay of the gate's reports.
    var status: StatusDocument.P2P {
        get async throws {
            var status = try await on(\.report.status)
            (status.held, status.released) = try await onHandle { ($0.status.held, $0.status.released) }
            return status
        }
    }
    var openConnections: Int { get async throws { try await on(\.ends.count) } }
    func release(_ index: Int) async throws { try await release(Frames.blocks[index]) }
    /// Returns when the gate has the block.
    func release(_ block: [UInt8], isFirstSender: Bool = true) async throws {
        try await onHandle { try $0.release(block, isFirstSender: isFirstSender) }
        try await onHandle { $0.commandsReceived() }.get()
    }

    /// An outside node that dialled, the local end that the gate dialled for it, past both handshakes.
    func link(_ node: FakeNode, _ mark: UInt8 = 1) async throws -> (outside: Wire, local: Wire) {
        let before = node.count
        let outside = try await Wire.dial(port)
        try await outside.send(Frames.handshake(mark))
        let local = try await node.wire(before)
        try await local.receives(Frames.handshake(mark))
        try await local.send(Frames.ownHandshake(mark &+ 1))
        try await outside.receives(Frames.ownHandshake(mark &+ 1))
        return (outside, local)
    }
}

/// Limits with short waits, for tests.
func quick(_ change: (inout P2PLimits) -> Void = { _ in }) -> P2PLimits {
    var limits = P2PLimits()
    limits.redialPause = .milliseconds(10)...(.milliseconds(100))
    limits.probePause = .milliseconds(5)...(.milliseconds(50))
    limits.sweepInterval = .milliseconds(20)
    limits.earlierVotesTime = .zero
    change(&limits)
    return limits
}
