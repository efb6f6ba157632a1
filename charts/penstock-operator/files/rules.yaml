# The operator's permissions in each namespace that it watches. When you add a verb, state what uses it.
#
# The custom resources. The operator never changes a spec. It uses patch for finalizers.
- apiGroups: [penstock.dev]
  # Derived: KIND
  resources: [kafkabackups, kafkaclusters, kafkaconnects, kafkaconnectors, kafkamirrors, kafkarestores, kafkatopics, kafkausers]
  verbs: [get, list, watch]
- apiGroups: [penstock.dev]
  resources: [kafkatopics, kafkausers, kafkamirrors, kafkaconnectors]
  verbs: [patch]
# spec.backups of a KafkaCluster creates KafkaBackups on a schedule, and deletes the old ones.
- apiGroups: [penstock.dev]
  resources: [kafkabackups]
  verbs: [patch, create, delete]
- apiGroups: [penstock.dev]
  # Derived: KIND/status
  resources: [kafkabackups/status, kafkaclusters/status, kafkaconnects/status, kafkaconnectors/status, kafkamirrors/status,
              kafkarestores/status, kafkatopics/status, kafkausers/status]
  verbs: [patch]
# Required to set blockOwnerDeletion in owner references if the API server enforces owner reference permissions.
- apiGroups: [penstock.dev]
  resources: [kafkaclusters/finalizers]
  verbs: [update]
# The objects of a cluster, which Kubernetes garbage-collects with the KafkaCluster. The operator uses get to check that a name
# is not taken before it creates an object.
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list, watch, create, patch]
- apiGroups: [""]
  resources: [services, serviceaccounts]
  verbs: [get, list, watch, create, patch]
# A StatefulSet's PVC template is immutable, so the operator recreates the StatefulSet to correct the storage class of a pool that
# has no bound PVC.
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [delete]
# An external listener has a Service for each broker. The operator deletes it when the listener or the broker is removed, which
# also deletes its TLSRoute. It deletes the console's Service in the same way.
- apiGroups: [""]
  resources: [services]
  verbs: [delete]
- apiGroups: [gateway.networking.k8s.io]
  resources: [tlsroutes]
  verbs: [get, create, patch]
# Listeners of type Route on OpenShift. The operator recreates a Route to change its host. Setting a host requires custom-host.
- apiGroups: [route.openshift.io]
  resources: [routes]
  verbs: [get, create, patch, delete]
- apiGroups: [route.openshift.io]
  resources: [routes/custom-host]
  verbs: [create]
# Certificates for listeners that set tls.issuerRef.
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [get, create, patch, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch]
# The NetworkPolicy that restricts access to the brokers' ports. The operator deletes it if spec.networkPolicy is None.
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, create, patch, delete]
# Broker configuration, cluster identity and the operator's own records. The operator deletes those that are no longer used.
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get, list, watch, create, patch, delete]
# The admin API token, TLS keys and user credentials. The operator reads Secrets only by name, and never lists or watches them.
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, create, patch]
# A rolling restart deletes each outdated pod.
- apiGroups: [""]
  resources: [pods]
  verbs: [list, watch, delete]
# The operator expands PVCs, sets their owner references and annotates them against pruning. It cannot delete them by default.
# Add `delete` to use lostBrokers.policy: Replace, to have unbound PVCs recreated when you correct their storage class, or to use
# reclaimPolicy: Delete on an API server that enforces owner reference permissions, such as OpenShift's.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, patch]
# The operator patches an event to increase its count, and lists the events of StatefulSets and PVCs to report their errors.
- apiGroups: [""]
  resources: [events]
  verbs: [get, list, create, patch]
# A new cluster gets no default request for a resource that a LimitRange of its namespace constrains.
- apiGroups: [""]
  resources: [limitranges]
  verbs: [list]
