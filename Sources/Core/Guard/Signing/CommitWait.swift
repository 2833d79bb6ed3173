// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// How long a signing request waits while the previous block is being committed.
///
/// With a backlog of transactions, nodeos asks for the next signature a few milliseconds after the last one, and seconds
/// before the slot. A refusal would cost that slot, so the request waits almost as long as nodeos does. The gate cannot
/// read nodeos's `keosd-provider-timeout`, and learns it when nodeos gives up.
public struct CommitWait: Hashable, Sendable {
    /// A refusal is sent so long before nodeos would give up. After a time-out, nodeos must confirm its head first.
    static let margin = Duration.milliseconds(100)

    private let longest: Duration
    public private(set) var limit: Duration

    public init(longest: Duration) {
        self.longest = longest
        limit = longest
    }

    package mutating func nodeosGaveUp(after time: Duration) { limit = min(limit, time - Self.margin) }

    /// nodeos may have another configuration now.
    package mutating func reset() { limit = longest }
}
