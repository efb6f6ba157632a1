"""read.py TOPIC COUNT: prints so many records with kafka-python, and knows only the Secret of a KafkaUser in /user."""
import itertools
import pathlib
import sys

import kafka

secret = {path.name: path.read_text() for path in pathlib.Path("/user").iterdir() if path.is_file()}
consumer = kafka.KafkaConsumer(
    sys.argv[1], auto_offset_reset="earliest", consumer_timeout_ms=60_000, bootstrap_servers=secret["bootstrap.servers"],
    security_protocol=secret["security.protocol"], ssl_cafile="/user/ca.crt", sasl_mechanism=secret["sasl.mechanism"],
    sasl_plain_username=secret["username"], sasl_plain_password=secret["password"])
for record in itertools.islice(consumer, int(sys.argv[2])):
    print(record.value.decode())
