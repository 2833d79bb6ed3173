schema_version: 1
verdict: well
headline: "east is producing, peer 2 leads, 3 of 3 up; west is standby, peer 1 leads, 3 of 3 up"
alarms: []
concerns: []
regions:
  - name: east
    verdict: well
    headline: "east is producing, peer 2 leads, 3 of 3 up"
    state: producing
    reason: null
    certain: true
    active: true
    epoch: 3
    standing: active
    activated_epoch: 3
    switch: null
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
            block_num: 1000
          inherited: null
          leader_id: 1
          paused: false
          peer: 1
          region: west
          schema_version: 1
          state: standby
          switch: null
          term: 4
    pause: null
    maintenance: []
    leader_id: 2
    leader_term: 112
    lease_holders:
      - 2
    producers:
      - 2
    quiet_ms: 400
    quorum_size: 2
    up: 3
    total: 3
    best_commit_index: 4318204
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
          evidence:
            authorities: []
            chain: null
            clock_offset_ms: null
            disk:
              free_bytes: 85899345920
              path: "/var/lib/prodha"
              total_bytes: 107374182400
            disk_blocked: false
            disk_threshold: null
            file: "/etc/prodha/group.yaml"
            files:
              changed: []
              needs_restart: false
              problem: null
            forbidden_by_file: false
            in_quorum: true
            links:
              - address: "10.0.0.2:8988"
                copies: []
                peer: 2
                problem: null
              - address: "10.0.0.3:8988"
                copies: []
                peer: 3
                problem: null
            nodeos_disks: null
            peers_of_other_groups: []
            service: "prodha@1"
            services: []
            shutting_down: false
            snapshots: null
            stay: null
            takes_requests: true
            voter: true
            write_ms: 2
          group: null
          maintenance: []
          nodeos: null
          peer:
            address: "10.0.0.1:8988"
            api: "http://10.0.0.1:9988"
            certificates: []
            id: 1
            joining: false
            region: east
            site: null
            time: "2026-09-21T14:13:20.000Z"
            uptime_ms: 1209600000
            version: "0.6.0"
            witness: false
          peers:
            - address: "10.0.0.2:8988"
              api: null
              connected: true
              id: 2
              joining: false
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: false
            - address: "10.0.0.3:8988"
              api: null
              connected: true
              id: 3
              joining: false
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: false
          production:
            activated_epoch: 3
            can_produce: false
            control: external
            epoch: 3
            head:
              block_id: "0000040a5c"
              block_num: 412345678
              committed_at: "2026-09-21T14:13:19.600Z"
            holds_last_block: false
            last_drill: null
            looks_for_survivor: false
            missed_slots: {}
            pause: null
            paused: false
            reason: not_leader
            region_active: true
            state: active
            superseded: null
            switch: null
            turn_ends_in_ms: null
          raft:
            applied_index: 4318204
            commit_index: 4318204
            last_index: 4318204
            leader_id: 2
            lease:
              expiry_ms: 750
              held: false
              remaining_ms: 0
            members_index: 0
            preferred_site: null
            quorum_size: 2
            role: follower
            snapshot_index: 0
            term: 112
          regions:
            - age_ms: 300
              held: null
              name: west
              peers: []
              report:
                activated_epoch: 0
                base: null
                current: true
                epoch: 2
                head:
                  block_id: "0000040a5c"
                  block_num: 1000
                inherited: null
                leader_id: 1
                paused: false
                peer: 1
                region: west
                schema_version: 1
                state: standby
                switch: null
                term: 4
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
          evidence:
            authorities: []
            chain: null
            clock_offset_ms: null
            disk:
              free_bytes: 85899345920
              path: "/var/lib/prodha"
              total_bytes: 107374182400
            disk_blocked: false
            disk_threshold: null
            file: "/etc/prodha/group.yaml"
            files:
              changed: []
              needs_restart: false
              problem: null
            forbidden_by_file: false
            in_quorum: true
            links:
              - address: "10.0.0.1:8988"
                copies: []
                peer: 1
                problem: null
              - address: "10.0.0.3:8988"
                copies: []
                peer: 3
                problem: null
            nodeos_disks: null
            peers_of_other_groups: []
            service: "prodha@2"
            services: []
            shutting_down: false
            snapshots: null
            stay: null
            takes_requests: true
            voter: true
            write_ms: 2
          group: null
          maintenance: []
          nodeos: null
          peer:
            address: "10.0.0.2:8988"
            api: "http://10.0.0.2:9988"
            certificates: []
            id: 2
            joining: false
            region: east
            site: null
            time: "2026-09-21T14:13:20.000Z"
            uptime_ms: 1209600000
            version: "0.6.0"
            witness: false
          peers:
            - address: "10.0.0.1:8988"
              api: null
              connected: true
              id: 1
              joining: false
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: false
            - address: "10.0.0.3:8988"
              api: null
              connected: true
              id: 3
              joining: false
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: false
          production:
            activated_epoch: 3
            can_produce: true
            control: external
            epoch: 3
            head:
              block_id: "0000040a5c"
              block_num: 412345678
              committed_at: "2026-09-21T14:13:19.600Z"
            holds_last_block: false
            last_drill: null
            looks_for_survivor: false
            missed_slots: {}
            pause: null
            paused: false
            reason: null
            region_active: true
            state: active
            superseded: null
            switch: null
            turn_ends_in_ms: null
          raft:
            applied_index: 4318204
            commit_index: 4318204
            last_index: 4318204
            leader_id: 2
            lease:
              expiry_ms: 750
              held: true
              remaining_ms: 712
            members_index: 0
            preferred_site: null
            quorum_size: 2
            role: leader
            snapshot_index: 0
            term: 112
          regions:
            - age_ms: 300
              held: null
              name: west
              peers: []
              report:
                activated_epoch: 0
                base: null
                current: true
                epoch: 2
                head:
                  block_id: "0000040a5c"
                  block_num: 1000
                inherited: null
                leader_id: 1
                paused: false
                peer: 1
                region: west
                schema_version: 1
                state: standby
                switch: null
                term: 4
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
          evidence:
            authorities: []
            chain: null
            clock_offset_ms: null
            disk:
              free_bytes: 85899345920
              path: "/var/lib/prodha"
              total_bytes: 107374182400
            disk_blocked: false
            disk_threshold: null
            file: "/etc/prodha/group.yaml"
            files:
              changed: []
              needs_restart: false
              problem: null
            forbidden_by_file: false
            in_quorum: true
            links:
              - address: "10.0.0.1:8988"
                copies: []
                peer: 1
                problem: null
              - address: "10.0.0.2:8988"
                copies: []
                peer: 2
                problem: null
            nodeos_disks: null
            peers_of_other_groups: []
            service: "prodha@3"
            services: []
            shutting_down: false
            snapshots: null
            stay: null
            takes_requests: true
            voter: true
            write_ms: 2
          group: null
          maintenance: []
          nodeos: null
          peer:
            address: "10.0.0.3:8988"
            api: "http://10.0.0.3:9988"
            certificates: []
            id: 3
            joining: false
            region: east
            site: null
            time: "2026-09-21T14:13:20.000Z"
            uptime_ms: 1209600000
            version: "0.6.0"
            witness: false
          peers:
            - address: "10.0.0.1:8988"
              api: null
              connected: true
              id: 1
              joining: false
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: false
            - address: "10.0.0.2:8988"
              api: null
              connected: true
              id: 2
              joining: false
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: false
          production:
            activated_epoch: 3
            can_produce: false
            control: external
            epoch: 3
            head:
              block_id: "0000040a5c"
              block_num: 412345678
              committed_at: "2026-09-21T14:13:19.600Z"
            holds_last_block: false
            last_drill: null
            looks_for_survivor: false
            missed_slots: {}
            pause: null
            paused: false
            reason: not_leader
            region_active: true
            state: active
            superseded: null
            switch: null
            turn_ends_in_ms: null
          raft:
            applied_index: 4318204
            commit_index: 4318204
            last_index: 4318204
            leader_id: 2
            lease:
              expiry_ms: 750
              held: false
              remaining_ms: 0
            members_index: 0
            preferred_site: null
            quorum_size: 2
            role: follower
            snapshot_index: 0
            term: 112
          regions:
            - age_ms: 300
              held: null
              name: west
              peers: []
              report:
                activated_epoch: 0
                base: null
                current: true
                epoch: 2
                head:
                  block_id: "0000040a5c"
                  block_num: 1000
                inherited: null
                leader_id: 1
                paused: false
                peer: 1
                region: west
                schema_version: 1
                state: standby
                switch: null
                term: 4
          schema_version: 1
          transactions: null
        error: null
    sites: []
    chain: null
    findings: []
    region_losses:
      - peers: []
        site: null
        survives: true
        obstacle: null
        stops: []
        certain: true
        region: west
        all_reads: true
    replication_lag: null
  - name: west
    verdict: well
    headline: "west is standby, peer 1 leads, 3 of 3 up"
    state: standby
    reason: region_standby
    certain: true
    active: false
    epoch: 2
    standing: standby
    activated_epoch: 0
    switch: null
    superseded: null
    last_drill: null
    ready: true
    readiness: "ready, never rehearsed"
    heard:
      - region: east
        by: 1
        age_ms: 300
        report:
          activated_epoch: 3
          base: null
          current: true
          epoch: 3
          head:
            block_id: "0000040a5c"
            block_num: 412345678
          inherited: null
          leader_id: 2
          paused: false
          peer: 2
          region: east
          schema_version: 1
          state: active
          switch: null
          term: 112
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
          evidence:
            authorities: []
            chain: null
            clock_offset_ms: null
            disk:
              free_bytes: 85899345920
              path: "/var/lib/prodha"
              total_bytes: 107374182400
            disk_blocked: false
            disk_threshold: null
            file: "/etc/prodha/group.yaml"
            files:
              changed: []
              needs_restart: false
              problem: null
            forbidden_by_file: false
            in_quorum: true
            links:
              - address: "10.0.0.2:8988"
                copies: []
                peer: 2
                problem: null
              - address: "10.0.0.3:8988"
                copies: []
                peer: 3
                problem: null
            nodeos_disks: null
            peers_of_other_groups: []
            service: "prodha@1"
            services: []
            shutting_down: false
            snapshots: null
            stay: null
            takes_requests: true
            voter: true
            write_ms: 2
          group: null
          maintenance: []
          nodeos: null
          peer:
            address: "10.0.0.1:8988"
            api: "http://10.0.0.1:9988"
            certificates: []
            id: 1
            joining: false
            region: west
            site: null
            time: "2026-09-21T14:13:20.000Z"
            uptime_ms: 93000
            version: "0.6.0"
            witness: false
          peers:
            - address: "10.0.0.2:8988"
              api: null
              connected: true
              id: 2
              joining: false
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: false
            - address: "10.0.0.3:8988"
              api: null
              connected: true
              id: 3
              joining: false
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: false
          production:
            activated_epoch: 0
            can_produce: false
            control: external
            epoch: 2
            head:
              block_id: "0000040a5c"
              block_num: 1000
              committed_at: null
            holds_last_block: false
            last_drill: null
            looks_for_survivor: false
            missed_slots: {}
            pause: null
            paused: false
            reason: region_standby
            region_active: false
            state: standby
            superseded: null
            switch: null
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
            members_index: 0
            preferred_site: null
            quorum_size: 2
            role: leader
            snapshot_index: 0
            term: 4
          regions:
            - age_ms: 300
              held: null
              name: east
              peers: []
              report:
                activated_epoch: 3
                base: null
                current: true
                epoch: 3
                head:
                  block_id: "0000040a5c"
                  block_num: 412345678
                inherited: null
                leader_id: 2
                paused: false
                peer: 2
                region: east
                schema_version: 1
                state: active
                switch: null
                term: 112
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
          evidence:
            authorities: []
            chain: null
            clock_offset_ms: null
            disk:
              free_bytes: 85899345920
              path: "/var/lib/prodha"
              total_bytes: 107374182400
            disk_blocked: false
            disk_threshold: null
            file: "/etc/prodha/group.yaml"
            files:
              changed: []
              needs_restart: false
              problem: null
            forbidden_by_file: false
            in_quorum: true
            links:
              - address: "10.0.0.1:8988"
                copies: []
                peer: 1
                problem: null
              - address: "10.0.0.3:8988"
                copies: []
                peer: 3
                problem: null
            nodeos_disks: null
            peers_of_other_groups: []
            service: "prodha@2"
            services: []
            shutting_down: false
            snapshots: null
            stay: null
            takes_requests: true
            voter: true
            write_ms: 2
          group: null
          maintenance: []
          nodeos: null
          peer:
            address: "10.0.0.2:8988"
            api: "http://10.0.0.2:9988"
            certificates: []
            id: 2
            joining: false
            region: west
            site: null
            time: "2026-09-21T14:13:20.000Z"
            uptime_ms: 93000
            version: "0.6.0"
            witness: false
          peers:
            - address: "10.0.0.1:8988"
              api: null
              connected: true
              id: 1
              joining: false
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: false
            - address: "10.0.0.3:8988"
              api: null
              connected: true
              id: 3
              joining: false
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: false
          production:
            activated_epoch: 0
            can_produce: false
            control: external
            epoch: 2
            head:
              block_id: "0000040a5c"
              block_num: 1000
              committed_at: null
            holds_last_block: false
            last_drill: null
            looks_for_survivor: false
            missed_slots: {}
            pause: null
            paused: false
            reason: not_leader
            region_active: false
            state: standby
            superseded: null
            switch: null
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
            members_index: 0
            preferred_site: null
            quorum_size: 2
            role: follower
            snapshot_index: 0
            term: 4
          regions:
            - age_ms: 300
              held: null
              name: east
              peers: []
              report:
                activated_epoch: 3
                base: null
                current: true
                epoch: 3
                head:
                  block_id: "0000040a5c"
                  block_num: 412345678
                inherited: null
                leader_id: 2
                paused: false
                peer: 2
                region: east
                schema_version: 1
                state: active
                switch: null
                term: 112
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
          evidence:
            authorities: []
            chain: null
            clock_offset_ms: null
            disk:
              free_bytes: 85899345920
              path: "/var/lib/prodha"
              total_bytes: 107374182400
            disk_blocked: false
            disk_threshold: null
            file: "/etc/prodha/group.yaml"
            files:
              changed: []
              needs_restart: false
              problem: null
            forbidden_by_file: false
            in_quorum: true
            links:
              - address: "10.0.0.1:8988"
                copies: []
                peer: 1
                problem: null
              - address: "10.0.0.2:8988"
                copies: []
                peer: 2
                problem: null
            nodeos_disks: null
            peers_of_other_groups: []
            service: "prodha@3"
            services: []
            shutting_down: false
            snapshots: null
            stay: null
            takes_requests: true
            voter: true
            write_ms: 2
          group: null
          maintenance: []
          nodeos: null
          peer:
            address: "10.0.0.3:8988"
            api: "http://10.0.0.3:9988"
            certificates: []
            id: 3
            joining: false
            region: west
            site: null
            time: "2026-09-21T14:13:20.000Z"
            uptime_ms: 93000
            version: "0.6.0"
            witness: false
          peers:
            - address: "10.0.0.1:8988"
              api: null
              connected: true
              id: 1
              joining: false
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: false
            - address: "10.0.0.2:8988"
              api: null
              connected: true
              id: 2
              joining: false
              last_contact_ms: 13
              match_index: null
              rtt_ms: 0.4
              site: null
              state: replicating
              witness: false
          production:
            activated_epoch: 0
            can_produce: false
            control: external
            epoch: 2
            head:
              block_id: "0000040a5c"
              block_num: 1000
              committed_at: null
            holds_last_block: false
            last_drill: null
            looks_for_survivor: false
            missed_slots: {}
            pause: null
            paused: false
            reason: not_leader
            region_active: false
            state: standby
            superseded: null
            switch: null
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
            members_index: 0
            preferred_site: null
            quorum_size: 2
            role: follower
            snapshot_index: 0
            term: 4
          regions:
            - age_ms: 300
              held: null
              name: east
              peers: []
              report:
                activated_epoch: 3
                base: null
                current: true
                epoch: 3
                head:
                  block_id: "0000040a5c"
                  block_num: 412345678
                inherited: null
                leader_id: 2
                paused: false
                peer: 2
                region: east
                schema_version: 1
                state: active
                switch: null
                term: 112
          schema_version: 1
          transactions: null
        error: null
    sites: []
    chain: null
    findings: []
    region_losses:
      - peers: []
        site: null
        survives: true
        obstacle: null
        stops: []
        certain: true
        region: east
        all_reads: true
    replication_lag: null
