// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ArgumentParser
import Checks
import CommandKit
import Configuration
import Console
import FoundationEssentials
import Glibc
import Operations
import PeerDaemon
import Setup
import Vocabulary

struct ValidateCommand: Command, SessionCommand {
    static let configuration = CommandConfiguration(
        commandName: "validate",
        abstract: "Check configuration files.",
        discussion: """
            Prints every finding at once, as file:line:column, with a suggestion. Several files are compared, too: \
            those of one region must agree on its peers and quorum, those of several on each other. With --live the \
            peers that run are compared with the files and with each other, and every setting that differs is named, \
            apart from those that each machine has for itself, such as addresses and paths. If the members of a group have changed \
            since a file was written, the lines for it are printed. On a peer's machine, it also names a config.ini that \
            nodeos has not read yet.

            With --nodeos-config the configuration of nodeos is checked for what does not work behind prodha's gates. \
            It is compared with the only configuration file, or, if there are several, with the one at the same \
            position on the command line.

            Examples:
              prodha validate --self 1 group.yaml
              prodha validate bp1.json --nodeos-config /etc/nodeos/config.ini


            """
                + OutcomeKind.help(
                    [.usage],
                    own: [
                        .done: "no errors, there may be warnings", .degraded: "with --live, a running peer differs",
                        .unreachable: "with --live, no peer of a region gave a status",
                        .denied: "with --live, the peers refuse the token",
                        .badConfiguration: "an error in at least one file",
                    ]))

    @Argument(
        help: ArgumentHelp(
            "Configuration files, JSON or YAML. Default: /etc/prodha/group.yaml or group.json.", valueName: "file"),
        completion: .configurationFile)
    var files: [String] = []

    @Option(
        name: .customLong("nodeos-config"),
        help: ArgumentHelp("The config.ini of a nodeos, to be checked too; once for each machine.", valueName: "file"),
        completion: .file(extensions: ["ini"]))
    var nodeosFiles: [String] = []

    @Option(
        name: .customLong("self"),
        help: ArgumentHelp("Check for this peer's id; needed for a file without `self`.", valueName: "id"),
        completion: .peers)
    var selfID: Int?

    @Option(
        help: ArgumentHelp(
            "The user that the peer runs as, who must be able to read its files; needs root. Default: prodha.",
            valueName: "name"))
    var user: String?

    @Flag(help: "Compare the running peers with the files, one for each region, and with each other.")
    var live = false

    @Option(
        help: ArgumentHelp("With --live, the timeout for each peer: 2, 2s or 500ms, up to 300s.", valueName: "time"))
    var timeout = Timeout(Invocation.current.defaultTimeout)

    @OptionGroup var credentials: CredentialOptions

    @Option(name: .shortAndLong, help: ArgumentHelp("How to print the findings.", valueName: "format"))
    var output = ListFormat(rawValue: Invocation.current.defaultFormat.rawValue) ?? .table

    enum ListFormat: String, ExpressibleByArgument, CaseIterable { case table, json }

    mutating func validate() throws {
        // Other tools have a command `validate config FILE`.
        var status = stat()
        if files.first == "config", stat("config", &status) != 0 || status.st_mode & S_IFMT == S_IFDIR {
            files.removeFirst()
        }
        if files.isEmpty, nodeosFiles.isEmpty || live { files = [try usualFile(remedy: "name the file to check")] }
        if files.count > 1, !nodeosFiles.isEmpty, nodeosFiles.count != files.count {
            throw ValidationError(
                "\(counted(files.count, "file")) and \(nodeosFiles.count) --nodeos-config: give one for each file, in the "
                    + "same order, or a single file")
        }
    }

