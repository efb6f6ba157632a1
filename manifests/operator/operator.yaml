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
