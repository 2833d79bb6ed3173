schema_version: 1
verdict: degraded
headline: "east has stopped, so that another region can start; west is standby; a switch has not ended; no region is active, so nothing produces"
alarms: []
concerns:
  - "a planned switch from east to west by alice@ops-1 at 2026-09-21T14:13:20.000Z (disk swap) has not ended: prodha failover --resume continues, --rollback undoes it"
  - "no region is active, so nothing produces"
regions:
  - name: east
    verdict: degraded
    headline: "east has stopped, so that another region can start, peer 2 leads, 3 of 3 up"
    state: standby
    reason: region_standby
    certain: true
    active: false
    epoch: 5
    standing: activating
    activated_epoch: 3
    switch:
      act:
        at: "2026-09-21T14:13:20.000Z"
        from: "127.0.0.1"
        operation: pause-1
        reason: "disk swap"
        who: "alice@ops-1"
      from: east
      from_expects: 3
      id: s1
      kind: planned
      to: west
      to_expects: 2
    superseded: null
    last_drill: null
    ready: null
    readiness: null
    heard:
      - region: west
        by: 1
        age_ms: 300
        report:
          activated_epoch: 0
          base: null
          current: true
          epoch: 2
          head:
            block_id: "0000040a5c"
            block_num: 1034
          inherited: null
          leader_id: 1
          paused: false
          peer: 1
          region: west
          schema_version: 1
          state: standby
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
            epoch: 5
            head:
              block_id: "0000040a5c"
              block_num: 1034
              committed_at: "2026-09-21T14:13:19.600Z"
            last_drill: null
            missed_slots: null
            pause: null
            paused: false
            reason: not_leader
            region_active: false
            state: activating
            superseded: null
            switch:
              act:
                at: "2026-09-21T14:13:20.000Z"
                from: "127.0.0.1"
                operation: pause-1
                reason: "disk swap"
                who: "alice@ops-1"
              from: east
              from_expects: 3
              id: s1
              kind: planned
              to: west
              to_expects: 2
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
            - age_ms: 300
              held: null
              name: west
              peers: null
              report:
                activated_epoch: 0
                base: null
                current: true
                epoch: 2
                head:
                  block_id: "0000040a5c"
                  block_num: 1034
                inherited: null
                leader_id: 1
                paused: false
                peer: 1
                region: west
                schema_version: 1
                state: standby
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
            epoch: 5
            head:
              block_id: "0000040a5c"
              block_num: 1034
              committed_at: "2026-09-21T14:13:19.600Z"
            last_drill: null
            missed_slots: null
            pause: null
            paused: false
            reason: region_standby
            region_active: false
            state: activating
            superseded: null
            switch:
              act:
                at: "2026-09-21T14:13:20.000Z"
                from: "127.0.0.1"
                operation: pause-1
                reason: "disk swap"
                who: "alice@ops-1"
              from: east
              from_expects: 3
              id: s1
              kind: planned
              to: west
              to_expects: 2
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
            - age_ms: 300
              held: null
              name: west
              peers: null
              report:
                activated_epoch: 0
                base: null
                current: true
                epoch: 2
                head:
                  block_id: "0000040a5c"
                  block_num: 1034
                inherited: null
                leader_id: 1
                paused: false
                peer: 1
                region: west
                schema_version: 1
                state: standby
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
            epoch: 5
            head:
              block_id: "0000040a5c"
              block_num: 1034
              committed_at: "2026-09-21T14:13:19.600Z"
            last_drill: null
            missed_slots: null
            pause: null
            paused: false
            reason: not_leader
            region_active: false
            state: activating
            superseded: null
            switch:
              act:
                at: "2026-09-21T14:13:20.000Z"
                from: "127.0.0.1"
                operation: pause-1
                reason: "disk swap"
                who: "alice@ops-1"
              from: east
              from_expects: 3
              id: s1
              kind: planned
              to: west
              to_expects: 2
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
            - age_ms: 300
              held: null
              name: west
              peers: null
              report:
                activated_epoch: 0
                base: null
                current: true
                epoch: 2
                head:
                  block_id: "0000040a5c"
                  block_num: 1034
                inherited: null
                leader_id: 1
                paused: false
                peer: 1
                region: west
                schema_version: 1
                state: standby
                switch: null
                term: 1
          schema_version: 1
          transactions: null
        error: null
    sites: []
    chain: null
    findings:
      - check: region_switch
        severity: fault
        peer: null
        text: "a planned switch from east to west by alice@ops-1 at 2026-09-21T14:13:20.000Z (disk swap) has not ended"
        remedy: "the peers end it within 10 s of its command if the regions hear each other; otherwise prodha failover --resume continues it, and --rollback undoes it"
        cause: null
        expected: false
    region_losses: []
    replication_lag: null
  - name: west
    verdict: degraded
    headline: "west is standby, peer 1 leads, 3 of 3 up"
    state: standby
    reason: region_standby
    certain: true
    active: false
    epoch: 2
    standing: standby
    activated_epoch: 0
    switch:
      act:
        at: "2026-09-21T14:13:20.000Z"
        from: "127.0.0.1"
        operation: pause-1
        reason: "disk swap"
        who: "alice@ops-1"
      from: east
      from_expects: 3
      id: s1
      kind: planned
      to: west
      to_expects: 2
    superseded: null
    last_drill: null
    ready: null
    readiness: null
    heard:
      - region: east
        by: 1
        age_ms: 400
        report:
          activated_epoch: 3
          base: null
          current: true
          epoch: 3
          head:
            block_id: "0000040a5c"
            block_num: 1034
          inherited: null
          leader_id: 1
          paused: false
          peer: 1
          region: east
          schema_version: 1
          state: active
          switch: null
          term: 1
    pause: null
    maintenance: []
    leader_id: 1
    leader_term: 4
    lease_holders:
      - 1
    producers: []
    quiet_ms: null
    quorum_size: 2
    up: 3
    total: 3
    best_commit_index: 15
    max_lag: 20
    alarms: []
    disagreements: []
    concerns: []
    notices: []
    peers:
      - id: 1
        api: "http://10.1.0.1:9988"
        answered: true
        leader: true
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
            region: west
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
            activated_epoch: 0
            can_produce: false
            control: null
            epoch: 2
            head:
              block_id: "0000040a5c"
              block_num: 1000
              committed_at: null
            last_drill: null
            missed_slots: null
            pause: null
            paused: false
            reason: region_standby
            region_active: false
            state: standby
            superseded: null
            switch:
              act:
                at: "2026-09-21T14:13:20.000Z"
                from: "127.0.0.1"
                operation: pause-1
                reason: "disk swap"
                who: "alice@ops-1"
              from: east
              from_expects: 3
              id: s1
              kind: planned
              to: west
              to_expects: 2
            turn_ends_in_ms: null
          raft:
            applied_index: 15
            commit_index: 15
            last_index: 15
            leader_id: 1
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
            term: 4
          regions:
            - age_ms: 400
              held: null
              name: east
              peers: null
              report:
                activated_epoch: 3
                base: null
                current: true
                epoch: 3
                head:
                  block_id: "0000040a5c"
                  block_num: 1034
                inherited: null
                leader_id: 1
                paused: false
                peer: 1
                region: east
                schema_version: 1
                state: active
                switch: null
                term: 1
          schema_version: 1
          transactions: null
        error: null
      - id: 2
        api: "http://10.1.0.2:9988"
        answered: true
        leader: false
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
            region: west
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
            activated_epoch: 0
            can_produce: false
            control: null
            epoch: 2
            head:
              block_id: "0000040a5c"
              block_num: 1000
              committed_at: null
            last_drill: null
            missed_slots: null
            pause: null
            paused: false
            reason: not_leader
            region_active: false
            state: standby
            superseded: null
            switch:
              act:
                at: "2026-09-21T14:13:20.000Z"
                from: "127.0.0.1"
                operation: pause-1
                reason: "disk swap"
                who: "alice@ops-1"
              from: east
              from_expects: 3
              id: s1
              kind: planned
              to: west
              to_expects: 2
            turn_ends_in_ms: null
          raft:
            applied_index: 15
            commit_index: 15
            last_index: 15
            leader_id: 1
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
            term: 4
          regions:
            - age_ms: 400
              held: null
              name: east
              peers: null
              report:
                activated_epoch: 3
                base: null
                current: true
                epoch: 3
                head:
                  block_id: "0000040a5c"
                  block_num: 1034
                inherited: null
                leader_id: 1
                paused: false
                peer: 1
                region: east
                schema_version: 1
                state: active
                switch: null
                term: 1
          schema_version: 1
          transactions: null
        error: null
      - id: 3
        api: "http://10.1.0.3:9988"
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
            region: west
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
            activated_epoch: 0
            can_produce: false
            control: null
            epoch: 2
            head:
              block_id: "0000040a5c"
              block_num: 1000
              committed_at: null
            last_drill: null
            missed_slots: null
            pause: null
            paused: false
            reason: not_leader
            region_active: false
            state: standby
            superseded: null
            switch:
              act:
                at: "2026-09-21T14:13:20.000Z"
                from: "127.0.0.1"
                operation: pause-1
                reason: "disk swap"
                who: "alice@ops-1"
              from: east
              from_expects: 3
              id: s1
              kind: planned
              to: west
              to_expects: 2
            turn_ends_in_ms: null
          raft:
            applied_index: 15
            commit_index: 15
            last_index: 15
            leader_id: 1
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
            term: 4
          regions:
            - age_ms: 400
              held: null
              name: east
              peers: null
              report:
                activated_epoch: 3
                base: null
                current: true
                epoch: 3
                head:
                  block_id: "0000040a5c"
                  block_num: 1034
                inherited: null
                leader_id: 1
                paused: false
                peer: 1
                region: east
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
      - check: region_switch
        severity: fault
        peer: null
        text: "a planned switch from east to west by alice@ops-1 at 2026-09-21T14:13:20.000Z (disk swap) has not ended"
        remedy: "the peers end it within 10 s of its command if the regions hear each other; otherwise prodha failover --resume continues it, and --rollback undoes it"
        cause: null
        expected: false
    region_losses: []
    replication_lag: null
