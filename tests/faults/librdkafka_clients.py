"""librdkafka clients that run in threads, and note when each partition makes progress."""
import itertools
import logging
import sys
import threading
import time

from libraries import of_python

sys.path.insert(0, str(of_python("confluent-kafka")))
import confluent_kafka  # noqa: E402
import confluent_kafka.admin  # noqa: E402

PARTITIONS = 3
ROUNDS_PER_SECOND = 30
QUIET = logging.getLogger("librdkafka")
QUIET.addHandler(logging.NullHandler())


def create_topic(bootstrap, name, brokers, configs):
    """Partition N is led by brokers[N]."""
    admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": bootstrap}, logger=QUIET)
    assignment = [brokers[index:] + brokers[:index] for index in range(PARTITIONS)]
    topic = confluent_kafka.admin.NewTopic(name, PARTITIONS, replica_assignment=assignment, config={"min.insync.replicas": "2", **configs})
    admin.create_topics([topic])[name].result()


def set_broker_configs(bootstrap, broker, configs):
    admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": bootstrap}, logger=QUIET)
    operation = confluent_kafka.admin.AlterConfigOpType.SET
    entries = [confluent_kafka.admin.ConfigEntry(name, value, incremental_operation=operation) for name, value in configs.items()]
    resource = confluent_kafka.admin.ConfigResource("broker", str(broker), incremental_configs=entries)
    admin.incremental_alter_configs([resource])[resource].result()


def write_megabytes(bootstrap, topic, megabytes):
    """Returns when all records are acknowledged with acks=all."""
    errors = []
    producer = confluent_kafka.Producer({"bootstrap.servers": bootstrap}, logger=QUIET)
    for index in range(megabytes * 10):
        producer.produce(topic, bytes(100_000), partition=index % PARTITIONS, on_delivery=lambda error, _: errors.append(error))
    if producer.flush(120) > 0 or any(errors):
        raise AssertionError(f"Failed to write {megabytes} MB to {topic}: {next(filter(None, errors), 'timed out')}")


class Client:
    def __init__(self, topic, settings):
        self.topic, self.settings = topic, settings
        self.progress = {partition: [] for partition in range(PARTITIONS)}  # Each entry has a time and a value.
        self.errors = []
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        raise NotImplementedError

    def note(self, error, record):
        if error:
            self.errors.append(error)
        else:
            self.progress[record.partition()].append((time.monotonic(), float(record.value())))

    def has_passed(self, since):
        """Returns whether every partition has had a record that was produced after that time."""
        return all(events and events[-1][1] > since for events in self.progress.values())

    def longest_wait(self, begin, end):
        times = ([begin, *(at for at, _ in list(events) if begin < at < end), end] for events in self.progress.values())
        return max(after - before for of_one in times for before, after in itertools.pairwise(of_one))

    def stop(self):
        self.stopping.set()
        self.thread.join()


class Producer(Client):
    """The value of a record is the time at which it was produced."""

    def run(self):
        producer = confluent_kafka.Producer(self.settings, logger=QUIET)
        while not self.stopping.wait(1 / ROUNDS_PER_SECOND):
            for partition in range(PARTITIONS):
                producer.produce(self.topic, repr(time.monotonic()), partition=partition, on_delivery=self.note)
            producer.poll(0)
        if producer.flush(120) > 0:
            self.errors.append("Some records were never acknowledged.")


class Consumer(Client):
    def run(self):
        consumer = confluent_kafka.Consumer({"group.id": f"group-{id(self)}", **self.settings}, logger=QUIET)
        consumer.assign([confluent_kafka.TopicPartition(self.topic, partition, 0) for partition in range(PARTITIONS)])
        while not self.stopping.is_set():
            if (record := consumer.poll(0.1)) is not None:
                self.note(record.error(), record)
        consumer.close()
