// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import NIOCore
import Raft
import Vocabulary

// The binary form of `GuardReport.Start` in a `PeerReport`. No block has the height 0 or the slot 0, so these stand for none.

extension GuardReport.Start {
    /// In place of a link's silence.
    private static let ended: UInt32 = .max

    func write(to out: inout ByteBuffer) {
        let (links, known) = (links.prefix(OutsideNodes.mostNames), knownNodes.prefix(OutsideNodes.mostNames))
        out.writeInteger(UInt8(hasBeenPresent ? 1 : 0))
        for block in [latest?.block, rival] {
            out.writeMultipleIntegers(block?.height ?? 0, block?.slot.slot ?? 0, endianness: .little)
        }
        out.writeMultipleIntegers(
            Self.milliseconds(latest?.age ?? .zero), excusedUpTo?.slot ?? 0, UInt8(links.count), UInt8(known.count),
            endianness: .little)
        for link in links {
            out.writeMultipleIntegers(
                link.kind.rawValue, link.height, link.silence.map(Self.milliseconds) ?? Self.ended, endianness: .little)
            out.writeName(link.name)
        }
        for name in known { out.writeName(name) }
    }

    init?(from input: inout ByteBuffer) {
        func sighting() -> Sighting? {
            guard let (height, slot) = input.readMultipleIntegers(endianness: .little, as: (UInt32, UInt32).self)
            else { return nil }
            return height == 0 ? nil : Sighting(height: height, slot: BlockTimestamp(slot: slot))
        }
        self.init()
        hasBeenPresent = input.readInteger(as: UInt8.self) == 1
        let block: Sighting? = sighting()
        rival = sighting()
        guard
            let (age, excused, linkCount, knownCount) = input.readMultipleIntegers(
                endianness: .little, as: (UInt32, UInt32, UInt8, UInt8).self),
            max(linkCount, knownCount) <= OutsideNodes.mostNames
        else { return nil }
        latest = block.map { Accepted($0, age: .milliseconds(age)) }
        excusedUpTo = excused == 0 ? nil : BlockTimestamp(slot: excused)
        for _ in 0..<linkCount {
            guard
                let (code, height, silence) = input.readMultipleIntegers(
                    endianness: .little, as: (UInt8, UInt32, UInt32).self),
                let kind = NodeLink.Kind(rawValue: code), let name = input.readName()
            else { return nil }
            links.append(
                NodeLink(to: name, kind, height: height, silence: silence == Self.ended ? nil : .milliseconds(silence)))
        }
        for _ in 0..<knownCount {
            guard let name = input.readName() else { return nil }
            knownNodes.append(name)
        }
    }

    /// Rounded up, so that nothing seems more recent than it is.
    private static func milliseconds(_ time: Duration) -> UInt32 {
        min(UInt32(clamping: (time.inNanoseconds + 999_999) / 1_000_000), ended - 1)
    }
}

extension ByteBuffer {
    fileprivate mutating func writeName(_ name: String) {
        let bytes: [UInt8] = Array(name.utf8.prefix(Int(UInt8.max)))
        writeInteger(UInt8(bytes.count))
        writeBytes(bytes)
    }

    fileprivate mutating func readName() -> String? {
        readLengthPrefixedSlice(as: UInt8.self).map { printable(String(buffer: $0), limit: 100) }
    }
}
