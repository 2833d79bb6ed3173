// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Finds what keeps a nodeos from working behind prodha's gates in its `config.ini`.
///
/// The options and their defaults are those of Spring 1.2. Options on nodeos's command line are not seen.
public enum NodeosConfigCheck {
    /// The configuration of one nodeos.
    public struct Machine: Sendable {
        /// The path of its `config.ini`.
        public var file: String
        /// The configuration of the prodha beside it. Nil: ports and keys are not compared.
        public var peer: Configuration?

        public init(file: String, peer: Configuration? = nil) {
            self.file = file
            self.peer = peer
        }
    }

    /// The findings about each file. No private key stands in them.
    public static func findings(_ machines: [Machine]) -> [[Diagnostic]] {
        findings(machines) { file throws(FileProblem) in
            try FileAccess.read(file, limit: DocumentReader.maximumBytes + 1)
        }
    }

    /// The findings about a file that does not exist yet.
    public static func findings(in bytes: [UInt8], file: String, beside peer: Configuration?) -> [Diagnostic] {
        findings([Machine(file: file, peer: peer)]) { _ throws(FileProblem) in bytes }[0]
    }

    static func findings(
        _ machines: [Machine], read: (String) throws(FileProblem) -> [UInt8]
    ) -> [[Diagnostic]] {
        var finalizerKeys = FinalizerKeys()
        return machines.enumerated().map { index, machine in
            let findings = Findings(file: machine.file)
            do throws(FileProblem) {
                let bytes = try read(machine.file)
                if let config = NodeosConfigReader.read(bytes, findings: findings) {
                    check(config, machine.peer, findings, &finalizerKeys, machine: index)
                }
            } catch {
                findings.error(
                    .start, nil, "cannot read this file: \(error.reason)", "check the path and its permissions")
            }
            return findings.sorted
        }
    }

    private static func check(
        _ config: NodeosConfigFile, _ peer: Configuration?, _ findings: Findings, _ finalizerKeys: inout FinalizerKeys,
        machine: Int
    ) {
        if let peer, peer.nodeos.http == nil {
            findings.warn(
                .start, nil,
                "\(peer.file) has no nodeos.http, so prodha does not guard this nodeos, and nothing is compared",
                "add the nodeos block to prodha's file")
        }
        let rules = NodeosConfigRules(
            config: config, findings: findings, peer: peer?.nodeos.http == nil ? nil : peer)
        rules.checkOptions()
        rules.checkPlugins()
        rules.checkHTTP()
        rules.checkLinks()
        rules.checkSigning()
        rules.checkProduction()
        rules.checkFinalizers(&finalizerKeys, machine: machine)
    }
}
