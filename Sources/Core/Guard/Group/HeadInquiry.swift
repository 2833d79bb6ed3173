// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// Rule "redial": before a forced start, and at a return after which others may have continued the chain, each gate
/// connects again to the listed nodes whose links are silent. Their handshakes name their heads. The leader waits for
/// its own gate, and up to 3 s for those of the followers.
///
/// What a gate has heard is not enough. Say west is cut off after block 20, east is lost after block 50, and west's
/// network returns. The link to the node that has block 50 still looks established, but brings nothing until TCP tries
/// again, which can take minutes. A forced switch would start at block 20.
struct HeadInquiry {
    /// The time for a node to accept the connection, and for the gate to say so. The lost region's nodes never do.
    static let connectTime = Duration.milliseconds(300)
    /// The limit for the handshake of a node that has accepted it.
    static let handshakeTime = Duration.milliseconds(1500)
    /// The limit for the followers' answers. Their inquiries begin when their nodeos are ready.
    static let followersTime = Duration.seconds(3)

    enum Occasion: Hashable {
        /// With the region's epoch.
        case forcedSwitch(Epoch)
        case groupReturn(ReturnCheck.Return)
    }

    fileprivate(set) var occasion: Occasion?
    /// Nil until nodeos is paused. Before that, the gate would drop the blocks that it asks for.
    fileprivate var askedAt: Instant?
    /// This peer's gate may still hear of a head.
    fileprivate(set) var isOpen = false
    /// The gate has a connection to a listed node, or is about to make one, and the handshakes are not complete.
    var awaitsHandshake = false
    /// When one of the waits ends.
    fileprivate(set) var nextWake: Instant?

    var isForReturn: Bool { if case .groupReturn = occasion { true } else { false } }

    /// An operator may resume a switch long after it was opened.
    mutating func forgetOldAnswers(at now: Instant) {
        if let askedAt, now - askedAt > AnnouncedHead.lifetime { self.askedAt = nil }
    }
}

extension NodeosGuard {
    /// Call this after each event.
    /// - Returns: whether the inquiry has ended, or a wait for the followers may have.
    mutating func followHeadInquiry(_ facts: Facts) -> Bool {
        let (occasion, now) = (occasionToAskForHeads(facts), facts.now)
        guard occasion != nil || headInquiry.occasion != nil else { return false }
        let (wasOpen, wasDue) = (headInquiry.isOpen, headInquiry.nextWake.map { $0 <= now } ?? false)
        if occasion != headInquiry.occasion { (headInquiry.occasion, headInquiry.askedAt) = (occasion, nil) }
        if occasion != nil, headInquiry.askedAt == nil, isKnownPaused {
            headInquiry.askedAt = now
            actions.append(.askForHeads)
            probeOutsideNodes(facts)
        }
        let limit = headInquiry.awaitsHandshake ? HeadInquiry.handshakeTime : HeadInquiry.connectTime
        headInquiry.isOpen = occasion != nil && status.isReachable && now - (headInquiry.askedAt ?? now) < limit
        headInquiry.nextWake = headInquiry.askedAt.flatMap { askedAt in
            [askedAt + limit, askedAt + HeadInquiry.followersTime].first { $0 > now }
        }
        if headInquiry.isOpen != wasOpen, !facts.isLeader { actions.append(.sendReport(to: nil)) }
        return wasDue || wasOpen && !headInquiry.isOpen
    }

    private func occasionToAskForHeads(_ facts: Facts) -> HeadInquiry.Occasion? {
        let region = facts.state.region
        if baseSearch.isForced || facts.switchToThisRegion?.kind == .forced { return .forcedSwitch(region.epoch) }
        guard facts.replica.mustCheckChain, !region.isPaused, mayChainHaveContinued(facts) else { return nil }
        return facts.replica.returnCheck.latest.map(HeadInquiry.Occasion.groupReturn)
    }

    /// Whether a gate of the group may still hear of a higher head, or a peer has not said yet what its nodeos has.
    func awaitsHeads(_ facts: Facts) -> Bool {
        guard let askedAt = headInquiry.askedAt, !headInquiry.isOpen else { return true }
        guard facts.now - askedAt < HeadInquiry.followersTime else { return false }
        return facts.links.contains { link in
            guard let report = peers[link.peer] else { return true }
            // After a power failure, its nodeos may be starting.
            let isStarting = report.nodeos == nil && !facts.replica.groupMembers.isWitness(link.peer)
            return report.isAskingForHeads || isStarting && headInquiry.isForReturn
        }
    }
}
