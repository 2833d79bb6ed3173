// swift-tools-version: 6.2
// The fuzz targets: one program that has them all. `Fuzz/run` builds and runs it; see README.md.
// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import PackageDescription

// The versions are those of the project's Package.swift.
let packages: [(name: String, version: Version, products: [String])] = [
    ("swift-asn1", "1.7.4", ["SwiftASN1"]), ("swift-system", "1.8.1", ["SystemPackage"]),
    ("swift-collections", "1.6.0", ["DequeModule", "HeapModule"]), ("swift-crypto", "4.5.2", ["Crypto"]),
    ("swift-log", "1.16.2", ["Logging"]), ("swift-nio-ssl", "2.37.6", ["NIOSSL"]),
    ("swift-nio", "2.101.2", ["NIOConcurrencyHelpers", "NIOCore", "NIOEmbedded", "NIOHTTP1", "NIOPosix", "NIOTLS"]),
]
let products = packages.flatMap { package in
    package.products.map { Target.Dependency.product(name: $0, package: package.name) }
}

// Coverage and address checks on our own layers alone; assertions on, and internals open to the targets.
let checked: [SwiftSetting] = [
    .unsafeFlags(["-sanitize=fuzzer,address", "-enable-testing", "-assert-config", "Debug"])
]
// gold, the default, cannot link this.
let linked: [LinkerSetting] = [
    .unsafeFlags(["-sanitize=fuzzer,address", "-use-ld=lld", "-lstdc++"])
]

/// A module of ours. `Layers` is a link to the project's `Sources`, which `Fuzz/run` makes.
@MainActor func module(_ name: String, uses modules: [String] = [], in folder: String) -> Target {
    .target(
        name: name, dependencies: modules.map { .target(name: $0) } + products, path: "Layers/\(folder)/\(name)",
        swiftSettings: checked)
}

@MainActor func program(_ name: String, uses modules: [String]) -> Target {
    .executableTarget(
        name: name, dependencies: modules.map { .target(name: $0) }, path: "Targets", swiftSettings: checked,
        linkerSettings: linked)
}

func library(_ name: String, apt package: String) -> Target {
    .systemLibrary(name: name, path: "Layers/System/\(name)", providers: [.apt([package])])
}

let package = Package(
    name: "prodha-fuzz",
    dependencies: packages.map { .package(url: "https://github.com/apple/\($0.name)", exact: $0.version) },
    targets: [
        library("CSecp256k1", apt: "libsecp256k1-dev"),
        library("CYAML", apt: "libyaml-dev"),
        library("CZlib", apt: "zlib1g-dev"),
        library("CZstd", apt: "libzstd-dev"),
        module("POSIX", in: "System"),
        module("Vocabulary", in: "Formats"),
        module("APITypes", uses: ["Vocabulary"], in: "Formats"),
        module("Antelope", uses: ["Vocabulary"], in: "Formats"),
        module("Keys", uses: ["Antelope", "CSecp256k1", "POSIX", "Vocabulary"], in: "Formats"),
        module("Configuration", uses: ["APITypes", "Antelope", "CYAML", "Keys", "POSIX", "Vocabulary"], in: "Formats"),
        module("ChainFiles", uses: ["APITypes", "Antelope", "CZlib", "CZstd", "POSIX", "Vocabulary"], in: "Formats"),
        module("Raft", in: "Core"),
        module("ReplicatedState", uses: ["Antelope", "Raft", "Vocabulary"], in: "Core"),
        module("Leadership", uses: ["Antelope", "Raft", "ReplicatedState", "Vocabulary"], in: "Core"),
        module("Guard", uses: ["Antelope", "Keys", "Leadership", "Raft", "ReplicatedState", "Vocabulary"], in: "Core"),
        module("SwitchEngine", uses: ["APITypes", "Vocabulary"], in: "Core"),
        module(
            "Transactions", uses: ["APITypes", "Antelope", "CZlib", "Raft", "ReplicatedState", "Vocabulary"], in: "Core"
        ),
        module(
            "Queue", uses: ["APITypes", "Antelope", "Keys", "Raft", "ReplicatedState", "Transactions", "Vocabulary"],
            in: "Core"),
        module("Checks", uses: ["APITypes", "Vocabulary"], in: "Core"),
        module("Networking", uses: ["POSIX", "Vocabulary"], in: "IO"),
        module("Transport", uses: ["Configuration", "Networking", "POSIX", "Raft", "Vocabulary"], in: "IO"),
        module("HTTP", uses: ["Networking", "Vocabulary"], in: "IO"),
        module("NodeosAPI", uses: ["Antelope", "HTTP", "Keys", "Vocabulary"], in: "IO"),
        module(
            "Gate",
            uses: [
                "APITypes", "Antelope", "Configuration", "Guard", "HTTP", "Keys", "Networking", "NodeosAPI", "Raft",
                "Transactions", "Vocabulary",
            ], in: "IO"),
        module("CommandKit", uses: ["APITypes", "CZlib", "Configuration", "POSIX", "Vocabulary"], in: "Tools"),
        module(
            "Operations",
            uses: [
                "APITypes", "Antelope", "ChainFiles", "Checks", "CommandKit", "Configuration", "HTTP", "Networking",
                "SwitchEngine", "Transport", "Vocabulary",
            ], in: "Tools"),
        program(
            "fuzz",
            uses: [
                "APITypes", "Antelope", "ChainFiles", "Checks", "CommandKit", "Configuration", "Gate", "HTTP", "Keys",
                "NodeosAPI", "Operations", "Queue", "Raft", "ReplicatedState", "Transactions", "Transport",
                "Vocabulary",
            ]),
    ],
    swiftLanguageModes: [.v6]
)
