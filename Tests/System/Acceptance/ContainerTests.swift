// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

private let inNewNamespace = ["/usr/bin/unshare", "--map-root-user", "--pid", "--fork", "--kill-child", "--mount-proc"]

extension Acceptance {
    /// prodha as the only process of a container.
    @Suite(
        .enabled("this process may not create namespaces") {
            let tried = try? await Finished.running(inNewNamespace + ["/bin/true"], in: URL(filePath: "/"))
            return tried?.ending == .exit(0)
        })
    struct ContainerTests {
        private func children(of pid: Int) -> [Int] {
            let all = ((try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []).compactMap { Int($0) }
            return all.filter { process in
                (try? String(contentsOfFile: "/proc/\(process)/status", encoding: .utf8))?.contains("\nPPid:\t\(pid)\n")
                    == true
            }
        }

        private func script(_ text: String, named name: String, in cluster: Cluster) throws -> String {
            let file = cluster.directory.appending(path: name)
            try "#!/bin/sh\n\(text)\n".write(to: file, atomically: true, encoding: .utf8)
            try FileManager.default.setAttributes([.posixPermissions: 0o700], ofItemAtPath: file.path)
            return file.path
        }

        /// Orphans that outlive the hook, end before it, or have a session of their own.
        @Test(arguments: ["sleep 0.2 &", "(true &); sleep 0.1", "setsid sleep 0.2 >/dev/null 2>&1 &"])
        func asPID1ItReapsOrphansAndStillGetsTheStatusOfItsHook(orphan: String) async throws {
            try await withCluster(.calm) { cluster in
                let peer = cluster.peers[0]
                let hook = try script("\(orphan)\nexit 3", named: "hook", in: cluster)
                try peer.edit { $0["on_change"] = [.string(hook)] }
                // The entry point leaves a child behind, too.
                let entry = try script("true &\nexec '\(try Program.path())' \"$@\"", named: "entry", in: cluster)
                let container = try script(
                    "exec \(inNewNamespace.joined(separator: " ")) \(entry) \"$@\"", named: "container", in: cluster)
                try await peer.start(program: container)
                try await cluster.start(cluster.others(than: peer))
                try await peer.serves()
                try await cluster.leader()
                try await peer.says("on_change for .*: exit 3")
                let launcher = try #require(peer.pid)
                let daemon = try #require(children(of: Int(launcher)).first)
                try await eventually("no child is left") { children(of: daemon).isEmpty }
                #expect(!peer.log.contains("was killed after"))
            }
        }
    }
}
