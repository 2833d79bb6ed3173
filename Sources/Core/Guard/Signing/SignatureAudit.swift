// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// Finds signatures that the gate gave and that appear in no block of the local nodeos. Either nodeos stopped waiting
/// for such a signature, or somebody else asked for it.
///
/// A value without clock or I/O.
struct SignatureAudit {
    /// nodeos finishes a block within milliseconds of its signature. The rest is for a stalled machine.
    static let patience = Duration.seconds(5)

    private struct Given {
        var digest: Checksum256
        /// One for each key.
        var signatures: [Signature]
        var due: Instant
    }

    /// Oldest first. Bounded by `patience`, since the gate signs one digest at a time.
    private var unseen: [Given] = []

    /// When `overdue` next has something to return.
    var nextDue: Instant? { unseen.first?.due }

    mutating func gave(_ signature: Signature, for digest: Checksum256, at now: Instant) {
        if let index = unseen.firstIndex(where: { $0.digest == digest }) {
            if !unseen[index].signatures.contains(signature) { unseen[index].signatures.append(signature) }
        } else {
            unseen.append(Given(digest: digest, signatures: [signature], due: now + Self.patience))
        }
    }

    /// A block has this signature. That accounts for the signatures of other keys for the same digest, too.
    mutating func sawInBlock(_ signature: Signature) { unseen.removeAll { $0.signatures.contains(signature) } }

    /// Returns, each once, the digests whose signatures were not seen in time.
    mutating func overdue(at now: Instant) -> [Checksum256] {
        let digests = unseen.prefix { $0.due <= now }.map(\.digest)
        unseen.removeFirst(digests.count)
        return digests
    }
}
