// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Antelope
import Checks
import HTTP
import NIOCore
import NIOHTTP1
import SwitchEngine
import Vocabulary

/// The client with which a switch talks to one region's peers. It finds the leader again in every round, and does not
/// wait for silent peers once a quorum has answered. It blocks the calling thread.
struct RegionGroup: Sendable {
    /// The timeouts are short, because production may be stopped while they run.
    struct Limits: Sendable {
        /// The timeout of a status request.
        var statusMS: Int64 = 1_000
        /// The timeout of a change. The next round of statuses shows whether it took effect.
        var answerMS: Int64 = 2_000
    }

    let name: String
    private let targets: [PeerTarget]
    private let client: ClusterClient
    private let limits: Limits

    init(_ region: RegionView, _ client: ClusterClient, _ limits: Limits) {
        self.limits = limits
        name = region.label
        targets = region.peers.map(\.report.target)
        self.client = client
    }

    /// Asks all peers for their status, and waits until the leader and a quorum have answered, or all peers.
    func status() -> RegionStatus { requestStatus()() }

    /// Starts `status()` and returns the function that waits for it, so that two regions can be asked at once.
    /// - Parameter isComplete: the round also continues until this holds.
    func requestStatus(until isComplete: @escaping @Sendable (RegionStatus) -> Bool = { _ in true }) -> () ->
        RegionStatus
    {
        let promise = client.eventLoop.makePromise(of: RegionStatus.self)
        let unanswered: RegionStatus = RegionStatus(name: name, reports: [])
        client.eventLoop.execute {
            let round = Round(promise, expected: targets.count, until: isComplete)
            for target in targets {
                client.ask(target, timeoutMS: limits.statusMS).assumeIsolated().whenSuccess(round.take)
            }
            if targets.isEmpty { promise.succeed(unanswered) }
        }
        // The promise never fails: a peer that does not answer is one of the reports.
        return { (try? promise.futureResult.wait()) ?? unanswered }
    }

    /// Collects the answers of one round until there are enough.
    final class Round {
        private let expected: Int
        private let isComplete: (RegionStatus) -> Bool
        private var reports: [StatusReply] = []
        private var promise: EventLoopPromise<RegionStatus>?

        init(
            _ promise: EventLoopPromise<RegionStatus>, expected: Int, until isComplete: @escaping (RegionStatus) -> Bool
        ) {
            self.promise = promise
            self.expected = expected
            self.isComplete = isComplete
        }

        func take(_ report: StatusReply) {
            reports.append(report)
            let region: RegionStatus = RegionStatus(name: report.target.region, reports: reports)
            guard isEnough(region) || reports.count == expected else { return }
            promise.take()?.succeed(region)
        }

        var isOver: Bool { promise == nil }

        private func isEnough(_ region: RegionStatus) -> Bool {
            guard let needed = region.leaseHolder?.status.raft.quorumSize, region.up >= needed else { return false }
            return isComplete(region)
        }
    }

    /// Sends a request whose reply does not matter.
    func post(_ call: OperatorCall, _ metadata: RequestMetadata, to target: PeerTarget) {
        _ = client.send(call.endpoint, to: target, body: call.body(with: metadata), timeoutMS: limits.answerMS)
    }

    /// Requests a change of the region. A reply may be stale, so callers read the region again even after a refusal.
    /// `text` is its reason, with the peer's name.
    func send(_ call: OperatorCall, _ metadata: RequestMetadata, to target: PeerTarget) -> (
        reply: PeerReply, text: String
    ) {
        let body = call.body(with: metadata)
        let reply = PeerReply {
            try client.send(call.endpoint, to: target, body: body, timeoutMS: limits.answerMS).wait()
        }
        return (reply, reply.kind == .done ? "done" : "\(target.name) of \(name): \(reply.text)")
    }

    /// Fetches the block with this number and id.
    func block(_ wanted: BlockReference, from peers: [PeerTarget]? = nil) -> LoggedBlock? {
        let found = block("id=\(wanted.blockID)", from: peers)?.block
        return found?.reference == wanted ? found : nil
    }

    /// Fetches a block from the first of the peers that has it.
    /// - Parameter query: `num=12`, or `id=...`.
    func block(_ query: String, from peers: [PeerTarget]? = nil) -> (block: LoggedBlock, source: PeerTarget)? {
        for target in peers ?? targets {
            guard
                let document = try? client.document(
                    Endpoints.block, query: query, of: target, maxBytes: ClusterClient.maxBlockBytes),
                let block = LoggedBlock(document)
            else { continue }
            return (block, target)
        }
        return nil
    }
}

extension RegionStatus {
    /// The leader, if it answers and holds the lease.
    var leaseHolder: (target: PeerTarget, status: StatusDocument)? {
        guard let status = leaderStatus, status.holdsLease, let target = target(of: status.peer.id) else { return nil }
        return (target, status)
    }

    /// The peers that answered, with the leader last: a follower's copy of a block is the better evidence.
    var blockSources: [PeerTarget] {
        let answering: [PeerView] = peers.filter { $0.status != nil }
        return (answering.filter { !$0.isLeader } + answering.filter(\.isLeader)).map(\.report.target)
    }

    /// Explains why there is no `leaseHolder`.
    var trouble: String {
        if up == 0, let why = peers.compactMap(\.report.failure).first?.message {
            return "no peer gives a status: \(printable(why, limit: 80))"
        }
        return leaderStatus.map { "peer \($0.peer.id) leads and holds no lease" } ?? "no peer that answers leads"
    }
}

extension RegionGroup.Limits {
    /// A new connection to a region that is 600 ms away takes most of this time, and a step has little more.
    private static let longestMS: Int64 = 3_000

    /// An operator who gives a longer timeout than the usual one expects slow answers.
    init(timeoutMS: Int64) {
        self.init()
        statusMS = max(statusMS, min(timeoutMS / 2, Self.longestMS))
        answerMS = max(answerMS, min(timeoutMS, Self.longestMS))
    }
}

/// A block fetched from a peer, with two fields of its header.
struct LoggedBlock: Hashable, Sendable {
    var reference: BlockReference
    /// A packed signed_block.
    var bytes: [UInt8]
    /// The id of the block before it.
    var previous: String
    /// The time of the block's slot, in Unix milliseconds.
    var time: Int64

    /// Nil unless the bytes begin with a header.
    init?(_ document: BlockDocument) {
        bytes = document.block.bytes
        guard let header = try? BlockHeader(parsingPrefixOf: bytes) else { return nil }
        reference = BlockReference(blockNum: document.blockNum, blockID: document.blockID)
        previous = header.previous.hex
        time = header.timestamp.unixMilliseconds
    }
}
