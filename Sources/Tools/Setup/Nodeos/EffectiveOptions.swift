// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ChainFiles
import Configuration

package struct NodeosOption: Hashable, Sendable, Codable {
    package var name: String
    /// As nodeos gets it, with any quotes.
    package var value: String
}

/// All options of a nodeos. They include its keys, so no message may quote them.
package struct EffectiveOptions {
    package let all: [NodeosOption]

    /// As in nodeos, the command line overrides the file, and adds to its lists. A line may name several plug-ins.
    package init(file: String, commandLine: [NodeosOption]) {
        let written = NodeosConfigFile.options(in: file).entries.map { NodeosOption(name: $0.name, value: $0.verbatim) }
        let effective = written.filter { entry in
            NodeosOptions.known[entry.name]?.isList == true || !commandLine.contains { $0.name == entry.name }
        }
        all = (effective + commandLine).flatMap { option in
            option.name == "plugin"
                ? option.value.split { ", \t".contains($0) }.map { NodeosOption(name: "plugin", value: String($0)) }
                : [option]
        }
    }

    package func value(_ name: String) -> String? { all.last { $0.name == name }?.value }

    package func layout(data: String) -> NodeosLayout {
        let plugins = all.filter { $0.name == "plugin" }.map { String($0.value.trimmingPrefix("eosio::")) }
        return NodeosLayout(data: data, plugins: Set(plugins), option: value)
    }
}
