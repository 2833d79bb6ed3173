// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// The validated settings of a peer. The table `keys` describes each of them.
public struct Configuration: FileObject, Hashable, Sendable {
    /// The path of the file as it was given to the loader.
    public var file = ""
    /// Whether the file has none of prodha's own keys.
    public var isTaurusFile = false
    var source: Source = Source()

    // MARK: Group

    public var selfID = 0
    public var peers: [Peer] = []
    public var quorumSize = 0
    /// The initial state of a new group. Afterwards the replicated state decides.
    public var isActive = false
    public var loggingLevel = LoggingLevel.warning
    /// Nil if peers connect in plaintext.
    public var tls: PeerTLS?
    public var requireTLS = false
    public var regionName = "default"
    /// All regions, this one included. Empty when the file has none.
    public var regions: [Region] = []

    /// The peers of this region that the shared configuration has and the file lacks.
    public var addedPeers: [Peer] = []
    /// The ids in `peers` that the shared configuration has removed.
    var removedPeers: Set<Int> = []
    /// The shared configuration has changed the peers or the regions.
    var hasSharedTopology: Bool = false
    /// The file has no TLS for the API, and the group has got another region since. The API is then also served on the
    /// network, with the peer's certificate.
    public var opensAPIToRegions: Bool = false

    public var joins = false
    public var preferredSite: String?
    public var returnHomeAfter = Duration.seconds(60)

    // MARK: Timing

    public var heartbeat = Duration.milliseconds(50)
    public var leadershipExpiry = Duration.milliseconds(750)
    /// The lower bound of the adaptive lease. Nil if the file sets `leadership_expiry_ms`.
    public var shortestLease: Duration?
    public var electionLower = Duration.milliseconds(250)
    public var electionUpper = Duration.milliseconds(500)
    public var snapshotDistance = 7200
    public var maxClockDrift = 0.01
    public var returnGate = Duration.milliseconds(10_000)

    // MARK: This machine

    public var apiListen = HostPort.unknown
    public var apiHostNames: [String] = []
    public var apiUnixSocket: UnixSocket?
    public var apiTLS: APITLS?
    /// Whether the chain may be read, and transactions sent, over the network without credentials.
    public var servesRemoteClients = false
    public var chainErrors = ChainErrorForm.prodha
    public var tokenFile: String?
    public var readTokenFile: String?
    public var dataDirectory = ""
    /// The default data directory, if the data was found elsewhere. The peer puts a link there.
    public var linkToDataDirectory: String?
    public var onChange: [String] = []
    public var hasExternalControl = false
    public var nodeos = NodeosSettings()
    public var amqp: QueueSettings?

    public var selfPeer: Peer? { peers.first { $0.id == selfID } }
    public var otherRegions: [Region] { regions.filter { $0.name != regionName } }
    /// The CA that tools and peers trust for APIs. Nil selects the system's trust store, which no peer uses.
    public var apiAuthorityFile: String? { apiTLS?.caFile ?? (otherRegions.isEmpty ? nil : tls?.rootFile) }

    public var directory: PeerDirectory {
        PeerDirectory(
            file: file, regionName: regionName, quorumSize: quorumSize, peers: presentPeers, regions: regions,
            apiAuthorityFile: apiAuthorityFile, apiTokenFile: tokenFile, apiReadTokenFile: readTokenFile,
            rootSecretFile: rootSecretFile)
    }

    /// The settings by key, with defaults filled in and secrets masked.
    public var shown: [String: JSONValue] { shown(Self.keys) }

    /// Strings that must be redacted from any text that leaves this machine.
    public var secrets: [String] { Self.keys.flatMap { $0.secrets(self) } }

    /// Returns a copy with the reloadable keys taken from `new`.
    public func reloaded(from new: Configuration) -> Configuration {
        var result = self
        for key in Self.keys { key.reload(&result, new) }
        result.findMemberHosts()
        return result
    }

    /// Derives `nodeos.p2p.memberHosts` from `peers` and `regions`.
    package mutating func findMemberHosts() {
        let others = peers.filter { $0.id != selfID && !$0.isWitness }
        let abroad = otherRegions.flatMap(\.peers)
        nodeos.p2p?.memberHosts = others.map(\.address.host) + abroad.map(\.api.host)
    }

