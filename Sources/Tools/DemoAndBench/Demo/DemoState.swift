// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Glibc
import Vocabulary

/// The observed state of the demonstration. Events update it; the script, the screen and the summary read it. All times
/// are relative to the start.
struct DemoState: Sendable {
    enum Process: Hashable, Sendable {
        case absent
        case runs(pid: Int32, since: Duration)
        /// The text says how the process ended.
        case down(String, since: Duration)

        static let killed = "killed"

        var isRunning: Bool { if case .runs = self { true } else { false } }
        var downSince: Duration? { if case .down(_, let since) = self { since } else { nil } }
    }

    struct Peer: Sendable {
        var process = Process.absent
        /// Nil in a demonstration without nodeos.
        var nodeos: Process?
        var status: StatusDocument?
        /// The time of the last answer since the process was started.
        var answeredAt: Duration?
        /// The region's head when the peer went down.
        var headWhenLost: UInt32?
        /// The peer was down and has not caught up yet.
        var isCatchingUp = false

        private var processes: [Process] { [process] + (nodeos.map { [$0] } ?? []) }
        var isRunning: Bool { processes.allSatisfy(\.isRunning) }
        var downSince: Duration? { processes.compactMap(\.downSince).min() }
    }

    /// The phase of the current region switch.
    enum RegionStep: Hashable, Sendable {
        case none
        /// The active region was killed.
        case lost(DemoRegion, since: Duration)
        /// `prodha failover` runs.
        case switching(SwitchKind, from: DemoRegion, to: DemoRegion)
        /// The killed region must restart, become standby, and report the blocks that only it has.
        case returning(DemoRegion, since: Duration)
    }

    struct Switch: Hashable, Sendable {
        var kind: SwitchKind
        var from: String
        var to: String
        /// From the last block of the old region to the first of the new one.
        var gap: Duration
        var slotsMissed: Int
        /// Blocks that only the old region has: those that it acknowledged or, once it has reported, all.
        var orphaned: Int

        var text: String { "\(from) to \(to): gap \(gap.tenths), slots missed \(slotsMissed), lost \(orphaned)" }
    }

    struct Entry: Hashable, Sendable {
        var at: Duration
        var text: String
        var style = TextStyle.plain
    }

    enum Slot: Hashable, Sendable {
        case before
        case committed(by: Int)
        /// Another producer made the block.
        case other(String)
        case missed
        /// The slot is not over yet.
        case due
    }

    /// More slots and events than the screen shows.
    static let keptSlots = 120
    static let keptEntries = 50

    let grid: SlotGrid
    let regions: [DemoRegion]
    let hasNodeos: Bool
    private(set) var peers: [Int: Peer]
    private(set) var outside = Process.absent
    private(set) var leader: Int?
    private(set) var head: UInt32?
    /// Nil unless the chain has other producers.
    private(set) var turns: DemoTurns?
    private(set) var blocksOfOthers = 0
    private(set) var blocks = 0
    /// Numbers of blocks, by the peer that made them.
    private(set) var made: [Int: Int] = [:]
    /// Transactions that a peer reported as committed.
    var transactions = 0
    /// Heights at which the outside node received two blocks.
    private(set) var forks: Set<UInt32> = []
    private(set) var firstBlock: (number: UInt32, slot: Int, at: Duration)?
    private(set) var lastSlot: Int?
    private(set) var lastCommitAt: Duration?
    /// The leader that died; cleared when its successor commits a block.
    private(set) var deadLeader: Int?
    private(set) var step = RegionStep.none
    /// The switch whose first block has not come yet; `prodha failover` may end before it.
    private var awaitedSwitch = RegionStep.none
    private(set) var switches: [Switch] = []
    /// The number of consecutive failures.
    private(set) var failedSwitches = 0
    /// Acts of the script that are over: deaths of leaders, and switches.
    private(set) var acts = 0
    /// The end of the last act or attempt.
    private(set) var lastActAt: Duration?
    private(set) var leadersKilled = 0
    /// Times without a block around the deaths of leaders.
    private(set) var gaps: [Duration] = []
    private(set) var longestGap = Duration.zero
    /// Why the demonstration ends.
    private(set) var ending: String?
    /// The latest entries.
    private(set) var journal: [Entry] = []
    /// The total number of entries, including those dropped from `journal`.
    private(set) var entries = 0
    private var filled: [Int: Slot] = [:]
    private(set) var killSlots: Set<Int> = []
    private(set) var switchSlots: Set<Int> = []
    /// The last block of each region, by its name.
    private var heads: [String: UInt32] = [:]

