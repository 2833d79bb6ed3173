// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import Testing

@testable import NodeosAPI

@Suite struct ProducerScheduleAnswerTests {
    /// The format of Leap and Spring, and that of EOSIO 1.8.
    @Test(arguments: [
        #""authority":[0,{"threshold":1,"keys":[{"key":"EOS6MR","weight":1}]}]"#, #""block_signing_key":"EOS6MR""#,
    ])
    func theActiveScheduleIsRead(key: String) throws {
        let answer = """
            {"active":{"version":1,"producers":[{"producer_name":"bpa",\(key)},{"producer_name":"eosio",\(key)}]},\
            "pending":{"version":2,"producers":[{"producer_name":"other",\(key)}]},"proposed":null}
            """
        let schedule = try NodeosDocuments.activeSchedule(Array(answer.utf8))
        #expect(schedule.turns.producers == [try Name("bpa"), try Name("eosio")])
        #expect(try schedule.keys.count == 3 && schedule.keys[Name("other")] == ["EOS6MR"])
        #expect(schedule.isAboutToChange && schedule.version == 1)
        #expect(schedule.upcoming == [ProducerSchedule([try Name("other")])])
    }

    @Test func theActiveFinalizerKeyIsReadFromTheProducersRowOnly() throws {
        let answer = """
            {"rows":[{"finalizer_name":"bpa","active_key_id":3,"active_key_binary":"\(String(repeating: "0a", count: 96))",\
            "finalizer_key_count":2}],"more":false,"next_key":""}
            """
        let key = try NodeosDocuments.activeFinalizerKey(Array(answer.utf8), of: try Name("bpa"))
        #expect(key?.bytes == [UInt8](repeating: 10, count: 96))
        #expect(try NodeosDocuments.activeFinalizerKey(Array(answer.utf8), of: try Name("bpb")) == nil)
        #expect(try NodeosDocuments.activeFinalizerKey(Array(#"{"rows":[]}"#.utf8), of: try Name("bpa")) == nil)
    }

    @Test func anAnswerWithoutAnActiveScheduleIsRejected() {
        for text in [#"{"active":{"version":0,"producers":[]}}"#, "{}", #"{"code":500}"#, "[]", ""] {
            #expect(throws: InvalidJSON.self) { try NodeosDocuments.activeSchedule(Array(text.utf8)) }
        }
    }
}
