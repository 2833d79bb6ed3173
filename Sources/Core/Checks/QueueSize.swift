// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

extension Check {
    /// A quorum queue appends returned messages to those that were returned before. Say peer 1 returns messages 1 to 10, and
    /// peer 2, with a size of 3, takes 1 to 3 and returns them, too. The next leader then gets 4 to 10 first.
    static let queueSize = Check(
        "queue_size", .warning, about: .group, label: "queue sizes differ",
        promise: "all peers have the same amqp.queue_size",
        remedy:
            "take amqp.queue_size out of the files, set it with prodha config, and restart the peers; lower it only while the queue is empty",
        alert: nil
    ) { facts in
        let sizes = facts.peersByQueueSize
        guard let smallest = sizes.keys.min() else { return .skipped("no peer reports the size of a queue") }
        // Of two regions, the one with the smaller size has the finding.
        let larger = facts.otherRegions.compactMap { other -> String? in
            guard let size = other.peersByQueueSize.keys.max(), size > smallest else { return nil }
            return "\(size) in region \(other.name)"
        }
        let camps = sizes.sorted { $0.key < $1.key }.map { "\($0) at \(peerNames($1.sorted()))" } + larger
        guard camps.count > 1 else { return .passed }
        return .failed("a change of leader can reorder the queue: its size is " + camps.joined(separator: "; "))
    }
}

extension CheckInput {
    fileprivate var peersByQueueSize: [Int: [Int]] {
        var peers: [Int: [Int]] = [:]
        for status in all where !status.peer.isWitness {
            if let size = status.transactions?.queue?.queueSize { peers[size, default: []].append(status.peer.id) }
        }
        return peers
    }
}
