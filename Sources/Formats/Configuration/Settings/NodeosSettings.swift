// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Keys
import Vocabulary

/// The `nodeos` object: the nodeos beside this peer, and the gates around it. Every part may be missing.
public struct NodeosSettings: FileObject, Hashable, Sendable {
    /// Whose blocks the group guards.
    public enum Producers: Hashable, Sendable {
        case all
        case only([String])
    }

    /// The p2p gate.
    public struct P2P: Hashable, Sendable {
        public var node: HostPort?
        public var localListen: HostPort?
        public var listeners: [P2PEndpoint] = []
        public var groupListen: HostPort?
        public var peers: [P2PEndpoint] = []
        public var maxLinks = 256
        public var maxLinksPerAddress = 32
        public var keyFile: String?
        /// The hosts of the group's other peers, in all regions. Not a key: it is taken from `peers` and `regions`.
        public var memberHosts: [String] = []

        /// The places beyond `maxLinks` for each of `peers` and `memberHosts`: one for its link, and one for the next
        /// while a dead one has not timed out.
        public static let reservedPlaces = 2

        /// The most connections that prodha has to nodeos at once: those from outside, those to peers, the feed, and
        /// one that tests whether nodeos is back.
        var mostLinks: Int {
            (listeners.isEmpty ? 0 : maxLinks) + (peers.count + memberHosts.count) * Self.reservedPlaces + peers.count
                + 2
        }
    }

    /// The signature gate.
    public struct Signer: Hashable, Sendable {
        /// A block-signing key and the location of its private key.
        public struct Key: Hashable, Sendable {
            public enum Source: Hashable, Sendable {
                case file(String)
                case keosd(ServiceURL)
            }

            public var publicKey: PublicKey
            public var source: Source

            package init(publicKey: PublicKey, source: Source) { (self.publicKey, self.source) = (publicKey, source) }
        }

        /// A key as written in the file, before validation.
        struct Entry: Hashable, Sendable {
            var publicKey: PublicKey?
            var keyFile: String?
            var keosdURL: ServiceURL?
        }

        public var listen = HostPort.unknown
        public var secretFile: String?
        var first = Entry()
        var others: [Entry] = []

        public var keys: [Key] {
            ([first] + others).compactMap { entry in
                guard let publicKey = entry.publicKey,
                    let source = entry.keyFile.map(Key.Source.file) ?? entry.keosdURL.map(Key.Source.keosd)
                else { return nil }
                return Key(publicKey: publicKey, source: source)
            }
        }
    }

    /// The finalizer key that is activated on the chain while this peer leads.
    public struct Finalizer: Hashable, Sendable {
        public var finalizerKey = ""
        public var account = ""
        public var permission = "active"
        public var keyFile = ""
        /// In seconds.
        public var delay = 60
        public var systemAccount = "eosio"
    }

    public var http: ServiceURL?
    public var producerHTTP: ServiceURL?
    public var producers = Producers.all
    public var dataDirectories: [String] = []
    /// In percent.
    public var diskThreshold: Int?
    public var diskReserveGibibytes: Int?
    public var keptSnapshotsDirectory: String?
    public var p2p: P2P?
    public var signer: Signer?
    public var finalizer: Finalizer?

    public var diskLimit: DiskLimit { DiskLimit(percent: diskThreshold, gibibytes: diskReserveGibibytes) }

