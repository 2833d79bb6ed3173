// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Operations
import Vocabulary

/// Decides what the demonstration does next, and when. It repeats a sequence of acts. First the leader is killed and
/// restarted; among other producers it dies in the middle of a turn. With sites, the leader's whole site follows. With two regions, production is switched to the other region
/// and back; then the active region is killed, a switch is forced, and the region returns.
struct DemoScript: Sendable {
    enum Step: Hashable, Sendable {
        /// The text describes the awaited event.
        case wait(String)
        case kill(peer: Int)
        case start(peer: Int)
        case killSite(String, peers: [Int])
        case killRegion(DemoRegion)
        case failover(to: DemoRegion, SwitchKind)
        /// Asks a region that was dead for the blocks that only it has.
        case askForLoss(DemoRegion)
        case finish
        /// An expected event did not happen.
        case giveUp(String)
    }

    enum Act: Hashable, Sendable { case death, site, planned, forced }

    static func acts(_ regions: [DemoRegion]) -> [Act] {
        if regions.count > 1 { return [.death, .planned, .planned, .forced] }
        return regions[0].sites.isEmpty ? [.death] : [.death, .site]
    }

    static let maxFailedSwitches = 5
    /// A restarted region must become standby within this time.
    private static let timeout = Duration.seconds(20)
    /// Added to the time between acts, so that leaders die at all phases of a slot.
    private static let shift = Duration.milliseconds(130)

    /// The time between acts; nil disables them.
    let killEvery: Duration?
    /// The length of the run; nil means until ^C.
    let duration: Duration?
    /// The run ends after one pass through the acts.
    var isOnce = false

    /// How long a dead peer stays down: half the time to the next act, but long enough to be seen.
    private var downTime: Duration { min(max((killEvery ?? .seconds(8)) / 2, .milliseconds(500)), .seconds(10)) }

    /// An act begins only if this much time is left to show what follows.
    private func timeToShow(_ act: Act) -> Duration {
        switch act {
        case .death, .site: downTime + .seconds(1)
        case .planned: .seconds(4)
        case .forced: downTime + .seconds(8)
        }
    }

    func step(_ state: DemoState, at now: Duration) -> Step {
        if let duration, now >= duration { return .finish }
        if let step = regionStep(state, at: now) { return step }
        let down = state.down.compactMap { peer in state.peers[peer]?.downSince.map { (peer: peer, at: $0 + downTime) }
        }
        if let next = down.min(by: { $0.at < $1.at }) {
            guard now < next.at else { return .start(peer: next.peer) }
            return .wait("peer \(next.peer) is started again in \((next.at - now).tenths)")
        }
        guard let firstBlock = state.firstBlock else { return .wait("the first block is committed") }
        if !state.catchingUp.isEmpty { return .wait("\(peerNames(state.catchingUp)) catches up") }
        let acts = Self.acts(state.regions)
        if isOnce, state.acts >= acts.count, state.isStable { return .finish }
        if let killEvery {
            let act = acts[state.acts % acts.count]
            let due = (state.lastActAt ?? firstBlock.at) + killEvery + Self.shift
            if duration.map({ max(due, now) + timeToShow(act) <= $0 }) ?? true {
                return begin(act, state, in: due - now, at: now)
            }
        }
        guard let duration else { return .wait("nothing, until ^C") }
        return .wait("the end in \((duration - now).tenths)")
    }

    /// The next step of a region switch; nil if none is in progress.
    private func regionStep(_ state: DemoState, at now: Duration) -> Step? {
        switch state.step {
        case .none: return nil
        case .lost(let region, let since):
            guard state.failedSwitches < Self.maxFailedSwitches else { return .giveUp("the forced switch is refused") }
            guard let other = state.regions.first(where: { $0 != region }) else { return nil }
            // An operator would not force a switch at once.
            let at = since + min(downTime, .seconds(1))
            guard now < at else { return .failover(to: other, .forced) }
            return .wait("the switch to \(other.name) is forced in \((at - now).tenths)")
        case .switching(let kind, let from, let to):
            return .wait("the \(kind.rawValue) switch from \(from.name) to \(to.name) ends")
        case .returning(let region, let since):
            let at = since + downTime
            guard now >= at else {
                return .wait("all of \(region.name) is started again in \((at - now).tenths)")
            }
            if let peer = region.peers.first(where: { state.peers[$0]?.downSince != nil }) { return .start(peer: peer) }
            if state.isSuperseded(region) { return .askForLoss(region) }
            guard now < at + Self.timeout else { return .giveUp("\(region.name) is back and does not become standby") }
            return .wait("\(region.name) learns that it is no longer the active region")
        }
    }

    private func begin(_ act: Act, _ state: DemoState, in time: Duration, at now: Duration) -> Step {
        let (active, other) = (state.active, state.other)
        guard state.failedSwitches < Self.maxFailedSwitches else {
            return .giveUp("the switch to \(other?.name ?? "") is refused")
        }
        if let turns = state.turns {
            // The last block may be old, if no producer makes any.
            let isMidTurn = [state.lastSlot ?? 0, state.grid.slot(at: now)].allSatisfy(turns.isInMiddleOfTurn)
            guard time <= .zero, isMidTurn else {
                return .wait("the leader's machine is killed in the middle of \(DemoTurns.own)'s turn")
            }
        }
        guard time <= .zero else {
            let what =
                switch act {
                case .death: "the leader is killed"
                case .site: "the leader's whole site is killed"
                case .planned: "\(active.name) is switched to \(other?.name ?? "")"
                case .forced: "all of \(active.name) is killed"
                }
            return .wait("\(what) in \(time.tenths)")
        }
        guard state.isStable, let leader = state.leader else { return .wait("a leader is elected") }
        switch act {
        case .death: return .kill(peer: leader)
        case .site:
            let site = active.sites[leader] ?? ""
            return .killSite(site, peers: active.peers.filter { active.sites[$0] == site })
        case .planned: return other.map { .failover(to: $0, .planned) } ?? .finish
        case .forced:
            // Directly after a block, before the other region has heard of it, so that there is something to lose.
            guard let last = state.lastCommitAt, now - last <= .milliseconds(40) else {
                return .wait("all of \(active.name) is killed after its next block")
            }
            return .killRegion(active)
        }
    }
}
