# Alerts, as Prometheus reads them. Each has a page in docs/runbooks, a case in tests/monitoring/rules_test.yaml and a real cause in
# tests/monitoring/causes.py.
#
# Series of nodes need the labels namespace, penstock_cluster and pod; those of the operator job="penstock-operator".
# critical: clients are refused, or records are in danger. warning: it can wait for the morning. info: for whoever looks.
groups:
- name: penstock.availability
  rules:
  - alert: PenstockClusterSilent
    # A pod that has no node or no address is no target, so there may be no `up` to be 0.
    expr: |
      count by (namespace, penstock_cluster) (last_over_time(penstock_ready[1h]))
        unless count by (namespace, penstock_cluster) (penstock_ready)
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "No node of {{ $labels.namespace }}/{{ $labels.penstock_cluster }} answers Prometheus."
      runbook: docs/runbooks/cluster-silent.md
  - alert: PenstockNoActiveController
    expr: sum by (namespace, penstock_cluster) (penstock_active_controller) == 0
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.namespace }}/{{ $labels.penstock_cluster }} has no active controller: no leader can change."
      runbook: docs/runbooks/no-active-controller.md
  - alert: PenstockPartitionsOffline
    expr: max by (namespace, penstock_cluster) (penstock_offline_partitions) > 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "{{ $value }} partitions of {{ $labels.namespace }}/{{ $labels.penstock_cluster }} have no leader."
      runbook: docs/runbooks/partitions-offline.md
  - alert: PenstockPartitionsUnderMinIsr
    expr: max by (namespace, penstock_cluster) (penstock_under_min_isr_partitions) > 0
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: "{{ $value }} partitions of {{ $labels.namespace }}/{{ $labels.penstock_cluster }} refuse records with acks=all."
      runbook: docs/runbooks/partitions-under-min-isr.md
  - alert: PenstockPartitionsUnderReplicated
    expr: max by (namespace, penstock_cluster) (penstock_under_replicated_partitions) > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "{{ $value }} partitions of {{ $labels.namespace }}/{{ $labels.penstock_cluster }} have a replica that is not in sync."
      runbook: docs/runbooks/partitions-under-replicated.md
  - alert: PenstockUncleanElection
    expr: |
      sum by (namespace, penstock_cluster) (
        increase(kafka_controller_controllerstats_uncleanleaderelections_total{penstock_cluster!=""}[15m])) > 0
    labels: {severity: critical}
    annotations:
      summary: "A replica that may lack acknowledged records was made a leader in {{ $labels.namespace }}/{{ $labels.penstock_cluster }}."
      runbook: docs/runbooks/unclean-election.md

- name: penstock.nodes
  rules:
  - alert: PenstockNodeDown
    # A pod that has no node is no target and has no `up`, but the controller misses it.
    expr: |
      max by (namespace, penstock_cluster, pod) (up{penstock_cluster!=""}) == 0
        or on (namespace, penstock_cluster)
      sum by (namespace, penstock_cluster) (kafka_controller_kafkacontroller_fencedbrokercount{penstock_cluster!=""}) > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "{{ if $labels.pod }}{{ $labels.namespace }}/{{ $labels.pod }} does not answer Prometheus.{{ else }}A broker of {{ $labels.namespace }}/{{ $labels.penstock_cluster }} is out of service.{{ end }}"
      runbook: docs/runbooks/node-down.md
  - alert: PenstockNodeRestarting
    expr: max by (namespace, penstock_cluster, pod) (changes(process_start_time_seconds{penstock_cluster!=""}[30m])) > 3
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.namespace }}/{{ $labels.pod }} has started {{ $value }} times in half an hour."
      runbook: docs/runbooks/node-restarting.md
  - alert: PenstockCertificateExpires
    expr: min by (namespace, penstock_cluster, listener) (penstock_certificate_expiry_timestamp_seconds) - time() < 7 * 86400
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "The certificate of {{ $labels.listener }} in {{ $labels.namespace }}/{{ $labels.penstock_cluster }} has less than a week left."
      runbook: docs/runbooks/certificate-expires.md

