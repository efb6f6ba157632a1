apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kafkamirrors.penstock.dev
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
    kind: KafkaMirror
    listKind: KafkaMirrorList
    plural: kafkamirrors
    singular: kafkamirror
    shortNames: [kmi]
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
      description: KafkaCluster that holds the copy.
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      description: Whether the mirror has caught up once, has no problem, and lacks nothing that is selected.
    - name: Status
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
      description: Reason of the Ready condition.
    - name: Lag
      type: integer
      jsonPath: .status.lagRecords
      description: Records that the mirror has yet to copy.
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
      description: Time since the resource was created.
    schema:
      openAPIV3Schema:
        type: object
        description: Copies topics, with their offsets, from another Kafka cluster into a KafkaCluster. They are read-only until they are promoted. Deleting it deletes no record, and promotes no topic.
        required: [spec]
        properties:
          apiVersion:
            type: string
            description: The version of this schema, penstock.dev/v1alpha1.
          kind:
            type: string
            description: Always KafkaMirror.
          metadata:
            type: object
            properties:
              name:
                type: string
                maxLength: 63
                description: Name of the mirror.
          spec:
            type: object
            description: What to copy, and what to promote.
            required: [clusterRef, source]
            properties:
              clusterRef:
                type: object
                description: KafkaCluster that holds the copy. It cannot be changed.
                required: [name]
                properties:
                  name:
                    type: string
                    maxLength: 253
                    pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                    description: Name of a KafkaCluster in the same namespace.
              source:
                type: object
                description: The cluster to copy from. The brokers connect to it, and never write to it.
                required: [bootstrapServers]
                properties:
                  bootstrapServers:
                    type: string
                    minLength: 1
                    maxLength: 4096
                    description: Comma-separated list of HOST:PORT.
                  secretRef:
                    type: object
                    description: Secret with the key client.properties, which sets TLS and a password, OAuth or Amazon MSK's IAM. A key store or trust store that it names is read from the key with that file's name.
                    required: [name]
                    properties:
                      name:
                        type: string
                        maxLength: 253
                        pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                        description: Name of a Secret in the same namespace, with the label penstock.dev/mirror-source=true.
              topics:
                type: object
                description: Topics to copy. A name that starts with two underscores needs a pattern that does too.
                properties:
                  include:
                    type: array
                    description: Topics to copy. Defaults to all.
                    maxItems: 200
                    items:
                      type: string
                      maxLength: 249
                      pattern: ^[a-zA-Z0-9._*-]+$
                      description: A name, or a pattern in which * matches any text.
                  exclude:
                    type: array
                    description: Topics to leave out.
                    maxItems: 200
                    items:
                      type: string
                      maxLength: 249
                      pattern: ^[a-zA-Z0-9._*-]+$
                      description: A name, or a pattern in which * matches any text.
                  includeRegex:
                    type: array
                    description: Further topics to copy. If this is set, include defaults to none.
                    maxItems: 200
                    items:
                      type: string
                      minLength: 1
                      maxLength: 1000
                      description: A regular expression in RE2's syntax, which must match the whole name.
                  excludeRegex:
                    type: array
                    description: Further topics to leave out.
                    maxItems: 200
                    items:
                      type: string
                      minLength: 1
                      maxLength: 1000
                      description: A regular expression in RE2's syntax, which must match the whole name.
              groups:
                type: object
                description: Groups whose offsets are copied.
                properties:
                  include:
                    type: array
                    description: Groups to copy. Defaults to all.
                    maxItems: 200
                    items:
                      type: string
                      maxLength: 249
                      minLength: 1
                      description: A name, or a pattern in which * matches any text.
                  exclude:
                    type: array
                    description: Groups to leave out.
                    maxItems: 200
                    items:
                      type: string
                      maxLength: 249
                      minLength: 1
                      description: A name, or a pattern in which * matches any text.
                  includeRegex:
                    type: array
                    description: Further groups to copy. If this is set, include defaults to none.
                    maxItems: 200
                    items:
                      type: string
                      minLength: 1
                      maxLength: 1000
                      description: A regular expression in RE2's syntax, which must match the whole name.
                  excludeRegex:
                    type: array
                    description: Further groups to leave out.
                    maxItems: 200
                    items:
                      type: string
                      minLength: 1
                      maxLength: 1000
                      description: A regular expression in RE2's syntax, which must match the whole name.
              acls:
                type: boolean
                description: If true, the ACLs of topics, groups and transactional IDs are copied.
              bytesPerSecond:
                x-kubernetes-int-or-string: true
                anyOf:
                - type: integer
                - type: string
                pattern: ^[0-9]+(\.[0-9]+)?([KMGT]i|[kMGT])?$
                description: Limit for each broker of the KafkaCluster, such as 50Mi. By default there is none.
              paused:
                type: boolean
                description: If true, the brokers do not contact the source.
              acceptDataLoss:
                type: array
                description: Topics that continue when the source has removed records that were not copied. Other topics stop then.
                maxItems: 200
                items:
                  type: string
                  maxLength: 249
                  pattern: ^[a-zA-Z0-9._*-]+$
                  description: A name, or a pattern in which * matches any text.
              acceptMissing:
                type: array
                description: Items of status.account that are Missing or Unknown, and for which a planned cutover does not wait.
                maxItems: 200
                items:
                  type: string
                  minLength: 1
                  maxLength: 1100
                  description: The exact name of an item, such as Replicas or Group/billing.
              promote:
                type: array
                description: Topics to make writable. Removing an entry withdraws a request that waits, but does not undo a promotion.
                maxItems: 100
                items:
                  type: object
                  description: Topics that are promoted together.
                  required: [topics, mode]
                  properties:
                    topics:
                      type: array
                      description: Topics to promote.
                      minItems: 1
                      maxItems: 200
                      items:
                        type: string
                        maxLength: 249
                        pattern: ^[a-zA-Z0-9._*-]+$
                        description: A name, or a pattern in which * matches any text.
                    mode:
                      type: string
                      enum: [Planned, Failover]
                      description: Planned waits until the source no longer changes and everything is copied. Failover needs no source, and leaves behind what was not copied.
            x-kubernetes-validations:
            - rule: "self.clusterRef == oldSelf.clusterRef"
              message: "clusterRef cannot be changed; create a new KafkaMirror instead"
          status:
            type: object
            description: The state of the mirror. `penstock mirror status` shows each topic.
            default:
              conditions:
              - {type: Ready, status: Unknown, reason: Pending, message: Waiting for the operator, lastTransitionTime: "1970-01-01T00:00:00Z"}
            properties:
              observedGeneration:
                type: integer
                format: int64
                description: The metadata.generation that this status reflects.
              phase:
                type: string
                description: Copying, Mirroring, Paused, CuttingOver, Promoting, Promoted or Failing.
              topics:
                type: integer
                format: int64
                description: Number of topics, including those that are promoted or have a problem.
              promotedTopics:
                type: integer
                format: int64
                description: Number of topics that are writable.
              lagRecords:
                type: integer
                format: int64
                description: Records that the mirror has yet to copy, as of lastContactTime.
              lagSeconds:
                type: integer
                format: int64
                description: Seconds since all topics had every record of their source.
              secondsLeft:
                type: integer
                format: int64
                description: Estimated time until the mirror has caught up. Absent unless the lag shrinks.
              missingRecords:
                type: integer
                format: int64
                description: Records that the source was known to have, and that a failover has left behind.
              lastContactTime:
                type: string
                format: date-time
                description: Time at which the source last responded.
              account:
                type: array
                description: What the mirror carries over, and what it does not. The most serious entries come first.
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
                description: What the mirror does not copy although it is Ready, such as the offsets of groups that have had members here.
                items:
                  type: string
                  description: Text of a warning.
              problems:
                type: array
                description: The first ten problems of the mirror and its topics.
                items:
                  type: object
                  description: A problem of the mirror or of one topic.
                  properties:
                    reason:
                      type: string
                      description: Machine-readable reason, in CamelCase.
                    message:
                      type: string
                      description: What has failed, and what to do.
              conditions:
                type: array
                description: Conditions of the mirror, one for each type.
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
