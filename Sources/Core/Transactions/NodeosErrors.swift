// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The errors that nodeos raises only before it can keep a transaction: in its block, in its queue of unapplied
/// transactions, in its store for retries, or at another node. The codes are those of `exceptions.hpp` in Leap 4.0,
/// Leap 5.0 and Spring 1.2.
///
/// They come from reading the request, from recovering the keys, or from executing the transaction. After a failed
/// execution nodeos undoes it, drops it and does not relay it (`producer_plugin.cpp`, `handle_push_result`).
///
/// Any other error proves nothing. These are left out on purpose:
///
/// | errors | why |
/// |---|---|
/// | 429, 503 | also sent in place of a finished response (`make_http_response_handler`) |
/// | fc's general codes 0 to 21, most of 3010000 and 3015000 | also raised while the trace is written |
/// | 3040018 | raised after the transaction was queued, or executed (`unapplied_transaction_queue`, `trx_retry_db`) |
/// | 3080003, 3080005, 3080006, 3080009 to 3080012 | an exhausted or interrupted block; nodeos tries again |
/// | 3060100, 3140000 and their kin | the database's guard and the plugins' signals, which follow the execution |
enum NodeosErrors {
    static let duplicate: UInt64 = 3_040_008
    static let expired: UInt64 = 3_040_005
    /// These say more about nodeos's load than about the transaction: two time limits, and a full queue.
    static let overloaded: [UInt64] = [2, 3_015_010, 3_040_018]

    /// Limits of the time for one transaction. nodeos measures it by the clock, so any transaction exceeds them if the machine
    /// stalls. The first is also the error of an account that has used up its CPU.
    static let tooSlow: [UInt64] = [3_080_004, 3_080_008, 3_081_001]

    /// nodeos can raise these before it has looked for the transaction in its chain.
    private static let beforeDuplicateCheck: [ClosedRange<UInt64>] = [
        // The request: not JSON, a bad name, no packed transaction, action data that do not fit the ABI.
        3_200_006...3_200_006, 3_010_001...3_010_001, 3_010_010...3_010_010, 3_015_014...3_015_014,
        // A kind of key or signature that the chain has not activated.
        3_010_015...3_010_016,
        // The transaction's form and its extensions.
        3_040_000...3_040_001, 3_040_009...3_040_011, 3_040_013...3_040_016,
        // Two signatures of one key, retries that are not enabled, long signatures.
        3_090_001...3_090_001, 3_100_008...3_100_008, 3_100_011...3_100_011,
    ]

    /// These come from the execution, which nodeos begins only if its chain lacks the transaction
    /// (`producer_plugin.cpp`, `process_incoming_transaction_async`).
    private static let ofExecution: [ClosedRange<UInt64>] = [
        // No action or authorization, a distant expiration, an unknown reference block.
        3_040_002...3_040_004, 3_040_006...3_040_007,
        // An action failed, for example by a contract's assertion.
        3_050_000...3_050_012, 3_050_014...3_050_014,
        // An unknown permission or account.
        3_060_001...3_060_002,
        // WebAssembly.
        3_070_000...3_070_005,
        // The RAM, NET and CPU of the account or of the transaction.
        3_080_001...3_080_002, 3_080_004...3_080_004, 3_080_007...3_080_008, 3_081_001...3_081_001,
        3_210_000...3_210_000,
        // Authorization.
        3_090_000...3_090_000, 3_090_002...3_090_009,
        // The producer's own rules: subjective limits, and its lists.
        3_100_006...3_100_006, 3_130_001...3_130_006,
        // Contracts, their tables, and the functions that they call.
        3_160_000...3_160_008, 3_160_015...3_160_016, 3_230_000...3_230_003, 3_250_000...3_250_001,
    ]

    /// A signature from which no key can be recovered has only a general code, 0 or 10. nodeos names the source file of
    /// each error, and the code in these never runs on a finished trace.
    private static let keyRecovery = ["elliptic_secp256k1.cpp", "elliptic_r1.cpp", "elliptic_webauthn.cpp"]

    /// - Parameter file: where nodeos raised the error.
    static func isRaisedBeforeKeeping(_ code: UInt64, in file: String?) -> Bool {
        if code == 0 || code == 10 { return file.map(keyRecovery.contains) ?? false }
        return isOfExecution(code) || beforeDuplicateCheck.contains { $0.contains(code) }
    }

    static func isOfExecution(_ code: UInt64) -> Bool { ofExecution.contains { $0.contains(code) } }
}
