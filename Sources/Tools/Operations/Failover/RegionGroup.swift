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
        var lookMS: Int64 = 1_000
        /// The timeout of a change. The next round of statuses shows whether it took effect.
        var answerMS: Int64 = 2_000
    }

    /// The peers' answers to one round of status requests.
    struct Look: Sendable {
        var reports: [StatusReply] = []

        /// The peer that holds the lease, if one answered.
        var leader: (target: PeerTarget, status: StatusDocument)? {
            reports.compactMap { report in report.answer.map { (target: report.target, status: $0.status) } }
                .filter { $0.status.raft.role == .leader && $0.status.holdsLease }
                .max { $0.status.raft.term < $1.status.raft.term }
        }

        /// The peers that answered, with the leader last: a follower's copy of a block is the better evidence.
        var peers: [PeerTarget] {
            let answering = reports.filter { $0.answer != nil }.map(\.target)
            return answering.filter { $0 != leader?.target } + answering.filter { $0 == leader?.target }
        }

        var statuses: [StatusDocument] { reports.compactMap(\.answer?.status) }
        var isDenied: Bool { statuses.isEmpty && reports.contains { $0.failure?.isDenial == true } }

        /// True if no peer sent any response, not even a malformed one.
        var isSilent: Bool { reports.allSatisfy { $0.failure?.isSilence == true } }

        /// True if a peer has heard the given region recently.
        func hears(_ region: String) -> Bool {
            statuses.flatMap(\.regions).contains { $0.name == region && $0.isRecent }
        }

        /// Explains why there is no `leader`.
        var trouble: String {
            if statuses.isEmpty, let why = reports.compactMap(\.failure).first?.message {
                return "no peer gives a status: \(printable(why, limit: 80))"
            }
            let claimant = statuses.first { $0.raft.role == .leader }
            if let claimant { return "peer \(claimant.peer.id) leads and holds no lease" }
            return "no peer that answers leads"
        }
    }

    let name: String
    private let targets: [PeerTarget]
    private let inspector: Inspector
    private let limits: Limits

    init(_ region: RegionView, _ inspector: Inspector, _ limits: Limits) {
        self.limits = limits
        name = region.label
        targets = region.peers.map(\.report.target)
        self.inspector = inspector
    }

    /// Asks all peers for their status, and waits until the leader and a quorum have answered, or all peers.
    func look() -> Look { startLook()() }

    /// Starts `look()` and returns the function that waits for it, so that two regions can be asked at once.
    /// - Parameter isComplete: the round also continues until this holds.
    func startLook(until isComplete: @escaping @Sendable (Look) -> Bool = { _ in true }) -> () -> Look {
        let promise = inspector.eventLoop.makePromise(of: Look.self)
        inspector.eventLoop.execute {
            let round = Round(promise, expected: targets.count, until: isComplete)
            for target in targets {
                inspector.ask(target, timeoutMS: limits.lookMS).assumeIsolated().whenSuccess(round.take)
            }
            if targets.isEmpty { promise.succeed(Look()) }
        }
        // The promise never fails: a peer that does not answer is one of the reports.
        return { (try? promise.futureResult.wait()) ?? Look() }
    }

    /// Collects the answers of one round until there are enough.
    final class Round {
        private let expected: Int
        private let isComplete: (Look) -> Bool
        private var look = Look()
        private var promise: EventLoopPromise<Look>?

        init(_ promise: EventLoopPromise<Look>, expected: Int, until isComplete: @escaping (Look) -> Bool) {
            self.promise = promise
            self.expected = expected
            self.isComplete = isComplete
        }

        func take(_ report: StatusReply) {
            look.reports.append(report)
            guard isEnough || look.reports.count == expected else { return }
            promise.take()?.succeed(look)
        }

        var isOver: Bool { promise == nil }

        private var isEnough: Bool {
            guard let needed = look.leader?.status.raft.quorumSize, look.statuses.count >= needed else { return false }
            return isComplete(look)
        }
    }

    /// Sends a request whose reply does not matter.
    func post(_ call: OperatorCall, _ metadata: RequestMetadata, to target: PeerTarget) {
        _ = inspector.send(call.endpoint, to: target, body: call.body(with: metadata), timeoutMS: limits.answerMS)
    }

    /// Requests a change of the region. A reply may be stale, so callers read the region again even after a refusal.
    /// `text` is its reason, with the peer's name.
    func send(_ call: OperatorCall, _ metadata: RequestMetadata, to target: PeerTarget) -> (
        reply: PeerReply, text: String
    ) {
        let body = call.body(with: metadata)
        let reply = PeerReply {
            try inspector.send(call.endpoint, to: target, body: body, timeoutMS: limits.answerMS).wait()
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
                let document = try? inspector.document(
                    Endpoints.block, query: query, of: target, maxBytes: Inspector.maxBlockBytes),
                let block = LoggedBlock(document)
            else { continue }
            return (block, target)
        }
        return nil
    }
}

extension RegionGroup.Limits {
    /// A new connection to a region that is 600 ms away takes most of this time, and a step has little more.
    private static let longestMS: Int64 = 3_000

    /// An operator who gives a longer timeout than the usual one expects slow answers.
    init(timeoutMS: Int64) {
        self.init()
        lookMS = max(lookMS, min(timeoutMS / 2, Self.longestMS))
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
