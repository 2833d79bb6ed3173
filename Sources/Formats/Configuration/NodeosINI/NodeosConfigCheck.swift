// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc

/// Checks a nodeos's `config.ini` for settings that do not work behind prodha's gates.
///
/// The options and their defaults are those of Spring 1.2. Options on nodeos's command line are not seen.
public struct NodeosConfigCheck {
    /// The finalizer keys in the files checked so far, each with its `file:line`.
    private var finalizerKeys: [String: String] = [:]

    /// False where the operator has accepted that the producer API is on the network.
    package var reportsExposure = true

    /// Use one instance for the files of all machines, so that it finds a finalizer key that two of them share.
    public init() {}

    /// Checks one machine's file. The findings contain no private keys.
    /// - Parameter peer: the configuration of the prodha on that machine. Without it, ports and keys are not compared.
    public mutating func findings(file: String, beside peer: Configuration?) -> [Diagnostic] {
        do {
            return findings(
                in: try FileAccess.read(file), file: file, isOpenToAll: FileAccess.isOpenToAll(file), beside: peer)
        } catch {
            return [error.diagnostic(for: file)]
        }
    }

    /// Checks a single file that has not been written yet.
    public static func findings(in bytes: [UInt8], file: String, beside peer: Configuration?) -> [Diagnostic] {
        var check = Self()
        return check.findings(in: bytes, file: file, beside: peer)
    }

    /// - Parameter isOpenToAll: every account can read the file.
    package mutating func findings(
        in bytes: [UInt8], file: String, isOpenToAll: Bool = false, beside peer: Configuration?
    ) -> [Diagnostic] {
        let findings = Findings(file: file)
        guard let config = NodeosConfigReader.read(bytes, findings: findings) else { return findings.sorted }
        if let peer, peer.nodeos.http == nil {
            findings.warn(
                .start, nil,
                "\(peer.file) has no nodeos.http, so prodha does not guard this nodeos, and nothing is compared",
                "add the nodeos block to prodha's file")
        }
        let rules = NodeosConfigRules(config: config, findings: findings, peer: peer?.nodeos.http == nil ? nil : peer)
        rules.checkOptions()
        rules.checkPlugins()
        rules.checkHTTP()
        if reportsExposure { rules.checkExposure() }
        rules.checkLinks()
        rules.checkSigning()
        if isOpenToAll { rules.checkPrivacy() }
        rules.checkProduction()
        rules.checkFinalizers(&finalizerKeys)
        return findings.sorted
    }
}