    static let keys: [FileKey<NodeosSettings>] = [
        FileKey(
            "http", \.http, .nodeosURL,
            """
            The HTTP API of the local nodeos, with chain_api and producer_api: `http://HOST:PORT`, or `unix:/PATH` \
            for a socket. Each gate, `nodeos.finalizer` and `amqp` need it.
            """),
        FileKey(
            "producer_http", \.producerHTTP, .nodeosURL, defaultText: "that of `nodeos.http`",
            "Where the producer API of nodeos is, if `http-category-address` gives it an address of its own."),
        FileKey(
            "producers", \.producers, .producers, defaultText: "all",
            """
            The producers whose blocks the group guards, on a chain that has other producers too. The list must not \
            be empty or have a name twice. Leave it out only if the group makes all blocks. It can be added to a \
            running group, but not removed; see `Documentation/guides/public-chain.md`.
            """),
        FileKey(
            "data_dirs", \.dataDirectories, .list(of: .text("path", like: "/var/lib/nodeos")), is: .reloaded,
            """
            nodeos's data directory, then those of its folders that options put elsewhere, so that prodha warns \
            before nodeos stops for lack of room. For a folder that the peer cannot enter, such as one in /home, \
            `prodha setup --install` gives the systemd unit a drop-in, which `prodha validate` also prints.
            """),
        FileKey(
            "disk_threshold", \.diskThreshold, .integer(6...99, unit: "percent"), is: .reloaded, defaultText: "90",
            "How full a disk is when nodeos stops itself: its `resource-monitor-space-threshold`."),
        FileKey(
            "disk_reserve_gb", \.diskReserveGibibytes, .integer(1...1_000_000, unit: "GiB"), is: .reloaded,
            "The `resource-monitor-space-absolute-gb` of nodeos, which takes the place of `nodeos.disk_threshold`."),
        FileKey(
            "kept_snapshots_dir", \.keptSnapshotsDirectory, .text("path", like: "/srv/prodha-snapshots"),
            defaultText: "the folder `snapshots` in `data_dir`",
            "Where the peer keeps snapshots of nodeos. It must belong to the peer's user."),
        FileKey(
            "p2p", \.p2p, .object,
            "The p2p gate, which stands between nodeos and all other nodes. It is required with `nodeos.http`."),
        FileKey(
            "signer", \.signer, .object,
            "The signature gate, which signs the blocks of nodeos while this peer may produce. It is required with `nodeos.http`."
        ),
        FileKey(
            "finalizer", \.finalizer, .object,
            """
            The finalizer key that is activated on the chain while this peer leads; see \
            `Documentation/guides/public-chain.md`.
            """),
    ]
}

extension NodeosSettings.P2P: FileObject {
    /// A link takes two descriptors, and no system lets a process have more than a million.
    private static let links = 1...100_000

    static let keys: [FileKey<Self>] = [
        FileKey(
            "node", \.node, .address,
            "The p2p address of the local nodeos. This key or `nodeos.p2p.local_listen` is required."),
        FileKey("local_listen", \.localListen, .address, "Where the local nodeos may connect to its gate."),
        FileKey(
            "listen", \.listeners, .p2pListeners,
            "Where nodes outside connect to the gate; with `:blk` or `:trx` after it, for blocks or transactions only."),
        FileKey(
            "group_listen", \.groupListen, .address,
            "Where the gate accepts only the hosts of the group, which are those of `peers` and `regions`."),
        FileKey(
            "peers", \.peers, .p2pPeers, is: [.reloaded, .shared],
            """
            The nodes outside that the gate connects to, each with `:blk` or `:trx` if wanted. An address that is \
            listed twice is one peer.
            """),
        FileKey(
            "max_links", \.maxLinks, .integer(links),
            """
            How many links from outside the gate accepts, besides those from the group and from `nodeos.p2p.peers`. \
            Each of those hosts has two places of its own; the gate looks their names up every 10 seconds.
            """),
        FileKey(
            "max_links_per_address", \.maxLinksPerAddress, .integer(links),
            "How many links from outside may come from one address, such as that of a proxy."),
        FileKey(
            "key_file", \.keyFile, .file(),
            "The private key with which prodha identifies itself to a nodeos that has `allowed-connection` and `peer-key`."
        ),
    ]
}

extension NodeosSettings.Signer: FileObject {
    static let keys: [FileKey<Self>] = [
        FileKey(
            "listen", \.listen, .address, defaultText: "127.0.0.1 and the port of the API + 1000",
            "Where nodeos asks for signatures, on loopback only."),
        FileKey(
            "secret_file", \.secretFile, .file(),
            """
            The file with the secret that nodeos must send. Without it, the gate signs only for root, the peer's \
            own user and the user of nodeos. The file has one line of 32 to 128 letters, digits, `-` and `_`, and a mode as for `api.token_file`. The \
            URL in nodeos's `signature-provider` then ends in `/v1/wallet/sign_digest/SECRET`.
            """),
        FileKey(
            "public_key", \.first.publicKey, .publicKey, is: .reloaded, required: Entry.sample, Entry.publicKeyHelp),
        FileKey("key_file", \.first.keyFile, .file(), is: .reloaded, Entry.keyFileHelp),
        FileKey("keosd_url", \.first.keosdURL, .urlWithPath, is: .reloaded, Entry.keosdHelp),
        FileKey(
            "keys", \.others, .list(of: .object), is: .reloaded,
            "Further keys of this nodeos: the next one of a producer whose key is being changed, or those of other producers."
        ),
    ]
}

extension NodeosSettings.Signer.Entry: FileObject {
    fileprivate static let sample = "give the key of the block producer: EOS..."
    fileprivate static let publicKeyHelp = "A key that signs blocks, `EOS...`, `PUB_K1_...` or `PUB_R1_...`."
    fileprivate static let keyFileHelp =
        "The file with the private key on one line. Its mode is as for `api.token_file`. Give this or `keosd_url`."
    fileprivate static let keosdHelp = "The keosd that has the private key and signs, as an `http://` URL."

