# A cluster and a topic that are protected from accidental deletion by GitOps tools. Install the CRDs first. The two resources
# can be applied in any order, because a KafkaTopic waits for its cluster.
apiVersion: penstock.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: demo
  annotations:
    # Argo CD requires confirmation before it deletes this resource, and Flux does not prune it.
    argocd.argoproj.io/sync-options: Prune=confirm,Delete=confirm
    kustomize.toolkit.fluxcd.io/prune: disabled
    # Argo CD applies the lowest wave first and deletes the highest wave first.
    argocd.argoproj.io/sync-wave: "0"
spec:
  # The API server rejects any request to delete this cluster.
  deletionProtection: true
  storage:
    size: 10Gi
---
apiVersion: penstock.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: orders
  annotations:
    argocd.argoproj.io/sync-wave: "1"
spec:
  clusterRef:
    name: demo
  partitions: 12
  # If this resource is pruned by mistake, apply it again within the cluster's undeleteWindow to keep the topic and its records.
  # With Retain, the default, the topic remains until you delete it in Kafka.
  deletionPolicy: Delete
