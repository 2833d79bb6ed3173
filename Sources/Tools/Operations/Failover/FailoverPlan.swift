// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import SwitchEngine
import Vocabulary

/// The description of a switch that the operator sees before it begins.
public struct FailoverPlan: Hashable, Sendable {
    public struct Line: Hashable, Sendable {
        public var step: String
        public var what: String
        public var deadlineMS: Int64
        /// What happens if the step fails.
        public var wayBack: String
    }

    public var kind: SwitchKind
    public var from: String
    public var to: String
    public var lines: [Line]
    /// An estimate of the time slots without a block.
    public var missedSlots: Int?
    /// What could be lost.
    public var loss: String
    /// For a forced switch: one line for each peer of the old region, with the time of its last contact.
    public var tried: [String] = []
    /// The same lines without the causes of failed contacts.
    var contacts: [String] = []
    /// The short form of `lines`: a title, the stages, and what happens if one fails.
    var outline: [String] = []

    /// The production gap that is assumed until a drill has measured it.
    static let usualGapMS = 1000.0
}

extension FailoverPlan {
    /// Nil when the pre-flight does not know both regions.
    init?(_ preflight: Preflight, _ regions: [RegionView]) {
        guard let new = preflight.to, preflight.from != nil || preflight.kind == .forced else { return nil }
        var record = preflight.record(id: "")
        self.init(kind: record.kind, from: record.from, to: record.to, lines: [], loss: "")
        if kind == .forced {
            if record.from.isEmpty { record.from = "the old region" }
            describeForced(record, new, lastKnown: preflight.givenUp?.known, isOneStep: preflight.needsOnlyActivation)
            // The heights of two branches cannot be subtracted.
            let hasForked = preflight.from?.superseded.map { $0.by == record.to && $0.hasOrphans } ?? false
            if preflight.isOnOwnBranch || hasForked { loss = Self.lossOfBranch(of: record.from, preflight) }
            if preflight.isOnOwnBranch, preflight.from?.isActive == true {
                loss += ". \(record.from) is active, and produces until it hears of the switch"
            } else if preflight.from?.isActive != false {
                loss +=
                    ". Unreachable is not stopped: \(record.from) may be producing now, until it hears of the switch"
            }
            let peers = preflight.from.map { Self.tried($0, regions) } ?? []
            tried = peers.map { $0.contact + $0.cause }
            contacts = peers.map(\.contact)
        } else {
            describePlanned(record, new, isAmongOthers: preflight.from?.isAmongOthers == true)
        }
        outline = Self.outline(record, isTieBreak: kind == .forced && new.isActive == true)
        if preflight.isOnOwnBranch, preflight.needsOnlyActivation, new.isActive != true, let head = new.head {
            outline = [
                "\(to) continues its own branch from block \(head.blockNum), and that of \(record.from) is given up."
            ]
        }
    }

    private static func lossOfBranch(of old: String, _ preflight: Preflight) -> String {
        let fork = (preflight.to?.superseded ?? preflight.from?.superseded)?.base
        let start = fork.map { ", which is at block \($0.blockNum) or later" } ?? ""
        let end = preflight.givenUp?.known.map { "; its last known block is \($0.block.blockNum), \($0.origin)" } ?? ""
        return "every block and transaction that \(old) has committed since the fork\(start)\(end). Nodes that have "
            + "followed \(old) may need a snapshot"
    }

    /// - Parameter isTieBreak: both regions are active, and the target is to remain so.
    private static func outline(_ record: SwitchRecord, isTieBreak: Bool) -> [String] {
        let (old, new, isForced) = (record.from, record.to, record.kind == .forced)
        if isTieBreak { return ["\(new) stays active, and \(old) stops when it hears of that."] }
        let title =
            record.kind == .drill
            ? "Drill from \(old) to \(new), and then the same way back:"
            : "\(isForced ? "Forced" : "Planned") switch from \(old) to \(new):"
        let stages = SwitchStage.plan(fromIsLost: isForced).enumerated().map { place, stage in
            "  \(place + 1). \(stage.text(record, fromIsLost: isForced))"
        }
        return [title] + stages + (isForced ? [] : ["If a step fails before \(new) has started, \(old) continues."])
    }

    private mutating func describePlanned(_ record: SwitchRecord, _ new: RegionView, isAmongOthers: Bool) {
        // Without a nodeos there is no chain to wait for.
        lines = Step.plan(fromIsLost: false).filter { new.hasNodeos || ($0 != .catchUp && $0 != .hold) }
            .map { Line($0, record) }
        let gap = new.lastDrill?.gapMS.map(Double.init) ?? Self.usualGapMS
        let slots = max(0, Int((min(gap, 1e9) / Double(Incident.slot)).rounded(.up)) - 1)
        // Among other producers, the switch happens between two turns.
        missedSlots = isAmongOthers ? 0 : kind == .drill ? 2 * slots : slots
        loss = "nothing, since \(to) continues from the last block of \(from)"
        if kind == .drill { loss += "; then the same back from \(to) to \(from)" }
        loss += new.remarkOnEarlierLoss
    }

