// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Checks
import CommandKit
import Operations
import Vocabulary

/// Computes TAB completions and the `?` help. It uses cached values only and never calls a peer.
struct Completer {
    struct Candidate: Equatable {
        var word: String
        var help: String
    }

    /// The possible completions of the word that is being typed.
    struct Offer: Equatable {
        var candidates: [Candidate] = []
        /// File names are also accepted.
        var takesFile = false
        /// Describes a value that cannot be listed.
        var placeholders: [Candidate] = []
        /// The word is the value of an option.
        var isOptionsValue = false
    }

    /// Offered log entries, as distances from the newest.
    static let indexSteps: [UInt64] = [0, 10, 100, 1000, 10_000]

    var grammar: Grammar
    /// The latest observation of the cluster, if any.
    var view: ClusterView?
    /// The region that is meant if the line names none.
    var region: String?
    /// The last known commit index of that region.
    var commitIndex: UInt64?

    /// - Parameter line: up to the cursor.
    func offer(_ line: some StringProtocol) -> Offer {
        let words = ShellWords(partOf: line)
        return offer(Array(Grammar.withoutProgram(words.complete)), partial: words.last ?? "")
    }

    private func offer(_ complete: [String], partial: String) -> Offer {
        guard let first = complete.first else { return values(.command, partial, help: "", of: region) }
        guard let command = try? grammar.command(first) else { return Offer() }
        return command.name == "watch"
            ? offerForWatch(complete, partial) : offerArguments(command, Array(complete.dropFirst()), partial)
    }

    /// `watch [SECONDS] COMMAND [until CONDITION]`
    private func offerForWatch(_ complete: [String], _ partial: String) -> Offer {
        var rest = Array(complete.dropFirst())
        if let seconds = rest.first, Double(seconds) != nil { rest.removeFirst() }
        if let mark = rest.lastIndex(of: "until"), mark > 0 {
            guard mark == rest.count - 1 else { return Offer() }
            var offer = matching(WatchRequest.Condition.words.map { Candidate(word: $0.word, help: $0.help) }, partial)
            offer.placeholders = [Candidate(word: "TEXT", help: "until the output holds this text")]
            return offer
        }
        var offer = offer(Array(Grammar.withoutProgram(rest)), partial: partial)
        if !rest.isEmpty, "until".hasPrefix(partial), !offer.isOptionsValue {
            offer.candidates.append(Candidate(word: "until", help: "end when a condition holds"))
        }
        return offer
    }

    private func offerArguments(_ command: Grammar.Command, _ words: [String], _ partial: String) -> Offer {
        if let inner = command.subcommands.first(where: { $0.name == words.first }) {
            return offerArguments(inner, Array(words.dropFirst()), partial)
        }
        if !command.subcommands.isEmpty, words.isEmpty, !partial.hasPrefix("-") {
            return matching(command.subcommands.map { Candidate(word: $0.name, help: $0.help) }, partial)
        }
        var arguments = command.arguments[...]
        var given: Set<String> = []
        var pending: Grammar.Option?
        var optionsAreOver = false
        var region = region
        for word in words {
            if let option = pending {
                if option.names.contains("--region") { region = word }
                pending = nil
            } else if word == "--" {
                optionsAreOver = true
            } else if !optionsAreOver, word.hasPrefix("-"), word.count > 1 {
                let name = String(word.prefix { $0 != "=" })
                let option = (try? command.expanded([name])).flatMap { command.option($0[0]) }
                given.formUnion(option?.names ?? [])
                if option?.value != nil, !word.contains("=") { pending = option }
            } else if let argument = arguments.first, !argument.isRepeating {
                arguments = arguments.dropFirst()
            }
        }
        if let pending, let value = pending.value {
            var offer = values(value, partial, help: pending.help, of: region)
            offer.isOptionsValue = true
            return offer
        }
        if let mark = partial.firstIndex(of: "="), let option = command.option(String(partial[..<mark])),
            let value = option.value
        {
            var offer = values(value, String(partial[partial.index(after: mark)...]), help: option.help, of: region)
            offer.candidates = offer.candidates.map { Candidate(word: partial[...mark] + $0.word, help: $0.help) }
            return offer
        }
        var offer = Offer()
        if let argument = arguments.first, !partial.hasPrefix("-") {
            offer = values(argument.value, partial, help: argument.help, of: region)
            if offer.candidates.isEmpty, offer.placeholders.isEmpty, !offer.takesFile {
                offer.placeholders = [Candidate(word: argument.name, help: argument.help)]
            }
        }
        // There are many options, so they are offered only after a hyphen or at the start of a word.
        if partial.hasPrefix("-") || partial.isEmpty && !offer.takesFile {
            let options = command.options.filter { given.isDisjoint(with: $0.names) }
            offer.candidates += options.compactMap { option in
                let name = option.names.first { $0.hasPrefix("--") && $0.hasPrefix(partial) }
                return (name ?? option.names.first { $0.hasPrefix(partial) }).map {
                    Candidate(word: $0, help: option.help)
                }
            }
        }
        return offer
    }

