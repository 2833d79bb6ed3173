// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc

/// Unmaps the pages of the program's relocation table, which has over 2 MB. The loader reads all of it before `main`, and
/// nothing does afterwards. The pages are unchanged parts of the program's file, so a reader would only get them back.
func releaseRelocationTable() {
    // glibc's handle is the program's `link_map`, and its loader has made the addresses in `l_ld` absolute.
    guard let program = dlopen(nil, RTLD_LAZY) else { return }
    defer { dlclose(program) }
    guard var entry = program.assumingMemoryBound(to: link_map.self).pointee.l_ld else { return }
    var (start, size): (UInt, UInt) = (0, 0)
    while entry.pointee.d_tag != DT_NULL {
        if entry.pointee.d_tag == DT_RELA { start = UInt(entry.pointee.d_un.d_ptr) }
        if entry.pointee.d_tag == DT_RELASZ { size = UInt(entry.pointee.d_un.d_val) }
        entry += 1
    }
    // Only the pages that hold nothing else.
    let page = UInt(getpagesize())
    let (first, end) = ((start + page - 1) / page * page, (start + size) / page * page)
    guard first < end, let address = UnsafeMutableRawPointer(bitPattern: first) else { return }
    _ = madvise(address, Int(end - first), MADV_DONTNEED)
}
