// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import SwitchEngine
import Vocabulary

/// Two regions, the requests in flight to them, and the invariants checked after each delivery.
struct World {
    var east = ModelRegion(
        name: "east", epoch: 5, activity: .active, activatedEpoch: 4,
        head: BlockReference(blockNum: 100, blockID: "100"))
    var west = ModelRegion(
        name: "west", epoch: 3, activity: .standby, activatedEpoch: 1, head: BlockReference(blockNum: 40, blockID: "40")
    )
    var rules = Rules.all
    var now: Int64 = 0
    /// The time that a block takes to reach the other region's nodeos.
    var lagMS: Int64 = 30
    var allowsTwoActive = false
    /// Whether readings may be stale. A stale reading must do no harm, but the engine then cannot know whether the logs
    /// have recorded the end of the switch.
    var hasOldReadings = false
    private(set) var broken: String?
    private var trace: [(at: Int64, Event)] = []
    /// Earlier states of the regions, oldest first.
    private(set) var past: [(east: ModelRegion, west: ModelRegion)] = []
    /// When each block was made.
    private var times: [UInt32: Int64] = [100: 0]
    private var headSince: Int64 = 0
    /// Finished switches, whose requests must no longer have any effect.
    private var settled: Set<String> = []
    private var ends: [String: SwitchResult] = [:]

    enum Event {
        case came(SwitchRequest, by: String, ModelRegion.Answer, ModelRegion)
        case ended(String, SwitchEnding)
        case did(String)
    }

    mutating func note(_ event: Event) { trace.append((now, event)) }

    /// The trace to print when a test fails.
    var story: String {
        trace.map { at, event in
            switch event {
            case .did(let what): "\(at) ms: \(what)"
            case .ended(let engine, let ending): "\(at) ms: \(engine) ends: \(ending)"
            case .came(let request, let engine, let answer, let region):
                "\(at) ms: \(engine)'s \(request.operation) to \(region.name): \(answer); "
                    + "\(region.activity) at \(region.epoch)"
            }
        }
        .joined(separator: "\n")
    }

    mutating func breaks(_ what: String) {
        if broken == nil { broken = what }
        note(.did("BROKEN: \(what)"))
    }

    /// An active region makes a block every 100 ms.
    mutating func pass(_ ms: Int64) {
        now += ms
        guard now - headSince >= 100 else { return }
        for name in ["east", "west"] where self[name].activity == .active && !self[name].isPaused {
            headSince = now
            let number = self[name].head.blockNum + 1
            self[name].head = BlockReference(blockNum: number, blockID: "\(number)")
            times[number] = now
        }
    }

    subscript(name: String) -> ModelRegion {
        get { name == "east" ? east : west }
        set { if name == "east" { east = newValue } else { west = newValue } }
    }

    mutating func deliver(_ request: SwitchRequest, by engine: String) -> ModelRegion.Answer {
        let (old, other) = (self[request.region], self[request.region == "east" ? "west" : "east"])
        past.append((east, west))
        let answer = self[request.region].apply(request.change, rules: rules)
        let new = self[request.region]
        note(.came(request, by: engine, answer, new))
        guard new != old else { return answer }
        headSince = now
        let id = request.operation.prefix { $0 != "/" }
        if settled.contains(String(id)), !hasOldReadings {
            breaks("\(request.operation) came late and changed \(request.region)")
        }
        if new.epoch < old.epoch || new.epoch == old.epoch && new.activity != old.activity {
            breaks("\(new.name): an epoch does not name one state")
        }
        if case .end(_, let outcome, _, _) = request.change, let record = old.openSwitch { judge(outcome, of: record) }
        if new.activity == .active, old.activity != .active { activated(new, other) }
        return answer
    }

    private mutating func activated(_ new: ModelRegion, _ other: ModelRegion) {
        if allowsTwoActive { return }
        if other.activity == .active { breaks("both regions are active") }
        if other.head.blockNum > new.head.blockNum {
            breaks("\(new.name) continues from \(new.head.blockNum), and \(other.name) has \(other.head.blockNum)")
        }
        if let base = new.base, base != other.head { breaks("\(new.name) continues from a block that is not the last") }
        if new.activatedEpoch <= other.activatedEpoch {
            breaks("\(new.name) is active below the epoch of \(other.name)")
        }
    }

