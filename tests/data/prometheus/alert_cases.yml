# For `promtool test rules`: each alert fires for its case, and not for the series beside it.
rule_files: [../../../tools/package/skein/prometheus-rules.yml]
tests:
  - interval: 1m
    input_series:
      - series: 'up{job="skein",instance="a"}'
        values: '0x10'
      - series: 'up{job="skein",instance="b"}'
        values: '1x10'
    alert_rule_test:
      - alertname: SkeinNodeNotScraped
        eval_time: 5m
        exp_alerts:
          - exp_labels: {job: skein, instance: a, severity: warning}
            exp_annotations: {summary: 'skeind on a does not answer'}
  - interval: 1m
    input_series:
      - series: 'skein_raft_has_leader{instance="a"}'
        values: '0x10'
      - series: 'skein_raft_has_leader{instance="b"}'
        values: '1 1 1 1 1 0 1'
    alert_rule_test:
      - alertname: SkeinNoLeader
        eval_time: 5m
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations: {summary: 'The manager a knows no leader'}
  - interval: 1m
    input_series:
      - series: 'skein_raft_term{instance="a"}'
        values: '1+1x10'
    alert_rule_test:
      - alertname: SkeinLeaderChangesOften
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: 'The managers have held more than five elections in an hour'}
  - interval: 1m
    input_series:
      - series: 'skein_problem_start_time_seconds{instance="a",code="node-down",kind="node",name="c",severity="critical"}'
        values: '7x10'
      - series: 'skein_problem_start_time_seconds{instance="b",code="node-down",kind="node",name="c",severity="critical"}'
        values: '7x10'
    alert_rule_test:
      - alertname: SkeinProblem
        eval_time: 5m
        exp_alerts:
          - exp_labels: {code: node-down, kind: node, name: c, severity: critical}
            exp_annotations: {summary: 'node c: node-down; see skein status'}
  - interval: 1m
    input_series:
      - series: 'skein_log_retention_failing{instance="a"}'
        values: '1x30'
      - series: 'skein_log_retention_failing{instance="b"}'
        values: '0x30'
    alert_rule_test:
      - alertname: SkeinLogRetentionFails
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations: {summary: 'The manager a cannot archive or drop old records'}
  - interval: 1m
    input_series:
      - series: 'skein_service_restarts_total{service="web"}'
        values: '0+1x10'
      - series: 'skein_service_restarts_total{service="db"}'
        values: '9x10'
    alert_rule_test:
      - alertname: SkeinServiceRestartsOften
        eval_time: 10m
        exp_alerts:
          - exp_labels: {service: web, severity: warning}
            exp_annotations: {summary: 'Tasks of web have restarted more than five times in an hour'}
  - interval: 1m
    input_series:
      - series: 'skein_service_oom_kills_total{service="web"}'
        values: '0 0 1 1'
      - series: 'skein_service_oom_kills_total{service="db"}'
        values: '2x3'
    alert_rule_test:
      - alertname: SkeinServiceOutOfMemory
        eval_time: 3m
        exp_alerts:
          - exp_labels: {service: web, severity: warning}
            exp_annotations: {summary: 'A task of web ran out of memory'}
  - interval: 1m
    input_series:
      - series: 'container_memory_working_set_bytes{job="skein",name="web"}'
        values: '95x20'
      - series: 'container_spec_memory_limit_bytes{job="skein",name="web"}'
        values: '100x20'
      - series: 'container_memory_working_set_bytes{job="skein",name="unlimited"}'
        values: '95x20'
      - series: 'container_spec_memory_limit_bytes{job="skein",name="unlimited"}'
        values: '0x20'
    alert_rule_test:
      - alertname: SkeinContainerNearMemoryLimit
        eval_time: 15m
        exp_alerts:
          - exp_labels: {job: skein, name: web, severity: warning}
            exp_annotations: {summary: 'web uses more than 90 % of its memory limit'}
  - interval: 1m
    input_series:
      - series: 'container_cpu_cfs_throttled_periods_total{job="skein",name="web"}'
        values: '0+500x30'
      - series: 'container_cpu_cfs_periods_total{job="skein",name="web"}'
        values: '0+600x30'
    alert_rule_test:
      - alertname: SkeinContainerThrottled
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: skein, name: web, severity: warning}
            exp_annotations: {summary: 'web reaches its CPU limit more than half of the time'}
  - interval: 1m
    input_series:
      - series: 'node_memory_MemAvailable_bytes{job="skein",instance="a"}'
        values: '4x20'
      - series: 'node_memory_MemTotal_bytes{job="skein",instance="a"}'
        values: '100x20'
    alert_rule_test:
      - alertname: SkeinNodeMemoryLow
        eval_time: 15m
        exp_alerts:
          - exp_labels: {job: skein, instance: a, severity: warning}
            exp_annotations: {summary: 'a has less than 5 % of its memory left'}
  - interval: 1m
    input_series:
      - series: 'node_filesystem_avail_bytes{job="skein",instance="a"}'
        values: '200-1x100'
      - series: 'node_filesystem_size_bytes{job="skein",instance="a"}'
        values: '1000x100'
      - series: 'node_filesystem_avail_bytes{job="skein",instance="b"}'
        values: '200x100'
      - series: 'node_filesystem_size_bytes{job="skein",instance="b"}'
        values: '1000x100'
    alert_rule_test:
      - alertname: SkeinNodeDiskFillsUp
        eval_time: 90m
        exp_alerts:
          - exp_labels: {job: skein, instance: a, severity: warning}
            exp_annotations: {summary: 'The disk of a will be full within a day'}
