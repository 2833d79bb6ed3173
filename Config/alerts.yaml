# Prometheus alerting rules for prodha. Each peer is a target, of a job whose name has "prodha" in it, as in prometheus.yaml beside
# this file; `region` and `peer` are labels of the metrics themselves.
# Scrapes are not taken at one instant, so nothing here fires on a single one: not for two peers that may produce right
# after a change of leader either.
groups:
  - name: prodha
    rules:
      - alert: ProdhaNobodyProduces
        expr: max by (region) (prodha_region_active) == 1 and sum by (region) (prodha_can_produce) == 0
              and max by (region) (prodha_region_paused) == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "no peer of region {{ $labels.region }} may produce"
          action: "prodha status says why; see 'can_produce reasons' in Documentation/operations.md"
      # A target that does not answer has no series at all, so what was known last is asked.
      - alert: ProdhaActiveRegionSilent
        expr: max by (region) (last_over_time(prodha_region_active[1d])) == 1
              unless on (region) max by (region) (prodha_region_active) >= 0
              unless on () max(prodha_region_active) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "no peer of region {{ $labels.region }}, which was active, answers, and no other region is active"
          action: "prodha status from a machine of another region; if the region is lost, see 'The active region is lost' in Documentation/regions.md"
      - alert: ProdhaQuorumLost
        expr: count by (region) (prodha_region_active) <= (max by (region) (prodha_links_configured) + 1) / 2
              and on (region) max by (region) (prodha_region_active) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "only {{ $value }} peers of region {{ $labels.region }} answer: too few to produce"
          action: "start the others, or repair the network to them"
      - alert: ProdhaSeveralMayProduce
        expr: sum by (region) (prodha_can_produce) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} peers of region {{ $labels.region }} say that they may produce"
          action: "prodha status; if it stays, stop the block producers"
      - alert: ProdhaSeveralRegionsActive
        expr: count(max by (region) (prodha_region_active) == 1) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} regions are active"
          action: "make all but one standby at once"
      - alert: ProdhaRegionsInConflict
        expr: max by (region) (prodha_regions_in_conflict) == 1
        labels: {severity: critical}
        annotations:
          summary: "region {{ $labels.region }} is active, and another one is too"
          action: "it gives way by itself if the other became active later; else neither produces: prodha failover --region NAME --accept-loss says which one goes on"
      - alert: ProdhaSwitchOpen
        expr: max by (region) (prodha_region_switch_open) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "a switch of region {{ $labels.region }} has begun and not ended"
          action: "prodha status says whose; prodha failover --resume or --rollback ends it"
      - alert: ProdhaOtherRegionSilent
        expr: prodha_regions_heard < prodha_regions_configured
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "peer {{ $labels.region }}/{{ $labels.peer }} hears {{ $value }} other regions"
          action: "it would not hear that another region has taken over: repair the network, or see api in regions and api.tls.ca_file"
      - alert: ProdhaPaused
        expr: max by (region) (prodha_region_paused) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "region {{ $labels.region }} is paused"
          action: "prodha status says by whom and why; prodha resume ends it"
      - alert: ProdhaChainStandsStill
        expr: max by (region) (prodha_can_produce) == 1
              and max by (region) (increase(prodha_blocks_committed_total[3m])) == 0
              unless max by (region) (min_over_time(prodha_nodeos_scheduled[3m])) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "region {{ $labels.region }} may produce and has committed no block for three minutes"
          action: "look at the nodeos of the peer that leads"
      - alert: ProdhaKeyUsedElsewhere
        expr: max by (region) (increase(prodha_nodeos_signed_elsewhere_total[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "the chain has blocks of region {{ $labels.region }}'s producer that the group did not commit"
          action: "find the nodeos that has the producer's key and runs without prodha, and stop it"
      - alert: ProdhaPeerDown
        expr: up{job=~".*prodha.*"} == 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "peer {{ $labels.instance }} does not answer"
          action: "the group has one peer less to lose: bring it back"
      - alert: ProdhaLinksDown
        expr: prodha_links_up < prodha_links_configured
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "peer {{ $labels.region }}/{{ $labels.peer }} has {{ $value }} links"
          action: "prodha status shows which are missing"
      - alert: ProdhaNoVote
        expr: prodha_raft_votes == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the vote of peer {{ $labels.region }}/{{ $labels.peer }} does not count"
          action: "after a replaced disk: transfer leadership once, so that a new term begins"
      - alert: ProdhaPeerBehind
        expr: max by (region) (prodha_raft_commit_index) - on (region) group_right () prodha_raft_commit_index > 100
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "peer {{ $labels.region }}/{{ $labels.peer }} is {{ $value }} entries behind"
      - alert: ProdhaDiskFull
        expr: prodha_store_blocked == 1
        labels: {severity: critical}
        annotations:
          summary: "peer {{ $labels.region }}/{{ $labels.peer }} has no room on its disk"
          action: "free some space; it goes on by itself"
      - alert: ProdhaLeaderChanges
        expr: sum by (region) (increase(prodha_elections_won_total[10m])) > 3
        labels: {severity: warning}
        annotations:
          summary: "region {{ $labels.region }} changes its leader again and again"
          action: "slow disks, slow links or a starved machine: prodha history, prodha_store_write_seconds_max"
      - alert: ProdhaNodeosUnwell
        expr: prodha_nodeos_well == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "the nodeos of peer {{ $labels.region }}/{{ $labels.peer }} is not well"
          action: "prodha status says why; see 'can_produce reasons' in Documentation/operations.md"
      - alert: ProdhaCertificateExpires
        expr: min by (region, peer) ({__name__=~"prodha_(peers|api)_certificate_expiry_timestamp_seconds"}) - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "a certificate of peer {{ $labels.region }}/{{ $labels.peer }} expires in {{ $value | humanizeDuration }}"
          action: "put a new one in its place and send SIGHUP; prodha status tells which"
      - alert: ProdhaQueueFailing
        expr: prodha_queue_failing == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "peer {{ $labels.region }}/{{ $labels.peer }} cannot consume its message queue"
          action: "prodha status says why"
      - alert: ProdhaMaintenance
        expr: prodha_in_maintenance == 1
        for: 12h
        labels: {severity: info}
        annotations:
          summary: "peer {{ $labels.region }}/{{ $labels.peer }} has been in maintenance for twelve hours"
          action: "prodha status says by whom and why; prodha maintenance off ends it"
