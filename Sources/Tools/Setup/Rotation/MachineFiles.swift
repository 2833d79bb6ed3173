// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Glibc
import Keys
import POSIX
import Vocabulary

/// The files on one machine that name its signing keys, as they were when a command began.
struct MachineFiles {
    let peer: PeerFiles
    let signer: NodeosSettings.Signer
    private let generated: GeneratedFile

    var configuration: Configuration { peer.configuration }
    var folder: String { peer.folder }
    var nodeos: InputFile { peer.nodeos }

    init(group path: String, selfID: Int?, nodeos nodeosPath: String?) throws(CommandError) {
        let peer = try PeerFiles(group: path, selfID: selfID, nodeos: nodeosPath)
        guard let signer = peer.configuration.nodeos.signer else {
            throw .usage("\(path) has no nodeos.signer; only a machine with a nodeos has signing keys")
        }
        (self.peer, self.signer, generated) = (peer, signer, try GeneratedFile(beside: path))
    }

    var providers: ProviderLines { ProviderLines(nodeos.text) }

    func keys(after change: KeyChange) throws(CommandError) -> [KeyChange.Key] {
        try change.applied(to: signer.keys, of: configuration.file, in: folder)
    }

    // MARK: - What a change writes. Each list has only the files that differ.

    func generatedFile(after change: KeyChange) throws(CommandError) -> [InputFile] {
        var new: GeneratedFile = generated
        new.changeKeys(from: signer.keys, to: try keys(after: change))
        return new == generated ? [] : [InputFile(name: GeneratedFile.path(beside: configuration.file), text: new.text)]
    }

    func nodeosFile(after change: KeyChange) -> [InputFile] {
        Self.changed(nodeos, to: providers.text(after: change, gate: signer.listen))
    }

    /// The archive's `nodeos.ini`, and the backups that `install` has made of nodeos's file.
    func copies(after change: KeyChange, couldProduce: ([PublicKey]) -> Bool) -> [InputFile] {
        let paths = ["\(folder)/\(MachineArchive.nodeosFile)"] + ConfigBackups.all(of: nodeos.name)
        return paths.compactMap { try? InputFile(reading: $0) }.flatMap { file in
            let lines = ProviderLines(file.text)
            let text =
                lines.isPlain(beside: signer.listen)
                ? change.applied(toPlain: file.text, couldProduce: couldProduce)
                : lines.text(after: change, gate: signer.listen)
            return Self.changed(file, to: text)
        }
    }

    private static func changed(_ file: InputFile, to text: String) -> [InputFile] {
        text == file.text ? [] : [InputFile(name: file.name, text: text)]
    }

    // MARK: - Private keys

    /// Gives the file of a new key the owner and mode of the gate's other secrets.
    func store(_ key: AddedKey) throws(CommandError) {
        let path = "\(folder)/\(key.fileName)"
        guard let content = key.fileContent, try keys(after: .add(key)).contains(where: { $0.file == path }),
            (try? KeyFile.read(path))?.publicKey != key.publicKey
        else { return }
        var model = stat()
        let hasModel = (signer.keys.map(\.file) + [signer.secretFile]).compactMap(\.self).contains {
            stat($0, &model) == 0
        }
        if !hasModel { (model.st_uid, model.st_gid) = ArchiveInstallation.owner(of: .daemon) }
        model.st_mode = model.st_mode & 0o040 | 0o600
        try NewFile.replace(path, content, like: model)
    }

    /// Those that are beside `group.yaml`, and that no other setting uses.
    func keyFiles(of removed: [PublicKey]) -> [String] {
        let used = [configuration.nodeos.finalizer?.keyFile, configuration.nodeos.p2p?.keyFile]
        return signer.keys.filter { removed.contains($0.publicKey) }.compactMap(\.file)
            .filter { $0.isWithin(folder) && !used.contains($0) }
    }
}
