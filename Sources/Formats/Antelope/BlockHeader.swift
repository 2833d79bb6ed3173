// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A block's header. The block's id is computed from it (`block_header.hpp`).
public struct BlockHeader: Hashable, Sendable {
    public let timestamp: BlockTimestamp
    public let producer: Name
    /// How many previous blocks the producer confirms for the first time; 0 with Savanna.
    public let confirmed: UInt16
    public let previous: BlockID
    /// The root over the block's transaction receipts; see `SignedBlock.transactionRoot`.
    public let transactionRoot: Checksum256
    /// The root over the actions' results. Only a node that executes them can compute it.
    public let actionRoot: Checksum256
    /// The schedule that lists this block's producer. See `isSavanna`.
    public let scheduleVersion: UInt32
    /// The next schedule, on chains without WTMSIG_BLOCK_SIGNATURES. Other chains have it in extension 1.
    public let newProducers: ProducerSchedule?
    public let extensions: [Extension]

    /// Computed from the parsed bytes.
    public let id: BlockID
    /// Size of the header in bytes.
    public let packedSize: Int

    public var number: UInt32 {
        id.blockNumber
    }

    /// The block was made with Savanna, which always uses this schedule version (Spring's `block_header.hpp`,
    /// `proper_svnn_schedule_version`).
    public var isSavanna: Bool { scheduleVersion == 1 << 31 }

    /// Reads the header at the beginning of a packed `signed_block` and ignores the rest.
    public init(parsingPrefixOf bytes: some Collection<UInt8>) throws(MalformedBlock) {
        var reader = ByteReader(bytes)
        try self.init(from: &reader)
    }

    init(from reader: inout ByteReader) throws(MalformedBlock) {
        let start = reader.offset
        timestamp = BlockTimestamp(slot: try reader.integer(UInt32.self, "timestamp"))
        producer = Name(rawValue: try reader.integer(UInt64.self, "producer"))
        confirmed = try reader.integer(UInt16.self, "confirmed")
        let previousStart = reader.offset
        previous = BlockID(try reader.checksum("previous block id"))
        let (number, overflow) = previous.blockNumber.addingReportingOverflow(1)
        guard !overflow else { throw reader.malformed("previous block id", .noNumberLeft, at: previousStart) }
        transactionRoot = try reader.checksum("transaction root")
        actionRoot = try reader.checksum("action root")
        scheduleVersion = try reader.integer(UInt32.self, "schedule version")
        let hasNewProducers = try reader.flag("flag of new producers")
        newProducers = hasNewProducers ? try ProducerSchedule(from: &reader) : nil
        extensions = try reader.extensions("header extensions")
        packedSize = reader.offset - start
        id = BlockID(number: number, digest: .sha256(parts: reader.bytesRead(since: start)))
    }
}

extension BlockHeader {
    /// A producer schedule in the form that blocks used before WTMSIG_BLOCK_SIGNATURES (`producer_schedule.hpp`,
    /// `legacy`).
    public struct ProducerSchedule: Hashable, Sendable {
        public struct Producer: Hashable, Sendable {
            public let name: Name
            /// The packed public key, its kind first: 34 bytes for K1 and R1.
            public let key: [UInt8]
        }

        public let version: UInt32
        public let producers: [Producer]

        init(from reader: inout ByteReader) throws(MalformedBlock) {
            version = try reader.integer(UInt32.self, "version of new producers")
            producers = try reader.list("count of new producers", elementSize: 8 + 1 + 33) {
                reader throws(MalformedBlock) in
                let name = Name(rawValue: try reader.integer(UInt64.self, "name of a new producer"))
                return Producer(name: name, key: try reader.publicKey())
            }
        }
    }

    /// An extension of a header or a block (`types.hpp`, `extensions_type`). In headers, kind 0 activates protocol
    /// features and 1 changes the schedule. In blocks, kind 2 contains further signatures (`block.hpp`).
    public struct Extension: Hashable, Sendable {
        public let kind: UInt16
        public let data: [UInt8]
    }
}

extension ByteReader {
    mutating func extensions(_ what: StaticString) throws(MalformedBlock) -> [BlockHeader.Extension] {
        try list(what, elementSize: 2 + 1) { reader throws(MalformedBlock) in
            .init(kind: try reader.integer(UInt16.self, what), data: Array(try reader.byteString(what)))
        }
    }

    /// K1 and R1 keys have 33 bytes. A WebAuthn key continues with the kind of user presence and the name of the site
    /// (`public_key.hpp`, `elliptic_webauthn.hpp`).
    fileprivate mutating func publicKey() throws(MalformedBlock) -> [UInt8] {
        let start = offset
        let kind = try varuint32("kind of a public key", atMost: 2)
        try take(33, "public key")
        if kind == 2 {
            try take(1, "user presence of a webauthn key")
            let site = try byteString("site of a webauthn key")
            guard !site.isEmpty else { throw malformed("site of a webauthn key", .emptyText, at: offset - 1) }
        }
        return Array(bytesRead(since: start))
    }
}
