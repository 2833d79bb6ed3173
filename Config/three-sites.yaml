# One group over three sites: two machines with a nodeos in each of two, and a small one in the third. If a site is lost, the
# others continue by themselves. The same file on every peer; each is started with its own --self. The two `nodeos` of a site are
# configured as in nodeos.yaml, and TLS and tokens as in tls.yaml.
region: bp
is_active_raft_cluster: false     # a new group is standby until `prodha activate`
leader_election_quorum_size: 3    # the peers that are left when any one site is lost

peers:
  - {id: 1, address: "bp1.paris.example.net:8988", site: paris}
  - {id: 2, address: "bp2.paris.example.net:8988", site: paris}
  - {id: 3, address: "bp1.oslo.example.net:8988", site: oslo}
  - {id: 4, address: "bp2.oslo.example.net:8988", site: oslo}
  - {id: 5, address: "witness.rome.example.net:8988", site: rome, witness: true}

# Leadership returns here by itself once a peer of this site has been well for a minute.
preferred_site: paris
return_home_after_ms: 60000
