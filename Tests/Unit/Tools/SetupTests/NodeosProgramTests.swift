// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import ScratchFiles
import Testing

@testable import Setup

@Suite struct NodeosProgramTests {
    private let account = Account(user: geteuid())

    private func program(_ text: String, in file: String = "/opt/start.sh") throws -> NodeosProgram {
        try #require(NodeosProgram(StartScript(InputFile(name: file, text: text), at: file)))
    }

    @Test(arguments: [
        ("/opt/start.sh", "export PATH=FOLDER:$PATH\nnodeos --data-dir /d &"),
        ("/etc/n.service", "[Service]\nEnvironment=PATH=FOLDER\nExecStart=/bin/sh -c 'nodeos --data-dir /d'"),
    ])
    func thePathOfTheScriptOrUnitLeadsToNodeos(file: String, text: String) throws {
        let scratch = try Scratch()
        // A link can be run even if the folder's file system has noexec.
        try #require(symlink("/bin/sh", "\(scratch.path)/nodeos") == 0)
        let program = try program(text.replacing("FOLDER", with: scratch.path), in: file)
        #expect(program.path(in: program.environment(as: account)) == "\(scratch.path)/nodeos")
    }

    @Test(arguments: [
        ("", true), ("source /opt/unseen.sh\n", false), ("PATH=$(tool):$PATH\n", false), ("tmux new -d ", false),
    ])
    func onlyAKnownPathProvesThatNodeosIsMissing(before: String, isMissing: Bool) throws {
        #expect(try program("PATH=/nonexistent\n\(before)nodeos --data-dir /d &").isMissing(for: account) == isMissing)
    }
}
