// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import Leadership
import Raft
import ReplicatedState
import Vocabulary

extension NodeosGuard {
    package enum Event {
        case tick
        /// Nothing is signed any more, and the process is to end. `Action.stopped` follows within a second.
        case stop
        case group(GroupEvent)
        case nodeos(NodeosEvent)
        case signing(SignatureGate.Event)
        case p2p(P2PEvent)
        case request(Request)
    }

    package enum GroupEvent {
        /// Each action of the replica that `concernsGuard`, in their order.
        case replica(ReplicatedState.Action)
        /// All actions of one step of the replica are carried out.
        case stepEnded
        /// Entries that the store had at the start, in their order. A payload may end after the block's header.
        case logScanned([Entry])
        /// The result of `Action.load`; nil if the log lacks the block.
        case loaded(height: UInt32, [UInt8]?)
        /// The result of `Action.propose`, unless the block was committed.
        case notCommitted(BlockID, CommitBlockReason)
        /// `Action.perform` has been handed to the replica.
        case performed(ReplicaWork)
        /// Nil: the link to that peer is down.
        case heard(GuardReport?, from: PeerID)
        /// `report` has been sent to all peers.
        case reportSent
        /// This peer has just gone on alone.
        case survived
        /// The ledger knows how many of a turn's blocks the chain has dropped.
        /// - start: the time of its first slot, in milliseconds since 1970.
        case turnSettled(start: Int64, dropped: Int)
        /// The record of a loss has found this block of the region in the continued chain.
        case foundInChain(SharedBlock)
        /// The result of `Action.askRegion`.
        case answeredByRegion(BranchComparison.Question, BlockID)
    }

    package enum NodeosEvent {
        case answered(Caller, Result<NodeosAnswer, NodeosFailure>)
        case schedule(ActiveSchedule)
        /// Send this every `connectionsInterval`. Nil if nodeos does not list them.
        case connections([NodeosConnection]?)
        /// Nil if the contract's table cannot be read, or has no key of the producer.
        case activeFinalizerKey(FinalizerKey?, askedIn: Term)
        case finalizerActionEnded(FinalizerActivation.Outcome, sentIn: Term)
        /// The result of `Action.storeTestMark`.
        case testMarkStored(hasSucceeded: Bool)
    }

    package enum P2PEvent {
        /// nodeos has sent these blocks over one link. A verdict follows.
        case outgoing([NodeosHeader], ProofQueue.Ticket)
        /// A vote or a block notice of nodeos names this id. A verdict follows.
        case naming(BlockID, ProofQueue.Ticket)
        /// This packed block got the verdict `hold` for the first time.
        case held([UInt8])
        /// nodeos has closed its last link.
        case linksLost
        /// The node id in nodeos's latest handshake.
        case greeted(as: String)
        /// Repeat this at least once a second, as long as the link lasts.
        case announced(AnnouncedHead)
        /// The links that last, and those that have ended since the last such event. Repeat this at least once a second.
        case linked([NodeLink])
        /// See `HeadInquiry.awaitsHandshake`. Send the heads of the complete ones first.
        case handshakes(arePending: Bool)
    }

    /// What other parts of the peer ask for.
    package enum Request {
        /// Stops signing, and waits for the commit of the signed block.
        case drain(Drain.Purpose)
        /// The change for which `Drain.Purpose.regionChange` waited is made, or has failed.
        case endDrain
        /// `HandOverPolicy` has decided on this, because of the local nodeos.
        case handOver(to: PeerID, after: Diagnosis)
        case activate(Activation)
        /// The rules have let the region begin or continue with this word, and without a search.
        case accept(OperatorWord, isForced: Bool)
        /// The configuration files no longer ask for the activation, or must not be followed now.
        case withdrawActivationByFiles
        /// What the p2p gate and nodeos's links say against production tests; nil if nothing.
        case hinderTests(ProductionTest.Hindrance?)
        /// The name of the check by which this peer's status says that it could not produce; nil if there is none. It ranks the
        /// peers, and never withholds a signature.
        case noteFailedCheck(String?)
        /// nodeos is given a transaction that may keep it from making a block for so long.
        case noteLongCall(Duration)
    }

    // MARK: - Who hears what

