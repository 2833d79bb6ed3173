// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import CRabbitMQ
import Configuration
import Glibc
import NIOCore
import Networking
import POSIX
import Queue
import Vocabulary

/// A connection to a broker through librabbitmq. Used by one thread.
///
/// The socket does not block, but librabbitmq's calls do: each waits until the broker has accepted everything. Version
/// 0.11 has no limit for that: `amqp_set_rpc_timeout` covers only the response, SO_SNDTIMEO has no effect on this
/// socket, and if the heartbeat's time expires during a write, `amqp_try_recv` waits forever. So the event loop watches
/// the thread and closes the socket.
final class BrokerConnection {
    static let channel: amqp_channel_t = 1

    private let settings: AMQPSettings
    private let link: BrokerLink
    private let state: amqp_connection_state_t
    private let deadline: NIODeadline

    /// Nil if there is no memory.
    init?(_ settings: AMQPSettings, _ link: BrokerLink) {
        guard let state = amqp_new_connection() else { return nil }
        self.settings = settings
        self.link = link
        self.state = state
        deadline = .now() + settings.connectTimeout
    }

    /// Closes the socket, if `close` has not, and frees the memory. It must be the last call.
    func destroy() { amqp_destroy_connection(state) }

    var socket: Int32 { amqp_get_sockfd(state) }

    /// The heartbeat interval that both sides agreed on.
    var heartbeatSeconds: Int { max(1, Int(amqp_get_heartbeat(state))) }

    // MARK: - Opening

    /// - Returns: the count, if that is the session's purpose.
    func open(_ address: SocketAddress, as role: BrokerThread.Role) throws(AMQPCloseReason) -> QueueCount? {
        try connect(address)
        try logIn()
        do throws(AMQPCloseReason) {
            try expect("open a channel") { amqp_channel_open(state, Self.channel) }
            switch (role, settings.purpose) {
            case (.consumer, .consume): try consume()
            case (.consumer, .checkRights): try checkRights()
            case (.consumer, .count): return try count()
            case (.publisher, _): try expect("confirm what is published") { amqp_confirm_select(state, Self.channel) }
            }
            return nil
        } catch {
            // Brokers log a warning if a connection just ends. If it is broken, this fails at once.
            close()
            throw error
        }
    }

    private var host: String { settings.address.endpoint.host }
    private var hostIsIPAddress: Bool { settings.address.endpoint.numeric != nil }
    private var endpoint: String { "\(host):\(settings.address.endpoint.port)" }

    /// The remaining time for connecting.
    private func timeLeft() throws(AMQPCloseReason) -> timeval {
        if link.isClosing { throw .asked }
        return Self.interval(max(deadline - .now(), .milliseconds(1)))
    }

    private static func interval(_ time: TimeAmount) -> timeval {
        let microseconds = time.nanoseconds / 1000
        return timeval(tv_sec: Int(microseconds / 1_000_000), tv_usec: Int(microseconds % 1_000_000))
    }

    private func connect(_ address: SocketAddress) throws(AMQPCloseReason) {
        guard let socket = settings.address.isTLS ? try makeTLSSocket() : amqp_tcp_socket_new(state) else {
            throw .cannotConnect("no memory is left for a socket")
        }
        var time = try timeLeft()
        let status = amqp_socket_open_noblock(
            socket, hostIsIPAddress ? host : address.plainHost, Int32(settings.address.endpoint.port), &time)
        guard status == AMQP_STATUS_OK.rawValue else { throw .cannotConnect(whyNotConnected(status)) }
        guard link.adopt(amqp_get_sockfd(state)) else {
            throw .cannotConnect("no file descriptor is left: \(errorText())")
        }
    }

    private func makeTLSSocket() throws(AMQPCloseReason) -> OpaquePointer {
        guard let tls = settings.tls else { throw .cannotConnect("amqps needs amqp.root_cert_file") }
        guard let socket = amqp_ssl_socket_new(state), crabbitmq_refuse_passphrase(socket) == 1 else {
            throw .cannotConnect("OpenSSL cannot be used")
        }
        amqp_ssl_socket_set_ssl_versions(socket, AMQP_TLSv1_2, AMQP_TLSvLATEST)
        amqp_ssl_socket_set_verify_peer(socket, 1)
        // librabbitmq would compare the certificate with the IP address that it dials, and only as a name.
        amqp_ssl_socket_set_verify_hostname(socket, 0)
        guard (hostIsIPAddress ? crabbitmq_expect_ip_address(socket, host) : crabbitmq_expect_name(socket, host)) == 1
        else { throw .cannotConnect("OpenSSL cannot compare the broker's certificate with \(host): install OpenSSL 3") }
        guard amqp_ssl_socket_set_cacert(socket, tls.rootFile) == AMQP_STATUS_OK.rawValue else {
            throw .cannotConnect("\(tls.rootFile) cannot be read, or holds no root certificate in PEM form")
        }
        if let certificate = tls.certificateFile, let key = tls.keyFile {
            guard amqp_ssl_socket_set_key(socket, certificate, key) == AMQP_STATUS_OK.rawValue else {
                throw .cannotConnect(
                    "\(certificate) and \(key) cannot be read, are not in PEM form, do not belong together, or the key "
                        + "needs a passphrase")
            }
        }
        return socket
    }

