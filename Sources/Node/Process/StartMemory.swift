// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials
import Glibc

/// Unmaps the pages of the program's code. Most of them have served only the start: relocations, options, the checks of
/// the configuration. They stay in the system's cache, from which the others return at their next use.
func releasePagesOfStart() {
    guard let maps = try? String(contentsOfFile: "/proc/self/maps", encoding: .utf8) else { return }
    for fields in maps.split(separator: "\n").map({ $0.split(separator: " ") })
    where fields.count > 1 && fields[1] == "r-xp" {
        let bounds = fields[0].split(separator: "-").compactMap { UInt($0, radix: 16) }
        guard bounds.count == 2, (bounds[0]..<bounds[1]).contains(UInt(bitPattern: #dsohandle)) else { continue }
        // If the system refuses, the pages merely stay.
        _ = madvise(UnsafeMutableRawPointer(bitPattern: bounds[0]), Int(bounds[1] - bounds[0]), MADV_DONTNEED)
    }
}
