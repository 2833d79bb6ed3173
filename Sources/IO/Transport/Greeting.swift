// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import Raft

/// The first frame on a connection. Both peers check that they belong together.
public struct Greeting: Hashable, Sendable {
    /// The highest and the lowest wire version that the sender knows.
    public var wireVersion: UInt16
    public var lowestWireVersion: UInt16
    public var sender: PeerID
    /// The peer that the sender wants to reach.
    public var receiver: PeerID
    /// At most 255 bytes. See `OutdatedVersion`.
    public var softwareVersion: String
    public var region: String
    public var peers: [PeerID]
    public var quorum: Int
    /// nil before the sender has a group.
    public var group: GroupID?
    /// The sender never voted and never wrote to its log.
    public var emptyDisk: Bool
    public var lastIndex: LogIndex
    public var lastTerm: Term
    /// A random number that identifies the sender's process.
    public var session: UInt64
    /// The highest count of durable writes that the receiver ever reported to the sender.
    public var remembers: Watermark
    /// See `LinkSettings.membersAt`.
    public var membersAt: LogIndex

    public init(
        to receiver: PeerID, settings: LinkSettings, softwareVersion: String, group: GroupID?, emptyDisk: Bool,
        lastIndex: LogIndex, lastTerm: Term, session: UInt64, remembers: Watermark = .none
    ) {
        self.wireVersion = settings.wire.versions.upperBound
        self.lowestWireVersion = settings.wire.versions.lowerBound
        self.membersAt = settings.membersAt
        self.sender = settings.id
        self.receiver = receiver
        self.softwareVersion = softwareVersion
        self.region = settings.region
        self.peers = settings.members
        self.quorum = settings.quorum
        self.group = group
        self.emptyDisk = emptyDisk
        self.lastIndex = lastIndex
        self.lastTerm = lastTerm
        self.session = session
        self.remembers = remembers
    }
}

/// The start of each greeting. It never changes, so that peers of any two versions can refuse each other with a reason.
struct GreetingHead: Equatable {
    static let magic: UInt32 = 0x4148_5250  // "PRHA"

    var wireVersion: UInt16
    var lowestWireVersion: UInt16
    var sender: PeerID
    var receiver: PeerID
    var softwareVersion: String

    init(reading reader: inout BodyReader) throws(FrameError) {
        guard try reader.integer(UInt32.self) == Self.magic else { throw .notAPeer }
        wireVersion = try reader.integer()
        lowestWireVersion = try reader.integer()
        guard lowestWireVersion <= wireVersion else { throw .invalid(field: "wire version") }
        sender = try reader.peer()
        receiver = try reader.peer()
        softwareVersion = try reader.text("software version")
    }

    /// The version that the link speaks; nil if there is none that both sides know.
    func commonWireVersion(with known: ClosedRange<UInt16>) -> UInt16? {
        let theirs = lowestWireVersion...wireVersion
        return theirs.overlaps(known) ? min(theirs.upperBound, known.upperBound) : nil
    }
}

extension GroupID {
    static let byteCount = 16
}

extension Greeting {
    /// Reads the rest of a greeting. Later versions may add fields at its end, which are skipped.
    init(head: GreetingHead, reading reader: inout BodyReader) throws(FrameError) {
        wireVersion = head.wireVersion
        lowestWireVersion = head.lowestWireVersion
        sender = head.sender
        receiver = head.receiver
        softwareVersion = head.softwareVersion
        region = try reader.text("region")
        let count = Int(try reader.integer(UInt8.self))
        guard count <= LinkLimits.maxPeers else { throw .invalid(field: "number of peers") }
        peers = []
        for _ in 0..<count { peers.append(try reader.peer()) }
        quorum = Int(try reader.integer(UInt8.self))
        group = try reader.flag("group id") ? GroupID(bytes: try reader.array(count: GroupID.byteCount)) : nil
        emptyDisk = try reader.flag("fresh mark")
        lastIndex = try reader.counter("log index")
        lastTerm = try reader.counter("term")
        session = try reader.integer()
        remembers = try reader.watermark()
        membersAt = try reader.counter("index of the members")
        if head.wireVersion <= WireFormat.current.versions.upperBound { try reader.end() }
    }
}

