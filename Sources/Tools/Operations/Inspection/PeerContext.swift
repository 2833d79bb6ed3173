// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import NIOPosix

/// The part of an `Invocation` that concerns peers. The console sets it for each command.
public struct PeerContext: Sendable {
    /// The peers to call if neither `--config` nor `--peer` is given.
    public var defaultSource: PeerSource?
    /// Takes the outcome of a switch, which the console's `attach` repeats if the switch was detached.
    public var keepOutcome: (@Sendable (FailoverReport) -> Void)?
    /// Supplies the console's API clients, whose connections stay open between commands.
    public var cachedClient: (@Sendable (PeerSource, Duration, CredentialChoice) throws(CommandError) -> ClusterClient)?
}

extension Invocation {
    public var peers: PeerContext {
        get { self[PeerContext.self] ?? PeerContext() }
        set { self[PeerContext.self] = newValue }
    }

    public func client(
        _ source: PeerSource, timeout: Duration, _ choice: CredentialChoice
    ) throws(CommandError) -> ClusterClient {
        if let cached = peers.cachedClient { return try cached(source, timeout, choice) }
        return ClusterClient(
            source: source, timeout: timeout,
            credentials: try choice.credentials(for: source, environment: environment),
            eventLoop: MultiThreadedEventLoopGroup(numberOfThreads: 1).next())
    }
}
