// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Repository
import Testing

/// A target as a manifest declares it.
private struct Module {
    var name: String
    /// Ours, and those of packages.
    var uses: Set<String>

    /// In the order of the text.
    static func declared(in text: Substring) -> [Module] {
        text.matches(of: /(?:module|program|library)\(\s*"(\w+)"(?:,\s*uses: \[([^\]]*)\])?|\.plugin\(name: "(\w+)"/)
            .map {
                Module(name: String($0.1 ?? $0.3 ?? ""), uses: Set(quotedWords($0.2 ?? "")))
            }
    }
}

/// A folder below `Sources`.
private struct Layer {
    var name: String
    var modules: [Module]

    /// From bottom to top.
    static func all() throws -> [Layer] {
        let layers = try text(of: "Package.swift").matches(of: /(?s)folder\(\s*"Sources\/(\w+)",(.*?)\n\n/)
            .map { Layer(name: String($0.1), modules: Module.declared(in: $0.2)) }
        try #require(layers.map(\.name) == ["System", "Formats", "Core", "IO", "Daemon", "Tools"])
        return layers
    }

    func files(of module: Module) throws -> [String] {
        let folder = "Sources/\(name)/\(module.name)"
        return try FileManager.default.subpathsOfDirectory(atPath: Repository.file(folder).path)
            .filter { $0.hasSuffix(".swift") }.map { "\(folder)/\($0)" }
    }

    func imports(of module: Module) throws -> [(file: String, module: String)] {
        try files(of: module).flatMap { file in
            try text(of: file).split(separator: "\n").compactMap(importedModule).map { (file, $0) }
        }
    }
}

private func text(of file: String) throws -> String { try String(contentsOf: Repository.file(file), encoding: .utf8) }

private func importedModule(in line: Substring) -> String? {
    guard line.contains("import ") else { return nil }
    return line.prefixMatch(of: /\s*(?:(?:@\S+|[a-z]+) )*import (?:[a-z]+ )?([A-Z]\w*)/).map { String($0.1) }
}

private func quotedWords(_ text: Substring) -> [String] { text.matches(of: /"(\w+)"/).map { String($0.1) } }

/// The modules of the toolchain that a module need not declare. Not `Foundation`: its Unicode tables would add 44 MB to a
/// static program.
private let toolchain: Set = ["FoundationEssentials", "Glibc", "PackagePlugin"]

@Test(arguments: [
    "import Glibc", "    import Glibc", "internal import Glibc", "@preconcurrency public import Glibc",
    "import func Glibc.time", "import Glibc  // for time",
])
func eachFormOfAnImportIsSeen(line: String) {
    #expect(importedModule(in: line[...]) == "Glibc")
    #expect(importedModule(in: "// \(line)") == nil)
}

@Test func theManifestHasEachFolderOfTheSources() throws {
    func names(in folder: String) throws -> Set<String> {
        Set(
            try FileManager.default.contentsOfDirectory(atPath: Repository.file(folder).path).filter {
                !$0.hasPrefix(".")
            })
    }
    let layers = try Layer.all()
    #expect(try names(in: "Sources") == Set(layers.map(\.name)))
    for layer in layers { #expect(try names(in: "Sources/\(layer.name)") == Set(layer.modules.map(\.name))) }
}

@Test func aModuleUsesOnlyThoseBeforeIt() throws {
    let modules = try Layer.all().flatMap(\.modules)
    for (place, module) in modules.enumerated() {
        let later = module.uses.intersection(modules[place...].map(\.name))
        #expect(later.isEmpty, "\(module.name) uses \(later), which stand after it")
    }
}

@Test func onlyTheProgramUsesTheDaemon() throws {
    let layers = try Layer.all()
    let daemon = layers.filter { $0.name == "Daemon" }.flatMap(\.modules).map(\.name)
    #expect(layers.flatMap(\.modules).filter { !$0.uses.isDisjoint(with: daemon) }.map(\.name) == ["prodha"])
}

/// Nothing that does I/O, reads a clock or starts a thread, so that the simulator can run them.
@Test func theDecisionsAndTheirDataImportNoInputOrOutput() throws {
    let layers = try Layer.all()
    let pureFormats: [String: Set<String>] = [
        "Vocabulary": ["FoundationEssentials"], "Antelope": ["Crypto", "Vocabulary"],
        "APITypes": ["FoundationEssentials", "Vocabulary"],
    ]
    let forCore = Set(layers.filter { $0.name == "Core" }.flatMap(\.modules).map(\.name))
        .union(pureFormats.keys).union(["CZlib", "DequeModule", "HeapModule", "Keys"])
    for layer in layers {
        for module in layer.modules {
            guard let permitted = layer.name == "Core" ? forCore : pureFormats[module.name] else { continue }
            for (file, name) in try layer.imports(of: module) {
                #expect(permitted.contains(name), "\(file) imports \(name)")
            }
        }
    }
}

@Test func aModuleDeclaresExactlyWhatItImports() throws {
    for layer in try Layer.all() {
        for module in layer.modules where try !layer.files(of: module).isEmpty {
            let imports = try layer.imports(of: module)
            for (file, name) in imports where !toolchain.contains(name) {
                #expect(module.uses.contains(name), "\(file) imports \(name), which Package.swift does not say")
            }
            let unused = module.uses.subtracting(imports.map(\.module))
            #expect(unused.isEmpty, "\(module.name) does not import \(unused)")
        }
    }
}

/// A module could otherwise use another one without importing it, and the tests above would not see that.
@Test func noModulePassesAnImportOn() throws {
    for layer in try Layer.all() {
        for file in try layer.modules.flatMap(layer.files(of:)) {
            #expect(try !text(of: file).contains("@_exported"), "\(file)")
        }
    }
}

/// Its build takes minutes, and is not part of `make test`.
@Test func theFuzzPackageHasTheSameDependencies() throws {
    let modules = try Layer.all().flatMap(\.modules)
    let copies = Module.declared(in: try text(of: "Fuzz/Package.swift")[...]).filter { $0.name != "fuzz" }
    try #require(copies.count > 15)
    for copy in copies {
        let module = try #require(modules.first { $0.name == copy.name })
        #expect(copy.uses == module.uses.intersection(modules.map(\.name)), "\(module.name)")
    }
}
