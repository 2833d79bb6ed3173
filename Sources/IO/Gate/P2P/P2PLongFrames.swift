// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore

/// Keeps one copy of a long frame that arrives over many links. nodeos sends each block over every link, so a gate with
/// 250 links would otherwise need 250 MB for a block of 1 MB.
///
/// Each link's bytes are compared with the shared ones, and a link whose bytes differ gets a copy of its own. So a link
/// always receives exactly the frame that was sent over it. Confined to the gate's event loop.
final class P2PLongFrames {
    /// Shorter frames are cheaper to copy than to keep. In bytes.
    static let shortest = 64 << 10
    /// The latest frames stay for links that are late: a block and its predecessor.
    static let kept = 2
    /// A frame is recognized by so many of its first bytes. They hold its length, and most of a block's header.
    static let keyBytes = 128

    /// The memory that a link holds for a long frame.
    struct Footprint {
        /// The same for all links that share it.
        var assembly: UInt64
        var bytes: Int
        /// When this link began to receive the frame.
        var since: NIODeadline
    }

    fileprivate final class Assembly {
        let identity = UInt64.random(in: .min ... .max)
        let size: Int
        /// As much of the frame as the fastest link has received.
        var bytes = ByteBuffer()

        init(size: Int) {
            self.size = size
            bytes.reserveCapacity(size)
        }
    }

    /// One link's progress in a long frame.
    struct Reception {
        fileprivate var assembly: Assembly
        private(set) var count = 0
        private let since = NIODeadline.now()

        var size: Int { assembly.size }

        var footprint: Footprint {
            Footprint(assembly: assembly.identity, bytes: assembly.bytes.readableBytes, since: since)
        }

        fileprivate init(_ assembly: Assembly) { self.assembly = assembly }

        /// Takes the bytes of this frame from the beginning of `chunk`. Returns the frame once it is complete.
        mutating func read(from chunk: inout ByteBuffer) -> ByteBuffer? {
            var piece = chunk.readSlice(length: min(chunk.readableBytes, assembly.size - count)) ?? ByteBuffer()
            let end = count + piece.readableBytes
            let known = min(assembly.bytes.readableBytes, end) - count
            let isSame =
                assembly.bytes.getSlice(at: count, length: known)
                == piece.getSlice(at: piece.readerIndex, length: known)
            if isSame {
                piece.moveReaderIndex(forwardBy: known)
            } else {
                let own = Assembly(size: assembly.size)
                own.bytes.writeImmutableBuffer(assembly.bytes.getSlice(at: 0, length: count) ?? ByteBuffer())
                assembly = own
            }
            // Even an empty write would copy a buffer that is shared.
            if piece.readableBytes > 0 { assembly.bytes.writeBuffer(&piece) }
            count = end
            return count == assembly.size ? assembly.bytes : nil
        }
    }

    private var latest: [Assembly] = []

    /// - Parameters:
    ///   - size: of the whole frame, in bytes.
    ///   - beginning: what has arrived of it: at least `keyBytes`, but not all.
    func begin(size: Int, beginning: ByteBuffer) -> Reception {
        let key = beginning.readableBytesView.prefix(Self.keyBytes)
        let known = latest.last { $0.size == size && $0.bytes.readableBytesView.starts(with: key) }
        let assembly = known ?? Assembly(size: size)
        if known == nil { latest = latest.suffix(Self.kept - 1) + [assembly] }
        var (reception, beginning) = (Reception(assembly), beginning)
        _ = reception.read(from: &beginning)
        return reception
    }
}
