schema_version: 1
verdict: degraded
headline: "ALARM: 2 peers say that they may produce: peer 1 (term 6) and peer 2 (term 7); east may fork, link down (peer 1), and 1 more"
alarms: []
concerns: []
regions:
  - name: east
    verdict: degraded
    headline: "ALARM: 2 peers say that they may produce: peer 1 (term 6) and peer 2 (term 7); east may fork, link down (peer 1), and 1 more"
    state: several_may_produce
    reason: null
    certain: true
    active: true
    epoch: 4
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
      - 1
      - 2
    producers:
      - 1
      - 2
    quiet_ms: 400
    quorum_size: 2
    up: 3
    total: 3
    best_commit_index: 120
    max_lag: 20
    alarms:
      - "2 peers say that they may produce: peer 1 (term 6) and peer 2 (term 7)"
    disagreements:
      - subject: leader
        sentence: "they disagree about the leader: peers 2 and 3 say peer 2 leads (term 7); peer 1 says peer 1 leads (term 6), a minority; the higher term counts: peer 2 leads"
        camps:
          - says: "peer 2 leads (term 7)"
            peers:
              - 2
              - 3
            file: false
            minority: false
          - says: "peer 1 leads (term 6)"
            peers:
              - 1
            file: false
            minority: true
      - subject: epoch
        sentence: "they disagree about the epoch: peers 2 and 3 say it is 4; peer 1 says it is 3, a minority"
        camps:
          - says: "it is 4"
            peers:
              - 2
              - 3
            file: false
            minority: false
          - says: "it is 3"
            peers:
              - 1
            file: false
            minority: true
      - subject: quorum
        sentence: "they disagree about the quorum: peers 1, 2 and 3 say it is 2; the file says it is 3, a minority"
        camps:
          - says: "it is 2"
            peers:
              - 1
              - 2
              - 3
            file: false
            minority: false
          - says: "it is 3"
            peers: []
            file: true
            minority: true
    concerns:
      - "peer 1 has no link to peers 2 and 3"
      - "peer 2 has no link to peer 1"
      - "peer 3 has no link to peer 1"
    notices: []
    peers:
      - id: 1
        api: "http://10.0.0.1:9988"
        answered: true
        leader: false
        joining: false
        lag: 0
        heard_by: []
        last_heard_ms: 5200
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
            time: null
            uptime_ms: 93000
            version: "0.1.0"
            witness: null
          peers:
            - address: "10.0.0.2:8988"
              api: null
              connected: false
              id: 2
              joining: null
              last_contact_ms: 5200
              match_index: null
              rtt_ms: 0.4
              site: null
              state: unreachable
              witness: null
            - address: "10.0.0.3:8988"
              api: null
              connected: false
              id: 3
              joining: null
              last_contact_ms: 5200
              match_index: null
              rtt_ms: 0.4
              site: null
              state: unreachable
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
            term: 6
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
            can_produce: true
            control: null
            epoch: 4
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
            time: null
            uptime_ms: 93000
            version: "0.2.0"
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
          production:
            activated_epoch: null
            can_produce: false
            control: null
            epoch: 4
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
    chain: null
    findings:
      - check: safety
        severity: critical
        peer: null
        text: "2 peers say that they may produce: peer 1 (term 6) and peer 2 (term 7)"
        remedy: "look again; if it stays, stop every nodeos that has the producer's key but the leader's"
        cause: null
        expected: false
      - check: peer_links
        severity: warning
        peer: 1
        text: "it has no link to peers 2 and 3"
        remedy: "let the machines reach each other at 10.0.0.1:8988, 10.0.0.2:8988 and 10.0.0.3:8988; if one refuses the other, correct what it names, such as allowed_ssl_subject_names in its file on 10.0.0.1, then: systemctl reload prodha@1"
        cause: null
        expected: false
      - check: peers_agree
        severity: fault
        peer: null
        text: "they disagree about the quorum: peers 1, 2 and 3 say it is 2; the file says it is 3, a minority"
        remedy: "look again; if it stays: prodha validate --live"
        cause: null
        expected: false
      - check: production
        severity: critical
        peer: null
        text: "east may fork"
        remedy: "look again; if it stays, the reason is on 10.0.0.1, in: journalctl -u prodha@1"
        cause:
          check: safety
          peer: null
        expected: false
      - check: peers_agree
        severity: fault
        peer: null
        text: "they disagree about the leader: peers 2 and 3 say peer 2 leads (term 7); peer 1 says peer 1 leads (term 6), a minority; the higher term counts: peer 2 leads"
        remedy: "look again; if it stays: prodha validate --live"
        cause:
          check: peer_links
          peer: 1
        expected: false
      - check: peers_agree
        severity: fault
        peer: null
        text: "they disagree about the epoch: peers 2 and 3 say it is 4; peer 1 says it is 3, a minority"
        remedy: "look again; if it stays: prodha validate --live"
        cause:
          check: peer_links
          peer: 1
        expected: false
      - check: peer_links
        severity: warning
        peer: 2
        text: "it has no link to peer 1"
        remedy: "let the machines reach each other at 10.0.0.1:8988 and 10.0.0.2:8988; if one refuses the other, correct what it names, such as allowed_ssl_subject_names in its file on 10.0.0.2, then: systemctl reload prodha@2"
        cause:
          check: peer_links
          peer: 1
        expected: false
      - check: peer_links
        severity: warning
        peer: 3
        text: "it has no link to peer 1"
        remedy: "let the machines reach each other at 10.0.0.1:8988 and 10.0.0.3:8988; if one refuses the other, correct what it names, such as allowed_ssl_subject_names in its file on 10.0.0.3, then: systemctl reload prodha@3"
        cause:
          check: peer_links
          peer: 1
        expected: false
    region_losses: []
    replication_lag: null
