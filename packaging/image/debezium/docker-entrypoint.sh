#!/usr/bin/env bash
# Replaces the entry point of debezium/kafka, which compose files call from their own commands.
[ "${1:-start}" != start ] || exec penstock-broker --from-environment
exec "$@"
