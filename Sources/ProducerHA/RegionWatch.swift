// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

/// What a peer has heard of the other regions, and what follows from it for its own.
public struct RegionWatch: Sendable {
    public struct Heard: Hashable, Sendable {
        public var report: RegionReport
        /// The peer of that region whose word the head is.
        public var teller: PeerID
        /// When the region was heard last, here or by another peer of this group.
        public var at: Instant
        /// When a peer said it that knows how its region stands.
        public var currentAt: Instant?
    }

    /// Names of the other regions.
    public let others: [String]
    /// How old the committed head may be for a new leader to produce without asking the other regions; nil: it never asks.
    public let returnGate: Duration?
    public private(set) var heard: [String: Heard] = [:]
    /// By how much the time of day, in milliseconds since 1970, is ahead of the clock of `Instant`. nil: not known.
    public var wallClockOffset: Int64?

    /// The term that this peer leads, and since when.
    private var leads: (term: Term, since: Instant)?
    /// An activation of its own region, and since when it is known to a leader of that term.
    private var activation: (epoch: UInt64, term: Term, since: Instant)?
    /// The last of its terms, and the activation, in which it was certain that no other region had gone on.
    private var confirmed: (term: Term, epoch: UInt64)?

    public init(others: [String] = [], returnGate: Duration? = nil) {
        self.others = others
        self.returnGate = returnGate
    }

    /// Takes in what a peer of another region said at an instant, which may be a while ago. Epochs only grow: what has a
    /// lower one is old.
    public mutating func hear(_ report: RegionReport, from teller: PeerID, at now: Instant) {
        guard others.contains(report.name), report.epoch <= RegionState.largestEpoch,
            report.activatedEpoch <= report.epoch
        else { return }
        var new = Heard(report: report, teller: teller, at: now, currentAt: report.isCurrent ? now : nil)
        if let known = heard[report.name] {
            new.at = max(known.at, now)
            if known.report.epoch > report.epoch {
                heard[report.name]?.at = new.at
                return
            }
            if known.report.epoch == report.epoch {
                new.currentAt = new.currentAt ?? known.currentAt
                // One that is behind says so of its blocks alone.
                new.report.inherited = report.inherited ?? known.report.inherited
                if let head = known.report.head, head.blockNumber > report.head?.blockNumber ?? 0 {
                    new.report.head = head
                    new.teller = known.teller
                }
            }
        }
        heard[report.name] = new
    }

    /// The region that is right where the two cannot both be.
    public func superseder(of region: RegionState) -> RegionReport? {
        guard region.activity == .active else { return nil }
        return activated(after: region)
    }

    /// The region that became active last, if that was after this one.
    private func activated(after region: RegionState) -> RegionReport? {
        activatedLast { $0.activatedEpoch > region.activatedEpoch }
    }

    /// The region that became active last of those that went on without blocks of this one, which has stopped and not noted it.
    func leaver(of state: GroupState) -> RegionReport? {
        activatedLast(where: state.isLeftBehind)
    }

    private func activatedLast(where isMeant: (RegionReport) -> Bool) -> RegionReport? {
        heard.values.map(\.report).filter(isMeant)
            .max { ($0.activatedEpoch, $1.name) < ($1.activatedEpoch, $0.name) }
    }

    /// What is known of the region that was active last, of those that were heard. Where a name is given: of that one.
    public func givenUp(_ name: String?, at now: Instant) -> GivenUpRegion {
        let name = name ?? activatedLast { $0.activatedEpoch > 0 }?.name ?? ""
        guard let heard = heard[name] else { return GivenUpRegion(region: name) }
        let epoch = heard.report.epoch
        guard let head = heard.report.head else { return GivenUpRegion(region: name, epoch: epoch) }
        let age = (now - heard.at).inNanoseconds / 1_000_000
        return GivenUpRegion(
            region: name, epoch: epoch,
            known: .init(
                block: BlockReference(head), toldBy: heard.teller.value, source: .beacon,
                ageMS: Milliseconds(Double(max(0, age)))))
    }

    /// The epoch with which this region becomes active where nobody names one: above every epoch that is known, for with a lower one
    /// it would give way at once.
    public func epochOfActivation(_ region: RegionState) -> UInt64 {
        heard.values.map(\.report.epoch).reduce(region.epoch, max) + 1
    }

    /// How old what was heard of a region may be to be believed when this one is to become active.
    public static let reportAge = Duration.seconds(3)

