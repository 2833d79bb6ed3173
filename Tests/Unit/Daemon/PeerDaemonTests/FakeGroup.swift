// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Configuration
import Logging
import NIOCore
import NIOEmbedded
import Raft
import ReplicatedState
import Testing
import Transport
import Vocabulary

@testable import PeerDaemon
@testable import Storage

/// A group without store, links or timer: peer 1 of three, which knows no leader.
final class FakeGroup: Group {
    let loop = EmbeddedEventLoop()
    private(set) lazy var workers = Workers(beside: loop) { _ in loop }
    let settings: NodeSettings
    let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    let events: EventStreams
    private(set) lazy var problems = ProblemLog(logger)
    private(set) var replicaBox: ReplicaBox
    let links: PeerLinks? = nil
    private let log: [Entry]
    /// If set, pages come from this store instead of `log`.
    var store: Store?
    /// Called between the reading of a page and its arrival.
    var afterPage: () -> Void = {}

    var id: PeerID { settings.raft.id }
    var eventLoop: any EventLoop { loop }

    /// - Parameter base: the packed block at which the region is active.
    convenience init(activeAt base: [UInt8]) throws {
        var state = GroupState()
        let activation = RegionChange(expects: 0, epoch: 1, activity: .active, isPaused: false, base: base)
        try #require(state.apply(Entry(index: 1, term: 1, kind: .region, payload: activation.encoded())) == .accepted)
        try self.init(state, blocks: BlockIndex(), log: [])
    }

    /// - Parameter log: the stored entries, which are of term 1 and end with the state's.
    init(_ state: GroupState, blocks: BlockIndex, log: [Entry]) throws {
        let text = """
            {"self": 1, "leader_election_quorum_size": 2, "nodeos": {"http": "http://127.0.0.1:8888"},
             "peers": [{"id": 1, "address": "a:1"}, {"id": 2, "address": "b:1"}, {"id": 3, "address": "c:1"}]}
            """
        let loaded = ConfigurationLoader.load(bytes: Array(text.utf8), file: "x.json", environment: [:], purpose: .tool)
        settings = NodeSettings(try #require(loaded.configuration, "\(loaded.diagnostics)"), versions: .current)
        events = EventStreams(eventLoop: loop, region: settings.region, peer: settings.raft.id, session: 1, hook: nil)
        self.log = log
        var hardState = HardState()
        (hardState.term, hardState.commit) = (1, state.index)
        let base = state.index - LogIndex(log.count)
        let recovered = RecoveredLog(
            hardState: hardState, baseIndex: base, baseTerm: min(base, 1),
            terms: log.isEmpty ? [] : [TermRun(first: base + 1, term: 1)], lastIndex: state.index,
            applied: state.index, tail: [], members: nil)
        let raft = RaftCore(settings: settings.raft, recovered: recovered, randomSeed: 1, at: Clock.now())
        replicaBox = ReplicaBox(
            Replica(raft: raft, state: state, blocks: blocks, lastSnapshot: state.index, options: settings.replica))
    }

    func perform(_ work: @escaping (inout Replica, Instant) -> [Action]) {
        var replica = replicaBox.replica
        _ = work(&replica, Clock.now())
        replicaBox = ReplicaBox(replica)
    }

    func commit(_ block: BlockRef, bytes: [UInt8]) -> EventLoopFuture<CommitAnswer> {
        loop.makeSucceededFuture(.refused(CommitBlockReason(.notLeader)))
    }

    func flushStore() -> EventLoopFuture<Void> { loop.makeSucceededVoidFuture() }

    /// A page of `log` has only one entry, as with the largest blocks.
    func page(
        of range: ClosedRange<LogIndex>, _ detail: EntryDetail, isNewestFirst: Bool
    ) -> EventLoopFuture<[EntryOutline]> {
        defer { afterPage() }
        if let store {
            return loop.makeCompletedFuture { try store.page(of: range, detail, isNewestFirst: isNewestFirst) }
        }
        let found = log.filter { $0.index == (isNewestFirst ? range.upperBound : range.lowerBound) }
        return loop.makeSucceededFuture(found.map { EntryOutline(entry: $0, size: $0.payload.count, height: nil) })
    }
}
