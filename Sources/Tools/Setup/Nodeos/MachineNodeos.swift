// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import Configuration
import POSIX

/// The files of a nodeos that runs on this machine.
package struct MachineNodeos {
    package let layout: NodeosLayout
    let dataFolder: String
    /// Nil if it cannot be seen.
    private let process: NodeosProcess?
    /// Leads from this machine's paths to those of a container.
    private let root: String

    /// Nil if its command line does not show its folders.
    init?(_ process: NodeosProcess) {
        guard let options = process.allOptions, let data = process.run?.dataFolder else { return nil }
        let root = process.hasOwnRoot ? "/proc/\(process.id)/root" : ""
        dataFolder = root + data
        (self.process, self.root) = (process, root)
        layout = options.layout(data: data).below(root)
    }

    /// Asks the process that serves `nodeos.http`, or else relies on the peer's file. Nil if neither shows the folders.
    package init?(_ settings: NodeosSettings) {
        if let found = settings.http.flatMap(NodeosProcess.serving).flatMap(Self.init) {
            self = found
            return
        }
        guard let data = settings.dataDirectories.first else { return nil }
        dataFolder = data
        (layout, process, root) = (NodeosLayout(data: data, limit: settings.diskLimit), nil, "")
    }

    /// A path that nodeos has named, as a path of this machine.
    package func path(_ own: String) -> String { root + own }

    /// An upper bound. In the modes that keep the state in memory, the file is as old as nodeos's last end.
    package var stateBytes: UInt64 {
        max(layout.measuredStateFile?.bytes ?? 0, layout.writesStateAtEnd ? process?.memoryBytes ?? 0 : 0)
    }
}
