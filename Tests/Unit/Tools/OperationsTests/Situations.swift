// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import Testing
import Vocabulary

@testable import Checks
@testable import Operations
@testable import StatusFixtures

/// A situation, and the sentence and verdict that are true in it.
struct Situation: Sendable, CustomTestStringConvertible {
    var name: String
    var reports: [StatusReply]
    var quorumInFile: [String: Int] = ["east": 2]
    var verdict: ClusterView.Verdict
    var state: String
    var headline: String

    var testDescription: String { name }

    init(
        _ name: String, _ reports: [StatusReply], _ verdict: ClusterView.Verdict, _ state: String, _ headline: String
    ) {
        self.name = name
        self.reports = reports
        self.verdict = verdict
        self.state = state
        self.headline = headline
    }
}

func reports(of fixtures: PeerFixture...) -> [StatusReply] { fixtures.map(\.report) }

let silence = PeerFailure.noAnswer(withinMS: 2000)

let situations: [Situation] = [
    .init(
        "the group is healthy", reports(of: .follower(1), .leader(), .follower(3)), .well, "producing",
        "east is producing, peer 2 leads, 3 of 3 up"),
    .init(
        "the only region is standby", standby("east"), .degraded, "standby",
        "east is standby, peer 1 leads, 3 of 3 up, the only region is standby, so nothing produces"),
    .init(
        "a dead follower is in the list and in the sentence",
        [missing(1)] + reports(of: .leader { $0.cutOff = [1] }, .follower(3) { $0.cutOff = [1] }), .degraded,
        "producing",
        "east is producing, peer 2 leads, 2 of 3 up, peer 1 unreachable (connection refused)"),
    .init(
        "a follower whose API alone is out of reach is not called dead",
        [missing(1)] + reports(of: .leader(), .follower(3)), .degraded, "producing",
        "east is producing, peer 2 leads, 2 of 3 up, peer 1 unreachable (connection refused, though other peers hear "
            + "it)"),
    .init(
        "two dead peers: no quorum",
        [
            missing(1),
            PeerFixture.follower(2) {
                $0.leader = -1
                $0.role = .candidate
                $0.reason = .noLeader
                $0.cutOff = [1, 3]
            }
            .report, missing(3),
        ], .degraded, "stopped",
        "east cannot produce: no quorum, 1 of 3 up, peers 1 and 3 unreachable (connection refused)"),
    .init(
        "two silent peers could be a quorum of their own, which this side cannot see",
        [
            missing(1, silence),
            PeerFixture.follower(2) {
                $0.leader = -1
                $0.reason = .noLeader
                $0.cutOff = [1, 3]
            }.report,
            missing(3, silence),
        ], .degraded, "stopped",
        "east cannot produce, as far as can be seen from here: no quorum, 1 of 3 up, peers 1 and 3 unreachable (no "
            + "answer within 2000 ms)"),
    .init(
        "a minority without a leader cannot confirm that the region is standby",
        [
            missing(1, silence),
            PeerFixture.follower(2) {
                $0.leader = -1
                $0.reason = .noLeader
                $0.active = false
                $0.cutOff = [1, 3]
            }.report,
            missing(3, silence),
        ], .degraded, "stopped",
        "east cannot produce, as far as can be seen from here: no quorum, 1 of 3 up, peers 1 and 3 unreachable, nothing produces"
    ),
    .init(
        "the only peer that answers leads and produces: followers are up, their APIs are not reached",
        [missing(1, silence)] + reports(of: .leader()) + [missing(3, silence)], .degraded, "producing",
        "east is producing, peer 2 leads, 1 of 3 up, peers 1 and 3 unreachable (no answer within 2000 ms, "
            + "though other peers hear it)"),
    .init(
        "a leader that does not answer may produce or not",
        reports(of: .follower(1)) + [missing(2, silence)] + reports(of: .follower(3)), .degraded, "unknown",
        "whether east produces is unknown: peer 2 leads, as others say, but does not answer itself, 2 of 3 "
            + "up, peer 2 unreachable"),
    .init(
        "a dead leader whom the others still follow is not called producing",
        reports(of: .follower(1) { $0.cutOff = [2] }) + [missing(2)] + reports(of: .follower(3) { $0.cutOff = [2] }),
        .degraded,
        "unknown",
        "whether east produces is unknown: peer 2 leads, as others say, but does not answer itself, 2 of 3 up, peer 2 "
            + "unreachable (connection refused)"),
    .init(
        "an election: three up, nobody leads",
        reports(
            of:
                .follower(1) {
                    $0.leader = -1
                    $0.reason = .noLeader
                },
            .follower(2) {
                $0.leader = -1
                $0.reason = .noLeader
            },
            .follower(3) {
                $0.leader = -1
                $0.reason = .noLeader
            }), .degraded, "stopped",
        "east cannot produce: no leader, 3 of 3 up"),
    .init(
        "a new leader waits for an earlier lease, and says how long",
        reports(
            of:
                .follower(1),
            .leader {
                $0.can = false
                $0.reason = .leaseWait
                $0.leaseRest = 312
            }, .follower(3)), .degraded, "waiting",
        "east cannot produce yet: peer 2 leads and waits 312 ms for an earlier lease, 3 of 3 up"),
    .init(
        "a new leader has applied nothing yet",
        reports(
            of:
                .follower(1),
            .leader {
                $0.can = false
                $0.reason = .termNotApplied
                $0.lease = true
            }, .follower(3)),
        .degraded, "waiting",
        "east cannot produce yet: peer 2 leads and has applied nothing of its term, 3 of 3 up"),
    .init(
        "a leader without a quorum",
        [missing(1)]
            + reports(
                of:
                    .leader {
                        $0.can = false
                        $0.reason = .noQuorum
                        $0.cutOff = [1, 3]
                    }) + [missing(3)],
        .degraded, "stopped",
        "east cannot produce: no quorum, peer 2 leads but hears too few, 1 of 3 up, peers 1 and 3 unreachable "
            + "(connection refused)"),
    .init(
        "paused is neither well nor standby",
        reports(
            of:
                .follower(1) { $0.paused = true },
            .leader {
                $0.can = false
                $0.reason = .regionPaused
                $0.paused = true
            },
            .follower(3) { $0.paused = true }), .degraded, "paused",
        "east is paused by an operator, peer 2 leads, 3 of 3 up"),
    .init(
        "nodeos of the leader is down",
        reports(
            of:
                .follower(1),
            .leader {
                $0.can = false
                $0.reason = .nodeosUnreachable
                $0.lease = true
                $0.nodeos = .init(http: "http://127.0.0.1:8888", reachable: false)
            }, .follower(3)), .degraded, "stopped",
        "east cannot produce: peer 2 leads but its nodeos does not answer, 3 of 3 up"),
    .init(
        "nodeos of a follower is down",
        reports(
            of:
                .follower(1) { $0.nodeos = .init(http: "http://127.0.0.1:8888", reachable: false) }, .leader(),
            .follower(3)
        ),
        .degraded, "producing",
        "east is producing, peer 2 leads, 3 of 3 up, peer 1's nodeos does not answer"),
    .init(
        "the broker of the message queue is down",
        reports(of: .follower(1), .leader { $0.queueTrouble = "10.0.0.9:5672: connection refused" }, .follower(3)),
        .degraded, "producing",
        "east is producing, peer 2 leads, 3 of 3 up, peer 2 cannot consume the queue trx: 10.0.0.9:5672: connection refused"
    ),
    .init(
        "a reason of a later version is passed on",
        reports(
            of:
                .follower(1),
            .leader {
                $0.can = false
                $0.reason = .init(rawValue: "moon_is_full")
            }, .follower(3)),
        .degraded, "stopped", "east cannot produce: peer 2 leads but says moon_is_full, 3 of 3 up"),
    .init(
        "a leader that cannot produce and does not say why",
        reports(of: .follower(1), .leader { $0.can = false }, .follower(3)), .degraded, "stopped",
        "east cannot produce: peer 2 leads but gives no reason, 3 of 3 up"),
    .init(
        "two leaders: the higher term counts, and the disagreement is shown",
        reports(
            of:
                .leader(1) {
                    $0.term = 6
                    $0.can = false
                    $0.reason = .noQuorum
                    $0.cutOff = [2, 3]
                },
            .leader { $0.cutOff = [1] }, .follower(3) { $0.cutOff = [1] }), .degraded, "producing",
        "east is producing, peer 2 leads, 3 of 3 up, peer 1 has no link to peers 2 and 3"
    ),
    .init(
        "two peers that may produce at once",
        reports(
            of:
                .leader(1) {
                    $0.term = 6
                    $0.cutOff = [2, 3]
                }, .leader(), .follower(3)), .degraded, "several_may_produce",
        "ALARM: 2 peers say that they may produce: peer 1 (term 6) and peer 2 (term 7); east may fork, peer 2"
            + " leads, 3 of 3 up, peer 1 has no link to peers 2 and 3"),
    .init(
        "the same, in answers that lie further apart than a lease",
        reports(of: .leader(1) { $0.term = 6 }, .leader { $0.later = 1900 }, .follower(3)), .degraded,
        "several_may_produce",
        "ALARM: 2 peers say that they may produce: peer 1 (term 6) and peer 2 (term 7), but the answers are 1.9 s "
            + "apart: look again"),
    .init(
        "two leases, one of which may not produce",
        reports(
            of:
                .leader(1) {
                    $0.term = 6
                    $0.can = false
                    $0.lease = true
                    $0.reason = .draining
                }, .leader(),
            .follower(3)), .degraded, "producing",
        "ALARM: 2 peers say that they hold the lease: peer 1 (term 6) and peer 2 (term 7); east is producing, peer 2 "
            + "leads, 3 of 3 up, they disagree about the leader"),
    .init(
        "two leaders in one term",
        reports(
            of:
                .leader(1) {
                    $0.can = false
                    $0.reason = .noQuorum
                }, .leader(), .follower(3)), .degraded, "producing",
        "ALARM: peers 1 and 2 both say that they lead in term 7; east is producing: peer 2 still may, though peer 1 "
            + "leads now, 3 of 3 up, peer 1 hears no quorum"),
    .init(
        "a deposed leader still holds its lease while the new one waits for it",
        reports(
            of:
                .leader(1) { $0.term = 6 },
            .leader {
                $0.can = false
                $0.reason = .leaseWait
                $0.leaseRest = 500
            }, .follower(3)), .degraded,
        "producing",
        "east is producing: peer 1 still may, though peer 2 leads now, 3 of 3 up, they disagree about the leader"),
    .init(
        "the leader of the higher term is out of reach",
        reports(
            of:
                .leader(1) {
                    $0.term = 6
                    $0.can = false
                    $0.reason = .noQuorum
                    $0.cutOff = [2, 3]
                })
            + [missing(2, silence)] + reports(of: .follower(3) { $0.cutOff = [1] }), .degraded, "unknown",
        "whether east produces is unknown: peer 2 leads, as others say, but does not answer itself, 2 of 3 "
            + "up, peer 2 unreachable, link down (peer 1)"),
    .init(
        "the named leader denies it",
        reports(
            of:
                .follower(1),
            .follower(2) {
                $0.leader = -1
                $0.reason = .noLeader
            }, .follower(3)), .degraded, "stopped",
        "east cannot produce: no leader, 3 of 3 up"),
    .init(
        "a candidate with a higher term does not hide the leader",
        reports(
            of:
                .follower(1), .leader(),
            .follower(3) {
                $0.term = 9
                $0.leader = -1
                $0.role = .candidate
            }), .degraded,
        "producing", "east is producing, peer 2 leads, 3 of 3 up, peer 3 knows no leader"),
    .init(
        "a lagging peer",
        reports(of: .follower(1) { $0.commit = 99 }, .leader(), .follower(3) { $0.commit = 100 }), .degraded,
        "producing",
        "east is producing, peer 2 leads, 3 of 3 up, peer 1 is 21 entries behind"),
    .init(
        "a peer that commits and does not apply",
        reports(of: .follower(1), .leader(), .follower(3) { $0.applied = 20 }), .degraded, "producing",
        "east is producing, peer 2 leads, 3 of 3 up, peer 3 has applied 20 of 120 committed entries"),
    .init(
        "two links down between peers that are up",
        reports(of: .follower(1) { $0.cutOff = [3] }, .leader(), .follower(3) { $0.cutOff = [1] }), .degraded,
        "producing",
        "east is producing, peer 2 leads, 3 of 3 up, peer 1 has no link to peer 3"),
    .init(
        "epochs differ",
        reports(of: .follower(1) { $0.epoch = 2 }, .leader(), .follower(3)), .degraded, "producing",
        "east is producing, peer 2 leads, 3 of 3 up, they disagree about the epoch"),
    .init(
        "the region's state differs",
        reports(of: .follower(1) { $0.active = false }, .leader(), .follower(3)), .degraded, "producing",
        "east is producing, peer 2 leads, 3 of 3 up, they disagree about the region's state"),
    .init(
        "quorums differ",
        reports(of: .follower(1) { $0.quorum = 3 }, .leader(), .follower(3)), .degraded, "producing",
        "east is producing, peer 2 leads, 3 of 3 up, peer 1 has no links to a quorum without the leader, they disagree about the quorum"
    ),
    .init(
        "a member that the file does not list is in the list",
        reports(
            of:
                .follower(1) { $0.members = [1, 2, 3, 4] }, .leader { $0.members = [1, 2, 3, 4] },
            .follower(3) { $0.members = [1, 2, 3, 4] }), .degraded, "producing",
        "east is producing, peer 2 leads, 3 of 4 up, peer 4 not asked (the file does not list it, though other peers "
            + "hear it), they disagree about the members"),
    .init(
        "may produce, but does not",
        reports(
            of:
                .follower(1) { $0.headAge = 400_000 }, .leader { $0.headAge = 399_000 },
            .follower(3) { $0.headAge = nil }),
        .degraded, "producing",
        "east may produce, but has committed no block for 6 min, peer 2 leads, 3 of 3 up"),
    .init(
        "outside the schedule for days",
        reports(
            of:
                .follower(1) { $0.headAge = nil },
            .leader {
                $0.headAge = 400_000_000
                $0.nodeos = .init(http: "http://127.0.0.1:8888", reachable: true, production: "resumed")
                $0.nodeos?.scheduled = false
            }, .follower(3) { $0.headAge = nil }),
        .well, "producing", "east may produce, but is not in the chain's schedule, peer 2 leads, 3 of 3 up"),
    .init(
        "a new group that has no block yet",
        reports(
            of:
                .follower(1) { $0.head = nil },
            .leader {
                $0.head = nil
                $0.uptime = 2_000
            }, .follower(3) { $0.head = nil }),
        .well, "producing", "east may produce and has no block yet, peer 2 leads, 3 of 3 up"),
    .init(
        "restarted with a head, and no block since",
        reports(
            of:
                .follower(1) { $0.headAge = nil },
            .leader {
                $0.headAge = nil
                $0.uptime = 3000
            }, .follower(3) { $0.headAge = nil }), .well, "producing",
        "east may produce, but has committed no block for 3.0 s, peer 2 leads, 3 of 3 up"),
    .init(
        "may produce without a lease, in a standby region, as a follower",
        reports(
            of:
                .follower(1) {
                    $0.can = true
                    $0.reason = nil
                    $0.lease = false
                    $0.active = false
                },
            .leader {
                $0.can = false
                $0.reason = .regionStandby
                $0.active = false
            },
            .follower(3) { $0.active = false }), .degraded, "producing",
        "ALARM: peer 1 says that it may produce, yet it does not lead, it holds no lease and its region is standby"),
    .init(
        "one height with two committed blocks",
        reports(of: .follower(1) { $0.headID = "0000040aff" }, .leader(), .follower(3)), .degraded, "producing",
        "ALARM: block 1034 is committed with different ids: peer 1 has 0000040aff, peer 2 has 0000040a5c and "
            + "peer 3 has 0000040a5c; east is producing"),
    .init(
        "answers that are no status count as none",
        [
            missing(1, .garbage("it is not JSON")),
            missing(2, .httpError(status: 503, name: "overloaded", message: "")),
            missing(3, .otherSchemaVersion(2)),
        ], .unreachable, "unreachable",
        "east is unreachable, so whether it produces is unknown, peers 1, 2 and 3 unreadable"),
    .init(
        "another peer answers in its place",
        reports(of: .follower(1), .leader()) + [missing(3, .someoneElse(region: "west", id: 3))], .degraded,
        "producing",
        "east is producing, peer 2 leads, 2 of 3 up, peer 3 not found (peer 3 of west answers there, though other peers "
            + "hear it)"),
    .init(
        "nothing answers", [missing(1), missing(2, silence), missing(3)], .unreachable, "unreachable",
        "east is unreachable, so whether it produces is unknown, peers 1 and 3 unreachable (connection refused), peer 2 "
            + "unreachable (no answer within 2000 ms)"),
]