- name: penstock.disks
  rules:
  - alert: PenstockDiskFilling
    expr: min by (namespace, penstock_cluster, pod) (penstock_disk_free_bytes / penstock_disk_size_bytes) < 0.15
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "The volume of {{ $labels.namespace }}/{{ $labels.pod }} has {{ $value | humanizePercentage }} left."
      runbook: docs/runbooks/disk-filling.md
  - alert: PenstockDiskFull
    expr: max by (namespace, penstock_cluster, pod) (penstock_disk_full) > 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.namespace }}/{{ $labels.pod }} takes no records: its volume is full."
      runbook: docs/runbooks/disk-full.md
  - alert: PenstockDiskSlow
    # A call that never ends is in no histogram.
    expr: |
      max by (namespace, penstock_cluster, pod) (rate(penstock_disk_seconds_sum[5m]) / rate(penstock_disk_seconds_count[5m])) > 1
        or max by (namespace, penstock_cluster, pod) (penstock_disk_oldest_call_seconds) > 30
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "Calls to the disk of {{ $labels.namespace }}/{{ $labels.pod }} take {{ $value | humanizeDuration }}."
      runbook: docs/runbooks/disk-slow.md
  - alert: PenstockSegmentsDamaged
    expr: max by (namespace, penstock_cluster, pod) (penstock_damaged_segments) > 0
    for: 10m
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.namespace }}/{{ $labels.pod }} has {{ $value }} damaged segments that no other replica has mended."
      runbook: docs/runbooks/segments-damaged.md
  - alert: PenstockCompactionFails
    expr: max by (namespace, penstock_cluster, pod) (penstock_uncleanable_partitions) > 0
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.namespace }}/{{ $labels.pod }} cannot compact {{ $value }} partitions, which grow."
      runbook: docs/runbooks/compaction-fails.md

- name: penstock.clients
  rules:
  - alert: PenstockProduceSlow
    expr: |
      histogram_quantile(0.99,
        sum by (namespace, penstock_cluster, pod, le) (rate(penstock_request_seconds_bucket{api="Produce"}[5m]))) > 1
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "One of 100 Produce requests at {{ $labels.namespace }}/{{ $labels.pod }} takes {{ $value | humanizeDuration }} or more."
      runbook: docs/runbooks/produce-slow.md
  - alert: PenstockProduceFails
    expr: |
      sum by (namespace, penstock_cluster, topic) (rate(kafka_server_brokertopicmetrics_failedproducerequests_total{penstock_cluster!=""}[5m]))
        / sum by (namespace, penstock_cluster, topic) (rate(kafka_server_brokertopicmetrics_totalproducerequests_total[5m])) > 0.05
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "{{ $value | humanizePercentage }} of the writes to {{ $labels.topic }} in {{ $labels.namespace }}/{{ $labels.penstock_cluster }} fail."
      runbook: docs/runbooks/produce-fails.md
  - alert: PenstockGroupBehind
    # A group that somebody has left for good is behind for a week, until its offsets expire.
    expr: |
      max by (namespace, penstock_cluster, consumergroup, topic) (penstock_consumergroup_lag_max_seconds) > 900
        and on (namespace, penstock_cluster, consumergroup) max_over_time(kafka_consumergroup_members[6h]) > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "Group {{ $labels.consumergroup }} of {{ $labels.namespace }}/{{ $labels.penstock_cluster }} is {{ $value | humanizeDuration }} behind in {{ $labels.topic }}."
      runbook: docs/runbooks/group-behind.md
  - alert: PenstockTransactionStuck
    # Longer than transaction.max.timeout.ms lets one be by default.
    expr: max by (namespace, penstock_cluster) (penstock_oldest_transaction_seconds) > 1200
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "A transaction in {{ $labels.namespace }}/{{ $labels.penstock_cluster }} has held readers back for {{ $value | humanizeDuration }}."
      runbook: docs/runbooks/transaction-stuck.md
  - alert: PenstockClientThrottled
    expr: max by (namespace, penstock_cluster, quota, user, client) (penstock_throttled_seconds) > 0
    for: 30m
    labels: {severity: info}
    annotations:
      summary: "A client{{ with $labels.client }} {{ . }}{{ end }}{{ with $labels.user }} of user {{ . }}{{ end }} is held to its {{ $labels.quota }} in {{ $labels.namespace }}/{{ $labels.penstock_cluster }}."
      runbook: docs/runbooks/client-throttled.md

- name: penstock.operator
  rules:
  - alert: PenstockOperatorDown
    expr: absent(leader_election_master_status{job="penstock-operator"} == 1)
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "No Penstock operator is at work: changes wait, and no certificate is renewed."
      runbook: docs/runbooks/operator-down.md
  - alert: PenstockOperatorFails
    expr: sum by (namespace, controller) (increase(controller_runtime_reconcile_errors_total{job="penstock-operator"}[10m])) > 0
    for: 20m
    labels: {severity: warning}
    annotations:
      summary: "The operator in {{ $labels.namespace }} fails again and again at a {{ $labels.controller }}."
      runbook: docs/runbooks/operator-fails.md
