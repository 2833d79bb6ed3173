---
index: 1
kind: noop
size: 0
term: 1
---
index: 2
kind: region
region:
  act:
    at: "2026-09-21T14:14:20.000Z"
    from: "127.0.0.1 (token)"
    operation: pause-1
    reason: "disk swap"
    who: "alice@ops-1"
  base: null
  epoch: 2
  expects: 1
  given_up: null
  paused: true
  state: active
size: 40
term: 1
---
index: 3
kind: operation
operation:
  about: null
  act: null
  at: "2026-09-21T14:13:21.000Z"
  ends: null
  event: leads
  outcome: null
  peer: 2
size: 18
term: 1
---
index: 4
kind: region
region:
  act:
    at: "2026-09-21T14:14:50.000Z"
    from: "127.0.0.1 (token)"
    operation: "s1/activate"
    reason: "east burns"
    who: "alice@ops-1"
  base: 1030
  epoch: 1000000
  expects: 2
  given_up:
    epoch: 0
    known:
      age_ms: 1200
      block:
        block_id: "0000040a5ca1ab1e0000000000000000"
        block_num: 1034
      source: beacon
      told_by: 2
    region: east
  paused: false
  state: active
size: 240
term: 1
---
id: "1893e34e5ca1ab1e"
index: 4
kind: block
num: 412345678
previous: "1893e34d5ca1ab1e"
producer: eosio
size: 200
term: 12
timestamp: "2026-09-21T14:13:28.000Z"
---
id: "1893e34e5ca1ab1e"
index: 5
kind: block
num: 412345679
previous: "1893e34d5ca1ab1e"
producer: eosio
size: 200
term: 12
timestamp: "2026-09-21T14:13:29.000Z"
