// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ChainFiles
import CommandKit
import Configuration
import POSIX
import Vocabulary

/// What is known of a nodeos in a container. All paths are the container's, and only `mounts` leads to the machine's.
struct NodeosContainer: Hashable, Codable {
    /// nodeos makes them again, so they need not be on the machine.
    private static let dispensable = ["protocol-features-dir", "snapshots-dir"]

    var mounts = ContainerMounts()
    /// Each is nil if it is not known.
    var configFolder: String?
    var dataFolder: String?
    /// Those of its command line that the run with a snapshot gets. None of them has a key.
    var options: [NodeosOption] = []

    /// Nil if it is not known.
    var dataOnMachine: String? { dataFolder.map(mounts.followingLink).flatMap(mounts.pathOnMachine) }

    /// The folders of nodeos whose absolute paths are known, by the names of their options.
    /// - Parameter file: the text of its `config.ini`.
    private func folders(file: String) -> [String: String] {
        let effective = EffectiveOptions(file: file, commandLine: options)
        let layout = effective.layout(data: dataFolder.map(mounts.followingLink) ?? "")
        var folders: [String: String] = [:]
        for option in effective.all where option.name.hasSuffix("-dir") {
            folders[option.name] = option.value.filter { $0 != "\"" }
        }
        (folders["state-dir"], folders["blocks-dir"]) = (layout.state, layout.blocks)
        (folders["snapshots-dir"], folders["trace-dir"]) = (layout.snapshots, layout.traces)
        folders["state-history-dir"] = layout.historyFolders.first
        folders["protocol-features-dir"] = (folders["protocol-features-dir"] ?? "protocol_features").resolved(
            in: configFolder)
        let votes = !NodeosConfigFile.options(in: file).finalizerProviders.isEmpty
        folders["finalizers-dir"] = votes ? (folders["finalizers-dir"] ?? "finalizers").resolved(in: dataFolder) : nil
        return folders.filter { $0.value.hasPrefix("/") }.mapValues(mounts.followingLink)
    }

    /// A folder with data that the removal of the container would lose.
    func unmountedFolder(file: String) -> String? {
        guard dataFolder != nil else { return "its data directory" }
        return folders(file: file).filter { !Self.dispensable.contains($0.key) && !mounts.keeps($0.value) }.values.min()
    }

    /// The options with which a nodeos on the machine uses the container's folders.
    /// - Parameter named: the options whose paths on the machine the operator has given.
    func foldersOnMachine(file: String, except named: [String]) throws(CommandError) -> [NodeosOption] {
        var options: [NodeosOption] = []
        // That nodeos has no finalizer key.
        for (name, folder) in folders(file: file).sorted(by: { $0.key < $1.key })
        where !named.contains(name) && name != "finalizers-dir" {
            let substitute = name == "snapshots-dir" ? "snapshots" : dataOnMachine.map { "\($0)/protocol_features" }
            guard let path = mounts.pathOnMachine(folder) ?? (Self.dispensable.contains(name) ? substitute : nil) else {
                throw .refused(
                    .cannotRestartNodeos,
                    "nodeos runs in a container, and where its \(name), \(folder), is on this machine is not known; add "
                        + "--\(name) with that path to --nodeos-command")
            }
            options.append(NodeosOption(name: name, value: path.contains(" ") ? "\"\(path)\"" : path))
        }
        return options
    }
}

extension NodeosContainer {
    /// Nil unless it is in a container.
    init?(_ run: NodeosRun) {
        guard let mounts = run.mounts else { return nil }
        self.init(
            mounts: mounts, configFolder: run.configFolder, dataFolder: run.dataFolder,
            options: run.line.options.filter { NodeosLaunch.passes($0.name, $0.value) })
    }
}
