// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// The diagnostic documents that `prodha bundle` collects. Neither contains secrets.

/// The answer of `daemon_log`: the latest lines that the peer's process has logged.
public struct DaemonLogDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var region: String
    public var peer: Int
    /// The number of earlier lines that have been dropped.
    public var dropped: UInt64
    /// Oldest first.
    public var lines: [String]

    public init(region: String, peer: Int, dropped: UInt64, lines: [String]) {
        self.region = region
        self.peer = peer
        self.dropped = dropped
        self.lines = lines
    }
}

/// The answer of `configuration`: what the peer runs with, every default applied.
public struct ConfigurationDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var region: String
    public var peer: Int
    /// The path of the configuration file, as it was given.
    public var file: String
    /// Has the same structure as the file.
    public var configuration: [String: JSONValue]

    public init(region: String, peer: Int, file: String, configuration: [String: JSONValue]) {
        self.region = region
        self.peer = peer
        self.file = file
        self.configuration = configuration
    }
}
