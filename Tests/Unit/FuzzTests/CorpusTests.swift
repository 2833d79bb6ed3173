// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Repository
import Testing

@testable import FuzzTargets

/// The inputs from which fuzzing starts. `make fuzz` changes them at random; here each runs as it is.
@Suite struct CorpusTests {
    private static let folder = Repository.file("Fuzz/Corpora")

    /// A target that finds something ends the process and says what.
    @Test(arguments: targets.map(\.name))
    func everyInputIsHandled(_ name: String) throws {
        let target = try #require(targets.first { $0.name == name })
        let folder = Self.folder.appending(path: name)
        let files = try FileManager.default.contentsOfDirectory(at: folder, includingPropertiesForKeys: nil)
        #expect(!files.isEmpty)
        for file in files { target.runOne(Array(try Data(contentsOf: file))) }
    }

    @Test func everyFolderHasATarget() throws {
        let folders = try FileManager.default.contentsOfDirectory(atPath: Self.folder.path)
        #expect(Set(folders) == Set(targets.map(\.name)))
    }
}