    private func whyNotConnected(_ status: Int32) -> String {
        switch amqp_status_enum(status) {
        case AMQP_STATUS_HOSTNAME_RESOLUTION_FAILED: return settings.unknownHostText
        case AMQP_STATUS_TIMEOUT: return settings.silentHostText
        case AMQP_STATUS_SSL_PEER_VERIFY_FAILED:
            return "the certificate of \(endpoint) does not descend from the roots in "
                + "\(settings.tls?.rootFile ?? "amqp.root_cert_file"), or it has expired"
                + (hostIsIPAddress ? ", or it is not for that IP address" : ", or it is for another host than \(host)")
        case AMQP_STATUS_SSL_CONNECTION_FAILED, AMQP_STATUS_SSL_ERROR:
            return "no TLS connection with \(endpoint): check that this is the broker's port for TLS (most often 5671)"
        case AMQP_STATUS_SOCKET_ERROR:
            // librabbitmq does not keep the operating system's reason.
            return settings.unreachableText
        default: return "no connection to \(endpoint): \(BrokerReply.text(status))"
        }
    }

    private func logIn() throws(AMQPCloseReason) {
        let address = settings.address
        var time = try timeLeft()
        amqp_set_handshake_timeout(state, &time)
        let reply = BrokerReply(
            crabbitmq_login(
                state, address.virtualHost, Int32(settings.heartbeatSeconds), address.user, address.password,
                settings.connectionName))
        switch reply {
        case .normal: break
        case .connectionClosed(403, _):
            throw .cannotConnect(
                "the broker refused the login: \(reply); check the password of user \(address.user), and that the user "
                    + "may come from this host (guest may from the broker's own only)")
        case .connectionClosed(530, _):
            throw .cannotConnect(
                "the broker refused the virtual host \(address.virtualHost): \(reply); check that it exists, and that the "
                    + "user \(address.user) has permissions there")
        case .channelClosed, .connectionClosed:
            throw .cannotConnect("the broker ended the login: \(reply)")
        case .failed(let status):
            throw .cannotConnect(whyNotLoggedIn(status))
        }
    }

    private func whyNotLoggedIn(_ status: Int32) -> String {
        switch amqp_status_enum(status) {
        case AMQP_STATUS_TIMEOUT, AMQP_STATUS_HEARTBEAT_TIMEOUT:
            "\(endpoint) accepted the connection and did not answer in time: check that a broker listens there, and that it is "
                + "not overloaded"
        case AMQP_STATUS_CONNECTION_CLOSED, AMQP_STATUS_SOCKET_ERROR, AMQP_STATUS_SOCKET_CLOSED:
            "\(endpoint) accepted the connection and closed it during the login: check that this is the broker's port for "
                + "connections \(settings.address.isTLS ? "with" : "without") TLS"
        case AMQP_STATUS_SSL_ERROR:
            "\(endpoint) ended the TLS connection during the login: check whether it wants a certificate from this side"
        case AMQP_STATUS_BROKER_UNSUPPORTED_SASL_METHOD:
            "the broker does not allow to log in by user and password (the mechanism PLAIN)"
        default:
            "what listens at \(endpoint) does not speak AMQP 0-9-1: \(BrokerReply.text(status)); check the port"
        }
    }

    private func count() throws(AMQPCloseReason) -> QueueCount {
        let answer = try expect("look for queue \(settings.queue)") {
            // Passive: does not create the queue.
            withBytes(settings.queue) { amqp_queue_declare(state, Self.channel, $0, 1, 0, 0, 0, amqp_empty_table) }
        }
        return QueueCount(
            consumers: Int(answer?.pointee.consumer_count ?? 0), messages: Int(answer?.pointee.message_count ?? 0))
    }

