// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore

/// How many reads the local nodeos may have at once. A value without clock or I/O.
///
/// nodeos works off its calls in the order of their arrival, so the guard's calls wait behind the reads. Say clients ask peer 2
/// for full blocks, and each takes nodeos 40 ms. Behind 32 of them, the guard's call would miss its second. Peer 2 would then
/// be no spare, and would discard the answers of all those reads. So there are many places only while reads are quick.
struct ReadPlaces {
    /// The least keep nodeos's two HTTP threads and its main thread busy.
    static let range: ClosedRange<Int> = 4...ChainReads.most
    /// With the wait inside nodeos. The places can double before a slower read ends.
    static let longestQuickRead: TimeAmount = .milliseconds(100)

    private(set) var count: Int = range.lowerBound

    /// Returns how many places the end of a read frees: none, one or two. Places that nobody needs go, so that a burst of
    /// costly reads does not find them.
    /// - Parameter time: nil if nodeos has not answered it.
    mutating func readEnded(after time: TimeAmount?, othersWait: Bool) -> Int {
        let earnsPlace: Bool = othersWait && time.map { $0 <= Self.longestQuickRead } == true
        let change: Int = earnsPlace ? 1 : -1
        guard Self.range.contains(count + change) else { return 1 }
        count += change
        return 1 + change
    }
}
