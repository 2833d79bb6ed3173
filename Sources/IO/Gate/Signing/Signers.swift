// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import HTTP
import Keys
import NIOCore
import NIOHTTP1
import Vocabulary

/// A key that signs blocks, and where its private part is.
public enum SigningKey: Sendable {
    case local(PrivateKey)
    /// The URL is that of keosd's `sign_digest`, including the path.
    case keosd(ServiceURL, PublicKey)

    public var publicKey: PublicKey {
        switch self {
        case .local(let key): key.publicKey
        case .keosd(_, let key): key
        }
    }
}

/// keosd has answered a request for a signature with an error.
public struct KeosdRefusal: Error, CustomStringConvertible {
    public let status: Int
    public let description: String

    init(_ answer: HTTPAnswer, from url: ServiceURL) {
        let error = NodeosErrorBody(Array(buffer: answer.body))
        // Its HTTP server refuses some requests in plain text.
        let text = error.isWellFormed ? error.message : String(buffer: answer.body)
        let reason = printable(text, limit: NodeosErrorBody.longestMessage, mask: " ")
        status = Int(answer.status.code)
        description = "keosd at \(url) answers \(status)" + (reason.isEmpty ? "" : ": \(reason)")
    }
}

/// Signs with a key in memory, or through a keosd.
public struct KeySigner: BlockSigner {
    /// Must be shorter than nodeos's `keosd-provider-timeout`.
    private static let keosdTimeout = TimeAmount.milliseconds(250)

    private let key: SigningKey
    private let client: HTTPClient

    public init(_ key: SigningKey, client: HTTPClient) {
        self.key = key
        self.client = client
    }

    public var publicKey: PublicKey { key.publicKey }

    public func sign(_ digest: Checksum256) -> EventLoopFuture<Signature> {
        switch key {
        case .local(let key): client.eventLoop.makeCompletedFuture { try key.sign(digest) }
        case .keosd(let url, _): sign(digest, keosd: url)
        }
    }

    private func sign(_ digest: Checksum256, keosd url: ServiceURL) -> EventLoopFuture<Signature> {
        let body = ByteBuffer(string: "[\"\(digest)\",\"\(publicKey)\"]")
        let call = HTTPCall(
            .POST, url, headers: ["content-type": "application/json"], body: body, timeout: Self.keosdTimeout,
            repetition: .harmless)
        return client.send(call).flatMapThrowing { answer in
            let text = String(buffer: answer.body)
            guard answer.status == .created || answer.status == .ok else {
                throw KeosdRefusal(answer, from: url)
            }
            guard text.count <= 200, let signature = try? Signature(text: text.filter { $0 != "\"" && $0 != "\n" })
            else { throw PlainError("keosd at \(url) does not answer with a signature") }
            return signature
        }
    }
}
