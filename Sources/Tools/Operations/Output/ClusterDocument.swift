// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import Vocabulary

// The output of `prodha status` in JSON and YAML.

extension ClusterView: TreeValue {
    public var document: Tree {
        [
            "schema_version": 1, "verdict": verdict.rawValue, "headline": headline, "alarms": alarms,
            "concerns": concerns, "regions": regions,
        ]
    }
}

extension RegionView: TreeValue {
    public var document: Tree {
        [
            "name": name, "verdict": verdict.rawValue, "headline": headline,
            "state": state.name, "reason": state.reason?.rawValue, "certain": isCertain,
            "active": isActive, "epoch": epoch, "standing": standing?.rawValue, "activated_epoch": activatedEpoch,
            "switch": Tree(encoding: openSwitch), "superseded": Tree(encoding: superseded),
            "last_drill": Tree(encoding: lastDrill), "ready": readiness?.isReady, "readiness": readiness?.text,
            "heard": heard.map(Self.document), "pause": pause.map(Self.document),
            "maintenance": maintenance.map { ["peer": $0.peer, "act": Self.document($0.act)] as Tree },
            "leader_id": leader?.id, "leader_term": leader?.term, "lease_holders": leaseHolders,
            "producers": producers, "quiet_ms": quiet, "quorum_size": quorum, "up": up, "total": total,
            "best_commit_index": bestCommitIndex, "max_lag": ClusterView.maxLag,
            "alarms": alarms, "disagreements": disagreements, "concerns": concerns, "notices": notices,
            "peers": peers, "sites": sites, "chain": chainDocument, "findings": findings,
            "region_losses": regionLosses, "replication_lag": facts?.replicationLag,
        ]
    }

    private static func document(_ heard: HeardRegion) -> Tree {
        ["region": heard.name, "by": heard.by, "age_ms": heard.age, "report": Tree(encoding: heard.report)]
    }

    private static func document(_ act: OperatorAct) -> Tree {
        ["operation": act.operation, "who": act.who, "from": act.from, "reason": act.reason, "at": act.at]
    }
}

extension ReplicationLag: TreeValue {
    public var document: Tree { ["behind": region, "blocks": blocks, "time_ms": time] }
}

extension Disagreement: TreeValue {
    package var document: Tree {
        let camps: [Tree] = camps.map {
            ["says": $0.says, "peers": $0.peers, "file": $0.file, "minority": $0.isMinority]
        }
        return ["subject": subject.rawValue, "sentence": sentence, "camps": camps]
    }
}

extension SiteView: TreeValue {
    public var document: Tree {
        [
            "name": name, "peers": peers, "up": up, "preferred": isPreferred, "round_trip_ms": roundTrip,
            "expendable": isExpendable, "obstacle": obstacle,
        ]
    }
}

extension PeerView: TreeValue {
    public var document: Tree {
        let cached: Tree? = lastKnown.map { ["age_ms": $0.age, "from": $0.from, "status": Tree(encoding: $0.status)] }
        return [
            "id": id, "api": report.target.api?.description, "answered": status != nil, "leader": isLeader,
            "joining": isJoining, "lag": lag, "heard_by": heardBy, "last_heard_ms": lastHeard, "last_known": cached,
            "answered_at": report.answer?.at, "round_trip_ms": report.answer?.roundTrip,
            "status": Tree(encoding: status), "error": report.failure,
        ]
    }
}

extension PeerFailure: TreeValue {
    public var document: Tree {
        guard case .httpError(let status, let error, let text) = self else {
            return ["name": name, "message": message]
        }
        return [
            "name": name, "message": message, "answer": ["status": status, "name": error, "message": text] as Tree,
        ]
    }
}
