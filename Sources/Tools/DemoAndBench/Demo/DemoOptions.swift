// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser

/// The options of `prodha demo`.
public struct DemoOptions: ParsableArguments, Sendable {
    @Option(
        defaultAsFlag: "nodeos",
        help: ArgumentHelp(
            "Use a real nodeos beside each peer: its path, or its name in PATH. Without a value: nodeos.",
            valueName: "path"), completion: .file())
    var nodeos: String? = nil

    @Flag(help: "With --nodeos: the group makes all blocks, as on a private chain, instead of one turn in three.")
    var soleProducer = false

    @Flag(help: "Show one group over three sites, of which one dies, instead of two regions.")
    var sites = false

    @Option(
        help: ArgumentHelp(
            "Directory for configuration, data and logs, which stay there. Default: a new one in $TMPDIR or /tmp, which is "
                + "removed at the end unless something went wrong.", valueName: "directory"),
        completion: .directory)
    var directory: String?

    @Option(help: ArgumentHelp("Duration, from 1 to 1000000. Default: until ^C.", valueName: "seconds"))
    var duration: Double?

    @Option(help: ArgumentHelp("Time between two deaths or switches, from 1 to 86400.", valueName: "seconds"))
    var killEvery: Double = 5

    @Flag(help: "Kill no peer and switch no region.")
    var noKill = false

    @Flag(help: "End when each death and switch has been shown once.")
    var once = false

    @Option(
        help: ArgumentHelp(
            "Time between two blocks, from 100 to 10000, without --nodeos. Default: 500, as with nodeos.",
            valueName: "milliseconds"))
    var blockIntervalMS: Int64?

    @Flag(help: "No colours. (environment: NO_COLOR)")
    var noColor = false

    public init() {}

    public func validate() throws {
        if sites, nodeos != nil { throw ValidationError("--sites and --nodeos exclude each other") }
        if soleProducer, nodeos == nil { throw ValidationError("--sole-producer needs --nodeos") }
        if once, noKill { throw ValidationError("--once and --no-kill exclude each other") }
        if let duration, !(1...1_000_000).contains(duration) {
            throw ValidationError("--duration is a number of seconds from 1 to 1000000")
        }
        guard (1...86_400).contains(killEvery) else {
            throw ValidationError("--kill-every is a number of seconds from 1 to 86400")
        }
        guard blockIntervalMS == nil || nodeos == nil else {
            throw ValidationError("--block-interval-ms is not for --nodeos, which makes a block every 500 ms")
        }
        if let blockIntervalMS, !(100...10_000).contains(blockIntervalMS) {
            throw ValidationError("--block-interval-ms is a number of milliseconds from 100 to 10000")
        }
    }
}
