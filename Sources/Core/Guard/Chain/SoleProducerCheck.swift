// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ReplicatedState
import Vocabulary

/// Finds other producers on a chain of which the group expects to make all blocks. The gates would keep their blocks
/// out, and the group's next block would fork the chain.
///
/// nodeos does not report its `producer-name`s, and a group may have several. A producer of the schedule is another
/// one if the group has none of its keys, or if the local nodeos has accepted a block of it that the group did not make.
package struct SoleProducerCheck {
    /// After this many milliseconds without a block of the group, the slots may be somebody else's.
    static let silence: Int64 = 1500

    /// The signature gate's keys, in all spellings; empty without that gate.
    package var ownKeys: Set<String>
    /// The producers of the blocks in the group's log.
    package var ownNames: Set<Name> = []

    package init(ownKeys: Set<String>, ownNames: Set<Name> = []) {
        self.ownKeys = ownKeys
        self.ownNames = ownNames
    }

    /// Whether the gate lets a block of this producer in, for nodeos to verify.
    /// - Parameter silentFor: milliseconds since the slot of the group's last block.
    func admits(_ producer: Name, schedule: ActiveSchedule, silentFor: Int64) -> Bool {
        guard isDoubtful(producer, in: schedule) else { return false }
        return hasOtherKeys(producer, in: schedule) || silentFor > Self.silence
    }

    /// - Parameter foreignHead: the producer of nodeos's head, if that block is not from the group.
    func others(in schedule: ActiveSchedule, foreignHead: Name?) -> [Name] {
        schedule.turns.producers.filter {
            isDoubtful($0, in: schedule) && (hasOtherKeys($0, in: schedule) || $0 == foreignHead)
        }
    }

    /// The names to advise for `nodeos.producers`; empty if they are unknown.
    func own(in schedule: ActiveSchedule, foreignHead: Name?) -> [Name] {
        let others = others(in: schedule, foreignHead: foreignHead)
        let seen = schedule.turns.producers.filter(ownNames.contains)
        // With a shared key, the keys do not tell the producers apart.
        let areKeysTelling = !ownKeys.isEmpty && others.allSatisfy { hasOtherKeys($0, in: schedule) }
        return areKeysTelling ? schedule.turns.producers.filter { !others.contains($0) } : seen
    }

    private func isDoubtful(_ producer: Name, in schedule: ActiveSchedule) -> Bool {
        schedule.keys.count > 1 && schedule.keys[producer] != nil && !ownNames.contains(producer)
    }

    private func hasOtherKeys(_ producer: Name, in schedule: ActiveSchedule) -> Bool {
        !ownKeys.isEmpty && schedule.keys[producer]?.isDisjoint(with: ownKeys) ?? false
    }
}

extension NodeosGuard {
    /// The log takes only blocks that follow each other. That can still be so after this peer's file has changed.
    private func expectsAllBlocks(_ facts: Facts) -> Bool {
        let state = facts.state
        return state.groupID == nil ? producers == .all : state.producers == .sole
    }

    private func foreignHead(_ facts: Facts) -> Name? {
        let state = facts.state
        guard state.region.activity == .active, let head = status.head, let committed = state.head?.block,
            head.blockNumber > committed.number
        else { return nil }
        let isTooHigh = head.blockNumber > Provenance.highestOwnHeight(above: committed.number)
        return isTooHigh || publicBlocks.cameFromOutside(head) ? status.headProducer : nil
    }

    /// The chain's other producers, if the group expects to make all blocks. It must not produce then.
    package func unexpectedProducers(_ facts: Facts) -> [Name] {
        guard expectsAllBlocks(facts), let schedule = turns.active else { return [] }
        let others =
            producers == .all
            ? soleCheck.others(in: schedule, foreignHead: foreignHead(facts))
            : schedule.turns.producers.filter { !producers.contains($0) }
        return others.isEmpty || mustActivate(schedule, facts) ? [] : others
    }

    /// Before Savanna, nodeos reports a new schedule while it still makes the block that activates it. Only the old
    /// schedule's producer can sign that block, so the whole chain would stand still if the group stopped now.
    /// That block's header still has the old version, so the group may also make the next one, in a slot of its own.
    private func mustActivate(_ schedule: ActiveSchedule, _ facts: Facts) -> Bool {
        guard foreignHead(facts) == nil, let bytes = facts.state.head?.bytes,
            let head = try? BlockHeader(parsingPrefixOf: bytes)
        else { return false }
        return !head.isSavanna && head.scheduleVersion < schedule.version
    }

    /// Cause and remedy for the operator; nil if there are no unexpected producers.
    package func unexpectedProducersText(_ facts: Facts) -> String? {
        guard let other = unexpectedProducers(facts).first, let schedule = turns.active else { return nil }
        let cause = "the group expects to make all blocks, but the chain has other producers, such as \(other)"
        guard producers == .all else {
            return "\(cause): it continues when every peer runs with nodeos.producers in its file"
        }
        let own = soleCheck.own(in: schedule, foreignHead: foreignHead(facts)).map { "\($0)" }
        let names = own.isEmpty ? "YOUR_PRODUCER" : own.joined(separator: ", ")
        return "\(cause): write \"producers: [\(names)]\" under nodeos in every peer's file, and restart the peers"
    }

    /// Lets the log take blocks with gaps once every member reports that its file has `nodeos.producers`. A peer
    /// whose file lacks it would go on as a sole producer.
    mutating func widenLogIfAllAgree(_ facts: Facts) {
        let isLogNarrowerThanFile = producers != .all && facts.state.producers == .sole
        guard facts.isLeader, isLogNarrowerThanFile else { return }
        guard facts.others.allSatisfy({ peers[$0]?.chain?.acceptsOtherProducers == true }) else { return }
        actions.append(.perform(.admitOtherProducers))
    }

    func admitsAsOtherProducer(_ producer: Name, _ facts: Facts) -> Bool {
        guard producers == .all, let schedule = turns.active, let head = facts.state.head?.block
        else { return false }
        return soleCheck.admits(
            producer, schedule: schedule, silentFor: facts.wallClock - head.slot.unixMilliseconds)
    }
}
