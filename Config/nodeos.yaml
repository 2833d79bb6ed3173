# Beside nodeos: prodha signs for it and stands between it and the network. This is the file of peer 1; nodeos.p2p.peers
# is another on each peer, the rest is the same.
# Edit: region, addresses, public_key, nodeos.p2p.peers. Documentation/reference/nodeos.md has nodeos's own configuration.
# To take over a producer that runs, follow Documentation/guides/take-over.md, which has the safe order of the steps.
region: east
self: 1
is_active_raft_cluster: false     # leave it false, and run `prodha activate` once: the group remembers that it is active
leader_election_quorum_size: 2

peers:
  - {id: 1, address: "bp1.example.net:8988"}
  - {id: 2, address: "bp2.example.net:8988"}
  - {id: 3, address: "bp3.example.net:8988"}

nodeos:
  http: "http://127.0.0.1:8888"   # http-server-address: loopback, with producer_api_plugin
  # producers: [yourbp]           # only on a chain with other producers too: the accounts of this group
  p2p:
    node: "127.0.0.1:9877"        # p2p-listen-endpoint: loopback, and no p2p-peer-address there
    listen: "0.0.0.0:9876"        # where the network dials; the port that it knew as nodeos's
    peers:                        # whom to dial: the gates of the other peers, and seeds
      - "bp2.example.net:9876"
      - "bp3.example.net:9876"
      - "seed.example.org:9876"   # with :blk or :trx after it, for blocks or transactions only
  signer:
    # signature-provider = EOS6MRy...=KEOSD:http://127.0.0.1:10988/v1/wallet/sign_digest/SECRET
    listen: "127.0.0.1:10988"
    secret_file: /etc/prodha/signer.secret   # one line, SECRET, from `openssl rand -hex 24`; mode 0600
    public_key: EOS6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5GDW5CV   # a well-known one: put yours
    key_file: /etc/prodha/bp.key  # one line, the private key; mode 0600. nodeos itself has none any more

# Files as in tls.yaml. The API is on loopback, port 9988.
require_tls: true
enable_ssl: true
server_cert_file: /etc/prodha/tls/peer.pem
server_key_file: /etc/prodha/tls/peer.key
root_cert_file: /etc/prodha/tls/ca.pem
allowed_ssl_subject_names: [bp1, bp2, bp3]
api:
  token_file: /etc/prodha/operator.token