extension ByteBuffer {
    static func frame(_ greeting: Greeting) -> ByteBuffer {
        precondition(greeting.peers.count <= LinkLimits.maxPeers && (0...255).contains(greeting.quorum))
        return frame(.greeting) {
            $0.writeMultipleIntegers(
                GreetingHead.magic, greeting.wireVersion, greeting.lowestWireVersion, UInt64(greeting.sender.value),
                UInt64(greeting.receiver.value), endianness: .little)
            $0.writeText(greeting.softwareVersion)
            $0.writeText(greeting.region)
            $0.writeInteger(UInt8(greeting.peers.count))
            for peer in greeting.peers { $0.writeInteger(UInt64(peer.value), endianness: .little) }
            $0.writeMultipleIntegers(UInt8(greeting.quorum), UInt8(greeting.group == nil ? 0 : 1))
            if let group = greeting.group { $0.writeBytes(group.bytes) }
            $0.writeMultipleIntegers(
                UInt8(greeting.emptyDisk ? 1 : 0), greeting.lastIndex, greeting.lastTerm, greeting.session,
                greeting.remembers.voterSince, greeting.remembers.writes, greeting.membersAt, endianness: .little)
        }
    }
}

/// Which side of a connection this peer is.
enum Role: Equatable {
    case dialed(PeerID)
    case accepted
}

extension LinkSettings {
    /// One sentence that both sides can log, if no wire version is known to both.
    func noCommonVersion(with head: GreetingHead) -> String {
        let theirs = list(head.lowestWireVersion...head.wireVersion)
        return
            "peer \(head.sender) speaks wire version \(theirs) and peer \(id) \(list(wire.versions)): update the older one"
    }

    /// Nil if these two belong together.
    func mismatch(with theirs: Greeting, role: Role, group: GroupID?) -> LinkRefusal? {
        if let reason = wrongPeer(theirs, role: role) { return .other(reason) }
        if role == .accepted, theirs.sender < id { return .wrongDirection(from: theirs.sender, to: id) }
        if let group, let other = theirs.group, group != other {
            return .otherGroup(refused: theirs.sender, other, refuser: id, group)
        }
        return differentMembers(theirs).map(LinkRefusal.other)
    }

    private func wrongPeer(_ theirs: Greeting, role: Role) -> String? {
        let them = theirs.sender
        if theirs.region != region {
            return "peer \(them) belongs to region \(theirs.region) and peer \(id) to region \(region)"
        }
        if theirs.receiver != id {
            return "peer \(them) looks for peer \(theirs.receiver), but this is peer \(id): check the peers' addresses"
        }
        if them == id { return "peer \(id) met its own id: an address leads back to it, or two peers share the id" }
        switch role {
        case .dialed(let peer):
            if them != peer {
                return "peer \(id) looks for peer \(peer), but peer \(them) answered: check the peers' addresses"
            }
        case .accepted:
            // It may have joined with an entry that this peer does not have yet.
            if peers[them] == nil, theirs.membersAt <= membersAt {
                return "peer \(them) is not among the peers of peer \(id), which are \(list(members))"
            }
        }
        return nil
    }

    private func differentMembers(_ theirs: Greeting) -> String? {
        let them = theirs.sender
        // After the first change of members, the log defines them, so the configuration files may differ.
        if membersAt > 0 || theirs.membersAt > 0 { return nil }
        if theirs.peers != members {
            return "peer \(them) lists the peers \(list(theirs.peers)) and peer \(id) the peers \(list(members))"
        }
        if theirs.quorum != quorum {
            return "peer \(them) has a quorum of \(theirs.quorum) and peer \(id) one of \(quorum)"
        }
        return nil
    }

    private func list(_ versions: ClosedRange<UInt16>) -> String {
        versions.count == 1 ? "\(versions.upperBound)" : "\(versions.lowerBound) to \(versions.upperBound)"
    }

    private func list(_ peers: [PeerID]) -> String { peers.map(\.description).joined(separator: ", ") }
}
