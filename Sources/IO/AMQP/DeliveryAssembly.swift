// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import CRabbitMQ
import Queue

/// Assembles deliveries from the frames of a channel: a method, a header, and any number of body frames (AMQP 0-9-1,
/// section 4.2.6).
struct DeliveryAssembly {
    private var expectedFrame = AMQP_FRAME_METHOD
    private var delivery: OrderedQueue.Delivery?
    private var missingBytes: UInt64 = 0

    /// Returns a delivery when the frame completes it. Keeps no reference to the frame's memory.
    mutating func add(_ frame: amqp_frame_t) throws(AMQPCloseReason) -> OrderedQueue.Delivery? {
        guard Int32(frame.frame_type) == expectedFrame else {
            throw .lost("the broker sent a frame of type \(frame.frame_type) where another was due")
        }
        switch expectedFrame {
        case AMQP_FRAME_METHOD:
            guard frame.payload.method.id == crabbitmq_basic_deliver, let decoded = frame.payload.method.decoded else {
                return nil
            }
            let deliver = decoded.assumingMemoryBound(to: amqp_basic_deliver_t.self).pointee
            delivery = .init(tag: deliver.delivery_tag, isRedelivered: deliver.redelivered != 0)
            expectedFrame = AMQP_FRAME_HEADER
            return nil
        case AMQP_FRAME_HEADER:
            missingBytes = frame.payload.properties.body_size
            if missingBytes <= AMQPConsumer.maxBodyBytes {
                delivery?.body = []
                delivery?.body?.reserveCapacity(Int(missingBytes))
            }
            if let decoded = frame.payload.properties.decoded { add(decoded.load(as: amqp_basic_properties_t.self)) }
        default:
            let fragment = frame.payload.body_fragment
            guard fragment.len <= missingBytes else {
                throw .lost("the broker sent a longer body than it had announced")
            }
            missingBytes -= UInt64(fragment.len)
            delivery?.body?.append(contentsOf: fragment.buffer)
        }
        expectedFrame = missingBytes == 0 ? AMQP_FRAME_METHOD : AMQP_FRAME_BODY
        return missingBytes == 0 ? delivery.take() : nil
    }

    /// Ignores values that are not UTF-8, and names that no queue can have.
    private mutating func add(_ properties: amqp_basic_properties_t) {
        func has(_ flag: Int32) -> Bool { properties._flags & amqp_flags_t(flag) != 0 }
        func text(_ bytes: amqp_bytes_t) -> String? { String(validating: bytes.buffer, as: UTF8.self) }
        func queueName(_ bytes: amqp_bytes_t) -> String? {
            (1...AMQPConsumer.maxNameBytes).contains(bytes.len) ? text(bytes) : nil
        }
        if has(AMQP_BASIC_REPLY_TO_FLAG) { delivery?.replyTo = queueName(properties.reply_to) }
        if has(AMQP_BASIC_CORRELATION_ID_FLAG) { delivery?.correlationID = text(properties.correlation_id) }
        guard has(AMQP_BASIC_HEADERS_FLAG) else { return }
        for header in UnsafeBufferPointer(start: properties.headers.entries, count: Int(properties.headers.num_entries))
        {
            switch (text(header.key), amqp_field_value_kind_t(UInt32(header.value.kind))) {
            case ("block-uuid-msg", AMQP_FIELD_KIND_UTF8): delivery?.blockQueue = queueName(header.value.value.bytes)
            case ("x-delivery-count", AMQP_FIELD_KIND_I64): delivery?.returns = header.value.value.i64
            default: break
            }
        }
    }
}
