// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import CommandKit
import Glibc
import ScratchFiles
import Testing
import Vocabulary

@testable import Operations
@testable import Restore

private let id: String = "0123456789abcdef"

private func request(_ action: RootRequest.Action, _ mode: RootRequest.Mode = .run) throws -> RootRequest {
    try #require(RootRequest(action, mode, id: id))
}

@Suite struct RootRequestTests {
    private let scratch: Scratch
    private let files: RootRequestFiles

    init() throws {
        scratch = try Scratch()
        files = RootRequestFiles(instance: "3", requestFolder: scratch.path, answerFolder: "\(scratch.path)/answers")
    }

    private var isGone: Bool { (try? bash("ls -A \(scratch.path)"))?.contains("request-3") == false }

    @Test(arguments: [
        "", "reinit", "reinit run", "reinit run \(id) --force", "reinit run \(id)\n", "reinit  run \(id)",
        "reinit force \(id)", "setup run \(id)", "reinit run ../../etc/passwd", "reinit run 0123456789ABCDEF",
        "snapshot plan \(id)", "supply confirm \(id)", "/var/lib/prodha/snapshots",
    ])
    func rootDeletesAndIgnoresAnythingButAnExactRequest(_ text: String) throws {
        try scratch.write("request-3", text)
        #expect(try files.take() == nil)
        #expect(isGone)
    }

    @Test func rootFollowsNoLinkAndWaitsForNoPipe() throws {
        let other: String = try scratch.write("other", request(.reinit).line)
        #expect(symlink(other, files.requestPath) == 0)
        #expect(try files.take() == nil)
        #expect(isGone && access(other, F_OK) == 0)
        #expect(mkfifo(files.requestPath, 0o600) == 0)
        #expect(try files.take() == nil)
        #expect(isGone)
    }

    @Test func aRequestThatItsCallerHasGivenUpIsNotCarriedOut() throws {
        _ = try files.submit(request(.restart))
        _ = try bash("touch -d '-1 minute' \(files.requestPath)")
        #expect(files.read().active == nil)
        #expect(try files.take() == nil)
    }

    @Test func rootTakesOneRequestAtATimeAndNoneTwice() throws {
        let (first, second): (RootRequest, RootRequest) = (try request(.restart), try request(.reinit))
        #expect(try files.submit(first).isWritten)
        #expect(try !files.submit(second).isWritten && files.read().pending == first.line)
        var claim: RootRequestFiles.Claim? = try files.take()
        #expect(claim?.request == first && isGone)
        #expect(try !files.submit(second).isWritten && files.read().active == first.line)
        var answer: RootAnswer = RootAnswer(to: first)
        (answer.running, answer.failure) = (false, .init(name: "refused", message: "no", exitCode: 3))
        try claim?.write(answer)
        claim = nil
        #expect(try !files.submit(first).isWritten)
        #expect(try files.submit(second).isWritten)
        #expect(try files.take()?.previous == answer)
        #expect(files.read().answer(to: first) == answer)
    }

    @Test func aKilledCommandNoLongerCountsAsRunning() throws {
        _ = try files.submit(request(.reinit))
        _ = try files.take()
        let answer: RootAnswer = try #require(files.read().answer(to: request(.reinit)))
        #expect(!answer.running && answer.result == nil && answer.failure == nil)
    }

    @Test func aConfirmationNeedsRootsOwnPlanOfThatRequest() throws {
        func losses(after plan: RootRequest?, succeeds: Bool = true) throws -> [String]? {
            var answer: RootAnswer? = plan.map(RootAnswer.init)
            if succeeds { answer?.result = .init(outcome: "", table: "", tsv: "", document: nil, losses: ["state"]) }
            return try RequestedWork.confirmedLosses(of: request(.reinit, .confirm), after: answer)
        }
        #expect(try losses(after: request(.reinit, .plan)) == ["state"])
        for other in [nil, try request(.restart, .plan), RootRequest(running: .reinit).with(.plan)] {
            #expect(throws: CommandError.self) { try losses(after: other) }
        }
        #expect(throws: CommandError.self) { try losses(after: request(.reinit, .plan), succeeds: false) }
    }