    static let keys: [FileKey<Self>] = [
        FileKey("public_key", \.publicKey, .publicKey, required: sample, publicKeyHelp),
        FileKey("key_file", \.keyFile, .file(), keyFileHelp),
        FileKey("keosd_url", \.keosdURL, .urlWithPath, keosdHelp),
    ]
}

extension NodeosSettings.Finalizer: FileObject {
    static let keys: [FileKey<Self>] = [
        FileKey(
            "finalizer_key", \.finalizerKey, .finalizerKey, required: copyFinalizerKey,
            "The finalizer key of the local nodeos, `PUB_BLS_...`."),
        FileKey(
            "account", \.account, .account, required: "write \"account\": \"myproducer1\"", "The producer's account."),
        FileKey(
            "permission", \.permission, .account, "The permission of that account which may activate finalizer keys."),
        FileKey(
            "key_file", \.keyFile, .file(), required: "give the file with the private key of the permission",
            "The private key of that permission, as in `nodeos.signer.key_file`."),
        FileKey(
            "delay_s", \.delay, .integer(1...86_400, unit: "seconds"), is: .shared,
            "How long this peer must have led before its key is activated."),
        FileKey("system_account", \.systemAccount, .account, "The account of the system contract."),
    ]
}

// MARK: - Value kinds of individual keys

private let copyFinalizerKey = "copy it from signature-provider in nodeos's config.ini: PUB_BLS_..."

extension Kind<ServiceURL> {
    static let nodeosURL = Kind.text("URL", like: "http://127.0.0.1:8888") { text throws(Malformed) in
        try text.hasPrefix("unix:") ? ServiceURL(parsingSocketOrURL: text) : ServiceURL(withoutPath: text)
    }
}

extension Kind<NodeosSettings.Producers> {
    static var producers: Kind {
        let names = Kind<[String]>.set(of: .account)
        return Kind(
            name: names.name, isList: true,
            show: { if case .only(let list) = $0 { names.show(list) } else { nil } },
            parse: { field, _ throws(Malformed) in
                let list = try names.parse(field, nil)
                guard list.isEmpty, field.findings.isValid(field.path) else { return .only(list) }
                throw Malformed("the list is empty: no block would be guarded", "leave it out to guard every producer")
            })
    }
}

extension Kind<[P2PEndpoint]> {
    private static let endpoint = Kind<P2PEndpoint>.text(
        "address", like: "seed.example.org:9876", parse: P2PEndpoint.init(parsing:))

    /// A peer that is listed twice is one peer.
    static var p2pPeers: Kind {
        let list = Kind.list(of: endpoint, isShownEmpty: true)
        var peers = list
        peers.parse = { field, _ throws(Malformed) in P2PEndpoint.merged(try list.parse(field, nil)) }
        return peers
    }

    /// One address, or a list of them.
    static var p2pListeners: Kind {
        let list = Kind.list(of: endpoint)
        return Kind(
            name: "address or list of addresses",
            show: { $0.count == 1 ? endpoint.show($0[0]) : list.show($0) },
            parse: { field, _ throws(Malformed) in
                if case .list = field.node.value {
                    try list.parse(field, nil)
                } else {
                    [try endpoint.parse(field, nil)]
                }
            })
    }
}

extension Kind<PublicKey> {
    static let publicKey = Kind.text(like: "EOS...") { text throws(Malformed) in
        do throws(InvalidKey) {
            return try PublicKey(text: text)
        } catch {
            guard !text.hasPrefix("5"), !text.hasPrefix("PVT_") else {
                throw Malformed(
                    "this looks like a private key", "remove it from this file; it belongs in key_file, or in keosd"
                )
            }
            throw Malformed(
                "\(text.quoted) is not a public key for blocks: \(error)",
                "copy it from signature-provider in nodeos's config.ini: EOS..., PUB_K1_... or PUB_R1_...")
        }
    }
}

extension Kind<String> {
    /// Trailing `=` padding is accepted and removed.
    static let finalizerKey = Kind.text(like: "PUB_BLS_...") { text throws(Malformed) in
        if let key = FinalizerKey(text: text) { return key.description }
        guard !text.hasPrefix("PVT_") else {
            throw Malformed("this looks like a private key", "remove it from this file; only nodeos needs it")
        }
        throw Malformed("\(text.quoted) is not the public key of a finalizer", copyFinalizerKey)
    }
}
