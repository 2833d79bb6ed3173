schema_version: 1
verdict: degraded
headline: "east cannot produce: peer 2 leads but no signature can be made, 3 of 3 up, peer 1's nodeos does not answer"
alarms: []
concerns: []
regions:
  - name: east
    verdict: degraded
    headline: "east cannot produce: peer 2 leads but no signature can be made, 3 of 3 up, peer 1's nodeos does not answer"
    state: stopped
    reason: nodeos_signer_failed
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
    concerns:
      - "peer 1's nodeos does not answer"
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
          nodeos:
            announced_head: null
            chain_id: null
            clock_offset_ms: null
            condition: unreachable
            distance: null
            finalizer_activation: null
            finalizers: null
            head: null
            http: "http://127.0.0.1:8888"
            last_irreversible_block_num: null
            p2p: null
            problem: "connection refused\u001b[2J"
            production: unknown
            reachable: false
            scheduled: null
            scheduled_for_ms: null
            signed_elsewhere: null
            signer: null
          peer:
            address: "10.0.0.1:8988"
            api: "http://10.0.0.1:9988"
            certificates: null
            id: 1
            joining: null
            region: east
            site: null
            time: null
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
          regions: null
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
          nodeos:
            announced_head: null
            chain_id: null
            clock_offset_ms: null
            condition: well
            distance: null
            finalizer_activation: null
            finalizers: null
            head: null
            http: "http://127.0.0.1:8888"
            last_irreversible_block_num: null
            p2p: null
            problem: "no signature can be made: keosd at 127.0.0.1:8900 has no unlocked wallet"
            production: unknown
            reachable: true
            scheduled: null
            scheduled_for_ms: null
            signed_elsewhere: null
            signer: null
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
            reason: nodeos_signer_failed
            region_active: true
            state: null
            superseded: null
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
          regions: null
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
          nodeos:
            announced_head: null
            chain_id: null
            clock_offset_ms: null
            condition: well
            distance: null
            finalizer_activation:
              finalizer_key: PUB_BLS_82P3oM1u0IEv64u9i4vSzvg1-QDl4Fb2n50Mp8Sk7Fr1
              problem: null
              state: active
              transaction_id: "5e8f"
            finalizers:
              - last_vote_block_num: 1034
                last_vote_ms: 310
                public_key: PUB_BLS_82P3oM1u0IEv64u9i4vSzvg1-QDl4Fb2n50Mp8Sk7Fr1
                shared: false
            head:
              block_id: "0000040a5c"
              block_num: 1034
            http: "http://127.0.0.1:8888"
            last_irreversible_block_num: 1032
            p2p: null
            problem: null
            production: unknown
            reachable: true
            scheduled: null
            scheduled_for_ms: null
            signed_elsewhere: null
            signer: null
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
          regions: null
          schema_version: 1
          transactions: null
        error: null
    sites: []
    chain:
      scheduled: null
      next_turn_in_ms: null
      turns: []
      head_block_num: 1034
      irreversible_block_num: 1032
    findings:
      - check: production
        severity: critical
        peer: null
        text: "east cannot produce: peer 2 leads but no signature can be made"
        remedy: "on 10.0.0.2: The local nodeos asks for an unknown key, or keosd does not sign; unlock the wallet, or correct nodeos.signer."
        cause: null
        expected: false
      - check: nodeos_answers
        severity: fault
        peer: 1
        text: "its nodeos does not answer"
        remedy: "on 10.0.0.1, after a crash or a power failure: prodha reinit. Otherwise start nodeos; if it does not start, its log says why, such as a full disk or a full state database. If it hangs, restart nodeos, unless it is writing a snapshot (a file .incomplete-snapshot-* grows in its snapshots directory). If it runs, correct nodeos.http in its file, then: systemctl restart prodha@1"
        cause: null
        expected: false
    region_losses: []
    replication_lag: null
