// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Raft
import Simulation

/// A lasting cause of lost blocks on one machine, which leaves its nodeos healthy by all that the guard can ask it.
enum Handicap: Sendable {
    /// It lacks `producer-name`, or its requests do not reach the gate.
    case asksForNoSignature
    /// Its `keosd-provider-timeout` is too short.
    case ignoresSignatures
    /// The last blocks of its turns are so large that they reach the next producer too late.
    case endsTurnsLate
    case slowClock
    /// Its signer lacks the producer's key, and its peer reports that check as failed. If no machine is spared, the check is
    /// one that costs no block.
    case failsCheck

    /// Those that only lost blocks or the other peers' clocks reveal.
    static let unreported: [Self] = [.asksForNoSignature, .ignoresSignatures, .endsTurnsLate, .slowClock]
}

extension ChainPlan {
    struct Handicaps: Sendable {
        var kind: Handicap
        var from: Time
        /// No machine is spared, as if the fault were the chain's.
        var hitsAll: Bool
    }

    /// There is no other fault, so that each change of leader is one for results.
    mutating func giveHandicaps(_ kind: Handicap, from start: Time, hitsAll: Bool) {
        (faults, badTimes, interlude, schedules) = ([], nil, nil, [schedules[0]])
        (group.spares, group.settingsDiffer) = (0, false)
        // Otherwise nodeos cannot show which blocks were dropped. Documentation/reference/automatic-failover.md states this.
        if kind == .endsTurnsLate, hasSavanna { hasBlockLog = true }
        handicaps = Handicaps(kind: kind, from: start, hitsAll: hitsAll && kind != .slowClock)
        duration = max(duration, handicapsAreOvercomeAt + 3 * round)
    }

    private var round: Time { Turn.length * Time(otherProducers.count + 1) }

    /// When each handicapped peer has had its try.
    var handicapsAreOvercomeAt: Time {
        guard let handicaps else { return 0 }
        let tries = Time(group.peers - group.witnesses - 1)
        switch handicaps.kind {
        case .failsCheck: return handicaps.from + milliseconds(1000)
        case .slowClock: return handicaps.from + milliseconds(4500)
        case .asksForNoSignature: return handicaps.from + round * (1 + (tries + 1) / 2)
        case .ignoresSignatures: return handicaps.from + round * (1 + tries)
        case .endsTurnsLate: return handicaps.from + round * (1 + 2 * tries)
        }
    }
}

extension GuardedRun {
    func scheduleHandicaps() {
        guard let handicaps = plan.handicaps else { return }
        let isLasting = handicaps.hitsAll && handicaps.kind != .failsCheck
        disturbed = handicaps.from..<(isLasting ? .max : plan.handicapsAreOvercomeAt)
        timeline.after(handicaps.from) { [self] in
            checkers.count("runs with handicaps")
            guard let leader = group.leader else { return }
            guard handicaps.kind != .slowClock else { return group.setClockError(milliseconds(-2000), of: leader) }
            // The spared machine is the one that a leader would choose last.
            let all = machines.compactMap(\.self)
            let spared = handicaps.hitsAll ? nil : all.last { $0.host != leader }
            for machine in all where machine !== spared {
                guard handicaps.kind == .failsCheck else {
                    machine.nodeos.handicap = handicaps.kind
                    continue
                }
                if !handicaps.hitsAll { machine.nodeos.handicap = .asksForNoSignature }
                // The leader notices last, so that it knows of the others.
                timeline.after(milliseconds(machine.host == leader ? 200 : 0)) {
                    machine.peer?.handle(.request(.noteFailedCheck("producer_key")))
                }
            }
        }
    }
}
