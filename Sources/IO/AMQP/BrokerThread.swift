// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import CRabbitMQ
import Configuration
import Glibc
import Logging
import NIOCore
import POSIX
import Queue

/// A thread of a session. It connects, and then alternately reads from the broker and carries out the event loop's
/// calls.
struct BrokerThread: Sendable {
    /// Each role has a connection of its own. A broker that is short of memory or disk does not read from connections
    /// that publish (RabbitMQ, "Memory and Disk Alarms"), but it must read acknowledgements to recover.
    enum Role: Sendable {
        case consumer
        case publisher
    }

    enum Event: Sendable {
        case opened
        case counted(QueueCount)
        case delivered(OrderedQueue.Delivery)
        /// The broker has stored or refused this publication, or all up to it.
        case settled(UInt64, isMultiple: Bool, isRefused: Bool)
        /// The broker has no queue of this name for a publication. It settles that one as stored afterwards.
        case returned(queue: String)
        case closed(AMQPCloseReason)
    }

    let role: Role
    let settings: AMQPSettings
    let address: SocketAddress
    let link: BrokerLink
    let logger: Logger
    /// The last event is `.closed`, exactly once.
    let report: @Sendable ([Event]) -> Void

    /// Frames that are read before the calls get their turn.
    private static let maxFramesAtOnce = 256

    func start() {
        func fail(_ code: Int32) {
            let reason = "no thread or no file descriptor is left: \(errorText(code))"
            report([.closed(.cannotConnect(reason))])
        }
        guard link.wakeDescriptor >= 0 else { return fail(errno) }
        do { try startThread { run() } } catch { fail(error.number) }
    }

    private func run() {
        crabbitmq_name_thread("prodha-amqp")
        let reason = session()
        link.release()
        report([.closed(reason)])
    }

    private func session() -> AMQPCloseReason {
        guard let connection = BrokerConnection(settings, link) else {
            return .cannotConnect("no memory is left for a connection to \(settings.address)")
        }
        defer { connection.destroy() }
        do throws(AMQPCloseReason) {
            if let count = try connection.open(address, as: role) { report([.counted(count)]) }
            try serve(connection)
            connection.close()
            return .asked
        } catch {
            return link.isClosing ? .asked : error
        }
    }

    /// Returns when `close` was called and all earlier calls are done. If that takes too long, the event loop closes
    /// the socket.
    private func serve(_ connection: BrokerConnection) throws(AMQPCloseReason) {
        var assembly = DeliveryAssembly()
        // A session that consumes is open only when the broker has counted no other consumer. Its deliveries wait for that.
        var early: [Event]? = role == .consumer && settings.purpose == .consume ? [] : nil
        if early == nil { report([.opened]) }
        while true {
            // librabbitmq may have read several frames from the socket, so handle all of them before polling. Do this
            // before writing, too: after a long silence a write could block forever.
            var frames = 0
            var events: [Event] = []
            while frames < Self.maxFramesAtOnce {
                link.noteBusy()
                guard let frame = try connection.nextFrame() else { break }
                frames += 1
                switch try handle(frame, connection, &assembly) {
                case .opened?: events += early.take().map { [.opened] + $0 } ?? []
                case let event?: if early == nil { events.append(event) } else { early?.append(event) }
                case nil: break
                }
                connection.forget(frame)
            }
            if !events.isEmpty { report(events) }
            for call in link.takeCalls() {
                link.noteBusy()
                switch call {
                case .acknowledge(let tag): try connection.acknowledge(tag)
                case .reject(let tag): try connection.reject(tag)
                case .publish(let publication): try connection.publish(publication)
                case .close: return
                }
            }
            if frames < Self.maxFramesAtOnce {
                link.noteIdle()
                waitForWork(connection)
            }
        }
    }

    private func handle(
        _ frame: amqp_frame_t, _ connection: BrokerConnection, _ assembly: inout DeliveryAssembly
    ) throws(AMQPCloseReason) -> Event? {
        let method = Int32(frame.frame_type) == AMQP_FRAME_METHOD ? frame.payload.method.id : nil
        switch (frame.channel, method) {
        case (BrokerConnection.channel, crabbitmq_basic_cancel):
            throw .lost(
                "the broker ended the consumption of queue \(settings.queue): it was deleted, or its node is gone")
        case (BrokerConnection.channel, crabbitmq_basic_ack):
            guard let decoded = frame.payload.method.decoded else { break }
            let confirm = decoded.assumingMemoryBound(to: amqp_basic_ack_t.self).pointee
            return .settled(confirm.delivery_tag, isMultiple: confirm.multiple != 0, isRefused: false)
        case (BrokerConnection.channel, crabbitmq_basic_nack):
            guard let decoded = frame.payload.method.decoded else { break }
            let refusal = decoded.assumingMemoryBound(to: amqp_basic_nack_t.self).pointee
            return .settled(refusal.delivery_tag, isMultiple: refusal.multiple != 0, isRefused: true)
        case (BrokerConnection.channel, crabbitmq_basic_return):
            guard let decoded = frame.payload.method.decoded else { break }
            let name = decoded.assumingMemoryBound(to: amqp_basic_return_t.self).pointee.routing_key
            return .returned(queue: String(decoding: name.buffer, as: UTF8.self))
        case (BrokerConnection.channel, crabbitmq_queue_declare_ok):
            guard let decoded = frame.payload.method.decoded else { break }
            guard decoded.load(as: amqp_queue_declare_ok_t.self).consumer_count > 1 else { return .opened }
            connection.close()
            throw .queueBusy("another consumer came to queue \(settings.queue) at the same time")
        case (BrokerConnection.channel, crabbitmq_channel_close):
            throw .lost("the broker closed the channel: \(BrokerReply(closing: frame.payload.method))")
        // The publisher gets only the contents of returned replies.
        case (BrokerConnection.channel, _) where role == .consumer:
            return try assembly.add(frame).map { .delivered($0) }
        case (0, crabbitmq_connection_close):
            let reason = BrokerReply(closing: frame.payload.method)
            connection.agreeToClose()
            throw .lost("the broker closed the connection: \(reason)")
        case (0, crabbitmq_connection_blocked):
            logger.warning(
                "the broker accepts no replies, because it is short of memory or disk",
                metadata: ["broker": "\(settings.address)"])
        case (0, crabbitmq_connection_unblocked):
            logger.notice("the broker accepts replies again", metadata: ["broker": "\(settings.address)"])
        default: break
        }
        return nil
    }

    /// Waits for data, a call, or the next check of the heartbeats.
    private func waitForWork(_ connection: BrokerConnection) {
        var descriptors = [
            pollfd(fd: connection.socket, events: Int16(POLLIN), revents: 0),
            pollfd(fd: link.wakeDescriptor, events: Int16(POLLIN), revents: 0),
        ]
        // If `poll` fails, for example because of a signal, the caller just checks everything.
        poll(&descriptors, 2, Int32(connection.heartbeatSeconds * 250))
    }
}
