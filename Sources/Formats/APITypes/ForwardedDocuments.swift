// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

// The messages with which one peer forwards an API call to another over the peer link.

/// The head of a forwarded request. The body follows it.
public struct ForwardedCall: Document {
    public var method: String
    /// Percent-decoded.
    public var path: String
    public var query: [QueryItem]
    public var accept: String?
    /// What the forwarding peer has authorized the caller to do.
    public var permission: Permission
    /// The caller's address and means of authentication.
    public var from: String
    /// The caller showed no credentials, because the forwarding peer demands none. Absent otherwise.
    public var anonymous: Bool?
    /// The highest block of another region with which the forwarding peer has answered a transaction. A read must show it.
    public var relayedBlockNum: UInt32?

    public init(
        method: String, path: String, query: [QueryItem], accept: String?, permission: Permission, from: String
    ) {
        self.method = method
        self.path = path
        self.query = query
        self.accept = accept
        self.permission = permission
        self.from = from
    }
}

/// The head of the response. The body follows it.
public struct ForwardedAnswer: Document {
    public var status: Int
    public var contentType: String?

    public init(status: Int, contentType: String?) {
        self.status = status
        self.contentType = contentType
    }
}

extension Document {
    /// Returns the length of the JSON in four little-endian bytes, the JSON, and `body`.
    public func packed(with body: some Sequence<UInt8>) -> [UInt8] {
        let head = json()
        let length = withUnsafeBytes(of: UInt32(head.count).littleEndian) { Array($0) }
        return length + head + body
    }

    /// How many bytes of a result of `packed` precede the body.
    public static func packedLength(atStartOf bytes: ArraySlice<UInt8>) -> Int {
        4 + bytes.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
    }

    /// The inverse of `packed`.
    public static func unpack(_ bytes: ArraySlice<UInt8>) throws(MalformedDocument) -> (Self, body: ArraySlice<UInt8>) {
        let length = packedLength(atStartOf: bytes)
        guard length <= bytes.count else { throw MalformedDocument(what: "\(bytes.count) bytes are too few") }
        return (try Self(json: bytes.prefix(length).dropFirst(4)), bytes.dropFirst(length))
    }
}
