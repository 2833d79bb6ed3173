// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

// The documents of `prodha config`, `prodha token` and `prodha region`.

/// The answer of `config`: the settings that all peers can share, as they are on this peer.
public struct SettingsDocument: Document {
    public struct Setting: Codable, Hashable, Sendable {
        public var key: String
        /// What the peer runs with, or will after a restart. Null if the key has no value.
        public var value: JSONValue
        public var source: SettingSource
        /// Only present if the group has set the key, even if the peer's file wins.
        public var groupValue: JSONValue?
        public var needsRestart: Bool

        public init(key: String, value: JSONValue, source: SettingSource, groupValue: JSONValue?, needsRestart: Bool) {
            self.key = key
            self.value = value
            self.source = source
            self.groupValue = groupValue
            self.needsRestart = needsRestart
        }
    }

    public var schemaVersion: SchemaVersion = .current
    public var region: String
    public var peer: Int
    /// Without the keys of a section that the peer does not have, unless the group has set them.
    public var settings: [Setting]
    /// Only present in the answer of `config/check`: the warnings that the change would cause.
    public var warnings: [String]?

    public init(region: String, peer: Int, settings: [Setting], warnings: [String]? = nil) {
        self.region = region
        self.peer = peer
        self.settings = settings
        self.warnings = warnings
    }
}

/// Where the value of a setting comes from.
public struct SettingSource: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    public static let builtIn: Self = "default"
    public static let group: Self = "group"
    public static let file: Self = "file"
}

/// The body of `config/check` and `config/set`.
public struct SettingsRequest: Codable, Hashable, Sendable {
    public struct Setting: Codable, Hashable, Sendable {
        public var key: String
        /// Null or absent unsets the key.
        public var value: JSONValue?

        public init(key: String, value: JSONValue?) { (self.key, self.value) = (key, value) }
    }

    public var settings: [Setting]

    public init(_ settings: [Setting]) { self.settings = settings }
}

/// The answer to a change of the shared configuration, once it is committed and the peers that answer have it.
public struct ConfigurationChangeDocument: Document {
    /// The leader answers when the other peers have the change, or after this time.
    public static let spreadMS: Int64 = 8_000

    public var schemaVersion: SchemaVersion = .current
    public var changed: Bool
    /// The peers, like `west/2`, that are not known to have the change yet. They take it when they hear of it.
    public var pending: [String]

    public init(changed: Bool, pending: [String]) { (self.changed, self.pending) = (changed, pending) }
}

/// The answer of `tokens`: those of the group, and those in this peer's files.
public struct TokensDocument: Document {
    public struct Token: Codable, Hashable, Sendable {
        /// Empty if it has none.
        public var name: String
        /// SHA-256, in hex.
        public var hash: String
        public var state: SharedConfiguration.TokenState
        /// The file of this peer that has it. Absent for a token that only the group knows.
        public var file: String?
        /// Who has added or revoked it. Absent for a valid token of a file.
        public var act: OperatorAct?

        public init(name: String, hash: String, state: SharedConfiguration.TokenState, file: String? = nil) {
            (self.name, self.hash, self.state, self.file) = (name, hash, state, file)
        }
    }

    public var schemaVersion: SchemaVersion = .current
    public var tokens: [Token]

    public init(_ tokens: [Token]) { self.tokens = tokens }
}

/// The body of `token/add`. The token itself never leaves the caller.
public struct TokenAddRequest: Codable, Hashable, Sendable {
    public var name: String
    /// SHA-256, in hex.
    public var hash: String
    public var readOnly: Bool?

    public init(name: String, hash: String, readOnly: Bool? = nil) {
        (self.name, self.hash, self.readOnly) = (name, hash, readOnly)
    }
}

/// The body of `token/revoke`.
public struct TokenRevokeRequest: Codable, Hashable, Sendable {
    /// For the history and the list; may be empty.
    public var name: String
    /// The files of different machines can have different tokens under one name.
    public var hashes: [String]

    public init(name: String, hashes: [String]) { (self.name, self.hashes) = (name, hashes) }
}

/// The body of `region/add`.
public struct RegionAddRequest: Codable, Hashable, Sendable {
    public var name: String
    /// Only `id`, `address` and `api` count.
    public var peers: [MemberAddRequest]

    public init(name: String, peers: [MemberAddRequest]) { (self.name, self.peers) = (name, peers) }
}

/// The body of `region/remove`.
public struct RegionRemoveRequest: Codable, Hashable, Sendable {
    public var name: String

    public init(name: String) { self.name = name }
}

extension StatusDocument {
    /// What a peer knows of the shared configuration.
    public struct SharedState: Codable, Hashable, Sendable {
        /// Equal on two peers if they know the same entries.
        public var digest: String
        /// That of the newest entry. Later changes have higher ones.
        public var version: Int64
        /// The regions that an operator has removed.
        public var removedRegions: [String]
        /// The peers that an operator has removed, like `west/2`.
        public var removedPeers: [String]
        /// The keys that the group has set and that this peer's file overrides with another value.
        public var overridden: [String]
        /// Only present if the group's settings do not fit this peer's file, so that it ignores them.
        public var problem: String?

        public init(
            digest: String, version: Int64, removedRegions: [String] = [], removedPeers: [String] = [],
            overridden: [String] = [], problem: String? = nil
        ) {
            self.digest = digest
            self.version = version
            self.removedRegions = removedRegions
            self.removedPeers = removedPeers
            self.overridden = overridden
            self.problem = problem
        }
    }
}
