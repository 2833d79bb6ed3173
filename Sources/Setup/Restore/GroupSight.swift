// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import Checks
import Configuration
import Operations
import Vocabulary

/// All regions at one moment, as `prodha reinit` and `prodha snapshot` see them from this machine.
struct GroupSight {
    /// A nodeos with an older head is behind, or its chain has stopped. Its snapshot would not become irreversible.
    static let liveHead = Milliseconds(30_000)
    /// The findings that a restore can end.
    private static let checksOfNodeos = ["nodeos_answers", "nodeos_fits", "nodeos_branch", "nodeos_head"]

    struct Member {
        var peer: RestoreFacts.Peer
        var id: Int
        var status: StatusDocument
        var region: RegionView

        /// Why it could not take over, apart from what only its operator or its turn can change.
        var faults: [Finding] {
            region.findings.filter {
                $0.peer == id && $0.severity >= .fault && ![Check.maintenance, .productionTest].contains($0.check)
            }
        }

        /// Nil if its nodeos is at the head of the chain.
        var nodeosFault: String? {
            if let finding = faults.first(where: { GroupSight.checksOfNodeos.contains($0.check.name) }) {
                return finding.sentence
            }
            return status.nodeos?.condition == .well ? nil : "nodeos is not at the head of the chain"
        }

        var isLive: Bool { status.liveChain?.headAgeMS.map { $0 < GroupSight.liveHead } ?? false }
        var head: UInt32? { status.nodeos?.reachable == true ? status.nodeos?.head?.blockNum : nil }

        /// Nil if its nodeos could not make a snapshot of the chain.
        var maker: RestoreFacts.Maker? {
            guard nodeosFault == nil, isLive else { return nil }
            return .init(
                peer: peer, isProducer: status.raft.role == .leader && status.production.regionActive,
                risk: region.risk(ofRestartingNodeosOf: id))
        }
    }

    let view: ClusterView
    /// Those that answer.
    let members: [Member]
    let own: Member
    /// The region that has continued the chain, among those that answer.
    private let authority: String?

    init(_ inspector: Inspector, peer id: Int) throws(CommandError) {
        let view = inspector.clusterView()
        self.view = view
        members = view.regions.flatMap { region in
            region.peers.compactMap { peer in
                guard let status = peer.status else { return nil }
                let distance = region.name != view.regions[0].name ? 2 : status.peer.id != id ? 1 : 0
                let name = view.regions.count > 1 ? "\(peer.name) of \(region.label)" : peer.name
                return Member(
                    peer: .init(target: peer.report.target, name: name, distance: distance), id: status.peer.id,
                    status: status, region: region)
            }
        }
        guard let own = members.first(where: { $0.peer.distance == 0 }) else {
            if view.isDenied { throw .denied("the peers refuse the token; run this as root, or set PRODHA_TOKEN") }
            throw .unreachable("peer \(id) does not answer; start it, and see prodha status")
        }
        self.own = own
        authority =
            view.regions.filter { $0.up > 0 && $0.superseded == nil }.max {
                ($0.activatedEpoch ?? .unset, $0.isActive == true ? 1 : 0) < (
                    $1.activatedEpoch ?? .unset, $1.isActive == true ? 1 : 0
                )
            }?.name
    }

    /// Why no other nodeos than the leader's could make a snapshot, although one answers.
    var faultOfSpares: String? {
        let spares = members.filter { $0.peer.distance > 0 && $0.head != nil && $0.maker?.isProducer != true }
        guard spares.allSatisfy({ $0.maker == nil }) else { return nil }
        return spares.lazy.compactMap { spare in spare.nodeosFault.map { "\(spare.peer.name): \($0)" } }.first
    }

    /// A peer of this region whose nodeos is writing a snapshot. This machine's claim does not count.
    func snapshotWriter(_ inspector: Inspector) -> Member? {
        members.filter { $0.region.name == own.region.name && $0.status.nodeos != nil }.first { member in
            let list = try? inspector.snapshots(of: member.peer.target)
            return list?.creation?.running == true || list?.claimed == true && member.id != own.id
        }
    }

    func isAuthority(_ member: Member) -> Bool { member.region.name == authority }

    /// The highest block of the continued chain that a peer or another nodeos has.
    var chainHeight: UInt32 {
        members.filter(isAuthority).flatMap { member in
            let isWitness = member.peer.distance > 0 && member.nodeosFault == nil
            return [member.status.production.head?.blockNum, isWitness ? member.head : nil].compactMap(\.self)
        }.max() ?? 0
    }

    var hasLastBlocks: Bool {
        guard let head = own.head, !own.status.production.regionActive, own.region.superseded == nil,
            own.status.nodeos?.condition == .well, view.regions.allSatisfy(\.producers.isEmpty)
        else { return false }
        return head > chainHeight && members.allSatisfy { $0.peer.distance == 0 || $0.head ?? 0 < head }
    }

    /// Finds a peer by its id, `REGION/ID`, address or host. This machine's region comes first.
    func member(named name: String) -> Member? {
        members.first { $0.region.peer(named: name) == $0.id }
    }

    /// - Parameter outside: a nodeos that the operator trusts.
    func testimonies(at number: UInt32, _ inspector: Inspector, outside: ServiceURL?) -> [RestoreFacts.Testimony] {
        let answers = inspector.blockIDs(at: number, of: members.map(\.peer.target))
        let ofPeers = members.flatMap { member -> [RestoreFacts.Testimony] in
            guard let ids = answers.first(where: { $0.peer == member.peer.target })?.ids else { return [] }
            // The log of a superseded region has orphaned blocks.
            let inLog = isAuthority(member) ? ids.inLog : nil
            return [(inLog, false), (member.peer.distance > 0 ? ids.inNodeos : nil, true)].compactMap {
                text, isFromNodeos in
                text.flatMap { BlockID(hex: $0) }.map {
                    .init(id: $0, isFromNodeos: isFromNodeos, isAuthority: isAuthority(member))
                }
            }
        }
        let ofOutside = outside.flatMap { RunningNodeos.irreversibleBlock(number, at: $0) }
        return ofPeers + (ofOutside.map { [.init(id: $0, isFromNodeos: true)] } ?? [])
    }
}
