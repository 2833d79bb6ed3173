// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Foundation
import Repository
import Testing

@testable import Configuration

/// Files that follow from the declarations of the keys. PRODHA_UPDATE_SNAPSHOTS=1 writes them again.
@Suite struct ManualTests {
    private static let root = Repository.root

    private func expect(_ file: String, _ lines: [String]) throws {
        let url = Self.root.appending(path: file)
        let text = lines.map { $0 + "\n" }.joined()
        if ProcessInfo.processInfo.environment["PRODHA_UPDATE_SNAPSHOTS"] == "1" {
            try text.write(to: url, atomically: true, encoding: .utf8)
        }
        #expect(try String(contentsOf: url, encoding: .utf8) == text, "\(file) is not up to date")
    }

    /// Man/generate makes the entries of prodha(5) from it.
    @Test func theManualHasEveryKey() throws {
        try expect(
            "Man/Templates/configuration-keys",
            KnownKeys.all.map { path, key in
                let object = path.split(separator: ".").first.map(String.init) ?? ""
                let group = key.isTaurus ? "taurus" : ["nodeos", "amqp"].contains(object) ? object : "other"
                return [path, group, key.summary, key.help].joined(separator: "\t")
            })
        let page = try String(contentsOf: Self.root.appending(path: "Man/prodha.5"), encoding: .utf8)
        for (path, _) in KnownKeys.all {
            #expect(page.contains(".It Ic \(path) Pq "), "\(path) is not in Man/prodha.5: run `make man`")
        }
    }

    @Test func theFuzzTargetsKnowEveryKey() throws {
        let syntax = ["null", "true", "false", "http://", "https://", "[::1]:", "<<: ", "- ", "? ", "|\\x0a", "\\\\u"]
        let names = Set(KnownKeys.objects.flatMap { $0.1.names }).sorted()
        try expect("Fuzz/Dictionaries/configuration.txt", (names + syntax).map { #""\#($0)""# })
    }
}
