// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc

/// Bytes that can be read only once and in order, such as those of a pipe.
final class ByteStream {
    /// What one call of the system or of a library yields at most.
    static let chunkBytes = 256 << 10

    /// For messages.
    let name: String
    private let next: () throws(ChainFileError) -> [UInt8]
    private var buffer: ArraySlice<UInt8> = []
    private var hasEnded = false

    /// - Parameter next: returns no bytes at the end, and only then.
    init(named name: String, next: @escaping () throws(ChainFileError) -> [UInt8]) {
        (self.name, self.next) = (name, next)
    }

    /// Reads from the descriptor's present position, and does not close it.
    convenience init(named name: String, descriptor: Int32) {
        self.init(named: name) { () throws(ChainFileError) in
            var chunk = [UInt8](repeating: 0, count: Self.chunkBytes)
            while true {
                let count = read(descriptor, &chunk, Self.chunkBytes)
                if count >= 0 {
                    chunk.removeLast(chunk.count - count)
                    return chunk
                }
                guard errno == EINTR || errno == EAGAIN else { throw .cannot("read", name) }
                var readable = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
                poll(&readable, 1, -1)
            }
        }
    }

    var truncated: ChainFileError { ChainFileError("\(name) ends too early; download or copy it again") }

    func damaged(_ reason: String) -> ChainFileError {
        ChainFileError("\(name) is damaged (\(reason)); download or copy it again")
    }

    /// The bytes at hand, without consuming them. They are fewer than `count` only at the end.
    func peek(atLeast count: Int = 1) throws(ChainFileError) -> ArraySlice<UInt8> {
        while buffer.count < count, !hasEnded {
            let chunk = try next()
            hasEnded = chunk.isEmpty
            buffer = buffer.isEmpty ? chunk[...] : (Array(buffer) + chunk)[...]
        }
        return buffer
    }

    func consume(_ count: Int) { buffer = buffer.dropFirst(count) }

    /// Consumes `count` bytes, and gives them to `take` in pieces.
    func pass(_ count: UInt64, to take: (ArraySlice<UInt8>) throws(ChainFileError) -> Void) throws(ChainFileError) {
        var left = count
        while left > 0 {
            let piece = try peek().prefix(Int(clamping: left))
            guard !piece.isEmpty else { throw truncated }
            consume(piece.count)
            left -= UInt64(piece.count)
            try take(piece)
        }
    }

    func passRest(to take: (ArraySlice<UInt8>) throws(ChainFileError) -> Void) throws(ChainFileError) {
        while case let count = try peek().count, count > 0 { try pass(UInt64(count), to: take) }
    }
}
