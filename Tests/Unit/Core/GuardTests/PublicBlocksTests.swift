// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Testing

@testable import Guard

/// Which blocks are public although the log does not have them. Branch `a` is the chain, and branch `b` forks from it
/// after block 5.
@Suite struct PublicBlocksTests {
    private func id(_ number: UInt32, _ branch: UInt8 = 0xaa) throws -> BlockID {
        BlockID(number: number, digest: try #require(Checksum256([UInt8](repeating: branch, count: 32))))
    }

    private func before(_ id: BlockID) throws -> BlockID {
        let branch: UInt8 = id.hex.hasSuffix("b") && id.blockNumber > 5 ? 0xbb : 0xaa
        return try self.id(id.blockNumber - 1, branch)
    }

    @Test func aNodeosThatIsFarBehindMakesOnlyTheFirstWalkLong() throws {
        var blocks = PublicBlocks()
        blocks.insert(try id(20_000), above: 2) { try? before($0) }
        var steps = 0
        blocks.insert(try id(20_001), above: 2) {
            steps += 1
            return try? before($0)
        }
        #expect(steps == 1)
        #expect(blocks.contains(try id(20_000 - 3600)))
    }

    @Test func onlyAncestorsOfAPublicBlockArePublic() throws {
        var blocks = PublicBlocks()
        // The log has 9 and 10 alone.
        blocks.insert(try id(10), above: 2) { $0.blockNumber == 10 ? try? id(9) : nil }
        while let child = blocks.unlinked.last {
            let previous = try before(child)
            blocks.adopt(child, previous: previous, above: 2) { _ in nil }
        }
        for number in UInt32(3)...10 {
            #expect(blocks.contains(try id(number)))
            #expect(!blocks.contains(try id(number, 0xbb)))
        }
        // Blocks at or below this height are irreversible. nodeos is asked about them when they are to leave.
        #expect(!blocks.contains(try id(2)))
    }

    @Test func anUnrequestedAnswerIsIgnored() throws {
        var blocks = PublicBlocks()
        blocks.insert(try id(10), above: 2) { _ in nil }
        blocks.adopt(try id(7, 0xbb), previous: try id(6, 0xbb), above: 2) { _ in nil }
        #expect(blocks.unlinked == [try id(10)])
        #expect(!blocks.contains(try id(6, 0xbb)))
        // It has become irreversible meanwhile.
        blocks.drop(unlinkedUpTo: 9)
        #expect(blocks.unlinked.isEmpty)
    }

    @Test func publicAndUnlinkedBlocksAreBounded() throws {
        var blocks = PublicBlocks()
        // A node sends blocks without their parents.
        for number in stride(from: UInt32(10), to: 20_000, by: 2) {
            blocks.insert(try id(number), above: 2) { _ in nil }
        }
        #expect(blocks.unlinked.count == 16)
        #expect(!blocks.contains(try id(10)))
        #expect(blocks.contains(try id(19_998)))
    }
}
