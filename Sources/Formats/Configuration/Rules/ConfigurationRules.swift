// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// Checks the rules that involve several keys, and computes the defaults that depend on several. The rules are those of
/// EOSIO-Taurus unless noted otherwise.
struct ConfigurationRules {
    var configuration: Configuration
    let findings: Findings
    let overrides: ConfigurationLoader.Overrides
    let environment: [String: String]
    let tlsCheck: TLSCheck?
    /// Whether the file or the command line says which peer this is.
    let isSelfGiven: Bool
    /// Where this peer listens, in the order of importance.
    var listeners: [(name: String, endpoint: HostPort, key: String)] = []
    /// Nil while it is not known which peer this is.
    var selfPeer: Peer? { isSelfGiven ? configuration.selfPeer : nil }

    mutating func apply() {
        checkTimers()
        checkPeers()
        findSelf()
        findAPIs()
        checkSites()
        checkLinks()
        checkRegions()
        checkAPI()
        checkNodeos()
        checkQueue()
        checkListeners()
        findDataDirectory()
    }

    private static let groupSize = 3...128

    // MARK: - Timers

    private mutating func checkTimers() {
        if !findings.has("leadership_expiry_ms") {
            configuration.shortestLease = min(
                configuration.leadershipExpiry, max(.milliseconds(300), configuration.heartbeat * 6))
        }
        if findings.isValid("heart_beat_interval_ms", "leadership_expiry_ms") { checkLease() }
        if findings.isValid("election_timeout_lower_bound_ms", "election_timeout_upper_bound_ms") {
            checkElectionTimer()
        }
    }

    private func checkLease() {
        let (heartbeat, lease) = (configuration.heartbeat.inMilliseconds, configuration.leadershipExpiry.inMilliseconds)
        guard heartbeat * 3 > lease else { return }
        let key = findings.has("heart_beat_interval_ms") ? "heart_beat_interval_ms" : "leadership_expiry_ms"
        let remedy =
            "write \(lease < 3 ? "" : "a heartbeat of \(lease / 3) or less, or ")a lease of \(heartbeat * 3) or more"
        if heartbeat >= lease {
            findings.errorUnlessTaurus(
                key,
                "a heartbeat every \(heartbeat) ms cannot keep a lease of \(lease) ms alive: heart_beat_interval_ms must be "
                    + "less than leadership_expiry_ms", remedy)
        } else {
            findings.warn(
                key,
                "a heartbeat every \(heartbeat) ms is more than a third of the lease of \(lease) ms: one lost message may "
                    + "end it", remedy)
        }
    }

    /// Taurus itself only requires that the lower bound is below the upper one and above leadership_expiry_ms. prodha's
    /// lease does not need the latter.
    private mutating func checkElectionTimer() {
        let (lowerKey, upperKey) = ("election_timeout_lower_bound_ms", "election_timeout_upper_bound_ms")
        let (lower, upper) = (configuration.electionLower.inMilliseconds, configuration.electionUpper.inMilliseconds)
        if lower >= upper {
            guard !findings.has(lowerKey) else {
                findings.error(
                    findings.has(upperKey) ? upperKey : lowerKey,
                    "\(upper) is not above \(lowerKey), which is \(lower)", "write \(2 * lower), or leave it out")
                return
            }
            // Taurus has another default for the lower bound, so it may run with this file.
            let instead = max(1, upper / 2)
            findings.errorUnlessTaurus(
                upperKey,
                "\(upper) is not above the default of \(lowerKey), which is \(lower) here"
                    + (findings.isTaurusFile ? ", \(instead) is used" : ""),
                "write \(2 * lower), or give \(lowerKey) too")
            configuration.electionLower = .milliseconds(instead)
        }
        if configuration.electionLower < configuration.heartbeat * 3,
            findings.isValid("heart_beat_interval_ms", upperKey)
        {
            findings.warn(
                findings.has(lowerKey) ? lowerKey : upperKey,
                "an election timer of \(configuration.electionLower.inMilliseconds) ms is less than three heartbeats of "
                    + "\(configuration.heartbeat.inMilliseconds) ms: a short delay starts an election",
                "write \(configuration.defaultElectionLower.inMilliseconds), or leave it out")
        }
    }

