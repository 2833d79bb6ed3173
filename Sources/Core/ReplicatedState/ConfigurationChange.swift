// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Vocabulary

// The shared configuration in a region's log: its entries, how a leader passes on what it has heard from other regions, and
// how the regions that this one must ask follow from it.

/// Entries that are merged into the shared configuration. That never fails, so it depends on no other entry of the log.
public struct ConfigurationChange: Hashable, Sendable {
    /// The longest text that the history keeps of one change, in bytes.
    private static let longestSummary: Int = 512

    public var entries: [SharedConfiguration.Entry]
    /// False for the entries that go with a change of members, which has its own item in the history.
    public var isInHistory: Bool

    public init(_ entries: [SharedConfiguration.Entry], isInHistory: Bool = true) {
        (self.entries, self.isInHistory) = (entries, isInHistory)
    }

    /// One for each command, oldest first.
    public var summaries: [(text: String, act: OperatorAct)] {
        let shown: [SharedConfiguration.Entry] = entries.filter { $0.item.summary != nil }
        return Dictionary(grouping: shown, by: \.act).sorted { first, second in
            (first.value[0].version, first.key.operation) < (second.value[0].version, second.key.operation)
        }.map { act, entries in
            (entries.compactMap(\.item.summary).joined(separator: "; ").cut(toBytes: Self.longestSummary), act)
        }
    }
}

/// Why a leader must not remove another region now.
public enum RegionRemovalObstacle: Hashable, Sendable {
    case switchIsOpen
    /// The leader's region is not the active one, or not certain of that, and the other region may have been active.
    case isNotProducing
}

extension GroupState {
    mutating func apply(_ change: ConfigurationChange, _ entry: Entry) {
        let taken: [SharedConfiguration.Entry] = configuration.merge(change.entries)
        guard change.isInHistory else { return }
        for (text, act) in ConfigurationChange(taken).summaries { addToHistory(.configuration(text), entry, act: act) }
    }

    func otherRegions(_ options: Replica.Options) -> [String] {
        configuration.regions(startingWith: options.otherRegions).filter { $0 != options.region }
    }
}

extension Replica {
    /// The shared configuration once all proposed entries are committed; nil unless this peer leads.
    public var proposedConfiguration: SharedConfiguration? { proposed?.configuration }

    /// Lets a leader commit the entries that its log lacks.
    /// - Parameter known: all that this peer has heard from other peers and regions.
    public mutating func adopt(_ known: SharedConfiguration, at now: Instant) -> [Action] {
        guard raft.role == .leader, let missing = proposed?.configuration.news(among: known.entries), !missing.isEmpty
        else { return [] }
        return change(.record(.configuration(ConfigurationChange(missing))), at: now)
    }

    /// Rule "removal of a region": a region stops asking another one only while it is certain that this one has not taken
    /// over. Say west was forced from block 50 while east was down, and east returns while west is cut off. If east could
    /// remove west now, it would no longer wait for west's answer, and would sign 51 again.
    public func obstacle(toRemoving name: String, at now: Instant) -> RegionRemovalObstacle? {
        if state.region.openSwitch != nil { return .switchIsOpen }
        let isConfirmed: Bool = state.region.activity == .active && regions.obstacle(state, term: raft.term) == nil
        let isUnused: Bool =
            regions.heard[name].map { heard in
                !heard.report.activatedEpoch.isSet && heard.currentAt.map { now - $0 <= RegionWatch.reportAge } == true
            } ?? false
        return isConfirmed || isUnused ? nil : .isNotProducing
    }

    /// - Parameter index: the entry that has changed the configuration; nil for a snapshot.
    mutating func followConfiguredRegions(changedAt index: LogIndex?) {
        regions.setOthers(state.otherRegions(options), changedAt: index, in: state.region, term: raft.term)
    }
}

// MARK: - Binary form

extension ConfigurationChange: BinaryCodable {
    public func encode(to out: inout BinaryEncoder) {
        out.flags(isInHistory)
        out.number(UInt64(entries.count))
        for entry in entries { out.value(entry) }
    }

