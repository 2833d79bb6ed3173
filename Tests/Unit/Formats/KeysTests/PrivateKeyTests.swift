// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Crypto
import KeyRecovery
import Testing

@testable import Keys

@Suite struct PrivateKeyTests {
    @Test(
        arguments: [
            (Vectors.developmentWIF, Vectors.developmentLegacy),
            (Vectors.developmentPrivate, Vectors.developmentLegacy),
            (Vectors.otherWIF, Vectors.otherLegacy), (Vectors.privateR1, Vectors.publicR1),
            // The checksum of old tools, hashed once.
            ("5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79xoCjBn", Vectors.developmentLegacy),
        ])
    func aPrivateKeyHasItsPublicKey(text: String, publicKey: String) throws {
        #expect(try PrivateKey(text: text).publicKey.description == publicKey)
    }

    @Test(
        arguments: [
            ("", .unknownForm(wanted: "5, PVT_K1_ or PVT_R1_")),
            (Vectors.developmentLegacy, .unknownForm(wanted: "5, PVT_K1_ or PVT_R1_")),
            ("5", .wrongLength), (String(repeating: "5", count: 1000), .wrongLength),
            (String(Vectors.developmentWIF.dropLast()) + "4", .wrongChecksum),
            (Vectors.privateR1.replacingPrefix("PVT_R1_", "PVT_K1_"), .wrongChecksum),
            ("5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79zkvFl3", .badCharacter(position: 49)),
            // Bitcoin's other forms of the development key: for a compressed public key, and with version 0x81.
            ("L4Gh6zmE7MGoBuRnbyAJajH8xGME9BdL2yAgsYrcXKnaANtNqMhs", .unknownForm(wanted: "5, PVT_K1_ or PVT_R1_")),
            ("5MMh2d3yUkmcqMVSs5f7Cm3BU7vSbaHKrFuXENLsXYPVebj6umC", .unknownForm(wanted: "5, PVT_K1_ or PVT_R1_")),
            // Right checksums over zero, and over the number of points of the curve.
            ("PVT_K1_111111111111111111111111111111112omJse", .invalidForCurve),
            ("PVT_K1_2wkBET2rRgE8pahuaczxKbhPFFp7gb6Kvp7zHyaJMz1jGGSEJ4", .invalidForCurve),
            ("PVT_R1_111111111111111111111111111111117FF8iA", .invalidForCurve),
        ] as [(String, InvalidKey)])
    func anInvalidPrivateKeyIsRefusedWithItsReason(text: String, reason: InvalidKey) {
        #expect(throws: reason) { try PrivateKey(text: text) }
    }

    @Test func aPrivateKeyIsNeverShown() throws {
        let key = try PrivateKey(text: Vectors.developmentWIF)
        var dumped = ""
        dump([key], to: &dumped)
        for text in ["\(key)", String(reflecting: key), "\([key])", "\(Optional(key) as Any)", dumped] {
            #expect(text.contains(Vectors.developmentLegacy) || text == dumped, "\(text)")
            #expect(!Vectors.isSecret(text), "\(text)")
        }
        for count in 0..<Vectors.developmentWIF.count {
            do {
                _ = try PrivateKey(text: Vectors.developmentWIF.prefix(count) + "x")
                Issue.record("took a damaged key")
            } catch {
                #expect(!Vectors.isSecret("\(error)"))
            }
        }
    }

    @Test func secretsAreCopiedAndWiped() {
        let secret = SecretBytes(copying: UnsafeRawBufferPointer(start: nil, count: 0))
        #expect(secret.withUnsafeBytes { $0.count } == 0)
        let bytes = [UInt8](1...32)
        let copy = bytes.withUnsafeBytes { SecretBytes(copying: $0) }
        #expect(copy.withUnsafeBytes { Array($0) } == bytes)
        struct Stop: Error {}
        // Freed memory must not be read, so the test inspects the memory before it is freed.
        let wiped = withWipedMemory(byteCount: 32) { memory in
            memory.copyBytes(from: bytes)
            wipe(memory)
            return memory.allSatisfy { $0 == 0 }
        }
        #expect(wiped)
        #expect(throws: Stop.self) { try withWipedMemory(byteCount: 1) { _ throws(Stop) in throw Stop() } }
    }
}

@Suite struct SigningTests {
    private func digest(_ number: UInt64) throws -> Checksum256 {
        var bytes = [UInt8](repeating: 0x5a, count: 32)
        for index in 0..<8 {
            bytes[index] = UInt8(truncatingIfNeeded: number >> UInt64(8 * index))
        }
        return try #require(Checksum256(bytes))
    }

