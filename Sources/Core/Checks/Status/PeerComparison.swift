// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// The largest difference between the clocks of two peers.
package struct ClockSpread {
    /// A lower bound in milliseconds: the uncertainty of both round trips is subtracted.
    package let apart: Double
    package let text: String

    /// Returns nil without answers.
    package init?(_ answers: [(name: String, answer: PeerAnswer)]) {
        let offsets = answers.map { name, answer in
            (name: name, offset: answer.clockOffset, uncertainty: answer.roundTrip.value / 2)
        }
        .sorted { $0.offset < $1.offset }
        guard let first = offsets.first, let last = offsets.last else { return nil }
        apart = last.offset - first.offset - first.uncertainty - last.uncertainty
        text = "the clock of \(last.name) is \(span(last.offset - first.offset)) ahead of that of \(first.name)"
    }
}

/// Says which peers run which version. Returns nil if all run the same.
package func versionDifference<Name>(_ answers: [(Name, PeerAnswer)], naming: ([Name]) -> String) -> String? {
    let parts = answers.grouped(by: \.1.status.peer.version).sorted { $0.key < $1.key }.map { version, peers in
        "\(naming(peers.map(\.0))) \(peers.count == 1 ? "runs" : "run") \(printable(version, limit: 30))"
    }
    return parts.count > 1 ? "versions differ: \(parts.joined(separator: "; "))" : nil
}
