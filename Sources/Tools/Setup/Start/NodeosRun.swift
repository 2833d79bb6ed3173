// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import POSIX
import Vocabulary

/// How a nodeos is run. Its process tells best. Of a stopped one, systemd or the operator tells a part.
struct NodeosRun {
    var program: String?
    var line: NodeosCommandLine
    /// These two as nodeos sees them.
    var workingFolder: String?
    var home: String?
    var account: Account?
    /// Set if its paths are those of a container.
    var mounts: ContainerMounts?
    /// The values of `NodeosLaunch.variables`.
    var variables: [String: String]?

    /// These three as nodeos sees them. Nil if they are not known.
    var configFolder: String? { folder("config-dir", usual: "config") }
    var dataFolder: String? { folder("data-dir", usual: "data") }
    var configFile: String? { (line.value(of: "config") ?? "config.ini").resolved(in: configFolder) }

    private func folder(_ option: String, usual: String) -> String? {
        (line.value(of: option) ?? home.map { "\($0)/.local/share/eosio/nodeos/\(usual)" })?.resolved(in: workingFolder)
    }

    /// Starts such a nodeos in the background, without its script. Nil in a container.
    /// - Parameter excluded: options that it must not get again.
    func command(without excluded: [NodeosOption]) -> ShellCommand? {
        guard mounts == nil, let program, let workingFolder, let account else { return nil }
        let words: [String] = (variables ?? [:]).map { "\($0)=\($1)" }.sorted() + [program]
        let start: ShellCommand = words.reduce("cd \(workingFolder) && exec systemd-cat -t nodeos env") {
            "\($0) \($1)"
        }
        return "su - \(account.name) -s /bin/bash -c \(shell("\(start)\(line.words(without: excluded)) &"))"
    }

    /// Nil if no mount of the container has it.
    func onMachine(_ path: String?) -> String? { mounts.map { path.flatMap($0.pathOnMachine) } ?? path }
}

extension NodeosRun {
    private init(words: [String]) {
        let program: String? = words.first.flatMap { $0.hasPrefix("-") ? nil : $0 }
        self.init(program: program, line: NodeosCommandLine(words.dropFirst(program == nil ? 0 : 1)))
    }

    /// - Parameter text: the arguments, with or without the program, as the operator has given them to `option`.
    init(_ text: String, option: String) throws(CommandError) {
        self.init(words: try ShellWords.all(of: text))
        guard let stray = line.strays.first else { return }
        throw .usage(
            "\(option): \(printable(Scrubber.quotable(stray), limit: 60)) stands where an option of nodeos is expected; "
                + "write the arguments as `ps -o args= -C nodeos` shows them")
    }

    /// Nil unless systemd itself starts nodeos. It shows a variable unreplaced, so that is left out.
    init?(_ unit: NodeosUnit) {
        let shown: [String: String] = unit.properties("ExecStart,User,WorkingDirectory")
        guard let command = shown["ExecStart"]?.firstMatch(of: #/path=(\S+) ; argv\[\]=(.*?) ; /#),
            String(command.1).lastPathPart.hasPrefix("nodeos")
        else { return nil }
        let words: [String] = command.2.split(separator: " ").dropFirst().map(String.init)
        // Only a variable that stands for whole options can be left out.
        guard zip([""] + words, words).allSatisfy({ !$1.contains("$") || $1.hasPrefix("$") && !$0.hasPrefix("-") })
        else { return nil }
        self.init(words: [String(command.1)] + words.filter { !$0.hasPrefix("$") })
        // A user can edit their own unit, so its program runs as that user, whatever `User=` says.
        account = Account(named: unit.owner ?? shown["User"] ?? "root")
        workingFolder = shown["WorkingDirectory"]?.resolved(in: nil)
        // A variable may name the folders, so the usual ones are no safe guess.
        if !words.contains(where: { $0.hasPrefix("$") }) { home = account?.home }
    }
}
