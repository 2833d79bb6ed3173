// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// Safety of a session on a misbehaving terminal, or when it is unclear which group is meant.
    @Suite struct ConsoleSafetyTests {
        private func withSession(_ body: (ConsoleSession) async throws -> Void) async throws {
            try await TemporaryDirectory.with { directory in
                // Nobody listens there.
                try await body(try await ConsoleSession.start(["127.0.0.1:1"], in: directory))
            }
        }

        @Test func anUnterminatedPasteDoesNotBlockTheSession() async throws {
            try await withSession { session in
                try await session.prompt()
                try await session.terminal.write(Array("\u{1b}[200~status".utf8))
                try await session.drop()
                let shown = try await session.run("help timing")
                #expect(shown.contains { $0.contains("how long each command took") })
                try await session.terminal.write(Array("\u{1b}[200~status".utf8))
                session.terminal.send(SIGTERM)
                #expect(try await session.terminal.ends() == .exit(128 + SIGTERM))
            }
        }

        /// The kernel discards input typed before ^C, even if it has just told the program that input is ready.
        @Test func controlCWorksWhereverItCutsTheInput() async throws {
            try await withSession { session in
                try await session.prompt()
                let typed = Array("\u{1b}[200~status".utf8)
                for round in 0..<200 {
                    let row = session.terminal.screen.current.line.row
                    let count = 1 + round % typed.count
                    try await session.terminal.write(Array(typed.prefix(count)))
                    try await session.terminal.press(.interrupt)
                    try await session.prompt("a prompt after \(count) bytes and ^C", below: row)
                }
            }
        }

        @Test func theQuitKeyRestoresTheTerminal() async throws {
            try await withSession { session in
                try await session.prompt()
                try await session.terminal.write([0x1c])
                #expect(try await session.terminal.ends() == .exit(128 + SIGQUIT))
                // readline turns bracketed paste off again.
                #expect(!session.terminal.screen.bracketsPastes)
            }
        }

        /// If the region's name were unknown, an empty answer would confirm the question.
        @Test func changesAreRefusedWhileTheRegionIsUnknown() async throws {
            try await withSession { session in
                try await session.prompt()
                _ = try await session.run("enable")
                for command in ["pause", "confirm", "maintenance on 1"] {
                    let shown = try await session.run(command)
                    #expect(shown.contains { $0.contains("the region is not known") }, "\(command): \(shown)")
                }
                let shown = try await session.run("pause --peer 127.0.0.1:2")
                #expect(shown.contains { $0.contains("--config and --peer cannot be used here") }, "\(shown)")
            }
        }

        /// Two groups have the same region name. The next command must not go to the wrong one.
        @Test func aPeerOfAnotherGroupIsRefused() async throws {
            try await withEast { cluster, leader, _ in
                try await withEast { other, foreignPeer, _ in
                    let session = try await ConsoleSession.start(cluster)
                    try await session.prompt { $0.head != nil || $0.role != nil }
                    let shown = try await session.run("connect 127.0.0.1:\(foreignPeer.apiPort)")
                    #expect(shown.contains { $0.contains("of another group") }, "\(shown)")
                    let peer = try #require(cluster.others(than: leader).first)
                    let joined = try await session.run("connect 127.0.0.1:\(peer.apiPort)")
                    #expect(joined.contains { $0.contains("connected to east/\(peer.id)") }, "\(joined)")
                    try await session.quit()
                }
            }
        }
    }
}
