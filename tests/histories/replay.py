#!/usr/bin/env python3
"""Runs the histories in scripts/ against the real operator and real brokers, which must reach the model's state at each `settle`."""
import json
import re
import sys
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/integration/mirror")
from cluster import Cluster
from local_cluster import ROOT, LocalClusterTest
from mirror_sites import QUICK_MIRROR, SMALL, WAIT_SECONDS, Side, admin, ck, replicated, results
from penstock import BIN, run, wait_until

RESOURCES = "/apis/penstock.dev/v1alpha1/namespaces/default/"
CORE = "/api/v1/namespaces/default/"
KINDS = ["KafkaCluster", *sorted({re.search(r"(?m)^    kind: (\w+)", crd.read_text())[1] for crd in (ROOT / "crds").glob("*.yaml")}
                                 - {"KafkaCluster"})]
CLUSTER = "KafkaCluster/demo"
PADDING = "-" * 500_000
SOURCE_TOPICS = ("orders", "payments")


def path_of(key):
    kind, name = key.split("/")
    return f"{RESOURCES}{kind.lower()}s/{name}".rstrip("/")


class ReplayTest(LocalClusterTest):
    starts_empty = True
    operator_options = ()

    def setUp(self):
        super().setUp()
        cluster = Cluster(self.home / "source", {1: "broker,controller"}, {**SMALL, **replicated(1)})
        self.addCleanup(cluster.kill)
        cluster.start()
        self.source = Side(cluster.bootstrap)
        for topic in SOURCE_TOPICS:
            self.source.create(topic, 2)
        self.specs, self.last_record, self.is_slow = {}, 0, False

    def live(self):
        return {f"{kind}/{one['metadata']['name']}": one for kind in KINDS for one in self.api(path_of(f"{kind}/"))["items"]}

    def delete(self, keys):
        for key in sorted(keys, key=lambda key: key != CLUSTER):
            self.api(path_of(key), "DELETE")
        wait_until(lambda: not self.live().keys() & keys, WAIT_SECONDS, f"{keys} are deleted")
        if CLUSTER in keys:
            wait_until(lambda: not self.api(CORE + "pods")["items"], WAIT_SECONDS, "the broker has stopped")
        self.specs = {key: spec for key, spec in self.specs.items() if key not in keys}

    def sync(self, specs):
        real_fields = {"KafkaCluster": {"objectStorage": {"directory": {}}, "config": QUICK_MIRROR},
                       "KafkaMirror": {"source": {"bootstrapServers": self.source.bootstrap}}}
        # The cluster comes last, so that the operator sees all resources before it can reach a broker, as in the model.
        for key in sorted(specs, key=lambda key: key == CLUSTER):
            kind, name = key.split("/")
            if specs[key] != self.specs.get(key):
                manifest = {"apiVersion": "penstock.dev/v1alpha1", "kind": kind, "metadata": {"name": name},
                            "spec": specs[key] | real_fields.get(kind, {})}
                (self.home / "resource.json").write_text(json.dumps(manifest))
                run([BIN / "penstock", "apply", "-f", self.home / "resource.json", "--kubeconfig", self.home / "kubeconfig"])
        self.delete(self.specs.keys() - specs.keys())
        self.specs = specs

    def reasons(self):
        reasons = {}
        for key, resource in self.live().items():
            ready = next(one for one in resource["status"]["conditions"] if one["type"] == "Ready")
            reasons[key] = ready.get("observedGeneration") == resource["metadata"]["generation"] and ready["reason"]
        return reasons

    def observe_kafka(self, state):
        side, topics, settings = Side(self.bootstrap), {}, {}
        for name, topic in side.admin.list_topics(timeout=WAIT_SECONDS).topics.items():
            if not name.startswith("__"):
                configs = results(side.admin.describe_configs([admin.ConfigResource("topic", name)]))[0]
                lines = sorted((line.split() for line in side.read(name) if PADDING not in line), key=lambda words: int(words[1]))
                topics[name] = {"records": [int(words[-1]) for words in lines], "partitions": len(topic.partitions),
                                "readOnly": "penstock.read.only" in configs, "held": "penstock.retention.hold" in configs}
                if name in state["settings"]:
                    own = {key: one.value for key, one in configs.items() if one.source == admin.ConfigSource.DYNAMIC_TOPIC_CONFIG.value}
                    settings[name] = {"replicas": [len(one.replicas) for _, one in sorted(topic.partitions.items())],
                                      **{key: own.get(key, "") for key in ("min.insync.replicas", "retention.ms")}}
        defaults = run([BIN / "kafka-configs", "--bootstrap-server", self.bootstrap, "--describe", "--broker-defaults"]).stdout
        mirrors = re.findall(r'(?m)^ *penstock\.mirror\.spec\.(\w+)=.*?"paused":(\w+)', defaults)
        return {"topics": topics, "settings": settings, "pausedMirrors": {name: json.loads(paused) for name, paused in mirrors}}

    def settle(self, state):
        names = ("reasons", "topics", "settings", "pausedMirrors") if CLUSTER in self.specs else ("reasons",)
        expected = {name: state[name] for name in names}
        seen = {}

        def matches():
            seen.clear()
            # A change triggers a reconcile, which spares the test the operator's polling intervals.
            for key in self.specs:
                if key.startswith(("KafkaMirror/", "KafkaTopic/")):
                    self.api(path_of(key), "PATCH", {"metadata": {"annotations": {"polled": str(int(time.monotonic() * 2))}}})
            seen["reasons"] = self.reasons()
            if seen["reasons"] == expected["reasons"] and CLUSTER in self.specs:
                try:
                    seen.update(self.observe_kafka(state))
                except (ck.KafkaException, AssertionError) as error:  # A topic can be deleted while it is read.
                    seen["error"] = str(error)
            return seen == expected
        try:
            wait_until(matches, WAIT_SECONDS, "the cluster matches the model")
        except AssertionError as error:
            self.assertEqual(seen, expected, f"{error}: {self.status()}\n{self.logs()}")

    def slow_copies(self, is_slow):
        self.is_slow = is_slow
        self.api(path_of(CLUSTER), "PATCH", {"spec": {"balancing": {"bytesPerSecond": "1Ki" if is_slow else None}}})

    def act(self, verb, arguments, state):
        self.assertNotIn(verb, ("alter", "crash", "evict", "forget", "override", "racks", "recover", "wait"),
                         "Only the model can run this step.")
        if verb == "settle":
            if self.is_slow:
                self.slow_copies(False)
            self.settle(state)
        elif verb == "reconcile":
            self.assertTrue(self.is_slow, "The state would not last.")
            self.settle(state)
        elif verb == "slow":
            self.slow_copies(True)
            for name, topic in state["topics"].items():
                for partition in range(topic["partitions"]):
                    Side(self.bootstrap).write(name, 8, partition, PADDING)
        elif verb == "produce":
            self.last_record += 1
            for topic in SOURCE_TOPICS:
                self.assertEqual(self.source.try_write(topic, [str(-self.last_record)]), [])
            for name, topic in state["topics"].items():
                self.assertEqual(bool(Side(self.bootstrap).try_write(name, [str(self.last_record)])), topic["readOnly"])
        elif verb == "create":
            Side(self.bootstrap).create(arguments[0], int(arguments[1]))
        elif verb == "delete":
            run([BIN / "penstock", "topics", "delete", arguments[0], "--yes", "--bootstrap-server", self.bootstrap])
        elif verb == "recreate":
            self.delete(set(arguments))
        elif verb == "rebuild":
            self.delete(set(self.specs))
            self.api(CORE + "persistentvolumeclaims/data-demo-0", "DELETE")
            wait_until(lambda: not self.api(CORE + "persistentvolumeclaims")["items"], WAIT_SECONDS, "the PVC is deleted")

    def replay(self, script):
        for line in run([BIN / "histories", "--trace", script]).stdout.splitlines():
            entry = json.loads(line)
            print(*entry["step"], flush=True)
            self.act(entry["step"][0], entry["step"][1:], entry["state"])
            self.sync(entry["state"]["specs"])
        if script.stem == "cutover":
            wait_until(lambda: "not copied again: orders" in str(self.live()["KafkaMirror/old"]), WAIT_SECONDS, "the mirror warns")


for path in (ROOT / "tests/histories/scripts").glob("*.txt"):
    setattr(ReplayTest, f"test_{path.stem}", lambda self, script=path: self.replay(script))

if __name__ == "__main__":
    unittest.main(verbosity=2)