    @Test func rootRefusesAFileThatOthersCanChange() throws {
        let file: String = try scratch.write("group.yaml", "")
        #expect(chmod(file, 0o660) == 0)
        let error: CommandError? = #expect(throws: CommandError.self) {
            try RequestedWork.requireTrust(in: file, selfID: 3)
        }
        #expect(error?.cause == .files)
    }

    @Test func aCallerSeesEachLineOnceAlsoAfterOldOnesWereDropped() throws {
        var answer: RootAnswer = RootAnswer(to: try request(.reinit))
        for number in 0..<RootAnswer.mostLines + 5 { answer.append(line: "\(number)") }
        #expect(answer.lines(after: 0).first == "5")
        #expect(Array(answer.lines(after: RootAnswer.mostLines + 4)) == ["\(RootAnswer.mostLines + 4)"])
        #expect(answer.lines(after: RootAnswer.mostLines + 5).isEmpty)
    }

    @Test func aRepeatedCommandFollowsItsRunAndAnotherOneIsRefused() throws {
        func precedence(of active: RootRequest, mayJoin: Bool = true) throws -> RemoteMachine.Precedence {
            RemoteMachine.Precedence(of: active.line, over: try request(.reinit, .plan), mayJoin: mayJoin)
        }
        #expect(try precedence(of: request(.reinit, .confirm)) == .join(request(.reinit, .confirm)))
        #expect(try precedence(of: request(.reinit), mayJoin: false) == .refuse(.reinit))
        #expect(try precedence(of: request(.restart)) == .refuse(.restart))
        #expect(try precedence(of: request(.reinit, .plan)) == .wait)
        #expect(try precedence(of: request(.supply)) == .wait)
    }
}

@Suite struct RollingRestartTests {
    private let peers: [RestartOrder.Peer] = ["east", "west"].flatMap { region in
        (1...3).map { .init(region: region, id: $0, isInActiveRegion: region == "east", isLeader: $0 == 1) }
    }

    @Test func theStandbyComesFirstAndEachLeaderLast() {
        #expect(
            RestartOrder.sorted(peers).map(\.label) == ["west/2", "west/3", "west/1", "east/2", "east/3", "east/1"])
    }

    @Test func anUnfinishedRestartComesBeforeAllOthers() {
        var peers: [RestartOrder.Peer] = peers
        peers[2].isUnfinished = true
        #expect(RestartOrder.sorted(peers).first?.label == "east/3")
    }

    @Test func aRefusalIsHalfwayOnceAnotherMachineWasRestarted() {
        func stopped(after done: [String]) -> CommandError {
            RollingRestart.stopped(by: .refused(.neededByGroup, "no"), at: "east/2", done: done, rest: ["east/1"])
        }
        #expect(stopped(after: []).kind == .refused)
        #expect(stopped(after: ["east/3"]).kind == .halfway)
        #expect(stopped(after: ["east/3"]).description.hasSuffix("Restarted: east/3. Not begun: east/1"))
    }
}

@Suite struct MachineWorkFileTests {
    private let scratch: Scratch
    private let file: MachineWorkFile
    private let time: UTCInstant = UTCInstant(unixMilliseconds: 1_800_000_000_000)

    init() throws {
        scratch = try Scratch()
        file = MachineWorkFile(beside: "\(scratch.path)/group.yaml", region: "east", peer: 3)
    }

    private func begin(_ id: String) throws -> MachineWorkFile.Recording {
        try file.begin(MachineWork(id: id, kind: .restore, origin: .local, parts: ["nodeos"], who: "", beganAt: time))
    }

    @Test func aRunShowsItsLatestProgressAndThenItsEnd() throws {
        let recording: MachineWorkFile.Recording = try begin("a")
        #expect(file.read().map(\.state) == [.running] && file.read()[0].progress == nil)
        recording.show("copying a large snapshot")
        recording.show("loading")
        #expect(file.read().map(\.progress) == ["loading"])
        try recording.end(as: .done, "restored", at: time)
        let ended: MachineWork = try #require(file.read().first)
        #expect(ended.state == .done && ended.message == "restored" && ended.endedAt == time && ended.progress == nil)
    }

    @Test func aRunWithoutAnEndStaysInterruptedWhileTheNextOneRuns() throws {
        _ = try begin("a")
        #expect(file.read().map(\.state) == [.interrupted])
        withExtendedLifetime(try begin("b")) { #expect(file.read().map(\.state) == [.interrupted, .running]) }
    }

    @Test func onlyTheLatestRunsAreKept() throws {
        for number in 0...MachineWorkFile.capacity { try begin("\(number)").end(as: .done, "", at: time) }
        #expect(file.read().map(\.id) == (1...MachineWorkFile.capacity).map { "\($0)" })
    }
}
