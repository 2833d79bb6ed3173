// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Foundation
import Testing
import Vocabulary

@testable import Checks
@testable import Operations
@testable import StatusFixtures

@Suite struct CheckTests {
    private static let act = OperatorAct(operation: "x", who: "alice", from: "", reason: "", at: 0)

    private static func tested(_ change: (inout StatusDocument.ProductionTest) -> Void) -> Group {
        var test = StatusDocument.ProductionTest()
        change(&test)
        return Group { [test] in $0.chain.productionTest = test }
    }

    /// For each check, groups in which it must fail, and a part of the finding.
    static let faulty: [(check: String, text: String, group: Group)] = ofPeers + ofNodeos + ofGroups

    private static let ofPeers: [(check: String, text: String, group: Group)] = [
        ("running", "shutting down", Group { $0.peers[0].evidence.shuttingDown = true }),
        ("group_current", "survivor", Group { $0.peers[0].production.reason = .groupSuperseded }),
        ("disk_writes", "full", Group { $0.peers[0].evidence.diskBlocked = true }),
        ("disk_speed", "a write takes 700 ms", Group { $0.peers[0].evidence.writeMS = 700 }),
        ("vote", "no vote", Group { $0.peers[0].evidence.voter = false }),
        ("in_quorum", "no leader", Group { $0.peers[0].evidence.inQuorum = false }),
        ("file_allows", "is_active_raft_cluster", Group { $0.peers[0].evidence.forbiddenByFile = true }),
        ("maintenance", "maintenance", Group { $0.everywhere { $0.maintenance = [.init(peer: 1, act: act)] } }),
        ("spare_quorum", "without the leader", Group { $0.cut(1, 3) }),
        ("peer_links", "peer 3", Group { $0.cut(1, 3) }),
        ("log", "21 entries behind", Group { $0.peers[0].raft.commitIndex = 99 }),
        ("log", "applied 99 of 120", Group { $0.peers[0].raft.appliedIndex = 99 }),
        ("clock", "300 ms behind", Group { $0.peers[0].evidence.clockOffsetMS = -300 }),
        ("clock", "nodeos's clock is 2.0 s ahead", Group { $0.peers[0].nodeos?.clockOffsetMS = 2000 }),
        ("disk_space", "900 MiB", Group { $0.peers[0].evidence.disk?.freeBytes = 900 << 20 }),
        (
            "stop_timeout", "kills the unit nodeos 90 s after a stop, and nodeos may need 17 min",
            Group {
                $0.peers[0].evidence.stopLimit = StopLimit(unit: "nodeos", timeoutMS: 90_000)
                $0.peers[0].evidence.stateFile = .init(bytes: 95 << 30, inMemory: false)
            }
        ),
        ("snapshot_pause", "busy with a snapshot, for 3 min", Group { $0.writeSnapshot(forMinutes: 3) }),
        ("snapshot_runs", "has failed on peer 1: no room", Group { $0.failSnapshots(forHours: 0, refused: false) }),
        (
            "certificates", "expires in 13 d",
            Group { $0.peers[0].peer.certificates[0].expiresAt = PeerFixture.inDays(13) }
        ),
        (
            "certificates", "authority for other peers has expired",
            Group {
                $0.peers[0].evidence.authorities = [.init(use: "peers", subject: "", expiresAt: PeerFixture.inDays(-1))]
            }
        ),
        ("files", "reload", Group { $0.peers[0].evidence.files?.changed = ["api.token_file"] }),
        ("files", "would not start", Group { $0.peers[0].evidence.files?.problem = "no such file" }),
        (
            "queue", "may get no messages",
            Group { group in
                var queue = StatusDocument.Queue()
                (queue.state, queue.reason) = (.consuming, "no other node answers")
                group.peers[0].transactions = .init()
                group.peers[0].transactions?.queue = queue
            }
        ),
        (
            "queue", "cannot use the broker: no right to publish",
            Group { group in
                var queue = StatusDocument.Queue()
                (queue.state, queue.brokerProblem) = (.consuming, "no right to publish")
                group.peers[0].transactions = .init()
                group.peers[0].transactions?.queue = queue
            }
        ),
        (
            "queue", "cannot consume",
            Group { group in
                var queue = StatusDocument.Queue()
                queue.state = .failing
                group.peers[0].transactions = .init()
                group.peers[0].transactions?.queue = queue
            }
        ),
    ]

