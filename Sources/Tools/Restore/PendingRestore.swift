// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import FoundationEssentials
import Glibc
import Setup

/// `reinit.pending` beside the peer's file: a restore that has begun to change nodeos. A stored one may have only `launch`
/// and `isLoaded`.
struct PendingRestore: Codable {
    /// A nodeos that loads the snapshot, and what it must have afterwards.
    struct Load: Codable {
        /// See `SnapshotLoader.newPlace`.
        var place: String
        var snapshot: String
        var chain: String
        var head: String
        var version: String?
    }

    /// The folders of that name have what one run of this restore has replaced.
    struct Aside: Codable {
        var name: String
        /// See `RestorePlan.retainsLog`.
        var retainsLog: Bool
    }

    /// A snapshot with which nodeos has ended by itself.
    struct Refusal: Codable, Equatable {
        var snapshot: String
        /// A digest of its options then.
        var options: String
    }

    var launch: NodeosLaunch
    /// Only starting nodeos and waiting for it are left, once the nodeos that has loaded the snapshot has ended.
    var isLoaded = false
    var load: Load?
    var aside: [Aside]?
    var refusal: Refusal?
    /// A run has waited in vain for nodeos to catch up, so the operator may want another snapshot.
    var hasStalled: Bool?

    private static func file(in folder: String) -> String { "\(folder)/reinit.pending" }

    static func read(in folder: String) -> Self? {
        contents(ofFile: file(in: folder)).flatMap { try? JSONDecoder().decode(Self.self, from: Data($0)) }
    }

    func write(in folder: String) throws(CommandError) { try NewFile.update(Self.file(in: folder), recordJSON(self)) }

    static func remove(in folder: String) { unlink(file(in: folder)) }
}
