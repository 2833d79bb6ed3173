// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Converts nodeos's JSON to the chain's packed form, from tables that list the members in their packed order.
extension JSONScanner {
    /// Reads the next value and returns it packed.
    package typealias Pack = (inout JSONScanner) throws(InvalidJSON) -> [UInt8]

    package struct Member {
        let name: String
        /// Used if the member is missing. Nil: it is required.
        let missing: [UInt8]?
        let pack: Pack

        package init(_ name: String, missing: [UInt8]? = nil, _ pack: @escaping Pack) {
            self.name = name
            self.missing = missing
            self.pack = pack
        }
    }

    /// Packs an object whose members may come in any order.
    /// - Parameter isLenient: skips unknown members, and treats null like a missing member.
    package mutating func packedObject(_ members: [Member], isLenient: Bool = false) throws(InvalidJSON) -> [UInt8] {
        var parts: [[UInt8]?] = members.map(\.missing)
        try object { scanner, name throws(InvalidJSON) in
            guard let index = members.firstIndex(where: { $0.name == name }) else {
                guard isLenient else {
                    // The name is untrusted, and the message is logged.
                    let shown = name.utf8.prefix(40).map { byte in
                        (0x20...0x7e).contains(byte) ? Character(Unicode.Scalar(byte)) : "?"
                    }
                    throw scanner.invalid("a known member instead of \"\(String(shown))\"")
                }
                return try scanner.skip()
            }
            if isLenient, scanner.null() { return }
            parts[index] = try members[index].pack(&scanner)
        }
        var bytes: [UInt8] = []
        for (member, part) in zip(members, parts) {
            guard let part else { throw invalid("the member \"\(member.name)\"") }
            bytes += part
        }
        return bytes
    }

    /// Packs an array whose elements have the same type: their number, then the elements.
    package mutating func packedList(_ pack: Pack) throws(InvalidJSON) -> [UInt8] {
        var count: UInt32 = 0
        var bytes: [UInt8] = []
        try array { scanner, _ throws(InvalidJSON) in
            guard count < ChainLimits.listCount else { throw scanner.invalid("the end of a list") }
            count += 1
            bytes += try pack(&scanner)
        }
        return .varuint32(count) + bytes
    }

    /// Packs an array with exactly these elements.
    package mutating func packedTuple(_ elements: [Pack]) throws(InvalidJSON) -> [UInt8] {
        var bytes: [UInt8] = []
        var count = 0
        try array { scanner, position throws(InvalidJSON) in
            guard position < elements.count else { throw scanner.invalid("the end of an array") }
            bytes += try elements[position](&scanner)
            count += 1
        }
        guard count == elements.count else { throw invalid("an element") }
        return bytes
    }

    package static func integer<Value: FixedWidthInteger & UnsignedInteger>(_: Value.Type) -> Pack {
        { scanner throws(InvalidJSON) in .littleEndian(try scanner.integer(Value.self)) }
    }

    // Closures, because Swift 6.3 crashes on references to static functions with typed throws.

    package static var varuint32: Pack {
        { scanner throws(InvalidJSON) in .varuint32(try scanner.integer(UInt32.self)) }
    }

    /// An account's name, which may be empty: nobody made the first block of a chain.
    package static var name: Pack {
        { scanner throws(InvalidJSON) in
            let text = try scanner.string()
            if text.isEmpty { return .littleEndian(UInt64(0)) }
            do { return .littleEndian(try Name(text).rawValue) } catch { throw scanner.invalid("an account's name") }
        }
    }

    package static var checksum: Pack { { scanner throws(InvalidJSON) in try scanner.checksum().bytes } }

    /// The length, then the bytes that the digits stand for.
    package static var hex: Pack { { scanner throws(InvalidJSON) in .counted(try scanner.hexBytes()) } }

    package mutating func checksum() throws(InvalidJSON) -> Checksum256 {
        guard let checksum = Checksum256(hex: try string()) else { throw invalid("64 hex digits") }
        return checksum
    }
}
