// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import FoundationEssentials
import Gate
import Keys

/// The answers of nodeos that only the checks need, and what follows from them.
enum NodeosAnswers {
    static func decode<Answer: Decodable>(_: Answer.Type, _ json: [UInt8]) -> Answer? {
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        return try? decoder.decode(Answer.self, from: Data(json))
    }

    struct Info: Decodable {
        var serverVersionString: String
    }

    struct Table<Row: Decodable>: Decodable {
        var rows: [Row]
    }

    /// `block_signing_authority`, a variant: its kind, then its value.
    struct Authority: Decodable {
        struct Key: Decodable {
            var key: String
            var weight: UInt16
        }

        private struct Value: Decodable {
            var threshold: UInt32
            var keys: [Key]
        }

        var threshold: UInt32
        var keys: [Key]

        init(key: String) { (threshold, keys) = (1, [Key(key: key, weight: 1)]) }

        init(from decoder: any Decoder) throws {
            var variant = try decoder.unkeyedContainer()
            _ = try variant.decode(JSONValue.self)
            let value = try variant.decode(Value.self)
            (threshold, keys) = (value.threshold, value.keys)
        }

        func weighed(with own: Set<PublicKey>, of producer: String, stage: String) -> StatusDocument.Authority {
            let isOwn = keys.map { (try? PublicKey(text: $0.key)).map(own.contains) ?? false }
            return .init(
                producer: producer, stage: stage, threshold: threshold,
                weight: zip(keys, isOwn).reduce(0) { $0 &+ ($1.1 ? UInt32($1.0.weight) : 0) },
                missingKeys: zip(keys, isOwn).filter { !$1 }.prefix(4).map { printable($0.0.key, limit: 80) })
        }
    }

    /// `get_producer_schedule`.
    struct Schedules: Decodable {
        struct Schedule: Decodable {
            struct Producer: Decodable {
                var producerName: String
                var authority: Authority?
                var blockSigningKey: String?
            }

            var producers: [Producer]
        }

        var active: Schedule
        var pending: Schedule?
        var proposed: Schedule?

        func authorities(of isOwn: (String) -> Bool, keys: Set<PublicKey>) -> [StatusDocument.Authority] {
            [("active", active), ("pending", pending), ("proposed", proposed)].flatMap { stage, schedule in
                (schedule?.producers ?? []).filter { isOwn($0.producerName) }.compactMap { producer in
                    (producer.authority ?? producer.blockSigningKey.map(Authority.init(key:)))?
                        .weighed(with: keys, of: producer.producerName, stage: stage)
                }
            }
        }
    }

    /// A row of the system contract's table `producers`.
    struct Producer: Decodable {
        var owner: String
        var producerKey: String
        /// nodeos writes a contract's `bool` as a number or as a boolean, depending on its version.
        var isActive: JSONValue
        var producerAuthority: Authority?

        /// Nil after `unregprod`. Rows from before `regproducer2` have only the key.
        var authority: Authority? {
            guard isActive == .bool(true) || isActive == .integer(1) else { return nil }
            return producerAuthority.flatMap { $0.keys.isEmpty ? nil : $0 } ?? Authority(key: producerKey)
        }
    }

    /// A row of the system contract's table `finkeys`.
    struct RegisteredFinalizer: Decodable {
        var finalizerName: String
        var finalizerKey: String
    }

    /// `get_finalizer_info`, since Spring 1.0.
    struct Finalizers: Decodable {
        struct Policy: Decodable {
            struct Finalizer: Decodable {
                /// The system contract writes the producer's name here.
                var description: String
                var publicKey: String
            }

            var finalizers: [Finalizer]
        }

        struct Vote: Decodable {
            var publicKey: String
            var votedForBlockNum: UInt32
        }

        var activeFinalizerPolicy: Policy?
        var pendingFinalizerPolicy: Policy?
        var lastTrackedVotes: [Vote]

        /// Nil without Savanna, and if the policy's entries are not named after producers.
        func active(own: [String], schedule: [String], head: UInt32) -> [StatusDocument.ActiveFinalizer]? {
            guard let policy = activeFinalizerPolicy?.finalizers,
                policy.contains(where: { schedule.contains($0.description) })
            else { return nil }
            return own.compactMap { producer in
                let key = policy.first { $0.description == producer }?.publicKey
                // A producer that was just voted in enters the policy a few blocks later.
                let isComing = pendingFinalizerPolicy?.finalizers.contains { $0.description == producer } ?? false
                if key == nil, isComing { return nil }
                let vote = lastTrackedVotes.first { $0.publicKey == key }?.votedForBlockNum
                return .init(
                    producer: producer, publicKey: key.flatMap(FinalizerKey.init(text:))?.description,
                    blocksSinceVote: vote.map { head - min(head, $0) })
            }
        }
    }

    /// An element of `/v1/net/connections`.
    struct Connection: Decodable, Sendable {
        struct Handshake: Decodable {
            var nodeId: String
            var p2pAddress: String
            var agent: String
        }

        /// The address that nodeos dials; empty for a connection that it has accepted.
        var peer: String
        var lastHandshake: Handshake

        /// The other node's address, if nodeos has this link by itself.
        /// - Parameters:
        ///   - gatePort: that of `nodeos.p2p.local_listen`.
        ///   - gated: the nodes at the other end of the gate's links.
        func addressPastGate(gatePort: Int?, gated: Set<String>) -> String? {
            if !peer.isEmpty {
                let isGate = gatePort.map { peer.split(separator: ":").contains("\($0)"[...]) } ?? false
                return isGate ? nil : printable(peer, limit: 80)
            }
            let hasShakenHands = lastHandshake.nodeId.contains { $0 != "0" }
            guard hasShakenHands, lastHandshake.agent != "prodha",
                !gated.contains(P2PNodeID.short(lastHandshake.nodeId))
            else { return nil }
            return printable(String(lastHandshake.p2pAddress.prefix { $0 != " " }), limit: 80)
        }
    }
}
