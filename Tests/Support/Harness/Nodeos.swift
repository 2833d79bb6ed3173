// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Repository
import Testing

/// The files and the process of a real nodeos on a private chain.
///
/// The `package` members are for unit tests that import this target without `@testable`.
package final class Nodeos: Sendable {
    package typealias Signing = NodeosSetup.Signing
    package typealias Start = NodeosSetup.Start

    package static let developmentWIF = DevelopmentKey.privateText
    package static let developmentKey = DevelopmentKey.publicText

    package let directory: URL
    private let setup: NodeosSetup
    private let ownsDirectory: Bool
    /// The index in `Finalizer.all` of the key that this node votes with. Only Spring uses it.
    private let finalizer: Int?
    private let process = Guarded<ChildProcess?>(nil)
    private let starts = Guarded(0)

    /// - Parameter directory: nil for a temporary directory that is removed with this object.
    package init(
        _ signing: Signing, finalizer: Int? = nil, genesisTime: String? = nil, in directory: URL? = nil
    ) throws {
        self.finalizer = finalizer
        ownsDirectory = directory == nil
        self.directory = try directory ?? TemporaryDirectory.make()
        setup = try NodeosSetup(signing, directory: self.directory.path)
        try setup.writeFiles()
        if let genesisTime { try setGenesisTime(genesisTime) }
    }

    deinit {
        killNow()
        if ownsDirectory { try? FileManager.default.removeItem(at: directory) }
    }

    package var http: Int { setup.http }
    package var p2p: Int { setup.p2p }

    // MARK: Files

    var configurationFile: URL { directory.appending(path: "config.ini") }
    var dataDirectory: URL { directory.appending(path: "data") }
    private var logFile: URL { directory.appending(path: "nodeos.log") }

    /// The output of all runs.
    package var log: String { (try? String(contentsOf: logFile, encoding: .utf8)) ?? "" }

    /// Changes the genesis time and with it the chain id. The node must have no data yet.
    func setGenesisTime(_ time: String) throws {
        let file = directory.appending(path: "genesis.json")
        var genesis = try JSON(parsing: Array(try Data(contentsOf: file)))
        genesis["initial_timestamp"] = .string(time)
        try genesis.text.write(to: file, atomically: true, encoding: .utf8)
    }

    /// Adds a line to its configuration.
    func configure(_ line: String) throws {
        let text = try String(contentsOf: configurationFile, encoding: .utf8)
        try (text + line + "\n").write(to: configurationFile, atomically: true, encoding: .utf8)
    }

    /// Replaces all lines of that option. Nil removes them.
    func set(_ option: String, to value: String?) throws {
        let others = try String(contentsOf: configurationFile, encoding: .utf8).split(separator: "\n").filter {
            !$0.hasPrefix(option + " ")
        }
        try others.map { $0 + "\n" }.joined().write(to: configurationFile, atomically: true, encoding: .utf8)
        if let value { try configure("\(option) = \(value)") }
    }

    func wipe() throws { try FileManager.default.removeItem(at: dataDirectory) }

    // MARK: Processes

    package var runs: Bool { process.withLock { $0?.runs ?? false } }
    var pid: pid_t? { process.withLock { $0?.pid } }

    package func start(
        _ start: Start = .usual, _ arguments: [String] = [], environment: [String: String] = [:]
    ) async throws {
        try #require(!runs)
        var command = setup.command(try await Self.path(), start)
        if let finalizer, try await Self.isSpring() {
            command += ["--signature-provider", Finalizer.all[finalizer].provider]
        }
        let started = try await ChildProcess.start(
            command + arguments, in: directory, output: logFile, errors: logFile, environment: environment)
        process.withLock { $0 = started }
        starts.withLock { $0 += 1 }
    }

    /// Starts it and waits until it answers.
    package func startAndServe(
        _ start: Start = .usual, _ arguments: [String] = [], environment: [String: String] = [:]
    ) async throws {
        try await self.start(start, arguments, environment: environment)
        try await serves()
    }

    package func serves() async throws {
        try await settingUp(if: starts.withLock { $0 <= 1 }) {
            try await eventually("nodeos answers") {
                guard self.runs else {
                    throw CannotStart(description: "it has ended; the end of its log:\n\(self.log.suffix(2000))")
                }
                _ = try await self.info()
                return true
            }
        }
    }

    /// Signals nodeos, but not its helper processes.
    package func send(_ signal: Int32) { process.withLock { $0 }?.send(signal) }

    /// kill -9 of all its processes.
    package func kill() async throws {
        killNow()
        try await end()
    }

    package func killNow() { process.withLock { $0 }?.killGroup() }

    package func terminate() async throws {
        send(SIGTERM)
        try await end()
    }

    /// Waits until nodeos exits, and kills its remaining helper processes.
    package func end() async throws {
        guard let process = process.withLock({ $0 }) else { return }
        try await process.end()
        process.killRest()
    }

    // MARK: The program

    /// Tests with a nodeos are skipped where there is none, but not in CI.
    package static func isWanted() async -> Bool {
        guard SystemTests.areWanted else { return false }
        if ProcessInfo.processInfo.environment["CI"] == "true" { return true }
        do {
            _ = try await path()
            return true
        } catch {
            print("no nodeos: \(error)")
            return false
        }
    }

    /// The path in `PRODHA_NODEOS`, or else the program that `Tests/System/Nodeos/get-nodeos` installs.
    package static func path() async throws -> String { try await program.value }

    /// Spring can have finalizers, Leap cannot.
    package static func isSpring() async throws -> Bool { ["v1.", "v2."].contains(try await version.value.prefix(3)) }

    private static func run(_ command: [String], within bound: Duration) async throws -> Finished {
        try await Finished.running(
            command, in: FileManager.default.temporaryDirectory, environment: ProcessInfo.processInfo.environment,
            within: bound)
    }

    private static let version = Task.detached { try await run([path(), "--version"], within: .seconds(60)).output }

    private static let program = Task.detached {
        if let given = ProcessInfo.processInfo.environment["PRODHA_NODEOS"] { return given }
        let script = Repository.file("Tests/System/Nodeos/get-nodeos")
        let get = try await run([script.path], within: .seconds(600))
        guard get.ending == .exit(0) else { throw CannotStart(description: get.errors) }
        return get.output.trimmingCharacters(in: .whitespacesAndNewlines)
    }

    // MARK: HTTP

    /// Sends the body on one line, because nodeos rejects an empty object that spans two.
    @discardableResult
    func post(_ target: String, _ body: JSON = [:], within bound: Duration = Bound.call) async throws -> Response {
        try await HTTP.call(
            "POST", target, port: http, headers: [("Content-Type", "application/json")], body: Array(body.line.utf8),
            within: bound)
    }

    /// Requires a successful response, and returns its parsed body.
    @discardableResult
    func ask(_ target: String, _ body: JSON = [:], within bound: Duration = Bound.call) async throws -> JSON {
        let response = try await post(target, body, within: bound)
        guard (200..<300).contains(response.status), let json = response.json else {
            throw CannotAnswer(description: "\(target): \(response)")
        }
        return json
    }

    func info(within bound: Duration = Bound.call) async throws -> JSON {
        try await ask("/v1/chain/get_info", within: bound)
    }

    package func head() async throws -> (number: Int, id: String) {
        let info = try await info()
        return (try #require(info["head_block_num"]?.int), try #require(info["head_block_id"]?.string))
    }

    package func chainID() async throws -> String { try #require(try await info()["chain_id"]?.string) }

    /// The id of its block at that height; nil if it has none.
    package func id(at number: Int) async throws -> String? {
        let response = try await post("/v1/chain/get_block_info", ["block_num": .int(number)])
        return response.status == 200 ? response.json?["id"]?.string : nil
    }

    /// Creates a snapshot of the irreversible state. The file is in the data directory.
    func snapshot() async throws -> URL {
        // nodeos answers when the block is irreversible and the file is written.
        let answer = try await ask("/v1/producer/create_snapshot", within: .seconds(120))
        return URL(fileURLWithPath: try #require(answer["snapshot_name"]?.string))
    }

    package func pause() async throws { try await ask("/v1/producer/pause") }
    package func resume() async throws { try await ask("/v1/producer/resume") }
}

/// nodeos refused a request.
struct CannotAnswer: Error, CustomStringConvertible {
    let description: String
}
