# Three nodes in the style of apache/kafka: one controller and two brokers.
x-quorum: &quorum
  CLUSTER_ID: q1Sh-9_ISia_zwGINzRvyQ
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@controller:9093
  KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
  KAFKA_DEFAULT_REPLICATION_FACTOR: 2
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 2
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
  KAFKA_NUM_PARTITIONS: 3
  KAFKA_LOG_DIRS: /tmp/kraft-combined-logs
services:
  controller:
    image: apache/kafka:4.4.0
    environment:
      <<: *quorum
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: controller
      KAFKA_LISTENERS: CONTROLLER://:9093
    volumes:
      - controller:/tmp/kraft-combined-logs
  broker-1:
    image: apache/kafka:4.4.0
    depends_on: [controller]
    ports:
      - "9092:9092"
    environment:
      <<: *quorum
      KAFKA_NODE_ID: 2
      KAFKA_PROCESS_ROLES: broker
      KAFKA_LISTENERS: PLAINTEXT://:19092,PLAINTEXT_HOST://:9092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://broker-1:19092,PLAINTEXT_HOST://localhost:9092
    volumes:
      - broker-1:/tmp/kraft-combined-logs
  broker-2:
    image: apache/kafka:4.4.0
    depends_on: [controller]
    ports:
      - "9093:9092"
    environment:
      <<: *quorum
      KAFKA_NODE_ID: 3
      KAFKA_PROCESS_ROLES: broker
      KAFKA_LISTENERS: PLAINTEXT://:19092,PLAINTEXT_HOST://:9092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://broker-2:19092,PLAINTEXT_HOST://localhost:9093
    volumes:
      - broker-2:/tmp/kraft-combined-logs
volumes:
  controller: {}
  broker-1: {}
  broker-2: {}
