# The default manifest of `penstock up` and scripts/quickstart: three brokers, and a topic that survives the failure of one.
# Edit it while the cluster runs. Changes to partitions and config take effect within a second.
apiVersion: penstock.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: demo
spec:
  replicas: 3
  storage:
    size: 10Gi
  config:
    # The first consumer of a group begins at once. By default it waits 3 s for others, which saves rebalances.
    group.initial.rebalance.delay.ms: 0
---
apiVersion: penstock.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: test
spec:
  clusterRef:
    name: demo
  partitions: 3
  replicationFactor: 3
  minInSyncReplicas: 2
  config:
    retention.ms: 604800000
