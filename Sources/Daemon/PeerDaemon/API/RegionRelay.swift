// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Checks
import HTTP
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import Raft
import ReplicatedState
import Transactions
import Vocabulary

/// Takes each client's transaction to the region that `TransactionRoute` names. Runs on the node's event loop.
///
/// A client may be waiting here when this region stops. Its transaction then goes to the new region, too. Only a commit
/// there ends its wait, and no refusal: a nodeos of this region may hold the transaction, and this peer resubmits it after a
/// failback.
final class RegionRelay {
    /// Transactions that wait for another region's answer. Each takes a connection; further ones wait for room.
    static let most = 256
    private static let interval = Duration.milliseconds(50)
    /// The other region answers at the client's timeout, and that answer should still arrive.
    private static let margin = Duration.seconds(2)
    /// The parameter that counts how often a request was passed on.
    private static let hopsName = "region_hops"

    private struct Client {
        let request: Request
        let arrival: Instant
        let deadline: Instant
        let handIn: () -> EventLoopFuture<Response>
        let promise: EventLoopPromise<Response>
        var isHandedInHere = false
        var isPassedOn = false
    }

    private let group: any Group
    private let beacon: RegionBeacon
    private var clients: [UInt64: Client] = [:]
    private var lastTicket: UInt64 = 0
    private var openCalls = 0
    /// When the facts were last read.
    private var wasSwitching = false
    private var switchEndedAt: Instant?
    private lazy var timer = WakeTimer(on: group.eventLoop) { [weak self] in self?.advanceAll() }

    init(_ group: any Group, beacon: RegionBeacon) { (self.group, self.beacon) = (group, beacon) }

    var hasOtherRegions: Bool { !group.replica.regions.others.isEmpty }

    private func readFacts() -> TransactionRoute.Facts {
        let region = group.replica.state.region
        var facts = TransactionRoute.Facts()
        if wasSwitching { switchEndedAt = Clock.now() }
        wasSwitching = region.openSwitch != nil
        guard region.activity != .active else { return facts }
        (facts.isServing, facts.activation) = (false, region.activatedEpoch.number)
        (facts.isSwitching, facts.switchEndedAt) = (wasSwitching, switchEndedAt)
        facts.neighbours = beacon.watch.heard.compactMap { name, heard in
            let isAnswering = !beacon.answeringAPIs(of: name).isEmpty
            guard isAnswering || Clock.now() - heard.at < .milliseconds(Thresholds.regionReport.value) else {
                return nil
            }
            let activation = heard.report.activity == .active ? heard.report.activatedEpoch.number : nil
            return .init(name, activation: activation, at: heard.at, isAnswering: isAnswering)
        }
        return facts
    }

    private func route(of request: Request, arrival: Instant, _ facts: TransactionRoute.Facts) -> TransactionRoute {
        TransactionRoute(facts, arrival: arrival, hops: Self.hops(of: request))
    }

    private static func hops(of request: Request) -> Int { Int(request.query[hopsName].flatMap { UInt8($0) } ?? 0) }

    // MARK: - Transactions

    /// - Parameter handIn: gives the transaction to this region, and completes by the deadline.
    func submit(_ request: Request, by deadline: Instant, handIn: @escaping () -> EventLoopFuture<Response>)
        -> EventLoopFuture<Response>
    {
        let (now, promise) = (Clock.now(), group.eventLoop.makePromise(of: Response.self))
        lastTicket += 1
        let ticket = lastTicket
        clients[ticket] = Client(
            request: request, arrival: now, deadline: deadline, handIn: handIn, promise: promise)
        request.over?.assumeIsolated().whenComplete { [weak self] _ in self?.answer(ticket, .error(.overloaded)) }
        advance(ticket, readFacts(), at: now)
        timer.wake(by: now + Self.interval)
        return promise.futureResult
    }

    private func answer(_ ticket: UInt64, _ response: Response) {
        clients.removeValue(forKey: ticket)?.promise.succeed(response)
    }

