// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

// `prodha rejoin`. It is no `Act`, because it goes to single peers.

extension ActQuestion {
    public static func rejoining(_ region: String) -> ActQuestion {
        ActQuestion(text: "Set the old data aside, and join the survivor of \(printable(region, limit: 80))?")
    }
}

extension ActRunner {
    /// Lets superseded peers set their data aside and join the survivor.
    /// - Parameter peer: nil for all that answer and know that they are superseded.
    public func rejoin(_ peer: PeerName?, region given: String?, _ metadata: RequestMetadata, waitMS: Int64)
        -> ActOutcome
    {
        var run = OwnPeerRun(metadata: metadata)
        do throws(CommandError) {
            var region = try inspect(given, &run, peer: peer)
            let name = region.name
            // A peer that has just started needs a moment to hear of the survivor.
            if peer == nil, region.obsoletePeers.isEmpty, region.leader == nil,
                waitUntil(name, { !$0.obsoletePeers.isEmpty })
            {
                region = try inspect(name, &run)
            }
            let peers =
                peer.map { peer in region.respondents.filter { $0.id == region.peer(named: peer) } }
                ?? region.obsoletePeers
            guard !peers.isEmpty else {
                if let peer {
                    let id = try region.id(ofPeer: peer)
                    throw .unreachable("nothing was done: peer \(id) of \(region.label) does not answer")
                }
                return region.leader == nil
                    ? run.outcome(
                        .refused, "no_survivor", "nothing was done: no peer that answers has heard of a survivor")
                    : run.outcome(.unchanged, nil, "no peer that answers is superseded; nothing was done")
            }
            let question = ActQuestion.rejoining(region.label)
            guard ask.map({ question.isConfirmed(by: $0(question.prompt)) }) ?? true else { throw .notConfirmed }
            for peer in peers { try call(Endpoints.rejoin, of: peer, metadata) }
            let ids = peers.compactMap(\.id)
            let haveVotes = waitUntil(name, atMost: waitMS) { region in
                guard region.peers.allSatisfy({ !ids.contains($0.id ?? -1) || $0.status?.raft.leaderID ?? -1 >= 0 }),
                    let members = region.leaderStatus.map({ MembersDocument($0).members })
                else { return false }
                return ids.allSatisfy { id in members.contains { $0.id == id && $0.voter } }
            }
            let state =
                haveVotes ? "rejoined, with a vote" : "started without data; the vote follows once it has caught up"
            return run.outcome(.done, nil, "\(peerNames(ids)) of \(region.label) \(state)")
        } catch {
            return run.outcome(error)
        }
    }
}
