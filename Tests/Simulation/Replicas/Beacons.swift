// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Raft
import RegionRules
import ReplicatedState
import Vocabulary

// The exchange of reports between regions, as `RegionBeacon` and the peer reports do it in the daemon.

/// A process that asked for a report, and the peer that it asked.
struct Asker {
    var region: Int
    var host: Int
    var life: Int
    /// The peer of the other region.
    var asks: Int
    /// The time after which an answer is ignored.
    var patience: TrueTime
}

extension TwoRegions {
    private static let interval: Int64 = 1_000_000_000
    private static let patience: Int64 = 900_000_000

    /// Each peer asks each of the other region, and tells those of its own what it heard.
    func ask(_ region: Int, _ host: Int) {
        agenda.add(.ask(region: region, host: host), at: time + Self.interval)
        let world = enter(region)
        guard let replica = world.hosts[host].replica, !world.hosts[host].isStopped else { return }
        world.setWallClock(host)
        for other in worlds[1 - region].hosts.indices {
            let asker = Asker(
                region: region, host: host, life: world.hosts[host].life, asks: other,
                patience: time + Self.patience)
            carry(.question(by: asker), from: region, to: 1 - region)
        }
        let confirmed = replica.confirmedActivation(at: world.hosts[host].clock.reading(at: time))
        for peer in world.hosts.indices where peer != host && world.network[host, peer].cuts == 0 {
            let to = Asker(region: region, host: peer, life: world.hosts[peer].life, asks: host, patience: .max)
            let arrival = time + Int64.random(in: world.plan.network.delay, using: &random)
            for name in replica.regions.others {
                guard let report = replica.regions.heard[name]?.report else { continue }
                agenda.add(.secondHandReport(report, to: to), at: arrival)
            }
            if let confirmed { agenda.add(.confirmation(confirmed, to: to), at: arrival) }
        }
        finishSwitch(at: host, of: region)
    }

    /// It does not travel on the simulated link. So a stopped process never gets it: it would come after later messages.
    func hear(confirmed activation: Epoch, _ asker: Asker) {
        let host = enter(asker.region).hosts[asker.host]
        guard host.life == asker.life, !host.isStopped else { return }
        let now = host.clock.reading(at: time)
        host.replica?.hear(confirmedActivation: activation, from: PeerID(asker.asks + 1), at: now)
    }

    func question(_ asker: Asker) {
        let region = 1 - asker.region
        let world = enter(region)
        let host = world.hosts[asker.asks]
        guard let replica = host.replica, !host.isStopped,
            let report = replica.regionReport(
                named: RegionsPlan.names[region], at: host.clock.reading(at: time))
        else { return }
        checkers.claims(report, region, world, host: asker.asks, at: time)
        carry(.report(report, to: asker), from: region, to: asker.region)
        let asked = worlds[asker.region].hosts[asker.host].replica?.inPlace { $0.state.configuration }
        if replica.state.configuration != asked {
            carry(.configuration(replica.state.configuration, to: asker), from: region, to: asker.region)
        }
        guard !report.isOfFollower,
            let document = RegionReportDocument(of: replica, named: report.name, at: host.clock.reading(at: time))
        else { return }
        carry(.document(document, to: asker), from: region, to: asker.region)
    }

    func hear(document: RegionReportDocument, _ asker: Asker) {
        let host = enter(asker.region).hosts[asker.host]
        guard host.life == asker.life, !host.isStopped, time <= asker.patience else { return }
        let age = Duration.nanoseconds(time - (asker.patience - Self.patience))
        host.finisher.hear(document, askedAt: host.clock.reading(at: time) + (.zero - age))
        finishSwitch(at: asker.host, of: asker.region)
    }

    func hear(_ report: RegionReport, _ asker: Asker) {
        let world = enter(asker.region)
        let host = world.hosts[asker.host]
        guard host.life == asker.life, host.replica != nil, time <= asker.patience else { return }
        if host.isStopped {
            // The answer waits until the stopped process resumes.
            return agenda.add(
                asker.patience == .max ? .secondHandReport(report, to: asker) : .report(report, to: asker),
                at: time + 20_000_000)
        }
        if report.isCurrent, asker.patience != .max { checkers.isAnswered(asker.region, at: time) }
        let notice = worlds[1 - asker.region].longestElection.inNanoseconds * 2 + 500_000_000
        leftOver[asker.region].heardOtherRegion(world, delay: notice + Self.patience)
        let known = host.replica?.regions.heard[report.name]?.report.epoch
        if known != report.epoch {
            world.trace.add(time, asker.host) {
                "hears that \(report.name) is \(report.activity) at \(report.epoch), active since"
                    + " \(report.activatedEpoch)\(report.isCurrent ? "" : ", at second hand")"
            }
        }
        let sourcePeer = PeerID(asker.asks + 1)
        let now = host.clock.reading(at: time)
        if let actions = world.hosts[asker.host].replica?.hear(report, from: sourcePeer, at: now) {
            world.perform(actions, asker.host)
        }
        let heard = world.hosts[asker.host].replica?.regions.heard[report.name]?.report.epoch ?? 0
        checkers.check(
            heard >= known ?? 0, "newer reports stand",
            "peer \(asker.host + 1) of \(RegionsPlan.names[asker.region]) knew of epoch \(known ?? 0), and now of \(heard)"
        )
        world.check()
    }
}
