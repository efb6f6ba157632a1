"""A librdkafka producer that prints the events of Kafka's VerifiableProducer. It is idempotent, and otherwise has the defaults.

    writer.py BOOTSTRAP TOPIC RECORDS_PER_SECOND KEYS [NAME=VALUE...]"""
import itertools
import json
import signal
import sys
import threading
import time

from confluent_kafka import Producer


def report(error, record):
    event = {"name": "producer_send_error" if error else "producer_send_success", "value": record.value().decode(),
             "partition": record.partition(), "offset": record.offset(), "message": str(error or "")}
    print(json.dumps(event), flush=True)


def main():
    bootstrap, topic, rate, keys, *settings = sys.argv[1:]
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, **dict(one.split("=", 1) for one in settings)})
    started = time.monotonic()
    for number in itertools.takewhile(lambda _: not stopping.is_set(), itertools.count()):
        producer.produce(topic, str(number), str(number % int(keys)), on_delivery=report)
        while (remaining := started + number / int(rate) - time.monotonic()) > 0:
            producer.poll(max(remaining, 0.001))
    producer.flush()


if __name__ == "__main__":
    main()
