// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// `validate` accepts exactly the certificates with which connections work.
    @Suite struct CertificateCheckTests {
        enum Flaw: CaseIterable {
            case expired, notValidYet, forServersOnly, forClientsOnly, otherAuthority, authorityOfTheSameName
            case missingIntermediate, expiredIntermediate

            var words: String {
                switch self {
                case .expired, .expiredIntermediate: "expired at"
                case .notValidYet: "is not valid before"
                case .forServersOnly: "is for servers only"
                case .forClientsOnly: "is for clients only"
                case .otherAuthority, .missingIntermediate: "which is not an authority of"
                case .authorityOfTheSameName: "fails verification against"
                }
            }
        }

        private func validate(_ peer: Peer) async throws -> Finished {
            try await Program.run(["validate", peer.configurationFile.path], in: peer.directory)
        }

        private func makeChain(_ certificates: TestCertificates, daysAgo: Int = 0, isComplete: Bool = true) async throws
        {
            try await certificates.make(
                "middle", names: "DNS:middle", days: 30, daysAgo: daysAgo, extensions: "basicConstraints=CA:TRUE")
            try await certificates.make("bp2", by: "middle", names: "DNS:bp2")
            guard isComplete else { return }
            let chain = try ["bp2.pem", "middle.pem"].map {
                try String(contentsOfFile: certificates.file($0), encoding: .utf8)
            }
            try chain.joined().write(toFile: certificates.file("bp2.pem"), atomically: true, encoding: .utf8)
        }

        /// Peer 2 both dials and is dialled.
        @Test(arguments: Flaw.allCases) func aCertificateThatOtherPeersRefuseIsAnErrorWithItsCause(_ flaw: Flaw)
            async throws
        {
            try await withCluster { cluster in
                let certificates = try await TestCertificates()
                try await cluster.secure(with: certificates)
                switch flaw {
                case .expired: try await certificates.make("bp2", names: "DNS:bp2", days: 3, daysAgo: 5)
                case .notValidYet: try await certificates.make("bp2", names: "DNS:bp2", daysAgo: -2)
                case .forServersOnly:
                    try await certificates.make("bp2", names: "DNS:bp2", extensions: "extendedKeyUsage=serverAuth")
                case .forClientsOnly:
                    try await certificates.make("bp2", names: "DNS:bp2", extensions: "extendedKeyUsage=clientAuth")
                case .otherAuthority: try await certificates.make("bp2", by: "other", names: "DNS:bp2")
                case .authorityOfTheSameName:
                    let renewed = try await TestCertificates()
                    try Data(contentsOf: URL(filePath: renewed.file("root.pem"))).write(
                        to: URL(filePath: certificates.file("root.pem")))
                    withExtendedLifetime(renewed) {}
                case .missingIntermediate: try await makeChain(certificates, isComplete: false)
                case .expiredIntermediate: try await makeChain(certificates, daysAgo: 40)
                }
                let result = try await validate(cluster.peers[1])
                #expect(result.ending == .exit(78) && result.output.contains(flaw.words), "\(result)")
                withExtendedLifetime(certificates) {}
            }
        }

        @Test func certificatesThatValidateAlsoLink() async throws {
            try await withCluster(.calm) { cluster in
                let certificates = try await TestCertificates()
                try await cluster.secure(with: certificates)
                try await certificates.make("bp1", names: "DNS:bp1", extensions: "extendedKeyUsage=serverAuth")
                try await makeChain(certificates)
                for peer in cluster.peers {
                    let result = try await validate(peer)
                    #expect(result.ending == .exit(0), "\(result)")
                    #expect(result.output.contains("server_cert_file") == (peer.id == 1), "\(result)")
                }
                try await cluster.start()
                try await eventually("peer 2 is linked to both others") {
                    try await cluster.peers[1].status()["peers"]?.array?.count { $0["connected"]?.bool == true } == 2
                }
                withExtendedLifetime(certificates) {}
            }
        }

        /// The API of every peer is at `host`.
        private func serveAPI(of cluster: Cluster, at host: String, _ certificates: TestCertificates) throws {
            for peer in cluster.peers {
                try peer.edit { document in
                    try Cluster.changeAPI(&document) {
                        $0["tls"] = [
                            "cert_file": .string(certificates.file("api.pem")),
                            "key_file": .string(certificates.file("api.key")),
                            "ca_file": .string(certificates.file("root.pem")),
                        ]
                    }
                    document["peers"] = .array(
                        zip(document["peers"]?.array ?? [], cluster.peers).map { entry, peer in
                            var entry = entry
                            entry["api"] = .string("https://\(host):\(peer.apiPort)")
                            return entry
                        })
                }
            }
        }

        /// `validate` shakes hands with the same client as `status` and the calls to other regions.
        @Test(
            arguments: [
                ("stack_bp1", "DNS:stack_bp1", "root", nil), ("Stack_BP1.", "DNS:a,DNS:stack_bp1", "root", nil),
                ("bp_1.tasks.example", "DNS:*.tasks.example", "root", nil), ("bp1.my_net", "DNS:*.my_net", "root", nil),
                ("stack_bp1", "DNS:stack_bp2", "root", "is not for stack_bp1"),
                ("a.b_c.example", "DNS:*.example", "root", "is not for a.b_c.example"),
                ("stack_bp1", "DNS:stack_bp1", "other", "is not an authority"),
                ("bp1", "DNS:bp2", "root", "is not for bp1"),
            ] as [(String, String, String, String?)])
        func theHostOfAnAPIIsVerifiedAlsoWithAnUnderscore(
            host: String, names: String, authority: String, problem: String?
        ) async throws {
            try await withCluster { cluster in
                let certificates = try await TestCertificates()
                try await certificates.make("api", by: authority, names: names)
                try serveAPI(of: cluster, at: host, certificates)
                let result = try await validate(cluster.peers[0])
                #expect(
                    result.ending == .exit(0) && result.output.contains("cert_file:") == (problem != nil), "\(result)")
                if let problem { #expect(result.output.contains(problem), "\(result)") }
                withExtendedLifetime(certificates) {}
            }
        }

        @Test func anExpiredCertificateOfTheAPIIsAnError() async throws {
            try await withCluster { cluster in
                let certificates = try await TestCertificates()
                try await certificates.make("api", names: "DNS:bp1", days: 3, daysAgo: 5)
                try serveAPI(of: cluster, at: "bp1", certificates)
                let result = try await validate(cluster.peers[0])
                #expect(result.ending == .exit(78) && result.output.contains("expired at"), "\(result)")
                withExtendedLifetime(certificates) {}
            }
        }
    }
}
