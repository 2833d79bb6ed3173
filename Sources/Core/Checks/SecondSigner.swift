// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// The one alarm that a peer can raise by itself: the chain has a block of the producer that the group has not committed, or
/// a silent region is on a fork of a sole producer's chain.
public struct SecondSigner: Sendable {
    public let text: String
    let remedy: String

    public init?(seenBy statuses: [StatusDocument], at now: UTCInstant) {
        guard let own = statuses.max(by: { $0.production.epoch < $1.production.epoch }) else { return nil }
        let reports = statuses.flatMap(\.regions)
        let others = reports.grouped(by: \.name).compactMap { _, reports in
            reports.min { $0.ageMS?.value ?? .infinity < $1.ageMS?.value ?? .infinity }
        }.sorted { $0.name < $1.name }
        let silent = others.filter { !$0.isRecent }
        guard let block = statuses.compactMap(\.nodeos?.signedElsewhere?.blockNum).max() else {
            let forked = reports.filter { $0.forked == true }.map(\.name)
            guard own.production.regionActive, let rival = silent.first(where: { forked.contains($0.name) })
            else { return nil }
            let names = Names(own, rival, at: now)
            text =
                "two regions sign, as after a forced switch to \(names.later), unless \(names.there) has stopped: its nodeos are "
                + "on another fork, and its API does not answer; if both are active, stop \(names.earlier)"
            remedy = names.remedy
            return
        }
        guard let rival = others.first(where: { $0.report?.state == .active }) ?? silent.first else {
            text = "a nodeos outside the group has the producer's key and made block \(block): find it and stop it"
            remedy =
                "stop that nodeos, and leave the group's running: it is often the old producer or a forgotten spare, and its log says Produced block. "
                + "If none of yours does, the key is stolen: register a new one. The alarm ends ten minutes after its last block"
            return
        }
        let names = Names(own, rival, at: now)
        let cause = "two regions sign, as after a forced switch to \(names.later)"
        let evidence = "\(names.here) has not made block \(block)"
        text =
            rival.isRecent
            ? "\(cause): \(evidence); stop \(names.earlier)"
            : "either \(cause), or a forgotten nodeos has the key: \(evidence), and \(names.there) does not answer; "
                + "if both are active, stop \(names.earlier)"
        remedy = names.remedy + "; if it is not, stop the other nodeos that has the key"
    }

    /// The two regions, by their place and by the order of their activations.
    private struct Names {
        let here, there, earlier, later: String

        init(_ own: StatusDocument, _ rival: StatusDocument.OtherRegion, at now: UTCInstant) {
            here = printable(own.peer.region, limit: 64)
            there = printable(rival.name, limit: 64)
            let isLater = SecondSigner.wasActivatedLater(own, than: rival, at: now)
            earlier = isLater ? there : here
            later = isLater ? here : there
        }

        var remedy: String {
            "if the switch to \(later) was a mistake, first run in \(earlier): \(Check.ownBranch(of: earlier)), and stop \(later) instead. "
                + "Otherwise repair the network between their APIs, and \(earlier) stops by itself. Or, if prodha status in \(there) says that "
                + "it is active, on a machine of \(earlier): " + shell("prodha deactivate --region \(earlier)")
        }
    }

    /// Both regions must come to the answer that their epochs would give, without hearing each other. A region that was last
    /// heard as a standby, and signs now, has been forced since. If this one has been forced since, too, it has taken that back.
    private static func wasActivatedLater(
        _ own: StatusDocument, than rival: StatusDocument.OtherRegion, at now: UTCInstant
    ) -> Bool {
        let epoch = own.production.activatedEpoch
        guard let report = rival.report else { return epoch.isForced }
        let heardAt = now.unixMilliseconds - Int64(min(max(rival.ageMS?.value ?? 0, 0), 1e15))
        if epoch.isForced, !rival.isRecent, epoch > Epoch.unset.forced(at: heardAt) { return true }
        return report.state == .active && report.activatedEpoch < epoch
    }
}
