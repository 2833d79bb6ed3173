// swift-tools-version: 6.2
// prodha: high availability for block producers of EOSIO-style chains.
// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import PackageDescription

// Set by CI; elsewhere a newer compiler's new warnings must not break a build.
let strict: [SwiftSetting] =
    Context.environment["PRODHA_STRICT"] == "1" ? [.treatAllWarnings(as: .error)] : []

// Of the test targets these alone, with commas between them, for a build that is soon done.
let areas = (Context.environment["PRODHA_TEST_TARGETS"] ?? "").split(separator: ",").map(String.init)

// The packages that prodha depends on, and their modules that it imports.
let packages: [(name: String, version: Version, modules: [String])] = [
    ("swift-argument-parser", "1.8.2", ["ArgumentParser"]),
    ("swift-asn1", "1.7.4", ["SwiftASN1"]),
    ("swift-certificates", "1.21.1", ["X509"]),
    ("swift-collections", "1.6.0", ["DequeModule", "HeapModule"]),
    ("swift-crypto", "4.5.2", ["Crypto"]),
    ("swift-log", "1.16.2", ["Logging"]),
    ("swift-nio", "2.101.2", ["NIOConcurrencyHelpers", "NIOCore", "NIOEmbedded", "NIOHTTP1", "NIOPosix", "NIOTLS"]),
    ("swift-nio-ssl", "2.37.6", ["NIOSSL"]),
    ("swift-system", "1.8.1", ["SystemPackage"]),
]

// The six folders below Sources. A module uses only modules that stand before it, and Tests/Unit/LayersTests checks what
// each folder may use.

// The operating system and its C libraries.
let system = folder(
    "Sources/System",
    [
        module("POSIX", uses: ["SystemPackage"]),
        library("CRabbitMQ", apt: "librabbitmq-dev"),
        library("CReadline", apt: "libreadline-dev"),
        library("CSQLite", apt: "libsqlite3-dev"),
        library("CSecp256k1", apt: "libsecp256k1-dev"),
        library("CYAML", apt: "libyaml-dev"),
        library("CZlib", apt: "zlib1g-dev"),
        library("CZstd", apt: "libzstd-dev"),
        module("CLineEditor", uses: ["CReadline"], links: "readline"),
        .plugin(name: "CommitStamp", capability: .buildTool()),
    ])

// Data and its parsers.
let formats = folder(
    "Sources/Formats",
    [
        module("Vocabulary"),
        module("APITypes", uses: ["Vocabulary"]),
        module("Antelope", uses: ["Vocabulary", "Crypto"]),
        module("Keys", uses: ["Antelope", "CSecp256k1", "POSIX", "Vocabulary", "Crypto"]),
        module("Configuration", uses: ["APITypes", "Antelope", "CYAML", "Keys", "POSIX", "Vocabulary"]),
        module("ChainFiles", uses: ["APITypes", "Antelope", "CZlib", "CZstd", "POSIX", "Vocabulary", "Crypto"]),
    ])

// Decisions, without I/O: facts and the time go in, and actions come out.
let core = folder(
    "Sources/Core",
    [
        module("Raft", uses: ["DequeModule"]),
        module("ReplicatedState", uses: ["Antelope", "Raft", "Vocabulary"]),
        module("Leadership", uses: ["Antelope", "Raft", "ReplicatedState", "Vocabulary"]),
        module(
            "Guard", uses: ["Antelope", "Keys", "Leadership", "Raft", "ReplicatedState", "Vocabulary", "DequeModule"]),
        module("SwitchEngine", uses: ["APITypes", "Vocabulary"]),
        module(
            "RegionRules",
            uses: ["APITypes", "Antelope", "Guard", "Raft", "ReplicatedState", "SwitchEngine", "Vocabulary"]),
        module("Slots", uses: ["APITypes", "Antelope", "Guard", "Raft", "ReplicatedState", "Vocabulary"]),
        module(
            "Transactions",
            uses: [
                "APITypes", "Antelope", "CZlib", "Raft", "ReplicatedState", "Vocabulary", "DequeModule", "HeapModule",
            ]),
        module(
            "Queue",
            uses: [
                "APITypes", "Antelope", "Keys", "Raft", "ReplicatedState", "Transactions", "Vocabulary", "DequeModule",
            ]),
        module("Checks", uses: ["APITypes", "Vocabulary"]),
    ])