    private static let ofNodeos: [(check: String, text: String, group: Group)] = [
        ("producer_guarded", "no producer has called", Group { $0.peers[0].production.control = .nobody }),
        ("nodeos_answers", "does not answer", Group { $0.peers[0].nodeos?.reachable = false }),
        ("nodeos_fits", "another chain", Group { $0.peers[0].nodeos?.condition = .wrongChain }),
        ("nodeos_fits", "other producers", Group { $0.chain.obstacle = .nodeosOtherProducers }),
        (
            "nodeos_branch", "branch",
            Group { ($0.peers[0].nodeos!.condition, $0.peers[0].evidence.chain!.steady) = (.diverged, false) }
        ),
        ("p2p_node", "127.0.0.1:9", Group { $0.chain.unreachedNode = "127.0.0.1:9" }),
        (
            "state_space", "200 MiB of 1024 MiB",
            Group { $0.chain.stateDatabase = .init(freeBytes: 200 << 20, totalBytes: 1 << 30) }
        ),
        ("reboots", "/etc/apt/apt.conf", Group { $0.peers[0].evidence.automaticReboot = "/etc/apt/apt.conf" }),
        ("nodeos_tried", "v2.1.0", Group { $0.chain.version = "v2.1.0" }),
        ("nodeos_head", "5 blocks behind", Group { $0.chain.lagBlocks = 5 }),
        (
            "nodeos_head", "7 blocks behind",
            Group { ($0.peers[0].nodeos!.condition, $0.peers[0].nodeos!.distance) = (.behind, 7) }
        ),
        ("nodeos_obeys", "asked for no signature", Group { $0.chain.emptySlots = .init(requests: .missing, key: nil) }),
        ("signer", "EOS7", Group { $0.chain.emptySlots = .init(requests: .unknownKey, key: "EOS7") }),
        (
            "production_test", "no signature in its production test",
            tested { $0.failure = .init(requests: .missing, key: nil) }
        ),
        ("production_test", "did not wait", tested { $0.failure = .init(requests: .abandoned, key: "EOS7") }),
        ("spare_tested", "no production test yet", tested { _ in }),
        ("spare_tested", "when it last led", tested { ($0.failedBefore, $0.proved) = (true, true) }),
        ("spare_tested", "not in the schedule", tested { $0.hindrance = .notScheduled }),
        ("nodeos_obeys", "hangs", Group { $0.chain.steady = false }),
        ("p2p_links", "no p2p link", Group { $0.chain.linkedNodes = [] }),
        ("p2p_links", "outside the group", Group { $0.chain.linkedNodes = ["node2", "node3"] }),
        (
            "p2p_peers", "seed:9876",
            Group { group in
                group.peers[0].nodeos?.p2p?.peers = [.init(address: "seed:9876")]
                group.peers[0].nodeos?.p2p?.peers[0].failures = 2
            }
        ),
        (
            "p2p_fork", "api:9876 are on different forks",
            Group {
                ($0.peers[0].nodeos!.p2p!.peers, $0.chain.forkedNodes) = ([.init(address: "api:9876")], ["api:9876"])
            }
        ),
        ("p2p_gate", "seed:9876", Group { $0.chain.linksPastGate = ["seed:9876"] }),
        ("signer", "locked", Group { $0.chain.signerTest = .init(problem: "locked") }),
        (
            "producer_key", "block signing key of bp in the pending schedule, EOS8",
            Group {
                $0.chain.authorities?.append(
                    .init(producer: "bp", stage: "pending", threshold: 2, weight: 1, missingKeys: ["EOS8"]))
            }
        ),
        ("finalizer_key", "not registered", Group { $0.chain.finalizerRegistered = false }),
        ("finalizer_key", "another nodeos", Group { $0.peers[1].nodeos?.finalizers[0].shared = true }),
        ("finalizer_activation", "bp has too little CPU", Group { $0.chain.activationTest?.obstacle = .noCPU }),
        ("first_checks", "has not finished", Group { $0.chain.awaitsFirstChecks = true }),
        ("finalizer_votes", "no finalizer votes", Group { $0.chain.blocksWithoutVotes = 13 }),
    ]

