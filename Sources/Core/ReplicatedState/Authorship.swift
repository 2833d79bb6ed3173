// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Vocabulary

/// Who has changed the region. `FileFlags` decides by it whether an edit of `is_active_raft_cluster` counts, so it must
/// outlive the history's items.
///
/// No entry is accepted or refused because of it. So peers agree on every log, even if a snapshot has left one of them
/// with less of it.
struct Authorship: Hashable, Sendable {
    /// The region is active, and edited files made it so. An activation by a command leaves the files saying `false`.
    var isActiveByFiles = false
    /// The epoch of the last change by an operator or another region, or 0.
    var commandEpoch: Epoch = .unset

    /// - Parameter activates: the change begins a new activation.
    mutating func note(_ change: RegionChange, activates: Bool) {
        if activates || change.activity != .active { isActiveByFiles = activates && change.act?.isOfFiles == true }
        if change.act?.isCommand == true { commandEpoch = change.epoch }
    }
}

extension OperatorAct {
    fileprivate var isOfFiles: Bool { automaticChange == .editedFiles }
    fileprivate var isCommand: Bool { !isOfFiles }
}

extension GroupState {
    /// What the history still shows, which is all that snapshots before version 6 have. A change that it has dropped
    /// counts as a command, except for the bootstrap at epoch 1.
    var authorshipInHistory: Authorship {
        let items = history.items.filter { !$0.isLeaderChange }
        let changes = items.filter { if case .region = $0.event { true } else { false } }
        let activation = changes.last { $0.index == region.activatedAt }
        let droppedThrough = items.count < History.kept ? .unset : items[0].epoch
        return Authorship(
            isActiveByFiles: region.activity == .active && activation?.act?.isOfFiles == true,
            commandEpoch: changes.last { $0.act?.isCommand == true }?.epoch
                ?? (droppedThrough > .first ? droppedThrough : .unset)
        )
    }
}
