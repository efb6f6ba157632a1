# Has no effect in this chart. A parent chart can name it as the condition of its dependency.
enabled: true

# Number of operator replicas. One is elected leader, and the others are standbys.
replicaCount: 1

global:
  # Overrides the registry in image.repository, for example registry.example.com:5000.
  imageRegistry: ""
  # Image pull Secrets to use in addition to imagePullSecrets.
  imagePullSecrets: []

image:
  # Image repository of the operator. New clusters that do not set spec.image also use it. Existing clusters keep their image.
  repository: localhost/penstock
  # Image tag. scripts/image builds the tag "dev".
  tag: dev
  # Image digest, in the form sha256:HEX. If set, it overrides the tag.
  digest: ""
  # Image pull policy: Always, IfNotPresent or Never.
  pullPolicy: IfNotPresent

# Image pull Secrets, for example [{name: registry}]. Broker pods also use them, through their ServiceAccount, so a Secret with
# the same name must exist in the namespace of each KafkaCluster.
imagePullSecrets: []

# Namespaces that the operator watches. It gets a Role in each and no ClusterRole. If empty, it watches all namespaces.
watchNamespaces: []

# DNS domain of the Kubernetes cluster, such as cluster.local. If set, the addresses of internal listeners and their certificates
# include it. Changing it restarts every broker.
clusterDomain: ""

# Log level: debug, info, warn or error. To change it without a restart, set the annotation penstock.dev/log-level on the
# operator's Lease.
logLevel: info

# Log format: text, or json for one JSON object per line.
logFormat: text

# Additional command-line arguments for the operator. See penstock-operator --help.
extraArgs: []

# Additional environment variables for the operator, for example [{name: TZ, value: UTC}].
extraEnv: []

crds:
  # Install and upgrade the CRDs with this release. Uninstalling the release keeps them.
  create: true

deletionProtection:
  # Create the ValidatingAdmissionPolicy that rejects the deletion of a KafkaCluster with spec.deletionProtection, and of its
  # PVCs. It requires Kubernetes 1.30 or later. It is cluster-scoped, so it is skipped if watchNamespaces is set; an administrator
  # can apply manifests/operator/deletion_protection.yaml instead. Without the policy, spec.deletionProtection has no effect. The
  # policy remains if you uninstall the release or set this to false; delete it with kubectl. This value also controls the
  # policy that warns of changes that cannot be carried out, such as fewer partitions.
  create: true

rbac:
  # Create the operator's RBAC roles and bindings.
  create: true
  # Add Penstock's custom resources to the built-in ClusterRoles view, edit and admin. This is cluster-scoped, so it
  # is skipped if watchNamespaces is set.
  aggregate: true
  # Allow the operator to read nodes and PersistentVolumes, which it uses to assign racks, prepare for drains and detect lost
  # volumes. This is cluster-scoped, so it is skipped if watchNamespaces is set; apply manifests/nodes.yaml instead.
  nodes: true

serviceAccount:
  # Create the operator's ServiceAccount.
  create: true
  # Name of the operator's ServiceAccount. Defaults to the full name of the release.
  name: ""
  # Annotations for the operator's ServiceAccount.
  annotations: {}

# Resource requests and limits of the operator container, and of the pod that `helm test` runs.
resources:
  requests:
    cpu: 10m
    memory: 32Mi
  limits:
    memory: 64Mi

podDisruptionBudget:
  # Create a PodDisruptionBudget that keeps one operator replica running during node drains. Use it only if replicaCount is above
  # 1.
  create: false

networkPolicy:
  # Create a NetworkPolicy that opens the operator's metrics only to its own namespace, and to namespaces with the label
  # penstock.dev/collects-metrics=true.
  create: true

monitoring:
  podMonitor:
    # Create Prometheus Operator PodMonitors for the operator and for all KafkaClusters in the watched namespaces.
    create: false
    # Scrape interval of the PodMonitors.
    interval: 30s
    # Scheme of the scrapes. Use https, with tlsConfig, if a service mesh requires mutual TLS.
    scheme: http
    # The tlsConfig of every endpoint of the PodMonitors.
    tlsConfig: {}
    # Add the labels that Strimzi's dashboards filter by to the brokers' metrics.
    strimziLabels: true
    # Additional labels for the PodMonitors, such as the one that your Prometheus selects: {release: kube-prometheus-stack}.
    labels: {}
  rules:
    # Create a PrometheusRule with the alerts. The alerts depend on the labels that the chart's PodMonitors add.
    create: false
    # Names of alerts to omit.
    without: []
    # Also record the kubelet's memory and CPU metrics of the brokers under the container name kafka, which Strimzi's dashboards
    # query. A query that sums all containers without filtering by job or image then counts the brokers twice.
    strimziPanels: false
    # Additional labels for every alert, for routing, for example {team: data}.
    alertLabels: {}
    # Base URL at which you host the documentation site. If set, every alert has a runbook_url.
    docsUrl: ""
    # Additional labels for the PrometheusRule.
    labels: {}
  dashboards:
    # Create a ConfigMap with the Grafana dashboards, for Grafana's dashboard sidecar.
    create: false
    # Namespace of the dashboard ConfigMap, which the sidecar must watch. Defaults to the namespace of the release.
    namespace: ""
    # Labels by which the sidecar selects the dashboard ConfigMap.
    labels: {grafana_dashboard: "1"}
    # Annotations for the dashboard ConfigMap, such as the one that sets the Grafana folder.
    annotations: {}

# Additional labels for all objects that the chart creates, including the operator's pods.
commonLabels: {}

# Additional annotations for all objects that the chart creates, including the operator's pods.
commonAnnotations: {}

# Additional labels for the operator's pods.
podLabels: {}

# Additional annotations for the operator's pods.
podAnnotations: {}

# Node selector of the operator's pods.
nodeSelector: {}

# Tolerations of the operator's pods. Unless you list the not-ready and unreachable taints, they are tolerated for 10 seconds.
tolerations: []

# Affinity rules of the operator's pods.
affinity: {}

# Topology spread constraints of the operator's pods.
topologySpreadConstraints: []

# Priority class of the operator's pods.
priorityClassName: ""

# Security context of the operator's pods. Together with securityContext, the default meets the `restricted` Pod Security
# Standard and OpenShift's restricted-v2 SCC.
podSecurityContext:
  runAsNonRoot: true
  seccompProfile:
    type: RuntimeDefault

# Security context of the operator container.
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# Replaces the chart name in the names of objects.
nameOverride: ""

# Replaces the full name of the release in the names of objects.
fullnameOverride: ""
