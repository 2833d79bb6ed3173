// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NIOCore
import Raft
import Testing
import Transport
import Vocabulary

@testable import PeerDaemon
@testable import ReplicaFixtures
@testable import ReplicatedState

@Test(arguments: [(3, 4), (5, 4), (6, 6), (7, 6), (8, 8)] as [(UInt16, UInt8)])
func aPeerGetsASnapshotThatItCanRead(wireVersion: UInt16, snapshotVersion: UInt8) throws {
    var state = GroupState()
    func apply(_ kind: EntryKind, _ payload: [UInt8]) throws {
        try #require(state.apply(Entry(index: state.index + 1, term: 1, kind: kind, payload: payload)) == .accepted)
    }
    var refusals = RefusedMessages(capacity: 1)
    refusals.add(.zero, errorCode: 1)
    try apply(.noop, refusals.encoded())
    let files = OperatorAct(operation: "files-1", who: "configuration files", from: "", reason: "", at: 1)
    try apply(.region, RegionChange(expects: 0, epoch: 1, activity: .active, isPaused: false, act: files).encoded())
    for _ in 0..<History.kept {
        let act = OperatorAct(operation: "c", who: "somebody", from: "", reason: "", at: 1)
        try apply(.operation, Record.confirm(expects: 1, act).encoded())
    }
    let round = Round(sentAt: Instant(nanoseconds: 1), grant: .seconds(1))
    let wire = WireFormat.current.convertingSnapshots
    var body = ByteBuffer()
    wire.write(.installSnapshot(InstallSnapshot(term: 1, round: round, snapshot: state.snapshot())), wireVersion, &body)
    guard case .installSnapshot(let received) = try wire.read(.installSnapshot, body, wireVersion) else {
        throw PlainError("it is another message")
    }
    #expect(received.snapshot.state.first == snapshotVersion)
    #expect(GroupState(received.snapshot)?.history == state.history)
}

@Test(arguments: [(5, 4), (6, 4), (7, 7)] as [(UInt16, UInt8)])
func anOlderPeerGetsAProvisionalBlockAsItsHead(wireVersion: UInt16, snapshotVersion: UInt8) throws {
    var state = GroupState()
    try #require(state.apply(Entry(index: 1, term: 1, kind: .block, payload: try .other(100))) == .accepted)
    state.unsettle(to: nil, as: .lateCommit(from: 1))
    let round = Round(sentAt: Instant(nanoseconds: 1), grant: .seconds(1))
    let wire = WireFormat.current.convertingSnapshots
    var body = ByteBuffer()
    wire.write(.installSnapshot(InstallSnapshot(term: 1, round: round, snapshot: state.snapshot())), wireVersion, &body)
    guard case .installSnapshot(let received) = try wire.read(.installSnapshot, body, wireVersion) else {
        throw PlainError("it is another message")
    }
    let restored = try #require(GroupState(received.snapshot))
    #expect(received.snapshot.state.first == snapshotVersion)
    #expect(restored.lastBlock == state.provisional && (restored.head == nil) == (wireVersion == 7))
}
