# One image for the service, the relay and the consumer. To build it: CGO_ENABLED=0 go build && podman build -t localhost/outbox .
FROM scratch
COPY outbox /
USER 65532:65532
ENTRYPOINT ["/outbox"]
