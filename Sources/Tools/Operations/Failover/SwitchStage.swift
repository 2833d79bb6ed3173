// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import SwitchEngine
import Vocabulary

/// The few parts of a switch that an operator follows. Each has one or more of the steps that `--verbose` shows.
enum SwitchStage: Hashable {
    case prepare, stop, start, check, rollBack

    init(_ step: Step, towards goal: Goal) {
        self =
            switch step {
            // A rollback shares some steps with the switch.
            case _ where goal == .back: .rollBack
            case .look, .begin, .catchUp: .prepare
            case .stop, .hold, .handOver: .stop
            case .activate: .start
            case .standDown, .prove, .close: .check
            case .seal, .restart, .closeBack: .rollBack
            }
    }

    /// The stages of a switch that succeeds.
    static func plan(fromIsLost: Bool) -> [SwitchStage] {
        Step.plan(fromIsLost: fromIsLost).map { Self($0, towards: .forward) }.uniqued()
    }

    func text(_ record: SwitchRecord, fromIsLost: Bool) -> String {
        let (old, new) = (record.from, record.to)
        return switch self {
        case .prepare: fromIsLost ? "Prepare \(new)." : "Prepare both regions, while \(old) still produces."
        case .stop: "Stop \(old) after its last block."
        case .start: "Start \(new) from \(fromIsLost ? "the highest block that it can get" : "that block")."
        case .check: "Check that \(new) makes blocks."
        case .rollBack: "Roll the switch back."
        }
    }

    /// The line that announces this stage while the switch runs.
    func progress(_ record: SwitchRecord, fromIsLost: Bool) -> String {
        let plan = Self.plan(fromIsLost: fromIsLost)
        let number = plan.firstIndex(of: self).map { "[\($0 + 1)/\(plan.count)] " } ?? ""
        return number + text(record, fromIsLost: fromIsLost)
    }
}
