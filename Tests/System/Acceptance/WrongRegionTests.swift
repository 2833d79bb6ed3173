// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// An operator uses the standby region's file, but means the active region.
    @Suite struct WrongRegionTests {
        private func isPaused(_ cluster: Cluster) async throws -> Bool? {
            try await cluster.leader().status()["production.paused"]?.bool
        }

        @Test func aCommandNamesItsRegionAndTheActiveRegion() async throws {
            try await withRegions { regions in
                try await regions.start()
                try await regions.underLoad { load in
                    let file = regions.west.peers[0].configurationFile.path
                    let peer = try await regions.west.followers()[0]
                    for act in [
                        ["pause"], ["resume"], ["transfer", "--to", "\(peer.id)"], ["maintenance", "on", "1"],
                    ] {
                        let done = try await Program.run(act + ["--config", file], in: regions.west.directory)
                        try #require(done.ending == .exit(0), "\(done)")
                        try #require(done.output.contains("west"), "\(act): \(done)")
                        try #require(done.output.contains("east is the active region"), "\(act): \(done)")
                        // There, the id would name another machine.
                        try #require(done.output.contains("--region east") == (act.count == 1), "\(act): \(done)")
                        try #require(try await isPaused(regions.east) == false)
                        try #require(try await isPaused(regions.west) == (act == ["pause"]))
                    }
                    try await load.advances(by: 2)

                    // A command for the active region prints no such hint.
                    let right = try await Program.run(
                        ["pause", "--region", "east", "--config", file, "--output", "json"], in: regions.west.directory)
                    let document = try JSON(parsing: Array(right.output.utf8))
                    try #require(document["region"]?.string == "east", "\(right)")
                    try #require(document["active_region"]?.string == "east", "\(right)")
                    try #require(try await isPaused(regions.east) == true)
                    let resumed = try await Program.run(
                        ["resume", "--region", "east", "--config", file], in: regions.west.directory)
                    try #require(resumed.ending == .exit(0) && !resumed.output.contains("--region"), "\(resumed)")
                    try await load.advances(by: 2)
                }
            }
        }

        @Test func pausingAStandbyRegionOnATerminalAsksForConfirmation() async throws {
            try await withRegions { regions in
                try await regions.start()
                let directory = regions.west.directory
                try await regions.east.commit(try Chain().growing { try $0.next(1) })
                let pause = [
                    try Program.path(), "pause", "--config", regions.west.peers[0].configurationFile.path,
                ]
                for (answer, ending, isPaused) in [("", 3, false), ("n", 3, false), ("y", 0, true)] {
                    let terminal = try await PseudoTerminal.start(pause, in: directory)
                    try await terminal.shows(text: "Pause west?")
                    try await terminal.shows(text: "east is the active region")
                    try #require(try await self.isPaused(regions.west) == false)
                    try await terminal.type(answer + "\r")
                    try #require(try await terminal.ends() == .exit(Int32(ending)), "\(terminal)")
                    try #require(try await self.isPaused(regions.west) == isPaused)
                }
                // There is no prompt for a script that runs on a terminal, or with `--yes`.
                let script = pause.joined(separator: " ").replacing("pause", with: "resume")
                for command in [["/bin/sh", "-c", "\(script); exit $?"], pause + ["--yes"]] {
                    let terminal = try await PseudoTerminal.start(command, in: directory)
                    try #require(try await terminal.ends() == .exit(0), "\(terminal)")
                    try #require(!terminal.log.contains("[y/N]"), "\(terminal)")
                }
            }
        }
    }
}
