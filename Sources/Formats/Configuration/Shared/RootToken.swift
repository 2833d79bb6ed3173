// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Vocabulary

/// What the group keeps of a token: SHA-256, in hex. The tokens that it admits are random, so they need no salt.
public func tokenHash(_ token: some Sequence<UInt8>) -> String { Checksum256.sha256(Array(token)).description }

/// The token with which root on a peer's machine stays an operator after the token of that machine's file was revoked.
///
/// The peer and the commands both derive it from the token file and a secret of the machine, so it is stored nowhere, and
/// works while the peer is down. It changes with either file, and ends when the peer is removed. Peers
/// accept it only from the group's machines.
public struct RootToken: Hashable, Sendable {
    /// Commands send it in this header, beside the token of the file.
    public static let header: String = "prodha-root-token"

    public let text: String

    /// Nil unless this user can read both files.
    public init?(tokenFile: String?, secretFile: String?) {
        guard let tokens = tokenFile.flatMap({ try? FileAccess.read($0) }),
            let secret = secretFile.flatMap({ try? FileAccess.read($0) }), !secret.isEmpty
        else { return nil }
        text = Checksum256.sha256(Array(Self.header.utf8) + Checksum256.sha256(secret).bytes + tokens).description
    }
}

extension Configuration {
    /// The peer's private key, or without TLS a file of random bytes that the peer makes. Nil without a token file,
    /// because root's account is its proof then.
    public var rootSecretFile: String? { tokenFile == nil ? nil : tls?.keyFile ?? "\(dataDirectory)/root-secret" }
}
