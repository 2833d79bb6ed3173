// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Vocabulary

/// Checks, from one round of statuses, whether a region could take over now. `prodha failover` uses it before it
/// begins, and `prodha status` to show whether a standby region is ready.
///
/// What is wrong within one region comes from its findings. The rules here are about the two regions together.
public struct Preflight: Sendable {
    /// In milliseconds. A larger offset would date the new region's first block before the old one's last, or long
    /// after.
    public static let maxSwitchClockSkewMS = 1000.0

    /// The name of the region that is to take over.
    public let target: String
    public let kind: SwitchKind
    /// The switch is forced, and the region continues from its own last block, or the branch on which all its nodeos have diverged.
    public let isOnOwnBranch: Bool
    private let acceptsFaults: Bool
    /// The operator has given `--old-region-stopped`.
    package let hasSeenStop: Bool
    /// The peers' own answer about arriving blocks holds, as for `prodha activate`. That is so if all regions are standby, and
    /// for `--own-branch` among other producers, which the peers would refuse themselves.
    private var isJudgedByPeers = false
    public private(set) var findings: [Finding] = []
    /// The active region, or for a forced switch the most recently activated one. Nil if it is unknown.
    public private(set) var from: RegionView?
    public private(set) var to: RegionView?
    /// For a forced switch: what is known about the region that is given up.
    public private(set) var givenUp: GivenUpRegion?
    /// The target is active, and no other region is.
    public private(set) var isActiveAlready = false

    public var refusals: [Finding] { findings.filter { $0.severity >= .fault } }
    public var passes: Bool { refusals.isEmpty && !isActiveAlready }
    /// No region is active, or several are: a planned switch has none to take over from.
    package var isUndecided: Bool { refusals.contains { [.noneActive, .severalActive].contains($0.check) } }
    /// Nothing refuses the switch but faults of the new region, which the operator can accept.
    package private(set) var needsConsent = false
    /// The switch gives up a region that may be active, so it matters whether blocks still arrive.
    package private(set) var asksChain = false
    /// They did in the producer's last turn, and none is due now.
    package private(set) var mayHaveStoppedSince = false
    /// The peers' last answer to that question.
    public private(set) var arrival: BlockArrival = .noSign

    /// - Parameter acceptsFaults: the faults of the new region's peers are only warnings, as in a forced switch.
    public init(
        _ regions: [RegionView], to target: String, kind: SwitchKind, acceptsFaults: Bool = false,
        isOnOwnBranch: Bool = false, hasSeenStop: Bool = false
    ) {
        self.isOnOwnBranch = isOnOwnBranch
        self.hasSeenStop = hasSeenStop
        self.target = target
        self.kind = kind
        self.acceptsFaults = acceptsFaults || kind == .forced
        guard let new = regions.first(where: { $0.name == target }) else {
            add(
                .unknownRegion, nil, unknownRegionText(target, known: regions.compactMap(\.name)),
                "name one that is there")
            return
        }
        to = new
        let others = regions.filter { $0.name != target }
        let active = others.filter { $0.isActive == true }
        let isActive = new.isActive == true && new.standing != .activating
        isActiveAlready = isActive && active.isEmpty && !isOnOwnBranch
        guard !others.isEmpty else {
            guard !isActiveAlready else { return }
            add(
                .oneRegion, nil, "\(target) is the only region that is known here",
                "give --config with a file that lists the regions, or a token that they all accept")
            return
        }
        findRunningSwitch(regions, new)
        from = kind == .forced ? checkForced(new, others, active) : checkPlanned(new, others, active, isActive)
        if isActiveAlready { return }
        checkGroup(new)
        checkTarget(new)
        compare(new, others)
        addFaults(of: new)
        warnOfDependencies(of: new)
    }

    /// Whether an operator who has confirmed the other one has confirmed this one, too.
    package func isSameSwitch(as other: Preflight) -> Bool {
        (kind, isOnOwnBranch, from?.name) == (other.kind, other.isOnOwnBranch, other.from?.name)
    }

