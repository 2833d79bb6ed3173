// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

extension Check {
    static let sharedConfiguration: Check = Check(
        "shared_configuration", .warning, about: .group, label: "configuration differs",
        promise: "all peers of all regions have the latest settings, tokens and members",
        remedy:
            "a peer takes a change within seconds of reaching one that has it; if this lasts, read the peer's log, "
            + "and upgrade a peer that runs an earlier version",
        alert: nil
    ) { facts in
        let everyone: [StatusDocument] = facts.all + facts.otherRegions.flatMap(\.all)
        guard let latest = everyone.latestShared?.shared else { return .skipped("the group has changed nothing") }
        var symptoms: [Symptom] = facts.all.compactMap { status in
            status.shared?.problem.map { problem in
                Symptom(
                    "peer \(status.peer.id) ignores the group's settings, which do not fit its file: \(problem)",
                    remedy: "correct that file and reload the peer, or change the setting: prodha config show")
            }
        }
        let isSpreading: Bool = facts.now.unixMilliseconds - latest.version < Self.spreadMS
        let behind: [Int] = facts.all.filter { $0.shared?.digest != latest.digest }.map(\.peer.id).sorted()
        if !behind.isEmpty, !isSpreading {
            let who: String = behind.count == facts.all.count ? "region \(facts.name)" : peerNames(behind)
            symptoms.append(
                Symptom("the shared configuration of \(who) differs: a setting, a token or a member may be out of date")
            )
        }
        return Outcome(symptoms)
    }

    /// How long a change may be on its way. Each step between two peers can take a second.
    private static let spreadMS: Int64 = 10_000
}

extension [StatusDocument] {
    /// The status of a peer that knows the latest change of the shared configuration. Nil if there was none.
    package var latestShared: StatusDocument? {
        filter { $0.shared != nil }.max { $0.shared?.version ?? 0 < $1.shared?.version ?? 0 }
    }
}
