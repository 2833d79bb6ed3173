// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Configuration
import Logging
import Raft
import ReplicatedState
import Slots
import Transport
import Vocabulary

/// Logs the root causes that this peer sees, carries out what `GroupMessages` decides, and records the
/// group's findings in the timeline.
final class MessageService {
    private let group: any Group
    private var findings = FindingWatch()
    private var messages: GroupMessages
    private var record: FindingRecord

    init(_ group: any Group) {
        self.group = group
        messages = GroupMessages(
            id: group.id, hasHook: !group.settings.atStart.onChange.isEmpty, seed: group.settings.session)
        record = FindingRecord(restoring: group.events.earlier)
        messages.restore(open: record.open, ended: FindingRecord.endedEpisodes(in: group.events.earlier))
    }

    func judge(_ assessment: Assessment, at now: Instant) {
        guard !group.replica.isShuttingDown else { return }
        let changes = findings.update(assessment, at: now.sinceOrigin)
        for finding in changes.begun {
            group.logger.notice("check \(finding.check.name) fails: \(finding.sentence); \(finding.remedy)")
        }
        for finding in changes.ended {
            group.logger.notice("check \(finding.check.name) no longer fails", metadata: ["was": "\(finding.sentence)"])
        }
        messages.judge(changes.lasting, in: assessment, at: now)
    }

    func settled(_ turn: SettledTurn, isSoleProducer: Bool) {
        let message = TurnMessage(
            at: turn.at, slots: turn.slots, made: turn.made, kept: turn.kept, cause: turn.cause?.rawValue,
            explanation: turn.cause?.text)
        messages.settled(message, isSoleProducer: isSoleProducer)
    }

    func add(_ failover: FailoverMessage) { messages.add(failover) }

    func hear(_ report: MessageReport, from peer: PeerID) { messages.hear(report, from: peer, at: Clock.now()) }

    func runPeriodicTasks(_ now: Instant) {
        // The process could end before `on_change` has run. Without reports, another peer becomes the sender.
        guard !group.replica.isShuttingDown else { return }
        let linked = group.others.filter(group.isLinked)
        let (due, report) = messages.step(linked: linked, at: now)
        for message in due {
            group.events.emit(message.type, "\(group.settings.region): \(message.text)", message.details)
        }
        // A beginning or an end is accepted only when it has lasted.
        let since: UTCInstant = UTCInstant(
            unixMilliseconds: Clock.unixMilliseconds() - Int64(FindingWatch.patience.inMilliseconds))
        for change in record.update(open: messages.open) { group.events.record(change, at: since) }
        let encoded = report.encoded()
        for peer in linked { group.links?.send(report: encoded, to: peer) }
        group.links?.flush()
    }
}
