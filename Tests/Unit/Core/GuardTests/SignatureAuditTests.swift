// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import Raft
import Testing

@testable import Guard

@Suite struct SignatureAuditTests {
    private let start = Instant(nanoseconds: 1000)
    private let digests = (UInt8(1)...3).map { Checksum256.sha256([$0]) }

    private func sign(_ digest: Checksum256) throws -> Signature {
        try PrivateKey(text: NewKey().privateText).sign(digest)
    }

    @Test func aSignatureInNoBlockIsReportedOnceAndNotEarly() throws {
        var audit = SignatureAudit()
        let signatures = try digests.map(sign)
        for (index, digest) in digests.enumerated() {
            audit.gave(signatures[index], for: digest, at: start + .seconds(Int64(index)))
        }
        audit.sawInBlock(signatures[1])
        let due = start + SignatureAudit.patience
        #expect(audit.nextDue == due)
        #expect(audit.overdue(at: due + .nanoseconds(-1)) == [])
        #expect(audit.overdue(at: due) == [digests[0]])
        #expect(audit.overdue(at: due + .seconds(3600)) == [digests[2]])
        #expect(audit.nextDue == nil)
    }

    @Test func oneBlockAccountsForTheSignaturesOfAllKeys() throws {
        var audit = SignatureAudit()
        let signatures = [try sign(digests[0]), try sign(digests[0])]
        for signature in signatures { audit.gave(signature, for: digests[0], at: start) }
        audit.sawInBlock(signatures[1])
        #expect(audit.overdue(at: start + .seconds(3600)) == [])
    }
}