// Sockets and disks.
let io = folder(
    "Sources/IO",
    [
        module(
            "Networking", uses: ["POSIX", "Vocabulary", "DequeModule", "NIOConcurrencyHelpers", "NIOCore", "NIOPosix"]),
        module("Storage", uses: ["Antelope", "CSQLite", "POSIX", "Raft", "ReplicatedState", "NIOConcurrencyHelpers"]),
        module(
            "Transport",
            uses: [
                "Configuration", "Networking", "POSIX", "Raft", "Vocabulary", "DequeModule", "Logging",
                "NIOConcurrencyHelpers", "NIOCore", "NIOPosix", "NIOSSL", "NIOTLS", "SwiftASN1",
            ]),
        module(
            "HTTP",
            uses: [
                "Networking", "Vocabulary", "Logging", "NIOConcurrencyHelpers", "NIOCore", "NIOHTTP1",
                "NIOPosix", "NIOSSL", "NIOTLS",
            ]),
        module("NodeosAPI", uses: ["Antelope", "HTTP", "Keys", "Vocabulary", "NIOCore", "NIOHTTP1"]),
        module(
            "Gate",
            uses: [
                "APITypes", "Antelope", "Configuration", "Guard", "HTTP", "Keys", "Networking", "NodeosAPI", "Raft",
                "Transactions", "Vocabulary", "DequeModule", "Logging", "NIOConcurrencyHelpers", "NIOCore", "NIOHTTP1",
                "NIOPosix",
            ]),
        module(
            "AMQP",
            uses: [
                "CRabbitMQ", "Configuration", "Networking", "POSIX", "Queue", "Vocabulary", "Logging",
                "NIOConcurrencyHelpers", "NIOCore",
            ]),
    ])

// `prodha run`.
let daemon = folder(
    "Sources/Daemon",
    [
        module(
            "PeerDaemon",
            uses: [
                "AMQP", "APITypes", "Antelope", "ChainFiles", "Checks", "Configuration", "Gate", "Guard", "HTTP",
                "Keys", "Leadership", "Networking", "NodeosAPI", "POSIX", "Queue", "Raft", "RegionRules",
                "ReplicatedState", "Slots", "Storage", "Transactions", "Transport", "Vocabulary", "DequeModule",
                "Logging", "NIOConcurrencyHelpers", "NIOCore", "NIOEmbedded", "NIOHTTP1", "NIOPosix", "NIOSSL",
            ])
    ])

// The other commands, and the program.
let tools = folder(
    "Sources/Tools",
    [
        module("CommandKit", uses: ["APITypes", "CZlib", "Configuration", "POSIX", "Vocabulary"]),
        module(
            "Operations",
            uses: [
                "APITypes", "Antelope", "ChainFiles", "Checks", "CommandKit", "Configuration", "HTTP", "Networking",
                "SwitchEngine", "Transport", "Vocabulary", "Crypto", "NIOConcurrencyHelpers", "NIOCore",
                "NIOHTTP1", "NIOPosix", "NIOSSL",
            ]),
        module(
            "Setup",
            uses: [
                "APITypes", "Antelope", "ChainFiles", "Checks", "CommandKit", "Configuration", "HTTP", "Keys",
                "Networking", "NodeosAPI", "Operations", "POSIX", "Vocabulary", "Crypto", "NIOConcurrencyHelpers",
                "NIOCore", "NIOPosix", "SwiftASN1", "X509",
            ], resources: [.embedInCode("../../../Config/alerts.yaml")]),
        module(
            "Restore",
            uses: [
                "APITypes", "Antelope", "ChainFiles", "Checks", "CommandKit", "Configuration", "NodeosAPI",
                "Operations", "POSIX", "Setup", "Vocabulary", "NIOConcurrencyHelpers",
            ]),
        module(
            "DemoAndBench",
            uses: [
                "APITypes", "Antelope", "CommandKit", "HTTP", "Keys", "NodeosAPI", "Operations", "POSIX", "Vocabulary",
                "ArgumentParser", "NIOConcurrencyHelpers", "NIOCore", "NIOHTTP1", "NIOPosix",
            ], resources: [.embedInCode("Local/Nodeos/config.ini"), .embedInCode("Local/Nodeos/genesis.json")]),
        module(
            "Console",
            uses: [
                "APITypes", "CLineEditor", "Checks", "CommandKit", "Operations", "POSIX", "Vocabulary",
                "ArgumentParser", "NIOConcurrencyHelpers", "NIOCore", "NIOPosix",
            ]),
        program(
            "prodha",
            uses: [
                "APITypes", "Checks", "CommandKit", "Configuration", "Console", "DemoAndBench", "Operations", "POSIX",
                "PeerDaemon", "Restore", "Setup", "Vocabulary", "ArgumentParser",
            ], plugins: ["CommitStamp"]),
    ])

