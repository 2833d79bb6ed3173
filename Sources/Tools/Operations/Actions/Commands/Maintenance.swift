// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit

extension ConfirmationPrompt {
    public static func maintenance(of peer: PeerName, in region: String, isOn: Bool) -> Self {
        let name: String = "peer \(shown(peer.text)) of \(shown(region))"
        return Self(text: isOn ? "Keep \(name) from leading?" : "Let \(name) lead again?")
    }
}

extension OperationRunner {
    /// `prodha maintenance`.
    public func setMaintenance(of peer: PeerName, isOn: Bool, _ request: OperationRequest) -> CommandResult {
        perform(request, naming: peer) { attempt in
            let id: Int = try attempt.id(of: peer)
            try attempt.confirm(.maintenance(of: peer, in: attempt.region.label, isOn: isOn))
            if isOn, try attempt.leader().id == id { try attempt.waitForEndOfTurn() }
            let answer: MaintenanceDocument = try attempt.send(
                Endpoints.maintenance, MaintenanceRequest(peer: id, on: isOn))

            let facts: Tree = [
                "peer": answer.peer, "on": answer.on, "index": answer.index, "leader_id": answer.leaderID,
            ]
            let state: String =
                "peer \(answer.peer) of \(attempt.region.label) \(answer.on ? "is in maintenance" : "takes part as before")"
            guard answer.changed else { return attempt.run.unchanged("\(state) already", facts) }
            let leader: String =
                answer.on && answer.leaderID == answer.peer
                ? ", and leads until another peer can take over"
                : answer.leaderID >= 0 ? "; peer \(answer.leaderID) leads" : "; no peer is known to lead"
            return attempt.run.done("\(state) now\(leader)", facts)
        }
    }
}
