// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API

/// The one alarm that a peer can raise by itself: the chain has a block of the producer that the group has not committed.
public struct SecondSigner: Sendable {
    public let text: String
    let remedy: String

    public init?(seenBy statuses: [StatusDocument]) {
        guard let block = statuses.compactMap(\.nodeos?.signedElsewhere?.blockNum).max(),
            let own = statuses.max(by: { $0.production.epoch < $1.production.epoch })
        else { return nil }
        let others = statuses.flatMap { $0.regions ?? [] }.grouped(by: \.name).compactMap { _, reports in
            reports.min { $0.ageMS?.value ?? .infinity < $1.ageMS?.value ?? .infinity }
        }
        guard let rival = others.first(where: { $0.report?.state == .active }) ?? others.first(where: { !$0.isRecent })
        else {
            text = "a nodeos outside the group has the producer's key and made block \(block): find it and stop it"
            remedy =
                "stop that nodeos, and leave the group's running: it is often the old producer or a forgotten spare, and its log says Produced block. "
                + "If none of yours does, the key is stolen: register a new one. The alarm ends ten minutes after its last block"
            return
        }
        let (here, there) = (printable(own.peer.region, limit: 64), printable(rival.name, limit: 64))
        let (earlier, later) = Self.wasActivatedLater(own, than: rival) ? (there, here) : (here, there)
        text =
            "two regions sign, as after a forced switch to \(later): \(here) has not made block \(block); stop \(earlier)"
        remedy =
            "repair the network between their APIs, and \(earlier) stops by itself. Or, if prodha status in \(there) says that "
            + "it is active, on a machine of \(earlier): " + shell("prodha deactivate --region \(earlier)")
            + "; if it is not, stop the other nodeos that has the key"
    }

    /// Both regions must come to the answer that their epochs would give, without hearing each other. A region that was last
    /// heard as a standby, and signs now, has been forced since.
    private static func wasActivatedLater(_ own: StatusDocument, than rival: StatusDocument.OtherRegion) -> Bool {
        let epoch = own.production.activatedEpoch ?? .unset
        guard let report = rival.report else { return epoch.isForced }
        return report.state == .active && report.activatedEpoch < epoch
    }
}