    static let keys: [FileKey<Configuration>] = [
        FileKey(
            "is_active_raft_cluster", \.isActive, .flag, is: [.taurus, .reloaded],
            """
            Whether the region of a new group starts active, so that it may produce, or standby. With true, a new \
            group is standby until all its peers have joined without data, or until `prodha activate`. After the first \
            start the group's own state decides, and an edit takes effect once a quorum of peers has read it. An \
            edit to true takes effect only when all other regions say that they are not active. The section EDITING \
            THE FLAG of `man 5 prodha` has the exact rules.
            """),
        FileKey(
            "leader_election_quorum_size", \.quorumSize, .integer, is: .taurus,
            required: "write more than half of the number of peers",
            """
            How many peers elect a leader and commit an entry: more than half of the peers, less than all. After the \
            first start, only `prodha member` changes the quorum; see `peers`.
            """),
        FileKey(
            "self", \.selfID, .integer, is: .taurus, defaultText: "the value of --self",
            """
            The id of this peer, one of those in `peers`. A peer exits with status 78 if its data directory belongs \
            to another id.
            """),
        FileKey(
            "logging_level", \.loggingLevel, .loggingLevel, is: [.taurus, .shared],
            """
            What the peer logs. 2 and less: errors; 3: warnings, and who leads; 4: info; 5: debug; 6 and more: all.
            """),
        FileKey(
            "heart_beat_interval_ms", \.heartbeat, .milliseconds(1...largestNumber), is: [.taurus, .shared],
            """
            The time between two messages to an idle peer. It must be less than `leadership_expiry_ms`, and gets a \
            warning if it is more than a third of that.
            """),
        FileKey(
            "leadership_expiry_ms", \.leadershipExpiry, .milliseconds(1...longestLease), is: [.taurus, .shared],
            defaultText: "750, or 3 heartbeats if that is more",
            // A lease must outlive a lost heartbeat.
            from: { min(.milliseconds(longestLease), max(.milliseconds(750), $0.heartbeat * 3)) },
            """
            How long a lease lasts. After a leader's death, its successor waits until this time, extended by \
            `max_clock_drift`, has passed since the old leader last got an answer. If the key is not given, a leader \
            whose peers answer fast takes a shorter lease: 300 ms, or 6 heartbeats if that is more.
            """),
        FileKey(
            "election_timeout_lower_bound_ms", \.electionLower, .milliseconds(1...largestNumber),
            is: [.taurus, .shared],
            defaultText: "250, or 5 heartbeats if that is more", from: \.defaultElectionLower,
            """
            The shortest time that a peer waits without a leader before it starts an election. It must be less than \
            the upper bound, and gets a warning below 3 heartbeats. It may be shorter than `leadership_expiry_ms`.
            """),
        FileKey(
            "election_timeout_upper_bound_ms", \.electionUpper, .milliseconds(1...largestNumber),
            is: [.taurus, .shared],
            defaultText: "twice the lower bound", from: { $0.electionLower * 2 },
            "The longest time that a peer waits without a leader before it starts an election."),
        FileKey(
            "snapshot_distance", \.snapshotDistance, .integer(1...largestNumber, isLimitOfTaurus: true),
            is: [.taurus, .shared],
            """
            The number of committed entries between two snapshots of the Raft log, and of those kept behind a \
            snapshot. 7200 blocks are an hour. A snapshot is also made after 64 MiB of entries, so that a start \
            replays no more than that.
            """),
        FileKey(
            "enable_ssl", \.usesTLS, .flag, is: .taurus,
            """
            Mutual TLS between peers. Without it, a peer is admitted only from an address of its own host, and on this \
            machine only if it runs as root or as this peer's user. Peers that differ in it do not connect, so change \
            it on all peers together.
            """),
        FileKey(
            "server_cert_file", \.tls[\.certificateFile], .conditionalFile, is: [.taurus, .reloaded],
            requiredWith: "enable_ssl",
            """
            This peer's certificate in PEM, followed by any intermediate ones. The certificate, its key and the \
            authorities must be readable and fit together. A certificate with `extendedKeyUsage` needs `clientAuth` \
            at a peer that connects to others, and `serverAuth` at one that others connect to: the peer with the \
            higher id connects.
            """),
        FileKey(
            "server_key_file", \.tls[\.keyFile], .conditionalFile, is: [.taurus, .reloaded],
            requiredWith: "enable_ssl",
            "The private key of that certificate, in PEM. Not everyone on the machine may be able to read it."),
        FileKey(
            "root_cert_file", \.tls[\.rootFile], .conditionalFile, is: [.taurus, .reloaded],
            requiredWith: "enable_ssl", "The authorities of the peers' certificates, in PEM."),
        FileKey(
            "allowed_ssl_subject_names", \.tls[\.allowedSubjectNames],
            .list(of: .text(like: "/CN=bp01"), isShownEmpty: true), is: [.taurus, .reloaded],
            """
            The peers that may connect, by their certificates: common names, alternative names, or subjects on one \
            line (`/DC=com/DC=example/CN=bp01`), as `openssl x509 -subject -nameopt compat` prints them. If the list \
            is empty, no peer can connect. `prodha member` admits a new peer's name without an edit, and ends that \
            of a removed one.
            """),
        FileKey("require_tls", \.requireTLS, .flag, "Refuse to run without `enable_ssl`."),
        FileKey(
            "region", \.regionName, .place("region"),
            """
            The region's name. Peers that differ in it do not connect, so change it on all peers together. It is \
            part of the default data directory: before you change it, set `data_dir` to the present one, or the \
            peers start empty.
            """),
        FileKey(
            "joins", \.joins, .flag,
            "This peer joins an existing group (`prodha member add`) and never bootstraps one."),
        FileKey(
            "preferred_site", \.preferredSite, .place("site"), is: .shared,
            "The site to which leadership returns automatically, at most once in ten times `return_home_after_ms`."),
        FileKey(
            "return_home_after_ms", \.returnHomeAfter, .milliseconds(1...largestNumber), is: .shared,
            "How long a peer of the preferred site must have been able to lead before leadership returns to it."),
        FileKey(
            "api", \.self, .object(apiKeys),
            "The HTTP API of this peer."),
        FileKey(
            "peers", \.peers, .objects(by: { (peer: Peer) in peer.id }), is: .taurus,
            required: "list 3 or more: \"peers\": [{\"id\": 1, \"address\": \"host:port\"}, ...]",
            """
            The members of the group, 3 to 128. After the first start, only `prodha member` adds and removes peers. \
            Until the first such change, a peer exits with status 78 if its file has other ids or another quorum \
            than its data.
            """),
        FileKey(
            "regions", \.regions, .objects(by: { (region: Region) in region.name }),
            """
            All regions, so that peers and commands can find the peers of other regions. This region should be among \
            them, with all its peers. Once a second, every peer asks the peers of the other regions for their state. \
            Whoever can answer in their place can make an active region standby. So their certificates must be for \
            the hosts in `regions`, and from the authority in `api.tls.ca_file`. Use plain http only through a \
            tunnel that admits nobody else. The list is where a peer starts: `prodha region` and `prodha member` \
            change it for all peers.
            """),
        FileKey(
            "data_dir", \.dataDirectory, .text("path", like: "/var/lib/prodha/east-1"),
            defaultText: "`$STATE_DIRECTORY/REGION-ID`, or without that variable `data/REGION-ID` beside this file",
            """
            The folder for durable data; --data-dir overrides it. For a file below /etc, /usr/local/etc, /usr/share \
            or /run, and for a pipe, the default is /var/lib/prodha/REGION-ID. Without `$STATE_DIRECTORY`, a peer that \
            finds `./data/REGION-ID` keeps using it, and puts a link to it in the default's place. Outside \
            /var/lib/prodha, the systemd unit needs a drop-in, which `prodha validate` prints.
            """),
        FileKey(
            "on_change", \.onChange, .program,
            """
            A program, by its absolute path, and its arguments. The peer runs it, without a shell, for each event \
            except commits and changes of links. The event is one line of JSON on standard input, in the form of \
            `/v1/prodha/events`, and its type is in the variable PRODHA_EVENT. One program runs at a time, for 10 \
            seconds at most; then it and what it started are killed. Processes that it leaves running when it ends \
            in time are not killed. Up to 64 events wait. If it fails, the log gets the first 2 KB of its output. If \
            it cannot be run, there is a warning, and the peer runs without it.
            """),
        FileKey(
            "external_producer_control", \.hasExternalControl, .flag, is: .reloaded,
            """
            Confirms that another program asks `/v1/prodha/can_produce` before each block, where no nodeos is \
            attached. Without that program and without a nodeos here, nothing keeps a nodeos elsewhere from \
            producing, and prodha says so when it starts, in `prodha validate` and in `prodha status`.
            """),
        FileKey(
            "max_clock_drift", \.maxClockDrift, .clockDrift, is: .shared,
            """
            By how much the rates of two peers' clocks may differ; 0.01 is one percent. The wait for an earlier \
            lease is extended by it.
            """),
        // After more than a minute, an operator may well have forced a switch.
        FileKey(
            "return_gate_ms", \.returnGate, .milliseconds(1...60_000), is: .shared,
            """
            An active region that has had no leader for longer than this asks the other regions before it produces. \
            A region that keeps its quorum never asks, whatever the age of its last block. \
            Keep the value below the time in which an operator could force a switch.
            """),
        FileKey("nodeos", \.nodeos, .object, "The nodeos beside this peer, and the gates around it."),
        FileKey(
            "amqp", \.amqp, .object,
            """
            The message queue that transactions come from. It needs `nodeos.http`. The keys are those of the \
            `amqp_trx_plugin` of EOSIO-Taurus.
            """),
    ]

