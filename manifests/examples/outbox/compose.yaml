# Runs the outbox example with the brokers of the top-level compose.yaml. From the root of the repository, run:
#
#   (cd manifests/examples/outbox && CGO_ENABLED=0 go build)
#   podman-compose -f compose.yaml -f manifests/examples/outbox/compose.yaml up -d --build     (or docker compose)
#   curl -X PUT localhost:8080/orders/1 -d '{"customer": "ann", "amount": 5}'
#   podman-compose -f compose.yaml -f manifests/examples/outbox/compose.yaml exec postgres psql -U postgres -c 'TABLE spent'
x-part: &part
  image: localhost/outbox
  build: manifests/examples/outbox
  restart: always
  environment:
    DATABASE_URL: postgres://postgres:outbox@postgres/postgres
    KAFKA: kafka-0:9092,kafka-1:9092,kafka-2:9092
    LISTEN: :8080
services:
  postgres:
    image: postgres:17
    restart: always
    environment:
      POSTGRES_PASSWORD: outbox
    volumes: ["postgres:/var/lib/postgresql/data"]
  service:
    <<: *part
    command: [service]
    ports: ["127.0.0.1:8080:8080"]
  relay:
    <<: *part
    command: [relay]
  consumer:
    <<: *part
    command: [consumer]
    hostname: consumer  # A stable hostname, used as the consumer's static group membership ID.
volumes:
  postgres: {}