    /// Looking for a queue needs other permissions than using it. So this makes the real calls, in forms that have no effect.
    private func checkRights() throws(AMQPCloseReason) {
        _ = try count()
        // RabbitMQ checks the permission first (403), and then refuses a priority that is not a number (406).
        let consumption = try call {
            "x-priority".withCString { name in
                var priority = crabbitmq_yes(name)
                return withUnsafeMutablePointer(to: &priority) { entry in
                    let arguments = amqp_table_t(num_entries: 1, entries: entry)
                    return withBytes(settings.queue) {
                        amqp_basic_consume(state, Self.channel, $0, amqp_empty_bytes, 0, 0, 1, arguments)
                    }
                }
            }
        }
        guard case .channelClosed(406, _) = consumption.reply else {
            return try demandSuccess(consumption.reply, to: "consume queue \(settings.queue)")
        }
        var agreement = amqp_channel_close_ok_t()
        amqp_send_method(state, Self.channel, crabbitmq_channel_close_ok, &agreement)
        try expect("open a channel") { amqp_channel_open(state, Self.channel) }
        try expect("begin a transaction") { amqp_tx_select(state, Self.channel) }
        amqp_basic_publish(state, Self.channel, amqp_empty_bytes, amqp_empty_bytes, 0, 0, nil, amqp_empty_bytes)
        let publication = try call { amqp_tx_rollback(state, Self.channel) }
        if case .failed(AMQP_STATUS_TIMEOUT.rawValue) = publication.reply {
            throw .cannotConnect(
                "\(endpoint) did not answer in time when asked to publish replies: check whether the broker has an alarm "
                    + "for its memory or disk, and the network")
        }
        try demandSuccess(publication.reply, to: "publish replies")
    }

    private func consume() throws(AMQPCloseReason) {
        try expect("set the prefetch") { amqp_basic_qos(state, Self.channel, 0, UInt16(settings.queueSize), 0) }
        // Quorum queues permit several consumers in spite of the exclusive flag. An earlier consumer may have messages
        // that come first.
        guard try count().consumers == 0 else { throw .queueBusy("another consumer has queue \(settings.queue)") }
        // Exclusive: the broker permits no other consumer until this connection's messages are back in the queue.
        do throws(AMQPCloseReason) {
            try expect("consume queue \(settings.queue)") {
                withBytes(settings.queue) {
                    amqp_basic_consume(
                        state, Self.channel, $0, amqp_empty_bytes, 0, 0, settings.isExclusive ? 1 : 0, amqp_empty_table)
                }
            }
        } catch .queueBusy(let text) {
            // The queue has no consumer, but permits no exclusive one.
            throw .singleActive(text)
        }
        // Another consumer may have come at the same time. `BrokerThread` reads this count, because deliveries precede it: a
        // synchronous call would keep each on a page of 128 KiB until the connection ends.
        try check(
            withBytes(settings.queue) { name in
                var question: amqp_queue_declare_t = amqp_queue_declare_t()
                (question.queue, question.passive) = (name, 1)
                return amqp_send_method(state, Self.channel, crabbitmq_queue_declare, &question)
            })
    }

    /// Makes a synchronous call to the broker, and explains its failure.
    @discardableResult
    private func expect<Answer>(_ task: String, _ body: () -> Answer) throws(AMQPCloseReason) -> Answer {
        let (answer, reply) = try call(body)
        try demandSuccess(reply, to: task)
        return answer
    }

    private func call<Answer>(_ body: () -> Answer) throws(AMQPCloseReason) -> (answer: Answer, reply: BrokerReply) {
        var time = try timeLeft()
        amqp_set_rpc_timeout(state, &time)
        let answer = body()
        return (answer, BrokerReply(amqp_get_rpc_reply(state)))
    }

    private func demandSuccess(_ reply: BrokerReply, to task: String) throws(AMQPCloseReason) {
        switch reply {
        case .normal: return
        case .channelClosed(404, _):
            throw .queueMissing(
                "there is no queue \(settings.queue) in the virtual host \(settings.address.virtualHost): \(reply); it must "
                    + "be declared by whoever sends to it, or by the operator")
        case .channelClosed(403, let text) where text.contains("exclusive"):
            throw .queueBusy("another consumer has queue \(settings.queue): \(reply)")
        case .channelClosed(403, _):
            throw .cannotConnect(
                "the broker does not allow user \(settings.address.user) to \(task): \(reply); check the permissions")
        case .channelClosed, .connectionClosed:
            throw .cannotConnect("the broker refused to \(task): \(reply)")
        case .failed(AMQP_STATUS_TIMEOUT.rawValue):
            throw .cannotConnect(
                "\(endpoint) accepted the login and then did not answer in time, when asked to \(task)")
        case .failed:
            throw .cannotConnect("the connection to \(endpoint) broke when the broker was asked to \(task): \(reply)")
        }
    }

    // MARK: - After opening