let layers = [system, formats, core, io, daemon, tools].flatMap(\.self)

// The unit tests, in the same folders.
let posixTests = folder("Tests/Unit/System", [tests("POSIXTests", uses: ["POSIX", "ScratchFiles"])])

let formatsTests = folder(
    "Tests/Unit/Formats",
    [
        tests("APITypesTests", uses: ["APITypes", "Raft", "Repository", "Vocabulary"]),
        tests("AntelopeTests", uses: ["Antelope", "Raft", "Vocabulary"], resources: [.copy("Fixtures")]),
        tests("KeysTests", uses: ["Antelope", "KeyRecovery", "Keys", "Repository", "Crypto"]),
        tests("ConfigurationTests", uses: ["APITypes", "Configuration", "Keys", "Repository", "Vocabulary"]),
    ])

let coreTests = folder(
    "Tests/Unit/Core",
    [
        tests("RaftTests", uses: ["Raft", "Repository", "Scenarios"]),
        tests(
            "ReplicatedStateTests",
            uses: ["Antelope", "Guard", "Raft", "ReplicaFixtures", "ReplicatedState", "Vocabulary"]),
        tests(
            "LeadershipTests",
            uses: ["Antelope", "Leadership", "Raft", "ReplicaFixtures", "ReplicatedState", "Vocabulary"]),
        tests(
            "GuardTests",
            uses: [
                "Antelope", "Checks", "Guard", "Keys", "Leadership", "LongProofs", "Raft", "ReplicaFixtures",
                "ReplicatedState",
                "Vocabulary",
            ]),
        tests("SwitchEngineTests", uses: ["LongProofs", "Raft", "SwitchEngine", "Vocabulary"]),
        tests(
            "RegionRulesTests",
            uses: [
                "APITypes", "Antelope", "Guard", "Raft", "RegionRules", "ReplicaFixtures", "ReplicatedState",
                "Vocabulary",
            ]),
        tests(
            "SlotsTests",
            uses: [
                "APITypes", "Antelope", "Guard", "Raft", "ReplicaFixtures", "ReplicatedState", "Slots", "Vocabulary",
            ]),
        tests(
            "TransactionsTests",
            uses: [
                "APITypes", "Antelope", "Deflate", "LongProofs", "NodeosFaults", "Raft", "ReplicatedState",
                "Repository", "Transactions", "Vocabulary", "HeapModule",
            ]),
        tests(
            "QueueTests",
            uses: [
                "APITypes", "Antelope", "Keys", "NodeosFaults", "Queue", "Raft", "ReplicatedState", "Transactions",
                "Vocabulary",
            ]),
        tests(
            "ChecksTests",
            uses: ["APITypes", "Checks", "CommandKit", "Operations", "Repository", "StatusFixtures", "Vocabulary"]),
    ])

