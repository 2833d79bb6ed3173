// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// Tries certificates as a connection would. This module has no TLS library, so its caller supplies the check.
public typealias TLSCheck = (TLSSetting) -> [TLSProblem]

/// The TLS files of one purpose, all of which are readable.
public enum TLSSetting: Hashable, Sendable {
    case peers(PeerTLS, use: TLSUse, peerCount: Int)
    /// Clients call the API at `url`, and trust `authorityFile` unless they are told otherwise.
    /// - Parameter callsRegions: other regions will want to see the certificate.
    case api(APITLS, url: ServiceURL?, authorityFile: String?, callsRegions: Bool)
}

public struct TLSProblem: Hashable, Sendable {
    public var severity: Diagnostic.Severity
    public var message: String
    public var suggestion: String

    public init(_ severity: Diagnostic.Severity, _ message: String, _ suggestion: String) {
        (self.severity, self.message, self.suggestion) = (severity, message, suggestion)
    }
}

/// Whether a certificate is used as a server, as a client, or both.
public struct TLSUse: OptionSet, Hashable, Sendable {
    public let rawValue: Int

    public static let accepting = TLSUse(rawValue: 1)
    public static let dialling = TLSUse(rawValue: 2)

    public init(rawValue: Int) { self.rawValue = rawValue }

    /// The peer with the higher id connects to the other one.
    init(ofPeer id: Int, among ids: [Int]) {
        self = ids.contains { $0 > id } ? .accepting : []
        if ids.contains(where: { $0 < id }) { insert(.dialling) }
    }
}

extension ConfigurationRules {
    func reportTLSProblems(of setting: TLSSetting, at key: String) {
        for problem in tlsCheck?(setting) ?? [] {
            findings.report(problem.severity, findings.position(of: key), key, problem.message, problem.suggestion)
        }
    }
}
