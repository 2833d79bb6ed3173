// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc

/// Calls `body` with zeroed memory, and wipes it afterwards in any case.
func withWipedMemory<Result, Failure>(
    byteCount: Int, _ body: (UnsafeMutableRawBufferPointer) throws(Failure) -> Result
) throws(Failure) -> Result {
    let memory = UnsafeMutableRawBufferPointer.allocate(byteCount: byteCount, alignment: 16)
    wipe(memory)
    defer {
        wipe(memory)
        memory.deallocate()
    }
    return try body(memory)
}

func wipe(_ memory: UnsafeMutableRawBufferPointer) {
    guard let start = memory.baseAddress else { return }
    // Unlike memset, this is not removed when nobody reads the memory afterwards.
    explicit_bzero(start, memory.count)
}

/// Secret bytes on a memory page of their own. If the system permits it, the page is excluded from swap space and core
/// dumps. It is wiped with the last reference.
final class SecretBytes: @unchecked Sendable {
    // Unchecked: the memory is written in `init` only, and freed when nobody refers to it any more.
    private let page: UnsafeMutableRawBufferPointer
    let count: Int

    /// Copies at most 4096 bytes. The caller must wipe its own copy.
    init(copying bytes: UnsafeRawBufferPointer) {
        let pageSize = 4096
        precondition(bytes.count <= pageSize)
        page = .allocate(byteCount: pageSize, alignment: pageSize)
        count = bytes.count
        // The system's limits may forbid either. Then the key is as safe as the rest of the process's memory.
        _ = mlock(page.baseAddress, pageSize)
        _ = madvise(page.baseAddress, pageSize, Int32(MADV_DONTDUMP))
        wipe(page)
        page.copyMemory(from: bytes)
    }

    deinit {
        wipe(page)
        _ = madvise(page.baseAddress, page.count, Int32(MADV_DODUMP))
        _ = munlock(page.baseAddress, page.count)
        page.deallocate()
    }

    /// The bytes are valid only during the call, and `body` must not copy them.
    func withUnsafeBytes<Result, Failure>(
        _ body: (UnsafeRawBufferPointer) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        try withExtendedLifetime(self) { () throws(Failure) in
            try body(UnsafeRawBufferPointer(rebasing: page[..<count]))
        }
    }
}