let ioTests = folder(
    "Tests/Unit/IO",
    [
        tests(
            "NetworkingTests",
            uses: [
                "DemoAndBench", "Networking", "Vocabulary", "NIOConcurrencyHelpers", "NIOCore", "NIOEmbedded",
                "NIOPosix",
            ]),
        tests(
            "StorageTests",
            uses: [
                "Antelope", "CSQLite", "LongProofs", "Raft", "ReplicatedState", "SimulatedDisk", "Storage",
                "Vocabulary", "NIOConcurrencyHelpers",
            ]),
        tests(
            "TransportTests",
            uses: [
                "Configuration", "DemoAndBench", "Networking", "Raft", "Transport", "Vocabulary", "Logging",
                "NIOConcurrencyHelpers", "NIOCore", "NIOPosix", "NIOSSL",
            ]),
        tests(
            "HTTPTests",
            uses: [
                "DemoAndBench", "HTTP", "Networking", "Vocabulary", "Logging", "NIOConcurrencyHelpers", "NIOCore",
                "NIOEmbedded", "NIOHTTP1", "NIOPosix",
            ]),
        tests("NodeosAPITests", uses: ["Antelope", "Keys", "NodeosAPI", "Vocabulary", "NIOCore"]),
        tests(
            "GateTests",
            uses: [
                "APITypes", "Antelope", "Configuration", "DemoAndBench", "Gate", "Guard", "HTTP", "Harness",
                "KeyRecovery", "Keys", "Networking", "Raft", "Repository", "Vocabulary", "Logging",
                "NIOConcurrencyHelpers", "NIOCore", "NIOHTTP1", "NIOPosix",
            ]),
    ])

let daemonTests = folder(
    "Tests/Unit/Daemon",
    [
        tests(
            "PeerDaemonTests",
            uses: [
                "APITypes", "Antelope", "Checks", "Configuration", "Gate", "Guard", "HTTP", "Keys", "Leadership",
                "Networking", "NodeosAPI", "PeerDaemon", "Raft", "RegionRules", "ReplicaFixtures", "ReplicatedState",
                "Repository", "Slots", "StatusFixtures", "Storage", "Transactions", "Transport", "Vocabulary",
                "DequeModule", "Logging", "NIOConcurrencyHelpers", "NIOCore", "NIOEmbedded", "NIOHTTP1", "NIOPosix",
            ])
    ])

let toolsTests = folder(
    "Tests/Unit/Tools",
    [
        tests(
            "CommandKitTests",
            uses: [
                "APITypes", "CommandKit", "Configuration", "Operations", "POSIX", "Repository", "ScratchFiles",
                "Vocabulary",
            ]),
        tests(
            "OperationsTests",
            uses: [
                "APITypes", "Checks", "CommandKit", "Configuration", "DemoAndBench", "HTTP", "LongProofs", "Operations",
                "ScratchFiles", "StatusFixtures", "SwitchEngine", "Vocabulary", "Logging", "NIOConcurrencyHelpers",
                "NIOCore", "NIOHTTP1", "NIOPosix",
            ], exclude: ["Snapshots"]),
        tests(
            "SetupTests",
            uses: [
                "APITypes", "Antelope", "Checks", "CommandKit", "Configuration", "Keys", "Networking", "NodeosAPI",
                "Operations",
                "POSIX", "Repository", "ScratchFiles", "Setup", "StatusFixtures", "Vocabulary", "NIOConcurrencyHelpers",
                "NIOCore", "NIOPosix", "SwiftASN1", "X509",
            ]),
        tests(
            "RestoreTests",
            uses: [
                "APITypes", "Antelope", "ChainFiles", "Checks", "CommandKit", "HTTP", "Operations", "Raft", "Restore",
                "ScratchFiles", "Setup", "Vocabulary", "Logging", "NIOConcurrencyHelpers", "NIOCore", "NIOHTTP1",
                "NIOPosix",
            ]),
        tests(
            "DemoAndBenchTests",
            uses: [
                "APITypes", "Antelope", "CommandKit", "DemoAndBench", "Guard", "HTTP", "Harness", "KeyRecovery", "Keys",
                "Operations", "POSIX", "Vocabulary", "Logging", "NIOConcurrencyHelpers", "NIOCore", "NIOHTTP1",
                "NIOPosix",
            ]),
        tests(
            "ConsoleTests",
            uses: [
                "APITypes", "Checks", "CommandKit", "Console", "Operations", "StatusFixtures", "Vocabulary",
                "ArgumentParser",
            ]),
    ])

