// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Testing

@testable import Setup

@Suite struct GroupFileGateTests {
    private func file(_ hosts: String...) -> GroupFile {
        let list = hosts.map { "      - \"\($0):9876\"\n" }.joined()
        return GroupFile("self: 1\nnodeos:\n  p2p:\n    peers:\(list.isEmpty ? " []" : "")\n\(list)  http: x\n")
    }

    @Test func anUpdateReplacesTheGatesOfMembersAndKeepsOtherNodes() {
        var own = file("10.0.0.2", "10.0.0.22", "seed.example")
        own.takeGates(from: file("10.0.0.4", "former-seed.example"), leaving: ["10.0.0.2"], joining: ["10.0.0.4"])
        #expect(own.text == file("10.0.0.4", "10.0.0.22", "seed.example").text)
    }

    @Test func aListThatLosesItsLastEntryStaysAList() {
        var own = file("10.0.0.2")
        own.takeGates(from: file(), leaving: ["10.0.0.2"], joining: [])
        #expect(own.text == file().text)
    }
}
