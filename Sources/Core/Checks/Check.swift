// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
//
// Checks answers two questions: will the producer's next turn be made, and would it be made if any one machine died now?
// `PeerChecks.swift` and `GroupChecks.swift` are the table. A check is a pure function of status documents, so a peer
// (for `/health/ready`, its metrics and its log) and the commands reach the same verdict. `CommandChecks.swift` has the
// rows about a switch and about a file. `Causes.swift` finds out which findings follow from others.
//
// A command's round passes the folders in this order: `Answers`, `Status`, the checks, `Switch` and `Model`.

import APITypes

/// One row of the table.
public struct Check: Hashable, Sendable {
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
        /// Never empty.
        case found([Symptom])

        init(_ symptoms: [Symptom]) { self = symptoms.isEmpty ? .passed : .found(symptoms) }
        init(finding: String?) { self = finding.map { .failed($0) } ?? .passed }

        static func failed(_ symptom: Symptom) -> Self { .found([symptom]) }
        static func failed(_ text: String, remedy: String? = nil) -> Self { .failed(Symptom(text, remedy: remedy)) }
        static func it(_ text: String, remedy: String? = nil) -> Self { .failed(Symptom(.it, text, remedy: remedy)) }
        static func its(_ text: String, remedy: String? = nil) -> Self { .failed(Symptom(.its, text, remedy: remedy)) }

        /// Sets `Symptom.sources`.
        func from(_ sources: [String]) -> Self {
            if case .found(let symptoms) = self { .found(symptoms.map { $0.from(sources) }) } else { self }
        }
    }

    /// How a fault of a peer keeps that peer from leading while another one is ready.
    public enum Bearing: Sendable {
        /// The peer tells its guard and the others that it fails the check.
        case reported
        /// The same, but only among other producers. A sole producer needs no node outside the group to make blocks, and an
        /// unlisted node could move its leadership by linking to one gate only.
        case reportedAmongOthers
        /// Raft or the guard sees the same fact at once, and knows when a hand-over would not help. A report would come late, and
        /// outlast the fault by a second, just when a successor is needed.
        case observed
        /// The peer could produce. It only could not take over from a leader that has died.
        case irrelevant
    }

    /// What a failure of the check says. A switch, a restart and the search for causes go by this, and not by the check's name.
    public enum Subject: Sendable {
        /// Two producers may sign.
        case safety
        /// A peer gives no status.
        case presence
        /// A peer lacks entries.
        case log
        /// A nodeos is not at the chain's head.
        case chainHead
        case signer
        case clock
        /// The peer would lose blocks as the leader, for another reason than those above.
        case production
        /// The peer would make its blocks if it led, but may not take over, or has used up a margin.
        case reserve
        /// Anything else about a whole region.
        case group

        var costsLeaderBlocks: Bool {
            switch self {
            case .chainHead, .signer, .clock, .production: true
            case .safety, .presence, .log, .reserve, .group: false
            }
        }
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
    public let subject: Subject
    /// The failure in two or three words, for the table of `status`.
    public let label: String
    /// What holds while the check passes.
    public let promise: String
    /// For symptoms without a remedy of their own. `Whereabouts` has the placeholders.
    let remedyTemplate: String
    /// Nil if only a command, which asks all peers, can make the check, or if it is a note for `doctor` alone.
    public let alert: Alert?
    /// The findings from which a failure of this check follows. The first one that is there counts.
    let causes: [Cause]
    public let bearing: Bearing
    let evaluate: @Sendable (CheckInput) -> Outcome

    init(
        _ name: String, _ severity: Severity, about subject: Subject, label: String, promise: String, remedy: String,
        alert: Alert?, explainedBy causes: [Cause] = [], bearing: Bearing = .reported,
        evaluate: @escaping @Sendable (CheckInput) -> Outcome
    ) {
        self.name = name
        self.severity = severity
        self.subject = subject
        self.label = label
        self.promise = promise
        remedyTemplate = remedy
        self.alert = alert
        self.causes = causes
        self.bearing = bearing
        self.evaluate = evaluate
    }

    /// The check's own evidence comes first. A mere note does not hide a fault that the peer publishes.
    fileprivate func outcome(for facts: CheckInput) -> Outcome {
        let own: Outcome = evaluate(facts)
        if case .found(let symptoms) = own, symptoms.contains(where: { $0.severity != .note }) { return own }
        return facts.symptomOfFault(for: self).map(Outcome.failed) ?? own
    }

    /// What `status` and `doctor` check.
    public static var all: [Check] { ofGroup + ofPeer }

    /// The remedy for no peer in particular, for alerts and the manual.
    /// - Parameter unit: is not quoted, so it may be a template of Prometheus.
    /// - Parameter service: the name for systemctl, if it differs.
    public func remedy(region: String, peer: String, unit: String, service: String? = nil) -> String {
        var whereabouts: Whereabouts = Whereabouts(peer: peer)
        whereabouts.name = "\(region)/\(peer)"
        return whereabouts.fill(
            remedyTemplate.replacing("{service}", with: service ?? unit).replacing("{unit}", with: unit))
    }

    public static func == (a: Self, b: Self) -> Bool { a.name == b.name }
    public func hash(into hasher: inout Hasher) { hasher.combine(name) }
}

/// The outcome of one check, for one peer or for the group.
public struct CheckResult: Hashable, Sendable {
    public let check: Check
    /// Nil for a check of the group.
    public let peer: Int?
    public let outcome: Check.Outcome
    public internal(set) var findings: [Finding] = []
    /// See `Check.Bearing`.
    fileprivate let bearsOnLead: Bool

    /// - Parameter outcome: nil to evaluate the check.
    init(_ check: Check, _ facts: CheckInput, isOfPeer: Bool, outcome given: Check.Outcome? = nil) {
        let peer = isOfPeer ? facts.status.peer.id : nil
        self.check = check
        self.peer = peer
        outcome = given ?? check.outcome(for: facts)
        bearsOnLead =
            switch check.bearing {
            case .reported, .observed: isOfPeer
            case .reportedAmongOthers: isOfPeer && facts.isAmongOthers
            case .irrelevant: false
            }
        guard case .found(let symptoms) = outcome else { return }
        findings = symptoms.map { symptom in
            let subject = symptom.peer ?? peer
            return Finding(check, symptom.about(subject), at: facts.whereabouts(of: subject ?? facts.status.peer.id))
        }
    }

    /// The gravest one.
    public var finding: Finding? { findings.max { $0.severity < $1.severity } }

    /// A finding that is milder than its check wakes nobody.
    public var raisesAlert: Bool { findings.contains { $0.severity >= check.severity } }
}

extension [CheckResult] {
    /// The gravest first, and otherwise in the order of the table.
    public var findings: [Finding] { flatMap(\.findings).sorted { $0.severity > $1.severity } }

    /// The one reason why the peer could not take over; nil if it is ready.
    public var obstacle: Finding? { findings.first { $0.severity >= .fault } }

    /// The reason why the peer neither keeps nor gets the lead beside a ready one.
    public var obstacleToLeading: Finding? {
        filter(\.bearsOnLead).findings.first { $0.severity >= .fault && !$0.symptom.comesWithLead }
    }
}
