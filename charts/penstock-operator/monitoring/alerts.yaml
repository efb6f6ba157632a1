# Prometheus alerting rules. Each alert has a runbook in docs/runbooks, a case in tests/monitoring/rules_test.yaml and a real cause in
# tests/monitoring/causes.py.
#
# Broker and controller series need the labels namespace, penstock_cluster and pod. Operator series need job="penstock-operator".
# Severities: critical means that clients are failing or data is at risk, warning can wait for working hours, and info needs no action.
groups:
- name: penstock.availability
  rules:
  - alert: PenstockClusterSilent
    # A pod that is unscheduled or has no IP address is not a scrape target, so `up == 0` would miss it.
    expr: |
      count by (namespace, penstock_cluster) (last_over_time(penstock_ready[1h]))
        unless count by (namespace, penstock_cluster) (penstock_ready)
        unless on (namespace, penstock_cluster)
          label_replace(penstock_cluster_hibernated == 1, "penstock_cluster", "$1", "cluster", "(.+)")
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "Prometheus cannot scrape any node of Kafka cluster {{ $labels.namespace }}/{{ $labels.penstock_cluster }}."
      runbook: docs/runbooks/cluster-silent.md
  - alert: PenstockNoActiveController
    expr: sum by (namespace, penstock_cluster) (penstock_active_controller) == 0
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: "Kafka cluster {{ $labels.namespace }}/{{ $labels.penstock_cluster }} has no active controller, so partition leaders cannot be elected."
      runbook: docs/runbooks/no-active-controller.md
  - alert: PenstockPartitionsOffline
    expr: max by (namespace, penstock_cluster) (penstock_offline_partitions) > 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "{{ $value }} partitions in {{ $labels.namespace }}/{{ $labels.penstock_cluster }} are offline: they have no leader."
      runbook: docs/runbooks/partitions-offline.md
  - alert: PenstockPartitionsUnderMinIsr
    expr: max by (namespace, penstock_cluster) (penstock_under_min_isr_partitions) > 0
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: "{{ $value }} partitions in {{ $labels.namespace }}/{{ $labels.penstock_cluster }} are below min.insync.replicas and reject writes with acks=all."
      runbook: docs/runbooks/partitions-under-min-isr.md
  - alert: PenstockPartitionsUnderReplicated
    expr: max by (namespace, penstock_cluster) (penstock_under_replicated_partitions) > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "{{ $value }} partitions in {{ $labels.namespace }}/{{ $labels.penstock_cluster }} are under-replicated."
      runbook: docs/runbooks/partitions-under-replicated.md
  - alert: PenstockUncleanElection
    expr: |
      sum by (namespace, penstock_cluster) (
        increase(kafka_controller_controllerstats_uncleanleaderelections_total{penstock_cluster!=""}[15m])) > 0
    labels: {severity: critical}
    annotations:
      summary: "An unclean leader election occurred in {{ $labels.namespace }}/{{ $labels.penstock_cluster }}. Acknowledged records may be lost."
      runbook: docs/runbooks/unclean-election.md

- name: penstock.nodes
  rules:
  - alert: PenstockNodeDown
    # An unscheduled pod is not a scrape target and has no `up` series, but the controller fences its broker.
    expr: |
      max by (namespace, penstock_cluster, pod) (up{penstock_cluster!=""}) == 0
        or on (namespace, penstock_cluster)
      sum by (namespace, penstock_cluster) (kafka_controller_kafkacontroller_fencedbrokercount{penstock_cluster!=""}
        unless kafka_controller_kafkacontroller_activecontrollercount == 0) > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "{{ if $labels.pod }}Prometheus cannot scrape pod {{ $labels.namespace }}/{{ $labels.pod }}.{{ else }}A broker in {{ $labels.namespace }}/{{ $labels.penstock_cluster }} is fenced.{{ end }}"
      runbook: docs/runbooks/node-down.md
  - alert: PenstockNodeRestarting
    expr: max by (namespace, penstock_cluster, pod) (changes(process_start_time_seconds{penstock_cluster!=""}[30m])) > 3
    labels: {severity: warning}
    annotations:
      summary: "Pod {{ $labels.namespace }}/{{ $labels.pod }} has restarted {{ $value }} times in 30 minutes."
      runbook: docs/runbooks/node-restarting.md
  - alert: PenstockCertificateExpires
    expr: min by (namespace, penstock_cluster, listener) (penstock_certificate_expiry_timestamp_seconds) - time() < 7 * 86400
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "The certificate of listener {{ $labels.listener }} in {{ $labels.namespace }}/{{ $labels.penstock_cluster }} expires in less than 7 days or has expired."
      runbook: docs/runbooks/certificate-expires.md