// Of the sources as a whole.
let sourcesTests = folder(
    "Tests/Unit",
    [
        tests("LayersTests", uses: ["CSerialTests", "Repository"]),
        module(
            "FuzzTargets",
            uses: [
                "APITypes", "Antelope", "ChainFiles", "Checks", "CommandKit", "Configuration", "Gate", "HTTP", "Keys",
                "NodeosAPI", "Operations", "Queue", "Raft", "ReplicatedState", "Transactions", "Transport",
                "Vocabulary", "Logging", "NIOCore", "NIOEmbedded", "NIOHTTP1",
            ], in: "Fuzz/Targets", exclude: ["Main.swift"]),
        tests("FuzzTests", uses: ["FuzzTargets", "Repository"]),
    ])

let simulation = [
    module("Scenarios", uses: ["Raft"], in: "Tests/Simulation/Scenarios/Player"),
    module(
        "Simulation",
        uses: [
            "APITypes", "Antelope", "Guard", "Raft", "RegionRules", "ReplicatedState", "SimulatedDisk", "Storage",
            "SwitchEngine", "Transactions", "Vocabulary",
        ], in: "Tests/Simulation/Replicas"),
    module(
        "ChainSimulation",
        uses: [
            "APITypes", "Antelope", "Checks", "Guard", "Keys", "Leadership", "NodeosFaults", "Operations", "Queue",
            "Raft", "RegionRules", "ReplicatedState", "Simulation", "Slots", "SwitchEngine", "Transactions",
            "Vocabulary",
        ], in: "Tests/Simulation/Chain"),
    tests(
        "SimulationTests", uses: ["Antelope", "ChainSimulation", "LongProofs", "Raft", "Simulation"],
        in: "Tests/Simulation/SimulationTests"
    ),
    program(
        "soak", uses: ["ChainSimulation", "Scenarios", "Simulation", "ArgumentParser"], in: "Tests/Simulation/Soak"),
]

let systemTests = [
    tests("SmokeTests", uses: ["Antelope", "DemoAndBench", "Harness"], in: "Tests/System/SmokeTests"),
    tests(
        "StoredFormsTests",
        uses: [
            "APITypes", "Antelope", "ChainFiles", "Checks", "CommandKit", "Configuration", "Console", "DemoAndBench",
            "Harness", "Keys", "Operations", "PeerDaemon", "Raft", "ReplicatedState", "Restore", "Setup",
            "StatusFixtures", "Storage", "Vocabulary",
        ], in: "Tests/System/StoredFormsTests"),
    tests(
        "AcceptanceTests",
        uses: ["APITypes", "Antelope", "CHeldThread", "DemoAndBench", "Harness", "Raft", "Repository"],
        in: "Tests/System/Acceptance"),
    tests(
        "NodeosTests",
        uses: [
            "Antelope", "BrokerHarness", "Deflate", "DemoAndBench", "Harness", "Keys", "NodeosFaults", "Raft",
            "Repository", "Vocabulary", "Crypto",
        ], in: "Tests/System/Nodeos", exclude: ["README.md", "get-nodeos"]),
    tests(
        "AMQPTests",
        uses: [
            "AMQP", "BrokerHarness", "Configuration", "DemoAndBench", "Harness", "Queue", "Vocabulary", "Logging",
            "NIOConcurrencyHelpers", "NIOCore", "NIOPosix",
        ], in: "Tests/System/AMQPTests"),
    tests("PackagingTests", uses: ["DemoAndBench", "Harness", "Repository"], in: "Tests/System/PackagingTests"),
]

