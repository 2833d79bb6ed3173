// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Vocabulary

/// The arguments of `prodha failover`.
public struct FailoverRequest: Hashable, Sendable {
    public enum Purpose: Hashable, Sendable {
        case planned
        case forced
        /// A switch, and a switch back.
        case drill
        /// Continues the open switch.
        case resume
        /// Rolls the open switch back, if that is still possible.
        case rollBack
    }

    public var purpose: Purpose
    /// The region that takes over. It may be nil for `resume` and `rollBack`.
    public var region: String?
    /// Shows the plan and ends.
    public var isDryRun: Bool
    /// The value of `--confirm`, which replaces the interactive question.
    public var confirmation: String?
    public var acceptsLoss: Bool
    /// Does not wait for the end of the producer's turn.
    public var isNow: Bool
    /// Begins although peers of the new region have faults.
    public var acceptsFaults: Bool
    /// The region continues from its own last block, and the others lose what they have made since the fork.
    public var keepsOwnBranch: Bool
    /// The operator has seen the old region stop since its last turn, whose blocks have still arrived.
    public var hasSeenStop: Bool

    public init(
        _ purpose: Purpose, region: String?, isDryRun: Bool = false, confirmation: String? = nil,
        acceptsLoss: Bool = false, isNow: Bool = false, acceptsFaults: Bool = false, keepsOwnBranch: Bool = false,
        hasSeenStop: Bool = false
    ) {
        self.hasSeenStop = hasSeenStop
        self.keepsOwnBranch = keepsOwnBranch
        self.acceptsFaults = acceptsFaults
        self.isNow = isNow
        self.purpose = purpose
        self.region = region
        self.isDryRun = isDryRun
        self.confirmation = confirmation
        self.acceptsLoss = acceptsLoss
    }

    public var kind: SwitchKind {
        switch purpose {
        case .planned, .resume, .rollBack: .planned
        case .forced: .forced
        case .drill: .drill
        }
    }

    /// The usage error in these arguments, if there is one.
    public var mistake: String? {
        switch purpose {
        case .planned, .forced, .drill:
            if region == nil { return "--region is missing: which region is to take over?" }
        case .resume, .rollBack:
            if isDryRun { return "--dry-run goes with a new switch, not with --resume or --rollback" }
            if confirmation != nil { return "--confirm goes with a new switch, not with --resume or --rollback" }
            if acceptsFaults { return "--accept-faults goes with a new switch, not with --resume or --rollback" }
            if acceptsLoss { return "--accept-loss goes with a new switch, not with --resume or --rollback" }
        }
        if purpose == .forced, !acceptsLoss, !isDryRun {
            return "--force needs --accept-loss: blocks that only the old region has are lost; --dry-run shows which"
        }
        if hasSeenStop, purpose != .forced, !keepsOwnBranch {
            return "--old-region-stopped goes with --force or --own-branch"
        }
        if keepsOwnBranch, purpose != .planned, purpose != .forced {
            return "--own-branch does not go with --drill, --resume or --rollback"
        }
        if keepsOwnBranch, !acceptsLoss, !isDryRun {
            return
                "--own-branch needs --accept-loss: blocks that only the other region has are lost; --dry-run shows which"
        }
        if purpose == .drill, acceptsLoss { return "--accept-loss does not go with --drill, which loses nothing" }
        if let confirmation, let region, confirmation.lowercased() != region.lowercased() {
            return "--confirm \(printable(confirmation)) is not --region \(printable(region))"
        }
        return nil
    }

    /// The questions to ask before the switch begins, in order.
    public func prompts(to region: String) -> [ConfirmationPrompt] {
        let name = ConfirmationPrompt(
            text: "Type the name of the region that is to take over (\(region)) to begin: ", expected: region)
        let loss = ConfirmationPrompt(text: "Type 'accept loss' if its blocks may be lost: ", expected: "accept loss")
        return purpose == .forced ? [name, loss] : [name]
    }
}
