// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import Console
import Operations

/// Shell completions for the values of options.
extension CompletionKind {
    static let configurationFile = file(extensions: ["json", "yaml", "yml"])
    static let regions = suggestions(.region, \.regions)
    static let sites = suggestions(.site, \.sites)
    static let peers = suggestions(.peer, \.peers)
    static let apis = suggestions(.api, \.apis)
    /// Only the console knows the log's end without asking.
    static let logIndices: CompletionKind = ListedValue.index.completion { _, _ in [] }

    private static func suggestions(_ kind: ListedValue, _ list: any KeyPath<Suggestions, [Suggestion]> & Sendable)
        -> CompletionKind
    {
        kind.completion { words, index in
            let all = Suggestions(words: words, index: index, environment: Invocation.current.environment)
            return all[keyPath: list].map { $0.line(for: CompletionShell.requesting?.rawValue) }
        }
    }
}