    public init(from input: inout BinaryDecoder) throws {
        isInHistory = try input.flag()
        entries = try (0..<input.count(atMost: SharedConfiguration.capacity)).map { _ in try input.value() }
    }
}

/// Snapshots, the peer's own copy, and the calls between peers and regions all have this form.
extension SharedConfiguration: BinaryCodable {
    private static let formVersion: UInt8 = 1
    /// The limit for a configuration that comes from another peer.
    public static let maxBytes: Int = 8 << 20

    public func encode(to out: inout BinaryEncoder) {
        out.byte(Self.formVersion)
        out.number(UInt64(count))
        for entry in entries { out.value(entry) }
    }

    public init(from input: inout BinaryDecoder) throws {
        try require(input.byte() == Self.formVersion)
        let read: [Entry] = try (0..<input.count(atMost: Self.capacity)).map { _ in try input.value() }
        self.init(read)
        try require(entries == read)
    }
}

extension SharedConfiguration.Entry: BinaryCodable {
    public func encode(to out: inout BinaryEncoder) {
        out.value(item)
        out.value(version)
        out.value(act)
    }

    public init(from input: inout BinaryDecoder) throws {
        try self.init(input.value(), version: input.time(), act: input.value())
    }
}

extension SharedConfiguration.Item: BinaryCodable {
    private enum Tag: UInt8 {
        case setting = 1
        case token, rootToken, region, peer
    }

    private static let tokenStates: [SharedConfiguration.TokenState] = [.operating, .reading, .revoked]

    public func encode(to out: inout BinaryEncoder) {
        switch self {
        case .setting(let key, let value):
            out.byte(Tag.setting.rawValue)
            out.text(key)
            out.flags(value != nil)
            if let value { out.text(value) }
        case .token(let hash, let name, let state):
            out.byte(Tag.token.rawValue)
            out.text(hash)
            out.text(name)
            out.position(of: state, in: Self.tokenStates)
        case .rootToken(let peer, let hash):
            out.byte(Tag.rootToken.rawValue)
            out.value(peer)
            out.text(hash)
        case .region(let name, let isPresent):
            out.byte(Tag.region.rawValue)
            out.text(name)
            out.flags(isPresent)
        case .peer(let peer, let place, let certificateName):
            out.byte(Tag.peer.rawValue)
            out.value(peer)
            out.optional(place)
            out.text(certificateName)
        }
    }

    public init(from input: inout BinaryDecoder) throws {
        switch try require(Tag(rawValue: input.byte())) {
        case .setting: self = try .setting(key: input.text(), value: input.flag() ? input.text() : nil)
        case .token: self = try .token(hash: input.text(), name: input.text(), input.element(of: Self.tokenStates))
        case .rootToken: self = try .rootToken(input.value(), hash: input.text())
        case .region: self = try .region(name: input.text(), isPresent: input.flag())
        case .peer: self = try .peer(input.value(), input.optional(), certificateName: input.text())
        }
    }
}

extension SharedConfiguration.PeerKey: BinaryCodable {
    public func encode(to out: inout BinaryEncoder) {
        out.text(region)
        out.number(UInt64(id))
    }

    public init(from input: inout BinaryDecoder) throws {
        try self.init(region: input.text(), id: input.count(atMost: Int(Int32.max)))
    }
}

extension SharedConfiguration.Place: BinaryCodable {
    public func encode(to out: inout BinaryEncoder) {
        out.value(address)
        out.flags(api.scheme == .https)
        out.value(api.endpoint)
        out.number(UInt64(former.count))
        for endpoint in former { out.value(endpoint) }
    }

    public init(from input: inout BinaryDecoder) throws {
        try self.init(
            address: input.value(), api: ServiceURL(scheme: input.flag() ? .https : .http, endpoint: input.value()),
            former: (0..<input.count(atMost: Self.mostFormer)).map { _ in try input.value() })
    }
}

extension HostPort: BinaryCodable {
    public func encode(to out: inout BinaryEncoder) {
        out.text(host)
        out.number(UInt64(port))
    }

    public init(from input: inout BinaryDecoder) throws {
        try self.init(host: input.text(), port: input.count(atMost: Int(UInt16.max)))
    }
}
