# Whether the alerts fire when they should: Tests/System/Alerts/run. Series as three peers of east and one of west are scraped; `_` is a
# scrape without an answer.
rule_files: [../../../Config/alerts.yaml]
evaluation_interval: 15s

tests:
  - name: all is well
    interval: 15s
    input_series:
      - {series: 'prodha_region_active{region="east",peer="1",job="prodha"}', values: '1x40'}
      - {series: 'prodha_region_active{region="east",peer="2",job="prodha"}', values: '1x40'}
      - {series: 'prodha_region_active{region="east",peer="3",job="prodha"}', values: '1x40'}
      - {series: 'prodha_region_active{region="west",peer="1",job="prodha"}', values: '0x40'}
      - {series: 'prodha_links_configured{region="east",peer="1",job="prodha"}', values: '2x40'}
    alert_rule_test:
      - {alertname: ProdhaActiveRegionSilent, eval_time: 8m}
      - {alertname: ProdhaQuorumLost, eval_time: 8m}

  - name: the whole active region is gone
    interval: 15s
    input_series:
      - {series: 'prodha_region_active{region="east",peer="1",job="prodha"}', values: '1x8 _x80'}
      - {series: 'prodha_region_active{region="east",peer="2",job="prodha"}', values: '1x8 _x80'}
      - {series: 'prodha_region_active{region="west",peer="1",job="prodha"}', values: '0x88'}
    alert_rule_test:
      - alertname: ProdhaActiveRegionSilent
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, job: prodha, region: east}
            exp_annotations:
              summary: "prodha: no peer of region east, which was active, answers, and no other region is active"
              action: "prodha status from a machine of another region; if the region is lost, see Documentation/runbooks/region-lost.md"

  - name: the only region is gone, under whatever job
    interval: 15s
    input_series:
      - {series: 'prodha_region_active{region="default",peer="1",job="producers"}', values: '1x8 _x80'}
    alert_rule_test:
      - alertname: ProdhaActiveRegionSilent
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, job: producers, region: default}
            exp_annotations:
              summary: "producers: no peer of region default, which was active, answers, and no other region is active"
              action: "prodha status from a machine of another region; if the region is lost, see Documentation/runbooks/region-lost.md"

  - name: another region has taken over
    interval: 15s
    input_series:
      - {series: 'prodha_region_active{region="east",peer="1",job="prodha"}', values: '1x8 _x80'}
      - {series: 'prodha_region_active{region="west",peer="1",job="prodha"}', values: '0x10 1x78'}
    alert_rule_test:
      - {alertname: ProdhaActiveRegionSilent, eval_time: 15m}

  - name: two of three are gone
    interval: 15s
    input_series:
      - {series: 'prodha_region_active{region="east",peer="1",job="prodha"}', values: '1x88'}
      - {series: 'prodha_region_active{region="east",peer="2",job="prodha"}', values: '1x8 _x80'}
      - {series: 'prodha_region_active{region="east",peer="3",job="prodha"}', values: '1x8 _x80'}
      - {series: 'prodha_links_configured{region="east",peer="1",job="prodha"}', values: '2x88'}
    alert_rule_test:
      - alertname: ProdhaQuorumLost
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, job: prodha, region: east}
            exp_annotations:
              summary: "prodha: region east cannot produce with only 1 of its peers answering"
              action: "start the others, or repair the network to them"

  - name: three peers take turns at leading
    interval: 15s
    input_series:
      - {series: 'prodha_elections_won_total{region="east",peer="1",job="prodha"}', values: '0x10 1x10 2x60'}
      - {series: 'prodha_elections_won_total{region="east",peer="2",job="prodha"}', values: '0x12 1x10 2x60'}
      - {series: 'prodha_elections_won_total{region="east",peer="3",job="prodha"}', values: '0x14 1x10 2x60'}
    alert_rule_test:
      - alertname: ProdhaLeaderChanges
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: warning, job: prodha, region: east}
            exp_annotations:
              summary: "prodha: region east changes its leader again and again"
              action: "slow disks, slow links or a starved machine: prodha history, prodha_store_write_seconds_max"

  - name: a producer outside the schedule makes no blocks
    interval: 15s
    input_series:
      - {series: 'prodha_can_produce{region="east",peer="1",job="prodha"}', values: '1x60'}
      - {series: 'prodha_blocks_committed_total{region="east",peer="1",job="prodha"}', values: '7x60'}
      - {series: 'prodha_nodeos_scheduled{region="east",peer="1",job="prodha"}', values: '0x30 1x30'}
    alert_rule_test:
      - {alertname: ProdhaChainStandsStill, eval_time: 7m}
      - {alertname: ProdhaChainStandsStill, eval_time: 10m}
      - alertname: ProdhaChainStandsStill
        eval_time: 14m
        exp_alerts:
          - exp_labels: {severity: critical, job: prodha, region: east}
            exp_annotations:
              summary: "prodha: region east may produce and has committed no block for three minutes"
              action: "look at the nodeos of the peer that leads"

  - name: another nodeos has the key
    interval: 15s
    input_series:
      - {series: 'prodha_nodeos_signed_elsewhere_total{region="east",peer="1",job="prodha"}', values: '0x20 12x20'}
    alert_rule_test:
      - {alertname: ProdhaKeyUsedElsewhere, eval_time: 4m}
      - alertname: ProdhaKeyUsedElsewhere
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, job: prodha, region: east}
            exp_annotations:
              summary: "prodha: the chain has blocks of region east's producer that the group did not commit"
              action: "find the nodeos that has the producer's key and runs without prodha, and stop it"

  - name: two of four are too few, and three of five are enough
    interval: 15s
    input_series:
      - {series: 'prodha_region_active{region="east",peer="1",job="prodha"}', values: '1x40'}
      - {series: 'prodha_region_active{region="east",peer="2",job="prodha"}', values: '1x40'}
      - {series: 'prodha_links_configured{region="east",peer="1",job="prodha"}', values: '3x40'}
      - {series: 'prodha_region_active{region="west",peer="1",job="prodha"}', values: '1x40'}
      - {series: 'prodha_region_active{region="west",peer="2",job="prodha"}', values: '1x40'}
      - {series: 'prodha_region_active{region="west",peer="3",job="prodha"}', values: '1x40'}
      - {series: 'prodha_links_configured{region="west",peer="1",job="prodha"}', values: '4x40'}
    alert_rule_test:
      - alertname: ProdhaQuorumLost
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, job: prodha, region: east}
            exp_annotations:
              summary: "prodha: region east cannot produce with only 2 of its peers answering"
              action: "start the others, or repair the network to them"

  - name: both regions are gone after a switch
    interval: 15s
    input_series:
      - {series: 'prodha_region_active{region="east",peer="1",job="a"}', values: '1x8 0x8 _x80'}
      - {series: 'prodha_region_active{region="west",peer="1",job="b"}', values: '0x8 1x8 _x80'}
    alert_rule_test:
      - alertname: ProdhaActiveRegionSilent
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, job: b, region: west}
            exp_annotations:
              summary: "b: no peer of region west, which was active, answers, and no other region is active"
              action: "prodha status from a machine of another region; if the region is lost, see Documentation/runbooks/region-lost.md"

  - name: a standby sees the empty turns of a pause
    interval: 15s
    input_series:
      - {series: 'prodha_region_active{region="east",peer="1",job="prodha"}', values: '1x40'}
      - {series: 'prodha_region_paused{region="east",peer="1",job="prodha"}', values: '0x4 1x4 0x30'}
      - {series: 'prodha_region_active{region="west",peer="1",job="prodha"}', values: '0x40'}
      - {series: 'prodha_missed_turns_total{region="west",peer="1",job="prodha"}', values: '0x10 2x30'}
    promql_expr_test:
      - expr: count by (region) (ALERTS{alertname="ProdhaTurnMissed"})
        eval_time: 8m
        exp_samples: []

  - name: a standby sees the empty turns of a region that is lost after a pause
    interval: 15s
    input_series:
      - {series: 'prodha_region_active{region="east",peer="1",job="prodha"}', values: '1x8 stale'}
      - {series: 'prodha_region_paused{region="east",peer="1",job="prodha"}', values: '0x2 1x2 0x2 stale'}
      - {series: 'prodha_region_active{region="west",peer="1",job="prodha"}', values: '0x40'}
      - {series: 'prodha_missed_turns_total{region="west",peer="1",job="prodha"}', values: '0x10 2x30'}
    promql_expr_test:
      - expr: count by (region) (ALERTS{alertname="ProdhaTurnMissed"})
        eval_time: 8m
        exp_samples: [{labels: '{region="west"}', value: 1}]

  - name: a remedy names the unit of its own peer
    interval: 15s
    input_series:
      - {series: 'prodha_check_failed{region="east",peer="1",job="prodha",instance="m1",check="running"}', values: '1x80'}
      - {series: 'prodha_check_failed{region="east",peer="2",job="prodha",instance="m2",check="running"}', values: '1x80'}
      - {series: 'prodha_unit_info{region="east",peer="1",job="prodha",instance="m1",unit="prodha@main-1"}', values: '1x80'}
      - {series: 'prodha_unit_info{region="east",peer="2",job="prodha",instance="m2",unit="prodha@main-2"}', values: '1x80'}
    alert_rule_test:
      - alertname: ProdhaPeerStopping
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: warning, job: prodha, instance: m1, region: east, peer: "1", check: running}
            exp_annotations:
              summary: "prodha: peer east/1: shutting down"
              description: "prodha doctor has the finding. Expected: the peer is not shutting down."
              action: "on its machine: systemctl start prodha@main-1"
          - exp_labels: {severity: warning, job: prodha, instance: m2, region: east, peer: "2", check: running}
            exp_annotations:
              summary: "prodha: peer east/2: shutting down"
              description: "prodha doctor has the finding. Expected: the peer is not shutting down."
              action: "on its machine: systemctl start prodha@main-2"

  - name: a snapshot pauses the only spare, and takes longer than is allowed
    interval: 1m
    input_series:
      - {series: 'prodha_is_leader{region="east",peer="1",job="prodha"}', values: '1x140'}
      - {series: 'prodha_check_failed{check="successor",region="east",peer="1",job="prodha"}', values: '1x140'}
      - {series: 'prodha_check_failed{check="nodeos_answers",region="east",peer="2",job="prodha"}', values: '1x120 0x20'}
      - {series: 'prodha_snapshot_pause{region="east",peer="2",job="prodha"}', values: '1x120 0x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS)', eval_time: 119m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="ProdhaNoSuccessor",alertstate="firing"})', eval_time: 125m, exp_samples: [{labels: '{}', value: 1}]}

  - name: only the newest snapshot of a region counts
    interval: 1m
    input_series:
      - {series: 'prodha_kept_snapshot_age_seconds{region="east",peer="1",job="prodha"}', values: '900000+60x60'}
      - {series: 'prodha_kept_snapshot_age_seconds{region="east",peer="2",job="prodha"}', values: '84600+60x60'}
    promql_expr_test:
      - {expr: 'count(ALERTS)', eval_time: 29m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="ProdhaSnapshotOld",alertstate="firing"})', eval_time: 45m, exp_samples: [{labels: '{}', value: 1}]}