    /// The record with which this switch begins.
    public func record(id: String) -> SwitchRecord {
        // A lost region cannot report its epoch, but the new region may have heard it.
        let heard = kind == .forced ? from.flatMap { to?.lastHeard(of: $0) }?.report?.epoch : nil
        return SwitchRecord(
            id: id, kind: kind, from: from?.label ?? "", to: target,
            fromExpects: max(from?.epoch ?? .unset, heard ?? 0),
            toExpects: to?.epoch ?? .unset)
    }

    package mutating func add(
        _ check: Check, _ region: RegionView?, _ what: String, _ remedy: String, as severity: Check.Severity? = nil
    ) {
        findings.append(Finding(check, Symptom(what, remedy: remedy, severity: severity), region: region?.name))
    }

    /// The name under which a switch reports a finding of a region.
    private static func row(for check: Check) -> Check {
        switch check.subject {
        case .safety: .alarm
        case .presence: .peerMissing
        case .log: .peerBehind
        case .chainHead: .nodeosNotReady
        case .signer: .signerFailed
        case .clock: .clocksDiffer
        case .production, .reserve, .group: check
        }
    }

    /// Lists one of the region's own findings, once.
    private mutating func adopt(_ finding: Finding, of region: RegionView, as severity: Check.Severity) {
        let symptom = Symptom("\(region.label): \(finding.sentence)", remedy: finding.remedy, severity: severity)
        let adopted = Finding(Self.row(for: finding.check), symptom, region: region.name)
        guard let index = findings.firstIndex(where: adopted.isLike) else { return findings.append(adopted) }
        findings[index].severity = max(findings[index].severity, severity)
    }

    private mutating func addFaults(of new: RegionView) {
        // Another refusal is the reason that scripts get, and the faults may only follow from it.
        let refuses = refusals.isEmpty && !acceptsFaults
        for fault in new.obstaclesToActivation(excusing: isOnOwnBranch ? [.nodeosBranch] : []) {
            adopt(fault, of: new, as: refuses ? .fault : .warning)
            needsConsent = refuses
        }
    }

    // MARK: - Who is active

    private mutating func findRunningSwitch(_ regions: [RegionView], _ new: RegionView) {
        // A switch that is open in the lost region's log is closed when that region returns.
        let region = kind == .forced ? new : regions.first { $0.openSwitch != nil }
        guard let region, let running = region.openSwitch else { return }
        let what = "\(running.text) has begun and not ended"
        let remedy = "see it through with prodha failover --resume, or undo it with --rollback"
        if kind != .forced {
            add(.switchRunning, region, "\(what), as the log of \(region.label) has it", remedy)
        } else if running.to == target || running.from == target {
            add(.switchTakenOver, region, what, "it is taken over, or closed, by this one")
        } else {
            add(.switchRunning, region, "\(what), and does not concern \(target)", remedy)
        }
    }

