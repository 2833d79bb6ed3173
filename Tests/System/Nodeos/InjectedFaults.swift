// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

/// A fault or harmless change that is applied to a group without notice.
struct InjectedFault: Sendable {
    /// The scope of a fault. Two faults that each remove a vote or stop the group would hide each other.
    enum Reach { case machine, vote, group }

    let name: String
    /// At least one of these checks must fail. Empty if none has to.
    let checks: Set<String>
    var reach = Reach.machine
    var needsFollower = false
    /// What the first finding must advise, and what then heals the group.
    let remedy: [RemedyStep]
    /// Whatever `Scene.mend` does not undo by itself is given to `Scene.later`.
    let apply: @Sendable (Scene, Machine) async throws -> Void

    init(
        _ name: String, _ checks: Set<String> = [], _ reach: Reach = .machine, needsFollower: Bool = false,
        remedy: [RemedyStep] = [],
        apply: @escaping @Sendable (Scene, Machine) async throws -> Void
    ) {
        self.remedy = remedy
        (self.name, self.checks, self.reach, self.needsFollower, self.apply) = (
            name, checks, reach, needsFollower, apply
        )
    }

    static let harmful = processes + links + keys + files + operations

    private static let processes: [InjectedFault] = [
        InjectedFault("prodha is stopped", ["peers_answer", "local_peer"], .vote, remedy: [.start]) { _, machine in
            _ = try await machine.peer.terminate()
        },
        InjectedFault("prodha is killed", ["peers_answer", "local_peer"], .vote, remedy: [.start]) { _, machine in
            try await machine.kill(.prodha)
        },
        InjectedFault("prodha is frozen", ["peers_answer"], .vote, remedy: [.restart]) { scene, machine in
            machine.send(SIGSTOP, to: .prodha)
            scene.later { machine.send(SIGCONT, to: .prodha) }
        },
        InjectedFault("nodeos is stopped", ["nodeos_answers"], remedy: [.restartNodeos("prodha restart")]) {
            _, machine in
            try await machine.nodeos.terminate()
        },
        InjectedFault(
            "nodeos is frozen", ["nodeos_answers", "nodeos_obeys"], needsFollower: true,
            remedy: [.restartNodeos("prodha restart")]
        ) { scene, machine in
            machine.send(SIGSTOP, to: .nodeos)
            scene.later { machine.send(SIGCONT, to: .nodeos) }
        },
        InjectedFault(
            "nodeos.http is a closed port", ["nodeos_answers"], needsFollower: true,
            remedy: [.edit("check nodeos.http"), RemedyStep(words: "prodha restart", act: RemedyStep.restart.act)]
        ) { scene, machine in
            try await scene.restart(machine) { $0["nodeos.http"] = .string("http://127.0.0.1:\(scene.closedPort)") }
        },
        InjectedFault(
            "nodeos.http is a node of another chain", ["nodeos_fits"], needsFollower: true,
            remedy: [.edit("correct nodeos.http in FILE"), .restart]
        ) { scene, machine in
            let other = try Nodeos(.nobody, genesisTime: "2024-05-05T00:00:00.000")
            try await other.startAndServe()
            scene.later { try await other.kill() }
            try await scene.restart(machine) { $0["nodeos.http"] = .string("http://127.0.0.1:\(other.http)") }
        },
        InjectedFault(
            "the clock is two seconds ahead", ["clock"], needsFollower: true,
            remedy: [.repair("timedatectl set-ntp true")]
        ) { scene, machine in
            let clock = try FakeClock(machine.peer.directory.appending(path: "clock"))
            try clock.set(secondsAhead: 2)
            scene.later { try clock.set(secondsAhead: 0) }
            try await scene.restart(machine, environment: clock.environment) { _ in }
        },
    ]

