# Two regions of three peers: this file for every peer in the east, two-regions-west.yaml for those in the west.
# Each peer is started with its own --self. Keep `regions` the same in both files, and check them together:
# prodha validate --self 1 two-regions-*.yaml
# Edit: names, addresses, the names in the certificates; files as in tls.yaml.
region: east
is_active_raft_cluster: false     # a new group is standby until `prodha activate`
leader_election_quorum_size: 2

peers:
  - {id: 1, address: "east1.example.net:8988"}
  - {id: 2, address: "east2.example.net:8988"}
  - {id: 3, address: "east3.example.net:8988"}

regions:                          # every region, and where the APIs of its peers are
  - name: east
    peers:
      - {id: 1, api: "https://east1.example.net:9988"}
      - {id: 2, api: "https://east2.example.net:9988"}
      - {id: 3, api: "https://east3.example.net:9988"}
  - name: west
    peers:
      - {id: 1, api: "https://west1.example.net:9988"}
      - {id: 2, api: "https://west2.example.net:9988"}
      - {id: 3, api: "https://west3.example.net:9988"}

require_tls: true
enable_ssl: true
server_cert_file: /etc/prodha/tls/peer.pem
server_key_file: /etc/prodha/tls/peer.key
root_cert_file: /etc/prodha/tls/ca.pem
allowed_ssl_subject_names: [east1, east2, east3]

api:
  listen: "[::]:9988"             # the other region asks here
  tls:
    cert_file: /etc/prodha/tls/api.pem   # of the authority above, for server and client authentication
    key_file: /etc/prodha/tls/api.key
  remote_clients: false           # true: anybody may read the chain and send transactions
  token_file: /etc/prodha/operator.token
  read_token_file: /etc/prodha/reader.token
