#!/usr/bin/env python3
"""`penstock backup restore --topic` and `release-retention`, with a KafkaRestore and against an admin port."""
import re
import shlex
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from backup_cluster import WAIT_SECONDS, BackupTest, admin, ck, results
from isolation import use_default_ports
from local_cluster import READY_SECONDS, LocalClusterTest
from penstock import BIN, kcat, run, wait_until

RESOURCES = "/apis/penstock.dev/v1alpha1/namespaces/default"
HOLD = "penstock.retention.hold"
START_MS = 1_700_000_000_000  # This is 2023-11-14T22:13:20Z.


def setUpModule():
    use_default_ports()


def backup(test, *arguments, status=0):
    done = run([BIN / "penstock", "backup", *arguments], check=False, timeout=120)
    test.assertEqual(done.returncode, status, done.stdout + done.stderr)
    return done


def printed_command(done):
    return shlex.split(re.search(r"`penstock backup (.*?)`", done.stdout)[1])


class AdminPortTest(BackupTest):
    def test_a_topic_as_of_a_time_with_its_group(self):
        site = self.site("source")
        site.create("orders", configs={"retention.ms": "-1"})
        producer = ck.Producer(site.settings)
        for number in range(10):
            producer.produce("orders", str(number), partition=0, timestamp=START_MS + 1000 * number)
        self.assertEqual(producer.flush(WAIT_SECONDS), 0)
        site.commit("bill,ing", "orders", 3)
        site.job("Create", "first")
        target = ("--admin-url", f"http://127.0.0.1:{site.broker.admin_port}")

        self.assertIn("NAME:NEW_NAME", backup(self, "restore", "first", "--topic", "orders", *target, status=1).stderr)
        done = backup(self, "restore", "first", "--topic", "orders:copy", "--until", "2023-11-14T23:13:24.500+01:00", "--group", "bill,ing",
                      "--suspend-retention", *target)
        self.assertRegex(done.stdout, r"^Restored topic orders as copy from backup first, up to 2023-11-14T22:13:24Z\.\n(?s:.*)state\.dir")
        self.assertEqual(site.read("copy", text="%s"), list("01234"))
        self.assertEqual(site.committed("bill,ing")["copy", 0], 0)  # Its commit is after the time.
        self.assertIn(HOLD, site.configs("copy"))
        backup(self, "restore", "first", "--topic", "orders:unrelated", "--suspend-retention", *target)
        self.assertEqual(printed_command(done), ["release-retention", "--topic", "copy", *target])
        backup(self, *printed_command(done))
        wait_until(lambda: HOLD not in site.configs("copy"), WAIT_SECONDS, "the hold is released")
        self.assertIn(HOLD, site.configs("unrelated"))
        backup(self, "release-retention", *target)
        wait_until(lambda: HOLD not in site.configs("unrelated"), WAIT_SECONDS, "every hold is released")


class ResourceTest(LocalClusterTest):
    changes = (("replicas: 3", "replicas: 1\n  objectStorage: {directory: {}}"), ("replicationFactor: 3", "replicationFactor: 1"),
               ("minInSyncReplicas: 2", "minInSyncReplicas: 1"))

    def test_a_deleted_topic_is_back_under_its_kafka_topic(self):
        kubeconfig = ("--kubeconfig", self.home / "kubeconfig")
        client = admin.AdminClient({"bootstrap.servers": self.bootstrap, "log_level": 0})

        def configs():
            return next(iter(results(client.describe_configs([admin.ConfigResource("topic", "test")])).values()))

        def topic_id():
            return self.api(f"{RESOURCES}/kafkatopics/test")["status"]["topicId"]

        kcat(self, "-P", "-t", "test", input_text="a\nb\nc\n")
        backup(self, "create", "first", *kubeconfig)
        restore = ("restore", "first", "--topic", "test", "--suspend-retention", *kubeconfig)
        self.assertIn("TopicExists", backup(self, *restore, status=1).stderr)

        deleted = topic_id()
        results(client.delete_topics(["test"]))
        self.api(f"{RESOURCES}/kafkatopics/test", "PATCH", {"metadata": {"labels": {"reconcile": "now"}}})
        wait_until(lambda: topic_id() != deleted, READY_SECONDS, "the KafkaTopic has recreated the topic")
        self.assertEqual(printed_command(backup(self, *restore)),
                         ["release-retention", "--topic", "test", "--kafka", "demo", "-n", "default", *map(str, kubeconfig)])
        self.assertCountEqual(kcat(self, "-C", "-t", "test", "-e", "-q").stdout.split(), "abc")
        self.wait_ready()
        self.assertEqual(configs()[HOLD].value, "true")

        (resource,) = self.api(f"{RESOURCES}/kafkarestores")["items"]
        self.api(f"{RESOURCES}/kafkarestores/{resource['metadata']['name']}", "PATCH", {"spec": {"suspendRetention": False}})
        wait_until(lambda: getattr(configs().get(HOLD), "value", None) != "true", READY_SECONDS, "the hold is released")
        kcat(self, "-P", "-t", "test", input_text="d\n")

        copy = run(["env", f"PENSTOCK_HOME={self.home}", f"KUBECONFIG={kubeconfig[1]}", BIN / "penstock", "backup", "restore", "first",
                    "--topic", "test:copy", "--suspend-retention"], timeout=120)
        self.assertIn(f"`PENSTOCK_HOME={self.home} penstock backup release-retention --topic copy ", copy.stdout)


if __name__ == "__main__":
    unittest.main()