    private mutating func checkPlanned(
        _ new: RegionView, _ others: [RegionView], _ active: [RegionView], _ isActive: Bool
    ) -> RegionView? {
        if isActiveAlready { return nil }
        let all = active + (isActive ? [new] : [])
        if all.count > 1 {
            add(
                .severalActive, nil, "\(all.count) regions are active: \(enumeration(all.map(\.label)))",
                "see prodha status; the one with the lower epoch of activation stops by itself. "
                    + "If the epochs are equal, choose with: prodha failover --region NAME --accept-loss")
            return nil
        }
        guard let old = active.first else {
            if let lost = others.first(where: { $0.isActive == nil }) {
                checkReach(lost, heardBy: new)
            } else if ([new] + others).contains(where: { $0.facts?.hasOrphanedBranch == true }) {
                add(
                    .noneActive, nil, "no region is active, and the regions have different branches",
                    new.facts?.finalBranch?.remedy
                        ?? "if clients and nodes outside are on that of \(target): \(Check.ownBranch(of: target))")
            } else {
                add(
                    .noneActive, nil, "no region is active, so there is none to take over from",
                    ClusterView.takeOver(by: target, among: others + [new]) ?? ClusterView.firstActivation(
                        of: target, among: others + [new])
                        ?? shell("prodha failover --region \(target) --accept-loss")
                        + " starts it from the last block that is known")
            }
            return nil
        }
        checkGroup(old)
        if old.head == nil {
            add(.noBlock, old, "\(old.label) has no block yet", "wait for its first block")
        }
        if old.leaderStatus?.production.looksForSurvivor == true {
            add(
                .survivorSearch, old,
                "\(old.label) has returned, and has not ruled out that a survivor has continued the chain",
                "that needs its leader's nodeos and a confirmed region. If you are sure that no survivor exists: "
                    + shell("prodha pause --region \(old.label)"))
        }
        // The new region would refuse to begin, and the old one to continue.
        if let arriving = [old.leaderStatus].compactMap(\.self).arrivingBlocksText {
            add(.blocksArrive, old, arriving, "stop the nodeos that signs them")
        }
        if let pause = old.pause {
            add(
                .oldPaused, old, "\(old.label) is paused \(pause.attribution())",
                "\(target) will produce nevertheless")
        }
        // Among other producers, the chain passes the last block of an overtaken region by itself.
        let wasOvertaken =
            new.leaderStatus?.production.superseded != nil
            || old.activatedEpoch ?? .unset > new.activatedEpoch ?? .unset
        let ofChain = wasOvertaken ? old.leaderStatus?.chainHeight() : nil
        if let theirs = new.head?.blockNum, let ours = ofChain ?? old.head?.blockNum, theirs > ours {
            add(
                .headAhead, new, "\(new.label) holds block \(theirs) and \(old.label) has come to block \(ours) only",
                "wait until \(old.label) has passed block \(theirs)")
        }
        findings += [(new, old), (old, new)].compactMap { $0.facts?.troubleHearing($1.label) }
        checkNodeos(new, old)
        return old
    }

    /// A forced switch does not involve the old region, so this mainly checks that the region is really lost.
    private mutating func checkForced(_ new: RegionView, _ others: [RegionView], _ active: [RegionView]) -> RegionView?
    {
        for region in others { refuseIfUnreadable(region) }
        let isEqual = { (region: RegionView) in
            new.isActive == true && new.activatedEpoch != nil && region.activatedEpoch == new.activatedEpoch
        }
        for region in active where region.mayProduce && !isEqual(region) && !isOnOwnBranch {
            add(
                .reachable, region, "\(region.label) is active, and its leader answers and has a quorum",
                "use a planned switch, which loses nothing: \(shell("prodha failover --region \(target)")); where that is refused "
                    + "too, correct what it names or give --accept-faults, or stop the daemons of \(region.label) first"
            )
        }
        if let remedy = ClusterView.firstActivation(of: target, among: others + [new]) {
            let what =
                "no region has been active yet, so a plain nodeos may still produce, and this would sign beside it"
            add(.noneActive, nil, what, remedy, as: .warning)
        }
        checkFinalBranch(new)
        checkNodeos(new, nil)
        if !isOnOwnBranch { checkAnnouncements(new) }
        if new.facts?.lacksOutsideLinks == true {
            add(
                .noOutsideLink, new,
                "the nodeos of \(target) have no p2p link to the outside, so \(target) may be the region that is cut off",
                "check its network first: its blocks would reach no other node")
        }
        guard let old = others.max(by: { $0.lastActivated(new) < $1.lastActivated(new) }) else { return nil }
        let heard = (others + [new]).flatMap(\.heardEverywhere).filter { $0.name == old.name }
        let epoch = heard.compactMap(\.report?.epoch).reduce(old.epoch ?? .unset, max)
        givenUp = GivenUpRegion(region: old.label, epoch: epoch, known: old.lastKnown(heard))
        isJudgedByPeers =
            new.isActive == false && others.allSatisfy { $0.isActive == false }
            || isOnOwnBranch && new.isAmongOthers && new.leaderStatus?.production.canProduce != true
        asksChain = isJudgedByPeers || !isOnOwnBranch && others.contains { $0.isActive != false && !$0.mayProduce }
        showArrivals(new.answers.map(\.status), of: old)
        return old
    }