- name: penstock.disks
  rules:
  - alert: PenstockDiskFilling
    # The second part is the operator's forecast, which allows for retention and automatic growth.
    expr: |
      min by (namespace, penstock_cluster, pod) (penstock_disk_free_bytes / penstock_disk_size_bytes) < 0.15
        or clamp_min(min by (namespace, cluster, pvc, topics) (penstock_disk_full_timestamp_seconds) - time(), 0) < 86400
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "{{ if $labels.pvc }}PVC {{ $labels.namespace }}/{{ $labels.pvc }} will be full in {{ $value | humanizeDuration }} at the current rate.{{ with $labels.topics }} Growing topics: {{ . }}.{{ end }}{{ else }}The volume of {{ $labels.namespace }}/{{ $labels.pod }} has only {{ $value | humanizePercentage }} free space.{{ end }}"
      runbook: docs/runbooks/disk-filling.md
  - alert: PenstockDiskFull
    expr: max by (namespace, penstock_cluster, pod) (penstock_disk_full) > 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "The volume of {{ $labels.namespace }}/{{ $labels.pod }} is full, and the broker is rejecting writes."
      runbook: docs/runbooks/disk-full.md
  - alert: PenstockDiskSlow
    # A disk operation that hangs never reaches the histogram.
    expr: |
      max by (namespace, penstock_cluster, pod) (rate(penstock_disk_seconds_sum[5m]) / rate(penstock_disk_seconds_count[5m])) > 1
        or max by (namespace, penstock_cluster, pod) (penstock_disk_oldest_call_seconds) > 30
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "Disk operations on {{ $labels.namespace }}/{{ $labels.pod }} are taking {{ $value | humanizeDuration }}."
      runbook: docs/runbooks/disk-slow.md
  - alert: PenstockSegmentsDamaged
    expr: max by (namespace, penstock_cluster, pod) (penstock_damaged_segments) > 0
    for: 10m
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.namespace }}/{{ $labels.pod }} has {{ $value }} corrupt log segments that could not be repaired from another replica."
      runbook: docs/runbooks/segments-damaged.md
  - alert: PenstockCompactionFails
    expr: max by (namespace, penstock_cluster, pod) (penstock_uncleanable_partitions) > 0
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: "Log compaction is failing for {{ $value }} partitions on {{ $labels.namespace }}/{{ $labels.pod }}, so they keep growing."
      runbook: docs/runbooks/compaction-fails.md

