"""Runs librdkafka or kafka-python producers. tests/comparison/client_process.py describes the input and the output."""
import functools
import os
import sys
import threading
from concurrent.futures import ThreadPoolExecutor


def report(key: str, result: str) -> None:
    os.write(sys.stdout.fileno(), f"{key} {result}\n".encode())


class Librdkafka:
    def __init__(self, bootstrap: str, acks: str) -> None:
        import confluent_kafka
        self.producer = confluent_kafka.Producer({"bootstrap.servers": bootstrap, "acks": acks})
        threading.Thread(target=self.poll, daemon=True).start()

    def poll(self) -> None:
        while True:
            self.producer.poll(0.1)

    def send(self, topic: str, partition: int, key: str, value: bytes) -> None:
        self.producer.produce(topic, value, key, partition, on_delivery=lambda error, _: report(key, error.name() if error else "ok"))


class KafkaPython:
    def __init__(self, bootstrap: str, acks: str) -> None:
        import kafka
        self.producer = kafka.KafkaProducer(bootstrap_servers=bootstrap.split(","), acks=acks if acks == "all" else int(acks))

    def send(self, topic: str, partition: int, key: str, value: bytes) -> None:
        result = self.producer.send(topic, value, key.encode(), partition=partition)
        result.add_callback(lambda _: report(key, "ok")).add_errback(lambda error: report(key, type(error).__name__))


def send(producer: Librdkafka | KafkaPython, topic: str, partition: str, key: str, size: str) -> None:
    try:
        producer.send(topic, int(partition), key, bytes(int(size)))
    except Exception as error:
        report(key, repr(error))


def main(library: str, bootstrap: str) -> None:
    create = {"librdkafka": Librdkafka, "kafka-python": KafkaPython}[library]
    senders = {}
    for line in sys.stdin:
        name, acks, *record = line.split()
        if name not in senders:
            senders[name] = functools.partial(ThreadPoolExecutor(1).submit, send, create(bootstrap, acks))
        senders[name](*record)


if __name__ == "__main__":
    main(*sys.argv[1:])