    private mutating func checkFinalBranch(_ new: RegionView) {
        guard let final = new.facts?.finalBranch else { return }
        let hasOnlyOwnBranch = new.answers.allSatisfy {
            $0.status.nodeos?.usableHead == nil || $0.status.production.holdsLastBlock
        }
        let discardsIt =
            final.isAbandoned
            ? !(isOnOwnBranch && final.regions.contains(target))
            : final.rivals.contains(target) && (isOnOwnBranch || hasOnlyOwnBranch)
        // Otherwise the switch would continue from the nodeos that have not diverged.
        let isMixed =
            final.isAbandoned && new.facts?.holdsLastBlock != true && new.facts?.hasDivergedNodeos == true
            && !new.hasOnlyDivergedNodeos
        guard discardsIt || isMixed else { return }
        let remedy =
            if !discardsIt {
                "stop the nodeos of \(target) that have not diverged, and repeat this"
            } else if final.isAbandoned {
                "continue that branch: \(final.command)"
            } else {
                "restore the nodeos of \(target) with prodha reinit"
            }
        add(
            .finalBranch, new, "this switch could end finality for good, because \(final.reason)",
            "\(remedy); if that branch must be given up, \(Check.locksRunbook)")
    }

    /// Takes later statuses of the new region, whose peers say whether the old region's blocks arrive.
    /// - Returns: false while the peers would keep the switch waiting.
    public mutating func checkChainAgain(_ statuses: [StatusDocument]) -> Bool {
        if let old = from { showArrivals(statuses, of: old) }
        if case .lagging = arrival { return false }
        return arrival != .unsettled
    }

    private mutating func showArrivals(_ statuses: [StatusDocument], of old: RegionView) {
        guard asksChain else { return }
        findings.removeAll { [.blocksArrive, .noBlockDue].contains($0.check) }
        guard !isJudgedByPeers else {
            guard let arriving = statuses.arrivingBlocksText else { return }
            mayHaveStoppedSince = statuses.compactMap(\.liveChain?.nextTurnInMS).min() ?? 0 > 0
            return add(
                .blocksArrive, nil, arriving, "stop the nodeos that signs them",
                as: mayHaveStoppedSince && hasSeenStop ? .warning : nil)
        }
        arrival = BlockArrival(at: statuses)
        // The chain would show only in the next turn that the operator has stopped the region.
        if case .continues(_, true) = arrival { mayHaveStoppedSince = true } else { mayHaveStoppedSince = false }
        if let symptom = arrival.symptom(of: old.label, severity: mayHaveStoppedSince && hasSeenStop ? .warning : nil) {
            findings.insert(Finding(.blocksArrive, symptom, region: old.name), at: 0)
        }
        if case .notDue(let time) = arrival {
            add(
                .noBlockDue, old,
                "too few blocks were due since contact with \(old.label) ended, so the chain cannot tell yet whether it produces; "
                    + "it will in \(span(time.value))",
                "switch now only if you know that \(old.label) has stopped; waiting can cost that turn")
        }
        if case .lagging(let block) = arrival {
            add(
                .blocksArrive, old, "earlier blocks of \(old.label) still arrive, and nodeos has come to \(block)",
                "the switch waits for them", as: .warning)
        }
    }

    // MARK: - One group

