# For `promtool test rules`: with their real durations, alerts fire when they are to and no sooner. Cluster a has the trouble; b has what
# only looks like it. Each case asks for all that fire of its name, before and after the time.
rule_files: [../../charts/penstock-operator/monitoring/alerts.yaml]
evaluation_interval: 1m
tests:
- name: PenstockClusterSilent; not while one node answers, nor for ever, nor for the hibernated cluster c
  interval: 1m
  input_series:
  - {series: 'penstock_ready{namespace="n",penstock_cluster="a",pod="a-0"}', values: 1 1 stale}
  - {series: 'penstock_ready{namespace="n",penstock_cluster="b",pod="b-0"}', values: 1 1 stale}
  - {series: 'penstock_ready{namespace="n",penstock_cluster="b",pod="b-1"}', values: 1x70}
  - {series: 'penstock_ready{namespace="n",penstock_cluster="c",pod="c-0"}', values: 1 1 stale}
  - {series: 'penstock_cluster_hibernated{namespace="n",cluster="a"}', values: 0x70}
  - {series: 'penstock_cluster_hibernated{namespace="n",cluster="c"}', values: 0 0 1x68}
  promql_expr_test:
  - {eval_time: 6m, expr: &ClusterSilent 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockClusterSilent",alertstate="firing"})'}
  - {eval_time: 7m, expr: *ClusterSilent, exp_samples: [{labels: '{namespace="n",penstock_cluster="a"}', value: 1}]}
  - {eval_time: 65m, expr: *ClusterSilent}
- name: PenstockNoActiveController; not for an election
  interval: 1m
  input_series:
  - {series: 'penstock_active_controller{namespace="n",penstock_cluster="a",pod="a-0"}', values: 1 0x9}
  - {series: 'penstock_active_controller{namespace="n",penstock_cluster="b",pod="b-0"}', values: 1 0x9}
  - {series: 'penstock_active_controller{namespace="n",penstock_cluster="b",pod="b-1"}', values: 0 0 1x9}
  promql_expr_test:
  - {eval_time: 2m, expr: &NoActiveController 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockNoActiveController",alertstate="firing"})'}
  - {eval_time: 3m, expr: *NoActiveController, exp_samples: [{labels: '{namespace="n",penstock_cluster="a"}', value: 1}]}
- name: PenstockPartitionsOffline; not for a failover
  interval: 1m
  input_series:
  - {series: 'penstock_offline_partitions{namespace="n",penstock_cluster="a",pod="a-0"}', values: 0 2x6 0x9}
  - {series: 'penstock_offline_partitions{namespace="n",penstock_cluster="b",pod="b-0"}', values: 0 2x0 0x20}
  promql_expr_test:
  - {eval_time: 1m, expr: &PartitionsOffline 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockPartitionsOffline",alertstate="firing"})'}
  - {eval_time: 2m, expr: *PartitionsOffline, exp_samples: [{labels: '{namespace="n",penstock_cluster="a"}', value: 1}]}
  - {eval_time: 9m, expr: *PartitionsOffline}
- name: PenstockPartitionsUnderMinIsr; not for a moment
  interval: 1m
  input_series:
  - {series: 'penstock_under_min_isr_partitions{namespace="n",penstock_cluster="a",pod="a-0"}', values: 0 2x7 0x9}
  - {series: 'penstock_under_min_isr_partitions{namespace="n",penstock_cluster="b",pod="b-0"}', values: 0 2x1 0x20}
  promql_expr_test:
  - {eval_time: 2m, expr: &PartitionsUnderMinIsr 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockPartitionsUnderMinIsr",alertstate="firing"})'}
  - {eval_time: 3m, expr: *PartitionsUnderMinIsr, exp_samples: [{labels: '{namespace="n",penstock_cluster="a"}', value: 1}]}
  - {eval_time: 10m, expr: *PartitionsUnderMinIsr}
- name: PenstockPartitionsUnderReplicated; not for a restart
  interval: 1m
  input_series:
  - {series: 'penstock_under_replicated_partitions{namespace="n",penstock_cluster="a",pod="a-0"}', values: 0 2x20 0x9}
  - {series: 'penstock_under_replicated_partitions{namespace="n",penstock_cluster="b",pod="b-0"}', values: 0 2x14 0x20}
  promql_expr_test:
  - {eval_time: 15m, expr: &PartitionsUnderReplicated 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockPartitionsUnderReplicated",alertstate="firing"})'}
  - {eval_time: 16m, expr: *PartitionsUnderReplicated, exp_samples: [{labels: '{namespace="n",penstock_cluster="a"}', value: 1}]}
  - {eval_time: 23m, expr: *PartitionsUnderReplicated}
- name: PenstockUncleanElection; not for an old one and a restart, nor for another operator's Kafka
  interval: 1m
  input_series:
  - {series: 'kafka_controller_controllerstats_uncleanleaderelections_total{namespace="n",penstock_cluster="a",pod="a-0"}', values: 0x4 1x30}
  - {series: 'kafka_controller_controllerstats_uncleanleaderelections_total{namespace="n",penstock_cluster="b",pod="b-0"}', values: 3x4 0x30}
  - {series: 'kafka_controller_controllerstats_uncleanleaderelections_total{namespace="n"}', values: 0+1x30}
  promql_expr_test:
  - {eval_time: 4m, expr: &UncleanElection 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockUncleanElection",alertstate="firing"})'}
  - {eval_time: 5m, expr: *UncleanElection, exp_samples: [{labels: '{namespace="n",penstock_cluster="a"}', value: 1}]}
  - {eval_time: 25m, expr: *UncleanElection}
- name: PenstockNodeDown; not for a restart, nor for other targets
  interval: 1m
  input_series:
  - {series: 'up{namespace="n",penstock_cluster="a",pod="a-0"}', values: 1 0x9}
  - {series: 'up{namespace="n",penstock_cluster="b",pod="b-0"}', values: 1 0 0 1x9}
  - {series: 'up{job="other"}', values: 0x9}
  promql_expr_test:
  - {eval_time: 5m, expr: &NodeDown 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockNodeDown",alertstate="firing"})'}
  - {eval_time: 6m, expr: *NodeDown, exp_samples: [{labels: '{namespace="n",penstock_cluster="a",pod="a-0"}', value: 1}]}
- name: PenstockNodeDown for a pod without a node, which is no target; once for one that is; not for one that is scaled away, nor for another Kafka
  interval: 1m
  input_series:
  - {series: 'up{namespace="n",penstock_cluster="a",pod="a-2"}', values: 1 stale}
  - {series: 'kafka_controller_kafkacontroller_fencedbrokercount{namespace="n",penstock_cluster="a",pod="a-0"}', values: 0 1x9}
  - {series: 'up{namespace="n",penstock_cluster="b",pod="b-2"}', values: 1 0x9}
  - {series: 'kafka_controller_kafkacontroller_fencedbrokercount{namespace="n",penstock_cluster="b",pod="b-0"}', values: 0 1x9}
  - {series: 'up{namespace="n",penstock_cluster="c",pod="c-3"}', values: 1 stale}
  - {series: 'kafka_controller_kafkacontroller_fencedbrokercount{namespace="n",penstock_cluster="c",pod="c-0"}', values: 0 1 0x9}
  # A standby controller's metadata may be stale.
  - {series: 'kafka_controller_kafkacontroller_fencedbrokercount{namespace="n",penstock_cluster="c",pod="c-1"}', values: 1x9}
  - {series: 'kafka_controller_kafkacontroller_activecontrollercount{namespace="n",penstock_cluster="c",pod="c-1"}', values: 0x9}
  - {series: 'kafka_controller_kafkacontroller_fencedbrokercount{namespace="n",pod="strimzi-0"}', values: 1x9}
  promql_expr_test:
  - {eval_time: 5m, expr: *NodeDown}
  - eval_time: 6m
    expr: *NodeDown
    exp_samples: [{labels: '{namespace="n",penstock_cluster="a"}', value: 1}, {labels: '{namespace="n",penstock_cluster="b",pod="b-2"}', value: 1}]
- name: PenstockNodeRestarting; not for two rolls
  interval: 1m
  input_series:
  - {series: 'process_start_time_seconds{namespace="n",penstock_cluster="a",pod="a-0"}', values: 0+60x4 240x40}
  - {series: 'process_start_time_seconds{namespace="n",penstock_cluster="b",pod="b-0"}', values: 0 60 120x40}
  promql_expr_test:
  - {eval_time: 3m, expr: &NodeRestarting 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockNodeRestarting",alertstate="firing"})'}
  - {eval_time: 4m, expr: *NodeRestarting, exp_samples: [{labels: '{namespace="n",penstock_cluster="a",pod="a-0"}', value: 1}]}
  - {eval_time: 35m, expr: *NodeRestarting}
- name: PenstockCertificateExpires; not for one that is renewed
  interval: 1m
  input_series:
  - {series: 'penstock_certificate_expiry_timestamp_seconds{namespace="n",penstock_cluster="a",pod="a-0",listener="TLS"}', values: 604830x30}
  - {series: 'penstock_certificate_expiry_timestamp_seconds{namespace="n",penstock_cluster="b",pod="b-0",listener="TLS"}', values: 604830x9 30000000x20}
  promql_expr_test:
  - {eval_time: 15m, expr: &CertificateExpires 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockCertificateExpires",alertstate="firing"})'}
  - {eval_time: 16m, expr: *CertificateExpires, exp_samples: [{labels: '{namespace="n",penstock_cluster="a",listener="TLS"}', value: 1}]}
- name: PenstockDiskFilling; not at 84 %
  interval: 1m
  input_series:
  - {series: 'penstock_disk_free_bytes{namespace="n",penstock_cluster="a",pod="a-0"}', values: 20 14x20}
  - {series: 'penstock_disk_size_bytes{namespace="n",penstock_cluster="a",pod="a-0"}', values: 100x20}
  - {series: 'penstock_disk_free_bytes{namespace="n",penstock_cluster="b",pod="b-0"}', values: 16x20}
  - {series: 'penstock_disk_size_bytes{namespace="n",penstock_cluster="b",pod="b-0"}', values: 100x20}
  promql_expr_test:
  - {eval_time: 10m, expr: &DiskFilling 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockDiskFilling",alertstate="firing"})'}
  - {eval_time: 11m, expr: *DiskFilling, exp_samples: [{labels: '{namespace="n",penstock_cluster="a",pod="a-0"}', value: 1}]}
- name: PenstockDiskFilling; a day before the forecast, with the topics
  interval: 1m
  input_series:
  - {series: 'penstock_disk_full_timestamp_seconds{namespace="n",cluster="a",pvc="data-a-0",topics="clicks, orders"}', values: 7860x20}
  - {series: 'penstock_disk_full_timestamp_seconds{namespace="n",cluster="b",pvc="data-b-0",topics="orders"}', values: 200000x20}
  alert_rule_test:
  - {eval_time: 9m, alertname: PenstockDiskFilling}
  - eval_time: 11m
    alertname: PenstockDiskFilling
    exp_alerts:
    - exp_labels: {severity: warning, namespace: "n", cluster: a, pvc: data-a-0, topics: "clicks, orders"}
      exp_annotations:
        summary: "PVC n/data-a-0 will be full in 2h 0m 0s at the current rate. Growing topics: clicks, orders."
        runbook: docs/runbooks/disk-filling.md
- name: PenstockDiskFull; not when retention makes room at once
  interval: 1m
  input_series:
  - {series: 'penstock_disk_full{namespace="n",penstock_cluster="a",pod="a-0"}', values: 0 2x6 0x9}
  - {series: 'penstock_disk_full{namespace="n",penstock_cluster="b",pod="b-0"}', values: 0 2x0 0x20}
  promql_expr_test:
  - {eval_time: 1m, expr: &DiskFull 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockDiskFull",alertstate="firing"})'}
  - {eval_time: 2m, expr: *DiskFull, exp_samples: [{labels: '{namespace="n",penstock_cluster="a",pod="a-0"}', value: 1}]}
  - {eval_time: 9m, expr: *DiskFull}
- name: PenstockDiskSlow; not for a busy or an idle one
  interval: 1m
  input_series:
  - {series: 'penstock_disk_seconds_sum{namespace="n",penstock_cluster="a",pod="a-0"}', values: 0+40x20}
  - {series: 'penstock_disk_seconds_count{namespace="n",penstock_cluster="a",pod="a-0"}', values: 0+20x20}
  - {series: 'penstock_disk_seconds_sum{namespace="n",penstock_cluster="b",pod="b-0"}', values: 0+60x20}
  - {series: 'penstock_disk_seconds_count{namespace="n",penstock_cluster="b",pod="b-0"}', values: 0+6000x20}
  - {series: 'penstock_disk_seconds_sum{namespace="n",penstock_cluster="b",pod="b-1"}', values: 5x20}
  - {series: 'penstock_disk_seconds_count{namespace="n",penstock_cluster="b",pod="b-1"}', values: 1x20}
  promql_expr_test:
  - {eval_time: 10m, expr: &DiskSlow 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockDiskSlow",alertstate="firing"})'}
  - {eval_time: 11m, expr: *DiskSlow, exp_samples: [{labels: '{namespace="n",penstock_cluster="a",pod="a-0"}', value: 1}]}
- name: PenstockDiskSlow; a call that never ends
  interval: 1m
  input_series:
  - {series: 'penstock_disk_oldest_call_seconds{namespace="n",penstock_cluster="a",pod="a-0"}', values: 0+60x20}
  promql_expr_test:
  - {eval_time: 10m, expr: &DiskSlow 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockDiskSlow",alertstate="firing"})'}
  - {eval_time: 11m, expr: *DiskSlow, exp_samples: [{labels: '{namespace="n",penstock_cluster="a",pod="a-0"}', value: 1}]}
- name: PenstockSegmentsDamaged; not for what is mended
  interval: 1m
  input_series:
  - {series: 'penstock_damaged_segments{namespace="n",penstock_cluster="a",pod="a-0"}', values: 0 2x15 0x9}
  - {series: 'penstock_damaged_segments{namespace="n",penstock_cluster="b",pod="b-0"}', values: 0 2x9 0x20}
  promql_expr_test:
  - {eval_time: 10m, expr: &SegmentsDamaged 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockSegmentsDamaged",alertstate="firing"})'}
  - {eval_time: 11m, expr: *SegmentsDamaged, exp_samples: [{labels: '{namespace="n",penstock_cluster="a",pod="a-0"}', value: 1}]}
  - {eval_time: 18m, expr: *SegmentsDamaged}
- name: PenstockCompactionFails; not when another try works
  interval: 1m
  input_series:
  - {series: 'penstock_uncleanable_partitions{namespace="n",penstock_cluster="a",pod="a-0"}', values: 0 2x35 0x9}
  - {series: 'penstock_uncleanable_partitions{namespace="n",penstock_cluster="b",pod="b-0"}', values: 0 2x29 0x20}
  promql_expr_test:
  - {eval_time: 30m, expr: &CompactionFails 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockCompactionFails",alertstate="firing"})'}
  - {eval_time: 31m, expr: *CompactionFails, exp_samples: [{labels: '{namespace="n",penstock_cluster="a",pod="a-0"}', value: 1}]}
  - {eval_time: 38m, expr: *CompactionFails}
- name: PenstockRetentionHeld; also across a change of the leader
  interval: 5m
  input_series:
  - {series: 'penstock_retention_held{namespace="n",penstock_cluster="a",pod="a-0",topic="t"}', values: 1x100 stale}
  - {series: 'penstock_retention_held{namespace="n",penstock_cluster="a",pod="a-1",topic="t"}', values: _x101 1x200 stale}
  - {series: 'penstock_retention_held{namespace="n",penstock_cluster="a",pod="a-1",topic="released"}', values: 1x200 stale}
  promql_expr_test:
  - {eval_time: 23h, expr: &RetentionHeld 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockRetentionHeld",alertstate="firing"})'}
  - {eval_time: 24h5m, expr: *RetentionHeld, exp_samples: [{labels: '{namespace="n",penstock_cluster="a",topic="t"}', value: 1}]}
  - {eval_time: 26h, expr: *RetentionHeld}
- name: PenstockProduceSlow; not for one in 1000, nor for long polls
  interval: 1m
  input_series:
  - {series: 'penstock_request_seconds_bucket{namespace="n",penstock_cluster="a",pod="a-0",api="Produce",le="0.512"}', values: 0+950x20}
  - {series: 'penstock_request_seconds_bucket{namespace="n",penstock_cluster="a",pod="a-0",api="Produce",le="4.096"}', values: 0+1000x20}
  - {series: 'penstock_request_seconds_bucket{namespace="n",penstock_cluster="a",pod="a-0",api="Produce",le="+Inf"}', values: 0+1000x20}
  - {series: 'penstock_request_seconds_bucket{namespace="n",penstock_cluster="b",pod="b-0",api="Produce",le="0.512"}', values: 0+999x20}
  - {series: 'penstock_request_seconds_bucket{namespace="n",penstock_cluster="b",pod="b-0",api="Produce",le="4.096"}', values: 0+1000x20}
  - {series: 'penstock_request_seconds_bucket{namespace="n",penstock_cluster="b",pod="b-0",api="Produce",le="+Inf"}', values: 0+1000x20}
  - {series: 'penstock_request_seconds_bucket{namespace="n",penstock_cluster="b",pod="b-0",api="Fetch",le="0.512"}', values: 0+0x20}
  - {series: 'penstock_request_seconds_bucket{namespace="n",penstock_cluster="b",pod="b-0",api="Fetch",le="4.096"}', values: 0+1000x20}
  - {series: 'penstock_request_seconds_bucket{namespace="n",penstock_cluster="b",pod="b-0",api="Fetch",le="+Inf"}', values: 0+1000x20}
  promql_expr_test:
  - {eval_time: 10m, expr: &ProduceSlow 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockProduceSlow",alertstate="firing"})'}
  - {eval_time: 11m, expr: *ProduceSlow, exp_samples: [{labels: '{namespace="n",penstock_cluster="a",pod="a-0"}', value: 1}]}
- name: PenstockProduceFails; not for one in 100
  interval: 1m
  input_series:
  - {series: 'kafka_server_brokertopicmetrics_failedproducerequests_total{namespace="n",penstock_cluster="a",pod="a-0",topic="t"}', values: 0+10x20}
  - {series: 'kafka_server_brokertopicmetrics_totalproducerequests_total{namespace="n",penstock_cluster="a",pod="a-0",topic="t"}', values: 0+100x20}
  - {series: 'kafka_server_brokertopicmetrics_failedproducerequests_total{namespace="n",penstock_cluster="b",pod="b-0",topic="t"}', values: 0+1x20}
  - {series: 'kafka_server_brokertopicmetrics_totalproducerequests_total{namespace="n",penstock_cluster="b",pod="b-0",topic="t"}', values: 0+100x20}
  promql_expr_test:
  - {eval_time: 10m, expr: &ProduceFails 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockProduceFails",alertstate="firing"})'}
  - {eval_time: 11m, expr: *ProduceFails, exp_samples: [{labels: '{namespace="n",penstock_cluster="a",topic="t"}', value: 1}]}
- name: PenstockGroupBehind; also when its members have gone, but not for one that has had none for hours
  interval: 1m
  input_series:
  - {series: 'penstock_consumergroup_lag_max_seconds{namespace="n",penstock_cluster="a",pod="a-0",consumergroup="g",topic="t"}', values: 0+60x400}
  - {series: 'kafka_consumergroup_members{namespace="n",penstock_cluster="a",pod="a-0",consumergroup="g"}', values: 1 0x400}
  - {series: 'penstock_consumergroup_lag_max_seconds{namespace="n",penstock_cluster="b",pod="b-0",consumergroup="g",topic="t"}', values: 90000x400}
  - {series: 'kafka_consumergroup_members{namespace="n",penstock_cluster="b",pod="b-0",consumergroup="g"}', values: 0x400}
  promql_expr_test:
  - {eval_time: 20m, expr: &GroupBehind 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockGroupBehind",alertstate="firing"})'}
  - {eval_time: 21m, expr: *GroupBehind, exp_samples: [{labels: '{namespace="n",penstock_cluster="a",consumergroup="g",topic="t"}', value: 1}]}
  - {eval_time: 370m, expr: *GroupBehind}
- name: PenstockTransactionStuck; not for one that its time-out ends
  interval: 1m
  input_series:
  - {series: 'penstock_oldest_transaction_seconds{namespace="n",penstock_cluster="a",pod="a-0"}', values: 0+60x30}
  - {series: 'penstock_oldest_transaction_seconds{namespace="n",penstock_cluster="b",pod="b-0"}', values: 0+60x15 0x20}
  promql_expr_test:
  - {eval_time: 21m, expr: &TransactionStuck 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockTransactionStuck",alertstate="firing"})'}
  - {eval_time: 22m, expr: *TransactionStuck, exp_samples: [{labels: '{namespace="n",penstock_cluster="a"}', value: 1}]}
- name: PenstockClientThrottled; not for a burst
  interval: 1m
  input_series:
  - {series: 'penstock_throttled_seconds{namespace="n",penstock_cluster="a",pod="a-0",quota="producer_byte_rate",user="u",client="c"}', values: 1x40}
  - {series: 'penstock_throttled_seconds{namespace="n",penstock_cluster="b",pod="b-0",quota="producer_byte_rate",user="u",client="c"}', values: 1x9 stale}
  promql_expr_test:
  - {eval_time: 29m, expr: &ClientThrottled 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockClientThrottled",alertstate="firing"})'}
  - {eval_time: 30m, expr: *ClientThrottled, exp_samples: [{labels: '{namespace="n",penstock_cluster="a",quota="producer_byte_rate",user="u",client="c"}', value: 1}]}
- name: PenstockOperatorDown; whoever stands by, and other operators, do not count
  interval: 1m
  input_series:
  - {series: 'leader_election_master_status{job="penstock-operator",pod="one"}', values: 1 stale}
  - {series: 'leader_election_master_status{job="penstock-operator",pod="two"}', values: 0x20}
  - {series: 'leader_election_master_status{job="other"}', values: 1x20}
  promql_expr_test:
  - {eval_time: 10m, expr: &OperatorDown 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockOperatorDown",alertstate="firing"})'}
  - {eval_time: 11m, expr: *OperatorDown, exp_samples: [{labels: '{}', value: 1}]}
- name: PenstockBalancingStalled; not for a short stall or a long rebalance
  interval: 1m
  input_series:
  - {series: 'penstock_balancing_state{namespace="n",cluster="a",state="Stalled"}', values: 0 1x20}
  - {series: 'penstock_balancing_state{namespace="n",cluster="b",state="Stalled"}', values: 1x5 0x15}
  - {series: 'penstock_balancing_state{namespace="n",cluster="b",state="Rebalancing"}', values: 1x20}
  promql_expr_test:
  - {eval_time: 15m, expr: &BalancingStalled 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockBalancingStalled",alertstate="firing"})'}
  - {eval_time: 16m, expr: *BalancingStalled, exp_samples: [{labels: '{namespace="n",cluster="a"}', value: 1}]}
- name: PenstockNotFaultTolerant; not during a short repair, nor with too few zones
  interval: 1m
  input_series:
  - {series: 'penstock_partitions_at_risk{namespace="n",cluster="a",domain="zone"}', values: 7x40}
  - {series: 'penstock_quorum_at_risk{namespace="n",cluster="a",domain="zone"}', values: 0x40}
  - {series: 'penstock_failure_domains{namespace="n",cluster="a",domain="zone"}', values: 3x40}
  - {series: 'penstock_partitions_at_risk{namespace="n",cluster="b",domain="node"}', values: 0x40}
  - {series: 'penstock_quorum_at_risk{namespace="n",cluster="b",domain="node"}', values: 1x40}
  - {series: 'penstock_failure_domains{namespace="n",cluster="b",domain="node"}', values: 4x40}
  - {series: 'penstock_partitions_at_risk{namespace="n",cluster="c",domain="zone"}', values: 7x10 0x30}
  - {series: 'penstock_quorum_at_risk{namespace="n",cluster="c",domain="zone"}', values: 0x40}
  - {series: 'penstock_failure_domains{namespace="n",cluster="c",domain="zone"}', values: 3x40}
  - {series: 'penstock_partitions_at_risk{namespace="n",cluster="d",domain="zone"}', values: 7x40}
  - {series: 'penstock_quorum_at_risk{namespace="n",cluster="d",domain="zone"}', values: 1x40}
  - {series: 'penstock_failure_domains{namespace="n",cluster="d",domain="zone"}', values: 2x40}
  promql_expr_test:
  - {eval_time: 29m, expr: &NotFaultTolerant 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockNotFaultTolerant",alertstate="firing"})'}
  - {eval_time: 31m, expr: *NotFaultTolerant, exp_samples: [{labels: '{namespace="n",cluster="a",domain="zone"}', value: 1}, {labels: '{namespace="n",cluster="b",domain="node"}', value: 1}]}
- name: PenstockOperatorFails; not for one error
  interval: 1m
  input_series:
  - {series: 'controller_runtime_reconcile_errors_total{job="penstock-operator",namespace="s",controller="kafkacluster"}', values: 0+1x30}
  - {series: 'controller_runtime_reconcile_errors_total{job="penstock-operator",namespace="s",controller="kafkatopic"}', values: 0 1x30}
  promql_expr_test:
  - {eval_time: 20m, expr: &OperatorFails 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockOperatorFails",alertstate="firing"})'}
  - {eval_time: 21m, expr: *OperatorFails, exp_samples: [{labels: '{namespace="s",controller="kafkacluster"}', value: 1}]}
- name: PenstockObjectStorageFails; also for the failing reads of cluster c, but not for a short outage
  interval: 1m
  input_series:
  - {series: 'penstock_object_storage_failing{namespace="n",penstock_cluster="a",pod="a-0"}', values: 0 1x20}
  - {series: 'penstock_object_storage_failing{namespace="n",penstock_cluster="b",pod="b-0"}', values: 0 1x3 0x20}
  - {series: 'penstock_remote_store_errors_total{namespace="n",penstock_cluster="b",pod="b-0",fault="unavailable"}', values: 0+1x4 4x20}
  - {series: 'penstock_remote_store_errors_total{namespace="n",penstock_cluster="c",pod="c-0",fault="not_found"}', values: 0+1x20}
  promql_expr_test:
  - {eval_time: 15m, expr: &ObjectStorageFails 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockObjectStorageFails",alertstate="firing"})'}
  - {eval_time: 16m, expr: *ObjectStorageFails, exp_samples: [{labels: '{namespace="n",penstock_cluster="a"}', value: 1}, {labels: '{namespace="n",penstock_cluster="c"}', value: 1}]}
- name: PenstockUploadsBehind; not for a constant lag, nor while most segments are uploaded
  interval: 1m
  input_series:
  - {series: 'penstock_remote_upload_lag_bytes{namespace="n",penstock_cluster="a",pod="a-0"}', values: 0+100x40}
  - {series: 'penstock_remote_uploaded_bytes_total{namespace="n",penstock_cluster="a",pod="a-0"}', values: 0+10x40}
  - {series: 'penstock_remote_upload_lag_bytes{namespace="n",penstock_cluster="b",pod="b-0"}', values: 5000x40}
  - {series: 'penstock_remote_uploaded_bytes_total{namespace="n",penstock_cluster="b",pod="b-0"}', values: 0x40}
  - {series: 'penstock_remote_upload_lag_bytes{namespace="n",penstock_cluster="c",pod="c-0"}', values: 0+10x40}
  - {series: 'penstock_remote_uploaded_bytes_total{namespace="n",penstock_cluster="c",pod="c-0"}', values: 0+100x40}
  promql_expr_test:
  - {eval_time: 30m, expr: &UploadsBehind 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockUploadsBehind",alertstate="firing"})'}
  - {eval_time: 31m, expr: *UploadsBehind, exp_samples: [{labels: '{namespace="n",penstock_cluster="a",pod="a-0"}', value: 1}]}
- name: PenstockMirrorBehind; also for the problem of mirror b, but not for mirror c, which is paused, nor for the short lag of mirror d
  interval: 1m
  input_series:
  - {series: 'penstock_mirror_lag_seconds{namespace="n",penstock_cluster="a",pod="a-0",mirror="a"}', values: 0 400x20}
  - {series: 'penstock_mirror_problems{namespace="n",penstock_cluster="a",pod="a-0",mirror="b"}', values: 0 1x20}
  - {series: 'penstock_mirror_lag_seconds{namespace="n",penstock_cluster="a",pod="a-0",mirror="c"}', values: 0 400x20}
  - {series: 'penstock_mirror_paused{namespace="n",penstock_cluster="a",pod="a-0",mirror="c"}', values: 1x21}
  - {series: 'penstock_mirror_lag_seconds{namespace="n",penstock_cluster="a",pod="a-0",mirror="d"}', values: 200x21}
  promql_expr_test:
  - {eval_time: 10m, expr: &MirrorBehind 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockMirrorBehind",alertstate="firing"})'}
  - {eval_time: 11m, expr: *MirrorBehind, exp_samples: [{labels: '{namespace="n",penstock_cluster="a",mirror="a"}', value: 1}, {labels: '{namespace="n",penstock_cluster="a",mirror="b"}', value: 1}]}
- name: PenstockBackupFails; also for the schedule of cluster d, but not if a retry succeeds, nor for a failed verification
  interval: 1m
  input_series:
  - {series: 'penstock_backup_job_failures_total{namespace="n",penstock_cluster="a",pod="a-0",action="Create"}', values: 0 1x20}
  - {series: 'penstock_backup_job_failures_total{namespace="n",penstock_cluster="b",pod="b-0",action="Create"}', values: 0 1x20}
  - {series: 'penstock_backup_last_success_timestamp_seconds{namespace="n",penstock_cluster="b",pod="b-0"}', values: _x5 300x15}
  - {series: 'penstock_backup_job_failures_total{namespace="n",penstock_cluster="c",pod="c-0",action="Verify"}', values: 0 1x20}
  - {series: 'penstock_cluster_backups_healthy{namespace="n",cluster="c"}', values: 1x20}
  - {series: 'penstock_cluster_backups_healthy{namespace="n",cluster="d"}', values: 1 0x20}
  promql_expr_test:
  - {eval_time: 15m, expr: &BackupFails 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockBackupFails",alertstate="firing"})'}
  - {eval_time: 16m, expr: *BackupFails, exp_samples: [{labels: '{namespace="n",penstock_cluster="a"}', value: 1}, {labels: '{namespace="n",penstock_cluster="d"}', value: 1}]}
- name: PenstockConnectorFails, also across a restart; not if the restart helps
  interval: 1m
  input_series:
  - {series: 'penstock_connector_failed_tasks{namespace="n",connect="c",connector="a"}', values: 1x4 0 1x20}
  - {series: 'penstock_connector_failed_tasks{namespace="n",connect="c",connector="b"}', values: 1x4 0x20}
  promql_expr_test:
  - {eval_time: 9m, expr: &ConnectorFails 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockConnectorFails",alertstate="firing"})'}
  - {eval_time: 10m, expr: *ConnectorFails, exp_samples: [{labels: '{namespace="n",connect="c",connector="a"}', value: 1}]}
- name: PenstockConnectWorkersDown, but not at 0 replicas; a connector that is not Ready alerts only if it has workers
  interval: 1m
  input_series:
  - {series: 'penstock_connect_ready_workers{namespace="n",connect="down"}', values: 0x20}
  - {series: 'penstock_connect_desired_workers{namespace="n",connect="down"}', values: 2x20}
  - {series: 'penstock_connect_ready_workers{namespace="n",connect="off"}', values: 0x20}
  - {series: 'penstock_connect_desired_workers{namespace="n",connect="off"}', values: 0x20}
  - {series: 'penstock_connect_ready_workers{namespace="n",connect="up"}', values: 1x20}
  - {series: 'penstock_connect_desired_workers{namespace="n",connect="up"}', values: 2x20}
  - {series: 'penstock_connector_ready{namespace="n",connect="off",connector="a"}', values: 0x20}
  - {series: 'penstock_connector_ready{namespace="n",connect="up",connector="b"}', values: 0x20}
  promql_expr_test:
  - {eval_time: 9m, expr: &WorkersDown 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockConnectWorkersDown",alertstate="firing"})'}
  - {eval_time: 10m, expr: *WorkersDown, exp_samples: [{labels: '{namespace="n",connect="down"}', value: 1}]}
  - {eval_time: 10m, expr: *ConnectorFails, exp_samples: [{labels: '{namespace="n",connect="up",connector="b"}', value: 1}]}
- name: PenstockBackupTooOld; not if a backup completes in time, nor for the weekly schedule of cluster c or for cluster d, which has no backup
  interval: 4m
  input_series:
  - {series: 'penstock_backup_last_success_timestamp_seconds{namespace="n",penstock_cluster="c",pod="c-0"}', values: 60x400}
  - {series: 'penstock_cluster_next_backup_timestamp_seconds{namespace="n",cluster="c"}', values: 500000x400}
  - {series: 'penstock_backup_last_success_timestamp_seconds{namespace="n",penstock_cluster="a",pod="a-0"}', values: 60x400}
  - {series: 'penstock_backup_last_success_timestamp_seconds{namespace="n",penstock_cluster="b",pod="b-0"}', values: 60x200 50000x200}
  - {series: 'penstock_backup_last_success_timestamp_seconds{namespace="n",penstock_cluster="d",pod="d-0"}', values: 0x400}
  promql_expr_test:
  - {eval_time: 1571m, expr: &BackupTooOld 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockBackupTooOld",alertstate="firing"})'}
  - {eval_time: 1572m, expr: *BackupTooOld, exp_samples: [{labels: '{namespace="n",penstock_cluster="a"}', value: 1}]}
- name: PenstockResourceStalled fires once for two operator replicas; not for a resource that recovers, nor for a failed backup
  interval: 1m
  input_series:
  - {series: 'penstock_operator_stalled_resources{kind="KafkaTopic",namespace="n",name="a",pod="o-0"}', values: 1x16 stale}
  - {series: 'penstock_operator_stalled_resources{kind="KafkaTopic",namespace="n",name="a",pod="o-1"}', values: 1x16 stale}
  - {series: 'penstock_operator_stalled_resources{kind="KafkaTopic",namespace="(others)",name="(others)"}', values: 0x20}
  - {series: 'penstock_operator_stalled_resources{kind="KafkaCluster",namespace="n",name="b"}', values: 1x12 stale}
  - {series: 'penstock_operator_stalled_resources{kind="KafkaBackup",namespace="n",name="c"}', values: 1x20}
  promql_expr_test:
  - {eval_time: 14m, expr: &ResourceStalled 'count without (alertname, alertstate, severity) (ALERTS{alertname="PenstockResourceStalled",alertstate="firing"})'}
  - {eval_time: 15m, expr: *ResourceStalled, exp_samples: [{labels: '{kind="KafkaTopic",namespace="n",name="a"}', value: 1}]}
  - {eval_time: 18m, expr: *ResourceStalled}
