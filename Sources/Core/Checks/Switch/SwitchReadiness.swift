// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// Whether a standby region could take over now.
public struct SwitchReadiness: Hashable, Sendable {
    /// Forced while the active region is unreachable, and otherwise planned.
    package let kind: SwitchKind
    package let refusals: [Finding]
    /// A switch would begin, and the region could then serve without the active one.
    public let isReady: Bool
    /// "ready, last drill 12 days ago: 0.8 s", "not ready: west: peer 5's chain is 1,200 blocks behind".
    public let text: String

    /// Returns nil unless the region is reachable and standby, and another region may be active.
    init?(of region: RegionView, among regions: [RegionView]) {
        guard let name = region.name, region.standing == .standby, region.up > 0 else { return nil }
        let others = regions.filter { $0.name != name }
        guard others.contains(where: { $0.isActive != false }) else { return nil }
        kind = others.contains { $0.isActive == true } ? .planned : .forced
        refusals = Preflight(regions, to: name, kind: kind).refusals
        let needs = region.regionLosses.filter(\.isHarmful).map {
            "it cannot serve without \(printable($0.region ?? ""))"
        }
        let obstacles = refusals.isEmpty ? needs : refusals.map(\.text)
        let caveat = region.facts?.lacksOutsideLinks == true ? " (but it has no p2p link to the outside)" : ""
        let ready = kind == .forced ? "ready for a forced switch\(caveat)" : "ready"
        isReady = obstacles.isEmpty
        text = isReady ? "\(ready), \(Self.lastDrill(of: region))" : "not ready: " + obstacles.joined(separator: "; ")
    }

    /// The age of the drill is measured with this machine's clock.
    private static func lastDrill(of region: RegionView) -> String {
        guard let drill = region.lastDrill, let now = region.answers.map(\.at).max() else { return "never rehearsed" }
        let age = Double(max(0, now.unixMilliseconds - drill.at.unixMilliseconds))
        let days = Int(min(age / 86_400_000, 1e9))
        let gap = drill.gapMS.map { ": " + tenths(Double($0)) } ?? ""
        return "last drill \(days >= 2 ? "\(days) days" : span(age)) ago\(gap)"
    }
}
