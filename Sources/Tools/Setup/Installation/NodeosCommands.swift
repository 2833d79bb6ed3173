// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Vocabulary

/// The shell commands that stop and start this machine's nodeos: the operator's, or else those of its script or unit.
package struct NodeosCommands {
    /// Empty if a signal stops it.
    package private(set) var stop: [ShellCommand]
    /// The last one starts nodeos, and may even stay. Each other one must succeed.
    package private(set) var start: [ShellCommand]
    /// `start` is the operator's command for a restart, so `stop` is only needed for a pause.
    private(set) var startAlsoStops = false
    /// `stop` fails if the container is gone, as after a crash with `--rm`.
    private(set) var stopsContainer = false
    /// Nil unless `start` is this one's.
    private let service: NodeosService?

    /// - Parameters:
    ///   - service: nil if the operator has named a nodeos that setup does not know.
    ///   - restart: that of the command line, or the recorded one.
    init(_ service: NodeosService?, stop: String?, restart: String?) throws(CommandError) {
        let hasUsualUnit: Bool = service?.isAssumed == true && service?.unit?.files.isEmpty == false
        let known: NodeosService? = service?.isCertain == true || hasUsualUnit ? service : nil
        self.stop = stop.map { [ShellCommand(stringLiteral: $0)] } ?? known?.halt ?? []
        if stop == nil, case .container? = known?.manager { stopsContainer = true }
        if let restart {
            (start, startAlsoStops, self.service) = ([ShellCommand(stringLiteral: restart)], stop == nil, nil)
        } else if let known {
            (start, self.service) = (known.start, known)
        } else {
            throw .usage(
                "no script or unit is known that starts this nodeos; give --restart the command that starts nodeos")
        }
    }

    /// Fails before anything has changed, if the script is missing.
    package var precondition: [ShellCommand] { service?.precondition ?? [] }

    /// Refuses if these commands would lose nodeos or its data. It changes nothing.
    /// - Parameter keepsState: nodeos must get the time to write its state.
    package func requireSafety(keepsState: Bool = true) throws(CommandError) {
        guard let service else { return }
        if keepsState, stop == service.halt { try service.requireTimeToStop() }
        guard let file = service.configFile, let container = (try? NodeosProcess.all(reading: file))?.first?.container,
            let folder = container.unmountedFolder(file: (try? InputFile(reading: file).text) ?? ""),
            service.mayReplaceContainer
        else { return }
        throw .refused(
            .cannotRestartNodeos,
            "a new container would lose \(folder), because that is not mounted; move it to a mounted folder, or, if the "
                + "container is kept, give --restart the commands that restart it")
    }
}
