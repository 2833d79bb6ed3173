// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// What a check has seen.
public struct Symptom: Hashable, Sendable {
    /// How the text is joined to the name of a peer.
    public enum Grammar: Hashable, Sendable {
        case sentence
        /// "has no vote".
        case it
        /// "disk is full".
        case its
    }

    /// Whether a symptom can be a cause or a consequence of others.
    public enum Relation: Hashable, Sendable {
        case usual
        /// It does no harm yet, so nothing follows from it.
        case harmless
        /// It is neither, like an operator's pause.
        case unrelated
    }

    var grammar: Grammar
    var text: String
    /// For several peers, where "each of them" would read badly: "do not answer".
    var plural: String?
    /// Nil for that of the check, as are `label` and `severity`.
    var remedy: String?
    var label: String?
    var severity: Check.Severity?
    /// Whom it is about, if a check of the group has seen it.
    var peer: Int?
    /// The other peers that it concerns, such as the far ends of broken links. `Cause` looks at their findings.
    var involved: [Int]
    /// Names for what has failed, if several peers can depend on it: a relay, a keosd, a key on the chain. Findings with
    /// the same sources have one cause. Empty for a fault of one machine.
    var sources: Set<String> = []
    var relation: Relation
    var isExpected: Bool
    /// Only a leader can have it, so the other peers are no readier for not having it.
    var comesWithLead = false

    public init(
        _ grammar: Grammar, _ text: String, plural: String? = nil, remedy: String? = nil, label: String? = nil,
        severity: Check.Severity? = nil,
        involving involved: [Int] = [],
        relation: Relation = .usual, isExpected: Bool = false
    ) {
        self.grammar = grammar
        self.text = printable(text, limit: Finding.longest)
        self.plural = plural.map { printable($0, limit: Finding.longest) }
        self.remedy = remedy
        self.label = label
        self.severity = severity
        self.involved = involved
        self.relation = relation
        self.isExpected = isExpected
    }

    public init(
        _ text: String, remedy: String? = nil, severity: Check.Severity? = nil, involving involved: [Int] = [],
        relation: Relation = .usual, isExpected: Bool = false
    ) {
        self.init(
            .sentence, text, remedy: remedy, severity: severity, involving: involved, relation: relation,
            isExpected: isExpected)
    }

    public func about(_ peer: Int?) -> Symptom {
        var symptom = self
        symptom.peer = peer
        return symptom
    }

    func from(_ sources: [String]) -> Symptom {
        var symptom = self
        symptom.sources = Set(sources)
        return symptom
    }
}

/// A check that failed.
public struct Finding: Hashable, Sendable {
    /// Stays the same while the numbers in the text change.
    public struct ID: Hashable, Sendable {
        public let check: String
        public let peer: Int?

        public init(check: String, peer: Int?) {
            self.check = check
            self.peer = peer
        }
    }

    /// In characters. Only a peer that is not a prodha sends more, so no advice is cut off.
    public static let longest = 4000

    public let check: Check
    public var severity: Check.Severity
    public let remedy: String
    /// Set where findings of several regions stand in one list.
    public var region: String?
    /// The root cause; nil if no other finding explains this one.
    public internal(set) var cause: ID?
    /// The gravest severity of this finding and of all that follow from it.
    public internal(set) var impact: Check.Severity
    /// It is a step of planned work, and `remedy` is the next one. The group is not well until the work is done.
    public internal(set) var isExpected: Bool
    let symptom: Symptom
    private let whereabouts: Whereabouts

    /// - Parameter whereabouts: of the peer at which the remedy is applied.
    public init(_ check: Check, _ symptom: Symptom, at whereabouts: Whereabouts? = nil, region: String? = nil) {
        self.check = check
        self.symptom = symptom
        self.region = region
        self.whereabouts = whereabouts ?? Whereabouts(peer: symptom.peer.map(String.init) ?? "ID")
        severity = symptom.severity ?? check.severity
        impact = severity
        isExpected = symptom.isExpected
        remedy = printable(self.whereabouts.fill(symptom.remedy ?? check.remedyTemplate), limit: Self.longest)
    }

    public var id: ID { ID(check: check.name, peer: peer) }
    /// Nil for a finding about the group.
    public var peer: Int? { symptom.peer }
    /// The failure in two or three words.
    public var label: String { symptom.label ?? check.label }
    /// The text without its subject: "has no vote".
    public var predicate: String { symptom.text }

