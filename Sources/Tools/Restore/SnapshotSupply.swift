// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import Checks
import CommandKit
import Operations
import Setup
import Vocabulary

/// Finds, orders and copies snapshots for `prodha reinit`. It changes nothing of nodeos.
struct SnapshotSupply {
    private static let interval = Duration.milliseconds(500)
    /// In a row, while a peer makes a snapshot.
    private static let mostFailedPolls = 20

    let client: ClusterClient
    let who: String
    let progress: (String) -> Void

    struct Stock {
        var chain: Checksum256
        var offers: [RestoreFacts.Offer]
        var makers: [RestoreFacts.Maker]
        /// Why the other nodeos that answer cannot make one.
        var obstacles: [String] = []
    }

    /// What the peers have, and could make.
    /// - Parameters:
    ///   - origin: the peer that the operator has named.
    ///   - outside: a nodeos that the operator trusts.
    func stock(_ own: ClusterMember, from origin: String?, outside: ServiceURL?) throws(CommandError) -> Stock {
        let ownChain: String? = try client.snapshots(of: own.target).chainID
        let members: [ClusterMember] = own.cluster.members
        let lists = zip(members, client.ask(Endpoints.snapshots, of: members.map(\.target)))
            .compactMap { member, answer in (try? answer.get()).map { (member, $0) } }
        let active = Self.activeRegion(besides: own)
        if let active, ownChain ?? active.chainID != active.chainID {
            throw .refused(
                .chainUnproved,
                "this region is on another chain than \(active.name), so its peers would refuse the restored nodeos; "
                    + "prodha status says how it gets that chain")
        }
        let named =
            [active?.chainID, ownChain] + lists.map(\.1.chainID)
            + own.others.filter { $0.nodeosFault == nil }.map(\.status.nodeos?.chainID)
        let ofOutside = try outside.map { url throws(CommandError) in try RunningNodeos.info(at: url).chainID }
        guard let chain = named.compactMap({ $0.flatMap { Checksum256(hex: $0) } }).first ?? ofOutside else {
            throw .refused(.chainUnproved, "no peer knows the chain yet; give --nodeos-url a node of it")
        }
        guard ofOutside ?? chain == chain else { throw .usage("the node of --nodeos-url is on another chain") }
        var sources = lists
        if let origin {
            // This machine's region comes first.
            let named: ClusterMember? = members.first { $0.region.peer(named: PeerName(origin)) == $0.id }
            sources = lists.filter { $0.0.target == named?.target }
            guard !sources.isEmpty else {
                let hint =
                    origin.contains("://")
                    ? "; to download one: \(shell("curl -fL \(origin)")) | prodha reinit --from - --yes" : ""
                throw .usage(
                    "--from \(origin) is neither a file that can be read, nor a peer that serves snapshots\(hint)")
            }
        }
        // With nodeos.producers the group may still be the only producer, and have orphaned blocks from a forced switch.
        let losses = client.orphanedHeights(of: sources.filter { !$1.snapshots.isEmpty }.map(\.0))
        let offers = sources.flatMap { member, list in
            list.snapshots.filter { $0.chainID == chain.description }.compactMap {
                Self.offer(
                    of: $0, at: own.source(member), isFinal: losses[member.target]?.contains($0.blockNum) != true)
            }
        }
        let others = sources.map(\.0).filter { $0.target != own.target }
        let obstacles = others.filter { $0.status.reachableHead != nil }.compactMap { member in
            member.obstacleToSnapshot.map { member.nodeosFault == nil ? $0 : "at \(member.name), \($0)" }
        }
        return Stock(chain: chain, offers: offers, makers: others.compactMap(own.maker), obstacles: obstacles)
    }

    /// Nil unless another region is active, and names its chain.
    private static func activeRegion(besides own: ClusterMember) -> (name: String, chainID: String)? {
        let asked: [(String, String)] = own.others
            .filter { !$0.sharesRegion(with: own) && $0.status.production.regionActive && $0.isAuthority }
            .compactMap { member in member.status.production.chainID.map { (member.region.label, $0) } }
        return asked.first ?? CheckInput(own.status, others: [], now: .now).activeRegion
    }

    private static func offer(of kept: KeptSnapshot, at peer: RestoreFacts.Peer, isFinal: Bool) -> RestoreFacts.Offer? {
        BlockID(hex: kept.blockID).map {
            .init(
                place: .peer(peer), block: $0, time: kept.blockTime, bytes: kept.bytes, format: kept.format,
                sha256: kept.sha256, isFinal: isFinal)
        }
    }

