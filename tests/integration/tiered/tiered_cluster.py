"""A test case with a cluster that tiers its topics within milliseconds, to a directory or to MinIO."""
import pathlib
import tempfile
import time
import unittest

from cluster import Cluster
from config_client import SET, TOPIC, ConfigClient
from kafka_wire import batch
from minio import BUCKET
from odd_client import OddClient
from penstock import kcat, metrics, wait_until
from safety import describe, wait_isr

LATEST, EARLIEST, MAX_TIMESTAMP, EARLIEST_LOCAL, LATEST_TIERED, PENDING_UPLOAD = -1, -2, -3, -4, -5, -6
METADATA_TOPIC = "__remote_log_metadata"
NAME = "events"
WAIT_SECONDS = 60
# The active segment is rolled, uploaded and deleted at once.
TIERED = {"remote.storage.enable": "true", "local.retention.ms": "1", "retention.ms": "-1", "file.delete.delay.ms": "0"}
OVERRIDES = {"remote.log.storage.system.enable": "true", "remote.log.manager.task.interval.ms": "50",
             "rlmm.config.remote.log.metadata.topic.num.partitions": "3", "log.retention.check.interval.ms": "100",
             "penstock.reactors": "2", "replica.lag.time.max.ms": "2000", "replica.fetch.wait.max.ms": "100",
             "transaction.state.log.num.partitions": "1", "penstock.stop.wait.max.ms": "0"}
REPLICATED = ("rlmm.config.remote.log.metadata.topic.replication.factor", "offsets.topic.replication.factor",
              "transaction.state.log.replication.factor", "share.coordinator.state.topic.replication.factor")


