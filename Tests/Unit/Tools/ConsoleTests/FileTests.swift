// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import CommandKit
import Foundation
import Testing

@testable import Console
@testable import Operations

private func folder() throws -> String {
    let path = FileManager.default.temporaryDirectory.appending(path: "prodha-console-\(UUID())").path
    try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    return path
}

@Suite struct LastSwitchTests {
    @Test func theOutcomeAndTheExitCodeOutliveTheSession() throws {
        let folder = try folder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        #expect(LastSwitch(folder: folder) == nil)
        let writer = try #require(LastSwitch.Writer(folder: folder, id: "s"))
        #expect(LastSwitch(folder: folder) == .running)
        let outcome = FailoverReport(.rolledBack, "rolled back:\nwest refused")
        writer.end(with: outcome)
        #expect(LastSwitch(folder: folder) == .ended(.init(outcome)) && LastSwitch.Outcome(outcome).exitCode == 4)
    }

    @Test func aSwitchWhoseSessionHasEndedDoesNotShowAnEarlierOutcome() throws {
        let folder = try folder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        LastSwitch.Writer(folder: folder, id: "first")?.end(with: FailoverReport(.done, "done"))
        _ = LastSwitch.Writer(folder: folder, id: "second")
        #expect(LastSwitch(folder: folder) == .abandoned(id: "second"))
    }
}

@Suite struct LineHistoryTests {
    @Test func linesOutliveASessionEachOnceInItsLatestPlace() throws {
        let folder = try folder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        var file = LineHistory(folder: folder)
        for line in ["status", "peers", "status", "log -n 5"] {
            file.add(line)
            try LineHistory.add(line, to: folder + "/lines")
        }
        #expect(file.lines == ["peers", "status", "log -n 5"])
        #expect(LineHistory(folder: folder).lines == ["peers", "status", "log -n 5"])
        let mode = try FileManager.default.attributesOfItem(atPath: folder + "/lines")[.posixPermissions] as? Int
        #expect(mode == 0o600)
        #expect(try String(contentsOfFile: folder + "/lines", encoding: .utf8) == "peers\nstatus\nlog -n 5\n")
    }

    @Test func twoSessionsKeepEachOthersLines() throws {
        let folder = try folder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        for line in ["status", "peers", "log"] { try LineHistory.add(line, to: folder + "/lines") }
        #expect(Set(LineHistory(folder: folder).lines) == ["status", "peers", "log"])
    }

    @Test func theHistoryIsBounded() throws {
        let folder = try folder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let text = (0..<(LineHistory.maxLines + 500)).map { "log --from \($0)\n" }.joined()
        try text.write(toFile: folder + "/lines", atomically: true, encoding: .utf8)
        var file = LineHistory(folder: folder)
        #expect(file.lines.count == LineHistory.maxLines)
        #expect(file.lines.last == "log --from \(LineHistory.maxLines + 499)")
        file.add("status")
        try LineHistory.add("status", to: folder + "/lines")
        let kept = try String(contentsOfFile: folder + "/lines", encoding: .utf8).split(separator: "\n")
        #expect(kept.count == LineHistory.maxLines && kept.last == "status" && file.lines == kept.map(String.init))
    }

    @Test func anUnwritableFolderIsReportedAndStopsNothing() {
        var file = LineHistory(folder: "/proc/nowhere")
        file.add("status")
        #expect(file.lines == ["status"])
        #expect(throws: LineHistory.Failure.self) { try LineHistory.add("status", to: "/proc/nowhere/lines") }
        #expect(LineHistory(folder: nil).failure != nil)
    }

    @Test func aFileThatIsNotOursStaysAsItIs() throws {
        let folder = try folder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try FileManager.default.createDirectory(atPath: folder + "/lines", withIntermediateDirectories: false)
        #expect(LineHistory(folder: folder).failure?.contains("not a file of lines") == true)
        #expect(throws: LineHistory.Failure.self) { try LineHistory.add("status", to: folder + "/lines") }
    }

    @Test func aHeldLockPreventsWriting() throws {
        let folder = try folder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try LineHistory.add("status", to: folder + "/lines")
        let lock = open(folder + "/lines.lock", O_WRONLY)
        defer { close(lock) }
        try #require(flock(lock, LOCK_EX) == 0)
        #expect(throws: LineHistory.Failure.self) { try LineHistory.add("peers", to: folder + "/lines") }
        #expect(LineHistory(folder: folder).lines == ["status"])
    }

    @Test func secretsAndNonCommandsAreNotSaved() {
        #expect(LineHistory.isKept("status", isCommand: true, secrets: ["s3cret-token"]))
        #expect(!LineHistory.isKept("status " + String(repeating: "x", count: 5000), isCommand: true, secrets: []))
        #expect(!LineHistory.isKept(" status", isCommand: true, secrets: []))
        #expect(!LineHistory.isKept("hunter2", isCommand: false, secrets: []))
        #expect(!LineHistory.isKept("pause --reason s3cret-token", isCommand: true, secrets: ["s3cret-token"]))
    }
}

