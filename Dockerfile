# Builds one image with the broker, the operator, the local runtime and the command-line tools, for the architecture of the host.
#
#   docker build -t localhost/penstock:dev .
#
# The build runs one compiler per core and per 2 GiB of memory. To change that, pass --build-arg JOBS=N.
FROM docker.io/library/debian:trixie-slim AS build
WORKDIR /src
COPY scripts/install-deps scripts/
# The libraries of the base image go into the result, and may be older than Debian's latest security update.
RUN apt-get update && DEBIAN_FRONTEND=noninteractive apt-get upgrade -y && scripts/install-deps --image
COPY . .
ARG JOBS
RUN CCACHE_DISABLE=1 packaging/build-programs && packaging/image/assemble build/package/bin /image && rm -rf build

# scripts/image builds this stage alone, from a directory that it assembled on the host.
FROM scratch
COPY --from=build --chown=0:0 /image/ /
ENV PATH=/usr/bin:/bin:/opt/kafka/bin HOME=/tmp LANG=C.UTF-8 SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt
USER 65532:65532
# With the second path declared, Compose keeps the anonymous volume in which confluentinc/cp-kafka left its data.
VOLUME ["/var/lib/penstock", "/var/lib/kafka/data"]
EXPOSE 9092 9094
CMD ["penstock-broker", "--from-environment"]
