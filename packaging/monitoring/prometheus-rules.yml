# Prometheus alert rules for Quorate clusters: list this file under rule_files.
# Use one job per cluster, with a name that begins with "quorate". Every node reports on the whole cluster, so the rules
# ignore the reports of nodes without quorum.
groups:
  - name: quorate
    rules:
      - alert: QuorateNoMetrics
        expr: up{job=~"quorate.*"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} provides no metrics: its service is stopped or unreachable"
      - alert: QuorateNoQuorum
        expr: max by (job) (quorate_quorum) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "The cluster of {{ $labels.job }} has no quorum: nothing runs or changes until a majority is back"
      - alert: QuorateNodeDown
        expr: max by (job, node) (quorate_node_state{state="Down"} * on (job, instance) group_left () quorate_quorum) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} is down"
      - alert: QuorateGroupNotOnline
        expr: >-
          max by (job, group, state)
          (quorate_group_state{wanted="online", state!="Online"} * on (job, instance) group_left () quorate_quorum) == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Group {{ $labels.group }} should be online, but is {{ $labels.state }}"
      - alert: QuorateNoVoteToSpare
        expr: max by (job) (quorate_votes_present - quorate_votes_needed) == 0 and max by (job) (quorate_votes_needed) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Losing one more vote would stop the cluster of {{ $labels.job }}"
      - alert: QuorateFlapping
        expr: max by (job, group) (increase(quorate_failovers_total[1h])) > 2
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.group }} fails over repeatedly"
      - alert: QuorateHealthFault
        expr: max by (job) (quorate_health_faults) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "There are health faults: quorate health list"
      - alert: QuorateLeaseNearlyLost
        expr: quorate_lease_remaining_seconds < 0.2 * quorate_lease_seconds and quorate_member == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} renews its lease late: its network or its processors are overloaded"
      - alert: QuorateLagsBehind
        expr: max by (job) (quorate_log_commit_index) - on (job) group_right () quorate_log_applied_index > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not keep up with the cluster"
      - alert: QuorateSlowDisk
        expr: histogram_quantile(0.9, sum by (job, instance, le) (rate(quorate_log_sync_seconds_bucket[10m]))) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} writes slowly, which delays every change to the cluster"
      - alert: QuorateDiskAlmostFull
        expr: quorate_disk_free_bytes < 500e6
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is low on disk space; its service stops when the disk is full"
      - alert: QuorateAlertGivenUp
        expr: sum by (job) (increase(quorate_alerts_total{outcome="given_up"}[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: "An alert of the cluster could not be delivered: quorate alert log"
