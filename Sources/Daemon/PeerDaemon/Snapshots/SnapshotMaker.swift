// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import Configuration
import Glibc
import Logging
import NIOCore
import POSIX
import Raft
import Vocabulary

/// Has `prodha snapshot` make a snapshot for another machine. Callers poll for the result, because it takes longer than a
/// call may. Runs on the node's loop.
///
/// The peer does not ask nodeos itself: under its unit it can neither see nodeos's disks nor delete nodeos's file. There
/// it writes a request, for which `prodha-request@.path` runs the command as root. Elsewhere the command is its child.
final class SnapshotMaker {
    /// What the store shows at one moment.
    struct Reading: Sendable {
        var isClaimed: Bool
        var attempt: SnapshotAttempt?

        /// The claim is released last, so if it is free, the record is complete.
        init(of store: SnapshotStore) { (isClaimed, attempt) = (store.isClaimed, store.attempt) }
    }

    /// For the command to begin.
    private static let patience = Duration.seconds(30)

    private var creation: SnapshotsDocument.Creation?
    /// The attempts up to this one had ended before the request.
    private var earlier = 0
    private var aliveAt = ContinuousClock.now
    private let group: any Group
    private let store: SnapshotStore

    init(_ group: any Group, store: SnapshotStore) { (self.group, self.store) = (group, store) }

    /// Does nothing while one is being made.
    func begin(_ act: OperatorAct, file: String, _ reading: Reading) {
        guard creation(after: reading)?.running != true else { return }
        (creation, aliveAt) = (SnapshotsDocument.Creation(), .now)
        earlier = reading.attempt.map { $0.number &- ($0.outcome == .running && reading.isClaimed ? 1 : 0) } ?? 0
        group.announce(.nodeos, "nodeos makes a snapshot for \(act.who.isEmpty ? act.from : act.who)")
        let id: String = "\(group.id.value)"
        let command: [String] = ["prodha", "snapshot", "--config", file, "--self", id, "--supply-to", store.folder]
        Workers.snapshotLoop.submit {
            if let files = RootRequestFiles.ofThisPeer {
                // A snapshot that root is already making will do.
                let active: RootRequest? = try files.submit(RootRequest(running: .supply)).before.active
                    .flatMap(RootRequest.init(line:))
                if let action = active?.action, action.hasPlan { throw PlainError("root runs \(action.command)") }
                return
            }
            let child = try spawn(
                command, program: "/proc/self/exe", environment: [:], isolation: .session,
                output: .descriptor(STDERR_FILENO))
            try startThread { child.wait() }
        }.hop(to: group.eventLoop).assumeIsolated().whenFailure { [self] in
            end(problem: "cannot start prodha snapshot: \($0)")
        }
    }

    /// Nil if none was asked for since the peer started.
    func creation(after reading: Reading) -> SnapshotsDocument.Creation? {
        guard creation?.running == true else { return creation }
        let attempt = reading.attempt.flatMap { $0.number == earlier ? nil : $0 }
        if reading.isClaimed {
            aliveAt = .now
        } else if let block = attempt?.blockID {
            creation?.blockID = block
            creation?.running = false
        } else if let failure = attempt?.failure, attempt?.outcome == .failed || hasWaited {
            end(problem: failure.problem)
        } else if hasWaited {
            end(
                problem: "prodha snapshot has not begun. On that machine, see the log of the peer and of the unit "
                    + "prodha-request@, or run as root: prodha snapshot")
        }
        return creation
    }

    private var hasWaited: Bool { ContinuousClock.now > aliveAt + Self.patience }

    private func end(problem: String) {
        creation?.problem = printable(problem, limit: 1000)
        creation?.running = false
        group.logger.warning("no snapshot was kept: \(printable(problem, limit: 1000))")
    }
}
