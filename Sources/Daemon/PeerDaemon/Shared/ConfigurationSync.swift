// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Configuration
import Logging
import NIOCore
import Raft
import ReplicatedState
import Transport
import Vocabulary

/// Keeps this peer's shared configuration equal to that of all others.
///
/// A peer merges what its log has, what its linked peers know, and what the peers of other regions know. Each of those
/// entries was committed in some region, except for the peers' own root tokens. So the peer applies them at once, also
/// while its region has no quorum, and its leader commits the ones that the log lacks.
final class ConfigurationSync {
    typealias PeerKey = SharedConfiguration.PeerKey

    private static let callTimeout: Duration = .seconds(2)
    /// How long the answer to a change waits for the other peers. Each step between two peers can take a second.
    private static let spreadTimeout: Duration = .milliseconds(ConfigurationChangeDocument.spreadMS)
    private static let spreadInterval: TimeAmount = .milliseconds(100)

    private let group: any Group
    private let live: LiveSettings
    private let beacon: RegionBeacon
    private let file: SharedConfigurationFile
    /// Called after `live.shared` has changed.
    var onChange: () -> Void = {}
    /// For the status; nil while the configuration is empty.
    private(set) var state: StatusDocument.SharedState?
    /// Empty while the configuration is.
    var digest: String { state?.digest ?? "" }
    /// What each peer has said last of its own configuration.
    private var digests: [PeerKey: String] = [:]
    /// The digest at which each peer of another region was last fetched. A peer that lags is not fetched again.
    private var merged: [PeerKey: String] = [:]
    /// The hash that this process has last written as its root token.
    private var publishedRootToken: String?
    /// The peers whose configuration is being fetched.
    private var fetching: Set<PeerKey> = []
    /// The linked peers that would not understand an entry or a snapshot with a shared configuration.
    private(set) var outdatedPeers: Set<PeerID> = []
    /// The one that a refusal names.
    var outdatedPeer: PeerID? { outdatedPeers.min() }
    /// The last write of the peer's own copy has not succeeded.
    private var mustStore: Bool = false

    init(_ group: any Group, live: LiveSettings, beacon: RegionBeacon) {
        (self.group, self.live, self.beacon) = (group, live, beacon)
        file = SharedConfigurationFile(dataDirectory: live.running.dataDirectory)
        state = .init(live)
        beacon.onDigest = { [weak self] digest, peer, api in self?.heard(digest, from: peer, at: api) }
    }

    private func key(of peer: PeerID) -> PeerKey { PeerKey(region: group.settings.region, id: peer.value) }

    // MARK: - Merging

    /// Call this at the start, and whenever the log's configuration may have changed.
    func followLog() {
        let committed: SharedConfiguration = group.replica.state.configuration
        guard !committed.isEmpty else { return }
        merge(committed.entries)
        for peer in outdatedPeers {
            // Deferred, because the link's end is reported at once, and this may be within a step of the replica.
            group.eventLoop.assumeIsolated().execute {
                self.group.links?.close(peer, because: Self.upgradeAdvice(peer))
            }
        }
    }

    /// A reload may have changed the root token, and the keys that the file overrides.
    func reloaded() {
        merge([])
        state = .init(live)
    }

    private func merge(_ entries: [SharedConfiguration.Entry]) {
        var shared: SharedConfiguration = live.shared
        var taken: [SharedConfiguration.Entry] = shared.merge(entries)
        taken += shared.merge(ownRootToken(in: shared))
        guard !taken.isEmpty else { return }
        live.shared = shared
        state = .init(live)
        for (text, act) in ConfigurationChange(taken).summaries {
            group.announce(.configuration, "the shared configuration has changed: \(text)", act.details)
        }
        store()
        onChange()
        // The question tells each peer this digest, for which the answer to an operator may be waiting.
        group.eventLoop.assumeIsolated().execute(askLinkedPeers)
    }

    /// The other peers need it if this machine's token is revoked, or is not in their files. It is never the first entry,
    /// because that one ends the way back to 0.6.0.
    private func ownRootToken(in shared: SharedConfiguration) -> [SharedConfiguration.Entry] {
        guard let hash = live.access.rootTokenHash, !shared.isEmpty else { return [] }
        let own: PeerKey = key(of: group.id)
        let act: OperatorAct = OperatorAct(
            operation: "root-token-\(hash)", who: OperatorAct.prodha, from: "peer \(own)", reason: "",
            at: Clock.unixMilliseconds())
        // Two processes with one id must not replace each other's entry for ever.
        guard publishedRootToken != hash else { return [] }
        let entries: [SharedConfiguration.Entry] = shared.entries(for: [.rootToken(own, hash: hash)], act)
        if !entries.isEmpty { publishedRootToken = hash }
        return entries
    }

    private func store() {
        mustStore = false
        Workers.forLosses(on: group.eventLoop) { [file, shared = live.shared] in try file.write(shared) }
            .assumeIsolated().whenFailure { [self] error in
                mustStore = true
                group.problems.log(
                    .sharedConfigurationCopy, at: Clock.now(), level: .error,
                    "cannot write \(file.path), so a restart may use earlier settings; check the disk: \(error)")
            }
    }