    private mutating func describeForced(
        _ record: SwitchRecord, _ new: RegionView, lastKnown known: GivenUpRegion.Known?, isOneStep: Bool
    ) {
        let old = record.from
        let start =
            new.hasNodeos
            ? "from the highest block that any of its nodeos has or can fetch" : "from the highest block that is known"
        lines = Step.plan(fromIsLost: true).filter { !isOneStep || $0 == .activate }.map { step in
            var line = Line(step, record)
            switch step {
            case .activate where isOneStep:
                line.what = "gives \(to) an epoch far above that of \(old), which stops when it hears of it"
                line.wayBack = "both stay as they are"
            case .begin: line.wayBack = "the switch is closed"
            case .activate:
                line.what = "makes \(to) active, \(start), with an epoch far above that of \(old)"
                line.wayBack = "\(to) stays standby, and refuses an activation that arrives late"
            default: break
            }
            return line
        }
        let lacking: String
        switch (known?.block.blockNum, Self.highest(new, of: from)) {
        case (let theirs?, let here?) where theirs > here.number:
            lacking =
                "\(counted(Int(theirs - here.number), "block")) of \(old), and any after \(theirs), its last known one; "
                + "the highest in \(to) is \(here.number), \(here.place)"
        case (let theirs?, _?): lacking = "only blocks of \(old) after \(theirs), its last known one"
        case (let theirs?, nil): lacking = "an unknown number of blocks of \(old), whose last known one is \(theirs)"
        case (nil, _): lacking = "an unknown number of blocks of \(old)"
        }
        let announced = new.announcedBeyondNodeos.map {
            "\(printable($0.block.by, limit: 100)) has announced block \($0.block.blockNum), which \(to) has not got from it"
        }
        loss = [lacking, announced].compactMap { $0 }.joined(separator: "; ")
    }

    /// The highest block from which the region can continue, and where that block is stored.
    private static func highest(_ region: RegionView, of old: String) -> (number: UInt32, place: String)? {
        if region.hasNodeos {
            return region.highestNodeos.map { ($0.height, "which the nodeos of \($0.peer.name) has") }
        }
        let own = region.head.map { ($0.blockNum, "the end of its log") }
        // Blocks that standby peers have fetched from other regions are not in the log.
        guard let (held, peer) = region.held(of: old).first, held.blockNum > own?.0 ?? 0 else {
            return own
        }
        let log = own.map { "its log ends with block \($0.0)" } ?? "its log has none"
        return (held.blockNum, "which peer \(peer) fetched from \(old) (\(log))")
    }

    /// Describes for each peer of the old region whether it answers now, and when it was last heard.
    private static func tried(_ old: RegionView, _ regions: [RegionView]) -> [(contact: String, cause: String)] {
        let contacts = regions.filter { $0.name != old.name }.flatMap { region in
            region.heardEverywhere.filter { $0.name == old.name }.flatMap { heard in
                (heard.contacts ?? []).map { (contact: $0, by: "peer \(heard.by) of \(region.label)") }
            }
        }
        return old.peers.map { peer in
            let answer = peer.report.failure.map { printable($0.message, limit: 80) } ?? "answers"
            let beacons = contacts.filter { $0.contact.id == peer.id }
            let heard = beacons.compactMap { beacon in beacon.contact.ageMS.map { (age: $0.value, by: beacon.by) } }
            let own = peer.lastHeard.map { (age: $0.value, by: "its own group") }
            let text: String
            if let last = (heard + [own].compactMap { $0 }).min(by: { $0.age < $1.age }) {
                text = "\(last.by) heard it \(span(last.age)) ago"
            } else if beacons.isEmpty {
                text = "when it was heard last is not known"
            } else {
                text = "no peer that answers has heard it since it started"
            }
            let troubles = Set(beacons.compactMap(\.contact.trouble))
            let why = troubles.count == 1 ? troubles.first.map { " (\(printable($0, limit: 80)))" } ?? "" : ""
            return ("\(peer.name) of \(old.label): \(answer); \(text)", why)
        }
    }
}

extension FailoverPlan.Line {
    init(_ step: Step, _ record: SwitchRecord) {
        self.init(
            step: step.rawValue, what: step.action(record, fromIsLost: record.kind == .forced),
            deadlineMS: step.limitMS(fromIsLost: record.kind == .forced), wayBack: step.wayBack(record))
    }
}
