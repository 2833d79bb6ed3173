// swift-tools-version: 6.2
// The fuzz targets: one program that has them all. `Fuzz/run` builds and runs it; see README.md.
// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import PackageDescription

// Where `Tests/prebuilt.py` has the packages that ours depend on from the build of the tests: a library of them, then flags
// that find their modules, one a line.
let prebuilt = (Context.environment["PRODHA_PREBUILT"] ?? "").split(separator: "\n").map(String.init)

// Without it, they are compiled here. The versions are those of the project's Package.swift.
let packages: [(name: String, version: Version, products: [String])] = [
    ("swift-asn1", "1.7.4", ["SwiftASN1"]),
    ("swift-collections", "1.6.0", ["DequeModule", "HeapModule"]), ("swift-crypto", "4.5.2", ["Crypto"]),
    ("swift-log", "1.16.2", ["Logging"]), ("swift-nio-ssl", "2.37.6", ["NIOSSL"]),
    ("swift-nio", "2.101.2", ["NIOConcurrencyHelpers", "NIOCore", "NIOEmbedded", "NIOHTTP1", "NIOPosix", "NIOTLS"]),
]
let compiled = prebuilt.isEmpty ? packages : []
let products = compiled.flatMap { package in
    package.products.map { Target.Dependency.product(name: $0, package: package.name) }
}

// Coverage and address checks on our own layers alone; assertions on, and internals open to the targets.
let checked: [SwiftSetting] = [
    .unsafeFlags(
        ["-sanitize=fuzzer,address", "-enable-testing", "-assert-config", "Debug"] + prebuilt.dropFirst())
]
// gold, the default, cannot link this.
let linked: [LinkerSetting] = [
    .unsafeFlags(["-sanitize=fuzzer,address", "-use-ld=lld", "-lstdc++"] + prebuilt.prefix(1))
]

/// A layer of ours. `Layers` is a link to the project's `Sources`, which `Fuzz/run` makes.
func layer(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
    .target(name: name, dependencies: dependencies + products, path: "Layers/\(name)", swiftSettings: checked)
}

let package = Package(
    name: "prodha-fuzz",
    dependencies: compiled.map { .package(url: "https://github.com/apple/\($0.name)", exact: $0.version) },
    targets: [
        layer("POSIX", []),
        layer("Vocabulary", []),
        layer("Raft", []),
        layer("Antelope", ["Vocabulary"]),
        .systemLibrary(name: "CSecp256k1", path: "Layers/CSecp256k1", providers: [.apt(["libsecp256k1-dev"])]),
        layer("Keys", ["Antelope", "CSecp256k1", "POSIX", "Vocabulary"]),
        .systemLibrary(name: "CYAML", path: "Layers/CYAML", providers: [.apt(["libyaml-dev"])]),
        layer("Configuration", ["API", "Antelope", "CYAML", "Keys", "POSIX", "Vocabulary"]),
        layer("ProducerHA", ["Antelope", "Raft", "Vocabulary"]),
        layer("Names", ["POSIX", "Vocabulary"]),
        layer("Pacing", []),
        layer("Transport", ["Configuration", "Names", "POSIX", "Pacing", "Raft", "Vocabulary"]),
        layer("HTTP", ["Names", "POSIX", "Pacing", "Vocabulary"]),
        layer("Leadership", ["Antelope", "ProducerHA", "Raft", "Vocabulary"]),
        layer("Guard", ["Antelope", "Keys", "Leadership", "ProducerHA", "Raft", "Vocabulary"]),
        layer("NodeosAPI", ["Antelope", "Guard", "HTTP", "Keys", "Vocabulary"]),
        layer(
            "Gate",
            [
                "API", "Antelope", "Configuration", "Guard", "HTTP", "Keys", "Names", "NodeosAPI", "Pacing",
                "ProducerHA",
                "Raft", "Transactions", "Transport", "Vocabulary",
            ]),
        .systemLibrary(name: "CZlib", path: "Layers/CZlib", providers: [.apt(["zlib1g-dev"])]),
        .systemLibrary(name: "CZstd", path: "Layers/CZstd", providers: [.apt(["libzstd-dev"])]),
        layer("ChainFiles", ["API", "Antelope", "CZlib", "CZstd", "POSIX", "Vocabulary"]),
        layer("Transactions", ["API", "Antelope", "CZlib", "ProducerHA", "Raft"]),
        layer("Queue", ["API", "Antelope", "Keys", "ProducerHA", "Raft", "Transactions", "Vocabulary"]),
        layer("API", ["Vocabulary"]),
        layer("Checks", ["API"]),
        layer("Failover", ["API", "Vocabulary"]),
        layer(
            "Operations",
            [
                "API", "Antelope", "CZlib", "ChainFiles", "Checks", "Configuration", "Failover", "HTTP", "Keys",
                "Names", "POSIX", "Transport", "Vocabulary",
            ]),
        .executableTarget(
            name: "fuzz",
            dependencies: [
                "API", "Antelope", "ChainFiles", "Configuration", "Gate", "HTTP", "Keys", "NodeosAPI", "Operations",
                "ProducerHA", "Queue",
                "Raft", "Transactions", "Transport", "Vocabulary",
            ], path: "Targets", swiftSettings: checked, linkerSettings: linked),
    ],
    swiftLanguageModes: [.v6]
)
