// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API

/// Whether a standby region could take over now.
public struct Readiness: Hashable, Sendable {
    /// Planned; forced while the region that is active cannot be reached.
    public var kind: SwitchKind
    /// Empty if the region is ready.
    public var obstacles: [String]
    public var lastDrill: StatusDocument.Drill?
    /// The time since the last drill, by this machine's clock.
    public var sinceDrill: Milliseconds?

    public var isReady: Bool { obstacles.isEmpty }

    /// Returns nil unless the region is reachable and standby, and another region may be active.
    init?(of region: RegionView, among regions: [RegionView]) {
        guard let name = region.name, region.standing == .standby, region.up > 0 else { return nil }
        let others = regions.filter { $0.name != name }
        guard others.contains(where: { $0.isActive != false }) else { return nil }
        kind = others.contains { $0.isActive == true } ? .planned : .forced
        obstacles = Preflight(regions, to: name, kind: kind).refusals.map(\.what)
        lastDrill = region.lastDrill
        let now = region.peers.compactMap(\.report.answer?.at.unixMilliseconds).max()
        sinceDrill = lastDrill.flatMap { drill in
            now.map { Milliseconds(Double(max(0, $0 - drill.at.unixMilliseconds))) }
        }
    }

    /// "ready, last drill 12 days ago: 0.8 s", "not ready: west: peer 5's chain is 1,200 blocks behind".
    public var text: String {
        guard isReady else { return "not ready: " + obstacles.joined(separator: "; ") }
        let state = kind == .forced ? "ready for a forced switch" : "ready"
        guard let lastDrill, let sinceDrill else { return "\(state), never rehearsed" }
        let days = Int(min(sinceDrill.value / 86_400_000, 1e9))
        let ago = days >= 2 ? "\(days) days ago" : "\(span(sinceDrill.value)) ago"
        let gap = lastDrill.gapMS.map { ": " + tenths($0.value) } ?? ""
        return "\(state), last drill \(ago)\(gap)"
    }
}
