// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Gate
import HTTP
import Keys
import NIOEmbedded
import Testing

@testable import Guard
@testable import NodeosAPI
@testable import PeerDaemon

@Suite struct NodeosProbeTests {
    private var probe = NodeosProbe(
        producers: .all, finalizer: nil, keosd: HTTPClient(eventLoop: NIOAsyncTestingEventLoop()))
    private var input = NodeosProbe.Input(
        keys: [], status: NodeosStatus(condition: .well), readings: NodeosReadings(), isSigning: false)

    @Test mutating func aPassedTestOfTheSignerDoesNotCountForALaterKey() throws {
        let key = try PrivateKey(text: "5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79zkvFD3")
        let later = try PublicKey(text: "EOS7s7hn59GKtNjiQ2t9CHwB9RWsdNDNecnqm9ZthD1TYrpQTFPp4")
        (input.keys, input.isSigning) = ([.local(key)], true)
        probe.run(input)
        #expect(probe.signerTest(of: [key.publicKey]) == .init(problem: nil))
        #expect(probe.signerTest(of: [key.publicKey, later]) == nil)
    }

    @Test mutating func theTablesCountAsReadOnlyAfterAWholePoll() throws {
        input.schedule = ActiveSchedule(turns: ProducerSchedule([try Name("alpha")]), keys: [:])
        probe.run(input)
        #expect(!probe.hasReadTables)
        input.readings.hasTables = true
        probe.run(input)
        #expect(probe.hasReadTables)
    }

    @Test mutating func aProducerIsUnregisteredOnlyIfTheContractAndTheScheduleLackIt() throws {
        let (scheduled, absent) = (try Name("alpha"), try Name("beta"))
        input.schedule = ActiveSchedule(turns: ProducerSchedule([scheduled]), keys: [:])
        probe.run(input)
        #expect(probe.chain.unregistered == nil)
        input.readings.registered = [scheduled: nil, absent: nil]
        probe.run(input)
        #expect(probe.chain.unregistered == ["beta"])
    }
}
