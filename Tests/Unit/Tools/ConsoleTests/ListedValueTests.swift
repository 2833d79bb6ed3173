// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import Testing

@testable import Console

private struct Move: ParsableCommand {
    @Option(help: ArgumentHelp(valueName: "region"), completion: ListedValue.site.completion { _, _ in ["north"] })
    var to: String?
    @Argument(help: ArgumentHelp(valueName: "who"), completion: ListedValue.peer.completion { _, _ in ["2"] })
    var member: String
    @Option(completion: .custom { _, _, _ in ["because"] }) var reason: String?
}

private struct Root: ParsableCommand {
    static let configuration = CommandConfiguration(subcommands: [Move.self])
}

@Suite struct ListedValueTests {
    @Test func anArgumentHasTheKindThatItDeclaresWhateverItsValueIsCalled() {
        let kinds = ["--to", "positional@0", "--reason"].map { ListedValue.kind(of: $0, in: ["move"], of: Root.self) }
        #expect(kinds == [.site, .peer, nil])
    }
}
