// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Vocabulary

/// A root cause, as the event `check` has it.
struct CheckMessage: DocumentPart {
    private static let mostSources = 6

    var name: String
    /// Nil for a finding about the group.
    var peer: Int?
    var severity: String
    var finding: String
    var remedy: String
    /// `peer`, and all that have a finding with the same sources. The texts are about all of them.
    var peers: [Int] = []
    /// Hashes of `Finding.sources`, in order.
    var sources: [UInt32] = []

    var subject: Finding.ID { Finding.ID(check: name, peer: peer) }
    /// One that only a later version knows counts as a fault.
    var gravity: Check.Severity { Check.Severity(rawValue: severity) ?? .fault }
    var isCritical: Bool { gravity == .critical }

    /// Short enough for `GroupMessages.mostOpen` of them to fit into a report, even if JSON escapes every character.
    var abridged: CheckMessage {
        var short = self
        (short.finding, short.remedy) = (finding.cut(toBytes: 350), remedy.cut(toBytes: 400))
        return short
    }

    /// Whether both are one finding of one peer, at two times.
    func continues(_ other: CheckMessage) -> Bool { subject == other.subject && !differs(from: other.sources) }

    func hasSameCause(as other: CheckMessage) -> Bool {
        continues(other) || !sources.isEmpty && sources == other.sources
    }

    /// It is also over if its check still fails, but only for other sources.
    func isOver(in assessment: Assessment) -> Bool {
        let present = assessment.results.flatMap(\.findings).filter { $0.id == subject }
        let isReplaced = !present.isEmpty && present.allSatisfy { differs(from: Self.hashes(of: $0)) }
        return isReplaced || assessment.showsEnd(of: subject)
    }

    private func differs(from others: [UInt32]) -> Bool {
        !sources.isEmpty && !others.isEmpty && Set(sources).isDisjoint(with: others)
    }

    /// FNV-1a, because `Hasher` differs between processes.
    private static func hashes(of finding: Finding) -> [UInt32] {
        let all = finding.sources.map { $0.utf8.reduce(UInt32(2_166_136_261)) { ($0 ^ UInt32($1)) &* 16_777_619 } }
        return Array(all.sorted().prefix(mostSources))
    }
}

extension CheckMessage {
    /// - Parameter complaints: all root causes, also those that have not lasted yet.
    init(_ cause: Finding, among complaints: [Finding]) {
        let others = complaints.filter { $0.peer != cause.peer && $0.hasSameSources(as: cause) }
        let (alike, rest) = (others.filter { $0.check == cause.check }, others.filter { $0.check != cause.check })
        func ids(_ findings: [Finding]) -> [Int] { Set(findings.compactMap(\.peer)).sorted() }
        let further = others.filter { $0.remedy != cause.remedy }
        self.init(
            name: cause.check.name, peer: cause.peer, severity: cause.impact.rawValue,
            finding: cause.sentence(about: ids([cause] + alike))
                + (rest.isEmpty ? "" : "; this also affects \(peerNames(ids(rest)))"),
            remedy: cause.remedy + (further.isEmpty ? "" : "; likewise for \(peerNames(ids(further)))"),
            peers: ids([cause] + others), sources: Self.hashes(of: cause))
    }
}
