// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A peer's answer to the question whether the blocks of a region that cannot be asked still reach its nodeos.
public struct ArrivalVerdict: Word {
    public let rawValue: String

    public init(rawValue: String) { self.rawValue = rawValue }

    /// A block was signed after contact had ended, and such blocks have not stopped. A force is refused.
    public static let continues: Self = Self(rawValue: "continues")
    /// Blocks from before the end of contact still arrive. A force waits.
    public static let lagging: Self = Self(rawValue: "lagging")
    /// Contact has only just ended, and the next block may be on its way. A force waits.
    public static let unsettled: Self = Self(rawValue: "unsettled")
    /// The producer has had too few slots since the end of contact.
    public static let notDue: Self = Self(rawValue: "not_due")
    /// No blocks arrive. This region may be the one that is cut off.
    public static let noSign: Self = Self(rawValue: "no_sign")

    public static let known: [Self] = [.continues, .lagging, .unsettled, .notDue, .noSign]

    /// - Parameters:
    ///   - dueAgeMS: see `ArrivedBlock.isOfLastSlots`.
    ///   - unheardMS: the time since the region last answered.
    ///   - silentMS: a younger block was certainly signed after contact had ended.
    public init(_ last: ArrivedBlock?, dueAgeMS: Milliseconds, unheardMS: Milliseconds, silentMS: Double) {
        func hasArrived(withinMS time: Double) -> Bool {
            last.map { $0.isOfLastSlots(dueAgeMS: dueAgeMS) && $0.isYounger(thanMS: time) } ?? false
        }
        if hasArrived(withinMS: silentMS) {
            self = .continues
        } else if hasArrived(withinMS: ArrivedBlock.leadMS) {
            self = .unsettled
        } else {
            self = hasArrived(withinMS: .infinity) || unheardMS < dueAgeMS ? .notDue : .noSign
        }
    }
}