    /// - Parameter name: what an error calls the file, if that is only a copy.
    static func offer(of file: OpenFile, named name: String? = nil, chain: Checksum256) throws(CommandError)
        -> RestoreFacts.Offer
    {
        let content: SnapshotFile
        do { content = try SnapshotFile(file, named: name) } catch { throw .refused(.noSnapshot, "\(error)") }
        guard content.isOf(chain: chain) else {
            throw .refused(.chainUnproved, "\(name ?? file.path) is a snapshot of another chain")
        }
        return .init(
            place: .file(file.path), block: content.block, time: content.blockTime, bytes: file.size,
            format: content.format, sha256: SnapshotStore.record(of: file.path)?.sha256)
    }

    /// Has a peer make one, and waits for as long as that peer is at it.
    func order(from maker: RestoreFacts.Maker) throws(CommandError) -> RestoreFacts.Offer {
        let peer = maker.peer
        var list = try client.call(
            Endpoints.createSnapshot, SnapshotRequest(allowLeader: maker.isProducer), at: peer.target, who: who)
        var failures = 0
        try Poll(every: Self.interval, progress: progress).run { () throws(CommandError) -> Poll.Step<Void> in
            guard list.creation?.running == true else { return .done(()) }
            do throws(CommandError) {
                (list, failures) = (try client.snapshots(of: peer.target), 0)
            } catch {
                failures += 1
                if failures == Self.mostFailedPolls { throw error }
            }
            let text = "the nodeos of \(peer.name) writes a snapshot, and waits until its block is irreversible"
            return .unless(list.creation?.running == true ? text : nil)
        }
        guard let kept = list.snapshots.first(where: { $0.blockID == list.creation?.blockID }),
            let offer = Self.offer(of: kept, at: peer, isFinal: false)
        else {
            throw .refused(
                .noSnapshot, "\(peer.name) has made no snapshot: \(list.creation?.problem ?? "it has restarted")")
        }
        return offer
    }

    /// Fails unless the copy has the checksum, the chain and the block that were offered.
    /// - Parameter file: may hold what an interrupted copy of this snapshot has written. That is not fetched again.
    func copy(_ offer: RestoreFacts.Offer, of chain: Checksum256, to file: OpenFile) throws(CommandError) {
        do {
            var writer = SnapshotWriter(to: file)
            if file.size > offer.bytes {
                try writer.restart()
            } else if file.size > 0, offer.sha256 != nil {
                // After a power failure the last pages may be zeros. Without a checksum, all is written again.
                writer = try SnapshotWriter(continuing: file) {
                    progress("checking the earlier copy \(progressBar($0, of: file.size))")
                }
                try appendRest(of: offer, to: &writer)
                if try writer.finish() != offer.sha256 { try writer.restart() }
            }
            try appendRest(of: offer, to: &writer)
            try Self.verify(OpenFile(reading: file.path), checksum: writer.finish(), is: offer, of: chain)
        } catch {
            throw error as? CommandError ?? .refused(.noSnapshot, "\(error)")
        }
    }

    private func appendRest(of offer: RestoreFacts.Offer, to writer: inout SnapshotWriter) throws {
        guard writer.bytes < offer.bytes else { return }
        func show(_ bytes: UInt64) { progress("copying \(progressBar(bytes, of: offer.bytes))") }
        switch offer.place {
        case .file(let path): try writer.append(contentsOf: OpenFile(reading: path), progress: show)
        case .peer(let peer):
            try client.fetch(
                offer.block, bytes: writer.bytes..<offer.bytes, compressed: peer.distance > 0, from: peer.target
            ) { part throws(CommandError) in
                do { try writer.append(part) } catch { throw .cannotWrite("\(error)") }
                show(writer.bytes)
            }
        }
    }

    static func verify(_ file: OpenFile, checksum: String, is offer: RestoreFacts.Offer, of chain: Checksum256) throws {
        guard offer.sha256 ?? checksum == checksum else {
            throw CommandError.refused(.noSnapshot, "\(offer.text) is damaged: its checksum is not the recorded one")
        }
        let content = try SnapshotFile(file)
        guard content.block == offer.block, content.isOf(chain: chain) else {
            throw CommandError.refused(.noSnapshot, "\(offer.text) has another block or chain than its record says")
        }
    }
}
