// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Configuration
import NIOCore
import Vocabulary

/// The settings of one session with the broker. The members of `QueueSettings` can be read as its own.
@dynamicMemberLookup
public struct AMQPSettings: Sendable {
    /// Only the first takes messages.
    public enum Purpose: Sendable {
        case consume
        /// The session opens if the queue exists, and the user may consume it and reply.
        case checkRights
        /// The session reports `.counted`.
        case count
    }

    private let configured: QueueSettings
    /// The name under which the broker's tools show the connection.
    let connectionName: String
    /// The limit for opening a connection, from the name look-up until it is ready.
    var connectTimeout = TimeAmount.seconds(5)
    /// No other consumer may use the queue. Quorum queues ignore this, so the number of consumers is checked as well.
    public var isExclusive = true
    public var purpose = Purpose.consume
    /// How many sessions have failed. Each makes the next one begin with another address, so that a machine which answers
    /// nothing costs one `connectTimeout`.
    public var failedSessions = 0

    public var address: BrokerAddress { configured.addresses[failedSessions % configured.addresses.count] }

    /// The order in which the IP addresses of the broker's name are tried.
    func ordered(_ found: [SocketAddress]) -> [SocketAddress] {
        guard !found.isEmpty else { return [] }
        let first = failedSessions / configured.addresses.count % found.count
        return Array(found[first...] + found[..<first])
    }

    public init(_ configured: QueueSettings, connectionName: String) {
        self.configured = configured
        self.connectionName = connectionName
    }

    public subscript<Value>(dynamicMember key: KeyPath<QueueSettings, Value>) -> Value { configured[keyPath: key] }

    /// Acknowledgements, rejections and publications that may wait to be written to one connection. A correct owner
    /// has one acknowledgement or rejection and at most three publications for each message.
    var maxWaitingCalls: Int { 3 * configured.queueSize + 1 }

    var unknownHostText: String {
        "no address was found for the name \(self.address.endpoint.host): check the broker's address and the name service"
    }

    var silentHostText: String {
        "\(self.address.endpoint) did not answer in time: check that the broker's host is up, and the firewalls"
    }

    var unreachableText: String {
        "the connection to \(self.address.endpoint) was refused, or there is no way to it: check that the broker runs and "
            + "listens there, and the network"
    }

    /// The limit for one write. A broker that reads nothing for this long does not receive the heartbeats either.
    var writeTimeout: TimeAmount { .seconds(Int64(2 * configured.heartbeatSeconds)) }
}