    private func advanceAll() {
        let (facts, now) = (readFacts(), Clock.now())
        let due = clients.filter { !facts.isServing || !$0.value.isHandedInHere }
        for ticket in due.keys.sorted() { advance(ticket, facts, at: now) }
        if !clients.isEmpty { timer.wake(by: now + Self.interval) }
    }

    private func advance(_ ticket: UInt64, _ facts: TransactionRoute.Facts, at now: Instant) {
        // The region that has it follows a further switch itself.
        guard let client = clients[ticket], !client.isPassedOn else { return }
        let hasTime = now < client.deadline
        switch route(of: client.request, arrival: client.arrival, facts) {
        case .region(let name) where hasTime && openCalls < Self.most: pass(ticket, client, to: name, at: now)
        case _ where client.isHandedInHere: break
        case .here:
            clients[ticket]?.isHandedInHere = true
            client.handIn().assumeIsolated().whenSuccess { self.answer(ticket, $0) }
        case .wait where hasTime, .region where hasTime: break
        case .wait: answer(ticket, Self.notSent("a switch has not ended, or the active region is late to answer"))
        case .region(let name):
            answer(ticket, Self.notSent("\(Self.most) transactions wait for region \(name) already"))
        case .nowhere(let why): answer(ticket, Self.notSent(why))
        }
    }

    private func pass(_ ticket: UInt64, _ client: Client, to region: String, at now: Instant) {
        clients[ticket]?.isPassedOn = true
        openCalls += 1
        let rest = max(Duration.milliseconds(TransactionAPI.transactionWait.lowerBound), client.deadline - now)
        var request = client.request
        request.query.items.removeAll { $0.name == "timeout_ms" }
        request.query.items.append(.init(name: "timeout_ms", value: "\(Int(rest.inMilliseconds))"))
        send(request, to: region, timeout: rest + Self.margin).assumeIsolated().whenSuccess { [self] response in
            openCalls -= 1
            let block: BlockID? = Self.committedBlock(in: response)
            if let block { group.workers.readEpoch.withLockedValue { $0.noteRelayed(block.blockNumber) } }
            if !client.isHandedInHere || block != nil { answer(ticket, response) }
        }
    }

    private static func notSent(_ why: String) -> Response {
        .error(.noActiveRegion, message: "\(why); the transaction was not sent to any nodeos")
    }

    /// Only the answer for a committed transaction ends with its block's id, of 64 digits.
    private static func committedBlock(in response: Response) -> BlockID? {
        guard response.status == .accepted, case .bytes(let body) = response.body else { return nil }
        let name = #","block_id":""#.utf8
        let end: ByteBufferView = body.readableBytesView.dropLast(2).suffix(name.count + 64)
        return end.starts(with: name) ? BlockID(hex: String(decoding: end.dropFirst(name.count), as: UTF8.self)) : nil
    }

    // MARK: - Look-ups

    /// Asks the active region, if that is another one. Nil if it gives no answer that is of use.
    func lookUp(_ request: Request) -> EventLoopFuture<Response?> {
        guard case .region(let name) = route(of: request, arrival: Clock.now(), readFacts()), openCalls < Self.most
        else {
            return group.eventLoop.makeSucceededFuture(nil)
        }
        openCalls += 1
        return send(request, to: name, timeout: PollRecord.timeout).assumeIsolated().map { response in
            self.openCalls -= 1
            return response.status == .ok ? response : nil
        }.nonisolated()
    }

    /// The other region sees the caller's token, and none of this peer's.
    private func send(_ request: Request, to region: String, timeout: Duration) -> EventLoopFuture<Response> {
        var request = request
        let hops = Self.hops(of: request) + 1
        request.query.items.removeAll { $0.name == Self.hopsName }
        request.query.items.append(.init(name: Self.hopsName, value: "\(hops)"))
        let routes = beacon.answeringAPIs(of: region).map { ($0, "") }
        // A repetition that this peer does not know of could make a refusal seem final.
        return beacon.forward(request, over: routes[...], timeout: timeout, repetition: .leftToCaller)
    }
}
