// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import Logging
import ProducerHA
import Raft

// Reacts to the core's notices and to applied entries: updates counters, logs, emits events and resumes waiting
// callers.

extension Node {
    /// Writes a line to the log and emits an event with the same text and details.
    func announce(
        _ type: EventType, _ text: String, _ details: [String: JSONValue] = [:], level: Logger.Level = .notice
    ) {
        logger.log(level: level, "\(text)", metadata: details.mapValues { "\($0.plainText)" })
        events.emit(type, text, details)
    }

    func note(_ notice: Notice) {
        switch notice {
        case .becameLeader(let term):
            counters.electionsWon += 1
            noteLossOfLastLeader()
            announce(.role, "peer \(id) leads", ["term": JSONValue(term), "leader_id": JSONValue(id)])
            leadershipWaiters.resume(with: .leads)
        case .lostLeadership(let term, let reason):
            counters.leadershipsLost += 1
            noteDeparture(reason)
            announce(.role, "peer \(id) stepped down: \(reason.text)", ["term": JSONValue(term)])
        case .leaderChanged(let peer, let term):
            counters.leaderChanges += 1
            if peer == id { return }
            announce(
                .role, peer.map { "peer \(id) follows peer \($0)" } ?? "peer \(id) knows no leader",
                ["term": JSONValue(term), "leader_id": peer.map { JSONValue($0) } ?? -1],
                level: peer == nil ? .info : .notice)
        case .leaseAcquired(let term):
            counters.leasesAcquired += 1
            announce(.lease, "peer \(id) holds the lease", ["term": JSONValue(term)])
        case .transferEnded(let peer, let outcome):
            announce(.transfer, "transfer to peer \(peer): \(outcome.text)", ["peer": JSONValue(peer)])
            // A second transfer that was refused says nothing about the first.
            if case .busy = outcome { return }
            recordFailedTransfer(outcome)
            transferWaiters.resume(with: outcome)
            if let attachment, attachment.isDraining, replica.raft.transfer == nil, !replica.isShuttingDown {
                attachment.undrain()
            }
        case .voteGained(let term):
            announce(.peer, "peer \(id) has a vote from term \(term) on", ["term": JSONValue(term)])
        case .writesLost(let has, let remembered, let peer):
            announce(
                .peer,
                """
                the data directory of peer \(id) has lost writes: it ends with write \(has), and peer \(peer) was told of \
                write \(remembered). Files were truncated, or an old copy was restored. The peer has no vote until it has \
                caught up with the group; check its disk
                """, level: .critical)
        }
    }

    // MARK: - Entries

    func note(_ entry: Entry, _ applied: Applied, _ block: BlockRef?) {
        counters.entriesApplied += 1
        if case .refused(let refusal) = applied {
            counters.entriesRefused += 1
            announce(
                .commit, "entry \(entry.index), \(entry.kind.name), did not fit and changed nothing: \(refusal)",
                ["index": JSONValue(entry.index), "term": JSONValue(entry.term)], level: .warning)
            return
        }
        defer { countSlots(entry, block) }
        // Use the entry's own content, because the state may already include later entries.
        if let turn = entry.turn {
            attachment?.committedIDs.follow(turn)
            if let base = turn.base, let attachment, let header = try? BlockHeader(parsingPrefixOf: base) {
                attachment.appliedBase(base, BlockRef(header))
            }
            transactions.applied(turn)
        }
        switch entry.kind {
        case .block:
            counters.blocksCommitted += 1
            headChanged(appliedAt: Clock.unixMilliseconds())
            if let block {
                let details: [String: JSONValue] = [
                    "index": JSONValue(entry.index), "term": JSONValue(entry.term),
                    "block_num": .integer(Int64(block.number)), "block_id": .string(block.id.hex),
                ]
                attachment?.soleCheck.ownNames.insert(block.producer)
                attachment?.applied(entry.payload, block)
                events.emit(.commit, "block \(block.number) is committed", details)
            }
            transactions.applied(entry.payload)
        case .region:
            if replica.state.head?.index == entry.index { headChanged(appliedAt: Clock.unixMilliseconds()) }
            guard let change = RegionChange(encoded: entry.payload) else { break }
            // A survivor must know the region's state after a restart, even if no block has followed.
            commitToRemember = entry.index
            announce(
                .region, "region \(settings.region) is \(change.activity)\(change.isPaused ? ", paused" : "")",
                (change.act?.details ?? [:]).merging([
                    "epoch": JSONValue(change.epoch), "state": .string(change.activity.description),
                    "paused": .bool(change.isPaused), "index": JSONValue(entry.index),
                ]) { $1 })
        case .noop: recordLeadership(of: entry.term)
        case .members:
            if let change = MemberChange(encoded: entry.payload) { note(change) }
            // A removed peer gets no more messages, so its next start must learn of the removal from the store.
            commitToRemember = entry.index
        case .operation: if let record = Record(encoded: entry.payload) { note(record) }
        case .settings:
            guard let group = GroupSettings(encoded: entry.payload) else { break }
            logger.notice("the group is \(group.groupID)", metadata: ["blocks": "\(group.producers.text)"])
            // A peer that does not know its group could be accepted by a different one. In an idle group, nothing else
            // would be written for a long time.
            commitToRemember = entry.index
        default: break
        }
    }

