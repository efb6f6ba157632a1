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
