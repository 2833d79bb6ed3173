// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Configuration: reads the configuration file of a peer, JSON or YAML.
//
// - `ConfigurationLoader.load` returns a `Configuration` in which every default is applied and every rule holds, or all
//   errors, each with its line, its column and what to write instead.
// - Each object of the file is a `FileObject`, a struct with a table of its keys.
// - `ConfigurationRules` has the rules between several keys.
// - A file without any of prodha's own keys is an EOSIO-Taurus file. It runs unchanged: where Taurus would accept a
//   value, there is only a warning, which says what is used instead.

/// The result of reading a file.
public struct LoadResult: Sendable {
    /// Nil when any finding is an error, and when a file read for a tool does not say which peer it is for.
    public var configuration: Configuration?
    /// What tools need to find every peer. Nil when any finding is an error.
    public var directory: PeerDirectory?
    /// Errors and warnings, by position.
    public var diagnostics: [Diagnostic]
    /// The positions of the top-level keys.
    var positions: [String: Position] = [:]

    public var hasErrors: Bool { diagnostics.contains { $0.severity == .error } }
}

public enum ConfigurationLoader {
    /// Options of the command line, which override the file.
    public struct Overrides: Hashable, Sendable {
        /// `--self`
        public var selfID: Int?
        /// `--data-dir`
        public var dataDirectory: String?
        /// Makes a `selfID` an error that contradicts the file. Peer 1 on the machine of peer 2 would take that one's ports.
        public var refusesOtherSelf: Bool = false

        public init(selfID: Int? = nil, dataDirectory: String? = nil) {
            self.selfID = selfID
            self.dataDirectory = dataDirectory
        }
    }

    public enum Purpose: Hashable, Sendable {
        /// To run a peer here: the file must say which one, and the files that it names must be readable.
        case peer
        /// To find the peers, on any machine.
        case tool
    }

    /// Reads `file` and applies every default and rule.
    ///
    /// Relative paths in the file count from the working directory, as with Taurus. A file that is neither JSON nor
    /// YAML gives one error; for any other file, all findings are returned.
    /// - Parameters:
    ///   - environment: of the process; `STATE_DIRECTORY` and `EOSIO_AMQP_ADDRESS` are read.
    ///   - tlsCheck: called once for the peers' TLS files and once for the API's, when all of them are readable.
    public static func load(
        file: String, overrides: Overrides = Overrides(), environment: [String: String], purpose: Purpose = .peer,
        tlsCheck: TLSCheck? = nil
    ) -> LoadResult {
        let (bytes, generated): ([UInt8], GeneratedFile)
        do { bytes = try FileAccess.read(file) } catch { return LoadResult(diagnostics: [error.diagnostic(for: file)]) }
        do { generated = try GeneratedFile.read(beside: file) } catch {
            return LoadResult(diagnostics: [error.diagnostic(for: GeneratedFile.path(beside: file))])
        }
        return load(
            bytes: bytes, file: file, generated: generated, overrides: overrides, environment: environment,
            purpose: purpose, tlsCheck: tlsCheck)
    }

    /// As above, for the content of a file. `file` is its name, which decides the format.
    public static func load(
        bytes: [UInt8], file: String, generated: GeneratedFile = GeneratedFile(), overrides: Overrides = Overrides(),
        environment: [String: String], purpose: Purpose = .peer, tlsCheck: TLSCheck? = nil
    ) -> LoadResult {
        let findings = Findings(file: file)
        let document: DocumentNode
        do throws(SyntaxError) {
            let parsed = try DocumentReader.read(bytes, file: file)
            document = generated.laid(over: parsed.root)
            for warning in parsed.warnings { findings.warn(warning.position, nil, warning.message, warning.suggestion) }
        } catch {
            findings.error(error.position, nil, error.message, error.suggestion)
            return LoadResult(diagnostics: findings.sorted)
        }
        findings.isTaurusFile = KnownKeys.isTaurusFile(document)
        findings.checksFiles = purpose == .peer
        return load(document, findings: findings, overrides: overrides, environment: environment, tlsCheck: tlsCheck)
    }

    static func load(
        _ document: DocumentNode, findings: Findings, overrides: Overrides, environment: [String: String],
        tlsCheck: TLSCheck? = nil
    ) -> LoadResult {
        var configuration = Configuration(file: findings.file, isTaurusFile: findings.isTaurusFile)
        configuration.source = Configuration.Source(document: document, environment: environment)
        Field(node: document, path: "", findings: findings).read(Configuration.keys, into: &configuration)
        if let id = overrides.selfID {
            if overrides.refusesOtherSelf, findings.hasValid("self"), id != configuration.selfID {
                findings.error(
                    "self", "this file is for peer \(configuration.selfID), and --self or the unit's name says \(id)",
                    "use the unit prodha, which needs no id; if all machines share this file, remove the key")
            }
            configuration.selfID = id
        }
        let isSelfGiven = overrides.selfID != nil || findings.has("self")
        guard case .object(let members) = document.value else { return LoadResult(diagnostics: findings.sorted) }
        var rules = ConfigurationRules(
            configuration: configuration, findings: findings, overrides: overrides, environment: environment,
            tlsCheck: tlsCheck, isSelfGiven: isSelfGiven)
        rules.apply()
        if findings.hasErrors { return LoadResult(diagnostics: findings.sorted) }
        return LoadResult(
            configuration: isSelfGiven ? rules.configuration : nil, directory: rules.configuration.directory,
            diagnostics: findings.sorted, positions: Dictionary(members.map { ($0.key, $0.keyPosition) }) { $1 })
    }
}
