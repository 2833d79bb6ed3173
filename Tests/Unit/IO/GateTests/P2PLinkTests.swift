// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Antelope
import Guard
import NIOConcurrencyHelpers
import NIOCore
import Testing

@testable import Gate

/// Links are opened, closed and reopened.
@Suite struct P2PLinkTests {
    /// Goes through the steps of a link's life. Either side may close after any of them.
    @Test func closingAtEveryPointClosesTheOtherSideAndLeavesNothing() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port, limits: quick(), hold: true) { gate in
            for point in 0..<8 {
                for closesOutside in [true, false] {
                    // Each handshake is unique, because that of an earlier link may still be on its way to nodeos.
                    let greeting = Frames.handshake(UInt8(100 + 2 * point + (closesOutside ? 1 : 0)))
                    let outside = try await Wire.dial(gate.port)
                    if point >= 1 { try await outside.send(Array(greeting.prefix(100))) }
                    if point >= 2 { try await outside.send(Array(greeting.dropFirst(100))) }
                    var local: Wire?
                    if point >= 3 { local = try await node.wire(thatGot: greeting) }
                    if point >= 4 { try await local?.send(Frames.notice(1)) }
                    if point >= 5 { try await local?.send(Frames.ownHandshake(8)) }
                    if point >= 6 { try await local?.send(Frames.block(point) + Frames.time(1)) }
                    if point >= 7 {
                        try await gate.release(6)
                        try await outside.send(Array(Frames.block(1).prefix(50)))
                    }
                    guard closesOutside || local != nil else {
                        await outside.close()
                        continue
                    }
                    await (closesOutside ? outside : local)?.close()
                    try await (closesOutside ? local : outside)?.closes("the other side, point \(point)")
                    try await eventually("nothing is left, point \(point)") { try await gate.openConnections == 0 }
                }
            }
        }
        await node.stop()
    }

    @Test func messagesSentBeforeACloseAreDelivered() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            let goAway = Frames.frame(2, [UInt8](repeating: 3, count: 33))
            for _ in 0..<20 {
                let (outside, local) = try await gate.link(node)
                try await local.send(goAway)
                await local.close()
                try await outside.closes()
                #expect(outside.bytes == Frames.ownHandshake(2) + goAway)
            }
        }
        await node.stop()
    }

    @Test func nodeossOwnTimeIsRead() async throws {
        // 2001-02-03T04:05:06.789Z; the gate's own clock stands at 0.
        let milliseconds: Int64 = 981_173_106_789
        let time = withUnsafeBytes(of: (milliseconds * 1_000_000).littleEndian, Array.init)
        let others = withUnsafeBytes(of: Int64.min, Array.init)
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            #expect(try await gate.on(\.nodeosClockOffset) == nil)
            let (outside, local) = try await gate.link(node)
            // An outside node's time is not taken for nodeos's, and an incomplete message is ignored.
            try await outside.send(Frames.frame(3, [UInt8](repeating: 0xff, count: 32)))
            try await local.receives(Frames.handshake(1) + Frames.frame(3, [UInt8](repeating: 0xff, count: 32)))
            #expect(try await gate.on(\.nodeosClockOffset) == 0x0202_0202_0202_0202 / 1_000_000)
            for message in [
                Frames.frame(3, others + others + time + others),
                Frames.frame(0, [UInt8](repeating: 9, count: 100) + time + [UInt8](repeating: 9, count: 300)),
            ] {
                try await local.send(Frames.time(3) + message + Frames.frame(3, Array(message.prefix(20))))
                try await eventually("the gate reads the bytes") {
                    try await gate.on(\.nodeosClockOffset) == milliseconds
                }
            }
        }
        await node.stop()
    }

    /// Transactions from a message queue are withheld on the way out only. Incoming ones pass.
    @Test(arguments: TransactionForms.all)
    func withheldTransactionsAreKeptFromEveryLinkInEveryForm(kept: [UInt8]) async throws {
        let other = TransactionForms.content([1] + TransactionForms.plain.dropFirst())
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port, withheld: [TransactionForms.id]) { gate in
            for mark in [1, 3] as [UInt8] {
                let (outside, local) = try await gate.link(node, mark)
                let broken = Frames.frame(8, Array(kept.dropLast()))
                let first = Frames.notice(1) + Frames.frame(8, kept) + Frames.frame(8, other) + broken
                // The withheld transaction arrives once in one piece, and once in two.
                try await local.send(first)
                try await local.send(Array(Frames.frame(8, kept).prefix(9)))
                try await outside.receives(
                    Frames.ownHandshake(mark + 1) + Frames.notice(1) + Frames.frame(8, other) + broken)
                try await local.send(Array(Frames.frame(8, kept).dropFirst(9)) + Frames.notice(2))
                try await outside.receives(
                    Frames.ownHandshake(mark + 1) + Frames.notice(1) + Frames.frame(8, other) + broken
                        + Frames.notice(2))
                try await outside.send(Frames.frame(8, kept))
                try await local.receives(Frames.handshake(mark) + Frames.frame(8, kept))
            }
            #expect(try await gate.onHandle(\.withheldTransactions) == 4)
        }
        await node.stop()
    }

    @Test func whenBothEndsAreDialledTheGateSpeaksFirst() async throws {
        let (node, peer) = (try await FakeNode.start(), try await FakeNode.start())
        try await TestGate.run(node: node.port, peers: [peer.port], limits: quick()) { gate in
            let (local, outside) = (try await node.wire(0), try await peer.wire(0))
            try await eventually("a handshake comes") { local.bytes.count > 4 && Frames.split(local.bytes).count == 1 }
            let opening = local.bytes
            var frame = ByteBuffer(bytes: opening)
            let header = frame.readMultipleIntegers(endianness: .little, as: (UInt32, UInt8, UInt16).self)
            let (length, type, networkVersion) = try #require(header)
            let chainID = frame.readBytes(length: 32)
            #expect(Int(length) == opening.count - MemoryLayout<UInt32>.size)
            #expect(P2PMessageType(code: UInt32(type)) == .handshake)
            #expect(networkVersion == 1212)
            #expect(chainID == [UInt8](repeating: 0, count: 32))
            // The gate drops what nodeos sends before its handshake, and forwards the rest.
            try await local.send(Frames.notice(1) + Frames.block(0) + Frames.ownHandshake(1) + Frames.time(2))
            try await outside.receives(Frames.ownHandshake(1) + Frames.time(2))
            try await outside.send(Frames.notice(3) + Frames.handshake(4))
            // Spring can act on a notice only once it knows the node's head.
            try await local.receives(opening + Frames.handshake(4) + Frames.notice(3))
            try await gate.release(0)
            try await outside.receives(Frames.ownHandshake(1) + Frames.time(2) + Frames.block(0))
            let status = try await gate.status
            #expect(status.peers.map(\.linked) == [true] && status.links.map(\.direction) == ["out"])
        }
        await node.stop()
        await peer.stop()
    }

    @Test func withoutTheChainsIDNoPeerIsDialled() async throws {
        let (node, peer) = (try await FakeNode.start(), try await FakeNode.start())
        try await TestGate.run(node: node.port, peers: [peer.port], limits: quick()) { gate in
            _ = try await peer.wire(0)
            gate.owner.state.withLockedValue { $0.chainID = nil }
            try await eventually("the gate knows it") { try await gate.on(\.facts.chainID) == nil }
            let before = peer.count
            try await peer.wire(0).close()
            try await eventually("the link is gone") { try await gate.openConnections == 0 }
            try await Task.sleep(for: .milliseconds(300))
            #expect(peer.count == before)
            gate.owner.state.withLockedValue { $0.chainID = .zero }
            _ = try await peer.wire(before)
        }
        await node.stop()
        await peer.stop()
    }

    @Test func aLostPeerIsRedialledAtOnceAndThenWithBackOff() async throws {
        let (node, peer) = (try await FakeNode.start(), try await FakeNode.start())
        try await TestGate.run(node: node.port, peers: [peer.port], limits: quick()) { gate in
            for round in 0..<5 {
                let outside = try await peer.wire(round)
                try await eventually("both ends are there") { node.count > round }
                let local = try await node.wire(round)
                await (round.isMultiple(of: 2) ? outside : local).close()
            }
            await peer.stop()
            try await eventually("dialling fails") { (try await gate.status.peers.first?.failures ?? 0) >= 10 }
            let start = NIODeadline.now()
            let failures = try await gate.status.peers.first?.failures ?? 0
            try await eventually("dialling fails again") {
                (try await gate.status.peers.first?.failures ?? 0) >= failures + 3
            }
            #expect(NIODeadline.now() - start > .milliseconds(120), "the pause does not grow")
            #expect(try await gate.status.peers.first?.lastFailure?.hasPrefix("cannot be dialled") == true)
            let again = try await FakeNode.start(port: peer.port)
            _ = try await again.wire(0)
            await again.stop()
        }
        await node.stop()
    }

    @Test func allLinksReturnAtOnceWhenNodeosDoes() async throws {
        let (node, peer) = (try await FakeNode.start(), try await FakeNode.start())
        var limits = quick()
        // Only the probe for nodeos may trigger a fast redial.
        limits.redialPause = .milliseconds(10)...(.seconds(60))
        try await TestGate.run(node: node.port, peers: [peer.port], limits: limits) { gate in
            _ = try await peer.wire(0)
            await node.stop()
            try await eventually("the gate finds nodeos unreachable") {
                try await gate.on(\.nodeos.wait.isOver) == false
            }
            // A node that dials now has to wait.
            let outside = try await Wire.dial(gate.port)
            try await outside.send(Frames.handshake(5))
            try await Task.sleep(for: .milliseconds(300))
            #expect(!outside.isClosed)
            let before = peer.count
            let start = NIODeadline.now()
            let again = try await FakeNode.start(port: node.port)
            _ = try await peer.wire(before)
            try await eventually("the one that waited is through") {
                for index in 0..<again.count {
                    if try await again.wire(index).bytes == Frames.handshake(5) { return true }
                }
                return false
            }
            #expect(NIODeadline.now() - start < .seconds(2))
            await again.stop()
        }
        await peer.stop()
    }

    @Test func noLinkComesToANodeosThatWouldNotGetAllBlocks() async throws {
        let (node, peer) = (try await FakeNode.start(), try await FakeNode.start())
        var limits = quick()
        limits.readyTime = .seconds(60)
        try await TestGate.run(node: node.port, peers: [peer.port], limits: limits) { gate in
            _ = try await peer.wire(0)
            gate.owner.state.withLockedValue { $0.isNodeosReady = false }
            await node.stop()
            try await eventually("the gate finds nodeos unreachable") {
                try await gate.on(\.nodeos.wait.isOver) == false
            }
            let again = try await FakeNode.start(port: node.port)
            // The gate may have dialled the peer just before it missed nodeos.
            try await eventually("the gate probes nodeos") { again.count > 3 }
            let (before, probes) = (peer.count, again.count)
            try await eventually("the gate keeps probing nodeos") { again.count > probes + 3 }
            #expect(try await gate.on(\.nodeos.wait.isOver) == false && peer.count == before)
            gate.owner.state.withLockedValue { $0.isNodeosReady = true }
            _ = try await peer.wire(before)
            await again.stop()
        }
        await peer.stop()
    }

    @Test func aGateThatHasJustStartedAlsoWaitsUntilNodeosWouldGetAllBlocks() async throws {
        let (node, peer) = (try await FakeNode.start(), try await FakeNode.start())
        let limits = quick { $0.readyTime = .seconds(60) }
        try await TestGate.run(node: node.port, peers: [peer.port], limits: limits, isNodeosReady: false) { gate in
            try await eventually("nodeos is looked for again and again") { node.count > 3 }
            #expect(peer.count == 0)
            gate.owner.state.withLockedValue { $0.isNodeosReady = true }
            _ = try await peer.wire(0)
        }
        await node.stop()
        await peer.stop()
    }

    @Test func aLinkThatWaitsTooLongForNodeosIsClosed() async throws {
        let node = try await FakeNode.start()
        await node.stop()
        let limits = quick {
            $0.joinTimeout = .milliseconds(200)
            $0.helloTimeout = .milliseconds(100)
        }
        try await TestGate.run(node: node.port, limits: limits) { gate in
            let outside = try await Wire.dial(gate.port)
            try await outside.send(Frames.handshake(5))
            try await outside.closes()
            try await eventually("no link is left") { try await gate.status.links.isEmpty }
        }
    }

    @Test func nodeosMayDialItsGate() async throws {
        let peers = [try await FakeNode.start(), try await FakeNode.start()]
        try await TestGate.run(node: nil, peers: peers.map(\.port), limits: quick()) { gate in
            for (index, peer) in peers.enumerated() {
                let local = try await Wire.dial(gate.localPort)
                try await local.send(Frames.ownHandshake(1))
                let outside = try await peer.wire(0)
                try await outside.receives(Frames.ownHandshake(1))
                try await outside.send(Frames.handshake(2))
                try await local.receives(Frames.handshake(2))
                #expect(
                    try await gate.status.links.map(\.direction) == Array(repeating: "nodeos", count: index + 1))
            }
            try await Wire.dial(gate.localPort).closes("one more than there are peers")
            try await Wire.dial(gate.port).closes("without node nobody gets in")
            try await gate.release(0)
            for peer in peers { try await peer.wire(0).receives(Frames.ownHandshake(1) + Frames.block(0)) }
        }
        for peer in peers { await peer.stop() }
    }

    @Test func aDeadPeerDoesNotGetEveryConnectionOfNodeos() async throws {
        let (dead, living) = (try await FakeNode.start(), try await FakeNode.start())
        await dead.stop()
        try await TestGate.run(node: nil, peers: [dead.port, living.port], limits: quick()) { gate in
            let first = try await Wire.dial(gate.localPort)
            try await eventually("it waits for the dead peer") { try await gate.status.links.count == 1 }
            await first.close()
            try await eventually("no link is left") { try await gate.status.links.isEmpty }
            try await Wire.dial(gate.localPort).send(Frames.ownHandshake(1))
            try await living.wire(0).receives(Frames.ownHandshake(1))
        }
        await living.stop()
    }

    @Test func aRefusedOpeningSaysWhy() async throws {
        let (node, peer) = (try await FakeNode.start(), try await FakeNode.start())
        try await TestGate.run(node: node.port, peers: [peer.port], limits: quick()) { gate in
            let local = try await node.wire(0)
            try await local.send(Frames.frame(2, [3] + [UInt8](repeating: 0, count: 32)))
            try await eventually("the gate's status has nodeos's reason") {
                (try await gate.status.peers.first?.lastFailure ?? "").contains("it is on another chain")
            }
        }
        await node.stop()
        await peer.stop()
    }

    /// Two gates that dial each other have two links, and nodeos wants one.
    @Test(arguments: [true, false]) func aPeerThatIsAlreadyLinkedIsNotRedialledAtOnce(byLocal: Bool) async throws {
        let (node, peer) = (try await FakeNode.start(), try await FakeNode.start())
        let limits = quick {
            $0.redialPause = .milliseconds(5)...(.milliseconds(5))
            $0.duplicatePause = .milliseconds(800)
        }
        try await TestGate.run(node: node.port, peers: [peer.port], limits: limits) { gate in
            let (local, outside) = (try await node.wire(0), try await peer.wire(0))
            try await local.send(Frames.ownHandshake(1))
            try await outside.send(Frames.handshake(4))
            try await eventually("the link stands") { try await gate.status.links.first?.up == true }
            let start = NIODeadline.now()
            let end = byLocal ? local : outside
            try await end.send(Frames.frame(2, [2] + [UInt8](repeating: 0, count: 35)))
            await end.close()
            _ = try await peer.wire(1)
            #expect(NIODeadline.now() - start >= .milliseconds(800), "it was dialled again at once")
            #expect(try await gate.status.peers.first?.failures == 0)
        }
        await node.stop()
        await peer.stop()
    }

    /// nodeos would refuse the peer's link as a duplicate of the unlisted node's.
    @Test func anUnlistedNodeThatClaimsAPeersIDCostsNoLinkToThatPeer() async throws {
        let (node, peer) = (try await FakeNode.start(), try await FakeNode.start())
        let limits = quick { $0.duplicatePause = .seconds(3600) }
        try await TestGate.run(node: node.port, peers: [peer.port], limits: limits) { gate in
            let real = Frames.handshake(4, asUnlisted: false)
            let (local, outside) = (try await node.wire(0), try await peer.wire(0))
            try await local.send(Frames.ownHandshake(1))
            try await outside.send(real)
            try await eventually("nodeos gets the peer's id") { local.bytes.suffix(real.count) == real[...] }
            // The peer's address has two places, and the next link is an unlisted node's.
            for mark in [10, 20] as [UInt8] { _ = try await gate.link(node, mark) }
            let unlisted = try await Wire.dial(gate.port)
            try await unlisted.send(real + real)
            let marked = try await node.wire(3)
            try await marked.receives(Frames.handshake(4) + Frames.handshake(4))
            try await marked.send(Frames.ownHandshake(1))
            try await eventually("all links are up") { try await gate.status.links.count(where: \.up) == 4 }
            let nodes = try await gate.on(\.report.outsideNodes)
            #expect(Set(nodes).count == 4, "the checks count the unlisted node as the peer")
            await outside.close()
            _ = try await peer.wire(1)
        }
        await node.stop()
        await peer.stop()
    }
}
