// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Testing
import Vocabulary

@testable import Checks

@Suite struct OutageTests {
    private func findings(_ outage: NodeosOutage?, diskIsFull: Bool = false) -> [Finding] {
        Group { group in
            group.peers[0].nodeos?.reachable = false
            group.peers[0].evidence.outage = outage
            let free: UInt64 = diskIsFull ? 5 : 50
            group.peers[0].evidence.nodeosDisks = [.init(freeBytes: free << 30, totalBytes: 100 << 30, path: "/chain")]
        }.findings
    }

    @Test(arguments: [
        (NodeosOutage(.dirty), "its database is dirty", "prodha reinit east/1"),
        (.init(.dirty, automaticRestore: .leftToOperator), "its database is dirty", "prodha reinit east/1"),
        (.init(.missing), "its state is missing", "prodha reinit east/1"),
        (.init(.unusable), "cannot start with its state", "prodha reinit east/1"),
        (.init(.stopped), "nodeos is stopped", "prodha restart east/1"),
        (.init(.running), "runs and does not answer", "prodha restart east/1"),
        (.init(.restoring, progress: "copying 40 %"), "is being restored: copying 40 %", "wait"),
        (.init(.restarting), "is being restarted", "wait"),
        (.init(.dirty, automaticRestore: .due), "its database is dirty", "restored automatically"),
        (.init(.dirty, automaticRestore: .failed), "restore has failed", "prodha reinit east/1"),
        (.init(.dirty, automaticRestore: .refused), "restore is refused", "prodha reinit east/1"),
        (.init(.dirty, automaticRestore: .noRoom), "no room, and its database is dirty", "free disk space"),
        (.init(.dirty, automaticRestore: .noSnapshot), "no snapshot", "--replay-blockchain"),
        (.init(.dirty, automaticRestore: .onlyLeader), "only the leader", "--allow-leader"),
        (.init(.dirty, automaticRestore: .onlyBlockLog), "only block log", "--replace-block-log"),
        (.init("of_a_later_version"), "nodeos does not answer", "after a crash: prodha reinit east/1"),
    ])
    func theFindingSaysWhyAndHasAShortRemedy(_ outage: NodeosOutage, _ text: String, _ remedy: String) throws {
        let finding: Finding = try #require(findings(outage).first { $0.check == .nodeosAnswers })
        #expect(finding.text.contains(text) && finding.remedy.contains(remedy), "\(finding.text): \(finding.remedy)")
        #expect(finding.remedy.count <= 90)
    }

    @Test(arguments: [
        (NodeosOutage(.stopped), "then: prodha restart east/1"), (.init(.dirty), "then: prodha reinit east/1"),
        (.init(.dirty, automaticRestore: .noRoom), "nodeos is then restored automatically"),
    ])
    func aFullDiskIsTheCauseAndNamesTheStepThatWorksAfterwards(_ outage: NodeosOutage, _ step: String) throws {
        let all: [Finding] = findings(outage, diskIsFull: true)
        let cause: Finding = try #require(all.complaints.first)
        #expect(cause.check.name == "disk_space" && cause.remedy.hasSuffix(step), "\(cause.remedy)")
        #expect(cause.label == "no room" && cause.text.hasSuffix("and is down"), "\(cause.text)")
    }

    @Test func theCommandForAPeerThatTakesNoRequestsIsOneForItsMachine() {
        let group = Group { group in
            group.peers[0].nodeos?.reachable = false
            group.peers[0].evidence.outage = NodeosOutage(.dirty)
            group.peers[0].evidence.takesRequests = nil
        }
        #expect(group.findings.first?.remedy == "on 10.0.0.1: prodha reinit")
    }

    @Test func aFullDiskDoesNotHideARestore() {
        let complaints: [Finding] = findings(.init(.restoring), diskIsFull: true).complaints
        #expect(complaints.first?.label == "restoring")
    }
}