    init(regions: [DemoRegion], grid: SlotGrid, hasNodeos: Bool = false, hasOtherProducers: Bool = false) {
        turns = hasOtherProducers ? DemoTurns(grid: grid) : nil
        (self.grid, self.regions, self.hasNodeos) = (grid, regions, hasNodeos)
        let peer = Peer(nodeos: hasNodeos ? .absent : nil)
        peers = Dictionary(uniqueKeysWithValues: regions.flatMap(\.peers).map { ($0, peer) })
    }

    // MARK: - Facts

    var ids: [Int] { peers.keys.sorted() }
    /// "2 regions of 3 peers".
    var size: String {
        let peers = counted(regions[0].peers.count, "peer")
        return regions.count > 1 ? "\(regions.count) regions of \(peers)" : peers
    }
    func region(of peer: Int) -> DemoRegion? { regions.first { $0.peers.contains(peer) } }
    /// The region that made the last block, or may make the first one.
    var active: DemoRegion { leader.flatMap(region) ?? regions[0] }
    var other: DemoRegion? { regions.first { $0 != active } }
    /// Peers of the active region that can produce.
    var running: [Int] { active.peers.filter { peers[$0]?.isRunning == true } }
    /// Peers of the active region that count for its quorum, with or without their nodeos.
    var voting: [Int] { active.peers.filter { peers[$0]?.process.isRunning == true } }
    var down: [Int] { ids.filter { peers[$0]?.downSince != nil } }
    var catchingUp: [Int] { ids.filter { peers[$0]?.isCatchingUp == true } }
    /// A peer that was elected while the last leader's lease may still run.
    var waitingForLease: Int? {
        running.first { peers[$0]?.status?.raft.role == .leader && peers[$0]?.status?.production.reason == .leaseWait }
    }
    var allHaveAnswered: Bool { peers.values.allSatisfy { $0.answeredAt != nil } }
    /// All peers have the last block of their region, in their logs and in their nodeos.
    var allHaveHead: Bool {
        peers.allSatisfy { id, peer in
            guard let status = peer.status else { return false }
            guard let head = region(of: id).flatMap({ heads[$0.name] }) else { return true }
            return status.production.head?.blockNum ?? 0 >= head
                && (peer.nodeos == nil || status.nodeos?.head?.blockNum ?? 0 >= head)
        }
    }
    /// The region's state as reported by the peer with the highest epoch.
    func report(of region: DemoRegion) -> StatusDocument.Production? {
        region.peers.compactMap { peers[$0]?.status?.production }.max { $0.epoch < $1.epoch }
    }
    /// Whether all peers of the region run again and know that it was superseded.
    func isSuperseded(_ region: DemoRegion) -> Bool {
        region.peers.allSatisfy { id in
            guard let peer = peers[id], peer.isRunning, !peer.isCatchingUp, let status = peer.status else {
                return false
            }
            return status.production.state == .standby && status.production.superseded != nil && status.hasLeader
        }
    }
    var isAtMostOneActive: Bool { regions.count { report(of: $0)?.state == .active } <= 1 }
    /// All peers run, have caught up and know a leader, and no switch is in progress.
    var isStable: Bool {
        deadLeader == nil && down.isEmpty && catchingUp.isEmpty && step == .none && leader.map(running.contains) == true
            && peers.values.allSatisfy { $0.status?.hasLeader == true }
    }

