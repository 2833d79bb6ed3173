// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Gate
import Guard
import HTTP
import Keys
import NIOCore
import NodeosAPI
import Vocabulary

/// Tests the signer, and turns what `NodeosAttachment` has polled into evidence for the checks. It makes no call to nodeos.
/// The test blocks, so it runs on the thread of `Readiness`.
struct NodeosProbe: Sendable {
    /// What the event loop knows at the start of a round.
    struct Input: Sendable {
        var keys: [SigningKey]
        var status: NodeosStatus
        var schedule: ActiveSchedule?
        var readings: NodeosReadings
        /// A real signature was just made. That is proof enough, and a test must not delay the next one.
        var isSigning: Bool
    }

    /// The digest of the test signature. Digests of blocks and transactions are SHA-256 values, and nobody can find
    /// data whose value is this text. With Savanna a digest starts with the block's number, which is never 0.
    static let testDigest = Checksum256([0, 0, 0, 0] + "prodha: test of the signer..".utf8) ?? .zero

    private let producers: GuardedProducers
    private let finalizer: FinalizerSettings?
    private let keosd: HTTPClient

    /// Only the members that this probe finds out are set.
    private(set) var chain = StatusDocument.Chain()
    /// Those of the finalizer policy that are not named after the group's producers.
    private(set) var otherFinalizerKeys: Set<FinalizerKey.Fingerprint> = []
    /// `chain` has what nodeos's tables say.
    private(set) var hasReadTables: Bool = false
    /// Those of the last test that passed.
    private var provedKeys: [PublicKey] = []
    /// A keosd may be slow once, so only the second failure is reported.
    private(set) var signerHasFailed = false

    init(producers: GuardedProducers, finalizer: FinalizerSettings?, keosd: HTTPClient) {
        (self.producers, self.finalizer, self.keosd) = (producers, finalizer, keosd)
    }

    /// A test that has passed says nothing about a key that was added since.
    func signerTest(of keys: [PublicKey]) -> StatusDocument.SignerTest? {
        chain.signerTest?.problem != nil || keys.allSatisfy(provedKeys.contains) ? chain.signerTest : nil
    }

    mutating func run(_ input: Input) {
        let readings = input.readings
        testSigner(input.keys, isSigning: input.isSigning)
        guard input.status.isReachable else { return }
        chain.version = input.status.version
        chain.blockLists = readings.blockLists.map { String($0.digest.description.prefix(8)) }
        chain.stateDatabase = readings.databaseSize.map { .init(freeBytes: $0.freeBytes, totalBytes: $0.totalBytes) }
        guard let schedule = input.schedule else { return }
        judgeKeys(Set(input.keys.map(\.publicKey)), readings, schedule)
        judgeFinalizers(readings, schedule)
        hasReadTables = readings.hasTables
    }

    private mutating func testSigner(_ keys: [SigningKey], isSigning: Bool) {
        guard !keys.isEmpty else { return }
        var test = StatusDocument.SignerTest(problem: nil)
        for key in keys where test.problem == nil && !(isSigning && keys.count == 1) {
            do {
                _ = try KeySigner(key, client: keosd).sign(Self.testDigest).wait()
            } catch {
                test.problem = printable("no test signature for \(key.publicKey): \(error)", limit: 600)
                if case .keosd(let url, _) = key { test.keosd = "\(url.endpoint)" }
                test.httpStatus = (error as? KeosdRefusal)?.status
            }
        }
        if test.problem == nil || signerHasFailed { chain.signerTest = test }
        signerHasFailed = test.problem != nil
        if test.problem == nil { provedKeys = keys.map(\.publicKey) }
    }

    private mutating func judgeKeys(_ keys: Set<PublicKey>, _ readings: NodeosReadings, _ schedule: ActiveSchedule) {
        let scheduled = schedule.turns.producers
        let slots = scheduled.count * Int(ProducerSchedule.turn)
        chain.roundMS = Milliseconds(Double(slots) * Double(BlockTimestamp.slotMilliseconds))
        let rows = readings.registered.sorted { "\($0.key)" < "\($1.key)" }
        let registered = rows.compactMap { $0.value?.weighed(with: keys, of: $0.key, stage: "registered") }
        chain.authorities = schedule.authorities(of: producers, keys: keys) + registered
        // A private chain may have the contract, and set its schedule without it.
        let unregistered = rows.filter { $0.value == nil && !scheduled.contains($0.key) }
        chain.unregistered = rows.isEmpty ? nil : unregistered.map { "\($0.key)" }
    }

    private mutating func judgeFinalizers(_ readings: NodeosReadings, _ schedule: ActiveSchedule) {
        chain.activeFinalizers = readings.finalizers.flatMap {
            $0.info.activeFinalizers(of: producers, in: schedule.turns.producers, head: $0.head)
        }
        chain.finalizerPolicy = readings.finalizers?.info.policy
        otherFinalizerKeys = readings.finalizers?.info.keys(besides: producers) ?? []
        chain.finalizerRegistered = finalizer.flatMap { readings.finalizerKeys?.contains($0.finalizerKey) }
        chain.activationTest = finalizer.flatMap {
            readings.activation.test(
                of: $0.account, permission: $0.permission, contract: $0.systemAccount, lists: readings.blockLists)
        }
    }
}
