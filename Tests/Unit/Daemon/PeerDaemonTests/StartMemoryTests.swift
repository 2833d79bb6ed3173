// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Testing

@testable import PeerDaemon

@Suite struct StartMemoryTests {
    private func mapping(_ access: String, inode: Int = 77, anonymous: Int = 0, swap: Int = 0) -> String {
        """
        1000-3000 \(access) 00000000 fe:00 \(inode)                    /opt/a folder/libc.so.6
        Rss:                   8 kB
        Anonymous:             \(anonymous) kB
        Swap:                  \(swap) kB
        SwapPss:               0 kB
        VmFlags: rd mr mw me

        """
    }

    @Test(arguments: ["r-xp", "r--p"]) func codeAndConstantsAreUnmapped(access: String) {
        #expect(unchangedFileMappings(smaps: mapping("rw-p") + mapping(access)) == [0x1000..<0x3000])
    }

    @Test func pagesThatTheirFileLacksStay() {
        let others = [
            mapping("r--p", anonymous: 4), mapping("r--p", swap: 4), mapping("rw-p"), mapping("r--s"),
            mapping("r-xp", inode: 0),
        ]
        #expect(unchangedFileMappings(smaps: others.joined()).isEmpty)
    }
}
