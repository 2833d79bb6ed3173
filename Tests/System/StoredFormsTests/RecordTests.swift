// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

/// The files of `prodha setup`, of an installed machine, and of interrupted commands.
@Suite struct RecordTests {
    @Test(arguments: StoredForm.all(with: "records")) func eachRecordOpensWhole(_ form: StoredForm) async throws {
        try await form.withFiles { folder in
            for (path, stored) in form.contents["records"]?.members ?? [:] {
                let kind: RecordKind = try #require(RecordKind(path: path), "no test reads \(path)")
                #expect(try kind.read(folder.appending(path: path)).differences(from: stored, at: path) == [])
            }
        }
    }

    @Test(arguments: StoredForm.all(with: "commands"))
    func setupAnswersAsItsReleaseDid(_ form: StoredForm) async throws {
        try await form.withFiles { folder in
            for command in form.contents["commands"]?.array ?? [] {
                let arguments: String = try #require(command["arguments"]?.string)
                let done: Finished = try await Program.run(arguments.components(separatedBy: " "), in: folder)
                try #require(done.ending == .exit(0), "\(arguments): \(done)")
                let answer: JSON = try JSON(parsing: Array(done.output.utf8))
                #expect(answer.differences(from: try #require(command["answer"])) == [], "\(arguments)")
            }
        }
    }

    /// The dates are not checked, because the stored certificates expire.
    @Test(arguments: StoredForm.all(with: "commands"))
    func theAuthorityIssuesCertificatesThatTheInstalledMachinesTrust(_ form: StoredForm) async throws {
        try await form.withFiles { folder in
            let script: String = """
                tar -xOf prodha-setup/east-3.tar --wildcards '*tls/ca.pem' > trusted.pem
                "$0" certificate east-1
                tar -xOf prodha-setup/east-1-until-*.tar --wildcards '*tls/peer.pem' > issued.pem
                openssl verify -no_check_time -CAfile trusted.pem issued.pem
                """
            let done: Finished = try await Finished.running(["/bin/sh", "-ec", script, try Program.path()], in: folder)
            #expect(done.ending == .exit(0), "\(done)")
        }
    }
}
