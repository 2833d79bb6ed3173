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
        /// With the system's reason.
        case unknown(String)
        case noAnswer
        /// There is no thread for the look-up.
        case busy

        public var description: String {
            switch self {
            case .unknown(let reason): "the name has no address: \(reason)"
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

    private struct State {
        /// By name: the callers that wait for its look-up. An entry lasts as long as the thread.
        var waiting: [String: [UInt64: EventLoopPromise<[SocketAddress]>]] = [:]
        /// Names whose last look-up failed.
        var failed: Set<String> = []
        var lastCaller: UInt64 = 0
    }

    public let order = AddressOrder()
    private let lookUp: LookUp
    private let maxOtherNodeThreads: Int
    private let state = NIOLockedValueBox(State())

    /// - Parameter maxOtherNodeThreads: while so many look-ups run, another node's name fails with `busy`. A name that
    ///   failed last time does so at half the number, which keeps the other half for names that resolve.
    public init(maxOtherNodeThreads: Int = 256, lookUp: @escaping LookUp) {
        self.maxOtherNodeThreads = maxOtherNodeThreads
        self.lookUp = lookUp
    }

    /// Returns at least one address, or fails with a `Failure`. An IP address is returned at once.
    public func addresses(
        of place: HostPort, owner: Owner = .producer, within limit: TimeAmount = longestWait,
        on eventLoop: any EventLoop
    ) -> EventLoopFuture<[SocketAddress]> {
        if let address = place.numeric { return eventLoop.makeSucceededFuture([address]) }
        let answer = eventLoop.makePromise(of: [SocketAddress].self)
        if let caller = join(place.host, owner, answer) {
            let timer = eventLoop.scheduleTask(in: limit) {}
            // This also runs when the loop shuts down, after which no answer may be sent to it.
            timer.futureResult.whenComplete { _ in
                self.state.withLockedValue { $0.waiting[place.host]?.removeValue(forKey: caller) }?
                    .fail(Failure.noAnswer)
            }
            answer.futureResult.whenComplete { _ in timer.cancel() }
        } else {
            answer.fail(Failure.busy)
        }
        return answer.futureResult.map { addresses in
            addresses.map {
                var address = $0
                address.port = place.port
                return address
            }
        }
    }

    /// Adds a caller to the look-up of a name, which it starts if none runs. Returns the caller's number, or nil if there is
    /// no thread.
    private func join(_ name: String, _ owner: Owner, _ answer: EventLoopPromise<[SocketAddress]>) -> UInt64? {
        state.withLockedValue { state in
            if state.waiting[name] == nil {
                let limit = state.failed.contains(name) ? maxOtherNodeThreads / 2 : maxOtherNodeThreads
                guard owner == .producer || state.waiting.count < limit else { return nil }
                do { try startThread { self.finish(name, self.lookUp(name)) } } catch { return nil }
            }
            state.lastCaller += 1
            state.waiting[name, default: [:]][state.lastCaller] = answer
            return state.lastCaller
        }
    }

    private func finish(_ name: String, _ result: Result<[SocketAddress], Failure>) {
        let result = result.flatMap { $0.isEmpty ? .failure(.unknown("none is of IPv4 or IPv6")) : .success($0) }
        let callers = state.withLockedValue { state in
            if state.failed.count >= Self.maxFailedNames { state.failed = [] }
            if case .failure = result { state.failed.insert(name) } else { state.failed.remove(name) }
            return state.waiting.removeValue(forKey: name) ?? [:]
        }
        for answer in callers.values { answer.completeWith(result.mapError { $0 }) }
    }
}

extension HostPort {
    /// Nil if the host is a name.
    public var numeric: SocketAddress? { try? SocketAddress(ipAddress: host, port: port) }
}
