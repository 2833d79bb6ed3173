// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Gate
import Guard
import Logging
import NIOCore
import Raft
import ReplicatedState
import Storage
import Transport

/// The group, as the parts of a peer see it: they read the replica, submit work to it, and reach the other peers. `Node`
/// is the real one. It knows none of the parts, so a test can build a part on a fake. Used on the event loop only.
protocol Group: AnyObject {
    var id: PeerID { get }
    var eventLoop: any EventLoop { get }
    var workers: Workers { get }
    var settings: NodeSettings { get }
    var logger: Logger { get }
    var events: EventStreams { get }
    var problems: ProblemLog { get }
    /// Read it through `replica`.
    var replicaBox: ReplicaBox { get }
    /// nil until the peer starts.
    var links: PeerLinks? { get }

    /// Runs `work` on the replica and carries out the resulting actions. If an action calls this function again, the
    /// new work is queued until the current actions are done.
    func perform(_ work: @escaping (inout Replica, Instant) -> [Action])
    /// Proposes a packed block.
    func commit(_ block: BlockRef, bytes: [UInt8]) -> EventLoopFuture<CommitAnswer>
    /// One page of the stored log, which may be any part of the range: see `Store.page`. Read a range with `readLog`.
    func page(
        of range: ClosedRange<LogIndex>, _ detail: EntryDetail, isNewestFirst: Bool
    ) -> EventLoopFuture<[EntryOutline]>
    /// Succeeds when the writes of all finished steps are durable. Fails while the disk is full.
    func flushStore() -> EventLoopFuture<Void>
}

extension Group {
    var replica: Replica { _read { yield replicaBox.replica } }
    var isLeader: Bool { replica.raft.role == .leader }
    var others: [PeerID] { replica.raft.members.others(than: id) }
    var quorum: Int { replica.raft.members.quorum }

    func handle(_ event: Event) { perform { $0.step(event, at: $1) } }

    /// Proposes a change. After `longest`, the answer is `leadershipLost`, which means that the outcome is unknown.
    @discardableResult
    func change(_ change: Change, within longest: TimeAmount = .seconds(5)) -> EventLoopFuture<ChangeAnswer> {
        let promise = eventLoop.makePromise(of: ChangeAnswer.self)
        perform { $0.change(change, at: $1) { promise.succeed($0) } }
        let timer = eventLoop.scheduleTask(in: longest) { promise.succeed(.leadershipLost) }
        promise.futureResult.whenComplete { _ in timer.cancel() }
        return promise.futureResult
    }

    // MARK: - Links

    func isLinked(to peer: PeerID) -> Bool { links?.isLinked(to: peer) ?? false }

    var linkedPeers: Int { links?.timings.count ?? 0 }

    var otherClocks: [ClockLead.Link] {
        (links?.timings ?? []).compactMap { link in link.clockOffset.map { ($0, link.roundTrip ?? .zero) } }
    }

    // MARK: - The log

    /// The committed block at this height. Nil if the log does not have it, or if another region may have gone on
    /// without it.
    func committedBlock(_ number: UInt32) -> EventLoopFuture<(block: BlockRef, bytes: [UInt8])?> {
        replica.hasCommitted(height: number) ? committedOrOrphanedBlock(number) : eventLoop.makeSucceededFuture(nil)
    }

    func committedOrOrphanedBlock(_ number: UInt32) -> EventLoopFuture<(block: BlockRef, bytes: [UInt8])?> {
        guard let head = replica.state.head, number <= head.block.number else {
            return eventLoop.makeSucceededFuture(nil)
        }
        if head.block.number == number { return eventLoop.makeSucceededFuture((head.block, head.bytes)) }
        guard let index = replica.blocks.index(ofHeight: number) else { return eventLoop.makeSucceededFuture(nil) }
        return readEntry(index).map { entry in
            guard let block = entry?.block, let header = try? BlockHeader(parsingPrefixOf: block) else { return nil }
            return (BlockRef(header), block)
        }
    }

    func readEntry(_ index: LogIndex) -> EventLoopFuture<Entry?> {
        if let entry = replica.raft.entriesInMemory(from: index, through: index).first {
            return eventLoop.makeSucceededFuture(entry)
        }
        return page(of: index...index, .whole, isNewestFirst: false).map(\.first?.entry)
    }

    // MARK: - Announcements

    /// Writes a line to the log and emits an event with the same text and details.
    func announce(
        _ type: EventType, _ text: String, _ details: [String: JSONValue] = [:], level: Logger.Level = .notice
    ) {
        logger.log(level: level, "\(text)", metadata: details.mapValues { "\($0.plainText)" })
        events.emit(type, text, details)
    }

    func announce(_ announcement: Announcement) {
        announce(announcement.type, announcement.text, announcement.details, level: announcement.level)
    }
}
