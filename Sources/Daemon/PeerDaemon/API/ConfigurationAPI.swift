// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import HTTP
import NIOCore
import Raft
import ReplicatedState
import Vocabulary

/// The routes of the shared configuration: its settings, tokens and regions.
struct ConfigurationAPI: APISection {
    private typealias Item = SharedConfiguration.Item
    private typealias Changed = Answer<ConfigurationChangeDocument>

    let group: any Group
    let live: LiveSettings
    let sync: ConfigurationSync

    var routes: [ServedEndpoint] {
        [
            show(Endpoints.settings) { settings(live.shared.settings) },
            show(Endpoints.tokens) { tokens },
            serve(Endpoints.regionConfiguration, by: { _ in answer(.other(.bytes(live.shared.encoded()))) }),
            operation(Endpoints.checkSettings) { body, _ in answer(.document(try check(body))) },
            operation(Endpoints.setSettings) { body, act in try change(act) { try items(of: body) } },
            operation(Endpoints.addToken) { body, act in try change(act) { try items(of: body) } },
            operation(Endpoints.revokeToken) { body, act in try change(act) { try items(of: body) } },
            operation(Endpoints.addRegion) { body, act in try change(act) { try items(of: body) } },
            operation(Endpoints.removeRegion) { body, act in try change(act) { try items(of: body) } },
        ]
    }

    private func refused(_ why: String) -> Rejection { rejection(.configurationRefused, withoutEffect(why)) }

    /// Commits the items, and answers when the peers of all regions have them or do not answer.
    private func change(_ act: OperatorAct, _ items: () throws -> [Item]) throws -> Changed {
        func spread(isChanged: Bool) -> Changed {
            sync.waitUntilSpread().map { .document(.init(changed: isChanged, pending: $0.map(\.description))) }
        }
        try requireLeadership()
        if earlier(act) != nil { return spread(isChanged: true) }
        if let peer = sync.outdatedPeer { throw refused(ConfigurationSync.upgradeAdvice(peer)) }
        let entries: [SharedConfiguration.Entry] = sync.entries(for: try items(), act)
        guard !entries.isEmpty else {
            // What the request asks for may only be proposed so far.
            guard sync.latest == live.shared else { throw rejection(for: .busy) }
            return spread(isChanged: false)
        }
        return group.change(.record(.configuration(ConfigurationChange(entries)))).assumeIsolated().flatMap { result in
            switch result {
            case .applied: spread(isChanged: true)
            case .refused(let refusal): answer(.rejected(rejection(for: refusal)))
            case .leadershipLost: answer(outcomeUnknown(act))
            }
        }.nonisolated()
    }

    /// Revocations and removals are always possible.
    private func requireRoom(for count: Int) throws {
        guard sync.latest.count + count > SharedConfiguration.capacity / 2 else { return }
        throw refused(
            "the group remembers \(SharedConfiguration.capacity / 2) tokens and peers at most; use api.token_file")
    }

    // MARK: - Settings

    private func settings(_ values: [String: String], warnings: [String]? = nil) -> SettingsDocument {
        SettingsDocument(
            region: group.settings.region, peer: group.id.value,
            settings: live.file.describe(values, running: live.running), warnings: warnings)
    }

    /// The settings that this peer would have after the change.
    private func check(_ request: SettingsRequest) throws -> SettingsDocument {
        let old: [String: String] = sync.latest.settings
        var new: [String: String] = old
        guard Set(request.settings.map(\.key)).count == request.settings.count else {
            throw Rejection.malformed("a key is given twice")
        }
        for setting in request.settings {
            if let problem = SharedSettings.problem(of: setting.key, setting.value) { throw refused(problem) }
            new[setting.key] = setting.value.map(SharedSettings.text)
        }
        let findings: [Diagnostic] = live.file.findings(changing: old, to: new)
        if let error = findings.first(where: { $0.severity == .error }) {
            throw refused("with the file of peer \(group.settings.region)/\(group.id): \(error.sentence)")
        }
        if let site = (try? live.file.applying(new))?.preferredSite,
            site != (try? live.file.applying(old))?.preferredSite,
            !group.replica.groupMembers.members.contains(where: { $0.site == site && !$0.isWitness })
        {
            throw refused(
                "no peer of \(group.settings.region) with a nodeos is in site \(site); see prodha member list")
        }
        return settings(new, warnings: findings.map(\.sentence))
    }

    private func items(of request: SettingsRequest) throws -> [Item] {
        _ = try check(request)
        let present: [String: String] = sync.latest.settings
        return request.settings.filter { $0.value != nil || present[$0.key] != nil }.map {
            .setting(key: $0.key, value: $0.value.map(SharedSettings.text))
        }
    }

    // MARK: - Tokens