let support = folder(
    "Tests/Support",
    [
        module("Repository"),
        module("LongProofs"),
        module("Deflate", uses: ["CZlib"]),
        module("ScratchFiles", uses: ["Vocabulary"]),
        module("CSerialTests"),
        module("CHeldThread"),
        module("CSimulatedDisk", uses: ["CSQLite"]),
        module("SimulatedDisk", uses: ["CSimulatedDisk"]),
        module("KeyRecovery", uses: ["Antelope", "CSecp256k1", "Keys"]),
        module("NodeosFaults", uses: ["Antelope"]),
        module("ReplicaFixtures", uses: ["Antelope", "Raft", "ReplicatedState", "Vocabulary"]),
        module("StatusFixtures", uses: ["APITypes", "Checks", "Configuration", "Operations", "Vocabulary"]),
        module("Harness", uses: ["Antelope", "DemoAndBench", "Keys", "Repository", "Vocabulary", "Crypto"]),
        module("BrokerHarness", uses: ["CRabbitMQ", "DemoAndBench", "Harness", "NIOConcurrencyHelpers"]),
        tests("HarnessTests", uses: ["DemoAndBench", "Harness"]),
        // The daemon of a later version, for tests of how versions follow each other.
        program(
            "prodha-next", uses: ["Configuration", "PeerDaemon", "Storage", "Transport", "NIOCore"],
            in: "Tests/Support/NextVersion"),
    ])

let testTargets = [
    posixTests, formatsTests, coreTests, ioTests, daemonTests, toolsTests, sourcesTests, simulation, systemTests,
    support,
].flatMap(\.self)

let compiled = (layers + testTargets).filter { $0.type != .system && $0.type != .plugin }

for target in compiled {
    // With this feature a file sees only the members of the modules that it imports itself.
    target.swiftSettings = [.enableUpcomingFeature("MemberImportVisibility")] + strict
}

// No block waits for these layers, and their code is a large part of an idle peer's memory.
let small: Set = [
    "APITypes", "ChainFiles", "Checks", "CommandKit", "Configuration", "Console", "Operations", "Restore", "Setup",
    "prodha",
]
for target in layers where small.contains(target.name) {
    target.swiftSettings?.append(.unsafeFlags(["-Osize"], .when(configuration: .release)))
}

let package = Package(
    name: "prodha",
    products: [.executable(name: "prodha", targets: ["prodha"])],
    dependencies: packages.map { .package(url: "https://github.com/apple/\($0.name)", exact: $0.version) },
    targets: layers + testTargets.filter { $0.type != .test || areas.isEmpty || areas.contains($0.name) },
    swiftLanguageModes: [.v6]
)

/// Gives each target without a path the folder of its name below `path`.
func folder(_ path: String, _ targets: [Target]) -> [Target] {
    for target in targets where target.path == nil { target.path = "\(path)/\(target.name)" }
    return targets
}

@MainActor func dependencies(_ modules: [String]) -> [Target.Dependency] {
    modules.map { name in
        packages.first { $0.modules.contains(name) }.map { .product(name: name, package: $0.name) }
            ?? .target(name: name)
    }
}

@MainActor func module(
    _ name: String, uses modules: [String] = [], in path: String? = nil, exclude: [String] = [],
    resources: [Resource]? = nil,
    links library: String? = nil
) -> Target {
    .target(
        name: name, dependencies: dependencies(modules), path: path, exclude: exclude, resources: resources,
        linkerSettings: library.map { [.linkedLibrary($0)] })
}

@MainActor func program(
    _ name: String, uses modules: [String], in path: String? = nil, plugins: [Target.PluginUsage]? = nil
) -> Target {
    .executableTarget(name: name, dependencies: dependencies(modules), path: path, plugins: plugins)
}

@MainActor func tests(
    _ name: String, uses modules: [String], in path: String? = nil, exclude: [String] = [], resources: [Resource]? = nil
) -> Target {
    .testTarget(name: name, dependencies: dependencies(modules), path: path, exclude: exclude, resources: resources)
}

/// A C library of the system.
func library(_ name: String, apt package: String) -> Target {
    .systemLibrary(name: name, providers: [.apt([package])])
}
