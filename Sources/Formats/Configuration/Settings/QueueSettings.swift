// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// The `amqp` object: the message queue that transactions come from. The keys are those of EOSIO-Taurus's
/// amqp_trx_plugin, without their `amqp-trx-` and with `_` for `-`.
public struct QueueSettings: FileObject, Hashable, Sendable {
    public enum ReplyFormat: String, Hashable, Sendable, CaseIterable {
        case json
        /// The binary form of EOSIO-Taurus.
        case packed
    }

    /// The files of amqps. Paths as in `PeerTLS`.
    public struct TLS: Hashable, Sendable {
        public var rootFile = ""
        public var certificateFile: String?
        public var keyFile: String?
    }

    /// The nodes of one broker cluster, in the order in which they are tried. Never empty.
    public var addresses = [BrokerAddress()]
    public var passwordFile: String?
    public var queue = "trx"
    public var queueSize = 1000
    public var retryTimeout = Duration.seconds(60)
    public var retryInterval = Duration.milliseconds(500)
    public var heartbeatSeconds = 2
    public var ackMode = AckMode.inBlock
    public var replyFormat = ReplyFormat.json
    public var startsStopped = false
    /// `checkQueue` sets this to nil unless the address is amqps.
    public var tls: TLS? = TLS()

    /// The first one. All have TLS, or none.
    public var address: BrokerAddress {
        get { addresses[0] }
        set { addresses[0] = newValue }
    }

    static let keys: [FileKey<Self>] = [
        FileKey(
            "address", \.addresses, .brokers, defaultText: "the one in the environment variable EOSIO_AMQP_ADDRESS",
            """
            The broker, as `amqp://user:password@host:port/vhost` or `amqps://...`, or up to 8 nodes of its cluster. \
            Without a user it is guest, without a port 5672 or 5671, and without a path the virtual host `/`. \
            Reserved characters are written as %XX.
            """),
        FileKey(
            "password_file", \.passwordFile, .file(.required),
            "The file with the password of all addresses, so that the configuration needs none."),
        FileKey("queue", \.queue, .queueName, "The queue, which must exist."),
        FileKey(
            "queue_size", \.queueSize, .integer(1...65535), is: .shared,
            """
            How many messages the broker sends before it waits for acknowledgements. Each takes its own size in memory, \
            and about 1.6 KB more.
            """),
        FileKey(
            "ack_mode", \.ackMode, .choice, is: .shared,
            """
            When the broker may forget a message. With another mode than the default, transactions on their way are \
            lost when the leader dies.
            """),
        FileKey(
            "retry_interval_us", \.retryInterval, .microseconds(10_000...60_000_000), is: .shared,
            "The pause between two attempts to connect."),
        FileKey(
            "retry_timeout_us", \.retryTimeout, .microseconds(0...86_400_000_000), is: .shared,
            "A broker that cannot be reached for longer is an error in the log."),
        FileKey(
            "heartbeat_s", \.heartbeatSeconds, .integer(1...60, unit: "seconds"), is: .shared,
            """
            The connection ends after twice this time of silence from either side. With a longer time, a broker or \
            network that stalls does less harm, but the queue of a dead leader is free later.
            """),
        FileKey(
            "root_cert_file", \.tls[\.rootFile], .text("path", like: "/etc/prodha/ca.pem"),
            requiredWith: "amqps",
            "The authority that signs the broker's certificate, in PEM."),
        FileKey(
            "cert_file", \.tls[\.certificateFile], Kind<String>.text("path", like: "/etc/prodha/peer.pem").optional,
            "This peer's certificate, where the broker wants one."),
        FileKey(
            "key_file", \.tls[\.keyFile], Kind<String>.text("path", like: "/etc/prodha/peer.key").optional,
            "The private key of that certificate."),
        FileKey(
            "reply_format", \.replyFormat, .choice, is: .shared,
            "The form of replies. Clients of EOSIO-Taurus, such as its cleos with --amqp-reply-to, need `packed`."),
        FileKey(
            "startup_stopped", \.startsStopped, .flag,
            "Consume nothing at this peer before a call of `/v1/amqp_trx/start`."),
    ]
}

extension Kind<String> {
    fileprivate static let queueName = Kind.text(like: "trx", bounds: "up to 255 bytes") { name throws(Malformed) in
        if name.utf8.count <= 255 { return name }
        throw Malformed("the name of a queue has 255 bytes at most", "write the name of a queue that exists")
    }
}

extension Kind<[BrokerAddress]> {
    private static let mostBrokers = 8

    /// One address, or a list.
    fileprivate static var brokers: Kind {
        let one = Kind<BrokerAddress>.text(
            like: "amqp://user:password@127.0.0.1:5672", show: \.shown, parse: BrokerAddress.init(parsing:))
        let several = Kind.list(of: one)
        return Kind(
            name: "text, or list of texts", show: { $0.count == 1 ? one.show($0[0]) : several.show($0) },
            parse: { field, _ throws(Malformed) in
                guard case .list = field.node.value else { return [try one.parse(field, nil)] }
                guard (1...mostBrokers).contains(try field.list().count) else {
                    throw Malformed("the list must have 1 to \(mostBrokers) addresses", "list the broker's nodes")
                }
                let all = try several.parse(field, nil)
                guard Set(all.map(\.isTLS)).count <= 1 else {
                    throw Malformed("some of the addresses have TLS, and some do not", "write amqps:// in all of them")
                }
                return all.isEmpty ? [BrokerAddress()] : all
            }, secrets: { $0.map(\.password) })
    }
}
