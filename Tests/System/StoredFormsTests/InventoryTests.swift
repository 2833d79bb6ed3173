// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing

@testable import Harness

/// The other suites take their arguments from the fixtures, and would pass without any.
@Suite struct InventoryTests {
    /// The members of a fixture's JSON that a test compares.
    private static let compared: Set<String> = ["peers", "records", "commands", "key_add"]

    @Test(arguments: StoredForm.all) func aFixtureHasContentsThatATestCompares(_ form: StoredForm) throws {
        let members: Set<String> = try #require(form.contents.keys, "\(form.name).json is missing or damaged")
            .subtracting(["group", "all_peers"])
        #expect(!members.isEmpty && members.isSubset(of: Self.compared))
        #expect(members.allSatisfy { form.contents[$0] != [:] && form.contents[$0] != [] })
    }

    @Test func theReadmeListsExactlyTheFixtures() throws {
        let text: String = try String(contentsOf: StoredForm.folder.appending(path: "README.md"), encoding: .utf8)
        let listed: [String] = text.matches(of: #/`(\w+/[\w-]+)`(?=[^|\n]*\|[^|\n]*\|[^|\n]*\|\n)/#).map {
            String($0.1)
        }
        #expect(listed.sorted() == StoredForm.all.map(\.name))
    }

    @Test func eachStoredFormHasAFixture() {
        let peers: [JSON] = StoredForm.all.flatMap { $0.peerIDs.map($0.contents(ofPeer:)) }
        func numbers(_ path: String) -> Set<Int> { Set(peers.compactMap { $0[path]?.int }) }
        #expect(numbers("stored.format") == [3, 4])
        #expect(numbers("stored.snapshot_version") == [4, 5, 6, 7] && numbers("stored.refusals_version") == [8])
        #expect(peers.contains { $0["markers"] == ["superseded"] })
        #expect(peers.contains { $0["markers"] == ["joins", "former/prodha.db"] })
        #expect(peers.contains { $0["answers.loss.records"]?.array?.isEmpty == false })
        #expect(peers.contains { $0["answers.snapshots.snapshots"]?.array?.isEmpty == false })
        for member in Self.compared { #expect(!StoredForm.all(with: member).isEmpty, "\(member)") }
        let records: [String] = StoredForm.all.flatMap { $0.contents["records"]?.keys ?? [] }
        #expect(Set(records.compactMap(RecordKind.init(path:))) == Set(RecordKind.allCases))
    }
}
