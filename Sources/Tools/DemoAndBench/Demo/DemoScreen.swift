// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Vocabulary

/// Renders one frame for a terminal of 80 by 24 characters. The last column and row stay empty.
struct DemoScreen: Sendable {
    private static let width = 79
    private static let slots = 58
    private static let leaseCells = 10
    private static let pidWidth = 9
    /// A peer that has not answered for longer is shown as silent.
    private static let staleAfter = Duration.milliseconds(600)

    let state: DemoState
    let now: Duration
    let hasUnicode: Bool
    private var killMark: String { hasUnicode ? "✗" : "x" }
    private var switchMark: String { hasUnicode ? "»" : ">" }

    func lines(next: String) -> [ScreenLine] {
        let entries = state.journal.suffix(state.hasNodeos ? 5 : 4).map(Self.line)
        let journal = entries + Array(repeating: ScreenLine(), count: (state.hasNodeos ? 5 : 4) - entries.count)
        let next = ScreenLine("next: \(next)", .faint)
        if state.hasNodeos {
            let titles = "peer  prodha   nodeos   role       can produce       nodeos is      head   made"
            return [title(), ScreenLine(), headline(), ScreenLine(), .init(titles, .faint)]
                + state.ids.map { nodeosRow($0) } + [outsideRow(), ScreenLine()]
                + chain() + [turns(), gaps(), ScreenLine()] + journal
                + [ScreenLine(), next]
        }
        return [title(), headline(), ScreenLine()]
            + state.regions.flatMap { [header($0)] + $0.peers.map { row($0) } } + [ScreenLine()]
            + chain() + [gaps(), lastSwitch(), ScreenLine()] + journal + [next]
    }

    /// Renders a journal entry. Without a terminal, these lines are the only live output.
    static func line(_ entry: DemoState.Entry) -> ScreenLine {
        var line = ScreenLine(entry.at.tenths.right(9) + "  ", .faint)
        line.add(entry.text, entry.style)
        return line
    }

    private func title() -> ScreenLine {
        var line = ScreenLine("prodha demo", .strong)
        let text =
            state.hasNodeos
            ? "  \(state.size) with a nodeos each, quorum \(state.active.quorum)"
            : "  \(state.size), a block every \(state.grid.interval.tenths)"
        let right = "\(now.tenths)   ^C ends it"
        line.add(text + right.right(Self.width - "prodha demo".count - text.count), .faint)
        return line
    }

    /// One sentence that says whether blocks are produced, and why not.
    func headline() -> ScreenLine {
        if let ending = state.ending { return ScreenLine(ending.capitalizedFirst + ".", .strong) }
        guard let lastCommitAt = state.lastCommitAt else {
            return ScreenLine("The peers start; \(state.active.quorum) of them must agree on a leader.", .strong)
        }
        let gap = (now - lastCommitAt).tenths
        let ofRegion = state.regions.count > 1 ? " of \(state.active.name)" : ""
        if case .switching(.planned, state.active, let to) = state.step {
            let text = "\(state.active.name.capitalizedFirst) is switched to \(to.name). No block for \(gap)."
            return ScreenLine(text, .strong)
        }
        if state.voting.count < state.active.quorum {
            let who =
                state.voting.isEmpty
                ? "No peer\(ofRegion) runs" : "Only \(peerNames(state.voting)) runs, which is no quorum"
            return ScreenLine("\(who): no block for \(gap).", .bad)
        }
        if let dead = state.deadLeader { return ScreenLine("\(takeover(from: dead)). No block for \(gap).", .bad) }
        if now - lastCommitAt > state.grid.interval * 2 + .milliseconds(250) {
            return ScreenLine("No block is committed for \(gap): no running peer may produce.", .bad)
        }
        guard let leader = state.leader else { return ScreenLine() }
        if let turns = state.turns, let slot = state.lastSlot, turns.producer(of: slot) != DemoTurns.own {
            let wait = max(.zero, state.grid.start(of: turns.nextTurn(after: slot)) - now)
            return ScreenLine(
                "It is \(turns.producer(of: slot))'s turn. Peer \(leader) leads; \(DemoTurns.own)'s turn begins in "
                    + "\(wait.tenths).", .strong)
        }
        let down = state.down
        let who =
            state.regions.first { $0.peers == down }.map { "\($0.name) is" }
            ?? "\(peerNames(down)) \(down.count == 1 ? "is" : "are")"
        return ScreenLine(
            "Peer \(leader)\(ofRegion.isEmpty ? " leads and" : ofRegion) produces\(down.isEmpty ? "" : " (\(who) down)"): "
                + "\(counted(state.blocks, "block")) on at least \(state.active.quorum) disks.", .strong)
    }

