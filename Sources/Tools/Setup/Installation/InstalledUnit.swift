// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import CommandKit
import Configuration
import Glibc
import Operations
import POSIX
import Vocabulary

// What the units of this machine say. The files are read, because a peer may not be able to ask systemd.

extension SystemdUnit {
    /// In systemd's order of precedence.
    private static let folders = ["/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib"].map { "\($0)/systemd" }

    /// With its drop-ins. Nil if this machine has no such system unit.
    /// - Parameter name: without `.service`.
    static func installed(_ name: String) throws(DeniedRead) -> Self? {
        let template = name.firstIndex(of: "@").map { "\(name[...$0]).service" }
        let names = ["\(name).service"] + [template].compactMap(\.self)
        let text = try text(
            ofFirst: names.map { "system/\($0)" }, dropIns: (names + ["service"]).map { "system/\($0).d" })
        return text.map(SystemdUnit.init)
    }

    /// Those of `system.conf`.
    static func managerSettings() throws(DeniedRead) -> [Setting] {
        settings(in: try text(ofFirst: ["system.conf"], dropIns: ["system.conf.d"]) ?? "")
    }

    private static func text(ofFirst names: [String], dropIns dropInFolders: [String]) throws(DeniedRead) -> String? {
        let files = names.flatMap { name in folders.map { "\($0)/\(name)" } }
        guard let fragment = files.first(where: { access($0, F_OK) == 0 || errno == EACCES }) else { return nil }
        var dropIns: [String: String] = [:]
        for folder in folders.flatMap({ folder in dropInFolders.map { "\(folder)/\($0)" } }).reversed() {
            if let denial = DeniedRead(folder) { throw denial }
            for file in fileNames(in: folder) where file.hasSuffix(".conf") { dropIns[file] = "\(folder)/\(file)" }
        }
        let paths = [fragment] + dropIns.sorted { $0.key < $1.key }.map(\.value)
        if let denial = DeniedRead(firstOf: paths) { throw denial }
        return paths.compactMap { try? InputFile(reading: $0).text }.joined(separator: "\n")
    }

    /// In seconds: the time from a stop to SIGKILL. Nil if there is no limit (systemd.service(5), systemd.kill(5)).
    func stopSeconds(defaults: [Setting]) -> Int64? {
        guard Self.isTrue(self["SendSIGKILL"].last?.value ?? "yes"), self["KillMode"].last?.value != "none" else {
            return nil
        }
        if ["SIGKILL", "KILL", "9"].contains(self["KillSignal"].last?.value) { return 0 }
        let own = (self["TimeoutSec"] + self["TimeoutStopSec"]).max { $0.line < $1.line }
        guard let text = (own ?? defaults.last { $0.name == "DefaultTimeoutStopSec" })?.value else { return 90 }
        // Both `infinity` and 0 lift the limit.
        return (Int64(text) ?? PastTime.duration(text[...])).flatMap { $0 > 0 ? $0 : nil }
    }
}

extension StopLimit {
    /// Nil unless a system unit with a limit runs nodeos.
    init?(of service: NodeosService) throws(DeniedRead) {
        guard case .unit(let name?, nil) = service.manager,
            let seconds = try SystemdUnit.installed(name)?.stopSeconds(defaults: SystemdUnit.managerSettings())
        else { return nil }
        self.init(unit: name, timeoutMS: Milliseconds(Double(seconds) * 1000))
    }
}

extension NodeosServiceFacts {
    /// - Parameter file: the peer's, beside which setup has recorded the unit.
    public init(beside file: String) {
        self.init()
        guard let folder = InputFile(name: file, text: "").path?.parentFolder else { return }
        let service = (try? ServiceRecord.read(in: folder))?.nodeos ?? NodeosService()
        dataFolder = service.dataFolder
        do { stopLimit = try StopLimit(of: service) } catch { unreadableFile = error.path }
    }
}

extension NodeosService {
    /// Refuses if systemd may kill the running nodeos while it writes its state, which would leave its database dirty.
    func requireTimeToStop() throws(CommandError) {
        let limit: StopLimit?
        do { limit = try StopLimit(of: self) } catch { throw .refused(.cannotRestartNodeos, "\(error)") }
        guard let limit, let file = configFile,
            let nodeos = (try? NodeosProcess.all(reading: file))?.lazy.compactMap(MachineNodeos.init).first,
            let shortage = limit.shortage(
                forWriting: nodeos.layout.measuredStateFile?.inMemory == true ? 0 : nodeos.stateBytes)
        else { return }
        throw .refused(.cannotRestartNodeos, "\(shortage). Lift that limit first: \(limit.remedy)")
    }
}
