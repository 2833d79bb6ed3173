schema_version: 1
regions:
  - name: east
    told_by: 2
    note: "as peer 2 has it, which does not lead: what is newest may be missing"
    entries:
      - about: null
        act: null
        at: "2026-09-21T14:13:20.000Z"
        base: 412345678
        duration_ms: null
        epoch: 1
        event: active
        given_up: null
        index: 2
        outcome: null
        peer: null
        result: done
        slots: null
        term: 1
      - about: null
        act: null
        at: "2026-09-21T14:13:21.000Z"
        base: null
        duration_ms: null
        epoch: 1
        event: leads
        given_up: null
        index: 3
        outcome: null
        peer: 2
        result: done
        slots: null
        term: 1
      - about: null
        act:
          at: "2026-09-21T14:14:00.000Z"
          from: "127.0.0.1 (token)"
          operation: transfer-1
          reason: kernel
          who: "alice@ops-1"
        at: "2026-09-21T14:14:00.000Z"
        base: null
        duration_ms: 2300
        epoch: 1
        event: transfer
        given_up: null
        index: 90
        outcome: "peer 2 leads"
        peer: 3
        result: failed
        slots: null
        term: 1
      - about: null
        act:
          at: "2026-09-21T14:14:20.000Z"
          from: "127.0.0.1 (token)"
          operation: pause-1
          reason: "the disk of peer 1 is changed, see the ticket of last week"
          who: "alice@ops-1"
        at: "2026-09-21T14:14:20.000Z"
        base: null
        duration_ms: null
        epoch: 2
        event: pause
        given_up: null
        index: 120
        outcome: null
        peer: null
        result: done
        slots: null
        term: 1
      - about: null
        act:
          at: "2026-09-21T14:14:30.000Z"
          from: "127.0.0.1 (token)"
          operation: maintenance-1
          reason: ""
          who: "alice@ops-1"
        at: "2026-09-21T14:14:30.000Z"
        base: null
        duration_ms: null
        epoch: 2
        event: maintenance_on
        given_up: null
        index: 130
        outcome: null
        peer: 1
        result: done
        slots: null
        term: 1
  - name: west
    told_by: null
    note: "west is unreachable"
    entries: []
  - name: north
    told_by: 1
    note: null
    entries:
      - about: null
        act:
          at: "2026-09-21T14:14:50.000Z"
          from: "127.0.0.1 (token)"
          operation: "s1/activate"
          reason: "east burns"
          who: "alice@ops-1"
        at: "2026-09-21T14:14:50.000Z"
        base: 1030
        duration_ms: null
        epoch: 1000000
        event: active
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
        index: 7
        outcome: null
        peer: null
        result: done
        slots: null
        term: 1
