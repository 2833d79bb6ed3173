// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Vocabulary

/// One peer's answer or failure, together with what the other peers report about it.
public struct PeerView: Hashable, Sendable {
    /// A status that another peer has cached.
    package struct CachedStatus: Hashable, Sendable {
        package var status: StatusDocument
        package var age: Milliseconds
        /// The id of the peer that cached it.
        package var from: Int

        /// "follower, term 7, commit 120, head 1034, no_quorum".
        package var text: String {
            let head = status.production.head.map { ", head \($0.blockNum)" } ?? ""
            let produces = status.production.canProduce ? "may produce" : status.produceText
            return printable(status.raft.role.rawValue, limit: 16)
                + ", term \(status.raft.term), commit \(status.raft.commitIndex)\(head), \(produces)"
        }
    }

    public let report: StatusReply
    public let isLeader: Bool
    /// The peer is a new member without a vote.
    package let isJoining: Bool
    /// The number of entries behind `RegionStatus.bestCommitIndex`. Nil without an answer.
    package let lag: UInt64?
    /// The peers that have a link to this one and heard it recently.
    package private(set) var heardBy: [Int] = []
    /// The most recent cached status, if the peer did not answer.
    package private(set) var lastKnown: CachedStatus?
    /// This peer's entry in the status of each other peer.
    package private(set) var links: [StatusDocument.OtherPeer] = []

    init(_ report: StatusReply, in region: RegionStatus) {
        let id = report.target.id
        let best = region.bestCommitIndex ?? 0
        self.report = report
        isLeader = id != nil && id == region.leader?.id
        isJoining = region.changedMembers?.members.contains { $0.id == id && !$0.voter } ?? false
        lag = report.answer.map { best - min(best, $0.status.raft.commitIndex) }
        for other in region.answers {
            if let link = other.status.peers.first(where: { $0.id == id }) {
                links.append(link)
                if link.connected, link.lastContactMS ?? 0 <= ClusterView.recentContact { heardBy.append(other.id) }
            }
            for known in other.known where known.id == id && report.answer == nil {
                guard let status = known.status, let age = known.ageMS else { continue }
                if let lastKnown, lastKnown.age <= age { continue }
                lastKnown = CachedStatus(status: status, age: age, from: other.id)
            }
        }
    }

    public var name: String { report.target.name }
    public var id: Int? { report.target.id }
    public var status: StatusDocument? { report.answer?.status }
    package var site: String? { status?.peer.site ?? links.compactMap(\.site).first }
    package var isWitness: Bool? { status?.peer.witness ?? links.compactMap(\.witness).first }
    package var linksUp: Int? { status?.peers.count(where: \.connected) }
    package var linksTotal: Int? { status?.peers.count }
    /// The time since any other peer last heard this one.
    package var lastHeard: Milliseconds? { links.compactMap(\.lastContactMS).min() }
    package var isRunning: Bool { status != nil || !heardBy.isEmpty }
    /// A refused connection alone does not prove that a peer is down, because its API address may be wrong.
    var isDown: Bool { report.failure == .refused && heardBy.isEmpty }
}
