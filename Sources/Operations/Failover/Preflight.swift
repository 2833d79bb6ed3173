// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API

/// Checks, from one round of statuses, whether a region could take over now. `prodha failover` uses it before it
/// begins, and `prodha status` to show whether a standby region is ready.
public struct Preflight: Sendable {
    /// How far a nodeos of the new region may lag: ten seconds of blocks, which it catches up on in less than one.
    public static let reach: Int64 = 20
    /// In milliseconds. A larger offset would date the new region's first block before the old one's last, or long
    /// after.
    public static let maxClockOffset = 1000.0
    /// A region counts as alive if it was heard within this time. Peers poll other regions once a second.
    public static let recentlyHeard = Milliseconds(5_000)

    public enum Severity: String, Hashable, Sendable {
        /// The switch would fail or be unsafe.
        case refusal
        /// The switch can proceed, but the operator should look at this.
        case warning
        case note
    }

    public struct Finding: Hashable, Sendable {
        public var severity: Severity
        /// A stable name for scripts.
        public var name: String
        /// Nil if the finding concerns several regions.
        public var region: String?
        public var what: String
        /// What would make it pass; empty for a note.
        public var remedy: String
    }

    /// The name of the region that is to take over.
    public let target: String
    public let kind: SwitchKind
    public private(set) var findings: [Finding] = []
    /// The active region, or for a forced switch the most recently activated one. Nil if it is unknown.
    public private(set) var from: RegionView?
    public private(set) var to: RegionView?
    /// For a forced switch: what is known about the region that is given up.
    public private(set) var givenUp: GivenUpRegion?
    /// The target is active, and no other region is.
    public private(set) var isActiveAlready = false

    public var refusals: [Finding] { findings.filter { $0.severity == .refusal } }
    public var passes: Bool { refusals.isEmpty && !isActiveAlready }
    /// No region is active, or several are: a planned switch has none to take over from.
    var isUndecided: Bool { refusals.contains { ["none_active", "several_active"].contains($0.name) } }

    public init(_ regions: [RegionView], to target: String, kind: SwitchKind) {
        self.target = target
        self.kind = kind
        guard let new = regions.first(where: { $0.name == target }) else {
            let error = CommandError.unknownRegion(target, known: regions.compactMap(\.name))
            refuse(error.name, nil, "\(error)", "name one that is there")
            return
        }
        to = new
        let others = regions.filter { $0.name != target }
        let active = others.filter { $0.isActive == true }
        let isActive = new.isActive == true && new.standing != .activating
        isActiveAlready = isActive && active.isEmpty
        guard !others.isEmpty else {
            guard !isActiveAlready else { return }
            refuse(
                "one_region", nil, "\(target) is the only region that is known here",
                "give --config with a file that lists the regions, not --peer")
            return
        }
        findRunningSwitch(regions, new)
        from = kind == .forced ? checkForced(new, others, active) : checkPlanned(new, others, active, isActive)
        if isActiveAlready { return }
        checkGroup(new)
        checkTarget(new)
        compare(new, others)
    }

    /// The record with which this switch begins.
    func record(id: String) -> SwitchRecord {
        // A lost region cannot report its epoch, but the new region may have heard it.
        let heard = kind == .forced ? from.flatMap { to?.lastHeard(of: $0) }?.report?.epoch : nil
        return SwitchRecord(
            id: id, kind: kind, from: from?.label ?? "", to: target, fromExpects: max(from?.epoch ?? 0, heard ?? 0),
            toExpects: to?.epoch ?? 0)
    }

    private mutating func add(
        _ severity: Severity, _ name: String, _ region: RegionView?, _ what: String, _ remedy: String
    ) {
        findings.append(Finding(severity: severity, name: name, region: region?.name, what: what, remedy: remedy))
    }

    private mutating func refuse(_ name: String, _ region: RegionView?, _ what: String, _ remedy: String) {
        add(.refusal, name, region, what, remedy)
    }

    private mutating func warn(_ name: String, _ region: RegionView?, _ what: String, _ remedy: String) {
        add(.warning, name, region, what, remedy)
    }

    // MARK: - Who is active