    private static let ofGroups: [(check: String, text: String, group: Group)] = [
        (
            "one_group", "peers 2 and 3 have other data than peer 1",
            Group { $0.peers[0].evidence.peersOfOtherGroups = [2, 3] }
        ),
        (
            "one_process", "10.0.0.3 and 10.0.0.9: one is a copy",
            Group { $0.peers[0].evidence.links = [.init(peer: 3, copies: ["10.0.0.3:1", "10.0.0.9:2"])] }
        ),
        (
            "shared_configuration", "the shared configuration of peers 2 and 3 differs",
            Group { $0.peers[0].shared = .init(digest: "ab", version: 1) }
        ),
        (
            "shared_configuration", "ignores the group's settings",
            Group { $0.everywhere { $0.shared = .init(digest: "ab", version: 1, problem: "no such site") } }
        ),
        ("independent", "only usable finalizer key", Group { $0.everywhere { $0.nodeos?.finalizerActivation = nil } }),
        (
            "snapshots", "no peer keeps a snapshot",
            Group { $0.everywhere { $0.evidence.snapshots = .init(count: 0, newest: nil) } }
        ),
        ("safety", "may produce", Group { $0.peers[0].production.canProduce = true }),
        (
            "production", "cannot produce",
            Group { ($0.peers[1].production.canProduce, $0.peers[1].production.reason) = (false, .noQuorum) }
        ),
        (
            "lost_transactions", "lacks 3 transactions",
            Group { $0.peers[0].production.lostTransactions = [.init(epoch: 1_000_000, count: 3)] }
        ),
        ("quorum", "fewer", Group { $0.silent = [1, 3] }),
        ("peers_answer", "peer 3", Group { $0.silent = [3] }),
        ("peers_agree", "epoch", Group { $0.peers[0].production.epoch = 9 }),
        ("region_active", "nothing produces", standby),
        ("chain_advances", "21 s old", Group { $0.everywhere { $0.evidence.chain?.headAgeMS = 21_000 } }),
        ("chain_final", "61 s", Group { $0.chain.irreversibleAgeMS = 61_000 }),
        ("chain_final", "4 min", Group { $0.beforeSavanna(irreversibleAge: 253_000) }),
        ("last_turn", "dropped", Group { $0.peers[1].evidence.chain?.turns[1].kept = 0 }),
        ("short_turns", "lost 4 and 4", Group { $0.chain.turns = PeerFixture.turns(kept: 8, 8) }),
        (
            "blocks_made", "no block for",
            Group { $0.everywhere { $0.production.head?.committedAt = PeerFixture.inDays(-1) } }
        ),
        ("producer_registered", "bq", Group { $0.everywhere { $0.evidence.chain?.unregistered = ["bq"] } }),
        ("finalizer_active", "no living nodeos", Group { $0.peers[1].nodeos?.finalizers[0].lastVoteBlockNum -= 13 }),
        (
            "finalizer_active", "no key of bp",
            Group { $0.peers[1].evidence.chain?.activeFinalizers?[0].publicKey = nil }
        ),
        ("successor", "no peer is ready", Group { $0.cut(1, 3) }),
        (
            "hand_over", "peer 2 keeps the lead",
            Group {
                $0.peers[1].evidence.stay = .init(
                    reason: "backs_off", text: "keeps the lead", remedy: "prodha transfer 3")
            }
        ),
        ("nodeos_versions", "peer 1 has v5.0.3", Group { $0.chain.version = "v5.0.3" }),
        (
            "queue_size", "20 at peer 1; 1000 at peer 2",
            Group { group in
                for (index, size) in [20, 1000].enumerated() {
                    group.peers[index].transactions = .init()
                    group.peers[index].transactions?.queue = .init()
                    group.peers[index].transactions?.queue?.queueSize = size
                }
            }
        ),
        ("nodeos_lists", "peers 2 and 3 have 5e8f", Group { $0.chain.blockLists = "77aa" }),
    ]

    static let standby = Group {
        $0.everywhere { status in
            (status.production.regionActive, status.production.canProduce) = (false, false)
            (status.production.state, status.production.activatedEpoch) = (.standby, 1)
            status.production.reason = status.raft.role == .leader ? .regionStandby : .notLeader
        }
    }

    @Test(arguments: faulty.indices) func aFaultyGroupFailsItsCheck(_ index: Int) throws {
        let (name, text, group) = Self.faulty[index]
        let view = group.view
        let findings = view.regions[0].findings
        let finding = try #require(findings.first { $0.check.name == name }, "\(name): \(group.status)")
        #expect(finding.sentence.contains(text) && !finding.remedy.contains("{"), "\(finding.sentence)")
        #expect(view.exitCode == (finding.check.severity == .note ? 0 : 2))
        #expect(view.doctor(width: 1000).contains(finding.cause.map { "follows from: \($0.check)" } ?? finding.remedy))
        #expect(!findings.contains { $0.remedy.contains(/\bID\b|its file|its machine/) })
        #expect(wrapped(view.headline, width: 80).count <= 2)
        for output in [view.status(width: 80), view.doctor(width: 80)] {
            #expect(output.split(separator: "\n").allSatisfy { $0.count <= 80 }, "\(output)")
        }
    }

