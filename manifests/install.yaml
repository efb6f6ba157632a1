# Penstock's operator for all namespaces of a Kubernetes cluster. To install or upgrade it:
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
#
# Derived from manifests/operator/ by scripts/checks/manifests.py --update.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: penstock-operator
  labels:
    app.kubernetes.io/name: penstock-operator
rules:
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
# What the operator may see of the Kubernetes cluster as a whole. It works without: then racks come from the pods' labels
# where Kubernetes copies them (1.35), leaderships move when a broker is evicted and not before, and volumes that are
# gone with their node are not noticed.
- apiGroups: [""]
  resources: [nodes]
  verbs: [get, list, watch]
# Whether a volume can only be mounted where it was.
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
# Whoever may see or change the objects of a namespace may do so with KafkaClusters, KafkaTopics and KafkaUsers too: Kubernetes adds these
# to its ClusterRoles view, edit and admin.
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
  resources: [kafkaclusters, kafkaclusters/status, kafkaclusters/scale, kafkatopics, kafkatopics/status, kafkausers, kafkausers/status]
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
  resources: [kafkaclusters, kafkatopics, kafkausers]
  verbs: [create, update, patch, delete, deletecollection]
- apiGroups: [penstock.dev]
  resources: [kafkaclusters/scale]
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
# The right to be the one operator that acts, when several run.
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
    spec:
      serviceAccountName: penstock-operator
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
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
