// swift-tools-version: 6.2
// prodha: high availability for block producers of EOSIO-style chains.
// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import PackageDescription

// Set by CI; elsewhere a newer compiler's new warnings must not break a build.
let strict: [SwiftSetting] =
    Context.environment["PRODHA_STRICT"] == "1" ? [.treatAllWarnings(as: .error)] : []

// Of the test targets these alone, with commas between them, for a build that is soon done.
let areas = (Context.environment["PRODHA_TEST_TARGETS"] ?? "").split(separator: ",").map(String.init)

// Where `Tests/prebuilt.py` has the packages below from an earlier build: a library of them, then flags that find their modules,
// one a line.
let prebuilt = (Context.environment["PRODHA_PREBUILT"] ?? "").split(separator: "\n").map(String.init)

func product(_ name: String, _ package: String) -> Target.Dependency { .product(name: name, package: package) }

// The layers, bottom to top. A layer depends on layers above it in this list only; Tests/Unit/LayersTests checks that.
let layers: [Target] = [
    .target(name: "POSIX"),
    .target(name: "Vocabulary"),
    .target(name: "API", dependencies: ["Vocabulary"]),
    .target(name: "Checks", dependencies: ["API"]),
    .target(name: "Raft", dependencies: [product("DequeModule", "swift-collections")]),
    .target(name: "Antelope", dependencies: ["Vocabulary", product("Crypto", "swift-crypto")]),
    .systemLibrary(name: "CZlib", providers: [.apt(["zlib1g-dev"])]),
    .systemLibrary(name: "CZstd", providers: [.apt(["libzstd-dev"])]),
    .target(
        name: "ChainFiles",
        dependencies: ["API", "Antelope", "CZlib", "CZstd", "POSIX", "Vocabulary", product("Crypto", "swift-crypto")]),
    .systemLibrary(name: "CSecp256k1", providers: [.apt(["libsecp256k1-dev"])]),
    .target(
        name: "Keys",
        dependencies: ["Antelope", "CSecp256k1", "POSIX", "Vocabulary", product("Crypto", "swift-crypto")]),
    .systemLibrary(name: "CYAML", providers: [.apt(["libyaml-dev"])]),
    .target(name: "Configuration", dependencies: ["API", "Antelope", "CYAML", "Keys", "POSIX", "Vocabulary"]),
    .target(name: "ProducerHA", dependencies: ["Antelope", "Raft", "Vocabulary"]),
    .target(name: "Leadership", dependencies: ["Antelope", "ProducerHA", "Raft", "Vocabulary"]),
    .target(
        name: "Guard",
        dependencies: [
            "Antelope", "Keys", "Leadership", "ProducerHA", "Raft", "Vocabulary",
            product("DequeModule", "swift-collections"),
        ]),
    .target(name: "Failover", dependencies: ["API", "Vocabulary"]),
    .target(
        name: "RegionRules", dependencies: ["API", "Antelope", "Failover", "Guard", "ProducerHA", "Raft", "Vocabulary"]),
    .target(name: "Slots", dependencies: ["API", "Antelope", "Guard", "ProducerHA", "Raft"]),
    .systemLibrary(name: "CSQLite", providers: [.apt(["libsqlite3-dev"])]),
    .target(
        name: "Storage",
        dependencies: ["CSQLite", "POSIX", "ProducerHA", "Raft", product("NIOConcurrencyHelpers", "swift-nio")]),
    .target(
        name: "Names",
        dependencies: [
            "POSIX", "Vocabulary", product("NIOConcurrencyHelpers", "swift-nio"), product("NIOCore", "swift-nio"),
            product("NIOPosix", "swift-nio"),
        ]),
    .target(
        name: "Pacing",
        dependencies: [
            product("DequeModule", "swift-collections"), product("NIOConcurrencyHelpers", "swift-nio"),
            product("NIOCore", "swift-nio"), product("NIOPosix", "swift-nio"),
        ]),
    .target(
        name: "Transport",
        dependencies: [
            "Configuration", "Names", "POSIX", "Pacing", "Raft", "Vocabulary",
            product("DequeModule", "swift-collections"),
            product("Logging", "swift-log"), product("NIOConcurrencyHelpers", "swift-nio"),
            product("NIOCore", "swift-nio"), product("NIOPosix", "swift-nio"), product("NIOSSL", "swift-nio-ssl"),
            product("NIOTLS", "swift-nio"), product("SwiftASN1", "swift-asn1"),
        ]),
    .target(
        name: "HTTP",
        dependencies: [
            "Names", "POSIX", "Pacing", "Vocabulary", product("Logging", "swift-log"), product("NIOCore", "swift-nio"),
            product("NIOPosix", "swift-nio"),
            product("NIOHTTP1", "swift-nio"), product("NIOTLS", "swift-nio"), product("NIOSSL", "swift-nio-ssl"),
            product("NIOConcurrencyHelpers", "swift-nio"),
        ]),
    .target(
        name: "NodeosAPI",
        dependencies: [
            "Antelope", "Guard", "HTTP", "Keys", "Vocabulary", product("NIOCore", "swift-nio"),
            product("NIOHTTP1", "swift-nio"),
        ]),
    .target(
        name: "Transactions",
        dependencies: [
            "API", "Antelope", "CZlib", "ProducerHA", "Raft", product("DequeModule", "swift-collections"),
            product("HeapModule", "swift-collections"),
        ]),
    .target(
        name: "Gate",
        dependencies: [
            "API", "Antelope", "Configuration", "Guard", "HTTP", "Keys", "Names", "NodeosAPI", "Pacing", "ProducerHA",
            "Raft",
            "Transactions", "Transport", "Vocabulary",
            product("DequeModule", "swift-collections"),
            product("Logging", "swift-log"), product("NIOCore", "swift-nio"), product("NIOPosix", "swift-nio"),
            product("NIOHTTP1", "swift-nio"), product("NIOConcurrencyHelpers", "swift-nio"),
        ]),
    .target(
        name: "Queue",
        dependencies: [
            "API", "Antelope", "Keys", "ProducerHA", "Raft", "Transactions", "Vocabulary",
            product("DequeModule", "swift-collections"),
        ]),
    .systemLibrary(name: "CRabbitMQ", providers: [.apt(["librabbitmq-dev"])]),
    .target(
        name: "AMQP",
        dependencies: [
            "CRabbitMQ", "Configuration", "Names", "POSIX", "Queue", "Vocabulary", product("Logging", "swift-log"),
            product("NIOConcurrencyHelpers", "swift-nio"),
            product("NIOCore", "swift-nio"),
        ]),
    .target(
        name: "Node",
        dependencies: [
            "AMQP", "API", "Antelope", "ChainFiles", "Checks", "Configuration", "Gate", "HTTP", "Keys", "Leadership",
            "NodeosAPI", "POSIX",
            "Pacing", "ProducerHA", "Queue", "Raft", "RegionRules", "Slots", "Storage", "Transactions", "Transport",
            "Vocabulary",
            product("DequeModule", "swift-collections"),
            product("Logging", "swift-log"),
            product("NIOCore", "swift-nio"), product("NIOPosix", "swift-nio"), product("NIOSSL", "swift-nio-ssl"),
            product("NIOConcurrencyHelpers", "swift-nio"), product("NIOEmbedded", "swift-nio"),
        ]),
    .target(
        name: "Operations",
        dependencies: [
            "API", "Antelope", "CZlib", "ChainFiles", "Checks", "Configuration", "Failover", "HTTP", "Keys", "Names",
            "POSIX", "Transport", "Vocabulary",
            product("Crypto", "swift-crypto"),
            product("NIOConcurrencyHelpers", "swift-nio"), product("NIOCore", "swift-nio"),
            product("NIOPosix", "swift-nio"), product("NIOHTTP1", "swift-nio"), product("NIOSSL", "swift-nio-ssl"),
        ]),
    .target(
        name: "Setup",
        dependencies: [
            "API", "Antelope", "ChainFiles", "Checks", "Configuration", "HTTP", "Keys", "NodeosAPI", "Operations",
            "POSIX", "Vocabulary",
            product("Crypto", "swift-crypto"), product("SwiftASN1", "swift-asn1"),
            product("X509", "swift-certificates"), product("NIOConcurrencyHelpers", "swift-nio"),
            product("NIOCore", "swift-nio"), product("NIOPosix", "swift-nio"),
        ], resources: [.embedInCode("../../Config/alerts.yaml")]),
    .target(
        name: "Lab",
        dependencies: [
            "API", "Antelope", "HTTP", "Keys", "NodeosAPI", "Operations", "POSIX", "Vocabulary",
            product("ArgumentParser", "swift-argument-parser"), product("NIOConcurrencyHelpers", "swift-nio"),
            product("NIOCore", "swift-nio"), product("NIOHTTP1", "swift-nio"), product("NIOPosix", "swift-nio"),
        ],
        resources: [
            .embedInCode("Local/Nodeos/config.ini"), .embedInCode("Local/Nodeos/genesis.json"),
        ]),
    .systemLibrary(name: "CReadline", providers: [.apt(["libreadline-dev"])]),
    .target(name: "CLineEditor", dependencies: ["CReadline"], linkerSettings: [.linkedLibrary("readline")]),
    .target(
        name: "Console",
        dependencies: [
            "API", "CLineEditor", "Checks", "Operations", "POSIX", "Vocabulary",
            product("ArgumentParser", "swift-argument-parser"),
            product("NIOConcurrencyHelpers", "swift-nio"),
            product("NIOCore", "swift-nio"), product("NIOPosix", "swift-nio"),
        ]),
    .plugin(name: "CommitStamp", capability: .buildTool(), path: "Sources/CommitStamp"),
    .executableTarget(
        name: "prodha",
        dependencies: [
            "API", "Checks", "Configuration", "Console", "Lab", "Node", "Operations", "POSIX", "Setup", "Vocabulary",
            product("ArgumentParser", "swift-argument-parser"),
        ], plugins: ["CommitStamp"]),
]