    /// The number of empty slots since the first block, excluding the current slot.
    func missedSlots(at now: Duration) -> Int {
        guard let firstBlock, let lastSlot else { return 0 }
        let end = ending == nil ? max(lastSlot, grid.slot(at: now) - 1) : lastSlot
        // With blocks faster than the chain's slots, two regions may have a block in one slot.
        return max(0, end - firstBlock.slot + 1 - blocks - blocksOfOthers)
    }

    /// The last `length` slots, including the current one.
    func strip(_ length: Int, at now: Duration) -> [(slot: Int, is: Slot)] {
        let current = ending == nil ? grid.slot(at: now) : lastSlot ?? grid.slot(at: now)
        return (current - length + 1...current).map { slot in
            guard let firstBlock, slot >= firstBlock.slot else { return (slot, .before) }
            if let block = filled[slot] { return (slot, block) }
            return (slot, slot < current || ending != nil ? .missed : .due)
        }
    }

    mutating func log(_ text: String, _ style: TextStyle = .plain, at now: Duration) {
        journal = (journal + [Entry(at: now, text: text, style: style)]).suffix(Self.keptEntries)
        entries += 1
    }

    mutating func end(_ why: String, at now: Duration) {
        ending = why
        log(why, at: now)
    }

    // MARK: - Processes

    mutating func started(_ server: DemoServer, pid: Int32, at now: Duration) {
        let wasDown = server.peer.flatMap { peers[$0]?.downSince } != nil
        set(.runs(pid: pid, since: now), of: server)
        guard let peer = server.peer, wasDown, peers[peer]?.isRunning == true else { return }
        peers[peer]?.isCatchingUp = true
        log("started peer \(peer) again", at: now)
    }

    /// The demonstration killed a peer, with its nodeos.
    mutating func killed(_ peer: Int, at now: Duration) {
        lost(.prodha(peer), DemoState.Process.killed, at: now)
        if hasNodeos { peers[peer]?.nodeos = .down(Process.killed, since: now) }
        acts += 1
        let who = (deadLeader == peer ? ", the leader" : "") + (hasNodeos ? ", with its nodeos" : "")
        log("killed peer \(peer)\(who)", .bad, at: now)
    }

    /// The demonstration killed all peers of the leader's site at once.
    mutating func killed(_ site: String, _ peers: [Int], at now: Duration) {
        for peer in peers { lost(.prodha(peer), Process.killed, at: now) }
        acts += 1
        log("killed the whole site \(site): \(peerNames(peers))", .bad, at: now)
    }

    /// The demonstration killed all peers of a region at once.
    mutating func killed(_ region: DemoRegion, at now: Duration) {
        step = .lost(region, since: now)
        for peer in region.peers { lost(.prodha(peer), Process.killed, at: now) }
        killSlots.insert(grid.slot(at: now))
        log("killed \(region.name), the active region: \(peerNames(region.peers))", .bad, at: now)
    }

    /// Records the exit of a process that the demonstration did not kill.
    mutating func ended(_ server: DemoServer, _ ending: Ending, at now: Duration) {
        lost(server, ending.text + ",", at: now)
        let isLeader = server.peer != nil && deadLeader == server.peer
        log("\(server.name)\(isLeader ? ", the leader" : ""): \(ending.text)", .bad, at: now)
    }

    private mutating func set(_ process: Process, of server: DemoServer) {
        switch server {
        case .outside: outside = process
        case .nodeos(let peer): peers[peer]?.nodeos = process
        case .prodha(let peer):
            peers[peer]?.process = process
            peers[peer]?.status = nil
            peers[peer]?.answeredAt = nil
        }
    }

