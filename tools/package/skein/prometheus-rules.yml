# Alerts for Skein (docs/user/metrics.md). They expect the job name "skein" and one cluster; with several clusters, add
# the label that tells them apart to each "by (...)".
groups:
  - name: skein-cluster
    rules:
      - alert: SkeinNodeNotScraped
        expr: up{job="skein"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "skeind on {{ $labels.instance }} does not answer"
      - alert: SkeinNoLeader
        expr: skein_raft_has_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The manager {{ $labels.instance }} knows no leader"
      - alert: SkeinLeaderChangesOften
        expr: max(delta(skein_raft_term[1h])) > 5
        labels: {severity: warning}
        annotations:
          summary: "The managers have held more than five elections in an hour"
      # One alert for each line of `skein status`, with its severity.
      - alert: SkeinProblem
        expr: max by (code, kind, name, severity) (skein_problem_start_time_seconds{code!="no-leader"})
        for: 1m
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.name }}: {{ $labels.code }}; see skein status"
      - alert: SkeinLogRetentionFails
        expr: skein_log_retention_failing == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The manager {{ $labels.instance }} cannot archive or drop old records"

  - name: skein-tasks
    rules:
      - alert: SkeinServiceRestartsOften
        expr: sum by (service) (increase(skein_service_restarts_total[1h])) > 5
        labels: {severity: warning}
        annotations:
          summary: "Tasks of {{ $labels.service }} have restarted more than five times in an hour"
      - alert: SkeinServiceOutOfMemory
        expr: sum by (service) (increase(skein_service_oom_kills_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A task of {{ $labels.service }} ran out of memory"
      - alert: SkeinContainerNearMemoryLimit
        expr: container_memory_working_set_bytes{job="skein"} / (container_spec_memory_limit_bytes > 0) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} uses more than 90 % of its memory limit"
      - alert: SkeinContainerThrottled
        expr: >-
          rate(container_cpu_cfs_throttled_periods_total{job="skein"}[5m])
          / rate(container_cpu_cfs_periods_total[5m]) > 0.5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} reaches its CPU limit more than half of the time"

  - name: skein-nodes
    rules:
      - alert: SkeinNodeMemoryLow
        expr: node_memory_MemAvailable_bytes{job="skein"} / node_memory_MemTotal_bytes < 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has less than 5 % of its memory left"
      - alert: SkeinNodeDiskFillsUp
        expr: >-
          predict_linear(node_filesystem_avail_bytes{job="skein"}[6h], 86400) < 0
          and node_filesystem_avail_bytes / node_filesystem_size_bytes < 0.25
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within a day"
