// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Glibc
import POSIX

/// The folders of a nodeos and the limit for their disks, derived from its options as Leap 4, Leap 5 and Spring do that.
///
/// Paths are joined and never simplified, because `..` after a link leads elsewhere than it seems to.
public struct NodeosLayout: Hashable, Sendable {
    public private(set) var data: String
    public private(set) var state: String
    public private(set) var blocks: String
    /// With the folder for the completed files of a split log.
    public private(set) var blockFolders: [String]
    public private(set) var snapshots: String
    /// The same for the state history. Empty without its plug-in.
    public private(set) var historyFolders: [String]
    /// Nil without the trace API.
    public private(set) var traces: String?
    /// Nil if nodeos does not stop itself.
    public private(set) var limit: DiskLimit?
    /// nodeos has its state in memory, and writes it when it ends.
    public private(set) var writesStateAtEnd: Bool

    /// - Parameters:
    ///   - data: empty if it is not known. The folders below it are then relative.
    ///   - plugins: without `eosio::`.
    ///   - option: the effective value of an option, as it is written.
    public init(data: String, plugins: Set<String>, option: (String) -> String?) {
        func path(_ name: String, default usual: String, in base: String) -> String {
            Self.path(writtenAs: option(name) ?? usual).opened(in: base)
        }
        self.data = data
        state = path("state-dir", default: "state", in: data)
        blocks = path("blocks-dir", default: "blocks", in: data)
        blockFolders = [blocks, path("blocks-retained-dir", default: ".", in: blocks)].uniqued()
        snapshots = path("snapshots-dir", default: "snapshots", in: data)
        let history = path("state-history-dir", default: "state-history", in: data)
        historyFolders =
            plugins.contains("state_history_plugin")
            ? [history, path("state-history-retained-dir", default: "retained", in: history)].uniqued() : []
        traces = plugins.contains("trace_api_plugin") ? path("trace-dir", default: "traces", in: data) : nil
        // nodeos only asks whether this option is there, so `false` switches the limit off, too.
        limit =
            option("resource-monitor-not-shutdown-on-threshold-exceeded") != nil
            ? nil : Self.writtenLimit(option)
        writesStateAtEnd = option("database-map-mode") ?? "mapped" != "mapped"
    }

    /// That of a nodeos with all plug-ins, and without options.
    public init(data: String, limit: DiskLimit = .usual) {
        self.init(data: data, plugins: ["state_history_plugin", "trace_api_plugin"]) { _ in nil }
        self.limit = limit
    }

    /// That of a nodeos of which only the folder of the state is known.
    public init(state: String) { self.init(data: "", plugins: []) { $0 == "state-dir" ? state : nil } }

    /// The same folders, as they are reached from outside a container.
    public func below(_ root: String) -> Self {
        var outer = self
        for folder in [\Self.data, \.state, \.blocks, \.snapshots] as [WritableKeyPath<Self, String>] {
            outer[keyPath: folder] = root + self[keyPath: folder]
        }
        outer.blockFolders = blockFolders.map { root + $0 }
        outer.historyFolders = historyFolders.map { root + $0 }
        outer.traces = traces.map { root + $0 }
        return outer
    }

    /// The limit of which nodeos warns, whether or not it stops there.
    public static func writtenLimit(_ option: (String) -> String?) -> DiskLimit {
        DiskLimit(
            percent: option("resource-monitor-space-threshold").flatMap { Int($0) },
            gibibytes: option("resource-monitor-space-absolute-gb").flatMap { Int($0) })
    }

    /// nodeos reads a path with `std::quoted`.
    private static func path(writtenAs value: String) -> String {
        guard value.count > 1, value.hasPrefix("\""), value.hasSuffix("\"") else { return value }
        var (path, rest) = ("", value.dropFirst().dropLast())
        while let next = rest.popFirst() { path.append(next == "\\" ? rest.popFirst() ?? next : next) }
        return path
    }

    /// nodeos stops itself when the disk of one of these reaches the limit.
    public var watched: [String] {
        ([data, blocks, state, snapshots] + historyFolders.prefix(1) + [traces].compactMap(\.self)).uniqued()
    }

    public var stateFile: String { "\(state)/shared_memory.bin" }

    /// Nil if there is none, or if it cannot be seen.
    public var measuredStateFile: StatusDocument.StateFile? {
        var status = stat()
        guard stat(stateFile, &status) == 0 else { return nil }
        return .init(bytes: UInt64(status.st_blocks) * 512, inMemory: Self.isTmpfs(device: status.st_dev))
    }

    private static func isTmpfs(device: dev_t) -> Bool {
        // A tmpfs has the major number 0. The minor number lies in bits 0 to 7 and from 20 on.
        guard device >> 8 & 0xfff == 0, let mounts = try? OpenFile(reading: "/proc/self/mountinfo") else {
            return false
        }
        let number = "0:\(device & 0xff | device >> 12 & 0xffff_ff00)"
        return String(decoding: mounts.bytes(at: 0, count: 256 << 10), as: UTF8.self).split(separator: "\n").contains {
            let fields = $0.split(separator: " ")
            return fields.dropFirst(2).first == number[...] && fields.drop { $0 != "-" }.dropFirst().first == "tmpfs"
        }
    }
}
