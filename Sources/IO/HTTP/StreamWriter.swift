// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import NIOCore
import Networking

/// Writes a streaming response, such as Server-Sent Events. To be used on the loop on which the response was made.
public final class StreamWriter {
    /// Completes when nothing more can be sent, whichever side ended the stream.
    public var closed: EventLoopFuture<Void> { closedPromise.futureResult }

    private let closedPromise: EventLoopPromise<Void>
    private var sink: (write: (ByteBuffer) -> Bool, end: () -> Void)?

    init(eventLoop: any EventLoop, write: @escaping (ByteBuffer) -> Bool, end: @escaping () -> Void) {
        sink = (write, end)
        closedPromise = eventLoop.makePromise()
    }

    /// Sends bytes. Returns false if the stream is known to have ended, and they were dropped.
    ///
    /// If a client is too slow, the connection is closed. It never loses bytes from the middle, so it knows where to
    /// resume.
    @discardableResult
    public func send(_ bytes: ByteBuffer) -> Bool { sink?.write(bytes) ?? false }

    @discardableResult
    public func send(_ text: String) -> Bool { send(ByteBuffer(string: text)) }

    /// Ends the response after what was sent. May be called again.
    public func close() { sink?.end() }

    func connectionClosed() {
        sink = nil
        closedPromise.succeed(())
    }

    /// Gives `start` a writer on its own loop, which passes everything on to this one. Starting may be as much work as
    /// a request, so it waits in the request's lane, which must not be one with open jobs.
    func relay(to start: NIOLoopBound<(StreamWriter) -> Void>, through lane: Lane?, from sender: Sender) {
        let closed = closed
        let target = NIOLoopBound(self, eventLoop: closed.eventLoop)
        let write: @Sendable (ByteBuffer) -> Bool = { bytes in
            target.eventLoop.execute { target.value.send(bytes) }
            return true
        }
        let end: @Sendable () -> Void = { target.eventLoop.execute { target.value.close() } }
        let run: @Sendable () -> Void = {
            let writer = StreamWriter(eventLoop: start.eventLoop, write: write, end: end)
            start.value(writer)
            closed.hop(to: start.eventLoop).assumeIsolated().whenComplete { _ in writer.connectionClosed() }
        }
        if let lane { lane.add(from: sender, run: run, refuse: end) } else { start.eventLoop.execute(run) }
    }

    deinit { closedPromise.succeed(()) }
}

@available(*, unavailable)
extension StreamWriter: Sendable {}
