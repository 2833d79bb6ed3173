// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import NIOConcurrencyHelpers
import Operations
import Vocabulary

// The console commands `connect` and `peers`.

extension Session {
    /// Changes nothing if the peer does not answer.
    func connect(_ name: PeerName?) throws(CommandError) {
        guard let name else {
            throw .usage("connect to whom? connect PEER: 2, west/2, west-2, an address or a region; peers lists them")
        }
        let connected = try move(to: name)
        let place = connected.api.map { " at \($0.place)" } ?? ""
        try print(
            ["connected to \(printable(connected.label))\(place)"].printedLines,
            json: ["schema_version": 1, "connected": connected.label, "api": connected.api?.description])
    }

    private func move(to name: PeerName) throws(CommandError) -> PeerTarget {
        // A certificate may have been renewed.
        state.withLockedValue { $0.clients = [] }
        // All peers are asked, because one of them may have to relay the request.
        let view = try client().clusterView(.showing)
        if isStopped { throw CommandError(.interrupted, "stopped waiting") }
        update(with: view)
        let report: StatusReply?
        do {
            report = try view.peer(toAsk: name).report
        } catch {
            guard let target = Self.target(at: name) else { throw error }
            report = try client(options.source.with([target])).inspectAndWait(.showing).reports.first
            if let status = report?.answer?.status { try checkGroup(of: status, at: target, view) }
        }
        guard let report, let status = report.answer?.status else {
            let why = report?.failure?.message ?? "stopped waiting"
            throw CommandError(
                .unreachable,
                "\(printable(report?.target.label ?? name.text)) does not answer (\(printable(why))); still connected to "
                    + state.withLockedValue { $0.connected.label })
        }
        return state.withLockedValue { state in
            let connected = report.identifiedTarget
            if let index = state.known.targets.firstIndex(where: connected.isSame) {
                // An address that was typed takes the place of one that does not answer.
                if !view.regions.flatMap(\.peers).contains(where: {
                    $0.status != nil && $0.report.target.isSame(as: connected)
                }) {
                    state.known.targets[index] = connected
                }
                state.connected = state.known.targets[index]
            } else {
                state.known.targets.append(connected)
                state.connected = connected
            }
            (state.isChosen, state.hasDiscoveredPeers) = (true, true)
            state.statuses[state.connected.label] = LastStatus(status: status, at: .now)
            return state.connected
        }
    }

    /// Rejects a peer outside the session's regions. Otherwise later commands could act on an unrelated group whose
    /// peers have the same names.
    private func checkGroup(of status: StatusDocument, at target: PeerTarget, _ view: ClusterView) throws(CommandError)
    {
        let answering = view.regions.flatMap(\.peers).compactMap(\.status)
        let seen = answering.isEmpty ? state.withLockedValue { $0.statuses.values.map(\.status) } : answering
        let place = printable(target.label)
        guard !seen.isEmpty else {
            throw CommandError(
                .unreachable, cause: .unknownGroup,
                "whether \(place) belongs to this group is not known, since no peer of it answers; start a session of "
                    + "its own with --peer")
        }
        guard status.belongs(with: seen) else {
            throw CommandError(
                .usage, cause: .anotherGroup,
                "\(place) is peer \(status.peer.id) of another group, which is called \(printable(status.peer.region, limit: 64)); start a "
                    + "session of its own with --peer")
        }
    }

    /// An API that no peer knows of, such as the near end of a tunnel. Nil if the name is no address.
    private static func target(at name: PeerName) -> PeerTarget? {
        guard name.isAddress, let targets = try? TargetChoice(peer: name).source(environment: [:]).targets else {
            return nil
        }
        return targets.count == 1 ? targets[0] : nil
    }

    /// Selects the peer from the command line even if it is down, since the operator may be waiting for its return.
    /// A script waits for nobody, so its peer must answer.
    func selectFirstPeer(named name: PeerName) throws(CommandError) {
        // The session begins at this address anyway.
        if options.source.isSeed, options.source.targets.first == Self.target(at: name) { return }
        let found: (peer: PeerTarget, source: PeerSource)
        do {
            found = try client().locate(name)
        } catch {
            guard Self.target(at: name) != nil else { throw error }
            _ = try move(to: name)
            return
        }
        if !isInteractive, let failure = try failure(of: found.peer) {
            let text = "\(printable(found.peer.label)) does not answer (\(printable(failure.message)))"
            throw failure.isDenial ? .denied(text) : .unreachable(text)
        }
        state.withLockedValue { state in
            (state.known.targets, state.connected) = (found.source.targets, found.peer)
            (state.isChosen, state.hasDiscoveredPeers) = (true, true)
        }
    }

    private func failure(of peer: PeerTarget) throws(CommandError) -> PeerFailure? {
        try client().inspectAndWait(.showing).reports.first { $0.identifiedTarget.isSame(as: peer) }?.failure
    }

    func listPeers() throws(CommandError) {
        let found = try client().inspectAndWait(.showing)
        if isStopped { throw .silent(exitCode: OutcomeKind.failed.exitCode) }
        let connected = state.withLockedValue { $0.connected }
        let peers = ClusterView(found).regions.flatMap(\.peers)
        let list = peers.map { peer -> Tree in
            let target = peer.report.target
            return [
                "peer": target.label, "region": target.region, "id": target.id, "api": peer.api?.description,
                "role": peer.status?.raft.role.rawValue, "failure": peer.report.failure?.message,
                "connected": target.isSame(as: connected),
            ]
        }
        let document: Tree = ["schema_version": 1, "connected": connected.label, "peers": list]
        let rows = peers.map { peer in
            let target = peer.report.target
            return [
                target.isSame(as: connected) ? ">" : "", printable(target.label, limit: 64), peer.api?.place ?? "?",
                peer.status.map { printable($0.raft.role.rawValue, limit: 16) } ?? "",
                peer.status?.production.head.map { "\($0.blockNum)" } ?? "",
                peer.report.failure.map { printable($0.message) } ?? "",
            ]
        }
        let listing = Listing(
            titles: ["", "peer", "api", "role", "head", "failure"], numbers: [4], rows: rows,
            width: Invocation.current.terminal.width)
        let table = listing.lines(.plain).printedLines
        try print(Invocation.current.defaultFormat.text(table: table, document: document, tsv: table))
    }
}
