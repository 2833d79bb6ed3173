// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

extension ObservedRegion {
    /// Whether the region may produce, and why not. The check `production` and the headline both say it in these words.
    package var stateClause: (text: String, namesLeader: Bool) {
        let cannot = isCertain ? "\(label) cannot produce" : "\(label) cannot produce, as far as can be seen from here"
        let leads = leader.map { "peer \($0.id) leads" } ?? "nobody leads"
        switch state {
        case .producing: return ("\(label) may produce", false)
        case .severalMayProduce: return ("\(label) may fork", false)
        case .standby where standing == .activating:
            return ("\(label) has stopped, so that another region can start", false)
        case .standby: return (isCertain ? "\(label) is standby" : "\(label) is standby, as its peers here say", false)
        case .paused: return ("\(label) is paused \(pause?.attribution() ?? "by an operator")", false)
        case .waiting(.leaseWait, let rest):
            let time = rest.map { " \(span($0.value))" } ?? ""
            return ("\(cannot) yet: \(leads) and waits\(time) for an earlier lease", true)
        case .waiting(let reason, _): return ("\(cannot) yet: \(leads) \(reason.clause)", true)
        case .stopped(.noQuorum):
            return ("\(cannot): no quorum" + (leader == nil ? "" : ", \(leads) but hears too few"), true)
        case .stopped(.noLeader), .stopped(.notLeader): return ("\(cannot): no leader", true)
        case .stopped(let reason): return ("\(cannot): \(leads) \(printable(reason.clause, limit: 60))", true)
        case .unknown:
            let follows = leader.map { "peer \($0.id) leads, as others say, but does not answer itself" }
            return ("whether \(label) produces is unknown: \(follows ?? "no peer names a leader")", true)
        case .unreachable: return ("\(label) is unreachable", true)
        }
    }
}

extension OperatorAct {
    /// "by alice@bp1 at 12:00:00Z: new disk".
    public func attribution(isDated: Bool = true) -> String {
        let name = who.isEmpty ? from : who
        return "by \(printable(name.isEmpty ? "somebody" : name))" + (isDated ? " at \(at)" : "")
            + (reason.isEmpty ? "" : " (\(printable(reason)))")
    }
}

extension OpenSwitch {
    /// "a planned switch from east to west, by alice@ops at 12:00:00Z (drill)".
    public var text: String {
        let sort =
            switch self.kind {
            case .planned: "a planned switch"
            case .forced: "a forced switch"
            case .drill: "a drill"
            default: "a switch (\(printable(self.kind.rawValue, limit: 20)))"
            }
        let origin = self.from.isEmpty ? "" : " from \(printable(self.from, limit: 64))"
        return "\(sort)\(origin) to \(printable(self.to, limit: 64)) \(act.attribution())"
    }

    var unended: String { "\(text) has not ended: prodha failover --resume continues, --rollback undoes it" }
}
