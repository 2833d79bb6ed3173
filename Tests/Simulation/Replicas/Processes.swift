// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import SimulatedDisk
import Storage

// Processes: how they start, crash, stop and step, and how their actions are performed.

extension World {
    func start(_ host: Int) {
        guard hosts[host].replica == nil, hosts[host].isInService else { return }
        var settings = settings(for: host)
        // As in the daemon. The stories of several regions begin with one that is active.
        if plan.region != nil { settings.bootstrapWait = ReturnCheck.longestWait }
        var group: [UInt8] = []
        for _ in 0..<16 { group.append(UInt8.random(in: 0...255, using: &random)) }
        guard let id = GroupID(bytes: group) else { return }
        let members = settings.peers.map { GroupMembers.Member(id: $0, isWitness: plan.isWitness($0.value - 1)) }
        var options = Replica.Options(newGroupID: id, members: GroupMembers(members, quorum: settings.quorum))
        options.startsActive = hosts[host].file ?? plan.region?.startsActive ?? true
        options.otherRegions = plan.region?.others ?? []
        options.returnGate = plan.region?.returnGate
        options.snapshotDistance = plan.snapshotDistance
        options.retentionLimit.entries = plan.snapshotDistance * 3
        options.producers = plan.producers
        options.awaitsBootstrap = program != nil
        (options.checksReturn, options.listensToChain) = (plan.checksReturn, plan.checksReturn)
        options.supersededBy = hosts[host].supersededBy
        hosts[host].life += 1
        hosts[host].isStopped = false
        hosts[host].inbox = []
        let now = hosts[host].clock.reading(at: time)
        let replica: Replica
        do {
            replica = try hosts[host].disk.open(settings, options, seed: random.next(), at: now)
        } catch let error as StoreError where error.isOfTheDisk {
            trace.add(time, host) { "cannot start: \(error)" }
            report.failedSyncs += 1
            hosts[host].disk.crash(.cache, afterOperations: nil)
            return agenda.add(.start(host: host), at: time + random.milliseconds(10...1000))
        } catch {
            return checkers.check(false, "the store", "peer \(host + 1) cannot start: \(error)")
        }
        checkers.agrees(host, replica.state)
        trace.add(time, host) {
            "starts: term \(replica.raft.term), log \(replica.raft.baseIndex)...\(replica.raft.lastIndex), applied"
                + " \(replica.state.index), lease \(settings.leaseLength.inMilliseconds) ms"
        }
        hosts[host].replica = replica
        hosts[host].lastContact = [:]
        hosts[host].upSince = time
        setWallClock(host)
        onRestored(host, true)
        program?.started(host, log: hosts[host].disk.image.entries)
        readFile(host)
        if hosts[host].file != nil {
            agenda.add(.reportFlag(host: host, life: hosts[host].life), at: time + 200_000_000)
        }
        hosts[host].wakeAt = .max
        scheduleWake(host)
        pingAll(from: host)
        for other in hosts.indices where other != host {
            agenda.add(.connect(host, other), at: time + random.milliseconds(1...100))
        }
    }

    /// - Parameter survival: of what is not synced; nil for any.
    func crash(_ host: Int, restartsAfter: Int64?, _ survival: SimulatedDisk.Survival? = nil) {
        guard hosts[host].replica != nil else { return }
        report.crashes += 1
        defer { nobodyKnowsBetter(than: host, unlessStored: restartsAfter != nil && plan.spares == 0) }
        let survival = survival ?? random.pick(SimulatedDisk.Survival.allCases)
        let operations = random.chance(1, in: 3) ? nil : Int.random(in: 0...12, using: &random)
        trace.add(time, host) {
            "crashes; of what is not synced survives \(survival); \(hosts[host].disk.waiting.count) writes waited"
        }
        hosts[host].disk.crash(survival, afterOperations: operations)
        hosts[host].replica = nil
        hosts[host].frozenSince = nil
        hosts[host].life += 1
        hosts[host].isStopped = false
        hosts[host].stopToken += 1
        hosts[host].inbox = []
        leading.removeAll { $0 == host }
        program?.ended(host)
        // The others notice at once, or, if the machine lost its power, after a while.
        let notice: ClosedRange<Int64> = random.chance(1, in: 2) ? 0...5 : 100...2000
        for other in hosts.indices where other != host {
            network[other, host].established = nil
            network[other, host].heldUp = []
            if let connection = network[host, other].established {
                agenda.add(
                    .disconnected(host: other, from: host, connection: connection),
                    at: time + random.milliseconds(notice))
            }
        }
        if random.chance(1, in: 4) {
            hosts[host].clock.origin = Int64.random(in: 1...1_000_000_000_000, using: &random)
        }
        if let restartsAfter { agenda.add(.start(host: host), at: time + restartsAfter) }
    }

