// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Vocabulary

/// The state of all regions, derived from one round of status requests. Every output format and the exit code come from
/// this one value, so they cannot contradict each other.
public struct ClusterView: Hashable, Sendable {
    public static let maxLag = Thresholds.entries
    /// A region counts as producing if it committed a block within this time.
    public static let recentHead = Milliseconds(10_000)
    /// A peer counts as running if another peer heard it within this time, even if its API does not answer.
    public static let recentContact = Milliseconds(2_000)

    /// The maximum number of peers or regions that are taken from another peer's status.
    public static let maxReported = 64

    public enum Verdict: String, Hashable, Sendable {
        /// Every peer answered, and none has a problem.
        case well
        case degraded
        /// No peer returned a status.
        case unreachable
    }

    public let regions: [RegionView]

    /// Each step reads only the results of the steps before it.
    public init(_ inspection: Inspection) {
        let checked: [RegionView] = [RegionStatus](inspection).map(RegionView.init(checking:))
        regions = checked.map { $0.adding(SwitchReadiness(of: $0, among: checked)) }
    }

    /// Safety violations across regions.
    public var alarms: [String] {
        var alarms: [String] = []
        let producing = regions.filter { !$0.producers.isEmpty }
        if producing.count > 1 {
            let who = producing.flatMap { region in region.producers.map { "peer \($0) of \(region.label)" } }
            alarms.append("peers of \(producing.count) regions say that they may produce: \(enumeration(who))")
        }
        let active = regions.filter { $0.isActive == true }
        if active.count > 1 {
            let which = active.map { region in
                region.label + (region.activatedEpoch.map { " (activated at epoch \($0))" } ?? "")
            }
            alarms.append("\(active.count) regions are active: \(enumeration(which))\(Self.resolution(active))")
        }
        return alarms
    }

    package var isAllStandby: Bool { regions.count > 1 && regions.allSatisfy { $0.isActive == false } }

    /// How to start a region while all are standby. Nil if a finding says it, because they have different branches.
    package var wayToStart: String? {
        guard !regions.contains(where: { $0.facts?.hasOrphanedBranch == true }) else { return nil }
        // The region that was active last has all blocks.
        let names = regions.sorted { $0.activatedEpoch ?? .unset > $1.activatedEpoch ?? .unset }.map(\.label)
        guard let region = names.first(where: { Preflight(regions, to: $0, kind: .forced).passes }) ?? names.first
        else { return nil }
        return Self.takeOver(by: region, among: regions) ?? Self.firstActivation(of: regions[0].label, among: regions)
            ?? shell("prodha failover --region \(region) --accept-loss")
    }

    /// While no region is active, and another nodeos makes the producer's blocks, this is the only start to advise.
    package static func takeOver(by region: String, among regions: [RegionView]) -> String? {
        regions.flatMap(\.answers).map(\.status).takeOver(with: shell("prodha activate --region \(region)"))
    }

    /// How to activate that region while none is. Nil unless all regions say that they have never been active.
    static func firstActivation(of region: String, among regions: [RegionView]) -> String? {
        guard regions.allSatisfy({ $0.isActive == false && $0.activatedEpoch == .unset }) else { return nil }
        return Check.firstActivation(shell("prodha activate --region \(region)"))
    }

    /// Problems across regions.
    public var concerns: [String] {
        regions.compactMap(\.openSwitch?.unended).uniqued()
            + (isAllStandby ? ["no region is active, so nothing produces"] : [])
    }

    /// Says which of several active regions wins: the one that was activated at the highest epoch.
    private static func resolution(_ active: [RegionView]) -> String {
        let epochs = active.compactMap(\.activatedEpoch)
        guard epochs.count == active.count, let highest = epochs.max() else { return "" }
        let right = active.filter { $0.activatedEpoch == highest }.map(\.label)
        let others = active.filter { $0.activatedEpoch != highest }.map(\.label)
        if right.count == 1 {
            let isHarmless = active.allSatisfy { $0.activatedEpoch == highest || $0.isCertain && $0.producers.isEmpty }
            return "; \(right[0]) is right, \(enumeration(others)) "
                + (isHarmless ? "makes no blocks, and becomes standby" : "must stop and does so") + " on hearing of it"
        }
        return "; none of \(enumeration(right)) is newer, so they stop: prodha failover --region NAME --accept-loss "
            + "says which one continues"
    }

    public var verdict: Verdict {
        if regions.allSatisfy({ $0.verdict == .unreachable }) { return .unreachable }
        return alarms.isEmpty && concerns.isEmpty && regions.allSatisfy { $0.verdict == .well } ? .well : .degraded
    }

    /// No peer returned a status, and at least one rejected the token.
    public var isDenied: Bool { verdict == .unreachable && regions.contains(where: \.isDenied) }

    /// Finds a region, ignoring case. Nil selects the region of the configuration file or of the given peer.
    public func region(named name: String?) -> RegionView? {
        guard let name else { return regions.first }
        return regions.first { $0.name == name } ?? regions.first { $0.name?.lowercased() == name.lowercased() }
    }

}
