// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import Raft
import Testing
import Vocabulary

@testable import Transport

/// The members of a group change while its peers run.
@Suite struct MemberLinkTests {
    private static let group = GroupID(bytes: Array(repeating: 7, count: 16))

    private func make(_ settings: LinkSettings, hasGroup: Bool = true) async throws -> PeerHandle {
        try await PeerHandle.make(settings) { greeting in
            var greeting = greeting
            if hasGroup { greeting.group = Self.group }
            return greeting
        }
    }

    private func take(_ peer: PeerHandle, _ ports: [Int: Int], highest: Int = 3, at index: LogIndex) async throws {
        try await peer.with { links in
            let peers = ports.map { (PeerID($0.key), HostPort(host: "127.0.0.1", port: $0.value)) }
            links.take(
                Dictionary(uniqueKeysWithValues: peers), quorum: ports.count / 2 + 1, highestID: PeerID(highest),
                at: index)
        }
    }

    @Test func aNewPeerIsAdmittedOnlyWhileItIsAMember() async throws {
        let one = try await make(settings(1))
        let port = try await one.start()
        // The file of the new one names other peers than those of the group.
        let three = try await make(settings(3, of: 3, ports: [1: port]), hasGroup: false)
        _ = try await three.start()
        try await eventually("the link is refused") {
            try await three.status(of: 1).lastRefusal?.contains("not among") == true
        }
        try await take(one, [1: port, 2: 9, 3: 9], at: 5)
        try await eventually("they are linked") { try await one.events() == ["up 3"] }
        try await take(one, [1: port, 2: 9], at: 8)
        try await eventually("the link ends") { try await one.events() == ["up 3", "down 3"] }
        try await eventually("the peer learns of its removal") {
            try await three.on { $0.wasRemoved }
        }
        #expect(try await one.with { $0.links[PeerID(3)] == nil })
        try await three.stop()
        try await one.stop()
    }

    /// A leader that joined with an entry that the other one is yet to get from it.
    @Test func aMemberThatIsNotKnownYetIsLetInOnceALinkedPeerNamesItsHost() async throws {
        let one = try await make(settings(1))
        let port = try await one.start()
        var new = settings(3, of: 3, ports: [1: port])
        new.membersAt = 4
        let three = try await make(new)
        _ = try await three.start()
        try await eventually("peer 3 is refused") {
            try await three.status(of: 1).lastRefusal?.contains("does not know yet") == true
        }
        try await one.with { $0.reportedHosts[PeerID(3)] = "127.0.0.1" }
        try await eventually("they are linked") { try await one.events() == ["up 3"] }
        try await three.stop()
        try await one.stop()
    }

    /// A new peer replays changes from before its leader joined.
    @Test func anOldChangeLeavesTheLinksToLaterMembers() async throws {
        let three = try await make(settings(3, of: 4))
        let four = try await make(settings(4, of: 4, ports: [3: try await three.start()]))
        _ = try await four.start()
        try await eventually("they are linked") { try await four.isLinked(to: 3) }
        try await take(four, [1: 9], highest: 2, at: 5)
        try await eventually("peer 2 is forgotten") { try await four.with { $0.links[PeerID(2)] == nil } }
        #expect(try await four.events() == ["up 3"])
        try await four.stop()
        try await three.stop()
    }

    /// Peer 3 connects to peer 2 anyway; peer 1 has to ask.
    @Test(arguments: [1, 3], [true, false])
    func onlyARemovedPeerOfThisGroupLearnsThatItWasRemoved(id: Int, isOfThisGroup: Bool) async throws {
        let member = try await make(settings(2, of: 3))
        let port = try await member.start()
        try await take(member, [2: port], at: 9)
        let former = try await PeerHandle.make(settings(id, of: 3, ports: [2: port])) { greeting in
            var greeting = greeting
            greeting.group = isOfThisGroup ? Self.group : GroupID(bytes: Array(repeating: 8, count: 16))
            return greeting
        }
        _ = try await former.start()
        try await former.with { $0.askWhetherRemoved() }
        try await eventually("the link is refused") { try await former.status(of: 2).lastRefusal != nil }
        #expect(try await former.on { $0.wasRemoved } == isOfThisGroup)
        #expect(try await member.events().isEmpty)
        try await former.stop()
        try await member.stop()
    }

    @Test(arguments: [(UInt16(3), "0.1.0"), (7, "0.4.0+3bec6e6"), (8, "0.5.0")], [1, 2])
    func aPeerOfAnEarlierReleaseIsRefusedWithTheUpgradeStep(release: (wire: UInt16, version: String), id: Int)
        async throws
    {
        func make(_ settings: LinkSettings) async throws -> PeerHandle {
            let isOld = settings.id.value == id
            return try await PeerHandle.make(settings) { greeting in
                var greeting = greeting
                guard isOld else { return greeting }
                (greeting.lowestWireVersion, greeting.wireVersion, greeting.softwareVersion) = (
                    3, release.wire, release.version
                )
                return greeting
            }
        }
        let one = try await make(settings(1))
        let two = try await make(settings(2, ports: [1: try await one.start()]))
        _ = try await two.start()
        let present = id == 1 ? two : one
        let reason =
            "peer \(id) runs version \(release.version.prefix(5)), which is older than 0.6.0: upgrade it to 0.6.0 first, "
            + "or stop the whole group and start it with this version"
        try await eventually("the link is refused") {
            try await present.status(of: id).lastRefusal?.contains(reason) == true
        }
        #expect(try await present.events().isEmpty)
        try await two.stop()
        try await one.stop()
    }
}
