// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import FoundationEssentials
import Glibc

/// `setup.json` in the setup folder: what the folder was made from, and what its archives do not tell.
struct SetupRecord: Codable {
    private static let file = "setup.json"

    /// `SetupRequest.digests`.
    var request: [String: [String]]
    /// By the name of each machine that has a nodeos.
    var services: [String: NodeosService]
    var steps: [SetupStep]

    /// Nil if the folder has none.
    static func read(in folder: String) throws(CommandError) -> Self? {
        let path = "\(folder)/\(file)"
        if access(path, F_OK) != 0, [ENOENT, ENOTDIR].contains(errno) { return nil }
        do { return try JSONDecoder().decode(Self.self, from: Data(contentsOf: URL(filePath: path))) } catch {
            throw .cannotWrite(
                DeniedRead.text(
                    for: path,
                    otherwise: "cannot read \(path): check its permissions, or restore the setup folder from its backup"
                ))
        }
    }

    func write(in folder: String) throws(CommandError) {
        try NewFile.update("\(folder)/\(Self.file)", recordJSON(self))
    }
}

/// The same record always gives the same bytes.
package func recordJSON(_ record: some Encodable) -> [UInt8] {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
    guard let json = try? encoder.encode(record) else { preconditionFailure("a record has only texts and flags") }
    return Array(json) + "\n".utf8
}
