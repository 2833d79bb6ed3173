// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import NIOCore

/// Writes a streaming response, such as Server-Sent Events. To be used on the server's loop.
public final class StreamWriter {
    /// Completes when nothing more can be sent, whichever side ended the stream.
    public var closed: EventLoopFuture<Void> { closedPromise.futureResult }

    private let closedPromise: EventLoopPromise<Void>
    private weak var connection: ServerConnection?

    init(connection: ServerConnection, eventLoop: any EventLoop) {
        self.connection = connection
        closedPromise = eventLoop.makePromise()
    }

    /// Sends bytes. Returns false if the stream has ended and they were dropped.
    ///
    /// If a client is too slow, the connection is closed. It never loses bytes from the middle, so it knows where to
    /// resume.
    @discardableResult
    public func send(_ bytes: ByteBuffer) -> Bool { connection?.writeToStream(bytes) ?? false }

    @discardableResult
    public func send(_ text: String) -> Bool { send(ByteBuffer(string: text)) }

    /// Ends the response after what was sent. May be called again.
    public func close() { connection?.endStream() }

    func connectionClosed() { closedPromise.succeed(()) }

    deinit { closedPromise.succeed(()) }
}

@available(*, unavailable)
extension StreamWriter: Sendable {}
