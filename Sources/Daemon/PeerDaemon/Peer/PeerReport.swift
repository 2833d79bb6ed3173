// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import Guard
import Keys
import NIOCore
import Raft
import ReplicatedState
import Transport
import Vocabulary

/// What each peer reports to the others once a second, outside the Raft protocol.
struct PeerReport {
    /// The last change of `is_active_raft_cluster` in the peer's configuration file.
    var edit: FlagState?
    /// nil until an attached nodeos has answered.
    var nodeos: Nodeos?
    var regions: [SecondHandReport] = []
    /// nil if the report ends before it.
    var chain: Chain?
    /// They follow `chain`.
    var departures: [Departures.Departure] = []
    /// It follows `departures`, unless it is clean and nothing follows it.
    var record = LeadingRecord()
    var announcedHeight: UInt32?
    var isStalling = false
    var defersBlocks = false
    var isAskingForHeads = false
    var mayChangeChain = false
    /// It follows `announcedHeight`.
    var confirmedActivation: Epoch?
    /// It follows `confirmedActivation`, unless it is empty and nothing follows it.
    var start: GuardReport.Start = GuardReport.Start()
    /// It follows `start`. Version 0.6.0 reports none.
    var watermark: Watermark = .none

    private static let (stallingBit, deferringBit, askingBit): (UInt8, UInt8, UInt8) = (1, 2, 4)
    /// The two bits from here on have the fitness of a nodeos that is not healthy.
    private static let fitnessShift: UInt8 = 3
    private static let changeOfChainBit: UInt8 = 32
    private static let failedCheckBit: UInt8 = 64

    typealias Chain = GuardReport.Chain
    typealias Nodeos = GuardReport.Nodeos

    /// A second-hand report of another region. It carries its age, so that passing it on does not make it fresh again.
    struct SecondHandReport: Hashable, Sendable {
        var report: RegionReport
        var sourcePeer: PeerID
        var ageMS: UInt32
    }

    /// The byte before an optional section: whether the section follows, and its one flag.
    private enum Marker: UInt8 {
        case absent, isFalse, isTrue

        init(_ flag: Bool?) { self = flag.map { $0 ? .isTrue : .isFalse } ?? .absent }
    }

    /// The lower numbers mark `MemberNews` and `MessageReport`.
    private static let version: UInt8 = 2
    static let mostRegions = 16

    func encoded() -> [UInt8] {
        var out = ByteBuffer(bytes: [Self.version, Marker(edit?.reported.flag).rawValue])
        if let edit { out.writeInteger(edit.reported.number, endianness: .little) }
        out.writeInteger(Marker(nodeos?.isHealthy).rawValue)
        if let nodeos {
            out.writeBytes(nodeos.chainID.bytes)
            out.writeMultipleIntegers(nodeos.irreversible, UInt8(nodeos.recentBlocks.count), endianness: .little)
            for id in nodeos.recentBlocks { out.writeBytes(id.checksum.bytes) }
        }
        out.writeInteger(UInt8(min(regions.count, Self.mostRegions)))
        for region in regions.prefix(Self.mostRegions) {
            let report = region.report.encoded()
            out.writeMultipleIntegers(Int64(region.sourcePeer.value), region.ageMS, endianness: .little)
            // The format has this one number in big-endian order.
            out.writeInteger(UInt16(report.count), endianness: .big)
            out.writeBytes(report)
        }
        chain?.write(to: &out)
        let fitness = nodeos.flatMap { $0.isHealthy ? nil : $0.fitness.rawValue } ?? 0
        let flags = [
            (isStalling, Self.stallingBit), (defersBlocks, Self.deferringBit), (isAskingForHeads, Self.askingBit),
            (mayChangeChain, Self.changeOfChainBit), (record.failsCheck, Self.failedCheckBit),
        ]
        let bits = flags.reduce(fitness << Self.fitnessShift) { $1.0 ? $0 | $1.1 : $0 }
        let hasStart: Bool = start != GuardReport.Start() || watermark != .none
        // No activation has the epoch 0.
        let confirmedActivation: Epoch? = confirmedActivation ?? (hasStart ? .unset : nil)
        let hasRecord = record != LeadingRecord() || announcedHeight != nil || bits != 0 || confirmedActivation != nil
        if chain != nil, !departures.isEmpty || hasRecord { Departures.write(departures, to: &out) }
        if chain != nil, hasRecord {
            // No leader has the term 0.
            out.writeMultipleIntegers(record.failedInTerm ?? 0, record.expectedLoss, endianness: .little)
            out.writeInteger(bits)
            // No block has the number 0.
            if announcedHeight != nil || confirmedActivation != nil {
                out.writeInteger(announcedHeight ?? 0, endianness: .little)
            }
            if let confirmedActivation { out.writeInteger(confirmedActivation.number, endianness: .little) }
            if hasStart { start.write(to: &out) }
            if watermark != .none {
                out.writeMultipleIntegers(watermark.voterSince, watermark.writes, endianness: .little)
            }
        }
        return Array(buffer: out)
    }
}

