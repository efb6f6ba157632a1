# What the operator may do, in each namespace that it works for. Whoever adds a verb says what uses it.
#
# Its own resources. It never creates or deletes one and never writes a spec; the patch is for finalizers.
- apiGroups: [penstock.dev]
  resources: [kafkaclusters]
  verbs: [get, list, watch]
- apiGroups: [penstock.dev]
  resources: [kafkatopics, kafkausers]
  verbs: [get, list, watch, patch]
- apiGroups: [penstock.dev]
  resources: [kafkaclusters/status, kafkatopics/status, kafkausers/status]
  verbs: [patch]
# Owner references that block the owner's deletion, where the API server asks for the right to set them.
- apiGroups: [penstock.dev]
  resources: [kafkaclusters/finalizers]
  verbs: [update]
# What a cluster is made of. Kubernetes deletes it with its KafkaCluster.
# Before one is made, it is looked whether somebody else has the name.
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list, watch, create, patch]
- apiGroups: [""]
  resources: [services, serviceaccounts]
  verbs: [get, list, watch, create, patch]
# Listeners for clients from outside have a Service for each broker, which goes with the listener or the broker, and takes
# its TLSRoute along.
- apiGroups: [""]
  resources: [services]
  verbs: [delete]
- apiGroups: [gateway.networking.k8s.io]
  resources: [tlsroutes]
  verbs: [get, create, patch]
# For a listener with tls.issuerRef.
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [get, create, patch, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch]
# It closes the brokers' controller and admin ports; with spec.networkPolicy: None it goes.
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, create, patch, delete]
# Configurations of older revisions are removed; the identity is read again when it was made twice at once.
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get, list, watch, create, patch, delete]
# The token of the brokers' admin ports, keys, and the credentials of users: made, renewed, and read by their names.
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, create, patch]
# A pod with an older configuration is restarted by deleting it.
- apiGroups: [""]
  resources: [pods]
  verbs: [list, watch, delete]
# Volumes grow, are given to their KafkaCluster, and are marked so that nobody prunes them. They are not the operator's to
# delete. Where the API server asks for that right to change owners (OpenShift), reclaimPolicy: Delete needs `delete` here;
# so does lostBrokers: {policy: Replace}.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, patch]
# An event that is there already is counted up. Why a pod cannot be made only an event of its StatefulSet tells.
- apiGroups: [""]
  resources: [events]
  verbs: [get, list, create, patch]
