// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import SimulatedDisk
import Storage

// How the simulated disks handle writes.

extension World {
    func submit(_ write: StoreWrite, _ host: Int) {
        hosts[host].disk.submit(write)
        beginSync(host)
    }

    func beginSync(_ host: Int) {
        guard let writes = hosts[host].disk.beginSync() else { return }
        let time = Int64.random(in: plan.syncTime, using: &random)
        let ends = max(self.time, hosts[host].disk.stalledUntil) + time
        agenda.add(.synced(host: host, disk: hosts[host].disk.number, writes: writes), at: ends)
    }

    func synced(_ host: Int, _ disk: Int, _ writes: Int) {
        guard hosts[host].disk.number == disk else { return }
        let latest: UInt64?
        do {
            latest = try hosts[host].disk.endSync()
            if random.chance(1, in: 4) { try hosts[host].disk.tidy() }
        } catch .full {
            agenda.add(.retry(host: host, disk: disk), at: time + 250_000_000)
            guard !hosts[host].disk.isKnownFull else { return }
            hosts[host].disk.isKnownFull = true
            report.fullDisks += 1
            trace.add(time, host) { "has no room on its disk" }
            return reach(host, .storageBlocked(true))
        } catch {
            report.failedSyncs += 1
            trace.add(time, host) { "ends: \(error)" }
            guard hosts[host].failuresToCome > 0 else {
                crash(host, restartsAfter: random.milliseconds(1...3000))
                // It may fail again, when the process has just started or a little later.
                if random.chance(1, in: 2) { hosts[host].disk.failSync(Int.random(in: 1...8, using: &random)) }
                return
            }
            hosts[host].failuresToCome -= 1
            quietUntil = time + 1_000_000_000
            crash(host, restartsAfter: random.milliseconds(1...30), .nothing)
            return hosts[host].disk.failSync(Int.random(in: 2...3, using: &random))
        }
        if hosts[host].disk.isKnownFull {
            hosts[host].disk.isKnownFull = false
            reach(host, .storageBlocked(false))
        }
        beginSync(host)
        if let latest { reach(host, .persisted(through: latest)) }
        if let left = hosts[host].firstContact?.writesLeft {
            hosts[host].firstContact?.writesLeft = left - writes
            if left <= writes { meetsAll(host) }
        }
    }

    /// A peer with an old copy of its disk has met the peer that remembers more.
    func hasMetWitness(_ host: Int) {
        let writes = hosts[host].disk.waiting.count
        hosts[host].firstContact?.writesLeft = writes
        if writes == 0 { meetsAll(host) }
    }

    private func meetsAll(_ host: Int) {
        trace.add(time, host) { "meets all others again" }
        hosts[host].firstContact = nil
        for other in hosts.indices where other != host { agenda.add(.connect(host, other), at: time + 1_000_000) }
    }

    /// Retries the writes that a full disk refused.
    func retry(_ host: Int, _ disk: Int) {
        if hosts[host].disk.number == disk { beginSync(host) }
    }

    func hasLostData(_ host: Int) -> Bool {
        let machine = hosts[host]
        let hasLostVote = machine.replica.map { $0.raft.hardState.voterSince == nil } ?? false
        return machine.disk.image.hasNoSay || machine.firstContact != nil || hasLostVote
    }

    /// Takes a disk out of the group for good, as far as the group's promises go.
    private func mayLose(_ host: Int) -> Bool {
        !isFormerMember(host)
            && compositions.allSatisfy { members in
                guard members.voters.contains(PeerID(host + 1)) else { return true }
                let gone = members.voters.count { $0.value != host + 1 && hasLostData($0.value - 1) }
                return gone + 1 <= members.voters.count - members.quorum
            }
    }

    /// Replaces a disk by an empty one, unless more would be gone than the group is promised to survive. A peer that was
    /// not given its vote yet, or never wrote anything, counts as lost.
    func loseDisk(_ host: Int, isFast: Bool = false) {
        guard mayLose(host) else { return }
        let down = isFast ? random.milliseconds(1...50) : random.milliseconds(0...1500)
        crash(host, restartsAfter: down)
        emptyDisk(host)
        agenda.add(.start(host: host), at: time + random.milliseconds(100...1500))
    }

    private func emptyDisk(_ host: Int) {
        report.disksReplaced += 1
        trace.add(time, host) { "gets an empty disk" }
        hosts[host].lostDisks.append(hosts[host].disk.image)
        hosts[host].disk.replace(seed: random.next())
        hosts[host].firstContact = nil
        nobodyKnowsBetter(than: host, unlessStored: false)
    }

    /// Puts an old copy of a disk back, if a peer that it will meet first remembers more: nobody else could notice.
    func putBack(_ host: Int) {
        guard let contact = plan.spares == 0 ? random.pick(inService) : leading.last, contact != host,
            hosts[contact].firstContact == nil, let remembers = hosts[contact].replica?.raft,
            let copy = hosts[host].disk.copy, hosts[host].replica != nil, mayLose(host),
            copy.image.lacksWrites(of: remembers.watermark(of: PeerID(host + 1)))
        else { return }
        report.copiesPutBack += 1
        crash(host, restartsAfter: random.milliseconds(1...200))
        trace.add(time, host) { "gets an old copy of its disk, of write \(copy.image.hardState.writes)" }
        hosts[host].lostDisks.append(hosts[host].disk.image)
        hosts[host].disk.putBack(copy, seed: random.next())
        hosts[host].firstContact = Host.FirstContact(host: contact)
        nobodyKnowsBetter(than: host, unlessStored: false)
    }

    /// The peer that could have detected these old disks is gone, so an operator replaces them with empty ones.
    /// - Parameter unlessStored: that peer will start again, and knows what its disk has.
    func nobodyKnowsBetter(than contact: Int, unlessStored: Bool) {
        for host in hosts.indices {
            guard hosts[host].firstContact?.host == contact else { continue }
            let stored: Watermark = hosts[contact].disk.image.watermarks?.peers[PeerID(host + 1)] ?? .none
            if unlessStored, hosts[host].disk.image.lacksWrites(of: stored) { continue }
            if hosts[host].replica != nil { crash(host, restartsAfter: random.milliseconds(1...500)) }
            emptyDisk(host)
        }
    }
}
