// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials
import Glibc

/// Unmaps the pages of the program's and its libraries' code and constants. Most of them have served only the start:
/// relocations, options, the checks of the configuration. They stay in the system's cache, from which the others return
/// at their next use.
func releasePagesOfStart() {
    guard let smaps = try? String(contentsOfFile: "/proc/self/smaps", encoding: .utf8) else { return }
    for range in unchangedFileMappings(smaps: smaps) {
        // If the system refuses, the pages merely stay.
        _ = madvise(UnsafeMutableRawPointer(bitPattern: range.lowerBound), range.count, MADV_DONTNEED)
    }
}

/// The read-only mappings whose pages are all as in their file. The loader also protects tables after it has relocated
/// them, and unmapping those would undo its work.
/// - Parameter smaps: as in proc_pid_smaps(5).
func unchangedFileMappings(smaps: String) -> [Range<UInt>] {
    var unchanged: [Range<UInt>] = []
    var candidate: (range: Range<UInt>, hasNoCopies: Bool)?
    for line in smaps.utf8.split(separator: UInt8(ascii: "\n")) {
        let fields = line.split(separator: UInt8(ascii: " "), maxSplits: 5).map(Substring.init)
        guard fields.count >= 3 else { continue }
        switch fields[0] {
        case "Anonymous:": candidate?.hasNoCopies = fields[1] == "0"
        case "Swap:":
            if let candidate, candidate.hasNoCopies, fields[1] == "0" { unchanged.append(candidate.range) }
            candidate = nil
        default:
            guard fields.count >= 5, fields[1] == "r--p" || fields[1] == "r-xp" else { continue }
            let bounds = fields[0].split(separator: "-").compactMap { UInt($0, radix: 16) }
            let hasInode = fields[4] != "0"
            candidate = hasInode && bounds.count == 2 && bounds[0] < bounds[1] ? (bounds[0]..<bounds[1], false) : nil
        }
    }
    return unchanged
}
