// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// A fact that the peers of a region report differently.
package struct Disagreement: Hashable, Sendable {
    package enum Subject: String, Hashable, Sendable {
        case leader, term, epoch, quorum, members
        case regionState = "region_state"

        package var text: String { self == .regionState ? "the region's state" : "the \(rawValue)" }
    }

    /// The peers that report the same value.
    package struct Camp: Hashable, Sendable {
        /// "peer 2 leads (term 7)".
        package var says: String
        package var peers: [Int]
        /// The configuration file has this value too.
        package var file: Bool
        /// The camp is smaller than the largest one. After a tie for the largest, no camp is a minority.
        package var isMinority: Bool
    }

    package var subject: Subject
    /// Largest first.
    package var camps: [Camp]
    /// The rule that settles the disagreement, if there is one.
    package var note: String?

    /// It does not pass by itself.
    var isAboutFiles: Bool { subject == .quorum || subject == .members }

    package var sentence: String {
        let sides = camps.map { camp in
            let verb = camp.peers.count + (camp.file ? 1 : 0) == 1 ? "says" : "say"
            let sources = (camp.peers.isEmpty ? [] : [peerNames(camp.peers)]) + (camp.file ? ["the file"] : [])
            return "\(enumeration(sources)) \(verb) \(camp.says)\(camp.isMinority ? ", a minority" : "")"
        }
        return "they disagree about \(subject.text): \(sides.joined(separator: "; "))" + (note.map { "; \($0)" } ?? "")
    }

    /// Returns nil if all answers, and the file if given, have the same value.
    fileprivate init?<Value: Hashable>(
        _ subject: Subject, _ answers: [PeerAnswer], _ value: (PeerAnswer) -> Value, inFile: Value? = nil,
        describe: (Value, [PeerAnswer]) -> String = { value, _ in "it is \(value)" }
    ) {
        var groups = answers.grouped(by: value).sorted { $0.elements.count > $1.elements.count }
        if let inFile, !groups.contains(where: { $0.key == inFile }) { groups.append((inFile, [])) }
        guard groups.count > 1 else { return nil }
        let largest = groups[0].elements.count
        let isTie = groups[1].elements.count == largest
        self.subject = subject
        camps = groups.map { value, answers in
            Camp(
                says: describe(value, answers), peers: answers.map(\.id), file: value == inFile,
                isMinority: !isTie && answers.count < largest)
        }
    }
}

extension ObservedRegion {
    package var disagreements: [Disagreement] {
        var aboutLeader = Disagreement(.leader, answers, \.leaderID) { id, answers in
            let terms = Set(answers.map(\.term)).sorted().map(String.init)
            return (id.map { "peer \($0) leads" } ?? "that nobody leads")
                + " (term\(terms.count == 1 ? "" : "s") \(enumeration(terms)))"
        }
        if let leader, Set(answers.filter { $0.status.raft.role == .leader }.map(\.term)).count > 1 {
            aboutLeader?.note = "the higher term counts: peer \(leader.id) leads"
        }
        let aboutTerm = Disagreement(.term, answers, \.term)
        // The sentence about the leader already names the terms.
        let sameSides = aboutLeader.map { Set($0.camps.map(\.peers)) } == aboutTerm.map { Set($0.camps.map(\.peers)) }
        func state(_ answer: PeerAnswer) -> String {
            let production = answer.status.production
            return (production.regionActive ? "active" : "standby") + (production.paused ? " and paused" : "")
        }
        // After a membership change, the file and the peers that have not applied the change are just out of date.
        let isOriginal = changedMembers == nil
        let current = answers.filter { isOriginal || $0.status.raft.membersIndex == changedMembers?.index }
        let listed = peers.filter { $0.report.target.origin == .file }.compactMap(\.id).sorted()
        return [
            aboutLeader,
            sameSides ? nil : aboutTerm,
            Disagreement(.epoch, answers, \.status.production.epoch),
            Disagreement(.regionState, answers, state),
            Disagreement(.quorum, current, \.status.raft.quorumSize, inFile: isOriginal ? quorumInFile : nil),
            Disagreement(.members, current, \.members, inFile: isOriginal && !listed.isEmpty ? listed : nil) { ids, _ in
                "they are \(idList(ids))"
            },
        ].compactMap { $0 }
    }
}