    private mutating func findRunningSwitch(_ regions: [RegionView], _ new: RegionView) {
        // A switch that is open in the lost region's log is closed when that region returns.
        let region = kind == .forced ? new : regions.first { $0.openSwitch != nil }
        guard let region, let running = region.openSwitch else { return }
        let what = "\(running.text) has begun and not ended"
        let remedy = "see it through with prodha failover --resume, or undo it with --rollback"
        if kind != .forced {
            refuse("switch_running", region, "\(what), as the log of \(region.label) has it", remedy)
        } else if running.to == target || running.from == target {
            warn("switch_taken_over", region, what, "it is taken over, or closed, by this one")
        } else {
            refuse("switch_running", region, "\(what), and does not concern \(target)", remedy)
        }
    }

    private mutating func checkPlanned(
        _ new: RegionView, _ others: [RegionView], _ active: [RegionView], _ isActive: Bool
    ) -> RegionView? {
        if isActiveAlready { return nil }
        let all = active + (isActive ? [new] : [])
        if all.count > 1 {
            refuse(
                "several_active", nil, "\(all.count) regions are active: \(enumeration(all.map(\.label)))",
                "see prodha status; the one with the lower epoch of activation stops by itself, and of equal ones "
                    + "prodha failover --region NAME --accept-loss says which goes on")
            return nil
        }
        guard let old = active.first else {
            if let lost = others.first(where: { $0.isActive == nil }) {
                checkReach(lost, heardBy: new)
            } else {
                refuse(
                    "none_active", nil, "no region is active, so there is none to take over from",
                    shell("prodha failover --region \(target) --accept-loss")
                        + " starts it from the last block that is known")
            }
            return nil
        }
        checkGroup(old)
        if old.head == nil {
            refuse("no_block", old, "\(old.label) has no block yet", "wait for its first block")
        }
        if let pause = old.pause {
            warn(
                "old_paused", old, "\(old.label) is paused \(pause.attribution())",
                "\(target) will produce nevertheless")
        }
        if let theirs = new.head?.blockNum, let ours = old.head?.blockNum, theirs > ours {
            refuse(
                "head_ahead", new, "\(new.label) holds block \(theirs) and \(old.label) has come to block \(ours) only",
                "wait until \(old.label) has passed block \(theirs)")
        }
        checkHearing(new, of: old)
        checkHearing(old, of: new)
        checkNodeos(new, old)
        return old
    }

    /// A forced switch does not involve the old region, so this mainly checks that the region is really lost.
    private mutating func checkForced(_ new: RegionView, _ others: [RegionView], _ active: [RegionView]) -> RegionView?
    {
        for region in others where region.isDenied { refuseToken(region) }
        let isEqual = { (region: RegionView) in
            new.isActive == true && new.activatedEpoch != nil && region.activatedEpoch == new.activatedEpoch
        }
        for region in active where region.hasLiveLeader && !isEqual(region) {
            refuse(
                "reachable", region, "\(region.label) is active, and its leader answers and has a quorum",
                "use a planned switch, which loses nothing: \(shell("prodha failover --region \(target)")); where that is refused "
                    + "too, put right what it names, or stop the daemons of \(region.label) first")
        }
        checkNodeos(new, nil)
        guard let old = others.max(by: { $0.lastActivated(new) < $1.lastActivated(new) }) else { return nil }
        let heard = (others + [new]).flatMap(\.heardEverywhere).filter { $0.name == old.name }
        let epoch = heard.compactMap(\.report?.epoch).reduce(old.epoch ?? 0, max)
        givenUp = GivenUpRegion(region: old.label, epoch: epoch, known: old.lastKnown(heard))
        return old
    }

    // MARK: - One group

    private mutating func refuseToken(_ region: RegionView) {
        refuse("denied", region, "the peers of \(region.label) answer and refuse the token", "show one that they take")
    }

    /// Checks that the region answers and has a leader.
    /// - Parameter witness: the target region, whose peers may hear a region that this machine cannot reach.
    private mutating func checkReach(_ region: RegionView, heardBy witness: RegionView? = nil) {
        if region.isDenied { return refuseToken(region) }
        guard region.up > 0 else {
            let remedy =
                if let witness, region.isSilent {
                    region.isHeard(by: witness)
                        ? "it runs, since peers of \(witness.label) hear it: give the command where it can be reached"
                        : "reach it; if it is lost: "
                            + shell("prodha failover --region \(target) --force --accept-loss")
                } else { "bring its peers up, or reach them" }
            return refuse("unreachable", region, "no peer of \(region.label) gives a status", remedy)
        }
        checkLeader(region)
    }