    mutating func handle(_ event: GroupEvent, _ facts: Facts) {
        switch event {
        case .replica(let action): follow(action, facts)
        case .stepEnded:
            survivorSearch.follow(facts.replica.returnCheck)
            forgetOutsideNodesAtTakeOver(facts)
            followGroup(facts)
            reviewLeadership(facts)
        case .logScanned(let entries): for entry in entries { noteStored(entry, facts) }
        case .loaded(let height, let bytes): driveControl(.loaded(height, bytes.flatMap { try? FeedBlock($0) }), facts)
        case .notCommitted(let id, let reason): proposalWasRefused(id, reason, facts)
        case .performed(.renewTerm): endDrain(facts)
        case .performed(.listenedToChain): survivorSearch.isEnding = false
        case .performed(.yield): followGroup(facts)
        case .performed: break
        case .heard(let report, let peer):
            if report == nil { keepHeads(ofLost: peer, at: facts.now) }
            keep(report, of: peer)
            guard let start = report?.start else { break }
            noteSightings(of: start, facts)
            noteLinks(start.links, of: peer, facts)
            reviewLeadership(facts)
            searchForBase(facts)
        case .reportSent: noteReportToAll(facts)
        case .survived: askForLostBlocks()
        case .turnSettled(let start, let dropped): turnWasSettled(beginningAt: start, dropped: dropped, facts)
        case .foundInChain(let block): lastSharedBlock = block
        case .answeredByRegion(let question, let id): regionHas(id, answering: question, facts)
        }
    }

    mutating func handle(_ event: NodeosEvent, _ facts: Facts) {
        switch event {
        case .answered(.control(let id), .success(let answer)):
            driveControl(.answered(id, answer, wallClock: facts.wallClock), facts)
        case .answered(.control(let id), .failure(let failure)): driveControl(.failed(id, failure), facts)
        case .answered(.proof, let result):
            proofAnswered(result, facts)
            followGroup(facts)
        case .answered(.base, let result): baseWasFetched(result, facts)
        case .answered(.lastTurn, let result): lastTurnSearchWasAnswered(result, facts)
        case .answered(.rival, let result): rivalWasRead(result)
        case .answered(.comparison(let height), let result): nodeosHas(result, at: height, facts)
        case .schedule(let schedule):
            guard scheduleWasRead(schedule, at: facts.now) else { break }
            forgiveEarlierSlots(facts)
            let own = schedule.producers.filter { $0.stage == .active && producers.contains($0.name) }
            productionTest.sawAuthorities(own, at: facts.now)
            followGroup(facts)
        case .connections(let connections): nodeosListed(connections, facts)
        case .activeFinalizerKey(let key, let term): finalizerTableWasRead(key, in: term, facts)
        case .finalizerActionEnded(let outcome, let term): finalizerActionEnded(outcome, in: term, facts)
        case .testMarkStored(let hasSucceeded):
            productionTest.mark.storingEnded(hasSucceeded: hasSucceeded, at: facts.now)
            testProductionIfDue(facts)
        }
    }

    mutating func handle(_ event: P2PEvent, _ facts: Facts) {
        switch event {
        case .outgoing(let blocks, let ticket):
            submit(outgoing: blocks, ticket, facts)
            advanceProofs(facts)
        case .naming(let id, let ticket):
            submit(naming: id, ticket, facts)
            advanceProofs(facts)
        case .held(let bytes):
            if isTestingProduction, let header = try? BlockHeader(parsingPrefixOf: bytes) {
                productionTest.sawUnprovedBlock(in: header.timestamp)
            }
            proposeHeld(bytes, facts)
        case .greeted(let id): nodeosGreeted(as: id)
        case .announced(let head): noteAnnouncement(head, facts)
        case .linked(let links): noteLinks(links, of: facts.id, facts)
        case .handshakes(let arePending): headInquiry.awaitsHandshake = arePending
        case .linksLost: driveControl(.linksLost, facts)
        }
    }

    mutating func handle(_ request: Request, _ facts: Facts) {
        switch request {
        case .drain(let purpose): beginDrain(for: purpose, facts)
        case .endDrain: endDrain(facts)
        case .handOver(let successor, let diagnosis): handOver(to: successor, after: diagnosis, facts)
        case .activate(let activation): begin(activation, facts)
        case .accept(let word, let isForced): accept(word, isForced: isForced, facts)
        case .hinderTests(let hindrance): productionTest.outerHindrance = hindrance
        case .noteFailedCheck(let name): noteFailedCheck(name, facts)
        case .noteLongCall(let time): overdue.sawLongCall(lasting: time, at: facts.now)
        case .withdrawActivationByFiles: if baseSearch.activation?.isByFiles == true { endActivation(.refused(.busy)) }
        }
    }
}
