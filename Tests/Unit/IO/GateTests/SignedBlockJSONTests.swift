// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import Repository
import Testing
import Vocabulary

import struct Raft.SplitMix64

@testable import Gate
@testable import Keys

/// The bytes of a recorded file. A file that cannot be read fails the test, so that no loop over it passes unchecked.
func recording(_ name: String) -> [UInt8] {
    do {
        return Array(try Data(contentsOf: Repository.recordings.appending(path: name)))
    } catch {
        Issue.record(error, "\(name) cannot be read")
        return []
    }
}

/// The blocks that a real nodeos made: Tests/Unit/Formats/AntelopeTests/Fixtures/README.md.
enum RecordedBlocks {
    static let packed: [[UInt8]] = {
        var rest = recording("nodeos-blocks.bin")[...]
        var blocks: [[UInt8]] = []
        while rest.count >= 4 {
            let length = rest.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
            blocks.append(Array(rest.dropFirst(4).prefix(length)))
            rest = rest.dropFirst(4 + length)
        }
        return blocks
    }()
}

@Suite struct SignedBlockJSONTests {
    @Test func everyRecordedBlockComesBackAsItWas() throws {
        #expect(RecordedBlocks.packed.count == 300)
        for packed in RecordedBlocks.packed {
            let block = try SignedBlock(parsing: packed)
            let json = try block.json()
            let object = try #require(try JSONSerialization.jsonObject(with: Data(json)) as? [String: Any])
            #expect(object["previous"] as? String == block.previous.hex)
            #expect((object["transactions"] as? [Any])?.count == block.receipts.count)
            #expect(try SignedBlock(json: json).bytes == packed, "block \(block.number)")
        }
    }

    /// The JSON must match what nodeos wrote for the same blocks, apart from spaces and order.
    @Test func statusesAndTransactionKindsUseNodeossNames() throws {
        let all = try RecordedBlocks.packed.map { try SignedBlock(parsing: $0).json() }
        let text = all.map { String(decoding: $0, as: UTF8.self) }.joined()
        for words in [
            #""status":"delayed""#, #""trx":[0,""#, #""compression":"zlib""#, #""new_producers":{"version":1,"#,
            #""producer_name":"prodtwo","block_signing_key":"EOS"#, #""header_extensions":[[0,""#,
        ] {
            #expect(text.contains(words), "\(words)")
        }
        for status in ["executed", "soft_fail", "hard_fail", "delayed", "expired"] {
            let block = try one(replacing: #""status":"executed""#, with: #""status":"\#(status)""#)
            #expect(try SignedBlock(json: block.json()).bytes == block.bytes)
        }
    }

    /// Finds the first recorded block whose JSON contains `old`, replaces that with `new`, and parses the result.
    private func one(replacing old: String, with new: String) throws -> SignedBlock {
        for packed in RecordedBlocks.packed {
            let text = String(decoding: try SignedBlock(parsing: packed).json(), as: UTF8.self)
            if text.contains(old) {
                return try SignedBlock(json: Array(text.replacingOccurrences(of: old, with: new).utf8))
            }
        }
        throw PlainError("no block has \(old)")
    }

    @Test func signaturesOfOtherKindsGoThrough() throws {
        let packed = try #require(try RecordedBlocks.packed.first { !(try SignedBlock(parsing: $0).receipts.isEmpty) })
        let block = try SignedBlock(parsing: packed)
        let webAuthn: [UInt8] = [2] + (0..<65).map { UInt8($0) } + [3, 1, 2, 3] + [2, 0x7b, 0x7d]
        for other in [[1] + (0..<65).map { UInt8(250 - $0) }, [1] + [UInt8](repeating: 0, count: 65), webAuthn] {
            var bytes = packed
            let start = block.header.packedSize
            bytes.replaceSubrange(start..<start + 66, with: other)
            let changed = try SignedBlock(parsing: bytes)
            #expect(try SignedBlock(json: changed.json()).bytes == bytes)
            var text = changed.signature.text
            let last = text.removeLast()
            #expect(Signature(inBlock: text + (last == "1" ? "2" : "1")) == nil)
        }
    }

    @Test func invalidBlockJSONIsRefused() throws {
        let json = try SignedBlock(parsing: RecordedBlocks.packed[0]).json()
        let text = String(decoding: json, as: UTF8.self)
        func isRefused(_ old: String, _ new: String) -> Bool {
            guard text.contains(old) else { return false }
            let changed = Array(text.replacingOccurrences(of: old, with: new).utf8)
            return (try? SignedBlock(json: changed)) == nil
        }
        #expect(isRefused(#""confirmed":"#, #""unknown":1,"confirmed":"#))
        #expect(isRefused(#""confirmed":"#, #""confirmed":1,"confirmed":"#))
        #expect(isRefused(#""block_extensions":[]"#, #""block_extensions":[[1]]"#))
        #expect(isRefused(#","block_extensions":[]"#, ""))
        #expect(isRefused(#""block_extensions":[]}"#, #""block_extensions":[]}]"#))
        #expect(isRefused("SIG_K1_", "SIG_R1_"))
        #expect(isRefused(#""schedule_version":"#, #""schedule_version":-"#))
        #expect(isRefused(#""previous":""#, #""previous":"0"#))
        for end in json.indices { #expect((try? SignedBlock(json: Array(json[..<end]))) == nil) }
        let deep = [UInt8](repeating: 0x5b, count: 1 << 20)
        #expect((try? SignedBlock(json: Array(#"{"x":"#.utf8) + deep)) == nil)
    }

    @Test func damagedBytesNeverTrap() throws {
        let json = try #require(
            try RecordedBlocks.packed.map { try SignedBlock(parsing: $0).json() }
                .max { $0.count < $1.count })
        var generator = SplitMix64(seed: 7)
        var decoded = 0
        for _ in 0..<2000 {
            var changed = json
            for _ in 0..<Int.random(in: 1...3, using: &generator) {
                changed[Int.random(in: changed.indices, using: &generator)] = UInt8.random(
                    in: 0...255, using: &generator)
            }
            if let block = try? SignedBlock(json: changed) {
                #expect(try SignedBlock(json: block.json()).bytes == block.bytes)
                decoded += 1
            }
        }
        #expect(decoded > 0)
    }
}