class TieredTest(unittest.TestCase):
    def start(self, brokers=1, minio=None, overrides=None):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))
        self.bucket = minio.directory / "data" / BUCKET if minio else self.directory / "bucket"
        self.bucket.mkdir(exist_ok=True)
        store = minio.properties() if minio else {"penstock.object.store.directory": str(self.bucket)}
        # Node 1 is the only controller, so the tests stop only the others.
        roles = {node: "broker,controller" if node == 1 else "broker" for node in range(1, brokers + 1)}
        properties = {**OVERRIDES, **dict.fromkeys(REPLICATED, str(brokers)), **store, **(overrides or {})}
        self.cluster = Cluster(self.directory, roles, properties)
        self.addCleanup(self.cluster.kill)
        self.broker = self.cluster.start().nodes[1]
        self.client = OddClient(self.broker)
        self.client.topic = NAME
        self.written = []

    def create(self, configs=None, replicas=(1,), name=NAME):
        topic = {"Name": name, "NumPartitions": -1, "ReplicationFactor": -1,
                 "Assignments": [{"PartitionIndex": 0, "BrokerIds": list(replicas)}],
                 "Configs": [{"Name": key, "Value": value} for key, value in {**TIERED, **(configs or {})}.items()]}
        error, result = self.client.hear("CreateTopics", 5, {"TimeoutMs": 30000, "Topics": [topic]}, "Topics", 0)
        self.assertEqual(error, "NONE", result)
        wait_isr(self.broker, name, set(replicas))

    def delete_topic(self, name):
        request = {"TimeoutMs": 30000, "TopicNames": [name]}
        self.assertEqual(self.client.hear("DeleteTopics", 5, request, "Responses", 0)[0], "NONE")

    def age_metadata(self):
        """Uploads and deletes segments of another topic until the first metadata partition is trimmed past its end."""
        client = OddClient(self.broker)
        client.topic = METADATA_TOPIC
        end = client.ends()[0]
        client.topic = "passing"
        self.create({"segment.ms": "1"}, name=client.topic)
        now = int(time.time() * 1000)
        for i in range(50):
            self.assertEqual(client.produce(batch(timestamp=now - 1000 + 10 * i)), f"at {i}")
        self.wait(lambda: len(list(self.bucket.glob("passing-*/0/*.rsm-manifest"))) >= 40, "the segments are uploaded")
        self.delete_topic(client.topic)
        request = {"ReplicaId": -1,
                   "Topics": [{"Name": METADATA_TOPIC, "Partitions": [{"PartitionIndex": 0, "Timestamp": EARLIEST}]}]}
        self.wait(lambda: client.hear("ListOffsets", 6, request, "Topics", 0, "Partitions", 0)[1]["Offset"] > end,
                  f"{METADATA_TOPIC} is trimmed")

    def alter(self, configs):
        """Returns the error code and the message."""
        with ConfigClient(self.broker.port) as client:
            return client.alter(TOPIC, {NAME: [(name, SET, value) for name, value in configs.items()]})[NAME]

    def leader(self):
        return self.cluster.nodes.get(describe(self.broker, NAME)[0][0])

    def list_offset(self, timestamp):
        """Returns the leader's answer, or None while there is none."""
        leader = self.leader()
        if not leader or not leader.process:
            return None
        request = {"ReplicaId": -1, "Topics": [{"Name": NAME, "Partitions": [{"PartitionIndex": 0, "Timestamp": timestamp}]}]}
        error, row = OddClient(leader).hear("ListOffsets", 11, request, "Topics", 0, "Partitions", 0)
        return row["Offset"] if error == "NONE" else None

    def wait_offset(self, timestamp, offset):
        self.wait(lambda: self.list_offset(timestamp) == offset, f"ListOffsets({timestamp}) returns {offset}")

    def wait(self, condition, what):
        try:
            return wait_until(condition, WAIT_SECONDS, what)
        except AssertionError as error:
            logs = "".join(f"\nnode {node.node_id}:\n{node.log_tail()}" for node in self.cluster.nodes.values())
            raise AssertionError(f"{error}{logs}") from None

    def write(self, count, size=20):
        values = [f"{len(self.written) + i}".ljust(size, "x") for i in range(count)]
        kcat(self.broker, "-P", "-t", NAME, "-X", "enable.idempotence=true", "-X", "batch.size=200000",
             input_text="\n".join(values) + "\n")
        self.written += values

    def write_remote(self, segments, count=10, size=20):
        """Writes that many segments, and waits until the leader has them only in remote storage."""
        for _ in range(segments):
            self.write(count, size)
            self.wait_offset(EARLIEST_LOCAL, len(self.written))
        # The files are deleted after the offset has moved. A broker that is killed in between loads them again.
        folder = self.leader().data / f"{NAME}-0"
        self.wait(lambda: all(int(path.stem) >= len(self.written) for path in folder.glob("*.log")),
                  "the leader has deleted the files of its uploaded segments")

    def read(self, *arguments, start="beginning"):
        return kcat(self.broker, "-C", "-t", NAME, "-e", "-q", "-o", start, *arguments).stdout.splitlines()

    def check_read(self, start=0):
        read = self.read()
        # A failure would print megabytes otherwise.
        self.assertEqual(len(read), len(self.written) - start)
        self.assertTrue(read == self.written[start:], "the records differ from those that were written")

    def fetch(self, offset, wait_ms=10_000):
        """Returns the error and the partition's part of the response."""
        request = {"ReplicaId": -1, "MaxBytes": 1 << 20, "MinBytes": 1, "MaxWaitMs": wait_ms, "Topics": [
            {"Topic": NAME, "Partitions": [{"Partition": 0, "FetchOffset": offset, "PartitionMaxBytes": 1 << 20}]}]}
        return OddClient(self.leader()).hear("Fetch", 12, request, "Responses", 0, "Partitions", 0)

    def objects(self, suffix=""):
        """MinIO keeps each object in a folder of its name."""
        try:
            return sorted(self.bucket.glob(f"{NAME}-*/0/*{suffix}"))
        except FileNotFoundError:
            return self.objects(suffix)

    def remote_starts(self):
        return [int(path.name[:20]) for path in self.objects(".rsm-manifest")]

    def metric(self, name, node=None):
        return metrics(node or self.broker, "node").get(name, 0)

    def wait_log(self, text, node=None):
        self.wait(lambda: text in (node or self.broker).log_path.read_text(), f"the log says: {text}")

    def stop(self):
        """Every node must exit cleanly."""
        for node in reversed(self.cluster.running()):
            node.stop()
