// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit

/// `prodha maintenance`.
public struct MaintenanceAct: Act {
    let peer: PeerName
    let isOn: Bool

    public init(_ peer: PeerName, isOn: Bool) {
        self.peer = peer
        self.isOn = isOn
    }

    public var name: String { "maintenance" }
    public var namedPeer: PeerName? { peer }
    public var endpoint: OperatorEndpoint<MaintenanceRequest, MaintenanceDocument> { Endpoints.maintenance }

    public func change(in region: RegionView) throws(CommandError) -> MaintenanceRequest {
        MaintenanceRequest(peer: try region.id(ofPeer: peer), on: isOn)
    }

    public func question(about region: String) -> ActQuestion {
        ActQuestion(
            text: isOn
                ? "Keep \(named(peer)) of \(region) from leading?" : "Let \(named(peer)) of \(region) lead again?")
    }

    public func endsLeadership(of leader: Int, in region: RegionView) -> Bool {
        isOn && region.peer(named: peer) == leader
    }

    public func outcome(of document: MaintenanceDocument, in region: RegionView, _ run: ActRun, runner: ActRunner)
        -> ActOutcome
    {
        let facts: Tree = [
            "peer": document.peer, "on": document.on,
            "index": document.index, "leader_id": document.leaderID,
        ]
        let state = document.on ? "is in maintenance" : "takes part as before"
        guard document.changed else {
            return run.outcome(
                .unchanged, "peer \(document.peer) of \(region.label) \(state) already; nothing was done", facts)
        }
        let stillLeads = document.on && document.leaderID == document.peer
        let leader =
            stillLeads
            ? ", and leads until another peer can take over"
            : document.leaderID >= 0 ? "; peer \(document.leaderID) leads" : "; no peer is known to lead"
        return run.outcome(.done, "peer \(document.peer) of \(region.label) \(state) now\(leader)", facts)
    }
}
