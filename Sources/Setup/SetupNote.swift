// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Something that `prodha setup` does only if the operator agrees. The raw value is that of `--accept`.
public enum SetupConsent: String, Hashable, Sendable, CaseIterable {
    /// nodeos's HTTP server moves to loopback, so its clients on other machines lose it.
    case closedHTTP = "closed-http"
    /// nodeos's producer API is served on the network, or at an address that a proxy may publish.
    case openAPI = "open-api"
    /// `/v1/chain/get_info` is served on the network, where it was not before.
    case publicInfo = "public-info"
    /// A finalizer key goes to a machine that the file does not show to be its own.
    case finalizerHost = "finalizer-host"
    /// The file's keosd is taken for a real one, although the file looks like one behind prodha's gates.
    case realKeosd = "real-keosd"
    /// The files are written although nodeos may not start with them.
    case nodeosErrors = "nodeos-errors"
}

/// A line of one of the operator's files.
struct SourcePlace: Hashable, Sendable, CustomStringConvertible {
    var file: String
    /// Nil for the file as a whole.
    var line: Int?

    var description: String { line.map { "\(file):\($0)" } ?? file }
}

/// Explains in one sentence what becomes of a part of nodeos's old configuration.
public struct SetupNote: Hashable, Sendable, CustomStringConvertible {
    var place: SourcePlace
    public var text: String
    /// Nil if it needs none.
    public var consent: SetupConsent?

    public var description: String { "\(place): \(consent == nil ? "note" : "warning"): \(text)" }
}
