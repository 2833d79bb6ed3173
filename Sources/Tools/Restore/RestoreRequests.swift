// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Checks
import CommandKit
import Configuration
import Operations
import Setup
import Vocabulary

// The requests of `prodha reinit` and `prodha snapshot` for what no status has.

extension ClusterClient {
    /// A busy nodeos falls behind for a moment, which is no reason to restore it, nor to do without it.
    private static let settleTime: Duration = .seconds(10)

    /// Repeats the round until `fault` is nil, or has lasted for `settleTime`.
    func settledMember(_ configuration: Configuration, fault: (ClusterMember) -> String?) throws(CommandError)
        -> ClusterMember
    {
        var last: ClusterMember?
        try Poll(timeout: Self.settleTime).run { () throws(CommandError) -> Poll.Step<Void> in
            let own: ClusterMember = try member(configuration)
            last = own
            return .unless(fault(own).map { "watching whether this lasts: \($0)" })
        }
        if let last { return last }
        return try member(configuration)
    }

    /// Another peer of the same region whose nodeos is writing a snapshot.
    func snapshotWriter(besides own: ClusterMember) -> ClusterMember? {
        let near: [ClusterMember] = own.others.filter { $0.sharesRegion(with: own) && $0.status.nodeos != nil }
        return zip(near, ask(Endpoints.snapshots, of: near.map(\.target))).first { _, answer in
            let list = try? answer.get()
            return list?.creation?.running == true || list?.claimed == true
        }?.0
    }

    /// The heights at which a forced switch may have orphaned blocks of each member's region, by that member's records.
    func orphanedHeights(of members: [ClusterMember]) -> [PeerTarget: OrphanedHeights] {
        let suspects: [PeerTarget] =
            members.filter { $0.region.superseded != nil || $0.status.production.keptLosses != nil }.map(\.target)
        let answers = ask(Endpoints.loss, of: suspects)
        return Dictionary(zip(suspects, answers).map { ($0, OrphanedHeights(try? $1.get().records)) }) { $1 }
    }

    /// - Parameters:
    ///   - own: its nodeos is not heard.
    ///   - outside: a nodeos that the operator trusts.
    func testimonies(at number: UInt32, for own: ClusterMember, outside: ServiceURL?) -> [RestoreFacts.Testimony] {
        let members: [ClusterMember] = own.cluster.members
        let answers = ask(Endpoints.blockID, query: "num=\(number)", of: members.map(\.target))
        let ofPeers = zip(members, answers).flatMap { member, answer -> [RestoreFacts.Testimony] in
            guard let ids = try? answer.get() else { return [] }
            // The log of a superseded region has orphaned blocks, and other producers may have dropped any block.
            let inLog: String? = member.isAuthority && !own.cluster.statuses.isAmongOthers ? ids.inLog : nil
            let inNodeos: String? = member.target == own.target ? nil : ids.inNodeos
            return [(inLog, false), (inNodeos, true)].compactMap { text, isFromNodeos in
                text.flatMap { BlockID(hex: $0) }.map {
                    .init(id: $0, isFromNodeos: isFromNodeos, isAuthority: member.isAuthority)
                }
            }
        }
        let ofOutside: BlockID? = outside.flatMap { RunningNodeos.irreversibleBlock(number, at: $0) }
        return ofPeers + (ofOutside.map { [.init(id: $0, isFromNodeos: true)] } ?? [])
    }
}
