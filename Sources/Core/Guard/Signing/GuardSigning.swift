// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import Raft
import ReplicatedState

// Gives `SignatureGate` its facts, and passes what it learns to the other parts of the guard.

extension NodeosGuard {
    /// The digest that the gate has signed for a block that is not committed yet.
    package var outstandingDigest: Checksum256? { signer.permit.outstanding?.digest }

    /// nodeos may have a block that this peer's gate has signed, and the group has not committed.
    package var mayHaveOpenBlock: Bool { signer.permit.mayHaveOpenBlock }

    /// Grows whenever such a block is orphaned.
    package var orphanedBlocks: UInt64 { signer.permit.orphanedCount }

    /// Whether the gate made this signature, and its block is not committed yet.
    package func isOutstanding(_ signature: Signature) -> Bool { signer.permit.outstanding?.has(signature) ?? false }

    package func isSignerFailing(at now: Instant) -> Bool { signer.isFailing(at: now) }

    /// nodeos writes a key in either of two forms.
    static func spellings(of keys: [PublicKey]) -> Set<String> { Set(keys.flatMap { [$0.text, "\($0)"] }) }

    mutating func handle(_ event: SignatureGate.Event, _ facts: Facts) {
        if case .keysChanged(let keys) = event, keys != signer.keys {
            soleCheck.ownKeys = Self.spellings(of: keys)
            productionTest.doubt(at: facts.now)
        }
        driveSigner(event, facts)
    }

    mutating func driveSigner(_ event: SignatureGate.Event, _ facts: Facts) {
        // A peer that is elected during its test signs only once its nodeos has the group's head, which ends the test.
        let obstacle = isTestingProduction ? .productionTest : obstacleToProducing(facts).map(SigningObstacle.init)
        let moment = SignatureGate.Facts(obstacle: obstacle, isCommitting: facts.isCommitting, now: facts.now)
        for action in signer.step(event, moment) {
            switch action {
            case .sign(let request): actions.append(.sign(request))
            case .respond(let request, let response):
                actions.append(.respond(to: request, response))
                if isTestingProduction { productionTest.saw(request, response) } else { record.saw(request, response) }
                sawRequest(wasSigned: response.signature != nil, facts)
            case .askForHead(let question): driveControl(.confirm(question), facts)
            case .newConnection: driveControl(.signing(.newConnection), facts)
            case .signerRecovered: record.signerRecovered()
            case .queueOrderWasJudged: tell(.queueOrderWasJudged)
            case .unusedSignature(let digest): tell(.unusedSignature(digest))
            }
        }
    }

    /// A request shows that nodeos does not hang and, if it is refused, how far a pause has progressed.
    mutating func sawRequest(wasSigned: Bool, _ facts: Facts) {
        overdue.sawSigningRequest(wasSigned: wasSigned, at: facts.now)
        if wasSigned { (lastSignedAt, mayHaveLastSignedBlock) = (facts.wallClock, true) }
        if wasSigned { signatureCount += 1 }
        driveControl(.signing(wasSigned ? .signed : .refused), facts)
    }

    mutating func followWithPermit(_ status: NodeosStatus, _ facts: Facts) {
        if status.isPortClosed { signer.nodeosMayHaveRestarted() }
        if let pausedAt = status.pausedAt, pausedAt == facts.state.head?.block.id { signer.confirmedPaused() }
        if status.isReadyToProduce, let question = signer.confirmWhileIdle() {
            driveControl(.confirm(question), facts)
        }
    }
}