- name: penstock.object-storage
  rules:
  - alert: PenstockObjectStorageFails
    # The periodic check of the bucket can pass while other requests fail, for example for a missing object.
    expr: |
      max by (namespace, penstock_cluster) (penstock_object_storage_failing) > 0
        or sum by (namespace, penstock_cluster) (increase(penstock_remote_store_errors_total[5m])) > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "Requests from {{ $labels.namespace }}/{{ $labels.penstock_cluster }} to its object store are failing."
      runbook: docs/runbooks/object-storage-fails.md
  - alert: PenstockUploadsBehind
    # A constant lag is normal with remote.copy.lag.ms, so this compares the lag's growth with the uploads.
    expr: |
      max by (namespace, penstock_cluster, pod) (penstock_remote_upload_lag_bytes - min_over_time(penstock_remote_upload_lag_bytes[1h]))
        > sum by (namespace, penstock_cluster, pod) (increase(penstock_remote_uploaded_bytes_total[1h]))
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: "The tiered storage upload lag of {{ $labels.namespace }}/{{ $labels.pod }} grew by {{ $value | humanize1024 }}B in the last hour."
      runbook: docs/runbooks/uploads-behind.md
  - alert: PenstockBackupFails
    # A cluster whose backups have never succeeded has no age for PenstockBackupTooOld.
    expr: |
      sum by (namespace, penstock_cluster) (increase(penstock_backup_job_failures_total{action="Create"}[1h])) > 0
        unless time() - max by (namespace, penstock_cluster) (penstock_backup_last_success_timestamp_seconds) < 7200
        or min by (namespace, penstock_cluster) (
          label_replace(penstock_cluster_backups_healthy, "penstock_cluster", "$1", "cluster", "(.+)")) == 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "A backup of {{ $labels.namespace }}/{{ $labels.penstock_cluster }} has failed or is overdue."
      runbook: docs/runbooks/backup-fails.md
  - alert: PenstockBackupTooOld
    # The threshold is 26 hours, which allows a daily backup to take two. A schedule whose next run is not due yet may be slower.
    expr: |
      time() - max by (namespace, penstock_cluster) (penstock_backup_last_success_timestamp_seconds) > 93600
        and max by (namespace, penstock_cluster) (penstock_backup_last_success_timestamp_seconds) > 0
        unless on (namespace, penstock_cluster)
          label_replace(penstock_cluster_next_backup_timestamp_seconds > time() - 7200, "penstock_cluster", "$1", "cluster", "(.+)")
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "The newest backup of {{ $labels.namespace }}/{{ $labels.penstock_cluster }} is {{ $value | humanizeDuration }} old."
      runbook: docs/runbooks/backup-too-old.md
  - alert: PenstockRetentionHeld
    # The series is absent for a moment when the topic's leader moves.
    expr: max by (namespace, penstock_cluster, topic) (max_over_time(penstock_retention_held[10m])) > 0
    for: 24h
    labels: {severity: warning}
    annotations:
      summary: "Retention of topic {{ $labels.topic }} in {{ $labels.namespace }}/{{ $labels.penstock_cluster }} has been suspended for a day, so it keeps growing."
      runbook: docs/runbooks/retention-held.md
  - alert: PenstockMirrorBehind
    # The lag in seconds also grows while the source is unreachable, and a stopped topic is a problem.
    expr: |
      (max by (namespace, penstock_cluster, mirror) (penstock_mirror_lag_seconds) > 300
        or max by (namespace, penstock_cluster, mirror) (penstock_mirror_problems) > 0)
        unless max by (namespace, penstock_cluster, mirror) (penstock_mirror_paused) == 1
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "Mirror {{ $labels.mirror }} of {{ $labels.namespace }}/{{ $labels.penstock_cluster }} is behind its source, or has a problem."
      runbook: docs/runbooks/mirror-behind.md

