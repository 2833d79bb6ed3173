# One region with TLS between its peers and for their APIs. The same file on every peer; each is started with its own
# --self, and has a certificate, a key and tokens of its own under the same paths.
# Edit: region, addresses, the names in the certificates. Whoever runs prodha must be able to read the files, nobody
# else the keys and tokens: mode 0600.
region: east
is_active_raft_cluster: false     # a new group is standby until `prodha activate`
leader_election_quorum_size: 2

peers:                            # their APIs: the same hosts, port 9988
  - {id: 1, address: "bp1.example.net:8988"}
  - {id: 2, address: "bp2.example.net:8988"}
  - {id: 3, address: "bp3.example.net:8988"}

# Between peers, both ways: each certificate needs server and client authentication.
require_tls: true
enable_ssl: true
server_cert_file: /etc/prodha/tls/peer.pem    # this peer's, with intermediate ones behind it
server_key_file: /etc/prodha/tls/peer.key
root_cert_file: /etc/prodha/tls/ca.pem        # who signed those of the others
allowed_ssl_subject_names: [bp1, bp2, bp3]    # common names; nobody else is let in

# For operators and monitoring, from other machines too.
api:
  listen: "[::]:9988"
  tls:
    cert_file: /etc/prodha/tls/api.pem        # for the host's name in `peers`
    key_file: /etc/prodha/tls/api.key
    ca_file: /etc/prodha/tls/ca.pem           # whom the commands trust; without it, whom the system trusts
    client_ca_file: /etc/prodha/tls/operators-ca.pem  # who has a certificate of it is an operator; may be left out
  remote_clients: false                       # true: anybody may read the chain and send transactions
  token_file: /etc/prodha/operator.token      # lines of a name and: head -c 24 /dev/urandom | base64
  read_token_file: /etc/prodha/reader.token   # who has it may look
