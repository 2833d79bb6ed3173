// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import SwitchEngine
import Vocabulary

/// The rules that a region's group enforces. A test can disable each one to show that it is needed.
struct Rules: OptionSet {
    let rawValue: Int

    /// A change is refused unless it expects the current epoch.
    static let changesCompareEpochs = Rules(rawValue: 1)
    static let sealComparesEpochs = Rules(rawValue: 2)
    /// A switch begins only at the epoch that its record expects.
    static let beginComparesEpochs = Rules(rawValue: 4)
    static let oneSwitchAtATime = Rules(rawValue: 8)
    /// A change that names a switch is refused unless that one is open.
    static let changesNeedTheirSwitch = Rules(rawValue: 16)
    static let all: Rules = [
        .changesCompareEpochs, .sealComparesEpochs, .beginComparesEpochs, .oneSwitchAtATime, .changesNeedTheirSwitch,
    ]
}

/// The replicated state of a region's group, as far as switches go.
struct ModelRegion: Hashable {
    enum Answer: Hashable {
        case done, unchanged, epochChanged
        case refused(String)
    }

    let name: String
    var epoch: Epoch
    var activity: RegionActivity
    var activatedEpoch: Epoch
    var isPaused = false
    var head: BlockReference
    var base: BlockReference?
    var openSwitch: SwitchRecord?
    var isForced = false

    mutating func apply(_ change: SwitchRequest.Change, rules: Rules) -> Answer {
        switch change {
        case .begin(let record):
            if openSwitch?.id == record.id { return .unchanged }
            if openSwitch != nil, rules.contains(.oneSwitchAtATime) { return .refused("switch_running") }
            let expects = record.from == name ? record.fromExpects : record.toExpects
            if epoch != expects, rules.contains(.beginComparesEpochs) { return .epochChanged }
            openSwitch = record
        case .end(let id, _, _, _):
            if openSwitch?.id != id { return .unchanged }
            openSwitch = nil
        case .deactivate(let activity, let expects, let epoch, let record):
            if let refusal = refusal(record, expects, epoch, rules, .changesCompareEpochs) { return refusal }
            if self.activity == activity { return .unchanged }
            (self.activity, self.epoch) = (activity, max(epoch, self.epoch.next))
        case .seal(let expects, let record):
            if let refusal = refusal(record, expects, expects.next, rules, .sealComparesEpochs) { return refusal }
            (activity, epoch) = (.standby, epoch.next)
        case .activate(let expects, let epoch, let base, let force, let record):
            if let refusal = refusal(record, expects, epoch, rules, .changesCompareEpochs) { return refusal }
            if let base, base.blockNum < head.blockNum, !force { return .refused("base_refused") }
            self.epoch = max(epoch, self.epoch.next)
            (activity, activatedEpoch, isForced) = (.active, self.epoch, force)
            self.base = base
            if let base { head = base }
        }
        return .done
    }

    private func refusal(
        _ record: String?, _ expects: Epoch, _ epoch: Epoch, _ rules: Rules, _ rule: Rules
    ) -> Answer? {
        if let record, record != openSwitch?.id, rules.contains(.changesNeedTheirSwitch) {
            return .refused("no_such_switch")
        }
        if !rules.contains(rule) { return nil }
        if expects != self.epoch { return .epochChanged }
        return epoch > expects ? nil : .refused("epoch does not grow")
    }
}
