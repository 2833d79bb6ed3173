// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials

/// Reads a process's arguments from /proc. Swift's `CommandLine` looks for them next to the environment, and finds none
/// if a preloaded library, such as a monitoring agent, has changed the environment before `main`.
enum ProgramArguments {
    /// Those of this process. If it was started as `ld.so prodha ...`, /proc has the loader's arguments in front.
    static var own: [String] {
        let known = Array(CommandLine.arguments.dropFirst())
        guard let all = read(from: "/proc/self/cmdline") else { return known }
        return !CommandLine.arguments.isEmpty && Array(all.suffix(known.count + 1)) == CommandLine.arguments
            ? known : all
    }

    /// Returns the arguments without the program's name, or nil if the file cannot be read.
    static func read(from file: String) -> [String]? {
        guard let bytes = try? Data(contentsOf: URL(filePath: file)), bytes.last == 0 else { return nil }
        return bytes.dropLast().split(separator: 0, omittingEmptySubsequences: false).dropFirst()
            .map { String(decoding: $0, as: UTF8.self) }
    }
}
