// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation

/// An adjustable wall clock for child processes, based on libfaketime (Debian's package faketime).
struct FakeClock {
    static let library: String? = {
        let folders = ["x86_64-linux-gnu/", "aarch64-linux-gnu/", ""].map { "/usr/lib/\($0)faketime" }
        return folders.map { $0 + "/libfaketimeMT.so.1" }.first { FileManager.default.fileExists(atPath: $0) }
    }()

    private let file: URL

    init(_ file: URL) throws {
        self.file = file
        try set(secondsAhead: 0)
    }

    func set(secondsAhead seconds: Int) throws {
        try "\(seconds < 0 ? "" : "+")\(seconds)s\n".write(to: file, atomically: true, encoding: .utf8)
    }

    /// The environment for the processes. Their monotonic clock is unaffected.
    var environment: [String: String] {
        [
            "LD_PRELOAD": Self.library ?? "", "FAKETIME_TIMESTAMP_FILE": file.path, "FAKETIME_NO_CACHE": "1",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1", "DONT_FAKE_MONOTONIC": "1",
        ]
    }
}