    private mutating func checkGroup(_ region: RegionView) {
        checkReach(region)
        guard region.up > 0 else { return }
        for alarm in region.alarms { refuse("alarm", region, "\(region.label): \(alarm)", "see prodha status") }
        for disagreement in region.disagreements {
            switch disagreement.subject {
            case .quorum, .members:
                refuse(
                    "configuration_differs", region, "\(region.label): \(disagreement.sentence)",
                    "put the files right: prodha validate --live")
            case .leader, .term, .epoch, .regionState:
                warn("peers_disagree", region, "\(region.label): \(disagreement.sentence)", "look again in a moment")
            }
        }
        for peer in region.peers {
            if let failure = peer.report.failure {
                warn(
                    "peer_missing", region,
                    "\(peer.name) of \(region.label) gives no status: \(printable(failure.message, limit: 80))",
                    "bring it up, or reach it")
            } else if let lag = peer.lag, lag > ClusterView.maxLag {
                warn(
                    "peer_behind", region, "\(peer.name) of \(region.label) is \(lag) entries behind", "let it catch up"
                )
            }
        }
    }

    private mutating func checkLeader(_ region: RegionView) {
        let remedy = "see which of its peers are down or cannot reach each other: prodha status"
        guard let leader = region.leader, leader.isSelfDeclared else {
            return refuse("no_leader", region, "no peer of \(region.label) says that it leads", remedy)
        }
        guard region.hasLiveLeader else {
            return refuse("no_quorum", region, "peer \(leader.id) leads \(region.label) and holds no lease", remedy)
        }
        if let quorum = region.quorum, region.up < quorum {
            refuse(
                "few_answer", region,
                "\(region.up) of the peers of \(region.label) \(region.up == 1 ? "gives" : "give") a status, and its "
                    + "quorum is \(quorum)", "reach the APIs of more of its peers")
        }
    }

    private mutating func checkTarget(_ new: RegionView) {
        guard new.leaderStatus?.production.paused == true else { return }
        let pause = new.pause.map { " \($0.attribution())" } ?? ""
        refuse(
            "paused", new, "\(new.label) is paused\(pause), so it would not produce",
            shell("prodha resume --region \(target)"))
    }

    private mutating func checkHearing(_ region: RegionView, of other: RegionView) {
        // Older versions do not report what they have heard.
        guard let heard = region.heard else { return }
        guard let entry = heard.first(where: { $0.name == other.name }) else {
            warn(
                "region_not_listed", region, "the peers of \(region.label) do not know of \(other.label)",
                "list it under regions in their files")
            return
        }
        let age = entry.age.map { "for \(span($0.value))" } ?? "yet"
        if entry.isRecent { return }
        warn(
            "region_not_heard", region, "\(region.label) has not heard \(other.label) \(age)",
            "check that its peers reach the APIs that the files name, and with https trust their certificates "
                + "(api.tls.ca_file)")
    }

    // MARK: - nodeos

    private mutating func checkNodeos(_ new: RegionView, _ old: RegionView?) {
        let attached = new.peers.compactMap { peer in peer.status?.nodeos.map { (peer, $0) } }
        let oldNodeos = (old?.peers ?? []).compactMap { peer in peer.status?.nodeos }
        guard !attached.isEmpty else {
            if oldNodeos.isEmpty {
                add(.note, "no_nodeos", new, "no nodeos is attached to \(new.label), so no chain is compared", "")
            } else {
                refuse(
                    "no_nodeos", new, "no peer of \(new.label) has a nodeos, and those of \(old?.label ?? "?") have",
                    "attach them: nodeos.http in the files")
            }
            return
        }
        checkChains(new, attached.map(\.1), oldNodeos)
        let head = old?.head.map { Int64($0.blockNum) }
        let troubles = attached.compactMap { peer, nodeos in nodeos.trouble(head: head).map { "\(peer.name)'s \($0)" } }
        let ready = attached.count - troubles.count
        let quorum = new.quorumOrMajority
        if ready < quorum {
            // If no nodeos reports trouble, some peers are down or have no nodeos.
            let why = troubles.isEmpty ? "" : ": " + troubles.joined(separator: "; ")
            refuse(
                "nodeos_not_ready", new,
                troubles.count == 1 && attached.count >= quorum
                    ? "\(new.label): \(troubles[0])"
                    : "\(counted(max(0, ready), "nodeos", "nodeos")) of \(new.label) stand ready, and the quorum is "
                        + "\(quorum)\(why)",
                "bring them up and let them catch up; one that does not, or is on another branch, must be restarted from a "
                    + "snapshot")
        } else {
            for trouble in troubles { warn("nodeos_not_ready", new, "\(new.label): \(trouble)", "let it catch up") }
        }
        checkKeys(new, attached, oldNodeos, quorum)
    }