    private static let apiKeys: [FileKey<Configuration>] = [
        FileKey(
            "listen", \.apiListen, .address, defaultText: "127.0.0.1 and the port of this peer's API",
            """
            Where this peer serves HTTP. An address that is not loopback needs `api.tls`, and a token or \
            `api.tls.client_ca_file`.
            """),
        FileKey(
            "remote_clients", \.servesRemoteClients, .flag, is: .reloaded,
            defaultText: "false, or true if a file without `regions` has `api.listen` on the network",
            """
            Whoever reaches the API may read the chain and submit transactions. With false, a caller on another \
            machine needs a token or a certificate.
            """),
        FileKey(
            "host_names", \.apiHostNames, .list(of: .hostName),
            """
            Names that clients call this API by, besides addresses, `localhost` and the hosts of this peer's entry \
            in `peers`. Calls with other names in `Host` are refused, and so are all calls of web pages.
            """),
        FileKey(
            "unix_socket", \.apiUnixSocket, .unixSocket,
            """
            A unix socket on which the API is served, too. Whoever may write to the socket is an operator. Outside \
            /run/prodha, the systemd unit needs a drop-in, which `prodha validate` prints.
            """),
        FileKey(
            "unix_socket_mode", \.apiUnixSocket[\.mode], .socketMode, defaultText: "0600",
            "The permissions of the socket, in octal. The owner must be able to write, and others must not."),
        FileKey(
            "token_file", \.tokenFile, .file(.required), is: .reloaded,
            """
            The bearer tokens of operators. The file's mode is 0600 or stricter, or 0640 if it belongs to root and \
            prodha runs as another user. Each of up to 64 lines has a token of 16 to 512 letters, digits and \
            `-._~+/=`, and may have the name of its owner before it, which the history then shows. Empty lines and \
            those that begin with `#` are ignored. With a token, an authority for clients or a socket, every call \
            that changes something needs one of them, also on loopback. With none of them, root and the peer's \
            own user are the operators.
            """),
        FileKey(
            "read_token_file", \.readTokenFile, .file(.ofGroup), is: .reloaded,
            """
            Bearer tokens that only allow reading. The file has the form of `api.token_file`, and must be another \
            one. If it belongs to root and a Unix group, with mode 0640, the commands of that group's members use it.
            """),
        FileKey(
            "chain_errors", \.chainErrors, .choice,
            "`nodeos` gives all errors below `/v1/chain/` the form that cleos reads; with `prodha`, `error.details` is an object."
        ),
        FileKey("tls", \.apiTLS, .object, "TLS of the API, 1.2 or 1.3."),
    ]

