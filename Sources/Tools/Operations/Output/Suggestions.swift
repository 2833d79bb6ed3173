// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import Configuration
import Glibc
import Vocabulary

/// A candidate for shell completion.
public struct Suggestion: Hashable, Sendable {
    public var word: String
    /// The description that zsh and fish show.
    public var note: String

    /// Formats the candidate for `bash`, `zsh` or `fish`.
    public func line(for shell: String?) -> String {
        switch shell {
        case "zsh":
            let literal = word.flatMap { $0 == ":" || $0 == "\\" ? "\\\($0)" : String($0) }
            return "\(String(literal)):\(note)"
        case "fish": return "\(word)\t\(note)"
        default: return word
        }
    }
}

/// Completion candidates from the configuration file that the command would use. This makes no
/// requests and prints no errors: an unusable file gives no candidates.
public struct Suggestions: Sendable {
    private let targets: [PeerTarget]
    private let region: String?
    private let own: [Peer]

    /// - Parameters:
    ///   - words: the command line as the shell splits it, including the program and any quotes.
    ///   - index: the word that is being completed, which is ignored.
    ///   - folder: has the file that is used if none is named.
    public init(words: [String], index: Int, environment: [String: String], folder: String = UsualFile.folder) {
        let line = CommandLineWords(words, completing: index, home: environment["HOME"])
        let variable = environment["PRODHA_CONFIG"].flatMap { $0.isEmpty ? nil : $0 }
        let file = line.value(of: "--config") ?? line.checkedFile ?? variable ?? (try? UsualFile.find(in: folder))
        let directory = file.flatMap { Self.directory(of: $0, environment) }
        targets = directory?.targets ?? []
        own = directory?.peers ?? []
        region = line.value(of: "--region") ?? directory?.regionName
    }

    /// The regions of the file, its own one first.
    public var regions: [Suggestion] {
        targets.compactMap(\.region).uniqued().map { name in
            Suggestion(word: name, note: counted(targets.count { $0.region == name }, "peer"))
        }
    }

    /// The sites of the file's own group.
    public var sites: [Suggestion] {
        Dictionary(grouping: own.compactMap(\.site)) { $0 }.sorted { $0.key < $1.key }
            .map { Suggestion(word: $0, note: counted($1.count, "peer")) }
    }

    /// The ids of the peers of the region that the command line names, else of the file's own.
    public var peers: [Suggestion] {
        targets.filter { $0.region == region }.compactMap { target in
            target.id.map { Suggestion(word: String($0), note: target.api?.endpoint.description ?? "") }
        }
    }

    /// The APIs of all peers.
    public var apis: [Suggestion] {
        targets.compactMap { target in
            target.api.map { api in
                let word = api.scheme == .http ? api.endpoint.description : api.description
                return Suggestion(
                    word: word, note: [target.name, target.region].compactMap { $0 }.joined(separator: " of "))
            }
        }
    }

    private static func directory(of file: String, _ environment: [String: String]) -> PeerDirectory? {
        // Reading a pipe or a terminal would block.
        var status = stat()
        guard stat(file, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
        return ConfigurationLoader.load(file: file, environment: environment, purpose: .tool).directory
    }
}

/// A command line that is not finished.
private struct CommandLineWords {
    private let words: [String?]

    /// The word that is being completed is nil.
    init(_ words: [String], completing index: Int, home: String?) {
        self.words = words.enumerated().map { $0 == index ? nil : Self.literal($1, home: home) }
    }

    /// The option's last value: `--config FILE` or `--config=FILE`, which bash splits into three words.
    func value(of option: String) -> String? {
        var value: String?
        for (place, word) in words.enumerated() {
            guard let word else { continue }
            if word.hasPrefix(option + "=") { value = String(word.dropFirst(option.count + 1)) }
            guard word == option, place + 1 < words.count else { continue }
            let next = place + (words[place + 1] == "=" ? 2 : 1)
            if next < words.count, let given = words[next] { value = given }
        }
        return value
    }

    /// The first file that `prodha validate` is given.
    var checkedFile: String? {
        guard words.count > 1, words[1] == "validate" else { return nil }
        return words.dropFirst(2).compactMap { $0 }.first { word in
            [".json", ".yaml", ".yml"].contains { word.hasSuffix($0) }
        }
    }

    /// Removes quotes and backslashes and expands a leading `~/`, as the shell would.
    private static func literal(_ word: String, home: String?) -> String {
        let result = ShellWords(partOf: word, isOneWord: true).last ?? ""
        guard word.hasPrefix("~/"), let home else { return result }
        return home + result.dropFirst()
    }
}
