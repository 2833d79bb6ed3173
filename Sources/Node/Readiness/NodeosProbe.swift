// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import Gate
import Keys
import NIOCore
import NodeosAPI
import Vocabulary

/// Asks nodeos and the signer what only the checks need. The head, the version and the schedule come from the guard, which
/// polls them. It blocks, so it runs on the thread of `Readiness`, with connections of its own.
struct NodeosProbe: Sendable {
    /// What the event loop knows at the start of a round.
    struct Input: Sendable {
        var keys: [SigningKey]
        var status: NodeosStatus
        var schedule: ActiveSchedule?
        var node: String?
        var gatedNodes: Set<String>
        /// A real signature was just made. That is proof enough, and a test must not delay the next one.
        var isSigning: Bool
    }

    /// The digest of the test signature. Digests of blocks and transactions are SHA-256 values, and nobody can find
    /// data whose value is this text. With Savanna a digest starts with the block's number, which is never 0.
    static let testDigest = Checksum256([0, 0, 0, 0] + "prodha: test of the signer..".utf8) ?? .zero
    /// What rarely changes, and what nodeos has refused, is asked once in this many rounds.
    private static let rarely = 20

    private let producers: GuardedProducers
    private let finalizer: (account: Name, key: FinalizerKey)?
    private let systemAccount: Name?
    private let gatePort: Int?
    private let client: NodeosClient

    /// Only the members that this probe finds out are set.
    private(set) var chain = StatusDocument.Chain()
    /// The finalizer policy has other producers.
    private(set) var hasOtherFinalizers = false
    private var round = 0
    private var node: String?
    private var refused: Set<String> = []
    // A keosd may be slow once, and a link may open or close between the two looks at it. So both count the second time.
    private var signerHasFailed = false
    private var suspectedLinks: Set<String> = []

    init(_ settings: AttachmentSettings, client: NodeosClient) {
        producers = settings.producers
        finalizer = settings.finalizer.map { ($0.account, $0.finalizerKey) }
        systemAccount = settings.finalizer?.systemAccount
        gatePort = settings.p2p?.localListen?.port
        self.client = client
    }

    /// Even one that was seen only once. Nil until the running nodeos has been asked.
    var hasLinksPastGate: Bool? { round == 0 ? nil : !suspectedLinks.isEmpty }

    mutating func run(_ input: Input) {
        testSigner(input.keys, isSigning: input.isSigning)
        // A nodeos that has restarted may be another version, with other plugins.
        if !input.status.isReachable || input.node != node { round = 0 }
        node = input.node
        guard input.status.isReachable else { return }
        chain.version = input.status.version
        let isThorough = round % Self.rarely == 0
        if isThorough { refused = [] }
        do {
            if let schedule = input.schedule {
                let contract = try systemAccount ?? Name("eosio")
                try readKeys(input.keys, schedule: schedule, contract: contract)
                try readFinalizers(schedule: schedule, head: input.status.head?.blockNumber ?? 0, contract: contract)
            }
            try readLinks(gated: input.gatedNodes)
            if isThorough {
                chain.blockLists = try ask(.blockLists).map { String($0.description.prefix(8)) }
                try readDatabaseSize()
            }
            round += 1
        } catch {
            // nodeos did not answer. `NodeosControl` reports that, and the earlier results stand.
        }
    }

    private mutating func testSigner(_ keys: [SigningKey], isSigning: Bool) {
        guard !keys.isEmpty else { return }
        var problem: String?
        for key in keys where problem == nil && !(isSigning && keys.count == 1) {
            do {
                _ = try KeySigner(key, client: client.http).sign(Self.testDigest).wait()
            } catch {
                problem = printable("no test signature for \(key.publicKey): \(error)", limit: 400)
            }
        }
        if problem == nil || signerHasFailed { chain.signerTest = .init(problem: problem) }
        signerHasFailed = problem != nil
    }

    private mutating func readKeys(_ keys: [SigningKey], schedule: ActiveSchedule, contract: Name) throws {
        let ownKeys = Set(keys.map(\.publicKey))
        var authorities = schedule.authorities(of: producers, keys: ownKeys)
        var unregistered: [String]?
        let scheduled = schedule.turns.producers
        let slots = scheduled.count * Int(ProducerSchedule.turn)
        chain.roundMS = Milliseconds(Double(slots) * Double(BlockTimestamp.slotMilliseconds))
        if case .only(let names) = producers {
            for name in names.sorted(by: { "\($0)" < "\($1)" }) {
                guard let authority = try ask(.registeredAuthority(of: name, contract: contract)) else { break }
                if let authority { authorities.append(authority.weighed(with: ownKeys, of: name, stage: "registered")) }
                // A private chain may have the contract, and set its schedule without it.
                unregistered = (unregistered ?? []) + (authority == nil && !scheduled.contains(name) ? ["\(name)"] : [])
            }
        }
        (chain.authorities, chain.unregistered) = (authorities, unregistered)
    }

    private mutating func readFinalizers(schedule: ActiveSchedule, head: UInt32, contract: Name) throws {
        let info = try ask(.finalizerInfo)
        chain.activeFinalizers = info?.activeFinalizers(of: producers, in: schedule.turns.producers, head: head)
        chain.finalizerPolicy = info?.policy
        hasOtherFinalizers = info?.hasFinalizers(besides: producers) ?? false
        guard let (account, key) = finalizer else { return }
        chain.finalizerRegistered = try ask(.finalizerKeys(of: account, contract: contract))?.contains(key)
    }

    private mutating func readLinks(gated: Set<String>) throws {
        let connections = try ask(.connections)
        let found = connections.map { Set($0.compactMap { $0.addressPastGate(gatePort: gatePort, gated: gated) }) }
        chain.linksPastGate = found.map { Array($0.intersection(suspectedLinks).sorted().prefix(8)) }
        suspectedLinks = found ?? []
    }

    private mutating func readDatabaseSize() throws {
        var size = try ask(.databaseSize())
        if size == nil, client.hasTwoAddresses { size = try ask(.databaseSize(besideChainAPI: true)) }
        chain.stateDatabase = size.map { .init(freeBytes: $0.freeBytes, totalBytes: $0.totalBytes) }
    }

    /// Returns nil if nodeos refuses, or if its answer has an unknown form. Throws if it does not answer.
    private mutating func ask<Answer>(_ call: NodeosCall<Answer>) throws -> Answer? {
        guard !refused.contains(call.key) else { return nil }
        let response = try client.response(to: call).wait()
        if response.isBusy { throw PlainError("nodeos is busy") }
        if !response.isSuccess { refused.insert(call.key) }
        return try? response.answer()
    }
}
