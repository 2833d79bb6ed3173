// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import Keys
import Vocabulary

/// The keys with which the chain lets a producer sign, in a schedule or by its registration.
struct ChainAuthority: Hashable, Sendable, Codable {
    var producer: String
    var threshold: Int
    var weights: [PublicKey: Int]

    func isMet(by keys: some Sequence<PublicKey>) -> Bool {
        Set(keys).reduce(0) { $0 + (weights[$1] ?? 0) } >= threshold
    }
}

/// Compares the signing keys of all files with each other and with the chain, so that every nodeos can sign. A private key
/// goes to another machine only if the chain shows that it is needed there, or if the operator agrees.
struct SigningKeys {
    private struct Line {
        var key: PublicKey
        var provider: NodeosSignatureProvider
        var verbatim: String
        var place: SourcePlace
    }

    private static let option = "signature-provider"

    /// By file.
    private let lines: [[Line]]
    private let names: [Set<String>]
    private let allNames: Set<String>
    /// One line for each key: that with the private key, if there is one.
    private let sources: [Line]
    /// Those of the files' producers. Nil if the chain was not asked.
    private let authorities: [ChainAuthority]?

    init(of files: [EditedINI], chain: [ChainAuthority]?) {
        lines = files.map { ini in
            ini.options.signingProviders.map {
                Line(key: $0.key, provider: $0.provider, verbatim: $0.entry.verbatim, place: ini.place(of: $0.entry))
            }
        }
        names = files.map { Set($0.options["producer-name"].map(\.value)) }
        let allNames = Set(names.joined())
        self.allNames = allNames
        sources = Array(lines.joined()).grouped(by: \.key).map { group in
            group.elements.last { $0.provider.type == "KEY" } ?? group.elements[0]
        }
        authorities = chain?.filter { allNames.contains($0.producer) }
    }

    private var unmet: ChainAuthority? { authorities?.first { !$0.isMet(by: sources.map(\.key)) } }

    /// The files show, or the chain does, that a machine could not sign with its own keys.
    private var isOneUnable: Bool {
        Set(names).count > 1
            || lines.contains { own in own.isEmpty || authorities?.contains { !$0.isMet(by: own.map(\.key)) } == true }
    }

    /// A nodeos that only follows the chain is named in order to produce, so it gets the producer's names and keys.
    static func equipFollowers(among files: inout [EditedINI], from producer: Int) {
        let source: EditedINI = files[producer]
        let names: [String] = ["producer-name", option]
        guard !source.options[names[0]].isEmpty else { return }
        for index in files.indices where names.allSatisfy({ files[index].options[$0].isEmpty }) {
            for entry in source.options.entries
            where names.contains(entry.name) && NodeosSignatureProvider(entry.value)?.isFinalizer != true {
                files[index].add(entry.name, entry.verbatim, from: source.place(of: entry))
            }
            files[index].note(at: nil, "this machine gets the producer's name and signing key from \(source.file)")
        }
    }

    /// - Parameter mayAsk: if not, the machines keep keys that may all be right, as after `regproducer2`.
    func complete(_ files: inout [EditedINI], mayAsk: Bool) {
        // `GuardedNodeos` refuses such files.
        guard let first = sources.first, !allNames.isEmpty else { return }
        if let unmet {
            let wanted = enumeration(unmet.weights.keys.map(\.description).sorted())
            files[0].warn(
                at: first.place,
                "the chain wants \(wanted) for \(unmet.producer), so no nodeos could sign with the keys of these files; add "
                    + "that signature-provider")
        }
        guard Set(lines.map { Set($0.map(\.key)) }).count > 1 || Set(names).count > 1 else { return }
        let needs = lines.map(needed)
        guard let doubt = doubt(needs: Array(needs.joined())) else {
            for index in files.indices { give(needs[index], to: &files[index], own: lines[index]) }
            return
        }
        let held = files.indices.map { index in
            let keys = lines[index].isEmpty ? "no key" : enumeration(lines[index].map(\.provider.publicKey))
            let producers = names[index].isEmpty ? "and no producer-name" : "for \(enumeration(names[index].sorted()))"
            return "\(files[index].file) has \(keys) \(producers)"
        }
        let facts = "the files' signing keys or producers differ: \(held.joined(separator: ", ")); \(doubt)"
        guard mayAsk || isOneUnable else {
            return files[0].warn(
                at: first.place,
                "\(facts). Does the chain accept each of them? Each machine keeps its own; with --accept all-keys, it gets all"
            )
        }
        files[0].note(
            at: first.place, "\(facts). May every machine get all of them?",
            needs: .allKeys)
        for index in files.indices {
            for line in missing(from: lines[index]) { files[index].add(Self.option, line.verbatim, from: line.place) }
            for name in allNames.subtracting(names[index]).sorted() { files[index].add("producer-name", name) }
        }
    }

    private func missing(from own: [Line]) -> [Line] { sources.filter { line in !own.contains { $0.key == line.key } } }

    private func needed(beside own: [Line]) -> [Line] {
        let open = (authorities ?? []).filter { !$0.isMet(by: own.map(\.key)) }
        return missing(from: own).filter { line in open.contains { $0.weights[line.key] != nil } }
    }

    /// Why the chain does not settle which machine needs which key.
    private func doubt(needs: [Line]) -> String? {
        guard Set(names).count == 1 else {
            return "any nodeos of a group must be able to produce for all its producers"
        }
        guard let authorities else { return "with --nodeos-url, setup would ask the chain which are needed" }
        if let name = allNames.subtracting(authorities.map(\.producer)).min() {
            return "the chain has no key for \(name)"
        }
        if unmet != nil { return "the chain wants another key" }
        return needs.first { $0.provider.type != "KEY" }.map {
            "the chain wants \($0.provider.publicKey), which is in a keosd that every machine would have to reach"
        }
    }

    private func give(_ needs: [Line], to ini: inout EditedINI, own: [Line]) {
        let place = own.first?.place ?? ini.place(of: nil)
        if needs.isEmpty { ini.note(at: place, "the files' signing keys differ, and the chain accepts this file's") }
        for line in needs {
            ini.add(Self.option, line.verbatim, from: line.place)
            ini.note(
                at: place,
                "this file's signing keys are not enough for the chain, so its machine also gets \(line.provider.publicKey) "
                    + "from \(line.place); switch off any script that registers another key")
        }
    }
}
