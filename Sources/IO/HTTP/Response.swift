// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import NIOCore
import NIOHTTP1

/// A handler's response. The server itself sets `Content-Length`, `Transfer-Encoding` and `Connection`.
public struct Response: Sendable {
    public enum Body: Sendable {
        case bytes(ByteBuffer)
        /// The function is called on its loop once the head has been sent, and may keep the writer.
        case stream(NIOLoopBound<(StreamWriter) -> Void>)
    }

    public var status: HTTPResponseStatus
    public var headers: HTTPHeaders
    public var body: Body
    /// The connection is closed after this response, and the client is told so.
    public var closesConnection = false

    public init(status: HTTPResponseStatus, headers: HTTPHeaders = [:], body: ByteBuffer = ByteBuffer()) {
        self.status = status
        self.headers = headers
        self.body = .bytes(body)
    }

    public init(status: HTTPResponseStatus, headers: HTTPHeaders = [:], body: [UInt8]) {
        self.init(status: status, headers: headers, body: ByteBuffer(bytes: body))
    }

    public static func json(_ status: HTTPResponseStatus = .ok, _ body: ByteBuffer) -> Response {
        Response(status: status, headers: ["content-type": "application/json"], body: body)
    }

    public static func json(_ status: HTTPResponseStatus = .ok, _ body: [UInt8]) -> Response {
        json(status, ByteBuffer(bytes: body))
    }

    public static func text(_ status: HTTPResponseStatus = .ok, _ body: String) -> Response {
        Response(
            status: status, headers: ["content-type": "text/plain; charset=utf-8"], body: ByteBuffer(string: body))
    }

    /// A response that lasts until its writer is closed. Then the connection is closed, too.
    ///
    /// Must be made on `eventLoop`, the handler's. A HEAD request gets only the head, and `start` is not called.
    public static func stream(
        on eventLoop: any EventLoop, headers: HTTPHeaders, _ start: @escaping (StreamWriter) -> Void
    ) -> Response {
        var response = Response(status: .ok, headers: headers)
        response.body = .stream(NIOLoopBound(start, eventLoop: eventLoop))
        return response
    }

    /// The refusal as plain text, for servers without error documents of their own.
    public static func plainError(_ refusal: HTTPRefusal) -> Response {
        .text(refusal.status, refusal.description + "\n")
    }

    /// The head as it is sent. Without a length, NIO's encoder sends the body in chunks.
    func head(version: HTTPVersion, keepAlive: Bool) -> HTTPResponseHead {
        var head = HTTPResponseHead(version: version, status: status, headers: headers)
        for name in ["connection", "content-length", "transfer-encoding"] { head.headers.remove(name: name) }
        if case .bytes(let bytes) = body { head.headers.add(name: "content-length", value: "\(bytes.readableBytes)") }
        if !keepAlive {
            head.headers.add(name: "connection", value: "close")
        } else if version == .http1_0 {
            head.headers.add(name: "connection", value: "keep-alive")
        }
        return head
    }
}
