// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Glibc

/// A minimal blocking HTTP/1.1 client for loopback. Tests use it to control every byte of a request, and the benchmark
/// because the client's own time is part of every figure.
package enum PlainHTTP {
    package struct Answer: Sendable, CustomStringConvertible {
        package let status: Int
        /// Names in lower case.
        package let headers: [String: String]
        package let body: [UInt8]

        package init(status: Int, headers: [String: String], body: [UInt8]) {
            self.status = status
            self.headers = headers
            self.body = body
        }

        package var description: String { "\(status) \(String(decoding: body.prefix(600), as: UTF8.self))" }
    }

    package static func request(
        _ method: String, _ target: String, host: String = "127.0.0.1", headers: [(String, String)] = [],
        body: [UInt8]? = nil
    ) -> [UInt8] {
        var lines = ["\(method) \(target) HTTP/1.1", "Host: \(host)"] + headers.map { "\($0.0): \($0.1)" }
        if let body { lines.append("Content-Length: \(body.count)") }
        return Array((lines.joined(separator: "\r\n") + "\r\n\r\n").utf8) + (body ?? [])
    }

    /// Sends one request on a new connection.
    package static func call(
        _ method: String, _ target: String, port: Int, headers: [(String, String)] = [], body: [UInt8]? = nil,
        within bound: Duration
    ) throws -> Answer {
        let deadline = ContinuousClock.now + bound
        let socket = try Socket(port: port, deadline: deadline)
        let request = request(
            method, target, host: "127.0.0.1:\(port)", headers: headers + [("Connection", "close")], body: body)
        try socket.send(request, unlessAnswered: true, deadline: deadline)
        return try answer(from: socket, deadline: deadline)
    }

    /// Reads one response, and skips those of status 1xx before it.
    package static func answer(from socket: Socket, deadline: Socket.Deadline) throws -> Answer {
        var reader = ResponseReader(socket: socket, deadline: deadline)
        while true {
            let (status, headers) = try reader.head()
            if status >= 200 { return Answer(status: status, headers: headers, body: try reader.body(headers)) }
        }
    }
}

private struct ResponseReader {
    /// The most bytes that are read for one response.
    private static let maxBytes = 256 << 20

    let socket: Socket
    let deadline: Socket.Deadline
    var buffer: [UInt8] = []
    var offset = 0

    mutating func head() throws -> (status: Int, headers: [String: String]) {
        let first = try line()
        guard first.starts(with: "HTTP/1.1 ".utf8), let status = Int(text(first.dropFirst(9).prefix(3))) else {
            throw LabError("a response is not HTTP: \(text(first))")
        }
        var headers: [String: String] = [:]
        while case let field = try line(), !field.isEmpty {
            let name = field.prefix { $0 != UInt8(ascii: ":") }
            headers[text(name).lowercased()] = text(field.dropFirst(name.count + 1).drop { $0 == UInt8(ascii: " ") })
        }
        return (status, headers)
    }

    mutating func body(_ headers: [String: String]) throws -> [UInt8] {
        if let length = headers["content-length"].flatMap({ UInt32($0) }) { return Array(try take(Int(length))) }
        guard headers["transfer-encoding"]?.lowercased() == "chunked" else {
            while try receive() {}
            return Array(buffer[offset...])
        }
        var body: [UInt8] = []
        while let size = UInt32(text(try line()), radix: 16) {
            body += try take(Int(size) + 2).dropLast(2)
            if size == 0 { return body }
        }
        throw LabError("a chunk of a response has no size")
    }

    /// Reads a line and returns it without CR LF.
    private mutating func line() throws -> ArraySlice<UInt8> {
        while true {
            if let end = buffer[offset...].firstIndex(of: 10) { return try take(end + 1 - offset).dropLast(2) }
            guard try receive() else {
                throw buffer.isEmpty ? SocketError.closed : LabError("incomplete response: \(text(buffer.prefix(600)))")
            }
        }
    }

    private mutating func take(_ count: Int) throws -> ArraySlice<UInt8> {
        while buffer.count < offset + count { guard try receive() else { throw SocketError.closed } }
        defer { offset += count }
        return buffer[offset..<offset + count]
    }

    /// Returns false if the other end has closed.
    private mutating func receive() throws -> Bool {
        guard buffer.count < Self.maxBytes else { throw LabError("a response is too long") }
        let part = try socket.receive(deadline: deadline)
        buffer += part
        return !part.isEmpty
    }

    private func text(_ bytes: ArraySlice<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }
}
