// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
//
// Checks answers two questions: will the producer's next turn be made, and would it be made if any one machine died now?
// `PeerChecks.swift` and `GroupChecks.swift` are the table. A check is a pure function of status documents, so a peer
// (for `/health/ready`, its metrics and its log) and the commands (`status`, `doctor`) reach the same verdict.

import API

/// One row of the table.
public struct Check: Sendable {
    public enum Severity: String, CaseIterable, Comparable, Sendable {
        /// Worth knowing. The verdict stays well.
        case note
        /// A margin is used up. The peer could still take over.
        case warning
        /// The peer could not take over, or the group could not afford a loss.
        case fault
        /// The group loses blocks now, or will in its next turn.
        case critical

        private var rank: Int { Self.allCases.firstIndex(of: self) ?? 0 }
        public static func < (a: Self, b: Self) -> Bool { a.rank < b.rank }
    }

    public enum Outcome: Hashable, Sendable {
        case passed
        /// The check does not apply, or its facts cannot be had, for this reason.
        case skipped(String)
        /// What was found.
        case failed(String)

        init(finding: String?) { self = finding.map(Self.failed) ?? .passed }
    }

    /// The Prometheus alert of a check.
    public struct Alert: Sendable {
        public let name: String
        /// How long the check must have failed, as Prometheus writes a duration.
        public let delay: String
        /// `info`, `warning` or `critical`: how urgently somebody is needed.
        public let severity: String

        init(_ name: String, _ severity: String = "warning", after delay: String = "1m") {
            self.name = name
            self.severity = severity
            self.delay = delay
        }
    }

    /// Used in JSON and in metrics, so it never changes.
    public let name: String
    public let severity: Severity
    /// The failure in two or three words, for the table of `status`.
    public let label: String
    /// What holds while the check passes.
    public let promise: String
    /// `{peer}` stands for the peer's id, and `{service}` for its systemd unit.
    let remedyTemplate: String
    /// Nil if only a command, which asks all peers, can make the check, or if it is a note for `doctor` alone.
    public let alert: Alert?
    let evaluate: @Sendable (Facts) -> Outcome

    init(
        _ name: String, _ severity: Severity, label: String, promise: String, remedy: String, alert: Alert?,
        evaluate: @escaping @Sendable (Facts) -> Outcome
    ) {
        self.name = name
        self.severity = severity
        self.label = label
        self.promise = promise
        remedyTemplate = remedy
        self.alert = alert
        self.evaluate = evaluate
    }

    public static var all: [Check] { ofGroup + ofPeer }

    public func remedy(peer: String, service: String? = nil) -> String {
        remedyTemplate.replacing("{service}", with: service ?? "prodha@{peer}").replacing("{peer}", with: peer)
    }
}

/// The outcome of one check, for one peer or for the group.
public struct CheckResult: Sendable {
    public let check: Check
    /// Nil for a check of the group.
    public let peer: Int?
    public let outcome: Check.Outcome
    private let service: String?

    init(_ check: Check, _ facts: Facts, isOfPeer: Bool) {
        self.check = check
        peer = isOfPeer ? facts.status.peer.id : nil
        outcome = check.evaluate(facts)
        service = isOfPeer ? facts.status.evidence?.service : nil
    }

    public var finding: Finding? {
        guard case .failed(let text) = outcome else { return nil }
        let remedy = check.remedy(
            peer: peer.map(String.init) ?? "ID", service: service.map { shell("\($0.prefix(200))") })
        return Finding(check: check, peer: peer, text: printable(text, limit: Finding.longest), remedy: remedy)
    }
}

/// A check that failed.
public struct Finding: Sendable {
    /// In characters. Only a peer that is not a prodha sends more, so no advice is cut off.
    public static let longest = 4000

    public let check: Check
    /// Nil for a finding about the group.
    public let peer: Int?
    public let text: String
    public let remedy: String

    /// "peer 2's nodeos does not answer".
    public var sentence: String { sentence(about: peer.map { [$0] } ?? []) }

    /// The finding of these peers, which all have the same.
    public func sentence(about peers: [Int]) -> String {
        guard !peers.isEmpty else { return text }
        let names = peerNames(peers)
        if text.hasPrefix("it ") { return (peers.count == 1 ? names : "each of \(names)") + text.dropFirst(2) }
        guard text.hasPrefix("its ") else { return "\(names): \(text)" }
        return (peers.count == 1 ? "\(names)'s" : "on \(names), the") + text.dropFirst(3)
    }
}

extension [CheckResult] {
    /// The gravest first, and otherwise in the order of the table.
    public var findings: [Finding] {
        let all = compactMap(\.finding)
        return Check.Severity.allCases.reversed().flatMap { severity in all.filter { $0.check.severity == severity } }
    }

    /// The one reason why the peer could not take over; nil if it is ready.
    public var obstacle: Finding? { findings.first { $0.check.severity >= .fault } }
}
