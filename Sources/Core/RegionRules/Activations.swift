// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Guard
import Raft
import ReplicatedState
import Vocabulary

// Whether a region may become active, and from which block.

extension RegionRules {
    func activate(_ body: RegionRequest, _ act: OperatorAct) throws(Refusal) -> Decision {
        var change = try prepareChange(body, act)
        change.activity = .active
        if body.epoch == nil { change.epoch = replica.regions.epochOfActivation(region) }
        if body.force == true { return try activateByForce(change, body) }
        return try body.switch == nil ? activateByHand(change, body) : activateInSwitch(change, base: body.base)
    }

    private func activateByHand(_ change: RegionChange, _ body: RegionRequest) throws(Refusal) -> Decision {
        if let (kind, why) = objectionToActivation ?? objectionToChoosingBase { throw .objection(kind, why) }
        var change = change
        if let hex = body.base {
            let (bytes, header) = try parseBase(hex)
            try require(BaseCandidate(header.id, previous: header.previous), for: .namedBase, body.word)
            change.base = bytes
        } else if chain.nodeos != nil {
            return .search(change, body.word)
        } else {
            do { change.base = try baseWithoutNodeos() } catch {
                throw .objection(.baseRefused, "\(error)")
            }
        }
        return .change(change)
    }

    private func activateByForce(_ change: RegionChange, _ body: RegionRequest) throws(Refusal) -> Decision {
        var change = change
        change.isForced = true
        change.givenUp = try givenUp(body.givenUp)
        if body.ownBranch == true {
            guard body.base == nil else { throw .malformed("base and own_branch exclude each other") }
            if region.activity != .active || isHeldBack { try requireContinuation(.ownBranch, body.word) }
            // An active region only needs the higher epoch, and may have made another block by then.
            if region.activity != .active { change.base = replica.state.lastBlock?.bytes }
            return .change(change)
        }
        // A forced switch names a base if it has seen no nodeos. One may have come since.
        if body.base == nil || body.switch != nil {
            if let (kind, why) = objectionToChoosingBase { throw .objection(kind, why) }
            if chain.nodeos != nil { return .search(change, body.word) }
        }
        try requireContinuation(.forced, body.word)
        if let hex = body.base {
            change.base = try parseBase(hex).bytes
        } else if body.switch == nil {
            change.base = try? fetchedBlockOfLastRegion()
        }
        return .change(change)
    }

    /// The switch has stopped the other region, whose last report may be a second old.
    /// - Parameter base: the old region's last block, or nil in a rollback.
    private func activateInSwitch(_ change: RegionChange, base: String?) throws(Refusal) -> Decision {
        if let record = region.openSwitch?.record, let other = replica.region(thatOvertook: record) {
            throw .objection(.baseRefused, "region \(other) has taken over since this switch began")
        }
        var change = change
        if let base {
            try requireEndOfSurvivorCheck()
            let (bytes, header) = try parseBase(base)
            try require(BaseCandidate(header.id, previous: header.previous), for: .plannedSwitch)
            change.base = bytes
        } else if region.activity != .active || replica.mayHaveSurvivor, let last = replica.state.lastBlock?.block {
            try require(BaseCandidate(last.id), for: .rollback)
        }
        return .change(change)
    }

    // MARK: - Starts from the log's own head

    /// The region is active, and does not produce until it has evidence or an operator's word.
    private var isHeldBack: Bool { replica.isRegionUnconfirmed || replica.wasAbsent || replica.yieldsToOtherSigner }

    func confirm(_ body: RegionRequest, _ act: OperatorAct) throws(Refusal) -> Decision {
        // Nothing begins by the confirmation of a standby, or of a region that produces already.
        if isHeldBack { try requireContinuation(.confirmation, body.word) }
        return .record(.confirm(expects: body.expects ?? region.epoch, act))
    }

    /// What the chain says against this peer's continuing alone. `Replica.refusalOfSurvival` has what the group says.
    package func checkSurvival(_ body: OwnPeerRequest) throws(Refusal) {
        var start: RegionRequest = RegionRequest()
        (start.producerStopped, start.keyStolen, start.acceptLoss) = (
            body.producerStopped, body.keyStolen, body.acceptLoss
        )
        try requireContinuation(.survival, start.word)
    }

    private func requireContinuation(_ mode: StartMode, _ word: OperatorWord) throws(Refusal) {
        let head = replica.state.head?.block.id ?? .zero
        switch replica.objection(toContinuing: mode, word: word, chain: chain.nodeos) {
        case nil: break
        case .nodeosLacksBase:
            throw .objection(
                .memberRefused,
                "the nodeos of peer \(replica.raft.id) must run and have block \(head.blockNumber) first. If it stays on another "
                    + "block of that height, run on that machine: prodha reinit; \(noEffectText)")
        case let objection? where objection.isOfOtherSigner:
            throw .objection(.blocksArrive, objection.text(ofChainEnd: head))
        // nodeos may only need a moment to catch up.
        case let objection?: throw .objection(.busy, objection.text(ofChainEnd: head))
        }
    }

    // MARK: - The other regions

