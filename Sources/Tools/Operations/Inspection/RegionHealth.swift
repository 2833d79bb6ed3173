// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import Vocabulary

/// The lesser problems of a region, as sentences: concerns and notices.
extension RegionView {
    /// For JSON: the findings that make the region degraded, except those that have members of their own there.
    public var concerns: [String] {
        let separate: [Check] = [
            .safety, .production, .peersAnswer, .peersAgree, .regionsAnswer, .regionSwitch, .maintenance,
        ]
        return strays.map { Finding(.peersAgree, $0).sentence }
            + findings.filter { $0.severity >= .warning && !separate.contains($0.check) }.merged.map(\.sentence)
    }

    /// Hints for the operator. They do not affect the verdict.
    public var notices: [String] {
        // A note without an alert is for `doctor` alone.
        let notes = findings.rootCauses.filter { $0.severity == .note && $0.check.alert != nil }
        var notices = notes.merged.map(\.sentence)
        for (keys, peers) in answers.grouped(by: \.status.shared?.overridden) {
            guard let keys, !keys.isEmpty else { continue }
            notices.append(
                "\(label) differs from the group in \(printable(enumeration(keys), limit: 300)), which a file sets on "
                    + "\(peerNames(peers.map(\.id))): see prodha config show")
        }
        for peer in peers {
            guard let queue = peer.status?.transactions?.queue, queue.state == .idle, let reason = queue.reason else {
                continue
            }
            notices.append("\(peer.name) does not consume the queue \(printable(queue.name)): \(printable(reason))")
        }
        return notices
    }
}
