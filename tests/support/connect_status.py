"""Writes status topics as Kafka Connect's KafkaStatusBackingStore does."""
import json

from console import produce, tell
from penstock import Broker, wait_until

ERROR = "org.apache.kafka.connect.errors.ConnectException: An exception occurred in the change event producer."
ROOT_CAUSE = "java.net.ConnectException: Connection refused"
TRACE = (f"{ERROR}\n\tat io.debezium.pipeline.ErrorHandler.setProducerThrowable(ErrorHandler.java:67)\n"
         "Caused by: org.postgresql.util.PSQLException: The connection attempt failed.\n\t... 5 more\n"
         f"Caused by: {ROOT_CAUSE}\n\tat java.base/sun.nio.ch.Net.pollConnect(Native Method)\n"
         "\tSuppressed: java.io.IOException: Failed to close\n\tCaused by: java.io.EOFException\n")


def status(state: str, trace: str | None = None, worker: str = "10.0.0.1:8083", generation: int = 2) -> str:
    return json.dumps({"state": state, "trace": trace, "worker_id": worker, "generation": generation}, separators=(",", ":"))


def write_statuses(broker: Broker, topic: str, *records: tuple[str, str]) -> None:
    """Takes keys and values. An empty value is a tombstone."""
    produce(broker, topic, "".join(f"{key}|{value}\n" for key, value in records), "-K|", "-Z", "-X", "partitioner=murmur2")


def status_topic(broker: Broker, name: str, *records: tuple[str, str], policy: str = "compact") -> None:
    topic = {"Name": name, "NumPartitions": 5, "ReplicationFactor": 1, "Configs": [{"Name": "cleanup.policy", "Value": policy}]}
    assert not tell(broker, "CreateTopics", 4, Topics=[topic], timeoutMs=60000)["Topics"][0]["ErrorCode"]
    wait_until(lambda: not tell(broker, "Metadata", 4, Topics=[{"Name": name}], AllowAutoTopicCreation=False)["Topics"][0]["ErrorCode"],
               60, f"{name} exists")
    write_statuses(broker, name, *records)


def oversized_status_topic(broker: Broker, name: str) -> None:
    """Its one connector, `flapping`, has more statuses than the console reads."""
    status_topic(broker, name, *[("status-connector-flapping", status("FAILED", "x" * 900_000))] * 20,
                 ("status-connector-flapping", status("RUNNING")))
