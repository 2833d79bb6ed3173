// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Raft
import Testing

@testable import ReplicatedState
@testable import Storage

@Suite struct StoredWatermarkTests {
    private let place: Place
    private let watermarks: StoredWatermarks

    init() throws {
        place = try Place()
        watermarks = StoredWatermarks(
            group: try #require(GroupID(bytes: Array(1...16))),
            peers: [PeerID(2): Watermark(voterSince: 0, writes: 500), PeerID(3): Watermark(voterSince: 7, writes: 41)])
    }

    @Test func damagedWatermarksAreRefused() throws {
        let store: Store = try place.open()
        #expect(try store.watermarks() == nil)
        try store.write([.watermarks(watermarks)])
        #expect(try store.watermarks() == watermarks)
        try store.database.execute("UPDATE watermarks SET sum = sum + 1")
        #expect(throws: StoreError.self) { try store.watermarks() }
    }

    @Test(arguments: [true, false]) func aPeerStartsWithTheWatermarksOfItsOwnGroupOnly(isOwn: Bool) throws {
        let group: GroupID = isOwn ? watermarks.group : try #require(GroupID(bytes: Array(2...17)))
        let naming: GroupSettings = GroupSettings(groupID: group, producers: .sole, chainID: nil)
        let entry: Entry = Entry(index: 1, term: 1, kind: .settings, payload: naming.encoded())
        try place.open().write([.persist(Persist(state(term: 1, commit: 1), [entry])), .watermarks(watermarks)])
        let shape: GroupShape = .three
        let recovery: Recovery = try Recovery(
            from: try place.open(), settings: Settings(id: shape.id, peers: shape.peers, quorum: shape.quorum),
            options: .init(newGroupID: group, members: .init([], quorum: 0)), randomSeed: 1, at: Instant(nanoseconds: 0)
        )
        #expect(recovery.replica.raft.watermarks == (isOwn ? watermarks.peers : [:]))
    }
}
