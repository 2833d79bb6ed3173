// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import HTTP
import NIOCore

/// The calls with which `prodha reinit` and `prodha snapshot` reach the peers. They block like `wait(for:)`.
extension Inspector {
    /// Parts that are on their way at once, so that a round trip does not limit the rate.
    static let partsInFlight = 16
    private static let partTimeoutMS: Int64 = 60_000
    private static let attemptsForAPart = 5
    /// A peer has to ask its nodeos, which may be busy.
    private static let questionTimeoutMS: Int64 = 10_000

    package func snapshots(of peer: PeerTarget) throws(CommandError) -> SnapshotsDocument {
        try answer(of: peer, send(Endpoints.snapshots, to: peer, timeoutMS: Self.questionTimeoutMS))
    }

    /// The answers of those peers that give one.
    package func blockIDs(at number: UInt32, of peers: [PeerTarget]) -> [(peer: PeerTarget, ids: BlockIDDocument)] {
        let calls = peers.map {
            send(Endpoints.blockID, query: "num=\(number)", to: $0, timeoutMS: Self.questionTimeoutMS)
        }
        return zip(peers, calls).compactMap { peer, call in
            (try? answer(of: peer, call) as BlockIDDocument).map { (peer, $0) }
        }
    }

    package func call<Change, Result: Document>(
        _ endpoint: OperatorEndpoint<Change, Result>, _ change: Change, at peer: PeerTarget, who: String
    ) throws(CommandError) -> Result {
        let body = RequestMetadata(who: who).body(requesting: change)
        return try answer(of: peer, send(endpoint, to: peer, body: body, timeoutMS: Self.questionTimeoutMS))
    }

    /// Gives `take` the parts of a kept snapshot, in order.
    package func fetch(
        _ block: BlockID, bytes: UInt64, from peer: PeerTarget, take: ([UInt8]) throws(CommandError) -> Void
    ) throws(CommandError) {
        let step = SnapshotsDocument.partBytes
        func request(_ offset: UInt64) -> EventLoopFuture<HTTPAnswer> {
            send(
                Endpoints.snapshotContent, query: "block_id=\(block.hex)&offset=\(offset)", to: peer,
                timeoutMS: Self.partTimeoutMS, maxBytes: step)
        }
        var unasked = stride(from: 0, to: bytes, by: step).makeIterator()
        var window: [(offset: UInt64, call: EventLoopFuture<HTTPAnswer>)] = []
        var failures = 0
        while true {
            while window.count < Self.partsInFlight, let offset = unasked.next() {
                window.append((offset, request(offset)))
            }
            guard let (offset, call) = window.first else { return }
            let part: ByteBufferView
            do {
                part = try body(of: peer, call)
            } catch {
                failures += 1
                guard failures < Self.attemptsForAPart, error.exitCode == OutcomeKind.unreachable.exitCode else {
                    throw error
                }
                Pause.until(.now + .seconds(failures))
                window[0].call = request(offset)
                continue
            }
            failures = 0
            window.removeFirst()
            guard UInt64(part.count) == min(UInt64(step), bytes - offset) else {
                throw .unreachable("the snapshot at \(peer.name) does not have the size that its record says")
            }
            try take(part.withUnsafeBytes { [UInt8]($0) })
        }
    }

    private func answer<Result: Document>(of peer: PeerTarget, _ call: EventLoopFuture<HTTPAnswer>)
        throws(CommandError) -> Result
    {
        let json = try body(of: peer, call)
        do { return try Result(json: json) } catch { throw .unreachable("\(peer.name) gives a bad answer: \(error)") }
    }

    private func body(of peer: PeerTarget, _ call: EventLoopFuture<HTTPAnswer>) throws(CommandError) -> ByteBufferView {
        let answer: HTTPAnswer
        do { answer = try wait(for: call) } catch { throw .unreachable("\(peer.name) does not answer: \(error)") }
        if answer.status == .ok { return answer.body.readableBytesView }
        let message = (try? ErrorDocument(json: answer.body.readableBytesView))?.message ?? answer.status.reasonPhrase
        let text = "\(peer.name): \(printable(message, limit: 1000))"
        if [.unauthorized, .forbidden].contains(answer.status) { throw .denied("\(text); \(CredentialChoice.remedy)") }
        guard answer.status.code < 500 else { throw .unreachable(text) }
        throw CommandError(text, name: OutcomeKind.refused.rawValue, exitCode: OutcomeKind.refused.exitCode)
    }
}
