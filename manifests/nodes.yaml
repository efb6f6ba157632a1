# Allows an operator that was installed with manifests/install-namespaced.yaml to read nodes and PersistentVolumes. To use a
# namespace other than penstock-system:
#
#   sed s/penstock-system/NAMESPACE/ manifests/nodes.yaml | kubectl apply -f -
#
# Derived from manifests/operator/ by scripts/checks/manifests.py --update.
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: penstock-operator-nodes
  labels:
    app.kubernetes.io/name: penstock-operator
rules:
# Optional cluster-scoped read permissions. Without them, racks come only from pod labels (which Kubernetes 1.35 copies from the
# node), partition leadership moves only when a broker is evicted instead of when its node is cordoned, and the operator does
# not detect volumes that were lost with their node.
- apiGroups: [""]
  resources: [nodes]
  verbs: [get, list, watch]
# The operator reads a PersistentVolume's node affinity to determine whether the volume was lost with its node.
- apiGroups: [""]
  resources: [persistentvolumes]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: penstock-operator-nodes
  labels:
    app.kubernetes.io/name: penstock-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: penstock-operator-nodes
subjects:
- kind: ServiceAccount
  name: penstock-operator
  namespace: penstock-system
