// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import Configuration
import Operations

/// The options of a command that works on this machine's peer, and that a systemd unit may run.
struct OwnPeerOptions: ParsableArguments {
    @Option(
        name: .customLong("self"),
        help: ArgumentHelp(
            "This machine's peer, if its file does not say; or the name of a group in /etc/prodha.", valueName: "id"))
    var instance: String?

    @OptionGroup var target: TargetOptions

    /// The same options, with the file of the group that `--self` names.
    func targetOfGroup() throws -> TargetOptions {
        guard let name = instance, Int(name) == nil else { return target }
        var named = target
        named.config = try groupFile(named: name, unless: target.config)
        return named
    }

    func resolved() throws -> (file: String, id: Int?, client: ClusterClient) {
        let id: Int? = instance.flatMap { Int($0) }
        let (file, client) = try targetOfGroup().ownMachine(selfID: id)
        return (file, id, client)
    }
}

extension TargetOptions {
    /// The result is the only document on standard output.
    func show(plan: [String]) {
        let invocation = Invocation.current
        invocation.sink.writeError(plan.map { folded($0, width: invocation.errorTerminal.width) }.joined())
    }

    /// Shows the plan of a change to this machine, and asks. Without a terminal, only `--yes` confirms it.
    func confirm(_ plan: [String], _ text: String, isConfirmed: Bool) throws(CommandError) {
        if output != .json || !isConfirmed && Invocation.current.ask != nil { show(plan: plan) }
        guard !isConfirmed else { return }
        let question: ConfirmationPrompt = ConfirmationPrompt(text: text)
        guard question.isConfirmed(by: Invocation.current.ask?(question.prompt)) else {
            throw .notConfirmed("confirm at a terminal, or give --yes")
        }
    }
}

/// The file of the group that an instance of a systemd unit is named after.
/// - Parameter config: the value of `--config`, which excludes a name.
func groupFile(named name: String, unless config: String?) throws -> String {
    let folder = UsualFile.groupFolder(name)
    guard config == nil, UsualFile.isGroupName(name), let file = try? UsualFile.find(in: folder) else {
        if config == nil, let denial = UsualFile.denial(in: folder) { throw ValidationError("\(denial)") }
        throw ValidationError("--self \(name) is neither a peer's id nor, without --config, a group in \(folder)")
    }
    return file
}
