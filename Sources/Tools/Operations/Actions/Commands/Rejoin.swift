// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

// `prodha rejoin`. It needs no leader, and goes to single peers.

extension ConfirmationPrompt {
    public static func rejoining(_ region: String) -> ConfirmationPrompt {
        ConfirmationPrompt(text: "Set the old data aside, and join the survivor of \(printable(region, limit: 80))?")
    }
}

extension OperationRunner {
    /// Lets superseded peers set their data aside and join the survivor.
    /// - Parameter peer: nil for all that answer and know that they are superseded.
    public func rejoin(_ peer: PeerName?, _ request: OperationRequest, waitMS: Int64)
        -> CommandResult
    {
        let run: OperationRun = OperationRun(request, by: self)
        do throws(CommandError) {
            var region: RegionView = try run.inspect(naming: peer)
            let name = region.name
            // A peer that has just started needs a moment to hear of the survivor.
            if peer == nil, region.obsoletePeers.isEmpty, region.leader == nil,
                waitUntil(name, { !$0.obsoletePeers.isEmpty })
            {
                region = try run.inspect()
            }
            let peers =
                peer.map { peer in region.respondents.filter { $0.id == region.peer(named: peer) } }
                ?? region.obsoletePeers
            guard !peers.isEmpty else {
                if let peer {
                    let id = try region.id(ofPeer: peer)
                    throw .refused(.noAnswer, "peer \(id) of \(region.label) does not answer", as: .unreachable)
                }
                if region.leader != nil { return run.unchanged("no peer that answers is superseded") }
                throw .refused(.noSurvivor, "no peer that answers has heard of a survivor")
            }
            let question: ConfirmationPrompt = .rejoining(region.label)
            guard ask.map({ question.isConfirmed(by: $0(question.prompt)) }) ?? true else { throw .notConfirmed() }
            for peer in peers { try call(Endpoints.rejoin, of: peer, request.metadata) }
            let ids = peers.compactMap(\.id)
            let haveVotes = waitUntil(name, atMost: waitMS) { region in
                guard region.peers.allSatisfy({ !ids.contains($0.id ?? -1) || $0.status?.raft.leaderID ?? -1 >= 0 }),
                    let members = region.leaderStatus.map({ MembersDocument($0).members })
                else { return false }
                return ids.allSatisfy { id in members.contains { $0.id == id && $0.voter } }
            }
            let state =
                haveVotes ? "rejoined, with a vote" : "started without data; the vote follows once it has caught up"
            return run.done("\(peerNames(ids)) of \(region.label) \(state)")
        } catch {
            return run.result(error)
        }
    }
}
