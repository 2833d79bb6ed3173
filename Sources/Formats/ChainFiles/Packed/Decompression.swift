// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CZlib
import CZstd

/// A library's state while it decompresses a stream.
private protocol Decompressor: AnyObject {
    /// Whether the stream may end here. False until the checksum of what was produced has been verified.
    var isBetweenFrames: Bool { get }

    /// Returns how many bytes of each buffer it has used.
    func step(_ input: UnsafeRawBufferPointer, _ output: UnsafeMutableRawBufferPointer, of stream: ByteStream)
        throws(ChainFileError) -> (read: Int, written: Int)
}

extension ByteStream {
    /// What the zstd frames of this stream hold.
    func decompressingZstd() throws(ChainFileError) -> ByteStream { decompressing(with: try Zstd(for: self)) }

    /// What the gzip members of this stream hold.
    func decompressingGzip() throws(ChainFileError) -> ByteStream { decompressing(with: try Gzip(for: self)) }

    private func decompressing(with decompressor: some Decompressor) -> ByteStream {
        ByteStream(named: name) { [self] () throws(ChainFileError) in
            var output = [UInt8](repeating: 0, count: Self.chunkBytes)
            while true {
                let input = try peek()
                if input.isEmpty, decompressor.isBetweenFrames { return [] }
                let (read, written) = try input.withUnsafeBytes { input in
                    output.withUnsafeMutableBytes { output in
                        Result { () throws(ChainFileError) in try decompressor.step(input, output, of: self) }
                    }
                }.get()
                consume(read)
                if written > 0 {
                    output.removeLast(output.count - written)
                    return output
                }
                if input.isEmpty, !decompressor.isBetweenFrames { throw truncated }
            }
        }
    }

    fileprivate var outOfMemory: ChainFileError { ChainFileError("there is not enough memory to unpack \(name)") }
}

private final class Zstd: Decompressor {
    /// That of `zstd --long=31`, the largest. Only a file that was made so needs 2 GiB of memory.
    private static let largestWindowLog: Int32 = 31

    private(set) var isBetweenFrames = true
    private let context: OpaquePointer

    init(for stream: ByteStream) throws(ChainFileError) {
        guard let context = ZSTD_createDCtx() else { throw stream.outOfMemory }
        self.context = context
        ZSTD_DCtx_setParameter(context, ZSTD_d_windowLogMax, Self.largestWindowLog)
    }

    deinit { ZSTD_freeDCtx(context) }

    func step(_ input: UnsafeRawBufferPointer, _ output: UnsafeMutableRawBufferPointer, of stream: ByteStream)
        throws(ChainFileError) -> (read: Int, written: Int)
    {
        var source = ZSTD_inBuffer(src: input.baseAddress, size: input.count, pos: 0)
        var target = ZSTD_outBuffer(dst: output.baseAddress, size: output.count, pos: 0)
        let result = ZSTD_decompressStream(context, &target, &source)
        if ZSTD_getErrorCode(result) == ZSTD_error_memory_allocation { throw stream.outOfMemory }
        guard ZSTD_isError(result) == 0 else {
            throw stream.damaged("zstd: \(String(cString: ZSTD_getErrorName(result)))")
        }
        isBetweenFrames = result == 0
        return (source.pos, target.pos)
    }
}

private final class Gzip: Decompressor {
    /// Added to the window's size, it tells zlib to expect gzip's header and checksum.
    private static let gzipFormat: Int32 = 16

    private(set) var isBetweenFrames = true
    /// zlib's state refers to this address.
    private let state = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)

    init(for stream: ByteStream) throws(ChainFileError) {
        state.initialize(to: z_stream())
        let size = Int32(MemoryLayout<z_stream>.size)
        guard inflateInit2_(state, MAX_WBITS + Self.gzipFormat, ZLIB_VERSION, size) == Z_OK else {
            throw stream.outOfMemory
        }
    }

    deinit {
        inflateEnd(state)
        state.deallocate()
    }

    func step(_ input: UnsafeRawBufferPointer, _ output: UnsafeMutableRawBufferPointer, of stream: ByteStream)
        throws(ChainFileError) -> (read: Int, written: Int)
    {
        // BSD tar pads its compressed output with zeros.
        if isBetweenFrames, input.first == 0 { return (input.prefix { $0 == 0 }.count, 0) }
        state.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress?.assumingMemoryBound(to: UInt8.self))
        state.pointee.next_out = output.baseAddress?.assumingMemoryBound(to: UInt8.self)
        (state.pointee.avail_in, state.pointee.avail_out) = (UInt32(input.count), UInt32(output.count))
        let result = inflate(state, Z_NO_FLUSH)
        if result == Z_MEM_ERROR { throw stream.outOfMemory }
        guard [Z_OK, Z_STREAM_END, Z_BUF_ERROR].contains(result) else {
            throw stream.damaged("gzip: \(state.pointee.msg.map { String(cString: $0) } ?? "error \(result)")")
        }
        let used = (input.count - Int(state.pointee.avail_in), output.count - Int(state.pointee.avail_out))
        isBetweenFrames = result == Z_STREAM_END
        if isBetweenFrames { inflateReset(state) }
        return used
    }
}