    private mutating func lost(_ server: DemoServer, _ how: String, at now: Duration) {
        set(.down(how, since: now), of: server)
        guard let peer = server.peer else { return }
        peers[peer]?.isCatchingUp = false
        let head = region(of: peer).flatMap { heads[$0.name] }
        peers[peer]?.headWhenLost = head
        guard peer == leader, step == .none, deadLeader == nil, lastCommitAt != nil, ending == nil else { return }
        deadLeader = peer
        leadersKilled += 1
        lastActAt = now
        killSlots.insert(grid.slot(at: now))
    }

    mutating func answered(_ peer: Int, _ status: StatusDocument, at now: Duration) {
        guard case .runs(_, var since)? = peers[peer]?.process, let region = region(of: peer)?.name else { return }
        peers[peer]?.status = status
        peers[peer]?.answeredAt = now
        let own = status.production.head?.blockNum
        heads[region] = [heads[region], own].compactMap { $0 }.max()
        guard peers[peer]?.isCatchingUp == true, status.hasLeader, isNearHead(own, region) else { return }
        if case .runs(_, let nodeosSince)? = peers[peer]?.nodeos {
            guard let nodeos = status.nodeos, nodeos.condition == .well, isNearHead(nodeos.head?.blockNum, region)
            else { return }
            since = max(since, nodeosSince)
        } else if hasNodeos {
            return
        }
        peers[peer]?.isCatchingUp = false
        let lacked = Int(own ?? 0) - Int(peers[peer]?.headWhenLost ?? own ?? 0)
        let blocks = lacked > 0 ? " on \(counted(lacked, "block"))" : ""
        log("peer \(peer) has caught up\(blocks), \((now - since).hundredths) after its start", .good, at: now)
    }

    /// The last block may be on its way to a peer.
    private func isNearHead(_ number: UInt32?, _ region: String) -> Bool { (number ?? 0) + 1 >= heads[region] ?? 0 }

    // MARK: - Blocks

    /// A block of this slot was acknowledged by the group or, with nodeos, received by the outside node.
    mutating func committed(number: UInt32, slot: Int, by peer: Int, term: UInt64, at now: Duration) {
        let region = region(of: peer)
        let isNewRegion = leader.map { self.region(of: $0) != region } ?? false
        if isNewRegion, let region { switched(to: region, number, slot, at: now) }
        let gap = now - (lastCommitAt ?? now)
        longestGap = max(longestGap, gap)
        if firstBlock == nil {
            firstBlock = (number, slot, now)
            log("peer \(peer) leads term \(term) and holds the lease: block \(number) is committed", .good, at: now)
        } else if isNewRegion {
            deadLeader = nil
        } else if let deadLeader, peer != deadLeader || peers[peer]?.isRunning == true {
            gaps.append(gap)
            log("peer \(peer) leads term \(term) and holds the lease: no block for \(gap.hundredths)", .good, at: now)
            self.deadLeader = nil
        } else if peer != leader, deadLeader == nil {
            log("peer \(peer) leads term \(term) now: no block for \(gap.hundredths)", at: now)
        }
        blocks += 1
        made[peer, default: 0] += 1
        head = number
        if let region { heads[region.name] = max(number, heads[region.name] ?? 0) }
        (lastSlot, lastCommitAt) = (slot, now)
        // A dead leader's last block may be reported after its death.
        if deadLeader == nil { leader = peer }
        fill(slot, with: .committed(by: peer), at: now)
    }

    /// Another producer has made a block.
    mutating func produced(number: UInt32, slot: Int, by producer: String, at now: Duration) {
        if turns?.since == nil {
            log("\(enumeration(DemoTurns.schedule)) now take turns of \(DemoTurns.length) blocks", .good, at: now)
        }
        // Between two turns, the group has no block by which a new leader would show.
        if let peer = running.first(where: { peers[$0]?.status?.production.canProduce == true }),
            peer != leader || deadLeader != nil
        {
            log("peer \(peer) leads now, and waits for the next turn", at: now)
            (leader, deadLeader) = (peer, nil)
        }
        firstBlock = firstBlock ?? (number, slot, now)
        longestGap = max(longestGap, now - (lastCommitAt ?? now))
        blocksOfOthers += 1
        (head, lastSlot, lastCommitAt) = (number, slot, now)
        fill(slot, with: .other(producer), at: now)
    }

