// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Vocabulary

// Which kind of switch a command line means in the regions' present state, and which refusals are worth a wait.

extension Preflight {
    /// How long a command waits for a passing state. An election ends, and peers that have just started are healthy, within seconds.
    private static let usualPatienceMS: Int64 = 5000
    /// The search for a survivor takes up to 16 s.
    private static let survivorPatienceMS: Int64 = 20_000
    /// Only an operator ends these.
    private static let lasting: [Check] = [
        .unknownRegion, .oneRegion, .denied, .outdated, .unreachable, .reachable, .noneActive, .paused,
        .configurationDiffers,
        .noNodeos, .noKey, .chainsDiffer, .noOwnBranch, .finalBranch,
    ]

    /// The checks of the switch that `request` begins.
    public init(_ regions: [RegionView], for request: FailoverRequest) {
        let target = request.region ?? ""
        func checks(_ kind: SwitchKind, isOnOwnBranch: Bool = false) -> Preflight {
            Preflight(
                regions, to: target, kind: kind, acceptsFaults: request.acceptsFaults, isOnOwnBranch: isOnOwnBranch,
                hasSeenStop: request.hasSeenStop)
        }
        guard request.keepsOwnBranch, let new = regions.first(where: { $0.name == target }) else {
            let asked = checks(request.kind)
            // No region produces, so only the operator can decide which one continues.
            self = request.purpose == .planned && request.acceptsLoss && asked.isUndecided ? checks(.forced) : asked
            return
        }
        let others = regions.filter { $0.name != target }
        let hasOwnBranch = new.mayHaveForked(from: others) || new.hasOnlyDivergedNodeos
        let canHandOver = !hasOwnBranch && others.contains { $0.isActive == true && $0.hasLiveLeader }
        self = checks(canHandOver ? .planned : .forced, isOnOwnBranch: hasOwnBranch)
        if !hasOwnBranch {
            add(
                .noOwnBranch, new, "no nodeos of \(target) is known to be on a branch of its own",
                "\(target) continues the chain that its nodeos follow")
        }
    }

    /// For how long the checks are repeated before the switch is refused.
    public var patienceMS: Int64 {
        let checks = refusals.map(\.check)
        guard !isActiveAlready, !checks.isEmpty, !checks.contains(where: Self.lasting.contains) else { return 0 }
        let isSearching = checks.contains(.survivorSearch) && from?.leaderStatus?.nodeos?.reachable != false
        return isSearching ? Self.survivorPatienceMS : Self.usualPatienceMS
    }

    /// The request that is the whole switch, if the region has its base already: it keeps its own branch, or is one of two
    /// active ones. The other region stops when it hears of the new epoch.
    public func soleRequest(above highest: Epoch, timeOfDay: Int64) -> RegionRequest? {
        guard needsOnlyActivation else { return nil }
        var request = RegionRequest(epoch: highest.forced(at: timeOfDay), renew: true, force: true, givenUp: givenUp)
        request.ownBranch = isOnOwnBranch ? true : nil
        request.producerStopped = isOnOwnBranch && hasSeenStop ? true : nil
        return request
    }

    /// A branch that only the region's nodeos have is not in its log, so the switch must search for the base.
    var needsOnlyActivation: Bool {
        kind == .forced && (to?.isActive == true || isOnOwnBranch && to?.facts?.holdsLastBlock == true)
    }
}

extension RegionView {
    /// Whether it can continue a branch that may differ from another region's.
    fileprivate func mayHaveForked(from others: [RegionView]) -> Bool {
        guard isActive != true else {
            return others.contains { $0.isActive != false || $0.activatedEpoch ?? .unset >= activatedEpoch ?? .unset }
        }
        // Regions that do not hear each other have recorded no loss yet.
        let isForked = others.contains { other in
            let theirs = other.activatedEpoch ?? .unset
            return other.superseded?.by == name || theirs.includesForcedSwitch(after: activatedEpoch ?? .unset)
        }
        return facts?.holdsLastBlock == true && (superseded != nil || isForked)
    }
}
