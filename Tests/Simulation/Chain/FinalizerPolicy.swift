// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A sole producer's policy, like that of `prodha setup`: a key for each of its nodeos, and a heavier one in a third place, which
/// is the network. One region reaches the threshold only together with that.
struct FinalizerPolicy {
    struct Tally {
        fileprivate var strong = 0
        fileprivate var all = 0
    }

    private static let weightOfThirdPlace = 3

    let threshold: Int

    /// - Returns: nil unless the block has a quorum certificate, and otherwise whether that is strong.
    func count(_ vote: Vote, in tally: inout Tally) -> Bool? {
        let weight = vote.key == Vote.keyOfOthers ? Self.weightOfThirdPlace : 1
        tally.all += weight
        if vote.isStrong { tally.strong += weight }
        return tally.all >= threshold ? tally.strong >= threshold : nil
    }

    /// Gives out the keys.
    init(on chain: Chain) {
        threshold = (chain.own.count + Self.weightOfThirdPlace) / 2 + 1
        chain.network.finalizer = Finalizer(key: Vote.keyOfOthers)
        for (index, own) in chain.own.enumerated() { own.nodeos.finalizer = Finalizer(key: UInt8(index + 1)) }
    }
}
