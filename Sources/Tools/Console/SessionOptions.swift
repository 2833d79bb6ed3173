// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import Operations

/// The settings of a session, from the command line of `prodha console`.
public struct SessionOptions: Sendable {
    let table: CommandTable
    let environment: [String: String]
    let source: PeerSource
    let credentials: CredentialChoice
    /// The peer to connect to. Nil selects the leader.
    let peer: PeerName?
    let timeout: Duration
    let format: OutputFormat
    /// Tokens that must not reach the history or the transcript.
    let secrets: [String]
    let transcript: String?

    public init(
        root: any (ParsableCommand & SendableMetatype).Type, environment: [String: String], source: PeerSource,
        credentials: CredentialChoice, peer: PeerName?, timeout: Duration, format: OutputFormat, transcript: String?
    ) throws(CommandError) {
        table = CommandTable(root: root)
        secrets = try credentials.credentials(for: source, environment: environment).secrets
        self.environment = environment
        self.source = source
        self.credentials = credentials
        self.peer = peer
        self.timeout = timeout
        self.format = format
        self.transcript = transcript
    }
}
