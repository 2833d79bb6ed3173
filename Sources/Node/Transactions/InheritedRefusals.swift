// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import Configuration
import HTTP
import NIOCore
import ProducerHA

/// The `RefusedMessages` of the other regions, whose logs this one does not have. Say east refuses message 7 just before a
/// switchover, and the broker drops the acknowledgement. West then gets that message, and must not execute it.
///
/// Each peer asks once for each activation, so that a later leader need not wait. It asks all peers, because any one may lag.
/// Runs on the node's event loop.
final class InheritedRefusals {
    /// How long the queue waits for a region that is lost.
    private static let timeout = TimeAmount.seconds(2)

    private let beacon: RegionBeacon
    /// No region has produced before the first activation.
    private var activation = Epoch.first
    private var openQuestions = 0
    /// By region.
    private var records: [String: [RefusedMessages]] = [:]

    init(_ beacon: RegionBeacon) { self.beacon = beacon }

    /// The queue must not be consumed meanwhile.
    var isAsking: Bool { openQuestions > 0 }

    subscript(digest: Checksum256) -> UInt64? { records.values.joined().lazy.compactMap { $0[digest] }.first }

    /// - Parameter answered: called for each region that this call asks, when its peers have answered or failed.
    func follow(then answered: @escaping () -> Void) {
        let group = beacon.group
        guard group.replica.state.region.activity == .active, !isAsking else { return }
        let current = group.replica.state.region.activatedEpoch
        guard current != activation else { return }
        (activation, openQuestions) = (current, beacon.regions.count)
        for region in beacon.regions {
            let calls = region.peers.map { fetch(from: $0.api) }
            EventLoopFuture.whenAllComplete(calls, on: group.eventLoop).assumeIsolated().whenSuccess { [self] results in
                keep(results.compactMap { try? $0.get() }, of: region.name)
                openQuestions -= 1
                answered()
            }
        }
    }

    private func fetch(from api: ServiceURL) -> EventLoopFuture<RefusedMessages?> {
        let call = HTTPCall(
            .GET, api.appending(Endpoints.regionRefusals.path), headers: ["accept": "application/octet-stream"],
            timeout: Self.timeout, maxAnswerBytes: RefusedMessages.maxBytes)
        return beacon.forwardingClient.send(call).map {
            $0.status == .ok ? RefusedMessages(encoded: Array($0.body.readableBytesView)) : nil
        }
    }

    private func keep(_ answers: [RefusedMessages], of region: String) {
        guard answers.isEmpty else {
            records[region] = answers
            return
        }
        beacon.group.logger.notice(
            """
            region \(region) is down or runs an older version, and has not said which messages of the queue it refused; \
            any that the broker still has are executed again
            """)
    }
}
