apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kafkarestores.penstock.dev
  # Deleting a CRD deletes every resource of its kind. This label and these annotations protect the CRD
  # from deletion by kubectl (with the deletion protection policy) and from pruning by Argo CD and Flux.
  labels:
    penstock.dev/deletion-protection: "true"
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: penstock.dev
  scope: Namespaced
  names:
    kind: KafkaRestore
    listKind: KafkaRestoreList
    plural: kafkarestores
    singular: kafkarestore
    shortNames: [krs]
    categories: [penstock]
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Cluster
      type: string
      jsonPath: .spec.clusterRef.name
      description: KafkaCluster that the topics are restored into.
    - name: Backup
      type: string
      jsonPath: .spec.backup
      description: Backup that is restored.
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      description: Whether the restore has completed.
    - name: Status
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
      description: Reason of the Ready condition.
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
      description: Time since the resource was created.
    schema:
      openAPIV3Schema:
        type: object
        description: Restores topics from a backup into a running KafkaCluster. It runs once and never overwrites a topic. Deleting it changes no data.
        required: [spec]
        properties:
          apiVersion:
            type: string
            description: The version of this schema, penstock.dev/v1alpha1.
          kind:
            type: string
            description: Always KafkaRestore.
          metadata:
            type: object
            properties:
              name:
                type: string
                maxLength: 253
                description: Name of the resource.
          spec:
            type: object
            description: What to restore. Only suspendRetention can be changed.
            required: [clusterRef, backup, topics]
            properties:
              clusterRef:
                type: object
                description: KafkaCluster to restore into. It must have spec.objectStorage.
                required: [name]
                properties:
                  name:
                    type: string
                    maxLength: 253
                    pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                    description: Name of a KafkaCluster in the same namespace.
              backup:
                type: string
                maxLength: 253
                pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                description: Name of the backup in the bucket. It needs no KafkaBackup.
              prefix:
                type: string
                maxLength: 200
                pattern: ^[a-zA-Z0-9_=-][a-zA-Z0-9._=-]*(/[a-zA-Z0-9_=-][a-zA-Z0-9._=-]*)*/?$
                description: Prefix of the cluster that was backed up, in the bucket of this cluster's backups. Defaults to this cluster's own prefix.
              topics:
                type: array
                minItems: 1
                maxItems: 100
                description: Topics to restore. Each target must not exist, or must never have held a record. It gets the backup's partition count.
                items:
                  type: object
                  description: A topic of the backup.
                  required: [name]
                  properties:
                    name:
                      type: string
                      maxLength: 249
                      pattern: ^[a-zA-Z0-9._-]+$
                      description: Name of the topic in the backup.
                    as:
                      type: string
                      maxLength: 249
                      pattern: ^[a-zA-Z0-9._-]+$
                      description: Name of the restored topic. Defaults to name.
              until:
                type: string
                maxLength: 40
                pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}[Tt ][0-9]{2}:[0-9]{2}
                description: If set, the topics and the groups return to this time, and each transaction is whole or aborted. An example is 2027-01-02T09:41:00Z. A time without a zone is in UTC.
              groups:
                type: array
                maxItems: 100
                description: Groups whose offsets in these topics are restored too. They must have no members.
                items:
                  type: string
                  minLength: 1
                  maxLength: 255
                  description: ID of a group in the backup.
              suspendRetention:
                type: boolean
                description: If true, retention and compaction of the restored topics are suspended, so that old records stay. Set it to false to resume both.
            x-kubernetes-validations:
            - rule: "self.clusterRef == oldSelf.clusterRef && self.backup == oldSelf.backup && self.topics == oldSelf.topics && has(self.prefix) == has(oldSelf.prefix) && (!has(self.prefix) || self.prefix == oldSelf.prefix) && has(self.until) == has(oldSelf.until) && (!has(self.until) || self.until == oldSelf.until) && has(self.groups) == has(oldSelf.groups) && (!has(self.groups) || self.groups == oldSelf.groups)"
              message: "only suspendRetention can be changed; create a new KafkaRestore instead"
          status:
            type: object
            description: Observed state of the restore. Only the operator writes it.
            default:
              conditions:
              - {type: Ready, status: Unknown, reason: Pending, message: Waiting for the operator, lastTransitionTime: "1970-01-01T00:00:00Z"}
            properties:
              observedGeneration:
                type: integer
                format: int64
                description: The metadata.generation that this status reflects.
              state:
                type: string
                description: Pending, Running, Completed or Failed. A failed restore is not retried, and a new KafkaRestore with the same spec resumes it.
              recorded:
                type: boolean
                description: Whether the cluster has recorded the completion, so that the restore does not run again if this resource is recreated.
              startTime:
                type: string
                format: date-time
                description: Time at which the restore started.
              completionTime:
                type: string
                format: date-time
                description: Time at which the operator saw the restore complete or fail.
              backupTime:
                type: string
                format: date-time
                description: Time at which the restored backup took its consistent cut.
              clusterId:
                type: string
                description: Kafka cluster ID of the cluster that is restored into.
              suspendRetention:
                type: boolean
                description: Whether the restore has suspended retention and compaction, and the operator has not resumed them yet.
              account:
                type: array
                description: What the restore carries over, and what it does not. The most serious entries come first.
                items:
                  type: object
                  description: One entry of the account.
                  properties:
                    item:
                      type: string
                      description: What the entry is about, such as Replicas or Group/billing.
                    state:
                      type: string
                      description: Missing, Unknown, Accepted, Omitted or Included.
                    message:
                      type: string
                      description: The details, and what to do.
              warnings:
                type: array
                description: The first warnings that the job reported.
                items:
                  type: string
                  description: Text of a warning.
              job:
                type: object
                description: The job that a broker runs for this work. Absent after it has completed.
                properties:
                  pod:
                    type: string
                    description: Pod of the broker that runs the job. Its log has the details.
                  id:
                    type: string
                    description: ID of the job on that broker. Absent between attempts.
                  attempts:
                    type: integer
                    format: int32
                    description: Number of attempts that failed or were interrupted.
                  retryTime:
                    type: string
                    format: date-time
                    description: Time of the next attempt, after one has failed.
                  reason:
                    type: string
                    description: Reason why the last attempt failed.
                  message:
                    type: string
                    description: Explanation of why the last attempt failed.
                  step:
                    type: string
                    description: What the job is doing.
                  partitionsDone:
                    type: integer
                    format: int64
                    description: Number of partitions that the job has finished.
                  partitionsTotal:
                    type: integer
                    format: int64
                    description: Total number of partitions.
                  bytesDone:
                    type: integer
                    format: int64
                    description: Bytes that the job has processed.
                  bytesTotal:
                    type: integer
                    format: int64
                    description: Total number of bytes, or 0 if it is unknown.
                  updateTime:
                    type: string
                    format: date-time
                    description: Time at which the progress last changed.
              conditions:
                type: array
                description: Conditions of the restore, one for each type.
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  description: A standard Kubernetes status condition.
                  required: [type, status, lastTransitionTime, reason]
                  properties:
                    type:
                      type: string
                      description: Type of the condition. Ready summarizes the state of the resource.
                    status:
                      type: string
                      enum: ["True", "False", Unknown]
                      description: Status of the condition.
                    observedGeneration:
                      type: integer
                      format: int64
                      description: The metadata.generation that this condition reflects.
                    lastTransitionTime:
                      type: string
                      format: date-time
                      description: Time at which the status of the condition last changed.
                    reason:
                      type: string
                      minLength: 1
                      maxLength: 1024
                      description: Machine-readable reason for the status, in CamelCase.
                    message:
                      type: string
                      maxLength: 32768
                      description: Human-readable explanation of the status.
