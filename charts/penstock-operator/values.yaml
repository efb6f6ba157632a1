# How many operators run. One acts; the others take over when it is gone.
replicaCount: 1

global:
  # The registry of the image, in the place of the one in image.repository: registry.example.com:5000.
  imageRegistry: ""
  # More names of pull secrets, as in imagePullSecrets.
  imagePullSecrets: []

image:
  # The image without its tag. It is also the brokers' in new clusters that name none; those that run keep theirs.
  repository: localhost/penstock
  # The tag; "dev" is what scripts/image builds.
  tag: dev
  # sha256:...; when it is given, it is used instead of the tag.
  digest: ""
  # Always, IfNotPresent or Never.
  pullPolicy: IfNotPresent

# Names of pull secrets: [{name: registry}]. The brokers get them too, by their ServiceAccounts; a Secret of that name must be
# in the namespace of their KafkaCluster.
imagePullSecrets: []

# The namespaces that the operator works for, with rights in them alone. Empty: all namespaces.
watchNamespaces: []

# debug, info, warn or error. An annotation of the operator's Lease changes it without a restart (docs/operations/logging.md).
logLevel: info

# text, or json for an object on each line.
logFormat: text

# More arguments of the operator; penstock-operator --help lists them.
extraArgs: []

# More environment variables of the operator: [{name: TZ, value: UTC}].
extraEnv: []

crds:
  # Whether this release installs and upgrades the resource definitions. They stay when it is uninstalled.
  create: true

deletionProtection:
  # Whether the API server is told to refuse the deletion of a KafkaCluster with spec.deletionProtection, and of its
  # volumes. That is for the whole Kubernetes cluster, so not made with watchNamespaces, nor before Kubernetes 1.30:
  # there the field has no effect unless an administrator applies manifests/operator/deletion_protection.yaml.
  # The policy stays when the release is uninstalled or this is set to false; delete it with kubectl.
  create: true

rbac:
  # Whether roles and their bindings are made.
  create: true
  # Whether those who have the ClusterRoles view, edit and admin may see and change KafkaClusters, KafkaTopics and KafkaUsers. That is
  # for the whole Kubernetes cluster, so not made with watchNamespaces.
  aggregate: true
  # Whether the operator may look at nodes and volumes: for racks, for drains, and for volumes that are gone with a node.
  # That is a right in the whole Kubernetes cluster, so not given with watchNamespaces; manifests/nodes.yaml gives it there.
  nodes: true

serviceAccount:
  # Whether the operator's service account is made.
  create: true
  # Its name; by default the release's full name.
  name: ""
  # Its annotations.
  annotations: {}

# What the operator's container reserves and may use.
resources:
  requests:
    cpu: 10m
    memory: 32Mi
  limits:
    memory: 64Mi

podDisruptionBudget:
  # Keeps one operator running through node drains. Of use with more than one replica.
  create: false

monitoring:
  podMonitor:
    # Whether the Prometheus Operator is told to scrape the operator, and all KafkaClusters in the namespaces that it works for.
    create: false
    # The time between two scrapes.
    interval: 30s
    # Whether the brokers' series also get the labels that Strimzi's dashboards filter by.
    strimziLabels: true
    # More labels of the PodMonitors, such as the one that your Prometheus selects by: {release: kube-prometheus-stack}.
    labels: {}
  rules:
    # Whether a PrometheusRule with the alerts is made. They count on the labels that the PodMonitors give.
    create: false
    # Names of alerts that are left out.
    without: []
    # Whether the kubelet's figures of the brokers' memory and CPU are also recorded as those of a container named kafka, which Strimzi's
    # dashboards ask for. A query of yours that sums all containers, without choosing a job or an image, then counts the brokers twice.
    strimziPanels: false
    # More labels of each alert, for routing: {team: data}.
    alertLabels: {}
    # Where you serve the site of docs/. With it each alert has a runbook_url.
    docsUrl: ""
    # More labels of the PrometheusRule.
    labels: {}
  dashboards:
    # Whether a ConfigMap with the dashboards is made, for Grafana's sidecar.
    create: false
    # The namespace in which that looks; by default the release's.
    namespace: ""
    # The labels that it looks for.
    labels: {grafana_dashboard: "1"}
    # Annotations of the ConfigMap, such as the one that names a folder.
    annotations: {}

# More labels of everything that the chart makes, the operator's pods included.
commonLabels: {}

# More labels of the operator's pods.
podLabels: {}

# More annotations of the operator's pods.
podAnnotations: {}

# Labels of the nodes that the operator's pods may run on.
nodeSelector: {}

# Taints that the pods tolerate, as in a pod's spec.
tolerations: []

# The pods' affinity, as in a pod's spec.
affinity: {}

# How the pods are spread, as in a pod's spec.
topologySpreadConstraints: []

# The pods' priority class.
priorityClassName: ""

# The pod's security context. The defaults of both are what the `restricted` Pod Security Standard asks.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  seccompProfile:
    type: RuntimeDefault

# The container's security context.
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# Instead of the chart's name in the names of objects.
nameOverride: ""

# Instead of the whole of the names of objects.
fullnameOverride: ""
