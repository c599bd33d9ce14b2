# Scenes for `promtool test rules`: what Prometheus reports for them with the rules of the package.
rule_files: [../../node-runtime/monitoring/alerts.yml]
evaluation_interval: 15s
tests:
  - name: the first conflicting vote of a cluster alerts, because its counter starts at 0
    interval: 15s
    input_series:
      - series: baton_evidence_total{job="baton",instance="c1-n1:7101",cluster="c2"}
        values: 0x8 1x40
      - series: baton_evidence_total{job="baton",instance="c1-n1:7101",cluster="c3"}
        values: 0x50
    alert_rule_test:
      - eval_time: 2m
        alertname: BatonEvidence
      - eval_time: 3m
        alertname: BatonEvidence
        exp_alerts:
          - exp_labels: { severity: warn, job: baton, instance: "c1-n1:7101", cluster: c2 }
            exp_annotations:
              summary: "a master of c2 has signed two conflicting messages: the cluster counts as faulty"
              remedy: "inform that member: its master runs twice or is compromised"

  - name: dropped lines of a log warn
    interval: 15s
    input_series:
      - series: baton_output_dropped_lines_total{job="baton",instance="c1-n1:7101",output="stdout"}
        values: 0x8 5x8
    alert_rule_test:
      - eval_time: 2m
        alertname: BatonLogLinesDropped
      - eval_time: 3m
        alertname: BatonLogLinesDropped
        exp_alerts:
          - exp_labels: { severity: warn, job: baton, instance: "c1-n1:7101", output: stdout }
            exp_annotations:
              summary: "c1-n1:7101 drops lines of its stdout: the node runs on, but its log has gaps"
              remedy: "free space on the disk of the log, or start the program that reads it"

  - name: a cluster without a master alerts, as its nodes see it
    interval: 15s
    input_series:
      - series: baton_alert{job="baton",instance="c1-n1:7101",code="no-master"}
        values: 0x4 1x10
    alert_rule_test:
      - eval_time: 1m
        alertname: BatonNodeAlert
      - eval_time: 2m
        alertname: BatonNodeAlert
        exp_alerts:
          - exp_labels: { severity: warn, instance: "c1-n1:7101", code: no-master }
            exp_annotations:
              summary: "c1-n1:7101 reports the alert no-master"
              remedy: "baton status --json --url c1-n1:7101 shows the reason, baton explain CLUSTER whether its cluster can still fail over"

  - name: a cluster without a master alerts, as the control plane sees it
    interval: 15s
    input_series:
      - series: baton_cluster_epoch{job="baton-clusters",instance="baton.example.org:443",network="trade",cluster="c1"}
        values: 3x60
      - series: baton_cluster_master_heard_seconds{job="baton-clusters",instance="baton.example.org:443",network="trade",cluster="c1"}
        values: 1x4 15 30 _x60
    alert_rule_test:
      - eval_time: 1m
        alertname: BatonMasterSilent
      - eval_time: 90s
        alertname: BatonMasterSilent
        exp_alerts:
          - exp_labels:
              { severity: warn, job: baton-clusters, instance: "baton.example.org:443", network: trade, cluster: c1 }
            exp_annotations:
              summary: "the control plane has not heard the master of c1 for 30 s: the cluster may not be voting"
              remedy: "baton explain c1 shows why no other node has taken over"
      # The control plane has restarted, so it cannot say when it heard the master.
      - eval_time: 10m
        alertname: BatonMasterUnheard
        exp_alerts:
          - exp_labels:
              { severity: warn, job: baton-clusters, instance: "baton.example.org:443", network: trade, cluster: c1 }
            exp_annotations:
              summary: "the control plane has not heard the master of c1 since it started: the cluster may not be voting"
              remedy: "baton explain c1 shows why no other node has taken over"

  - name: a node that does not answer is reported after 30 s
    interval: 15s
    input_series:
      - series: up{job="baton",instance="c1-n2:7101"}
        values: 1x4 0x10
      - series: up{job="baton",instance="c1-n1:7101"}
        values: 1x14
      - series: baton_height{job="baton",instance="c1-n1:7101"}
        values: 1+1x14
      - series: baton_height{job="baton",instance="c1-n2:7101"}
        values: 1+1x4 stale
    alert_rule_test:
      - eval_time: 75s
        alertname: BatonNodeDown
      - eval_time: 2m
        alertname: BatonNodeDown
        exp_alerts:
          - exp_labels: { severity: warn, job: baton, instance: "c1-n2:7101" }
            exp_annotations:
              summary: "c1-n2:7101 does not answer with its metrics: its alerts are not seen, and its cluster may be unable to fail over"
              remedy: "restart the node; if it runs, the page Targets of Prometheus shows the error. baton explain CLUSTER shows whether the cluster can still fail over"

  - name: a restart with a short recovery alerts nobody, and a master that needs every node only warns
    interval: 15s
    input_series:
      - series: baton_cluster_recovering{job="baton-clusters",instance="baton.example.org:443",network="trade",cluster="c1"}
        values: 0 1 1 0x10
      - series: baton_alert{job="baton-clusters",instance="baton.example.org:443",network="trade",cluster="c1",code="recovering"}
        values: _ 1 1 stale
      - series: baton_alert{job="baton",instance="c2-n1:7101",code="needs-every-node"}
        values: 1x10
    alert_rule_test:
      - eval_time: 30s
        alertname: BatonRecovering
      - eval_time: 30s
        alertname: BatonNodeAlert
      - eval_time: 2m
        alertname: BatonNodeAlert
        exp_alerts:
          - exp_labels: { severity: warn, instance: "c2-n1:7101", code: needs-every-node }
            exp_annotations:
              summary: "c2-n1:7101 reports the alert needs-every-node"
              remedy: "baton status --json --url c2-n1:7101 shows the reason, baton explain CLUSTER whether its cluster can still fail over"

  - name: a validator that misses blocks, is jailed, and then cannot be seen
    interval: 15s
    input_series:
      - series: baton_engine_ready{job="baton",instance="n1:7101",engine="cometbft"}
        values: 1x20
      - series: baton_engine_voting{job="baton",instance="n1:7101",engine="cometbft"}
        values: 1 1 0x6 stale
      - series: baton_engine_missed_blocks{job="baton",instance="n1:7101",engine="cometbft"}
        values: 0 2 5x6 stale
      - series: baton_alert{job="baton",instance="n1:7101",code="missed-blocks"}
        values: 0 0 1x6 0
      - series: baton_alert{job="baton",instance="n1:7101",code="not-voting"}
        values: 0 0 1x6 0
      - series: baton_alert{job="baton",instance="n1:7101",code="out-of-set"}
        values: 0x3 1x4 0
    alert_rule_test:
      - eval_time: 15s
        alertname: BatonValidatorMissesBlocks
      - eval_time: 2m
        alertname: BatonValidatorUnknown
      - eval_time: 2m
        alertname: BatonValidatorMissesBlocks
        exp_alerts:
          - exp_labels: { severity: warn, instance: "n1:7101" }
            exp_annotations:
              summary: "5 of the last 100 blocks lack the vote of the validator of n1:7101"
              remedy: "if the master has not changed, check the load of its host, and the peers of its engine"
      - eval_time: 4m
        alertname: BatonValidatorUnknown
        exp_alerts:
          - exp_labels: { severity: warn, instance: "n1:7101" }
            exp_annotations:
              summary: "n1:7101 cannot tell whether its cluster votes in the chain of its engine"
              remedy: "run baton status at another node of the cluster, and read the log of the engine"

  - name: a damaged block is reported, also if it was replaced between two scrapes
    interval: 15s
    input_series:
      - series: baton_damaged_blocks_total{job="baton",instance="c1-n1:7101"}
        values: 0x4 1x4
      - series: baton_damaged_blocks{job="baton",instance="c1-n1:7101"}
        values: 0x9
    alert_rule_test:
      - eval_time: 1m
        alertname: BatonBlockDamaged
      - eval_time: 2m
        alertname: BatonBlockDamaged
        exp_alerts:
          - exp_labels: { severity: warn, job: baton, instance: "c1-n1:7101" }
            exp_annotations:
              summary: "c1-n1:7101 has found damage in its stored blocks: it fetches them again, but its disk may be failing"
              remedy: "check the disk; baton status --url c1-n1:7101 shows whether a block is still damaged"
