// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Configuration
import HTTP
import Logging
import NIOCore
import NIOHTTP1
import NIOSSL
import Networking
import Raft
import RegionRules
import ReplicatedState
import Transport
import Vocabulary

/// Polls the peers of the other regions for their state, once a second. Runs on the node's event loop.
final class RegionBeacon {
    static let interval = TimeAmount.seconds(1)
    static let maxReportBytes = 64 << 10

    private typealias Member = SharedConfiguration.PeerKey

    let group: any Group
    /// Where a nodeos is attached, it has the last blocks of the other regions. Only the block of a hand-over is fetched then.
    private let fetchesHeads: Bool
    /// Called for each answer, with the peer that gave it.
    var onReport: (RegionReport, PeerID, _ age: Duration) -> Void = { _, _, _ in }
    var onDocument: (RegionReportDocument, _ askedAt: Instant) -> Void = { _, _ in }
    /// Called with the digest of a peer's shared configuration, which is empty if it has none.
    var onDigest: (String, SharedConfiguration.PeerKey, ServiceURL) -> Void = { _, _, _ in }
    var onGatePort: (Int?, SharedConfiguration.PeerKey) -> Void = { _, _ in }
    /// With this peer's own. A reload and the shared configuration change them.
    var allRegions: [Region] { didSet { watch.setOthers(regions.map(\.name)) } }
    var regions: [Region] { allRegions.filter { $0.name != group.settings.region } }
    private var client: HTTPClient
    /// On the API's loop, because callers choose how many TLS handshakes it makes.
    private(set) var forwardingClient: HTTPClient
    private var isStopped = false
    private var polls: [Member: PollRecord] = [:]
    private var heads = FetchedHeads()
    private var fetching: Set<String> = []
    /// First-hand reports only; the replica also has second-hand ones.
    private(set) var watch: RegionWatch

    init(_ configuration: Configuration, security: ClientSecurity?, fetchesHeads: Bool, group: any Group) {
        allRegions = configuration.regions
        watch = RegionWatch(others: configuration.otherRegions.map(\.name))
        self.fetchesHeads = fetchesHeads
        self.group = group
        client = HTTPClient(eventLoop: group.eventLoop, security: security)
        forwardingClient = Self.forwardingClient(of: group, security)
    }

    private static func forwardingClient(of group: any Group, _ security: ClientSecurity?) -> HTTPClient {
        HTTPClient(eventLoop: group.workers.outerLoop, maxIdleConnectionsPerHost: RegionRelay.most, security: security)
    }

    func start() { group.eventLoop.assumeIsolated().execute(poll) }

    func stop() -> EventLoopFuture<Void> {
        isStopped = true
        return client.close().and(forwardingClient.close()).map { _ in }
    }

    /// Forwards a client's call to a peer of another region.
    func send(_ call: HTTPCall) -> EventLoopFuture<HTTPAnswer> { forwardingClient.send(call).hop(to: group.eventLoop) }

    /// Replaces the trusted certificate authorities.
    func renew(_ security: ClientSecurity?) {
        for old in [client, forwardingClient] { _ = old.close() }
        client = HTTPClient(eventLoop: group.eventLoop, security: security)
        forwardingClient = Self.forwardingClient(of: group, security)
    }

    /// The last block of another region, in case this one has to go on from there.
    func block(_ id: BlockID) -> [UInt8]? { heads.block(id, as: group.replica.regions) }

    /// The id of that region's last block, if it was fetched.
    func held(of region: String) -> BlockID? { fetchesHeads ? heads.held(of: region, as: group.replica.regions) : nil }

    /// The APIs of that region's peers whose last poll has succeeded.
    func answeringAPIs(of region: String) -> [ServiceURL] {
        (regions.first { $0.name == region }?.peers ?? []).filter { peer in
            polls[Member(region: region, id: peer.id)]?.isAnswering(at: Clock.now()) == true
        }.map(\.api)
    }

    /// The peers of all other regions, and whether the last poll of each has succeeded.
    var peersWithContact: [(peer: SharedConfiguration.PeerKey, answers: Bool)] {
        regions.flatMap { region in region.peers.map { Member(region: region.name, id: $0.id) } }.map {
            ($0, polls[$0]?.isAnswering(at: Clock.now()) == true)
        }
    }

    /// The shared configuration has tokens, so it is taken only from a peer that has proved who it is: by its
    /// certificate, or on this machine by its account, as the end of a tunnel does.
    func fetchConfiguration(at api: ServiceURL) -> EventLoopFuture<SharedConfiguration> {
        let isOwnAccount: Bool =
            api.endpoint.isLoopback && LocalAccount.listening(at: api.endpoint)?.isPrivileged == true
        guard api.scheme == .https || isOwnAccount else {
            return group.eventLoop.makeFailedFuture(
                PlainError("\(api) needs https, or a listener on loopback of \(LocalAccount.privilegedText)"))
        }
        let request: HTTPCall = call(
            api, Endpoints.regionConfiguration.path, accept: "application/octet-stream",
            maxBytes: SharedConfiguration.maxBytes)
        return client.send(request).flatMapThrowing { answer in
            guard let shared = SharedConfiguration(encoded: Array(try Self.body(of: answer))) else {
                throw PlainError("it has a form that this version cannot read: upgrade prodha")
            }
            return shared
        }
    }

    private static func body(of answer: HTTPAnswer) throws -> ByteBufferView {
        let body: ByteBufferView = answer.body.readableBytesView
        guard answer.status == .ok else {
            throw PlainError((try? ErrorDocument(json: body))?.error.name ?? "HTTP \(answer.status.code)")
        }
        return body
    }

