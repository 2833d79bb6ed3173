// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// The last run of `prodha snapshot` on a machine. The next run continues from it, and the peer reports it.
public struct SnapshotAttempt: Document {
    public enum Outcome: String, Codable, Sendable {
        /// Or it was killed, if nobody holds the claim.
        case running
        case made, refused, failed
    }

    /// How to tell the file that nodeos writes for this run from the operator's own.
    public struct Order: Codable, Hashable, Sendable {
        /// A snapshot is of the head that nodeos has when it gets to the request.
        static let window: UInt32 = 20

        /// nodeos's head just before the request.
        public var head: UInt32
        /// The ids of the snapshots that were there already, within the window.
        public var foreign: [String]

        /// - Parameter names: those in nodeos's folder of snapshots.
        public init(head: UInt32, besides names: [String]) {
            (self.head, foreign) = (head, [])
            foreign = names.compactMap(block(in:))
        }

        /// Whether nodeos has made this file for the order.
        public func covers(_ name: String) -> Bool { block(in: name).map { !foreign.contains($0) } ?? false }

        /// The file has three names in turn (`pending_snapshot.hpp`).
        private func block(in name: String) -> String? {
            guard let id = name.wholeMatch(of: /(?:\.incomplete-|\.pending-)?snapshot-([0-9a-f]{64})\.bin/)?.1,
                let number = UInt32(id.prefix(8), radix: 16), number >= head, number - head <= Self.window
            else { return nil }
            return String(id)
        }
    }

    /// The sizes of a snapshot, and of the state from which it was made.
    public struct Sizes: Codable, Hashable, Sendable {
        public var snapshot: UInt64
        public var state: UInt64

        public init(snapshot: UInt64, state: UInt64) { (self.snapshot, self.state) = (snapshot, state) }
    }

    /// Counts the runs.
    public private(set) var number: Int
    public private(set) var outcome = Outcome.running
    public private(set) var at: UTCInstant
    public private(set) var blockID: String?
    /// Set for as long as nodeos's file may exist.
    public var order: Order?
    /// Those of the last snapshot that was made.
    public var sizes: Sizes?
    private var problem: String?
    private var failingSince: UTCInstant

    public init(after last: Self?, at now: UTCInstant) {
        (number, at, order, sizes) = ((last?.number ?? 0) &+ 1, now, last?.order, last?.sizes)
        failingSince = last?.failure?.since ?? now
    }

    public mutating func succeed(with snapshot: KeptSnapshot) { (outcome, blockID) = (.made, snapshot.blockID) }

    public mutating func fail(_ text: String, isRefusal: Bool) {
        (outcome, problem) = (isRefusal ? .refused : .failed, printable(text, limit: 1000))
    }

    /// Valid once the run has ended.
    public var failure: SnapshotFailure? {
        guard outcome != .made else { return nil }
        let killed =
            "it was killed" + (order == nil ? "" : ", and the next run deletes the file that nodeos has written")
        return SnapshotFailure(problem: problem ?? killed, refused: outcome == .refused, since: failingSince, at: at)
    }

    /// The bytes that a snapshot of such a state may take.
    ///
    /// A snapshot has the state's rows without their indices, so it is smaller: by a tenth with large rows, and by three
    /// quarters on WAX. Only a snapshot of this chain tells which.
    /// - Parameter isHopeful: without such a snapshot, the smallest share counts.
    public func estimate(forState state: UInt64, isHopeful: Bool) -> UInt64 {
        guard let sizes, sizes.state > 0 else { return isHopeful ? state / 4 : state }
        let expected = Double(sizes.snapshot) * max(1, Double(state) / Double(sizes.state)) * 1.1
        return UInt64(min(expected, 1e18))
    }
}
