#!/usr/bin/env python3
"""Compares the CPU time that `penstock consume` and confluent-kafka's deserializers need to decode a record.

Penstock's time is that of the whole process: it starts, fetches the records and their schemas, decodes them and prints JSON.
The library only deserializes records that are already in memory, with its schemas cached and without JSON Schema validation.
The exit status is 1 if Penstock is slower for any format.
"""
import argparse
import json
import pathlib
import resource
import statistics
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import schema_records
from console import create_topics
from fake_registry import FakeRegistry
from penstock import BIN, Broker
from suite.stats import Ratio, interleaved

# isort: split
from confluent_kafka import Producer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer
from confluent_kafka.serialization import MessageField, SerializationContext

EXPECTED = {"avro": schema_records.AVRO_DECODED, "protobuf": schema_records.PROTO_DECODED, "json": schema_records.JSON_ORDER}


def deserializers(registry):
    client, config = SchemaRegistryClient({"url": registry.url}), schema_records.CONFIG
    return {"avro": AvroDeserializer(client, conf=config), "protobuf": ProtobufDeserializer(schema_records.Order, config, client),
            "json": JSONDeserializer(None, schema_registry_client=client, conf={**config, "validate": False})}


def produce(broker, topic, value, count):
    producer = Producer({"bootstrap.servers": broker.bootstrap, "queue.buffering.max.messages": count})
    for _ in range(count):
        producer.produce(topic, value)
    assert producer.flush(600) == 0


def library_seconds(deserialize, topic, value, count):
    context = SerializationContext(topic, MessageField.VALUE)
    deserialize(value, context)
    began = time.process_time()
    for _ in range(count):
        deserialize(value, context)
    return time.process_time() - began


def penstock_seconds(broker, registry, topic, count):
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    lines = subprocess.run([BIN / "penstock", "consume", topic, "--bootstrap-server", broker.bootstrap, "--exit-at-end",
                            "--schema-registry", registry.url], capture_output=True, check=True).stdout.splitlines()
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    assert len(lines) == count and [json.loads(line) for line in set(lines)] == [EXPECTED[topic]]
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def compare(broker, registry, arguments):
    """Prints a row for each format, and returns the ratios."""
    ratios, count = [], arguments.records
    for topic, (serialize, order) in schema_records.order_serializers(registry).items():
        value = serialize(order, SerializationContext(topic, MessageField.VALUE))
        produce(broker, topic, value, count)
        deserialize = deserializers(registry)[topic]
        seconds = {"penstock": [], "library": []}
        for system in interleaved(list(seconds), arguments.pairs):
            seconds[system].append(penstock_seconds(broker, registry, topic, count) if system == "penstock"
                                   else library_seconds(deserialize, topic, value, count))
        ratios.append(Ratio.of(seconds["penstock"], seconds["library"]))
        costs = " | ".join(f"{statistics.median(values) / count * 1e6:.2f}" for values in seconds.values())
        print(f"| {topic} | {len(value)} | {costs} | {ratios[-1]} |", flush=True)
    return ratios


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--records", type=int, default=200_000)
    parser.add_argument("--pairs", type=int, default=5)
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="penstock-decoding-") as directory, FakeRegistry() as registry:
        broker = Broker(directory).start()
        try:
            create_topics(broker, list(EXPECTED))
            print("| Format | Bytes | Penstock, CPU µs per record | confluent-kafka | Ratio |\n|---|---|---|---|---|")
            ratios = compare(broker, registry, arguments)
        finally:
            broker.stop()
    sys.exit(int(any(ratio.mean > 1 for ratio in ratios)))


if __name__ == "__main__":
    main()
