// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import FoundationEssentials
import Glibc

/// `nodeos-service.json` in a machine's archive, and then beside its `group.yaml`: how its nodeos runs. The archive has
/// what setup knew, and the machine adds what its nodeos shows.
struct ServiceRecord: Codable {
    static let file = "nodeos-service.json"

    var nodeos: NodeosService
    /// Set on the machine that produced before prodha.
    var turn: InstallationSteps.Turn?

    var entry: Tar.Entry { Tar.Entry(name: Self.file, bytes: recordJSON(self), access: .everybody) }

    /// Nil if the folder has none.
    static func read(in folder: String) throws(CommandError) -> Self? {
        try trustedRecord(at: "\(folder)/\(file)", remedy: "take it from this machine's archive, or remove it")
    }
}

/// Reads a record that names commands. Nil if the file does not exist.
/// - Parameter remedy: for a damaged one.
func trustedRecord<Record: Decodable>(at path: String, remedy: String) throws(CommandError) -> Record? {
    var status = stat()
    guard lstat(path, &status) == 0 else { return nil }
    // Whoever can write it chooses what root runs.
    guard [0, geteuid()].contains(status.st_uid), status.st_mode & 0o022 == 0 else {
        throw .badConfiguration("\(path) names commands, so it must be a file that only root can write")
    }
    guard let bytes = contents(ofFile: path) else {
        throw .cannotWrite("cannot read \(path); run this as root (sudo)")
    }
    guard let record = try? JSONDecoder().decode(Record.self, from: Data(bytes)) else {
        throw .badConfiguration("\(path) is damaged; \(remedy)")
    }
    return record
}
