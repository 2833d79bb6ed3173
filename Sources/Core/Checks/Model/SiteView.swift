// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Vocabulary

/// The peers of a group that are at one site, and whether the group would survive their loss.
public struct SiteView: Hashable, Sendable {
    public var name: String
    public var peers: [Int]
    public var up: Int
    /// Leadership returns to this site automatically.
    public var isPreferred: Bool
    /// The fastest round trip from the leader. Nil for the leader's own site, or if it was not measured.
    public var roundTrip: Milliseconds?
    /// Nil if the quorum is unknown.
    package var survival: Survival?

    /// Why the group would not go on as before without this site.
    public var obstacle: String? { survival?.obstacle }
    /// Whether the group would survive the loss of this site now. Nil if that is unknown.
    public var isExpendable: Bool? { survival?.isSurvived }

    /// "west, 30 ms away: without it the group goes on".
    package var text: String {
        let place = printable(name, limit: 64) + (isPreferred ? ", where leadership belongs" : "")
        let distance = roundTrip.map { ", \(span($0.value)) away" } ?? ""
        let loss =
            switch survival {
            case nil: ""
            case .survives: ": without it the group continues"
            case .stops(let reason): ": without it the group stops, since \(reason)"
            case let other?: ": without it: \(other.text)"
            }
        return "site \(place)\(distance)\(loss)"
    }
}

extension RegionView {
    /// Finds a site, ignoring case.
    package func site(named name: String) -> SiteView? {
        sites.first { $0.name == name } ?? sites.first { $0.name.lowercased() == name.lowercased() }
    }

    /// Empty if the peers have no sites configured.
    public var sites: [SiteView] {
        let leading = peers.first(where: \.isLeader)
        let links = leading?.status?.peers ?? []
        return peers.compactMap(\.site).uniqued().map { name in
            let inside = peers.filter { $0.site == name }
            let ids = inside.compactMap(\.id)
            let isAway = leading.map { $0.site != name } ?? false
            return SiteView(
                name: name, peers: ids, up: inside.count(where: \.isRunning),
                isPreferred: leading?.status?.raft.preferredSite == name,
                roundTrip: isAway ? links.filter { ids.contains($0.id) }.compactMap(\.rttMS).min() : nil,
                survival: survival(ofLosing: name))
        }
    }

    private func survival(ofLosing site: String) -> Survival? {
        guard let quorum else { return nil }
        let others = peers.filter { $0.site != site }
        let left = others.filter { !$0.isJoining && $0.isRunning }
        let down = others.filter { !$0.isJoining && !$0.isRunning }.compactMap(\.id)
        if left.count < quorum {
            return .stops(
                because: down.isEmpty || others.count < quorum
                    ? "\(quorum) peers are needed and \(left.count) would be left"
                    : "\(peerNames(down)) \(down.count == 1 ? "is" : "are") down")
        }
        guard left.contains(where: { $0.isWitness != true }) else {
            return .stops(because: "only witnesses would be left")
        }
        // The checks know nothing of a peer that runs and did not answer.
        guard left.allSatisfy({ $0.status != nil }) else {
            return .unknown(because: "a peer elsewhere gives no status")
        }
        return survival(ofLosing: peers.filter { $0.site == site }.compactMap(\.id))
    }
}
