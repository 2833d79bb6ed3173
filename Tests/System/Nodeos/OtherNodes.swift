// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys

@testable import Harness

// What nodes outside the group do at a gate.

extension Machine {
    /// More than the gate and the kernel buffer for one link, even after a minute of slow reading.
    private static let (largeTransactions, largeSize) = (24, 400_000)

    /// nodeos relays blocks only to a node whose handshake named its head.
    private func watch() async throws -> LinkWatch {
        try await value("a link gets blocks") {
            let opening = try RawLink.handshake(try await self.nodeos.info(), version: 1216)
            let link = LinkWatch(port: self.gatePort, opening: opening)
            let goal = try await self.nodeos.head().number + 5
            try await eventually("the chain continues") { try await self.nodeos.head().number >= goal }
            if link.seen.blocks.count >= 3 { return link }
            link.stop()
            return nil
        }
    }

    /// Links to this gate and to the other one's. The first reads slowly, and has a backlog.
    func watchWithBacklog(beside other: Machine) async throws -> (slow: LinkWatch, fast: LinkWatch) {
        let (slow, fast) = (try await watch(), try await other.watch())
        slow.set(isSlow: true)
        do { try await fillLinks() } catch {
            for link in [slow, fast] { link.stop() }
            throw error
        }
        return (slow, fast)
    }

    private func fillLinks() async throws {
        let tail = [UInt8](repeating: 0, count: Self.largeSize)
        for _ in 0..<Self.largeTransactions {
            try await eventually("nodeos takes a large transaction") {
                let transaction = try NewAccount.transaction(try await self.nodeos.info(), tail: tail)
                try await self.nodeos.ask("/v1/chain/send_transaction", transaction)
                return true
            }
        }
    }

    /// - Parameter info: an answer of `get_info`, whose blocks the unlisted node says that it has.
    func receiveFromUnlistedNode(_ blocks: [[UInt8]], claiming info: JSON) async throws {
        let (port, session) = (gatePort, try RawLink.handshake(info) + blocks.flatMap { RawLink.frame(7, $0) })
        try await offload {
            let link = try RawLink(port: port)
            try link.send(session)
            _ = try link.isClosed(within: .milliseconds(200))
        }
    }
}

extension Nodeos {
    func block(_ id: String) async throws -> SignedBlock {
        let json = try await ask("/v1/chain/get_raw_block", ["block_num_or_id": .string(id)])
        return try SignedBlock(json: Array(json.line.utf8))
    }
}

extension SignedBlock {
    /// All that an unlisted node could predict.
    var unsignedCopy: [UInt8] {
        var copy = bytes
        copy.replaceSubrange(header.packedSize..<header.packedSize + 66, with: Signature.zero.packed)
        return copy
    }
}
