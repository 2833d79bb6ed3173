// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Guarded {
    /// Bad input is reported, and affects at most one machine.
    @Suite struct BadInputTests {
        /// A key that no producer uses.
        private static let otherWIF = "5JHtiVcT8ofYawwQXNPufwY4d64ss3W7dtyyQv9huwYAc2TvgEL"
        private static let otherKey = "EOS4zyE3mrEfqNJ9sbbRDk9qVfYqbZEot4rS91rLXxWPDUkbCXWiU"

        private func follower(_ chain: GuardedChain) async throws -> Machine {
            chain.others(than: try await chain.producer())[0]
        }

        @Test func anUnusableKeyFileIsReportedAtStart() async throws {
            try await withGuardedChain { chain in
                let machine = try await follower(chain)
                try #require(try await machine.peer.terminate() == .exit(0))
                let broken: [(key: String, mode: Int, expected: String)] = [
                    (Self.otherWIF, 0o600, "not of nodeos.signer's"),
                    (Nodeos.developmentWIF, 0o644, "chmod 600"),
                    ("5KQwrPbwdL6", 0o600, "private key"),
                ]
                for (key, mode, expected) in broken {
                    try machine.write(key: key, mode: mode)
                    let mark = machine.peer.log.count
                    try await machine.peer.start()
                    try #require(try await machine.peer.end() == .exit(78))
                    let logged = String(machine.peer.log.dropFirst(mark))
                    #expect(logged.contains(expected), "\(logged)")
                    #expect(!logged.contains(key), "the log contains the key")
                }
                try await chain.advances()
                try machine.write(key: Nodeos.developmentWIF)
                try await machine.restart(.prodha)
            }
        }

        /// The key file matches prodha's configuration, but nodeos is configured with another key.
        @Test func aSignerWithTheWrongKeyDoesNotStopTheChain() async throws {
            try await withGuardedChain { chain in
                let machine = try await follower(chain)
                try #require(try await machine.peer.terminate() == .exit(0))
                try machine.write(key: Self.otherWIF)
                try setKey(Self.otherKey, of: machine)
                try await machine.restart(.prodha)
                try await transfer(to: machine, in: chain)
                try await eventually("the refusal is counted") {
                    (try await machine.status()["signer.refused.wrong_key"]?.int ?? 0) > 0
                }
                try await eventually("nodeos's log says why") { machine.nodeos.log.contains("this gate signs for") }
                // This machine produces nothing, so another one takes over.
                try await chain.producer(among: chain.others(than: machine))
                try await chain.advances()

                try #require(try await machine.peer.terminate() == .exit(0))
                try machine.write(key: Nodeos.developmentWIF)
                try setKey(Nodeos.developmentKey, of: machine)
                try await machine.restart(.prodha)
            }
        }

        private func setKey(_ key: String, of machine: Machine) throws {
            try machine.peer.edit { document in
                guard var nodeos = document["nodeos"], var signer = nodeos["signer"] else {
                    throw Violation(description: "the file of peer \(machine.peer.id) has no nodeos.signer")
                }
                signer["public_key"] = .string(key)
                nodeos["signer"] = signer
                document["nodeos"] = nodeos
            }
        }

        /// Transfers leadership to the machine, which may already have lost it again when this returns.
        private func transfer(to machine: Machine, in chain: GuardedChain) async throws {
            try await eventually("peer \(machine.peer.id) leads") {
                for other in chain.others(than: machine) {
                    let answer = try await other.peer.post("/v1/prodha/transfer", ["to": .int(machine.peer.id)])
                    if answer.status == 200 { return true }
                }
                return false
            }
        }

        @Test func aNodeosOfAnotherChainIsReportedAndLeftAlone() async throws {
            try await withGuardedChain { chain in
                let machine = try await follower(chain)
                try await machine.nodeos.terminate()
                try machine.nodeos.wipe()
                try machine.nodeos.setGenesisTime("2024-01-01T00:00:00.000")
                try await machine.nodeos.startAndServe()
                try await eventually("the status names the wrong chain") {
                    try await machine.status()["condition"]?.string == "wrong_chain"
                }
                try await machine.peer.says("another chain")
                // Whether or not the transfer succeeds, the chain advances and this machine produces nothing.
                _ = try await chain.producer().peer.post("/v1/prodha/transfer", ["to": .int(machine.peer.id)])
                try await chain.advances(by: 8)
                try #require(try await machine.nodeos.head().number == 1)

                try await machine.nodeos.terminate()
                try machine.nodeos.wipe()
                try machine.nodeos.setGenesisTime("2025-01-01T00:00:00.000")
                try await machine.nodeos.startAndServe()
            }
        }

        @Test func aDirtyNodeosDatabaseIsReportedWithTheRemedy() async throws {
            try await withGuardedChain { chain in
                let machine = try await chain.producer()
                try await machine.nodeos.kill()
                // Restart nodeos, as a service manager would.
                try await machine.nodeos.start()
                try await machine.nodeos.end()
                try #require(machine.nodeos.log.contains("dirty"))
                try await eventually("the remedy is reported") {
                    let status = try await machine.status()
                    let screen = try await Program.run(
                        ["status", "--config", machine.peer.configurationFile.path], in: machine.peer.directory)
                    return status["reachable"]?.bool == false && status["condition"]?.string == "unreachable"
                        && screen.output.contains("reinit")
                }
                try await chain.advances()
                try await machine.restart(.nodeos)
            }
        }

        @Test func aSecondProdhaBesideTheSameNodeosDoesNotStart() async throws {
            try await withGuardedChain { chain in
                for machine in chain.machines {
                    // The file describes another group, but keeps the settings for the same nodeos.
                    var document = try JSON(parsing: Array(try Data(contentsOf: machine.peer.configurationFile)))
                    let ports = try Ports.free(6)
                    document["peers"] = .array(
                        (0..<3).map { index in
                            [
                                "id": .int(index + 1), "address": .string("127.0.0.1:\(ports[2 * index])"),
                                "api": .string("127.0.0.1:\(ports[2 * index + 1])"),
                            ]
                        })
                    document["self"] = 1
                    document["api"] = nil
                    document["data_dir"] = .string(machine.peer.directory.appending(path: "second").path)
                    let file = machine.peer.directory.appending(path: "second.json")
                    try document.text.write(to: file, atomically: true, encoding: .utf8)
                    let second = try await Program.run(
                        ["run", "--config", file.path], in: machine.peer.directory)
                    #expect(second.ending == .exit(75))
                    #expect(second.everything.contains("another prodha of this machine guards"), "\(second)")
                }
                try await chain.advances()
            }
        }

        @Test func garbageOnP2PDoesNotAffectOtherLinks() async throws {
            try await withGuardedChain { chain in
                let info = try await chain.outside.info()
                let machine = try await chain.producer()
                let links = try await up(machine)
                try #require(links > 0)
                let before = try await turnedAway(machine)
                let port = machine.gatePort
                let held = try await offload { try Self.abuse(port, info) }
                try await chain.advances(by: 6)
                // The count includes every connection that closed, and the open ones that sent garbage.
                try await eventually("they are turned away, and counted") {
                    let count = try await turnedAway(machine) - before
                    guard count > Double(held.count) else { throw TimedOut(description: "\(count)") }
                    return true
                }
                withExtendedLifetime(held) {}
                // Repeated warnings of one kind are logged once, possibly before this test sent anything.
                try await machine.peer.says("p2p: no link with 127.0.0.1")
                try #require(try await up(machine) >= links, "a link of somebody else was lost")
            }
        }

        private func up(_ machine: Machine) async throws -> Int {
            let links = try #require(try await machine.status()["p2p.links"]?.array)
            return links.count { $0["up"]?.bool == true }
        }

        private func turnedAway(_ machine: Machine) async throws -> Double {
            let page = try await machine.peer.get("/metrics").text
            let line = page.split(separator: "\n").first { $0.hasPrefix("prodha_p2p_turned_away_total{") }
            return try #require(line?.split(separator: " ").last.flatMap { Double($0) })
        }

        /// Sends malformed p2p openings, each on two connections, and returns the connections that the test keeps open.
        private static func abuse(_ port: Int, _ info: JSON) throws -> [Socket] {
            let noise = (0..<50_000).map { _ in UInt8.random(in: .min ... .max) }
            let hello = try RawLink.handshake(info)
            let openings: [[UInt8]] = [
                noise, [], [1], [0, 0, 0, 0], [0xff, 0xff, 0xff, 0xff, 7], Array("GET / HTTP/1.1\r\n\r\n".utf8),
                Array(hello.dropLast()), hello + noise, hello + RawLink.frame(7, Array(noise.prefix(500))),
                hello + RawLink.little(UInt32(1000)) + [7] + noise.prefix(100), RawLink.frame(7, []),
                RawLink.frame(0, Array(noise.prefix(300))), hello + RawLink.little(UInt32(1 << 30)),
            ]
            let deadline = ContinuousClock.now + .seconds(60)
            var held: [Socket] = []
            for opening in openings {
                for stays in [false, true] {
                    let socket = try Socket(port: port, deadline: deadline)
                    // The gate may close the connection during the write.
                    try? socket.send(opening, unlessAnswered: true, deadline: deadline)
                    if stays { held.append(socket) }
                }
            }
            return held
        }

        @Test func aPeerThatStallsInTheMiddleOfAFrameIsDisconnected() async throws {
            try await withGuardedChain { chain in
                let machine = try await chain.producer()
                let info = try await chain.outside.info()
                let mark = machine.peer.log.count
                let port = machine.gatePort
                let isDisconnected = try await offload {
                    let link = try RawLink(port: port)
                    try link.send(try RawLink.handshake(info))
                    // A notice may come first.
                    while let frame = try link.receive(), frame.kind != 0 {}
                    try link.send(RawLink.little(UInt32(10_000)) + [7, 1, 2, 3])
                    return try link.isClosed(within: .seconds(30))
                }
                #expect(isDisconnected)
                try await machine.peer.says("in the middle of a message", after: mark)
                try await chain.advances()
            }
        }
    }
}
