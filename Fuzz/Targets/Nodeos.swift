// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import NIOCore
import Vocabulary

@testable import Antelope
@testable import Gate
@testable import Keys
@testable import NodeosAPI

extension Target {
    /// A choice of pieces, a choice of the kinds that may not pass, then one direction of a p2p stream. The gate's reader
    /// must find the same frames as a simple splitter.
    static let gateStream = Target("gate-stream", maxBytes: 16 << 10) { bytes in
        var input = Input(bytes)
        let seed = input.byte()
        let kept = input.byte()
        let whole = Reading([input.rest], keeping: kept)
        let inPieces = Reading(input.pieces(seed), keeping: kept)
        check(whole == inPieces, "whole: \(whole), in pieces: \(inPieces)")
        compareWithSplitter(whole, Array(input.rest), keeping: kept)
    }

    /// JSON, as an answer to `get_raw_block`.
    static let nodeosBlocks = Target("nodeos-blocks", maxBytes: 16 << 10) { checkBlockJSON($0) }

    /// A choice of the call, then what nodeos answers.
    static let nodeosAnswers = Target("nodeos-answers", maxBytes: 16 << 10) { bytes in
        var input = Input(bytes)
        let choice = input.byte()
        let body = Array(input.rest)
        switch choice % 3 {
        case 0: checkInfo(body)
        case 1: checkBool(body)
        default: checkError(body)
        }
    }

    /// What the local nodeos asks the gate to sign.
    static let signRequests = Target("sign-requests", maxBytes: 1 << 10) { bytes in
        let call = SignDigestCall(bytes)
        guard let call else { return }
        check(bytes.count <= SignDigestCall.longest, "\(bytes.count) bytes")
        // JSON in general takes it too, and sees the same in it.
        guard case .array(let parts)? = (try? AnyJSON(json: bytes))?.value, parts.count == 2,
            case .string(let digest) = parts[0], case .string(let key) = parts[1]
        else { return check(false, "JSON in general does not take \(text(bytes))") }
        check(digest.lowercased() == call.digest.description, "\(digest) was read as \(call.digest.description)")
        check(key == call.publicKey.text || key == "\(call.publicKey)", "\(key) was read as \(call.publicKey)")
        let written = Array("[\"\(call.digest.description)\",\"\(call.publicKey)\"]".utf8)
        let again = SignDigestCall(written)
        check(again?.digest == call.digest && again?.publicKey == call.publicKey, "written, it is another request")
    }

    /// A choice of the kind, then a key or a signature as text or packed, or a key file.
    static let keys = Target("keys", maxBytes: 4 << 10) { bytes in
        var input = Input(bytes)
        let choice = input.byte()
        let rest = Array(input.rest)
        switch choice % 5 {
        case 0: checkPublicKey(String(decoding: rest, as: UTF8.self))
        case 1: checkPackedKey(rest)
        case 2: checkSignature(String(decoding: rest, as: UTF8.self))
        case 3: checkPackedSignature(rest)
        default: checkKeyFile(rest)
        }
    }
}

// MARK: - The p2p gate

private let messageLimit = 4096

/// What a reader made of a stream.
private struct Reading: Equatable {
    var kinds: [UInt32] = []
    var passed: [UInt8] = []
    var blocks: [BlockID] = []
    var error: P2PLinkError?
    /// Of a frame that is not whole; nothing is known of it after an error.
    var buffered = 0

    /// - Parameter kept: kinds that may not pass, by their bit.
    init(_ pieces: [ArraySlice<UInt8>], keeping kept: UInt8) {
        var reader = P2PFrameReader(maxFrameBytes: messageLimit)
        var (kinds, passed, blocks): ([UInt32], [UInt8], [BlockID]) = ([], [], [])
        for piece in pieces {
            do throws(P2PLinkError) {
                try reader.read(ByteBuffer(bytes: piece)) { frame throws(P2PLinkError) in
                    kinds.append(frame.type.code)
                    if frame.type == .handshake { try P2PSessionOpening.check(frame) }
                    if frame.type == .signedBlock { blocks.append(try checkedView(frame).id) }
                    return isKept(frame.type, kept) ? .swallow : .pass
                } pass: {
                    passed += $0.readableBytesView
                }
            } catch {
                checkSentence(error.description)
                self.error = error
                break
            }
            check(reader.bufferedBytes < P2PFrameReader.lengthBytes + messageLimit, "\(reader.bufferedBytes) are held")
        }
        (self.kinds, self.passed, self.blocks) = (kinds, passed, blocks)
        if error == nil { buffered = reader.bufferedBytes }
    }
}