@Suite struct TranscriptTests {
    @Test func linesHaveTheirTimesAndNoSequencesAndNoSecrets() throws {
        let folder = try folder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let transcript = try Transcript(folder + "/t", secrets: ["s3cret-token"]) { _ in }
        transcript.note(.typed, "status\n")
        transcript.note(.output, TerminalText.own("\u{1b}[1;32mwell\u{1b}[0m, as "))
        transcript.note(.event, "-- peer 1 has gone\n")
        transcript.note(.output, "s3cret-token says\nnext\n")
        let lines = try String(contentsOfFile: folder + "/t", encoding: .utf8).split(separator: "\n")
        #expect(
            lines.map { String($0.dropFirst(25)) } == [
                "> status", "- -- peer 1 has gone", "  well, as (secret) says", "  next",
            ])
        #expect(lines.allSatisfy { $0.prefix(25).wholeMatch(of: #/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z /#) != nil })
        let mode = try FileManager.default.attributesOfItem(atPath: folder + "/t")[.posixPermissions] as? Int
        #expect(mode == 0o600)
    }

    @Test func privateKeysReachNeitherTranscriptNorHistory() throws {
        let folder = try folder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let transcript = try Transcript(folder + "/t", secrets: []) { _ in }
        let keys = [
            "5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79zkvFD3", "PVT_K1_2bfGi9rYsXQSXXTvJbDA", "PVT_BLS_sT3-bp_9",
        ]
        let body = [String(repeating: "MHcCAQEE", count: 8), "oUQDQg=="]
        let id = String(repeating: "5a", count: 32)
        for key in keys {
            transcript.note(.typed, "pause --reason key=\(key)\n")
            #expect(!LineHistory.isKept("pause --reason key=\(key)", isCommand: true, secrets: []))
        }
        for line in ["-----BEGIN EC PRIVATE KEY-----"] + body + ["status", "find \(id)"] {
            transcript.note(.typed, line + "\n")
        }
        let text = try String(contentsOfFile: folder + "/t", encoding: .utf8)
        #expect(!(keys + body).contains(where: text.contains), "\(text)")
        #expect(text.contains("> status\n") && text.contains(id), "\(text)")
    }

    @Test func aFullDiskIsReportedOnceAndStopsNothing() throws {
        let warnings = Counter()
        let transcript = try Transcript("/dev/full", secrets: []) { _ in warnings.count() }
        for _ in 0..<3 { transcript.note(.output, "x\n") }
        #expect(warnings.value == 1)
    }
}

private final class Counter: @unchecked Sendable {
    private(set) var value = 0
    func count() { value += 1 }
}

@Suite struct LineReaderTests {
    private func lines(_ bytes: [UInt8], maxBytes: Int = 64) throws -> [String] {
        let folder = try folder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try Data(bytes).write(to: URL(filePath: folder + "/in"))
        let descriptor = open(folder + "/in", O_RDONLY)
        defer { close(descriptor) }
        var reader = LineReader(descriptor, maxBytes: maxBytes)
        var found: [String] = []
        while let line = reader.next() {
            switch line {
            case .success(let text): found.append(text)
            case .failure(let mistake): found.append("! " + mistake.description)
            }
        }
        return found
    }

    @Test func theLastLineNeedsNoNewline() throws {
        #expect(try lines(Array("a\n\nb".utf8)) == ["a", "", "b"])
        #expect(try lines(Array("a\n".utf8)) == ["a"])
        #expect(try lines([]) == [])
    }

    @Test func nothingOfALineThatIsTooLongIsCarriedOut() throws {
        let long = String(repeating: "x", count: 200_000)
        let found = try lines(Array("a\n\(long)\nb\n".utf8))
        #expect(found == ["a", "! line 2 is longer than 64 bytes; nothing of it was carried out", "b"])
        #expect(try lines(Array(String(repeating: "x", count: 65).utf8)).first?.hasPrefix("! ") == true)
        #expect(try lines(Array(String(repeating: "x", count: 64).utf8)).first?.hasPrefix("x") == true)
    }

    @Test func bytesThatAreNoTextAreRefusedAsALine() throws {
        #expect(
            try lines([0x61, 0x0a, 0xff, 0xfe, 0x0a, 0x62, 0x0a]) == [
                "a", "! line 2 is not text (UTF-8); nothing of it was carried out", "b",
            ])
        #expect(try lines([0x61, 0x00, 0x0a]).first?.hasPrefix("! line 1 is not text") == true)
    }
}
