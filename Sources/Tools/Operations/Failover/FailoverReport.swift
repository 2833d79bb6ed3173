// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import Vocabulary

/// The result of `prodha failover`, with its plan and its evidence. This file also renders them as text, JSON and TSV.
@dynamicMemberLookup
public struct FailoverReport: Hashable, Sendable {
    public struct FinishedStep: Hashable, Sendable {
        public var step: String
        /// Empty for a step that only waits.
        public var region: String
        public var tookMS: Int64
    }

    /// The old region's last block and the new region's first, which show that the chain continues.
    public struct Proof: Hashable, Sendable {
        public var last: BlockReference
        public var first: BlockReference
        /// The time between the two blocks' slots.
        public var gapMS: Int64
        /// The peer that supplied `first`. It is independent if it is not the leader that produced the block.
        public var source: String
        public var isIndependent: Bool

        /// Time slots without a block.
        public var missedSlots: Int64 { max(0, gapMS / Incident.slot - 1) }

        var document: Tree {
            [
                "last_block_num": last.blockNum, "last_block_id": last.blockID, "first_block_num": first.blockNum,
                "first_block_id": first.blockID, "gap_ms": gapMS, "missed_slots": missedSlots, "seen_at": source,
                "independent": isIndependent,
            ]
        }

        public var text: String {
            let by = isIndependent ? source : "\(source), which leads: no other peer was asked in time"
            return
                "block \(last.blockNum) was the last, block \(first.blockNum) is the first and follows it; the gap is "
                + "\(tenths(Double(gapMS))) (\(counted(Int(missedSlots), "time slot")) missed), as seen at \(by)"
        }
    }

    public var result: CommandResult
    public var findings: [Finding] = []
    public var plan: FailoverPlan?
    public var steps: [FinishedStep] = []
    public var proof: Proof?
    /// For a drill: the proof of the switch back.
    public var proofOfReturn: Proof?
    /// A follower of the new region has a block that the region made.
    var isWitnessed = false

    public subscript<Value>(dynamicMember member: WritableKeyPath<CommandResult, Value>) -> Value {
        get { result[keyPath: member] }
        set { result[keyPath: member] = newValue }
    }

    init(_ kind: OutcomeKind, cause: FailureCause? = nil, _ message: String, region: String? = nil) {
        result = CommandResult(kind, cause: cause, message, region: region)
    }

    init(_ error: CommandError, region: String? = nil) {
        self.init(error.kind, cause: error.cause, "\(error)", region: region)
    }

    /// The report of a switch that has ended without its command.
    public init(ofSwitch id: String, endedAs entry: HistoryEntry) {
        self.init(entry.result == .done ? .done : .rolledBack, "\(printable(entry.about ?? id)): \(entry.resultText)")
        result.operation = id
    }

    public var document: Tree {
        let steps: [Tree] = steps.map { ["step": $0.step, "region": $0.region, "took_ms": $0.tookMS] }
        return [
            "schema_version": 1, "outcome": result.kind.rawValue, "reason": result.reason, "message": result.message,
            "exit_code": result.kind.exitCode, "region": result.region, "switch": result.operation,
            "findings": findings.map(\.documentInSwitch),
            "plan": plan?.document, "steps": steps, "proof": proof?.document,
            "proof_of_return": proofOfReturn?.document,
        ]
    }

    static func tokenRefused(_ why: String) -> FailoverReport {
        FailoverReport(.refused(.unauthorized, "the token was refused (\(CredentialChoice.hint)): \(why)", as: .denied))
    }
}

extension Finding {
    /// "! west is paused, so it would not produce" and, below it, what would make it pass.
    fileprivate var lines: [String] {
        switch severity {
        case .fault, .critical: ["! refused: \(text)", "  to make it pass: \(remedy)"]
        case .warning: ["! \(text)", "  \(remedy)"]
        case .note: ["- \(text)"]
        }
    }

    fileprivate var documentInSwitch: Tree {
        [
            "severity": severity >= .fault ? "refusal" : severity.rawValue, "name": check.name, "region": region,
            "what": text, "remedy": remedy,
        ]
    }
}

