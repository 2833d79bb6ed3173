// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// The JSON body of `commit_block`. The route also accepts the raw bytes.
public struct CommitBlockRequest: Document {
    /// A packed signed_block.
    public var block: HexBytes
}

extension CommitBlockRequest {
    /// Parses a body of up to 16 MiB on the event loop. A body with only the `block` member bypasses the JSON decoder.
    public init(body: UnsafeRawBufferPointer) throws(MalformedDocument) {
        // If the value is not plain hex, the JSON decoder either unescapes it or explains the error.
        if let digits = Self.digits(ofPlain: body), let bytes = try? Hex.decode(ascii: Array(digits)) {
            block = HexBytes(bytes)
        } else {
            // The JSON decoder would stall the event loop on a large body.
            guard body.count <= Self.largestUnusualBody else {
                throw MalformedDocument(what: "a body of this size is {\"block\": \"<hex>\"} and nothing else")
            }
            self = try CommitBlockRequest(json: body)
        }
    }

    private static let largestUnusualBody = 64 << 10

    /// Returns the text between the quotes of `{"block":"..."}`, or nil if the body has a different form.
    private static func digits(ofPlain body: UnsafeRawBufferPointer) -> Slice<UnsafeRawBufferPointer>? {
        var rest = body[...]
        func isSpace(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x09 || byte == 0x0a || byte == 0x0d }
        for word in ["{", "\"block\"", ":", "\""] {
            rest = rest.drop(while: isSpace)
            guard rest.starts(with: word.utf8) else { return nil }
            rest = rest.dropFirst(word.utf8.count)
        }
        for word in ["}", "\""] {
            while let last = rest.last, isSpace(last) { rest = rest.dropLast() }
            guard rest.last == word.utf8.first else { return nil }
            rest = rest.dropLast()
        }
        return rest
    }
}
