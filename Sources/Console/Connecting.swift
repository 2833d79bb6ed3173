// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API
import Operations

// The console commands `connect` and `peers`.

extension Session {
    /// Changes nothing if the peer does not answer.
    func connect(_ name: String?) throws(CommandError) {
        guard let name else {
            throw .usage("connect to whom? connect PEER: an id, REGION/ID, or an API; peers lists them")
        }
        let target = try peer(named: name)
        // A certificate may have been renewed.
        state.withLockedValue { $0.inspectors = [] }
        let found = try inspector(options.source.with([target])).inspectAndWait(.looking)
        guard let report = found.reports.first, let status = report.answer?.status else {
            let why = found.reports.first?.failure?.message ?? "stopped waiting"
            throw CommandError(
                "\(printable(target.label)) does not answer (\(printable(why))); still connected to "
                    + state.withLockedValue { $0.connected.label }, name: "unreachable", exitCode: 69)
        }
        try checkGroup(of: status, at: target)
        if isStopped { throw CommandError("stopped waiting", name: "interrupted", exitCode: 130) }
        let connected = state.withLockedValue { state in
            let connected = report.identifiedTarget
            // The address from the configuration file is preferred to the one that was typed.
            let known = state.known.targets.first { $0.isSame(as: connected) }
            if known == nil {
                state.known.targets = state.known.targets.filter { $0.api != connected.api } + [connected]
            }
            state.connected = known ?? connected
            (state.isChosen, state.hasDiscoveredPeers) = (true, true)
            state.statuses[state.connected.label] = LastStatus(status: status, at: .now)
            return state.connected
        }
        let place = connected.api.map { " at \($0.place)" } ?? ""
        try print(
            ["connected to \(printable(connected.label))\(place)"].printedLines,
            json: ["schema_version": 1, "connected": connected.label, "api": connected.api?.description])
    }

    /// Rejects a peer outside the session's regions. Otherwise later commands could act on an unrelated group whose
    /// peers have the same names.
    private func checkGroup(of status: StatusDocument, at target: PeerTarget) throws(CommandError) {
        let (known, view) = state.withLockedValue { ($0.known.targets, $0.view) }
        let (region, id) = (status.peer.region, status.peer.id)
        if known.contains(where: { $0.api == target.api && $0.region == region && $0.id == id }) { return }
        let seen = (view?.regions ?? []).flatMap(\.peers).compactMap(\.status)
        let place = printable(target.label)
        guard !seen.isEmpty else {
            throw CommandError(
                "whether \(place) belongs to this group is not known, since no peer of it answers; start a session of "
                    + "its own with --peer", name: "unknown_group", exitCode: 69)
        }
        func addresses(_ status: StatusDocument) -> Set<String> {
            Set([status.peer.address] + status.peers.map(\.address))
        }
        let sameRegion = seen.filter { $0.peer.region == region }
        let belongs =
            sameRegion.isEmpty
            ? seen.contains { ($0.regions ?? []).contains { $0.name == region } }
                && (status.regions ?? []).contains { other in seen.contains { $0.peer.region == other.name } }
            : sameRegion.contains { !addresses($0).isDisjoint(with: addresses(status)) }
        guard belongs else {
            throw CommandError(
                "\(place) is peer \(id) of another group, which is called \(printable(region, limit: 64)); start a "
                    + "session of its own with --peer", name: "another_group", exitCode: 64)
        }
    }

    /// Resolves an id, `region/id` or an API address.
    private func peer(named name: String) throws(CommandError) -> PeerTarget {
        if state.withLockedValue({ !$0.hasDiscoveredPeers }), let inspector = try? inspector(timeout: Watcher.timeout) {
            update(with: inspector.clusterView())
        }
        let known = state.withLockedValue { state in
            let all = state.known.targets
            return all.first { $0.region == state.connected.region && $0.id.map(String.init) == name }
                ?? all.first { $0.id != nil && $0.label == name }
                ?? all.first { $0.api?.place == name || $0.api?.description == name }
        }
        if let known { return known }
        if Int(name) == nil, let given = try? TargetChoice(peer: name).source(environment: [:]).targets.first {
            return given
        }
        throw CommandError(
            "there is no peer \(printable(name, limit: 60)); peers lists those that are known", name: "unknown_peer",
            exitCode: 64)
    }

    /// Selects the peer from the command line even if it is down, since the operator may be waiting for its return.
    func selectFirstPeer(named name: String) throws(CommandError) {
        let target = try peer(named: name)
        state.withLockedValue { state in
            if !state.known.targets.contains(where: { $0.isSame(as: target) }) { state.known.targets.append(target) }
            (state.connected, state.isChosen) = (target, true)
        }
    }

    func listPeers() throws(CommandError) {
        let found = try inspector().inspectAndWait(.looking)
        if isStopped { throw .silent(exitCode: 1) }
        let connected = state.withLockedValue { $0.connected }
        let peers = ClusterView(found).regions.flatMap(\.peers)
        let list = peers.map { peer -> Tree in
            let target = peer.report.target
            return [
                "peer": target.label, "region": target.region, "id": target.id, "api": target.api?.description,
                "role": peer.status?.raft.role.rawValue, "failure": peer.report.failure?.message,
                "connected": target.isSame(as: connected),
            ]
        }
        let document: Tree = ["schema_version": 1, "connected": connected.label, "peers": list]
        let rows = peers.map { peer in
            let target = peer.report.target
            return [
                target.isSame(as: connected) ? ">" : "", printable(target.label, limit: 64), target.api?.place ?? "?",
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
