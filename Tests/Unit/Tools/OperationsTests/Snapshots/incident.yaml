schema_version: 1
region: east
regions:
  - east
clocks:
  - region: east
    peer: 2
    offset_ms: -12.5
    uncertainty_ms: 0.6
notes:
  - "peer 1 does not answer: connection refused; last heard 5.2 s ago"
  - "the events of peer 2 are complete from 2026-09-21T14:13:25.013Z on, because its timeline began then"
items:
  - at: "2026-09-21T14:13:20.000Z"
    term: 1
    index: 2
    peer: null
    kind: region
    what: "active from block 412345678 (epoch 1)"
    region: east
  - at: "2026-09-21T14:13:21.013Z"
    term: 1
    index: 3
    peer: null
    kind: leads
    what: "peer 2 leads"
    region: east
  - at: "2026-09-21T14:13:25.013Z"
    term: 1
    index: null
    peer: 2
    kind: peer
    what: "the link to peer 1 is down: no answer within 1500 ms"
    region: east
  - at: "2026-09-21T14:14:00.013Z"
    term: 1
    index: 90
    peer: null
    kind: transfer
    what: "transfer to peer 3 by alice@ops-1 (kernel)"
    region: east
  - at: "2026-09-21T14:14:02.313Z"
    term: 1
    index: null
    peer: null
    kind: transfer_failed
    what: "transfer failed: peer 2 leads"
    region: east
  - at: "2026-09-21T14:14:20.013Z"
    term: 1
    index: 120
    peer: null
    kind: region
    what: "pause (epoch 2) by alice@ops-1 (the disk of peer 1 is changed, see the ticket of last week)"
    region: east
  - at: "2026-09-21T14:14:30.013Z"
    term: 1
    index: 130
    peer: null
    kind: maintenance_on
    what: "maintenance of peer 1 begins by alice@ops-1"
    region: east
  - at: "2026-09-21T14:13:26.013Z"
    term: 12
    index: null
    peer: 2
    kind: role
    what: "peer 2 leads"
    region: east
  - at: "2026-09-21T14:14:39.013Z"
    term: 12
    index: 135
    peer: null
    kind: gap
    what: "1 time slot without a block, at block 412345679: the leader made no block"
    region: east
complete: false
complete_since: null
