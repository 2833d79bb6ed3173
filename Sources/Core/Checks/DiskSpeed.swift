// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// A quorum commits as fast as the slowest disk that it needs. Say peer 3 needs 0.7 s for each sync. Peers 1 and 2 hide that, until
// peer 2 stops: then half of each turn is lost.
extension Check {
    static let diskSpeed: Check = Check(
        "disk_speed", .warning, about: .reserve, label: "disk slow",
        promise: "the store's writes take less than 400 ms, so that a commit fits into a slot",
        remedy: "on {host}, take other load off the disk of data_dir, or move that folder to a faster disk",
        alert: Alert("ProdhaDiskSlow"), explainedBy: [.own("disk_writes")]
    ) { facts in
        guard let time = facts.status.evidence.writeMS else { return .skipped("it has not measured its disk yet") }
        return facts.status.hasSlowDisk ? .its("disk is slow: a write takes \(span(time.value))") : .passed
    }
}

extension StatusDocument {
    fileprivate var hasSlowDisk: Bool { evidence.writeMS.map { $0 >= Thresholds.write } ?? false }
}

extension CheckInput {
    /// The peers with slow disks, if the voters other than `lost` are no quorum without them.
    func slowPeersInQuorum(without lost: Set<Int>) -> [Int] {
        let voters: [StatusDocument] = all.filter { $0.canVote && !lost.contains($0.peer.id) }
        let slow: [Int] = voters.filter(\.hasSlowDisk).map(\.peer.id).sorted()
        return voters.count - slow.count < status.raft.quorumSize ? slow : []
    }

    /// Nil if the voters other than `lost` have a quorum of disks that were measured as fast.
    func doubtAboutDisks(without lost: Set<Int>) -> String? {
        let voters: [StatusDocument] = all.filter { $0.canVote && !lost.contains($0.peer.id) && !$0.hasSlowDisk }
        let unmeasured: [Int] = voters.filter { $0.evidence.writeMS == nil }.map(\.peer.id).sorted()
        guard voters.count - unmeasured.count < status.raft.quorumSize else { return nil }
        return "the disk speed of \(peerNames(unmeasured)) is not known"
    }

    func needForFastDisks(without lost: Set<Int>) -> [Dependency] {
        let slow: [Int] = slowPeersInQuorum(without: lost)
        let text: String = "commits would wait for the slow disk of \(peerNames(slow))"
        return slow.isEmpty ? [] : [Dependency(duty: .slots, text: text, remedy: Check.diskSpeed.remedyTemplate)]
    }
}
