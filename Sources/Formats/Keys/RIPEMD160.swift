// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// RIPEMD-160 (Dobbertin, Bosselaers, Preneel: "RIPEMD-160: A Strengthened Version of RIPEMD", 1996), which the chain
/// uses for checksums in texts. Not for security.
enum RIPEMD160 {
    private static let blockSize = 64

    /// The digest of all parts together. The working memory is wiped, because the input may be a secret.
    static func hash(_ parts: UnsafeRawBufferPointer...) -> [UInt8] {
        let length = parts.reduce(0) { $0 + $1.count }
        // The padding is a one bit, zeros, and the length in bits in the last eight bytes of a block.
        let paddedLength = ((length + 8) / blockSize + 1) * blockSize
        return withWipedMemory(byteCount: paddedLength) { message in
            for (index, byte) in parts.joined().enumerated() { message[index] = byte }
            message[length] = 0x80
            message.storeBytes(of: UInt64(8 * length).littleEndian, toByteOffset: paddedLength - 8, as: UInt64.self)
            var state = State()
            for start in stride(from: 0, to: paddedLength, by: blockSize) {
                state.add(UnsafeRawBufferPointer(rebasing: message[start..<start + blockSize]))
            }
            return state.words.flatMap { [UInt8].littleEndian($0) }
        }
    }

    static func hash(_ bytes: [UInt8]) -> [UInt8] {
        bytes.withUnsafeBytes { hash($0) }
    }

    /// One of the two parallel lines of the computation: the word and the shift of each step, and the constant of each
    /// round.
    private struct Line {
        let words: [UInt8]
        let shifts: [UInt8]
        let constants: [UInt32]
        /// The function of each round, as an index.
        let functions: [Int]
    }

    /// One hexadecimal digit for each step, in groups of a round.
    private static func digits(_ text: String) -> [UInt8] { text.compactMap { $0.hexDigitValue.map(UInt8.init) } }

    private static let left = Line(
        words: digits("0123456789abcdef 74d1a6f3c0952eb8 3ae49f812706db5c 19ba08c4d37fe562 40597c2ae138b6fd"),
        shifts: digits("befc5879bdef6798 768db97f7cf9b7dc bd67e9dfe8d65c75 bcefef989e56865c 9f5b68dc5cdeb856"),
        constants: [0, 0x5a82_7999, 0x6ed9_eba1, 0x8f1b_bcdc, 0xa953_fd4e], functions: [0, 1, 2, 3, 4])

    private static let right = Line(
        words: digits("5e7092b4d6f81a3c 6b370d5aef8c4912 f5137e69b8c2a04d 86413bf05c2d97ae cfa4158762de039b"),
        shifts: digits("899bdff5778beec6 9df7c89b77c76fdb 97fb866ecd5edd75 f58bee6e69c9c5f8 85c9c5e68d65fdbb"),
        constants: [0x50a2_8be6, 0x5c4d_d124, 0x6d70_3ef3, 0x7a6d_76e9, 0], functions: [4, 3, 2, 1, 0])

    private struct State {
        var words: [UInt32] = [0x6745_2301, 0xefcd_ab89, 0x98ba_dcfe, 0x1032_5476, 0xc3d2_e1f0]

        mutating func add(_ block: UnsafeRawBufferPointer) {
            let one = run(RIPEMD160.left, block)
            let other = run(RIPEMD160.right, block)
            let before = words
            for index in 0..<5 {
                let sum: UInt32 = before[(index + 1) % 5] &+ one[(index + 2) % 5]
                words[index] = sum &+ other[(index + 3) % 5]
            }
        }

        private func run(_ line: Line, _ block: UnsafeRawBufferPointer) -> [UInt32] {
            var (a, b, c, d, e) = (words[0], words[1], words[2], words[3], words[4])
            for step in 0..<80 {
                let round = step / 16
                let word = UInt32(
                    littleEndian: block.loadUnaligned(fromByteOffset: 4 * Int(line.words[step]), as: UInt32.self))
                let mixed = a &+ Self.function(line.functions[round], b, c, d) &+ word &+ line.constants[round]
                let next = Self.rotate(mixed, line.shifts[step]) &+ e
                (a, b, c, d, e) = (e, next, b, Self.rotate(c, 10), d)
            }
            return [a, b, c, d, e]
        }

        private static func function(_ number: Int, _ x: UInt32, _ y: UInt32, _ z: UInt32) -> UInt32 {
            switch number {
            case 0: x ^ y ^ z
            case 1: x & y | ~x & z
            case 2: (x | ~y) ^ z
            case 3: x & z | y & ~z
            default: x ^ (y | ~z)
            }
        }

        private static func rotate(_ word: UInt32, _ count: UInt8) -> UInt32 {
            word << UInt32(count) | word >> UInt32(32 - count)
        }
    }
}
