// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import DequeModule
import NIOCore

/// A committed block on its way to the links.
struct P2PReleasedBlock {
    let id: BlockID
    let parent: BlockID
    let frame: ByteBuffer
    /// False if it is only for links on which the gate has held back nodeos's copy.
    let isForEveryLink: Bool
}

/// What one side of a link has sent and the other side has not been given yet, because a message before it waits for a
/// verdict. Everything leaves in the order in which it came.
///
/// A release queues here, too. A verdict from before a commit is on a copy that the gate read before the release, so it
/// takes effect first, however late it arrives: a link cannot swallow a block after it has missed its release. Once the
/// copy is swallowed, its release waits no longer, because the block's child may be next.
struct P2PBacklog {
    enum Item {
        /// Frames that need no verdict.
        case frames(ByteBuffer)
        /// The local nodeos's handshake.
        case handshake(ByteBuffer)
        case block(SignedBlockView, frame: ByteBuffer)
        /// A vote or notice of the local nodeos, with the block that it names.
        case naming(BlockID, frame: ByteBuffer)
        /// An unlisted node's long frame, of which nothing is known yet.
        case unexamined(P2PFrame)
        case release(P2PReleasedBlock)
        /// The stream cannot be read any further.
        case garbage(P2PLinkError)

        fileprivate var release: P2PReleasedBlock? { if case .release(let block) = self { block } else { nil } }

        fileprivate var bytes: Int {
            switch self {
            case .frames(let frame), .handshake(let frame), .block(_, let frame), .naming(_, let frame):
                frame.readableBytes
            case .unexamined(let frame): frame.bytes.readableBytes
            case .release(let block): block.frame.readableBytes
            case .garbage: 0
            }
        }
    }

    private var items: Deque<Item> = []
    private var rulings: Deque<P2PRuling> = []
    private var releases = 0
    private(set) var bytes = 0
    /// Since when the first item waits for its verdict or examination; nil if none has been asked for.
    var askedAt: NIODeadline?

    var isEmpty: Bool { items.isEmpty }
    var count: Int { items.count }
    var unexaminedFrame: P2PFrame? { if case .unexamined(let frame) = items.first { frame } else { nil } }

    mutating func append(_ item: Item) {
        items.append(item)
        bytes += item.bytes
        if item.release != nil { releases += 1 }
    }

    /// Adds the first undecided messages to a question.
    func fill(_ question: inout P2PQuestion, most: Int) {
        for item in items {
            switch item {
            case .block(let block, _): question.blocks.append(block)
            case .unexamined: return
            case .frames, .handshake, .naming, .release, .garbage: continue
            }
            if question.blocks.count >= most { return }
        }
    }

    mutating func take(_ answer: P2PAnswer) {
        askedAt = nil
        rulings = Deque(answer.blocks)
    }

    /// Replaces the frame that has been examined with what it turned out to be; nil if it is dropped.
    mutating func replaceExamined(with item: Item?) {
        askedAt = nil
        bytes += (item?.bytes ?? 0) - (items.popFirst()?.bytes ?? 0)
        if let item { items.prepend(item) }
    }

    /// Removes the release of a block, if it is here, and the releases before it.
    mutating func removeReleases(through id: BlockID) -> [P2PReleasedBlock] {
        guard releases > 0, let last = items.firstIndex(where: { $0.release?.id == id }) else { return [] }
        let blocks = items[...last].compactMap(\.release)
        items.replaceSubrange(...last, with: items[...last].filter { $0.release == nil })
        releases -= blocks.count
        bytes -= blocks.reduce(0) { $0 + $1.frame.readableBytes }
        return blocks
    }

    /// Removes the first item, unless it waits.
    mutating func popDecided() -> (item: Item, ruling: P2PRuling)? {
        guard let item = items.first else { return nil }
        let ruling: P2PRuling? =
            switch item {
            case .block: rulings.popFirst()
            case .unexamined: nil
            case .frames, .handshake, .naming, .release, .garbage: .pass
            }
        guard let ruling else { return nil }
        items.removeFirst()
        bytes -= item.bytes
        if item.release != nil { releases -= 1 }
        return (item, ruling)
    }
}
