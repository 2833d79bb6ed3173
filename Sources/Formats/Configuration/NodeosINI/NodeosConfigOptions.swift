// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// The options of nodeos's config.ini: those of Spring 1.2, and those that other versions had.

package enum NodeosOptions {
    /// What an option takes, which decides how nodeos reads its value.
    package enum Kind: Sendable {
        /// Nothing, or a word like `true`.
        case flag
        case number
        case text
        /// May stand in double quotes, and must when it has blanks.
        case path
        /// May be given several times; each line is one value.
        case list
        /// A list whose values are JSON, so a text stands in double quotes.
        case jsonList
        /// Any text, quotes included.
        case anyText

        package var isList: Bool { self == .list || self == .jsonList }
    }

    /// Every option that the configuration file of Spring 1.2 may have.
    package static let known: [String: Kind] = {
        var result: [String: Kind] = [:]
        for (kind, names) in table { for name in names.split(separator: " ") { result[String(name)] = kind } }
        return result
    }()

    private static let table: [Kind: String] = [
        .flag: """
        access-control-allow-credentials api-accept-transactions chain-state-history contracts-console deep-mind \
        disable-ram-billing-notify-checks disable-replay-opts disable-subjective-api-billing \
        disable-subjective-p2p-billing enable-account-queries enable-stale-production finality-data-history \
        http-keep-alive http-validate-host integrity-hash-on-start integrity-hash-on-stop p2p-accept-transactions \
        p2p-disable-block-nack pause-on-startup trace-history trace-history-debug-mode use-socket-read-watermark \
        verbose-http-errors
        """,
        .number: """
        abi-serializer-max-time-ms block-log-retain-blocks blocks-log-stride chain-state-db-guard-size-mb \
        chain-state-db-size-mb chain-threads connection-cleanup-period eos-vm-oc-cache-size-mb \
        eos-vm-oc-compile-threads greylist-limit http-max-bytes-in-flight-mb http-max-in-flight-requests \
        http-max-response-time-ms http-threads incoming-transaction-queue-size-mb keosd-provider-timeout \
        max-block-cpu-usage-threshold-us max-block-net-usage-threshold-bytes max-body-size max-cleanup-time-msec \
        max-clients max-irreversible-block-age max-retained-block-files max-retained-history-files \
        max-reversible-blocks max-transaction-time maximum-variable-signature-length net-threads \
        p2p-dedup-cache-expire-time-sec p2p-keepalive-interval-ms p2p-max-nodes-per-host produce-block-offset-ms \
        production-pause-vote-timeout-ms read-only-read-window-time-us read-only-threads \
        read-only-write-window-time-us resource-monitor-interval-seconds resource-monitor-space-absolute-gb \
        resource-monitor-space-threshold resource-monitor-warning-interval signature-cpu-billable-pct \
        state-history-log-retain-blocks state-history-stride subjective-account-decay-time-minutes \
        subjective-account-max-failures subjective-account-max-failures-window-size subjective-cpu-leeway-us \
        sync-fetch-span sync-peer-limit trace-minimum-irreversible-history-blocks \
        trace-minimum-uncompressed-irreversible-history-blocks trace-slice-stride \
        transaction-finality-status-failure-duration-sec transaction-finality-status-max-storage-size-gb \
        transaction-finality-status-success-duration-sec transaction-retry-interval-sec \
        transaction-retry-max-expiration-sec transaction-retry-max-storage-size-gb vote-threads
        """,
        .text: """
        database-map-mode eos-vm-oc-enable http-server-address read-mode state-history-endpoint \
        state-history-unix-socket-path unix-socket-path validation-mode wasm-runtime
        """,
        .path: """
        blocks-archive-dir blocks-dir blocks-retained-dir finalizers-dir protocol-features-dir snapshots-dir state-dir \
        state-history-archive-dir state-history-dir state-history-retained-dir trace-dir
        """,
        .list: """
        action-blacklist actor-blacklist actor-whitelist allowed-connection checkpoint contract-blacklist \
        contract-whitelist disable-subjective-account-billing eos-vm-oc-whitelist greylist-account http-alias \
        http-category-address key-blacklist p2p-auto-bp-peer p2p-bp-gossip-endpoint p2p-listen-endpoint \
        p2p-peer-address p2p-server-address plugin producer-name profile-account \
        sender-bypass-whiteblacklist signature-provider trace-rpc-abi trusted-producer
        """,
        .jsonList: "peer-key peer-private-key",
        .anyText: """
        access-control-allow-headers access-control-allow-origin access-control-max-age agent-name peer-log-format \
        resource-monitor-not-shutdown-on-threshold-exceeded trace-no-abis
        """,
    ]

    enum OlderVersion: String {
        case eosio2 = "EOSIO 2.0"
        case taurus = "Taurus"
        case leap3 = "Leap 3"
        case leap4 = "Leap 4"
        case leap5 = "Leap 5"
    }

    /// An option of an older version, with which Spring 1.2 does not start.
    struct Refused {
        /// The last version that accepts it.
        var last: OlderVersion
        /// Its replacement.
        var instead: String?
        /// Whether a version that prodha supports still accepts it.
        var isTakenByLeap: Bool { last == .leap4 || last == .leap5 }
    }

    /// Whether Leap 5 and Spring refuse this option, and Leap 4 accepts it.
    package static func isOfLeap4Only(_ name: String) -> Bool { refused[name]?.last == .leap4 }

    /// Whether this option ended with Leap 4 or 5.
    package static func isOfLeapOnly(_ name: String) -> Bool { refused[name]?.isTakenByLeap == true }

    /// Options that Leap 5 has and Leap 4.1 lacks.
    package static let sinceLeap5: Set<String> = ["produce-block-offset-ms", "sync-peer-limit"]

    /// Whether any version has this option in its configuration file.
    package static func isOption(_ name: String) -> Bool { known[name] != nil || refused[name] != nil }

    /// Options that came with Spring: a file that has one is not for Leap.
    package static let sinceSpring: Set<String> = [
        "finality-data-history", "finalizers-dir", "max-reversible-blocks", "p2p-bp-gossip-endpoint",
        "p2p-disable-block-nack", "production-pause-vote-timeout-ms", "vote-threads",
    ]

    static let refused: [String: Refused] = {
        var result: [String: Refused] = [:]
        for (last, names) in withoutSuccessor {
            for name in names.split(separator: " ") { result[String(name)] = Refused(last: last) }
        }
        for (last, successors) in withSuccessor {
            for (name, instead) in successors { result[name] = Refused(last: last, instead: instead) }
        }
        return result
    }()

    private static let withoutSuccessor: KeyValuePairs<OlderVersion, String> = [
        .eosio2: "filter-on filter-out reversible-blocks-db-guard-size-mb reversible-blocks-db-size-mb",
        .taurus: """
        amqp-trx-speculative-execution amqp-trx-startup-stopped amqps-verify-peer \
        background-snapshot-write-period-in-blocks database-on-invalid-mode eos-vm-oc-code-cache-map-mode \
        event-delete-unsent event-loggers event-rabbits-immediately event-tag handshake-backoff-cap-ms \
        handshake-backoff-floor-ms native-contracts-dir override-chain-cpu-limits p2p-reject-incomplete-blocks \
        persist-data telemetry-retry-interval-us telemetry-service-name telemetry-timeout-us telemetry-url \
        telemetry-wait-timeout-seconds
        """,
        .leap3: """
        disable-api-persisted-trx https-certificate-chain-file https-client-root-cert https-client-validate-peers \
        https-ecdh-curve https-private-key-file https-server-address max-login-requests max-login-timeout \
        txn-reference-block-lag txn-test-gen-account-prefix txn-test-gen-expiration-seconds \
        txn-test-gen-stop-on-push-failed txn-test-gen-threads
        """,
        .leap4: """
        incoming-defer-ratio max-nonprivileged-inline-action-size max-scheduled-transaction-time-per-block-ms \
        per-authorized-account-transaction-msg-rate-limit \
        per-authorized-account-transaction-msg-rate-limit-time-frame-sec \
        per-code-account-transaction-msg-rate-limit per-code-account-transaction-msg-rate-limit-time-frame-sec \
        prometheus-exporter-address
        """,
        .leap5: "producer-threads",
    ]

    private static let withSuccessor: [OlderVersion: [String: String]] = [
        .taurus: [
            "amqp-trx-ack-mode": "amqp.ack_mode in prodha's file",
            "amqp-trx-address": "amqp.address in prodha's file",
            "amqp-trx-queue-name": "amqp.queue in prodha's file",
            "amqp-trx-queue-size": "amqp.queue_size in prodha's file",
            "amqp-trx-retry-interval-us": "amqp.retry_interval_us in prodha's file",
            "amqp-trx-retry-timeout-us": "amqp.retry_timeout_us in prodha's file",
            "amqps-ca-cert-perm": "amqp.root_cert_file in prodha's file",
            "amqps-cert-perm": "amqp.cert_file in prodha's file",
            "amqps-key-perm": "amqp.key_file in prodha's file",
            "producer-ha-config": "prodha run --config with that file",
        ],
        .leap3: ["private-key": "the signature gate"],
        .leap4: [
            "cpu-effort-percent": "produce-block-offset-ms",
            "disable-subjective-billing": "disable-subjective-api-billing and disable-subjective-p2p-billing",
            "last-block-cpu-effort-percent": "produce-block-offset-ms",
            "last-block-time-offset-us": "produce-block-offset-ms",
            "produce-time-offset-us": "produce-block-offset-ms",
        ],
    ]

    /// Parses a boolean as nodeos does: case-insensitive, and an empty value is true.
    package static func flag(_ value: String) -> Bool? {
        switch value.lowercased() {
        case "", "1", "on", "true", "yes": true
        case "0", "off", "false", "no": false
        default: nil
        }
    }

    // MARK: - Plugins

    /// The plugins of Spring 1.2, without `eosio::`.
    static let plugins = [
        "chain_api_plugin", "chain_plugin", "db_size_api_plugin", "http_client_plugin", "http_plugin", "net_api_plugin",
        "net_plugin", "producer_api_plugin", "producer_plugin", "prometheus_plugin", "resource_monitor_plugin",
        "signature_provider_plugin", "state_history_plugin", "test_control_api_plugin", "test_control_plugin",
        "trace_api_plugin", "trace_api_rpc_plugin",
    ]

    /// Plugins that Spring lacks, and the last version that has them.
    static let refusedPlugins = [
        "amqp_trx_api_plugin": "Taurus", "amqp_trx_plugin": "Taurus", "event_streamer_plugin": "Taurus",
        "producer_ha_plugin": "Taurus", "bnet_plugin": "EOSIO 1", "history_api_plugin": "EOSIO 2.0",
        "history_plugin": "EOSIO 2.0", "login_plugin": "Leap 3", "txn_test_gen_plugin": "Leap 3",
    ]
}
