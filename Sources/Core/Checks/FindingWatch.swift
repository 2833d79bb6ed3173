// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Turns successive assessments of a region into the beginnings and ends of its root causes.
public struct FindingWatch: Sendable {
    /// Longer than a restart or an election.
    public static let patience = Duration.seconds(10)

    public struct Changes: Sendable {
        public var begun: [Finding] = []
        /// As they were when they began.
        public var ended: [Finding] = []
        /// The root causes that have lasted with their present impact. So a consequence that appears a moment after its
        /// cause makes no second message, and the short stop after a leader's death makes nothing critical. A cause
        /// that has lasted for 1.5 times `patience` counts with its earlier impact, so that a late consequence cannot hide it.
        /// A cause also waits for a graver one with the same sources, which another peer has noticed later, for `patience`
        /// at most.
        public var lasting: [Finding] = []
    }

    private enum State: Hashable {
        /// A check that fails for another source is a new cause, which must last, too.
        case holds(Finding.ID, source: String?, atLeast: Check.Severity)
        case isOver(Finding.ID)

        static func all(of finding: Finding, atLeast severity: Check.Severity) -> [State] {
            let sources: [String?] = finding.sources.isEmpty ? [nil] : finding.sources.map { $0 }
            return sources.map { .holds(finding.id, source: $0, atLeast: severity) }
        }
    }

    private let patience: Duration
    private var states = LastingStates<State>()
    private var longStates: LastingStates<State> = LastingStates<State>()
    private var waits = LastingStates<Finding.ID>()
    private var open: [Finding] = []

    /// - Parameter patience: how long a beginning or an end must last.
    public init(patience: Duration = Self.patience) { self.patience = patience }

    /// - Parameter now: the time since any fixed moment.
    public mutating func update(_ assessment: Assessment, at now: Duration) -> Changes {
        let (complaints, severities) = (assessment.findings.complaints, Check.Severity.allCases)
        let present = complaints.flatMap { finding in
            severities.filter { $0 <= finding.impact }.flatMap { State.all(of: finding, atLeast: $0) }
        }
        let gone = open.map(\.id).filter(assessment.showsEnd).map(State.isOver)
        let lasting = states.lasting(among: Set(present + gone), patience: patience, at: now)

        var changes = Changes()
        changes.ended = open.filter { lasting.contains(.isOver($0.id)) }
        open.removeAll { lasting.contains(.isOver($0.id)) }
        let long: Set<State> = longStates.lasting(among: Set(present), patience: patience * 1.5, at: now)
        let lasted: [Finding] = complaints.compactMap { finding in
            func holds(_ impact: Check.Severity, in states: Set<State>) -> Bool {
                !states.isDisjoint(with: State.all(of: finding, atLeast: impact))
            }
            guard let impact = severities.filter({ holds($0, in: lasting) }).max(),
                impact == finding.impact || holds(.warning, in: long)
            else { return nil }
            var known: Finding = finding
            known.impact = impact
            return known
        }
        for finding in lasted where !open.contains(where: { $0.id == finding.id }) {
            open.append(finding)
            changes.begun.append(finding)
        }
        let overdue = waits.lasting(among: Set(lasted.map(\.id)), patience: patience, at: now)
        changes.lasting = lasted.filter { finding in
            let graver = complaints.filter { $0.hasSameSources(as: finding) && $0.impact > finding.impact }
            return graver.allSatisfy(lasted.contains) || overdue.contains(finding.id)
        }
        return changes
    }
}

extension Assessment {
    /// Whether that finding no longer holds. It has not ended if it has only become the consequence of another, or if a
    /// fault, such as the death of its peer, may be the reason why its check cannot be made.
    public func showsEnd(of id: Finding.ID) -> Bool {
        // A peer always hears itself, which does not show that the others hear it again.
        if isCutOff, id.check == Check.peersAnswer.name { return false }
        let findings = results.flatMap(\.findings)
        guard !findings.contains(where: { $0.id == id && $0.severity >= .warning }) else { return false }
        switch results.first(where: { $0.check.name == id.check && ($0.peer == nil || $0.peer == id.peer) })?.outcome {
        case .passed, .found: return true
        case .skipped, nil:
            let isHidden = findings.contains { $0.severity >= .fault && (id.peer == nil || $0.peer == id.peer) }
            return !isHidden
        }
    }
}