    @Test func everySignatureIsCanonicalAndNamesItsKey() throws {
        for text in [Vectors.developmentWIF, Vectors.otherWIF] {
            let key = try PrivateKey(text: text)
            for number in 0..<300 as Range<UInt64> {
                let digest = try digest(number)
                let signature = try key.sign(digest)
                #expect(signature.isCanonical, "digest \(digest)")
                #expect(try PublicKey(recoveredFrom: signature, of: digest) == key.publicKey, "digest \(digest)")
                #expect(try Signature(text: signature.text) == signature, "digest \(digest)")
            }
        }
    }

    @Test func theSameDigestGetsTheSameSignature() throws {
        let key = try PrivateKey(text: Vectors.developmentWIF)
        for number in 0..<50 as Range<UInt64> {
            let first = try key.sign(digest(number))
            #expect(try key.sign(digest(number)) == first)
            #expect(try PrivateKey(text: Vectors.developmentPrivate).sign(digest(number)) == first)
        }
    }

    @Test func anR1SignatureHasTheChainsForm() throws {
        let key = try PrivateKey(text: Vectors.privateR1)
        for number in 0..<20 as Range<UInt64> {
            let signature = try key.sign(digest(number))
            #expect(signature.kind == .r1)
            #expect(signature.bytes[33] < 0x80, "s must be in the lower half")
            #expect(try Signature(text: signature.text) == signature)
        }
    }

    /// Signatures made by another program with known nonces: digest, r, s, and what the chain wants of them.
    @Test(
        arguments: [
            (
                "863467564bca9873676aea7a693709a8b32f3832a20d1e418387a7ff3e277c58",
                "c4bc9d287ef485d5f472796a8c742e72ec7726e402a7161c3ba1e046c72f4a45",
                "fa22e8d3be8db7e55c6990d346b3784e66a380d01822be10f275f80a5aa35023",
                "20", "05dd172b4172481ba3966f2cb94c87b1564379dd8ef4e0740143d2b8a1bfd52e"
            ),
            (
                "1bf85c0cf91c0b8b425fe9cd7fcd480acc7a45e972cd0e71d5168c536a0288c1",
                "753d0326e1ff51c5d7969c2d5a7890d5bba63f8d437eed40daa39816bdf32cd6",
                "8e06390be3c47e348351f3458d938af85c87fc071ac6a0ccc9eef2475ed1476c",
                "1f", "71f9c6f31c3b81cc7cae0cba726c7507605efea68c50fdb829cad87b9d91dde5"
            ),
            (
                "bfb11b5a001d8fa077ecd2be5057a45fb3652d2af330c4ceb1cd9cd81e7710eb",
                "3c7dc9c4bd86532f3db3ef2d2ac1b2ff94f5792c96e2d2d4cc18b1282baecb43",
                "cdb4a4e3740cfad50cb7f022cdf4786fc2026641eab471a4c80839c9ce681652",
                "1f", "324b5b1b8bf3052bf3480fdd320b878ffae4946bbc632ce02bb190f92dfb0eff"
            ),
            (
                "ab8f4c3c0ae11e37e9d14046c1d31c17ccd7f273c30710f4e379d5a826c5c53d",
                "9aaf86bfbbfd762f2f41e54c604c074f516c2d3fbc2852faa4c39b50c31cf988",
                "0ed0b1e921bba986c8bb8b8b1dfec8af67104ecd5ecd358823e0f307d61fb8a2",
                "20", "0ed0b1e921bba986c8bb8b8b1dfec8af67104ecd5ecd358823e0f307d61fb8a2"
            ),
        ])
    func anR1SignatureGetsItsRecoveryIDAndTheLowerS(
        digest: String, r: String, s: String, first: String, lower: String
    ) throws {
        let digest = try #require(Checksum256(hex: digest))
        let numbers = try [r, s].flatMap { try #require(Checksum256(hex: $0)).bytes }
        let key = try P256.Signing.PublicKey(compressedRepresentation: PublicKey(text: Vectors.publicR1).bytes)
        let made = try P256.Signing.ECDSASignature(rawRepresentation: numbers)
        #expect(hexadecimal(P256Recovery.compact(made, of: digest, by: key)) == first + r + lower)
    }

    @Test func manyThreadsSignAtOnce() async throws {
        let key = try PrivateKey(text: Vectors.developmentWIF)
        let wanted = try (0..<100).map { try key.sign(digest($0)) }
        let digests = try (0..<100).map { try digest($0) }
        await withTaskGroup(of: [Signature?].self) { group in
            for _ in 0..<4 {
                group.addTask { digests.map { try? key.sign($0) } }
            }
            for await signatures in group {
                #expect(signatures == wanted)
            }
        }
    }
}
