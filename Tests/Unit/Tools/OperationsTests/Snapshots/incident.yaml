schema_version: 1
region: east
clocks:
  - peer: 2
    offset_ms: -12.5
    uncertainty_ms: 0.6
notes:
  - "peer 1 does not answer: connection refused; last heard 5.2 s ago"
  - "peer 2 keeps no events from before its latest ones or its last start"
items:
  - at: "2026-09-21T14:13:25.013Z"
    term: 1
    index: null
    peer: 2
    kind: peer
    what: "the link to peer 1 is down: no answer within 1500 ms"
  - at: "2026-09-21T14:14:20.000Z"
    term: 1
    index: 2
    peer: null
    kind: region
    what: "region active, paused (epoch 2) by alice@ops-1 (disk swap)"
  - at: "2026-09-21T14:13:21.013Z"
    term: 1
    index: 3
    peer: null
    kind: leads
    what: "peer 2 leads"
  - at: "2026-09-21T14:14:50.013Z"
    term: 1
    index: 4
    peer: null
    kind: region
    what: "region active (epoch 1000000), from block 1030 by alice@ops-1 (east burns); east was given up; its last known block was 1034 (0000040a5ca1ab1e), reported by its peer 2; the region was heard last 1.2 s before"
  - at: "2026-09-21T14:13:26.013Z"
    term: 12
    index: null
    peer: 2
    kind: role
    what: "peer 2 leads"
  - at: "2026-09-21T14:13:29.013Z"
    term: 12
    index: 5
    peer: null
    kind: gap
    what: "1 time slot without a block, between block 412345678 and block 412345679: the leader made no block"
