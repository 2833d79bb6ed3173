// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// Peers without data do not take the place of a group that has some.
    @Suite struct NewGroupTests {
        private func isStandby(_ cluster: Cluster) async throws -> Bool {
            try await cluster.leader().canProduce()["reason"]?.string == "region_standby"
        }

        @Test func aDeactivatedNewGroupStaysStandbyWhenItsLastPeerJoins() async throws {
            try await withCluster { cluster in
                try await cluster.start(cluster.peers.dropLast())
                try await eventually("the quorum is standby") { try await isStandby(cluster) }
                let file = ["--config", cluster.peers[0].configurationFile.path]
                try await eventually("the status names the missing peer") {
                    let status = try await Program.run(["doctor", "-o", "json"] + file, in: cluster.directory)
                    return status.output.contains("peer 3 may have the data of an earlier one")
                }
                let ending = try await Program.run(["deactivate", "--yes"] + file, in: cluster.directory)
                try #require(ending.ending == .exit(0), "\(ending)")
                try await cluster.start([cluster.peers[2]])
                try await cluster.allVote()
                try await always("the group stays standby") {
                    try await cluster.peers[0].info()["is_active_raft_cluster"]?.bool == false
                }
                #expect(try await cluster.leader().status()["production.epoch"]?.int == 2)
            }
        }

        @Test func dataInTheWorkingDirectoryIsFoundAndLinkedBesideTheFile() async throws {
            try await withCluster { cluster in
                try await cluster.start()
                try await cluster.commit(try Chain().growing { try $0.next(2) })
                let peer = cluster.peers[0]
                try await peer.kill()
                let (files, name) = (FileManager.default, "data/default-\(peer.id)")
                let (old, folder) = (peer.directory.appending(path: "old"), cluster.directory.appending(path: "files"))
                try files.createDirectory(at: old.appending(path: "data"), withIntermediateDirectories: true)
                try files.moveItem(at: peer.dataDirectory, to: old.appending(path: name))
                try files.createDirectory(at: folder, withIntermediateDirectories: true)
                try peer.edit { $0["data_dir"] = nil }
                let file = folder.appending(path: peer.configurationFile.lastPathComponent)
                try files.copyItem(at: peer.configurationFile, to: file)
                for current in [old, cluster.directory] {
                    let script = cluster.directory.appending(path: "start")
                    try "#!/bin/sh\ncd '\(current.path)' && exec '\(try Program.path())' run --config '\(file.path)'\n"
                        .write(to: script, atomically: true, encoding: .utf8)
                    try files.setAttributes([.posixPermissions: 0o755], ofItemAtPath: script.path)
                    try await peer.start(program: script.path)
                    try await peer.serves()
                    try await peer.kill()
                    let target = try files.destinationOfSymbolicLink(atPath: folder.appending(path: name).path)
                    #expect(target == old.appending(path: name).resolvingSymlinksInPath().path)
                }
                #expect(!files.fileExists(atPath: cluster.directory.appending(path: name).path))
            }
        }
    }
}
