// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration

/// The `finalizers-dir` that setup gives a nodeos together with a new finalizer key. That key has no record of votes yet,
/// so nothing has to move, and `safety.dat` then survives the deletion of the data directory.
enum FinalizersFolder {
    static let option = "finalizers-dir"
    private static let parent = "/var/lib/nodeos-finalizers/"

    /// The folder in a `nodeos.ini`, if setup has chosen it. The installation must make it.
    static func named(in text: String) -> String? {
        NodeosConfigFile.options(in: text).last(option).map(\.value).flatMap { $0.hasPrefix(parent) ? $0 : nil }
    }

    /// Nil if the operator has chosen a folder, or nodeos could not use this one.
    /// - Parameter group: its name, which tells the chains of one machine apart.
    static func new(for machine: GroupPlan.Machine, group: String?, file text: String, _ service: NodeosService?)
        -> String?
    {
        let isChosen = NodeosConfigFile.options(in: text).last(option) != nil && named(in: text) == nil
        guard !isChosen, service?.canUseNewFolder ?? true else { return nil }
        return parent + (group.map { "\($0)-" } ?? "") + machine.name
    }
}
