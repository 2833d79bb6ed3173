// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

typealias Response = DemoAndBench.PlainHTTP.Answer

extension Response {
    var text: String { String(decoding: body, as: UTF8.self) }
    var json: JSON? { try? JSON(parsing: body) }
    /// `error.name` of an error's answer.
    var reason: String? { json?["error.name"]?.string }

    /// Requires status 200 and a JSON body, and returns the parsed body.
    func document(_ location: SourceLocation = #_sourceLocation) throws -> JSON {
        try #require(status == 200, "\(self)", sourceLocation: location)
        return try #require(json, "not JSON: \(self)", sourceLocation: location)
    }

    /// Requires an error response in the standard format, and returns its details.
    /// - Parameter name: the expected `error.name`, or nil to accept any.
    @discardableResult
    func error(_ status: Int, _ name: String?, _ location: SourceLocation = #_sourceLocation) throws -> JSON {
        try #require(self.status == status, "\(self)", sourceLocation: location)
        let json = try #require(json, "not JSON: \(self)", sourceLocation: location)
        let given = json["error.name"]?.string ?? ""
        let isComplete =
            json["code"]?.int == status && json["message"]?.string?.isEmpty == false
            && json["error.what"]?.string?.isEmpty == false && !given.isEmpty
            && given.allSatisfy { $0.isLowercase || $0.isNumber || $0 == "_" }
        try #require(isComplete, "\(self)", sourceLocation: location)
        if let name { try #require(given == name, "\(self)", sourceLocation: location) }
        let details = try #require(json["error.details"], "\(self)", sourceLocation: location)
        try #require(details.keys != nil, "\(self)", sourceLocation: location)
        return details
    }
}

enum HTTP {
    /// One request on a connection of its own.
    static func call(
        _ method: String, _ target: String, port: Int, headers: [(String, String)] = [], body: [UInt8]? = nil,
        within bound: Duration = Bound.call
    ) async throws -> Response {
        try await offload {
            try PlainHTTP.call(method, target, port: port, headers: headers, body: body, within: bound)
        }
    }

    static func answer(from socket: Socket, deadline: Socket.Deadline) throws -> Response {
        try PlainHTTP.answer(from: socket, deadline: deadline)
    }
}
