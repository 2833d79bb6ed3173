// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Foundation
import Testing

@testable import DemoAndBench
@testable import Harness

@Suite(.serialized, .timeLimit(.minutes(2)), .enabled(if: SystemTests.areWanted, "PRODHA_SYSTEM_TESTS=1 is not set"))
struct DemoRunTests {
    let directory: String

    init() throws { directory = try temporaryDirectory("demo-test", environment: [:]) }

    private func start(_ arguments: [String]) async throws -> DemoAndBench.ChildProcess {
        let (command, output) = ([try Program.path(), "demo"] + arguments, directory + "/output")
        return try await DemoAndBench.ChildProcess.start { try DemoAndBench.ChildProcess(command, output: output) }
    }

    private var output: String {
        FileManager.default.contents(atPath: directory + "/output").map { String(decoding: $0, as: UTF8.self) } ?? ""
    }

    /// Processes that have the directory in their arguments.
    private func processes() -> [String] {
        let numbers = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
        return numbers.filter { number in
            guard number.allSatisfy(\.isNumber), Int32(number) != getpid(),
                let bytes = FileManager.default.contents(atPath: "/proc/\(number)/cmdline")
            else { return false }
            return String(decoding: bytes, as: UTF8.self).contains(directory)
        }
    }

    private func clean() { try? FileManager.default.removeItem(atPath: directory) }

    @Test func theDemoKillsLeadersAndSwitchesRegionsWithoutUnreportedLoss() async throws {
        let work = directory + "/work"
        let demo = try await start(["--once", "--kill-every", "1", "--directory", work])
        let ending = try await demo.end(within: .seconds(110))
        #expect(ending == .exit(0), "\(output)")
        #expect(output.contains("the leader"), "\(output)")
        #expect(output.contains("holds the lease: no block for"), "\(output)")
        #expect(output.contains("has caught up"), "\(output)")
        #expect(output.contains("  planned switch         east to west: gap "), "\(output)")
        #expect(output.contains("  planned switch         west to east: gap "), "\(output)")
        #expect(output.contains("  forced switch          east to west: gap "), "\(output)")
        #expect(output.contains("east is standby again, and reported "), "\(output)")
        #expect(output.contains("all has been shown"), "\(output)")
        #expect(output.contains("heights with two ids   0 of "), "\(output)")
        #expect(output.contains("acknowledged, lost     0\n"), "\(output)")
        #expect(!output.contains("\u{1b}"), "no escapes where there is no terminal")
        #expect(processes() == [])
        #expect(access(work + "/west.json", R_OK) == 0, "the kept folder still has its files")
        clean()
    }

    @Test func aWholeSiteDiesAndTheOthersGoOn() async throws {
        let demo = try await start(["--sites", "--once", "--kill-every", "1", "--directory", directory + "/work"])
        let ending = try await demo.end(within: .seconds(110))
        #expect(ending == .exit(0), "\(output)")
        #expect(output.contains("killed the whole site "), "\(output)")
        #expect(output.contains("holds the lease: no block for"), "\(output)")
        #expect(output.contains("all has been shown"), "\(output)")
        #expect(output.contains("acknowledged, lost     0\n"), "\(output)")
        clean()
    }

    @Test func noPeerOutlivesADemonstrationThatIsKilled() async throws {
        let demo = try await start(["--no-kill", "--directory", directory + "/work"])
        while !output.contains("is committed") {
            try #require(demo.runs, "\(output)")
            try await Task.sleep(for: .milliseconds(50))
        }
        #expect(processes().count == 7)
        demo.send(SIGKILL)
        #expect(try await demo.end(within: .seconds(110)) == .signal(SIGKILL))
        try await Task.sleep(for: .milliseconds(500))
        #expect(processes() == [])
        clean()
    }