    /// A failover waits for the longest lease that was ever granted, so a typing error must not make it an hour.
    private static let longestLease = 60_000

    var defaultElectionLower: Duration { max(.milliseconds(250), heartbeat * 5) }

    private var usesTLS: Bool {
        get { tls != nil }
        set { tls = newValue ? PeerTLS() : nil }
    }
}

/// The log level, numbered as in Taurus.
public enum LoggingLevel: Int, Hashable, Sendable {
    case error = 2
    case warning = 3
    case info = 4
    case debug = 5
    case all = 6

    public init(number: Int) { self = Self(rawValue: min(max(number, 2), 6)) ?? .all }
}

/// The form of prodha's own errors in the calls that it serves in place of nodeos.
public enum ChainErrorForm: String, Hashable, Sendable, CaseIterable { case prodha, nodeos }

/// Mutual TLS between peers. As in Taurus, paths are relative to the working directory.
public struct PeerTLS: Hashable, Sendable {
    public var certificateFile = ""
    public var keyFile = ""
    public var rootFile = ""
    /// One-line subjects, common names or alternative names. If the list is empty, no peer may connect.
    public var allowedSubjectNames: [String] = []
}

/// TLS of the HTTP API. Paths as in `PeerTLS`.
public struct APITLS: FileObject, Hashable, Sendable {
    public var certificateFile = ""
    public var keyFile = ""
    public var clientCAFile: String?
    public var caFile: String?

