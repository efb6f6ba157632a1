apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kafkabackups.penstock.dev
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
    kind: KafkaBackup
    listKind: KafkaBackupList
    plural: kafkabackups
    singular: kafkabackup
    shortNames: [kbk]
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
      description: KafkaCluster that is backed up.
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      description: Whether the backup has completed.
    - name: Status
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
      description: Reason of the Ready condition.
    - name: Bytes
      type: integer
      jsonPath: .status.sizeBytes
      description: Size of all records in the backup.
    - name: Time
      type: string
      jsonPath: .status.time
      description: Time of the consistent cut.
    - name: Prefix
      type: string
      jsonPath: .status.prefix
      description: Prefix to restore the backup from.
    - name: Verification
      type: string
      jsonPath: .status.verification.state
      priority: 1
      description: Result of the last scheduled verification.
    - name: Pinned
      type: boolean
      jsonPath: .spec.pinned
      priority: 1
      description: Whether the backup is protected from deletion.
    - name: Uploaded
      type: integer
      jsonPath: .status.uploadedBytes
      priority: 1
      description: Bytes that this backup uploaded.
    - name: Offsets
      type: integer
      jsonPath: .status.offsets
      priority: 1
      description: Number of offsets in all partitions.
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
      description: Time since the resource was created.
    schema:
      openAPIV3Schema:
        type: object
        description: A consistent backup of a KafkaCluster in its object storage. The operator takes it once.
        required: [spec]
        properties:
          apiVersion:
            type: string
            description: The version of this schema, penstock.dev/v1alpha1.
          kind:
            type: string
            description: Always KafkaBackup.
          metadata:
            type: object
            properties:
              name:
                type: string
                maxLength: 253
                description: Name of the resource, which is also the name of the backup in the bucket.
          spec:
            type: object
            description: What to back up.
            required: [clusterRef]
            properties:
              clusterRef:
                type: object
                description: KafkaCluster to back up. It must have spec.objectStorage. Immutable.
                required: [name]
                properties:
                  name:
                    type: string
                    maxLength: 253
                    pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                    description: Name of a KafkaCluster in the same namespace.
              full:
                type: boolean
                description: If true, all records are uploaded again. By default the backup shares the objects of earlier backups.
              pinned:
                type: boolean
                description: If true, neither the schedule, deletionPolicy nor `penstock backup delete` deletes the backup. It does not count towards spec.backups.keep of the cluster.
              deletionPolicy:
                type: string
                enum: [Retain, Delete]
                default: Retain
                description: What happens to the backup in the bucket when this resource is deleted. Retain keeps it. Delete deletes it if the cluster is still running and the namespace is not being deleted, and otherwise keeps it. A backup that this resource adopted is always kept.
            x-kubernetes-validations:
            - rule: "self.clusterRef == oldSelf.clusterRef"
              message: "clusterRef cannot be changed; create a new KafkaBackup instead"
          status:
            type: object
            description: Observed state of the backup. Only the operator writes it.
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
                description: Pending, Running, Completed, Failed or Deleting. A failed backup is not retried.
              startTime:
                type: string
                format: date-time
                description: Time at which the backup started.
              completionTime:
                type: string
                format: date-time
                description: Time at which the operator saw the backup complete or fail.
              time:
                type: string
                format: date-time
                description: Time of the consistent cut. The backup holds the state of the cluster at this time.
              backupId:
                type: string
                description: ID of the backup in the bucket.
              pinned:
                type: boolean
                description: True if the bucket has the pin that spec.pinned asks for.
              clusterId:
                type: string
                description: Kafka cluster ID of the cluster that was backed up.
              location:
                type: string
                description: Bucket or directory and prefix that hold the backup.
              prefix:
                type: string
                description: Prefix of the cluster that was backed up. Use it as spec.restoreFrom.prefix of a new KafkaCluster.
              sizeBytes:
                type: integer
                format: int64
                description: Size of all records in the backup.
              uploadedBytes:
                type: integer
                format: int64
                description: Bytes that this backup uploaded. It shares the rest with earlier backups.
              topics:
                type: integer
                format: int64
                description: Number of topics in the backup.
              partitions:
                type: integer
                format: int64
                description: Number of partitions in the backup.
              offsets:
                type: integer
                format: int64
                description: Sum of the end offset minus the start offset over all partitions.
              groups:
                type: integer
                format: int64
                description: Number of groups whose committed offsets are in the backup.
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
              verification:
                type: object
                description: The last verification of this backup by spec.backups.verifySchedule of its cluster.
                properties:
                  state:
                    type: string
                    description: Running, Passed or Failed. A backup that has failed does not count towards spec.backups.keep.
                  requestTime:
                    type: string
                    format: date-time
                    description: Time at which the cluster requested the verification.
                  completionTime:
                    type: string
                    format: date-time
                    description: Time at which the verification ended.
                  reason:
                    type: string
                    description: Why it failed, such as BackupCorrupt, BackupNotFound or StoreError.
                  message:
                    type: string
                    description: Explanation of the failure, with the object or the request.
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
                description: Conditions of the backup, one for each type.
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