    func execute() throws {
        let environment = Invocation.current.environment
        let results = files.map(load)
        let found = try zip(files, results).map(allFindings)
        let across = CrossCheck.findings(results, areForTheirPeers: selfID == nil)
        let nodeos = nodeosFindings(environment)
        let all = (found + [across] + nodeos).flatMap { $0 }
        let checks = live ? try liveChecks(results, environment) : []
        switch output {
        case .table:
            for (file, findings) in zip(files, found) { try show(file, findings) }
            if files.count > 1 { try show(across, loaded: results.count { $0.configuration != nil }) }
            for (file, findings) in zip(nodeosFiles, nodeos) { try show(file, findings) }
            for check in checks { try show(check) }
        case .json: try show(all, checks)
        }
        if all.contains(where: { $0.severity == .error }) { throw ExitCode.badConfiguration }
        if checks.contains(where: \.isDenied) { throw ExitCode.denied }
        if checks.contains(where: { !$0.isReachable }) { throw ExitCode.unreachable }
        if checks.contains(where: { $0.exitCode != 0 }) { throw ExitCode.degraded }
    }

    /// What the command finds in the files of one machine.
    static func findings(in file: String, peer: Int, nodeosFile: String?) throws -> [Diagnostic] {
        let command = try parse(
            ["--self=\(peer)"] + (nodeosFile.map { ["--nodeos-config=\($0)"] } ?? []) + ["--", file])
        return try command.allFindings(in: file, command.load(file))
            + command.nodeosFindings(Invocation.current.environment).joined()
    }

    private func allFindings(in file: String, _ result: LoadResult) throws -> [Diagnostic] {
        if result.hasErrors, let denial = denial(ofServiceFilesIn: file) {
            return [Diagnostic(file: file, error: "it cannot be checked, because \(denial)")]
        }
        let own = findings(in: file, result) + findingsOfTheUnit(in: file, result)
        return own.contains { $0.severity == .error } ? own : own + (try findingsOfTheServiceUser(in: file))
    }

    /// The service's secrets are closed to other users, which is no mistake of the file.
    private func denial(ofServiceFilesIn file: String) -> DeniedRead? {
        guard UsualFile.isUsual(file), ServiceUser(named: user ?? ServiceUser.usualName)?.isThisProcess != true else {
            return nil
        }
        let loaded = ConfigurationLoader.load(
            file: file, overrides: .init(selfID: selfID), environment: Invocation.current.environment, purpose: .tool)
        return DeniedRead(firstOf: loaded.configuration?.readPaths.map(\.path) ?? [])
    }

    private func load(_ file: String) -> LoadResult {
        ConfigurationLoader.load(
            file: file, overrides: .init(selfID: selfID), environment: Invocation.current.environment,
            tlsCheck: TLSFilesCheck.check)
    }

    private func findings(in file: String, _ result: LoadResult) -> [Diagnostic] {
        let refusals = result.configuration.map(Daemon.refusals) ?? []
        return result.diagnostics + refusals.map { Diagnostic(file: file, error: $0) }
    }

    private func findingsOfTheUnit(in file: String, _ result: LoadResult) -> [Diagnostic] {
        let path = URL(filePath: file).standardizedFileURL.path
        guard user.map({ $0 == ServiceUser.usualName }) ?? path.hasPrefix(UsualFile.folder + "/"),
            let id = result.configuration?.selfID
        else { return [] }
        let sandbox = ServiceSandbox.installed(as: UsualFile.service(of: path, peer: id))
        return [sandbox?.finding(in: file, overrides: .init(selfID: selfID))].compactMap(\.self)
    }

    private func findingsOfTheServiceUser(in file: String) throws -> [Diagnostic] {
        let service = ServiceUser(named: user ?? ServiceUser.usualName)
        if service?.isThisProcess == true { return [] }
        let isCertain = user != nil || UsualFile.isUsual(URL(filePath: file).standardizedFileURL.path)
        if let found = service?.findings(in: file, isCertain: isCertain, check: { findings(in: file, load(file)) }) {
            return found
        }
        guard let user else { return [] }
        throw ValidationError(
            "--user \(user): \(service == nil ? "there is no such user" : "only root can act as another user")")
    }

    private func nodeosFindings(_ environment: [String: String]) -> [[Diagnostic]] {
        var check = NodeosConfigCheck()
        return nodeosFiles.enumerated().map { index, nodeosFile in
            let file = files.count > 1 ? files[index] : files.first
            // Load it as a tool does, since keys and certificates may be on another machine.
            let peer = file.flatMap { file in
                ConfigurationLoader.load(
                    file: file, overrides: .init(selfID: selfID), environment: environment, purpose: .tool
                ).configuration
            }
            return check.findings(file: nodeosFile, beside: peer)
        }
    }