extension PeerReport {
    /// Ignores what a newer version appends, and reports of regions that are cut off.
    init?(encoded: [UInt8]) {
        var input = ByteBuffer(bytes: encoded)
        func checksum() -> Checksum256? { input.readBytes(length: 32).flatMap { Checksum256($0) } }
        guard let (version, byte) = input.readMultipleIntegers(as: (UInt8, UInt8).self), version >= Self.version,
            let flag = Marker(rawValue: byte)
        else { return nil }
        if flag != .absent {
            guard let number = input.readInteger(endianness: .little, as: UInt64.self) else { return nil }
            edit = FlagState(reported: (flag == .isTrue, number))
        }
        if let health = input.readInteger(as: UInt8.self), health != Marker.absent.rawValue {
            guard let chain = checksum(), let irreversible = input.readInteger(endianness: .little, as: UInt32.self),
                let count = input.readInteger(as: UInt8.self), count <= Nodeos.mostBlocks
            else { return nil }
            let recentBlocks = (0..<count).compactMap { _ in checksum().map { BlockID($0) } }
            guard recentBlocks.count == count else { return nil }
            nodeos = Nodeos(
                fitness: health == Marker.isTrue.rawValue ? .healthy : .unusable, chainID: chain,
                irreversible: irreversible,
                recentBlocks: recentBlocks)
        }
        for _ in 0..<min(Int(input.readInteger(as: UInt8.self) ?? 0), Self.mostRegions) {
            guard let (peer, age) = input.readMultipleIntegers(endianness: .little, as: (Int64, UInt32).self),
                let bytes = input.readLengthPrefixedSlice(endianness: .big, as: UInt16.self)
            else { return }
            guard peer >= 0, let report = RegionReport(encoded: Array(buffer: bytes)) else { continue }
            regions.append(SecondHandReport(report: report.asSecondHand, sourcePeer: PeerID(Int(peer)), ageMS: age))
        }
        chain = Chain(from: &input)
        guard chain != nil else { return }
        departures = Departures.read(from: &input)
        guard let (term, loss) = input.readMultipleIntegers(endianness: .little, as: (Term, UInt8).self) else { return }
        let bits = input.readInteger(as: UInt8.self) ?? 0
        record = LeadingRecord(
            failedInTerm: term == 0 ? nil : term, expectedLoss: loss, failsCheck: bits & Self.failedCheckBit != 0)
        (isStalling, defersBlocks) = (bits & Self.stallingBit != 0, bits & Self.deferringBit != 0)
        (isAskingForHeads, mayChangeChain) = (bits & Self.askingBit != 0, bits & Self.changeOfChainBit != 0)
        if nodeos?.isHealthy == false, let fitness = NodeosFitness(rawValue: bits >> Self.fitnessShift & 3) {
            nodeos?.fitness = min(fitness, .degraded)
        }
        announcedHeight = input.readInteger(endianness: .little, as: UInt32.self).flatMap { $0 == 0 ? nil : $0 }
        confirmedActivation = input.readInteger(endianness: .little, as: UInt64.self).flatMap {
            $0 == 0 ? nil : Epoch($0)
        }
        guard let start = GuardReport.Start(from: &input) else { return }
        self.start = start
        // It is stored, and the other peer would refuse each greeting that repeats a larger one.
        guard let (voterSince, writes) = input.readMultipleIntegers(endianness: .little, as: (Term, UInt64).self),
            max(voterSince, writes) <= WireFormat.maxCounter
        else { return }
        watermark = Watermark(voterSince: voterSince, writes: writes)
    }
}

extension PeerReport.Chain {
    /// No block has the number 0, so that stands for no head.
    fileprivate func write(to out: inout ByteBuffer) {
        let keys = finalizerKeys.prefix(Self.mostKeys)
        out.writeMultipleIntegers(
            UInt8(acceptsOtherProducers ? 1 : 0), head?.number ?? 0, head?.slot.slot ?? 0, UInt8(keys.count),
            endianness: .little)
        for key in keys { out.writeInteger(key, endianness: .little) }
    }

    fileprivate init?(from input: inout ByteBuffer) {
        guard
            let (accepts, number, slot, count) = input.readMultipleIntegers(
                endianness: .little, as: (UInt8, UInt32, UInt32, UInt8).self), count <= Self.mostKeys
        else { return nil }
        self.init(
            acceptsOtherProducers: accepts == 1,
            head: number == 0 ? nil : ChainHead(number: number, slot: BlockTimestamp(slot: slot)),
            finalizerKeys: (0..<count).compactMap { _ in input.readInteger(endianness: .little) })
        guard finalizerKeys.count == count else { return nil }
    }
}

extension PeerReport.SecondHandReport {
    init(_ heard: RegionWatch.Heard, at now: Instant) {
        self.init(
            report: heard.report, sourcePeer: heard.sourcePeer,
            ageMS: UInt32(clamping: ((now - heard.at).inNanoseconds + 999_999) / 1_000_000))
    }
}
