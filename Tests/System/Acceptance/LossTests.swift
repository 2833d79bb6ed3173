// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// The record of what a region lost in a forced switch.
    @Suite struct LossTests {
        private static let start = UInt32(BlockTimestamp.epochUnixMilliseconds / 1000)

        /// A block that is stamped `second` seconds after the chain's epoch.
        private func block(on parent: Block?, at second: UInt32, _ transactions: [[UInt8]] = []) throws -> Block {
            var builder = BlockBuilder(
                previous: parent.flatMap { BlockID(hex: $0.id) } ?? BlockID(number: 999, digest: .zero),
                timestamp: BlockTimestamp(slot: 2 * second), producer: try Name("prodha.bp1"))
            builder.transactions = transactions
            return try Block(parsing: builder.build())
        }

        /// The account calls `token::transfer`.
        private func transfer(by account: String, expiring second: UInt32, size: Int = 1) throws -> [UInt8] {
            func bytes(_ value: some FixedWidthInteger) -> [UInt8] {
                withUnsafeBytes(of: value.littleEndian) { Array($0) }
            }
            func names(_ texts: String...) throws -> [UInt8] { try texts.flatMap { bytes(try Name($0).rawValue) } }
            let parts: [[UInt8]] = [
                bytes(Self.start + second), bytes(UInt16(999)), [0, 0, 0, 0], [0, 0, 0, 0, 1],
                try names("token", "transfer"), [1], try names(account, "active"),
                .counted([UInt8](repeating: 7, count: size)), [0],
            ]
            return parts.flatMap { $0 }
        }

        private func id(_ transaction: [UInt8]) -> String { "\(Checksum256.sha256(transaction))" }

        private func commit(_ blocks: [Block], in cluster: Cluster) async throws {
            try await eventually("the leader may produce") {
                try await cluster.leader().canProduce()["can_produce"]?.bool == true
            }
            try await cluster.commit(blocks)
        }

        /// Waits until the other region has stopped.
        private func force(_ cluster: Cluster, from base: Block, epoch: Int, over other: Cluster) async throws {
            let body: JSON = ["epoch": .int(epoch), "force": true, "base": .string(base.hex)]
            _ = try await cluster.leader().post("/v1/prodha/region/activate", body).document()
            for peer in other.peers where peer.runs {
                try await eventually("peer \(peer.id) is standby") {
                    try await peer.status()["production.state"]?.string == "standby"
                }
            }
        }

        private func failBack(_ regions: Regions, from base: Block, epoch: Int) async throws {
            _ = try await regions.west.leader().post("/v1/prodha/region/deactivate", [:]).document()
            let body: JSON = ["epoch": .int(epoch), "force": true, "base": .string(base.hex)]
            _ = try await regions.east.leader().post("/v1/prodha/region/activate", body).document()
        }

        @discardableResult
        private func run(_ regions: Regions, _ words: String..., ends code: Int32 = 0) async throws -> String {
            let file = regions.east.peers[0].configurationFile.path
            let result = try await Program.run(
                words + ["--region", "east", "--config", file, "--timeout", "10s"], in: regions.east.directory)
            try #require(result.ending == .exit(code), "\(result)")
            return (result.output + result.errors).split(whereSeparator: \.isWhitespace).joined(separator: " ")
        }

        private func states(at peer: Peer) async throws -> [String] {
            let page = try await peer.get("/v1/prodha/loss/blocks?epoch=1000000")
            guard page.status == 200 else { return [] }
            let transactions = try page.document()["blocks"]?.array?.flatMap { $0["transactions"]?.array ?? [] }
            return transactions?.compactMap { $0["state"]?.string } ?? []
        }

        private func keeps(_ epochs: [Int], _ peers: [Peer]) async throws {
            for peer in peers {
                try await eventually("peer \(peer.id) has saved the records \(epochs)") {
                    try await peer.status()["production.kept_losses"]?.array?.compactMap(\.int) ?? [] == epochs
                }
            }
        }

        @Test func theRecordIsExactAndStaysUntilItIsDiscarded() async throws {
            try await withRegions(keys: ["snapshot_distance": 20]) { regions in
                let (east, west) = (regions.east, regions.west)
                try await regions.start()
                let adopted = try transfer(by: "alice", expiring: 100)
                let resent = try transfer(by: "bob", expiring: 100)
                let expired = try transfer(by: "carol", expiring: 50)
                let late = try transfer(by: "dave", expiring: 100)
                let base = try block(on: nil, at: 1)
                let kept = try block(on: base, at: 2, [adopted])
                let orphaned = try block(on: kept, at: 3, [resent, expired, late])
                try await commit([base, kept, orphaned], in: east)
                try await east.allReach(orphaned.number)
                // This peer hears of the loss and of the failback at once.
                let absent = try #require(try await east.followers().first { $0.id != east.peers[0].id })
                try await absent.kill()
                try await force(west, from: base, epoch: 1_000_000, over: east)
                let open = try await run(regions, "history", "--loss")
                try #require(open.contains("2 blocks with 4 transactions may be lost"), "\(open)")
                try #require(!open.contains("only here") && !open.contains("must be signed anew"), "\(open)")

                var chain = [kept, try block(on: kept, at: 60, [resent])]
                try await commit(chain, in: west)
                for peer in east.others(than: absent) {
                    try await eventually("peer \(peer.id) has compared") {
                        try await states(at: peer) == ["in_chain", "expired", "pending"]
                    }
                }
                let text = try await run(regions, "history", "--loss")
                for part in [
                    "west continued from block 1001, epoch 1000000; 1 block with 2 transactions exists only here",
                    "block 1002 is from 2000-01-01T00:01:00.000Z", "1 transaction expired", "must be signed anew",
                    orphaned.id,
                    id(expired), "token::transfer by carol@active",
                ] { try #require(text.contains(part), "\(part): \(text)") }
                let archive: String = east.directory.appending(path: "bundle.tar.gz").path
                _ = try await Program.run(
                    ["bundle", "--config", east.peers[0].configurationFile.path, "--file", archive], in: east.directory)
                for name in ["loss.txt", "loss.json"] {
                    let bundled: Finished = try await Finished.running(
                        ["/bin/tar", "-xzOf", archive, "--wildcards", "*/\(name)"], in: east.directory)
                    try #require(bundled.output.contains(id(expired)), "\(name): \(bundled)")
                }
                let listed = try await east.leader().get("/v1/prodha/loss").document()["blocks"]
                let older = String(describing: try #require(listed))
                try #require(older.contains(orphaned.id) && older.contains(id(expired)), "\(older)")
                for part in [kept.id, id(adopted), id(resent)] {
                    try #require(!(text + older).contains(part), "\(part)")
                }

                try await failBack(regions, from: chain[1], epoch: 1_000_010)
                try await absent.startAndServe()
                try await keeps([1_000_000], east.peers)
                // The search continues in east's own blocks, which also push the orphaned one out of the log.
                for second: UInt32 in 61..<121 {
                    chain.append(try block(on: chain.last, at: second, second == 70 ? [late] : []))
                }
                try await commit(Array(chain[2..<14]), in: east)
                for peer in east.peers {
                    try await eventually("peer \(peer.id) has found the late transaction") {
                        try await states(at: peer) == ["in_chain", "expired", "in_chain"]
                    }
                }
                try await commit(Array(chain[14...]), in: east)
                for peer in regions.peers { try await peer.kill() }
                try await east.start()
                for peer in east.peers {
                    let found = try await peer.get("/v1/prodha/block?id=\(orphaned.id)").document()
                    try #require(found["block"]?.string == orphaned.hex)
                    try #require(try await peer.block(orphaned.number) == nil)
                }
                try await west.start()
                try await eventually("the command has the same verdicts") {
                    try await run(regions, "history", "--loss").contains("1 block with 1 transaction exists only here")
                }
                let json = try await run(regions, "history", "--loss", "--output", "json")
                try #require(json.contains("\"packed_trx\": \"\(Block.hex(expired))\""), "\(json)")

                try await run(regions, "discard-loss", "1000000", ends: 3)
                try #require(try await run(regions, "discard-loss", "7", "--yes").contains("it has records of 1000000"))
                try await absent.kill()
                let partly = try await run(regions, "discard-loss", "1000000", "--yes", ends: 6)
                try #require(partly.contains("peer \(absent.id) did not answer"), "\(partly)")
                try await absent.startAndServe()
                try #require(try await run(regions, "history", "--loss").contains("Kept by peer \(absent.id) until"))
                try await run(regions, "discard-loss", "1000000", "--yes")
                try await keeps([], east.peers)
                try await absent.get("/v1/prodha/block?id=\(orphaned.id)").error(404, "block_not_found")
            }
        }

        @Test func aRecordOfSeveralPagesStaysDiscardedWhileTheRegionIsSuperseded() async throws {
            try await withRegions { regions in
                try await regions.start()
                var blocks = [try block(on: nil, at: 1)]
                for second: UInt32 in 2...6 {
                    let large = try transfer(by: "alice", expiring: second, size: 600_000)
                    blocks.append(try block(on: blocks.last, at: second, [large]))
                }
                try await commit(blocks, in: regions.east)
                try await force(regions.west, from: blocks[0], epoch: 1_000_000, over: regions.east)
                try await commit([block(on: blocks[0], at: 30)], in: regions.west)
                try await keeps([1_000_000], regions.east.peers)
                try await eventually("all pages are listed") {
                    try await run(regions, "history", "--loss").contains("5 transactions expired")
                }
                try await run(regions, "discard-loss", "1000000", "--yes")
                for peer in regions.east.peers { try await peer.kill() }
                try await regions.east.start()
                let text = try await run(regions, "history", "--loss")
                try #require(text.contains("was discarded") && !text.contains(blocks[1].id), "\(text)")
                try #require(!text.contains("no block exists only here"), "\(text)")
            }
        }

        @Test func aNinthRecordIsSavedOnlyWhenAnotherIsDiscarded() async throws {
            try await withRegions { regions in
                try await regions.start()
                var head = try block(on: nil, at: 1)
                try await commit([head], in: regions.east)
                let epochs = (1...9).map { $0 * 1_000_000 }
                for (round, epoch) in epochs.enumerated() {
                    try await commit([block(on: head, at: UInt32(10 * round + 2))], in: regions.east)
                    try await force(regions.west, from: head, epoch: epoch, over: regions.east)
                    head = try block(on: head, at: UInt32(10 * round + 3))
                    try await commit([head], in: regions.west)
                    try await failBack(regions, from: head, epoch: epoch + 10)
                }
                try await keeps(Array(epochs.prefix(8)), regions.east.peers)
                for peer in regions.east.peers { try await peer.says("keeps 8 records already") }
                let text = try await run(regions, "history", "--loss")
                try #require(text.contains("epoch 9000000; 1 block") && text.contains("! it is not saved"), "\(text)")
                try await run(regions, "discard-loss", "2000000", "--yes")
                try await keeps(epochs.filter { $0 != 2_000_000 }, regions.east.peers)
            }
        }
    }
}