    /// The next frame from the broker; nil if no complete frame has arrived. Sends a heartbeat when one is due. Valid
    /// until the next call.
    func nextFrame() throws(AMQPCloseReason) -> amqp_frame_t? {
        var frame = amqp_frame_t()
        // With a timeout of zero, librabbitmq 0.10 never reports missing heartbeats (its issue 557).
        var shortest = Self.interval(.microseconds(1))
        let status = amqp_simple_wait_frame_noblock(state, &frame, &shortest)
        if status == AMQP_STATUS_TIMEOUT.rawValue { return nil }
        try check(status)
        return frame
    }

    /// Frees the memory of the frames up to this one.
    func forget(_ frame: amqp_frame_t) { amqp_maybe_release_buffers_on_channel(state, frame.channel) }

    func acknowledge(_ tag: UInt64) throws(AMQPCloseReason) { try check(amqp_basic_ack(state, Self.channel, tag, 0)) }

    func reject(_ tag: UInt64) throws(AMQPCloseReason) { try check(amqp_basic_reject(state, Self.channel, tag, 0)) }

    func publish(_ publication: BrokerLink.Publication) throws(AMQPCloseReason) {
        var properties = amqp_basic_properties_t()
        properties._flags = amqp_flags_t(
            AMQP_BASIC_CONTENT_TYPE_FLAG | AMQP_BASIC_HEADERS_FLAG | AMQP_BASIC_DELIVERY_MODE_FLAG)
        // A durable queue keeps the message when the broker restarts.
        properties.delivery_mode = UInt8(AMQP_DELIVERY_PERSISTENT.rawValue)
        if publication.correlationID != nil { properties._flags |= amqp_flags_t(AMQP_BASIC_CORRELATION_ID_FLAG) }
        // The broker confirms a message for a missing queue, and returns it only if it is mandatory. RabbitMQ 3 would also
        // return every direct reply, although it delivers them.
        let mandatory: amqp_boolean_t = publication.queue.utf8.starts(with: "amq.rabbitmq.reply-to.".utf8) ? 0 : 1
        let status = withBytes(publication.contentType) { contentType in
            withBytes(publication.correlationID ?? "") { correlationID in
                properties.content_type = contentType
                properties.correlation_id = correlationID
                return withBytes(publication.queue) { queue in
                    publication.body().withUnsafeBytes {
                        amqp_basic_publish(
                            state, Self.channel, amqp_empty_bytes, queue, mandatory, 0, &properties, .init($0))
                    }
                }
            }
        }
        try check(status)
    }

    /// Confirms the broker's `connection.close`. It does not matter whether this arrives.
    func agreeToClose() {
        var answer = amqp_connection_close_ok_t()
        amqp_send_method(state, 0, crabbitmq_connection_close_ok, &answer)
    }

    /// Closes the connection and waits a little for the broker's response. By then all unacknowledged messages are back
    /// in the queue. If the broker reads nothing, the event loop closes the socket.
    func close() {
        guard socket >= 0 else { return }
        var time = Self.interval(AMQPConsumer.closeTimeout)
        amqp_set_rpc_timeout(state, &time)
        _ = amqp_connection_close(state, AMQP_REPLY_SUCCESS)
    }

    private func check(_ status: Int32) throws(AMQPCloseReason) {
        switch amqp_status_enum(status) {
        case AMQP_STATUS_OK: break
        case AMQP_STATUS_HEARTBEAT_TIMEOUT:
            throw .lost(
                "the broker at \(endpoint) was silent for \(2 * heartbeatSeconds) s (its heartbeats are missing): check that "
                    + "it runs, and the network")
        case AMQP_STATUS_CONNECTION_CLOSED, AMQP_STATUS_SOCKET_ERROR, AMQP_STATUS_SOCKET_CLOSED, AMQP_STATUS_SSL_ERROR:
            throw .lost(
                "the connection to the broker at \(endpoint) broke (\(BrokerReply.text(status))): check that the broker runs, "
                    + "its log, and the network")
        default: throw .lost("the connection to the broker at \(endpoint) failed: \(BrokerReply.text(status))")
        }
    }

    private func withBytes<Result>(_ text: String, _ body: (amqp_bytes_t) -> Result) -> Result {
        Array(text.utf8).withUnsafeBytes { body(amqp_bytes_t($0)) }
    }
}

extension amqp_bytes_t {
    /// Borrows the buffer. librabbitmq does not change it.
    init(_ buffer: UnsafeRawBufferPointer) {
        self.init(len: buffer.count, bytes: UnsafeMutableRawPointer(mutating: buffer.baseAddress))
    }

    var buffer: UnsafeRawBufferPointer { UnsafeRawBufferPointer(start: bytes, count: len) }
}
