schema_version: 1
verdict: degraded
headline: "east is standby, peer 2 leads, 3 of 3 up; west is unreachable, so whether it produces is unknown, peers 1, 2 and 3 unreachable"
alarms: []
concerns: []
regions:
  - name: east
    verdict: degraded
    headline: "east is standby, peer 2 leads, 3 of 3 up"
    state: standby
    reason: region_standby
    certain: true
    active: false
    epoch: 1000001
    standing: standby
    activated_epoch: 3
    switch: null
    superseded:
      at: null
      base:
        block_id: "00"
        block_num: 1030
      by: west
      epoch: 1000000
      head:
        block_id: "00"
        block_num: 1034
    last_drill:
      at: "2026-09-09T14:13:20.000Z"
      gap_ms: 812
    ready: true
    readiness: "ready for a forced switch, last drill 12 days ago: 0.8 s"
    heard:
      - region: west
        by: 1
        age_ms: 1200
        report:
          activated_epoch: 1000000
          base: null
          current: true
          epoch: 1000000
          head:
            block_id: "0000040a5c"
            block_num: 1034
          inherited: null
          leader_id: 1
          paused: false
          peer: 1
          region: west
          schema_version: 1
          state: active
          switch: null
          term: 1
    pause: null
    maintenance: []
    leader_id: 2
    leader_term: 7
    lease_holders:
      - 2
    producers: []
    quiet_ms: null
    quorum_size: 2
    up: 3
    total: 3
    best_commit_index: 120
    max_lag: 20
    alarms: []
    disagreements: []
    concerns: []
    notices: []
    peers:
      - id: 1
        api: "http://10.0.0.1:9988"
        answered: true
        leader: false
        joining: false
        lag: 0
        heard_by:
          - 2
          - 3
        last_heard_ms: 13
        last_known: null
        answered_at: "2026-09-21T14:13:20.000Z"
        round_trip_ms: 1.25
        status:
          evidence: null
          group: null
          maintenance: null
          nodeos: null
          peer:
            address: "10.0.0.1:8988"
            api: "http://10.0.0.1:9988"
            certificates: null
            id: 1
            joining: null
            region: east
            site: null
            time: "2026-09-21T14:13:20.000Z"
            uptime_ms: 93000
            version: "0.1.0"
            witness: null
          peers:
            - address: "10.0.0.2:8988"
              api: null
              connected: true
              id: 2
              joining: null
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: null
            - address: "10.0.0.3:8988"
              api: null
              connected: true
              id: 3
              joining: null
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: null
          production:
            activated_epoch: 3
            can_produce: false
            control: null
            epoch: 1000001
            head:
              block_id: "0000040a5c"
              block_num: 1034
              committed_at: "2026-09-21T14:13:19.600Z"
            last_drill:
              at: "2026-09-09T14:13:20.000Z"
              gap_ms: 812
            missed_slots: null
            pause: null
            paused: false
            reason: not_leader
            region_active: false
            state: standby
            superseded:
              at: null
              base:
                block_id: "00"
                block_num: 1030
              by: west
              epoch: 1000000
              head:
                block_id: "00"
                block_num: 1034
            switch: null
            turn_ends_in_ms: null
          raft:
            applied_index: 120
            commit_index: 120
            last_index: 120
            leader_id: 2
            lease:
              expiry_ms: 750
              held: false
              remaining_ms: 0
            members_index: null
            outdated_file: null
            preferred_site: null
            quorum_size: 2
            role: follower
            snapshot_index: 0
            term: 7
          regions:
            - age_ms: 1200
              held: null
              name: west
              peers: null
              report:
                activated_epoch: 1000000
                base: null
                current: true
                epoch: 1000000
                head:
                  block_id: "0000040a5c"
                  block_num: 1034
                inherited: null
                leader_id: 1
                paused: false
                peer: 1
                region: west
                schema_version: 1
                state: active
                switch: null
                term: 1
          schema_version: 1
          transactions: null
        error: null
      - id: 2
        api: "http://10.0.0.2:9988"
        answered: true
        leader: true
        joining: false
        lag: 0
        heard_by:
          - 1
          - 3
        last_heard_ms: 13
        last_known: null
        answered_at: "2026-09-21T14:13:20.000Z"
        round_trip_ms: 1.25
        status:
          evidence: null
          group: null
          maintenance: null
          nodeos: null
          peer:
            address: "10.0.0.2:8988"
            api: "http://10.0.0.2:9988"
            certificates: null
            id: 2
            joining: null
            region: east
            site: null
            time: "2026-09-21T14:13:20.000Z"
            uptime_ms: 93000
            version: "0.1.0"
            witness: null
          peers:
            - address: "10.0.0.1:8988"
              api: null
              connected: true
              id: 1
              joining: null
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: null
            - address: "10.0.0.3:8988"
              api: null
              connected: true
              id: 3
              joining: null
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: null
          production:
            activated_epoch: 3
            can_produce: false
            control: null
            epoch: 1000001
            head:
              block_id: "0000040a5c"
              block_num: 1034
              committed_at: "2026-09-21T14:13:19.600Z"
            last_drill:
              at: "2026-09-09T14:13:20.000Z"
              gap_ms: 812
            missed_slots: null
            pause: null
            paused: false
            reason: region_standby
            region_active: false
            state: standby
            superseded:
              at: null
              base:
                block_id: "00"
                block_num: 1030
              by: west
              epoch: 1000000
              head:
                block_id: "00"
                block_num: 1034
            switch: null
            turn_ends_in_ms: null
          raft:
            applied_index: 120
            commit_index: 120
            last_index: 120
            leader_id: 2
            lease:
              expiry_ms: 750
              held: true
              remaining_ms: 712
            members_index: null
            outdated_file: null
            preferred_site: null
            quorum_size: 2
            role: leader
            snapshot_index: 0
            term: 7
          regions:
            - age_ms: 1200
              held: null
              name: west
              peers: null
              report:
                activated_epoch: 1000000
                base: null
                current: true
                epoch: 1000000
                head:
                  block_id: "0000040a5c"
                  block_num: 1034
                inherited: null
                leader_id: 1
                paused: false
                peer: 1
                region: west
                schema_version: 1
                state: active
                switch: null
                term: 1
          schema_version: 1
          transactions: null
        error: null
      - id: 3
        api: "http://10.0.0.3:9988"
        answered: true
        leader: false
        joining: false
        lag: 0
        heard_by:
          - 1
          - 2
        last_heard_ms: 13
        last_known: null
        answered_at: "2026-09-21T14:13:20.000Z"
        round_trip_ms: 1.25
        status:
          evidence: null
          group: null
          maintenance: null
          nodeos: null
          peer:
            address: "10.0.0.3:8988"
            api: "http://10.0.0.3:9988"
            certificates: null
            id: 3
            joining: null
            region: east
            site: null
            time: "2026-09-21T14:13:20.000Z"
            uptime_ms: 93000
            version: "0.1.0"
            witness: null
          peers:
            - address: "10.0.0.1:8988"
              api: null
              connected: true
              id: 1
              joining: null
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: null
            - address: "10.0.0.2:8988"
              api: null
              connected: true
              id: 2
              joining: null
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: null
          production:
            activated_epoch: 3
            can_produce: false
            control: null
            epoch: 1000001
            head:
              block_id: "0000040a5c"
              block_num: 1034
              committed_at: "2026-09-21T14:13:19.600Z"
            last_drill:
              at: "2026-09-09T14:13:20.000Z"
              gap_ms: 812
            missed_slots: null
            pause: null
            paused: false
            reason: not_leader
            region_active: false
            state: standby
            superseded:
              at: null
              base:
                block_id: "00"
                block_num: 1030
              by: west
              epoch: 1000000
              head:
                block_id: "00"
                block_num: 1034
            switch: null
            turn_ends_in_ms: null
          raft:
            applied_index: 120
            commit_index: 120
            last_index: 120
            leader_id: 2
            lease:
              expiry_ms: 750
              held: false
              remaining_ms: 0
            members_index: null
            outdated_file: null
            preferred_site: null
            quorum_size: 2
            role: follower
            snapshot_index: 0
            term: 7
          regions:
            - age_ms: 1200
              held: null
              name: west
              peers: null
              report:
                activated_epoch: 1000000
                base: null
                current: true
                epoch: 1000000
                head:
                  block_id: "0000040a5c"
                  block_num: 1034
                inherited: null
                leader_id: 1
                paused: false
                peer: 1
                region: west
                schema_version: 1
                state: active
                switch: null
                term: 1
          schema_version: 1
          transactions: null
        error: null
    sites: []
    chain: null
    findings:
      - check: regions_answer
        severity: warning
        peer: null
        text: "region west gives no status here"
        remedy: "other regions heard it within seconds, so look again; if it stays, check this machine's way to it"
        cause: null
        expected: false
    region_losses: []
    replication_lag: null
  - name: west
    verdict: unreachable
    headline: "west is unreachable, so whether it produces is unknown, peers 1 and 2 unreachable (no answer within 2000 ms), peer 3 unreachable (connection refused)"
    state: unreachable
    reason: null
    certain: false
    active: null
    epoch: null
    standing: null
    activated_epoch: null
    switch: null
    superseded: null
    last_drill: null
    ready: null
    readiness: null
    heard: []
    pause: null
    maintenance: []
    leader_id: null
    leader_term: null
    lease_holders: []
    producers: []
    quiet_ms: null
    quorum_size: null
    up: 0
    total: 3
    best_commit_index: null
    max_lag: 20
    alarms: []
    disagreements: []
    concerns: []
    notices: []
    peers:
      - id: 1
        api: "http://10.1.0.1:9988"
        answered: false
        leader: false
        joining: false
        lag: null
        heard_by: []
        last_heard_ms: null
        last_known: null
        answered_at: null
        round_trip_ms: null
        status: null
        error:
          name: no_answer
          message: "no answer within 2000 ms"
      - id: 2
        api: "http://10.1.0.2:9988"
        answered: false
        leader: false
        joining: false
        lag: null
        heard_by: []
        last_heard_ms: null
        last_known: null
        answered_at: null
        round_trip_ms: null
        status: null
        error:
          name: no_answer
          message: "no answer within 2000 ms"
      - id: 3
        api: "http://10.1.0.3:9988"
        answered: false
        leader: false
        joining: false
        lag: null
        heard_by: []
        last_heard_ms: null
        last_known: null
        answered_at: null
        round_trip_ms: null
        status: null
        error:
          name: connection_refused
          message: "connection refused"
    sites: []
    chain: null
    findings: []
    region_losses: []
    replication_lag: null
