#!/usr/bin/env python3
"""Raises, reverts, raises again and removes a topic's replication factor, min ISR and partition count under each deployment tool.

A producer with acks=all writes throughout. It must make progress in each state, see no failed send, and lose no record.
"""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import yaml

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from flux_test import FLUX, create_flux_object, request_reconcile
from git_server import GitServer
from gitops import CHART, EXAMPLES, helm
from history_test import HELM_4
from kubernetes import ROOT, NamespaceTest, condition, kubectl, wait_until
from kubernetes_load import IS_OUR_NODE, PodWriter, client_pod, start_optional_part

SECONDS = 300
TOPIC = ("kafkatopic", "demo.orders")
FIRST = {"partitions": 2, "replicationFactor": 1, "config": {"retention.ms": 604800000}}
on_our_node = unittest.skipUnless(IS_OUR_NODE, "not a cluster of tests/e2e/cluster")


class Reverts:
    """A subclass implements deploy(), which starts to apply `values_file`."""

    def setUp(self):
        super().setUp()
        self.repository = self.enterContext(GitServer())
        self.values_file = self.repository.path / "argocd/kafka/values.yaml"
        self.values_file.parent.mkdir(parents=True)
        # At this rate, no copy finishes.
        self.cluster = {"replicas": 3, "storage": {"size": "1Gi"}, "balancing": {"bytesPerSecond": "1Ki"}}
        self.history, self.writer = [], None

    def roll_back(self):
        self.deploy()

    def commit(self, topic, reason, expected, deploy=None):
        """`expected` is the partition count, the number of replicas including new ones, and the min ISR."""
        self.history.append(topic)
        self.values_file.write_text(json.dumps({"cluster": {"name": "demo", "spec": self.cluster}, "topics": {"orders": topic}}))
        (deploy or self.deploy)()

        def is_reached():
            resource = self.get(*TOPIC)
            fields = {"deletionPolicy": "Retain"} | dict.fromkeys((*FIRST, "minInSyncReplicas")) | topic
            return (resource and all(resource["spec"].get(name) == value for name, value in fields.items())
                    and condition(resource, "Ready").get("reason") == reason and self.settings() == expected)
        wait_until(is_reached, SECONDS, lambda: f"{topic} is {reason} with {expected}: {self.get(*TOPIC)}\n{self.describe('orders')}")
        if self.writer:
            self.writer.wait_more(20, FIRST["partitions"])

    def revert(self, reason, expected):
        self.commit(self.history[-2], reason, expected, self.roll_back)

    def settings(self):
        text = self.describe("orders")
        replicas = [len(ids.split(",")) for ids in re.findall(r"\tReplicas: (\S+)", text)]
        return len(replicas), *set(replicas), *map(int, re.findall(r"min\.insync\.replicas=(\d+)", text))

    def start_writer(self):
        self.wait_ready("kafkacluster", "demo")
        backlog = "".join(f"{number}\t{os.urandom(50_000).hex()}\n" for number in range(200))
        self.in_pod("/opt/kafka/bin/kafka-console-producer.sh --topic orders --property parse.key=true", stdin=backlog)
        directory = self.enterContext(tempfile.TemporaryDirectory())
        kubectl("label", "--overwrite", "namespace", self.namespace, "pod-security.kubernetes.io/enforce=privileged")
        self.apply(client_pod(directory))
        self.wait_ready("pod", "client")
        self.writer = PodWriter(self.namespace, self.get("kafkacluster", "demo")["status"]["bootstrapServers"], "orders", directory)
        self.addCleanup(self.writer.kill)
        self.writer.wait_more(20, FIRST["partitions"])

    def change_replicas(self):
        self.commit(FIRST | {"replicationFactor": 3, "minInSyncReplicas": 2}, "Reassigning", (2, 3, 1))
        self.revert("Synced", (2, 1, 2))
        self.revert("Reassigning", (2, 3, 1))
        unspecified = {"partitions": 2, "config": FIRST["config"]}
        self.commit(unspecified, "Reassigning", (2, 3, 1))
        del self.cluster["balancing"]
        self.commit(unspecified, "Synced", (2, 3, 2))
        self.commit(unspecified | {"minInSyncReplicas": 3}, "Synced", (2, 3, 3))
        self.revert("Synced", (2, 3, 2))

    def change_partitions(self):
        self.commit({"partitions": 4, "deletionPolicy": "Delete", "config": {"retention.ms": 6000000}}, "Synced", (4, 3, 2))
        self.revert("NotSupported", (4, 3, 2))
        self.assertIn("retention.ms=604800000", self.describe("orders"))
        self.check_health("Degraded")
        self.commit(FIRST, "NotSupported", (4, 1, 2))
        self.commit({"partitions": 6, "replicationFactor": 3}, "Synced", (6, 3, 2))
        self.commit({}, "Synced", (6, 3, 2))
        self.check_health("Healthy")

    def check_health(self, expected):
        self.assertEqual(condition(self.get(*TOPIC), "Stalled")["status"], str(expected == "Degraded"))

    def test_no_edit_or_revert_stops_the_producer(self):
        self.commit(FIRST, "Synced", (2, 1, 2))
        self.start_writer()
        pods = self.uids()
        self.change_replicas()
        self.change_partitions()
        self.assertNotIn("NOT_ENOUGH_REPLICAS", self.writer.log_tail(1_000_000))
        self.writer.stop()
        self.assertEqual(self.writer.failed, [])
        stored = self.in_pod("/opt/kafka/bin/kafka-console-consumer.sh --topic orders --from-beginning --timeout-ms 5000",
                             check=False).stdout
        self.assertEqual({value for value, _, _ in self.writer.acked} - set(stored.split()), set())
        self.assertEqual(self.uids(), pods)


