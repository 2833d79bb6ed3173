// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing
import Vocabulary

@testable import APITypes

/// Equal as JSON, whatever the order of keys: both are read by a reader that knows nothing of our documents.
private func expectJSON(
    _ document: some Encodable, _ expected: String, sourceLocation: SourceLocation = #_sourceLocation
) throws {
    let written = String(decoding: try JSONEncoder.ofDocuments().encode(document), as: UTF8.self)
    let (left, right) = (try AnyJSON(written), try AnyJSON(expected))
    #expect(left == right, "written: \(written)", sourceLocation: sourceLocation)
}

private struct AnyJSON: Equatable {
    var value: JSONValue

    init(_ text: String) throws {
        struct Box: Document { var box: JSONValue }
        value = try Box(json: "{\"box\":\(text)}").box
    }
}

private let id1034 = String(repeating: "0", count: 5) + "40a" + String(repeating: "c", count: 56)

@Suite struct DocumentTests {
    @Test func documentsThatWriteThemselvesEqualTheEncodersOutput() throws {
        let documents: [any Document] = [
            CommitBlockDocument(index: .max, term: 2, blockNum: 3, blockID: "0a"),
            CommitBlockDocument(index: 1, term: 2, blockNum: 3, blockID: "a\""),
            BlockDocument(blockNum: 3, blockID: "0a", block: HexBytes([1, 255])),
        ]
        for document in documents { #expect(try document.json() == Array(JSONEncoder.ofDocuments().encode(document))) }
    }

    private var status: StatusDocument {
        StatusDocument(
            peer: .init(
                id: 1, region: "east", address: "10.0.0.1:9000", api: "10.0.0.1:10000", version: "1.0",
                uptimeMS: 12000, time: UTCInstant(seconds: 0),
                certificates: [
                    .init(use: "api", subject: "/CN=bp1", expiresAt: UTCInstant(unixMilliseconds: 86_400_000))
                ], site: "frankfurt", witness: false, joining: false),
            raft: .init(
                role: .leader, term: 7, leaderID: 1, commitIndex: 120, appliedIndex: 120, lastIndex: 120,
                snapshotIndex: 0, quorumSize: 2, lease: .init(held: true, remainingMS: 712, expiryMS: 750),
                preferredSite: "frankfurt", membersIndex: 93),
            peers: [
                .init(
                    id: 2, address: "10.0.0.2:9000", api: "10.0.0.2:10000", connected: true, lastContactMS: 13,
                    matchIndex: 120, rttMS: 0.4, state: .replicating, site: "helsinki", witness: true,
                    joining: true)
            ],
            production: .init(
                state: .active, activatedEpoch: 1, epoch: 3, paused: false, canProduce: true, reason: nil,
                head: .init(blockNum: 1034, blockID: id1034, committedAt: UTCInstant(unixMilliseconds: 0)),
                control: .nodeos, missedSlots: ["failover": 2, "transfer": 0, "production": 1], turnEndsInMS: 5800),
            evidence: .init(service: "prodha"))
    }

    @Test func statusIsSpelledAsTheReferenceSays() throws {
        try expectJSON(
            status,
            """
            {"schema_version": 1,
             "peer": {"id": 1, "region": "east", "address": "10.0.0.1:9000", "api": "10.0.0.1:10000", "version": "1.0",
                      "uptime_ms": 12000, "time": "1970-01-01T00:00:00.000Z",
                      "certificates": [{"use": "api", "subject": "/CN=bp1", "expires_at": "1970-01-02T00:00:00.000Z"}],
                      "site": "frankfurt", "witness": false, "joining": false},
             "raft": {"role": "leader", "term": 7, "leader_id": 1, "commit_index": 120, "applied_index": 120,
                      "last_index": 120, "snapshot_index": 0, "quorum_size": 2,
                      "lease": {"held": true, "remaining_ms": 712, "expiry_ms": 750}, "preferred_site": "frankfurt",
                      "members_index": 93},
             "peers": [{"id": 2, "address": "10.0.0.2:9000", "api": "10.0.0.2:10000", "connected": true,
                        "last_contact_ms": 13, "match_index": 120, "rtt_ms": 0.4, "state": "replicating",
                        "site": "helsinki", "witness": true, "joining": true}],
             "production": {"region_active": true, "state": "active", "activated_epoch": 1, "switch": null,
                            "last_drill": null, "superseded": null, "epoch": 3, "paused": false, "pause": null, "can_produce": true,
                            "reason": null, "head": {"block_num": 1034, "block_id": "\(id1034)",
                                     "committed_at": "1970-01-01T00:00:00.000Z"},
                            "control": "nodeos", "missed_slots": {"failover": 2, "transfer": 0, "production": 1},
                            "turn_ends_in_ms": 5800, "looks_for_survivor": false, "holds_last_block": false},
             "maintenance": [], "regions": [], "nodeos": null, "transactions": null, "group": null,
             "evidence": {"service": "prodha", "voter": true, "in_quorum": true, "shutting_down": false,
                          "forbidden_by_file": false, "disk_blocked": false, "peers_of_other_groups": [], "disk": null,
                          "nodeos_disks": null, "disk_threshold": null, "file": null, "links": [], "services": [],
                          "clock_offset_ms": null, "authorities": [], "files": null, "snapshots": null, "chain": null,
                          "stay": null}}
            """)
        #expect(try StatusDocument(json: status.json()) == status)
    }

    @Test(arguments: [
        "evidence", "regions", "maintenance", "state", "activated_epoch", "control", "missed_slots",
        "looks_for_survivor",
        "holds_last_block", "time", "certificates", "joining", "members_index", "services", "links",
        "peers_of_other_groups",
    ])
    func aStatusWithoutARequiredMemberIsRefused(member: String) {
        let json = String(decoding: status.json(), as: UTF8.self).replacing("\"\(member)\":", with: "\"other\":")
        let error = #expect(throws: MalformedDocument.self) { try StatusDocument(json: json) }
        #expect(error?.what.hasSuffix("\(member) is missing") == true)
    }

    @Test func otherRegionsAreSpelledAsTheReferenceSays() throws {
        let other = StatusDocument.OtherRegion(
            name: "west", ageMS: 312, held: BlockReference(blockNum: 1034, blockID: id1034),
            peers: [.init(id: 1, ageMS: 312), .init(id: 2, trouble: "refused")])
        try expectJSON(
            other,
            """
            {"name":"west","age_ms":312,"report":null,"held":{"block_num":1034,"block_id":"\(id1034)"},
             "peers":[{"id":1,"age_ms":312,"trouble":null},{"id":2,"age_ms":null,"trouble":"refused"}]}
            """)
        var status = status
        status.regions = [other, .init(name: "north")]
        #expect(try StatusDocument(json: status.json()) == status)
    }

    @Test func aRegionThatWasGivenUpIsSpelledAsTheReferenceSays() throws {
        let givenUp = GivenUpRegion(
            region: "east", epoch: 7,
            known: .init(
                block: BlockReference(blockNum: 1034, blockID: id1034), toldBy: 2, source: .beacon, ageMS: 1200))
        let json = """
            {"region":"east","epoch":7,"known":{"block":{"block_num":1034,"block_id":"\(id1034)"},"told_by":2,"source":"beacon",
             "age_ms":1200}}
            """
        try expectJSON(givenUp, json)
        try expectJSON(GivenUpRegion(region: "east"), #"{"region":"east","epoch":0,"known":null}"#)
        try expectJSON(
            LogEntryDocument.Region(
                epoch: 1_000_000, expects: 2, state: "active", paused: false, givenUp: givenUp),
            """
            {"epoch":1000000,"expects":2,"state":"active","paused":false,"base":null,"act":null,"given_up":\(json)}
            """)
        let request = OperatorRequest(RegionRequest(force: true, givenUp: givenUp))
        #expect(try OperatorRequest<RegionRequest>(json: request.json()) == request)
    }

    @Test func theGroupDocumentIsSpelledAsTheReferenceSays() throws {
        let group = GroupDocument(
            region: "east", peer: 1, peers: [.init(id: 1, ageMS: 0, status: status), .init(id: 2)])
        try expectJSON(
            group,
            """
            {"schema_version": 1, "region": "east", "peer": 1,
             "peers": [{"id": 1, "age_ms": 0, "status": \(String(decoding: status.json(), as: UTF8.self))},
                       {"id": 2, "age_ms": null, "status": null}]}
            """)
        #expect(try GroupDocument(json: group.json()) == group)
        var asked = status
        asked.group = group.peers
        #expect(try StatusDocument(json: asked.json()) == asked)
    }

    @Test func aRemovedPeerDoesNotListItself() {
        var status = status
        #expect(MembersDocument(status).members.map(\.id).contains(status.peer.id))
        status.peer.address = ""
        #expect(MembersDocument(status).members.map(\.id) == status.peers.map(\.id).sorted())
    }

    @Test func transactionsAreSpelledAsTheReferenceSays() throws {
        var status = status
        var transactions = StatusDocument.Transactions()
        transactions.waiting = 3
        transactions.waitingBytes = 1200
        transactions.handedIn = 9
        transactions.committed = 2
        transactions.rejected = 1
        transactions.expired = 4
        transactions.unknown = 5
        transactions.overloaded = 6
        transactions.repeated = 7
        transactions.knownFromBlockNum = 2
        status.transactions = transactions
        try expectJSON(
            status.transactions,
            """
            {"waiting": 3, "waiting_bytes": 1200, "handed_in": 9, "committed": 2, "rejected": 1, "expired": 4,
             "unknown": 5, "overloaded": 6, "repeated": 7, "known_from_block_num": 2, "queue": null}
            """)
        #expect(try StatusDocument(json: status.json()) == status)
        var queue = StatusDocument.Queue()
        queue.name = "trx"
        queue.broker = "amqp://bp@h:5672"
        queue.ackMode = "in_block"
        queue.state = .failing
        queue.reason = "no route"
        (queue.queueSize, queue.waiting) = (20, 1)
        queue.delivered = 9
        queue.redelivered = 2
        queue.committed = 3
        queue.failed = 4
        queue.rejected = 5
        queue.requeued = 6
        try expectJSON(
            queue,
            """
            {"name": "trx", "broker": "amqp://bp@h:5672", "ack_mode": "in_block", "queue_size": 20, "state": "failing",
             "reason": "no route", "waiting": 1, "delivered": 9, "redelivered": 2, "committed": 3, "failed": 4,
             "rejected": 5, "requeued": 6}
            """)
        status.transactions?.queue = queue
        #expect(try StatusDocument(json: status.json()) == status)

        var document = TransactionDocument(transactionID: "ab", state: .committed)
        document.blockNum = 5
        document.blockID = "cd"
        document.blockTime = UTCInstant(unixMilliseconds: 0)
        document.receiptStatus = "executed"
        try expectJSON(
            document,
            """
            {"schema_version": 1, "transaction_id": "ab", "state": "committed", "block_num": 5, "block_id": "cd",
             "block_time": "1970-01-01T00:00:00.000Z", "receipt_status": "executed", "handed_in": null,
             "expiration": null, "not_in_blocks": null}
            """)
        document = TransactionDocument(transactionID: "ab", state: .unknownHere)
        document.handedIn = true
        document.expiration = UTCInstant(unixMilliseconds: 1000)
        document.notInBlocks = BlockRange(from: 2, to: 9, toTime: UTCInstant(unixMilliseconds: 500))
        try expectJSON(
            document,
            """
            {"schema_version": 1, "transaction_id": "ab", "state": "unknown", "block_num": null, "block_id": null,
             "block_time": null, "receipt_status": null, "handed_in": true, "expiration": "1970-01-01T00:00:01.000Z",
             "not_in_blocks": {"from": 2, "to": 9, "to_time": "1970-01-01T00:00:00.500Z"}}
            """)
        #expect(try TransactionDocument(json: document.json()) == document)
    }

    @Test func diagnosticDocumentsAreSpelledAsTheReferenceSays() throws {
        let log = DaemonLogDocument(region: "east", peer: 1, dropped: 3, lines: ["info runs"])
        try expectJSON(
            log, #"{"schema_version": 1, "region": "east", "peer": 1, "dropped": 3, "lines": ["info runs"]}"#)
        #expect(try DaemonLogDocument(json: log.json()) == log)
        let configuration = ConfigurationDocument(
            region: "east", peer: 1, file: "group.json", configuration: ["self": .integer(1)])
        try expectJSON(
            configuration,
            #"{"schema_version": 1, "region": "east", "peer": 1, "file": "group.json", "configuration": {"self": 1}}"#)
        #expect(try ConfigurationDocument(json: configuration.json()) == configuration)
    }

    @Test func nodeosIsSpelledAsTheReferenceSays() throws {
        var nodeos = StatusDocument.Nodeos(
            http: "http://127.0.0.1:8888", reachable: true, condition: "behind", production: "paused")
        nodeos.chainID = "cf05"
        nodeos.head = BlockReference(blockNum: 1030, blockID: "0000")
        nodeos.lastIrreversibleBlockNum = 1029
        nodeos.distance = 4
        nodeos.clockOffsetMS = 6000
        nodeos.problem = "paused: late"
        var signer = StatusDocument.Signer(publicKeys: ["EOS1", "PUB_R1_2"])
        signer.signed = 3
        signer.repeated = 1
        signer.unused = 2
        signer.refused = ["not_leader": 7]
        signer.outstanding = true
        nodeos.signer = signer
        var link = StatusDocument.P2P.Link(number: 1, outside: "10.0.0.9:1", direction: "in")
        link.up = true
        link.bytesIn = 5
        link.bytesOut = 6
        link.held = 2
        link.released = 1
        var p2p = StatusDocument.P2P()
        p2p.links = [link]
        p2p.peers = [.init(address: "10.0.0.2:9")]
        p2p.peers[0].failures = 4
        p2p.peers[0].lastFailure = "refused"
        p2p.held = 2
        p2p.released = 1
        p2p.dropped = ["above_committed_head": 1]
        nodeos.p2p = p2p
        nodeos.finalizers = [
            .init(publicKey: "PUB_BLS_1", lastVoteBlockNum: 1030, lastVoteMS: Milliseconds(12), shared: false)
        ]
        var activation = StatusDocument.FinalizerActivation(finalizerKey: "PUB_BLS_1", state: .active)
        activation.transactionID = "ab01"
        nodeos.finalizerActivation = activation
        nodeos.scheduled = true
        nodeos.scheduledForMS = Milliseconds(40)
        nodeos.signedElsewhere = BlockReference(blockNum: 1000, blockID: "0001")
        nodeos.announcedHead = .init(blockNum: 1040, by: "10.0.0.9:9876")
        var status = status
        status.nodeos = nodeos
        try expectJSON(
            nodeos,
            """
            {"http": "http://127.0.0.1:8888", "reachable": true, "condition": "behind", "production": "paused",
             "chain_id": "cf05", "head": {"block_num": 1030, "block_id": "0000"}, "last_irreversible_block_num": 1029,
             "distance": 4, "clock_offset_ms": 6000, "problem": "paused: late",
             "announced_head": {"block_num": 1040, "by": "10.0.0.9:9876"},
             "scheduled": true, "scheduled_for_ms": 40, "signed_elsewhere": {"block_num": 1000, "block_id": "0001"},
             "signer": {"public_key": "EOS1", "public_keys": ["EOS1", "PUB_R1_2"], "signed": 3, "repeated": 1, "refused": {"not_leader": 7}, "malformed": 0,
                        "outstanding": true, "unused": 2},
             "p2p": {"links": [{"number": 1, "outside": "10.0.0.9:1", "direction": "in", "up": true, "bytes_in": 5,
                                "bytes_out": 6, "held": 2, "released": 1, "queued_bytes": 0}],
                     "peers": [{"address": "10.0.0.2:9", "linked": false, "failures": 4, "last_failure": "refused"}],
                     "held": 2, "released": 1, "duplicates": 0, "dropped": {"above_committed_head": 1}},
             "finalizers": [{"public_key": "PUB_BLS_1", "last_vote_block_num": 1030, "last_vote_ms": 12, "shared": false}],
             "finalizer_activation": {"finalizer_key": "PUB_BLS_1", "state": "active", "transaction_id": "ab01",
                                      "problem": null}}
            """)
        #expect(try StatusDocument(json: status.json()) == status)
    }

    @Test func anUnknownValueIsNullAndNotOmitted() throws {
        var status = status
        status.production.head = nil
        status.peers[0].lastContactMS = nil
        status.peers[0].matchIndex = nil
        status.peers[0].rttMS = nil
        let text = String(decoding: status.json(), as: UTF8.self)
        for field in ["reason", "nodeos", "head", "last_contact_ms", "match_index", "rtt_ms"] {
            #expect(text.contains("\"\(field)\":null"), "\(field) in \(text)")
        }
        #expect(try StatusDocument(json: text) == status)
    }

    @Test func getInfoAndTakeLeadershipHaveExactlyTheFieldsOfTaurus() throws {
        try expectJSON(
            GetInfoDocument(
                isActiveRaftCluster: true, quorumSize: 2, lastCommittedBlockNum: 7, leaderID: -1,
                peers: [.init(id: 1, address: "a:1", listeningPort: 1)]),
            """
            {"is_active_raft_cluster": true, "quorum_size": 2, "last_committed_block_num": 7, "leader_id": -1,
             "peers": [{"id": 1, "address": "a:1", "listening_port": 1}]}
            """)
        try expectJSON(TakeLeadershipDocument(success: true, info: "ok"), #"{"success": true, "info": "ok"}"#)
    }

    @Test func smallDocumentsAreSpelledAsTheReferenceSays() throws {
        let reference = BlockReference(blockNum: 1034, blockID: id1034)
        try expectJSON(
            CanProduceDocument(canProduce: false, reason: .leaseWait, leaseRemainingMS: 12.3456, head: reference),
            """
            {"schema_version": 1, "can_produce": false, "reason": "lease_wait", "lease_remaining_ms": 12.346,
             "head": {"block_num": 1034, "block_id": "\(id1034)"}}
            """)
        try expectJSON(
            CanProduceDocument(canProduce: true, leaseRemainingMS: 700),
            #"{"schema_version":1,"can_produce":true,"reason":null,"lease_remaining_ms":700,"head":null}"#)
        try expectJSON(CommitBlockRequest(block: HexBytes([0, 0xab])), #"{"block": "00ab"}"#)
        try expectJSON(
            CommitBlockDocument(index: 9, term: 2, blockNum: 1034, blockID: id1034),
            #"{"schema_version":1,"index":9,"term":2,"block_num":1034,"block_id":"\#(id1034)"}"#)
        try expectJSON(
            CheckBlockRequest(blockNum: 1, blockID: "aa", previous: "bb"),
            #"{"block_num":1,"block_id":"aa","previous":"bb"}"#)
        try expectJSON(
            CheckBlockDocument(accept: true), #"{"schema_version":1,"accept":true,"reason":null}"#)
        try expectJSON(
            CheckBlockDocument(accept: false, reason: .conflictsWithHead),
            #"{"schema_version":1,"accept":false,"reason":"conflicts_with_head"}"#)
        try expectJSON(
            BlockDocument(blockNum: 1, blockID: "aa", block: HexBytes([1, 2, 3])),
            #"{"schema_version":1,"block_num":1,"block_id":"aa","block":"010203"}"#)
        try expectJSON(
            WaitBlockDocument(blockNum: 1, blockID: "aa"), #"{"schema_version":1,"block_num":1,"block_id":"aa"}"#)
        try expectJSON(OperatorRequest(TransferRequest(to: 3)), #"{"to":3,"operation":null,"who":null,"reason":null}"#)
        try expectJSON(
            OperatorRequest(TransferRequest(site: "helsinki")),
            #"{"to":null,"site":"helsinki","operation":null,"who":null,"reason":null}"#)
        try expectJSON(TransferDocument(leaderID: 3, term: 8), #"{"schema_version":1,"leader_id":3,"term":8}"#)
        try expectJSON(
            HealthDocument(healthy: false, reason: .noQuorum),
            #"{"schema_version":1,"healthy":false,"reason":"no_quorum","check":null}"#)
    }

    @Test func operatorDocumentsAreSpelledAsTheReferenceSays() throws {
        let act = OperatorAct(
            operation: "pause-1", who: "alice@bp1", from: "10.0.0.1", reason: "disk",
            at: 0)
        let actJSON =
            #"{"operation":"pause-1","who":"alice@bp1","from":"10.0.0.1","reason":"disk","at":"1970-01-01T00:00:00.000Z"}"#
        try expectJSON(act, actJSON)
        // An empty body is valid, and so is a minimal one as scripts write it.
        #expect(try OperatorRequest(json: "{}") == OperatorRequest(RegionRequest()))
        #expect(
            try OperatorRequest(json: #"{"peer":2,"on":true}"#)
                == OperatorRequest(MaintenanceRequest(peer: 2, on: true)))
        #expect(try OperatorRequest(json: "{}") == OperatorRequest(TransferRequest()))
        try expectJSON(
            OperatorRequest(RegionRequest(expects: 4), RequestMetadata(operation: "a", who: "b", reason: "c")),
            """
            {"expects":4,"epoch":null,"state":null,"base":null,"switch":null,"renew":null,"force":null,"given_up":null,"operation":"a",
             "who":"b","reason":"c"}
            """)
        try expectJSON(
            RegionDocument(
                changed: true, epoch: 5, state: .active, paused: true, activatedEpoch: 1, index: 9,
                head: BlockReference(blockNum: 1034, blockID: id1034)),
            """
            {"schema_version":1,"changed":true,"epoch":5,"region_active":true,"state":"active","paused":true,
             "activated_epoch":1,"switch":null,"index":9,
             "head":{"block_num":1034,"block_id":"\(id1034)"}}
            """)
        try expectJSON(
            MaintenanceDocument(changed: false, peer: 2, on: true, index: nil, leaderID: 1),
            #"{"schema_version":1,"changed":false,"peer":2,"on":true,"index":null,"leader_id":1}"#)
        try expectJSON(
            HistoryDocument(
                region: "east",
                entries: [
                    HistoryEntry(
                        index: 7, term: 2, epoch: 3, at: UTCInstant(unixMilliseconds: 0), event: .transfer, peer: 2,
                        act: act, result: .failed, outcome: "peer 1 leads", durationMS: 12)
                ]),
            """
            {"schema_version":1,"region":"east","entries":[{"index":7,"term":2,"epoch":3,"at":"1970-01-01T00:00:00.000Z",
             "event":"transfer","peer":2,"base":null,"given_up":null,"about":null,"act":\(actJSON),"result":"failed","outcome":"peer 1 leads",
             "slots":null,"duration_ms":12}], "missed_slots": null}
            """)
    }

    @Test func onlyBlocksInTheLogHaveTheFieldsOfABlock() throws {
        let page = LogDocument(
            firstIndex: 1, lastIndex: 2, commitIndex: 2,
            entries: [
                LogEntryDocument(index: 1, term: 1, kind: .noop, size: 0),
                LogEntryDocument(
                    index: 2, term: 1, kind: .block, size: 210,
                    block: .init(
                        number: 5, id: "aa", previous: "bb", producer: "alice",
                        timestamp: UTCInstant(unixMilliseconds: 1_769_903_999_500))),
            ])
        try expectJSON(
            page,
            """
            {"schema_version": 1, "first_index": 1, "last_index": 2, "commit_index": 2, "entries": [
              {"index": 1, "term": 1, "kind": "noop", "size": 0},
              {"index": 2, "term": 1, "kind": "block", "size": 210, "num": 5, "id": "aa", "previous": "bb",
               "producer": "alice", "timestamp": "2026-01-31T23:59:59.500Z"}]}
            """)
        #expect(try LogDocument(json: page.json()) == page)
    }

    @Test func errorsHaveTheFormOfNodeos() throws {
        try expectJSON(
            ErrorDocument(
                CommitBlockReason(.notLeader).error, message: "peer 2 leads",
                details: ["leader_id": 2, "nested": ["a": [1, 2.5, nil, true, "x"]]]),
            """
            {"code": 409, "message": "peer 2 leads", "error": {"name": "not_leader",
             "what": "\(CommitBlockReason(.notLeader).message)",
             "details": {"leader_id": 2, "nested": {"a": [1, 2.5, null, true, "x"]}}}}
            """)
        let nodeos = try ErrorDocument(
            json: #"{"code":500,"message":"x","error":{"code":3050003,"name":"n","what":"w","details":[{"file":"f"}]}}"#
        )
        #expect(nodeos.error.details == ["details": [["file": "f"]]])
    }

    @Test func aPeerOfANewerVersionIsUnderstood() throws {
        let text = String(decoding: status.json(), as: UTF8.self)
            .replacing("\"role\":\"leader\"", with: "\"role\":\"learner\",\"later\":[1,{\"x\":null}]")
            .replacing("\"reason\":null", with: "\"reason\":\"moon_phase\"")
            .replacing("\"state\":\"replicating\"", with: "\"state\":\"witnessing\"")
            .replacing("\"schema_version\":1", with: "\"schema_version\":2")
        let newer = try StatusDocument(json: text)
        #expect(newer.schemaVersion == 2)
        #expect(newer.raft.role == .init(rawValue: "learner"))
        #expect(newer.peers[0].state == .init(rawValue: "witnessing"))
        #expect(newer.production.reason == .init(rawValue: "moon_phase"))
        #expect(newer.production.reason?.message.contains("moon_phase") == true)
        #expect(String(decoding: newer.json(), as: UTF8.self).contains("\"moon_phase\""))
        #expect(!CommitBlockReason(rawValue: "later").isFinal)
    }

    @Test func aMissingMemberCountsAsNull() throws {
        let read = try CanProduceDocument(json: #"{"can_produce":false,"lease_remaining_ms":0}"#)
        #expect(read.schemaVersion == 1 && read.reason == nil && read.head == nil)
    }

    @Test func aBrokenDocumentIsRefusedByTheNameOfItsField() {
        let cases: [(String, String)] = [
            ("", "it is not JSON"), ("nonsense", "it is not JSON"), ("{\"block\":", "it is not JSON"),
            ("[]", "the document has the wrong type"), ("{}", "block is missing"),
            ("{\"block\":null}", "block is null"), ("{\"block\":5}", "block has the wrong type"),
            ("{\"block\":\"abc\"}", "block: the hex has 3 digits, which is no whole number of bytes"),
            ("{\"block\":\"ab0x\"}", "block: 'x' at position 3 is not a hex digit"),
        ]
        for (json, what) in cases {
            let error = #expect(throws: MalformedDocument.self) { try CommitBlockRequest(json: json) }
            #expect(error?.what == what)
        }
        let error = #expect(throws: MalformedDocument.self) {
            try GetInfoDocument(
                json: """
                    {"is_active_raft_cluster": true, "quorum_size": 2, "last_committed_block_num": 7, "leader_id": -1,
                     "peers": [{"id": 1, "address": "a:1"}]}
                    """)
        }
        #expect(error?.what == "peers[0].listening_port is missing")
    }

    @Test func aDecodingErrorIsOneShortPrintableLine() throws {
        for text in ["20\\n\\u001b[2J\\u202e", String(repeating: "9", count: 9999)] {
            let json = """
                {"first_index": 1, "last_index": 1, "commit_index": 1, "entries": [{"index": 1, "term": 1, "size": 1,
                 "kind": "block", "num": 1, "id": "", "previous": "", "producer": "", "timestamp": "\(text)"}]}
                """
            let error = try #require(throws: MalformedDocument.self) { try LogDocument(json: json) }
            #expect(error.what.hasPrefix("entries[0].timestamp: "))
            #expect(error.what.utf8.allSatisfy { $0 >= 0x20 && $0 < 0x7f })
            #expect(error.what.utf8.count < 500)
        }
    }
}

@Suite struct ReasonTests {
    @Test func reasonsAreTheReferencesAndEachSaysWhatToDo() {
        #expect(
            CanProduceReason.known.map(\.rawValue) == [
                "not_leader", "no_leader", "no_quorum", "lease_expired", "lease_wait", "term_not_applied",
                "region_standby", "region_paused", "region_unconfirmed", "regions_in_conflict", "asking_members",
                "other_signer", "group_superseded", "nodeos_unreachable",
                "nodeos_behind", "nodeos_diverged", "nodeos_wrong_chain", "nodeos_clock_off", "nodeos_paused",
                "nodeos_signer_failed", "nodeos_unsupported", "nodeos_without_votes", "nodeos_other_producers",
                "nodeos_link_past_gate", "witness", "draining",
                "shutting_down",
            ])
        let commit = Set(CommitBlockReason.known.map(\.rawValue))
        #expect(
            commit.isSuperset(of: [
                "not_leader", "no_quorum", "lease_expired", "region_standby", "region_paused", "conflicts_with_head",
                "unlinkable", "stale", "leadership_lost", "lease_wait", "term_not_applied", "draining", "overloaded",
            ]))
        let messages =
            CanProduceReason.known.map(\.message) + CommitBlockReason.known.map(\.message)
            + ErrorKind.catalogue.map(\.what)
        for message in messages { #expect(message.hasSuffix(".") && message.count > 20, "\(message)") }
    }

    /// A block that is reported as refused must never be committed later.
    @Test func onlyLostLeadershipLeavesTheOutcomeOpen() {
        for reason in CommitBlockReason.known {
            #expect(reason.isFinal == (reason != .leadershipLost))
            #expect(reason.message.contains("unknown") == (reason == .leadershipLost))
            #expect(reason.error.status == 409)
        }
    }

    @Test func everyErrorNameHasOneMeaning() {
        let seen = Dictionary(grouping: ErrorKind.catalogue, by: { "\($0.name) \($0.status)" })
        for (name, kinds) in seen where kinds.count > 1 {
            #expect(["not_leader 409", "no_quorum 409"].contains(name), "\(name) is there twice")
        }
        for kind in ErrorKind.catalogue { #expect((400...599).contains(kind.status)) }
    }
}

@Suite struct CommitBlockBodyTests {
    private func read(_ text: String) throws -> [UInt8] {
        try Array(text.utf8).withUnsafeBytes { try CommitBlockRequest(body: $0) }.block.bytes
    }

    /// The fast path must accept and refuse the same bodies as the general decoder.
    @Test func theFastPathAgreesWithTheJSONDecoder() throws {
        for text in [
            #"{"block":"00ab"}"#, " \n{\t\"block\" :\r\n \"00AB\" }\n", #"{"block":"00ab","more":{"x":"}"}}"#,
            #"{"more":1,"block":"00ab"}"#, #"{"block":"\u0030\u0030ab"}"#,
        ] {
            #expect(try read(text) == [0, 0xab], "\(text)")
        }
        #expect(try read(#"{"block":""}"#) == [])
        for text in [
            "", "{", "}", "\"", "{\"block\":\"}", "{\"block\":\"", "{\"block\":}", #"{"block":"00ab""#,
            #"{"block":"00ab"}}"#,
            #"{"block":"0"}"#, #"{"block":"0g"}"#, #"{"Block":"00"}"#, #"{"block":"00"} x"#, #"{"block":"00","a":"b"#,
        ] {
            #expect(throws: MalformedDocument.self, "\(text)") { try read(text) }
        }
    }

    /// The answer to a commit is written without the JSON encoder, so it must be compared with the encoder's output.
    @Test(arguments: [0, 1, UInt64(UInt32.max), .max])
    func aCommitIsAnsweredAsTheEncoderWould(number: UInt64) throws {
        let document = CommitBlockDocument(
            index: number, term: number / 2, blockNum: UInt32(truncatingIfNeeded: number), blockID: id1034)
        func encoded(_ document: some Document) -> [UInt8] { document.json() }
        #expect(document.json() == encoded(document))
        #expect(try CommitBlockDocument(json: document.json()) == document)
    }
}
