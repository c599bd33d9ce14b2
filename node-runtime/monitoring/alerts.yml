# Alert rules for Prometheus. The job `baton` scrapes the nodes at their API address, path /metrics. A job whose name begins with `baton-clusters` scrapes
# a cluster at the control plane, path /v1/networks/NETWORK/clusters/CLUSTER/metrics, with an operator token of the role viewer.
# A network without a control plane has no such job.
#
# A failed scrape ends every series of its target, and a rule without its series is silent. So the group baton-scrape reports what is not seen, and a
# rule with `for` reads last_over_time(): otherwise each failed scrape would begin its wait anew.
groups:
  - name: baton-scrape
    rules:
      - alert: BatonNodeDown
        expr: up{job="baton"} == 0 or (up{job="baton"} unless on (job, instance) baton_height)
        for: 30s
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} does not answer with its metrics: its alerts are not seen, and its cluster may be unable to fail over"
          remedy: "restart the node; if it runs, the page Targets of Prometheus shows the error. baton explain CLUSTER shows whether the cluster can still fail over"
      - alert: BatonNoNodeScraped
        expr: absent(baton_height{job="baton"})
        for: 1m
        labels: { severity: warn }
        annotations:
          summary: "Prometheus has the metrics of no node: all nodes are down, or none of their alerts is seen"
          remedy: "run baton status; if the nodes run, check the job baton on the page Targets of Prometheus: its name, its token and its certificates"
      - alert: BatonClusterNotScraped
        expr: up{job=~"baton-clusters.*"} == 0 or (up{job=~"baton-clusters.*"} unless on (job, instance) baton_cluster_can_fail_over) or (absent(up{job=~"baton-clusters.*"}) and on () last_over_time(baton_authority_connected[5m]))
        for: 1m
        labels: { severity: warn }
        annotations:
          summary: "Prometheus lacks the metrics of a cluster from the control plane: nobody sees whether the cluster can fail over"
          remedy: "the page Targets of Prometheus shows the error of the job baton-clusters. After 401, replace its token; otherwise run baton control-plane check"
      - alert: BatonScrapesFail
        expr: changes(up{job=~"baton|baton-clusters.*"}[15m]) >= 6
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} answers only some scrapes: it restarts often or is overloaded, and its alerts may be late"
          remedy: "read its log, and the error on the page Targets of Prometheus"
      - alert: BatonTargetGone
        expr: count by (job) (up{job=~"baton|baton-clusters.*"} offset 1h) unless count by (job) (up) >= count by (job) (up offset 1h)
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "the job {{ $labels.job }} has fewer targets than an hour ago: the alerts of the missing ones are not seen"
          remedy: "check the configuration or the service discovery of Prometheus. If the target was removed on purpose, this alert ends within the hour"
  - name: baton-engine
    rules:
      - alert: BatonValidatorUnknown
        expr: max by (instance) (baton_engine_ready) unless max by (instance) (baton_engine_voting)
        for: 30s
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} cannot tell whether its cluster votes in the chain of its engine"
          remedy: "run baton status at another node of the cluster, and read the log of the engine"
      - alert: BatonValidatorMissesBlocks
        expr: max by (instance) (baton_engine_missed_blocks) >= 5
        labels: { severity: warn }
        annotations:
          summary: "{{ $value }} of the last 100 blocks lack the vote of the validator of {{ $labels.instance }}"
          remedy: "if the master has not changed, check the load of its host, and the peers of its engine"
  - name: baton-node
    rules:
      # Made from the table of alerts (docs/reference/alerts.md in the manual).
      - alert: BatonNodeAlert
        expr: max by (instance, code) (baton_alert{job="baton",code!~"activation-stuck|archive-stuck|block-damaged|catch-up-stuck|direct-link-stuck|history-stuck|members-stuck|missed-blocks|needs-every-node|paused|relay-stuck|renewal-stuck|repair-stuck|retention-stuck|snapshot-stuck|timing-tight|upkeep-stuck|votes-unknown|webhook-stuck"}) == 1
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} reports the alert {{ $labels.code }}"
          remedy: "baton status --json --url {{ $labels.instance }} shows the reason, baton explain CLUSTER whether its cluster can still fail over"
      - alert: BatonNodeAlert
        expr: max by (instance, code) (last_over_time(baton_alert{code=~"activation-stuck|archive-stuck|catch-up-stuck|direct-link-stuck|directory-stuck|history-stuck|members-stuck|needs-every-node|relay-stuck|renewal-stuck|repair-stuck|retention-stuck|snapshot-stuck|upkeep-stuck|webhook-stuck"}[5m])) == 1
        for: 1m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} reports the alert {{ $labels.code }}"
          remedy: "baton status --json --url {{ $labels.instance }} shows the reason, baton explain CLUSTER whether its cluster can still fail over"
      - alert: BatonNodeAlert
        expr: max by (instance, code) (last_over_time(baton_alert{code=~"timing-tight"}[5m])) == 1
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} reports the alert {{ $labels.code }}"
          remedy: "baton status --json --url {{ $labels.instance }} shows the reason, baton explain CLUSTER whether its cluster can still fail over"
      # End of the made rules.
      - alert: BatonBlockDamaged
        expr: increase(baton_damaged_blocks_total[1h]) > 0 or baton_damaged_blocks > 0
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} has found damage in its stored blocks: it fetches them again, but its disk may be failing"
          remedy: "check the disk; baton status --url {{ $labels.instance }} shows whether a block is still damaged"
      - alert: BatonNodeStalled
        expr: last_over_time(baton_stalled[5m]) == 1
        for: 5s
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} is master, but its sync set does not acknowledge its records: its cluster does not vote"
          remedy: "baton status names the nodes that it waits for: check their links and disks; with durability = required the cluster waits until a standby is back"
      - alert: BatonChainStands
        expr: increase(baton_height[5m]) == 0 unless on (job, instance) last_over_time(baton_block_due[5m]) == 0
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} has executed no block for five minutes: the chain may have stopped, or this node is cut off from it"
          remedy: "baton status names the members that do not vote, baton explain CLUSTER says what each of them lacks"
      - alert: BatonAuthorityUnreachable
        expr: last_over_time(baton_authority_connected[5m]) == 0
        for: 1m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} cannot reach the control plane: a failover may have to wait"
          remedy: "check the outgoing connections of this host"
      - alert: BatonArbiterUnreachable
        expr: last_over_time(baton_arbiter_reachable[5m]) == 0
        for: 1m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} cannot reach the arbiter of its cluster: a failover may have to wait"
          remedy: "baton status --json shows the kind of arbiter: check the connection to the control plane (edge) or to the other nodes (majority)"
      - alert: BatonSlowDisk
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(baton_commit_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: "one commit in a hundred takes more than 0.1 s on {{ $labels.instance }}: a master with a stalled disk resigns"
          remedy: "check the disk of this host, and what else uses it"
      - alert: BatonDiskFills
        expr: predict_linear(baton_disk_free_bytes[6h], 86400) < 0
        for: 30m
        labels: { severity: warn }
        annotations:
          summary: "at the current rate the disk of {{ $labels.instance }} is full within a day: the node then takes no new transactions"
          remedy: "free space on the disk of its data folder, use a larger disk, or let the node drop old blocks"
      - alert: BatonLogLinesDropped
        expr: increase(baton_output_dropped_lines_total[10m]) > 0
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} drops lines of its {{ $labels.output }}: the node runs on, but its log has gaps"
          remedy: "free space on the disk of the log, or start the program that reads it"
      - alert: BatonApiCertificateExpires
        expr: (baton_api_certificate_expires_seconds > 0) - time() < 7 * 86400
        labels: { severity: warn }
        annotations:
          summary: "the TLS certificate of the API of {{ $labels.instance }} expires within a week: clients will then refuse the node"
          remedy: "check the program that renews it; the node reads the new files by itself, and its log has api-files-refused if it cannot"
      - alert: BatonClockOff
        expr: abs(last_over_time(baton_clock_ahead_seconds[5m])) > 60
        for: 1m
        labels: { severity: warn }
        annotations:
          summary: "the clock of {{ $labels.instance }} is {{ $value }} s off: its log has wrong times, and from 300 s on its certificate is not renewed"
          remedy: "correct the clock of the host, and check its time service"
      - alert: BatonProcessStalls
        expr: increase(baton_stall_seconds_count[10m]) > 2
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} has stalled several times in ten minutes: after a long stall its cluster switches to another master"
          remedy: "give the host more CPU, memory or disk speed; a new network can use slower timing (preset metro or wan)"
      - alert: BatonEvidence
        # increase() alone misses what was counted while the node was not scraped.
        expr: increase(baton_evidence_total[10m]) > 0 or (baton_evidence_total > 0 unless baton_evidence_total == last_over_time(baton_evidence_total[1d] offset 10m))
        labels: { severity: warn }
        annotations:
          summary: "a master of {{ $labels.cluster }} has signed two conflicting messages: the cluster counts as faulty"
          remedy: "inform that member: its master runs twice or is compromised"
  - name: baton-cluster
    rules:
      - alert: BatonCannotFailOver
        expr: last_over_time(baton_cluster_can_fail_over[5m]) == 0
        for: 1m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.cluster }} cannot fail over: if its master died now, the cluster would stop voting"
          remedy: "baton explain {{ $labels.cluster }} shows what is missing"
      - alert: BatonMasterSilent
        expr: baton_cluster_master_heard_seconds > 10
        labels: { severity: warn }
        annotations:
          summary: "the control plane has not heard the master of {{ $labels.cluster }} for {{ $value }} s: the cluster may not be voting"
          remedy: "baton explain {{ $labels.cluster }} shows why no other node has taken over"
      - alert: BatonMasterUnheard
        expr: baton_cluster_epoch unless baton_cluster_master_heard_seconds
        for: 1m
        labels: { severity: warn }
        annotations:
          summary: "the control plane has not heard the master of {{ $labels.cluster }} since it started: the cluster may not be voting"
          remedy: "baton explain {{ $labels.cluster }} shows why no other node has taken over"
      - alert: BatonClusterFrozen
        expr: baton_cluster_frozen == 1
        labels: { severity: warn }
        annotations:
          summary: "the registry of {{ $labels.cluster }} is frozen: the master continues, but no other node can take over"
          remedy: "baton explain {{ $labels.cluster }} names the nodes that the registry waits for: start them, or switch them off and run baton fence"
      - alert: BatonRecovering
        expr: last_over_time(baton_cluster_recovering[5m]) == 1
        for: 2m
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.cluster }} lacks a log and does not vote until it has recovered"
          remedy: "baton explain {{ $labels.cluster }} shows what the recovery waits for"
      - alert: BatonOrderWaits
        expr: last_over_time(baton_cluster_orders[5m]) > 0
        for: 1m
        labels: { severity: warn }
        annotations:
          summary: "the master of {{ $labels.cluster }} must be replaced, but no other node can take over: it stays master"
          remedy: "bring a standby back: baton explain {{ $labels.cluster }} shows what is missing"
      - alert: BatonPausedForLong
        expr: last_over_time(baton_cluster_paused[5m]) == 1
        for: 4h
        labels: { severity: warn }
        annotations:
          summary: "switches of {{ $labels.cluster }} have been paused for four hours: if its master fails, no other node takes over"
          remedy: "end the pause if it is not needed: baton resume {{ $labels.cluster }}"
      - alert: BatonNodesBarred
        expr: last_over_time(baton_cluster_barred_nodes[5m]) > 0
        for: 1h
        labels: { severity: warn }
        annotations:
          summary: "{{ $value }} node(s) of {{ $labels.cluster }} are quarantined from election"
          remedy: "baton explain {{ $labels.cluster }} shows the reason; baton clear NODE lifts a bar"
      - alert: BatonFlapping
        expr: increase(baton_cluster_epoch[1h]) > 4
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.cluster }} has begun {{ $value }} epochs within an hour: its master changes or restarts often"
          remedy: "baton events {{ $labels.cluster }} shows the reason of each switch"
  # Only these rules page: one for each cause, whatever the number of nodes. baton:page_due is the time at which a cause pages. Of causes that begin
  # within about three minutes, only the one that is due first pages.
  - name: baton-pages
    rules:
      - record: baton:page_due
        expr: (max(baton:page_due{cause="BatonSafetyAtRisk"}) or vector(time() + 0)) and on () (ALERTS{alertstate="firing",alertname=~"Baton(Evidence)"} or ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"identity-in-use|owner-key-claimed|recovery-fallback|revoked-master|signed-twice|token-conflict"})
        labels: { cause: BatonSafetyAtRisk }
      - record: baton:sign_due
        expr: (max by (instance, cluster, code) (last_over_time(baton:sign_due{cause="BatonSafetyAtRisk"}[2m])) or max by (instance, cluster, code) (ALERTS{alertstate="firing",alertname=~"Baton(Evidence)"} or ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"identity-in-use|owner-key-claimed|recovery-fallback|revoked-master|signed-twice|token-conflict"}) * time() + 0) and max by (instance, cluster, code) (ALERTS{alertstate="firing",alertname=~"Baton(Evidence)"} or ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"identity-in-use|owner-key-claimed|recovery-fallback|revoked-master|signed-twice|token-conflict"})
        labels: { cause: BatonSafetyAtRisk }
      - record: baton:page_due
        expr: (max(baton:page_due{cause="BatonDiskFull"}) or vector(time() + 11)) and on () (ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"disk-full|disk-stopped"})
        labels: { cause: BatonDiskFull }
      - record: baton:sign_due
        expr: (max by (instance, cluster) (last_over_time(baton:sign_due{cause="BatonDiskFull"}[2m])) or max by (instance, cluster) (ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"disk-full|disk-stopped"}) * time() + 11) and max by (instance, cluster) (ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"disk-full|disk-stopped"})
        labels: { cause: BatonDiskFull }
      - record: baton:page_due
        expr: (max(baton:page_due{cause="BatonResultsDiffer"}) or vector(time() + 12)) and on () (ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"differs-from-master|differs-from-network|history-differs"})
        labels: { cause: BatonResultsDiffer }
      - record: baton:sign_due
        expr: (max by (instance, cluster) (last_over_time(baton:sign_due{cause="BatonResultsDiffer"}[2m])) or max by (instance, cluster) (ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"differs-from-master|differs-from-network|history-differs"}) * time() + 12) and max by (instance, cluster) (ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"differs-from-master|differs-from-network|history-differs"})
        labels: { cause: BatonResultsDiffer }
      - record: baton:page_due
        expr: (max(baton:page_due{cause="BatonPartition"}) or vector(time() + 13)) and on () (ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"cut-off|side-lost|split"})
        labels: { cause: BatonPartition }
      - record: baton:sign_due
        expr: (max by (instance, cluster) (last_over_time(baton:sign_due{cause="BatonPartition"}[2m])) or max by (instance, cluster) (ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"cut-off|side-lost|split"}) * time() + 13) and max by (instance, cluster) (ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"cut-off|side-lost|split"})
        labels: { cause: BatonPartition }
      - record: baton:page_due
        expr: (max(baton:page_due{cause="BatonChainStalled"}) or vector(time() + 29)) and on () (ALERTS{alertstate="firing",alertname=~"Baton(ChainStands)"} or ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"chain-stands|no-quorum"})
        labels: { cause: BatonChainStalled }
      - record: baton:sign_due
        expr: (max by (instance, cluster) (last_over_time(baton:sign_due{cause="BatonChainStalled"}[2m])) or max by (instance, cluster) (ALERTS{alertstate="firing",alertname=~"Baton(ChainStands)"} or ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"chain-stands|no-quorum"}) * time() + 29) and max by (instance, cluster) (ALERTS{alertstate="firing",alertname=~"Baton(ChainStands)"} or ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"chain-stands|no-quorum"})
        labels: { cause: BatonChainStalled }
      - record: baton:page_due
        expr: (max(baton:page_due{cause="BatonVoteLost"}) or vector(time() + 30)) and on () (ALERTS{alertstate="firing",alertname=~"Baton(MasterSilent|MasterUnheard|NodeStalled|Recovering|ValidatorUnknown)"} or ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"engine-stalled|former-member|no-master|not-voting|out-of-set|recovering|recovery-stuck|returning|signs-nothing|stalled"})
        labels: { cause: BatonVoteLost }
      - record: baton:sign_due
        expr: (max by (instance, cluster) (last_over_time(baton:sign_due{cause="BatonVoteLost"}[2m])) or max by (instance, cluster) (ALERTS{alertstate="firing",alertname=~"Baton(MasterSilent|MasterUnheard|NodeStalled|Recovering|ValidatorUnknown)"} or ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"engine-stalled|former-member|no-master|not-voting|out-of-set|recovering|recovery-stuck|returning|signs-nothing|stalled"}) * time() + 30) and max by (instance, cluster) (ALERTS{alertstate="firing",alertname=~"Baton(MasterSilent|MasterUnheard|NodeStalled|Recovering|ValidatorUnknown)"} or ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"engine-stalled|former-member|no-master|not-voting|out-of-set|recovering|recovery-stuck|returning|signs-nothing|stalled"})
        labels: { cause: BatonVoteLost }
      - record: baton:page_due
        expr: (max(baton:page_due{cause="BatonArbiterLost"}) or vector(time() + 55)) and on () (ALERTS{alertstate="firing",alertname=~"Baton(ClusterFrozen)"} or ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"authority-down|cluster-frozen|no-majority"})
        labels: { cause: BatonArbiterLost }
      - record: baton:sign_due
        expr: (max by (instance, cluster) (last_over_time(baton:sign_due{cause="BatonArbiterLost"}[2m])) or max by (instance, cluster) (ALERTS{alertstate="firing",alertname=~"Baton(ClusterFrozen)"} or ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"authority-down|cluster-frozen|no-majority"}) * time() + 55) and max by (instance, cluster) (ALERTS{alertstate="firing",alertname=~"Baton(ClusterFrozen)"} or ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"authority-down|cluster-frozen|no-majority"})
        labels: { cause: BatonArbiterLost }
      - record: baton:page_due
        expr: (max(baton:page_due{cause="BatonNotMonitored"}) or vector(time() + 57)) and on () (ALERTS{alertstate="firing",alertname=~"Baton(ClusterNotScraped|NoNodeScraped)"})
        labels: { cause: BatonNotMonitored }
      - record: baton:sign_due
        expr: (max by (instance, cluster) (last_over_time(baton:sign_due{cause="BatonNotMonitored"}[2m])) or max by (instance, cluster) (ALERTS{alertstate="firing",alertname=~"Baton(ClusterNotScraped|NoNodeScraped)"}) * time() + 57) and max by (instance, cluster) (ALERTS{alertstate="firing",alertname=~"Baton(ClusterNotScraped|NoNodeScraped)"})
        labels: { cause: BatonNotMonitored }
      - record: baton:page_due
        expr: (max(baton:page_due{cause="BatonRedundancyLost"}) or vector(time() + 112)) and on () (ALERTS{alertstate="firing",alertname=~"Baton(CannotFailOver|OrderWaits)"} or ALERTS{alertstate="firing",alertname="BatonNodeAlert",code!~"identity-in-use|owner-key-claimed|recovery-fallback|revoked-master|signed-twice|token-conflict|disk-full|disk-stopped|differs-from-master|differs-from-network|history-differs|cut-off|side-lost|split|chain-stands|no-quorum|engine-stalled|former-member|no-master|not-voting|out-of-set|recovering|recovery-stuck|returning|signs-nothing|stalled|authority-down|cluster-frozen|no-majority|application-missing|backup-old|certificate-expires|clock-off|date-wrong|disk-fills|last-copy|program-old|activation-stuck|api-name-unknown|archive-gap|archive-stuck|catch-up-stuck|direct-link-stuck|directory-stuck|history-stuck|key-shares|members-stuck|memory-short|module-ended-node|needs-every-node|relay-stuck|renewal-stuck|repair-stuck|retention-stuck|slow-node|snapshot-stuck|state-repaired|timing-tight|upkeep-stuck|webhook-stuck"})
        labels: { cause: BatonRedundancyLost }
      - record: baton:sign_due
        expr: (max by (instance, cluster, code) (last_over_time(baton:sign_due{cause="BatonRedundancyLost"}[2m])) or max by (instance, cluster, code) (ALERTS{alertstate="firing",alertname=~"Baton(CannotFailOver|OrderWaits)"} or ALERTS{alertstate="firing",alertname="BatonNodeAlert",code!~"identity-in-use|owner-key-claimed|recovery-fallback|revoked-master|signed-twice|token-conflict|disk-full|disk-stopped|differs-from-master|differs-from-network|history-differs|cut-off|side-lost|split|chain-stands|no-quorum|engine-stalled|former-member|no-master|not-voting|out-of-set|recovering|recovery-stuck|returning|signs-nothing|stalled|authority-down|cluster-frozen|no-majority|application-missing|backup-old|certificate-expires|clock-off|date-wrong|disk-fills|last-copy|program-old|activation-stuck|api-name-unknown|archive-gap|archive-stuck|catch-up-stuck|direct-link-stuck|directory-stuck|history-stuck|key-shares|members-stuck|memory-short|module-ended-node|needs-every-node|relay-stuck|renewal-stuck|repair-stuck|retention-stuck|slow-node|snapshot-stuck|state-repaired|timing-tight|upkeep-stuck|webhook-stuck"}) * time() + 112) and max by (instance, cluster, code) (ALERTS{alertstate="firing",alertname=~"Baton(CannotFailOver|OrderWaits)"} or ALERTS{alertstate="firing",alertname="BatonNodeAlert",code!~"identity-in-use|owner-key-claimed|recovery-fallback|revoked-master|signed-twice|token-conflict|disk-full|disk-stopped|differs-from-master|differs-from-network|history-differs|cut-off|side-lost|split|chain-stands|no-quorum|engine-stalled|former-member|no-master|not-voting|out-of-set|recovering|recovery-stuck|returning|signs-nothing|stalled|authority-down|cluster-frozen|no-majority|application-missing|backup-old|certificate-expires|clock-off|date-wrong|disk-fills|last-copy|program-old|activation-stuck|api-name-unknown|archive-gap|archive-stuck|catch-up-stuck|direct-link-stuck|directory-stuck|history-stuck|key-shares|members-stuck|memory-short|module-ended-node|needs-every-node|relay-stuck|renewal-stuck|repair-stuck|retention-stuck|slow-node|snapshot-stuck|state-repaired|timing-tight|upkeep-stuck|webhook-stuck"})
        labels: { cause: BatonRedundancyLost }
      - record: baton:page_due
        expr: (max(baton:page_due{cause="BatonDeadlineNear"}) or vector(time() + 114)) and on () (ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"application-missing|backup-old|certificate-expires|clock-off|date-wrong|disk-fills|last-copy|program-old"})
        labels: { cause: BatonDeadlineNear }
      - record: baton:page_again
        expr: (min by (cause) (baton:sign_due <= time() > on (cause) group_left () ((baton:page_again or baton:page_due) + 180)) or baton:page_again) and baton:page_due
      - alert: BatonSafetyAtRisk
        expr: max(baton:page_due{cause="BatonSafetyAtRisk"}) <= time() or (count_values("again", baton:page_again{cause="BatonSafetyAtRisk"}) and on () baton:sign_due{cause="BatonSafetyAtRisk"} >= scalar(baton:page_again{cause="BatonSafetyAtRisk"}) <= time())
        labels: { severity: page }
        annotations:
          summary: "a key may be in use twice, or a member may contradict a vote"
          remedy: "run baton status, and follow its line To do. The alerts with the severity warn name the nodes"
      - alert: BatonDiskFull
        expr: max(baton:page_due{cause="BatonDiskFull"}) <= time() unless on () (scalar(baton:page_due{cause="BatonDiskFull"}) - last_over_time(baton:page_due{cause!~"BatonDiskFull|BatonRedundancyLost|BatonDeadlineNear"}[2m]) > 0 < 191) or (count_values("again", baton:page_again{cause="BatonDiskFull"}) and on () baton:sign_due{cause="BatonDiskFull"} >= scalar(baton:page_again{cause="BatonDiskFull"}) <= time() unless on () (scalar(baton:page_again{cause="BatonDiskFull"}) - last_over_time(baton:page_due{cause!~"BatonDiskFull|BatonRedundancyLost|BatonDeadlineNear"}[2m]) > 0 < 191))
        labels: { severity: page }
        annotations:
          summary: "the disk of a node is full: it refuses transactions, or has stopped"
          remedy: "run baton status, and follow its line To do. The alerts with the severity warn name the nodes"
      - alert: BatonResultsDiffer
        expr: max(baton:page_due{cause="BatonResultsDiffer"}) <= time() unless on () (scalar(baton:page_due{cause="BatonResultsDiffer"}) - last_over_time(baton:page_due{cause!~"BatonResultsDiffer|BatonRedundancyLost|BatonDeadlineNear"}[2m]) > 0 < 192) or (count_values("again", baton:page_again{cause="BatonResultsDiffer"}) and on () baton:sign_due{cause="BatonResultsDiffer"} >= scalar(baton:page_again{cause="BatonResultsDiffer"}) <= time() unless on () (scalar(baton:page_again{cause="BatonResultsDiffer"}) - last_over_time(baton:page_due{cause!~"BatonResultsDiffer|BatonRedundancyLost|BatonDeadlineNear"}[2m]) > 0 < 192))
        labels: { severity: page }
        annotations:
          summary: "nodes have different results or histories"
          remedy: "run baton status, and follow its line To do. The alerts with the severity warn name the nodes"
      - alert: BatonPartition
        expr: max(baton:page_due{cause="BatonPartition"}) <= time() unless on () (scalar(baton:page_due{cause="BatonPartition"}) - last_over_time(baton:page_due{cause!~"BatonPartition|BatonRedundancyLost|BatonDeadlineNear"}[2m]) > 0 < 193) or (count_values("again", baton:page_again{cause="BatonPartition"}) and on () baton:sign_due{cause="BatonPartition"} >= scalar(baton:page_again{cause="BatonPartition"}) <= time() unless on () (scalar(baton:page_again{cause="BatonPartition"}) - last_over_time(baton:page_due{cause!~"BatonPartition|BatonRedundancyLost|BatonDeadlineNear"}[2m]) > 0 < 193))
        labels: { severity: page }
        annotations:
          summary: "nodes run, but do not reach each other"
          remedy: "run baton status, and follow its line To do. The alerts with the severity warn name the nodes"
      - alert: BatonChainStalled
        expr: max(baton:page_due{cause="BatonChainStalled"}) <= time() unless on () (scalar(baton:page_due{cause="BatonChainStalled"}) - last_over_time(baton:page_due{cause!~"BatonChainStalled|BatonRedundancyLost|BatonDeadlineNear"}[2m]) > 0 < 209) or (count_values("again", baton:page_again{cause="BatonChainStalled"}) and on () baton:sign_due{cause="BatonChainStalled"} >= scalar(baton:page_again{cause="BatonChainStalled"}) <= time() unless on () (scalar(baton:page_again{cause="BatonChainStalled"}) - last_over_time(baton:page_due{cause!~"BatonChainStalled|BatonRedundancyLost|BatonDeadlineNear"}[2m]) > 0 < 209))
        labels: { severity: page }
        annotations:
          summary: "the chain has stalled, or these nodes are cut off from it"
          remedy: "run baton status, and follow its line To do. The alerts with the severity warn name the nodes"
      - alert: BatonVoteLost
        expr: max(baton:page_due{cause="BatonVoteLost"}) <= time() unless on () (scalar(baton:page_due{cause="BatonVoteLost"}) - last_over_time(baton:page_due{cause!~"BatonVoteLost|BatonRedundancyLost|BatonDeadlineNear"}[2m]) > 0 < 210) or (count_values("again", baton:page_again{cause="BatonVoteLost"}) and on () baton:sign_due{cause="BatonVoteLost"} >= scalar(baton:page_again{cause="BatonVoteLost"}) <= time() unless on () (scalar(baton:page_again{cause="BatonVoteLost"}) - last_over_time(baton:page_due{cause!~"BatonVoteLost|BatonRedundancyLost|BatonDeadlineNear"}[2m]) > 0 < 210))
        labels: { severity: page }
        annotations:
          summary: "a member or validator does not vote"
          remedy: "run baton status, and follow its line To do. The alerts with the severity warn name the nodes"
      - alert: BatonArbiterLost
        expr: max(baton:page_due{cause="BatonArbiterLost"}) <= time() unless on () (scalar(baton:page_due{cause="BatonArbiterLost"}) - last_over_time(baton:page_due{cause!~"BatonArbiterLost|BatonRedundancyLost|BatonDeadlineNear"}[2m]) > 0 < 235) or (count_values("again", baton:page_again{cause="BatonArbiterLost"}) and on () baton:sign_due{cause="BatonArbiterLost"} >= scalar(baton:page_again{cause="BatonArbiterLost"}) <= time() unless on () (scalar(baton:page_again{cause="BatonArbiterLost"}) - last_over_time(baton:page_due{cause!~"BatonArbiterLost|BatonRedundancyLost|BatonDeadlineNear"}[2m]) > 0 < 235))
        labels: { severity: page }
        annotations:
          summary: "the arbiter of a cluster is unreachable or frozen, so a failover may have to wait"
          remedy: "run baton status, and follow its line To do. The alerts with the severity warn name the nodes"
      - alert: BatonNotMonitored
        expr: max(baton:page_due{cause="BatonNotMonitored"}) <= time() unless on () (scalar(baton:page_due{cause="BatonNotMonitored"}) - last_over_time(baton:page_due{cause!~"BatonNotMonitored|BatonRedundancyLost|BatonDeadlineNear"}[2m]) > 0 < 237) or (count_values("again", baton:page_again{cause="BatonNotMonitored"}) and on () baton:sign_due{cause="BatonNotMonitored"} >= scalar(baton:page_again{cause="BatonNotMonitored"}) <= time() unless on () (scalar(baton:page_again{cause="BatonNotMonitored"}) - last_over_time(baton:page_due{cause!~"BatonNotMonitored|BatonRedundancyLost|BatonDeadlineNear"}[2m]) > 0 < 237))
        labels: { severity: page }
        annotations:
          summary: "Prometheus does not get the metrics: the nodes are down, or their alerts are not seen"
          remedy: "run baton status, and follow its line To do. The alerts with the severity warn name the nodes"
      - alert: BatonRedundancyLost
        expr: max(baton:page_due{cause="BatonRedundancyLost"}) <= time() unless on () (scalar(baton:page_due{cause="BatonRedundancyLost"}) - last_over_time(baton:page_due{cause!~"BatonRedundancyLost|BatonDeadlineNear"}[2m]) > 0 < 292) or (count_values("again", baton:page_again{cause="BatonRedundancyLost"}) and on () baton:sign_due{cause="BatonRedundancyLost"} >= scalar(baton:page_again{cause="BatonRedundancyLost"}) <= time() unless on () (scalar(baton:page_again{cause="BatonRedundancyLost"}) - last_over_time(baton:page_due{cause!~"BatonRedundancyLost|BatonDeadlineNear"}[2m]) > 0 < 292))
        labels: { severity: page }
        annotations:
          summary: "a node is unhealthy, so the next fault may cost a vote"
          remedy: "run baton status, and follow its line To do. The alerts with the severity warn name the nodes"
      - alert: BatonDeadlineNear
        expr: max by (code) (ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"application-missing|backup-old|certificate-expires|clock-off|date-wrong|disk-fills|last-copy|program-old"}) and on () max(baton:page_due{cause="BatonDeadlineNear"}) <= time() unless on () (scalar(baton:page_due{cause="BatonDeadlineNear"}) - last_over_time(baton:page_due{cause!~"BatonDeadlineNear|BatonRedundancyLost"}[2m]) > 0 < 294)
        labels: { severity: page }
        annotations:
          summary: "a node will stop unless somebody acts: its disk, certificate, clock, program or module, or its backup is old"
          remedy: "run baton status, and follow its line To do. The alerts with the severity warn name the nodes"