- name: penstock.clients
  rules:
  - alert: PenstockConnectWorkersDown
    expr: |
      max by (namespace, connect) (penstock_connect_ready_workers) == 0
        and max by (namespace, connect) (penstock_connect_desired_workers) > 0
    for: 10m
    labels: {severity: critical}
    annotations:
      summary: "No worker of KafkaConnect {{ $labels.namespace }}/{{ $labels.connect }} is ready."
      runbook: docs/runbooks/connect-workers-down.md
  - alert: PenstockConnectorFails
    # A task that the operator restarts runs for a moment before it fails again, which must not end the alert.
    expr: |
      max by (namespace, connect, connector) (max_over_time(penstock_connector_failed_tasks[2m])) > 0
        or (max by (namespace, connect, connector) (penstock_connector_ready) == 0
          unless on (namespace, connect) penstock_connect_ready_workers == 0)
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "KafkaConnector {{ $labels.namespace }}/{{ $labels.connector }} has failed tasks or is not Ready."
      runbook: docs/runbooks/connector-fails.md
  - alert: PenstockProduceSlow
    expr: |
      histogram_quantile(0.99,
        sum by (namespace, penstock_cluster, pod, le) (rate(penstock_request_seconds_bucket{api="Produce"}[5m]))) > 1
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "The p99 Produce latency on {{ $labels.namespace }}/{{ $labels.pod }} is {{ $value | humanizeDuration }}."
      runbook: docs/runbooks/produce-slow.md
  - alert: PenstockProduceFails
    expr: |
      sum by (namespace, penstock_cluster, topic) (rate(kafka_server_brokertopicmetrics_failedproducerequests_total{penstock_cluster!=""}[5m]))
        / sum by (namespace, penstock_cluster, topic) (rate(kafka_server_brokertopicmetrics_totalproducerequests_total[5m])) > 0.05
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "{{ $value | humanizePercentage }} of Produce requests for topic {{ $labels.topic }} in {{ $labels.namespace }}/{{ $labels.penstock_cluster }} are failing."
      runbook: docs/runbooks/produce-fails.md
  - alert: PenstockGroupBehind
    # Ignore abandoned groups, which lag until their offsets expire after a week.
    expr: |
      max by (namespace, penstock_cluster, consumergroup, topic) (penstock_consumergroup_lag_max_seconds) > 900
        and on (namespace, penstock_cluster, consumergroup) max_over_time(kafka_consumergroup_members[6h]) > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "Consumer group {{ $labels.consumergroup }} in {{ $labels.namespace }}/{{ $labels.penstock_cluster }} has a lag of {{ $value | humanizeDuration }} on topic {{ $labels.topic }}."
      runbook: docs/runbooks/group-behind.md
  - alert: PenstockTransactionStuck
    # The threshold is above the default transaction.max.timeout.ms.
    expr: max by (namespace, penstock_cluster) (penstock_oldest_transaction_seconds) > 1200
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "An open transaction in {{ $labels.namespace }}/{{ $labels.penstock_cluster }} has blocked read_committed consumers for {{ $value | humanizeDuration }}."
      runbook: docs/runbooks/transaction-stuck.md
  - alert: PenstockClientThrottled
    expr: max by (namespace, penstock_cluster, quota, user, client) (penstock_throttled_seconds) > 0
    for: 30m
    labels: {severity: info}
    annotations:
      summary: "A client{{ with $labels.client }} with ID {{ . }}{{ end }}{{ with $labels.user }} of user {{ . }}{{ end }} in {{ $labels.namespace }}/{{ $labels.penstock_cluster }} is throttled by its {{ $labels.quota }} quota."
      runbook: docs/runbooks/client-throttled.md

- name: penstock.operator
  rules:
  - alert: PenstockOperatorDown
    expr: absent(leader_election_master_status{job="penstock-operator"} == 1)
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "No Penstock operator is active. Resources are not reconciled, and certificates are not renewed."
      runbook: docs/runbooks/operator-down.md
  - alert: PenstockOperatorFails
    expr: sum by (namespace, controller) (increase(controller_runtime_reconcile_errors_total{job="penstock-operator"}[10m])) > 0
    for: 20m
    labels: {severity: warning}
    annotations:
      summary: "The operator in namespace {{ $labels.namespace }} repeatedly fails to reconcile {{ $labels.controller }} resources."
      runbook: docs/runbooks/operator-fails.md
  - alert: PenstockResourceStalled
    # A failed KafkaBackup stays after later backups succeed, and PenstockBackupFails reports the failure.
    expr: max by (kind, namespace, name) (penstock_operator_stalled_resources{kind!="KafkaBackup"}) > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} is stalled. The operator cannot apply its spec."
      runbook: docs/runbooks/resource-stalled.md
  - alert: PenstockBalancingStalled
    expr: max by (namespace, cluster) (penstock_balancing_state{state="Stalled"}) > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "Partition reassignment in {{ $labels.namespace }}/{{ $labels.cluster }} makes no progress."
      runbook: docs/runbooks/balancing-stalled.md
  - alert: PenstockNotFaultTolerant
    expr: >-
      max by (namespace, cluster, domain) (penstock_partitions_at_risk + penstock_quorum_at_risk) > 0
      and max by (namespace, cluster, domain) (penstock_failure_domains) >= 3
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: "The loss of one {{ $labels.domain }} would stop partitions or the metadata quorum of {{ $labels.namespace }}/{{ $labels.cluster }}."
      runbook: docs/runbooks/not-fault-tolerant.md
