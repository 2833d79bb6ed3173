// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Changes when the machine boots. Nil if the kernel does not show it.
public func currentBootID() -> String? {
    (try? OpenFile(reading: "/proc/sys/kernel/random/boot_id")).map {
        String(decoding: $0.bytes(at: 0, count: 36), as: UTF8.self)
    }
}