    @Test func aSignalEndsTheDemoCleanly() async throws {
        let demo = try await start(["--no-kill", "--directory", directory + "/work"])
        while !output.contains("is committed") {
            try #require(demo.runs, "\(output)")
            try await Task.sleep(for: .milliseconds(50))
        }
        demo.send(SIGTERM)
        #expect(try await demo.end(within: .seconds(110)) == .exit(0), "\(output)")
        #expect(output.contains("heights with two ids   0 of "))
        #expect(processes() == [])
        clean()
    }

    @Test(.enabled("needs PRODHA_SYSTEM_TESTS=1 and a nodeos: see Tests/README.md") { await Nodeos.isWanted() })
    func aLeaderDiesWithItsNodeosAndTheWorldSeesOneChain() async throws {
        let nodeos = try await Nodeos.path()
        let work = directory + "/work"
        let demo = try await start([
            "--nodeos", nodeos, "--sole-producer", "--duration", "25", "--no-color", "--directory", work,
        ])
        let ending = try await demo.end(within: .seconds(110))
        #expect(ending == .exit(0), "\(output)")
        #expect(output.contains("the leader, with its nodeos"), "\(output)")
        #expect(output.contains("holds the lease: no block for"), "\(output)")
        #expect(output.contains("has caught up"), "\(output)")
        #expect(output.contains("forks seen outside     0\n"), "\(output)")
        #expect(output.contains("in the chains of all 4 nodeos\n"), "\(output)")
        #expect(processes() == [])
        clean()
    }

    @Test(.enabled("needs PRODHA_SYSTEM_TESTS=1 and a nodeos: see Tests/README.md") { await Nodeos.isWanted() })
    func amongOtherProducersALeaderDiesInTheMiddleOfATurn() async throws {
        let demo = try await start(["--nodeos", try await Nodeos.path(), "--once", "--directory", directory + "/work"])
        let ending = try await demo.end(within: .seconds(110))
        #expect(ending == .exit(0), "\(output)")
        for text in [
            "eosio, alice and bob now take turns", "the leader, with its nodeos", "eosio's turn: ", "has caught up",
            "forks seen outside     0\n", "in the chains of all 4 nodeos\n",
        ] {
            #expect(output.contains(text), "\(text): \(output)")
        }
        #expect(processes() == [])
        clean()
    }

    @Test(.enabled("needs PRODHA_SYSTEM_TESTS=1 and a nodeos: see Tests/README.md") { await Nodeos.isWanted() })
    func noNodeosOutlivesADemonstrationThatIsKilled() async throws {
        let nodeos = try await Nodeos.path()
        let demo = try await start(["--no-kill", "--nodeos", nodeos, "--directory", directory + "/work"])
        while !output.contains("is committed") {
            try #require(demo.runs, "\(output)")
            try await Task.sleep(for: .milliseconds(50))
        }
        #expect(processes().count >= 8)
        demo.send(SIGKILL)
        #expect(try await demo.end(within: .seconds(110)) == .signal(SIGKILL))
        try await Task.sleep(for: .milliseconds(1000))
        #expect(processes() == [])
        clean()
    }

    @Test func aMissingNodeosIsReported() async throws {
        let demo = try await start(["--nodeos", directory + "/nodeos", "--duration", "5"])
        #expect(try await demo.end(within: .seconds(110)) == .exit(1))
        #expect(output.contains("make demo-nodeos"), "\(output)")
        clean()
    }

    @Test func aDirectoryWithOtherFilesIsLeftAlone() async throws {
        let file = directory + "/precious"
        #expect(FileManager.default.createFile(atPath: file, contents: Data("x".utf8)))
        let demo = try await start(["--duration", "2", "--directory", directory])
        #expect(try await demo.end(within: .seconds(110)) == .exit(1))
        #expect(output.contains("has other files in it"), "\(output)")
        #expect(try FileManager.default.contentsOfDirectory(atPath: directory).sorted() == ["output", "precious"])
        clean()
    }
}