    @Test(arguments: faulty.indices) func aMainNetworksHostsAndHeightsFit80Columns(_ index: Int) {
        var group = Self.faulty[index].group
        group.hasLongNames = true
        let lines = group.status.split(separator: "\n")
        #expect(lines.allSatisfy { $0.count <= 80 }, "\(group.status)")
        #expect(
            lines.contains { $0.contains(" \(Group.longName(of: 2)):9988 ") && $0.contains(" 412345678 ") },
            "\(group.status)")
    }

    @Test(arguments: [
        ("v4.1.0-dev", nil), ("v5.0.3wax02", nil), ("v1.0.5", nil), ("v1.2.2", nil), ("v2.0.0-dev1", nil),
        ("v5.1.0", "only up to Leap 5.0.3"), ("v1.2.3", "only up to Spring 1.2.2"),
        ("v1.3.0wax01", "only up to Spring 1.2.2"), ("v1.4.1", "only up to Spring 1.2.2"),
        ("v1.10.0", "only up to Spring 1.2.2"), ("v2.0.0-rc1", "only up to Spring 2.0.0-dev"),
        ("v2.0.1-dev", "only up to Spring 2.0.0-dev"), ("v6.0.0", "with no such version"),
        ("unknown", "with no such version"), ("", "with no such version"),
    ])
    func onlyDoctorNotesANodeosThatIsNewerThanAnyTried(_ version: String, _ note: String?) {
        let group = Group { $0.everywhere { $0.evidence.chain?.version = version } }
        #expect(group.doctor(width: 1000).contains("and prodha was tried \(note ?? "")") == (note != nil))
        #expect(!group.status.contains("tried") && group.view.exitCode == 0, "\(group.status)")
    }

    @Test func aGroupThatFindsOtherProducersClaimsNeitherTheirTurnsNorTheirKeys() {
        func group(_ obstacle: CanProduceReason?) -> Group {
            Group { group in
                group.everywhere { peer in
                    (peer.evidence.chain!.obstacle, peer.evidence.chain!.amongOthers) = (obstacle, false)
                    peer.evidence.chain?.nextTurnInMS = nil
                    peer.evidence.chain?.authorities = [
                        .init(producer: "other", stage: "active", threshold: 1, weight: 0, missingKeys: ["EOS8"])
                    ]
                }
            }
        }
        for claim in ["every turn is the producer's", "EOS8"] {
            #expect(group(nil).status.contains(claim) && !group(.nodeosOtherProducers).status.contains(claim))
        }
    }

    @Test func aLonePeerIsNotToldToGoOnBesideASecondGroup() {
        var group = Group { for id in [2, 3] { $0.kill(id) } }
        group.loseLeader(1)
        func refusal() -> FailureCause? {
            guard case .failure(let error) = group.view.regions[0].survivor(isForced: false) else { return nil }
            return error.cause
        }
        #expect(group.status.contains("survive") && refusal() == nil, "\(group.status)")
        group.peers[0].evidence.peersOfOtherGroups = [2, 3]
        #expect(!group.status.contains("survive") && refusal() == .twoGroups, "\(group.status)")
    }

    @Test(arguments: (ofPeers + ofNodeos).indices) func aPeerReportsEachFaultThatItsGuardCannotSee(_ index: Int) throws
    {
        let (name, _, group) = Self.faulty[index]
        let finding = try #require(group.findings.first { $0.check.name == name })
        guard let status = group.peers.first(where: { $0.peer.id == finding.peer }) else { return }
        let facts = CheckInput(
            status, others: group.peers.filter { $0.peer.id != finding.peer }, now: PeerFixture.inDays(0))
        let isReported =
            finding.severity >= .fault && [.reported, .reportedAmongOthers].contains(finding.check.bearing)
        #expect(facts.reportedFault?.check.name == (isReported ? name : nil))
    }

    @Test func anUnlistedNodeAtOneGateDoesNotMoveASoleProducersLeadership() {
        var group = Group { $0.everywhere { $0.evidence.chain?.amongOthers = false } }
        group.chain.linkedNodes = ["node2", "node3"]
        let facts = CheckInput(group.peers[0], others: Array(group.peers[1...]), now: PeerFixture.inDays(0))
        #expect(facts.peerResults.obstacle?.check == .p2pLinks && facts.reportedFault == nil)
    }

    /// If each leader's actfinkey is refused, leadership would circle, and no alert would last.
    @Test func aFailedActivationOfAFinalizerKeyDoesNotMoveLeadership() {
        let group = Group { $0.peers[0].nodeos?.finalizerActivation?.state = .failed }
        let facts = CheckInput(group.peers[0], others: Array(group.peers[1...]), now: PeerFixture.inDays(0))
        #expect(facts.peerResults.obstacle?.check.name == "finalizer_key" && facts.reportedFault == nil)
    }

    @Test func aFaultOfAllPeersBarsNoSiteButADeadNodeosStillDoes() {
        var group = Group { $0.everywhere { $0.evidence.chain?.signerTest = .init(problem: "locked") } }
        func obstacle() -> String? {
            let region = group.view.regions[0]
            return region.obstacleToLeading(region.peers[0])
        }
        #expect(obstacle() == nil)
        group.peers[0].nodeos?.reachable = false
        #expect(obstacle()?.contains("does not answer") == true)
    }

    @Test func everyCheckIsDeclaredOnceAndTried() {
        #expect(Set(Check.all.map(\.name)).count == Check.all.count)
        // These need a file or two regions, and have tests of their own.
        #expect(
            Set(Check.all.map(\.name)).subtracting(Self.faulty.map(\.check)) == [
                "local_peer", "regions_answer", "region_switch", "timings", "abandoned_block", "region_loss",
                "replication_lag",
            ])
    }

    @Test func aHealthyGroupsStatusDescribesTheChainAndHasNoFinding() {
        let group = Group()
        #expect(group.findings.isEmpty && group.view.exitCode == 0)
        let words = group.status.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        #expect(
            words.hasPrefix(
                "east is producing, peer 2 leads, 3 of 3 up chain: in the schedule, next turn in 14 s; last turns: 12 and 12 "
                    + "blocks made, 12 and 11 kept; irreversible block 412345676"), "\(words)")
        #expect(group.status.matches(of: /412345678 310 ms v1.2.2 +ready\n/).count == 3, "\(group.status)")
        #expect(!words.contains(/\b(not|no|paused|waiting|behind)\b|not_/), "\(words)")
        #expect(
            group.doctor().hasSuffix("loss of peer 1: survives\nloss of peer 2: survives\nloss of peer 3: survives\n"))
    }

    @Test func transientStatesOfAHealthyGroupCauseNoFinding() {
        let groups = [
            Group { ($0.peers[0].nodeos!.condition, $0.peers[0].nodeos!.distance) = (.behind, 1) },
            Group { $0.peers[1].nodeos?.condition = .diverged },
            Group { $0.everywhere { $0.evidence.chain?.headAgeMS = 12_500 } },
            Group { $0.peers[0].nodeos?.clockOffsetMS = -900 },
            Group { $0.peers[0].evidence.disk = .init(freeBytes: 60 << 20, totalBytes: 64 << 20) },
            Group { group in
                group.peers[1].nodeos?.finalizers = []
                group.peers[1].evidence.chain?.activeFinalizers?[0].blocksSinceVote = 40
            },
            Group { group in
                group.everywhere {
                    ($0.nodeos!.scheduled, $0.production.head!.committedAt) = (false, PeerFixture.inDays(-30))
                }
                group.peers[1].evidence.chain?.turns[1].kept = 0
            },
            // The first rounds of a new schedule.
            Group { $0.beforeSavanna(irreversibleAge: 190_000) },
        ]
        for group in groups { #expect(group.findings.isEmpty, "\(group.status)") }
    }

    @Test func theHeadlineClaimsProductionOnlyWhereItCanBeExpected() {
        let votedOut = Group { $0.everywhere { $0.nodeos?.scheduled = false } }
        #expect(votedOut.view.headline.hasPrefix("east may produce, but is not in the chain's schedule"))
        var betweenTurns = Group { group in
            group.everywhere {
                $0.production.head?.committedAt = UTCInstant(unixMilliseconds: PeerFixture.now - 90_000)
            }
        }
        #expect(betweenTurns.view.headline.hasPrefix("east is producing"))
        betweenTurns.peers[1].evidence.chain?.signerTest = .init(problem: "the wallet is locked")
        #expect(betweenTurns.view.headline.hasPrefix("east may produce, but has committed no block for"))
    }

    @Test func peersThatAnswerWithoutAVoteAreNoQuorum() {
        let twoNewDisks = Group { group in
            group.everywhere { status in
                (status.raft.role, status.raft.leaderID, status.raft.lease.held) = (.follower, -1, false)
                (status.production.canProduce, status.production.reason) = (false, .noLeader)
                if status.peer.id != 1 { status.evidence.voter = false }
            }
        }
        #expect(twoNewDisks.findings.contains { $0.text == "too few peers have kept their data and their vote" })
        #expect(twoNewDisks.status.contains("survive"), "\(twoNewDisks.status)")
    }

    @Test func aNodeosThatIsDownIsOneFinding() {
        let group = Group { group in
            group.peers[0].nodeos?.reachable = false
            (group.chain.steady, group.chain.linkedNodes) = (false, [])
        }
        #expect(group.findings.map(\.sentence) == ["peer 1's nodeos does not answer"])
    }

    @Test func doctorSaysWhichLossesTheGroupSurvives() {
        func survived(_ group: Group) -> [Bool] { group.view.regions[0].losses.map { $0.survival == .survives } }
        #expect(survived(Group { $0.peers[0].evidence.voter = false }) == [true, false, false])
        #expect(survived(Group { $0.cut(1, 3) }) == [true, false, true])
        #expect(survived(Group { $0.silent = [3] }) == [false, false, true])
        #expect(survived(Group { $0.peers[0].nodeos?.reachable = false }) == [true, true, true])
        let bothUnable = Group {
            ($0.peers[0].nodeos!.reachable, $0.peers[2].evidence.forbiddenByFile) = (false, true)
        }
        #expect(survived(bothUnable) == [true, false, true])
        #expect(
            bothUnable.doctor().contains("loss of peer 2: stops, because peer 1's nodeos does not answer; peer 3"))
        let inMaintenance = Group { $0.everywhere { $0.maintenance = [1, 3].map { .init(peer: $0, act: Self.act) } } }
        #expect(survived(inMaintenance) == [true, true, true])
        let twoSites = Group { $0.everywhere { $0.peer.site = $0.peer.id == 3 ? "b" : "a" } }
        #expect(survived(twoSites) == [true, true, true, false, true])
    }

    @Test func aStandbyGroupIsCheckedAsIfItWereToProduce() {
        #expect(Self.standby.view.regions[0].obstaclesToActivation().isEmpty)
        var group = Self.standby
        group.chain.authorities?[0].weight = 0
        #expect(group.view.regions[0].obstaclesToActivation().map(\.check.name) == ["producer_key"])
    }

    @Test func adviceIsNeverCutOff() {
        let advice = String(repeating: "word ", count: 100) + "--replay-blockchain"
        let group = Group { ($0.peers[0].nodeos!.problem, $0.peers[2].evidence.files!.problem) = (advice, advice) }
        #expect(group.status.matches(of: /--replay-blockchain/).count == 2)
    }

    @Test func peersThatCannotBeAskedAreNotCountedAsDown() {
        var reports = Group { $0.silent = [1, 2, 3] }.view.regions[0].peers.map(\.report)
        for index in [1, 2] { reports[index].outcome = .failure(.cannotBeCalled("its API listens on loopback only")) }
        var inspection = Inspection(reports: reports)
        inspection.localPeer = .init(region: "east", id: 1, service: "prodha@wax", file: "/etc/prodha/wax/group.yaml")
        let text = Report<ClusterView>(format: .table, width: 1000).text(ClusterView(inspection))
        #expect(
            text.contains("this machine's peer 1 does not run") && text.contains("remedy: systemctl start prodha@wax"),
            "\(text)")
        #expect(!text.contains("of 3 up") && !text.contains("east is unreachable"), "\(text)")
    }

    @Test func aLinkPastTheGateThatWasClosedIsOnlyANote() {
        let group = Group { $0.chain.closedLinksPastGate = ["seed:9876"] }
        #expect(group.view.exitCode == 0 && group.doctor().contains("had a link past the gate, to seed:9876"))
    }

    @Test func aForkThatANodeClaimsAfterDiallingInIsOnlyANote() {
        let group = Group { $0.chain.forkedNodes = ["203.0.113.7"] }
        #expect(group.view.exitCode == 0 && group.doctor().contains("203.0.113.7 are on different forks"))
    }
}
