// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOConcurrencyHelpers
import NIOCore
import POSIX
import Vocabulary

/// Finds the addresses of hosts, for every connection and listener of the program. Any event loop may use it.
///
/// The system's look-up blocks, and cannot be interrupted. So each name that is being looked up has a thread of its own,
/// and no name waits behind another. All callers that want a name share its one look-up. The threads are detached, so the
/// process ends without waiting for them.
///
/// Each name keeps its last answer, which a caller gets if the look-up fails or is slow. A name server may be lost together
/// with a data centre, and a connection that is renewed then must still reach its host. That also holds for "no such name",
/// which a public server says of a private name once the private server is gone.
///
/// Names come from the configuration and the group's members, never from a client or an unlisted node. Only the list of
/// other nodes can be long, so its names have a limit on threads, and cannot use up those that the producer needs.
public final class NameResolver: Sendable {
    /// Whose name it is.
    public enum Owner: Sendable {
        /// A member, another region, nodeos, the signer, the broker or a listener. Its look-up always starts at once.
        case producer
        /// Another node of the chain.
        case otherNode
    }

    /// Returns the addresses of a name with any port, in the order of preference. It may block.
    public typealias LookUp = @Sendable (_ name: String) -> Result<[SocketAddress], Failure>

    public enum Failure: Error, Hashable, CustomStringConvertible {
        /// The name service says that the name has no address. With the system's reason.
        case unknown(String)
        /// No name server has given a verdict, so the name may be correct. With the system's reason.
        case serviceFailed(String)
        case noAnswer
        /// There is no thread for the look-up.
        case busy

        public var description: String {
            switch self {
            case .unknown(let reason): "the name has no address: \(reason)"
            case .serviceFailed(let reason): "the name server is silent or has failed: \(reason)"
            case .noAnswer: "no answer to the look-up of the name"
            case .busy: "too many other names are being looked up"
            }
        }
    }

    public static let shared = NameResolver(lookUp: systemAddresses)

    /// For callers without a deadline of their own. By default the system gives up on three name servers after this time.
    public static let longestWait = TimeAmount.seconds(30)
    /// Beyond this number, failed names are forgotten, and count as new ones.
    private static let maxFailedNames = 1 << 16
    /// Of one name. No connection has the time to try more.
    private static let maxKeptAddresses = 64

    private struct LastAnswer {
        var addresses: [SocketAddress]
        var owner: Owner
        /// The number of the last caller that has asked for the name.
        var caller: UInt64
    }

    private struct State {
        /// By name: the callers that wait for its look-up. An entry lasts as long as the thread.
        var waiting: [String: [UInt64: EventLoopPromise<[SocketAddress]>]] = [:]
        /// Names whose last look-up failed.
        var failed: Set<String> = []
        var answers: [String: LastAnswer] = [:]
        /// Names whose running look-up a caller has waited for in vain. Nobody who has a last answer waits for it again.
        var overdue: Set<String> = []
        var lastCaller: UInt64 = 0
    }

    public let order = AddressOrder()
    private let lookUp: LookUp
    private let maxOtherNodeThreads: Int
    private let maxKeptNames: Int
    private let slowAfter: TimeAmount
    private let state = NIOLockedValueBox(State())

    /// - Parameters:
    ///   - maxOtherNodeThreads: while so many look-ups run, another node's name fails with `busy`. A name that
    ///     failed last time does so at half the number, which keeps the other half for names that resolve.
    ///   - maxKeptNames: beyond it, the name that has been unused for longest is forgotten, those of other nodes first.
    ///   - slowAfter: how long a name with a last answer waits for a new one. The default is a fifth of a block's slot.
    public init(
        maxOtherNodeThreads: Int = 256, maxKeptNames: Int = 4096, slowAfter: TimeAmount = .milliseconds(100),
        lookUp: @escaping LookUp
    ) {
        self.maxOtherNodeThreads = maxOtherNodeThreads
        self.maxKeptNames = maxKeptNames
        self.slowAfter = slowAfter
        self.lookUp = lookUp
    }

