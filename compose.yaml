# A three-broker Kafka cluster. Other services connect to kafka-0:9092, kafka-1:9092 or kafka-2:9092. Clients on the host
# bootstrap from localhost:9092 and reach the brokers on ports 9092, 9093 and 9094.
#
#   docker compose up -d        Start the cluster. Builds the image if it is missing; add --build to rebuild it.
#   docker compose down -v      Stop the cluster and delete its data.
#
# You can also use podman-compose.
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
  # The services share this command. Bash expands $HOSTNAME to the name of each container.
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
      --override min.insync.replicas=2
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