    private func note(_ change: MemberChange) {
        let peer = change.peer
        let what =
            switch change.step {
            case .join: "joins the group, and has no vote yet"
            case .vote: change.act == nil ? "has caught up, and its vote counts" : "has another site or witness"
            case .leave: "is removed from the group"
            case .release: "is no longer needed, and stops"
            }
        announce(
            .member, "peer \(peer) \(what)",
            (change.act?.details ?? [:]).merging([
                "peer": JSONValue(peer), "quorum_size": .integer(Int64(change.members.quorum)),
            ]) { $1 })
        followMembers(change)
    }
}

extension OperatorAct {
    var details: [String: JSONValue] {
        ["operation": .string(operation), "who": .string(who), "from": .string(from), "reason": .string(reason)]
    }
}

extension JSONValue {
    init(_ number: UInt64) { self = .integer(Int64(clamping: number)) }
    init(_ peer: PeerID) { self = .integer(Int64(peer.value)) }

    /// The value as it appears in a log line.
    fileprivate var plainText: String {
        switch self {
        case .null: "null"
        case .bool(let value): "\(value)"
        case .integer(let value): "\(value)"
        case .number(let value): "\(value)"
        case .string(let value): value
        case .array(let values): values.map(\.plainText).joined(separator: ",")
        case .object(let members):
            members.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value.plainText)" }.joined(separator: ",")
        }
    }
}

extension LossReason {
    var text: String {
        switch self {
        case .higherTerm(let term): "term \(term) has begun"
        case .quorumLost: "no quorum answered"
        case .stalled: "one slow peer stalled commits; a new term can go on without it"
        case .handOverFailed: "it had given up its lease, and its successor did not take over"
        case .storageBlocked: "its disk is full or hangs"
        case .resigned: "it is a witness, and the other peers need a new term"
        case .renewed: "it begins a new term, in which another peer has its vote"
        case .retired: "it is shutting down"
        case .writesLost: "its disk has lost writes"
        case .notAMember: "it is not a member of the group any more"
        }
    }
}

extension TransferOutcome {
    var text: String {
        switch self {
        case .leaderIs(let peer): "peer \(peer) leads"
        case .targetBehind: "it did not catch up in time; leadership stays"
        case .notLeader: "this peer does not lead"
        case .notAMember: "no such peer in this group"
        case .targetUnreachable: "it cannot be reached; leadership stays"
        case .targetHasNoVote: "it has no vote yet, because it started without data; leadership stays"
        case .targetInMaintenance: "it is in maintenance; leadership stays"
        case .targetIsWitness: "it is a witness, which has no nodeos; leadership stays"
        case .busy: "another transfer is under way"
        case .unknown: "the lease was given up, and no other leader is known yet"
        }
    }
}