    /// Runs one check per region, using the first of its files that lists the peers.
    private func liveChecks(_ results: [LoadResult], _ environment: [String: String]) throws -> [LiveCheck] {
        var checks: [LiveCheck] = []
        let whole = results.compactMap(\.configuration)
        for (file, result) in zip(files, results) {
            let forTools = ConfigurationLoader.load(file: file, environment: environment, purpose: .tool)
            guard let directory = result.directory ?? forTools.directory else { continue }
            guard !checks.contains(where: { $0.region == directory.regionName }) else { continue }
            let client = try Invocation.current.client(
                .directory(directory, result.configuration, environment: environment), timeout: timeout.duration,
                credentials.choice)
            let (region, inspection) = (directory.regionName, client.inspectAndWait())
            let hasShared: Bool = inspection.reports.latestShared != nil
            let group: GroupSettingsView? = hasShared ? try? client.groupSettings() : nil
            func asItRuns(_ file: Configuration) -> Configuration { group?.applied(to: file) ?? file }
            checks.append(
                LiveCheck(
                    directory, result.configuration.map(asItRuns), inspection,
                    settings: client.settings(of: region, in: inspection),
                    otherFiles: whole.filter { $0.regionName == region && $0.file != file }.map(asItRuns)))
        }
        for file in files {
            guard let (own, unread) = PeerFiles.unreadConfigFile(beside: file, selfID: selfID),
                let index = checks.firstIndex(where: { $0.region == own.regionName })
            else { continue }
            let symptom = Symptom(
                .its, "nodeos has not read the change of \(unread)",
                remedy: "on this machine: " + shell("prodha restart nodeos --config \(file)"))
            checks[index].findings.append(Finding(.fileNodeos, symptom.about(own.selfID)))
        }
        return checks
    }

    // MARK: - Output

    private func print(_ line: String) throws {
        try Invocation.current.print([line].printedLines, isJSON: output == .json)
    }

    private func show(_ file: String, _ findings: [Diagnostic]) throws {
        for finding in findings { try print("\(finding)") }
        let errors = findings.count { $0.severity == .error }
        let warnings = findings.count - errors
        if errors > 0 {
            return try print(
                "\(Scrubber.withoutKeys(file)): \(counted(errors, "error")), \(counted(warnings, "warning"))")
        }
        try print("\(file): valid" + (warnings > 0 ? ", \(counted(warnings, "warning"))" : ""))
    }

    private func show(_ across: [Diagnostic], loaded: Int) throws {
        for finding in across { try print("\(finding)") }
        let errors = across.count { $0.severity == .error }
        let numbers = "\(counted(errors, "error")), \(counted(across.count - errors, "warning"))"
        if loaded < files.count { return try print("\(loaded) of \(files.count) files could be compared: \(numbers)") }
        try print(across.isEmpty ? "the \(files.count) files agree" : "the \(files.count) files compared: \(numbers)")
    }

    private func show(_ check: LiveCheck) throws {
        for line in check.lines { try print(line) }
        if !check.isReachable { return try print("\(check.region): no peer gave a status") }
        if !check.uncompared.isEmpty {
            try print(
                "\(check.region): the settings of \(peerNames(check.uncompared)) were not compared; "
                    + "run this as root (sudo), or give an operator's token")
        } else if check.findings.isEmpty {
            try print("\(check.region): what runs is what the file says")
        }
        if let timings = check.timings, !timings.isUrgent { try print("\(check.region): \(timings.text)") }
    }

    private func show(_ findings: [Diagnostic], _ checks: [LiveCheck]) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let list = String(decoding: printableJSON(Array(try encoder.encode(findings))), as: UTF8.self)
        guard live else { return try print(list) }
        let regions = checks.map { $0.document.json(.oneLine) }.joined(separator: ", ")
        try print("{\"schema_version\": 1, \"files\": \(list), \"live\": [\(regions)]}")
    }
}
