// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import Vocabulary

// `prodha failover --region` with the name of a site. This is a leadership transfer within one group, which loses
// nothing.

extension ClusterView {
    /// Finds the group that has this site. A region with the same name takes precedence.
    func group(withSite name: String) -> (RegionView, SiteView)? {
        guard region(named: name) == nil else { return nil }
        return regions.lazy.compactMap { region in region.site(named: name).map { (region, $0) } }.first
    }
}

extension FailoverRunner {
    /// Waits until the region's producer has finished its turn, or until ^C.
    private func waitForTurn(of region: String?) {
        for _ in 0..<TurnWait.maxWaits {
            let view = client.clusterView()
            guard interruptions() == 0, let region = view.region(named: region), let wait = TurnWait(region) else {
                return
            }
            progress(wait.text)
            let end = timing.now() + wait.milliseconds
            while timing.now() < end, interruptions() == 0 { timing.pause(min(50, end - timing.now())) }
        }
    }

    func handOver(to site: SiteView, of group: RegionView, _ request: FailoverRequest) -> FailoverReport {
        func ended(_ kind: OutcomeKind, cause: FailureCause? = nil, _ message: String) -> FailoverReport {
            FailoverReport(kind, cause: cause, message, region: site.name)
        }
        let name = printable(site.name, limit: 64)
        guard request.purpose == .planned else {
            return ended(
                .usage, cause: .isSite,
                "\(name) is a site of \(group.label), whose peers take over by themselves when another site is lost; only "
                    + shell("prodha failover --region \(name)") + " goes with it")
        }
        if let leader = group.leader, site.peers.contains(leader.id) {
            return ended(.unchanged, OutcomeKind.unchanged.withoutEffect("peer \(leader.id) in \(name) leads already"))
        }
        let peers = group.peers.filter { $0.site == site.name }
        let obstacles = peers.compactMap { peer in group.obstacleToLeading(peer).map { "\(peer.name): \($0)" } }
        guard obstacles.count < peers.count else {
            let reason: String = "no peer in \(name) could take over: \(obstacles.joined(separator: "; "))"
            return FailoverReport(.refused(.peerError(.transferRefused), reason), region: site.name)
        }
        let plan = "Leadership of \(group.label) goes to \(name), without a loss and without a gap."
        if request.isDryRun { return ended(.wouldBegin, "\(plan) \(Self.dryRunText)") }
        progress(plan)
        if let objection = confirm(request, site.name) { return objection }
        willBegin(nil)
        let metadata = metadata(newID())
        if !request.isNow { waitForTurn(of: group.name) }
        let outcome: CommandResult = OperationRunner(client).transfer(
            site: site.name, OperationRequest(region: group.name, metadata, isNow: true))
        return ended(outcome.kind == .interrupted ? .refused : outcome.kind, cause: outcome.cause, outcome.message)
    }
}
