# Debezium streams the table public.outbox of a PostgreSQL database to the topics outbox.event.AGGREGATETYPE.
# docs/operations/outbox.md explains the steps. The KafkaCluster demo needs a listener with ScramSha512, and authorization.
apiVersion: penstock.dev/v1alpha1
kind: KafkaUser
metadata:
  name: shop-connect
spec:
  clusterRef: {name: demo}
  authentication: {type: ScramSha512}
  authorization:
    acls:
    - resource: {type: Group, name: shop-connect}
      operations: [Read]
    - resource: {type: Topic, name: shop-connect-, patternType: Prefixed}
      operations: [Create, Read, Write, DescribeConfigs]
    - resource: {type: Topic, name: outbox.event., patternType: Prefixed}
      operations: [Create, Write]
---
apiVersion: penstock.dev/v1alpha1
kind: KafkaConnect
metadata:
  name: shop
spec:
  clusterRef: {name: demo}
  userRef: {name: shop-connect}
  image: registry.example.com/connect-debezium:1
  replicas: 2
  groupId: shop-connect
  secrets:
  - name: shop-db
---
apiVersion: penstock.dev/v1alpha1
kind: KafkaConnector
metadata:
  name: outbox
spec:
  connectRef: {name: shop}
  class: io.debezium.connector.postgresql.PostgresConnector
  config:
    database.hostname: postgres
    database.port: 5432
    database.dbname: shop
    database.user: debezium
    database.password: ${dir:/mnt/secrets/shop-db:password}
    plugin.name: pgoutput
    slot.name: outbox
    publication.name: outbox
    publication.autocreate.mode: disabled
    table.include.list: public.outbox
    topic.prefix: shop
    transforms: outbox
    transforms.outbox.type: io.debezium.transforms.outbox.EventRouter
    key.converter: org.apache.kafka.connect.storage.StringConverter
    value.converter: org.apache.kafka.connect.storage.StringConverter
    topic.creation.default.partitions: 3
    topic.creation.default.replication.factor: -1
