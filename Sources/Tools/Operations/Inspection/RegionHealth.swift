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

    /// Emptied peers that are a quorum of such a file begin a second group.
    var outdatedFileNotices: [String] {
        answers.grouped(by: \.status.raft.outdatedFile).compactMap { difference, peers in
            guard let difference else { return nil }
            let subject = "the file\(peers.count == 1 ? "" : "s") of \(peerNames(peers.map(\.id)))"
            return "\(subject) \(peers.count == 1 ? "is" : "are") older than the members of the group "
                + "(\(printable(difference))), so peers that lose their data can begin a second group: write the lines "
                + "of prodha validate --live, and reload"
        }
    }

    /// Hints for the operator. They do not affect the verdict.
    public var notices: [String] {
        // A note without an alert is for `doctor` alone.
        let notes = findings.rootCauses.filter { $0.severity == .note && $0.check.alert != nil }
        var notices = outdatedFileNotices + notes.merged.map(\.sentence)
        // A member without an API address was not discovered after a change; the file may simply be wrong.
        let origins = peers.map(\.report.target).filter { $0.api != nil }.map(\.origin)
        if origins.contains(.file), origins.contains(.derived) {
            notices.append(
                "the members of \(label) have changed since the configuration file was written: prodha validate --live prints the "
                    + "lines for it")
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
