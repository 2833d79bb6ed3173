// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
//
// The Operations module implements the operators' commands, through the peers' HTTP API only. Most commands take the
// same steps: `TargetChoice` finds the peers, `ClusterClient` asks them for their status, `ClusterView` evaluates the
// answers, and `Report` formats the result.

import APITypes
import Checks
import CommandKit
import Configuration
import FoundationEssentials
import HTTP
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import Vocabulary

/// The commands' client for the peers' APIs. It asks all peers for their status concurrently.
///
/// It keeps connections and discovered peers from one round to the next, so that a peer that dies stays listed.
public final class ClusterClient: Sendable {
    /// A status of a group of any size is far below this.
    public static let maxAnswerBytes = 4 << 20
    /// A block of 8 MiB in hex, and the rest of its document.
    static let maxBlockBytes = 17 << 20
    /// A page of orphaned blocks, with their transactions in hex.
    static let maxLossBytes = 32 << 20
    /// The head start of a direct status request over a relayed one.
    private static let relayDelay = TimeAmount.milliseconds(200)

    /// The share of a timeout for a connection that is likely to get no answer at all.
    static func probeTimeout(of timeoutMS: Int64) -> TimeAmount { .microseconds(timeoutMS * 1000 / 4) }

    let source: PeerSource
    let timeoutMS: Int64
    let credentials: Credentials
    let eventLoop: any EventLoop
    private let scope: RegionScope
    private let router: NIOLoopBoundBox<PeerRouter>
    /// The peers that were found in other peers' answers.
    private let discovered: NIOLoopBoundBox<[PeerTarget]>

    /// - Parameter timeout: for one request, from connecting to the end of the answer.
    public init(source: PeerSource, timeout: Duration, credentials: Credentials, eventLoop: any EventLoop) {
        self.source = source
        self.timeoutMS = max(1, Int64(Milliseconds(timeout).value.rounded()))
        self.credentials = credentials
        self.eventLoop = eventLoop
        scope = .all
        router = .makeBoxSendingValue(PeerRouter(credentials: credentials, eventLoop: eventLoop), eventLoop: eventLoop)
        discovered = .makeBoxSendingValue([], eventLoop: eventLoop)
    }

    /// The same client, with its connections, under another timeout.
    init(_ other: ClusterClient, timeoutMS: Int64, scope: RegionScope = .all) {
        self.scope = scope
        (source, credentials, eventLoop) = (other.source, other.credentials, other.eventLoop)
        (router, discovered, self.timeoutMS) = (other.router, other.discovered, timeoutMS)
    }

    /// What a command does with the peers that give a status.
    public enum Purpose: Sendable {
        /// It sends them further requests, so only a status from an API counts.
        case calling
        /// It only shows them, so a status from a peer port counts, too.
        case showing
    }

    /// Blocks like `wait(for:)`. The result is empty if the command is stopped.
    public func inspectAndWait(_ purpose: Purpose = .calling) -> Inspection {
        (try? wait(for: inspect(purpose))) ?? Inspection(reports: [])
    }

    /// Runs one round of status requests and evaluates it. Blocks like `inspectAndWait`.
    public func clusterView(_ purpose: Purpose = .calling) -> ClusterView { ClusterView(inspectAndWait(purpose)) }

    /// The operator has stopped the command.
    struct Stopped: Error, CustomStringConvertible {
        var description: String { "stopped waiting" }
    }

    /// Blocks the calling thread, which must not be the event loop's.
    /// - Throws: `Stopped`, or the future's error.
    func wait<Value: Sendable>(for future: EventLoopFuture<Value>) throws -> Value {
        let isComplete = ConditionLock(value: false)
        future.whenComplete { _ in
            isComplete.lock()
            isComplete.unlock(withValue: true)
        }
        while !isComplete.lock(whenValue: true, timeoutSeconds: 0.05) {
            if Invocation.current.isStopped { throw Stopped() }
        }
        isComplete.unlock()
        return try future.wait()
    }

