schema_version: 1
verdict: degraded
headline: "east is producing, peer 3 leads, 2 of 5 up, peers 1 and 2 unreachable, peer 5 unreadable, log behind (peer 4)"
alarms: []
concerns: []
regions:
  - name: east
    verdict: degraded
    headline: "east is producing, peer 3 leads, 2 of 5 up, peers 1 and 2 unreachable, peer 5 unreadable, log behind (peer 4)"
    state: producing
    reason: null
    certain: true
    active: true
    epoch: 3
    standing: active
    activated_epoch: null
    switch: null
    superseded: null
    last_drill: null
    ready: null
    readiness: null
    heard: []
    pause: null
    maintenance: []
    leader_id: 3
    leader_term: 7
    lease_holders:
      - 3
    producers:
      - 3
    quiet_ms: 400
    quorum_size: 3
    up: 2
    total: 5
    best_commit_index: 120
    max_lag: 20
    alarms: []
    disagreements: []
    concerns:
      - "peer 4 is 100 entries behind"
      - "fewer than the quorum of 3 answer"
    notices: []
    peers:
      - id: 1
        api: "http://10.0.0.1:9988"
        answered: false
        leader: false
        joining: false
        lag: null
        heard_by: []
        last_heard_ms: 5200
        last_known: null
        answered_at: null
        round_trip_ms: null
        status: null
        error:
          name: connection_refused
          message: "connection refused"
      - id: 2
        api: "http://10.0.0.2:9988"
        answered: false
        leader: false
        joining: false
        lag: null
        heard_by:
          - 3
          - 4
        last_heard_ms: 13
        last_known:
          age_ms: 12400
          from: 3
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
              time: null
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
              activated_epoch: null
              can_produce: false
              control: null
              epoch: 3
              head:
                block_id: "0000040a5c"
                block_num: 1034
                committed_at: "2026-09-21T14:13:19.600Z"
              last_drill: null
              missed_slots: null
              pause: null
              paused: false
              reason: not_leader
              region_active: true
              state: null
              superseded: null
              switch: null
              turn_ends_in_ms: null
            raft:
              applied_index: 97
              commit_index: 97
              last_index: 97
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
            regions: null
            schema_version: 1
            transactions: null
        answered_at: null
        round_trip_ms: null
        status: null
        error:
          name: no_answer
          message: "no answer within 2000 ms"
      - id: 3
        api: "http://10.0.0.3:9988"
        answered: true
        leader: true
        joining: false
        lag: 0
        heard_by:
          - 4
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
            time: null
            uptime_ms: 93000
            version: "0.1.0"
            witness: null
          peers:
            - address: "10.0.0.1:8988"
              api: null
              connected: false
              id: 1
              joining: null
              last_contact_ms: 5200
              match_index: null
              rtt_ms: 0.4
              site: null
              state: unreachable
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
            - address: "10.0.0.4:8988"
              api: null
              connected: true
              id: 4
              joining: null
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: null
            - address: "10.0.0.5:8988"
              api: null
              connected: true
              id: 5
              joining: null
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: null
          production:
            activated_epoch: null
            can_produce: true
            control: null
            epoch: 3
            head:
              block_id: "0000040a5c"
              block_num: 1034
              committed_at: "2026-09-21T14:13:19.600Z"
            last_drill: null
            missed_slots: null
            pause: null
            paused: false
            reason: null
            region_active: true
            state: null
            superseded: null
            switch: null
            turn_ends_in_ms: null
          raft:
            applied_index: 120
            commit_index: 120
            last_index: 120
            leader_id: 3
            lease:
              expiry_ms: 750
              held: true
              remaining_ms: 712
            members_index: null
            outdated_file: null
            preferred_site: null
            quorum_size: 3
            role: leader
            snapshot_index: 0
            term: 7
          regions: null
          schema_version: 1
          transactions: null
        error: null
      - id: 4
        api: "http://10.0.0.4:9988"
        answered: true
        leader: false
        joining: false
        lag: 100
        heard_by:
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
            address: "10.0.0.4:8988"
            api: "http://10.0.0.4:9988"
            certificates: null
            id: 4
            joining: null
            region: east
            site: null
            time: null
            uptime_ms: 93000
            version: "0.1.0"
            witness: null
          peers:
            - address: "10.0.0.1:8988"
              api: null
              connected: false
              id: 1
              joining: null
              last_contact_ms: 5200
              match_index: null
              rtt_ms: 0.4
              site: null
              state: unreachable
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
            - address: "10.0.0.5:8988"
              api: null
              connected: true
              id: 5
              joining: null
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: null
          production:
            activated_epoch: null
            can_produce: false
            control: null
            epoch: 3
            head:
              block_id: "0000040a5c"
              block_num: 1034
              committed_at: "2026-09-21T14:13:19.600Z"
            last_drill: null
            missed_slots: null
            pause: null
            paused: false
            reason: not_leader
            region_active: true
            state: null
            superseded: null
            switch: null
            turn_ends_in_ms: null
          raft:
            applied_index: 20
            commit_index: 20
            last_index: 20
            leader_id: 3
            lease:
              expiry_ms: 750
              held: false
              remaining_ms: 0
            members_index: null
            outdated_file: null
            preferred_site: null
            quorum_size: 3
            role: follower
            snapshot_index: 0
            term: 7
          regions: null
          schema_version: 1
          transactions: null
        error: null
      - id: 5
        api: "http://10.0.0.5:9988"
        answered: false
        leader: false
        joining: false
        lag: null
        heard_by:
          - 3
          - 4
        last_heard_ms: 13
        last_known: null
        answered_at: null
        round_trip_ms: null
        status: null
        error:
          name: http_error
          message: "HTTP 503 too_many_connections"
          answer:
            status: 503
            name: too_many_connections
            message: "All connections of this peer are taken; nothing was done."
    sites: []
    chain: null
    findings:
      - check: peers_answer
        severity: fault
        peer: 1
        text: "it does not answer (API: connection refused)"
        remedy: "on 10.0.0.1: systemctl restart prodha@1; if it ends again, the reason is in: journalctl -u prodha@1"
        cause: null
        expected: false
      - check: peers_answer
        severity: fault
        peer: 2
        text: "it gives no status here (API: no answer within 2000 ms, though other peers hear it)"
        remedy: "on 10.0.0.2: prodha status; if it gives none there either: systemctl restart prodha@2"
        cause: null
        expected: false
      - check: peers_answer
        severity: fault
        peer: 5
        text: "it gives no status here (API: HTTP 503 too_many_connections)"
        remedy: "on 10.0.0.5: prodha status; if it gives none there either: systemctl restart prodha@5"
        cause: null
        expected: false
      - check: log
        severity: fault
        peer: 4
        text: "it is 100 entries behind"
        remedy: "wait until it has caught up; if this lasts, check its disk and its network"
        cause: null
        expected: false
      - check: quorum
        severity: critical
        peer: null
        text: "fewer than the quorum of 3 answer"
        remedy: "start the missing peers; if their machines are certainly off, and not only cut off: prodha survive"
        cause:
          check: peers_answer
          peer: 1
        expected: false
    region_losses: []
    replication_lag: null
