// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The names in the certificates of the peers that operators have added and removed. They correct the list of allowed
/// subjects, which is only where a peer starts.
public struct MemberCertificates: Hashable, Sendable {
    public var added: [String]
    public var removed: [String]

    public init(added: [String] = [], removed: [String] = []) { (self.added, self.removed) = (added, removed) }

    /// Whether the other side may greet. A removed peer may, because only the answer tells it of its removal.
    func mayGreet(_ names: CertificateNames, listed: [String]) -> Bool { names.isAllowed(by: listed + added + removed) }

    /// Such a certificate gets no link and no status, whichever id its holder claims.
    func isOfRemovedPeer(_ names: CertificateNames) -> Bool {
        names.isAllowed(by: removed) && !names.isAllowed(by: added)
    }
}
