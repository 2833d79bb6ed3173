// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import ChainFiles
import Glibc
import HTTP
import NIOCore
import NodeosAPI

/// Has the local nodeos make a snapshot for another machine, and keeps it. One is made at a time, and callers poll for the
/// result, because it takes longer than a call may. Runs on the node's loop.
final class SnapshotMaker {
    /// How many of these the peer keeps: the new one, and one that another machine may still be fetching.
    private static let kept = 2

    private(set) var creation: SnapshotsDocument.Creation?
    private let group: any Group
    private let store: SnapshotStore

    init(_ group: any Group, store: SnapshotStore) { (self.group, self.store) = (group, store) }

    /// Does nothing while one is being made.
    /// - Parameter threshold: see `DiskRoom.usableBytes`.
    func begin(with nodeos: NodeosClient, chain: Checksum256, threshold: Int, _ act: OperatorAct) {
        guard creation?.running != true else { return }
        creation = SnapshotsDocument.Creation()
        group.announce(.nodeos, "nodeos makes a snapshot for \(act.who.isEmpty ? act.from : act.who)")
        let http = HTTPClient(eventLoop: Workers.snapshotCopyLoop, maxIdleConnectionsPerHost: 0)
        nodeos.using(http).send(.createSnapshot).flatMapThrowing { [store] path in
            var result = SnapshotsDocument.Creation()
            // The unit hides /home, and nodeos's folder may be private.
            guard access(path, R_OK) == 0 else {
                throw ChainFileError(
                    "the peer cannot read \(path), which nodeos has written; on its machine, delete that file, and run as "
                        + "root: prodha snapshot")
            }
            let file = try OpenFile(reading: path)
            result.blockID = try store.add(file, chain: chain, isRequested: true, threshold: threshold).blockID
            if unlink(path) != 0 { result.leftOver = path }
            try store.keepNewest(Self.kept, where: \.requested)
            return result
        }.hop(to: group.eventLoop).assumeIsolated().whenComplete { [self] outcome in
            switch outcome {
            case .success(let result): creation = result
            case .failure(let error):
                creation?.problem = printable("\(error)", limit: 1000)
                group.logger.warning("no snapshot was kept: \(printable("\(error)", limit: 1000))")
            }
            creation?.running = false
        }
    }
}
