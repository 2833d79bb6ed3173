# Prometheus alerting rules for prodha. Each peer is a target, of a job whose name has "prodha" in it, as in prometheus.yaml beside
# this file; `region`, `peer` and `unit` are labels of the metrics themselves, which `honor_labels` keeps. Each chain has a job of
# its own, so every aggregation and every join keeps the label `job`.
# Scrapes are not taken at one instant, so nothing here fires on a single one: not for two peers that may produce right
# after a change of leader either.
groups:
  - name: prodha
    interval: 15s
    rules:
      # One chain may also be spread over several jobs, such as one for each region. These are the peers of the jobs that have fewer
      # targets than their chain has peers. Each region adds its links and one peer; a region that is not seen counts as one peer.
      - record: prodha:peer_of_partial_job
        expr: group by (job, region, peer) (last_over_time(prodha_region_active[1d]))
              and on (job) count by (job) (last_over_time(up{job=~".*prodha.*"}[1d]))
                < sum by (job) (max by (job, region) (last_over_time(prodha_links_configured[1d])))
                  + max by (job) (last_over_time(prodha_regions_configured[1d])) + 1
      # Such jobs count as one chain, unless two of them have a peer with the same region and id.
      - record: prodha:split_job
        expr: group by (job) (prodha:peer_of_partial_job)
              and on () count(group by (job) (prodha:peer_of_partial_job)) > 1
              unless on () count by (region, peer) (prodha:peer_of_partial_job) > 1
      # The alerts that count peers or regions read these copies, in which the jobs of a split chain have one name.
      - record: prodha:can_produce
        expr: prodha_can_produce unless on (job) prodha:split_job
              or label_replace(prodha_can_produce and on (job) prodha:split_job, "job", "prodha (split)", "", "")
      - record: prodha:links_configured
        expr: prodha_links_configured unless on (job) prodha:split_job
              or label_replace(prodha_links_configured and on (job) prodha:split_job, "job", "prodha (split)", "", "")
      - record: prodha:region_active
        expr: prodha_region_active unless on (job) prodha:split_job
              or label_replace(prodha_region_active and on (job) prodha:split_job, "job", "prodha (split)", "", "")
      - record: prodha:region_paused
        expr: prodha_region_paused unless on (job) prodha:split_job
              or label_replace(prodha_region_paused and on (job) prodha:split_job, "job", "prodha (split)", "", "")
      - record: prodha:last_region_active
        expr: last_over_time(prodha_region_active[1d]) unless on (job) prodha:split_job
              or label_replace(last_over_time(prodha_region_active[1d]) and on (job) prodha:split_job, "job", "prodha (split)", "", "")
      - record: prodha:recent_elections
        expr: increase(prodha_elections_won_total[10m]) unless on (job) prodha:split_job
              or label_replace(increase(prodha_elections_won_total[10m]) and on (job) prodha:split_job, "job", "prodha (split)", "", "")

      - alert: ProdhaNobodyProduces
        expr: max by (job, region) (prodha:region_active) == 1 and sum by (job, region) (prodha:can_produce) == 0
              and max by (job, region) (prodha:region_paused) == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: no peer of region {{ $labels.region }} may produce"
          action: "prodha status says why; see Documentation/runbooks/troubleshooting.md"
      # A target that does not answer has no series at all, so what was known last is asked.
      - alert: ProdhaActiveRegionSilent
        expr: max by (job, region) (prodha:last_region_active) == 1
              unless on (job, region) max by (job, region) (prodha:region_active) >= 0
              unless on (job) max by (job) (prodha:region_active) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: no peer of region {{ $labels.region }}, which was active, answers, and no other region is active"
          action: "prodha status from a machine of another region; if the region is lost, see Documentation/runbooks/region-lost.md"
      - alert: ProdhaQuorumLost
        expr: count by (job, region) (prodha:region_active) <= (max by (job, region) (prodha:links_configured) + 1) / 2
              and on (job, region) max by (job, region) (prodha:region_active) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }} cannot produce with only {{ $value }} of its peers answering"
          action: "start the others, or repair the network to them"
      - alert: ProdhaSeveralMayProduce
        expr: sum by (job, region) (prodha:can_produce) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} peers of region {{ $labels.region }} say that they may produce"
          action: "prodha status; if it stays, stop the block producers"
      - alert: ProdhaSeveralRegionsActive
        expr: count by (job) (max by (job, region) (prodha:region_active) == 1) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} regions are active"
          action: "make all but one standby at once"
      - alert: ProdhaRegionsInConflict
        expr: max by (job, region) (prodha_regions_in_conflict) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }} is active, and another one is too"
          action: "it becomes standby by itself if the other became active later; else neither produces: prodha failover --region NAME --accept-loss says which one continues"
      - alert: ProdhaSwitchOpen
        expr: max by (job, region) (prodha_region_switch_open) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: a switch of region {{ $labels.region }} has begun and not ended"
          action: "prodha status says whose; prodha failover --resume or --rollback ends it"
      - alert: ProdhaOtherRegionSilent
        expr: prodha_regions_heard < prodha_regions_configured
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }} hears {{ $value }} other regions"
          action: "it would not hear that another region has taken over: repair the network, or see api in regions and api.tls.ca_file"
      - alert: ProdhaPaused
        expr: max by (job, region) (prodha_region_paused) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }} is paused"
          action: "prodha status says by whom and why; prodha resume ends it"
      - alert: ProdhaChainStandsStill
        expr: max by (job, region) (prodha_can_produce) == 1
              and max by (job, region) (increase(prodha_blocks_committed_total[3m])) == 0
              unless max by (job, region) (min_over_time(prodha_nodeos_scheduled[3m])) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }} may produce and has committed no block for three minutes"
          action: "look at the nodeos of the peer that leads"
      # A counter sees a turn that was missed between two scrapes, and also while the group had no quorum.
      # A standby counts by the chain, and cannot know that the active region was paused on purpose.
      - alert: ProdhaTurnMissed
        expr: max by (job, region) (increase(prodha_missed_turns_total[10m])) > 0
              unless (max by (job, region) (prodha_region_active) == 0
                and on (job) max by (job) (max_over_time(prodha_region_paused[11m])) == 1
                and on (job) max by (job) (prodha_region_active) == 1)
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }} has seen a whole turn without a block in the last ten minutes"
          action: "prodha doctor says what is wrong now, and prodha history what happened"
      - alert: ProdhaKeyUsedElsewhere
        expr: max by (job, region) (increase(prodha_nodeos_signed_elsewhere_total[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: the chain has blocks of region {{ $labels.region }}'s producer that the group did not commit"
          action: "find the nodeos that has the producer's key and runs without prodha, and stop it"
      - alert: ProdhaPeerDown
        expr: up{job=~".*prodha.*"} == 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.instance }} does not answer"
          action: "the group has one peer less to lose: bring it back"
      # Only a region that keeps snapshots has this series. The timer makes one every six to eight hours.
      - alert: ProdhaSnapshotOld
        expr: min by (job, region) (prodha_kept_snapshot_age_seconds) > 24 * 3600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: the newest snapshot of nodeos in region {{ $labels.region }} is {{ $value | humanizeDuration }} old"
          action: "enable the timer prodha-snapshot@ on each machine with a nodeos; if it is enabled, prodha doctor and its journal say why it makes none"
      - alert: ProdhaLeaderChanges
        expr: sum by (job, region) (prodha:recent_elections) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }} changes its leader again and again"
          action: "slow disks, slow links or a starved machine: prodha history, prodha_store_write_seconds_max"

  # One rule for each check that the peers make; see Documentation/reference/checks.md. They are generated from the table of checks.
  - name: prodha-checks
    interval: 15s
    rules:
# begin of the checks
      - alert: ProdhaTwoGroups
        expr: max by (job, region) (prodha_check_failed{check="one_group"} and on (job, region, peer) prodha_is_leader == 1) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }}: two groups"
          description: "prodha doctor has the finding. Expected: all peers have the data of the same group."
          action: "choose the group that continues; stop the other one's peers, empty their data directories, and start them again"
      - alert: ProdhaPeerRunsTwice
        expr: max by (job, region) (prodha_check_failed{check="one_process"} and on (job, region, peer) prodha_is_leader == 1) == 1
        for: 0s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }}: runs twice"
          description: "prodha doctor has the finding. Expected: no copy of a peer runs beside it."
          action: "on the copy: systemctl disable --now UNIT; stop the copy's nodeos, too (prodha doctor names the unit)"
      - alert: ProdhaNothingProduces
        expr: max by (job, region) (prodha_check_failed{check="region_active"} and on (job, region, peer) prodha_is_leader == 1) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }}: nothing produces"
          description: "prodha doctor has the finding. Expected: a region is active."
          action: "when no other nodeos produces with the key: prodha activate"
      - alert: ProdhaHeadIsOld
        expr: max by (job, region) (prodha_check_failed{check="chain_advances"} and on (job, region, peer) prodha_is_leader == 1) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }}: no recent block"
          description: "prodha doctor has the finding. Expected: the chain's head is recent."
          action: "if the head of a nodeos rises, wait until it has caught up; otherwise check the p2p links of every nodeos, and compare the head with a node outside"
      - alert: ProdhaNoFinality
        expr: max by (job, region) (prodha_check_failed{check="chain_final"} and on (job, region, peer) prodha_is_leader == 1) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }}: no finality"
          description: "prodha doctor has the finding. Expected: blocks become irreversible."
          action: "compare the head with a node outside: the group may be on a fork of its own, or finalizers are down"
      - alert: ProdhaLastTurnEmpty
        expr: max by (job, region) (prodha_check_failed{check="last_turn"} and on (job, region, peer) prodha_is_leader == 1) == 1
        for: 0s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }}: turn missed"
          description: "prodha doctor has the finding. Expected: the chain has kept blocks of the last turn."
          action: "prodha history says why"
      - alert: ProdhaTurnsShort
        expr: max by (job, region) (prodha_check_failed{check="short_turns"} and on (job, region, peer) prodha_is_leader == 1) == 1
        for: 0s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }}: short turns"
          description: "prodha doctor has the finding. Expected: the turns do not lose blocks repeatedly."
          action: "prodha history says why; if the leader's machine is slow or badly linked: prodha transfer"
      - alert: ProdhaProducerNotRegistered
        expr: max by (job, region) (prodha_check_failed{check="producer_registered"} and on (job, region, peer) prodha_is_leader == 1) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }}: not registered"
          description: "prodha doctor has the finding. Expected: the system contract knows the producer."
          action: "correct nodeos.producers, or register it: cleos system regproducer"
      - alert: ProdhaFinalizerSilent
        expr: max by (job, region) (prodha_check_failed{check="finalizer_active"} and on (job, region, peer) prodha_is_leader == 1) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }}: no finalizer"
          description: "prodha doctor has the finding. Expected: the producer's active finalizer key is on a living machine, and votes."
          action: "set nodeos.finalizer in every file, or activate the leader's key: cleos push action eosio actfinkey"
      - alert: ProdhaNoSuccessor
        expr: max by (job, region) (prodha_check_failed{check="successor"} and on (job, region, peer) prodha_is_leader == 1) == 1 unless on (job, region) prodha_snapshot_pause == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }}: no successor"
          description: "prodha doctor has the finding. Expected: a peer besides the leader is ready to take over."
          action: "correct the findings of the followers: prodha doctor"
      - alert: ProdhaSinglePointOfFailure
        expr: max by (job, region) (prodha_check_failed{check="independent"} and on (job, region, peer) prodha_is_leader == 1) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }}: single point of failure"
          description: "prodha doctor has the finding. Expected: no machine has the only finalizer key, or a relay, keosd or broker that the others need."
          action: "give the other machines what only this one has; prodha doctor names it"
      - alert: ProdhaNodeosVersionsDiffer
        expr: max by (job, region) (prodha_check_failed{check="nodeos_versions"} and on (job, region, peer) prodha_is_leader == 1) == 1
        for: 24h
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }}: versions differ"
          description: "prodha doctor has the finding. Expected: all nodeos have the same version."
          action: "finish the upgrade"
      - alert: ProdhaNodeosListsDiffer
        expr: max by (job, region) (prodha_check_failed{check="nodeos_lists"} and on (job, region, peer) prodha_is_leader == 1) == 1
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }}: lists differ"
          description: "prodha doctor has the finding. Expected: all nodeos have the same whitelists and blacklists."
          action: "compare what each nodeos answers at /v1/producer/get_whitelist_blacklist"
      - alert: ProdhaTransactionsLost
        expr: max by (job, region) (prodha_check_failed{check="lost_transactions"} and on (job, region, peer) prodha_is_leader == 1) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }}: transactions lost"
          description: "prodha doctor has the finding. Expected: no record of a forced switch has a transaction that the chain lacks."
          action: "tell their senders, and then run discard-loss; to list them: prodha history --loss"
      - alert: ProdhaReplicationLag
        expr: max by (job, region) (prodha_check_failed{check="replication_lag"} and on (job, region, peer) prodha_is_leader == 1) == 1 unless on (job, region) prodha_snapshot_pause == 1
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }}: replication lag"
          description: "prodha doctor has the finding. Expected: a standby's nodeos has all but the last 20 blocks of the active region."
          action: "a forced switch would lose these blocks; check the p2p links between the regions, and the load of the nodeos"
      - alert: ProdhaSnapshotsFail
        expr: max by (job, region) (prodha_check_failed{check="snapshot_runs"} and on (job, region, peer) prodha_is_leader == 1) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: region {{ $labels.region }}: snapshots fail"
          description: "prodha doctor has the finding. Expected: the last prodha snapshot has not failed on any machine, nor has it refused on all for 16 hours."
          action: "correct that, and give that peer to prodha snapshot"
      - alert: ProdhaPeerStopping
        expr: prodha_check_failed{check="running"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: shutting down"
          description: "prodha doctor has the finding. Expected: the peer is not shutting down."
          action: "on its machine: systemctl start {{ with printf `prodha_unit_info{job=%q,instance=%q}` $labels.job $labels.instance | query }}{{ . | first | label `unit` }}{{ end }}"
      - alert: ProdhaGroupSuperseded
        expr: prodha_check_failed{check="group_current"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: superseded"
          description: "prodha doctor has the finding. Expected: no survivor has continued the group without the peer."
          action: "on its machine: prodha rejoin"
      - alert: ProdhaDiskFull
        expr: prodha_check_failed{check="disk_writes"} == 1
        for: 0s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: disk blocked"
          description: "prodha doctor has the finding. Expected: the disk takes writes."
          action: "on its machine, free some space or repair the disk of data_dir; the peer then continues by itself"
      - alert: ProdhaNoVote
        expr: prodha_check_failed{check="vote"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: no vote"
          description: "prodha doctor has the finding. Expected: the peer's vote counts."
          action: "wait: it gets its vote a few seconds after it has caught up; if not: prodha transfer"
      - alert: ProdhaPeerCutOff
        expr: prodha_check_failed{check="in_quorum"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: cut off"
          description: "prodha doctor has the finding. Expected: the peer follows a leader, or leads a quorum."
          action: "start the other peers, or repair the network to them"
      - alert: ProdhaForbiddenByFile
        expr: prodha_check_failed{check="file_allows"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: file says false"
          description: "prodha doctor has the finding. Expected: the peer's file lets it produce."
          action: "on its machine, write is_active_raft_cluster: true into its file, then: systemctl reload {{ with printf `prodha_unit_info{job=%q,instance=%q}` $labels.job $labels.instance | query }}{{ . | first | label `unit` }}{{ end }}"
      - alert: ProdhaMaintenance
        expr: prodha_check_failed{check="maintenance"} == 1
        for: 12h
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: maintenance"
          description: "prodha doctor has the finding. Expected: the peer is not in maintenance."
          action: "prodha maintenance off {{ $labels.peer }}"
      - alert: ProdhaNoSpareQuorum
        expr: prodha_check_failed{check="spare_quorum"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: too few links"
          description: "prodha doctor has the finding. Expected: the peer has links to a quorum without the leader."
          action: "start the other peers, or repair the network to them"
      - alert: ProdhaLinksDown
        expr: prodha_check_failed{check="peer_links"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: link down"
          description: "prodha doctor has the finding. Expected: the peer has a link to every peer that runs."
          action: "repair the network between them; the reason is in: journalctl -u {{ with printf `prodha_unit_info{job=%q,instance=%q}` $labels.job $labels.instance | query }}{{ . | first | label `unit` }}{{ end }}"
      - alert: ProdhaPeerBehind
        expr: prodha_check_failed{check="log"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: log behind"
          description: "prodha doctor has the finding. Expected: the peer has applied the group's log."
          action: "wait until it has caught up; if this lasts, check its disk and its network"
      - alert: ProdhaProducerUnguarded
        expr: prodha_check_failed{check="producer_guarded"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: unguarded"
          description: "prodha doctor has the finding. Expected: a nodeos is attached, or another producer asks the group before it makes a block."
          action: "add the section nodeos to its file; if another program asks can_produce before each block, start it, or write external_producer_control: true"
      - alert: ProdhaNodeosDown
        expr: prodha_check_failed{check="nodeos_answers"} == 1 unless on (job, region, peer) prodha_snapshot_pause == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: nodeos down"
          description: "prodha doctor has the finding. Expected: nodeos answers."
          action: "prodha status says why nodeos is down, and names the command"
      - alert: ProdhaNodeosWrong
        expr: prodha_check_failed{check="nodeos_fits"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: wrong nodeos"
          description: "prodha doctor has the finding. Expected: nodeos is of a supported version, is on the chain of the group and of the active region, and accepts its blocks."
          action: "correct nodeos.http or nodeos.producers, or run Spring 1.x, Leap 4 or Leap 5"
      - alert: ProdhaNodeosDiverged
        expr: prodha_check_failed{check="nodeos_branch"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: diverged"
          description: "prodha doctor has the finding. Expected: nodeos is on the group's branch."
          action: "if this lasts: prodha reinit {{ $labels.region }}/{{ $labels.peer }}"
      - alert: ProdhaNodeosBehind
        expr: prodha_check_failed{check="nodeos_head"} == 1 unless on (job, region, peer) prodha_snapshot_pause == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: nodeos behind"
          description: "prodha doctor has the finding. Expected: nodeos is at the chain's head."
          action: "wait until nodeos has caught up; if this lasts, check its p2p links and its load; if it has reached a pause_at_block, which is not supported (use prodha pause), call its /v1/producer/resume; if its head stands still for another reason: prodha restart {{ $labels.region }}/{{ $labels.peer }}, and if that does not help: prodha reinit {{ $labels.region }}/{{ $labels.peer }}"
      - alert: ProdhaP2PNodeUnreached
        expr: prodha_check_failed{check="p2p_node"} == 1 unless on (job, region, peer) prodha_snapshot_pause == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: p2p port closed"
          description: "prodha doctor has the finding. Expected: the gate reaches nodeos's p2p port."
          action: "on its machine, write nodeos's p2p-listen-endpoint into nodeos.p2p.node in its file, then: systemctl restart {{ with printf `prodha_unit_info{job=%q,instance=%q}` $labels.job $labels.instance | query }}{{ . | first | label `unit` }}{{ end }}"
      - alert: ProdhaNoP2PLinks
        expr: prodha_check_failed{check="p2p_links"} == 1 unless on (job) prodha_snapshot_pause == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: no p2p link"
          description: "prodha doctor has the finding. Expected: nodeos has p2p links that need no other peer."
          action: "list nodes outside the group in nodeos.p2p.peers, with: prodha config edit"
      - alert: ProdhaP2PPeerDown
        expr: prodha_check_failed{check="p2p_peers"} == 1 unless on (job) prodha_snapshot_pause == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: p2p peer down"
          description: "prodha doctor has the finding. Expected: all of nodeos.p2p.peers are linked."
          action: "start that node, or repair the network to it. Only if a node outside the group is gone for good, take it out of nodeos.p2p.peers, with: prodha config edit. If that node closes the link, raise its max-clients and p2p-max-nodes-per-host; if the local nodeos does, give it max-clients = 0"
      - alert: ProdhaNodeForked
        expr: prodha_check_failed{check="p2p_fork"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: forked node"
          description: "prodha doctor has the finding. Expected: no node has other irreversible blocks than nodeos."
          action: "such a node never returns to the chain by itself, and transactions with its reference blocks are refused. If prodha guards it, give its peer to prodha reinit; otherwise start it from a snapshot of this chain. After a forced switch, first see in prodha status which branch is the chain"
      - alert: ProdhaLinkPastGate
        expr: prodha_check_failed{check="p2p_gate"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: link past gate"
          description: "prodha doctor has the finding. Expected: nodeos has no p2p link past the gate."
          action: "on its machine, stop a node that dials nodeos's own p2p port, or give it the gate's address. Otherwise let nodeos listen for p2p on loopback only, remove p2p-peer-address from nodeos's file and command line, and restart nodeos"
      - alert: ProdhaSignerFails
        expr: prodha_check_failed{check="signer"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: cannot sign"
          description: "prodha doctor has the finding. Expected: every key of the signer makes a test signature."
          action: "start keosd or unlock its wallet, as prodha doctor says; or on its machine, correct nodeos.signer in its file, then: systemctl reload {{ with printf `prodha_unit_info{job=%q,instance=%q}` $labels.job $labels.instance | query }}{{ . | first | label `unit` }}{{ end }}"
      - alert: ProdhaWrongKey
        expr: prodha_check_failed{check="producer_key"} == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: wrong key"
          description: "prodha doctor has the finding. Expected: the signer's keys satisfy the producer's block signing authority, as scheduled and as registered."
          action: "on its machine, put the private key into a file, and run: prodha key add KEY_FILE --config its file (with --force if no peer has the key). By hand: add that key to nodeos.signer.keys in its file (public_key and key_file), then: systemctl reload {{ with printf `prodha_unit_info{job=%q,instance=%q}` $labels.job $labels.instance | query }}{{ . | first | label `unit` }}{{ end }}; if nodeos has no signature-provider for it, copy its KEOSD line with that key, and restart nodeos"
      - alert: ProdhaFinalizerKey
        expr: prodha_check_failed{check="finalizer_key"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: finalizer key"
          description: "prodha doctor has the finding. Expected: the file names nodeos's finalizer key, which is registered, and which no other peer or nodeos has."
          action: "give each nodeos a key of its own, and register it: cleos push action eosio regfinkey"
      - alert: ProdhaFinalizerActivation
        expr: prodha_check_failed{check="finalizer_activation"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: cannot activate"
          description: "prodha doctor has the finding. Expected: nodeos and the chain would accept the transaction that activates the finalizer key."
          action: "give the account of nodeos.finalizer CPU, NET and the permission for actfinkey; prodha doctor says which"
      - alert: ProdhaNoFinalizerVotes
        expr: prodha_check_failed{check="finalizer_votes"} == 1 unless on (job, region, peer) prodha_snapshot_pause == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: no votes arrive"
          description: "prodha doctor has the finding. Expected: the other finalizers' votes arrive."
          action: "link nodeos to nodes that pass votes on, which need vote-threads"
      - alert: ProdhaClockOff
        expr: prodha_check_failed{check="clock"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: clock off"
          description: "prodha doctor has the finding. Expected: the clock is within 250 ms of most peers' clocks."
          action: "on its machine: timedatectl set-ntp true"
      - alert: ProdhaNodeosUnwell
        expr: prodha_check_failed{check="nodeos_obeys"} == 1 unless on (job, region, peer) prodha_snapshot_pause == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: nodeos stuck"
          description: "prodha doctor has the finding. Expected: nodeos pauses and produces on request."
          action: "on its machine, read nodeos's log; if it hangs: prodha restart {{ $labels.region }}/{{ $labels.peer }}"
      - alert: ProdhaProductionTestFailed
        expr: prodha_check_failed{check="production_test"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: test failed"
          description: "prodha doctor has the finding. Expected: nodeos asks for the right signature in a slot of the producer."
          action: "on its machine, check producer-name and signature-provider in nodeos's config.ini, and restart nodeos"
      - alert: ProdhaDiskSlow
        expr: prodha_check_failed{check="disk_speed"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: disk slow"
          description: "prodha doctor has the finding. Expected: the store's writes take less than 400 ms, so that a commit fits into a slot."
          action: "on its machine, take other load off the disk of data_dir, or move that folder to a faster disk"
      - alert: ProdhaDiskNearlyFull
        expr: prodha_check_failed{check="disk_space"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: disk nearly full"
          description: "prodha doctor has the finding. Expected: the disks of data_dir and of nodeos are more than five percentage points below the share at which nodeos stops, or as far from its absolute limit as nodeos demands."
          action: "free some space on that disk"
      - alert: ProdhaStateNearlyFull
        expr: prodha_check_failed{check="state_space"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: state nearly full"
          description: "prodha doctor has the finding. Expected: nodeos's state database has a tenth of its size free, besides its guard."
          action: "on its machine, raise chain-state-db-size-mb in nodeos's config.ini, and restart nodeos"
      - alert: ProdhaStopTimeoutShort
        expr: prodha_check_failed{check="stop_timeout"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: stop too short"
          description: "prodha doctor has the finding. Expected: systemd gives nodeos the time to write its state at 100 MB/s when it is stopped."
          action: "on its machine, set TimeoutStopSec=infinity in nodeos's unit"
      - alert: ProdhaCertificateExpires
        expr: prodha_check_failed{check="certificates"} == 1
        for: 0s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: certificate"
          description: "prodha doctor has the finding. Expected: the certificates and their authorities are valid for 14 more days."
          action: "make new ones with prodha certificate, install them on its machine, then: systemctl reload {{ with printf `prodha_unit_info{job=%q,instance=%q}` $labels.job $labels.instance | query }}{{ . | first | label `unit` }}{{ end }}"
      - alert: ProdhaAutomaticReboot
        expr: prodha_check_failed{check="reboots"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: reboots itself"
          description: "prodha doctor has the finding. Expected: unattended-upgrades does not reboot the machine."
          action: "on its machine, set Unattended-Upgrade::Automatic-Reboot to false in /etc/apt, and reboot one machine at a time yourself"
      - alert: ProdhaFilesDiffer
        expr: prodha_check_failed{check="files"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: files differ"
          description: "prodha doctor has the finding. Expected: what runs is what the files say."
          action: "prodha validate, then systemctl reload {{ with printf `prodha_unit_info{job=%q,instance=%q}` $labels.job $labels.instance | query }}{{ . | first | label `unit` }}{{ end }}, or restart where the finding says so"
      - alert: ProdhaQueueFailing
        expr: prodha_check_failed{check="queue"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: peer {{ $labels.region }}/{{ $labels.peer }}: queue fails"
          description: "prodha doctor has the finding. Expected: the message queue can be consumed."
          action: "start the broker, or correct the keys under amqp in its file"
# end of the checks