    // MARK: - Peers

    private func checkPeers() {
        let (count, key) = (configuration.peers.count, "leader_election_quorum_size")
        guard Self.groupSize.contains(count) else {
            if findings.isValid("peers") || count > 0 {
                findings.error(
                    "peers",
                    "\(counted(count, "peer")), a group has "
                        + (count < 3 ? "\(Self.groupSize.lowerBound) or more" : "\(Self.groupSize.upperBound) at most"),
                    "three or five are usual; with fewer than three, no peer may fail"
                        + (count == 2 ? ". The third may be a witness without nodeos: see prodha setup --witness" : ""))
            }
            return
        }
        let (quorum, majority) = (configuration.quorumSize, count / 2 + 1)
        if findings.isValid(key), quorum < majority {
            findings.error(key, "\(quorum) is not more than half of \(count) peers", "write \(majority)")
        } else if findings.isValid(key), quorum >= count {
            findings.error(
                key, "\(quorum) of \(count) peers: a quorum of all stops when one fails", "write \(majority)")
        }
    }

    private func findSelf() {
        let ids = configuration.peers.map(\.id)
        let list = idList(Set(ids))
        if !isSelfGiven {
            guard findings.checksFiles else { return }
            findings.error(
                "self", "the file does not say which peer this is",
                "give \"self\" in the file, or --self on the command line; the peers have the ids \(list)")
        } else if !ids.contains(configuration.selfID), findings.isValid("self"),
            ids.indices.allSatisfy({ findings.hasValid("peers[\($0)].id") }), !ids.isEmpty
        {
            let isOverridden = overrides.selfID != nil
            findings.error(
                isOverridden ? "peers" : "self",
                "\(isOverridden ? "--self " : "")\(configuration.selfID) is not among the peers",
                "the peers have the ids \(list)")
        }
    }

    /// Checks that ids and addresses are unique, and assigns a default API address to each peer without one.
    private mutating func findAPIs() {
        var ids: [Int: String] = [:]
        var addresses: [HostPort: String] = [:]
        var ports = PortOwners()
        for (index, peer) in configuration.peers.enumerated() {
            let (id, address) = ("peers[\(index)].id", "peers[\(index)].address")
            // Taurus does not check this, but two machines that vote as one member would break every guarantee.
            findings.requireUnique(peer.id, "the id \(peer.id)", at: id, in: &ids)
            findings.requireUnique(
                HostPort(host: Host.normalized(peer.address.host), port: peer.address.port),
                "the address \(peer.address)",
                at: address, in: &addresses, unlessTaurus: true)
            if peer.address.isWildcard {
                findings.warn(
                    address, "\(peer.address.host) stands for every address, other peers cannot connect to it",
                    "write the host that others reach this peer by")
            }
        }
        let peers = configuration.peers.enumerated().map { (path: "peers[\($0)]", peer: $1) }
            .filter { findings.isValid($0.path) }
        for (path, peer) in peers { claimLinks(of: peer, path, &ports) }
        for (path, peer) in peers where findings.has("\(path).api") {
            if let owner = ports.claim(peer.api.endpoint, .api(peer.id)) {
                findings.error("\(path).api", "\(peer.api.endpoint) is taken: \(owner)", "choose a free port")
            }
        }
        for (index, peer) in configuration.peers.enumerated()
        where findings.isValid("peers[\(index)]") && !findings.has("peers[\(index)].api") {
            configuration.peers[index].api = defaultAPI(of: peer, "peers[\(index)]", &ports)
        }
    }

    /// Two peers may share a host and listening port behind NAT, but never on loopback.
    private func claimLinks(of peer: Peer, _ path: String, _ ports: inout PortOwners) {
        // Another rule reports two peers with one address.
        if let owner = ports.claim(peer.address, .link(peer.id)), !owner.isLink {
            findings.warn("\(path).address", "\(peer.address) is also \(owner)", "give every peer ports of its own")
        }
        let listening = HostPort(host: peer.address.host, port: peer.listeningPort)
        guard listening != peer.address, let owner = ports.claim(listening, .listener(peer.id))
        else { return }
        let message = "\(listening) is also \(owner)"
        if listening.isLoopback {
            findings.errorUnlessTaurus("\(path).listening_port", message, "give every peer ports of its own")
        } else {
            findings.warn(
                "\(path).listening_port", message, "right only if \(listening.host.quoted) stands for several machines")
        }
    }

