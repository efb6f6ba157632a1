"""Runs group consumers of the Python library that the first argument names. tests/faults/group_readers.py describes the rest."""
import asyncio
import os
import sys
import threading


def report(name, partition, offset):
    # Unlike print(), one write keeps the lines of different threads apart.
    os.write(sys.stdout.fileno(), f"{name} {partition} {offset}\n".encode())


def with_confluent_kafka(bootstrap, topic, name, rack):
    from confluent_kafka import Consumer
    consumer = Consumer({"bootstrap.servers": bootstrap, "client.id": name, "group.id": name, "client.rack": rack,
                         "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    while True:
        if (record := consumer.poll(1)) is None:
            continue
        if record.error():
            print(f"Consumer {name} failed to fetch: {record.error()}", file=sys.stderr)
        else:
            report(name, record.partition(), record.offset())


def settings_of(bootstrap, name, rack):
    return {"bootstrap_servers": bootstrap.split(","), "client_id": name, "group_id": name, "auto_offset_reset": "earliest",
            **({"client_rack": rack} if rack else {})}


def with_kafka_python(bootstrap, topic, name, rack):
    from kafka import KafkaConsumer
    for record in KafkaConsumer(topic, **settings_of(bootstrap, name, rack)):
        report(name, record.partition, record.offset)


def with_aiokafka(bootstrap, topic, name, rack):
    from aiokafka import AIOKafkaConsumer

    async def consume():
        async with AIOKafkaConsumer(topic, **settings_of(bootstrap, name, rack)) as consumer:
            async for record in consumer:
                report(name, record.partition, record.offset)
    asyncio.run(consume())


def main(library, bootstrap, topic, *consumers):
    consume = {"confluent-kafka": with_confluent_kafka, "kafka-python": with_kafka_python, "aiokafka": with_aiokafka}[library]
    threads = [threading.Thread(target=consume, args=(bootstrap, topic, *consumer.split("="))) for consumer in consumers]
    for thread in threads:
        thread.start()
    # asyncio cannot resolve addresses after the main thread has exited.
    for thread in threads:
        thread.join()


if __name__ == "__main__":
    main(*sys.argv[1:])
