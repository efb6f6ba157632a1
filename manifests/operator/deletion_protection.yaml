# This policy rejects the deletion of a KafkaCluster with spec.deletionProtection, and of its PVCs, which the operator labels.
# Deleting the namespace would still delete its other objects. To protect the namespace too, label it:
#
#   kubectl label namespace NAME penstock.dev/deletion-protection=true
#
# Penstock's CRDs are installed with that label, because deleting a CRD deletes every resource of its kind, protected or not.
#
# This policy needs Kubernetes 1.30, and stays when the operator is uninstalled. The chart includes it. With kubectl, apply it:
#
#   kubectl apply -f manifests/operator/deletion_protection.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: penstock-deletion-protection
  labels:
    app.kubernetes.io/name: penstock-operator
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [penstock.dev]
      apiVersions: ["*"]
      operations: [DELETE]
      resources: [kafkaclusters]
    - apiGroups: [penstock.dev]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [kafkaclusters/status]
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [DELETE]
      resources: [persistentvolumeclaims, namespaces]
    - apiGroups: [apiextensions.k8s.io]
      apiVersions: ["*"]
      operations: [DELETE]
      resources: [customresourcedefinitions]
  validations:
  - expression: "request.operation != 'DELETE' || request.resource.resource != 'kafkaclusters' || !has(oldObject.spec.deletionProtection) || !oldObject.spec.deletionProtection"
    message: "This KafkaCluster is protected from deletion by spec.deletionProtection. To delete the cluster, set the field to false first."
    reason: Forbidden
  - expression: "request.operation != 'DELETE' || !has(oldObject.metadata.labels) || !('penstock.dev/deletion-protection' in oldObject.metadata.labels) || oldObject.metadata.labels['penstock.dev/deletion-protection'] != 'true'"
    message: "This object is protected from deletion by the label penstock.dev/deletion-protection=true. To delete the object, set the label to false first. The operator adds this label to the PVCs of a KafkaCluster with spec.deletionProtection."
    reason: Forbidden
  # The operator sends this dry run to find out whether the policy is in effect.
  - expression: "request.operation != 'UPDATE' || !has(request.dryRun) || !request.dryRun || !has(object.status) || !has(object.status.observedGeneration) || object.status.observedGeneration != -1"
    message: DeletionProtectionProbe
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: penstock-deletion-protection
  labels:
    app.kubernetes.io/name: penstock-operator
spec:
  policyName: penstock-deletion-protection
  validationActions: [Deny]
