// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import CommandKit
import FoundationEssentials
import Glibc
import Setup
import Vocabulary

/// The folder `prodha-reinit`, which has the snapshot while a restore is under way. The snapshot stays until it is loaded,
/// so that a repetition continues its copy, or needs none.
struct RestoreFolder {
    /// What the snapshot in the folder is, or is going to be.
    private struct Record: Codable {
        var block: String
        var time: UTCInstant
        var bytes: UInt64
        var format: UInt32
        var sha256: String?
        var isFinal: Bool
        var origin: String
        /// See `stamp(of:)`.
        var source: String?
        var isVerified = false
    }

    private static let name = "prodha-reinit"

    let parent: String
    private let account: Account

    /// The folder of an earlier run, or else a new one on the disk with the most room. The data directory itself is often
    /// on a small system disk.
    init(_ layout: NodeosLayout, account: Account) {
        let candidates =
            [layout.data] + [layout.snapshots, layout.blocks].filter { (path: String) in access(path, F_OK) == 0 }
        var best: (folder: String, disk: DiskRoom)?
        for folder in candidates {
            guard let disk = try? DiskRoom(of: folder), disk.device != best?.disk.device else { continue }
            let limit = layout.limit ?? .full
            if best.map({ disk.usableBytes(below: limit) > $0.disk.usableBytes(below: limit) }) ?? true {
                best = (folder, disk)
            }
        }
        parent = candidates.first { access("\($0)/\(Self.name)", F_OK) == 0 } ?? best?.folder ?? layout.data
        self.account = account
    }

    var path: String { "\(parent)/\(Self.name)" }
    var snapshotFile: String { "\(path)/snapshot.bin" }
    var configFile: String { "\(path)/config.ini" }
    var logFile: String { "\(path)/nodeos.log" }
    var scratchFile: String { "\(path)/state.part" }
    private var recordFile: String { "\(path)/snapshot.json" }

    private var record: Record? {
        (try? OpenFile(reading: recordFile)).flatMap {
            try? JSONDecoder().decode(Record.self, from: Data($0.bytes(at: 0, count: 16 << 10)))
        }
    }

    /// What the present copy takes of the disk.
    var snapshotBytes: UInt64 { (try? OpenFile(reading: snapshotFile))?.size ?? 0 }

    /// Tells a file from a later one of the same name.
    private static func stamp(of path: String) -> String? {
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
        return "\(status.st_ino) \(status.st_size) \(status.st_mtim.tv_sec) \(status.st_mtim.tv_nsec)"
    }

    /// The verified copy of an earlier run.
    /// - Parameter file: it must have been made from this one.
    func offer(from file: String? = nil) -> RestoreFacts.Offer? {
        guard let record, record.isVerified, snapshotBytes == record.bytes, let block = BlockID(hex: record.block),
            file.map({ record.source != nil && Self.stamp(of: $0) == record.source }) ?? true
        else { return nil }
        return .init(
            place: .file(snapshotFile), block: block, time: record.time, bytes: record.bytes, format: record.format,
            sha256: record.sha256, isFinal: record.isFinal, origin: record.origin, copiedBytes: record.bytes)
    }

    /// How much of it is here already. Without a checksum, a part could not be verified.
    func copiedBytes(of offer: RestoreFacts.Offer) -> UInt64 {
        guard offer.place != .file(snapshotFile) else { return offer.bytes }
        return offer.sha256 != nil && offer.sha256 == record?.sha256 ? min(snapshotBytes, offer.bytes) : 0
    }

    /// Returns the file for the snapshot, with what it has of this offer. Without an offer it is empty.
    func open(for offer: RestoreFacts.Offer?) throws(CommandError) -> OpenFile {
        if mkdir(parent, 0o755) == 0 { _ = lchown(parent, account.user, account.group) }
        return try account.perform {
            guard mkdir(path, 0o750) == 0 || errno == EEXIST else {
                throw CommandError.cannotWrite(path, number: errno)
            }
            if let offer, copiedBytes(of: offer) > 0 { return try OpenFile(updating: snapshotFile) }
            for file in [recordFile, snapshotFile] { unlink(file) }
            if let offer { try write(offer, isVerified: false) }
            return try OpenFile(creating: snapshotFile)
        }
    }

    /// - Parameter file: the operator's, from which it was copied or unpacked.
    func noteVerified(_ offer: RestoreFacts.Offer, from file: String?) throws(CommandError) {
        let source = file.flatMap(Self.stamp) ?? record?.source
        try account.perform { try write(offer, source: source, isVerified: true) }
    }

    private func write(_ offer: RestoreFacts.Offer, source: String? = nil, isVerified: Bool) throws(CommandError) {
        let record = Record(
            block: offer.block.hex, time: offer.time, bytes: offer.bytes, format: offer.format, sha256: offer.sha256,
            isFinal: offer.isFinal, origin: offer.originText, source: source, isVerified: isVerified)
        try NewFile.replace(recordFile, recordJSON(record))
    }

    func remove() {
        try? account.perform {
            for file in [recordFile, snapshotFile, configFile, logFile, scratchFile] { unlink(file) }
            rmdir(path)
        }
    }
}