    /// Returns at least one address. It fails with a `Failure` only for a name without a last answer. An IP address is
    /// returned at once.
    public func addresses(
        of place: HostPort, owner: Owner = .producer, within limit: TimeAmount = longestWait,
        on eventLoop: any EventLoop
    ) -> EventLoopFuture<[SocketAddress]> {
        if let address = place.numeric { return eventLoop.makeSucceededFuture([address]) }
        let answer = eventLoop.makePromise(of: [SocketAddress].self)
        if let caller = join(place.host, owner, answer) {
            let timer = eventLoop.scheduleTask(in: delay(of: place.host, within: limit)) {}
            // This also runs when the loop shuts down, after which no answer may be sent to it.
            timer.futureResult.whenComplete { _ in self.leave(place.host, caller)?.fail(Failure.noAnswer) }
            answer.futureResult.whenComplete { _ in timer.cancel() }
        } else {
            answer.fail(Failure.busy)
        }
        return answer.futureResult.map { $0.withPort(place.port) }.flatMapErrorThrowing { error in
            let last: [SocketAddress] = self.lastAddresses(of: place)
            if last.isEmpty { throw error }
            return last
        }
    }

    /// The last answer, without a look-up; empty if there is none. An IP address is its own answer.
    public func lastAddresses(of place: HostPort) -> [SocketAddress] {
        if let address = place.numeric { return [address] }
        return state.withLockedValue { $0.answers[place.host]?.addresses ?? [] }.withPort(place.port)
    }

    /// How long a caller waits for the look-up. With a last answer, most of its limit is left for the connection.
    private func delay(of name: String, within limit: TimeAmount) -> TimeAmount {
        state.withLockedValue { state in
            guard state.answers[name] != nil else { return limit }
            return state.overdue.contains(name) ? .zero : min(slowAfter, .nanoseconds(limit.nanoseconds / 4))
        }
    }

    /// Adds a caller to the look-up of a name, which it starts if none runs. Returns the caller's number, or nil if there is
    /// no thread.
    private func join(_ name: String, _ owner: Owner, _ answer: EventLoopPromise<[SocketAddress]>) -> UInt64? {
        state.withLockedValue { state in
            state.lastCaller += 1
            state.answers[name]?.caller = state.lastCaller
            if owner == .producer { state.answers[name]?.owner = owner }
            if state.waiting[name] == nil {
                let limit = state.failed.contains(name) ? maxOtherNodeThreads / 2 : maxOtherNodeThreads
                guard owner == .producer || state.waiting.count < limit else { return nil }
                do { try startThread { self.finish(name, owner, self.lookUp(name)) } } catch { return nil }
            }
            state.waiting[name, default: [:]][state.lastCaller] = answer
            return state.lastCaller
        }
    }

    /// Returns the caller's promise, unless the look-up has completed it.
    private func leave(_ name: String, _ caller: UInt64) -> EventLoopPromise<[SocketAddress]>? {
        state.withLockedValue { state in
            guard let answer = state.waiting[name]?.removeValue(forKey: caller) else { return nil }
            state.overdue.insert(name)
            return answer
        }
    }

    private func finish(_ name: String, _ owner: Owner, _ result: Result<[SocketAddress], Failure>) {
        let result = result.flatMap { $0.isEmpty ? .failure(.unknown("none is of IPv4 or IPv6")) : .success($0) }
        let callers = state.withLockedValue { state in
            if state.failed.count >= Self.maxFailedNames { state.failed = [] }
            if case .failure = result { state.failed.insert(name) } else { state.failed.remove(name) }
            if case .success(let addresses) = result { keep(addresses, of: name, owner, in: &state) }
            state.overdue.remove(name)
            return state.waiting.removeValue(forKey: name) ?? [:]
        }
        for answer in callers.values { answer.completeWith(result.mapError { $0 }) }
    }

    private func keep(_ addresses: [SocketAddress], of name: String, _ owner: Owner, in state: inout State) {
        state.answers[name] = LastAnswer(
            addresses: Array(addresses.prefix(Self.maxKeptAddresses)), owner: state.answers[name]?.owner ?? owner,
            caller: state.lastCaller)
        guard state.answers.count > maxKeptNames else { return }
        func rank(_ answer: LastAnswer) -> (Int, UInt64) { (answer.owner == .producer ? 1 : 0, answer.caller) }
        if let least = state.answers.min(by: { rank($0.value) < rank($1.value) }) { state.answers[least.key] = nil }
    }
}

extension [SocketAddress] {
    fileprivate func withPort(_ port: Int) -> [SocketAddress] {
        map {
            var address: SocketAddress = $0
            address.port = port
            return address
        }
    }
}

extension HostPort {
    /// Nil if the host is a name.
    public var numeric: SocketAddress? { try? SocketAddress(ipAddress: host, port: port) }
}