    private func values(_ value: Grammar.Value, _ partial: String, help: String, of region: String?) -> Offer {
        let regions = view?.regions ?? []
        let candidates: [Candidate]
        switch value {
        case .peer where partial.allSatisfy(\.isNumber):
            candidates = regions.filter { $0.name == region }.flatMap { peers(of: $0, prefix: "") }
        case .peer: candidates = regions.flatMap { peers(of: $0, prefix: "\($0.name ?? "")/") }
        case .anyPeer:
            candidates = regions.flatMap { peers(of: $0, prefix: $0.name == self.region ? "" : "\($0.name ?? "")/") }
        case .region:
            candidates = regions.compactMap { region in
                region.name.map { Candidate(word: $0, help: "\(region.up) of \(region.total) up") }
            }
        case .site:
            candidates = regions.filter { $0.name == region }.flatMap(\.sites).map {
                Candidate(word: $0.name, help: "\($0.up) of \($0.peers.count) up")
            }
        case .api: candidates = regions.flatMap(\.peers).map(api(of:))
        case .command: candidates = grammar.commands.map { Candidate(word: $0.name, help: $0.help) }
        case .words(let words): candidates = words.map { Candidate(word: $0, help: help) }
        case .index:
            let last = view?.region(named: self.region)?.bestCommitIndex ?? commitIndex ?? 0
            candidates = Self.indexSteps.filter { $0 < last }.map { step in
                Candidate(word: "\(last - step)", help: step == 0 ? "the newest entry" : "\(step) before it")
            }
        case .file: return Offer(takesFile: true, placeholders: [Candidate(word: "FILE", help: help)])
        case .text: return Offer(placeholders: [Candidate(word: "TEXT", help: help)])
        }
        var offer = matching(candidates, partial)
        if candidates.isEmpty { offer.placeholders = [Candidate(word: "VALUE", help: help)] }
        return offer
    }

    private func peers(of region: RegionView, prefix: String) -> [Candidate] {
        region.peers.compactMap { peer in
            let api = api(of: peer)
            return peer.id.map { Candidate(word: "\(prefix)\($0)", help: "\(api.word), \(api.help)") }
        }
    }

    private func api(of peer: PeerView) -> Candidate {
        let state = peer.status == nil ? "does not answer" : peer.isLeader ? "leads" : "follows"
        return Candidate(word: peer.api?.place ?? "?", help: state)
    }

    private func matching(_ candidates: [Candidate], _ partial: String) -> Offer {
        Offer(candidates: candidates.filter { $0.word.hasPrefix(partial) })
    }

    /// The text for the key `?`: one line for each thing that can come next.
    /// - Parameter line: up to the cursor.
    func help(_ line: some StringProtocol, width: Int) -> String {
        let offer = offer(line)
        let all = offer.placeholders + offer.candidates
        guard !all.isEmpty else { return "  nothing known can come next\n" }
        let longest = min(28, all.map(\.word.count).max() ?? 0)
        return all.map { candidate in
            let word = candidate.word + spaces(longest - candidate.word.count)
            let text = candidate.help.isEmpty ? "  \(candidate.word)" : "  \(word)  \(candidate.help)"
            // `help COMMAND` shows the whole text.
            return (text.count > width ? String(text.prefix(max(1, width - 3))) + "..." : text)
        }.printedLines
    }
}