private func isKept(_ type: P2PMessageType, _ kept: UInt8) -> Bool { kept >> UInt8(type.code % 8) & 1 == 1 }

private func checkedView(_ frame: P2PFrame) throws(P2PLinkError) -> SignedBlockView {
    let packed = Array(frame.content.readableBytesView)
    let header = try? BlockHeader(parsingPrefixOf: packed)
    let view: SignedBlockView
    do {
        view = try SignedBlockView(frame)
    } catch {
        check(header == nil, "the view finds no header where there is one: \(error)")
        throw error
    }
    check(view.header == header && view.id == header?.id, "the view sees another header: \(view.header)")
    check(view.packed == packed, "the view is of \(view.packed.count) bytes")
    if let block = try? SignedBlock(parsing: packed) {
        check(
            view.signature == (block.signature.kind == .k1 ? block.signature : nil),
            "the view sees the signature \(view.signature?.text ?? "-"), the block has \(block.signature.text)")
    }
    return view
}

private func compareWithSplitter(_ reading: Reading, _ stream: [UInt8], keeping kept: UInt8) {
    var (kinds, passed): ([UInt32], [UInt8]) = ([], [])
    var rest = stream[...]
    var error: P2PStreamError?
    // The reader ends at a bad block, too.
    while kinds.count < reading.kinds.count || reading.error == nil || isOfTheStream(reading.error), error == nil,
        let frame = split(&rest, &error)
    {
        kinds.append(frame.kind)
        let isLast = kinds.count == reading.kinds.count && reading.error != nil && !isOfTheStream(reading.error)
        if !isKept(P2PMessageType(code: frame.kind), kept), !isLast { passed += frame.bytes }
    }
    let wanted = error.map { P2PLinkError.badStream($0) } ?? (isOfTheStream(reading.error) ? nil : reading.error)
    check(
        reading.error == wanted && reading.kinds == kinds && reading.passed == passed,
        "the splitter has \(kinds) and \(String(describing: error)), the reader is \(reading)")
    if wanted == nil { check(reading.buffered == rest.count, "\(reading.buffered) bytes are held") }
}

/// Takes the next frame off a stream; nil if it is not complete, or wrong.
private func split(_ rest: inout ArraySlice<UInt8>, _ error: inout P2PStreamError?) -> (kind: UInt32, bytes: [UInt8])? {
    guard rest.count >= 4 else { return nil }
    let length = rest.prefix(4).reversed().reduce(0 as UInt32) { $0 << 8 | UInt32($1) }
    if length == 0 { error = .empty }
    if length > messageLimit { error = .oversized(length: length, limit: messageLimit) }
    guard error == nil, rest.count >= 4 + Int(length) else { return nil }
    let frame = Array(rest.prefix(4 + Int(length)))
    var reader = ByteReader(frame.dropFirst(4))
    guard let kind = try? reader.varuint32("kind") else {
        error = .malformedType
        return nil
    }
    rest = rest.dropFirst(frame.count)
    return (kind, frame)
}

private func isOfTheStream(_ error: P2PLinkError?) -> Bool {
    if case .badStream = error { true } else { false }
}

// MARK: - What nodeos says by HTTP

private func checkBlockJSON(_ json: [UInt8]) {
    do throws(PlainError) {
        let block = try SignedBlock(json: json)
        check((try? SignedBlock(parsing: block.bytes)) == block, "what was packed is no block")
        // A member's text is not looked at closely where it is not used.
        let isText = String(validating: json, as: UTF8.self) != nil
        check((try? AnyJSON(json: json)) != nil || !isText, "JSON in general does not take it")
    } catch {
        checkSentence(error.description)
    }
}

