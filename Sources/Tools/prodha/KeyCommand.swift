// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import Operations
import Setup

struct KeyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "key",
        abstract: "Rotate the key that signs blocks, on this machine.",
        discussion: """
            Run `add` as root on each machine that has a nodeos, one after the other. Then register the new key on the \
            chain, and run `prune` on each. Both refuse if blocks would be lost, and can be repeated. \
            `prodha setup --new-key` and `--keep-key` do the same for the setup folder.

            Examples:
              prodha key add next.key
              prodha key add next.key --nodeos-config /srv/wax/config.ini --restart "systemctl restart wax"
              prodha key prune --keep $KEY

            \(exitCodes)
            """,
        subcommands: [KeyAddCommand.self, KeyPruneCommand.self])

    static let exitCodes = OutcomeKind.help(
        [.done, .refused, .usage, .cannotWrite, .denied],
        own: [
            .halfway: "begun and not finished, repeat the command",
            .unreachable: "this machine's peer or nodeos does not answer", .badConfiguration: "a file cannot be used",
        ])
}

struct KeyOptions: ParsableArguments {
    @Option(help: .nodeosConfig, completion: .file(extensions: ["ini"]))
    var nodeosConfig: String?

    @Option(
        help: ArgumentHelp("The shell command that reloads the peer. Default: systemctl reload.", valueName: "command"))
    var reload: String?

    @Option(
        name: .customLong("self"), help: ArgumentHelp("This machine's peer, if its file does not say.", valueName: "id")
    )
    var selfID: Int?

    @Option(
        help: ArgumentHelp("How long to wait for nodeos to catch up, or for the chain (90s, 1h).", valueName: "time"))
    var wait = WaitingTime(MachineKeys.usualWait)

    func carryOut(
        _ target: TargetOptions, restart: String? = nil, isForced: Bool = false,
        _ change: (MachineKeys) throws -> KeyReport
    ) throws {
        let (file, client) = try target.ownMachine(selfID: selfID)
        var options = MachineKeys.Options()
        (options.selfID, options.nodeosConfig, options.wait) = (selfID, nodeosConfig, wait.duration)
        (options.restart, options.reload, options.isForced) = (restart, reload, isForced)
        let report = try change(
            MachineKeys(file: file, options: options, client: client, who: OperationOptions.whoami()))
        try target.print(target.output.text(table: report.text, document: report.document, tsv: report.text))
    }
}

struct KeyAddCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "Give this machine's peer and nodeos one more signing key.",
        discussion: """
            Puts the peer in maintenance, adds the key to nodeos's file, restarts nodeos, adds the key to the peer's \
            group.generated.json, reloads the peer, and ends the maintenance when the peer is ready. Then names the peers that lack the key.

            \(KeyCommand.exitCodes)
            """)

    @Argument(
        help: ArgumentHelp(
            "A file with the private key; or the public key, if the peer's keosd has it.", valueName: "file"),
        completion: .file())
    var file: String

    @Option(
        help: ArgumentHelp(
            "The shell command that restarts nodeos. Default: the one that setup has found, or systemctl restart nodeos.",
            valueName: "command"))
    var restart: String?

    @Flag(help: "Restart nodeos even if no other peer is known to produce and vote meanwhile.")
    var force = false

    @OptionGroup var options: KeyOptions
    @OptionGroup var target: TargetOptions

    func execute() throws {
        let key = try AddedKey(file)
        try options.carryOut(target, restart: restart, isForced: force) { try $0.add(key) }
    }
}

struct KeyPruneCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "prune", abstract: "Remove this machine's other signing keys, when the chain has given them up.",
        discussion: """
            Waits until no schedule and no registration names the other keys, and until that is irreversible. Then takes \
            them from nodeos and from the peer, deletes their private keys from the peer's folder, and reloads the peer.

            \(KeyCommand.exitCodes)
            """)

    @Option(help: ArgumentHelp("A public key that stays; once for each.", valueName: "key"))
    var keep: [String]

    @OptionGroup var options: KeyOptions
    @OptionGroup var target: TargetOptions

    func execute() throws { try options.carryOut(target) { try $0.prune(keeping: keep) } }
}