@on_our_node
class Helm3Test(Reverts, NamespaceTest):
    program = "helm"

    def helm(self, *arguments):
        subprocess.run([self.program, "-n", self.namespace, *arguments], check=True, stdout=subprocess.DEVNULL, timeout=SECONDS)

    def deploy(self):
        self.helm("upgrade", "--install", "demo", CHART, "-f", self.values_file)

    def roll_back(self):
        self.helm("rollback", "demo")


class Helm4Test(Helm3Test):
    program = HELM_4

    @classmethod
    def setUpClass(cls):
        subprocess.run([ROOT / "tests/e2e/cluster", "build-helm4"], check=True)


@on_our_node
class FluxRevertsTest(Reverts, NamespaceTest):
    def setUp(self):
        super().setUp()
        for part in ("source-controller", "kustomize-controller"):
            start_optional_part(type(self), part)
        (self.repository.path / "rendered").mkdir()
        self.addCleanup(kubectl, "delete", "namespace", FLUX, "--timeout=110s")
        kubectl("create", "namespace", FLUX)
        create_flux_object("source", "GitRepository", FLUX, {"interval": "10m", "url": self.repository.url, "ref": {"branch": "main"}})
        create_flux_object("kustomize", "Kustomization", "kafka", {
            "interval": "10m", "path": "./rendered", "prune": True, "wait": True,
            "targetNamespace": self.namespace, "sourceRef": {"kind": "GitRepository", "name": FLUX}})

    def deploy(self):
        manifests = helm("template", "demo", CHART, "-n", self.namespace, "--skip-tests", "-f", self.values_file).stdout
        (self.repository.path / "rendered/kafka.yaml").write_text(manifests)
        self.repository.commit("Change the values")
        request_reconcile("gitrepository", FLUX)


@on_our_node
class ArgoCdTest(Reverts, NamespaceTest):
    """Uses the Application and the health checks of manifests/examples/gitops/argocd."""

    def setUp(self):
        super().setUp()
        for part in ("redis", "argocd-repo-server", "argocd-controller"):
            start_optional_part(type(self), part)
        shutil.copytree(ROOT / "charts", self.repository.path / "charts")
        application = yaml.safe_load((EXAMPLES / "argocd/apps/kafka.yaml").read_text())
        application["spec"]["source"]["repoURL"] = self.repository.path.as_uri()
        application["spec"]["destination"]["namespace"] = self.namespace
        kubectl("create", "-f", "-", stdin=json.dumps(application))
        self.addCleanup(kubectl, "-n", "argocd", "delete", "application", "kafka")

    @staticmethod
    def status():
        return json.loads(kubectl("-n", "argocd", "get", "application", "kafka", "-o", "json").stdout).get("status", {})

    def deploy(self):
        revision = self.repository.commit("Change the values")

        def is_synced():
            sync = self.status().get("sync", {})
            if sync.get("revision") != revision:
                kubectl("-n", "argocd", "annotate", "--overwrite", "application", "kafka", "argocd.argoproj.io/refresh=normal")
            return (sync.get("revision"), sync.get("status")) == (revision, "Synced")
        wait_until(is_synced, SECONDS, self.status)

    def check_health(self, expected):
        wait_until(lambda: self.status()["health"]["status"] == expected, SECONDS, self.status)


if __name__ == "__main__":
    unittest.main(verbosity=2)
