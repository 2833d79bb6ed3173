// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// The command that has put a peer in maintenance, and that will end it. The operation id begins with the raw value.
public enum MaintenancePurpose: String, CaseIterable, Sendable {
    case keyAdd = "key"
    case restart

    /// Nil if an operator has begun the maintenance.
    public init?(_ maintenance: StatusDocument.Maintenance) {
        guard let purpose = Self.allCases.first(where: { maintenance.act.operation.hasPrefix("\($0.rawValue)-") })
        else { return nil }
        self = purpose
    }

    public var command: String { self == .keyAdd ? "prodha key add" : "prodha restart" }
}

extension CheckInput {
    /// Nil unless a command has this peer in maintenance. Ending that by hand would let the next machine restart too early.
    var remedyForUnfinishedCommand: String? {
        let own = status.maintenance.first { $0.peer == status.peer.id }
        return own.flatMap(MaintenancePurpose.init).map {
            let repetition: String =
                switch $0 {
                case .keyAdd: " on {host} with the same options: prodha key add KEY_FILE{config}"
                case .restart: ": prodha restart {name}{config}; if it had options, on {host} and with those"
                }
            return "wait for the command; if it has ended, repeat it\(repetition)"
        }
    }
}
