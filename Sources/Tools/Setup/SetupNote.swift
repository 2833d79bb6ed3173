// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import Vocabulary

/// Something that `prodha setup` does only if the operator agrees. The raw value is that of `--accept`.
public enum SetupConsent: String, Hashable, Sendable, CaseIterable {
    /// Leap 4.0's HTTP server moves to prodha's socket or to loopback, so its clients lose it.
    case closedHTTP = "closed-http"
    /// The APIs for prodha are served at a port, which others reach, too. Only where a socket cannot keep them apart.
    case openAPI = "open-api"
    /// `/v1/chain/get_info` is served on the network, where it was not before.
    case publicInfo = "public-info"
    /// A finalizer key goes to a machine that the file does not show to be its own.
    case finalizerHost = "finalizer-host"
    /// The file's keosd is taken for a real one, although the file looks like one behind prodha's gates.
    case realKeosd = "real-keosd"
    /// nodeos runs in a container that is taken to share the machine's network, although setup has not seen it.
    case hostNetwork = "host-network"
    /// Every machine gets the signing keys and producers of all files, because it is not known which ones it needs.
    case allKeys = "all-keys"
    /// The files are written although nodeos may not start with them.
    case nodeosErrors = "nodeos-errors"
    /// Signing keys leave the archives although the chain was not asked whether it still needs them.
    case uncheckedKeys = "unchecked-keys"
    /// The broker's password and all transactions cross the network without TLS.
    case plainQueue = "plain-queue"
    /// A finalizer key is installed without a record of votes although the chain counts it, because it has never voted.
    case unusedKey = "unused-key"
    /// A new peer gets the host of the one that it replaces, although no leader has said that this one is removed already.
    case removedPeer = "removed-peer"
}

/// A line of one of the operator's files.
struct SourcePlace: Hashable, Sendable, CustomStringConvertible {
    var file: String
    /// Nil for the file as a whole.
    var line: Int?

    var description: String { line.map { "\(file):\($0)" } ?? file }
}

/// Explains in one sentence what becomes of a part of nodeos's old configuration, or why it cannot be used.
public struct SetupNote: Error, Hashable, Sendable, CustomStringConvertible {
    enum Severity: String { case note, warning, error }

    var severity: Severity
    var place: SourcePlace
    public var text: String
    /// Nil if it needs none.
    public var consent: SetupConsent?

    init(_ severity: Severity, at place: SourcePlace, _ text: String, consent: SetupConsent? = nil) {
        (self.severity, self.place, self.consent) = (severity, place, consent)
        self.text = printable(text, limit: .max)
    }

    public var description: String { "\(place): \(severity.rawValue): \(text)" }

    /// A warning or an error in the form that `CommandError` carries.
    public var finding: Diagnostic? {
        guard severity != .note else { return nil }
        var finding = Diagnostic(file: place.file, error: text, suggestion: consent.map { "--accept \($0.rawValue)" })
        (finding.line, finding.severity) = (place.line ?? 1, severity == .error ? .error : .warning)
        return finding
    }
}
