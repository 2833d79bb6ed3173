// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing

@testable import Harness

/// Words that a remedy must have, and what an operator does on reading them.
struct RemedyStep: Sendable {
    /// `ID` and `FILE` stand for the id and the configuration file of the peer that the finding names.
    let words: String
    let act: @Sendable (Scene, Machine) async throws -> Void

    /// Corrects the files, and signals nobody.
    static func edit(_ words: String) -> Self { Self(words: words) { scene, _ in _ = try scene.restoreFiles() } }

    /// Corrects `nodeos.p2p.peers`. Each machine of a scene reaches the outside over a relay port of its own, so the lists
    /// stay in the files.
    static func correctOutsideNodes(_ words: String) -> Self {
        Self(words: words) { scene, machine in
            _ = try scene.restoreFiles()
            machine.peer.send(SIGHUP)
        }
    }

    /// Repairs something outside prodha: the network, a clock, or another program.
    static func repair(_ words: String) -> Self {
        Self(words: words) { scene, _ in try await scene.repairSurroundings() }
    }

    static func prodha(_ line: String) -> Self {
        Self(words: "prodha " + line) { scene, machine in
            try await scene.act(line.replacing("ID", with: "\(machine.peer.id)").split(separator: " ").map(String.init))
        }
    }

    static let reload = Self(words: "systemctl reload prodha@ID") { _, machine in machine.peer.send(SIGHUP) }

    static let start = Self(words: "start prodha@ID") { _, machine in try await machine.peer.startAndServe() }

    /// systemd sends SIGCONT with SIGTERM.
    static let restart = Self(words: "systemctl restart prodha@ID") { scene, machine in
        scene.restartLater(machine)
        if machine.peer.runs {
            machine.send(SIGCONT, to: .prodha)
            _ = try await machine.peer.terminate()
        }
        try await machine.peer.startAndServe()
    }

    static func restartNodeos(_ words: String) -> Self {
        Self(words: words) { _, machine in
            if machine.nodeos.runs {
                machine.send(SIGCONT, to: .nodeos)
                try await machine.nodeos.terminate()
            }
            try await machine.nodeos.startAndServe()
        }
    }

    func isPart(of remedy: String, for machine: Machine) -> Bool {
        remedy.contains(
            words.replacing("ID", with: "\(machine.peer.id)").replacing(
                "FILE", with: machine.peer.configurationFile.path))
    }
}