    /// A region whose peers answer, but give this command no status, may well produce.
    /// - Returns: whether it has refused.
    @discardableResult private mutating func refuseIfUnreadable(_ region: RegionView) -> Bool {
        if region.isDenied {
            add(
                .denied, region, "the peers of \(region.label) answer and refuse the token", PeerFailure.remedyForDenial
            )
        } else if region.up == 0, let outdated: OutdatedVersion = region.outdatedVersion {
            add(.outdated, region, "\(region.label) \(outdated)", OutdatedVersion.remedy)
        } else {
            return false
        }
        return true
    }

    /// Checks that the region answers and has a leader.
    /// - Parameter witness: the target region, whose peers may hear a region that this machine cannot reach.
    private mutating func checkReach(_ region: RegionView, heardBy witness: RegionView? = nil) {
        if refuseIfUnreadable(region) { return }
        guard region.up > 0 else {
            let remedy =
                if region.arrivingBlocks != nil {
                    "it produces, since its blocks still arrive: repair the network to its APIs"
                } else if let witness, region.isSilent {
                    region.isHeard(by: witness)
                        ? "it runs, since peers of \(witness.label) hear it: give the command where it can be reached"
                        : "reach it; if it is lost: "
                            + shell("prodha failover --region \(target) --force --accept-loss")
                } else { "bring its peers up, or reach them" }
            return add(.unreachable, region, "no peer of \(region.label) gives a status", remedy)
        }
        checkLeader(region)
    }

    private mutating func checkGroup(_ region: RegionView) {
        checkReach(region)
        guard region.up > 0 else { return }
        for finding in region.findings where [.safety, .presence, .log].contains(finding.check.subject) {
            // Choosing a branch is a way to end the signing of two regions.
            let isRemedied = isOnOwnBranch && finding.check.subject == .safety && region.contradictions.isEmpty
            adopt(finding, of: region, as: isRemedied ? .warning : Self.row(for: finding.check).severity)
        }
        for disagreement in region.disagreements {
            let what = "\(region.label): \(disagreement.sentence)"
            if disagreement.isAboutFiles {
                add(.configurationDiffers, region, what, "correct the files: prodha validate --live")
            } else {
                add(.peersDisagree, region, what, "look again in a moment")
            }
        }
    }

    private mutating func checkLeader(_ region: RegionView) {
        let remedy = "see which of its peers are down or cannot reach each other: prodha status"
        if let leader = region.peers.first(where: \.isLeader), leader.report.failure?.isDenial == true {
            return add(
                .denied, region, "\(leader.name) leads \(region.label) and refuses the token",
                PeerFailure.remedyForDenial)
        }
        guard let leader = region.leader, leader.isSelfDeclared else {
            return add(.noLeader, region, "no peer of \(region.label) says that it leads", remedy)
        }
        guard region.hasLiveLeader else {
            return add(.noQuorum, region, "peer \(leader.id) leads \(region.label) and holds no lease", remedy)
        }
        if let quorum = region.quorum, region.up < quorum {
            add(
                .fewAnswer, region,
                "\(region.up) of the peers of \(region.label) \(region.up == 1 ? "gives" : "give") a status, and its "
                    + "quorum is \(quorum)", "reach the APIs of more of its peers")
        }
    }

    private mutating func checkTarget(_ new: RegionView) {
        guard new.leaderStatus?.production.paused == true else { return }
        let pause = new.pause.map { " \($0.attribution())" } ?? ""
        add(
            .paused, new, "\(new.label) is paused\(pause), so it would not produce",
            shell("prodha resume --region \(target)"))
    }

    /// The verdict of `status` and `doctor`. It refuses nothing, because the switch may be the lesser evil.
    private mutating func warnOfDependencies(of new: RegionView) {
        // The regions' hearing has findings of its own here.
        let hearing = findings.filter { [.regionNotListed, .regionNotHeard].contains($0.check) }.map(\.remedy)
        for finding in new.findings where finding.check == .regionLoss && !hearing.contains(finding.remedy) {
            adopt(finding, of: new, as: .warning)
        }
        guard kind == .forced, new.regionLosses.isEmpty, let risk = new.facts?.riskToFinalityAlone else { return }
        findings.append(Finding(.regionLoss, risk, region: new.name))
    }