    /// Somebody stops a region for a while, or lets it go on.
    mutating func pause(_ name: String) {
        past.append((east, west))
        self[name].isPaused.toggle()
        self[name].epoch = self[name].epoch.next
        note(.did("somebody else pauses or resumes \(name)"))
    }

    /// An active region stops when it learns of an activation with a higher epoch.
    mutating func fence() {
        for (name, other) in [("east", "west"), ("west", "east")]
        where self[name].activity == .active && self[other].activatedEpoch > self[name].activatedEpoch {
            self[name].activity = .standby
            self[name].epoch = self[name].epoch.next
            note(.did("\(name) fences itself"))
        }
    }

    /// `age`: by how many deliveries the answer is old.
    func facts(_ name: String, age: Int = 0) -> RegionFacts {
        let place = past.count - age
        let world = age > 0 && place >= 0 ? past[place] : (east, west)
        let region = name == "east" ? world.0 : world.1
        let other = name == "east" ? world.1 : world.0
        let has = now - headSince >= lagMS
        let witnessed = region.head.blockNum > (region.base?.blockNum ?? .max) ? (region.base?.blockNum ?? 0) + 1 : nil
        let act = OperatorAct(operation: "", who: "", from: "", reason: "", at: 0)
        var facts = RegionFacts(
            name: name, epoch: region.epoch, activity: region.activity, isPaused: region.isPaused,
            activatedEpoch: region.activatedEpoch, head: region.head,
            openSwitch: region.openSwitch.map { OpenSwitch($0, act: act) })
        facts.base = region.base
        facts.chain = .nodeos(behind: has ? 0 : 1, holders: has ? 2 : 1, of: other.head, needed: 2)
        facts.witnessed = witnessed.map { BlockReference(blockNum: $0, blockID: "\($0)") }
        if let witnessed, let first = times[witnessed], let last = times[witnessed - 1] { facts.gapMS = first - last }
        return facts
    }

    /// Checks that a recorded outcome matches the regions' state, and that both logs agree.
    private mutating func judge(_ outcome: SwitchResult, of record: SwitchRecord) {
        // In a forced switch, the state may have changed since it was read.
        if allowsTwoActive { return }
        let (from, to) = (self[record.from].activity, self[record.to].activity)
        let isTrue =
            switch outcome {
            case .done: to == .active && from != .active
            default: to != .active && from == .active
            }
        if !isTrue { breaks("the log says \(outcome) of \(record.id): \(from), \(to)") }
        if ends[record.id, default: outcome] != outcome { breaks("the logs do not say the same of \(record.id)") }
        ends[record.id] = outcome
    }

    /// Checks that the engine's result matches the logs. From then on its late requests must have no effect.
    mutating func judge(_ ending: SwitchEnding, of engine: RegionSwitch, by name: String) {
        note(.ended(name, ending))
        let record = engine.record
        let outcome: SwitchResult
        switch ending {
        case .done: outcome = .done
        case .rolledBack: outcome = .rolledBack
        case .refused, .halfway, .overtaken: return
        }
        if let recorded = ends[record.id], recorded != outcome {
            breaks("\(name) says \(outcome), and the logs \(recorded)")
        }
        if !engine.fromIsLost, !hasOldReadings, east.openSwitch?.id == record.id || west.openSwitch?.id == record.id {
            breaks("\(name) says \(outcome), and the switch is open")
        }
        if !engine.fromIsLost || record.kind == .forced { settled.insert(record.id) }
    }

    var openRecord: SwitchRecord? { east.openSwitch ?? west.openSwitch }
    var active: [String] { [east, west].filter { $0.activity == .active }.map(\.name) }

    /// Creates a switch record from the regions' current epochs.
    func newRecord(_ id: String, from: String, to: String, kind: SwitchKind = .planned) -> SwitchRecord {
        SwitchRecord(id: id, kind: kind, from: from, to: to, fromExpects: self[from].epoch, toExpects: self[to].epoch)
    }
}