    /// Succeeds when the peer's own copy has been written.
    func flush() -> EventLoopFuture<Bool> {
        Workers.forLosses(on: group.eventLoop) {}.assumeIsolated().map { !self.mustStore }.nonisolated()
    }

    // MARK: - The peers of this region

    func runPeriodicTasks() {
        if mustStore { store() }
        askLinkedPeers()
        guard group.isLeader, outdatedPeers.isEmpty, !live.shared.isEmpty,
            group.replica.proposedConfiguration != live.shared
        else { return }
        group.perform { [shared = live.shared] in $0.adopt(shared, at: $1) }
    }

    private func askLinkedPeers() {
        for peer in group.others where group.isLinked(to: peer) && !outdatedPeers.contains(peer) { ask(peer) }
    }

    private func ask(_ peer: PeerID) {
        guard let links = group.links, fetching.insert(key(of: peer)).inserted else { return }
        links.call(PeerCall.configuration(digest: digest).encoded(), to: peer, timeout: Self.callTimeout)
            .assumeIsolated().whenComplete { [self] result in
                fetching.remove(key(of: peer))
                if let theirs = (try? result.get()).flatMap(SharedConfiguration.init) { merge(theirs.entries) }
            }
    }

    /// The response to `PeerCall.configuration`.
    func answer(_ peer: PeerID, withDigest theirs: String) -> [UInt8] {
        digests[key(of: peer)] = theirs
        return theirs == digest ? [] : live.shared.encoded()
    }

    func linkUp(_ peer: PeerID, greeting: Greeting) {
        guard greeting.wireVersion >= WireFormat.withSharedConfiguration else {
            outdatedPeers.insert(peer)
            return
        }
        // A new peer should have the group's tokens and settings before it has a vote.
        group.eventLoop.assumeIsolated().execute { self.ask(peer) }
    }

    func linkDown(_ peer: PeerID) { outdatedPeers.remove(peer) }

    /// Such a peer would accept revoked tokens, and could not read this peer's snapshots.
    func refusal(of greeting: Greeting) -> LinkRefusal? {
        guard greeting.wireVersion < WireFormat.withSharedConfiguration, !group.replica.state.configuration.isEmpty
        else { return nil }
        return .other(Self.upgradeAdvice(greeting.sender))
    }

    static func upgradeAdvice(_ peer: PeerID) -> String {
        "peer \(peer) runs a version without the shared configuration: upgrade prodha on its machine"
    }

    // MARK: - Other regions

    private func heard(_ theirs: String, from peer: PeerKey, at api: ServiceURL) {
        digests[peer] = theirs
        guard !theirs.isEmpty, theirs != digest, merged[peer] != theirs, fetching.insert(peer).inserted else { return }
        beacon.fetchConfiguration(at: api).assumeIsolated().whenComplete { [self] result in
            fetching.remove(peer)
            switch result {
            case .success(let configuration):
                merged[peer] = theirs
                merge(configuration.entries)
            case .failure(let error):
                group.problems.log(
                    .sharedConfigurationFetch, at: Clock.now(),
                    "cannot take the shared configuration from peer \(peer): \(printable("\(error)", limit: 300))")
            }
        }
    }

    // MARK: - Changes

    /// The entries of a change, which follow all that this peer knows and has proposed.
    func entries(for items: [SharedConfiguration.Item], _ act: OperatorAct) -> [SharedConfiguration.Entry] {
        latest.entries(for: items, act)
    }

    /// With the changes that this leader has proposed.
    var latest: SharedConfiguration {
        var latest: SharedConfiguration = live.shared
        latest.merge(group.replica.proposedConfiguration?.entries ?? [])
        return latest
    }

    /// Waits until every peer that answers knows exactly what this one does.
    /// - Returns: the peers of all regions that are not known to.
    func waitUntilSpread() -> EventLoopFuture<[PeerKey]> {
        let promise: EventLoopPromise<[PeerKey]> = group.eventLoop.makePromise()
        let deadline: Instant = Clock.now() + Self.spreadTimeout
        func review() {
            let own: [(peer: PeerKey, answers: Bool)] = group.others.map { (key(of: $0), group.isLinked(to: $0)) }
            let pending: [(peer: PeerKey, answers: Bool)] = (own + beacon.peersWithContact).filter {
                digests[$0.peer] != digest
            }
            guard pending.contains(where: \.answers), Clock.now() < deadline else {
                return promise.succeed(pending.map(\.peer))
            }
            group.eventLoop.assumeIsolated().scheduleTask(in: Self.spreadInterval, review)
        }
        review()
        return promise.futureResult
    }
}

extension StatusDocument.SharedState {
    fileprivate init?(_ live: LiveSettings) {
        let shared: SharedConfiguration = live.shared
        guard !shared.isEmpty else { return nil }
        self.init(digest: String(Checksum256.sha256(shared.encoded()).description.prefix(16)), version: shared.version)
        for item in shared.items {
            if case .region(let name, isPresent: false) = item { removedRegions.append(name) }
            if case .peer(let peer, nil, _) = item { removedPeers.append("\(peer)") }
        }
        overridden = live.file.describe(shared.settings, running: live.running).filter { setting in
            setting.source == .file && setting.groupValue.map { $0 != setting.value } == true
        }.map(\.key)
        do { _ = try live.file.applying(shared.settings) } catch { problem = "\(error)" }
    }
}
