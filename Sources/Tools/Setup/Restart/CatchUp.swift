// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Vocabulary

/// Decides when a restarted or restored nodeos has reached the chain's head, or will not. It waits for as long as nodeos comes nearer.
struct CatchUp {
    struct Sighting {
        enum Process { case ended, silent, answering }

        var process = Process.answering
        /// Nil if the peer does not answer, or does not reach nodeos.
        var head: UInt32?
        var headAge: Milliseconds?
        /// See `RegionView.nodeosFault`.
        var nodeosFault: String?
        /// One that nodeos's blocks cannot end: the other machines may still be waiting for their restore.
        var otherFault: String?
        /// A linked node that is on another branch, and so cannot give nodeos the blocks.
        var forkedNode: String?
    }

    enum Verdict: Equatable {
        case waiting(String)
        case ended(String, isReady: Bool)
        case failed(String)
    }

    /// The age of the head of a nodeos that follows a running chain, and that of a chain on which three producers are absent.
    private static let freshHead = Milliseconds(2000)
    private static let recentHead = Milliseconds(20_000)
    /// For the links to be made, and for the findings that are not about nodeos's blocks to end.
    static let settleTime = Duration.seconds(15)

    /// The highest block that the group knows of.
    private let target: UInt32
    /// The target is the chain's head, because the sole producer's log says so. Otherwise only the head's age can tell:
    /// all machines lose power at block 3765, and the other producers go on to 4265.
    private let isTargetHead: Bool
    private let timeout: Duration
    private var best = (head: UInt32(0), age: Double.infinity)
    private var movedAt = Duration.zero

    /// - Parameter timeout: for how long a nodeos that answers may make no progress.
    init(target: UInt32, isTargetHead: Bool, timeout: Duration) {
        (self.target, self.isTargetHead, self.timeout) = (target, isTargetHead, timeout)
    }

    /// - Parameter now: the time since the wait began.
    mutating func verdict(on sighting: Sighting, at now: Duration) -> Verdict {
        guard sighting.process != .ended else {
            return .failed("nodeos has ended while it was catching up; its log says why")
        }
        let (head, age) = (sighting.head ?? 0, sighting.headAge?.value ?? .infinity)
        if sighting.process == .silent || head > best.head && best.head < target { movedAt = now }
        // The age of a head that follows the chain varies by one slot.
        if age < best.age - 500 { (best.age, movedAt) = (age, now) }
        best.head = max(best.head, head)
        guard sighting.head != nil, sighting.nodeosFault == nil, head >= target else {
            let obstacle = sighting.nodeosFault ?? "nodeos is at block \(head) of \(target)"
            guard now > movedAt + timeout else {
                return .waiting("catching up: \(head > 0 && head < target ? "block \(head) of \(target)" : obstacle)")
            }
            let remedy =
                sighting.otherFault.map { "The cause may be that \($0); prodha doctor has the remedy" }
                ?? (sighting.head == nil
                    ? "See nodeos's log" : "Check that nodeos.p2p.peers has a node with the blocks after \(best.head)")
            let fork = sighting.forkedNode.map { " The node \(printable($0, limit: 100)) is on another branch." } ?? ""
            return .failed("nodeos does not catch up: \(obstacle).\(fork) \(remedy)")
        }
        let isSettled = now > movedAt + min(Self.settleTime, timeout)
        if isTargetHead || age <= (isSettled ? Self.recentHead : Self.freshHead).value {
            guard let fault = sighting.otherFault else {
                return .ended("nodeos has caught up to block \(head), and its peer is ready.", isReady: true)
            }
            return isSettled
                ? .ended("nodeos has caught up to block \(head), but \(fault).", isReady: false) : .waiting(fault)
        }
        let old = "block \(head), which is \(span(min(age, 1e12))) old"
        return isSettled
            ? .ended(
                "nodeos is at \(old), and comes no nearer to the present; if the chain has later blocks, check nodeos.p2p.peers.",
                isReady: false)
            : .waiting("catching up: \(old)")
    }
}

extension CatchUp.Sighting {
    init(_ own: ClusterMember) {
        self.init(
            head: own.status.reachableHead, headAge: own.status.liveChain?.headAgeMS, nodeosFault: own.nodeosFault,
            otherFault: own.region.faults(of: own.id).first { $0.check.subject != .chainHead }?.sentence,
            forkedNode: own.status.liveChain?.forkedNodes?.first)
    }
}