    private static let links: [InjectedFault] = [
        InjectedFault(
            "the followers' link is refused", ["peer_links"], .vote, needsFollower: true,
            remedy: [.repair("let the machines reach each other")]
        ) { scene, machine in
            scene.network.cut(machine.peer.id, try await scene.otherFollower(machine).peer.id, by: .drop)
        },
        InjectedFault(
            "the followers' link is silent", ["peer_links"], .vote, needsFollower: true,
            remedy: [.repair("let the machines reach each other")]
        ) { scene, machine in
            scene.network.cut(machine.peer.id, try await scene.otherFollower(machine).peer.id, by: .hold)
        },
        InjectedFault(
            "the link to the leader is refused", ["peer_links"], .vote, needsFollower: true,
            remedy: [.repair("let the machines reach each other")]
        ) { scene, machine in
            scene.network.cut(machine.peer.id, try await scene.chain.producer().peer.id, by: .drop)
        },
        InjectedFault(
            "the other certificates are no longer allowed", ["peer_links"], .vote, needsFollower: true,
            remedy: [.edit("allowed_ssl_subject_names in FILE"), .reload]
        ) {
            scene, machine in
            try await scene.reload(machine) { $0["allowed_ssl_subject_names"] = [.string("bp\(machine.peer.id)")] }
        },
        InjectedFault(
            "nodeos gets no blocks", ["p2p_node"], needsFollower: true,
            remedy: [.edit("into nodeos.p2p.node in FILE"), .restart]
        ) { scene, machine in
            try await scene.restart(machine) { $0["nodeos.p2p.node"] = .string("127.0.0.1:\(scene.closedPort)") }
        },
        InjectedFault(
            "a p2p peer is down", ["p2p_peers"], remedy: [.correctOutsideNodes("take it out of nodeos.p2p.peers")]
        ) { scene, machine in
            try await scene.restart(machine) { document in
                let peers = document["nodeos.p2p.peers"]?.array ?? []
                document["nodeos.p2p.peers"] = .array(peers + [.string("127.0.0.1:\(scene.closedPort)")])
            }
        },
        InjectedFault(
            "a p2p peer is of another chain", ["p2p_peers"],
            remedy: [.correctOutsideNodes("list only nodes of this chain")]
        ) { scene, machine in
            let other = try Nodeos(.nobody, genesisTime: "2024-05-05T00:00:00.000")
            try await other.startAndServe()
            scene.later { try await other.kill() }
            try await scene.reload(machine) { document in
                let peers = document["nodeos.p2p.peers"]?.array ?? []
                document["nodeos.p2p.peers"] = .array(peers + [.string("127.0.0.1:\(other.p2p)")])
            }
        },
        InjectedFault("the link to the outside is lost", ["p2p_links"], remedy: [.repair("repair the network to them")])
        {
            scene, machine in
            scene.relay.drop(Relay.Way(from: machine.peer.id, to: 0))
        },
        InjectedFault(
            "only the group's gates are listed", ["p2p_links"],
            remedy: [.correctOutsideNodes("list nodes outside the group in nodeos.p2p.peers")]
        ) { scene, machine in
            try await scene.restart(machine) { document in
                let peers = document["nodeos.p2p.peers"]?.array ?? []
                document["nodeos.p2p.peers"] = .array(peers.dropLast())
            }
        },
        InjectedFault(
            "a node dials nodeos itself", ["p2p_gate"], needsFollower: true,
            remedy: [.repair("stop a node that dials nodeos's own p2p port")]
        ) { scene, machine in
            let otherNode = try Nodeos(.nobody)
            try await otherNode.startAndServe(.usual, ["--p2p-peer-address", "127.0.0.1:\(machine.nodeos.p2p)"])
            scene.later { try await otherNode.kill() }
        },
    ]

    private static let keys: [InjectedFault] = [
        InjectedFault(
            "keosd is locked", ["signer"], needsFollower: true,
            remedy: [.edit("correct nodeos.signer in FILE"), .reload]
        ) { scene, machine in
            let answer = "HTTP/1.1 500 Locked\r\nconnection: close\r\ncontent-length: 0\r\n\r\n"
            try await scene.sign(machine, with: LoopbackServer(answering: Array(answer.utf8)))
        },
        InjectedFault(
            "keosd hangs", ["signer"], needsFollower: true, remedy: [.edit("correct nodeos.signer in FILE"), .reload]
        ) { scene, machine in
            try await scene.sign(machine, with: .silent())
        },
        InjectedFault(
            "the signer has a key that the chain does not know", ["producer_key"], needsFollower: true,
            remedy: [.edit("add that key to nodeos.signer.keys in FILE"), .reload, .restartNodeos("restart nodeos")]
        ) {
            scene, machine in
            try machine.write(key: RivalChain.privateKey)
            try await scene.restart(machine) { $0["nodeos.signer.public_key"] = .string(RivalChain.key) }
        },
        InjectedFault(
            "the key file is gone", ["files"],
            remedy: [.edit("correct that, and check it: prodha validate FILE"), .reload]
        ) { _, machine in try FileManager.default.removeItem(at: machine.keyFile)
        },
        InjectedFault(
            "the key file has another key", ["files"],
            remedy: [.edit("correct that, and check it: prodha validate FILE"), .reload]
        ) { _, machine in try machine.write(key: RivalChain.privateKey)
        },
        InjectedFault(
            "the certificate expires in three days", ["certificates"],
            remedy: [.edit("make new ones with prodha certificate"), .reload]
        ) { scene, machine in
            try await scene.renewCertificate(machine, days: 3)
            try await scene.reload(machine) { _ in }
        },
        InjectedFault(
            "the authority expires in three days", ["certificates"],
            remedy: [.edit("make new ones with prodha certificate"), .reload]
        ) { scene, machine in
            let (root, short) = (
                scene.certificates.file("root"), machine.peer.directory.appending(path: "root.pem").path
            )
            let made = try await Finished.running(
                [
                    "/usr/bin/openssl", "x509", "-in", root + ".pem", "-signkey", root + ".key", "-days", "3", "-out",
                    short,
                ],
                in: machine.peer.directory)
            try #require(made.ending == .exit(0), "\(made)")
            try await scene.reload(machine) { $0["root_cert_file"] = .string(short) }
        },
    ]

