// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// Whose blocks the gates guard.
public enum GuardedProducers: Hashable, Sendable {
    /// The group produces all blocks, so nodeos's head must be the group's head.
    case all
    /// Other producers make blocks before and after the group's.
    case only(Set<Name>)

    public func contains(_ producer: Name) -> Bool {
        switch self {
        case .all: true
        case .only(let names): names.contains(producer)
        }
    }
}

/// Whether nodeos's chain contains the group's head, on a chain with several producers.
struct Membership: Sendable {
    enum Answer: Hashable {
        case has
        case lacks
        /// Another block of that height is irreversible: the chain has continued without the group's block.
        case dropped
    }

    var committed: BlockID
    /// nodeos's head when it was asked.
    var head: BlockID
    var answer: Answer
}

extension NodeosControl {
    /// Whether nodeos's next block would follow the group's head.
    var isInStep: Bool {
        guard let head, let committed = orders.committed else { return false }
        if head == committed { return true }
        guard case .only = producers, !headIsOurs, membership?.committed == committed else { return false }
        return membership?.answer != .lacks
    }

    /// nodeos's head, if it is a guarded producer's block above the group's head, which can be proposed.
    var ownHead: BlockID? {
        guard let head, let committed = orders.committed else { return nil }
        switch producers {
        case .all: return head.blockNumber == committed.blockNumber + 1 ? head : nil
        case .only: return headIsOurs && head.blockNumber > committed.blockNumber ? head : nil
        }
    }

    /// The call that shows whether the chain contains the group's head, if that is unknown or may have changed.
    func membershipRequest() -> NodeosRequest? {
        guard case .only = producers, let head, let committed = orders.committed, head != committed, !headIsOurs,
            head.blockNumber >= committed.blockNumber
        else { return nil }
        guard let membership, membership.committed == committed else { return .blockID(committed.blockNumber) }
        if membership.head == head { return nil }
        let isSettled =
            membership.answer != .lacks && info.map { $0.irreversible.blockNumber >= committed.blockNumber } ?? false
        return isSettled ? nil : .blockID(committed.blockNumber)
    }

    mutating func membershipReceived(_ number: UInt32, _ found: BlockID?, _ now: Instant) {
        guard case .only = producers, let head, let committed = orders.committed, committed.blockNumber == number else {
            return
        }
        let isIrreversible = info.map { $0.irreversible.blockNumber >= number } ?? false
        let answer: Membership.Answer =
            if found == committed { .has } else if found != nil && isIrreversible { .dropped } else { .lacks }
        membership = Membership(committed: committed, head: head, answer: answer)
        noteProgress(headChanged: false, now)
    }

    /// The head for deciding whether nodeos used a signature. Blocks of other producers above the group's head do not
    /// count.
    func headForConfirmation(_ info: NodeosInfo) -> BlockID {
        guard case .only = producers, let committed = orders.committed, !isOurs(info),
            membership?.committed == committed,
            membership?.answer != .lacks
        else { return info.head }
        return committed
    }

    func isOurs(_ info: NodeosInfo) -> Bool { info.headProducer.map(producers.contains) ?? false }
}