    /// Runs one round of status requests. It never fails: errors are in the reports. It takes at most one timeout, and
    /// another one each if it discovers peers, finds rivals or tries the peers' ports.
    public func inspect(_ purpose: Purpose = .calling) -> EventLoopFuture<Inspection> {
        eventLoop.runTask { [self] in
            // Beside the requests, so that a name that does not resolve adds no second timeout.
            let local: EventLoopFuture<MachinePeer?>? = source.ports?.localPeer(
                for: purpose, timeoutMS: timeoutMS, on: eventLoop)
            var inspection: Inspection = Inspection(reports: await askAPIs(), quorumInFile: source.quorum)
            if let local { await source.ports?.complete(&inspection, local: local, for: purpose, timeoutMS: timeoutMS) }
            if purpose == .showing {
                await inspection.findStoppedPeers(within: Self.probeTimeout(of: timeoutMS), on: eventLoop)
            }
            return inspection
        }
    }

    private func askAPIs() async -> [StatusReply] {
        probeLocalAPI()
        let unlisted: [PeerTarget] = discovered.value.filter { !source.targets.contains(where: $0.isSamePeer) }
        let known: [StatusReply] = await source.isSeed ? askFromSeeds() : askInScope(source.targets + unlisted)
        return await askRivalsAgain(known + askNewMembers(known))
    }

    /// Peers answer at different moments, so around a hand-over both the old and the new leader can say that they may
    /// produce. That is an alarm only if they still say so after both have answered. A claim stands if its peer does not
    /// answer again.
    private func askRivalsAgain(_ reports: [StatusReply]) async -> [StatusReply] {
        let producers = reports.filter { $0.answer?.status.production.canProduce == true }
        let holders = reports.filter { $0.answer?.status.raft.lease.held == true }
        let sharesLease = holders.grouped(by: \.answer?.status.peer.region).contains { $0.elements.count > 1 }
        guard producers.count > 1 || sharesLease else { return reports }
        let rivals: [StatusReply] = await ask((producers + holders).map(\.target).uniqued())
        return reports.map { first in rivals.first { $0.target == first.target && $0.answer != nil } ?? first }
    }

    /// Asks the peers and regions that were added after the configuration file was written.
    private func askNewMembers(_ reports: [StatusReply]) async -> [StatusReply] {
        let statuses: [StatusDocument] = reports.compactMap(\.answer?.status)
        let members: [PeerTarget] =
            statuses.filter(\.hasChangedMembers).flatMap(\.neighbours)
            + (reports.latestShared?.peersOfOtherRegions ?? [])
        var new: [PeerTarget] = []
        for member in members where !(reports.map(\.target) + new).contains(where: member.isSamePeer) {
            new.append(member)
        }
        let replies: [StatusReply] = await askInScope(new, home: reports.first?.target.region)
        discovered.value += replies.map(\.target)
        return replies
    }

    private func ask(_ targets: [PeerTarget]) async -> [StatusReply] {
        await replies(targets.map { ask($0) })
    }

    /// - Parameter home: the default region, unless it is that of the first target.
    private func askInScope(_ targets: [PeerTarget], home: String? = nil) async -> [StatusReply] {
        let awaited: [PeerTarget] = scope.awaited(among: targets, home: home ?? targets.first?.region)
        return await replies(targets.map { ($0, ask($0)) }.filter { awaited.contains($0.0) }.map(\.1))
    }

    /// A request for a status never fails: its error is in the reply.
    private func replies(_ requests: [EventLoopFuture<StatusReply>]) async -> [StatusReply] {
        await requests.concurrentMap { try? await $0.get() }.compactMap(\.self)
    }

    /// Asks the given addresses until one answers, and from then on the peers that their answers listed.
    private func askFromSeeds() async -> [StatusReply] {
        guard discovered.value.isEmpty else { return await askInScope(discovered.value) }
        // A seed becomes a relay only when it is known to belong to the group.
        let probes = source.targets.map { status(of: $0, timeoutMS, via: router.value.sendDirectly) }
        return await discover(from: replies(probes))
    }

