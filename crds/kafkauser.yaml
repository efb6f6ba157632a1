apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kafkausers.penstock.dev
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
    kind: KafkaUser
    listKind: KafkaUserList
    plural: kafkausers
    singular: kafkauser
    shortNames: [kus]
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
      description: KafkaCluster that the user belongs to.
    - name: ClusterNamespace
      type: string
      jsonPath: .spec.clusterRef.namespace
      priority: 1
      description: Namespace of the KafkaCluster, if spec.clusterRef sets one.
    - name: Principal
      type: string
      jsonPath: .status.principal
      description: Kafka principal of the user.
    - name: Authentication
      type: string
      jsonPath: .spec.authentication.type
      description: Authentication type of the user.
    - name: Secret
      type: string
      jsonPath: .status.binding.name
      description: Secret with the user's credentials and connection settings.
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      description: Whether the user matches its spec.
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
        description: A Kafka user whose credentials, ACLs and quotas are managed by the Penstock operator.
        required: [spec]
        x-kubernetes-validations:
        - rule: "!has(oldSelf.status) || !has(oldSelf.status.principal) || ((self.spec.clusterRef == oldSelf.spec.clusterRef || (has(oldSelf.status) && has(oldSelf.status.resourceNamespace) && self.spec.clusterRef.name == oldSelf.spec.clusterRef.name && (has(self.spec.clusterRef.__namespace__) ? self.spec.clusterRef.__namespace__ : oldSelf.status.resourceNamespace) == (has(oldSelf.spec.clusterRef.__namespace__) ? oldSelf.spec.clusterRef.__namespace__ : oldSelf.status.resourceNamespace))) && self.spec.authentication.type == oldSelf.spec.authentication.type && (has(self.spec.userName) ? self.spec.userName : self.metadata.name) == (has(oldSelf.spec.userName) ? oldSelf.spec.userName : self.metadata.name))"
          message: spec.clusterRef, userName and authentication.type cannot be changed after the user is created in Kafka; create a new KafkaUser instead
        - rule: "!has(oldSelf.status) || !has(oldSelf.status.binding) || (has(self.spec.secret) && has(self.spec.secret.name) ? self.spec.secret.name : self.metadata.name) == oldSelf.status.binding.name"
          message: spec.secret.name cannot be changed after the Secret is created; create a new KafkaUser instead
        - rule: "self.spec.authentication.type == 'External' || (has(self.spec.userName) ? self.spec.userName : self.metadata.name).matches('^[a-zA-Z0-9._@-]{1,64}$')"
          message: 'spec.userName: unless authentication.type is External, the name must have at most 64 characters and contain only letters, digits and ._@-'
        properties:
          apiVersion:
            type: string
            description: The version of this schema, penstock.dev/v1alpha1.
          kind:
            type: string
            description: Always KafkaUser.
          metadata:
            type: object
            properties:
              name:
                type: string
                maxLength: 253
                description: Name of the resource, which is also the user name unless spec.userName is set.
          spec:
            type: object
            description: Desired state of the user.
            required: [clusterRef]
            properties:
              clusterRef:
                type: object
                description: KafkaCluster that the user belongs to. Immutable after the user is created in Kafka.
                required: [name]
                properties:
                  name:
                    type: string
                    minLength: 1
                    maxLength: 253
                    description: Name of the KafkaCluster.
                  namespace:
                    type: string
                    minLength: 1
                    maxLength: 63
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    description: Namespace of the KafkaCluster. Defaults to the namespace of this resource. If they differ, spec.allowedNamespaces of the KafkaCluster must list this resource's namespace with a prefix of the user name.
              userName:
                type: string
                minLength: 1
                maxLength: 253
                pattern: ^[a-zA-Z0-9][a-zA-Z0-9._@=,:/|+ -]*$
                description: Name of the user in Kafka. Defaults to metadata.name. Immutable after the user is created in Kafka.
              authentication:
                type: object
                description: How the user authenticates. To rotate a generated password or certificate, set the annotation penstock.dev/rotate to a new value. After a leak, set penstock.dev/revoke instead, which also invalidates the previous credentials and closes their connections.
                default: {type: ScramSha512}
                required: [type]
                properties:
                  type:
                    type: string
                    enum: [ScramSha512, MutualTLS, External]
                    description: ScramSha512 uses a password. MutualTLS uses a client certificate signed by the clients CA, with the principal User:CN=NAME. External uses credentials that are issued elsewhere, such as OAuth tokens, and the operator creates no Secret.
                  passwordSecretRef:
                    type: object
                    description: A Secret that contains the password, and has the label penstock.dev/password-source=true. If omitted, the operator generates a password. Changing the password in the Secret rotates it.
                    required: [name]
                    properties:
                      name:
                        type: string
                        maxLength: 253
                        pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                        description: Name of the Secret, in the namespace of this resource.
                      key:
                        type: string
                        minLength: 1
                        maxLength: 253
                        default: password
                        description: Key in the Secret that contains the password.
                      index:
                        type: integer
                        format: int32
                        minimum: 0
                        description: Position of the password, starting at 0, if the key contains a comma-separated list, as client-passwords of Bitnami's chart does.
                  mechanisms:
                    type: array
                    description: SASL mechanisms that the user's clients are configured with. The password always works with all of them, and the Secret names the first. If the list has a SCRAM mechanism, a new password replaces the previous one immediately. The list does not forbid other mechanisms that a listener offers.
                    minItems: 1
                    maxItems: 3
                    items:
                      type: string
                      maxLength: 16
                      enum: [PLAIN, SCRAM-SHA-256, SCRAM-SHA-512]
                      description: A SASL mechanism.
                  rotationOverlap:
                    type: string
                    maxLength: 20
                    pattern: ^([0-9]{1,6}[hms]){1,3}$
                    description: How long the previous password stays valid after a rotation. Defaults to 24h. Unless mechanisms is set, successive passwords alternate between SCRAM-SHA-512 and SCRAM-SHA-256, so clients must also read sasl.mechanism from the Secret.
                x-kubernetes-validations:
                - rule: "self.type == 'ScramSha512' || (!has(self.passwordSecretRef) && !has(self.rotationOverlap))"
                  message: passwordSecretRef and rotationOverlap require type ScramSha512
                - rule: "!has(self.mechanisms) || (self.type == 'ScramSha512' && (!has(self.rotationOverlap) || self.mechanisms.all(m, m == 'PLAIN')))"
                  message: mechanisms requires type ScramSha512, and can be combined with rotationOverlap only if it lists PLAIN alone
              authorization:
                type: object
                description: Permissions of the user. They are enforced only if the KafkaCluster sets spec.authorization.
                properties:
                  acls:
                    type: array
                    maxItems: 500
                    description: Complete list of the user's ACLs. The operator deletes any other ACL of this principal. If the KafkaCluster is in another namespace, resource names must start with a prefix that its spec.allowedNamespaces gives this namespace.
                    items:
                      type: object
                      description: A rule that allows or denies operations on a resource.
                      required: [resource, operations]
                      properties:
                        type:
                          type: string
                          enum: [Allow, Deny]
                          default: Allow
                          description: Whether the rule allows or denies the operations. Deny takes precedence over Allow.
                        resource:
                          type: object
                          description: Kafka resource that the rule applies to.
                          required: [type]
                          properties:
                            type:
                              type: string
                              enum: [Topic, Group, TransactionalId, Cluster]
                              description: Type of the resource.
                            name:
                              type: string
                              minLength: 1
                              maxLength: 255
                              description: Name of the resource. With patternType Literal, "*" matches every name. Omit it for type Cluster.
                            patternType:
                              type: string
                              enum: [Literal, Prefixed]
                              default: Literal
                              description: Literal matches the exact name. Prefixed matches every name that starts with it.
                        operations:
                          type: array
                          minItems: 1
                          maxItems: 11
                          description: Operations that the rule allows or denies.
                          items:
                            type: string
                            enum: [All, Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs, IdempotentWrite, TwoPhaseCommit]
                            description: A Kafka ACL operation.
                        host:
                          type: string
                          maxLength: 49
                          pattern: ^([*]|[0-9a-fA-F.:]+(/[0-9]+)?)$
                          default: "*"
                          description: Client IP address or CIDR range that the rule applies to, or "*" for any address.
                    x-kubernetes-validations:
                    - rule: "self.all(a, (a.resource.type == 'Cluster') != has(a.resource.name))"
                      message: resource.name must be omitted for type Cluster and is required for all other types
              quotas:
                type: object
                description: Quotas per broker, shared by all clients of the user. An omitted quota falls back to the cluster's default.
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
              secret:
                type: object
                description: The Secret that the operator creates in this namespace. It contains the credentials, Service Binding keys and a client.properties file.
                properties:
                  name:
                    type: string
                    maxLength: 253
                    pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                    description: Name of the Secret. Defaults to metadata.name. Immutable after the Secret is created.
                  pkcs12:
                    type: boolean
                    description: If true, the Secret also contains the PKCS12 stores user.p12 and ca.p12 with their passwords. They are binary, so pods cannot load such a Secret with envFrom.
                  labels:
                    type: object
                    maxProperties: 50
                    description: Additional labels for the Secret.
                    additionalProperties:
                      type: string
                      maxLength: 63
                      description: The value of the label.
                  annotations:
                    type: object
                    maxProperties: 50
                    description: Additional annotations for the Secret. The operator refuses the prefix penstock.dev/, the tracking keys of deployment tools, and the keys of known controllers that copy or fill Secrets.
                    additionalProperties:
                      type: string
                      maxLength: 4096
                      description: The value of the annotation.
            x-kubernetes-validations:
            - rule: "self.authentication.type != 'External' || !has(self.secret)"
              message: secret cannot be set when authentication.type is External
          status:
            type: object
            description: Observed state of the user. Only the operator writes it.
            default:
              conditions:
              - {type: Ready, status: Unknown, reason: Pending, message: Waiting for the operator, lastTransitionTime: "1970-01-01T00:00:00Z"}
            properties:
              observedGeneration:
                type: integer
                format: int64
                description: The metadata.generation that this status reflects.
              resourceNamespace:
                type: string
                maxLength: 63
                description: Copy of metadata.namespace, which validation rules cannot read. Once it is set, you can add or remove a spec.clusterRef.namespace that has this value.
              userName:
                type: string
                description: Name of the user in Kafka.
              clusterName:
                type: string
                description: Name of the KafkaCluster that the user belongs to.
              clusterNamespace:
                type: string
                description: Namespace of the KafkaCluster that the user belongs to.
              principal:
                type: string
                description: Kafka principal of the user, as it appears in ACLs. Set only while this resource manages that principal.
              authentication:
                type: string
                description: Authentication type that the user was created with.
              binding:
                type: object
                description: Secret with the user's credentials and connection settings, as defined by the Service Binding specification.
                required: [name]
                properties:
                  name:
                    type: string
                    maxLength: 253
                    description: Name of the Secret.
              saslMechanism:
                type: string
                description: SASL mechanism of the current password.
              formerPasswordUntil:
                type: string
                format: date-time
                description: Time at which the previous password expires. Present only while that password is still valid.
              lastHandledRevocation:
                type: string
                description: The last value of the annotation penstock.dev/revoke whose revocation Kafka has recorded.
              certificateNotAfter:
                type: string
                format: date-time
                description: Expiry time of the client certificate. The operator renews the certificate before then.
              conditions:
                type: array
                description: Conditions of the user, one for each type.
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