    // MARK: - nodeos

    private mutating func checkNodeos(_ new: RegionView, _ old: RegionView?) {
        let replication = StandbyReplication(of: new, following: old)
        let attached = replication.attached
        let oldNodeos = (old?.peers ?? []).compactMap { peer in peer.status?.nodeos }
        guard !attached.isEmpty else {
            // `checkGroup` has refused already, and nothing is known about the nodeos.
            guard new.up > 0 else { return }
            let silent: [Int] = new.peers.filter { $0.status == nil && $0.isWitness != true }.compactMap(\.id)
            if !oldNodeos.isEmpty, !silent.isEmpty {
                add(
                    .noNodeos, new, "no nodeos of \(new.label) is known, without a status of \(peerNames(silent))",
                    "prodha status says why")
            } else if oldNodeos.isEmpty {
                add(.noNodeos, new, "no nodeos is attached to \(new.label), so no chain is compared", "", as: .note)
            } else {
                add(
                    .noNodeos, new, "no peer of \(new.label) has a nodeos, and those of \(old?.label ?? "?") have",
                    "attach them: nodeos.http in the files")
            }
            return
        }
        checkChains(new, attached.map(\.1), oldNodeos)
        if !isOnOwnBranch { checkReplication(replication, of: new) }
        checkKeys(new, attached, oldNodeos, acceptsFaults ? 1 : new.quorumOrMajority)
    }

    /// One nodeos can produce. With fewer than a quorum the region may have no spare, which the operator must accept.
    private mutating func checkReplication(_ replication: StandbyReplication, of new: RegionView) {
        let (ready, troubles, quorum) = (replication.caughtUp, replication.troubles, new.quorumOrMajority)
        let inMaintenance = ready.filter { peer in !peer.isLeader && new.maintenance.contains { $0.peer == peer.id } }
        if inMaintenance.count == ready.count, let peer = inMaintenance.first?.id {
            add(
                .nodeosNotReady, new, "\(new.label): only peers in maintenance have a nodeos that is ready",
                shell("prodha maintenance off \(String(peer)) --region \(target)"))
        }
        guard ready.count < quorum else {
            for gap in replication.distant {
                add(.nodeosNotReady, new, "\(new.label): \(gap)", "let it catch up", as: .warning)
            }
            return
        }
        // If no nodeos reports trouble, some peers are down or have no nodeos.
        let why = troubles.isEmpty ? "" : ": " + troubles.joined(separator: "; ")
        let isAccepted = acceptsFaults && !ready.isEmpty
        let repair =
            "bring them up and let them catch up (prodha status says why one does not); "
            + "one that is on another branch must be restored with prodha reinit"
        let orKeep = kind == .forced ? new.facts?.lastResort ?? "" : ""
        add(
            .nodeosNotReady, new,
            troubles.count == 1 && replication.attached.count >= quorum
                ? "\(new.label): \(troubles[0])"
                : "\(counted(ready.count, "nodeos", "nodeos")) of \(new.label) stand ready, and the quorum is \(quorum)\(why)",
            (new.facts?.caution(before: repair) ?? repair + orKeep)
                + (isAccepted || ready.isEmpty ? "" : "; to switch without a spare, give --accept-faults"),
            as: isAccepted ? .warning : .fault)
    }

    private mutating func checkAnnouncements(_ new: RegionView) {
        guard let (announced, highest) = new.announcedBeyondNodeos else { return }
        let node = printable(announced.by, limit: 100)
        add(
            .blocksElsewhere, new,
            "\(node) has announced block \(announced.blockNum), and the nodeos of \(new.label) have only come to \(highest)",
            "the switch asks for these blocks first. Those that do not arrive are lost, and \(node) may then be on a fork "
                + "until it is restored from a snapshot. To keep them, check that node and its link before you switch")
    }

