// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import Vocabulary

/// The answer of `get_finalizer_info`.
public struct FinalizerInfo: Hashable, Sendable {
    public struct Finalizer: Hashable, Sendable {
        /// The system contract writes the producer's name here.
        public var description: String
        public var publicKey: String
        public var weight: UInt64
    }

    /// The active policy; empty without Savanna.
    public var active: [Finalizer] = []
    /// The weight of the votes that the active policy demands for a block.
    public var threshold: UInt64 = 0
    public var pending: [Finalizer] = []
    /// For each public key, the height of the last block for which the chain has recorded its vote.
    public var lastVotes: [String: UInt32] = [:]
}

extension NodeosDocuments {
    static func finalizerInfo(_ json: [UInt8]) throws(InvalidJSON) -> FinalizerInfo {
        var scanner = JSONScanner(json)
        var info = FinalizerInfo()
        try scanner.object { scanner, member throws(InvalidJSON) in
            guard !scanner.null() else { return }
            switch member {
            case "active_finalizer_policy": (info.active, info.threshold) = try policy(&scanner)
            case "pending_finalizer_policy": info.pending = try policy(&scanner).finalizers
            case "last_tracked_votes": info.lastVotes = try votes(&scanner)
            default: try scanner.skip()
            }
        }
        try scanner.end()
        return info
    }

    private static func policy(
        _ scanner: inout JSONScanner
    ) throws(InvalidJSON) -> (finalizers: [FinalizerInfo.Finalizer], threshold: UInt64) {
        var finalizers: [FinalizerInfo.Finalizer] = []
        var threshold: UInt64 = 0
        try scanner.object { scanner, member throws(InvalidJSON) in
            switch member {
            case "threshold": threshold = try scanner.integer()
            case "finalizers":
                try scanner.array { scanner, _ throws(InvalidJSON) in finalizers.append(try finalizer(&scanner)) }
            default: try scanner.skip()
            }
        }
        return (finalizers, threshold)
    }

    private static func finalizer(_ scanner: inout JSONScanner) throws(InvalidJSON) -> FinalizerInfo.Finalizer {
        var finalizer = FinalizerInfo.Finalizer(description: "", publicKey: "", weight: 0)
        try scanner.object { scanner, member throws(InvalidJSON) in
            switch member {
            case "description": finalizer.description = try scanner.string()
            case "public_key": finalizer.publicKey = try scanner.string()
            case "weight": finalizer.weight = try scanner.integer()
            default: try scanner.skip()
            }
        }
        guard !finalizer.publicKey.isEmpty else { throw scanner.invalid("a finalizer's key") }
        return finalizer
    }

    private static func votes(_ scanner: inout JSONScanner) throws(InvalidJSON) -> [String: UInt32] {
        var votes: [String: UInt32] = [:]
        try scanner.array { scanner, _ throws(InvalidJSON) in
            var (key, height): (String?, UInt32?)
            try scanner.object { scanner, member throws(InvalidJSON) in
                switch member {
                case "public_key": key = try scanner.string()
                case "voted_for_block_num": height = try scanner.integer(UInt32.self)
                default: try scanner.skip()
                }
            }
            guard let key, let height else { throw scanner.invalid("a member of a vote") }
            votes[key] = height
        }
        return votes
    }

    /// The key in the producer's row of the system contract's table `finalizers`.
    static func activeFinalizerKey(_ json: [UInt8], of producer: Name) throws(InvalidJSON) -> FinalizerKey? {
        let hex = try column("active_key_binary", json, of: producer).last
        return hex.flatMap { try? Hex.decode($0) }.flatMap(FinalizerKey.init(bytes:))
    }

    /// The keys in the producer's rows of the table `finkeys`.
    static func finalizerKeys(_ json: [UInt8], of producer: Name) throws(InvalidJSON) -> [FinalizerKey] {
        try column("finalizer_key", json, of: producer).compactMap(FinalizerKey.init(text:))
    }

    private static func column(_ name: String, _ json: [UInt8], of producer: Name) throws(InvalidJSON) -> [String] {
        try JSONScanner.values(in: json, at: ["rows", "*"]) { scanner throws(InvalidJSON) in
            let row = try scanner.strings(named: "finalizer_name", name)
            return row["finalizer_name"] == "\(producer)" ? row[name] : nil
        }
    }
}
