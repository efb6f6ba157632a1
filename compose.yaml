# A Kafka of three brokers: kafka-0:9092 (or -1, -2) for the other services, localhost:9092 for the host, which reaches
# the brokers by ports 9092, 9093 and 9094.
#
#   docker compose up -d        (or podman-compose) builds the image if it is missing; --build rebuilds it
#   docker compose down -v      also deletes the data: all three volumes, or none
x-broker: &broker
  image: localhost/penstock:dev
  pull_policy: never
  restart: always
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges"]
  stop_grace_period: 60s
  environment:
    PENSTOCK_BOOTSTRAP_SERVERS: kafka-0:9092,kafka-1:9092,kafka-2:9092
  # Bash has the container's own name; the rest is the same for all.
  command:
    - bash
    - -c
    - >-
      exec penstock-broker --config /etc/penstock/server.properties
      --node-id-from-pod-name $$HOSTNAME
      --override listeners=PLAINTEXT://:9092,CONTROLLER://:9093,HOST://:9094
      --override advertised.listeners=PLAINTEXT://$$HOSTNAME:9092,CONTROLLER://$$HOSTNAME:9093,HOST://localhost:9092
      --port-by-ordinal HOST
      --override controller.quorum.bootstrap.servers=kafka-0:9093,kafka-1:9093,kafka-2:9093
      --override default.replication.factor=3
      --override group.initial.rebalance.delay.ms=0
      --format-if-empty --cluster-id VEARDefRTruI1f3ph5X0qg
      --initial-controllers 0@kafka-0:9093:Dg9TiDiZQZuY_vXSy0QxtQ,1@kafka-1:9093:B_OiZQ0qSTGm16MmWX35nA,2@kafka-2:9093:dqCflIZsTl-ninuhFkG0UQ
services:
  kafka-0:
    <<: *broker
    # All three services use the image that this one builds.
    build: .
    hostname: kafka-0
    ports: ["127.0.0.1:9092:9094"]
    volumes: ["data-0:/var/lib/penstock"]
  kafka-1:
    <<: *broker
    hostname: kafka-1
    ports: ["127.0.0.1:9093:9094"]
    volumes: ["data-1:/var/lib/penstock"]
  kafka-2:
    <<: *broker
    hostname: kafka-2
    ports: ["127.0.0.1:9094:9094"]
    volumes: ["data-2:/var/lib/penstock"]
volumes:
  data-0: {}
  data-1: {}
  data-2: {}
