// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// A switch of regions ends without the session that began it, and a later session can follow it.
    @Suite struct ConsoleSwitchTests {
        private func session(_ regions: Regions, _ arguments: String..., columns: Int = 200) async throws
            -> ConsoleSession
        {
            try await ConsoleSession.start(
                ["--config", regions.east.peers[0].configurationFile.path] + arguments, in: regions.east.directory,
                rows: 50, columns: columns)
        }

        private func enabled(_ regions: Regions) async throws -> ConsoleSession {
            let session = try await session(regions)
            try await session.run("enable")
            try await session.prompt { $0.isEnabled }
            return session
        }

        private func cluster(_ regions: Regions, _ name: String) -> Cluster {
            name == "west" ? regions.west : regions.east
        }

        private func standing(_ cluster: Cluster) async throws -> String? {
            try await cluster.leader().status()["production.state"]?.string
        }

        private func switchID(_ cluster: Cluster) async throws -> String? {
            try await cluster.leader().status()["production.switch.id"]?.string
        }

        /// Waits until the named region is active and no switch is open.
        private func waitUntilActive(_ regions: Regions, _ name: String) async throws {
            let other = name == "west" ? "east" : "west"
            try await eventually("\(name) is active, and the switch has ended", within: .seconds(60)) {
                let states = (
                    try await standing(cluster(regions, name)), try await standing(cluster(regions, other))
                )
                let open = (try await switchID(regions.east), try await switchID(regions.west))
                let isOpen = open.0 != nil || open.1 != nil
                guard states == ("active", "standby"), !isOpen else {
                    throw TimedOut(description: "\(states), a switch is open: \(isOpen)")
                }
                return true
            }
        }

        /// Types the switch, and the region's name.
        private func begin(_ session: ConsoleSession, _ region: String) async throws -> Int {
            let row = try await session.run("failover --region \(region) --reason drill", asking: region)
            try await session.terminal.type("\(region)\r")
            return row
        }

        @Test func aSwitchIsAskedForShownAndDone() async throws {
            try await withRegions { regions in
                try await regions.start()
                try await regions.underLoad { load in
                    let session = try await session(regions)
                    try await session.prompt { $0.peer.hasPrefix("east/") && $0.state == "ok" }
                    let refused = try await session.run("failover --region west")
                    #expect(refused.contains { $0.contains("read-only: enable first") }, "\(refused)")
                    try await session.run("enable")
                    try await session.prompt { $0.isEnabled }
                    // The name must be typed at the question: `--confirm` is refused.
                    let given = try await session.run("failover --region west --confirm west")
                    #expect(given.contains { $0.contains("--confirm") }, "\(given)")
                    for wrong in ["east\r", "y\r", "\r", PseudoTerminal.Key.interrupt.rawValue] {
                        let row = try await session.run("failover --region west", asking: "west")
                        try await session.terminal.type(wrong)
                        try await session.ended("failover --region west", from: row)
                    }
                    let row = try await session.run("failover --region west", asking: "west")
                    try await session.terminal.paste("west")
                    try await session.terminal.press(.enter)
                    try await session.terminal.shows("what a paste is") { ConsoleSession.refusesPaste($0, from: row) }
                    try await session.prompt()
                    #expect(try await standing(regions.east) == "active")
                    #expect(try await switchID(regions.east) == nil)

                    let started = try await begin(session, "west")
                    let reported = try await session.ended("failover --region west --reason drill", from: started)
                    #expect(reported.count > 5, "its steps: \(reported)")
                    #expect(!reported.contains { $0.contains("Dry run") }, "\(reported)")
                    try await waitUntilActive(regions, "west")
                    try await load.advances(by: 2)
                    try await session.prompt("the old region stands by") {
                        $0.peer.hasPrefix("east/") && $0.state == "standby"
                    }
                    try await session.terminal.shows("the events") { screen in
                        let events = screen.lines().map(\.text).filter { $0.hasPrefix("-- ") }
                        return events.contains { $0.contains("west") && $0.contains("active") }
                    }
                    // Peers of the other region can be connected to, and their region is then the default.
                    let west = try await regions.west.leader()
                    try await session.run("connect west/\(west.id)")
                    try await session.prompt { $0.peer == "west/\(west.id)" && $0.state == "ok" && $0.isEnabled }
                    let pause = try await session.run("pause", asking: "[y/N]")
                    try await session.terminal.type("y\r")
                    try await session.ended("pause", from: pause)
                    #expect(try await west.status()["production.paused"]?.bool == true)
                    let resume = try await session.run("resume", asking: "[y/N]")
                    try await session.terminal.type("y\r")
                    try await session.ended("resume", from: resume)
                }
            }
        }

        /// The session is killed at a different moment each time. The peers end the switch, and the next session shows its
        /// result.
        @Test func aSwitchEndsAfterItsSessionIsKilled() async throws {
            try await withRegions { regions in
                try await regions.start()
                try await regions.underLoad { load in
                    var target = "west"
                    for round in 0..<(2 * rounds) {
                        let session = try await enabled(regions)
                        _ = try await begin(session, target)
                        try await eventually("the switch has begun") {
                            if try await switchID(regions.east) != nil { return true }
                            return try await standing(cluster(regions, target)) == "active"
                        }
                        try await Task.sleep(for: .milliseconds(50 * round))
                        if round % 2 == 0 { session.terminal.send(SIGKILL) } else { session.terminal.hangUp() }
                        try await session.terminal.ends()
                        for region in regions.clusters {
                            try await eventually("the switch has ended") { try await switchID(region) == nil }
                        }
                        let active = try await standing(regions.west) == "active" ? "west" : "east"
                        try await waitUntilActive(regions, active)
                        let next = try await self.session(regions)
                        let shown = try await next.run("attach", within: .seconds(60))
                        #expect(shown.contains { $0.contains(target) }, "round \(round): \(shown)")
                        try await load.advances(by: 2)
                        target = active == "west" ? "east" : "west"
                    }
                }
            }
        }

        /// ^C stops following the switch. The switch continues, and `attach` follows it again in the same session.
        @Test func attachFollowsASwitchAgainAfterControlC() async throws {
            try await withRegions { regions in
                try await regions.start()
                try await regions.underLoad { load in
                    for target in ["west", "east"] {
                        let session = try await enabled(regions)
                        let row = try await begin(session, target)
                        try await eventually("the switch has begun") {
                            if try await switchID(regions.east) != nil { return true }
                            return try await standing(cluster(regions, target)) == "active"
                        }
                        try await session.terminal.press(.interrupt)
                        try await session.ended("failover --region \(target) --reason drill", from: row)
                        let shown = try await session.run("attach", within: .seconds(60))
                        #expect(shown.contains { $0.contains(target) }, "\(shown)")
                        try await waitUntilActive(regions, target)
                        _ = try await session.run("output json")
                        let outcome = try await session.run("attach").joined()
                        #expect(outcome.contains(#""exit_code""#) && outcome.contains(#""done""#), "\(outcome)")
                        try await session.quit()
                    }
                    let history = try await Program.run(
                        ["history", "--config", regions.east.peers[0].configurationFile.path],
                        in: regions.east.directory)
                    #expect(history.output.contains("drill"), "\(history)")
                }
            }
        }

        /// East is suspended. A forced switch needs the region's name and the phrase that accepts the loss.
        @Test func aForcedSwitchAlsoAsksToAcceptTheLoss() async throws {
            try await withRegions { regions in
                try await regions.start()
                try await regions.underLoad { load in
                    let session = try await ConsoleSession.start(
                        ["--config", regions.west.peers[0].configurationFile.path, "--timeout", "500ms"],
                        in: regions.west.directory, rows: 50, columns: 200)
                    try await session.prompt { $0.peer.hasPrefix("west/") && $0.state == "standby" }
                    try await session.run("enable 30")
                    for peer in regions.east.peers { peer.send(SIGSTOP) }
                    let command = "failover --region west --force --accept-loss"
                    for (name, words) in [("east", nil), ("west", "yes"), ("west", "west"), ("west", "accept loss")] {
                        let row = try await session.run(command, asking: "west")
                        try await session.terminal.type("\(name)\r")
                        if let words {
                            try await session.asks("accept loss")
                            try await session.terminal.type("\(words)\r")
                        }
                        let printed = try await session.ended(command, from: row, within: .seconds(60))
                        let isBegun = words == "accept loss"
                        // The last message may be folded.
                        let end = printed.filter { !$0.isEmpty && !$0.hasPrefix("-- ") }.suffix(2).joined()
                        #expect(end.contains(isBegun ? "west is active" : "nothing was done"), "\(printed)")
                        #expect(try await standing(regions.west) == (isBegun ? "active" : "standby"))
                    }
                    try await load.advances(by: 2)
                    for peer in regions.east.peers { peer.send(SIGCONT) }
                    try await eventually("east is superseded") {
                        for peer in regions.east.peers
                        where try await peer.status()["production.state"]?.string != "standby" { return false }
                        return true
                    }
                    try await load.advances(by: 2)
                }
            }
        }

        /// A switch that was begun on another machine is followed through the logs.
        @Test func aSwitchOfAnotherMachineIsFollowed() async throws {
            try await withRegions { regions in
                try await regions.start()
                try await regions.underLoad { load in
                    let session = try await session(regions)
                    let none = try await session.run("attach")
                    #expect(!none.isEmpty)
                    let epochs = (
                        try #require(try await regions.east.leader().status()["production.epoch"]?.int),
                        try #require(try await regions.west.leader().status()["production.epoch"]?.int)
                    )
                    let switchRecord: JSON = [
                        "id": "failover-elsewhere", "kind": "planned", "from": "east", "to": "west",
                        "from_expects": .int(epochs.0), "to_expects": .int(epochs.1),
                        "operation": "failover-elsewhere/begin", "who": "bob@elsewhere",
                    ]
                    for cluster in [regions.east, regions.west] {
                        let answer = try await cluster.leader().post("/v1/prodha/region/switch/begin", switchRecord)
                        try #require(answer.status == 200, "\(answer)")
                    }
                    // As a command does, so that the peers leave the switch open.
                    let leaders = [try await regions.east.leader(), try await regions.west.leader()]
                    let heartbeat = Task {
                        while true {
                            try await Task.sleep(for: .seconds(1))
                            for leader in leaders {
                                _ = try? await leader.post("/v1/prodha/region/switch/begin", switchRecord)
                            }
                        }
                    }
                    defer { heartbeat.cancel() }
                    try await session.terminal.shows("the console announces the switch") { screen in
                        screen.lines().contains {
                            $0.text.hasPrefix("-- ") && $0.text.contains("switch") && $0.text.contains("west")
                        }
                    }
                    var row = try await session.begin("attach")
                    try await session.terminal.shows("it is followed") { screen in
                        let isThere = screen.lines(from: row).contains {
                            ConsolePrompt($0.text) == nil && !$0.text.hasPrefix("-- ") && $0.text.contains("west")
                        }
                        return isThere && ConsoleSession.edited(screen) == nil
                    }
                    try await session.terminal.press(.interrupt)
                    try await session.ended("attach", from: row)
                    row = try await session.begin("attach")
                    try await session.terminal.shows("it is followed again") { screen in
                        ConsoleSession.edited(screen) == nil
                            && screen.lines(from: row).contains { ConsolePrompt($0.text)?.typed == "attach" }
                    }
                    let end: JSON = ["id": "failover-elsewhere", "result": "rolled_back", "words": "bob gave up"]
                    for cluster in [regions.west, regions.east] {
                        let answer = try await cluster.leader().post("/v1/prodha/region/switch/end", end)
                        try #require(answer.status == 200, "\(answer)")
                    }
                    try await session.ended("attach", from: row, within: .seconds(60))
                    try await session.quit()
                }
            }
        }
    }
}
