#!/usr/bin/env python3
"""Brokers in several zones. There is one node here, so where pods go is seen with nodes that exist for the scheduler only; and where
replicas go with pods that have the label of a zone, as Kubernetes gives it to them from 1.35 on."""
import collections
import json
import re
import sys
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from kubernetes import CLUSTER, ONE_BROKER, READY_SECONDS, NamespaceTest, kubectl, wait_until  # noqa: E402

ZONE = "topology.kubernetes.io/zone"
OURS = "penstock.dev/e2e"
SIZE = {"storage": "10Gi"}


def node(name, zone, test):
    return {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": {
        ZONE: zone, "kubernetes.io/hostname": name, OURS: test}}}


def node_status():
    room = {"cpu": "8", "memory": "32Gi", "pods": "110"}
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    return {"status": {"capacity": room, "allocatable": room, "conditions": [
        {"type": "Ready", "status": "True", "reason": "None", "lastHeartbeatTime": now, "lastTransitionTime": now}]}}


def volume(name, test):
    return {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name, "labels": {OURS: test}}, "spec": {
        "capacity": SIZE, "accessModes": ["ReadWriteOnce"], "storageClassName": test, "hostPath": {"path": "/nowhere"},
        "persistentVolumeReclaimPolicy": "Retain"}}


