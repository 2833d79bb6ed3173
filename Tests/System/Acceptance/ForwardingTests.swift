// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

import enum APITypes.Endpoints

@testable import Harness

extension Acceptance {
    /// A forwarded call needs the same credentials as the direct call, for every route, credential and forwarding path.
    @Suite struct ForwardingTests {
        private enum Need { case nothing, reading, inspecting, operating }

        private enum Credential: CaseIterable {
            case nobody, reader, `operator`, wrongToken, browser, page

            var headers: [(String, String)] {
                let asOperator = [("Authorization", "Bearer \(ForwardingTests.operating)")]
                return switch self {
                case .nobody: []
                case .reader: [("Authorization", "Bearer \(ForwardingTests.reading)")]
                case .operator: asOperator
                case .wrongToken: [("Authorization", "Bearer operator-012345678X")]
                case .browser: asOperator + [("Sec-Fetch-Site", "none"), ("Sec-Fetch-Mode", "navigate")]
                case .page: asOperator + [("Origin", "https://example.com")]
                }
            }

            /// The status with which a peer with tokens refuses it on loopback; nil if it is permitted.
            func refusal(of need: Need) -> Int? {
                switch (self, need) {
                case (.page, _), (.browser, .operating), (.reader, .operating): 403
                case (_, .nothing): nil
                case (.wrongToken, _), (.nobody, .inspecting), (.nobody, .operating): 401
                default: nil
                }
            }
        }

        private static let operating = "operator-0123456789"
        private static let reading = "reader-0123456789-abc"

        private static func own(_ names: String) -> [String] { names.split(separator: " ").map { "/v1/prodha/" + $0 } }

        private static let routes: [(need: Need, method: String, paths: [String])] = [
            (
                .nothing, "GET",
                ["/health/live", "/health/ready", "/health/leader"]
                    + own("region region/head region/outline region/refusals region/configuration")
            ),
            (
                .nothing, "POST",
                ["get_info", "push_transaction", "send_transaction", "send_transaction2"].map { "/v1/chain/" + $0 }
            ),
            (.reading, "GET", ["/metrics", "/v1/producer_ha/get_info"]),
            (
                .reading, "GET",
                own("status group can_produce log block wait_block transaction events members history loss loss/blocks")
            ),
            (.reading, "POST", own("check_block")),
            (.reading, "GET", own("snapshots timeline")),
            (.inspecting, "GET", own("configuration config daemon_log block_id")),
            (.operating, "GET", own("snapshots/content tokens machine")),
            (.operating, "POST", own("machine/request snapshots/create reinit/report")),
            (.operating, "GET", ["/v1/producer_ha/take_leadership", "/v1/amqp_trx/start", "/v1/amqp_trx/stop"]),
            (.operating, "POST", own("commit_block maintenance transfer member/add member/remove")),
            (.operating, "POST", own("region/pause region/resume region/deactivate region/activate region/rebase")),
            (.operating, "POST", own("region/confirm region/switch/begin region/switch/end")),
            (.operating, "POST", own("member/set survive rejoin loss/discard")),
            (.operating, "POST", own("config/check config/set token/add token/revoke region/add region/remove")),
        ]

        private func giveTokens(to peers: [Peer]) throws {
            for peer in peers {
                try peer.edit { document in
                    var api = try #require(document["api"])
                    for (key, token) in [("token_file", Self.operating), ("read_token_file", Self.reading)] {
                        let path = peer.directory.appending(path: key).path
                        try token.write(toFile: path, atomically: true, encoding: .utf8)
                        try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: path)
                        api[key] = .string(path)
                    }
                    document["api"] = api
                }
            }
        }

        /// Calls all routes at once. The malformed body and `timeout_ms` make a permitted call end without a change.
        private func check(
            _ peer: Peer, prefix: String, _ credential: Credential,
            expecting refusal: @escaping @Sendable (Need) -> Int?
        ) async throws {
            try await withThrowingTaskGroup { group in
                for (need, method, paths) in Self.routes {
                    for path in paths {
                        group.addTask {
                            let answer = try await peer.call(
                                method, prefix + path + "?once=true&timeout_ms=0", headers: credential.headers,
                                body: method == "POST" ? Array("{".utf8) : nil, within: .seconds(60))
                            let refused = [401, 403].contains(answer.status) ? answer.status : nil
                            #expect(refused == refusal(need), "\(credential) at \(prefix + path): \(answer)")
                            #expect(answer.reason != "peer_unreachable", "\(prefix + path): \(answer)")
                        }
                    }
                }
                try await group.waitForAll()
            }
        }

        @Test func aForwardedCallNeedsTheSameCredentialsAsADirectOne() async throws {
            try await withRegions(["east", "west", "north"]) { regions in
                let (open, guarded, other) = (regions.east.peers[0], regions.east.peers[1], regions.east.peers[2])
                // West and the first peer of east have no access control.
                try giveTokens(to: [guarded, other] + regions.clusters[2].peers)
                try await regions.start()
                let ways = ["east/\(guarded.id)", "east/\(other.id)", "east/\(open.id)", "west/1", "north/1"]
                for credential in Credential.allCases {
                    try await check(guarded, prefix: "", credential) { credential.refusal(of: $0) }
                    for way in ways {
                        let isRelayed = way != ways[0]
                        try await check(guarded, prefix: "/v1/prodha/peer/" + way, credential) {
                            credential.refusal(of: isRelayed && $0 == .nothing ? .reading : $0)
                        }
                    }
                }
                for way in ["east/\(guarded.id)", "north/1"] {
                    try await check(open, prefix: "/v1/prodha/peer/" + way, .nobody) {
                        Credential.nobody.refusal(of: $0)
                    }
                }
                let west = "/v1/prodha/peer/west/1"
                // The other region would decode these a second time.
                for path in [
                    "/v1/prodha/region/%2570ause", "/v1/prodha/region/pause%3F", "/v1/prodha/status/../region/pause",
                ] {
                    let answer = try await guarded.call(
                        "POST", west + path, headers: Credential.reader.headers, body: [])
                    #expect(answer.status == 404, "\(path): \(answer)")
                }
                #expect(try await regions.west.peers[0].status()["production.paused"]?.bool == false)
            }
        }

        @Test func everyRouteOfTheSourcesIsTried() throws {
            let tried = Self.routes.flatMap(\.paths)
            let found = Endpoints.all.map(\.path)
            #expect(found.count > 30 && Set(found).subtracting(tried) == [])
        }
    }
}
