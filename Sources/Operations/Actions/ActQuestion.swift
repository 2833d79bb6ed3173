// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API

/// The confirmation question that the operator answers before an act or a switch.
public struct ActQuestion: Hashable, Sendable {
    public var text: String
    /// The text that the operator must type. If nil, a yes is enough, because the act can be undone.
    public var expected: String?

    public init(text: String, expected: String? = nil) {
        self.text = text
        self.expected = expected
    }

    public var prompt: String { expected == nil ? "\(text) [y/N] " : text }

    public func isConfirmed(by answer: String?) -> Bool {
        guard let answer = answer?.filter({ !$0.isNewline }), !answer.isEmpty else { return false }
        return expected.map { $0 == answer } ?? ["y", "yes"].contains(answer.lowercased())
    }
}

extension Act {
    /// - Parameter region: the region that is to be changed.
    public func question(region: String) -> ActQuestion {
        let region = printable(region, limit: 80)
        func named(_ peer: PeerName) -> String { "peer \(printable(peer, limit: 80))" }
        switch self {
        case .pause: return ActQuestion(text: "Pause \(region)? It produces nothing until it is resumed.")
        case .resume: return ActQuestion(text: "Resume \(region)? It produces again if it is active.")
        case .activate(nil):
            return ActQuestion(text: "Activate \(region)? No nodeos outside the group may produce with its key.")
        case .activate(let old?): return ActQuestion(text: "Activate \(region) as soon as the nodeos at \(old) ends?")
        case .deactivate: return ActQuestion(text: "Make \(region) standby? It produces nothing until it is activated.")
        case .setMember(let peer, _, _): return ActQuestion(text: "Change \(named(peer)) of \(region)?")
        case .transfer(let peer, let site):
            let to =
                peer.map(named) ?? site.map { "site \(printable($0, limit: 80))" } ?? "the peer that is closest behind"
            return ActQuestion(text: "Hand the leadership of \(region) over to \(to)?")
        case .maintenance(let peer, isOn: true):
            return ActQuestion(text: "Keep \(named(peer)) of \(region) from leading?")
        case .maintenance(let peer, isOn: false):
            return ActQuestion(text: "Let \(named(peer)) of \(region) lead again?")
        case .addMember(let member, let old):
            let new = "peer \(member.id) (\(printable(member.address, limit: 80)))"
            let text = old.map {
                "Add \(new) to \(region), and remove \(named($0)) for good once the new one has its vote?"
            }
            return ActQuestion(text: text ?? "Add \(new) to \(region)?")
        case .removeMember(let peer, isForced: false):
            return ActQuestion(
                text:
                    "Remove \(named(peer)) from \(region) for good? Its machine can return only as a new peer, without data."
            )
        case .removeMember(let peer, isForced: true):
            return ActQuestion(
                text:
                    "If too few of the other peers answer, \(region) stops producing until more of them are back. Type the "
                    + "name of the peer (\(printable(peer, limit: 80))) to remove it all the same: ",
                expected: peer)
        case .confirm:
            return ActQuestion(
                text: "If another region is producing, the chain forks. Type the name of the region (\(region)) to "
                    + "confirm that none is: ",
                expected: region)
        }
    }
}

extension ClusterView {
    /// The active region, according to its own peers or to a recent report that `region` has received.
    public func activeRegion(seenFrom region: RegionView) -> String? {
        if region.isActive == true { return region.name }
        if let active = regions.first(where: { $0.isActive == true }) { return active.name }
        return region.heard?.first { $0.report?.state == .active && $0.isRecent }?.name
    }

    /// A warning if `region` is not the active one, because the operator may have meant the other.
    public func remark(onActingOn region: RegionView) -> String? {
        guard let active = activeRegion(seenFrom: region), active != region.name else { return nil }
        let name = printable(active, limit: 64)
        return "\(name) is the active region, not \(region.label): to act on it, give --region \(name)"
    }
}
