# Penstock's operator, watching all namespaces. To install or upgrade it:
#
#   kubectl apply -f manifests/base.yaml -f manifests/install.yaml
#
# To uninstall it and leave all clusters running:
#
#   kubectl delete -f manifests/install.yaml
#
# Warning: this file used to contain the namespace and the CRDs. If a tool that prunes applies it, add manifests/base.yaml
# in the same change. Otherwise the tool deletes the CRDs, and with them every KafkaCluster.
#
# On Kubernetes 1.30 and later, spec.deletionProtection also needs manifests/operator/deletion_protection.yaml.
# manifests/operator/revert_warnings.yaml adds warnings for changes that cannot be carried out.
#
# Derived from manifests/operator/ by scripts/checks/manifests.py --update.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: penstock-operator
  labels:
    app.kubernetes.io/name: penstock-operator
rules:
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
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: penstock-operator
  labels:
    app.kubernetes.io/name: penstock-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: penstock-operator
subjects:
- kind: ServiceAccount
  name: penstock-operator
  namespace: penstock-system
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
---
# Kubernetes aggregates these roles into the built-in ClusterRoles view, edit and admin, so that users with those roles can also
# view or edit Penstock's resources.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: penstock-view
  labels:
    app.kubernetes.io/name: penstock-operator
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
- apiGroups: [penstock.dev]
  # Derived: KIND, KIND/status, kafkaclusters/scale, kafkaconnects/scale
  resources: [kafkabackups, kafkabackups/status, kafkaclusters/scale, kafkaconnects/scale, kafkaclusters, kafkaclusters/status,
              kafkaconnects, kafkaconnects/status, kafkaconnectors, kafkaconnectors/status, kafkamirrors, kafkamirrors/status,
              kafkarestores, kafkarestores/status, kafkatopics, kafkatopics/status, kafkausers, kafkausers/status]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: penstock-edit
  labels:
    app.kubernetes.io/name: penstock-operator
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
- apiGroups: [penstock.dev]
  # Derived: KIND
  resources: [kafkabackups, kafkaclusters, kafkaconnects, kafkaconnectors, kafkamirrors, kafkarestores, kafkatopics, kafkausers]
  verbs: [create, update, patch, delete, deletecollection]
- apiGroups: [penstock.dev]
  resources: [kafkaclusters/scale, kafkaconnects/scale]
  verbs: [update, patch]
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: penstock-operator
  namespace: penstock-system
  labels:
    app.kubernetes.io/name: penstock-operator
---
# Permissions for leader election.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: penstock-operator-leader
  namespace: penstock-system
  labels:
    app.kubernetes.io/name: penstock-operator
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [penstock-operator]
  verbs: [get, update, patch]
# The operator reads its own pod to learn its image, which is the default image of new clusters.
- apiGroups: [""]
  resources: [pods]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: penstock-operator-leader
  namespace: penstock-system
  labels:
    app.kubernetes.io/name: penstock-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: penstock-operator-leader
subjects:
- kind: ServiceAccount
  name: penstock-operator
  namespace: penstock-system
---
# The operator's metrics name topics and users. Like the brokers' metrics, they are open only to the operator's namespace and to
# labeled namespaces. The kubelet's probes come from the pod's node, which no NetworkPolicy restricts.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: penstock-operator
  namespace: penstock-system
  labels:
    app.kubernetes.io/name: penstock-operator
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: penstock-operator
  policyTypes: [Ingress]
  ingress:
  - from:
    - namespaceSelector:
        matchLabels:
          penstock.dev/collects-metrics: "true"
    - podSelector: {}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: penstock-operator
  namespace: penstock-system
  labels:
    app.kubernetes.io/name: penstock-operator
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: penstock-operator
  template:
    metadata:
      labels:
        app.kubernetes.io/name: penstock-operator
      annotations:
        kubectl.kubernetes.io/default-container: operator
    spec:
      serviceAccountName: penstock-operator
      terminationGracePeriodSeconds: 30
      # By default, Kubernetes waits five minutes before it replaces the pods of a failed node.
      tolerations:
      - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
      - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
      securityContext:
        # The image's user is 65532. OpenShift assigns another one, and rejects a pod that names its own.
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: operator
        # New clusters use this image too. A cluster that has started keeps its own.
        image: localhost/penstock:dev
        imagePullPolicy: IfNotPresent
        command: [penstock-operator]
        args:
        - --health=:8081
        - --leader-elect
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        ports:
        - name: health
          containerPort: 8081
        livenessProbe:
          httpGet:
            path: /healthz
            port: health
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        readinessProbe:
          httpGet:
            path: /readyz
            port: health
          periodSeconds: 2
          timeoutSeconds: 5
        resources:
          requests:
            cpu: 10m
            memory: 32Mi
          limits:
            memory: 64Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
