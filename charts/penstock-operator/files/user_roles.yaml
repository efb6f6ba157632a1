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
