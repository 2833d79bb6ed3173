// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// The rows that need a command's arguments: the two regions of a switch, or a file. That command supplies the symptoms
// with their remedies.

extension Check {
    private init(_ name: String, _ severity: Severity, _ promise: String) {
        self.init(name, severity, about: .group, label: name, promise: promise, remedy: "", alert: nil) { _ in
            .skipped("only a command can check it")
        }
    }

    // MARK: - prodha failover. A fault refuses the switch.

    public static let unknownRegion = Check("unknown_region", .fault, "the region exists")
    public static let oneRegion = Check("one_region", .fault, "another region is known")
    public static let switchRunning = Check("switch_running", .fault, "no other switch is open")
    public static let switchTakenOver = Check("switch_taken_over", .warning, "a forced switch meets no open one")
    public static let severalActive = Check("several_active", .fault, "one region at most is active")
    public static let noneActive = Check("none_active", .fault, "a region is active")
    public static let noBlock = Check("no_block", .fault, "the old region has a block")
    public static let oldPaused = Check("old_paused", .warning, "the old region is not paused")
    public static let headAhead = Check("head_ahead", .fault, "the new region is not ahead of the old one")
    public static let reachable = Check(
        "reachable", .fault, "the region that a forced switch gives up has no working leader")
    public static let blocksArrive = Check(
        "blocks_arrive", .fault,
        "no new blocks arrive from the region that a forced switch gives up, or from another nodeos")
    public static let noBlockDue = Check(
        "no_block_due", .warning, "the producer has had a turn since contact with that region ended")
    public static let noOwnBranch = Check(
        "no_own_branch", .warning, "with --own-branch, a nodeos of the new region is on a branch of its own")
    public static let finalBranch = Check(
        "final_branch", .fault, "with Savanna, a forced switch keeps the branch on which the finalizers are locked")
    public static let noOutsideLink = Check(
        "no_outside_link", .warning, "the nodeos of a forced switch have a p2p link that leads out of their region")
    public static let survivorSearch = Check("survivor_check", .fault, "the old region has ruled out a survivor")
    public static let denied = Check("denied", .fault, "the peers accept the token")
    public static let outdated: Check = Check("outdated", .fault, "both regions run a version that can take part")
    public static let unreachable = Check("unreachable", .fault, "both regions answer")
    public static let alarm = Check("alarm", .fault, "neither region has an alarm")
    public static let configurationDiffers = Check(
        "configuration_differs", .fault, "the peers agree on members and quorum")
    public static let peersDisagree = Check("peers_disagree", .warning, "the peers agree on leader, term and epoch")
    public static let peerMissing = Check("peer_missing", .warning, "every peer gives a status")
    public static let peerBehind = Check("peer_behind", .warning, "no peer is behind in the log")
    public static let noLeader = Check("no_leader", .fault, "both regions have a leader")
    public static let noQuorum = Check("no_quorum", .fault, "both leaders hold their lease")
    public static let fewAnswer = Check("few_answer", .fault, "a quorum of each region gives a status")
    public static let paused = Check("paused", .fault, "the new region is not paused")
    public static let regionNotListed = Check("region_not_listed", .warning, "each region's files list the other")
    public static let regionNotHeard = Check("region_not_heard", .warning, "the regions hear each other")
    public static let noNodeos = Check("no_nodeos", .fault, "the new region has nodeos if the old one has")
    public static let nodeosNotReady = Check(
        "nodeos_not_ready", .fault, "the new region's nodeos can continue from the old region's head")
    public static let blocksElsewhere = Check(
        "blocks_elsewhere", .warning, "no node has announced blocks that the nodeos of a forced switch lack")
    public static let chainsDiffer = Check("chains_differ", .fault, "all nodeos are on one chain")
    public static let signerFailed = Check("signer_failed", .fault, "the new region can sign")
    public static let keysDiffer = Check("keys_differ", .warning, "both regions sign with the same key")
    public static let noKey = Check("no_key", .fault, "the new region's peers have a signature gate")
    public static let versionsDiffer = Check("versions_differ", .warning, "all peers run the same version")
    public static let clocksDiffer = Check("clocks_differ", .warning, "the clocks of all peers agree")
    public static let regionSilent = Check("region_silent", .warning, "every further region answers")

    // MARK: - prodha validate --live. A fault is an error.

    public static let fileQuorum = Check("file_quorum", .fault, "the peers run with the quorum of the file")
    public static let fileMembers = Check("file_members", .fault, "the peers run with the members of the file")
    public static let fileAddresses = Check("file_addresses", .warning, "the peers run with the addresses of the file")
    public static let fileKeys = Check("file_keys", .warning, "the peer signs with the keys of the file")
    public static let fileTimings = Check(
        "file_timings", .warning, "the peer runs with the timings of the file, and they fit the network")
    public static let fileSettings = Check(
        "file_settings", .warning, "the peers run with the settings of the file and of each other")
    public static let fileNodeos = Check("file_nodeos", .warning, "this machine's nodeos has read its config.ini")
    public static let fileActivity = Check("file_activity", .warning, "is_active_raft_cluster fits the region's state")
}
