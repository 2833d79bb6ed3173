// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Configuration
import Vocabulary

/// One peer's answer or failure, together with what the other peers report about it.
public struct PeerView: Hashable, Sendable {
    /// A status that another peer has cached.
    struct CachedStatus: Hashable, Sendable {
        var status: StatusDocument
        var age: Milliseconds
        /// The id of the peer that cached it.
        var from: Int

        /// "follower, term 7, commit 120, head 1034, no_quorum".
        var text: String {
            let head = status.production.head.map { ", head \($0.blockNum)" } ?? ""
            let produces = status.production.canProduce ? "may produce" : status.produceText
            return printable(status.raft.role.rawValue, limit: 16)
                + ", term \(status.raft.term), commit \(status.raft.commitIndex)\(head), \(produces)"
        }
    }

    public let report: StatusReply
    public let isLeader: Bool
    /// The peer is a new member without a vote.
    let isJoining: Bool
    /// The number of entries behind `RegionView.bestCommitIndex`. Nil without an answer.
    let lag: UInt64?
    /// The peers that have a link to this one and heard it recently.
    private(set) var heardBy: [Int] = []
    /// The most recent cached status, if the peer did not answer.
    private(set) var lastKnown: CachedStatus?
    /// This peer's entry in the status of each other peer.
    private var links: [StatusDocument.OtherPeer] = []

    init(_ report: StatusReply, in region: RegionView) {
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
    var site: String? { status?.peer.site ?? links.compactMap(\.site).first }
    package var isWitness: Bool? { status?.peer.witness ?? links.compactMap(\.witness).first }
    var linksUp: Int? { status?.peers.count(where: \.connected) }
    var linksTotal: Int? { status?.peers.count }
    /// The time since any other peer last heard this one.
    var lastHeard: Milliseconds? { links.compactMap(\.lastContactMS).min() }
    var isRunning: Bool { status != nil || !heardBy.isEmpty }
    /// A refused connection alone does not prove that a peer is down, because its API address may be wrong.
    var isDown: Bool { report.failure == .refused && heardBy.isEmpty }

    /// The API as the peer itself reports it. The command may reach it elsewhere: through a tunnel, or through a relay.
    var ownAPI: ServiceURL? { status.flatMap { try? ServiceURL(parsing: $0.peer.api) } }
    /// Where the command calls it, or else where it says that it listens.
    public var api: ServiceURL? { report.target.api ?? ownAPI }

    /// Where its peer port is, as it and the others say.
    private var addresses: [String] { [status?.peer.address].compactMap { $0 } + links.map(\.address) }
    /// That of its peer port, since an API may listen on loopback only.
    var host: String? { addresses.lazy.compactMap { try? ServiceURL(parsing: $0).host }.first ?? api?.host }

    /// Whether `place` is this peer's Raft address, its API address, or the host of either.
    func isAt(_ name: PeerName) -> Bool {
        let ofAPIs = [report.target.api, ownAPI].compactMap(\.self).flatMap { [$0.description, $0.place, $0.host] }
        return ofAPIs.contains { name.isPlace($0) }
            || addresses.contains { name.isPlace($0) || name.isPlace($0.prefix { $0 != ":" }) }
    }
}