    /// The reports are sorted by id, and the region of the first seed that answered comes first.
    private func discover(from probes: [StatusReply]) async -> [StatusReply] {
        let statuses = probes.compactMap(\.answer?.status)
        guard !statuses.isEmpty else { return probes }
        guard statuses.indices.dropFirst().allSatisfy({ statuses[$0].belongs(with: Array(statuses[..<$0])) }) else {
            let failure = PeerFailure.cannotBeCalled("these addresses are of different groups; give those of one")
            return probes.map { StatusReply(target: $0.target, outcome: .failure(failure)) }
        }
        let seeds = probes.filter { $0.answer != nil }
            .map { StatusReply(target: $0.identifiedTarget, outcome: $0.outcome) }.uniqued(by: \.target.label)
        for seed in seeds { router.value.track(eventLoop.makeSucceededFuture(seed)) }
        let listed = statuses.flatMap(\.neighbours) + statuses.flatMap(\.peersOfOtherRegions)
        let others = (seeds.map(\.target) + listed).uniqued(by: \.label).dropFirst(seeds.count).map { target in
            var target = target
            // It was given, too, and may return.
            if probes.contains(where: { $0.answer == nil && $0.target.api == target.api }) { target.origin = .given }
            return target
        }
        let asked: [StatusReply] = await askInScope(others, home: seeds.first?.target.region)
        let regions: [[StatusReply]] = (seeds + asked).grouped(by: \.target.region).map(\.elements)
        // A local reader needs no token for its own region. Without one, the command keeps to that region.
        let open: [[StatusReply]] = regions.filter { region in
            region.contains { $0.answer != nil } || !region.contains { $0.failure?.isDenial == true }
        }
        let reports: [StatusReply] = open.flatMap { $0.sorted { ($0.target.id ?? -1) < ($1.target.id ?? -1) } }
        discovered.value = reports.map(\.target) + others.filter { !asked.map(\.target).contains($0) }
        return reports
    }

    /// Asks one peer for its status directly, and also through a relay if that fails or is slow. The first status wins;
    /// if both routes fail, the report has the direct route's failure, unless the relay refused the token or was the
    /// only route. Must be called on the event loop.
    func ask(_ target: PeerTarget, timeoutMS: Int64? = nil) -> EventLoopFuture<StatusReply> {
        let timeoutMS = timeoutMS ?? self.timeoutMS
        let router = router.value
        let result = eventLoop.makePromise(of: StatusReply.self)
        var isAnswered = false
        func accept(_ report: StatusReply, isRelayed: Bool) {
            guard !isAnswered, report.answer != nil else { return }
            isAnswered = true
            router.setRoute(to: target, isRelayed: isRelayed)
            result.succeed(report)
        }

        // A promise keeps its first result, so whichever of the three triggers comes first starts the relayed request.
        // The result is the region that the relay must be in, if any.
        let startRelay = eventLoop.makePromise(of: String?.self)
        let direct = status(of: target, timeoutMS, via: router.sendDirectly)
        router.track(direct)
        if router.prefersRelay(target) { startRelay.succeed(nil) }
        eventLoop.scheduleTask(in: Self.relayDelay) { startRelay.succeed(nil) }
        direct.assumeIsolated().whenSuccess { report in
            accept(report, isRelayed: false)
            // A relay of its own region vouches for the caller. Any other passes on the token that was just refused.
            startRelay.succeed(report.failure?.isDenial == true ? target.region : nil)
        }
        startRelay.futureResult.assumeIsolated().flatMap(router.waitForRelay).whenSuccess {
            guard !isAnswered else { return }
            self.status(of: target, timeoutMS, via: router.sendRelayed).assumeIsolated().whenSuccess { report in
                accept(report, isRelayed: true)
                let isTelling = report.failure?.isDenial == true || target.api == nil
                direct.map { $0.answer == nil && isTelling ? report : $0 }.cascade(to: result)
            }
        }
        return result.futureResult
    }

