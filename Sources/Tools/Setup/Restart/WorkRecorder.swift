// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import CommandKit
import Configuration
import NIOConcurrencyHelpers
import Operations
import Vocabulary

/// Writes a restart or a restore into the machine's `MachineWorkFile`, with its progress and its end.
///
/// A record that cannot be written is no reason to stop: the disk may be full, and the restore is still needed.
package final class WorkRecorder: Sendable {
    private let file: MachineWorkFile
    private let work: MachineWork
    private let recording: NIOLockedValueBox<MachineWorkFile.Recording?> = .init(nil)

    package init(
        _ kind: MachineWork.Kind, of parts: [String], _ configuration: Configuration, origin: MachineWork.Origin,
        who: String
    ) {
        file = MachineWorkFile(beside: configuration.file, region: configuration.regionName, peer: configuration.selfID)
        work = MachineWork(
            id: padded(UInt64.random(in: 0 ... .max), 16, radix: 16), kind: kind, origin: origin, parts: parts,
            who: printable(who, limit: OperatorAct.longestName), beganAt: .now)
    }

    /// Runs the command, which calls `begin` when its plan is confirmed.
    /// - Parameter summary: the lines of the result.
    package func run<Report>(summary: (Report) -> [String], _ command: () throws(CommandError) -> Report)
        throws(CommandError) -> Report
    {
        var invocation: Invocation = Invocation.current
        let outer: (@Sendable (String?) -> Void)? = invocation.progress.observer
        invocation.progress.observer = { [recording] text in
            outer?(text)
            recording.withLockedValue { $0?.show(text ?? "") }
        }
        let result: Result<Report, CommandError> = Invocation.$current.withValue(invocation) {
            Result(catching: command)
        }
        switch result {
        case .success(let report): end(as: .done, summary(report).joined(separator: " "))
        case .failure(let error): end(as: .failed, error.description)
        }
        return try result.get()
    }

    /// A second call does nothing, as after the plan for another source of the snapshot.
    package func begin() {
        guard recording.withLockedValue({ $0 == nil }) else { return }
        var begun: MachineWork = work
        begun.beganAt = .now
        do {
            let started: MachineWorkFile.Recording = try file.begin(begun)
            recording.withLockedValue { $0 = started }
        } catch {
            Invocation.current.narrate("! prodha status will not show this work: \(error)")
        }
    }

    private func end(as state: MachineWork.State, _ message: String) {
        guard let ending = recording.withLockedValue({ $0.take() }) else { return }
        do { try ending.end(as: state, Scrubber.withoutKeys(message), at: .now) } catch {
            Invocation.current.narrate("! the peer will take this work for interrupted: \(error)")
        }
    }
}