    /// Why a region should not become active on somebody's word alone.
    public enum Objection: Hashable, Sendable {
        /// Its steps decide, and what comes in between could make two regions active.
        case switchIsOpen
        /// This region has handed over, and the other one may just become active.
        case hasHandedOver
        /// Whether that region is active is not known.
        case isSilent(region: String)
        case isActive(region: String, epoch: UInt64)
    }

    public func objection(toActivating region: RegionState, at now: Instant) -> Objection? {
        if region.openSwitch != nil { return .switchIsOpen }
        if region.activity == .activating { return .hasHandedOver }
        for name in others {
            guard let heard = heard[name], let at = heard.currentAt,
                now.passed(since: at) <= Self.reportAge
            else {
                return .isSilent(region: name)
            }
            if heard.report.activity == .active { return .isActive(region: name, epoch: heard.report.epoch) }
        }
        return nil
    }

    /// Where a region goes on that becomes active without being told.
    public enum Continuation: Hashable, Sendable {
        case ownHead
        /// From the last block of the region that was active after this one.
        case block(BlockID)
        /// A region that was active after this one has not come as far: what this one has beyond is not the chain's.
        case overtaken(by: String, at: BlockID)
    }

    public func continuation(of state: GroupState) -> Continuation {
        guard let later = activated(after: state.region), let head = later.head, head != state.head?.block.id else {
            return .ownHead
        }
        return head.blockNumber > state.head?.block.number ?? 0 ? .block(head) : .overtaken(by: later.name, at: head)
    }

    /// The region is active and may not be: another one is right, or nobody knows which is.
    public func isContested(_ region: RegionState) -> Bool {
        region.activity == .active && (superseder(of: region) != nil || isInConflict(region))
    }

    /// Another region became active with the same epoch, and neither is right.
    func isInConflict(_ region: RegionState) -> Bool {
        heard.values.contains {
            $0.report.activity == .active && $0.report.activatedEpoch == region.activatedEpoch
        }
    }

    /// The time of day, in milliseconds since 1970.
    func wall(at now: Instant) -> Int64 { now.nanoseconds / 1_000_000 + (wallClockOffset ?? 0) }

    mutating func beginLeading(_ term: Term, at now: Instant) { leads = (term, now) }

    /// Why an active region's leader may not produce, as far as other regions go.
    func obstacle(_ region: RegionState, term: Term) -> CanProduceReason? {
        guard !others.isEmpty else { return nil }
        if isContested(region) { return .regionsInConflict }
        return returnGate == nil || isConfirmed(region, term) ? nil : .regionUnconfirmed
    }

    /// Looks whether a leader may be certain that no other region has gone on while its own was silent. Once it is, it stays
    /// so for the term: from then on the regions hear each other, or an operator forces the switch.
    mutating func look(_ state: GroupState, term: Term, at now: Instant) {
        let region = state.region
        guard !others.isEmpty, let returnGate, let leads, leads.term == term, state.term == term,
            region.activity == .active
        else { return }
        if activation?.epoch != region.activatedEpoch || activation?.term != term {
            // One that was there when it began to lead is as old as that.
            let isOld = activation?.term != term
            activation = (region.activatedEpoch, term, isOld ? leads.since : now)
        }
        guard !isConfirmed(region, term), !isContested(region), let since = activation?.since else {
            return
        }
        let haveAllAnswered = others.allSatisfy { heard[$0]?.currentAt.map { $0 >= since } ?? false }
        // A block since then makes an operator's word old.
        let hasWord = region.confirmedAt > 0 && region.confirmedAt >= state.head?.index ?? 0
        // Only blocks that it made since say that it was right, and none that it was given.
        let isAlive =
            state.head.map { $0.index > region.activatedAt && $0.block.id != region.base } ?? false
            && isFresh(state.head, returnGate, at: now)
        if haveAllAnswered || hasWord || isAlive { confirmed = (term, region.activatedEpoch) }
    }

    private func isConfirmed(_ region: RegionState, _ term: Term) -> Bool {
        confirmed?.term == term && confirmed?.epoch == region.activatedEpoch
    }

    private func isFresh(_ head: Head?, _ limit: Duration, at now: Instant) -> Bool {
        guard let head, wallClockOffset != nil else { return false }
        return .milliseconds(wall(at: now) - head.block.slot.unixMilliseconds) <= limit
    }
}
