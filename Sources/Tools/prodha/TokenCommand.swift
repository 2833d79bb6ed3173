// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import Console
import Operations

struct TokenCommand: SessionCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "token",
        abstract: "Add, list or revoke the API tokens of all regions.",
        discussion: """
            The group keeps only the hash of a token. A revoked token fails on every peer, also if a machine's token \
            file has it, and also on a machine that is installed later. Root on a peer's machine stays an operator.

            Examples:
              prodha token add alice > alice.token
              prodha token add grafana --read-only
              prodha token list
              prodha token revoke operator

            \(OperationOptions.exitCodes)
            """,
        subcommands: [TokenListCommand.self, TokenAddCommand.self, TokenRevokeCommand.self],
        defaultSubcommand: TokenListCommand.self)
}

struct TokenListCommand: ClientCommand, SessionCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "list", abstract: "Show the tokens of the group and of the peers' files, without their secrets.")

    @OptionGroup var target: TargetOptions

    func execute() throws {
        try target.print(target.report(of: GroupTokenList.self).text(target.client().groupTokens()))
    }
}

struct TokenAddCommand: ConfigurationCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "add", abstract: "Make a token, and print it once.",
        discussion: "Standard output gets only the token, so it can be a file for PRODHA_TOKEN_FILE.")

    @Argument(help: ArgumentHelp("Its owner, as the history will show it: letters, digits and -._@", valueName: "name"))
    var name: String

    @Flag(help: "The token only allows reading.")
    var readOnly: Bool = false

    @OptionGroup var options: OperationOptions

    func execute() throws {
        let token: String = OperationRunner.newToken()
        try options.conclude("token-add", token: token) { runner, request, _ in
            runner.addToken(token, named: name, isReadOnly: readOnly, request)
        }
    }
}

struct TokenRevokeCommand: ConfigurationCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "revoke", abstract: "Make a token fail on all peers, for good.")

    @Argument(help: ArgumentHelp("The token's name, or its id from `prodha token list`.", valueName: "name"))
    var name: String

    @OptionGroup var options: OperationOptions

    func execute() throws {
        try options.conclude("token-revoke") { runner, request, _ in runner.revokeToken(name, request) }
    }
}
