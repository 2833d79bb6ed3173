// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import Configuration
import Restore

struct ServeRequestCommand: Command {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "serve-request", abstract: "Carry out what this machine's peer has asked of root.",
        discussion: """
            The unit prodha-request@.service runs it as root when an operator names this machine's peer in `prodha restart`, \
            `prodha reinit` or `prodha snapshot`. The request has one of a few fixed actions, and no path, option or \
            command. The peer serves the output and the outcome to the operator, and the unit's journal has them too.


            """
                + OutcomeKind.help(
                    [.usage],
                    own: [.done: "answered, or there was no request", .cannotWrite: "the answer cannot be written"]),
        shouldDisplay: false)

    @Argument(help: "The instance of the peer's unit: its id, or its group's name.")
    var instance: String

    func validate() throws {
        guard UInt32(instance) != nil || UsualFile.isGroupName(instance) else {
            throw ValidationError("the instance is a peer's id or a group's name")
        }
    }

    func execute() throws {
        guard let work = try RequestedWork(instance: instance) else {
            return Invocation.current.narrate("the peer has left no valid and recent request, so nothing is done")
        }
        work.run { () throws(CommandError) in
            do { return try machine() } catch { throw error as? CommandError ?? .usage(Self.message(for: error)) }
        }
    }

    private func machine() throws -> RequestedWork.Machine {
        let id: Int? = Int(instance)
        let file: String = try id == nil ? groupFile(named: instance, unless: nil) : usualFile()
        try RequestedWork.requireTrust(in: file, selfID: id)
        return RequestedWork.Machine(
            file: file, selfID: id, client: try TargetOptions.parse(["--config", file]).client(),
            who: OperationOptions.whoami(), validate: RestartCommand.validation(of: file))
    }
}
