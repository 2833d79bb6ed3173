// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// The outputs of `RegionSwitch`: the requests that it sends, and how it ends.

public enum Goal: Hashable, Sendable {
    /// The new region becomes active.
    case forward
    /// The old region stays or becomes active.
    case back
}

/// A request to a region's leader. A change of the region's state applies only at the expected epoch.
public struct SwitchRequest: Hashable, Sendable {
    public var step: Step
    public var to: Side
    public var region: String
    /// The idempotency key: a region carries out each operation at most once.
    public var operation: String
    public var change: Change

    /// A change with a `switchID` is refused unless that switch is open in the region.
    public enum Change: Hashable, Sendable {
        case begin(SwitchRecord)
        case deactivate(RegionActivity, expects: Epoch, epoch: Epoch, switchID: String?)
        /// Raises the epoch of a standby region, which fences off all requests that expect the previous one.
        case seal(expects: Epoch, switchID: String)
        /// The region continues from `base`, or from its own head if that is nil.
        case activate(expects: Epoch, epoch: Epoch, base: BlockReference?, force: Bool, switchID: String)
        case end(id: String, SwitchResult, summary: String, gapMS: Int64?)
    }

    /// The block from which an activation continues. The caller fetches its bytes for `call`.
    public var base: BlockReference? { if case .activate(_, _, let base, _, _) = change { base } else { nil } }

    /// The call of the API that carries the request out.
    public func call(packedBase: [UInt8]?, givenUp: GivenUpRegion?, hasSeenStop: Bool = false) -> RegionCall {
        switch change {
        case .begin(let record): return .beginSwitch(record)
        case .deactivate(let activity, let expects, let epoch, let id):
            return .state(.deactivate, RegionRequest(expects: expects, epoch: epoch, state: activity, switch: id))
        case .seal(let expects, let id):
            return .state(.deactivate, RegionRequest(expects: expects, state: .standby, switch: id, renew: true))
        case .activate(let expects, let epoch, _, let isForced, let id):
            var body = RegionRequest(
                expects: expects, epoch: epoch, base: packedBase.map { Hex.encode($0) }, switch: id, renew: true,
                force: isForced ? true : nil, givenUp: isForced ? givenUp : nil)
            if isForced, hasSeenStop { body.producerStopped = true }
            return .state(.activate, body)
        case .end(let id, let result, let summary, let gapMS):
            let line = printable(summary, limit: 500).cut(toBytes: OperatorAct.longestReason)
            return .endSwitch(SwitchEndRequest(id: id, result: result, words: line, gapMS: gapMS))
        }
    }
}

/// What the driver of a `RegionSwitch` must do next.
public enum Directive: Hashable, Sendable {
    /// Send the request and wait briefly for the reply. Whatever it is, read both regions and call `next` again.
    case send(SwitchRequest)
    /// Read both regions and call `next` again, by then at the latest.
    case wait(until: Int64, for: Step)
    case ended(SwitchEnding)
}

/// How a switch ended, with texts for the operator.
public enum SwitchEnding: Hashable, Sendable {
    /// Only the new region is active. `witnessed` tells whether one of its blocks was seen on a follower. `gapMS` is
    /// the time between the slots of the old region's last block and the new region's first.
    case done(witnessed: Bool, gapMS: Int64?, summary: String)
    /// The old region is active again, or a forced switch left the new one unchanged. No delayed request can apply.
    case rolledBack(why: String)
    /// Nothing was begun.
    case refused(why: String)
    /// The switch is open and stuck. It can be resumed or rolled back from any machine.
    case halfway(why: String, states: String, remedy: String)
    /// Someone else changed the regions, so the switch is left as it is.
    case overtaken(states: String, remedy: String)
}

extension SwitchEnding {
    /// The remedy for a switch that is open.
    public static let waysOn =
        "on any machine, continue it: prodha failover --resume; or undo it: prodha failover --rollback"
    public static let endsByItself = "If the regions hear each other, the peers end it by themselves within 10 s"
}