extension FailoverPlan {
    var document: Tree {
        let steps: [Tree] = lines.map {
            ["step": $0.step, "what": $0.what, "deadline_ms": $0.deadlineMS, "way_back": $0.wayBack]
        }
        return [
            "kind": kind.rawValue, "from": from, "to": to, "missed_slots": missedSlots, "loss": loss, "tried": tried,
            "steps": steps,
        ]
    }

    /// The lines of the plan, not folded.
    func text(isVerbose: Bool) -> [String] {
        let detailed = lines.enumerated().flatMap { place, line in
            [
                "\(place + 1). \(line.step): \(line.what) (within \(span(Double(line.deadlineMS))))",
                "   if it fails: \(line.wayBack)",
            ]
        }
        let missed = missedSlots.map {
            $0 == 0
                ? "No time slot should go without a block."
                : "About \(counted($0, "time slot")) will go without a block."
        }
        return (isVerbose ? detailed : outline) + [missed, "Could be lost: \(loss)."].compactMap { $0 }
            + (isVerbose ? tried : contacts).map { "- \($0)" }
    }
}

extension FailoverReport {
    /// What the operator reads before a switch begins: the plan and the findings of the checks.
    func preview(isVerbose: Bool) -> [String] {
        (plan?.text(isVerbose: isVerbose) ?? [])
            + findings.filter { isVerbose || $0.severity != .note }.flatMap(\.lines)
    }
}

extension Report<FailoverReport> {
    /// The text for standard output. In table format, the caller prints failures to standard error instead.
    public func text(_ outcome: FailoverReport, isVerbose: Bool = false) -> String {
        format.text(table: table(outcome, isVerbose: isVerbose), document: outcome.document, tsv: tsv(outcome))
    }

    private func table(_ outcome: FailoverReport, isVerbose: Bool) -> String {
        switch outcome.kind {
        case .wouldBegin, .refused:
            let verdict = outcome.kind == .wouldBegin ? wrapped(outcome.message, width: width).map(style.bold) : []
            return outcome.preview(isVerbose: isVerbose).map { folded($0, width: width) }.joined()
                + verdict.printedLines
        case .done, .unchanged: return wrapped(outcome.message, width: width).printedLines
        default: return ""
        }
    }

    private func tsv(_ outcome: FailoverReport) -> String {
        let proof = outcome.proof
        let fields: KeyValuePairs<String, TSVRow.Element> = [
            "outcome": outcome.kind.rawValue, "exit_code": outcome.kind.exitCode, "reason": outcome.result.reason,
            "region": outcome.region, "switch": outcome.operation, "gap_ms": proof?.gapMS,
            "last_block_num": proof?.last.blockNum, "first_block_num": proof?.first.blockNum,
            "message": outcome.message,
        ]
        return tsvTable(fields.map(\.key), [fields.map(\.value)])
    }
}

extension GivenUpRegion {
    /// For example "east was given up; its last known block was 123 (0000007bab12cd34), reported by its peer 2; ...".
    var text: String {
        guard !region.isEmpty else { return "which region was active was not known" }
        let name = printable(region, limit: 64)
        guard let known else { return "\(name) was given up; no block of it was known" }
        return "\(name) was given up; its last known block was \(known.text)"
    }
}

extension GivenUpRegion.Known {
    private var peer: String { toldBy.map { "its peer \($0)" } ?? "one of its peers" }

    /// For the plan: "reported by its peer 2 (the region was heard last 1.2 s ago)", or "as its peer 2 answers now".
    var origin: String {
        if source == .command { return "as \(peer) answers now" }
        return "reported by \(peer) (the region was heard last \(span(ageMS.value)) ago)"
    }

    /// For the history: "123 (0000007bab12cd34), reported by its peer 2; the region was heard last 1.2 s before".
    var text: String {
        let id = printable(String(block.blockID.prefix(16)), limit: 16)
        let origin = source == .command ? "as \(peer) answered" : "reported by \(peer); the region was heard last"
        return "\(block.blockNum) (\(id)), \(origin) \(span(ageMS.value)) before"
    }
}