    private static let files: [InjectedFault] = [
        InjectedFault("a new certificate is not loaded", ["files"], remedy: [.reload]) { scene, machine in
            try await scene.renewCertificate(machine, days: 500)
        },
        InjectedFault("the file is edited and not reloaded", ["files"], remedy: [.reload]) { _, machine in
            try machine.peer.edit { $0["external_producer_control"] = .bool(true) }
        },
        InjectedFault("a timing is reloaded, which needs a restart", ["files"], remedy: [.restart]) { scene, machine in
            try await scene.reload(machine) { $0["snapshot_distance"] = 9000 }
        },
        InjectedFault(
            "the file has an error", ["files"],
            remedy: [.edit("correct that, and check it: prodha validate FILE"), .reload]
        ) { _, machine in
            try "{\"peers\": [".write(to: machine.peer.configurationFile, atomically: true, encoding: .utf8)
        },
        InjectedFault(
            "the file is gone", ["files"], remedy: [.edit("correct that, and check it: prodha validate FILE"), .reload]
        ) { _, machine in
            try FileManager.default.removeItem(at: machine.peer.configurationFile)
        },
        InjectedFault(
            "the file says false", ["file_allows"], .vote,
            remedy: [.edit("write is_active_raft_cluster: true into FILE"), .reload]
        ) { scene, machine in
            try await scene.reload(machine) { $0["is_active_raft_cluster"] = .bool(false) }
        },
    ]

    private static let operations: [InjectedFault] = [
        InjectedFault(
            "maintenance is forgotten", ["maintenance"], .vote, needsFollower: true,
            remedy: [.prodha("maintenance off ID")]
        ) { scene, machine in
            try await scene.act("maintenance", "on", "\(machine.peer.id)")
            scene.later { try await scene.act("maintenance", "off", "\(machine.peer.id)") }
        },
        InjectedFault("a pause is forgotten", ["production"], .group, remedy: [.prodha("resume")]) { scene, _ in
            try await scene.act("pause")
            scene.later { try await scene.act("resume") }
        },
    ]

    /// These changes look like faults, but must leave the group ready.
    static let harmless: [InjectedFault] = [
        InjectedFault("prodha is restarted") { scene, machine in try await scene.restart(machine, again: false) { _ in }
        },
        InjectedFault("a follower's disk is replaced", needsFollower: true) { _, machine in
            _ = try await machine.peer.terminate()
            try machine.peer.wipe()
            try await machine.peer.startAndServe()
        },
        InjectedFault("nodeos is restarted") { _, machine in
            try await machine.nodeos.terminate()
            try await machine.nodeos.startAndServe()
        },
        InjectedFault("a follower's nodeos is resumed by hand", needsFollower: true) { _, machine in
            try await machine.nodeos.resume()
        },
        InjectedFault("leadership is transferred", needsFollower: true) { scene, machine in
            try await scene.act("transfer", "--to", "\(machine.peer.id)")
        },
        InjectedFault("the file is written again") { _, machine in try machine.peer.edit { _ in } },
        InjectedFault("the certificate is renewed and reloaded") { scene, machine in
            try await scene.renewCertificate(machine, days: 500)
            try await scene.reload(machine) { _ in }
        },
        InjectedFault("the peers' links take 10 ms") { scene, machine in
            scene.network.delay(.milliseconds(10), around: machine.peer)
        },
        InjectedFault("one nodeos has a blacklist") { scene, machine in
            let call = "/v1/producer/set_whitelist_blacklist"
            try await machine.nodeos.ask(call, ["actor_blacklist": ["nobody"]])
            scene.later { _ = try? await machine.nodeos.post(call, ["actor_blacklist": []]) }
        },
    ]
}
