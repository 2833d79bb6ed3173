// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import Checks
import CommandKit
import HTTP
import NIOCore
import NIOHTTP1

extension ClusterClient {
    /// Parts that are on their way at once, each on a connection of its own. A lost packet slows only one of them.
    static let partsInFlight = 32
    /// Parts that are asked for and not yet taken, at most 24 MiB. The other connections continue while one part is late.
    private static let partsAhead = 3 * partsInFlight
    private static let partTimeoutMS: Int64 = 60_000
    /// In a row, without a new part.
    private static let mostAttempts = 5

    /// Gives `take` these bytes of a kept snapshot, in order. It blocks like `wait(for:)`.
    /// - Parameter compressed: a wish. The answer says whether a part is compressed.
    package func fetch(
        _ block: BlockID, bytes: Range<UInt64>, compressed: Bool, from peer: PeerTarget,
        take: ([UInt8]) throws(CommandError) -> Void
    ) throws(CommandError) {
        let step = SnapshotsDocument.partBytes
        let query = "block_id=\(block.hex)" + (compressed ? "&compression=\(SnapshotsDocument.compression)" : "")
        let calls = NIOLoopBoundBox.makeBoxSendingValue(CallQueue(width: Self.partsInFlight), eventLoop: eventLoop)
        func request(_ offset: UInt64) -> EventLoopFuture<HTTPAnswer> {
            eventLoop.flatSubmit {
                calls.value.add(on: self.eventLoop) {
                    self.send(
                        Endpoints.snapshotContent, query: "\(query)&offset=\(offset)", to: peer,
                        timeoutMS: Self.partTimeoutMS, maxBytes: step, isBulk: true)
                }
            }.map { answer in
                // On the event loop, because the caller's thread limits a copy on a local network: it hashes and writes.
                // A damaged part stays as it is, and is reported below.
                guard answer.status == .ok, let part = answer.snapshotPart else { return answer }
                var plain = answer
                (plain.headers, plain.body) = ([:], ByteBuffer(bytes: part))
                return plain
            }
        }
        func dropUnsent() { eventLoop.execute { calls.value.dropWaiting() } }
        defer { dropUnsent() }

        var (offset, failures) = (bytes.lowerBound, 0)
        var window: [EventLoopFuture<HTTPAnswer>] = []
        while offset < bytes.upperBound {
            let offsets = stride(from: offset, to: bytes.upperBound, by: step).prefix(Self.partsAhead)
            window += offsets.dropFirst(window.count).map(request)
            let answer: HTTPAnswer
            do {
                let call = window.removeFirst()
                answer = try PeerReply { try wait(for: call) }.success(of: peer)
            } catch {
                failures += 1
                guard failures < Self.mostAttempts, error.kind == .unreachable else {
                    throw error
                }
                // The same outage has hit the later parts, and must cost one pause, not one for each.
                window = []
                dropUnsent()
                Pause.until(.now + .seconds(failures))
                continue
            }
            guard let part = answer.snapshotPart else { throw .unreachable("\(peer.name) sends a damaged part") }
            guard UInt64(part.count) == min(UInt64(step), bytes.upperBound - offset) else {
                throw .unreachable("the snapshot at \(peer.name) does not have the size that its record says")
            }
            try take(part)
            (offset, failures) = (offset + UInt64(part.count), 0)
        }
    }
}

extension HTTPAnswer {
    fileprivate var snapshotPart: [UInt8]? {
        let isCompressed = headers.first(name: "content-type") == SnapshotsDocument.compressedType
        return body.withUnsafeReadableBytes {
            isCompressed ? SnapshotPart.decompress($0, limit: SnapshotsDocument.partBytes) : Array($0)
        }
    }
}

/// Makes calls in order, and only so many at a time. Confined to the event loop.
private final class CallQueue {
    private var free: Int
    private var waiting: [EventLoopPromise<Void>] = []

    init(width: Int) { free = width }

    func add(on loop: any EventLoop, _ call: @escaping () -> EventLoopFuture<HTTPAnswer>) -> EventLoopFuture<HTTPAnswer>
    {
        let turn = loop.makePromise(of: Void.self)
        waiting.append(turn)
        defer { startNext() }
        return turn.futureResult.assumeIsolated().flatMap { [self] in
            let answer = call()
            answer.assumeIsolated().whenComplete { _ in
                self.free += 1
                self.startNext()
            }
            return answer
        }.nonisolated()
    }

    func dropWaiting() {
        while let turn = waiting.popLast() { turn.fail(HTTPClientError.cancelled) }
    }

    private func startNext() {
        guard free > 0, !waiting.isEmpty else { return }
        free -= 1
        waiting.removeFirst().succeed()
    }
}
