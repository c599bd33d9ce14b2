# Scenes for `promtool test rules` in which scrapes fail or series are absent. Each check lists all alerts that fire, with their number.
# After a failed scrape, Prometheus marks the series of the target as stale.
rule_files: [../../node-runtime/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  - name: the token for the control plane expires, and is replaced
    interval: 1m
    input_series:
      - { series: 'up{job="baton",instance="n1"}', values: 1x20 }
      - { series: 'baton_height{job="baton",instance="n1"}', values: 1+6x20 }
      - { series: 'up{job="baton-clusters",instance="cp:443"}', values: 1x4 0x9 1x5 }
      - { series: 'baton_cluster_can_fail_over{job="baton-clusters",instance="cp:443",cluster="c1"}', values: 1x4 stale _x9 1x5 }
    promql_expr_test:
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing",severity="warn"})
        eval_time: 4m
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="BatonClusterNotScraped"}', value: 1 }
      - expr: *firing
        eval_time: 14m
        exp_samples:
          - { labels: '{alertname="BatonClusterNotScraped"}', value: 1 }
      - expr: *firing
        eval_time: 15m

  - name: one of two clusters at the same control plane is not scraped
    interval: 1m
    input_series:
      - { series: 'up{job="baton",instance="n1"}', values: 1x20 }
      - { series: 'baton_height{job="baton",instance="n1"}', values: 1+6x20 }
      - { series: 'up{job="baton-clusters",instance="cp:443"}', values: 1x20 }
      - { series: 'baton_cluster_can_fail_over{job="baton-clusters",instance="cp:443",cluster="c1"}', values: 1x20 }
      - { series: 'up{job="baton-clusters-c2",instance="cp:443"}', values: 0x20 }
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="BatonClusterNotScraped"}', value: 1 }

  - name: the targets answer with other metrics
    interval: 1m
    input_series:
      - { series: 'up{job="baton",instance="n1"}', values: 1x20 }
      - { series: 'baton_height{job="baton",instance="n1"}', values: 1+6x20 }
      - { series: 'up{job="baton-clusters",instance="cp:443"}', values: 1x20 }
      - { series: 'up{job="baton",instance="n2"}', values: 1x20 }
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="BatonClusterNotScraped"}', value: 1 }
          - { labels: '{alertname="BatonNodeDown"}', value: 1 }

  - name: the jobs are missing, or have other names
    interval: 1m
    input_series:
      - { series: 'up{job="nodes",instance="n1"}', values: 1x20 }
      - { series: 'baton_height{job="nodes",instance="n1"}', values: 1+6x20 }
      - { series: 'baton_authority_connected{job="nodes",instance="n1"}', values: 1x20 }
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="BatonClusterNotScraped"}', value: 1 }
          - { labels: '{alertname="BatonNoNodeScraped"}', value: 1 }

  - name: a validator without a control plane alerts only when it cannot fail over, whatever Baton's own chain does
    interval: 1m
    input_series:
      - { series: 'up{job="baton",instance="n1"}', values: 1x20 }
      - { series: 'baton_height{job="baton",instance="n1"}', values: 7x20 }
      - { series: 'baton_block_due{job="baton",instance="n1"}', values: 0x20 }
      - { series: 'baton_cluster_can_fail_over{job="baton",instance="n1",cluster="validator"}', values: 1x10 0x9 }
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
      - expr: *firing
        eval_time: 13m
        exp_samples:
          - { labels: '{alertname="BatonCannotFailOver"}', value: 1 }

  - name: an idle chain alerts only when a block is due, and so does a node that does not tell
    interval: 1m
    input_series:
      - { series: 'baton_height{job="baton",instance="n1"}', values: 7x20 }
      - { series: 'baton_block_due{job="baton",instance="n1"}', values: 0x10 1x9 }
      - { series: 'baton_height{job="baton",instance="n2"}', values: 7x20 }
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="BatonChainStands"}', value: 1 }
      - expr: *firing
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="BatonChainStands"}', value: 2 }

  - name: no node answers, which alerts
    interval: 1m
    input_series:
      - { series: 'up{job="baton-clusters",instance="cp:443"}', values: 1x20 }
      - { series: 'baton_cluster_can_fail_over{job="baton-clusters",instance="cp:443",cluster="c1"}', values: 1x20 }
      - { series: 'up{job="baton",instance="n1"}', values: 1x4 0x15 }
      - { series: 'baton_height{job="baton",instance="n1"}', values: 1+6x4 stale }
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="BatonNodeDown"}', value: 1 }
          - { labels: '{alertname="BatonNoNodeScraped"}', value: 1 }

  - name: a cluster that cannot fail over alerts although every second scrape fails
    interval: 1m
    input_series:
      - { series: 'up{job="baton",instance="n1"}', values: 1x20 }
      - { series: 'baton_height{job="baton",instance="n1"}', values: 1+6x20 }
      - { series: 'up{job="baton-clusters",instance="cp:443"}', values: 1 0 1 0 1 0 1 0 1 0 }
      - { series: 'baton_cluster_can_fail_over{job="baton-clusters",instance="cp:443",cluster="c1"}', values: 0 stale 0 stale 0 stale 0 stale 0 stale }
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="BatonCannotFailOver"}', value: 1 }
      - expr: *firing
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="BatonCannotFailOver"}', value: 1 }
          - { labels: '{alertname="BatonScrapesFail"}', value: 1 }

  - name: one failed scrape does not begin the four hours of a pause anew
    interval: 1m
    input_series:
      - { series: 'up{job="baton",instance="n1"}', values: 1x250 }
      - { series: 'baton_height{job="baton",instance="n1"}', values: 1+6x250 }
      - { series: 'up{job="baton-clusters",instance="cp:443"}', values: 1x200 0 1x50 }
      - { series: 'baton_cluster_can_fail_over{job="baton-clusters",instance="cp:443",cluster="c1"}', values: 1x200 stale 1x50 }
      - { series: 'baton_cluster_paused{job="baton-clusters",instance="cp:443",cluster="c1"}', values: 1x200 stale 1x50 }
    promql_expr_test:
      - expr: *firing
        eval_time: 239m
      - expr: *firing
        eval_time: 241m
        exp_samples:
          - { labels: '{alertname="BatonPausedForLong"}', value: 1 }

  - name: a node leaves the service discovery
    interval: 1m
    input_series:
      - { series: 'up{job="baton-clusters",instance="cp:443"}', values: 1x140 }
      - { series: 'baton_cluster_can_fail_over{job="baton-clusters",instance="cp:443",cluster="c1"}', values: 1x140 }
      - { series: 'up{job="baton",instance="n1"}', values: 1x140 }
      - { series: 'baton_height{job="baton",instance="n1"}', values: 1+6x140 }
      - { series: 'up{job="baton",instance="n2"}', values: 1x70 stale }
      - { series: 'baton_height{job="baton",instance="n2"}', values: 1+6x70 stale }
    promql_expr_test:
      - expr: *firing
        eval_time: 70m
      - expr: *firing
        eval_time: 77m
        exp_samples:
          - { labels: '{alertname="BatonTargetGone"}', value: 1 }
      - expr: *firing
        eval_time: 135m

  - name: a conflicting vote that was counted while the node was not scraped alerts once
    interval: 1m
    input_series:
      - { series: 'up{job="baton-clusters",instance="cp:443"}', values: 1x60 }
      - { series: 'baton_cluster_can_fail_over{job="baton-clusters",instance="cp:443",cluster="c1"}', values: 1x60 }
      - { series: 'up{job="baton",instance="n1"}', values: 1x60 }
      - { series: 'baton_height{job="baton",instance="n1"}', values: 1+6x60 }
      - { series: 'baton_evidence_total{job="baton",instance="n1",cluster="c2"}', values: 0x4 stale _x24 1x14 stale 1x14 }
    promql_expr_test:
      - expr: *firing
        eval_time: 31m
        exp_samples:
          - { labels: '{alertname="BatonEvidence"}', value: 1 }
      - expr: *firing
        eval_time: 41m
      - expr: *firing
        eval_time: 55m

  - name: the alerts of a node are seen although its target has a label cluster
    interval: 1m
    input_series:
      - { series: 'up{job="baton-clusters",instance="cp:443"}', values: 1x20 }
      - { series: 'baton_cluster_can_fail_over{job="baton-clusters",instance="cp:443",cluster="c1"}', values: 1x20 }
      - { series: 'up{job="baton",instance="n1"}', values: 1x20 }
      - { series: 'baton_height{job="baton",instance="n1"}', values: 1+6x20 }
      - { series: 'baton_alert{job="baton",instance="n1",cluster="production",code="no-master"}', values: 1x20 }
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="BatonNodeAlert"}', value: 1 }