    /// A port over 65535 or taken twice is an error. A Taurus file cannot say where the API is, so it gets the next
    /// free port, which is the same on every peer with the same list.
    private func defaultAPI(of peer: Peer, _ path: String, _ ports: inout PortOwners) -> ServiceURL {
        var endpoint = HostPort(host: peer.address.host, port: peer.listeningPort + defaultPortStep)
        let owner = ports.claim(endpoint, .api(peer.id))
        if endpoint.port > Port.range.upperBound || owner != nil {
            let problem = owner.map { "which is \($0)" } ?? "over \(Port.range.upperBound)"
            let free = ports.free(on: endpoint.host, above: endpoint.port)
            findings.errorUnlessTaurus(
                findings.has("\(path).listening_port") ? "\(path).listening_port" : "\(path).address",
                "the default port of its API would be \(endpoint.port), \(problem)"
                    + (findings.isTaurusFile ? "; \(free) is used" : ""),
                "give this peer an \"api\": \"http://host:port\"")
            endpoint.port = free
            _ = ports.claim(endpoint, .api(peer.id))
        }
        return ServiceURL(scheme: configuration.apiTLS == nil ? .http : .https, endpoint: endpoint)
    }

    // MARK: - TLS between peers

    private func checkLinks() {
        let files = [
            ("server_cert_file", \PeerTLS.certificateFile), ("server_key_file", \.keyFile),
            ("root_cert_file", \.rootFile),
        ]
        let names = enumeration(files.map(\.0))
        guard findings.isValid("enable_ssl") else { return }
        guard let tls = configuration.tls else {
            let given = files.map(\.0).filter(findings.has)
            let unused = given.isEmpty ? "" : " (\(enumeration(given)) not used)"
            let suggestion = "write \"enable_ssl\": true with \(names)"
            if configuration.requireTLS {
                findings.error("require_tls", "require_tls is true, but enable_ssl is not\(unused)", suggestion)
            } else if findings.checksFiles, !given.isEmpty, !findings.has("enable_ssl") {
                findings.errorUnlessTaurus("enable_ssl", "enable_ssl is not given\(unused)", suggestion)
            } else if findings.checksFiles, !configuration.peers.allSatisfy(\.address.isLoopback) {
                findings.warn("enable_ssl", "peers talk in plaintext\(unused)", suggestion)
            }
            return
        }
        for (key, path) in files where findings.isValid(key) {
            if tls[keyPath: path].isEmpty {
                findings.error(
                    findings.misspellings[key] ?? findings.position(of: findings.has(key) ? key : "enable_ssl"), key,
                    "enable_ssl is true, but \(key) is not given", "write \"\(key)\": \"/etc/prodha/...pem\"")
            } else {
                findings.checkFile(tls[keyPath: path], of: key, key == "server_key_file" ? .notForAll : .notNeeded)
            }
        }
        let allowed = "allowed_ssl_subject_names"
        if tls.allowedSubjectNames.isEmpty, findings.isValid(allowed) {
            findings.warn(
                findings.has(allowed) ? allowed : "enable_ssl", "\(allowed) is empty: no peer can connect",
                "list the peers' subjects, like \"/CN=bp01\"")
        }
        let use = isSelfGiven ? TLSUse(ofPeer: configuration.selfID, among: configuration.peers.map(\.id)) : []
        if findings.checksFiles, files.allSatisfy({ findings.isValid($0.0) }) {
            reportTLSProblems(of: .peers(tls, use: use, peerCount: configuration.peers.count), at: "server_cert_file")
        }
    }

    // MARK: - Regions

