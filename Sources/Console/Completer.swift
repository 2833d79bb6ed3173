// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Operations

/// Finds what can come next in a line. It uses known values only and never asks a peer.
struct Completer {
    struct Candidate: Equatable {
        var word: String
        var help: String
    }

    /// What can take the place of the word that is being typed.
    struct Offer: Equatable {
        var candidates: [Candidate] = []
        /// Names of files are possible, too.
        var takesFile = false
        /// Describes a value that cannot be listed.
        var wanted: [Candidate] = []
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
        return offer(words.complete, begun: words.last ?? "")
    }

    private func offer(_ complete: [String], begun: String) -> Offer {
        guard let first = complete.first else {
            return matching(grammar.commands.map { Candidate(word: $0.name, help: $0.help) }, begun)
        }
        guard let command = try? grammar.command(first) else { return Offer() }
        return command.name == "watch" ? watched(complete, begun) : inside(command, Array(complete.dropFirst()), begun)
    }

    /// `watch [SECONDS] COMMAND [until CONDITION]`
    private func watched(_ complete: [String], _ begun: String) -> Offer {
        var rest = Array(complete.dropFirst())
        if let seconds = rest.first, Double(seconds) != nil { rest.removeFirst() }
        if let mark = rest.lastIndex(of: "until"), mark > 0 {
            guard mark == rest.count - 1 else { return Offer() }
            var offer = matching(WatchRequest.Condition.words.map { Candidate(word: $0.word, help: $0.help) }, begun)
            offer.wanted = [Candidate(word: "TEXT", help: "until the output holds this text")]
            return offer
        }
        var offer = offer(rest, begun: begun)
        if !rest.isEmpty, "until".hasPrefix(begun), !offer.isOptionsValue {
            offer.candidates.append(Candidate(word: "until", help: "end when a condition holds"))
        }
        return offer
    }

    private func inside(_ command: Grammar.Command, _ words: [String], _ begun: String) -> Offer {
        var arguments = command.arguments[...]
        var given: Set<String> = []
        var awaited: Grammar.Option?
        var optionsAreOver = false
        var region = region
        for word in words {
            if let option = awaited {
                if option.names.contains("--region") { region = word }
                awaited = nil
            } else if word == "--" {
                optionsAreOver = true
            } else if !optionsAreOver, word.hasPrefix("-"), word.count > 1 {
                let name = String(word.prefix { $0 != "=" })
                let option = (try? command.expanded([name])).flatMap { command.option($0[0]) }
                given.formUnion(option?.names ?? [])
                if option?.value != nil, !word.contains("=") { awaited = option }
            } else if let argument = arguments.first, !argument.isRepeating {
                arguments = arguments.dropFirst()
            }
        }
        if let awaited, let value = awaited.value {
            var offer = values(value, begun, help: awaited.help, of: region)
            offer.isOptionsValue = true
            return offer
        }
        if let mark = begun.firstIndex(of: "="), let option = command.option(String(begun[..<mark])),
            let value = option.value
        {
            var offer = values(value, String(begun[begun.index(after: mark)...]), help: option.help, of: region)
            offer.candidates = offer.candidates.map { Candidate(word: begun[...mark] + $0.word, help: $0.help) }
            return offer
        }
        var offer = Offer()
        if let argument = arguments.first, !begun.hasPrefix("-") {
            offer = values(argument.value, begun, help: argument.help, of: region)
            if offer.candidates.isEmpty, offer.wanted.isEmpty, !offer.takesFile {
                offer.wanted = [Candidate(word: argument.name, help: argument.help)]
            }
        }
        // Options are many, so they are offered only when one begins, or when nothing else can come.
        if begun.hasPrefix("-") || begun.isEmpty && !offer.takesFile {
            let options = command.options.filter { given.isDisjoint(with: $0.names) }
            offer.candidates += options.compactMap { option in
                let name = option.names.first { $0.hasPrefix("--") && $0.hasPrefix(begun) }
                return (name ?? option.names.first { $0.hasPrefix(begun) }).map {
                    Candidate(word: $0, help: option.help)
                }
            }
        }
        return offer
    }

    private func values(_ value: Grammar.Value, _ begun: String, help: String, of region: String?) -> Offer {
        let regions = view?.regions ?? []
        let candidates: [Candidate]
        switch value {
        case .peer: candidates = regions.filter { $0.name == region }.flatMap { peers(of: $0, prefix: "") }
        case .anyPeer:
            candidates = regions.flatMap { peers(of: $0, prefix: $0.name == self.region ? "" : "\($0.name ?? "")/") }
        case .region:
            candidates = regions.compactMap { region in
                region.name.map { Candidate(word: $0, help: "\(region.up) of \(region.total) up") }
            }
        case .api: candidates = regions.flatMap(\.peers).map(api(of:))
        case .command: candidates = grammar.commands.map { Candidate(word: $0.name, help: $0.help) }
        case .words(let words): candidates = words.map { Candidate(word: $0, help: help) }
        case .index:
            let last = view?.region(named: self.region)?.bestCommitIndex ?? commitIndex ?? 0
            candidates = Self.indexSteps.filter { $0 < last }.map { step in
                Candidate(word: "\(last - step)", help: step == 0 ? "the newest entry" : "\(step) before it")
            }
        case .file: return Offer(takesFile: true, wanted: [Candidate(word: "FILE", help: help)])
        case .text: return Offer(wanted: [Candidate(word: "TEXT", help: help)])
        }
        var offer = matching(candidates, begun)
        if candidates.isEmpty { offer.wanted = [Candidate(word: "VALUE", help: help)] }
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
        return Candidate(word: peer.report.target.api?.place ?? "?", help: state)
    }

    private func matching(_ candidates: [Candidate], _ begun: String) -> Offer {
        Offer(candidates: candidates.filter { $0.word.hasPrefix(begun) })
    }

    /// The text for the key `?`: one line for each thing that can come next.
    /// - Parameter line: up to the cursor.
    func help(_ line: some StringProtocol, width: Int) -> String {
        let offer = offer(line)
        let all = offer.wanted + offer.candidates
        guard !all.isEmpty else { return "  nothing known can come next\n" }
        let longest = min(28, all.map(\.word.count).max() ?? 0)
        return all.map { candidate in
            let word = candidate.word + String(repeating: " ", count: max(0, longest - candidate.word.count))
            let text = candidate.help.isEmpty ? "  \(candidate.word)" : "  \(word)  \(candidate.help)"
            // `help COMMAND` shows the whole text.
            return (text.count > width ? String(text.prefix(max(1, width - 3))) + "..." : text) + "\n"
        }.joined()
    }
}