let tests: [Target] = [
    .target(name: "Repository", path: "Tests/Support/Repository"),
    .target(name: "LongProofs", path: "Tests/Support/LongProofs"),
    .target(name: "CSerialTests", path: "Tests/Support/CSerialTests"),
    .testTarget(name: "LayersTests", dependencies: ["CSerialTests", "Repository"]),
    .testTarget(name: "ConfigurationTests", dependencies: ["Configuration", "Repository"]),
    .testTarget(name: "AntelopeTests", dependencies: ["Antelope", "Raft"], resources: [.copy("Fixtures")]),
    .target(name: "KeyRecovery", dependencies: ["Antelope", "CSecp256k1", "Keys"], path: "Tests/Support/KeyRecovery"),
    .testTarget(
        name: "KeysTests",
        dependencies: ["Antelope", "KeyRecovery", "Keys", "Repository", product("Crypto", "swift-crypto")]),
    .testTarget(
        name: "NamesTests",
        dependencies: [
            "Names", "Vocabulary", product("NIOConcurrencyHelpers", "swift-nio"), product("NIOCore", "swift-nio"),
            product("NIOPosix", "swift-nio"),
        ]),
    .testTarget(
        name: "PacingTests",
        dependencies: [
            "Pacing", product("NIOConcurrencyHelpers", "swift-nio"), product("NIOCore", "swift-nio"),
            product("NIOEmbedded", "swift-nio"), product("NIOPosix", "swift-nio"),
        ]),
    .testTarget(
        name: "TransportTests",
        dependencies: [
            "Configuration", "Names", "Pacing", "Transport", "Raft", product("Logging", "swift-log"),
            product("NIOConcurrencyHelpers", "swift-nio"), product("NIOCore", "swift-nio"),
            product("NIOEmbedded", "swift-nio"),
            product("NIOPosix", "swift-nio"), product("NIOSSL", "swift-nio-ssl"),
        ]),
    .testTarget(
        name: "HTTPTests",
        dependencies: [
            "HTTP", "Pacing", product("Logging", "swift-log"), product("NIOConcurrencyHelpers", "swift-nio"),
            product("NIOCore", "swift-nio"), product("NIOEmbedded", "swift-nio"), product("NIOHTTP1", "swift-nio"),
            product("NIOPosix", "swift-nio"),
        ]),
    .target(
        name: "Simulation",
        dependencies: [
            "API", "Antelope", "Failover", "Guard", "ProducerHA", "Raft", "RegionRules", "SimulatedDisk", "Storage",
            "Transactions", "Vocabulary",
        ], path: "Tests/Simulation/Replicas"),
    .target(
        name: "ChainSimulation",
        dependencies: [
            "API", "Antelope", "Checks", "Failover", "Guard", "Keys", "Leadership", "NodeosFaults", "Operations",
            "ProducerHA", "Queue", "Raft",
            "RegionRules", "Simulation", "Slots", "Transactions", "Vocabulary",
        ], path: "Tests/Simulation/Chain"),
    .testTarget(
        name: "SimulationTests", dependencies: ["ChainSimulation", "LongProofs", "Simulation"],
        path: "Tests/Simulation/SimulationTests"),
    .target(name: "Scenarios", dependencies: ["Raft"], path: "Tests/Simulation/Scenarios/Player"),
    .testTarget(name: "RaftTests", dependencies: ["Raft", "Repository", "Scenarios"]),
    .executableTarget(
        name: "soak",
        dependencies: [
            "ChainSimulation", "Scenarios", "Simulation", product("ArgumentParser", "swift-argument-parser"),
        ],
        path: "Tests/Simulation/Soak"),
    .target(
        name: "ReplicaFixtures", dependencies: ["Antelope", "ProducerHA", "Raft", "Vocabulary"],
        path: "Tests/Support/ReplicaFixtures"),
    .testTarget(
        name: "ProducerHATests",
        dependencies: [
            "API", "Antelope", "Guard", "ProducerHA", "Raft", "RegionRules", "ReplicaFixtures", "Vocabulary",
        ]),
    .testTarget(
        name: "RegionRulesTests",
        dependencies: [
            "API", "Antelope", "Guard", "ProducerHA", "Raft", "RegionRules", "ReplicaFixtures", "Vocabulary",
        ]),
    .testTarget(
        name: "GuardTests",
        dependencies: [
            "API", "Antelope", "Guard", "Keys", "Leadership", "LongProofs", "ProducerHA", "Raft", "ReplicaFixtures",
            "Vocabulary",
        ]),
    .testTarget(
        name: "SlotsTests",
        dependencies: ["API", "Antelope", "Guard", "ProducerHA", "Raft", "ReplicaFixtures", "Slots"]),
    .testTarget(
        name: "NodeosAPITests",
        dependencies: ["Antelope", "Keys", "NodeosAPI", "Vocabulary", product("NIOCore", "swift-nio")]),
    .testTarget(
        name: "LeadershipTests",
        dependencies: ["Antelope", "Leadership", "ProducerHA", "Raft", "ReplicaFixtures", "Vocabulary"]),
    .testTarget(
        name: "GateTests",
        dependencies: [
            "API", "Antelope", "Configuration", "Gate", "Guard", "HTTP", "Harness", "KeyRecovery", "Keys",
            "Pacing", "ProducerHA", "Raft", "Repository", "Vocabulary", product("Logging", "swift-log"),
            product("NIOConcurrencyHelpers", "swift-nio"), product("NIOCore", "swift-nio"),
            product("NIOHTTP1", "swift-nio"), product("NIOPosix", "swift-nio"),
        ]),
    .testTarget(
        name: "TransactionsTests",
        dependencies: [
            "API", "Antelope", "CZlib", "LongProofs", "NodeosFaults", "ProducerHA", "Raft", "Repository",
            "Transactions",
        ]),
    .testTarget(
        name: "QueueTests",
        dependencies: ["Antelope", "Keys", "NodeosFaults", "ProducerHA", "Queue", "Raft", "Transactions", "Vocabulary"]),
    .target(name: "NodeosFaults", dependencies: ["Antelope"], path: "Tests/Support/NodeosFaults"),
    .testTarget(
        name: "NodeTests",
        dependencies: [
            "API", "Antelope", "Configuration", "Guard", "HTTP", "Leadership", "Node", "NodeosAPI", "Pacing",
            "ProducerHA",
            "Raft",
            "RegionRules", "ReplicaFixtures", "Repository", "Slots", "StatusFixtures", "Storage", "Transactions",
            "Transport", "Vocabulary", product("Logging", "swift-log"), product("NIOConcurrencyHelpers", "swift-nio"),
            product("NIOCore", "swift-nio"),
            product("NIOEmbedded", "swift-nio"),
        ]),
    .target(
        name: "FuzzTargets",
        dependencies: [
            "API", "Antelope", "ChainFiles", "Configuration", "Gate", "HTTP", "Keys", "NodeosAPI", "Operations",
            "ProducerHA", "Queue", "Raft",
            "Transactions", "Transport", "Vocabulary",
        ], path: "Fuzz/Targets", exclude: ["Main.swift"]),
    .testTarget(name: "FuzzTests", dependencies: ["FuzzTargets", "Repository"]),
    .testTarget(name: "APITests", dependencies: ["API", "Raft", "Repository", "Vocabulary"]),
    .testTarget(name: "ChecksTests", dependencies: ["API", "Checks", "Operations", "Repository", "StatusFixtures"]),
    .testTarget(name: "FailoverTests", dependencies: ["Failover", "LongProofs", "Raft", "Vocabulary"]),
    .target(
        name: "Harness", dependencies: ["Antelope", "Lab", "Repository", "Vocabulary"], path: "Tests/Support/Harness"),
    .testTarget(name: "HarnessTests", dependencies: ["Harness"], path: "Tests/Support/HarnessTests"),
    .target(
        name: "BrokerHarness",
        dependencies: ["CRabbitMQ", "Harness", product("NIOConcurrencyHelpers", "swift-nio")],
        path: "Tests/Support/BrokerHarness"),
    .testTarget(
        name: "AMQPTests",
        dependencies: [
            "AMQP", "BrokerHarness", "CRabbitMQ", "Configuration", "Harness", "Queue", product("Logging", "swift-log"),
            product("NIOConcurrencyHelpers", "swift-nio"), product("NIOCore", "swift-nio"),
            product("NIOPosix", "swift-nio"),
        ], path: "Tests/System/AMQPTests"),
    // The daemon of a later version, for tests of how versions follow each other.
    .executableTarget(
        name: "prodha-next",
        dependencies: ["Configuration", "Node", "Storage", "Transport", product("NIOCore", "swift-nio")],
        path: "Tests/Support/NextVersion"),
    .testTarget(name: "PackagingTests", dependencies: ["Harness", "Repository"], path: "Tests/System/PackagingTests"),
    .target(name: "CHeldThread", path: "Tests/Support/CHeldThread"),
    .testTarget(
        name: "AcceptanceTests", dependencies: ["API", "Antelope", "CHeldThread", "Harness", "Raft", "Repository"],
        path: "Tests/System/Acceptance"),
    .testTarget(
        name: "NodeosTests",
        dependencies: [
            "Antelope", "BrokerHarness", "Harness", "Keys", "Lab", "NodeosFaults", "Raft", "Repository",
            product("Crypto", "swift-crypto"),
        ],
        path: "Tests/System/Nodeos", exclude: ["README.md", "get-nodeos"]),
    .target(name: "CSimulatedDisk", dependencies: ["CSQLite"], path: "Tests/Support/CSimulatedDisk"),
    .target(name: "SimulatedDisk", dependencies: ["CSimulatedDisk", "CSQLite"], path: "Tests/Support/SimulatedDisk"),
    .testTarget(
        name: "StorageTests",
        dependencies: [
            "Antelope", "CSQLite", "LongProofs", "ProducerHA", "Raft", "SimulatedDisk", "Storage", "Vocabulary",
            product("NIOConcurrencyHelpers", "swift-nio"),
        ]),
    .testTarget(
        name: "LabTests",
        dependencies: [
            "API", "Antelope", "Guard", "HTTP", "Harness", "KeyRecovery", "Keys", "Lab", "Operations", "POSIX",
            "Vocabulary", product("Logging", "swift-log"),
            product("NIOConcurrencyHelpers", "swift-nio"), product("NIOCore", "swift-nio"),
            product("NIOHTTP1", "swift-nio"), product("NIOPosix", "swift-nio"),
        ]),
    .target(
        name: "StatusFixtures", dependencies: ["API", "Configuration", "Operations", "Vocabulary"],
        path: "Tests/Support/StatusFixtures"),
    .testTarget(
        name: "ConsoleTests",
        dependencies: ["API", "Configuration", "Console", "Operations", "StatusFixtures", "Vocabulary"]),
    .testTarget(
        name: "OperationsTests",
        dependencies: [
            "API", "Checks", "Configuration", "Failover", "HTTP", "LongProofs", "Operations", "StatusFixtures",
            "Vocabulary",
            product("Logging", "swift-log"),
            product("NIOConcurrencyHelpers", "swift-nio"), product("NIOCore", "swift-nio"),
            product("NIOHTTP1", "swift-nio"), product("NIOPosix", "swift-nio"),
        ], exclude: ["Snapshots"]),
    .testTarget(
        name: "SetupTests",
        dependencies: [
            "API", "Antelope", "ChainFiles", "Checks", "Configuration", "Keys", "NodeosAPI", "Operations", "POSIX",
            "HTTP", "Raft", "Repository", "Setup", "Vocabulary", product("Logging", "swift-log"),
            product("NIOConcurrencyHelpers", "swift-nio"), product("NIOCore", "swift-nio"),
            product("NIOHTTP1", "swift-nio"), product("NIOPosix", "swift-nio"),
            product("SwiftASN1", "swift-asn1"),
            product("X509", "swift-certificates"),
        ]),
]