    private mutating func fill(_ slot: Int, with block: Slot, at now: Duration) {
        filled[slot] = block
        let peer: Int? = if case .committed(let peer) = block { peer } else { nil }
        if let turn = turns?.record(slot: slot, by: peer) {
            log("\(DemoTurns.own)'s turn: \(turn.text)", turn.blocks == DemoTurns.length ? .good : .bad, at: now)
        }
        let oldest = slot - Self.keptSlots
        filled = filled.filter { $0.key > oldest }
        killSlots = killSlots.filter { $0 > oldest }
        switchSlots = switchSlots.filter { $0 > oldest }
    }

    mutating func received(forks heights: Set<UInt32>, at now: Duration) {
        for height in heights.subtracting(forks).sorted() {
            log("the outside node received a second block at height \(height)", .bad, at: now)
        }
        forks = heights
    }

    // MARK: - Switches

    mutating func beginSwitch(to region: DemoRegion, _ kind: SwitchKind, at now: Duration) {
        step = .switching(kind, from: active, to: region)
        awaitedSwitch = step
        log("prodha failover --region \(region.name)\(kind == .forced ? " --force --accept-loss" : "")", at: now)
    }

    /// Records the first block after a change of the producing region.
    private mutating func switched(to region: DemoRegion, _ number: UInt32, _ slot: Int, at now: Duration) {
        switchSlots.insert(slot)
        guard let lastSlot, let lastCommitAt, let head else { return }
        let gap = now - lastCommitAt
        guard case .switching(let kind, active, region) = awaitedSwitch else {
            return log(
                "\(region.name) makes block \(number) after somebody else's switch: no block for \(gap.hundredths)",
                at: now
            )
        }
        awaitedSwitch = .none
        switches.append(
            Switch(
                kind: kind, from: active.name, to: region.name, gap: gap, slotsMissed: max(0, slot - lastSlot - 1),
                orphaned: Int(head) + 1 - Int(number)))
        log("\(kind.rawValue) switch \(switches[switches.count - 1].text)", .good, at: now)
    }

    /// `prodha failover` has succeeded.
    mutating func switchEnded(at now: Duration) {
        guard case .switching(let kind, let from, _) = step else { return }
        (failedSwitches, lastActAt) = (0, now)
        step = kind == .forced ? .returning(from, since: now) : .none
        if kind == .planned { acts += 1 }
    }

    /// `prodha failover` was refused, or has undone what it did.
    mutating func switchFailed(at now: Duration) {
        if case .switching(.forced, let from, _) = step { step = .lost(from, since: now) } else { step = .none }
        (awaitedSwitch, lastActAt) = (.none, now)
        failedSwitches += 1
    }

    /// The killed region has become standby and reported the blocks that only it has.
    mutating func reportedLoss(_ region: DemoRegion, blocks: Int, at now: Duration) {
        if let last = switches.indices.last, switches[last].kind == .forced, switches[last].from == region.name {
            switches[last].orphaned = blocks
        }
        (step, lastActAt) = (.none, now)
        acts += 1
        log(
            "\(region.name) is standby again, and reported \(counted(blocks, "block")) that only it has", .good, at: now
        )
    }
}

extension StatusDocument {
    var hasLeader: Bool { raft.leaderID >= 0 }
}

extension Ending {
    /// The user may stop a process with `kill` or `kill -9`. Any other exit is a fault.
    var isFault: Bool { self != .exit(0) && self != .signal(SIGKILL) }

    var text: String {
        switch self {
        case .exit(0): "ended by somebody else"
        case .signal(SIGKILL): "killed by somebody else"
        case .exit(let code): "failed with exit code \(code)"
        case .signal(let number): "died of signal \(number)"
        }
    }
}