    /// For each peer of that region: when it last answered, and why the last request failed.
    func contacts(with region: String, at now: Instant) -> [StatusDocument.OtherRegion.Contact] {
        (regions.first { $0.name == region }?.peers ?? []).map { peer in
            let record = polls[Member(region: region, id: peer.id)]
            return .init(
                id: peer.id, ageMS: record?.contact.map { Milliseconds(now - $0) },
                trouble: record?.trouble.map { printable($0) })
        }
    }

    /// Polls now, and again after each `interval` until `stop`.
    private func poll() {
        guard !isStopped else { return }
        group.eventLoop.assumeIsolated().scheduleTask(in: Self.interval, poll)
        ask()
    }

    func ask() {
        for region in regions where !isStopped {
            for peer in region.peers {
                let member = Member(region: region.name, id: peer.id)
                let askedAt = Clock.now()
                guard polls[member, default: PollRecord()].begin(at: askedAt) else { continue }
                client.send(call(peer.api, Endpoints.region.path, maxBytes: Self.maxReportBytes))
                    .assumeIsolated().whenComplete { [weak self] result in
                        guard let self else { return }
                        do { try receive(result.get(), from: member, at: peer.api, askedAt: askedAt) } catch {
                            note("\(error)", member, askedAt: askedAt)
                        }
                    }
            }
        }
    }

    private func call(
        _ api: ServiceURL, _ path: String, accept: String = "application/json", maxBytes: Int
    ) -> HTTPCall {
        HTTPCall(
            .GET, api.appending(path),
            headers: ["accept": accept], timeout: TimeAmount(PollRecord.timeout), maxAnswerBytes: maxBytes)
    }

    /// A report is as old as its question: it may have waited in a socket while this process was frozen.
    private func receive(_ answer: HTTPAnswer, from member: Member, at api: ServiceURL, askedAt: Instant) throws {
        let document = try RegionReportDocument(json: Self.body(of: answer))
        guard document.region == member.region else {
            throw PlainError("a peer of \(printable(document.region)) answers there")
        }
        let state = group.replica.state
        guard let report = RegionReport(document, heardBy: state.region, on: state.head?.block.id) else {
            throw PlainError("its report cannot be read")
        }
        note(nil, member, askedAt: askedAt)
        watch.hear(report, from: PeerID(member.id), at: askedAt)
        onReport(report, PeerID(member.id), Clock.now() - askedAt)
        onDocument(document, askedAt)
        onGatePort(document.gatePort, member)
        onDigest(document.configurationDigest ?? "", member, api)
        fetchHead(of: report, at: api)
    }

    /// Logs a failure or a recovery once, not every second.
    private func note(_ why: String?, _ member: Member, askedAt: Instant) {
        let before = polls[member]?.trouble
        polls[member]?.end(askedAt, failure: why, at: Clock.now())
        guard polls[member]?.trouble != before else { return }
        let peer = "peer \(member.id) of region \(member.region)"
        guard let why else { return group.logger.info("\(peer) reports its region's state again") }
        group.logger.info("\(peer) does not report its region's state: \(printable(why, limit: 300))")
    }

    private func fetchHead(of report: RegionReport, at api: ServiceURL) {
        guard fetchesHeads || report.activity == .activating, group.replica.state.region.activity != .active,
            let head = report.head,
            heads.wants(report, as: group.replica.regions), fetching.insert(report.name).inserted
        else { return }
        let path = Endpoints.regionHead.path(query: "id=\(head.hex)")
        client.send(call(api, path, accept: "application/octet-stream", maxBytes: Endpoints.maxBlockBytes))
            .assumeIsolated().whenComplete { [weak self] result in
                guard let self else { return }
                fetching.remove(report.name)
                guard let answer = try? result.get(), answer.status == .ok,
                    case let bytes = Array(answer.body.readableBytesView),
                    let block = try? SignedBlock(checking: bytes), block.id == head
                else { return group.logger.info("the last block of region \(report.name) could not be fetched") }
                heads.keep(bytes, head, of: report)
            }
    }
}

extension ClientSecurity {
    /// Trusts `Configuration.apiAuthorityFile`. nil when no other region's API speaks TLS. Fails with
    /// `TransportError.tlsFiles`.
    /// - Parameter identity: the certificate with which this peer may read the chain there.
    static func forRegions(of configuration: Configuration, showing identity: APITLS?) throws -> ClientSecurity? {
        guard configuration.callsRegionsWithTLS, let authority = configuration.apiAuthorityFile else { return nil }
        var tls = TLSConfiguration.makeClientConfiguration()
        tls.minimumTLSVersion = .tlsv12
        let dialer: TLSDialer
        do {
            tls.trustRoots = .certificates(try NIOSSLCertificate.fromPEMFile(authority))
            if let identity {
                tls.certificateChain = try NIOSSLCertificate.fromPEMFile(identity.certificateFile).map {
                    .certificate($0)
                }
                tls.privateKey = .privateKey(try NIOSSLPrivateKey(file: identity.keyFile, format: .pem))
            }
            dialer = try TLSDialer(tls)
        } catch {
            throw TransportError.tlsFiles(
                reason: "\(authority) cannot be used for the APIs of other regions (\(error))")
        }
        return ClientSecurity(
            prepare: { channel, url in
                try channel.pipeline.syncOperations.addHandler(try dialer.handler(for: url))
            },
            failure: { error in
                switch error {
                case is NIOSSLExtraError, is NIOSSLError, is BoringSSLError: .handshake("TLS failed: \(error)")
                default: nil
                }
            })
    }
}