    /// - Parameter isFrozen: the whole machine is stopped by its hypervisor, and its monotonic clock stands still.
    func stop(_ host: Int, for length: Int64, isFrozen: Bool = false) {
        guard hosts[host].replica != nil, !hosts[host].isStopped else { return }
        report.pauses += 1
        if isFrozen { report.frozenClocks += 1 }
        trace.add(time, host) { "is stopped for \(length / 1_000_000) ms\(isFrozen ? ", with its clock" : "")" }
        hosts[host].isStopped = true
        hosts[host].frozenSince = isFrozen ? time : nil
        hosts[host].stopToken += 1
        agenda.add(.resume(host: host, token: hosts[host].stopToken), at: time + length)
    }

    func resume(_ host: Int) {
        guard hosts[host].isStopped else { return }
        trace.add(time, host) { "continues, \(hosts[host].inbox.count) events wait" }
        if let frozenSince = hosts[host].frozenSince { hosts[host].clock.stoodStill(for: time - frozenSince) }
        hosts[host].frozenSince = nil
        hosts[host].isStopped = false
        hosts[host].upSince = time
        hosts[host].stopToken += 1
        if hosts[host].isFileUnread { readFile(host) }
        program?.resumed(host)
        // Timers and what came in meanwhile: a process may see either first.
        if random.chance(1, in: 2) { step(host, .tick) }
        // A step may drop what waits behind it.
        while !hosts[host].inbox.isEmpty, !hosts[host].isStopped { step(host, hosts[host].inbox.removeFirst()) }
        hosts[host].wakeAt = .max
        scheduleWake(host)
        for other in hosts.indices where other != host { agenda.add(.connect(host, other), at: time + 1_000_000) }
    }

    func reach(_ host: Int, _ event: Event) {
        guard hosts[host].replica != nil else { return }
        let mustWait = hosts[host].isStopped || !hosts[host].inbox.isEmpty
        if mustWait { hosts[host].inbox.append(event) } else { step(host, event) }
    }

    func wake(_ host: Int, _ token: Int) {
        guard hosts[host].wakeToken == token, !hosts[host].isStopped, let wake = hosts[host].nextWake
        else { return }
        hosts[host].wakeAt = .max
        if wake <= hosts[host].clock.reading(at: time) { step(host, .tick) } else { scheduleWake(host) }
    }

    func scheduleWake(_ host: Int) {
        guard let wake = hosts[host].nextWake else { return }
        let due = max(time, hosts[host].clock.time(of: wake))
        guard due < hosts[host].wakeAt else { return }
        let late: Int64 = random.chance(1, in: 100) ? random.milliseconds(0...60) : Int64(random.next() % 300_000)
        hosts[host].wakeAt = due
        hosts[host].wakeToken += 1
        agenda.add(.wake(host: host, token: hosts[host].wakeToken), at: due + late)
    }

    func step(_ host: Int, _ event: Event) {
        if case .linkDown(let peer) = event { program?.lostLink(of: host, to: peer) }
        let now = hosts[host].clock.reading(at: time)
        if case .received(_, let peer) = event { hosts[host].lastContact[peer] = now }
        guard let actions = hosts[host].replica?.step(event, at: now) else { return }
        perform(actions, host)
        if case .linkUp(let peer, _, _, _) = event, peer.value == (hosts[host].firstContact?.host).map({ $0 + 1 }) {
            hasMetWitness(host)
        }
    }

    // MARK: - A replica's actions

