// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Repository
import Testing

private let root = Repository.root

private struct Layer {
    var name: String
    /// Layers and products of packages.
    var permitted: Set<String>

    /// The layers that Package.swift declares, from bottom to top.
    static let all: [Layer] = {
        guard let package = try? String(contentsOf: root.appending(path: "Package.swift"), encoding: .utf8),
            let list = package.firstMatch(of: /(?s)let layers: \[Target\] = \[(.*?)\n\]/)?.1
        else { return [] }
        return list.split(separator: "\n    .").compactMap { target in
            let words = target.matches(of: /"([A-Za-z0-9]+)"/).map { String($0.1) }
            return words.first.map { Layer(name: $0, permitted: Set(words.dropFirst())) }
        }
    }()

    func imports() throws -> [(file: String, module: String)] {
        let folder = root.appending(path: "Sources/\(name)")
        let files = try FileManager.default.subpathsOfDirectory(atPath: folder.path).filter { $0.hasSuffix(".swift") }
        return try files.flatMap { file in
            try String(contentsOf: folder.appending(path: file), encoding: .utf8).split(separator: "\n")
                .filter { $0.hasPrefix("import ") || $0.contains(" import ") && $0.hasPrefix("@") }
                .compactMap { $0.split(separator: " ").last?.split(separator: ".").first.map(String.init) }
                .map { ("\(name)/\(file)", $0) }
        }
    }
}

/// The extra imports allowed in the pure layers: nothing that does I/O, reads a clock or starts a thread.
private let pure: [String: Set<String>] = [
    "Vocabulary": [], "Raft": [], "Antelope": [], "ProducerHA": [], "Transactions": [], "Queue": [],
    "API": ["FoundationEssentials"], "Failover": [], "Leadership": [], "Checks": [], "Guard": [], "Slots": [],
    "RegionRules": [],
]

@Test func everyLayerDependsOnThoseBelowItAlone() throws {
    let names = Layer.all.map(\.name)
    try #require(names.count > 20)
    for (place, layer) in Layer.all.enumerated() {
        let above = layer.permitted.intersection(names[place...])
        #expect(above.isEmpty, "\(layer.name) depends on \(above), which stand above it")
    }
    let folders = try FileManager.default.contentsOfDirectory(atPath: root.appending(path: "Sources").path)
    #expect(Set(folders.filter { !$0.hasPrefix(".") }) == Set(names))
}

@Test func everyImportIsDeclared() throws {
    let names = Set(Layer.all.map(\.name))
    try #require(names.count > 20)
    for layer in Layer.all {
        for (file, module) in try layer.imports() where !layer.permitted.contains(module) {
            #expect(!names.contains(module), "\(file) imports \(module), which Package.swift does not say")
            if let others = pure[layer.name] { #expect(others.contains(module), "\(file) imports \(module)") }
            // Foundation includes its Unicode tables, which add 44 MB to a static program.
            #expect(module != "Foundation", "\(file) imports all of Foundation")
        }
    }
}

/// Its build takes minutes, and is not part of `make test`.
@Test func theFuzzPackageHasTheSameDependencies() throws {
    let package = try String(contentsOf: root.appending(path: "Fuzz/Package.swift"), encoding: .utf8)
    let lists = package.matches(of: /layer\(\s*("[^)]*)\)/).map { $0.1.matches(of: /"([^"]+)"/).map { String($0.1) } }
    try #require(lists.count > 15)
    for words in lists {
        let layer = try #require(Layer.all.first { $0.name == words.first })
        #expect(Set(words.dropFirst()) == layer.permitted.intersection(Layer.all.map(\.name)), "\(layer.name)")
    }
}
