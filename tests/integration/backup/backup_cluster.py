"""Clusters that share a directory as their object store, and a client of their backup API."""
import json
import pathlib
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request

import libraries
from cluster import Cluster
from odd_client import OddClient
from penstock import kcat, wait_until

sys.path.insert(0, str(libraries.of_python("confluent-kafka")))
import confluent_kafka as ck  # noqa: E402
from confluent_kafka import admin  # noqa: E402

WAIT_SECONDS = 120
REPLICATED = ("offsets.topic.replication.factor", "transaction.state.log.replication.factor",
              "share.coordinator.state.topic.replication.factor", "rlmm.config.remote.log.metadata.topic.replication.factor")
OVERRIDES = {"penstock.reactors": "2", "transaction.state.log.num.partitions": "3", "offsets.topic.num.partitions": "3",
             "share.coordinator.state.topic.num.partitions": "1", "log.cleaner.backoff.ms": "20"}
TIERING = {"remote.log.storage.system.enable": "true", "remote.log.manager.task.interval.ms": "50",
           "rlmm.config.remote.log.metadata.topic.num.partitions": "1", "log.segment.delete.delay.ms": "0"}
RESTORE_CLIENT = "broker-1-penstock-backup-restore"
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def results(futures):
    return {key: future.result(WAIT_SECONDS) for key, future in futures.items()}


class Site:
    """One cluster. Node 1 is its only controller."""

    def __init__(self, directory, brokers, properties):
        roles = {node: "broker,controller" if node == 1 else "broker" for node in range(1, brokers + 1)}
        self.cluster = Cluster(directory, roles, {**OVERRIDES, **dict.fromkeys(REPLICATED, str(brokers)), **properties})
        self.broker = self.cluster.nodes[1]
        self.wire = OddClient(self.broker)
        self.settings = {"bootstrap.servers": self.cluster.bootstrap, "log_level": 0}
        self.admin = None

    def start(self):
        self.cluster.start()
        self.admin = admin.AdminClient(self.settings)

    def http(self, path, body=None, node=1):
        """Returns the status and the JSON. With a body, it sends a POST."""
        request = urllib.request.Request(f"http://127.0.0.1:{self.cluster.nodes[node].admin_port}/v1/{path}",
                                         None if body is None else json.dumps(body).encode())
        try:
            with OPENER.open(request, timeout=60) as response:
                return response.status, json.load(response)
        except urllib.error.HTTPError as error:
            return error.code, json.load(error)

    def start_job(self, action, backup, node=1, **options):
        status, job = self.http("backup-jobs", {"action": action, "backup": backup, **options}, node)
        assert status == 202, job

    def last_job(self, node=1):
        return self.http("backup-jobs", node=node)[1]["jobs"][-1]

    def wait_job(self, node=1):
        wait_until(lambda: self.last_job(node)["state"] != "Running", WAIT_SECONDS, "the job has ended")
        return self.last_job(node)

    def try_job(self, action, backup, node=1, **options):
        self.start_job(action, backup, node, **options)
        return self.wait_job(node)

    def job(self, action, backup, node=1, **options):
        job = self.try_job(action, backup, node, **options)
        assert job["state"] == "Completed", (job, self.cluster.nodes[node].log_tail())
        return job

    def create(self, topic, partitions=1, configs=None):
        replicas = len(self.cluster.nodes)
        results(self.admin.create_topics([admin.NewTopic(topic, partitions, replicas, config=configs or {})]))

    def write(self, topic, records):
        """Writes (key, value) pairs to partition 0."""
        producer = ck.Producer({**self.settings, "enable.idempotence": True, "batch.size": 100_000})
        errors = []
        for key, value in records:
            producer.produce(topic, value, key, 0, on_delivery=lambda error, _: errors.append(error))
        assert producer.flush(WAIT_SECONDS) == 0 and not any(errors), errors

    def read(self, topic, isolation="read_committed", text="%p %o %T %k %s"):
        return sorted(kcat(self.broker, "-C", "-t", topic, "-e", "-q", "-o", "beginning", "-Z", "-f", text + "\n",
                           "-X", f"isolation.level={isolation}", "-X", "fetch.wait.max.ms=10").stdout.splitlines())

    def bounds(self, topic):
        """Returns the start and the end offset of partition 0."""
        partition = ck.TopicPartition(topic, 0)
        return tuple(results(self.admin.list_offsets({partition: spec}))[partition].offset
                     for spec in (admin.OffsetSpec.earliest(), admin.OffsetSpec.latest()))

    def delete_records(self, topic, offset):
        results(self.admin.delete_records([ck.TopicPartition(topic, 0, offset)]))

    def coordinator(self, group):
        return OddClient(self.cluster.nodes[self.wire.hear("FindCoordinator", 3, {"Key": group, "KeyType": 0})[1]["NodeId"]])

    def commit(self, group, topic, offset, partition=0):
        topics = [{"Name": topic, "Partitions": [{"PartitionIndex": partition, "CommittedOffset": offset}]}]
        error, row = self.coordinator(group).hear("OffsetCommit", 8, {"GroupId": group, "Topics": topics},
                                                  "Topics", 0, "Partitions", 0)
        assert error == "NONE", row

    def committed(self, group):
        error, response = self.coordinator(group).hear("OffsetFetch", 7, {"GroupId": group, "Topics": None})
        assert error == "NONE", response
        return {(topic["Name"], row["PartitionIndex"]): row["CommittedOffset"]
                for topic in response["Topics"] for row in topic["Partitions"]}

    def configs(self, topic):
        """Returns the configs that are set on the topic."""
        (entries,) = results(self.admin.describe_configs([admin.ConfigResource("topic", topic)])).values()
        return {name: entry.value for name, entry in entries.items() if entry.source == 1}

    def set_config(self, topic, name, value):
        """Returns the name of the error."""
        resource = {"ResourceType": 2, "ResourceName": topic, "Configs": [{"Name": name, "ConfigOperation": 0, "Value": value}]}
        return self.wire.hear("IncrementalAlterConfigs", 1, {"Resources": [resource]}, "Responses", 0)[0]

    def throttle(self, client, key, bytes_per_second):
        """Sets a quota for a client ID, or removes it if the rate is None."""
        entry = {"Entity": [{"EntityType": "client-id", "EntityName": client}],
                 "Ops": [{"Key": key, "Value": float(bytes_per_second or 0), "Remove": bytes_per_second is None}]}
        error, row = self.wire.hear("AlterClientQuotas", 1, {"Entries": [entry]}, "Entries", 0)
        assert error == "NONE", row


class BackupTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))
        self.bucket = self.directory / "bucket"
        self.bucket.mkdir()
        self.store = {"penstock.object.store.directory": str(self.bucket)}

    def site(self, prefix, brokers=1, overrides=None):
        site = Site(self.directory / prefix, brokers,
                    {**self.store, "penstock.object.store.prefix": prefix, **(overrides or {})})
        self.addCleanup(site.cluster.kill)
        site.start()
        return site

    def objects(self, pattern="**/*"):
        """Returns the files of the backups of the cluster "source"."""
        return {path for path in (self.bucket / "source" / "backups").glob(pattern) if path.is_file()}

    def check_same(self, first, second):
        # A failure would print megabytes otherwise.
        self.assertEqual(len(first), len(second))
        self.assertEqual(next((pair for pair in zip(first, second, strict=True) if pair[0] != pair[1]), None), None)


def gaps(job):
    """Returns the items of the account that are missing or unknown."""
    return {entry["item"] for entry in job["account"] if entry["state"] in ("Missing", "Unknown")}


def moment():
    """Returns a time that is after everything so far, and before everything that follows."""
    first = time.time_ns() // 1_000_000
    wait_until(lambda: time.time_ns() // 1_000_000 > first + 1, WAIT_SECONDS, "the clock has advanced")
    return first + 1


def numbered(count, size=10, first=0):
    return [(f"k{i}", f"{i}-".ljust(size, "x")) for i in range(first, first + count)]
