// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// What is known about `is_active_raft_cluster` in one peer's file. A `true` that was never edited has no state.
/// `FileFlags.swift` has the rules by which each state counts.
public enum FlagState: Hashable, Sendable {
    /// The peer saw the value change while the region had this epoch.
    case edited(isActive: Bool, epoch: Epoch)
    /// The peer saw the value change before it had caught up, so the edit has no epoch yet.
    case pending(isActive: Bool)
    /// A `false` that the peer never saw change. This state is derived for each report, and never stored.
    /// - Parameter mayBeEdited: the peer has lost its data, so the file may have changed unnoticed.
    case doubtful(mayBeEdited: Bool)
    /// A `false` that the peer never saw change, and beside which it has seen the region run.
    case leftover

    var isDoubtful: Bool { if case .doubtful = self { true } else { false } }
}

/// What this peer stores about its configuration file.
public struct FlagRecord: Hashable, Sendable {
    /// The value in the file when it was last read; nil before the first start.
    public var lastRead: Bool?
    public var state: FlagState?

    public init(lastRead: Bool? = nil, state: FlagState? = nil) {
        self.lastRead = lastRead
        self.state = state
    }
}

// MARK: - The encodings

extension FlagState {
    /// The store and the peers' reports hold a flag and a number: an edit and its epoch, or one of the pairs below.
    public typealias Encoded = (flag: Bool, number: UInt64)

    /// Both are above every epoch.
    private static let (pendingNumber, unnoticedNumber) = (UInt64.max, UInt64.max - 1)

    public var reported: Encoded {
        switch self {
        case .edited(let isActive, let epoch): (isActive, epoch.number)
        case .pending(let isActive): (isActive, Self.pendingNumber)
        case .doubtful(let mayBeEdited): (false, mayBeEdited ? Self.unnoticedNumber : 0)
        // The file says false. No edit has the epoch 0.
        case .leftover: (true, 0)
        }
    }

    public init(reported: Encoded) {
        switch reported {
        case (true, 0): self = .leftover
        case (false, 0): self = .doubtful(mayBeEdited: false)
        case (false, Self.unnoticedNumber): self = .doubtful(mayBeEdited: true)
        default: self.init(edit: reported)
        }
    }

    /// The store holds a leftover as a `false` that was never edited.
    public var stored: Encoded { self == .leftover ? (false, 0) : reported }

    public init(stored: Encoded) { self = stored == Self.leftover.stored ? .leftover : Self(edit: stored) }

    private init(edit: Encoded) {
        let isPending = edit.number == Self.pendingNumber
        self = isPending ? .pending(isActive: edit.flag) : .edited(isActive: edit.flag, epoch: Epoch(edit.number))
    }
}
