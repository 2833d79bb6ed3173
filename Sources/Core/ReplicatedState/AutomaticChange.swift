// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// A change that no operator requested, and that later decisions must recognize in the log.
///
/// The log has no field for it. Every version encodes it in an act's `who` and `operation`, so those forms never change,
/// and the API refuses a request that imitates one.
public enum AutomaticChange: CaseIterable, Sendable {
    /// The region follows `is_active_raft_cluster`.
    case editedFiles
    /// Leadership returns to `preferred_site`.
    case preferredSite

    fileprivate var encoded: (who: String, operationPrefix: String) {
        switch self {
        case .editedFiles: ("configuration files", "files-")
        case .preferredSite: (OperatorAct.prodha, "home-")
        }
    }
}

extension OperatorAct {
    /// - Parameter number: an epoch or a term, which makes the operation unique.
    public init(_ change: AutomaticChange, number: UInt64, from: String, reason: String, at: Int64) {
        let form = change.encoded
        self.init(operation: "\(form.operationPrefix)\(number)", who: form.who, from: from, reason: reason, at: at)
    }

    public var automaticChange: AutomaticChange? {
        AutomaticChange.allCases.first { who == $0.encoded.who && operation.hasPrefix($0.encoded.operationPrefix) }
    }
}