    private mutating func checkRegions() {
        guard findings.has("regions") else { return }
        let ownName = configuration.regionName
        var names: [String: String] = [:]
        var apis: [HostPort: String] = [:]
        var owners: [HostPort: String] = [:]
        for (index, region) in configuration.regions.enumerated() {
            let (name, peers) = ("regions[\(index)].name", "regions[\(index)].peers")
            findings.requireUnique(region.name, "the region \(region.name.quoted)", at: name, in: &names)
            if region.peers.isEmpty, findings.isValid(peers) {
                findings.error(peers, "this region has no peers", "list every peer with its id and api")
            }
            var ids: [Int: String] = [:]
            for (index, peer) in region.peers.enumerated() {
                let (id, api) = ("\(peers)[\(index)].id", "\(peers)[\(index)].api")
                findings.requireUnique(peer.id, "the id \(peer.id)", at: id, in: &ids)
                findings.requireUnique(peer.api.endpoint.key, "\(peer.api.endpoint)", at: api, in: &apis)
                owners[peer.api.endpoint.key] = "peer \(peer.id) of region \(region.name.quoted)"
            }
            if region.name == ownName, findings.isValid(peers, "peers") { compare(region, peers) }
        }
        if !findings.hasErrors, names[ownName] == nil { addOwnRegion(owners) }
        let usesTLS: Bool = configuration.otherRegions.flatMap(\.peers).contains { $0.api.scheme == .https }
        if usesTLS, configuration.apiAuthorityFile == nil, findings.checksFiles {
            findings.error(
                "regions", "no authority is given for the certificates of the other regions",
                "give api.tls.ca_file, or enable_ssl with root_cert_file")
        }
    }

    /// This region's entry must have the same peers as `peers`.
    private func compare(_ region: Region, _ path: String) {
        let listed = Set(region.peers.map(\.id))
        let own = Set(configuration.peers.map(\.id))
        if !listed.isSubset(of: own) {
            findings.error(
                path, "this region's list has the ids \(idList(listed.subtracting(own))), which peers lacks",
                "the peers have the ids \(idList(own))")
        } else if listed != own {
            findings.warn(
                path, "this region's list lacks the ids \(idList(own.subtracting(listed))), which peers has",
                "list every peer, so that other regions find each of them")
        }
    }

    private mutating func addOwnRegion(_ owners: [HostPort: String]) {
        let name = configuration.regionName
        if let owner = configuration.peers.lazy.compactMap({ owners[$0.api.endpoint.key] }).first {
            findings.error(
                findings.has("region") ? "region" : "regions",
                "region is \(name.quoted), but regions names \(owner) where a peer of this file has its API",
                "give this region the same name in both places")
            return
        }
        findings.warn(
            "regions", "this region, \(name.quoted), is not in the list; it is added",
            "list every region in every file, or check the spelling of region")
        configuration.regions.append(
            Region(name: name, peers: configuration.peers.map { .init(id: $0.id, api: $0.api) }))
    }
}

/// The default offset from a peer's listening port to its API port, and from there to its signature gate.
let defaultPortStep = 1000

extension HostPort {
    /// The same for all spellings of the host.
    fileprivate var key: HostPort { HostPort(host: Host.canonical(host), port: port) }
}

/// Tracks which listener uses each port of each host.
private struct PortOwners {
    enum Owner: CustomStringConvertible {
        case link(Int)
        case listener(Int)
        case api(Int)

        var isLink: Bool { if case .link = self { true } else { false } }

        var description: String {
            switch self {
            case .link(let peer): "the Raft link of peer \(peer)"
            case .listener(let peer): "the listening port of peer \(peer)"
            case .api(let peer): "the API of peer \(peer)"
            }
        }
    }

    private var owners: [HostPort: Owner] = [:]

    /// Claims the port, or returns its present owner.
    mutating func claim(_ endpoint: HostPort, _ owner: Owner) -> Owner? { owners.add(owner, for: endpoint.key) }

    /// The first free port above `start`, else the first from 1024 on.
    func free(on host: String, above start: Int) -> Int {
        let key = Host.canonical(host)
        let isFree = { (port: Int) in owners[HostPort(host: key, port: port)] == nil }
        let unprivileged = 1024...Port.range.upperBound
        return unprivileged.first { $0 > start && isFree($0) } ?? unprivileged.first(where: isFree)
            ?? Port.range.upperBound
    }
}
