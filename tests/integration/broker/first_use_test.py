#!/usr/bin/env python3
"""A broker, a topic or a partition works from the first moment at which a client can know of it."""
import sys
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import kafka_schema
import libraries
import penstock
from kafka_wire import Connection, batch
from odd_client import ERRORS, OddClient

ROUNDS = 10
# Writes three records, recreates the topic, writes three more, and prints the errors of the last three.
RECREATE = """
import sys
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic

bootstrap, topic = sys.argv[1:]
is_transactional = topic == "transactional"
admin = AdminClient({"bootstrap.servers": bootstrap})
producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "message.timeout.ms": 30000,
                     **({"transactional.id": "writer"} if is_transactional else {})})

def create_and_write():
    admin.create_topics([NewTopic(topic, 1, 1)])[topic].result()
    errors = []
    if is_transactional:
        producer.begin_transaction()
    for _ in range(3):
        producer.produce(topic, b"value", on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    if is_transactional:
        producer.commit_transaction(30)
    return errors

if is_transactional:
    producer.init_transactions(30)
create_and_write()
admin.delete_topics([topic])[topic].result()
print(create_and_write())
"""


def ask(connection, api, version, values):
    connection.send(kafka_schema.encode_request(api, version, values))
    return kafka_schema.decode_response(api, version, connection.answer())[1]


def produce_request(topic, partition, acks):
    data = [{"Name": topic, "PartitionData": [{"Index": partition, "Records": batch()}]}]
    return kafka_schema.encode_request("Produce", 9, {"Acks": acks, "TimeoutMs": 10000, "TopicData": data})


def end_offset(connection, topic, partition):
    topics = [{"Name": topic, "Partitions": [{"PartitionIndex": partition, "Timestamp": -1}]}]
    row = ask(connection, "ListOffsets", 6, {"ReplicaId": -1, "Topics": topics})["Topics"][0]["Partitions"][0]
    return ERRORS[row["ErrorCode"]], row["Offset"]


def create_topic(connection, name):
    topics = [{"Name": name, "NumPartitions": 4, "ReplicationFactor": 1}]
    ask(connection, "CreateTopics", 5, {"TimeoutMs": 30000, "Topics": topics})
    return name, 3


def create_partitions(connection, name):
    create_topic(connection, name)
    topics = [{"Name": name, "Count": 8, "Assignments": None}]
    ask(connection, "CreatePartitions", 2, {"TimeoutMs": 30000, "Topics": topics})
    return name, 7


def auto_create(connection, name):
    request = {"Topics": [{"Name": name}], "AllowAutoTopicCreation": True}
    penstock.wait_until(lambda: ask(connection, "Metadata", 9, request)["Topics"][0]["Partitions"], 30, "the topic")
    return name, 3


class FirstUse(penstock.BrokerTest):
    overrides = {"num.partitions": "4", "transaction.state.log.num.partitions": "1"}  # noqa: RUF012

    def test_a_new_partition_answers_its_first_request(self):
        for create in (create_topic, create_partitions, auto_create):
            with self.subTest(create.__name__), Connection(self.broker.port) as connection:
                answers = [end_offset(connection, *create(connection, f"{create.__name__}-{i}")) for i in range(ROUNDS)]
                self.assertEqual(answers, [("NONE", 0)] * ROUNDS)

    def test_a_record_sent_with_acks_0_to_a_new_topic_is_stored(self):
        with Connection(self.broker.port) as connection:
            for i in range(ROUNDS):
                topic, partition = create_topic(connection, f"new-{i}")
                connection.send(produce_request(topic, partition, acks=0))
                self.assertEqual(end_offset(connection, topic, partition), ("NONE", 1))

    def test_the_first_metadata_response_lists_the_broker(self):
        for _ in range(3):
            self.broker.stop()
            self.broker.start(wait=False)
            with self.connect_at_once() as connection:
                brokers = ask(connection, "Metadata", 9, {"Topics": []})["Brokers"]
            self.broker.wait_ready()
            self.assertEqual([broker["NodeId"] for broker in brokers], [1])

    def connect_at_once(self):
        """Polls faster than wait_until(), because the broker is unfenced within 50 ms of binding its port."""
        deadline = time.monotonic() + penstock.READY_SECONDS
        while time.monotonic() < deadline:
            try:
                return Connection(self.broker.port)
            except ConnectionRefusedError:
                self.broker.check_running()
                time.sleep(0.001)
        raise AssertionError(f"the broker did not open its port:\n{self.broker.log_tail()}")

    def test_librdkafka_producers_survive_the_recreation_of_their_topic(self):
        library = libraries.of_python("confluent-kafka")
        OddClient(self.broker).prepare(["other"])  # Saves the producer its backoff while coordinators are created.
        for topic in ("idempotent", "transactional"):
            with self.subTest(topic):
                done = penstock.run(["env", f"PYTHONPATH={library}", sys.executable, "-c", RECREATE,
                                     self.broker.bootstrap, topic], timeout=120)
                self.assertEqual(done.stdout, "[None, None, None]\n")


if __name__ == "__main__":
    unittest.main(verbosity=2)