    /// Why this region must not be activated, except by a switch or by force.
    package var objectionToActivation: (kind: ErrorKind, why: String)? {
        switch replica.regions.objection(toActivating: replica.state, at: now) {
        case nil: return nil
        case .switchIsOpen: return (.switchRunning, openSwitchText ?? "a switch has begun and not ended")
        case .hasHandedOver:
            return (.switchRunning, "this region has handed over, and the other one may just become active")
        case .isSilent(let name):
            let heardAt = replica.regions.heard[name].map { $0.currentAt ?? $0.at }
            let heard = heardAt.map { "was heard \((now - $0).components.seconds) s ago" } ?? "has not been heard"
            return (.otherRegionSilent, "whether region \(name) is active is not known: it \(heard)")
        case .isActive(let name, let epoch):
            return (
                .otherRegionActive,
                "region \(name) says that it is active (epoch \(epoch)); prodha failover stops it first"
            )
        case .hasLateBlock:
            return (
                .busy,
                "\(BaseObjection.lastBlockIsProvisional); if one of them has had a survivor, use prodha failover --region NAME --force --accept-loss"
            )
        }
    }

    // MARK: - The base

    /// Why this peer can neither find nor check the base of an activation.
    package var objectionToChoosingBase: (kind: ErrorKind, why: String)? {
        guard case .logs(let isControlled, _) = chain, replica.needsNodeosForBase(hasExternalControl: isControlled)
        else { return nil }
        return (
            .busy,
            "the leader, peer \(replica.raft.id), has no nodeos that shows where the chain ends: let a peer with a nodeos lead"
        )
    }

    /// The base of an activation by hand without nodeos, or nil for this region's own head.
    package func baseWithoutNodeos() throws(PlainError) -> [UInt8]? {
        let start: BlockID? =
            switch replica.regions.continuation(of: replica.state) {
            case .ownHead: replica.state.lastBlock?.block.id
            case .overtaken: replica.state.head?.block.id
            case .block(let id): id
            }
        if let start, let objection = objection(to: BaseCandidate(start), for: .byHand) {
            throw PlainError(objection.text(ofGivenBase: start, leader: replica.raft.id))
        }
        return try fetchedBlockOfLastRegion()
    }

    /// The last block of the region that was active after this one; nil unless it is above this region's head.
    private func fetchedBlockOfLastRegion() throws(PlainError) -> [UInt8]? {
        guard case .block(let id) = replica.regions.continuation(of: replica.state) else { return nil }
        if case .logs(_, let fetched) = chain, let block = fetched(id) { return block }
        throw PlainError(
            "another region has come to block \(id.blockNumber), \(id.hex), which this peer has not fetched yet: "
                + "try again in a second, or name it as base")
    }

    private func require(_ base: BaseCandidate, for mode: StartMode, _ word: OperatorWord = .none)
        throws(Refusal)
    {
        guard let objection = objection(to: base, for: mode, word) else { return }
        throw .objection(.baseRefused, objection.text(ofGivenBase: base.id, leader: replica.raft.id))
    }

    /// None of these bases is chosen by the time of day.
    private func objection(to base: BaseCandidate, for mode: StartMode, _ word: OperatorWord = .none)
        -> BaseObjection?
    {
        replica.verdict(on: base, for: mode, word: word, chain: chain.nodeos, wallClock: .max).objection
    }

    /// The region that a forced activation gives up, with what the caller and this peer know about it.
    private func givenUp(_ reported: GivenUpRegion?) throws(Refusal) -> GivenUpRegion? {
        let regions = replica.regions
        guard let reported else {
            guard !regions.others.isEmpty else { return nil }
            return regions.givenUp(regions.others.first { $0 == region.openSwitch?.from }, at: now)
        }
        guard reported.isValid else {
            throw .malformed(
                "given_up is a region, in one line of at most \(OperatorAct.longestName) bytes, and of what is known the "
                    + "block, told_by, source (beacon or command) and age_ms")
        }
        guard reported.region.isEmpty || regions.others.contains(reported.region) else {
            return regions.givenUp(nil, at: now)
        }
        return reported.merged(with: regions.givenUp(reported.region, at: now))
    }
}

extension RegionRequest {
    fileprivate var word: OperatorWord {
        let signer: OtherSigner =
            if keyStolen == true {
                .thief
            } else if producerEnded == true {
                .ended(agoMS: producerEndedAgeMS?.value ?? 0)
            } else {
                producerStopped == true ? .stopped : .unknown
            }
        return OperatorWord(signer, acceptsLoss: acceptLoss == true)
    }
}

extension RegionCall {
    /// What the guard must hear if the rules have decided on a change or a record for this call.
    package var acceptedWord: NodeosGuard.Request? {
        guard case .state(let verb, let body) = self, verb == .activate || verb == .confirm else { return nil }
        return .accept(body.word, isForced: verb == .activate && body.force == true)
    }
}

extension GivenUpRegion {
    /// Whether the log can store what a caller has sent.
    fileprivate var isValid: Bool {
        guard region.isLine(ofAtMost: OperatorAct.longestName) else { return false }
        guard let known else { return true }
        return KnowledgeSource.known.contains(known.source)
            && BlockID(hex: known.block.blockID)?.blockNumber == known.block.blockNum
            && known.toldBy ?? 0 >= 0 && UInt64(exactly: known.ageMS.value.rounded()) != nil
    }
}
