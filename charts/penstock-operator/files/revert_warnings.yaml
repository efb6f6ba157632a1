# This policy makes kubectl and Helm print a warning, also in a server-side dry run, for a change that cannot be carried out.
# It rejects nothing, because one rejected revert would block a whole GitOps repository.
#
# It needs Kubernetes 1.30. The chart includes it. With kubectl, apply it:
#
#   kubectl apply -f manifests/operator/revert_warnings.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: penstock-revert-warnings
  labels:
    app.kubernetes.io/name: penstock-operator
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
    - apiGroups: [penstock.dev]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [kafkaclusters, kafkarestores, kafkatopics]
  validations:
  - expression: >-
      object.spec.?partitions == oldObject.spec.?partitions || !has(object.spec.partitions) ||
      object.spec.partitions >= oldObject.?status.?partitions.orValue(0)
    message: "spec.partitions: the number of partitions cannot be decreased, so the topic keeps its current count"
  - expression: >-
      !object.spec.?suspendRetention.orValue(false) || oldObject.spec.?suspendRetention.orValue(false) ||
      oldObject.?status.?suspendRetention.orValue(true)
    message: "spec.suspendRetention: it cannot be enabled later, so retention continues"
  - expression: >-
      !has(object.spec.storage) || object.spec.storage.size == oldObject.spec.storage.size ||
      !quantity(object.spec.storage.size).isLessThan(quantity(oldObject.?status.?volumeSize.orValue('0')))
    message: "spec.storage.size: a volume cannot shrink, so the PVCs keep their current size"
  - expression: >-
      !object.spec.?storage.?storageClassName.hasValue() || !oldObject.?status.?boundStorageClassName.hasValue() ||
      object.spec.storage.?storageClassName == oldObject.spec.storage.?storageClassName ||
      object.spec.storage.storageClassName == oldObject.status.boundStorageClassName
    message: "spec.storage.storageClassName: the storage class cannot be changed, so the PVCs keep their current class"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: penstock-revert-warnings
  labels:
    app.kubernetes.io/name: penstock-operator
spec:
  policyName: penstock-revert-warnings
  validationActions: [Warn]