class ZonesTest(NamespaceTest):
    def make_world(self, nodes):
        """`nodes`: their zones by name. Volumes go with pods wherever these go."""
        selector = ["-l", f"{OURS}={self.namespace}"]
        self.addCleanup(kubectl, "delete", "node,pv,storageclass", *selector)
        things = [node(name, zone, self.namespace) for name, zone in nodes.items()]
        things += [volume(f"{self.namespace}-{i}", self.namespace) for i in range(len(nodes))]
        things.append({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "kubernetes.io/no-provisioner",
                       "metadata": {"name": self.namespace, "labels": {OURS: self.namespace}},
                       "volumeBindingMode": "WaitForFirstConsumer"})
        kubectl("apply", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": things}))
        for name in nodes:
            kubectl("patch", "node", name, "--subresource=status", "-p", json.dumps(node_status()))

    def let_go(self):
        """Nobody on those nodes ends a pod."""
        self.kubectl("delete", "kafkacluster", "demo", "--timeout=60s")
        self.wait_gone("statefulset", "demo")
        self.kubectl("delete", "pod", "--all", "--force", "--grace-period=0")
        self.kubectl("delete", "pvc", "--all")

    def test_pods_are_spread_over_zones_and_so_are_the_voters(self):
        zones = {f"{self.namespace}-{zone}{i}": zone for zone in "abc" for i in range(2)}
        self.make_world(zones)
        self.addCleanup(self.let_go)
        template = {"spec": {"nodeSelector": {OURS: self.namespace}}}
        self.apply(CLUSTER.replace("spec:", "spec:\n  replicas: 6\n  podTemplate: " + json.dumps(template)) +
                   f"    storageClassName: {self.namespace}\n")

        def places():
            pods = {pod["metadata"]["name"]: zones.get(pod["spec"].get("nodeName")) for pod in self.items("pod")}
            return pods if len(pods) == 6 and all(pods.values()) else None
        found = wait_until(places, 60, lambda: f"all have a node: {self.kubectl('get', 'pod,pvc', '-o', 'wide').stdout}")
        print(found, flush=True)
        self.assertEqual(set(collections.Counter(found.values()).values()), {2}, found)
        self.assertEqual({found[f"demo-{voter}"] for voter in range(3)}, set("abc"), found)

    def test_replicas_are_spread_over_racks(self):
        racks = {0: "a", 1: "a", 2: "b", 3: "b"}
        self.start_cluster(topic=False, manifest=CLUSTER.replace("spec:", f"spec:\n  replicas: 4\n  rack: {{topologyKey: {ZONE}}}"))
        before = self.uids()
        for broker, rack in racks.items():
            self.kubectl("label", "pod", f"demo-{broker}", f"{ZONE}={rack}")

        def told():
            return {one["id"]: one.get("rack") for one in self.get("kafkacluster", "demo")["status"]["brokers"]}
        wait_until(lambda: told() == racks, 60, lambda: f"the brokers have their racks: {told()}")
        self.topics_tool("--create", "--topic", "spread", "--partitions", "24", "--replication-factor", "2")
        replicas = re.findall(r"Replicas: (\d+),(\d+)", self.describe("spread"))
        self.assertEqual(len(replicas), 24)
        self.assertEqual([pair for pair in replicas if racks[int(pair[0])] == racks[int(pair[1])]], [])
        self.assertEqual(self.uids(), before)


class ClientZonesTest(NamespaceTest):
    def add_node(self, name, zone, *cidrs):
        """The Node has no kubelet, so it gets no pods."""
        added = {**node(f"{self.namespace}-{name}", zone, self.namespace), "spec": {"podCIDRs": cidrs}}
        kubectl("create", "-f", "-", stdin=json.dumps(added))

    def wait_for_ranges(self, *expected):
        def ranges():
            described = self.in_pod("/opt/kafka/bin/kafka-configs.sh --describe --entity-type brokers --entity-default").stdout
            found = re.search(r"penstock.client.zones=(\S+)", described)
            return set(found[1].split(",")) if found else set()
        wait_until(lambda: ranges() == set(expected), 2 * READY_SECONDS, lambda: f"the ranges are {expected}, but {ranges()}", 1)

    def test_the_ranges_follow_the_pod_cidrs_of_the_nodes(self):
        self.addCleanup(kubectl, "delete", "node", "-l", f"{OURS}={self.namespace}")
        self.add_node("a1", "a", "10.1.0.0/24")
        self.add_node("a2", "a", "10.1.1.0/24")
        self.add_node("b1", "b", "10.2.0.0/24", "fd00:2::/64")
        self.start_cluster(topic=False)
        before = self.uids()
        self.patch("kafkacluster", "demo", {"clientZones": {"fromPodCIDRs": True, "ranges": [{"cidr": "10.1.0.16/28", "zone": ""}]}})
        self.wait_for_ranges("10.1.0.0/23=a", "10.1.0.16/28=", "10.2.0.0/24=b", "fd00:2::/64=b")
        # The Node of tests/e2e/cluster has no pod CIDR.
        wait_until(lambda: self.get("kafkacluster", "demo")["status"].get("clientZones") ==
                   {"state": "Applied", "ranges": 4, "nodesWithoutRange": 1}, READY_SECONDS, "the status has the ranges")
        self.add_node("c1", "c", "10.3.0.0/24")
        kubectl("delete", "node", f"{self.namespace}-b1")
        self.wait_for_ranges("10.1.0.0/23=a", "10.1.0.16/28=", "10.3.0.0/24=c")
        self.patch("kafkacluster", "demo", {"clientZones": None})
        self.wait_for_ranges()
        self.assertEqual(self.uids(), before)

    def test_the_api_server_accepts_only_valid_cidrs(self):
        def apply(*cidrs):
            zones = json.dumps({"ranges": [{"cidr": cidr, "zone": "a"} for cidr in cidrs]})
            return self.apply(ONE_BROKER.replace("spec:", f"spec:\n  clientZones: {zones}"), "--dry-run=server", check=False)
        accepted = apply("0.0.0.0/0", "10.0.0.0/19", "10.0.0.1/32", "::/0", "fd00::/64", "2001:DB8:0:0:0:0:0:1/128")
        self.assertEqual((accepted.returncode, accepted.stderr), (0, ""))
        for cidr in ("10.0.0.0", "10.0.0.0/33", "10.0.0.256/24", "010.0.0.0/8", "fd00::/129", "zone-a"):
            with self.subTest(cidr):
                self.assertIn("spec.clientZones.ranges[0].cidr: Invalid value", apply(cidr).stderr)
        # These match the CRD's pattern, so only its format rejects them.
        for cidr in ("fd00::1::/64", "fd00:1:2/64"):
            with self.subTest(cidr):
                self.assertIn("must be of type cidr", apply(cidr).stderr)
        self.assertRegex(apply("10.0.0.0/8", "10.0.0.0/8").stderr, "Duplicate value|duplicate entries")


if __name__ == "__main__":
    unittest.main(verbosity=2)