    private mutating func checkChains(
        _ new: RegionView, _ newNodeos: [StatusDocument.Nodeos], _ oldNodeos: [StatusDocument.Nodeos]
    ) {
        let chains = Set((newNodeos + oldNodeos).compactMap(\.chainID))
        guard chains.count > 1 else { return }
        let mine = Set(newNodeos.compactMap(\.chainID)).sorted().map { printable(String($0.prefix(16))) }
        let theirs = Set(oldNodeos.compactMap(\.chainID)).sorted().map { printable(String($0.prefix(16))) }
        refuse(
            "chains_differ", new,
            "the nodeos are not all of one chain: \(new.label) has \(enumeration(mine))"
                + (theirs.isEmpty ? "" : ", the old region \(enumeration(theirs))"),
            "attach nodeos of the same chain")
    }

    private mutating func checkKeys(
        _ new: RegionView, _ attached: [(PeerView, StatusDocument.Nodeos)], _ oldNodeos: [StatusDocument.Nodeos],
        _ quorum: Int
    ) {
        if new.peers.contains(where: { $0.status?.production.reason == .nodeosSignerFailed }) {
            refuse(
                "signer_failed", new, "no signature can be made in \(new.label)",
                "see what the status of its nodeos says: the key, or the keosd behind it")
        }
        let keys = attached.compactMap(\.1.signer?.keys)
        let oldKeys = Set(oldNodeos.compactMap(\.signer?.keys).joined())
        let without = attached.filter { $0.1.signer == nil }.compactMap(\.0.id)
        guard !without.isEmpty else {
            let newKeys = Set(keys.filter(oldKeys.isDisjoint).joined()).sorted().map { printable($0, limit: 64) }
            if !oldKeys.isEmpty, !newKeys.isEmpty {
                warn(
                    "keys_differ", new,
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
        add(isFatal ? .refusal : .warning, "no_key", new, what, "configure nodeos.signer in their files")
    }

    // MARK: - Across regions

    private mutating func compare(_ new: RegionView, _ others: [RegionView]) {
        let concerned = [new] + others.filter { $0.name == from?.label }
        let answers = concerned.flatMap { region in
            region.peers.compactMap { peer in peer.report.answer.map { ("\(peer.name) of \(region.label)", $0) } }
        }
        if let text = versionDifference(answers, naming: enumeration) {
            warn("versions_differ", nil, text, "finish the update")
        }
        if let clocks = ClockSpread(answers), clocks.apart > LiveCheck.maxClockOffset {
            let severity: Severity = clocks.apart > Self.maxClockOffset ? .refusal : .warning
            add(severity, "clocks_differ", nil, clocks.text, "synchronize their clocks")
        }
        for region in others where region.name != from?.label && region.up == 0 {
            warn(
                "region_silent", region,
                "no peer of \(region.label) gives a status, so whether it is active is unknown",
                "reach it")
        }
    }
}

extension StatusDocument.Nodeos {
    /// Why this nodeos is not ready to continue from the given block, or nil if it is.
    fileprivate func trouble(head number: Int64?) -> String? {
        if !reachable { return "nodeos does not answer" }
        switch condition {
        case "wrong_chain": return "nodeos is on another chain"
        case "diverged": return "nodeos is on another branch"
        default: break
        }
        guard let number, let mine = head else { return head == nil ? "nodeos has not said its head yet" : nil }
        let distance = number - Int64(mine.blockNum)
        return distance > Preflight.reach ? "chain is \(grouped(distance)) blocks behind" : nil
    }
}
