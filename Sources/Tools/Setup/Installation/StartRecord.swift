// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import CommandKit
import Configuration
import Vocabulary

/// `nodeos-start.json` beside the peer's file: what the running nodeos has shown when root last looked at it.
/// After a crash, no process can tell that any more.
struct StartRecord: Codable {
    /// The options that a process is known to need no restart for.
    struct Reading: Codable, Equatable {
        /// See `NodeosProcess.mark`.
        var process: String
        /// A digest, which comments and the file's owner do not change.
        var options: String

        init(_ process: NodeosProcess, file: String) {
            let entries = NodeosConfigFile.options(in: (try? NodeosConfigFile.text(of: file)) ?? "").entries
            self.process = process.mark
            options =
                Checksum256.sha256(Array(entries.map { "\($0.name)=\($0.verbatim)" }.joinedLines.utf8)).description
        }
    }

    static let file = "nodeos-start.json"

    /// The `config.ini` of the nodeos that this is about. A second peer may have its file in the same folder.
    var configFile: String?
    /// What the operator has given to `setup --start --restart`.
    var restart: String?
    /// Nil if no nodeos has been seen.
    var account: Account?
    var container: NodeosContainer?
    /// Nil in a container. A stored record may lack it.
    var launch: NodeosLaunch?
    var reading: Reading?

    /// The record, with what a nodeos that reads `configFile` shows now.
    static func current(in folder: String, configFile: String) throws(CommandError) -> Self {
        var record = try stored(in: folder).flatMap { $0.isAbout(configFile) ? $0 : nil } ?? Self()
        record.configFile = InputFile(name: configFile, text: "").path
        if let run = (try? NodeosProcess.all(reading: configFile))?.first(where: \.mayUseItsFile)?.run {
            (record.account, record.container) = (run.account, NodeosContainer(run))
            record.launch = run.mounts == nil ? try? NodeosLaunch(run, file: configFile) : nil
        }
        return record
    }

    private static func stored(in folder: String) throws(CommandError) -> Self? {
        try trustedRecord(at: "\(folder)/\(file)", remedy: "remove it")
    }

    private func isAbout(_ file: String) -> Bool {
        configFile.flatMap(NodeosProcess.identity) == NodeosProcess.identity(of: file)
    }

    /// Writes the current record, unless the folder has that of another nodeos which still exists.
    static func update(in folder: String, configFile: String, _ change: (inout Self) -> Void = { _ in })
        throws(CommandError)
    {
        if let other = try stored(in: folder), !other.isAbout(configFile),
            other.configFile.flatMap(NodeosProcess.identity) != nil
        {
            return
        }
        var record = try current(in: folder, configFile: configFile)
        change(&record)
        try NewFile.update("\(folder)/\(file)", recordJSON(record))
    }

    /// Whether a restart would give that process no other options.
    func hasRead(_ process: NodeosProcess, _ file: String) -> Bool {
        process.isNewer(than: file) || reading == Reading(process, file: file)
    }
}

extension NodeosService {
    /// With the user that the process has shown. Only the user that a script or unit names outside a container comes first.
    func informed(by record: StartRecord) -> Self {
        guard let account = record.account, user == nil || record.container != nil else { return self }
        var service = self
        // `su` needs a name.
        if record.container != nil || account.home != nil { service.user = account.name }
        return service
    }
}
