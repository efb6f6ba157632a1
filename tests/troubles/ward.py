"""What the troubles share: clusters, clients that speak the protocol by hand, and the doctor.

A trouble waits until it is there by other means than the doctor, who is then asked once.
"""
import json
import os
import pathlib
import subprocess
import tempfile
import threading
import unittest

import kafka_schema
import kafka_wire
from cluster import Cluster
from console import Console
from penstock import BIN, run, wait_until

COMBINED = "broker,controller"
PATIENCE = 3  # Seconds.
SECONDS = 60


def ask(node, api, version, client="test", **values):
    with kafka_wire.Connection(node.port) as connection:
        connection.socket.settimeout(SECONDS)
        answer = connection.ask(kafka_schema.encode_request(api, version, values, client=client))
    return kafka_schema.decode_response(api, version, answer)[1]


def records(count, size=10, **options):
    return kafka_wire.batch(b"".join(kafka_wire.record(i, value=bytes(size)) for i in range(count)), count, **options)


class Ward(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))

    def prepare(self, roles=1, overrides=None, **options):
        """`roles`: as a Cluster has them, or a number of nodes that have both."""
        roles = dict.fromkeys(range(1, roles + 1), COMBINED) if isinstance(roles, int) else roles
        replicas = str(min(3, sum("broker" in role for role in roles.values())))
        self.cluster = Cluster(self.directory, roles, {
            "offsets.topic.replication.factor": replicas, "transaction.state.log.replication.factor": replicas,
            "transaction.state.log.min.isr": "1", "transaction.state.log.num.partitions": "3", **(overrides or {})}, **options)
        self.addCleanup(self.cluster.kill)
        self.nodes = self.cluster.nodes
        self.node = next(node for node in self.nodes.values() if "broker" in node.roles)
        return self.cluster

    def start(self, roles=1, overrides=None):
        self.prepare(roles, overrides).start()

    def tool(self, name, *arguments, **options):
        return run([BIN / name, "--bootstrap-server", self.node.bootstrap, *arguments], **options).stdout

    def create(self, topic, assignment, *configs):
        """`assignment`: "1:2,2:1" for two partitions on two brokers."""
        self.tool("kafka-topics.sh", "--create", "--topic", topic, "--replica-assignment", assignment,
                  *[word for config in configs for word in ("--config", config)])
        wait_until(lambda: self.partitions(topic), SECONDS, f"topic {topic} is known")

    def partitions(self, topic):
        rows = ask(self.node, "Metadata", 4, Topics=[{"Name": topic}], AllowAutoTopicCreation=False)["Topics"][0]["Partitions"]
        return sorted(rows, key=lambda row: row["PartitionIndex"])

    def wait_for_isr(self, topic, *isr):
        wait_until(lambda: all(sorted(row["IsrNodes"]) == list(isr) for row in self.partitions(topic)), SECONDS,
                   f"the replicas of {topic} in sync are {isr}")

    def write(self, topic, partition, batch, node=None, client="test", acks=-1, **values):
        def is_written():
            answer = ask(node or self.node, "Produce", 7, client, Acks=acks, TimeoutMs=5000, **values,
                         TopicData=[{"Name": topic, "PartitionData": [{"Index": partition, "Records": batch}]}])
            return answer["Responses"][0]["PartitionResponses"][0]["ErrorCode"] == 0
        wait_until(is_written, SECONDS, f"{topic}-{partition} takes records")

    def keep_doing(self, work, pause=0.1):
        """Until the test is over."""
        is_over = threading.Event()

        def loop():
            while not is_over.wait(pause):
                work()
        work()
        thread = threading.Thread(target=loop)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(is_over.set)

    def spawn(self, *command):
        process = subprocess.Popen([str(word) for word in command], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def environment(self):
        """No Kubernetes of this machine is in sight."""
        return {"PATH": f"{BIN}:{os.environ['PATH']}", "HOME": str(self.directory), "PENSTOCK_HOME": str(self.directory),
                **{name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}}

    def doctor(self, *arguments, at=None, patience=PATIENCE):
        address = ["--bootstrap-server", at or self.node.bootstrap] if at != "" else []
        done = subprocess.run([BIN / "penstock", "doctor", "-o", "json", "--patience", str(patience), *address, *map(str, arguments)],
                              capture_output=True, text=True, timeout=180, env=self.environment())
        self.assertTrue(done.stdout, done.stderr)
        report = json.loads(done.stdout)
        self.assertEqual(done.returncode, {"healthy": 0, "unknown": 1, "critical": 2, "warning": 3}[report["verdict"]])
        self.examined = address[1:], arguments
        return report

    def expect_in_console(self, finding, report):
        """The console, with the doctor's address and login, must show the same finding, or an error if no broker answers."""
        address, arguments = self.examined
        if not address:
            return  # The doctor has read Kubernetes, and the console shows only the operator's conditions of that.
        console = Console(address[0], {}, *(arguments if "--command-config" in arguments else ()), stderr=subprocess.DEVNULL)
        try:
            def shown():
                status, found = console.call("findings")
                return status == 200 and any(one["reason"] == finding["reason"] for one in found["findings"])
            if report["brokers"] == 0:
                status, cluster = console.call("cluster")
                self.assertTrue(status != 200 and cluster["error"], cluster)
                return
            wait_until(shown, 2 * SECONDS, f"the console shows {finding['reason']}")
            status, cluster = console.call("cluster")
            if status == 200 and cluster["verdict"]["level"] == "healthy":
                self.assertEqual(cluster["verdict"]["statements"], report["state"])
        finally:
            console.stop()

    def expect(self, reason, subject, *effects, report=None):
        """The first finding, which is given back; `effects` are the reasons of what is told to come of it."""
        report = report or self.doctor()
        shown = json.dumps(report, indent=1)
        self.assertTrue(report["findings"], shown)
        first = report["findings"][0]
        self.assertEqual((first["reason"], first["subject"]), (reason, subject), shown)
        self.assertLessEqual(set(effects), {one["reason"] for one in report["findings"] if 1 in one["causes"]}, shown)
        for finding in report["findings"]:
            self.assertTrue(finding["evidence"] and finding["remedies"], shown)
        print(f"\n    {first['summary']}: {first['evidence'][0]}", end=" ... ", flush=True)
        self.expect_in_console(first, report)
        return first

    def mend(self, finding, remedy=0, change=("", "")):
        """Types what it says."""
        command = finding["remedies"][remedy]["command"].replace(*change)
        done = subprocess.run(["bash", "-c", command], capture_output=True, text=True, timeout=SECONDS, env=self.environment())
        self.assertEqual(done.returncode, 0, f"{command}\n{done.stdout}{done.stderr}")
        return done.stdout

    def expect_nothing(self, report=None):
        self.assertEqual((report or self.doctor())["findings"], [])


class Member:
    """Of a classic group, on a broker that is the only one. It stays for five minutes without a heartbeat."""

    def __init__(self, node, group, client="worker"):
        self.node, self.group, self.client, self.id, self.generation = node, group, client, "", -1
        wait_until(lambda: ask(node, "FindCoordinator", 1, Key=group)["ErrorCode"] == 0, SECONDS, "the group has a coordinator")

    def joining(self):
        return {"GroupId": self.group, "SessionTimeoutMs": 300_000, "RebalanceTimeoutMs": 300_000, "ProtocolType": "consumer",
                "Protocols": [{"Name": "range", "Metadata": bytes(10)}]}

    def hold(self, topic, partition=0):
        def join():
            answer = ask(self.node, "JoinGroup", 3, self.client, **self.joining())
            return answer["ErrorCode"] == 0 and answer
        answer = wait_until(join, SECONDS, "the member has joined")
        self.id, self.generation, self.where = answer["MemberId"], answer["GenerationId"], (topic, partition)
        topics = kafka_wire.array([kafka_wire.string(topic) + kafka_wire.array([kafka_wire.int32(partition)])])
        ask(self.node, "SyncGroup", 1, GroupId=self.group, GenerationId=self.generation, MemberId=self.id,
            Assignments=[{"MemberId": self.id, "Assignment": kafka_wire.int16(0) + topics + kafka_wire.data(None)}])
        return self

    def commit(self, offset):
        topic, partition = self.where
        answer = ask(self.node, "OffsetCommit", 5, GroupId=self.group, GenerationIdOrMemberEpoch=self.generation, MemberId=self.id,
                     Topics=[{"Name": topic, "Partitions": [{"PartitionIndex": partition, "CommittedOffset": offset}]}])
        assert answer["Topics"][0]["Partitions"][0]["ErrorCode"] == 0, answer
        return self

    def leave(self):
        ask(self.node, "LeaveGroup", 1, GroupId=self.group, MemberId=self.id)


def committed(node, group):
    """The sum of its offsets."""
    topics = ask(node, "OffsetFetch", 3, GroupId=group, Topics=None)["Topics"]
    return sum(one["CommittedOffset"] for topic in topics for one in topic["Partitions"])
