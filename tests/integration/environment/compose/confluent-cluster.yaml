# Three combined nodes in the style of confluentinc/cp-kafka.
x-common: &common
  CLUSTER_ID: "7vJc0yD1TQmWbPq2x8hZ4A"
  KAFKA_PROCESS_ROLES: "broker,controller"
  KAFKA_LISTENERS: "INTERNAL://0.0.0.0:29092,CONTROLLER://0.0.0.0:29093,EXTERNAL://0.0.0.0:9092"
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: "CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT"
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CONTROLLER_QUORUM_VOTERS: "1@kafka1:29093,2@kafka2:29093,3@kafka3:29093"
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
  KAFKA_NUM_PARTITIONS: 3
services:
  kafka1:
    image: confluentinc/cp-kafka:8.1.0
    hostname: kafka1
    ports:
      - "9092:9092"
    environment:
      <<: *common
      KAFKA_NODE_ID: 1
      KAFKA_BROKER_RACK: rack-1
      KAFKA_ADVERTISED_LISTENERS: "INTERNAL://kafka1:29092,EXTERNAL://localhost:9092"
    volumes:
      - data1:/var/lib/kafka/data
  kafka2:
    image: confluentinc/cp-kafka:8.1.0
    hostname: kafka2
    ports:
      - "9093:9092"
    environment:
      <<: *common
      KAFKA_NODE_ID: 2
      KAFKA_BROKER_RACK: rack-2
      KAFKA_ADVERTISED_LISTENERS: "INTERNAL://kafka2:29092,EXTERNAL://localhost:9093"
    volumes:
      - data2:/var/lib/kafka/data
  kafka3:
    image: confluentinc/cp-kafka:8.1.0
    hostname: kafka3
    ports:
      - "9094:9092"
    environment:
      <<: *common
      KAFKA_NODE_ID: 3
      KAFKA_BROKER_RACK: rack-3
      KAFKA_ADVERTISED_LISTENERS: "INTERNAL://kafka3:29092,EXTERNAL://localhost:9094"
    volumes:
      - data3:/var/lib/kafka/data
volumes:
  data1: {}
  data2: {}
  data3: {}
