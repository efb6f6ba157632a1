# The default manifest with --secure: three brokers behind TLS, a topic, and one user with a password.
apiVersion: penstock.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: demo
spec:
  replicas: 3
  storage:
    size: 10Gi
  listeners:
  - name: tls
    port: 9094
    tls: {}
    authentication: [{type: ScramSha512}, {type: MutualTLS}]
  authorization:
    type: Simple
    superUsers: ["User:admin"]
  config:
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
---
apiVersion: penstock.dev/v1alpha1
kind: KafkaUser
metadata:
  name: admin
spec:
  clusterRef:
    name: demo
  authentication:
    type: ScramSha512