    private func takeover(from dead: Int) -> String {
        switch (state.peers[dead]?.process.isRunning == true, state.waitingForLease) {
        case (true, let elected?): "Peer \(dead) lost its nodeos; peer \(elected) waits out the lease"
        case (true, nil): "Peer \(dead) lost its nodeos; \(peerNames(state.running)) can take over"
        case (false, let elected?): "Peer \(dead) is dead; peer \(elected) is elected and waits out its lease"
        case (false, nil): "Peer \(dead), the leader, is dead; \(peerNames(state.running)) elect the next"
        }
    }

    // MARK: - Peers without nodeos

    private func header(_ region: DemoRegion) -> ScreenLine {
        let report = state.report(of: region).map { ", \($0.state.rawValue), epoch \($0.epoch)" } ?? ""
        let (title, width) = (region.name + report, region.sites.isEmpty ? 30 : 36)
        // A long title takes the place of the first heading.
        let isLong = title.count >= width
        var line = ScreenLine(title.left(isLong ? width + 6 : width), region == state.active ? .strong : .plain)
        if !isLong { line.add("term  ", .faint) }
        line.add("lease                head  produces", .faint)
        return line
    }

    private func row(_ id: Int) -> ScreenLine {
        let site = state.region(of: id)?.sites[id].map { $0.left(6) } ?? ""
        var line = ScreenLine("\(id)".right(4) + "  " + site, .peer(id))
        guard let peer = state.peers[id] else { return line }
        switch peer.process {
        case .absent: line.add("not started", .faint)
        case .down(let how, let since): line.add("\(how) \((now - since).tenths) ago", .bad)
        case .runs(let pid, let since):
            line.add("pid \(pid)".left(13))
            guard let status = peer.status, let answeredAt = peer.answeredAt else {
                line.add("starts, \((now - since).tenths)", .faint)
                break
            }
            let age = now - answeredAt
            guard age < Self.staleAfter else {
                line.add("no answer for \(age.tenths)", .bad)
                break
            }
            line.add(status.raft.role.rawValue.left(9), status.raft.role == .leader ? .strong : .plain)
            line.add("\(status.raft.term)".right(6) + "  ")
            addLease(status.raft.lease, age: age, to: &line)
            line.add((status.production.head.map { "\($0.blockNum)" } ?? "none").right(7) + "  ")
            let (text, style) = produces(status, peer)
            line.add(text, style)
        }
        return line
    }

    private func addLease(_ lease: StatusDocument.Lease, age: Duration, to line: inout ScreenLine) {
        let remaining = lease.remainingMS.duration - age
        guard lease.held, remaining > .zero else { return line.add("no".left(18), .faint) }
        let share = min(1, remaining / max(lease.expiryMS.duration, .milliseconds(1)))
        let cells = Int((share * Double(Self.leaseCells)).rounded(.up))
        line.add(String(repeating: hasUnicode ? "█" : "#", count: cells), share < 0.34 ? .bad : .good)
        line.add(String(repeating: hasUnicode ? "░" : "-", count: Self.leaseCells - cells), .faint)
        line.add("\(Int(remaining / .milliseconds(1))) ms".right(7) + " ")
    }

    private func produces(_ status: StatusDocument, _ peer: DemoState.Peer) -> (String, TextStyle) {
        if status.production.canProduce { return ("yes", .good) }
        if peer.isCatchingUp { return ("no: catches up", .plain) }
        // At most 12 characters.
        let reason =
            switch status.production.reason {
            case .notLeader: "follows"
            case .termNotApplied: "new leader"
            case .leaseExpired: "no lease"
            case .nodeosUnreachable: "no nodeos"
            case .regionStandby: "standby"
            case .regionUnconfirmed: "unconfirmed"
            case .regionsInConflict: "conflict"
            case let reason?: String(reason.rawValue.replacing("_", with: " ").prefix(12))
            case nil: "unknown"
            }
        return ("no: \(reason)", .faint)
    }

    // MARK: - Peers with nodeos

    private func nodeosRow(_ id: Int) -> ScreenLine {
        var line = ScreenLine("\(id)".right(4) + "  ", .peer(id))
        guard let peer = state.peers[id], let nodeos = peer.nodeos else { return line }
        if case .down(DemoState.Process.killed, let since) = peer.process, !nodeos.isRunning {
            line.add("both killed \((now - since).tenths) ago".left(66), .bad)
        } else {
            addPid(peer.process, to: &line)
            addPid(nodeos, to: &line)
            if let status = peer.status, let answeredAt = peer.answeredAt, now - answeredAt < Self.staleAfter {
                line.add(status.raft.role.rawValue.left(11), status.raft.role == .leader ? .strong : .plain)
                let (text, style) = produces(status, peer)
                line.add(text.left(18), style)
                if let report = status.nodeos, nodeos.isRunning {
                    let (text, style) = activity(of: report, peer)
                    line.add(text.left(12), style)
                    line.add((report.head.map { "\($0.blockNum)" } ?? "none").right(7))
                } else {
                    line.add("".left(19))
                }
            } else {
                let silence = peer.answeredAt.map { "no answer for \((now - $0).tenths)" } ?? "no answer yet"
                line.add((peer.process.isRunning ? silence : "").left(48), peer.answeredAt == nil ? .faint : .bad)
            }
        }
        line.add("\(state.made[id] ?? 0)".right(7))
        return line
    }

