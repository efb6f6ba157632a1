# One voter and one more broker, in the style of debezium/kafka: the IDs and roles have no prefix.
services:
  a1:
    image: quay.io/debezium/kafka:3.0
    ports: ["9092:9094"]
    volumes: ["a1:/kafka/data"]
    environment: &common
      NODE_ID: 1
      NODE_ROLE: combined
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@a1:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://a1:9092,HOST://localhost:9092
      KAFKA_LISTENERS: PLAINTEXT://:9092,HOST://:9094
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
      KAFKA_NUM_PARTITIONS: 3
      KAFKA_DEFAULT_REPLICATION_FACTOR: 2
    healthcheck:
      test: /kafka/bin/kafka-topics.sh --bootstrap-server a1:9092 --list
  a2:
    image: quay.io/debezium/kafka:3.0
    ports: ["9093:9094"]
    volumes: ["a2:/kafka/data"]
    environment:
      <<: *common
      NODE_ID: 2
      NODE_ROLE: broker
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://a2:9092,HOST://localhost:9093
volumes:
  a1: {}
  a2: {}
