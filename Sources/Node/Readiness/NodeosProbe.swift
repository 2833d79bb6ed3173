// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import Gate
import HTTP
import Keys
import NIOCore
import Vocabulary

/// Asks nodeos and the signer what the checks need. It blocks, so it runs on the thread of `Readiness`, with
/// connections of its own.
struct NodeosProbe: Sendable {
    /// What the event loop knows at the start of a round.
    struct Input: Sendable {
        var keys: [SigningKey]
        var isReachable: Bool
        var head: UInt32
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

    private let http: ServiceURL
    private let producerHTTP: ServiceURL
    private let producers: GuardedProducers
    private let finalizer: (account: Name, key: FinalizerKey)?
    private let systemAccount: String
    private let gatePort: Int?
    private let client: HTTPClient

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

    init(_ settings: AttachmentSettings, client: HTTPClient) {
        http = settings.http
        producerHTTP = settings.producerHTTP ?? settings.http
        producers = settings.producers
        finalizer = settings.finalizer.map { ($0.account, $0.finalizerKey) }
        systemAccount = settings.finalizer.map { "\($0.systemAccount)" } ?? "eosio"
        gatePort = settings.p2p?.localListen?.port
        self.client = client
    }

    mutating func run(_ input: Input) {
        testSigner(input.keys, isSigning: input.isSigning)
        // A nodeos that has restarted may be another version, with other plugins.
        if !input.isReachable || input.node != node { round = 0 }
        node = input.node
        guard input.isReachable else { return }
        let isThorough = round % Self.rarely == 0
        if isThorough { refused = [] }
        do {
            try readKeys(input.keys, head: input.head)
            try readLinks(gated: input.gatedNodes)
            if isThorough { try readSettings() }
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
                _ = try KeySigner(key, client: client).sign(Self.testDigest).wait()
            } catch {
                problem = printable("no test signature for \(key.publicKey): \(error)", limit: 400)
            }
        }
        if problem == nil || signerHasFailed { chain.signerTest = .init(problem: problem) }
        signerHasFailed = problem != nil
    }

    private mutating func readKeys(_ keys: [SigningKey], head: UInt32) throws {
        guard let schedules = try ask(NodeosAnswers.Schedules.self, "chain/get_producer_schedule") else { return }
        let isOwn = { [producers] (name: String) in (try? Name(name)).map(producers.contains) ?? false }
        let ownKeys = Set(keys.map(\.publicKey))
        var authorities = schedules.authorities(of: isOwn, keys: ownKeys)
        var unregistered: [String]?
        let scheduled = schedules.active.producers.map(\.producerName)
        let slots = scheduled.count * Int(ProducerSchedule.turn)
        chain.roundMS = Milliseconds(Double(slots) * Double(BlockTimestamp.slotMilliseconds))
        if case .only(let names) = producers {
            for name in names.map({ "\($0)" }).sorted() {
                guard let rows = try rows(NodeosAnswers.Producer.self, "producers", of: name) else { break }
                let authority = rows.first { $0.owner == name }?.authority
                if let authority { authorities.append(authority.weighed(with: ownKeys, of: name, stage: "registered")) }
                // A private chain may have the contract, and set its schedule without it.
                unregistered = (unregistered ?? []) + (authority == nil && !scheduled.contains(name) ? [name] : [])
            }
        }
        (chain.authorities, chain.unregistered) = (authorities, unregistered)
        let policies = try ask(NodeosAnswers.Finalizers.self, "chain/get_finalizer_info")
        chain.activeFinalizers = policies?.active(own: scheduled.filter(isOwn), schedule: scheduled, head: head)
        hasOtherFinalizers = policies?.activeFinalizerPolicy?.finalizers.contains { !isOwn($0.description) } ?? false
        guard let (account, key) = finalizer else { return }
        // The second index of that table is the producer's name.
        chain.finalizerRegistered = try rows(
            NodeosAnswers.RegisteredFinalizer.self, "finkeys", of: "\(account)", index: 2)?
            .contains { $0.finalizerName == "\(account)" && FinalizerKey(text: $0.finalizerKey) == key }
    }

    private mutating func readLinks(gated: Set<String>) throws {
        let connections = try ask([NodeosAnswers.Connection].self, "net/connections", at: producerHTTP)
        let found = connections.map { Set($0.compactMap { $0.addressPastGate(gatePort: gatePort, gated: gated) }) }
        chain.linksPastGate = found.map { Array($0.intersection(suspectedLinks).sorted().prefix(8)) }
        suspectedLinks = found ?? []
    }

    private mutating func readSettings() throws {
        chain.version = try ask(NodeosAnswers.Info.self, "chain/get_info").map {
            printable($0.serverVersionString, limit: 40)
        }
        // nodeos writes the lists sorted.
        chain.blockLists = try post("producer/get_whitelist_blacklist", at: producerHTTP).map {
            String(Checksum256.sha256($0).description.prefix(8))
        }
    }

    // MARK: - Calls. Each returns nil if nodeos refuses, and throws if it does not answer.

    private mutating func rows<Row: Decodable>(_: Row.Type, _ table: String, of name: String, index: Int = 1) throws
        -> [Row]?
    {
        let query = """
            {"json":true,"code":"\(systemAccount)","scope":"\(systemAccount)","table":"\(table)","key_type":"name",\
            "index_position":"\(index)","lower_bound":"\(name)","upper_bound":"\(name)","limit":100}
            """
        return try post("chain/get_table_rows", query, at: http).flatMap {
            NodeosAnswers.decode(NodeosAnswers.Table<Row>.self, $0)?.rows
        }
    }

    private mutating func ask<Answer: Decodable>(_: Answer.Type, _ call: String, at url: ServiceURL? = nil) throws
        -> Answer?
    {
        try post(call, at: url ?? http).flatMap { NodeosAnswers.decode(Answer.self, $0) }
    }

    private mutating func post(_ call: String, _ body: String = "{}", at url: ServiceURL) throws -> [UInt8]? {
        guard !refused.contains(call + body) else { return nil }
        let answer = try client.send(
            HTTPCall(
                .POST, url.appending("/v1/" + call), headers: ["content-type": "application/json"],
                body: ByteBuffer(string: body), timeout: .seconds(1), maxAnswerBytes: 4 << 20, repetition: .harmless)
        ).wait()
        if (200..<300).contains(answer.status.code) { return Array(buffer: answer.body) }
        // A busy nodeos has refused nothing.
        if [429, 503].contains(answer.status.code) { throw PlainError("nodeos is busy") }
        refused.insert(call + body)
        return nil
    }
}
