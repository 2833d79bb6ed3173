// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import Raft
import Testing

@testable import Harness
@testable import PeerDaemon
@testable import ReplicatedState
@testable import Storage

/// What no call of the API shows of a data directory.
@Suite struct DatabaseTests {
    /// A state that is written again to the same bytes has lost nothing.
    @Test(arguments: StoredForm.all(with: "peers"))
    func theBytesHaveTheirVersionsAndTheSnapshotOpensWhole(_ form: StoredForm) async throws {
        try await form.withFiles { folder in
            for id in form.peerIDs {
                let data: URL = folder.appending(path: "d\(id)")
                let stored: JSON = try #require(form.contents(ofPeer: id)["stored"])
                let snapshot: Snapshot? = try Store(reading: data.path).snapshot()
                let version: JSON? = stored["refusals_version"] ?? stored["snapshot_version"]
                #expect(snapshot?.state.first.map(Int.init) == version?.int)
                if let snapshot { #expect(GroupState(snapshot)?.snapshot().state == snapshot.state) }
                let database: Database = try Database(path: data.appending(path: "prodha.db").path)
                let format: Int64? = try database.firstRow("PRAGMA user_version") { $0.signed(0) ?? 0 }
                #expect(format.map(Int.init) == stored["format"]?.int)
                #expect(MarkerFiles(directory: data.path).supersededBy?.description == stored["superseded_by"]?.string)
            }
        }
    }

    @Test func snapshot6SaysThatFilesHaveActivatedTheRegion() async throws {
        try await withState(of: "a1cdbd3/snapshot-6") { state in
            #expect(state.region.authorship.isActiveByFiles && !state.authorshipInHistory.isActiveByFiles)
        }
    }

    @Test func snapshot7HasAProvisionalBlockAboveTheHead() async throws {
        try await withState(of: "81efd15/snapshot-7") { state in
            let provisional: ProvisionalBlock = try #require(state.doubt)
            #expect(provisional.origin == .survival && provisional.block.block.previous == state.head?.block.id)
        }
    }

    /// The second refusal of that group is in the log.
    @Test func snapshot8HasARefusedMessage() async throws {
        try await withState(of: "c4981da4/snapshot-8") { state in #expect(state.refusedMessages.count == 1) }
    }

    @Test(arguments: [("superseded", false), ("rejoin", true), ("joins", true)])
    func aPeerJoinsIfItsMarkerSaysSo(marker: String, mustJoin: Bool) async throws {
        try await StoredForm("a1cdbd3/marker-\(marker)").withFiles { folder in
            let markers: MarkerFiles = MarkerFiles(directory: folder.appending(path: "d2").path)
            try markers.setDataAsideIfMarked()
            #expect(markers.mustJoin == mustJoin && (markers.supersededBy == nil) == mustJoin)
        }
    }

    private func withState(of name: String, _ check: (GroupState) throws -> Void) async throws {
        try await StoredForm(name).withFiles { folder in
            let snapshot: Snapshot = try #require(try Store(reading: folder.appending(path: "d2").path).snapshot())
            try check(try #require(GroupState(snapshot)))
        }
    }
}
