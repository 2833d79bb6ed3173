// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import NodeosFaults

import enum DemoAndBench.PlainHTTP

@testable import Harness

/// Stands between each peer and its nodeos, and answers some transactions with an error, before or after their effect.
final class ErrorProxies {
    /// nodeos raises a refusal only before the effect.
    private static let all = Set(
        ErrorAnswer.ambiguous.flatMap(Fault.both) + ErrorAnswer.refusals.map { Fault(error: $0, isAfterEffect: false) })

    private let rarity: Int
    private let unused = Harness.Guarded(all)
    private var proxies: [LoopbackServer] = []

    init(oneIn rarity: Int) { self.rarity = rarity }

    /// Call this before the peers start.
    func insert(into chain: GuardedChain) throws {
        for machine in chain.machines {
            let proxy = try LoopbackServer.faulty(before: machine.nodeos.http) { [rarity, unused] in
                guard Int.random(in: 0..<rarity) == 0 else { return nil }
                return unused.withLock { $0.randomElement() } ?? Self.all.randomElement()
            } done: { [unused] fault in
                unused.withLock { _ = $0.remove(fault) }
            }
            proxies.append(proxy)
            try machine.peer.edit { $0["nodeos.http"] = .string("http://127.0.0.1:\(proxy.port)") }
        }
    }

    func allHaveCome() async throws {
        try await eventually("every error has come", within: .seconds(120)) { unused.withLock { $0.isEmpty } }
    }

    func stop() { for proxy in proxies { proxy.stop() } }
}

private struct Fault: Hashable {
    let error: ErrorAnswer
    let isAfterEffect: Bool

    static func both(_ error: ErrorAnswer) -> [Fault] { [true, false].map { Fault(error: error, isAfterEffect: $0) } }
}

extension LoopbackServer {
    /// A proxy for a nodeos, which answers a transaction with the error that `next` gives, if any.
    fileprivate static func faulty(
        before port: Int, next: @escaping @Sendable () -> Fault?, done: @escaping @Sendable (Fault) -> Void
    ) throws -> LoopbackServer {
        try LoopbackServer { connection in
            while let (method, target, body) = request(from: connection) {
                let fault = target == "/v1/chain/send_transaction" ? next() : nil
                var answer = fault.map { (status: $0.error.status, body: $0.error.body) }
                if fault?.isAfterEffect != false {
                    guard let real = try? PlainHTTP.call(method, target, port: port, body: body, within: Bound.call)
                    else { return }
                    answer = answer ?? (real.status, real.body)
                }
                guard let answer else { return }
                let head = "HTTP/1.1 \(answer.status) X\r\ncontent-length: \(answer.body.count)\r\n\r\n"
                let bytes = Array(head.utf8) + answer.body
                guard send(connection, bytes, bytes.count, Int32(MSG_NOSIGNAL)) == bytes.count else { return }
                if let fault { done(fault) }
            }
        }
    }

    /// Reads one request. The client must wait for the response before it sends the next.
    private static func request(from connection: Int32) -> (method: String, target: String, body: [UInt8])? {
        var bytes: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 1 << 16)
        while case let count = recv(connection, &buffer, buffer.count, 0), count > 0 {
            bytes += buffer.prefix(count)
            guard let end = bytes.firstRange(of: Array("\r\n\r\n".utf8)) else { continue }
            let words = String(decoding: bytes[..<end.lowerBound], as: UTF8.self).split(whereSeparator: \.isWhitespace)
            let length = words.drop { $0.lowercased() != "content-length:" }.dropFirst().first.flatMap { Int($0) } ?? 0
            guard bytes.count >= end.upperBound + length else { continue }
            return (String(words[0]), String(words[1]), Array(bytes[end.upperBound...]))
        }
        return nil
    }
}