    static let keys: [FileKey<APITLS>] = [
        FileKey(
            "cert_file", \.certificateFile, .file(), is: .reloaded, required: "give cert_file and key_file",
            """
            The certificate of the API, in PEM. The peer also shows it to other regions, so with `regions` and \
            `extendedKeyUsage` it needs `clientAuth`.
            """),
        FileKey(
            "key_file", \.keyFile, .file(.notForAll), is: .reloaded, required: "give cert_file and key_file",
            "The private key of that certificate, in PEM."),
        FileKey(
            "client_ca_file", \.clientCAFile, .file(), is: .reloaded,
            """
            Clients with a certificate of this authority are operators. With `regions`, the file must have the \
            authority that has signed their certificates, even if that is an intermediate one.
            """),
        FileKey(
            "ca_file", \.caFile, .file(), is: .reloaded,
            defaultText: "`root_cert_file` if there are other regions, else what the system trusts",
            "The authority that commands and other regions' peers trust for the APIs of this file."),
    ]
}

/// A unix socket on which the API is served, too. Whoever may write to its file is an operator.
public struct UnixSocket: Hashable, Sendable {
    /// In bytes; the system allows a few more.
    public static let longestPath = 100

    public static func isPath(_ text: String) -> Bool { text.hasPrefix("/") && text.utf8.count <= longestPath }

    public var path = ""
    /// The file's permissions.
    public var mode: UInt32 = 0o600
}

// MARK: - Value kinds of individual keys

extension Kind<UnixSocket> {
    static let unixSocket = Kind.text(
        "path", like: "/run/prodha/1.sock", bounds: "absolute and up to \(UnixSocket.longestPath) bytes", show: \.path
    ) { path throws(Malformed) in
        if UnixSocket.isPath(path) { return UnixSocket(path: path) }
        throw Malformed(
            "\(path.quoted) is no absolute path of at most \(UnixSocket.longestPath) bytes",
            "write it like \"/run/prodha/1.sock\"")
    }
}

extension Kind<UInt32> {
    /// The permissions of a socket, which its owner must be able to write to. Everyone else who can is an operator.
    static let socketMode = Kind.text(
        like: "0660", show: { "0" + String($0, radix: 8) },
        parse: { text throws(Malformed) in
            if let mode = UInt32(text, radix: 8), text.utf8.count <= 4, mode & ~0o775 == 0, mode & 0o200 != 0 {
                return mode
            }
            throw Malformed(
                "\(text.quoted) is not a valid socket mode",
                "write the permissions in octal, like \"0660\"; the owner must be able to write, and others must not")
        })
}

extension Kind<[String]> {
    /// `["/path/of/program", "argument"]`. Arguments may be secrets, such as the address of a web hook.
    static var program: Kind {
        var program = Kind.list(of: .text(like: "/usr/local/bin/notify"))
        program.parse = { [list = program.parse] field, _ throws(Malformed) in
            let command = try list(field, nil)
            guard field.findings.isValid(field.path) else { return [] }
            guard let path = command.first, path.hasPrefix("/") else {
                throw Malformed(
                    command.first.map { "\($0.quoted) is no absolute path" } ?? "it names no program",
                    "write the program's absolute path first, then its arguments, each as a text of its own")
            }
            // This is only a warning: a broken notification hook must not stop a peer.
            if field.findings.checksFiles, !FileAccess.isExecutable(path) {
                field.warn(
                    "\(path.quoted) cannot be run by this user, so no event will reach it",
                    "check the path and its permissions")
            }
            return command
        }
        program.show = { command in
            command.first.map { .array([.string($0)] + command.dropFirst().map { _ in .string(String.hidden) }) }
        }
        // Short lower-case arguments, such as `production`, are not treated as secrets.
        program.secrets = { command in
            command.dropFirst().filter { $0.utf8.count >= 16 || !$0.utf8.allSatisfy { (0x61...0x7A).contains($0) } }
        }
        return program
    }
}