    private mutating func checkChains(
        _ new: RegionView, _ newNodeos: [StatusDocument.Nodeos], _ oldNodeos: [StatusDocument.Nodeos]
    ) {
        let chains = Set((newNodeos + oldNodeos).compactMap(\.chainID))
        guard chains.count > 1 else { return }
        let mine = Set(newNodeos.compactMap(\.chainID)).sorted().map { printable(String($0.prefix(16))) }
        let theirs = Set(oldNodeos.compactMap(\.chainID)).sorted().map { printable(String($0.prefix(16))) }
        add(
            .chainsDiffer, new,
            "the nodeos are not all of one chain: \(new.label) has \(enumeration(mine))"
                + (theirs.isEmpty ? "" : ", the old region \(enumeration(theirs))"),
            "attach nodeos of the same chain")
    }

    private mutating func checkKeys(
        _ new: RegionView, _ attached: [(PeerView, StatusDocument.Nodeos)], _ oldNodeos: [StatusDocument.Nodeos],
        _ quorum: Int
    ) {
        if attached.allSatisfy({ $0.0.status?.evidence.chain?.signerTest?.problem != nil }) {
            add(
                .signerFailed, new, "no signature can be made in \(new.label)",
                "see what the status of its nodeos says: the key, or the keosd behind it")
        }
        let keys = attached.compactMap(\.1.signer?.publicKeys)
        let oldKeys = Set(oldNodeos.compactMap(\.signer?.publicKeys).joined())
        let without = attached.filter { $0.1.signer == nil }.compactMap(\.0.id)
        guard !without.isEmpty else {
            let newKeys = Set(keys.filter(oldKeys.isDisjoint).joined()).sorted().map { printable($0, limit: 64) }
            if !oldKeys.isEmpty, !newKeys.isEmpty {
                add(
                    .keysDiffer, new,
                    "\(new.label) signs with \(enumeration(newKeys)), which the old region does not",
                    "check that the chain takes that key from the producer")
            }
            return
        }
        let what =
            "\(peerNames(without)) of \(new.label) \(without.count == 1 ? "has" : "have") no producer key: no signature "
            + "gate is configured"
        let isGateUnused = keys.isEmpty && oldKeys.isEmpty && !oldNodeos.isEmpty
        let isFatal = attached.count - without.count < quorum && !isGateUnused
        add(.noKey, new, what, "configure nodeos.signer in their files", as: isFatal ? .fault : .warning)
    }

    // MARK: - Across regions

    private mutating func compare(_ new: RegionView, _ others: [RegionView]) {
        // A force does not depend on what is left of the old region.
        let concerned = [new] + others.filter { $0.name == from?.label && kind != .forced }
        let answers = concerned.flatMap { region in
            region.peers.compactMap { peer in peer.report.answer.map { ("\(peer.name) of \(region.label)", $0) } }
        }
        if let text = versionDifference(answers, naming: enumeration) {
            add(.versionsDiffer, nil, text, "finish the update")
        }
        if let clocks = ClockSpread(answers), clocks.apart > Thresholds.clock.value {
            add(
                .clocksDiffer, nil, clocks.text, "synchronize their clocks",
                as: clocks.apart > Self.maxSwitchClockSkewMS ? .fault : .warning)
        }
        for region in others where region.name != from?.label && region.up == 0 {
            // A refusal has said already why it gives none.
            if refusals.contains(where: { $0.region == region.name && [.denied, .outdated].contains($0.check) }) {
                continue
            }
            add(
                .regionSilent, region,
                "no peer of \(region.label) gives a status, so whether it is active is unknown",
                "reach it")
        }
    }
}