    private var tokens: TokensDocument {
        let files: [(TokenList?, String?, SharedConfiguration.TokenState)] = [
            (live.access.operators, live.running.tokenFile, .operating),
            (live.access.readers, live.running.readTokenFile, .reading),
        ]
        var tokens: [TokensDocument.Token] = files.flatMap { list, file, state in
            (list?.owners ?? []).map { .init(name: $0.name, hash: $0.token.hash, state: state, file: file) }
        }
        for entry in sync.latest.entries {
            guard case .token(let hash, let name, let state) = entry.item else { continue }
            let index: Int = tokens.firstIndex { $0.hash == hash } ?? tokens.count
            if index == tokens.count { tokens.append(.init(name: name, hash: hash, state: state)) }
            if state == .revoked { tokens[index].state = .revoked }
            tokens[index].act = entry.act
        }
        return TokensDocument(tokens)
    }

    private func checked(name: String, hashes: [String]) throws {
        guard TokenList.isName(name) else {
            throw Rejection.malformed("a token's name has up to \(TokenList.longestName) letters, digits and -._@")
        }
        guard (1...TokenList.mostTokens).contains(hashes.count),
            hashes.allSatisfy({ (try? Hex.decode($0)).map { $0.count == 32 ? Hex.encode($0) : "" } == $0 })
        else { throw Rejection.malformed("a token's hash is its SHA-256, as 64 lower-case hex digits") }
    }

    private func items(of request: TokenAddRequest) throws -> [Item] {
        try checked(name: request.name, hashes: [request.hash])
        guard !request.name.isEmpty else { throw Rejection.malformed("a new token needs a name") }
        guard request.name != "root" else {
            throw refused("the history could not tell a token named root from a machine's root")
        }
        try requireRoom(for: 1)
        let known: [TokensDocument.Token] = tokens.tokens
        if known.contains(where: { $0.hash == request.hash }) { throw refused("this token is known already") }
        if known.contains(where: { $0.name == request.name && $0.state != .revoked }) {
            throw refused("a token is named \(request.name) already; choose another name, or revoke that one first")
        }
        return [.token(hash: request.hash, name: request.name, request.readOnly == true ? .reading : .operating)]
    }

    private func items(of request: TokenRevokeRequest) throws -> [Item] {
        try checked(name: request.name, hashes: request.hashes)
        let revoked: [String] = tokens.tokens.filter { $0.state == .revoked }.map(\.hash)
        return request.hashes.filter { !revoked.contains($0) }.map { .token(hash: $0, name: request.name, .revoked) }
    }

    // MARK: - Regions

    /// Repeating it for a region that exists replaces that region's peers, as after it was built anew.
    private func items(of request: RegionAddRequest) throws -> [Item] {
        let own: Configuration = live.configuration
        let peers: [Peer] = try request.peers.map { try Peer($0, hasTLS: true) }
        guard request.name != own.regionName else {
            throw refused("\(own.regionName) is this peer's own region; change its peers with prodha member")
        }
        if let problem = own.problem(ofRegion: request.name, with: peers) { throw refused(problem) }
        try requireRoom(for: peers.count + 1)
        let former: [Region.Member] = own.regions.first { $0.name == request.name }?.peers ?? []
        let recorded: [SharedConfiguration.ChangedPeer] = sync.latest.peers(of: request.name)
        func item(_ id: Int, _ place: SharedConfiguration.Place?) -> Item {
            let key: SharedConfiguration.PeerKey = .init(region: request.name, id: id)
            let name: String? = recorded.first { $0.id == id }?.certificateName
            return .peer(key, place, certificateName: name ?? key.usualCertificateName)
        }
        let added: [Item] = peers.map { peer in
            let earlier: [HostPort] =
                (recorded.first { $0.id == peer.id }?.place?.former ?? [])
                + former.filter { $0.id == peer.id && $0.api != peer.api }.map(\.api.endpoint)
            return item(peer.id, .init(address: peer.address, api: peer.api, former: earlier.uniqued()))
        }
        let gone: [Item] = recorded.filter { old in !peers.contains { $0.id == old.id } }.map { item($0.id, nil) }
        return [.region(name: request.name, isPresent: true)] + added + gone
    }

    private func items(of request: RegionRemoveRequest) throws -> [Item] {
        guard request.name != group.settings.region else {
            throw refused("a region cannot remove itself; ask a peer of the region that stays")
        }
        guard group.replica.regions.others.contains(request.name) else {
            if sync.latest.isPresent(region: request.name) == false { return [] }
            throw refused("there is no region \(printable(request.name, limit: 64))")
        }
        if let obstacle = group.replica.obstacle(toRemoving: request.name, at: Clock.now()) {
            throw refused(obstacle.message(about: request.name))
        }
        return [.region(name: request.name, isPresent: false)]
    }
}

extension RegionRemovalObstacle {
    fileprivate func message(about name: String) -> String {
        switch self {
        case .switchIsOpen: "a switch between regions is open; let it end first, as prodha status says"
        case .isNotProducing:
            "\(name) may be producing, and this region would never hear of it again; let a region that stays produce "
                + "first, as prodha status says"
        }
    }
}
