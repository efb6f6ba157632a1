"""The stage `incidents` of run.py. It prepares one cluster, and causes the faults that incident_views.js requests."""
import contextlib
import threading

import kafka_wire
from cluster import Cluster
from console import Console, commit, create_topics, produce, tell
from console_admin import admin_url
from penstock import BIN, run, wait_until

VALUES = r"""{"customer": {"name": "M\u00fcller", "city": "\u5927\u962a"}}
{"name":"Anna  Meier","code":"AB    12"}
{"amount":1,"amount":2}
{"z":1,"20":"b","3":"a"}
{"n":7,"items":[{"sku":"S7"}]}
"""
TIERED = {"remote.storage.enable": "true", "segment.bytes": "1048576", "local.retention.bytes": "1", "file.delete.delay.ms": "0"}
FILLER = "x" * 1000
EARLIEST_LOCAL = -4


class Incidents:
    """Each public method is an action of the stories."""

    def __init__(self, stack, directory):
        self.bucket = directory / "bucket"
        self.bucket.mkdir()
        self.cluster = Cluster(directory, dict.fromkeys((1, 2, 3), "broker,controller"), {
            "penstock.object.store.directory": self.bucket, "penstock.object.store.prefix": "main",
            "remote.log.storage.system.enable": "true", "remote.log.manager.task.interval.ms": 100, "log.retention.check.interval.ms": 200,
            "log.initial.task.delay.ms": 0, "rlmm.config.remote.log.metadata.topic.num.partitions": 1, "offsets.topic.num.partitions": 1})
        stack.callback(self.cluster.kill)
        self.first = self.cluster.start().nodes[1]
        self.moving = stack.enter_context(contextlib.ExitStack())
        self.moves = 0
        create_topics(self.first, ["values", "busy", "reborn", "written"])
        create_topics(self.first, ["orders"], 6, 3)
        produce(self.first, "values", VALUES)
        produce(self.first, "busy", "wanted|old\n", "-K|")
        produce(self.first, "reborn", "first life\n" * 3)
        produce(self.first, "orders", "".join(f"{number}|{FILLER}\n" for number in range(600)), "-K|")
        commit(self.first, "audit", "orders", dict.fromkeys(range(6), 0))
        with kafka_wire.Connection(self._leader("values").port) as connection:
            connection.ask(kafka_wire.produce(kafka_wire.batch(kafka_wire.record(key=b"surrogate", value=b"\xed\xa0\x80AB")), "values"))

    def _leader(self, topic):
        return self.cluster.nodes[tell(self.first, "Metadata", 4, Topics=[{"Name": topic}])["Topics"][0]["Partitions"][0]["LeaderId"]]

    def _backup(self, node_id, *words, check=True):
        return run([BIN / "penstock", "backup", *words, *admin_url(self.cluster.nodes[node_id])], check=check)

    def back_up(self):
        """A broker lists the bucket after its own jobs, so both brokers know the backup."""
        self._backup(1, "create", "nightly")
        self._backup(2, "verify", "nightly")

    def fail_verification(self):
        max((path for path in self.bucket.rglob("*") if path.is_file()), key=lambda path: path.stat().st_size).unlink()
        assert self._backup(1, "verify", "nightly", check=False).returncode != 0

    def delete_backup(self):
        self._backup(1, "delete", "nightly", "--yes")

    def fill_tiered(self):
        configs = [{"Name": name, "Value": value} for name, value in TIERED.items()]
        topic = {"Name": "tiered", "NumPartitions": 1, "ReplicationFactor": 1, "Configs": configs}
        assert not tell(self.first, "CreateTopics", 4, Topics=[topic], timeoutMs=60000)["Topics"][0]["ErrorCode"]
        produce(self.first, "tiered", "".join(f"{'needle' if number == 3 else 'hay'} {FILLER}\n" for number in range(5000)))
        query = [{"Name": "tiered", "Partitions": [{"PartitionIndex": 0, "Timestamp": EARLIEST_LOCAL}]}]

        def local_start():
            return tell(self._leader("tiered"), "ListOffsets", 8, ReplicaId=-1, Topics=query)["Topics"][0]["Partitions"][0]["Offset"]
        wait_until(lambda: local_start() > 2000, 60, "the first segments are only in the store")

    def remove_store(self):
        self.bucket.rename(self.bucket.with_name("moved"))
        produce(self.first, "tiered", f"{FILLER}\n" * 3000)

    def flood(self):
        produce(self.first, "busy", ("wanted|new\n" + f"other|{FILLER}\n" * 10000) * 6, "-K|")

    def flood_with_matches(self):
        produce(self.first, "busy", "wanted|more\n" * 900, "-K|")

    def recreate_topic(self):
        assert not tell(self.first, "DeleteTopics", 3, TopicNames=["reborn"], TimeoutMs=60000)["Responses"][0]["ErrorCode"]
        create_topics(self.first, ["reborn"])
        produce(self.first, "reborn", "second life\n")

    def _move_coordinator(self):
        target = self._leader("__consumer_offsets").node_id % 3 + 1
        replicas = sorted(self.cluster.nodes, key=lambda node_id: node_id != target)
        tell(self.first, "AlterPartitionReassignments", 0,
             Topics=[{"Name": "__consumer_offsets", "Partitions": [{"PartitionIndex": 0, "Replicas": replicas}]}])

        def is_elected():
            tell(self.first, "ElectLeaders", 1, TopicPartitions=[{"Topic": "__consumer_offsets", "Partitions": [0]}], TimeoutMs=20000)
            return self._leader("__consumer_offsets").node_id == target
        wait_until(is_elected, 60, "the coordinator has moved")
        self.moves += 1

    def start_moving_coordinator(self):
        stopped = threading.Event()

        def keep_moving():
            while not stopped.wait(0.1):
                self._move_coordinator()
        thread = threading.Thread(target=keep_moving)
        thread.start()
        self.moving.callback(thread.join)
        self.moving.callback(stopped.set)

    def count_moves(self):
        return self.moves

    def stop_moving_coordinator(self):
        self.moving.close()

    def lose_quorum(self):
        """Returns the IDs of the killed brokers."""
        controller = self.cluster.leader()
        victims = [controller, self.cluster.nodes[controller.node_id % 3 + 1]]
        for node in victims:
            node.kill()
        return sorted(node.node_id for node in victims)


def run_stage(stack, directory, _stages, browse):
    incidents = Incidents(stack, directory)
    console = Console(incidents.cluster.bootstrap, incidents.cluster.nodes, "--access", "read-write", "--name", "demo",
                      *admin_url(incidents.first))
    stack.callback(console.stop)
    browse("incidents", console, "incident_views.js", incidents)