private func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }

private func checkInfo(_ body: [UInt8]) {
    var info: NodeosInfo
    do throws(InvalidJSON) {
        info = try NodeosDocuments.info(body)
    } catch {
        return checkSentence(error.description)
    }
    check(
        info.irreversible.blockNumber <= info.head.blockNumber, "irreversible \(info.irreversible), head \(info.head)")
    // These members are optional, and not written below.
    (info.headProducer, info.version, info.unsupported) = (nil, nil, nil)
    let written = """
        {"chain_id":"\(info.chainID.description)","head_block_num":\(info.head.blockNumber),"head_block_id":"\(info.head.hex)",\
        "head_block_time":"\(info.headTime)","last_irreversible_block_num":\(info.irreversible.blockNumber),\
        "last_irreversible_block_id":"\(info.irreversible.hex)"}
        """
    check((try? NodeosDocuments.info(Array(written.utf8))) == info, "written, it is another: \(written)")
}

private func checkBool(_ body: [UInt8]) {
    let word = body.filter { ![0x20, 0x09, 0x0a, 0x0d].contains($0) }
    do throws(InvalidJSON) {
        let value = try NodeosDocuments.bool(body)
        check(word == Array("\(value)".utf8), "\(value)")
    } catch {
        checkSentence(error.description)
        check(body != Array("true".utf8) && body != Array("false".utf8), "\(error)")
    }
}

private func checkError(_ body: [UInt8]) {
    guard let error = NodeosDocuments.error(body) else { return }
    check(error.message.unicodeScalars.count <= NodeosErrorBody.longestMessage + 3, "a long message: \(error.message)")
    checkSentence(NodeosFailure.refused(status: 500, message: error.message).description)
}

private struct AnyJSON: Document {
    var value: JSONValue

    init(from decoder: any Decoder) throws { value = try JSONValue(from: decoder) }

    func encode(to encoder: any Encoder) throws { try value.encode(to: encoder) }
}

// MARK: - Keys

private func checkPublicKey(_ text: String) {
    do throws(InvalidKey) {
        let key = try PublicKey(text: text)
        check(text == key.text || text == key.description, "\(text) is written as \(key.text)")
        check(
            key.packed.first == key.curve.rawValue && (try? PublicKey(key.curve, Array(key.packed.dropFirst()))) == key,
            "\(text) is packed as another")
    } catch {
        checkSentence(error.description)
    }
}

private func checkPackedKey(_ bytes: [UInt8]) {
    do throws(InvalidKey) {
        guard let curve = bytes.first.flatMap(Curve.init) else { return }
        let key = try PublicKey(curve, Array(bytes.dropFirst()))
        check(key.packed == bytes, "packed otherwise: \(key)")
        check((try? PublicKey(text: key.text)) == key && (try? PublicKey(text: "\(key)")) == key, "\(key) is another")
    } catch {
        checkSentence(error.description)
    }
}

private func checkSignature(_ text: String) {
    do throws(InvalidKey) {
        let signature = try Signature(text: text)
        check(Signature(inBlock: text) == signature, "\(text) is read in two ways")
    } catch {
        checkSentence(error.description)
    }
    guard let signature = Signature(inBlock: text) else { return }
    check(signature.text == text, "\(text) is written as \(signature.text)")
    check(Signature(packed: signature.packed) == signature, "\(text) is packed as another")
}

private func checkPackedSignature(_ bytes: [UInt8]) {
    guard let signature = Signature(packed: bytes) else { return }
    check(signature.packed == bytes, "packed otherwise: \(signature.text)")
    let text = signature.text
    check(text.utf8.count > Signature.longestText || Signature(inBlock: text) == signature, "\(text) is another")
}

private func checkKeyFile(_ contents: [UInt8]) {
    contents.withUnsafeBytes { contents in
        do throws(KeyFileError.Problem) {
            _ = try KeyFile.key(in: contents)
        } catch {
            checkSentence(KeyFileError("key", error).description)
        }
    }
}
