// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
//
// `prodha demo` starts real peers on this machine and shows what happens when leaders and regions die.
//
// DemoState records events, DemoScript decides the next step, DemoScreen and DemoSummary render the state, and
// ChainAudit compares logs and chains at the end. These are values without I/O. The actor in this file connects them to
// the processes, their APIs and the terminal.
//
// Without nodeos, a BlockProducer makes the blocks of each region. With nodeos, OutsideNode watches a node of the chain
// that has links to the peers' gates only, and TransactionFlow sends transactions. Unless the group is the sole
// producer, that node also makes the blocks of two other producers, which ProducerElection puts into the schedule.
import APITypes
import Antelope
import Glibc
import HTTP
import NIOCore
import NIOPosix
import NodeosAPI
import POSIX
import Vocabulary

public actor Demo {
    private static let pollInterval = Duration.milliseconds(20)
    private static let statusPause = Duration.milliseconds(100)
    private static let paintPause = Duration.milliseconds(200)
    private static let logTimeout = TimeAmount.seconds(5)

    private let options: DemoOptions
    private let setup: DemoSetup
    private let clock: DemoClock
    private let peers: [Int: PeerAPI]
    private let nodeos: [DemoServer: NodeosClient]
    /// The time allowed for starting, for the final catch-up, and from SIGTERM to SIGKILL. nodeos needs longer.
    private let timeouts: (start: Duration, catchUp: Duration, stop: Duration)

    private var state: DemoState { didSet { printNewEntries() } }
    private var printedEntries = 0
    private var terminal: DemoTerminal
    private var processes: [DemoServer: ChildProcess] = [:]
    private var acknowledged: [DemoRegion: ChainAudit.Acknowledged] = [:]
    private var lastBlock: BlockID?
    /// Blocks that regions reported as orphaned.
    private var orphaned: Set<BlockID> = []
    /// The epoch in which each region reported them.
    private var lossEpochs: [DemoRegion: Epoch] = [:]
    private var transactions = TransactionTally()
    private var outside: OutsideNode?
    private var next = "the peers are started"
    /// Why the demonstration was asked to stop.
    private var interruption: String?
    /// A second signal has arrived, so the final comparison is skipped.
    private var isAborted = false

    init(_ options: DemoOptions, _ environment: [String: String]) throws {
        self.options = options
        let program = try options.nodeos.map { try Self.findNodeos($0, environment) }
        setup = try DemoSetup(
            directory: options.directory, nodeos: program, hasSites: options.sites,
            hasOtherProducers: program != nil && !options.soleProducer, environment: environment)
        clock = DemoClock(blockIntervalMS: options.blockIntervalMS ?? BlockTimestamp.slotMilliseconds)
        let client = HTTPClient(eventLoop: MultiThreadedEventLoopGroup.singleton.next())
        peers = setup.members.mapValues { PeerAPI(port: $0.apiPort, client: client) }
        nodeos = setup.nodeos.mapValues { NodeosClient(port: $0.http, client: client) }
        timeouts =
            setup.hasNodeos ? (.seconds(45), .seconds(30), .seconds(5)) : (.seconds(15), .seconds(5), .seconds(2))
        state = DemoState(
            regions: setup.regions, grid: clock.grid, hasNodeos: setup.hasNodeos,
            hasOtherProducers: setup.hasOtherProducers)
        terminal = DemoTerminal(environment: environment, noColor: options.noColor)
    }

    static func findNodeos(_ name: String, _ environment: [String: String]) throws(LabError) -> String {
        if let file = programFile(name, environment: environment) { return file }
        throw LabError(
            (name.contains("/") ? "\(name) is not a program" : "there is no \(name) in PATH")
                + "; give its path with --nodeos, or run `make demo-nodeos` in prodha's sources, which fetches one")
    }

    func interrupt(_ signal: Int32) {
        isAborted = interruption != nil
        interruption = signal == SIGINT ? "ended by ^C" : "ended by signal \(signal)"
    }

    // MARK: - Main sequence

    func run() async -> Int32 {
        var failure: LabError?
        var verdict: ChainAudit.Verdict?
        do {
            verdict = try await perform()
        } catch {
            failure = error as? LabError ?? LabError("\(error)")
        }
        next = "the peers are stopped"
        paint()
        await stopAll()
        terminal.endPainting()
        var summary = DemoSummary(state: state, verdict: verdict, took: clock.now())
        let isGood = failure == nil && summary.isGood
        if isGood { setup.removeIfTemporary() }
        if !isGood || !setup.isTemporary { summary.keptIn = setup.directory }
        if state.blocks > 0 { for line in [ScreenLine()] + summary.lines { terminal.print(line) } }
        if let failure {
            for line in [failure.description] + failure.log.map({ "  " + $0 }) { Self.printError(line) }
            Self.printError("configuration, data and logs are in \(setup.directory)")
        }
        return isGood ? 0 : 1
    }

    /// Returns nil if the run was aborted before logs and chains were compared.
    private func perform() async throws -> ChainAudit.Verdict? {
        let nodes = setup.hasNodeos ? " with 4 nodeos" : ""
        state.log("starts \(peerNames(setup.peers))\(nodes) in \(setup.directory)", at: clock.now())
        for peer in setup.peers { try await start(setup.servers(of: peer)) }
        let background =
            setup.peers.map { peer in Task { await repeating(Self.statusPause) { await askForStatus(of: peer) } } }
            + [Task { await repeating(Self.statusPause) { await fetchLosses() } }]
            + [Task { await repeating(Self.paintPause) { paint() } }]
        defer { for task in background { task.cancel() } }
        try await wait(timeouts.start) { state.allHaveAnswered || interruption != nil }
        let silent = state.ids.filter { state.peers[$0]?.answeredAt == nil }
        if let first = silent.first, interruption == nil {
            throw LabError(
                "\(peerNames(silent)) did not answer within \(timeouts.start.tenths)",
                logFile: setup.logFile(of: .prodha(first)))
        }
        // nodeos dials once and then waits for a while, so the gates must be open.
        if setup.hasNodeos { try await start([.outside]) }
        let blocks = startBlocks()
        defer { for task in blocks { task.cancel() } }
        try await followScript()
        for task in blocks {
            task.cancel()
            // The task's last report must arrive before the logs are read.
            _ = await task.result
        }
        next = "the logs of all peers are compared"
        try await settle()
        return isAborted ? nil : await compare()
    }

    private func followScript() async throws {
        let script = DemoScript(
            killEvery: options.noKill ? nil : .seconds(options.killEvery),
            duration: options.duration.map { .seconds($0) }, isOnce: options.once)
        while true {
            try checkProcesses()
            if let interruption { return state.end(interruption, at: clock.now()) }
            switch script.step(state, at: clock.now()) {
            case .wait(let what): next = what
            case .kill(let peer):
                try await kill([peer]) { state.killed(peer, at: clock.now()) }
            case .killSite(let site, let peers):
                try await kill(peers) { state.killed(site, peers, at: clock.now()) }
            case .killRegion(let region):
                try await kill(region.peers) { state.killed(region, at: clock.now()) }
            case .start(let peer): try await start(setup.servers(of: peer))
            case .failover(let region, let kind): try await failover(to: region, kind)
            case .askForLoss(let region):
                // The command runs for its output, which shows what an operator would see.
                try await runCommand(["history", "--loss", "--region", region.name], on: region, accepting: [0])
                try await fetchLoss(of: region)
            case .finish:
                let isTimeOver = script.duration.map { clock.now() >= $0 } ?? false
                return state.end(isTimeOver ? "the time is over" : "all has been shown", at: clock.now())
            case .giveUp(let why): throw LabError(why, logFile: setup.operatorLog)
            }
            try? await Task.sleep(for: Self.pollInterval)
        }
    }

    /// Waits until the condition holds or the time is over.
    private func wait(_ time: Duration, until condition: () async throws -> Bool) async throws {
        let deadline = clock.now() + time
        while clock.now() < deadline, !isAborted {
            try checkProcesses()
            if try await condition() { return }
            try? await Task.sleep(for: Self.pollInterval)
        }
    }

    /// Restarts dead peers and waits until all have the last block, so that their logs can be compared.
    private func settle() async throws {
        for peer in state.down where !isAborted { try await start(setup.servers(of: peer)) }
        try await wait(timeouts.catchUp) {
            guard case .returning(let region, _) = state.step else {
                return state.allHaveHead && state.isAtMostOneActive
            }
            if state.isSuperseded(region) { try await fetchLoss(of: region) }
            return false
        }
        // Other producers go on, and a short fork at the end of a turn needs a few blocks to resolve.
        if setup.hasOtherProducers, let height = lastBlock?.blockNumber {
            try await wait(timeouts.catchUp) {
                var ids: Set<BlockID?> = []
                for node in nodeos.values { ids.insert(await node.ask(.blockInfo(at: height))?.id) }
                return ids.count == 1 && !ids.contains(nil)
            }
        }
        await fetchLosses()
    }

    private func compare() async -> ChainAudit.Verdict? {
        var audit = ChainAudit()
        audit.hasOtherProducers = setup.hasOtherProducers
        for peer in state.ids {
            let isComplete = await peers[peer]?.log(timeout: Self.logTimeout) { audit.add($0, of: peer) } ?? false
            if !isComplete { audit.couldNotRead(.prodha(peer)) }
        }
        if let head = lastBlock?.blockNumber, setup.hasNodeos {
            next = "the chains of all nodeos are compared"
            for (server, node) in nodeos {
                guard await node.ask(.info) != nil else {
                    audit.couldNotRead(server)
                    continue
                }
                var chain: [BlockID?] = []
                for number in 1...head where !isAborted { chain.append(await node.ask(.blockInfo(at: number))?.id) }
                audit.add(chain: chain)
            }
        }
        guard !isAborted else { return nil }
        let all = Dictionary(uniqueKeysWithValues: setup.regions.map { ($0, acknowledged[$0] ?? .init()) })
        var verdict = audit.verdict(all, end: all.count > 1 ? lastBlock : nil, orphaned: orphaned)
        if let outside = nodeos[.outside] {
            next = "the committed transactions are looked for in the chain"
            var found = 0
            for (block, ids) in transactions.byBlock {
                guard !isAborted else { return nil }
                found += ids.intersection(await outside.ask(.transactionIDs(in: block)) ?? []).count
            }
            verdict.transactions = (transactions.count, found)
        }
        return verdict
    }

    // MARK: - Processes

    /// Starts the servers that are not running.
    private func start(_ servers: [DemoServer]) async throws {
        for server in servers where processes[server] == nil {
            let (command, log) = (setup.command(of: server), setup.logFile(of: server))
            let process = try await ChildProcess.start { try ChildProcess(command, output: log) }
            processes[server] = process
            state.started(server, pid: process.pid, at: clock.now())
        }
    }

    /// Kills all processes of these peers at once, as if their machines failed.
    private func kill(_ peers: [Int], _ report: () -> Void) async throws {
        let servers = peers.flatMap(setup.servers)
        for server in servers { processes[server]?.sendToGroup(SIGKILL) }
        report()
        for server in servers {
            while processes[server]?.runs == true { try? await Task.sleep(for: .milliseconds(1)) }
            processes[server] = nil
        }
    }

    /// Records processes that have exited. A crash is an error, but the user is welcome to kill peers.
    private func checkProcesses() throws {
        for (server, process) in processes {
            guard let ending = process.ended else { continue }
            processes[server] = nil
            state.ended(server, ending, at: clock.now())
            if ending.isFault || server == .outside {
                throw LabError("\(server.name): \(ending.text)", logFile: setup.logFile(of: server))
            }
        }
        if terminal.isClosed, interruption == nil { interruption = "ended: nobody reads the output" }
    }

    private func stopAll() async {
        for process in processes.values { process.send(SIGTERM) }
        let deadline = clock.now() + timeouts.stop
        while processes.values.contains(where: \.runs) {
            if isAborted || clock.now() >= deadline { for process in processes.values { process.sendToGroup(SIGKILL) } }
            try? await Task.sleep(for: .milliseconds(10))
        }
    }

    // MARK: - Operator commands

    private func failover(to region: DemoRegion, _ kind: SwitchKind) async throws {
        state.beginSwitch(to: region, kind, at: clock.now())
        let arguments = ["failover", "--region", region.name, "--confirm", region.name, "--reason", "prodha demo"]
        let force = kind == .forced ? ["--force", "--accept-loss"] : []
        // Exit codes 3 and 4 mean that the switch was refused or rolled back.
        let code = try await runCommand(arguments + force, on: region, accepting: [0, 3, 4])
        if code == 0 { state.switchEnded(at: clock.now()) } else if code != nil { state.switchFailed(at: clock.now()) }
    }

    /// Runs a prodha command, shows its output and returns its exit code. Returns nil after forwarding ^C to it.
    @discardableResult
    private func runCommand(_ arguments: [String], on region: DemoRegion, accepting codes: Set<Int32>) async throws
        -> Int32?
    {
        let log = setup.operatorLog
        var (file, output) = (GrowingFile(log), FailoverOutput())
        let command =
            [ownProgram] + arguments + ["--config", setup.configurationFile(of: region.peers[0]), "--no-color"]
        let process = try await ChildProcess.start { try ChildProcess(command, output: log) }
        var isInterrupted = false
        while true {
            let ending = process.ended
            for line in file.takeLines() { if let text = output.take(line) { state.log("  " + text, at: clock.now()) } }
            if let ending {
                for line in output.rest { state.log("  " + line, at: clock.now()) }
                if case .exit(let code) = ending, codes.contains(code) { return code }
                if interruption != nil { return nil }
                throw LabError("prodha \(arguments[0]) \(ending.text)", logFile: log)
            }
            try checkProcesses()
            if isAborted {
                process.sendToGroup(SIGKILL)
            } else if interruption != nil, !isInterrupted {
                isInterrupted = true
                process.send(SIGINT)
            }
            try? await Task.sleep(for: Self.pollInterval)
        }
    }

    private func fetchLoss(of region: DemoRegion) async throws {
        guard let blocks = await loss(of: region) else {
            throw LabError("\(region.name) does not report which blocks only it has")
        }
        orphaned.formUnion(blocks)
        state.reportedLoss(region, blocks: blocks.count, at: clock.now())
    }

    /// Polls for orphaned blocks: the user may force a switch, too.
    private func fetchLosses() async {
        for region in setup.regions where setup.regions.count > 1 {
            guard let report = state.report(of: region), report.superseded != nil, lossEpochs[region] != report.epoch,
                let blocks = await loss(of: region)
            else { continue }
            lossEpochs[region] = report.epoch
            orphaned.formUnion(blocks)
        }
    }

    /// The blocks that a region has orphaned; nil without a complete report.
    private func loss(of region: DemoRegion) async -> [BlockID]? {
        for peer in region.peers {
            guard let loss = await peers[peer]?.get(Endpoints.loss, timeout: Self.logTimeout)
            else { continue }
            return loss.truncated || !loss.forkKnown ? nil : loss.blocks.compactMap { BlockID(hex: $0.blockID) }
        }
        return nil
    }

    // MARK: - Background tasks

    private func askForStatus(of peer: Int) async {
        guard let pid = processes[.prodha(peer)]?.pid,
            let status = await peers[peer]?.get(Endpoints.status, timeout: .milliseconds(300)),
            // An answer from before the peer's death does not count.
            processes[.prodha(peer)]?.pid == pid
        else { return }
        state.answered(peer, status, at: clock.now())
        if status.hasLeader { await outside?.learn(leader: status.raft.leaderID, of: status.raft.term) }
    }

    /// Starts the block producers or, with nodeos, the outside observer and the transactions.
    private func startBlocks() -> [Task<Void, any Error>] {
        guard let node = nodeos[.outside] else {
            return setup.regions.map { region in
                let producer = BlockProducer(peers: peers.filter { region.peers.contains($0.key) }, clock: clock) {
                    await self.handle($0)
                }
                return Task { try await producer.run() }
            }
        }
        let outside = OutsideNode(node, logFile: setup.logFile(of: .outside), peers: peers, clock: clock) {
            [weak self] in await self?.handle($0)
        }
        self.outside = outside
        let flow = TransactionFlow(
            node: node, peers: setup.hasOtherProducers ? [] : setup.peers.compactMap { peers[$0] },
            firstNumber: UInt64(max(0, clock.grid.unixMillisecondsAtStart))
        ) { [weak self] in await self?.committed(transaction: $0, in: $1) }
        let election = setup.hasOtherProducers ? [Task { try await ProducerElection(node: node).run() }] : []
        return [Task { await outside.run() }, Task { try await flow.run() }] + election
    }

    private func committed(transaction: String, in block: BlockID) {
        transactions.append(transaction, in: block)
        state.transactions += 1
    }

    private func handle(_ report: BlockProducer.Report) {
        switch report {
        case .committed(let block, let peer, let term, let time):
            acknowledge(block.id, by: peer)
            state.committed(number: block.number, slot: block.slot, by: peer, term: term, at: time)
        case .orphaned(let block, let time):
            state.log(
                "another block is committed at height \(block.number); the next one is built on it", .bad, at: time)
        }
    }

    private func handle(_ report: OutsideNode.Report) {
        switch report {
        case .forks(let heights): state.received(forks: heights, at: clock.now())
        case .received(let block):
            let number = block.id.blockNumber
            if let other = block.other {
                let slot = clock.grid.slot(atUnixMilliseconds: other.slotUnixMS)
                return state.produced(number: number, slot: slot, by: other.name, at: block.at)
            }
            acknowledge(block.id, by: setup.peers[0])
            guard let maker = block.maker else {
                return state.log(
                    "the outside node has a block at height \(number) that no log has", .bad, at: clock.now())
            }
            let slot = clock.grid.slot(atUnixMilliseconds: maker.slotUnixMS)
            state.committed(number: number, slot: slot, by: maker.peer, term: maker.term, at: block.at)
        }
    }

    private func acknowledge(_ id: BlockID, by peer: Int) {
        lastBlock = id
        if let region = state.region(of: peer) { acknowledged[region, default: .init()].append(id) }
    }

    /// Repeats `body` until the task is cancelled.
    private func repeating(_ pause: Duration, _ body: () async -> Void) async {
        while !Task.isCancelled {
            await body()
            try? await Task.sleep(for: pause)
        }
    }

    private func paint() {
        guard terminal.isLive else { return }
        terminal.paint(DemoScreen(state: state, now: clock.now(), hasUnicode: terminal.hasUnicode).lines(next: next))
    }

    private func printNewEntries() {
        let entries = state.journal.suffix(state.entries - printedEntries)
        printedEntries = state.entries
        if !terminal.isLive { for entry in entries { terminal.print(DemoScreen.line(entry)) } }
    }
}
