#!/usr/bin/env python3
"""What is done to three brokers on Kubernetes, and what befalls them, while Java's producer in the cluster writes with
acks=all: nothing is lost, nothing falls below min.insync.replicas by our act, and how long a client waits.

Prints a row for each phase: the longest time between two acknowledgements of one partition.
Only on a cluster of tests/e2e/cluster: what is killed is killed at its containerd.
"""
import json
import sys
import time
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from kubernetes import condition, kubectl, wait_until  # noqa: E402
from kubernetes_load import ctr  # noqa: E402
from under_load import PARTITIONS, SECONDS, LoadTest  # noqa: E402

# Generous, for a machine that does other things too: a session has ended before, and the client's longest backoff.
PAUSE_SECONDS_MAX = 15
QUIET_SECONDS = 10
# What volumes grow to.
SIZE = "12Gi"


class Day2Test(LoadTest):
    def victim(self, is_controller):
        """A pod that leads a partition, and is the active controller or is not."""
        view = wait_until(self.watch.at_controller, 30, "there is an active controller")
        return next(f"demo-{node}" for node in range(3) if (node == view["controllerId"]) == is_controller)

    def delete(self, pod, *how):
        uid = self.uids()[pod]
        self.kubectl("delete", "pod", pod, *how)
        wait_until(lambda: self.uids().get(pod, uid) != uid, 90, f"a new {pod}")
        self.wait_ready("pod", pod, seconds=120)

    def kill(self, pod):
        container = self.get("pod", pod)["status"]["containerStatuses"][0]
        ctr("task", "kill", "-s", "9", container["containerID"].removeprefix("containerd://"))
        wait_until(lambda: self.get("pod", pod)["status"]["containerStatuses"][0]["restartCount"] > container["restartCount"],
                   90, f"{pod} is started again")
        self.wait_ready("pod", pod, seconds=120)

    def change(self):
        before = self.uids()
        self.patch("kafkacluster", "demo", {"config": {"log.retention.hours": 48}})
        self.settle()
        after = self.uids()
        self.assertEqual([name for name, uid in before.items() if after[name] == uid], [])

    def claims(self):
        return self.items("pvc", "-l", "penstock.dev/cluster=demo")

    def grow(self):
        """The cluster's provisioner resizes nothing: this does what it would do."""
        storage_class = self.get("pvc", "data-demo-0")["spec"]["storageClassName"]
        kubectl("patch", "storageclass", storage_class, "-p", '{"allowVolumeExpansion": true}')
        self.addCleanup(kubectl, "patch", "storageclass", storage_class, "-p", '{"allowVolumeExpansion": false}')
        before = self.uids()
        self.patch("kafkacluster", "demo", {"storage": {"size": SIZE}})
        self.resize(3)
        wait_until(lambda: self.get("kafkacluster", "demo")["status"]["volumeSize"] == SIZE, 30, "the status has the size")
        self.assertEqual(self.uids(), before)

    def resize(self, count):
        """Waits until so many claims ask for the size, and gives it to them."""
        def asking():
            claims = self.claims()
            return len(claims) == count and all(
                claim["spec"]["resources"]["requests"]["storage"] == SIZE for claim in claims) and claims
        capacity = {"capacity": {"storage": SIZE}}
        for claim in wait_until(asking, 60, lambda: f"{count} claims ask for {SIZE}: {self.claims()}"):
            kubectl("patch", "pv", claim["spec"]["volumeName"], "-p", json.dumps({"spec": capacity}))
            self.kubectl("patch", "pvc", claim["metadata"]["name"], "--subresource=status", "-p", json.dumps({"status": capacity}))

    def scale_up(self):
        self.patch("kafkacluster", "demo", {"replicas": 5})
        self.resize(5)
        self.settle(5)
        self.topics_tool("--create", "--topic", "more", "--partitions", "12", "--replication-factor", "3")

    def scale_down(self):
        self.patch("kafkacluster", "demo", {"replicas": 3})
        self.settle()
        self.assertEqual(set(self.uids()), {"demo-0", "demo-1", "demo-2"})

    def voters(self):
        return set(self.get("kafkacluster", "demo")["status"]["voters"])

    def test_nothing_is_lost_and_how_long_a_client_waits(self):
        self.phase("nothing", lambda: time.sleep(QUIET_SECONDS))
        self.phase("configuration changed: three brokers restarted", self.change)
        self.phase("volumes grown", self.grow)
        self.phase("from three to five brokers", self.scale_up, brokers=5)
        self.phase("from five to three brokers", self.scale_down)
        self.assertEqual(self.warnings(), [])
        for whom, is_controller in (("leader", False), ("leader that is the active controller", True)):
            self.phase(f"pod deleted: {whom}", lambda: self.delete(self.victim(is_controller)))
            self.phase(f"pod deleted by force: {whom}",
                       lambda: self.delete(self.victim(is_controller), "--grace-period=0", "--force"))
            self.phase(f"container killed: {whom}", lambda: self.kill(self.victim(is_controller)))
        self.check_written()
        self.assertLess(max(self.pauses.values()), PAUSE_SECONDS_MAX, self.pauses)

    def test_three_brokers_become_one_and_three_again(self):
        self.patch("kafkacluster", "demo", {"replicas": 1})
        wait_until(lambda: condition(self.get("kafkacluster", "demo"), "Ready").get("reason") == "ScaleDownRefused", 60,
                   "a refusal")
        begin = time.time()
        self.patch("kafkatopic", "test", {"replicationFactor": 1, "minInSyncReplicas": 1})
        self.settle(1)
        self.assertEqual(set(self.uids()), {"demo-0"})
        wait_until(lambda: self.voters() == {0}, 60, "one voter")
        self.writer.wait_more(100, PARTITIONS)
        print(f"from three brokers to one: {time.time() - begin:.0f} s, longest pause {self.writer.longest_pause(begin):.2f} s")
        begin = time.time()
        self.patch("kafkacluster", "demo", {"replicas": 3})
        self.settle(3)
        wait_until(lambda: self.voters() == {0, 1, 2}, 60, "three voters")
        self.writer.wait_more(100, PARTITIONS)
        print(f"from one broker to three: {time.time() - begin:.0f} s, longest pause {self.writer.longest_pause(begin):.2f} s")
        self.check_written()

    def test_controllers_get_a_pool_and_brokers_are_replaced_by_another(self):
        pools = [{"name": "voters", "roles": ["Controller"], "replicas": 3, "storage": {"size": "1Gi"}}]
        voters = {f"demo-voters-{i}" for i in range(1000, 1003)}
        for what, more, brokers in (("controllers moved out", [], {f"demo-{i}" for i in range(3)}),
                                    ("brokers replaced", [{"name": "fast", "roles": ["Broker"]}],
                                     {f"demo-fast-{i}" for i in range(2000, 2003)})):
            begin = time.time()
            self.patch("kafkacluster", "demo", {"pools": pools + more})
            wait_until(lambda: set(self.uids()) == brokers | voters and self.voters() == {1000, 1001, 1002}, 2 * SECONDS,
                       lambda: f"{what}: {sorted(self.uids())}, {self.get('kafkacluster', 'demo')['status']}")
            self.settle()
            self.writer.wait_more(100, PARTITIONS)
            below = [count for at, _, count in self.watch.below_min_isr if at > begin]
            pause = self.writer.longest_pause(begin)
            print(f"{what}: {time.time() - begin:.0f} s, longest pause {pause:.2f} s, below min ISR {len(below)}", flush=True)
            self.assertEqual(below, [])
            self.assertLess(pause, PAUSE_SECONDS_MAX)
        self.check_written("demo-fast-2000")


if __name__ == "__main__":
    unittest.main(verbosity=2)