    private func activity(of nodeos: StatusDocument.Nodeos, _ peer: DemoState.Peer) -> (String, TextStyle) {
        switch (nodeos.condition, nodeos.production) {
        case (.unreachable, _) where peer.isCatchingUp: ("starting", .faint)
        case (.well, "resumed"): ("producing", .good)
        case (.well, let production): (production, .faint)
        case (let condition, _): (condition.rawValue.replacing("_", with: " "), .bad)
        }
    }

    private func outsideRow() -> ScreenLine {
        var line = ScreenLine("   -  ", .faint)
        line.add("outside".left(Self.pidWidth))
        addPid(state.outside, to: &line)
        line.add(
            state.turns == nil
                ? "\(counted(state.transactions, "transaction")) promised; "
                : "produces for \(enumeration(DemoTurns.others)); ")
        line.add("\(counted(state.forks.count, "fork")) seen", state.forks.isEmpty ? .good : .bad)
        line.add((state.head.map { "\($0)" } ?? "none").right(72 - line.description.count))
        return line
    }

    private func addPid(_ process: DemoState.Process, to line: inout ScreenLine) {
        switch process {
        case .absent: line.add("-".left(Self.pidWidth), .faint)
        case .runs(let pid, _): line.add("\(pid)".left(Self.pidWidth))
        case .down: line.add("dead".left(Self.pidWidth), .bad)
        }
    }

    // MARK: - Blocks

    private func chain() -> [ScreenLine] {
        var title = ScreenLine("chain", .faint)
        title.add(
            state.turns != nil
                ? ": who made each slot's block: a peer, (a)lice or (b)ob; '.' none, "
                : state.hasNodeos
                    ? ": per slot, who made the block the outside node has; '.' none, "
                    : ": per slot, who led at its block; '.' no block, ", .faint)
        title.add(killMark, .bad)
        title.add(state.hasNodeos ? " kill" : " kill, \(switchMark) switch", .faint)
        var (strip, marks) = (ScreenLine("      "), ScreenLine("      "))
        for (slot, what) in state.strip(Self.slots, at: now) {
            switch what {
            case .before, .due: strip.add(" ")
            case .committed(let peer): strip.add("\(peer)", .peer(peer))
            case .other(let producer): strip.add(String(producer.prefix(1)), .faint)
            case .missed: strip.add(".", .bad)
            }
            if state.switchSlots.contains(slot) {
                marks.add(switchMark, .strong)
            } else {
                marks.add(state.killSlots.contains(slot) ? killMark : " ", .bad)
            }
        }
        if let head = state.head { strip.add("  block \(head)") }
        return [title, strip, marks]
    }

    /// The guarded producer's latest turns, the last one as it fills. Empty without other producers.
    private func turns() -> ScreenLine {
        guard let turns = state.turns else { return ScreenLine() }
        var line = ScreenLine("turns of \(DemoTurns.own): ", .faint)
        if turns.recent.isEmpty {
            line.add(turns.since == nil ? "none yet; two other producers are being elected" : "none yet", .faint)
        }
        for turn in turns.recent {
            for (position, maker) in turn.makers.enumerated() {
                if let maker {
                    line.add("\(maker)", .peer(maker))
                } else {
                    let isPast = turn.firstSlot + position < state.lastSlot ?? 0
                    line.add(isPast ? "." : "_", isPast ? .bad : .faint)
                }
            }
            line.add(" \(turn.blocks)/\(DemoTurns.length)".left(9), .strong)
        }
        return line
    }

    private func gaps() -> ScreenLine {
        guard let last = state.gaps.last, let median = state.gaps.median, let longest = state.gaps.max() else {
            return ScreenLine("gaps without a block: none yet, since no leader has died", .faint)
        }
        var line = ScreenLine("gaps: ", .faint)
        line.add("last \(last.hundredths)", .strong)
        line.add(
            ", median \(median.hundredths), longest \(longest.hundredths); "
                + "\(counted(state.leadersKilled, "kill")), \(counted(state.missedSlots(at: now), "slot")) missed")
        return line
    }

    private func lastSwitch() -> ScreenLine {
        guard let last = state.switches.last else { return ScreenLine("switches: none yet", .faint) }
        var line = ScreenLine("switches: ", .faint)
        line.add("\(last.kind.rawValue), \(last.text)", .strong)
        return line
    }
}
