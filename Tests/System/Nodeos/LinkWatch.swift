// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import Synchronization

@testable import Harness

/// An outside node that only listens to one gate, on a thread of its own, and notes what it is sent.
final class LinkWatch: Sendable {
    struct Seen {
        var blocks: [BlockHeader] = []
        /// The ids in votes and block notices.
        var named: Set<BlockID> = []
        var hasEnded = false
    }

    /// The pause after each read of a slow link. It lets about 100 kB a second pass.
    private static let slowPause = 0.6
    private static let keepAliveInterval = Duration.seconds(2)

    private let state = Mutex((seen: Seen(), isSlow: false, stops: false))

    var seen: Seen { state.withLock { $0.seen } }

    /// - Parameter opening: the handshake, and what follows it.
    init(port: Int, opening: [UInt8]) {
        Thread.detachNewThread { [self] in
            defer { state.withLock { $0.seen.hasEnded = true } }
            try? listen(to: port, opening: opening)
        }
    }

    func set(isSlow: Bool) { state.withLock { $0.isSlow = isSlow } }

    func stop() { state.withLock { $0.stops = true } }

    private func listen(to port: Int, opening: [UInt8]) throws {
        let link = try RawLink(port: port)
        try link.send(opening)
        var sentAt = ContinuousClock.now
        link.afterRead = { [self, unowned link] in
            if ContinuousClock.now - sentAt > Self.keepAliveInterval {
                sentAt = .now
                let time = RawLink.little(Int64(Date().timeIntervalSince1970 * 1e9))
                try link.send(RawLink.frame(3, [UInt8](repeating: 0, count: 16) + time + RawLink.little(Int64(0))))
            }
            if state.withLock({ $0.isSlow && !$0.stops }) { Thread.sleep(forTimeInterval: Self.slowPause) }
        }
        while !state.withLock({ $0.stops }), let frame = try link.receive(within: .seconds(120)) { try note(frame) }
    }

    private func note(_ frame: RawLink.Frame) throws {
        let header = frame.kind == 7 ? try BlockHeader(parsingPrefixOf: frame.content) : nil
        // A notice has the parent's id first.
        let id = [9: frame.content.prefix(32), 11: frame.content.suffix(32)][frame.kind]
        state.withLock { state in
            if let header { state.seen.blocks.append(header) }
            if let id = id.flatMap({ Checksum256(Array($0)) }) { state.seen.named.insert(BlockID(id)) }
        }
    }
}
