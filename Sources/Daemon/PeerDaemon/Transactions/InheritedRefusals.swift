// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Configuration
import HTTP
import Logging
import NIOCore
import NIOHTTP1
import Raft
import ReplicatedState
import Vocabulary

/// The `RefusedMessages` of the other regions, whose logs this one does not have. Say east refuses message 7 just before a
/// switchover, and the broker drops the acknowledgement. West then gets that message, and must not execute it.
///
/// Each peer asks after each activation and each start, so that a later leader need not wait. It asks all peers, because any one
/// may lag. A refusal goes into this region's log when the broker delivers its message. Runs on the node's event loop.
final class InheritedRefusals {
    /// Allows for a new TLS connection and a large answer at round trips of 600 ms.
    private static let timeout = TimeAmount.seconds(15)
    /// A peer is heard if a poll has come back within this time.
    private static let contactMS = 5000.0
    /// How often an incomplete inquiry is reviewed.
    private static let interval = Duration.milliseconds(500)

    private struct Source: Hashable {
        let region: String
        let peer: Region.Member
    }

    private let beacon: RegionBeacon
    /// Called when the queue need not wait any longer.
    var onRelease: () -> Void = {}
    /// No region has produced before the first activation.
    private var activation = Epoch.first
    private var inquiry: RefusalInquiry<Source>?
    private var records: [Source: RefusedMessages] = [:]
    private var answeredRegions: Set<String> = []
    private lazy var timer = WakeTimer(on: beacon.group.eventLoop) { [weak self] in self?.review() }

    init(_ beacon: RegionBeacon) { self.beacon = beacon }

    var holdsQueue: Bool { inquiry?.holdsQueue ?? false }

    subscript(digest: Checksum256) -> UInt64? { records.values.lazy.compactMap { $0[digest] }.first }

    /// Must be called after anything that may have activated the region.
    func follow() {
        let own = beacon.group.replica.state.region
        guard own.activity == .active, own.activatedEpoch != activation else { return }
        let sources = beacon.regions.flatMap { region in region.peers.map { Source(region: region.name, peer: $0) } }
        // A region that is added after the activation has refused nothing.
        (activation, answeredRegions) = (own.activatedEpoch, [])
        guard !sources.isEmpty else { return }
        inquiry = RefusalInquiry(sources, at: Clock.now())
        timer.wake(by: Clock.now() + Self.interval)
        for source in sources { ask(source) }
    }

    func stop() {
        inquiry = nil
        timer.cancel()
    }

    private func review() {
        let (now, wasHeld) = (Clock.now(), holdsQueue)
        let due = inquiry?.step(at: now) { [beacon] source in
            let contact = beacon.contacts(with: source.region, at: now).first { $0.id == source.peer.id }
            return (contact?.ageMS?.value ?? .infinity) < Self.contactMS
        }
        for source in due ?? [] { ask(source) }
        if inquiry?.isComplete == false { timer.wake(by: now + Self.interval) }
        guard wasHeld, !holdsQueue else { return }
        for region in beacon.regions where !answeredRegions.contains(region.name) {
            beacon.group.logger.notice(
                """
                region \(region.name) has not said which messages of the queue it refused; \
                any that the broker still has are executed again
                """)
        }
        onRelease()
    }

    private func ask(_ source: Source) {
        let call = HTTPCall(
            .GET, source.peer.api.appending(Endpoints.regionRefusals.path),
            headers: ["accept": "application/octet-stream"], timeout: Self.timeout,
            maxAnswerBytes: RefusedMessages.maxBytes)
        beacon.send(call).assumeIsolated().whenComplete { [weak self, asked = activation] result in
            guard let self, asked == activation else { return }
            take(try? result.get(), from: source)
            review()
        }
    }

    private func take(_ answer: HTTPAnswer?, from source: Source) {
        if let answer, answer.status == .ok, let record = RefusedMessages(encoded: Array(answer.body.readableBytesView))
        {
            records[source] = record
            answeredRegions.insert(source.region)
            inquiry?.answered(source)
        } else {
            inquiry?.failed(source, at: Clock.now())
        }
    }
}
