// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Checks
import CommandKit
import Vocabulary

// How a command ends because of what the peers have answered.
extension ClusterView {
    public var exitCode: Int32 { outcome.exitCode }

    private var outcome: OutcomeKind {
        switch verdict {
        case .well: .done
        case .degraded: .degraded
        case .unreachable: isDenied ? .denied : .unreachable
        }
    }

    /// The named region, or all regions for nil.
    public func regions(named name: String?) throws(CommandError) -> [RegionView] {
        guard let name else { return regions }
        guard let region = region(named: name) else { throw unknown(name) }
        return [region]
    }

    /// The error for a region that is not among `regions`.
    func unknown(_ name: String) -> CommandError {
        let known = regions.compactMap(\.name)
        if isDenied, known.isEmpty { return .denied("\(synopsis); \(CredentialChoice.hint)") }
        guard !known.isEmpty else { return .unreachable(regions.isEmpty ? "stopped waiting" : synopsis) }
        guard regions.contains(where: { $0.heard.contains { $0.name.lowercased() == name.lowercased() } })
        else {
            return .unknownRegion(name, known: known)
        }
        return .denied(
            "the peers know of region \(printable(name)), but it gives no status through them: \(PeerFailure.remedyForDenial); "
                + "or give --config with a file that lists it")
    }
}