    /// Looks for a relay on this machine. A local peer's API is reachable on loopback, whatever address the file has.
    private func probeLocalAPI() {
        let router = router.value
        let listed = source.targets.filter { $0.origin == .file }
        let reached = router.relays.map(\.region)
        guard listed.allSatisfy({ $0.api?.endpoint.isLoopback == false && !reached.contains($0.region) }) else {
            return
        }
        for api in Set(listed.compactMap(\.api?.onThisMachine)) {
            // The listener gets no token until it has identified itself as a listed peer.
            let unknown = PeerTarget(region: nil, id: nil, api: api, origin: .derived)
            let probe = status(of: unknown, timeoutMS, via: router.sendDirectly).map { report in
                var report = report
                if listed.contains(where: report.identifiedTarget.isSamePeer) { report.target.origin = .file }
                return report
            }
            router.track(probe)
        }
    }

    private func status(
        of target: PeerTarget, _ timeoutMS: Int64,
        via send: (PeerRouter.Request, PeerTarget) -> EventLoopFuture<HTTPAnswer>
    ) -> EventLoopFuture<StatusReply> {
        let start = NIODeadline.now()
        let request = PeerRouter.Request(path: Endpoints.status.path(query: "group=true"), timeoutMS: timeoutMS)
        return send(request, target).flatMapThrowing { response in
            let roundTrip = Milliseconds(nanoseconds: (NIODeadline.now() - start).nanoseconds)
            var status = try Self.status(in: response, from: target)
            let known = status.group.take() ?? []
            let answer = PeerAnswer(status: status, known: known, at: .now, roundTrip: roundTrip)
            return StatusReply(target: target, outcome: .success(answer))
        }.recover { error in
            StatusReply(target: target, outcome: .failure(PeerFailure(error, timeoutMS: timeoutMS)))
        }
    }

    /// Decodes a status, and checks that it comes from the expected peer.
    static func status(in answer: HTTPAnswer, from target: PeerTarget) throws(PeerFailure) -> StatusDocument {
        let status: StatusDocument = try StatusDocument(supported: answer.successfulBody())
        let peer = status.peer
        guard target.id ?? peer.id == peer.id, target.region ?? peer.region == peer.region else {
            throw .someoneElse(region: peer.region, id: peer.id)
        }
        return status
    }

    // MARK: - Other requests

    /// Calls one peer's API, over the routes that `inspect` has found.
    func send(
        _ endpoint: some AnyEndpoint, query: String? = nil, to target: PeerTarget, body: [UInt8] = [],
        timeoutMS: Int64? = nil,
        maxBytes: Int = maxAnswerBytes, isBulk: Bool = false
    ) -> EventLoopFuture<HTTPAnswer> {
        let request = PeerRouter.Request(
            method: HTTPMethod(rawValue: endpoint.methods[0].rawValue), path: endpoint.path(query: query), body: body,
            timeoutMS: timeoutMS ?? self.timeoutMS, maxBytes: maxBytes, isBulk: isBulk)
        return eventLoop.flatSubmit { self.router.value.send(request, to: target) }
    }

    /// Gets a document from one peer. Blocks like `wait(for:)`.
    func document<Answer: Document>(
        _ endpoint: ReadEndpoint<Answer>, query: String? = nil, of target: PeerTarget, maxBytes: Int = maxAnswerBytes
    ) throws -> Answer {
        try Answer(json: wait(for: send(endpoint, query: query, to: target, maxBytes: maxBytes)).successfulBody())
    }
}

extension HTTPAnswer {
    func successfulBody() throws(PeerFailure) -> ByteBufferView {
        if status == .ok { return body.readableBytesView }
        let error = try? ErrorDocument(json: body.readableBytesView)
        throw .httpError(
            status: Int(status.code), name: error?.error.name, message: error?.message ?? status.reasonPhrase)
    }
}

extension UTCInstant {
    package static var now: UTCInstant { UTCInstant(unixMilliseconds: Int64(Date().timeIntervalSince1970 * 1000)) }
}
