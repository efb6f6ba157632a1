apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kafkaclusters.penstock.dev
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
    kind: KafkaCluster
    listKind: KafkaClusterList
    plural: kafkaclusters
    singular: kafkacluster
    shortNames: [kcl]
    categories: [penstock]
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
      scale:
        specReplicasPath: .spec.replicas
        statusReplicasPath: .status.replicas
        labelSelectorPath: .status.selector
    additionalPrinterColumns:
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      description: Whether the cluster matches its spec and is serving clients.
    - name: Brokers
      type: integer
      jsonPath: .status.readyReplicas
      description: Number of ready brokers.
    - name: Desired
      type: integer
      jsonPath: .spec.replicas
      description: Number of brokers requested by spec.replicas.
    - name: Version
      type: string
      jsonPath: .status.version
      description: Penstock version that the brokers run.
    - name: Status
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
      description: Reason of the Ready condition.
    - name: UnderMinISR
      type: integer
      jsonPath: .status.underMinISRPartitions
      description: Number of partitions with fewer in-sync replicas than min.insync.replicas.
    - name: Balancing
      type: string
      jsonPath: .status.balancing.state
      description: State of partition balancing.
    - name: MovesLeft
      type: integer
      jsonPath: .status.balancing.remainingMoves
      priority: 1
      description: Number of running and planned partition reassignments.
    - name: UnderReplicated
      type: integer
      jsonPath: .status.underReplicatedPartitions
      priority: 1
      description: Number of partitions with at least one replica out of sync.
    - name: Controller
      type: integer
      jsonPath: .status.controllerId
      priority: 1
      description: Node ID of the active controller.
    - name: Bootstrap
      type: string
      jsonPath: .status.bootstrapServers
      priority: 1
      description: Bootstrap address for clients.
    - name: ClusterID
      type: string
      jsonPath: .status.clusterId
      priority: 1
      description: Kafka cluster ID.
    - name: Prefix
      type: string
      jsonPath: .status.objectStorage.prefix
      priority: 1
      description: Prefix of the cluster's objects in the bucket.
    - name: LastBackup
      type: date
      jsonPath: .status.backups.lastSuccessfulTime
      priority: 1
      description: Time since the last completed backup.
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
      description: Time since the resource was created.
    - name: Progress
      type: string
      jsonPath: .status.balancing.summary
      priority: 1
      description: Bytes copied, rate and time left of the partition reassignments.
    schema:
      openAPIV3Schema:
        type: object
        description: A Kafka cluster that is managed by the Penstock operator.
        required: [spec]
        x-kubernetes-validations:
        - rule: "!has(self.spec.restoreFrom) || (has(oldSelf.status) && has(oldSelf.status.restore) ? oldSelf.status.restore.state != 'Completed' || (has(oldSelf.status.restore.backup) && has(oldSelf.status.restore.prefix) && self.spec.restoreFrom.backup == oldSelf.status.restore.backup && (self.spec.restoreFrom.prefix == oldSelf.status.restore.prefix || self.spec.restoreFrom.prefix + '/' == oldSelf.status.restore.prefix)) || (has(oldSelf.spec.restoreFrom) && self.spec.restoreFrom.backup == oldSelf.spec.restoreFrom.backup && self.spec.restoreFrom.prefix == oldSelf.spec.restoreFrom.prefix) : has(oldSelf.spec.restoreFrom))"
          message: "spec.restoreFrom can be set only when the KafkaCluster is created, and its backup and prefix cannot change after the restore; create a new KafkaCluster to restore a backup"
        - rule: "!has(self.spec.restoreFrom) || !has(self.spec.restoreFrom.suspendRetention) || !self.spec.restoreFrom.suspendRetention || (has(oldSelf.spec.restoreFrom) && has(oldSelf.spec.restoreFrom.suspendRetention) && oldSelf.spec.restoreFrom.suspendRetention) || !has(oldSelf.status) || !has(oldSelf.status.restore) || (has(oldSelf.status.restore.suspendRetention) && oldSelf.status.restore.suspendRetention) || oldSelf.status.restore.state == 'Pending' || oldSelf.status.restore.state == 'Completed' || (has(oldSelf.status.restore.reason) && oldSelf.status.restore.reason == 'BackupNotFound')"
          message: "spec.restoreFrom.suspendRetention cannot be enabled after the restore has started; delete the KafkaCluster and its PVCs, and create it again with suspendRetention"
        properties:
          apiVersion:
            type: string
            description: The version of this schema, penstock.dev/v1alpha1.
          kind:
            type: string
            description: Always KafkaCluster.
          metadata:
            type: object
            properties:
              name:
                type: string
                maxLength: 40
                pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                description: Name of the cluster. The names of its pods, Services and hosts are derived from it.
          spec:
            type: object
            description: Desired state of the cluster.
            required: [storage]
            properties:
              replicas:
                type: integer
                format: int32
                minimum: 1
                maximum: 100
                default: 3
                description: Number of brokers. Without a controller pool, the brokers with the lowest node IDs also form the metadata quorum (see voters). When you scale down, the operator first reassigns partitions off the removed brokers, and refuses if a topic's replication factor exceeds the new number of brokers. If a broker pool omits its own replicas, this field sets the size of that pool.
              voters:
                type: integer
                format: int32
                enum: [3, 5]
                default: 3
                description: Number of brokers that are voters of the KRaft metadata quorum. A cluster with fewer than five brokers has three voters, and a cluster with fewer than three has one. Ignored if the cluster has a controller pool.
              version:
                type: string
                minLength: 1
                maxLength: 63
                pattern: ^[A-Za-z0-9]([-_.A-Za-z0-9]*[A-Za-z0-9])?$
                description: Penstock version for the brokers, such as 0.6.0. The image is pulled from the same repository as the operator's image. If omitted, a new cluster uses the operator's version and keeps it, so upgrading the operator restarts no broker. Ignored if image is set.
              image:
                type: string
                description: Broker container image with a tag or digest, such as registry.example.com/penstock:0.6.0. Overrides version.
                minLength: 1
                maxLength: 512
                pattern: ^[^\s]+$
                x-kubernetes-preserve-unknown-fields: true
              storage:
                type: object
                description: Persistent storage of each broker.
                required: [size]
                properties:
                  size:
                    type: string
                    minLength: 1
                    maxLength: 32
                    description: Size of each broker's PVC, such as 10Gi. You can increase it if the storage class allows volume expansion. Volumes cannot shrink, but after a failed expansion you can lower it as far as status.volumeSize.
                    x-kubernetes-validations:
                    - rule: isQuantity(self) && quantity(self).isGreaterThan(quantity('0'))
                      message: must be a positive quantity, such as 10Gi
                  maxSize:
                    type: string
                    minLength: 1
                    maxLength: 32
                    description: Size up to which the operator expands each broker's PVC before it fills, such as 1Ti. The storage class must allow volume expansion. If it is omitted or not above size, volumes do not grow automatically. Lowering or removing it shrinks no volume.
                    x-kubernetes-validations:
                    - rule: isQuantity(self) && quantity(self).isGreaterThan(quantity('0'))
                      message: must be a positive quantity, such as 1Ti
                  storageClassName:
                    type: string
                    minLength: 1
                    maxLength: 253
                    description: Storage class of the PVCs. Defaults to the default storage class of the Kubernetes cluster. It can be changed only while none of the PVCs is bound.
                  reclaimPolicy:
                    type: string
                    enum: [Retain, Delete]
                    default: Retain
                    description: What happens to the PVCs when the KafkaCluster is deleted. Retain keeps them, and a new KafkaCluster with the same name adopts their data. Delete deletes them with all their data.
                  labels:
                    type: object
                    description: Labels for the PVCs, including existing ones. The prefix penstock.dev/ and the keys app.kubernetes.io/component and app.kubernetes.io/managed-by are reserved for the operator. The keys app.kubernetes.io/name, instance, part-of and version are ignored.
                    maxProperties: 64
                    additionalProperties:
                      type: string
                      maxLength: 63
                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                      description: The value of the label.
                  annotations:
                    type: object
                    description: Annotations for the PVCs, including existing ones. The prefixes penstock.dev/, pv.kubernetes.io/, volume.kubernetes.io/ and volume.beta.kubernetes.io/ and the key argocd.argoproj.io/sync-options are reserved.
                    maxProperties: 64
                    additionalProperties:
                      type: string
                      maxLength: 4096
                      description: The value of the annotation.
                x-kubernetes-validations:
                - rule: '(!has(self.labels) || self.labels.all(k, !k.startsWith(''penstock.dev/'') && k != ''app.kubernetes.io/component'' && k != ''app.kubernetes.io/managed-by'')) && (!has(self.annotations) || self.annotations.all(k, !k.startsWith(''penstock.dev/'') && !k.startsWith(''pv.kubernetes.io/'') && !k.startsWith(''volume.kubernetes.io/'') && !k.startsWith(''volume.beta.kubernetes.io/'') && k != ''argocd.argoproj.io/sync-options''))'
                  message: 'storage.labels and storage.annotations cannot use reserved keys: penstock.dev/*, the labels app.kubernetes.io/component and app.kubernetes.io/managed-by, and the annotations pv.kubernetes.io/*, volume.kubernetes.io/*, volume.beta.kubernetes.io/* and argocd.argoproj.io/sync-options'
              pools:
                type: array
                description: Node pools, in addition to or instead of the default brokers that spec.replicas counts. To remove a pool, set its replicas to 0, wait until its partitions are reassigned and its pods are gone, then delete its entry.
                maxItems: 20
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name]
                items:
                  type: object
                  description: A group of nodes with the same role, storage, resources and placement.
                  required: [name, roles]
                  properties:
                    name:
                      type: string
                      maxLength: 11
                      pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                      description: Name of the pool, which is part of its pod names. For example, pod main-fast-1000 is node 1000 in pool fast of cluster main.
                    roles:
                      type: array
                      minItems: 1
                      maxItems: 1
                      x-kubernetes-list-type: set
                      description: Role of the pool's nodes, either Broker or Controller. A controller pool hosts the metadata quorum instead of the brokers. Immutable.
                      items:
                        type: string
                        enum: [Broker, Controller]
                        description: Node role, either Broker or Controller.
                    replicas:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 100
                      description: Number of nodes in the pool. A controller pool must have 1, 3 or 5, or 0 while it is being removed. A broker pool that omits this field follows spec.replicas and replaces the default brokers.
                    storage:
                      type: object
                      description: Persistent storage of each node in the pool. Omitted fields default to those of spec.storage.
                      properties:
                        size:
                          type: string
                          minLength: 1
                          maxLength: 32
                          description: Size of each node's PVC, such as 10Gi. You can increase it if the storage class allows volume expansion. Volumes cannot shrink.
                        maxSize:
                          type: string
                          minLength: 1
                          maxLength: 32
                          description: Size up to which the operator expands each of the pool's PVCs before it fills. To keep the pool from growing, set it to the pool's size. It has no effect on a controller pool.
                        storageClassName:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: Storage class of the pool's PVCs. It can be changed only while none of them is bound. After that, add a new pool and remove this one.
                        labels:
                          type: object
                          description: Labels for the pool's PVCs, including existing ones. They replace those of spec.storage. The prefix penstock.dev/ and the keys app.kubernetes.io/component and app.kubernetes.io/managed-by are reserved for the operator. The keys app.kubernetes.io/name, instance, part-of and version are ignored.
                          maxProperties: 64
                          additionalProperties:
                            type: string
                            maxLength: 63
                            pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                            description: The value of the label.
                        annotations:
                          type: object
                          description: Annotations for the pool's PVCs, including existing ones. They replace those of spec.storage. The prefixes penstock.dev/, pv.kubernetes.io/, volume.kubernetes.io/ and volume.beta.kubernetes.io/ and the key argocd.argoproj.io/sync-options are reserved.
                          maxProperties: 64
                          additionalProperties:
                            type: string
                            maxLength: 4096
                            description: The value of the annotation.
                    resources:
                      type: object
                      description: CPU and memory requests and limits of the pool's nodes. They replace spec.resources. Changing them restarts only this pool.
                      properties:
                        requests:
                          type: object
                          description: Resource requests, such as cpu and memory.
                          maxProperties: 16
                          additionalProperties:
                            x-kubernetes-int-or-string: true
                            maxLength: 32
                            description: A quantity, such as 500m or 1Gi.
                        limits:
                          type: object
                          description: Resource limits, such as cpu and memory.
                          maxProperties: 16
                          additionalProperties:
                            x-kubernetes-int-or-string: true
                            maxLength: 32
                            description: A quantity, such as 500m or 1Gi.
                    inheritPodTemplate:
                      type: boolean
                      description: If false, spec.podTemplate does not apply to this pool. Defaults to true.
                    podTemplate:
                      type: object
                      description: A partial PodTemplateSpec that is merged into the pool's pods after spec.podTemplate. Changing it restarts only this pool.
                      properties:
                        metadata:
                          type: object
                          description: Additional labels and annotations for the pods.
                          properties:
                            labels:
                              type: object
                              description: Additional pod labels. The prefix penstock.dev/ and the keys app.kubernetes.io/component and app.kubernetes.io/managed-by are reserved for the operator.
                              additionalProperties:
                                type: string
                                description: The value of the label.
                            annotations:
                              type: object
                              description: Additional pod annotations. The prefix penstock.dev/ is reserved for the operator.
                              additionalProperties:
                                type: string
                                description: The value of the annotation.
                        spec:
                          type: object
                          description: A partial PodSpec, with fields such as nodeSelector, tolerations and affinity. It is merged in the same way as spec.podTemplate.spec.
                          x-kubernetes-preserve-unknown-fields: true
                x-kubernetes-validations:
                - rule: 'self.all(p, ''Broker'' in p.roles || (has(p.replicas) && p.replicas in [0, 1, 3, 5]))'
                  message: a controller pool must set replicas to 1, 3 or 5, or to 0 to remove the pool
                - rule: 'self.filter(p, ''Controller'' in p.roles && has(p.replicas) && p.replicas > 0).size() <= 1'
                  message: only one controller pool can have replicas above 0; to move the metadata quorum, set the old pool's replicas to 0
                - rule: 'self.filter(p, ''Broker'' in p.roles && !has(p.replicas)).size() <= 1'
                  message: only one broker pool can omit replicas and follow spec.replicas; set replicas on the others
                - rule: '!self.exists(p, ''Broker'' in p.roles && !has(p.replicas)) || self.exists(p, ''Controller'' in p.roles && has(p.replicas) && p.replicas > 0)'
                  message: 'a broker pool without replicas replaces the default brokers, which host the metadata quorum; add a pool with roles: [Controller]'
                - rule: 'self.all(p, !has(p.storage) || !has(p.storage.size) || (isQuantity(p.storage.size) && quantity(p.storage.size).isGreaterThan(quantity(''0''))))'
                  message: storage.size must be a positive quantity, such as 10Gi
                - rule: 'self.all(p, !has(p.storage) || !has(p.storage.maxSize) || (isQuantity(p.storage.maxSize) && quantity(p.storage.maxSize).isGreaterThan(quantity(''0''))))'
                  message: storage.maxSize must be a positive quantity, such as 1Ti
                - rule: 'self.all(p, !has(p.storage) || ((!has(p.storage.labels) || p.storage.labels.all(k, !k.startsWith(''penstock.dev/'') && k != ''app.kubernetes.io/component'' && k != ''app.kubernetes.io/managed-by'')) && (!has(p.storage.annotations) || p.storage.annotations.all(k, !k.startsWith(''penstock.dev/'') && !k.startsWith(''pv.kubernetes.io/'') && !k.startsWith(''volume.kubernetes.io/'') && !k.startsWith(''volume.beta.kubernetes.io/'') && k != ''argocd.argoproj.io/sync-options''))))'
                  message: 'storage.labels and storage.annotations cannot use reserved keys: penstock.dev/*, the labels app.kubernetes.io/component and app.kubernetes.io/managed-by, and the annotations pv.kubernetes.io/*, volume.kubernetes.io/*, volume.beta.kubernetes.io/* and argocd.argoproj.io/sync-options'
              topicDefaults:
                type: object
                description: Defaults for topics that do not specify these settings.
                properties:
                  partitions:
                    type: integer
                    format: int32
                    minimum: 1
                    maximum: 10000
                    description: Default number of partitions (num.partitions).
                  replicationFactor:
                    type: integer
                    format: int32
                    minimum: 1
                    maximum: 32767
                    description: Default replication factor (default.replication.factor). Must not exceed the number of brokers. Defaults to the number of brokers, up to 3.
                  minInSyncReplicas:
                    type: integer
                    format: int32
                    minimum: 1
                    maximum: 32767
                    description: Default for min.insync.replicas, the number of in-sync replicas that a produce request with acks=all requires. Defaults to 2 if replicationFactor is at least 3, otherwise 1.
              config:
                type: object
                description: Broker configs by their Kafka names, such as log.retention.hours, plus penstock.backup.position.topics, penstock.backup.schema.topics, penstock.disk.reserve.bytes, penstock.failover.client.refresh.enable, penstock.failover.disk.timeout.ms, penstock.failover.probation.ms, penstock.failover.silence.timeout.ms, penstock.failover.slow.write.ms, penstock.failover.stall.timeout.ms, penstock.fast.failover.enable, penstock.force.acks.all, penstock.index.cache.bytes.max, penstock.log.format, penstock.log.level, penstock.metrics.partitions.max, penstock.metrics.topics.max, penstock.mirror.aws.allowed.hosts, penstock.mirror.aws.credentials, penstock.mirror.cutover.quiet.ms, penstock.mirror.oauth.allowed.urls, penstock.mirror.stall.timeout.ms, penstock.mirror.sync.interval.ms, penstock.object.store.attempts, penstock.object.store.retry.backoff.ms, penstock.object.store.timeout.ms, penstock.producer.ids.max, penstock.reactors, penstock.remote.cache.bytes, penstock.replica.fetch.connections, penstock.scrub.interval.ms, penstock.share.retry.backoff.max.ms, penstock.share.retry.backoff.ms, penstock.stop.wait.max.ms, penstock.tail.cache.bytes.max, penstock.transfer.memory.bytes and penstock.unclean.recovery.timeout.ms. Configs that the operator manages are rejected. Dynamic configs are applied without a restart. Changing any other config triggers a rolling restart.
                maxProperties: 200
                additionalProperties:
                  x-kubernetes-preserve-unknown-fields: true
                  maxLength: 4096
                  pattern: '^[^\n\r]*$'
                  description: Config value, as a string, number or boolean.
              features:
                type: object
                description: Feature levels to enforce, by their Kafka names. A feature that is omitted keeps its level. A change restarts no broker. The operator raises levels after a rolling restart and lowers them before it. Before you roll back to a release that lacks a feature, set it to 0.
                properties:
                  group.version:
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 1
                    description: Level 1 enables the consumer group protocol (group.protocol=consumer).
                  share.version:
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2
                    description: Level 1 enables share groups, and level 2 also enables their dead-letter topics.
                  streams.version:
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 1
                    description: Level 1 enables the Kafka Streams group protocol (group.protocol=streams).
              resources:
                type: object
                description: CPU and memory requests and limits of the broker container. A new cluster requests 100m CPU and 128Mi of memory, unless you set a request or limit for that resource or a LimitRange constrains it.
                properties:
                  requests:
                    type: object
                    description: Resource requests, such as cpu and memory.
                    maxProperties: 16
                    additionalProperties:
                      x-kubernetes-int-or-string: true
                      maxLength: 32
                      description: A quantity, such as 500m or 1Gi.
                  limits:
                    type: object
                    description: Resource limits, such as cpu and memory.
                    maxProperties: 16
                    additionalProperties:
                      x-kubernetes-int-or-string: true
                      maxLength: 32
                      description: A quantity, such as 500m or 1Gi.
              inheritedMetadata:
                type: object
                description: Labels and annotations for the objects that the operator creates for this cluster, including pods and PVCs. The operator's own values take precedence, and the keys of Argo CD, Flux and Helm are ignored. Changing it triggers a rolling restart.
                properties:
                  labels:
                    type: object
                    description: Additional labels. The prefix penstock.dev/ and the keys app.kubernetes.io/component and app.kubernetes.io/managed-by are reserved for the operator.
                    maxProperties: 64
                    additionalProperties:
                      type: string
                      maxLength: 63
                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                      description: The value of the label.
                  annotations:
                    type: object
                    description: Additional annotations. The prefix penstock.dev/ is reserved for the operator.
                    maxProperties: 32
                    additionalProperties:
                      type: string
                      maxLength: 2048
                      description: The value of the annotation.
              podTemplate:
                type: object
                description: A partial PodTemplateSpec that is merged into the broker pods. Changing it triggers a rolling restart.
                properties:
                  metadata:
                    type: object
                    description: Additional labels and annotations for the pods.
                    properties:
                      labels:
                        type: object
                        description: Additional pod labels. The prefix penstock.dev/ and the keys app.kubernetes.io/component and app.kubernetes.io/managed-by are reserved for the operator.
                        additionalProperties:
                          type: string
                          description: The value of the label.
                      annotations:
                        type: object
                        description: Additional pod annotations. The prefix penstock.dev/ is reserved for the operator.
                        additionalProperties:
                          type: string
                          description: The value of the annotation.
                  spec:
                    type: object
                    description: 'A partial PodSpec, with fields such as tolerations, affinity, imagePullSecrets, priorityClassName and volumes. Containers are merged by name, and the broker''s container is named broker. An object that contains "$patch: replace" replaces the operator''s value instead of being merged. The API server validates the result when the operator applies the StatefulSet, and the Ready condition reports any error.'
                    x-kubernetes-preserve-unknown-fields: true
                  resources:
                    type: object
                    description: This field has been removed, and is refused. Use spec.resources.
                    x-kubernetes-preserve-unknown-fields: true
              serviceAccountAnnotations:
                type: object
                maxProperties: 20
                description: Annotations of the brokers' ServiceAccount, such as eks.amazonaws.com/role-arn for a mirror from Amazon MSK. Those of objectStorage.serviceAccountAnnotations take precedence. A change triggers a rolling restart.
                additionalProperties:
                  type: string
                  maxLength: 2048
                  description: Value of the annotation.
              listeners:
                type: array
                description: Client listeners. If omitted, the cluster has one plaintext listener on port 9092. To keep that listener when you add others, list it with only a name and port 9092. Setting listeners, authorization or certificates enables mutual TLS between the nodes.
                minItems: 1
                maxItems: 10
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name]
                items:
                  type: object
                  description: A client listener.
                  required: [name, port]
                  properties:
                    name:
                      type: string
                      minLength: 1
                      maxLength: 11
                      pattern: '^[a-z][a-z0-9]*$'
                      description: Name of the listener. The names of its Services are derived from it.
                    port:
                      type: integer
                      format: int32
                      minimum: 1024
                      maximum: 65535
                      description: Port of the listener on the pods and Services. Ports 9091, 9404 and 9644 are reserved. Port 9093 is available only to a cluster that was created with a listener on it; see status.controllerPort.
                    type:
                      type: string
                      maxLength: 16
                      enum: [Internal, NodePort, LoadBalancer, TLSRoute, Route, ClusterIP]
                      default: Internal
                      description: How the listener is exposed. Internal serves clients inside the Kubernetes cluster. NodePort, LoadBalancer and ClusterIP create a Service of that type for bootstrap and for each broker. Use ClusterIP behind your own proxy or Ingress. Route creates OpenShift Routes with TLS passthrough. TLSRoute exposes all brokers through one Gateway address and routes by SNI hostname.
                    tls:
                      type: object
                      description: Enables TLS and names the source of the listener's certificate. With an empty object, the operator issues one from the clients CA. Brokers load a renewed certificate without a restart.
                      properties:
                        certificateRef:
                          type: object
                          description: A Secret that contains tls.crt and tls.key. If it also contains ca.crt, the operator publishes that to clients in the status and in KafkaUser Secrets.
                          required: [name]
                          properties:
                            name:
                              type: string
                              minLength: 1
                              maxLength: 253
                              pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$'
                              description: Name of the Secret, in the namespace of the KafkaCluster.
                        issuerRef:
                          type: object
                          description: A cert-manager issuer. The operator requests a Certificate from it for the listener's hostnames.
                          required: [name]
                          properties:
                            name:
                              type: string
                              minLength: 1
                              maxLength: 253
                              description: Name of the issuer.
                            kind:
                              type: string
                              minLength: 1
                              maxLength: 63
                              description: Kind of the issuer, such as Issuer or ClusterIssuer. Defaults to Issuer.
                            group:
                              type: string
                              minLength: 1
                              maxLength: 253
                              description: API group of the issuer. Required only for an external issuer.
                    authentication:
                      type: array
                      description: Authentication methods that the listener accepts. A client can use any one of them. If omitted, every client has the principal User:ANONYMOUS.
                      minItems: 1
                      maxItems: 4
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [type]
                      items:
                        type: object
                        description: An authentication method.
                        required: [type]
                        properties:
                          type:
                            type: string
                            maxLength: 16
                            enum: [ScramSha512, MutualTLS, OAuthBearer, Plain]
                            description: ScramSha512 accepts passwords over SASL SCRAM-SHA-512 and SCRAM-SHA-256. Plain accepts the same passwords over SASL PLAIN. MutualTLS accepts client certificates signed by the clients CA. OAuthBearer accepts signed JWTs over SASL OAUTHBEARER.
                          issuer:
                            type: string
                            minLength: 1
                            maxLength: 1024
                            pattern: '^[^\s]+$'
                            description: Expected issuer (iss claim) of tokens. Required for OAuthBearer, unless checkIssuer is false.
                          audience:
                            type: string
                            minLength: 1
                            maxLength: 1024
                            pattern: '^[^\s,]+$'
                            description: Expected audience (aud claim) of tokens. Required for OAuthBearer, unless checkAudience is false.
                          jwksUri:
                            type: string
                            minLength: 1
                            maxLength: 1024
                            pattern: '^https?://[^\s]+$'
                            description: URL of the JWKS with the public keys that verify tokens. Required for OAuthBearer.
                          checkIssuer:
                            type: boolean
                            description: Set it to false, instead of setting issuer, to accept any issuer whose tokens the JWKS verifies.
                          checkAudience:
                            type: boolean
                            description: Set it to false, instead of setting audience, to accept tokens that were issued for any service.
                          checkAccessTokenType:
                            type: boolean
                            description: If true, the typ claim, or else the token_type claim, must be Bearer. This rejects the ID tokens of Keycloak.
                          userNameClaim:
                            type: string
                            minLength: 1
                            maxLength: 256
                            pattern: '^([^\s\[][^\s]*|(\[(''[^''\]\n\r]+''|[^''\]\s]+)\][.]?)+)$'
                            description: Claim that contains the user name. Defaults to sub. Write a nested claim as ['user'].['name'].
                          userNamePrefix:
                            type: string
                            minLength: 1
                            maxLength: 128
                            pattern: '^[^\s]+$'
                            description: Prefix for user names from userNameClaim.
                          fallbackUserNameClaim:
                            type: string
                            minLength: 1
                            maxLength: 256
                            pattern: '^([^\s\[][^\s]*|(\[(''[^''\]\n\r]+''|[^''\]\s]+)\][.]?)+)$'
                            description: Claim that contains the user name if the token lacks userNameClaim, such as client_id.
                          fallbackUserNamePrefix:
                            type: string
                            minLength: 1
                            maxLength: 128
                            pattern: '^[^\s]+$'
                            description: Prefix for user names from fallbackUserNameClaim.
                          requiredClaims:
                            type: array
                            description: Further conditions, all of which a token must meet.
                            minItems: 1
                            maxItems: 16
                            items:
                              type: object
                              description: A claim that the token must have.
                              required: [claim]
                              properties:
                                claim:
                                  type: string
                                  minLength: 1
                                  maxLength: 256
                                  pattern: '^([^\s\[][^\s]*|(\[(''[^''\]\n\r]+''|[^''\]\s]+)\][.]?)+)$'
                                  description: Name of the claim. Write a nested claim as ['realm_access'].['roles'].
                                values:
                                  type: array
                                  description: The claim, or one of its elements, must equal one of these values. If omitted, any value except null is accepted.
                                  minItems: 1
                                  maxItems: 20
                                  items:
                                    type: string
                                    minLength: 1
                                    maxLength: 256
                                    description: An accepted value. Write numbers and booleans as strings.
                          jwksRefreshSeconds:
                            type: integer
                            format: int32
                            minimum: 1
                            description: Interval between fetches of the JWKS. Defaults to 3600.
                          maxSecondsWithoutReauthentication:
                            type: integer
                            format: int32
                            minimum: 1
                            description: Maximum lifetime of an OAUTHBEARER session. If omitted, a session lasts until its token expires.
                          caSecretRef:
                            type: object
                            description: Secret with the CA certificates to trust for jwksUri instead of the system's. Brokers load changes without a restart.
                            required: [name]
                            properties:
                              name:
                                type: string
                                minLength: 1
                                maxLength: 253
                                pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$'
                                description: Name of the Secret, in the namespace of the KafkaCluster.
                              key:
                                type: string
                                minLength: 1
                                maxLength: 253
                                pattern: '^[-._a-zA-Z0-9]+$'
                                description: Key that contains the certificates in PEM format. Defaults to ca.crt.
                    allowInsecure:
                      type: boolean
                      description: If true, a listener that is reachable from outside Kubernetes can omit tls or authentication. Internal listeners do not need it.
                    networkPolicyPeers:
                      type: array
                      description: Peers that the NetworkPolicy allows to connect to this listener. The cluster's own pods are always allowed. If omitted, an Internal listener without authentication is, for a new cluster, open only to the cluster's own namespace, and every other listener is open to all sources. A peer with an empty namespaceSelector allows all namespaces.
                      minItems: 1
                      maxItems: 50
                      items:
                        type: object
                        description: A NetworkPolicyPeer, with namespaceSelector, podSelector or ipBlock.
                        x-kubernetes-preserve-unknown-fields: true
                    bootstrap:
                      type: object
                      description: Bootstrap address of the listener. Type Internal accepts only alternativeNames.
                      properties:
                        host:
                          type: string
                          minLength: 1
                          maxLength: 253
                          pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$'
                          description: Hostname that clients use to bootstrap. It is added to the listener's certificate. Required for type TLSRoute.
                        nodePort:
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 65535
                          description: Node port of the bootstrap Service, for types NodePort and LoadBalancer. If omitted, Kubernetes assigns one.
                        advertisedPort:
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 65535
                          description: Port that clients use to bootstrap, as reported in the status and in KafkaUser Secrets. It overrides the listener's advertisedPort.
                        alternativeNames:
                          type: array
                          description: Additional DNS names and IP addresses for the listener's certificate.
                          maxItems: 100
                          items:
                            type: string
                            minLength: 1
                            maxLength: 253
                            pattern: '^(([*][.])?[a-z0-9]([-a-z0-9.]*[a-z0-9])?|[0-9a-f]*:[0-9a-f]*:[0-9a-f:.]+)$'
                            description: A DNS name, which can start with a wildcard, or an IP address.
                        loadBalancerIP:
                          type: string
                          minLength: 1
                          maxLength: 45
                          pattern: '^([0-9]{1,3}([.][0-9]{1,3}){3}|[0-9a-f]*:[0-9a-f]*:[0-9a-f:.]+)$'
                          description: IP address to request for the bootstrap load balancer, for type LoadBalancer. Some providers use an annotation instead.
                        annotations:
                          type: object
                          description: Annotations for the bootstrap Service or route. They override the listener's.
                          maxProperties: 50
                          additionalProperties:
                            type: string
                            maxLength: 4096
                            description: The value of the annotation.
                        labels:
                          type: object
                          description: Labels for the bootstrap Service or route. They override the listener's.
                          maxProperties: 50
                          additionalProperties:
                            type: string
                            maxLength: 63
                            pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                            description: The value of the label.
                    brokers:
                      type: array
                      description: Settings for single brokers of an external listener. An entry for a broker that does not exist has no effect. Changing an advertised address restarts the brokers.
                      maxItems: 500
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [id]
                      items:
                        type: object
                        description: Settings for one broker.
                        required: [id]
                        properties:
                          id:
                            type: integer
                            format: int32
                            minimum: 0
                            description: Node ID of the broker, as in status.brokers.
                          host:
                            type: string
                            minLength: 1
                            maxLength: 253
                            pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$'
                            description: Hostname of the broker's route, for types Route and TLSRoute. It overrides hostTemplate.
                          advertisedHost:
                            type: string
                            minLength: 1
                            maxLength: 253
                            pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?|[0-9a-f]*:[0-9a-f]*:[0-9a-f:.]+)$'
                            description: DNS name or IP address that the broker advertises. It overrides advertisedHostTemplate, and is added to the listener's certificate.
                          advertisedPort:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 65535
                            description: Port that the broker advertises. It overrides the listener's advertisedPort.
                          nodePort:
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 65535
                            description: Node port of the broker's Service, for types NodePort and LoadBalancer. If omitted, Kubernetes assigns one.
                          loadBalancerIP:
                            type: string
                            minLength: 1
                            maxLength: 45
                            pattern: '^([0-9]{1,3}([.][0-9]{1,3}){3}|[0-9a-f]*:[0-9a-f]*:[0-9a-f:.]+)$'
                            description: IP address to request for the broker's load balancer, for type LoadBalancer. Some providers use an annotation instead.
                          annotations:
                            type: object
                            description: Annotations for the broker's Service or route. They override the listener's.
                            maxProperties: 50
                            additionalProperties:
                              type: string
                              maxLength: 4096
                              description: The value of the annotation.
                          labels:
                            type: object
                            description: Labels for the broker's Service or route. They override the listener's.
                            maxProperties: 50
                            additionalProperties:
                              type: string
                              maxLength: 63
                              pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                              description: The value of the label.
                    advertisedHostTemplate:
                      type: string
                      minLength: 1
                      maxLength: 253
                      pattern: '^[-a-z0-9.]*[{]nodeId[}][-a-z0-9.]*$'
                      description: Template for each broker's advertised hostname, such as n{nodeId}.example.com, for an external listener. If omitted, a broker advertises the address of its Kubernetes node, load balancer, route or Service.
                    annotations:
                      type: object
                      description: Annotations for the listener's Services, or for its routes if the type is Route or TLSRoute.
                      maxProperties: 50
                      additionalProperties:
                        type: string
                        maxLength: 4096
                        description: The value of the annotation.
                    labels:
                      type: object
                      description: Labels for the listener's Services, or for its routes if the type is Route or TLSRoute. The prefix penstock.dev/ is reserved, and the operator's own labels take precedence.
                      maxProperties: 50
                      additionalProperties:
                        type: string
                        maxLength: 63
                        pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                        description: The value of the label.
                    loadBalancerClass:
                      type: string
                      minLength: 1
                      maxLength: 317
                      pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'
                      description: Class of the load balancers, for type LoadBalancer. It cannot be changed after the load balancers are provisioned and advertised.
                    allocateLoadBalancerNodePorts:
                      type: boolean
                      description: If false, the Services get no node ports, for type LoadBalancer. Use it if the load balancers send traffic directly to pods.
                    externalTrafficPolicy:
                      type: string
                      enum: [Cluster, Local]
                      description: External traffic policy of the Services, for types NodePort and LoadBalancer. Local preserves the client's IP address. Defaults to Cluster.
                    preferredNodePortAddressType:
                      type: string
                      enum: [ExternalDNS, ExternalIP, InternalDNS, InternalIP, Hostname]
                      description: Type of node address that brokers advertise, for type NodePort without advertised hosts. If a node has none, the first that it has of ExternalDNS, ExternalIP, InternalDNS, InternalIP and Hostname applies. The operator needs permission to read nodes. If omitted, brokers advertise their node's primary IP address, which is usually private.
                    loadBalancerSourceRanges:
                      type: array
                      description: Client CIDR ranges that the load balancers accept, for type LoadBalancer.
                      minItems: 1
                      maxItems: 100
                      items:
                        type: string
                        minLength: 1
                        maxLength: 49
                        pattern: '^[0-9a-fA-F:.]+/[0-9]{1,3}$'
                        description: A CIDR range, such as 10.0.0.0/8.
                    parentRefs:
                      type: array
                      description: Gateways that the listener's TLSRoutes attach to. They must use TLS passthrough. Required for type TLSRoute.
                      minItems: 1
                      maxItems: 8
                      items:
                        type: object
                        description: A reference to a Gateway.
                        required: [name]
                        properties:
                          name:
                            type: string
                            minLength: 1
                            maxLength: 253
                            description: Name of the Gateway.
                          namespace:
                            type: string
                            minLength: 1
                            maxLength: 63
                            description: Namespace of the Gateway. Defaults to the namespace of the KafkaCluster.
                          sectionName:
                            type: string
                            minLength: 1
                            maxLength: 253
                            description: Name of the Gateway listener to attach to.
                    hostTemplate:
                      type: string
                      minLength: 1
                      maxLength: 253
                      pattern: '^[-a-z0-9.]*[{]nodeId[}][-a-z0-9.]*$'
                      description: Template for the hostname of each broker's route, such as b{nodeId}.kafka.example.com. Type TLSRoute requires it, unless brokers has a host for every broker. If type Route omits it, OpenShift generates the hostnames.
                    advertisedPort:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 65535
                      description: Port that the brokers of an external listener advertise. Defaults to 443 for routes, to the node port for type NodePort, and otherwise to the listener's port.
                x-kubernetes-validations:
                - rule: 'self.all(l, l.type == ''Internal'' || (has(l.tls) && has(l.authentication)) || (has(l.allowInsecure) && l.allowInsecure))'
                  message: a listener that is not of type Internal requires tls and authentication, because it is reachable from outside Kubernetes; to expose it without them, set allowInsecure to true
                - rule: 'self.all(l, has(l.tls) || (l.type != ''TLSRoute'' && l.type != ''Route'' && (!has(l.authentication) || l.authentication.all(a, a.type != ''MutualTLS''))))'
                  message: type Route, type TLSRoute and MutualTLS authentication require tls
                - rule: 'self.all(l, !(l.port in [9091, 9404, 9644]) && self.exists_one(o, o.port == l.port))'
                  message: each listener must have a unique port; 9091, 9404 and 9644 are reserved
                - rule: 'self.all(l, !(l.name in [''plaintext'', ''controller'', ''replication'', ''loopback'']) || (l.port == 9092 && l.type == ''Internal'' && !has(l.tls) && !has(l.authentication)))'
                  message: the listener names plaintext, controller, replication and loopback are reserved
                - rule: 'self.all(l, !has(l.tls) || !has(l.tls.certificateRef) || !has(l.tls.issuerRef))'
                  message: tls.certificateRef and tls.issuerRef are mutually exclusive
                - rule: 'self.all(l, !has(l.authentication) || l.authentication.all(a, a.type == ''OAuthBearer'' ? has(a.jwksUri) && has(a.issuer) == (!has(a.checkIssuer) || a.checkIssuer) && has(a.audience) == (!has(a.checkAudience) || a.checkAudience) : !(has(a.issuer) || has(a.audience) || has(a.jwksUri) || has(a.checkIssuer) || has(a.checkAudience) || has(a.checkAccessTokenType) || has(a.userNameClaim) || has(a.userNamePrefix) || has(a.fallbackUserNameClaim) || has(a.fallbackUserNamePrefix) || has(a.requiredClaims) || has(a.jwksRefreshSeconds) || has(a.maxSecondsWithoutReauthentication) || has(a.caSecretRef))))'
                  message: OAuthBearer requires issuer, audience and jwksUri; other authentication types must not set them or any other OAuth field. To skip a check, replace issuer or audience with checkIssuer or checkAudience set to false
                - rule: 'self.all(l, !has(l.authentication) || l.authentication.all(a, !has(a.fallbackUserNamePrefix) || has(a.fallbackUserNameClaim)))'
                  message: fallbackUserNamePrefix requires fallbackUserNameClaim
                - rule: 'self.all(l, l.type == ''TLSRoute'' ? has(l.parentRefs) && (has(l.hostTemplate) || has(l.brokers)) && has(l.bootstrap) && has(l.bootstrap.host) : !has(l.parentRefs))'
                  message: type TLSRoute requires parentRefs, bootstrap.host, and hostTemplate or brokers; other types must not set parentRefs
                - rule: 'self.all(l, l.type in [''Route'', ''TLSRoute''] || (!has(l.hostTemplate) && (!has(l.brokers) || l.brokers.all(b, !has(b.host)))))'
                  message: hostTemplate and brokers.host require type Route or TLSRoute; for other types, use advertisedHostTemplate or brokers.advertisedHost
                - rule: 'self.all(l, l.type != ''Internal'' || !(has(l.annotations) || has(l.labels) || has(l.brokers) || has(l.advertisedHostTemplate) || has(l.advertisedPort) || (has(l.bootstrap) && (has(l.bootstrap.host) || has(l.bootstrap.advertisedPort) || has(l.bootstrap.annotations) || has(l.bootstrap.labels)))))'
                  message: type Internal must not set bootstrap, annotations, labels, brokers, advertisedHostTemplate or advertisedPort; it accepts only bootstrap.alternativeNames
                - rule: 'self.all(l, l.type in [''NodePort'', ''LoadBalancer''] || (!has(l.externalTrafficPolicy) && (!has(l.bootstrap) || !has(l.bootstrap.nodePort)) && (!has(l.brokers) || l.brokers.all(b, !has(b.nodePort)))))'
                  message: nodePort and externalTrafficPolicy require type NodePort or LoadBalancer
                - rule: 'self.all(l, l.type == ''NodePort'' || !has(l.preferredNodePortAddressType))'
                  message: preferredNodePortAddressType requires type NodePort
                - rule: 'self.all(l, l.type == ''LoadBalancer'' || (!has(l.loadBalancerSourceRanges) && !has(l.loadBalancerClass) && !has(l.allocateLoadBalancerNodePorts) && (!has(l.bootstrap) || !has(l.bootstrap.loadBalancerIP)) && (!has(l.brokers) || l.brokers.all(b, !has(b.loadBalancerIP)))))'
                  message: loadBalancerSourceRanges, loadBalancerClass, allocateLoadBalancerNodePorts and loadBalancerIP require type LoadBalancer
                - rule: 'self.all(l, l.type != ''NodePort'' || !has(l.tls) || !has(l.tls.issuerRef) || has(l.advertisedHostTemplate) || (has(l.brokers) && l.brokers.exists(b, has(b.advertisedHost))))'
                  message: type NodePort with issuerRef requires advertisedHostTemplate or brokers.advertisedHost, because the certificate is requested before the brokers' node addresses are known
              authorization:
                type: object
                description: Enables authorization, so that clients can do only what an ACL allows. Clients of a listener without authentication have the principal User:ANONYMOUS.
                required: [type]
                properties:
                  type:
                    type: string
                    maxLength: 16
                    enum: [Simple]
                    description: Type of authorization. Simple uses Kafka ACLs.
                  superUsers:
                    type: array
                    description: Principals that bypass ACL checks for all client operations.
                    minItems: 1
                    maxItems: 100
                    items:
                      type: string
                      minLength: 1
                      maxLength: 512
                      pattern: '^User:[^;\n\r]+$'
                      description: A principal, such as User:admin, or User:CN=admin for a client certificate.
              certificates:
                type: object
                description: Settings for the certificates that the operator issues to nodes, listeners and users.
                properties:
                  caSecretRef:
                    type: object
                    description: A Secret with the tls.crt and tls.key of your own CA, which signs listener and user certificates instead of the generated clients CA. MutualTLS listeners accept every certificate signed by this CA or by another CA in the Secret's ca.crt, except this CA's own parent CAs. TLS between the nodes always uses a separate, generated CA.
                    required: [name]
                    properties:
                      name:
                        type: string
                        minLength: 1
                        maxLength: 253
                        pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$'
                        description: Name of the Secret, in the namespace of the KafkaCluster.
                  duration:
                    type: string
                    minLength: 1
                    maxLength: 20
                    pattern: '^([0-9]{1,6}[hms]){1,3}$'
                    default: 8760h
                    description: Validity period of issued certificates. Generated CAs are valid ten times as long.
                  renewBefore:
                    type: string
                    minLength: 1
                    maxLength: 20
                    pattern: '^([0-9]{1,6}[hms]){1,3}$'
                    default: 720h
                    description: How long before its expiry a certificate is renewed.
                x-kubernetes-validations:
                - rule: 'duration(self.duration) <= duration(''87600h'') && duration(self.renewBefore) >= duration(''10m'') && duration(self.renewBefore) + duration(self.renewBefore) <= duration(self.duration)'
                  message: duration must be at most 87600h; renewBefore (default 720h) must be at least 10m and at most half of duration
              allowedNamespaces:
                type: array
                description: Other namespaces whose KafkaTopics and KafkaUsers can refer to this cluster, with the name prefixes that each can use. The prefixes apply to new and existing topics, to user names, and to the resources in ACLs. The cluster's own namespace can use any name.
                maxItems: 1000
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name]
                items:
                  type: object
                  description: A namespace and its allowed prefixes.
                  required: [name, prefixes]
                  properties:
                    name:
                      type: string
                      minLength: 1
                      maxLength: 63
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      description: Name of the namespace.
                    prefixes:
                      type: array
                      description: Name prefixes that the namespace can use, such as "shop.". The prefix "*" allows any name.
                      minItems: 1
                      maxItems: 100
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        minLength: 1
                        maxLength: 249
                        pattern: ^([a-zA-Z0-9._-]+|[*])$
                        description: A name prefix, or "*" for any name.
                    readPrefixes:
                      type: array
                      description: Prefixes of further topics on which the namespace's KafkaUsers can have Read, Describe and DescribeConfigs, and nothing more. Removing a prefix removes those ACLs.
                      maxItems: 100
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        minLength: 1
                        maxLength: 249
                        pattern: ^([a-zA-Z0-9._-]+|[*])$
                        description: A topic name prefix, or "*" for any topic.
                    limits:
                      type: object
                      description: Limits for the namespace's KafkaTopics and KafkaUsers. A resource past a limit reports LimitExceeded. Tightening a limit deletes nothing.
                      properties:
                        partitions:
                          type: integer
                          format: int32
                          minimum: 0
                          description: Maximum number of partitions of the namespace's topics together. Topics that have one of its prefixes count also without a KafkaTopic.
                        minReplicationFactor:
                          type: integer
                          format: int32
                          minimum: 1
                          description: Lowest replication factor of a topic.
                        configs:
                          type: object
                          maxProperties: 100
                          description: Values that a topic can have, by the name of the topic config. They also apply to a value that the topic inherits. Configs that are not listed are not limited.
                          additionalProperties:
                            type: object
                            description: Limits of one topic config. A negative value, which means unlimited, counts as larger than any number.
                            properties:
                              min:
                                type: integer
                                format: int64
                                minimum: 0
                                description: Lowest value.
                              max:
                                type: integer
                                format: int64
                                minimum: 0
                                description: Highest value.
                              values:
                                type: array
                                maxItems: 20
                                description: The only allowed values. An empty list forbids setting the config.
                                items:
                                  type: string
                                  maxLength: 100
                                  description: An allowed value.
                        operations:
                          type: array
                          maxItems: 11
                          description: Operations that the namespace's KafkaUsers can be granted. Leave out All, Create, Alter and AlterConfigs, because their clients could bypass the limits on topics.
                          items:
                            type: string
                            enum: [All, Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs, IdempotentWrite, TwoPhaseCommit]
                            description: A Kafka ACL operation.
                        quotas:
                          type: object
                          description: Default and maximum quotas of each of the namespace's KafkaUsers.
                          properties:
                            producerByteRate:
                              x-kubernetes-int-or-string: true
                              minimum: 1
                              maxLength: 20
                              pattern: ^[1-9][0-9]*([.][0-9]+)?(k|M|G|Ki|Mi|Gi)?$
                              description: Maximum bytes per second that the user can produce (producer_byte_rate), such as 10Mi.
                            consumerByteRate:
                              x-kubernetes-int-or-string: true
                              minimum: 1
                              maxLength: 20
                              pattern: ^[1-9][0-9]*([.][0-9]+)?(k|M|G|Ki|Mi|Gi)?$
                              description: Maximum bytes per second that the user can fetch (consumer_byte_rate), such as 20Mi.
                            requestPercentage:
                              type: integer
                              format: int32
                              minimum: 1
                              description: Maximum share of request handling time (request_percentage), where 100 is one full thread.
                            controllerMutationRate:
                              type: integer
                              format: int32
                              minimum: 1
                              description: Maximum number of partitions per second that the user can create or delete (controller_mutation_rate).
              undeleteWindow:
                type: string
                minLength: 2
                maxLength: 20
                pattern: ^([0-9]{1,6}[hms]){1,3}$
                default: 24h
                description: How long a topic is kept after its KafkaTopic is deleted with deletionPolicy Delete, such as 24h or 30m. To cancel the deletion, apply the KafkaTopic again within this window. With 0s, the topic is deleted immediately. If a broker is about to refuse writes for lack of disk space, topics that are pending deletion can be deleted early.
              rack:
                type: object
                description: Chooses the node label that becomes each broker's rack. If omitted, the rack is the node's zone, if it has one. Replicas are spread across racks, and consumers can fetch from a replica in their own rack. Changing it restarts no broker.
                required: [topologyKey]
                properties:
                  topologyKey:
                    type: string
                    minLength: 1
                    maxLength: 317
                    pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                    description: Node label whose value becomes each broker's rack, such as topology.kubernetes.io/zone.
              clientZones:
                type: object
                description: Derives a consumer's zone from its IP address, so that it reads from a replica in that zone without setting client.rack. A consumer's client.rack takes precedence, and a consumer with an unknown address reads from the leader. Use it only if the brokers see the consumers' own addresses, which NAT, load balancers and service meshes can hide. Changing it restarts no broker.
                properties:
                  ranges:
                    type: array
                    description: Address ranges and their zones. The longest matching prefix wins. A range overrides the pod CIDRs that it contains.
                    maxItems: 256
                    x-kubernetes-list-type: map
                    x-kubernetes-list-map-keys: [cidr]
                    items:
                      type: object
                      description: An address range and its zone.
                      required: [cidr, zone]
                      properties:
                        cidr:
                          type: string
                          format: cidr
                          maxLength: 43
                          pattern: '^(((25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])[.]){3}(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])/(3[0-2]|[12]?[0-9])|([0-9a-fA-F]{0,4}:){2,8}[0-9a-fA-F]{0,4}/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))$'
                          description: An IPv4 or IPv6 range in CIDR notation, such as 10.0.0.0/20.
                        zone:
                          type: string
                          maxLength: 63
                          pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                          description: Zone of the range, written like the brokers' racks, such as eu-west-1a. An empty string marks the range as unknown.
                  fromPodCIDRs:
                    type: boolean
                    description: If true, the operator also adds each Node's spec.podCIDRs, with the Node's zone label or the label of spec.rack, and updates them as Nodes come and go. The network plugin must assign pod addresses from those CIDRs, and the operator needs permission to read Nodes.
              defaultQuotas:
                type: object
                description: Quotas per broker for each user that has none of its own, including super users. Unauthenticated clients get them for each client ID. Removing a field removes that quota. Changing it restarts no broker.
                properties:
                  producerByteRate:
                    x-kubernetes-int-or-string: true
                    minimum: 1
                    maxLength: 20
                    pattern: ^[1-9][0-9]*([.][0-9]+)?(k|M|G|Ki|Mi|Gi)?$
                    description: Maximum bytes per second that each user can produce (producer_byte_rate), such as 10Mi.
                  consumerByteRate:
                    x-kubernetes-int-or-string: true
                    minimum: 1
                    maxLength: 20
                    pattern: ^[1-9][0-9]*([.][0-9]+)?(k|M|G|Ki|Mi|Gi)?$
                    description: Maximum bytes per second that each user can fetch (consumer_byte_rate), such as 20Mi.
                  requestPercentage:
                    type: integer
                    format: int32
                    minimum: 1
                    description: Maximum share of request handling time (request_percentage), where 100 is one full thread.
                  controllerMutationRate:
                    type: integer
                    format: int32
                    minimum: 1
                    description: Maximum number of partitions per second that each user can create or delete (controller_mutation_rate).
              rollout:
                type: object
                description: How changes that restart pods are rolled out. The first restarted pod is a canary, which must serve, lead and be fetched from before the next one restarts.
                properties:
                  onFailure:
                    type: string
                    enum: [Revert, Halt]
                    description: Halt leaves a failed canary as it is. Revert returns it to the last good pod template, if the stored data allows that. Both set the Stalled condition and restart no other pod. Defaults to Revert.
              lostBrokers:
                type: object
                description: What to do with a broker that cannot restart because its volume no longer exists, or is local to a node that was deleted or tainted as out of service. A broker that is only unreachable is never treated as lost.
                properties:
                  policy:
                    type: string
                    enum: [Report, Replace]
                    default: Report
                    description: Report describes the problem and the remedy in the status and in an event. Replace also deletes the PVC so that the broker restarts on a new volume, but only if other brokers have in-sync replicas of all its partitions.
                  after:
                    type: string
                    minLength: 2
                    maxLength: 20
                    pattern: ^([0-9]{1,6}[hms]){1,3}$
                    default: 15m
                    description: How long the volume must have been lost before policy Replace replaces the broker, such as 15m.
              balancing:
                type: object
                description: Automatic reassignment of partitions among the brokers. status.balancing reports its progress. Changing it restarts no broker.
                properties:
                  mode:
                    # It has no type, because YAML 1.1 reads an unquoted Off as false.
                    x-kubernetes-preserve-unknown-fields: true
                    enum: ["Off", OnScale, Continuous, false]
                    description: Off starts no balancing moves. OnScale evens out the replicas and leaders of each topic after brokers are added or removed, and repairs rack placement at any time. Continuous also evens them out at all times, evens out the brokers' traffic, and relieves full disks. The value false, which is how YAML reads an unquoted Off, means Off. Defaults to OnScale.
                  bytesPerSecond:
                    x-kubernetes-int-or-string: true
                    description: Hard limit on the replication traffic of moving partitions on each broker, such as 100Mi, for balancing, scale-down and replication factor changes. A leader can exceed it while an existing replica catches up to rejoin the ISR. If omitted, each broker may copy 50Mi on top of what producers write to those partitions. A change also applies to running reassignments.
                    x-kubernetes-validations:
                    - rule: "type(self) == int ? self >= 1024 : isQuantity(self) && quantity(self).compareTo(quantity('1Ki')) >= 0"
                      message: must be a quantity of at least 1Ki, such as 50Mi
                  maxMoves:
                    type: integer
                    format: int32
                    minimum: 1
                    maximum: 1000
                    description: Maximum number of partitions that are reassigned at the same time. Defaults to 20.
                  excludedTopics:
                    type: array
                    maxItems: 1000
                    description: Topics that balancing does not move. Scale-down and replication factor changes still move them.
                    items:
                      type: string
                      minLength: 1
                      maxLength: 250
                      pattern: '^[a-zA-Z0-9._-]*\*?$'
                      description: Name of a topic in Kafka, or a prefix followed by *.
              objectStorage:
                type: object
                description: Bucket or shared directory for tiered topics and backups. Adding, changing or removing it restarts the brokers one at a time. The operator refuses to change the location while a topic is tiered.
                properties:
                  bucket:
                    type: string
                    maxLength: 255
                    pattern: ^[a-zA-Z0-9][a-zA-Z0-9._-]+[a-zA-Z0-9]$
                    description: Name of an existing bucket or Azure container, without a scheme or a path.
                  provider:
                    type: string
                    maxLength: 5
                    enum: [S3, Azure, GCS]
                    description: Service that holds the bucket, which is S3 or a compatible server, Azure Blob Storage, or Google Cloud Storage. Defaults to S3.
                  storageAccount:
                    type: string
                    maxLength: 24
                    pattern: ^[a-z0-9]{3,24}$
                    description: Name of the Azure storage account. Required for the provider Azure.
                  directory:
                    type: object
                    description: A directory that all brokers share, instead of a bucket.
                    properties:
                      claimName:
                        type: string
                        maxLength: 253
                        pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                        default: penstock-objects
                        description: Name of an existing ReadWriteMany PVC. Without Kubernetes, penstock-local provides the default as the directory objects in its home.
                  prefix:
                    type: string
                    maxLength: 200
                    pattern: ^/?[a-zA-Z0-9_=-][a-zA-Z0-9._=-]*(/[a-zA-Z0-9_=-][a-zA-Z0-9._=-]*)*/?$
                    description: Folder in the bucket or directory that holds all objects of this cluster. Defaults to NAMESPACE/NAME/. No two clusters may use the same prefix.
                  endpoint:
                    type: string
                    maxLength: 300
                    pattern: '^(https?://)?([a-zA-Z0-9._-]+|\[[0-9a-fA-F:]+\])(:[0-9]{1,5})?(/[a-zA-Z0-9_~:@=-][a-zA-Z0-9._~:@=-]*)*/?$'
                    description: URL of the server, which may have a path. Defaults to the provider's public endpoint for the region or the storage account.
                  region:
                    type: string
                    maxLength: 63
                    pattern: ^[a-zA-Z0-9_-]+$
                    description: Region of the S3 bucket. Required for AWS. Defaults to us-east-1 if endpoint is set.
                  credentialsSecretRef:
                    type: object
                    description: Secret with the keys AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and optionally AWS_SESSION_TOKEN. For GCS, they hold an HMAC key. For Azure, it has either AZURE_STORAGE_SAS_TOKEN or AZURE_STORAGE_KEY. The brokers load changes to it without a restart.
                    required: [name]
                    properties:
                      name:
                        type: string
                        maxLength: 253
                        pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                        description: Name of a Secret in the namespace of the cluster.
                  serviceAccountAnnotations:
                    type: object
                    maxProperties: 20
                    description: Annotations for the ServiceAccount CLUSTER-brokers that select workload identity, such as eks.amazonaws.com/role-arn, azure.workload.identity/client-id or iam.gke.io/gcp-service-account. For S3, an admission webhook must then set AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE in the pods.
                    additionalProperties:
                      type: string
                      maxLength: 2048
                      description: Value of the annotation.
                  podIdentity:
                    type: boolean
                    description: If true, the brokers use EKS Pod Identity, or for GCS, Workload Identity Federation for GKE. Create the association or the IAM binding for the ServiceAccount CLUSTER-brokers first.
                  caSecretRef:
                    type: object
                    description: Secret with the CA certificates to trust instead of the system's. The brokers read it when they start.
                    required: [name]
                    properties:
                      name:
                        type: string
                        maxLength: 253
                        pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                        description: Name of a Secret in the namespace of the cluster.
                      key:
                        type: string
                        maxLength: 253
                        pattern: ^[a-zA-Z0-9_-][a-zA-Z0-9._-]*$
                        default: ca.crt
                        description: Key of the Secret that holds the certificates in PEM format.
                  stsEndpoint:
                    type: string
                    maxLength: 300
                    pattern: '^(https?://)?([a-zA-Z0-9._-]+|\[[0-9a-fA-F:]+\])(:[0-9]{1,5})?(/[a-zA-Z0-9_~:@=-][a-zA-Z0-9._~:@=-]*)*/?$'
                    description: URL of STS for web identity. Defaults to AWS_ENDPOINT_URL_STS, then AWS_ENDPOINT_URL, then the AWS endpoint of the region.
                  addressing:
                    type: string
                    enum: [Auto, Path, VirtualHost]
                    description: Whether the bucket is part of the path or of the host name. By default it is part of the path if endpoint is set or its name contains a dot.
                  checksum:
                    type: string
                    enum: [CRC32C, MD5]
                    description: Checksum that the server verifies on upload. Defaults to CRC32C. Use MD5, which takes more CPU, only if the server rejects or ignores CRC32C.
                  encryption:
                    type: object
                    description: Server-side encryption that each upload requests. Without it, the bucket's default encryption applies.
                    required: [type]
                    properties:
                      type:
                        type: string
                        enum: [SSE-S3, SSE-KMS, DSSE-KMS]
                        description: SSE-S3 uses keys that the server manages. SSE-KMS uses a KMS key, and DSSE-KMS encrypts twice with one.
                      kmsKeyId:
                        type: string
                        maxLength: 2048
                        pattern: ^[a-zA-Z0-9:/_.-]+$
                        description: ID, ARN or alias of the KMS key. Defaults to the AWS managed key.
                    x-kubernetes-validations:
                    - rule: "!has(self.kmsKeyId) || self.type != 'SSE-S3'"
                      message: "kmsKeyId needs the type SSE-KMS or DSSE-KMS"
                x-kubernetes-validations:
                - rule: "has(self.bucket) != has(self.directory)"
                  message: "set exactly one of bucket and directory"
                - rule: "!has(self.bucket) || has(self.region) || has(self.endpoint) || (has(self.provider) && self.provider != 'S3')"
                  message: "a bucket needs region, or endpoint if it is not in AWS"
                - rule: "!has(self.bucket) || [has(self.credentialsSecretRef), has(self.serviceAccountAnnotations) && size(self.serviceAccountAnnotations) > 0, has(self.podIdentity) && self.podIdentity].exists_one(x, x)"
                  message: "a bucket needs exactly one of credentialsSecretRef, serviceAccountAnnotations and podIdentity"
                - rule: "!has(self.directory) || !(has(self.endpoint) || has(self.region) || has(self.credentialsSecretRef) || has(self.serviceAccountAnnotations) || has(self.podIdentity) || has(self.caSecretRef) || has(self.stsEndpoint) || has(self.addressing) || has(self.checksum) || has(self.encryption) || has(self.provider) || has(self.storageAccount))"
                  message: "directory can be combined only with prefix"
                - rule: "has(self.storageAccount) == (has(self.provider) && self.provider == 'Azure')"
                  message: "set both storageAccount and provider: Azure, or neither"
                - rule: "!has(self.provider) || self.provider == 'S3' || !(has(self.region) || has(self.addressing) || has(self.checksum) || has(self.encryption) || has(self.stsEndpoint))"
                  message: "region, addressing, checksum, encryption and stsEndpoint apply only to the provider S3"
                - rule: "!has(self.storageAccount) || has(self.credentialsSecretRef) || (has(self.serviceAccountAnnotations) && 'azure.workload.identity/client-id' in self.serviceAccountAnnotations)"
                  message: "Azure needs credentialsSecretRef, or azure.workload.identity/client-id in serviceAccountAnnotations"
                - rule: "!has(self.endpoint) || self.endpoint.startsWith('http://') || self.endpoint.startsWith('https://')"
                  message: "endpoint must start with https:// or http://, such as https://s3.example.com:9000"
                - rule: "!has(self.stsEndpoint) || self.stsEndpoint.startsWith('http://') || self.stsEndpoint.startsWith('https://')"
                  message: "stsEndpoint must start with https:// or http://, such as https://sts.example.com"
                - rule: "!has(self.prefix) || !self.prefix.startsWith('/')"
                  message: "prefix must not start with a slash; write it like prod/demo/"
              backups:
                type: object
                description: Where backups are stored, when the operator creates them, and how many it keeps. Requires objectStorage.
                properties:
                  schedule:
                    type: string
                    maxLength: 200
                    pattern: '^\s*(@(yearly|annually|monthly|weekly|daily|midnight|hourly)|[0-9a-zA-Z*?,/-]+(\s+[0-9a-zA-Z*?,/-]+){4})\s*$'
                    description: Schedule in the syntax of a CronJob, such as "0 2 * * *" or "@daily". After missed runs, only one backup is created. Requires keep.
                  timeZone:
                    type: string
                    maxLength: 64
                    pattern: ^[A-Z][a-zA-Z0-9_+-]*(/[a-zA-Z0-9_+-]+)*$
                    default: UTC
                    description: IANA time zone of the schedules, such as Europe/Berlin.
                  keep:
                    type: integer
                    format: int32
                    minimum: 1
                    maximum: 1000
                    description: Number of completed scheduled backups to keep. The operator deletes older ones from the bucket. It never deletes a backup that is pinned, or that the schedule did not create.
                  keepFor:
                    type: string
                    maxLength: 20
                    pattern: ^([0-9]{1,6}[hms]){1,3}$
                    description: Minimum age of a scheduled backup before it is deleted, such as 168h. A backup is deleted only when both keep and keepFor allow it.
                  verifySchedule:
                    type: string
                    maxLength: 200
                    pattern: '^\s*(@(yearly|annually|monthly|weekly|daily|midnight|hourly)|[0-9a-zA-Z*?,/-]+(\s+[0-9a-zA-Z*?,/-]+){4})\s*$'
                    description: Schedule on which a broker reads and checks every object of the newest backup, in the syntax of schedule. After a failure, each new backup is verified until one passes.
                  objectStorage:
                    type: object
                    description: Separate bucket or directory for backups, from which restoreFrom also reads. Defaults to spec.objectStorage, whose prefix applies here too. Adding, changing or removing it restarts the brokers one at a time. Earlier backups stay where they are, and no longer expire.
                    properties:
                      bucket:
                        type: string
                        maxLength: 255
                        pattern: ^[a-zA-Z0-9][a-zA-Z0-9._-]+[a-zA-Z0-9]$
                        description: Name of an existing bucket or Azure container, without a scheme or a path.
                      provider:
                        type: string
                        maxLength: 5
                        enum: [S3, Azure, GCS]
                        description: Service that holds the bucket, which is S3 or a compatible server, Azure Blob Storage, or Google Cloud Storage. Defaults to S3.
                      storageAccount:
                        type: string
                        maxLength: 24
                        pattern: ^[a-z0-9]{3,24}$
                        description: Name of the Azure storage account. Required for the provider Azure.
                      directory:
                        type: object
                        description: A directory that all brokers share, instead of a bucket.
                        required: [claimName]
                        properties:
                          claimName:
                            type: string
                            maxLength: 253
                            pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                            description: Name of an existing ReadWriteMany PVC.
                      endpoint:
                        type: string
                        maxLength: 300
                        pattern: '^(https?://)?([a-zA-Z0-9._-]+|\[[0-9a-fA-F:]+\])(:[0-9]{1,5})?(/[a-zA-Z0-9_~:@=-][a-zA-Z0-9._~:@=-]*)*/?$'
                        description: URL of the server, which may have a path. Defaults to the provider's public endpoint for the region or the storage account.
                      region:
                        type: string
                        maxLength: 63
                        pattern: ^[a-zA-Z0-9_-]+$
                        description: Region of the S3 bucket. Required for AWS. Defaults to us-east-1 if endpoint is set.
                      credentialsSecretRef:
                        type: object
                        description: Secret with the keys AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and optionally AWS_SESSION_TOKEN. For GCS, they hold an HMAC key. For Azure, it has either AZURE_STORAGE_SAS_TOKEN or AZURE_STORAGE_KEY. By default the brokers use the credentials of spec.objectStorage.
                        required: [name]
                        properties:
                          name:
                            type: string
                            maxLength: 253
                            pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                            description: Name of a Secret in the namespace of the cluster.
                      caSecretRef:
                        type: object
                        description: Secret with the CA certificates to trust instead of the system's. The brokers read it when they start.
                        required: [name]
                        properties:
                          name:
                            type: string
                            maxLength: 253
                            pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                            description: Name of a Secret in the namespace of the cluster.
                          key:
                            type: string
                            maxLength: 253
                            pattern: ^[a-zA-Z0-9_-][a-zA-Z0-9._-]*$
                            default: ca.crt
                            description: Key of the Secret that holds the certificates in PEM format.
                      addressing:
                        type: string
                        enum: [Auto, Path, VirtualHost]
                        description: Whether the bucket is part of the path or of the host name. By default it is part of the path if endpoint is set or its name contains a dot.
                      checksum:
                        type: string
                        enum: [CRC32C, MD5]
                        description: Checksum that the server verifies on upload. Defaults to CRC32C. Use MD5, which takes more CPU, only if the server rejects or ignores CRC32C.
                      encryption:
                        type: object
                        description: Server-side encryption that each upload requests. Without it, the bucket's default encryption applies.
                        required: [type]
                        properties:
                          type:
                            type: string
                            enum: [SSE-S3, SSE-KMS, DSSE-KMS]
                            description: SSE-S3 uses keys that the server manages. SSE-KMS uses a KMS key, and DSSE-KMS encrypts twice with one.
                          kmsKeyId:
                            type: string
                            maxLength: 2048
                            pattern: ^[a-zA-Z0-9:/_.-]+$
                            description: ID, ARN or alias of the KMS key. Defaults to the AWS managed key.
                        x-kubernetes-validations:
                        - rule: "!has(self.kmsKeyId) || self.type != 'SSE-S3'"
                          message: "kmsKeyId needs the type SSE-KMS or DSSE-KMS"
                    x-kubernetes-validations:
                    - rule: "has(self.bucket) != has(self.directory)"
                      message: "set exactly one of bucket and directory"
                    - rule: "!has(self.bucket) || has(self.region) || has(self.endpoint) || (has(self.provider) && self.provider != 'S3')"
                      message: "a bucket needs region, or endpoint if it is not in AWS"
                    - rule: "!has(self.directory) || !(has(self.endpoint) || has(self.region) || has(self.credentialsSecretRef) || has(self.caSecretRef) || has(self.addressing) || has(self.checksum) || has(self.encryption) || has(self.provider) || has(self.storageAccount))"
                      message: "directory cannot be combined with other fields"
                    - rule: "has(self.storageAccount) == (has(self.provider) && self.provider == 'Azure')"
                      message: "set both storageAccount and provider: Azure, or neither"
                    - rule: "!has(self.provider) || self.provider == 'S3' || !(has(self.region) || has(self.addressing) || has(self.checksum) || has(self.encryption))"
                      message: "region, addressing, checksum and encryption apply only to the provider S3"
                    - rule: "!has(self.endpoint) || self.endpoint.startsWith('http://') || self.endpoint.startsWith('https://')"
                      message: "endpoint must start with https:// or http://, such as https://s3.example.com:9000"
                x-kubernetes-validations:
                - rule: "has(self.schedule) == has(self.keep)"
                  message: "set both schedule and keep, or neither"
                - rule: "has(self.schedule) || !has(self.keepFor)"
                  message: "keepFor needs schedule"
              restoreFrom:
                type: object
                description: Backup to restore into this cluster before it serves clients. It can be set only when the KafkaCluster is created, and can be removed after the restore. Requires objectStorage.
                required: [backup, prefix]
                properties:
                  backup:
                    type: string
                    maxLength: 253
                    pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                    description: Name of the backup.
                  prefix:
                    type: string
                    maxLength: 200
                    pattern: ^/?[a-zA-Z0-9_=-][a-zA-Z0-9._=-]*(/[a-zA-Z0-9_=-][a-zA-Z0-9._=-]*)*/?$
                    description: Prefix of the cluster that was backed up, in the bucket or directory of this cluster's backups. It is that cluster's status.objectStorage.prefix, by default NAMESPACE/NAME/. It must not overlap this cluster's own prefix.
                  suspendRetention:
                    type: boolean
                    description: If true, retention and compaction of the restored topics are suspended, so that records that have expired since the backup stay. Turn it off or remove it to resume both for all topics. It cannot be enabled while the restore runs.
                x-kubernetes-validations:
                - rule: "!self.prefix.startsWith('/')"
                  message: "prefix must not start with a slash; write it like prod/demo/"
              deletionProtection:
                type: boolean
                default: false
                description: If true, requests to delete this KafkaCluster or its PVCs are rejected. Set it to false before you delete the cluster. On Kubernetes, this requires the operator's ValidatingAdmissionPolicy.
              state:
                type: string
                enum: [Running, Hibernated]
                default: Running
                description: Hibernated stops all brokers and keeps their PVCs and Services. Running starts them again with their data, and applies any spec changes that were made during hibernation.
              nodeTLS:
                type: string
                enum: [Required, Disabled]
                description: Whether traffic between the nodes, and from the operator to the nodes, uses mutual TLS with a per-cluster CA. If omitted, the cluster keeps the default from when it was created, which is Required for new clusters on Kubernetes. Setting listeners, authorization or certificates implies Required. Changing it restarts each broker twice.
              portForward:
                type: object
                description: Lets kubectl penstock and other port forwards connect with authentication. If omitted, port forwarding works only while the cluster has a listener without authentication.
                required: [listener]
                properties:
                  listener:
                    type: string
                    minLength: 1
                    maxLength: 63
                    description: Name of the listener whose TLS setting and authentication apply to forwarded connections. With TLS, the brokers present a certificate for localhost from the clients CA. Setting or removing it restarts each broker.
                  user:
                    type: string
                    maxLength: 253
                    pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$'
                    description: Name of the KafkaUser in this namespace that kubectl penstock authenticates as, unless --kafka-user names another. The caller needs permission to get that KafkaUser and its Secret. Changing it restarts no broker.
              console:
                type: object
                description: Runs the web console behind the Service NAME-console on port 9640. If an Internal listener accepts ScramSha512 or OAuthBearer, you sign in as a Kafka user and see what that user's ACLs allow. The ConsoleReady condition reports its state. Changing it restarts no broker.
                properties:
                  access:
                    type: string
                    enum: [ReadOnly, ReadWrite]
                    default: ReadOnly
                    description: ReadOnly allows only viewing. ReadWrite also allows producing single records and resetting group offsets, subject to the user's ACLs.
                  hosts:
                    type: array
                    maxItems: 16
                    description: Additional hostnames that the console accepts in requests, such as the host of an Ingress. The names of its Service and localhost are always accepted.
                    items:
                      type: string
                      maxLength: 253
                      pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$'
                      description: A hostname, without a port.
                  resources:
                    type: object
                    description: CPU and memory requests and limits of the console container. Each value overrides its default. The default requests are 10m and 32Mi, and the default limits are 500m and 512Mi.
                    properties:
                      requests:
                        type: object
                        description: Resource requests, such as cpu and memory.
                        maxProperties: 16
                        additionalProperties:
                          x-kubernetes-int-or-string: true
                          maxLength: 32
                          description: A quantity, such as 500m or 1Gi.
                      limits:
                        type: object
                        description: Resource limits, such as cpu and memory.
                        maxProperties: 16
                        additionalProperties:
                          x-kubernetes-int-or-string: true
                          maxLength: 32
                          description: A quantity, such as 500m or 1Gi.
                  schemaRegistry:
                    type: object
                    description: A Confluent-compatible schema registry, with whose schemas the console decodes Avro, Protobuf and JSON Schema records.
                    required: [url]
                    properties:
                      url:
                        type: string
                        maxLength: 1024
                        pattern: '^https?://[A-Za-z0-9.-]+(:[1-9][0-9]{0,4})?(/[.]?[A-Za-z0-9_~:-][A-Za-z0-9._~:-]*)*/?$'
                        description: The registry's address without credentials, such as http://schema-registry:8081.
                      secretRef:
                        type: object
                        description: A Secret with username and password, or with token. For HTTPS it may also have ca.crt, and a client's tls.crt and tls.key. The console uses changed values without a restart.
                        required: [name]
                        properties:
                          name:
                            type: string
                            minLength: 1
                            maxLength: 253
                            pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$'
                            description: Name of the Secret, in the namespace of the KafkaCluster.
                  tls:
                    type: object
                    description: Serves the console over HTTPS only. With an empty object, the operator issues a certificate from the clients CA for localhost, the names of the Service, and hosts. The console loads a renewed certificate without a restart.
                    properties:
                      certificateRef:
                        type: object
                        description: A Secret that contains tls.crt and tls.key, such as one that cert-manager maintains.
                        required: [name]
                        properties:
                          name:
                            type: string
                            minLength: 1
                            maxLength: 253
                            pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$'
                            description: Name of the Secret, in the namespace of the KafkaCluster.
              networkPolicy:
                type: string
                enum: [Managed, None]
                description: Managed creates a NetworkPolicy that restricts the internal ports to the nodes, the operator and metrics collectors, and, for a new cluster, Internal listeners without authentication to the cluster's own namespace. None creates no policy. Defaults to Managed.
              suspend:
                type: boolean
                default: false
                description: If true, the operator pauses reconciliation of this cluster and only updates its status. The brokers keep running.
            x-kubernetes-validations:
            - rule: '!has(self.topicDefaults) || !has(self.topicDefaults.replicationFactor) || self.topicDefaults.replicationFactor <= self.replicas + (has(self.pools) ? self.pools.filter(p, ''Broker'' in p.roles && has(p.replicas)).map(p, p.replicas).sum() : 0)'
              message: topicDefaults.replicationFactor must not exceed the number of brokers
            - rule: '!has(self.topicDefaults) || !has(self.topicDefaults.minInSyncReplicas) || [self.replicas + (has(self.pools) ? self.pools.filter(p, ''Broker'' in p.roles && has(p.replicas)).map(p, p.replicas).sum() : 0)].all(n, self.topicDefaults.minInSyncReplicas <= (has(self.topicDefaults.replicationFactor) ? self.topicDefaults.replicationFactor : (n < 3 ? n : 3)))'
              message: topicDefaults.minInSyncReplicas must not exceed replicationFactor (by default the number of brokers, up to 3)
            - rule: '!has(self.podTemplate) || !has(self.podTemplate.resources)'
              message: podTemplate.resources has been removed; move it to spec.resources
            - rule: '!has(self.networkPolicy) || self.networkPolicy != ''None'' || !has(self.listeners) || self.listeners.all(l, !has(l.networkPolicyPeers))'
              message: networkPolicyPeers cannot be set when networkPolicy is None
            - rule: '!has(self.portForward) || (has(self.listeners) && self.listeners.exists(l, l.name == self.portForward.listener && has(l.authentication)))'
              message: portForward.listener must be the name of a listener that has authentication
            - rule: '!has(self.nodeTLS) || self.nodeTLS != ''Disabled'' || !(has(self.listeners) || has(self.authorization) || has(self.certificates))'
              message: nodeTLS cannot be Disabled when listeners, authorization or certificates is set, because any client could then impersonate a broker
            - rule: "has(self.authorization) || !has(oldSelf.authorization) || !has(self.listeners) || self.listeners.all(l, !has(l.authentication) || l.authentication.all(a, a.type != 'MutualTLS'))"
              message: authorization cannot be removed while a listener accepts MutualTLS, because every certificate ever issued, including those of deleted users, would have full access
            - rule: "has(self.objectStorage) || !(has(self.backups) || has(self.restoreFrom))"
              message: "backups and restoreFrom need objectStorage"
            - rule: "!has(self.backups) || !has(self.backups.objectStorage) || !has(self.backups.objectStorage.bucket) || has(self.backups.objectStorage.credentialsSecretRef) || (has(self.objectStorage) && has(self.objectStorage.bucket))"
              message: "backups.objectStorage needs credentialsSecretRef, because objectStorage has no credentials to share"
            - rule: "!has(self.objectStorage) || !has(self.backups) || !has(self.backups.objectStorage) || !has(self.backups.objectStorage.bucket) || has(self.backups.objectStorage.credentialsSecretRef) || (has(self.objectStorage.provider) ? self.objectStorage.provider : 'S3') == (has(self.backups.objectStorage.provider) ? self.backups.objectStorage.provider : 'S3')"
              message: "backups.objectStorage needs credentialsSecretRef, because its provider is not that of objectStorage"
          status:
            type: object
            description: Observed state of the cluster. Only the operator writes it.
            default:
              conditions:
              - {type: Ready, status: Unknown, reason: Pending, message: Waiting for the operator, lastTransitionTime: "1970-01-01T00:00:00Z"}
              - {type: Available, status: Unknown, reason: Pending, message: Waiting for the operator, lastTransitionTime: "1970-01-01T00:00:00Z"}
            properties:
              observedGeneration:
                type: integer
                format: int64
                description: The metadata.generation that this status reflects.
              clusterId:
                type: string
                description: Kafka cluster ID. It is generated once and stored with the volumes.
              replicas:
                type: integer
                format: int32
                description: Number of existing broker pods among those that spec.replicas counts.
              readyReplicas:
                type: integer
                format: int32
                description: Number of ready brokers in all pools.
              version:
                type: string
                description: Penstock version that all brokers run, taken from their image tag. During a rolling upgrade, this is the previous version.
              features:
                type: object
                description: Finalized feature levels by their Kafka names, as a broker last reported them.
                additionalProperties:
                  type: integer
                  format: int32
                  description: Level of the feature. 0 means that it is disabled.
              volumeSize:
                type: string
                maxLength: 32
                description: Size of the smallest volume that spec.storage.size applies to. It is less than spec.storage.size during an expansion, or if an expansion failed, and more after automatic growth. It is absent until a PVC is bound.
              boundStorageClassName:
                type: string
                maxLength: 253
                description: The value that spec.storage.storageClassName must keep because a PVC that it applies to is bound. It is empty if the PVCs were created without a class name, and absent while the class can still be changed.
              selector:
                type: string
                description: Label selector of the broker pods, for the scale subresource.
              bootstrapServers:
                type: string
                description: Bootstrap address for clients inside the Kubernetes cluster.
              controllerPort:
                type: integer
                format: int32
                description: Port of the controllers, which never changes and which no listener can use. It is 9093, unless the cluster was created with a listener on that port. Then it is 9090, or the next lower free port.
              listeners:
                type: array
                description: Connection details of each listener.
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name]
                items:
                  type: object
                  description: Connection details of one listener.
                  required: [name]
                  properties:
                    name:
                      type: string
                      description: Name of the listener.
                    bootstrapServers:
                      type: string
                      description: Bootstrap address for clients of this listener.
                    type:
                      type: string
                      description: How the listener is exposed, as in spec.listeners. Not set for the plaintext listener on port 9092.
                    tls:
                      type: boolean
                      description: Whether the listener uses TLS.
                    authentication:
                      type: array
                      description: Authentication methods that the listener accepts.
                      items:
                        type: string
                        description: An authentication type, as in spec.listeners.
                    caCertificate:
                      type: string
                      description: PEM-encoded CA certificates that clients of this listener must trust, if the operator knows them.
              portForward:
                type: object
                description: Connection details for port forwarding, if spec.portForward names a listener with TLS.
                properties:
                  caCertificate:
                    type: string
                    description: PEM-encoded CA certificates that clients must trust on forwarded connections.
              nodeTLS:
                type: string
                description: Phase of TLS between the nodes that all nodes have reached. Enabling TLS goes through plain (no TLS yet), accept (nodes accept both TLS and plaintext), dial (nodes connect with TLS) and require (nodes accept only TLS). Disabling it reverses this order.
              certificates:
                type: object
                description: Certificates that the cluster uses.
                properties:
                  clientsCASecret:
                    type: string
                    description: Name of the Secret with the CA that signs listener and user certificates.
                  notAfter:
                    type: object
                    description: Expiry time of each certificate, by the name of its Secret.
                    additionalProperties:
                      type: string
                      format: date-time
                      description: Expiry time of the certificate.
              brokers:
                type: array
                description: State of each broker.
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [id]
                items:
                  type: object
                  description: State of one broker.
                  required: [id]
                  properties:
                    id:
                      type: integer
                      format: int32
                      description: Node ID of the broker.
                    pod:
                      type: string
                      description: Name of the broker's pod.
                    ready:
                      type: boolean
                      description: Whether the broker's pod is ready.
                    address:
                      type: string
                      description: Pod IP address and port of the broker's client listener.
                    fenced:
                      type: boolean
                      description: Whether the broker is fenced or not registered. A fenced broker leads no partitions.
                    demoted:
                      type: string
                      description: Set while the controller has moved the broker's leaderships to other brokers because it is unhealthy. The value is the cause, one of Silent, ReactorStalled, DiskHung, DiskSlow, DiskFull and Unreachable.
                    rack:
                      type: string
                      description: Rack that the broker is registered with.
                    lost:
                      type: string
                      description: Set if the broker's volume is lost. Explains why the broker cannot restart, and what the operator is doing or what you should do.
                    restarts:
                      type: integer
                      format: int32
                      description: Restart count of the broker's container.
                    diskFull:
                      type: boolean
                      description: Whether the broker rejects writes because its disk is full.
                    refusedTopics:
                      type: array
                      description: Up to five of the topics whose writes the broker rejects because its disk is full. These have grown the most.
                      items:
                        type: string
                        description: Name of a topic.
                    refusedPartitions:
                      type: integer
                      format: int64
                      description: Number of partitions that the broker leads and that reject writes because its disk is full.
                    throttled:
                      type: array
                      description: Clients that the broker throttled for exceeding a quota in the 30 seconds before throttledTime. Only the first few are listed.
                      items:
                        type: object
                        description: A throttled client and the quota that it exceeded.
                        properties:
                          quota:
                            type: string
                            description: Name of the quota, such as producer_byte_rate.
                          user:
                            type: string
                            description: User name, if the quota applies to a user.
                          client:
                            type: string
                            description: Client ID, if the quota applies to a client ID.
                    throttledTime:
                      type: string
                      format: date-time
                      description: Time at which the broker reported the throttled clients.
                    mendedSegments:
                      type: integer
                      format: int64
                      description: Number of corrupt segments that the broker has repaired from another replica since it started.
                    damagedSegments:
                      type: integer
                      format: int64
                      description: Number of corrupt segments that the broker could not repair from another replica.
                    damage:
                      type: array
                      description: Corrupt offset ranges in the unrepaired segments. Only the first few are listed.
                      items:
                        type: object
                        description: A corrupt offset range in one partition.
                        required: [partition, firstOffset, lastOffset]
                        properties:
                          partition:
                            type: string
                            description: Topic and partition, such as orders-3.
                          firstOffset:
                            type: integer
                            format: int64
                            description: First corrupt offset.
                          lastOffset:
                            type: integer
                            format: int64
                            description: Last corrupt offset.
                          reason:
                            type: string
                            description: Why the range has not been repaired.
              controllerId:
                type: integer
                format: int32
                description: Node ID of the active controller, or -1 if there is none.
              voters:
                type: array
                description: Node IDs of the voters of the metadata quorum, as reported by a broker.
                items:
                  type: integer
                  format: int32
                  description: Node ID of a voter.
              fencedBrokers:
                type: integer
                format: int32
                description: Number of registered brokers that are fenced.
              underReplicatedPartitions:
                type: integer
                format: int64
                description: Number of partitions with at least one replica out of sync.
              underMinISRPartitions:
                type: integer
                format: int64
                description: Number of partitions with fewer in-sync replicas than min.insync.replicas.
              offlinePartitions:
                type: integer
                format: int64
                description: Number of partitions without a leader.
              diskForecast:
                type: object
                description: When the first broker's volume will be full at the current write rate, given the topics' retention and automatic growth. It is absent if the operator could not measure every broker.
                properties:
                  state:
                    type: string
                    enum: [Stable, Filling]
                    description: Filling if a volume will be full within about a week, and otherwise Stable. The other fields are set only for Filling.
                  fullAt:
                    type: string
                    format: date-time
                    description: When the volume will be full. It is updated only when the remaining time changes by more than a quarter.
                  pvc:
                    type: string
                    maxLength: 253
                    description: The PVC that will be full first.
                  size:
                    type: string
                    maxLength: 32
                    description: The size at which it will be full. That is storage.maxSize if the volume can grow automatically.
                  growingTopics:
                    type: array
                    maxItems: 5
                    description: The topics that add the most to that volume, in alphabetical order.
                    items:
                      type: string
                      maxLength: 249
                      description: Name of a topic.
              clientZones:
                type: object
                description: The address ranges that the brokers have for spec.clientZones.
                properties:
                  state:
                    type: string
                    description: Applied, or the problem, which is NodesUnreadable, NoPodCIDRs, TooManyClientRanges or ClientZonesUnsupported. The Degraded condition explains the problem.
                  ranges:
                    type: integer
                    format: int32
                    description: Number of ranges that the brokers have, after adjacent ones were merged.
                  nodesWithoutRange:
                    type: integer
                    format: int32
                    description: Number of Nodes that lack spec.podCIDRs or the zone label, if fromPodCIDRs is true.
              faultTolerance:
                type: object
                description: What the loss of one zone or node would stop, given where the replicas and voters are. A broker's zone is its rack. It is absent if the operator could not read the placement.
                properties:
                  zones:
                    type: object
                    description: What the loss of one zone would stop.
                    properties:
                      count:
                        type: integer
                        format: int64
                        description: Number of zones that have a broker.
                      partitionsAtRisk:
                        type: integer
                        format: int64
                        description: Number of partitions that the loss of some zone would leave offline or below min.insync.replicas.
                      examples:
                        type: array
                        description: The first five of those partitions.
                        items:
                          type: string
                          description: A topic and a partition, such as orders-3.
                      quorumDependsOn:
                        type: string
                        description: The zone whose loss would stop the metadata quorum, if there is one.
                  nodes:
                    type: object
                    description: What the loss of one node would stop.
                    properties:
                      count:
                        type: integer
                        format: int64
                        description: Number of nodes that have a broker.
                      partitionsAtRisk:
                        type: integer
                        format: int64
                        description: Number of partitions that the loss of some node would leave offline or below min.insync.replicas.
                      examples:
                        type: array
                        description: The first five of those partitions.
                        items:
                          type: string
                          description: A topic and a partition, such as orders-3.
                      quorumDependsOn:
                        type: string
                        description: The node whose loss would stop the metadata quorum, if there is one.
                  misplacedPartitions:
                    type: integer
                    format: int64
                    description: Number of partitions that are in fewer racks than they could be. The balancing modes OnScale and Continuous repair them.
              lastFailover:
                type: object
                description: The most recent failover of partition leadership from a failed broker, as reported by the active controller.
                properties:
                  milliseconds:
                    type: integer
                    format: int64
                    description: Milliseconds from the detection of the failure to the election of the last new leader.
                  brokerId:
                    type: integer
                    format: int32
                    description: Node ID of the broker that failed.
                  time:
                    type: string
                    format: date-time
                    description: Time of the failover.
              balancing:
                type: object
                description: State of partition balancing, and progress of the reassignments for a scale-down or a replication factor change.
                properties:
                  mode:
                    type: string
                    description: Mode in effect, which is Off, OnScale or Continuous.
                  state:
                    type: string
                    description: One of Off, Balanced, Waiting, Rebalancing and Stalled.
                  reason:
                    type: string
                    description: Why the state is Waiting or Stalled, in CamelCase. In the state Rebalancing, it is ReplicationFactorChange if the moves are for that.
                  message:
                    type: string
                    maxLength: 32768
                    description: What balancing is waiting for, or why it has stalled and what to do.
                  lastTransitionTime:
                    type: string
                    format: date-time
                    description: Time at which the state or the reason last changed.
                  runningMoves:
                    type: integer
                    format: int64
                    description: Number of partitions that are being reassigned.
                  remainingMoves:
                    type: integer
                    format: int64
                    description: Number of running and planned reassignments.
                  remainingBytes:
                    type: integer
                    format: int64
                    description: Number of bytes that remain to be copied.
                  estimatedSeconds:
                    type: integer
                    format: int64
                    description: Estimated time until the remaining bytes are copied. Absent while the moves are held up or do not catch up.
                  copiedBytes:
                    type: integer
                    format: int64
                    description: Number of bytes copied so far. After a restart of the operator, it omits the moves that had finished.
                  bytesPerSecond:
                    type: integer
                    format: int64
                    description: Rate at which all new replicas together have received data over the last 30 seconds.
                  requiredBytesPerSecond:
                    type: integer
                    format: int64
                    description: Replication throttle at which the running copies would catch up. Present only while they do not keep up with producers.
                  summary:
                    type: string
                    description: Bytes copied, rate and time left as one line of text.
                  notes:
                    type: array
                    description: What the latest plan does not achieve.
                    items:
                      type: object
                      description: One limit of the plan.
                      properties:
                        reason:
                          type: string
                          description: Kind of the limit, in CamelCase.
                        message:
                          type: string
                          maxLength: 32768
                          description: What is not achieved, why, and what to do.
                  pending:
                    type: boolean
                    description: True from a change of the brokers or the mode until the cluster is balanced.
                  brokers:
                    type: array
                    description: Node IDs of the brokers that the cluster was last balanced for.
                    items:
                      type: integer
                      format: int32
                      description: Node ID of a broker.
              objectStorage:
                type: object
                description: Where the cluster stores its objects. Present only with spec.objectStorage.
                properties:
                  prefix:
                    type: string
                    description: Prefix of this cluster. Use it as spec.restoreFrom.prefix of a new cluster.
                  location:
                    type: string
                    description: Bucket or directory and prefix, as a broker reports them.
                  backupLocation:
                    type: string
                    description: Location of the backups, as a broker reports it. Present only with spec.backups.objectStorage.
              backups:
                type: object
                description: The schedule and the last completed KafkaBackup of this cluster.
                properties:
                  schedule:
                    type: string
                    description: Schedule from which nextScheduleTime was computed.
                  timeZone:
                    type: string
                    description: Time zone in which nextScheduleTime was computed.
                  lastScheduleTime:
                    type: string
                    format: date-time
                    description: Scheduled time of the last KafkaBackup that the operator created.
                  nextScheduleTime:
                    type: string
                    format: date-time
                    description: Time at which the next backup is due.
                  lastSuccessfulBackup:
                    type: string
                    description: Name of the newest completed KafkaBackup.
                  lastSuccessfulTime:
                    type: string
                    format: date-time
                    description: Time at which that backup took its consistent cut.
                  verification:
                    type: object
                    description: State of spec.backups.verifySchedule. Present only with that field.
                    properties:
                      schedule:
                        type: string
                        description: Schedule from which nextScheduleTime was computed.
                      timeZone:
                        type: string
                        description: Time zone in which nextScheduleTime was computed.
                      nextScheduleTime:
                        type: string
                        format: date-time
                        description: Time at which the next verification is due.
                      pendingBackup:
                        type: string
                        description: Name of the KafkaBackup whose verification has not ended yet.
                      requestTime:
                        type: string
                        format: date-time
                        description: Time at which that verification was requested.
                      last:
                        type: object
                        description: The last verification that has ended.
                        properties:
                          backup:
                            type: string
                            description: Name of the KafkaBackup.
                          state:
                            type: string
                            description: Passed or Failed.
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
              restore:
                type: object
                description: State of the restore. Present only if the cluster was created with spec.restoreFrom.
                properties:
                  state:
                    type: string
                    default: Pending
                    description: Pending, Running, Completed or Failed. The cluster serves clients only when it is Completed.
                  backup:
                    type: string
                    description: Name of the backup.
                  prefix:
                    type: string
                    description: Prefix that the backup is read from.
                  suspendRetention:
                    type: boolean
                    description: Value of spec.restoreFrom.suspendRetention that the last attempt was started with. It becomes false when retention has resumed.
                  reason:
                    type: string
                    description: Reason why the last attempt failed, such as BackupNotFound or BackupCorrupt.
                  message:
                    type: string
                    description: What the restore is doing or waiting for, or why it failed.
                  startTime:
                    type: string
                    format: date-time
                    description: Time at which the restore started.
                  completionTime:
                    type: string
                    format: date-time
                    description: Time at which the operator saw the restore complete.
                  backupTime:
                    type: string
                    format: date-time
                    description: Time at which the restored backup took its consistent cut.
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
              rollout:
                type: object
                description: Progress of a rolling restart. Present only while one is in progress.
                properties:
                  podsTotal:
                    type: integer
                    format: int32
                    description: Total number of broker and controller pods.
                  podsUpdated:
                    type: integer
                    format: int32
                    description: Number of pods that run the latest configuration and image.
                  brokerId:
                    type: integer
                    format: int32
                    description: Node ID of the broker whose restart the active controller has approved.
                  lastProgressTime:
                    type: string
                    format: date-time
                    description: When the rolling restart began or last restarted a pod.
                  failingPod:
                    type: string
                    description: The pod that a rollback restarts next, if it fails the operator's checks.
                  failingSince:
                    type: string
                    format: date-time
                    description: Since when that pod has failed every check.
                  message:
                    type: string
                    maxLength: 32768
                    description: What the rolling restart is doing or waiting for.
              conditions:
                type: array
                description: Conditions of the cluster, one for each type.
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