// A test target without a path is a unit test.
for target in tests where target.path == nil {
    target.path = "Tests/Unit/\(target.name)"
}

let compiled = (layers + tests).filter { $0.type != .system && $0.type != .plugin }

for target in compiled {
    target.swiftSettings = (target.swiftSettings ?? []) + strict
}

// No block waits for these layers, and their code is a large part of an idle peer's memory.
let small: Set = ["API", "ChainFiles", "Checks", "Configuration", "Console", "Operations", "Setup", "prodha"]
for target in layers where small.contains(target.name) {
    target.swiftSettings?.append(.unsafeFlags(["-Osize"], .when(configuration: .release)))
}

if let library = prebuilt.first {
    // The simulator calls these a few times in a run, or only links them. Optimizing them would take longer than its seeds.
    for target in layers where ["Checks", "Configuration", "HTTP", "Operations", "Transport"].contains(target.name) {
        target.swiftSettings?.append(.unsafeFlags(["-Onone"]))
    }
    for target in compiled {
        target.dependencies.removeAll { if case .productItem = $0 { true } else { false } }
        target.swiftSettings = (target.swiftSettings ?? []) + [.unsafeFlags(Array(prebuilt.dropFirst()))]
        if target.type != .regular {
            target.linkerSettings = (target.linkerSettings ?? []) + [.unsafeFlags([library, "-lstdc++"])]
        }
    }
}

let packages: [Package.Dependency] = [
    .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
    .package(url: "https://github.com/apple/swift-asn1", exact: "1.7.4"),
    .package(url: "https://github.com/apple/swift-certificates", exact: "1.21.1"),
    .package(url: "https://github.com/apple/swift-collections", exact: "1.6.0"),
    .package(url: "https://github.com/apple/swift-crypto", exact: "4.5.2"),
    .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
    .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
    .package(url: "https://github.com/apple/swift-nio-ssl", exact: "2.37.6"),
]

let package = Package(
    name: "prodha",
    products: [.executable(name: "prodha", targets: ["prodha"])],
    dependencies: prebuilt.isEmpty ? packages : [],
    targets: layers + tests.filter { $0.type != .test || areas.isEmpty || areas.contains($0.name) },
    swiftLanguageModes: [.v6]
)
