// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Repository
import Testing

@testable import Harness

extension Acceptance {
    /// The events `check`, `turn` and `failover`, as the packaged `on_change` program posts them to a local receiver.
    @Suite struct WebhookTests {
        private let program = Repository.root.appending(path: "Packaging/notify-webhook").path
        private let posts = Guarded<[JSON]>([])

        /// Writes the receiver's URL into `file`.
        private func receiver(named file: URL, status: Int = 200) throws -> LoopbackServer {
            let server = try LoopbackServer { [posts] connection in
                var (request, buffer) = ([UInt8](), [UInt8](repeating: 0, count: 1 << 16))
                while case let count = recv(connection, &buffer, buffer.count, 0), count > 0 {
                    request += buffer.prefix(count)
                    guard let body = try? JSON(parsing: Array(request.drop { $0 != UInt8(ascii: "{") })) else {
                        continue
                    }
                    posts.withLock { $0.append(body) }
                    let answer = "HTTP/1.1 \(status) X\r\ncontent-length: 0\r\n\r\n"
                    _ = send(connection, answer, answer.utf8.count, Int32(MSG_NOSIGNAL))
                }
            }
            try "http://127.0.0.1:\(server.port)/hook\r\n".write(to: file, atomically: true, encoding: .utf8)
            return server
        }

        /// The details of the posts about a peer that is down.
        private func details(_ state: String, of peer: Peer) -> [JSON] {
            posts.withLock { $0 }.compactMap { $0["details"] }.filter {
                $0["name"]?.string == "peers_answer" && $0["peer"]?.int == peer.id && $0["state"]?.string == state
            }
        }

        @Test func aDeadLeaderAndALostQuorumArePostedOnceAndSoAreTheirEnds() async throws {
            try await withCluster(.calm) { cluster in
                let file = cluster.directory.appending(path: "url")
                let server = try receiver(named: file)
                defer { server.stop() }
                for peer in cluster.peers {
                    try peer.edit { $0["on_change"] = [.string(program), .string(file.path)] }
                }
                try await cluster.start()
                let leader = try await cluster.leader()
                try await leader.kill()
                let first = try await value("the leader's death is posted", within: .seconds(90)) {
                    posts.withLock { $0.first { $0["type"]?.string == "check" } }
                }
                #expect(first["details.remedy"]?.string?.contains("prodha@\(leader.id)") == true, "\(first)")
                let sender = try cluster.peer(try #require(first["peer"]?.int))
                try await sender.kill()
                let second = try await value("the sender's death is posted", within: .seconds(90)) {
                    details("began", of: sender).first
                }
                #expect(second["severity"]?.string == "critical", "\(second)")
                for peer in [leader, sender] { try await peer.startAndServe() }
                try await eventually("both ends are posted", within: .seconds(90)) {
                    [leader, sender].allSatisfy { !details("ended", of: $0).isEmpty }
                }
                let all = posts.withLock { $0.filter { $0["type"]?.string != "failover" } }
                // The leader's finding may be repeated as critical, since it is a cause of the lost quorum too.
                let repeated = details("began", of: leader).dropFirst().count { $0["severity"]?.string == "critical" }
                #expect(all.count == 4 + min(repeated, 1), "\(all)")
            }
        }

        /// The messages come in the order of their terms, so the last one shows that nothing earlier is still on its way.
        @Test func eachFailoverIsPostedOnceAndAPlannedChangeIsNot() async throws {
            try await withCluster(.calm) { cluster in
                let file: URL = cluster.directory.appending(path: "url")
                let server: LoopbackServer = try receiver(named: file)
                defer { server.stop() }
                for peer in cluster.peers {
                    try peer.edit { $0["on_change"] = [.string(program), .string(file.path)] }
                }
                try await cluster.start()
                var killed: [Int?] = []
                func reported() -> [Int?] {
                    posts.withLock { $0 }.filter { $0["type"]?.string == "failover" }.map { $0["details.from"]?.int }
                }
                /// The leader returns too soon for a finding.
                func killLeader() async throws {
                    try await cluster.allVote()
                    let leader: Peer = try await cluster.leader()
                    try await leader.kill()
                    try await leader.startAndServe()
                    killed.append(leader.id)
                    try await eventually("the failover is posted", within: .seconds(90)) {
                        reported().count >= killed.count
                    }
                }
                try await killLeader()
                let moved: Finished = try await Program.run(
                    ["transfer", "--config", cluster.peers[0].configurationFile.path], in: cluster.directory)
                try #require(moved.ending == .exit(0), "\(moved)")
                let stopped: Peer = try await cluster.leader()
                try #require(try await stopped.terminate() == .exit(0))
                try await stopped.startAndServe()
                try await killLeader()
                let term: Int? = try await cluster.leader().status()["raft.term"]?.int
                #expect(
                    reported() == killed && posts.withLock { $0.last }?["details.term"]?.int == term,
                    "\(posts.withLock { $0 })")
            }
        }

        @Test func theProgramPostsShortTurnsUnchangedAndReportsAFailure() async throws {
            try await TemporaryDirectory.with { directory in
                let file = directory.appending(path: "url")
                let message = #"a "cause":null $(id) `id` \ %s & ä"#
                func run(_ type: String, cause: JSON) async throws -> Ending {
                    let event: JSON = ["message": .string(message), "details": ["cause": cause]]
                    let script = #"printf '%s\n' "$1" | PRODHA_EVENT=$2 "$3" "$4""#
                    return try await Finished.running(
                        ["/bin/sh", "-c", script, "sh", event.text, type, program, file.path], in: directory
                    ).ending
                }
                #expect(try await run("turn", cause: "no_quorum") != .exit(0), "the file is missing")
                let server = try receiver(named: file)
                defer { server.stop() }
                for (type, cause) in [("role", "x"), ("turn", .null), ("turn", "no_quorum")] as [(String, JSON)] {
                    #expect(try await run(type, cause: cause) == .exit(0))
                }
                #expect(
                    posts.withLock { $0 }.map { [$0["text"]?.string, $0["details.cause"]?.string] } == [
                        [message, "no_quorum"]
                    ])
                let refusing = try receiver(named: file, status: 404)
                defer { refusing.stop() }
                #expect(try await run("turn", cause: "no_quorum") != .exit(0))
            }
        }
    }
}
