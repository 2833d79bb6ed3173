// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Checks
import CommandKit
import Foundation
import HTTP
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import NIOPosix
import Operations
import ScratchFiles
import Testing
import Vocabulary

@testable import ChainFiles
@testable import Restore
@testable import Setup

private let step = SnapshotsDocument.partBytes

/// A peer that serves one snapshot of a little more than three parts.
private final class Source: Sendable {
    let snapshot: [UInt8]
    let offsets = NIOLockedValueBox<[Int]>([])
    let sentBytes = NIOLockedValueBox(0)
    private let block: BlockID
    private let canCompress: Bool
    /// The request with this number, counted from 1, fails.
    private let failing: Int?
    private let loop = MultiThreadedEventLoopGroup.singleton.next()

    init(canCompress: Bool = true, failing: Int? = nil) throws {
        let chain = try Chain()
        (snapshot, block) = (chain.snapshot(10) + filler(3 * step, seed: 3), chain.ids[9])
        (self.canCompress, self.failing) = (canCompress, failing)
    }

    private func answer(_ request: Request) -> Response {
        let offset = request.query["offset"].flatMap { Int($0) } ?? 0
        let number = offsets.withLockedValue {
            $0.append(offset)
            return $0.count
        }
        guard number != failing else { return Response(status: .serviceUnavailable) }
        let part = Array(snapshot.dropFirst(offset).prefix(step))
        let packed = canCompress && request.query["compression"] == "zstd" ? SnapshotPart.compress(part) : nil
        sentBytes.withLockedValue { $0 += (packed ?? part).count }
        return Response(
            status: .ok, headers: packed == nil ? [:] : ["content-type": "application/zstd"], body: packed ?? part)
    }

    /// Whether a file that had `held` is the snapshot after the copy.
    func copies(onto held: some Collection<UInt8>, checksum: String? = nil) throws -> Bool {
        let loop = loop
        let server = ServerHandle(on: loop, ownerLoop: loop) {
            HTTPServer(eventLoop: loop, logger: Logger(label: "test")) { loop.makeSucceededFuture(self.answer($0)) }
        }
        let scratch = try Scratch()
        let (api, path) = (ServiceURL(unixSocket: "\(scratch.path)/api"), "\(scratch.path)/copy")
        try server.start(unixSocket: "\(scratch.path)/api").wait()
        defer { _ = server.stop() }
        try Data(held).write(to: URL(filePath: path))
        let peer = RestoreFacts.Peer(
            target: .init(region: nil, id: 1, api: api, origin: .given), name: "1", distance: 1)
        let offer = RestoreFacts.Offer(
            place: .peer(peer), block: block, time: .init(unixMilliseconds: 0), bytes: UInt64(snapshot.count),
            format: 6,
            sha256: checksum ?? Checksum256.sha256(snapshot).description)
        let client = ClusterClient(source: .api(api), timeout: .seconds(60), credentials: .none, eventLoop: loop)
        try SnapshotSupply(client: client, who: "test") { _ in }
            .copy(offer, of: chainID, to: OpenFile(path, flags: O_RDWR))
        return try Data(contentsOf: URL(filePath: scratch.path + "/copy")) == Data(snapshot)
    }

    var sortedOffsets: [Int] { offsets.withLockedValue { $0.sorted() } }
}

@Suite struct SnapshotCopyTests {
    @Test(arguments: [true, false])
    func aCopyIsCompressedIfThePeerCanDoThat(canCompress: Bool) throws {
        let source = try Source(canCompress: canCompress)
        #expect(try source.copies(onto: []))
        #expect((source.sentBytes.withLockedValue { $0 } < source.snapshot.count / 2) == canCompress)
    }

    @Test func aCopyContinuesAtTheByteWhereItBrokeOff() throws {
        let source = try Source()
        #expect(try source.copies(onto: source.snapshot.prefix(step + 999)))
        #expect(source.sortedOffsets == [step + 999, 2 * step + 999])
    }

    @Test func aWholeCopyIsNotFetchedAgain() throws {
        let source = try Source()
        #expect(try source.copies(onto: source.snapshot) && source.sortedOffsets.isEmpty)
    }

    @Test(arguments: [1000, 4 * step])
    func otherBytesInTheFileAreReplaced(count: Int) throws {
        #expect(try Source().copies(onto: repeatElement(0, count: count)))
    }

    @Test(arguments: [0, 1000])
    func aDamagedSnapshotIsFetchedFromItsStartOnlyOnce(held: Int) throws {
        let source = try Source()
        let error = #expect(throws: CommandError.self) {
            try source.copies(onto: source.snapshot.prefix(held), checksum: "other")
        }
        #expect(error?.description.contains("is damaged") == true && source.sortedOffsets.count { $0 == 0 } == 1)
    }

    @Test func aPartThatFailsIsAskedForAgain() throws {
        #expect(try Source(failing: 3).copies(onto: []))
    }

    @Test func aPartMayNotUnpackToMoreThanItsSize() throws {
        let packed = try #require(SnapshotPart.compress([UInt8](repeating: 1, count: 1001)))
        packed.withUnsafeBytes {
            #expect(SnapshotPart.decompress($0, limit: 1001)?.count == 1001)
            #expect(SnapshotPart.decompress($0, limit: 1000) == nil)
        }
    }
}
