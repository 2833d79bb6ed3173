// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ArgumentParser
import CommandKit
import Configuration
import Console
import Operations
import Vocabulary

struct ConfigCommand: SessionCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "config",
        abstract: "Show or change the settings that all peers of all regions share.",
        discussion: """
            Each peer checks a change against its own file first. The group keeps the change in its log, and a peer or \
            region that is down takes it when it returns. A key in a machine's file wins on that machine. Most \
            settings take effect when a peer restarts, and `prodha status` names the peers that need that.

            Examples:
              prodha config show
              prodha config set leadership_expiry_ms 1500
              prodha config set nodeos.p2p.peers relay1.example.net:9876,relay2.example.net:9876
              prodha config unset leadership_expiry_ms
              prodha config edit

            \(OperationOptions.exitCodes)
            """,
        subcommands: [ConfigShowCommand.self, ConfigSetCommand.self, ConfigUnsetCommand.self, ConfigEditCommand.self],
        defaultSubcommand: ConfigShowCommand.self)
}

struct ConfigShowCommand: ClientCommand, SessionCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "show", abstract: "Show each shared setting, and where its value comes from.")

    @OptionGroup var target: TargetOptions

    func execute() throws {
        try target.print(target.report(of: GroupSettingsView.self).text(target.client().groupSettings()))
    }
}

/// The options of the commands that change settings.
struct SettingOptions: ParsableArguments {
    @Flag(help: "Only check the change, and show the difference.")
    var dryRun: Bool = false

    @OptionGroup var options: OperationOptions

    /// A mistake that no file can make valid is refused before any peer is asked.
    func apply(_ settings: [SettingsRequest.Setting]) throws {
        for setting in settings {
            if let problem = SharedSettings.problem(of: setting.key, setting.value) {
                throw CommandError.refused(.peerError(.configurationRefused), problem)
            }
        }
        try options.conclude("config") { runner, request, show in
            runner.setSettings(settings, isDryRun: dryRun, request, show: show)
        }
    }
}

struct ConfigSetCommand: ConfigurationCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "set", abstract: "Set keys for all peers.",
        discussion: "Keys that depend on each other, such as the timings, can be set together.")

    @Argument(
        help: ArgumentHelp("A key and its value, as two words or as KEY=VALUE.", valueName: "key value"),
        completion: .list(SharedSettings.keys))
    var words: [String]

    @OptionGroup var change: SettingOptions

    var options: OperationOptions { change.options }

    func validate() throws { _ = try settings() }

    private func settings() throws -> [SettingsRequest.Setting] {
        var rest: ArraySlice<String> = words[...]
        var settings: [SettingsRequest.Setting] = []
        while let word = rest.popFirst() {
            let parts: [String] = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(
                String.init)
            let key: String = Scrubber.quotable(parts[0])
            guard let text = parts.count == 2 ? parts[1] : rest.popFirst() else {
                throw ValidationError("\(printable(key)) needs a value; use unset to remove one")
            }
            guard !settings.contains(where: { $0.key == key }) else {
                throw ValidationError("\(printable(key)) is given twice")
            }
            do { settings.append(.init(key: key, value: try SharedSettings.value(of: key, typed: text))) } catch {
                throw ValidationError("\(printable(key)): \(error)")
            }
        }
        return settings
    }

    func execute() throws { try change.apply(settings()) }
}

struct ConfigUnsetCommand: ConfigurationCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "unset", abstract: "Return keys to their defaults, or to what the files say.")

    @Argument(help: ArgumentHelp("A shared key.", valueName: "key"), completion: .list(SharedSettings.keys))
    var keys: [String]

    @OptionGroup var change: SettingOptions

    var options: OperationOptions { change.options }

    func execute() throws { try change.apply(keys.uniqued().map { .init(key: $0, value: nil) }) }
}

struct ConfigEditCommand: ConfigurationCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "edit", abstract: "Change the shared settings in an editor.",
        discussion: "Runs $VISUAL, $EDITOR or the system's editor. Only the keys that you change there are changed.")

    @OptionGroup var change: SettingOptions

    var options: OperationOptions { change.options }

    func execute() throws {
        let client: ClusterClient = try target.client()
        try client.requireOperator()
        let view: GroupSettingsView = try client.groupSettings()
        let draft: Draft = try Draft(view.editableText)
        var isKept: Bool = true
        defer { if isKept { target.note("your text is in \(draft.path)") } else { draft.discard() } }
        do {
            try change.apply(view.changes(in: draft.edit()))
        } catch let error as PlainError {
            throw CommandError.refused(.peerError(.configurationRefused), "\(error)")
        } catch let code as ExitCode where code == .success {
            isKept = false
        }
    }
}
