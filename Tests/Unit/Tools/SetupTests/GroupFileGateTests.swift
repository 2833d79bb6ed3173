// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Testing

@testable import Setup

@Suite struct GroupFileGateTests {
    private func file(_ hosts: String..., entry: String = "      - ") -> GroupFile {
        let list = hosts.map { "\(entry)\"\($0):9876\"\n" }.joined()
        return GroupFile("self: 1\nnodeos:\n  p2p:\n    peers:\(list.isEmpty ? " []" : "")\n\(list)  http: x\n")
    }

    @Test(arguments: ["      - ", "    - "]) func anUpdateReplacesTheGatesOfMembersAndKeepsOtherNodes(entry: String)
        throws
    {
        var own = file("10.0.0.2", "10.0.0.22", "seed.example", entry: entry)
        own.changeGates(adding: [try P2PEndpoint(parsing: "10.0.0.4:9876")], leaving: ["10.0.0.2"])
        #expect(own.text == file("10.0.0.4", "10.0.0.22", "seed.example", entry: entry).text)
    }

    @Test func aListThatLosesItsLastEntryStaysAListAndCanGrowAgain() throws {
        var own = file("10.0.0.2")
        own.changeGates(adding: [], leaving: ["10.0.0.2"])
        #expect(own.text == file().text)
        own.changeGates(adding: [try P2PEndpoint(parsing: "10.0.0.4:9876")], leaving: [])
        #expect(own.text == file("10.0.0.4").text)
    }
}
