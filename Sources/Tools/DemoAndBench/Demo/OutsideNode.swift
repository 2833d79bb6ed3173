// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Antelope
import NIOCore
import NodeosAPI
import POSIX
import Vocabulary

/// Observes the outside nodeos, which sees only what the gates release. Reports forks, and which peer made each block.
actor OutsideNode {
    enum Report: Sendable {
        case received(MakerSearch.Block)
        /// Heights at which the node received a second block, all so far.
        case forks(Set<UInt32>)
    }

    private static let pause = Duration.milliseconds(20)
    /// The interval at which the node's log file is read.
    private static let logPause = Duration.milliseconds(500)

    private let node: NodeosClient
    private let peers: [Int: PeerAPI]
    private let clock: DemoClock
    private let report: @Sendable (Report) async -> Void
    private var search = MakerSearch()
    private var forks: ForkLog

    init(
        _ node: NodeosClient, logFile: String, peers: [Int: PeerAPI], clock: DemoClock,
        report: @escaping @Sendable (Report) async -> Void
    ) {
        (self.node, self.peers, self.clock, self.report) = (node, peers, clock, report)
        forks = ForkLog(GrowingFile(logFile))
    }

    func learn(leader: Int, of term: UInt64) {
        search.leaders[term] = leader
        if search.leaders.count > 1000, let oldest = search.leaders.keys.min() { search.leaders[oldest] = nil }
    }

    /// Runs until the task is cancelled.
    func run() async {
        var logReadAt = Duration.zero
        while !Task.isCancelled {
            await readHead()
            if search.isWaiting { await readGroup() }
            for block in search.take(at: clock.now()) { await report(.received(block)) }
            if clock.now() - logReadAt >= Self.logPause {
                logReadAt = clock.now()
                await readForks()
            }
            try? await Task.sleep(for: Self.pause)
        }
        await readForks()
    }

    private func readForks() async { if forks.read() { await report(.forks(forks.heights)) } }

    private func readHead() async {
        guard let head = await node.ask(.info)?.head else { return }
        // Blocks from before the demonstration do not count.
        let last = search.last ?? head.blockNumber
        search.last = last
        guard head.blockNumber > last else { return }
        for number in last + 1...head.blockNumber {
            guard let block = await node.ask(.blockInfo(at: number)) else { return }
            let other = MakerSearch.OtherProducer(name: block.producer, slotUnixMS: block.slot.unixMilliseconds)
            search.received(block.id, from: block.producer == DemoTurns.own ? nil : other, at: clock.now())
        }
    }

    /// Reads the group's new log entries, preferably from the leader.
    private func readGroup() async {
        let leader = search.leaders.max { $0.key < $1.key }?.value
        for peer in peers.keys.sorted(by: { ($0 == leader ? 0 : $0) < ($1 == leader ? 0 : $1) }) {
            var entries: [LogEntryDocument] = []
            let isComplete = await peers[peer]?.log(from: search.nextIndex, timeout: .milliseconds(500)) {
                entries += $0
            }
            search.read(entries)
            if isComplete == true { return }
        }
    }
}

/// Finds who made a block: the peer that led the term in which the group's log has it.
struct MakerSearch: Sendable {
    struct Block: Hashable, Sendable {
        var id: BlockID
        var at: Duration
        /// Nil if no log had the block in time.
        var maker: Maker?
        /// Set for a block that is not the group's.
        var other: OtherProducer?
    }

    struct OtherProducer: Hashable, Sendable {
        var name: String
        var slotUnixMS: Int64
    }

    struct Maker: Hashable, Sendable {
        var peer: Int
        var term: UInt64
        /// The block's time slot, in milliseconds since 1970.
        var slotUnixMS: Int64
    }

    /// How long a block waits for its log entry and its term's leader. The gates release only committed blocks.
    private static let timeout = Duration.seconds(3)

    /// The highest block that the outside node has; nil before the first poll.
    var last: UInt32?
    /// By term.
    var leaders: [UInt64: Int] = [:]
    private(set) var nextIndex: UInt64 = 1
    private var waiting: [Block] = []
    private var entries: [BlockID: (term: UInt64, slotUnixMS: Int64)] = [:]

    var isWaiting: Bool { waiting.contains { $0.other == nil } }

    mutating func received(_ id: BlockID, from other: OtherProducer? = nil, at now: Duration) {
        last = id.blockNumber
        waiting.append(Block(id: id, at: now, other: other))
    }

    mutating func read(_ page: [LogEntryDocument]) {
        for entry in page {
            nextIndex = max(nextIndex, entry.index + 1)
            guard let block = entry.block, let id = BlockID(hex: block.id) else { continue }
            entries[id] = (entry.term, block.timestamp.unixMilliseconds)
        }
    }

    /// Removes and returns, in chain order, the blocks whose maker is known or whose wait has timed out.
    mutating func take(at now: Duration) -> [Block] {
        var taken: [Block] = []
        while var next = waiting.first {
            if let entry = entries[next.id], let leader = leaders[entry.term] {
                next.maker = Maker(peer: leader, term: entry.term, slotUnixMS: entry.slotUnixMS)
            } else if next.other == nil, now - next.at < Self.timeout {
                break
            }
            waiting.removeFirst()
            taken.append(next)
        }
        if let done = taken.last?.id.blockNumber { entries = entries.filter { $0.key.blockNumber > done } }
        return taken
    }
}

/// Finds heights at which a nodeos received two blocks, by its log. Forks that do not last are found, too.
struct ForkLog: Sendable {
    /// Ids are kept for this many heights below the newest block.
    private static let depth: UInt32 = 1000

    private(set) var heights: Set<UInt32> = []
    private var file: GrowingFile
    /// The first digits of the ids, by height.
    private var ids: [UInt32: Substring] = [:]

    init(_ file: GrowingFile) { self.file = file }

    /// Reads what is new in the log. Returns whether there are more forks than before.
    mutating func read() -> Bool {
        let before = heights.count
        for line in file.takeLines() {
            guard let (number, id) = Self.block(in: line) else { continue }
            if let known = ids[number], known != id { heights.insert(number) }
            ids[number] = id
            if ids.count > 2 * Int(Self.depth) { ids = ids.filter { $0.key + Self.depth > number } }
        }
        return heights.count > before
    }

    /// The block in `Received block ID... #NUMBER` (producer_plugin.cpp) or
    /// `unlinkable_block_exception connection N: #NUMBER ID...` (net_plugin.cpp).
    static func block(in line: String) -> (number: UInt32, id: Substring)? {
        let words = line.split(separator: " ")
        guard let sharp = words.firstIndex(where: { $0.hasPrefix("#") }), let number = UInt32(words[sharp].dropFirst())
        else { return nil }
        let id: Substring
        if sharp >= 3, words[sharp - 3] == "Received", words[sharp - 2] == "block" {
            id = words[sharp - 1].prefix(16)
        } else if line.contains("unlinkable_block_exception"), sharp + 1 < words.count {
            id = words[sharp + 1].prefix(16)
        } else {
            return nil
        }
        return id.count == 16 && id.allSatisfy(\.isHexDigit) ? (number, id) : nil
    }
}