    /// "its nodeos does not answer".
    public var text: String {
        switch symptom.grammar {
        case .sentence: predicate
        case .it: "it \(predicate)"
        case .its: "its \(predicate)"
        }
    }

    /// "peer 2's nodeos does not answer".
    public var sentence: String { sentence(about: peer.map { [$0] } ?? []) }

    /// The finding of these peers, which all have the same.
    public func sentence(about peers: [Int]) -> String {
        guard !peers.isEmpty else { return text }
        let names = peerNames(peers)
        if peers.count > 1, let plural = symptom.plural { return "\(names) \(plural)" }
        return switch symptom.grammar {
        case .sentence: "\(names): \(predicate)"
        case .it: "\(peers.count == 1 ? names : "each of \(names)") \(predicate)"
        case .its: "\(peers.count == 1 ? "\(names)'s" : "on \(names), the") \(predicate)"
        }
    }

    /// Whether both differ only in their peer.
    public func isLike(_ other: Finding) -> Bool {
        check == other.check && text == other.text && symptom.remedy == other.symptom.remedy
            && isExpected == other.isExpected
    }

    /// See `Symptom.sources`.
    public var sources: Set<String> { symptom.sources }

    public func hasSameSources(as other: Finding) -> Bool { !sources.isEmpty && sources == other.sources }

    /// What to put into the remedy of a like finding, so that it becomes this one's: "10.0.0.3" and "prodha@3".
    public func differences(from other: Finding) -> [String] {
        whereabouts.differences(from: other.whereabouts, in: symptom.remedy ?? check.remedyTemplate)
    }
}

/// Where a peer is, for the placeholders of remedies.
public struct Whereabouts: Hashable, Sendable {
    /// `{peer}`: its id.
    let peer: String
    /// `{name}`: as `restart`, `reinit` and `snapshot` take it from any machine, such as east/3. Nil if the peer
    /// takes no such requests; the command is then one for a shell on its machine.
    var name: String?
    /// `{host}`
    var host: String?
    /// `{address}`: that of its peer port.
    var address: String?
    /// `{unit}`: its systemd unit, for journalctl. `{service}` is the name for systemctl, which needs no id.
    var service: String?
    /// Its file is not the machine's usual one, so the name `prodha` may stand for another peer there.
    var hasOtherFile: Bool = false
    /// `{file}`: its configuration file. `{config}` is the option `--config`, unless commands find the file without it.
    var file: String?
    /// `{region}`: the option `--region`, which is left out if there is only one.
    var region: String?

    public init(peer: String, host: String? = nil, service: String? = nil) {
        self.peer = peer
        self.host = host
        self.service = service
    }

    static func isUsual(_ file: String) -> Bool { file.hasPrefix("/etc/prodha/group.") }

    private var values: KeyValuePairs<String, String> {
        let unit: String = service.map { shell("\($0.prefix(200))") } ?? "prodha@\(peer)"
        return [
            "{peer}": peer, "{name}": name ?? "", "{host}": host.map { printable($0) } ?? "its machine",
            "{address}": address.map { printable($0) } ?? "its peer port",
            "{service}": unit == "prodha@\(peer)" && !hasOtherFile ? "prodha" : unit, "{unit}": unit,
            "{region}": region.map { shell(" --region \($0.prefix(200))") } ?? "",
            "{file}": file.map { shell("\($0.prefix(1000))") } ?? "its file",
            "{config}": file.flatMap {
                Self.isUsual($0) ? nil : shell(" --config \($0.prefix(1000))")
            }
                ?? "",
        ]
    }

    private func adapted(_ template: String) -> String {
        guard name == nil, template.contains("{name}") else { return template }
        return template.replacing(/(prodha [a-z ]+) \{name\}/) { "on {host}: \($0.1)" }
    }

    /// Takes one pass, so that a value is never read as a placeholder.
    func fill(_ template: String) -> String {
        let values = values
        var (result, rest) = ("", adapted(template)[...])
        while let start = rest.firstIndex(of: "{") {
            let (name, value) = values.first { rest[start...].starts(with: $0.key) } ?? ("{", "{")
            result += rest[..<start] + value
            rest = rest[start...].dropFirst(name.count)
        }
        return result + rest
    }

    func differences(from other: Whereabouts, in template: String) -> [String] {
        zip(values, other.values).filter { $0.value != $1.value && adapted(template).contains($0.key) }.map(\.0.value)
            .uniqued()
    }
}
