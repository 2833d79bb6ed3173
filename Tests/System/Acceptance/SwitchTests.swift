// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// `prodha failover` on six real processes, while blocks are made all the time.
    @Suite struct SwitchTests {
        private func failover(
            _ regions: Regions, to region: String, _ more: String...
        ) async throws -> Finished {
            let file = regions.east.peers[0].configurationFile.path
            return try await Program.run(
                ["failover", "--region", region, "--config", file] + more, in: regions.east.directory)
        }

        private func isReady(_ region: String, in regions: Regions) async throws {
            try await eventually("\(region) is ready") {
                let dry = try await failover(regions, to: region, "--dry-run")
                guard dry.ending == .exit(0) else { throw TimedOut(description: "\(dry)") }
                return true
            }
        }

        /// Checks that the acknowledged blocks form one unbroken chain.
        private func checkChain(_ load: RegionLoad) throws {
            let blocks = load.acknowledged.withLock { $0 }
            for (block, next) in zip(blocks, blocks.dropFirst()) {
                try #require(next.number == block.number + 1, "block \(next.number) follows \(block.number)")
                try #require(
                    next.previous == block.id, "block \(next.number) is on another one than what was committed")
            }
        }

        @Test func plannedSwitchesThereAndBackLoseNoBlock() async throws {
            try await withRegions { regions in
                try await regions.start()
                try await regions.underLoad { load in
                    // A dry run changes nothing.
                    try await isReady("west", in: regions)
                    try await load.advances(by: 2)
                    let unconfirmed = try await failover(regions, to: "west")
                    try #require(unconfirmed.ending == .exit(64), "\(unconfirmed)")
                    for round in 0..<rounds {
                        for region in ["west", "east"] {
                            try await isReady(region, in: regions)
                            let done = try await failover(regions, to: region, "--confirm", region)
                            try #require(done.ending == .exit(0), "round \(round): \(done)")
                            try await load.advances(by: 2)
                            let producers = try await regions.producers()
                            let cluster = region == "west" ? regions.west : regions.east
                            try #require(producers.allSatisfy { peer in cluster.peers.contains { $0 === peer } })
                            print("to \(region): \(done.output.split(separator: "\n").last ?? "")")
                        }
                    }
                    // A switch to the active region succeeds without doing anything.
                    try #require(
                        try await failover(regions, to: "east", "--confirm", "east").ending == .exit(0))
                    try checkChain(load)
                }
            }
        }

        /// The command is killed some time after its start. The next command resumes the switch or rolls it back.
        @Test(arguments: ["--resume", "--rollback"]) func aKilledSwitchIsResumedOrRolledBack(by way: String)
            async throws
        {
            try await withRegions { regions in
                try await regions.start()
                try await regions.underLoad { load in
                    for round in 0..<(4 * rounds) {
                        let file = regions.east.peers[0].configurationFile.path
                        let producers = try await regions.producers()
                        let isWest = producers.contains { peer in regions.west.peers.contains { $0 === peer } }
                        let target = isWest ? "east" : "west"
                        let output = regions.east.directory.appending(path: "killed.txt")
                        let child = try await ChildProcess.start(
                            [
                                try Program.path(), "failover", "--region", target, "--confirm", target, "--config",
                                file,
                            ], in: regions.east.directory, output: output, errors: output)
                        try await Task.sleep(for: .milliseconds(40 * (round % 12)))
                        child.send(SIGKILL)
                        _ = try await child.end()
                        let next = try await failover(regions, to: target, way)
                        // The killed command may not have begun, or may have finished.
                        let accepted: [Ending] = [.exit(0), .exit(3), .exit(4)]
                        try #require(accepted.contains(next.ending), "round \(round): \(next)")
                        try await load.advances(by: 2)
                        try await expectClosedSwitch(in: regions)
                    }
                    try checkChain(load)
                }
            }
        }

        /// Starts a switch to the standby region, and gives it these signals as soon as it reports that step.
        private func interrupt(at step: String, by signals: [Int32], in regions: Regions) async throws -> Ending {
            let isWest = try await regions.west.leader().status()["production.state"]?.string == "active"
            let target = isWest ? "east" : "west"
            try await isReady(target, in: regions)
            let output = regions.east.directory.appending(path: "\(UUID()).txt")
            let file = regions.east.peers[0].configurationFile.path
            let child = try await ChildProcess.start(
                [
                    try Program.path(), "failover", "--region", target, "--confirm", target, "--config", file,
                    "--verbose",
                ],
                in: regions.east.directory, output: output, errors: output)
            // A step takes milliseconds, so `eventually` would miss it.
            let deadline = ContinuousClock.now + .seconds(60)
            while try !String(contentsOf: output, encoding: .utf8).contains("Z \(step): ") {
                try #require(.now < deadline, "the switch has not come to the step \(step)")
                await Task.yield()
            }
            for signal in signals { child.send(signal) }
            return try await child.end()
        }

        private func expectClosedSwitch(in regions: Regions) async throws {
            for peer in regions.peers {
                try await eventually("no switch is open") { try await peer.status()["production.switch"] == .null }
            }
        }

        @Test func thePeersFinishASwitchWhoseCommandIsKilled() async throws {
            try await withRegions { regions in
                try await regions.start()
                try await regions.underLoad { load in
                    for step in ["stop", "hand over", "activate", "stand down"] {
                        _ = try await interrupt(at: step, by: [SIGKILL], in: regions)
                        try await expectClosedSwitch(in: regions)
                        try await load.advances(by: 2)
                    }
                    try checkChain(load)
                }
            }
        }

        @Test func theEndOfALoginSessionCountsAsOneInterruption() async throws {
            try await withRegions { regions in
                try await regions.start()
                try await regions.underLoad { load in
                    let ending = try await interrupt(at: "begin", by: [SIGTERM, SIGHUP], in: regions)
                    #expect([.exit(0), .exit(4)].contains(ending), "it is done or rolled back, and not left halfway")
                    try await load.advances(by: 2)
                    try checkChain(load)
                }
            }
        }

        /// With one peer down in each region, the switch succeeds if the operator accepts that. With one more down, it is refused.
        @Test func aSwitchNeedsOnlyAQuorumInEachRegion() async throws {
            try await withRegions { regions in
                try await regions.start()
                try await regions.underLoad { load in
                    try await load.advances(by: 2)
                    for cluster in regions.clusters { try await cluster.followers()[0].kill() }
                    try await eventually("the switch is refused for the missing peer") {
                        let dry = try await failover(regions, to: "west", "--dry-run")
                        return dry.ending == .exit(3) && dry.everything.contains("--accept-faults")
                    }
                    for region in ["west", "east"] {
                        let done = try await failover(regions, to: region, "--confirm", region, "--accept-faults")
                        try #require(done.ending == .exit(0), "\(done)")
                        try await load.advances(by: 2)
                    }
                    try await regions.west.leader().kill()
                    let epochs = try await regions.east.leader().status()["production.epoch"]
                    let refused = try await failover(regions, to: "west", "--confirm", "west")
                    try #require(refused.ending == .exit(3), "\(refused)")
                    #expect(refused.everything.contains("no peer of west says that it leads"), "\(refused)")
                    try #require(try await regions.east.leader().status()["production.epoch"] == epochs)
                    try await load.advances(by: 2)
                    try checkChain(load)
                }
            }
        }

        /// East is suspended and west is forced active. East then resumes, fences itself, and lists its orphaned blocks.
        @Test func aLostRegionIsGivenUpAndFencesItselfOnReturn() async throws {
            try await withRegions { regions in
                try await regions.start()
                try await regions.underLoad { load in
                    try await load.advances(by: 3)
                    for peer in regions.west.peers {
                        try await eventually("peer \(peer.id) has heard of east's blocks") {
                            try await peer.status()["regions"]?.array?.first?["report.head.block_num"]?.int != nil
                        }
                    }
                    for peer in regions.east.peers { peer.send(SIGSTOP) }
                    let planned = try await failover(regions, to: "west", "--confirm", "west", "--timeout", "500ms")
                    try #require(planned.ending == .exit(3), "\(planned)")
                    let file = regions.west.peers[0].configurationFile.path
                    let forced = try await Program.run(
                        [
                            "failover", "--region", "west", "--config", file, "--force", "--accept-loss", "--confirm",
                            "west", "--timeout", "500ms",
                        ], in: regions.west.directory)
                    try #require(forced.ending == .exit(0), "\(forced)")
                    try #require(forced.errors.contains(/peer \d of east: .*; peer \d of west heard it [\d.]+ m?s ago/))
                    try await load.advances(by: 2)
                    // Until east can list its orphaned blocks, the commands show what west's log recorded about it.
                    func printed(_ arguments: String...) async throws -> String {
                        let printed = try await Program.run(
                            arguments + ["--config", file, "--timeout", "500ms"], in: regions.west.directory)
                        return printed.output.split(whereSeparator: \.isWhitespace).joined(separator: " ")
                    }
                    let record =
                        /its last known block was \d+ \([0-9a-f]{16}\), reported by its peer \d; the region was heard last [\d.]+ m?s before/
                    let loss = try await printed("history", "--loss")
                    try #require(loss.contains("east: it has not answered; when it was given up at "), "\(loss)")
                    try #require(loss.contains(record) && loss.contains(/; west continued from block \d+:/), "\(loss)")
                    for command in ["history", "log"] {
                        let text = try await printed(command)
                        try #require(text.contains("east was given up; ") && text.contains(record), "\(text)")
                    }
                    for peer in regions.east.peers { peer.send(SIGCONT) }
                    try await eventually("east is superseded", within: .seconds(10)) {
                        for peer in regions.east.peers
                        where try await peer.status()["production.state"]?.string != "standby" {
                            return false
                        }
                        return true
                    }
                    try await load.advances(by: 2)
                    let history = try await Program.run(
                        ["history", "--loss", "--config", file], in: regions.west.directory)
                    try #require(history.ending == .exit(0), "\(history)")
                    // A planned switch back works once east has a leader with a lease.
                    try await eventually("east is ready") {
                        try await failover(regions, to: "east", "--dry-run").ending == .exit(0)
                    }
                    let back = try await failover(regions, to: "east", "--confirm", "east")
                    try #require(back.ending == .exit(0), "\(back)")
                    try await load.advances(by: 2)
                }
            }
        }
    }
}
