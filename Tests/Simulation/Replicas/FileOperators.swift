// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import SwitchEngine
import Vocabulary

// Operators who have nothing but the configuration files. They edit them and restart peers in any order, and keep to one rule:
// no file of a region says true before the other one has stopped. A region that was lost comes back with false.

/// One thing that such an operator does, or waits for.
enum Chore {
    case write(Bool, region: Int, host: Int)
    /// All its processes end, and its files say false before any is started again.
    case lose(region: Int)
    /// From now on this region is the one that may produce.
    case turnTo(region: Int)
    case await(RegionActivity, region: Int)
    /// All its files say true again, if possible between the proposal and the commit of the change that they demanded.
    case takeBack(region: Int)
}

struct FileOperators {
    var chores: [Chore] = []
    /// Since when it waits.
    var since: TrueTime = 0
    /// How many disks had been replaced when it began.
    var disks = 0
}

extension TwoRegions {
    /// A peer whose disk was replaced does not know that its file was edited. If an edit has had no effect for this
    /// long, the operator writes the old value and then the new one, as the documentation says.
    private static let choreTime: Int64 = 12_000_000_000
    /// A leader hears of edits and acts on them once a second.
    private static let proposalTime: Int64 = 2_500_000_000

    func nextChore() {
        agenda.add(.chore, at: time + random.milliseconds(0...(isCalm ? 150 : random.pick([20, 300, 1500]))))
        guard let chore = files.chores.first else {
            if !isCalm, random.chance(1, in: 3) { planChores() }
            return
        }
        // A group that begins active asks nodeos for the chain's head, which is not simulated.
        switch chore {
        case .write(true, let region, _), .takeBack(let region):
            if worlds[region].checkers.region.epoch == 0 { return }
        default: break
        }
        if case .takeBack = chore, time - files.since < Self.proposalTime { return }
        if case .await(let activity, let region) = chore {
            guard facts(region)?.activity == activity else { return remind(activity, region) }
        } else {
            carryOut(chore)
        }
        files.chores.removeFirst()
        files.since = time
    }

    func takeBackEdits(of region: Int) {
        guard let chore = files.chores.first, case .takeBack(region) = chore else { return }
        files.chores.removeFirst()
        files.since = time
        carryOut(chore)
    }

    private func planChores() {
        let (old, new) = (checkers.chosen, 1 - checkers.chosen)
        (files.since, files.disks) = (time, disksReplaced)
        switch random.pick([0, 0, 1, 1, 2]) {
        case 0:
            // Somebody changes his mind, once or twice.
            report.count("minds changed")
            for _ in 0..<random.pick([1, 2]) {
                files.chores += writes(false, old)
                files.chores += random.chance(1, in: 3) ? [.takeBack(region: old)] : writes(true, old)
            }
            files.chores.append(.await(.active, region: old))
        case 1:
            report.count("switches by files")
            files.chores = writes(false, old) + [.await(.standby, region: old), .turnTo(region: new)]
            files.chores += writes(true, new) + [.await(.active, region: new)]
        default:
            report.count("switches by files from a lost region")
            files.chores = [.lose(region: old), .turnTo(region: new)] + writes(true, new)
            files.chores += [.await(.active, region: new)] + writes(false, old) + [.await(.standby, region: old)]
        }
    }

    /// The files of a region, in any order.
    private func writes(_ isActive: Bool, _ region: Int) -> [Chore] {
        worlds[region].hosts.indices.shuffled(using: &random).map { .write(isActive, region: region, host: $0) }
    }

    private func carryOut(_ chore: Chore) {
        switch chore {
        case .write(let isActive, let region, let host):
            let world = enter(region)
            world.hosts[host].file = isActive
            trace.add(time, nil) { "\(RegionsPlan.names[region]) \(host + 1): the file says \(isActive)" }
            if random.chance(1, in: 2) {
                world.crash(host, restartsAfter: random.milliseconds(0...random.pick([50, 1000])))
            } else {
                world.readFile(host)
            }
        case .lose(let region):
            let world = enter(region)
            trace.add(time, nil) { "\(RegionsPlan.names[region]) is lost" }
            // A file that is forgotten changes nothing as long as a quorum says false.
            let forgotten = random.chance(1, in: 2) ? 0 : world.plan.peers - world.plan.quorum
            for (index, host) in world.hosts.indices.shuffled(using: &random).enumerated() {
                if index >= forgotten { world.hosts[host].file = false }
                world.crash(host, restartsAfter: random.milliseconds(0...random.pick([300, 3000, 8000])))
            }
        case .takeBack(let region):
            let world = enter(region)
            trace.add(time, nil) { "\(RegionsPlan.names[region]): all files say true" }
            for host in world.hosts.indices {
                world.hosts[host].file = true
                world.readFile(host)
            }
        case .turnTo(let region): checkers.chosen = region
        case .await: break
        }
    }

    private var disksReplaced: Int { worlds.reduce(0) { $0 + $1.report.disksReplaced + $1.report.copiesPutBack } }

    private func remind(_ activity: RegionActivity, _ region: Int) {
        guard time - files.since > Self.choreTime, checkers.chosen == region, disksReplaced > files.disks else {
            return
        }
        files.since = time
        report.count("reminders")
        files.chores = writes(activity != .active, region) + writes(activity == .active, region) + files.chores
    }

    /// No block on an old head: a region that was replaced makes none, from the first moment of any of its processes on.
    func obeyFiles(at moment: TrueTime) {
        let other = 1 - checkers.chosen
        guard worlds[other].leading.contains(where: { worlds[other].isOfActiveRegion($0) }),
            let host = producer(other, at: moment)
        else { return }
        checkers.check(
            false, "no block on an old head",
            "peer \(host + 1) of \(RegionsPlan.names[other]) may produce, and the files have turned to"
                + " \(RegionsPlan.names[checkers.chosen]): \(checkers.standings(worlds))")
    }

    /// After the faults, the operator finishes the edits, and the chosen region must produce.
    func finishFiles() {
        guard files.chores.isEmpty, let facts = facts(checkers.chosen), facts.activity == .active,
            let (_, at) = checkers.latest[checkers.chosen], at > calmSince
        else { return }
        report.count("settled")
        trace.add(time, nil) { "settled: \(checkers.standings(worlds))" }
        disturb()
    }
}
