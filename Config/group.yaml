# One region of three peers. The same file on every peer; each is started with its own --self.
# Edit: region, and the peers' addresses. For anything but a first look add TLS and tokens, as in tls.yaml.
region: east
is_active_raft_cluster: false     # a new group is standby until `prodha activate`
leader_election_quorum_size: 2    # more than half of the peers

peers:
  - {id: 1, address: "bp1.example.net:8988"}
  - {id: 2, address: "bp2.example.net:8988"}
  - {id: 3, address: "bp3.example.net:8988"}

# Timings in milliseconds; these are the defaults. Without leadership_expiry_ms, leaders choose the length of the lease.
heart_beat_interval_ms: 50
election_timeout_lower_bound_ms: 250
election_timeout_upper_bound_ms: 500
max_clock_drift: 0.01

snapshot_distance: 7200           # an hour of blocks
