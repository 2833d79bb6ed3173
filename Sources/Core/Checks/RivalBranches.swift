// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// After a forced switch, two regions can have different branches of a sole producer's chain. The epochs say which region was
// activated last, but not which one the clients have used. So no remedy discards a branch without saying so, and none discards a
// `FinalBranch`.

extension Check {
    /// The command that makes a region continue from its own last block.
    public static func ownBranch(of region: String) -> String {
        shell("prodha failover --region \(region) --own-branch --accept-loss")
    }
}

extension CheckInput {
    /// A peer could make the block after the region's last one.
    public var holdsLastBlock: Bool { all.contains { $0.production.holdsLastBlock } }

    /// Another region has left out blocks of this one, from which this one could still continue.
    public var hasOrphanedBranch: Bool {
        status.production.superseded?.hasOrphans == true && holdsLastBlock
    }

    /// A nodeos holds a block as irreversible that another region has left out.
    public var hasDivergedNodeos: Bool { all.contains { $0.nodeos?.orphanedBy != nil } }

    /// They have followed a region whose branch was left, and no other nodeos could continue the chain.
    public var hasOnlyDivergedNodeos: Bool { hasDivergedNodeos && all.allSatisfy { $0.nodeos?.usableHead == nil } }

    /// What to add to the advice to restore nodeos, for an operator who needs a forced switch to this region.
    public var lastResort: String {
        guard hasOnlyDivergedNodeos else { return "" }
        return "; only if no other region can continue the chain, continue their branch: \(Check.ownBranch(of: name))"
    }

    var regions: [CheckInput] { [self] + otherRegions }

    private var isAnyRegionActive: Bool {
        regions.contains(where: \.status.production.regionActive)
            || status.regions.contains { $0.isRecent && $0.report?.state == .active }
    }

    /// Nil unless all regions are known to have stopped, and one of them has an orphaned branch.
    var choiceOfBranch: Symptom? {
        let areAllKnown = status.regions.allSatisfy { other in
            other.isRecent || regions.contains { $0.name == other.name }
        }
        guard areAllKnown, !isAnyRegionActive, let orphaned = regions.first(where: \.hasOrphanedBranch),
            let loss = orphaned.status.production.superseded
        else { return nil }
        let (one, other) = (orphaned.name, printable(loss.by, limit: 64))
        let choice =
            "choose the one that clients and nodes outside have used; prodha history --loss lists what only \(one) has. "
            + "For \(one): \(Check.ownBranch(of: one)); for \(other): \(Check.ownBranch(of: other))"
        return Symptom(
            .sentence, "no region is active, and \(one) and \(other) have different branches",
            remedy: finalBranch?.remedy ?? choice, label: "two branches")
    }

    /// Adds the alternative to a remedy that discards a node's branch, or replaces it if that branch is the chain. Nil if there
    /// is no alternative.
    public func caution(before remedy: String) -> String? {
        if let final = finalBranch { return final.isAbandoned ? final.remedy : nil }
        guard let orphaned = regions.first(where: \.hasOrphanedBranch)?.name else { return nil }
        let keep =
            "clients and nodes outside are on the branch of \(orphaned), keep it: \(Check.ownBranch(of: orphaned))"
        return isAnyRegionActive
            ? "if the forced switch was right, \(remedy); if it was a mistake, and \(keep)"
            : "if \(keep); only otherwise, \(remedy)"
    }
}

extension LossDocument.Superseded {
    /// The other region has left out blocks of this one.
    public var hasOrphans: Bool { head != base }
}

extension StatusDocument.OtherRegion {
    public var isRecent: Bool { ageMS.map { $0 <= Thresholds.regionReport } ?? false }
}
