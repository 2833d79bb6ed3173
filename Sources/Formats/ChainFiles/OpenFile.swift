// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// ChainFiles reads the files that nodeos writes, and keeps snapshots for the daemon and the commands. Every call blocks.

import Glibc
import POSIX

public struct ChainFileError: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }

    /// With the text of `errno`.
    static func cannot(_ verb: String, _ path: String) -> Self { Self("cannot \(verb) \(path): \(errorText())") }
}

/// A regular file, which is closed with the last reference to it.
public final class OpenFile: Sendable {
    public let path: String
    /// When it was opened.
    public let size: UInt64
    let descriptor: Int32

    public convenience init(reading path: String) throws(ChainFileError) { try self.init(path, flags: O_RDONLY) }

    /// Fails if the file exists.
    public convenience init(creating path: String) throws(ChainFileError) {
        try self.init(path, flags: O_RDWR | O_CREAT | O_EXCL)
    }

    public convenience init(updating path: String) throws(ChainFileError) { try self.init(path, flags: O_RDWR) }

    init(_ path: String, flags: Int32) throws(ChainFileError) {
        // Opening a pipe would wait for its other end.
        let descriptor = open(path, flags | O_CLOEXEC | O_NONBLOCK, 0o640)
        guard descriptor >= 0 else { throw .cannot("open", path) }
        var status = stat()
        guard fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
            close(descriptor)
            throw ChainFileError("\(path) is not a regular file")
        }
        (self.path, self.descriptor, size) = (path, descriptor, UInt64(status.st_size))
    }

    deinit { close(descriptor) }

    /// Returns the number of bytes, which is less than the buffer's size only at the end of the file.
    public func read(into buffer: UnsafeMutableRawBufferPointer, at offset: UInt64) throws(ChainFileError) -> Int {
        var done = 0
        while let start = buffer.baseAddress, done < buffer.count, offset < UInt64(off_t.max / 2) {
            let count = pread(descriptor, start + done, buffer.count - done, off_t(offset) + off_t(done))
            if count == 0 { break }
            guard count > 0 || errno == EINTR else { throw .cannot("read", path) }
            done += max(0, count)
        }
        return done
    }

    /// Fewer at the end of the file, and none after an error.
    public func bytes(at offset: UInt64, count: Int) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: count) { buffer, length in
            length = (try? read(into: .init(start: buffer.baseAddress, count: count), at: offset)) ?? 0
        }
    }

    /// nodeos writes all numbers in little-endian order.
    func number<Value: FixedWidthInteger & BitwiseCopyable>(at offset: UInt64, as _: Value.Type) -> Value? {
        let bytes = bytes(at: offset, count: MemoryLayout<Value>.size)
        guard bytes.count == MemoryLayout<Value>.size else { return nil }
        return Value(littleEndian: bytes.withUnsafeBytes { $0.loadUnaligned(as: Value.self) })
    }

    public func write(_ bytes: [UInt8], at offset: UInt64) throws(ChainFileError) {
        var done = 0
        while done < bytes.count {
            let count = bytes[done...].withUnsafeBytes {
                pwrite(descriptor, $0.baseAddress, $0.count, off_t(offset) + off_t(done))
            }
            guard count > 0 || errno == EINTR else { throw .cannot("write", path) }
            done += max(0, count)
        }
    }

    /// Starts to write these bytes to the disk, and does not wait. Linux does so when it is told to drop dirty pages.
    func beginSync(of range: Range<UInt64>) {
        posix_fadvise(descriptor, off_t(range.lowerBound), off_t(range.count), POSIX_FADV_DONTNEED)
    }

    public func sync() throws(ChainFileError) {
        guard fdatasync(descriptor) == 0 else { throw .cannot("write", path) }
    }

    /// A state's file is as large as `chain-state-db-size-mb`, and most of it may be holes. They stay holes.
    public func copySparsely(to target: OpenFile, progress: (UInt64) -> Void) throws(ChainFileError) {
        // Linux's SEEK_DATA and SEEK_HOLE.
        let (data, hole): (Int32, Int32) = (3, 4)
        var (offset, copied) = (off_t(0), UInt64(0))
        while case let start = lseek(descriptor, offset, data), start >= 0 {
            let part = bytes(at: UInt64(start), count: max(0, min(lseek(descriptor, start, hole) - start, 1 << 20)))
            guard !part.isEmpty else { throw .cannot("read", path) }
            try target.write(part, at: UInt64(start))
            target.beginSync(of: UInt64(start)..<UInt64(start + part.count))
            (offset, copied) = (start + part.count, copied + UInt64(part.count))
            progress(copied)
        }
        guard errno == ENXIO else { throw .cannot("read", path) }
        try target.truncate(to: size)
        try target.sync()
    }

    func truncate(to size: UInt64) throws(ChainFileError) {
        guard ftruncate(descriptor, off_t(size)) == 0 else { throw .cannot("write", path) }
    }
}
