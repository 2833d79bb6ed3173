// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

// The values that Leap 4.1 and Spring 1.2 accept, from the declarations and checks in their plugins.

extension NodeosOptions {
    /// The words of an option that takes one of several.
    static let choices: [String: [String]] = [
        "database-map-mode": ["mapped", "mapped_private", "heap", "locked"],
        "read-mode": ["head", "irreversible", "speculative"],
        "validation-mode": ["full", "light"],
        "wasm-runtime": ["eos-vm-jit", "eos-vm", "eos-vm-oc", "eos-vm-oc-forced"],
    ]

    /// Options whose values are names of accounts.
    static let accountLists: Set<String> = [
        "actor-blacklist", "actor-whitelist", "contract-blacklist", "contract-whitelist",
        "disable-subjective-account-billing", "greylist-account", "producer-name", "profile-account",
        "sender-bypass-whiteblacklist", "trusted-producer",
    ]

    /// Options whose default is a text. appbase converts their values to the locale "C", to compare them with the default.
    static let asciiOnly: Set<String> = [
        "agent-name", "allowed-connection", "blocks-dir", "eos-vm-oc-whitelist", "finalizers-dir",
        "http-server-address",
        "p2p-listen-endpoint", "peer-log-format", "prometheus-exporter-address", "protocol-features-dir",
        "signature-provider", "snapshots-dir", "state-dir", "state-history-dir", "state-history-endpoint", "trace-dir",
    ]

    /// The numbers that nodeos accepts for an option. An unsigned option takes a negative number as a very large one.
    static func range(of name: String) -> ClosedRange<Int> {
        let (short, long) = (Int(UInt16.max), Int(UInt32.max))
        return switch name {
        case "chain-threads", "http-threads", "net-threads", "incoming-transaction-queue-size-mb": 1...short
        case "vote-threads": 0...short
        case "greylist-limit": 1...1000
        case "max-block-cpu-usage-threshold-us": 0...499_999
        case "produce-block-offset-ms": 0...5999
        case "resource-monitor-interval-seconds": 1...300
        case "resource-monitor-space-threshold": 6...99
        case "resource-monitor-warning-interval": 1...450
        case "signature-cpu-billable-pct": 0...100
        case "subjective-account-decay-time-minutes", "subjective-account-max-failures-window-size": 1...long
        case "p2p-keepalive-interval-ms": 1...largestNumber
        case "http-max-bytes-in-flight-mb", "http-max-response-time-ms": -1...Int.max
        case "connection-cleanup-period", "http-max-in-flight-requests", "keosd-provider-timeout",
            "max-irreversible-block-age", "max-transaction-time", "p2p-max-nodes-per-host", "subjective-cpu-leeway-us":
            Int(Int32.min)...largestNumber
        case _ where name.hasSuffix("-mb") || name.hasSuffix("-gb") || name.hasSuffix("-duration-sec"):
            Int.min...Int.max
        default: -long...long
        }
    }
}

extension NodeosConfigRules {
    func checkValue(_ entry: Entry, _ kind: NodeosOptions.Kind) {
        let refusal = "nodeos does not start with \(entry.value.quoted)"
        if kind == .flag, NodeosOptions.flag(entry.value) == nil {
            report(
                entry, "nodeos cannot read \(entry.value.quoted) as true or false",
                "write: \(entry.name) = true, or false")
        } else if kind == .number {
            checkNumber(entry)
        } else if let words = NodeosOptions.choices[entry.name], !words.contains(entry.value) {
            report(entry, refusal, "write one of \(words.joined(separator: ", ")), or remove this line")
        } else if entry.name == "eos-vm-oc-enable", NodeosOptions.flag(entry.value) == nil,
            !["auto", "all", "none"].contains(entry.value.lowercased())
        {
            report(entry, refusal, "write true or false; since Leap 5 also auto")
        } else if NodeosOptions.accountLists.contains(entry.name), (try? Name(entry.value)) == nil {
            report(entry, "\(refusal): it is not an account name", "write one account on each line")
        } else if NodeosOptions.asciiOnly.contains(entry.name), !entry.value.allSatisfy(\.isASCII) {
            report(
                entry, "nodeos does not start with a character outside ASCII in \(entry.name)",
                "replace it; it may be an accent or a no-break space")
        }
    }

    private func checkNumber(_ entry: Entry) {
        guard let number = Int(entry.value) else {
            return report(
                entry, "nodeos cannot read \(entry.value.quoted) as a number", "write digits alone, or remove this line"
            )
        }
        let range = NodeosOptions.range(of: entry.name)
        guard !range.contains(number) else { return }
        report(
            entry, "nodeos does not start with \(number)",
            "write a number from \(max(range.lowerBound, 0)) to \(range.upperBound), or remove this line")
    }

    /// Reports values that only a nodeos without `producer-name` may have.
    func checkValuesOfAProducer() {
        guard !config["producer-name"].isEmpty else { return }
        let acceptsTransactions = ["api", "p2p"].contains { flag("\($0)-accept-transactions", missing: true) }
        let refused = [
            ("read-mode", config.last("read-mode")?.value == "irreversible"),
            ("validation-mode", config.last("validation-mode")?.value == "light"),
            ("read-only-threads", number("read-only-threads", default: 0) ?? 0 != 0),
            ("p2p-accept-transactions", !acceptsTransactions),
        ]
        for (name, isRefused) in refused where isRefused {
            guard let entry = config.last(name) else { continue }
            let reason = name == "p2p-accept-transactions" ? " while api-accept-transactions is false, too" : ""
            report(entry, "a nodeos that produces does not start with \(entry.value.quoted)\(reason)")
        }
    }
}
