// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import Keys
import NodeosFaults
import Testing

import enum Lab.PlainHTTP

@testable import Harness

extension Guarded {
    /// Neither a stranger nor an error of nodeos makes a final answer about a transaction wrong. The answers are compared
    /// with the blocks of a node outside the group.
    @Suite struct FinalAnswerTests {
        @Test func answersStayTrueWhenErrorsComeBeforeAndAfterTheEffect() async throws {
            var proxies: [LoopbackServer] = []
            defer { for proxy in proxies { proxy.stop() } }
            let unused = Harness.Guarded(Set(ErrorAnswer.ambiguous.flatMap(Fault.both)))
            func prepare(_ chain: GuardedChain) throws {
                for machine in chain.machines {
                    let proxy = try LoopbackServer.faulty(before: machine.nodeos.http) {
                        unused.withLock { $0.randomElement().flatMap { Bool.random() ? $0 : nil } }
                    } done: { fault in
                        unused.withLock { _ = $0.remove(fault) }
                    }
                    proxies.append(proxy)
                    try machine.peer.edit { $0["nodeos.http"] = .string("http://127.0.0.1:\(proxy.port)") }
                }
            }
            try await withPromises(prepare: prepare) { _ in
                try await eventually("every error has come", within: .seconds(120)) { unused.withLock { $0.isEmpty } }
            }
        }

        @Test func answersStayTrueWhenAlteredCopiesOfBlocksComeFirst() async throws {
            try await RivalChain.run { chain in
                try await chain.voteOut()
                for alteration in Alteration.allCases.shuffled() {
                    let machine = try #require(chain.machines.randomElement())
                    chain.cutOff(chain.machines)
                    let found = try await sendCopies(alteration, to: machine, chain)
                    try chain.relay.restore()
                    for (id, number) in found {
                        let reported = try await value("peer \(machine.peer.id) has read block \(number)") {
                            () -> JSON? in
                            let reported = try await machine.peer.get("/v1/prodha/transaction?id=\(id)").document()
                            return reported["not_in_blocks.to"]?.int ?? .max >= number ? reported : nil
                        }
                        let isRight =
                            reported["block_num"]?.int == number && reported["receipt_status"]?.string == "executed"
                        #expect(isRight, "\(alteration): block \(number) has \(id): \(reported)")
                    }
                }
            }
        }

        /// Gets three transactions into the rival's blocks, and sends the gate altered copies of those.
        /// - Returns: the numbers of the blocks, by transaction.
        private func sendCopies(_ alteration: Alteration, to machine: Machine, _ chain: RivalChain) async throws
            -> [String: Int]
        {
            var number = try await chain.rival.head().number
            var missing: Set<String> = []
            try await eventually("the rival takes three transactions") {
                let transaction = try NewAccount.transaction(try await chain.rival.info())
                try await chain.rival.ask("/v1/chain/push_transaction", transaction)
                missing.insert(try NewAccount.id(transaction))
                return missing.count == 3
            }
            var found: [String: Int] = [:]
            while !missing.isEmpty {
                number += 1
                let request: JSON = ["block_num_or_id": .string("\(number)")]
                let listed = try await value("the rival makes block \(number)") {
                    try await chain.rival.ask("/v1/chain/get_block", request)["transactions"]?.array
                }
                for id in listed.compactMap({ $0["trx.id"]?.string }) where missing.remove(id) != nil {
                    found[id] = number
                }
                let block = try SignedBlock(json: try await chain.rival.post("/v1/chain/get_raw_block", request).body)
                guard let copy = alteration.apply(to: block.bytes) else { continue }
                // Without a handshake nodeos never sees it. The gate closes the link when it has read the bad frame.
                let port = machine.gatePort
                let isRead = try await offload {
                    let link = try RawLink(port: port)
                    try link.send(RawLink.frame(7, copy) + [0xff, 0xff, 0xff, 0xff, 7])
                    return try link.isClosed(within: Bound.call)
                }
                try #require(isRead)
            }
            return found
        }
    }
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