    func perform(_ actions: [Action], _ host: Int) {
        trace.mix(UInt64(actions.count))
        let lastWrite = actions.lastIndex { if case .write = $0 { true } else { false } }
        for (place, action) in actions.enumerated() {
            switch action {
            case .write(let write):
                note(write, host)
                // As in `Node`, the writes of one step go into one transaction.
                if place == lastWrite { submit(write, host) } else { hosts[host].disk.submit(write) }
            case .send(let message, let peer): send(message, from: host, to: peer.value - 1)
            case .load(let from, let through, let peer):
                agenda.add(
                    .read(host: host, life: hosts[host].life, from: from, through: through, for: peer),
                    at: time + random.milliseconds(0...5))
            case .answer(let answer): answer()
            case .released(let head):
                trace.add(time, host) { "releases block \(head.block.number)" }
                onPublished(host, head.bytes)
            case .passedOver, .droppedBlocks: break
            case .applied(let entry, let result, let block):
                if result == .accepted, block != nil || entry.kind == .region, let bytes = entry.block {
                    onPublished(host, bytes)
                }
                trace.add(time, host) { "applies \(entry.short)\(result == .accepted ? "" : ": \(result)")" }
                dieAtCommit(host)
                let known = checkers.applied.count
                checkers.applies(host, entry, result, in: hosts[host].replica?.raft.term ?? 0)
                if checkers.applied.count > known {
                    report.commits += 1
                    if entry.kind == .region { report.regionChanges += 1 }
                    if entry.kind == .members { report.memberChanges += 1 }
                    onApplied(entry, result)
                }
                if entry.kind == .members { followMembers(host) }
            case .restored:
                report.snapshotsInstalled += 1
                guard let state = hosts[host].replica?.state else { continue }
                trace.add(time, host) { "installs a snapshot at \(state.index)" }
                checkers.restores(host, state)
                onRestored(host, false)
                followMembers(host)
            case .notice(let notice): noted(notice, host)
            case .ping(let peer): ping(peer.value - 1, from: host)
            case .closeLink(let peer, _): closeLink(of: host, to: peer.value - 1)
            }
            program?.saw(action, of: host)
        }
        if let replica = hosts[host].replica {
            let leads = replica.raft.role == .leader
            if leads != leading.contains(host) {
                leading.removeAll { $0 == host }
                if leads { leading = (leading + [host]).sorted() }
            }
        }
        scheduleWake(host)
        program?.stepped(host)
    }

    private func note(_ write: StoreWrite, _ host: Int) {
        switch write {
        case .persist(let persist):
            if let first = persist.entries.first {
                let before = persist.snapshot?.term ?? hosts[host].replica?.raft.termOfEntry(at: first.index - 1)
                checkers.writes(host, persist, previousTerm: before)
            }
            trace.add(time, host) { "writes \(persist.short)" }
        case .keep(let snapshot, let dropThrough, _):
            report.snapshotsKept += 1
            trace.add(time, host) { "keeps a snapshot at \(snapshot.index), drops through \(dropThrough)" }
        case .flag, .commit, .watermarks: break
        }
    }

    func noted(_ notice: Notice, _ host: Int) {
        switch notice {
        case .becameLeader(let term):
            if plan.isWitness(host) { report.witnessesElected += 1 }
            report.elections += 1
            onLeader(host)
            trace.add(time, host) { "leads term \(term)" }
            if let raft = hosts[host].replica?.raft { checkers.becameLeader(host, raft, term: term) }
            if !ambushes.isEmpty, let ambush = ambushes.removeFirst() { spring(ambush, host) }
        case .lostLeadership(let term, let reason): trace.add(time, host) { "steps down in term \(term): \(reason)" }
        case .leaderChanged(let peer, let term):
            trace.add(time, host) { "term \(term), leader \(peer?.description ?? "unknown")" }
        case .leaseAcquired(let term):
            report.leases += 1
            trace.add(time, host) { "holds the lease of term \(term)" }
        case .transferEnded(let peer, let outcome):
            if case .leaderIs(let leader) = outcome, leader == peer {
                report.transfersDone += 1
            } else {
                report.transfersFailed += 1
            }
            trace.add(time, host) { "transfer to \(peer) ended: \(outcome)" }
        case .voteGained(let term):
            if term > 0 { report.votesRegained += 1 }
            trace.add(time, host) { "has a vote from term \(term) on" }
        case .writesLost(let has, let remembered, let peer):
            report.lossesNoticed += 1
            checkers.check(
                !hosts[host].lostDisks.isEmpty, "no false accusation",
                "peer \(host + 1) has lost no disk, but peer \(peer) remembers write \(remembered), and it has \(has)")
            trace.add(time, host) { "hears from \(peer) that it had \(remembered) writes, and has \(has)" }
        }
    }
}
