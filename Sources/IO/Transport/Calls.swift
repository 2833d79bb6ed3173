// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import Raft

/// Why a call to another peer has no answer.
public enum CallError: Error, Hashable, CustomStringConvertible {
    /// The other peer has not carried it out, and will not.
    case notDelivered(String)
    /// The other peer may have carried it out, or may still do so.
    case noAnswer(String)

    public var description: String {
        switch self {
        case .notDelivered(let why), .noAnswer(let why): why
        }
    }
}

/// The calls of one connection, in both directions. Used only on the event loop.
final class Calls {
    private struct PendingCall {
        let promise: EventLoopPromise<[UInt8]>
        let timer: Scheduled<Void>
    }

    private let eventLoop: any EventLoop
    private var outgoing = OutgoingCalls(limit: LinkLimits.maxCallBytesQueued)
    private var incoming = IncomingCalls()
    private var pending: [UInt64: PendingCall] = [:]
    private var nextCall: UInt64 = 1
    /// Unanswered calls of the other side, and their bytes.
    private var unanswered = 0
    private var unansweredBytes = 0
    private var isOver = false

    init(eventLoop: any EventLoop) { self.eventLoop = eventLoop }

    func nextPart() -> CallPart? { outgoing.next() }

    func call(_ bytes: [UInt8], timeout: Duration) -> EventLoopFuture<[UInt8]> {
        guard bytes.count <= LinkLimits.maxCallBytes else {
            return fail("a call of \(bytes.count) bytes is too large: \(LinkLimits.maxCallBytes) are permitted")
        }
        let call = nextCall
        nextCall += 1
        guard outgoing.append(isAnswer: false, call: call, end: .whole, bytes: ByteBuffer(bytes: bytes)) else {
            return fail("\(outgoing.queuedBytes) bytes of calls wait to be sent already")
        }
        let promise = eventLoop.makePromise(of: [UInt8].self)
        let timer = eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(timeout)) { [weak self] in
            guard let self, let pending = pending.removeValue(forKey: call) else { return }
            let why = "no answer within \(Int(timeout.inMilliseconds)) ms"
            pending.promise.fail(outgoing.withdraw(call) ? CallError.notDelivered(why) : .noAnswer(why))
        }
        pending[call] = PendingCall(promise: promise, timer: timer)
        return promise.futureResult
    }

    private func fail(_ why: String) -> EventLoopFuture<[UInt8]> {
        eventLoop.makeFailedFuture(CallError.notDelivered(why))
    }

    /// - Parameters:
    ///   - carryOut: answers a call.
    ///   - send: called when there is something to send.
    func receive(
        _ part: CallPart, carryOut: ([UInt8]) -> EventLoopFuture<[UInt8]>, send: @escaping () -> Void
    ) throws(FrameError) {
        guard let whole = try incoming.take(part) else { return }
        if whole.isAnswer { return received(whole) }
        // The other side sends calls without reading the answers.
        guard outgoing.count < 4 * LinkLimits.maxCalls else { throw .invalid(field: "number of calls") }
        let size = whole.bytes.readableBytes
        guard unanswered < LinkLimits.maxCalls, unansweredBytes + size <= LinkLimits.maxCallBytesQueued else {
            answer(
                whole.call, .refused,
                ByteBuffer(string: "\(unanswered) calls of \(unansweredBytes) bytes wait for an answer"))
            return send()
        }
        unanswered += 1
        unansweredBytes += size
        carryOut(Array(buffer: whole.bytes)).assumeIsolated().whenComplete { [weak self] result in
            guard let self, !isOver else { return }
            unanswered -= 1
            unansweredBytes -= size
            switch result {
            case .success(let bytes) where bytes.count <= LinkLimits.maxCallBytes:
                answer(whole.call, .whole, ByteBuffer(bytes: bytes))
            case .success(let bytes): answer(whole.call, .lost, ByteBuffer(string: "an answer of \(bytes.count) bytes"))
            case .failure(let error): answer(whole.call, .lost, ByteBuffer(string: "\(error)"))
            }
            send()
        }
    }

    private func answer(_ call: UInt64, _ end: CallPart.End, _ bytes: ByteBuffer) {
        if outgoing.append(isAnswer: true, call: call, end: end, bytes: bytes) { return }
        _ = outgoing.append(
            isAnswer: true, call: call, end: .lost,
            bytes: ByteBuffer(string: "\(outgoing.queuedBytes) bytes of answers wait to be sent already"))
    }

    private func received(_ answer: CallPart) {
        // The answer came too late.
        guard let pending = pending.removeValue(forKey: answer.call) else { return }
        pending.timer.cancel()
        switch answer.end {
        case .whole, .more: pending.promise.succeed(Array(buffer: answer.bytes))
        case .refused: pending.promise.fail(CallError.notDelivered(answer.bytes.reason))
        case .lost: pending.promise.fail(CallError.noAnswer(answer.bytes.reason))
        }
    }

    /// Fails all pending calls. This happens in the next turn of the loop, because the owner may be in the middle of a
    /// call.
    func end(_ reason: String) {
        isOver = true
        for (call, pending) in pending {
            pending.timer.cancel()
            let error: CallError = outgoing.holds(call) ? .notDelivered(reason) : .noAnswer(reason)
            eventLoop.execute { pending.promise.fail(error) }
        }
        pending = [:]
        outgoing = OutgoingCalls(limit: 0)
    }
}
