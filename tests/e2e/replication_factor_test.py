#!/usr/bin/env python3
"""A busy topic of a secured cluster goes from two replicas to three, through a rolling restart and a leader kill."""
import base64
import pathlib
import re
import shlex
import sys
import tempfile
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from kubernetes import CLUSTER, TOPIC, NamespaceTest, condition, wait_until
from kubernetes_load import HAS_JAVA, IS_OUR_NODE, BrokerWatch, PodWriter, ctr, make_client
from placement import find_throttles

SECONDS = 600
PARTITIONS = 3
BULK_RECORDS = 3000
BULK_RECORD_BYTES = 10_000
# The producer writes faster than this limit, so the copies run until the test removes it.
SECURED = """\
  balancing: {bytesPerSecond: 1Ki}
  listeners:
  - {name: tls, port: 9094, tls: {}, authentication: [{type: ScramSha512}]}
  authorization: {type: Simple}
"""
USER = """\
apiVersion: penstock.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  clusterRef: {name: demo}
  authentication: {type: ScramSha512}
  authorization:
    acls:
    - {resource: {type: Topic, name: test}, operations: [Read, Write]}
    - {resource: {type: Topic, name: "*"}, operations: [Describe, DescribeConfigs]}
    - {resource: {type: Group, name: "*"}, operations: [Read]}
    - {resource: {type: Cluster}, operations: [Describe, DescribeConfigs]}
"""


@unittest.skipUnless(IS_OUR_NODE, "not a cluster of tests/e2e/cluster")
@unittest.skipUnless(HAS_JAVA, "Kafka's jars are not there: scripts/test --ci fetches them")
class ReplicationFactorTest(NamespaceTest):
    def setUp(self):
        super().setUp()
        self.start_cluster(topic=False, manifest=CLUSTER + SECURED)
        self.apply(TOPIC + "  replicationFactor: 2\n  minInSyncReplicas: 1\n---\n" + USER)
        self.wait_ready("kafkatopic", "test")
        self.wait_ready("kafkauser", "app")
        secret = self.get("secret", "app")["data"]
        self.bootstrap = base64.b64decode(secret["bootstrap.servers"]).decode()
        self.properties = base64.b64decode(secret["client.properties"]).decode()
        self.tool("kafka-console-producer", "--topic test --batch-size 16384 --property parse.key=true",
                  stdin="".join(f"{key}\t{'x' * BULK_RECORD_BYTES}\n" for key in range(BULK_RECORDS)))
        self.watch = BrokerWatch(self)
        self.addCleanup(self.watch.stop)
        directory = self.enterContext(tempfile.TemporaryDirectory())
        pathlib.Path(directory).chmod(0o755)

        class SecuredWriter(PodWriter):
            settings = self.properties + PodWriter.settings

        self.writer = SecuredWriter(make_client(self, directory), self.bootstrap, "test", directory)
        self.addCleanup(self.writer.kill)
        self.writer.wait_more(100, PARTITIONS)

    def tool(self, name, *arguments, stdin=None):
        connection = f"--bootstrap-server {self.bootstrap} --command-config <(printf %s {shlex.quote(self.properties)})"
        return self.in_pod(" ".join([f"/opt/kafka/bin/{name}.sh", connection, *arguments]), stdin=stdin).stdout

    def describe(self, topic):
        return self.tool("kafka-topics", "--describe --topic", topic)

    def progress(self):
        return self.get("kafkatopic", "test")["status"].get("reassignment", {})

    def report(self):
        messages = [condition(self.get(*resource), "Ready").get("message", "")
                    for resource in (("kafkacluster", "demo"), ("kafkatopic", "test"))]
        return self.kubectl("get", "kafkacluster,kafkatopic").stdout + "\n".join(messages)

    def check_still_copying(self):
        wait_until(lambda: self.watch.is_whole(3), SECONDS, self.report)
        self.wait_ready("kafkacluster", "demo", SECONDS)
        self.writer.wait_more(100, PARTITIONS)
        self.assertEqual(self.tool("kafka-reassign-partitions", "--list").count("adding:"), PARTITIONS)
        print(self.report(), flush=True)

    def restart_all(self):
        before = set(self.uids().values())
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        self.kubectl("annotate", "kafkacluster", "demo", f"kubectl.kubernetes.io/restartedAt={now}")
        wait_until(lambda: len(set(self.uids().values()) - before) == 3, SECONDS, self.report)

    def kill_leader(self):
        pod = "demo-" + re.search(r"Leader: (\d+)", self.describe("test")).group(1)

        def container():
            return self.get("pod", pod)["status"]["containerStatuses"][0]
        killed = container()
        ctr("task", "kill", "-s", "9", killed["containerID"].removeprefix("containerd://"))
        wait_until(lambda: container()["restartCount"] > killed["restartCount"], SECONDS, f"{pod} restarts")
        self.wait_ready("pod", pod, SECONDS)

    def check_records(self):
        self.writer.stop()
        self.assertEqual(self.writer.failed, [])
        lines = self.tool("kafka-console-consumer", "--topic test --from-beginning --timeout-ms 10000",
                          "--property print.partition=true --property print.offset=true").splitlines()
        stored = [(value, int(partition.removeprefix("Partition:")), int(offset.removeprefix("Offset:")))
                  for partition, offset, value in (line.split("\t") for line in lines)]
        self.assertEqual(set(self.writer.acked) - set(stored), set())
        self.assertEqual(len(stored), BULK_RECORDS + len(self.writer.acked))

    def test_two_replicas_become_three_without_a_failed_send(self):
        began = time.time()
        self.patch("kafkatopic", "test", {"replicationFactor": 3, "minInSyncReplicas": 2})
        wait_until(lambda: self.progress().get("requiredBytesPerSecond"), SECONDS, self.report)
        self.assertRegex(self.kubectl("get", "kafkatopic").stdout, r"B of [\d.]+ MiB, .*B/s")
        self.restart_all()
        self.check_still_copying()
        self.kill_leader()
        self.check_still_copying()

        self.patch("kafkacluster", "demo", {"balancing": {"bytesPerSecond": None}})
        self.wait_ready("kafkatopic", "test", SECONDS)
        described = self.describe("test")
        self.assertEqual(len(re.findall(r"Isr: \d,\d,\d", described)), PARTITIONS, described)
        self.assertIn("min.insync.replicas=2", described)
        wait_until(lambda: not find_throttles(self.tool), SECONDS, "the throttle is removed")
        self.writer.wait_more(100, PARTITIONS)
        self.check_records()
        print(f"{len(self.writer.acked)} records were acknowledged, and the producer's longest pause was "
              f"{self.writer.longest_pause(began):.2f} s", flush=True)


if __name__ == "__main__":
    unittest.main(verbosity=2)
