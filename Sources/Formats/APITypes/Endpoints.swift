// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Every request that a peer serves. The operators' changes are in `OperatorCalls.swift`, beside their bodies. The table
/// in Documentation/reference/api.md is generated from `all`.
public enum Endpoints {
    /// Limit for a packed block.
    public static let maxBlockBytes = 8 << 20

    public static let all: [any AnyEndpoint] = reads + ofBlocks + ofSnapshots + ofOperators + ofTaurus + checks

    // MARK: - The peer and its group

    static let reads: [any AnyEndpoint] = [
        status, group, members, history, log, events, timeline, region, loss, orphanedBlocks, transaction,
        configuration,
        daemonLog,
        metrics, regionRefusals, settings, tokens, regionConfiguration,
    ]

    public static let status: ReadEndpoint<StatusDocument> = .read("/v1/prodha/status")
    public static let group: ReadEndpoint<GroupDocument> = .read("/v1/prodha/group")
    public static let members: ReadEndpoint<MembersDocument> = .read("/v1/prodha/members")
    public static let history: ReadEndpoint<HistoryDocument> = .read("/v1/prodha/history")
    public static let log: ReadEndpoint<LogDocument> = .read("/v1/prodha/log")
    /// Without `once=true`, the answer is a stream.
    public static let events = ReadEndpoint<EventsDocument>([.get], "/v1/prodha/events", needs: .reading)
    public static let timeline: ReadEndpoint<TimelineDocument> = .read("/v1/prodha/timeline")
    /// Peers of other regions poll this once a second, and have no token for this region.
    public static let region: ReadEndpoint<RegionReportDocument> = .read("/v1/prodha/region", needs: .nothing)
    /// A region that takes over the queue must not execute these messages. It gets only digests and codes.
    public static let regionRefusals = ReadEndpoint<OtherContent>([.get], "/v1/prodha/region/refusals", needs: .chain)
    public static let loss: ReadEndpoint<LossDocument> = .read("/v1/prodha/loss")
    public static let orphanedBlocks: ReadEndpoint<OrphanedBlocksDocument> = .read("/v1/prodha/loss/blocks")
    public static let transaction: ReadEndpoint<TransactionDocument> = .read("/v1/prodha/transaction")
    public static let configuration: ReadEndpoint<ConfigurationDocument> = .read(
        "/v1/prodha/configuration", needs: .inspecting)
    public static let settings: ReadEndpoint<SettingsDocument> = .read("/v1/prodha/config", needs: .inspecting)
    /// The hash of a weak token could be guessed, so those of the files are for operators only.
    public static let tokens: ReadEndpoint<TokensDocument> = .read("/v1/prodha/tokens", needs: .operating)
    /// The shared configuration in its binary form. It has the hashes of random and of revoked tokens only.
    public static let regionConfiguration: ReadEndpoint<OtherContent> = ReadEndpoint(
        [.get], "/v1/prodha/region/configuration", needs: .peering)
    public static let daemonLog: ReadEndpoint<DaemonLogDocument> = .read("/v1/prodha/daemon_log", needs: .inspecting)
    public static let metrics: ReadEndpoint<OtherContent> = .read("/metrics")

    // MARK: - Blocks

    static let ofBlocks: [any AnyEndpoint] = [
        canProduce, commitBlock, checkBlock, block, waitBlock, regionHead, regionOutline,
    ]

    public static let canProduce: ReadEndpoint<CanProduceDocument> = .read("/v1/prodha/can_produce")
    /// The body may also be the packed block itself.
    public static let commitBlock = Endpoint<CommitBlockRequest, CommitBlockDocument>(
        [.post], "/v1/prodha/commit_block", needs: .operating, takesBlock: true)
    public static let checkBlock = Endpoint<CheckBlockRequest, CheckBlockDocument>(
        [.post], "/v1/prodha/check_block", needs: .reading)
    public static let block: ReadEndpoint<BlockDocument> = .read("/v1/prodha/block")
    public static let waitBlock: ReadEndpoint<WaitBlockDocument> = .read("/v1/prodha/wait_block")
    /// A superseded region serves no blocks.
    public static let regionHead = ReadEndpoint<OtherContent>([.get], "/v1/prodha/region/head", needs: .chain)
    /// A region that has orphaned blocks compares them with these. It gets only ids.
    public static let regionOutline = ReadEndpoint<BlockOutlineDocument>(
        [.get], "/v1/prodha/region/outline", needs: .chain)

    // MARK: - Snapshots of nodeos, and work on the peer's machine

    static let ofSnapshots: [any AnyEndpoint] = [snapshots, snapshotContent, blockID, machine]

    public static let snapshots: ReadEndpoint<SnapshotsDocument> = .read("/v1/prodha/snapshots")
    /// A snapshot has the whole state of a chain, which may be private.
    public static let snapshotContent = ReadEndpoint<OtherContent>(
        [.get], "/v1/prodha/snapshots/content", needs: .operating)
    public static let blockID: ReadEndpoint<BlockIDDocument> = .read("/v1/prodha/block_id", needs: .inspecting)
    /// Root's answers have the output of the operator's own scripts.
    public static let machine: ReadEndpoint<MachineDocument> = .read("/v1/prodha/machine", needs: .operating)

    // MARK: - The calls of EOSIO-Taurus

    static let ofTaurus: [any AnyEndpoint] = [getInfo, takeLeadership, startQueue, stopQueue]

    public static let getInfo: ReadEndpoint<GetInfoDocument> = .read("/v1/producer_ha/get_info")
    public static let takeLeadership: Endpoint<NoBody, TakeLeadershipDocument> = .taurusChange(
        "/v1/producer_ha/take_leadership")
    public static let startQueue: Endpoint<NoBody, QueueControlDocument> = .taurusChange("/v1/amqp_trx/start")
    public static let stopQueue: Endpoint<NoBody, QueueControlDocument> = .taurusChange("/v1/amqp_trx/stop")

    // MARK: - Health checks

    static let checks: [any AnyEndpoint] = [live, ready, leader]

    public static let healthPrefix = "/health/"
    public static let live: ReadEndpoint<HealthDocument> = .check("live")
    public static let ready: ReadEndpoint<HealthDocument> = .check("ready")
    public static let leader: ReadEndpoint<HealthDocument> = .check("leader")

    // MARK: - Families of paths

    /// One of nodeos's calls that take a transaction.
    /// - Parameter path: that of a `TransactionCall`.
    public static func sendTransaction(at path: String) -> Endpoint<OtherContent, OtherContent> {
        Endpoint([.post], path, needs: .chain)
    }

    public static let chainPrefix = "/v1/chain/"
    /// nodeos's read-only calls whose names do not begin with `get_`.
    private static let otherChainReads: Set<Substring> = [
        "abi_json_to_bin", "abi_bin_to_json", "compute_transaction", "send_read_only_transaction",
    ]

    /// One of nodeos's read-only calls, or nil for any other path.
    public static func readChain(at path: String) -> Endpoint<OtherContent, OtherContent>? {
        guard path.hasPrefix(chainPrefix) else { return nil }
        let call = path.dropFirst(chainPrefix.count)
        let isRead =
            !call.utf8.contains(UInt8(ascii: "/")) && (call.hasPrefix("get_") || otherChainReads.contains(call))
        return isRead ? Endpoint([.post, .get], path, needs: .chain) : nil
    }

    public static let forwardingPrefix = "/v1/prodha/peer/"

    /// Any peer forwards a request whose path begins with this to the peer that it names.
    public static func prefix(forwardingTo peer: Int, in region: String) -> String {
        "\(forwardingPrefix)\(region)/\(peer)"
    }
}
