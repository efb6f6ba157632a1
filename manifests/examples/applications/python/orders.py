import os
import signal
import sys
import uuid
from pathlib import Path

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer

secret = Path(os.environ["KAFKA_SECRET_DIR"])
config = {
    "bootstrap.servers": (secret / "bootstrap.servers").read_text(),
    "security.protocol": (secret / "security.protocol").read_text(),
    "sasl.mechanism": (secret / "sasl.mechanism").read_text(),
    "sasl.username": (secret / "username").read_text(),
    "sasl.password": (secret / "password").read_text(),
    "ssl.ca.location": str(secret / "ca.crt"),
    "socket.timeout.ms": 10000,
}
order = str(uuid.uuid4())


def on_delivery(error: KafkaError | None, _: Message) -> None:
    if error:
        raise KafkaException(error)
    print("Produced", order, flush=True)


producer = Producer({**config, "enable.idempotence": True})
producer.produce("shop.orders", order, on_delivery=on_delivery)
producer.flush()

consumer = Consumer({**config, "group.id": "shop.python", "auto.offset.reset": "earliest",
                     "enable.auto.offset.store": False,
                     "client.rack": os.environ.get("KAFKA_CLIENT_RACK", "")})
consumer.subscribe(["shop.orders"])
signal.signal(signal.SIGTERM, lambda *_: sys.exit())
try:
    while True:
        message = consumer.poll(1)
        if message is None:
            continue
        if message.error():
            raise KafkaException(message.error())
        print("Consumed", (message.value() or b"").decode(errors="replace"), flush=True)
        consumer.store_offsets(message)  # Commit only the records that were processed.
finally:
    consumer.close()
