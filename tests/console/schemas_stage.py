"""The stage `schemas` of run.py. The page reads what confluent-kafka writes, and confluent-kafka reads what the page writes."""
import contextlib
import json
import os
from collections.abc import Callable
from pathlib import Path

from console import Console, create_topics, stored_records
from fake_registry import FakeRegistry
from penstock import Broker


def run(stack: contextlib.ExitStack, directory: Path, _stages: set[str], browse: Callable[..., None]) -> None:
    import schema_records as orders  # noqa: PLC0415 (It installs the serializers, which other stages do not need.)
    broker = Broker(directory).start()
    stack.callback(broker.kill)
    create_topics(broker, orders.TOPICS)
    with FakeRegistry() as registry:
        orders.fill(broker, registry)
        console = Console(broker.bootstrap, {1: broker}, "--schema-registry", registry.url, "--access", "read-write",
                          *(f"--value-schema=bare={orders.SCHEMAS / name}" for name in ("address.avsc", "order.avsc")))
        stack.callback(console.stop)
        browse("schemas", console)
        registry.register("undecodable-value", {"schemaType": "JSON", "schema": '{"maximum":9007199254740993,"isPrime":true}'})
        typed = {"avro": orders.AVRO_DECODED, "protobuf": orders.PROTO_DECODED, "json": orders.JSON_ORDER}
        os.environ["ORDERS"] = json.dumps({topic: json.dumps(order, indent=2) for topic, order in typed.items()})
        browse("encoding", console, "produce_view.js")
        for topic, deserialize in orders.deserializers(registry).items():
            first, *_, last = stored_records(console, topic)
            context = orders.SerializationContext(topic, orders.MessageField.VALUE)
            assert last[0] == first[0], f"{topic}: the key is {last[0]}"
            assert deserialize(last[1], context) == deserialize(first[1], context), f"{topic}: the value is {last[1]}"
        first, encoded, raw, tombstone = stored_records(console, "bare")
        assert (encoded[1], raw[1], tombstone[1]) == (first[1], b"edited", None)
    browse("outage", console, "produce_view.js")
