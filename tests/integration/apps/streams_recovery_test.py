#!/usr/bin/env python3
"""An exactly-once Streams application counts each record once after a restore as of a time, and after cutovers and returns. The clusters
have the operator's defaults, which include TLS between nodes, and ACLs."""
import collections
import datetime
import json
import pathlib
import sys
import unittest

INTEGRATION = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(INTEGRATION.parent / "support"), str(INTEGRATION / "backup"), str(INTEGRATION / "mirror")]
import secure
from backup_cluster import gaps, moment
from cluster import Cluster
from local_cluster import LocalClusterTest
from mirror_sites import SMALL, WAIT_SECONDS, Side, admin, replicated, results
from other_cluster import other_cluster
from penstock import BIN, free_port, kcat, run, wait_until
from streams_test import CHANGELOG, WORDS, App

SPEC = """\
  objectStorage: {directory: {}}
  authorization: {type: Simple, superUsers: ["User:ANONYMOUS"]}
  config:
    penstock.mirror.sync.interval.ms: 200
    penstock.mirror.cutover.quiet.ms: 1000
"""
REPARTITION = "words-counts-repartition"
TOPICS = ["text", CHANGELOG, REPARTITION]


class StreamsRecoveryTest(LocalClusterTest):
    changes = (("  config:\n    # The first", SPEC + "    # The first"),)
    operator_options = ()

    def setUp(self):
        super().setUp()
        self.assertEqual(self.api("/apis/penstock.dev/v1alpha1/namespaces/default/kafkaclusters/demo")["status"]["nodeTLS"], "require")
        self.demo = Side(self.bootstrap)
        self.written = collections.Counter()
        self.runs = 0

    def penstock(self, *arguments):
        done = run([BIN / "penstock", *arguments], check=False, timeout=2 * WAIT_SECONDS)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def add_words(self, side):
        self.assertEqual(side.try_write("text", WORDS * 25), [])
        self.written.update(WORDS * 25)

    def count(self, side):
        """Runs the application without local state, until it has counted each word exactly once."""
        self.runs += 1
        app = App(side.bootstrap, self.home / f"state-{self.runs}", "exactly_once_v2")
        self.addCleanup(app.stop)

        def has_consumed(topic):
            # The admin client does not retry after a leader has changed. The last offset of a repartition topic is a marker.
            end = int(kcat(side, "-Q", "-t", f"{topic}:0:-1").stdout.split()[-1])
            return side.committed("words", topic) >= end - (topic == REPARTITION)
        wait_until(lambda: app.counts() and has_consumed("text") and has_consumed(REPARTITION), WAIT_SECONDS, "everything is consumed")
        self.assertEqual(wait_until(app.counts, WAIT_SECONDS, "it has its state")[1], self.written)
        app.stop()

    def delete_application(self, side):
        results(side.admin.delete_consumer_groups(["words"]))
        results(side.admin.delete_topics(TOPICS))

    def test_a_restore_as_of_a_time(self):
        self.demo.create("text")
        self.add_words(self.demo)
        self.count(self.demo)
        self.add_words(self.demo)
        until, at_the_time = moment(), self.written.copy()
        self.add_words(self.demo)
        self.count(self.demo)
        kubeconfig = ("--kubeconfig", self.home / "kubeconfig")
        self.penstock("backup", "create", "after", *kubeconfig)

        time = datetime.datetime.fromtimestamp(until // 1000, datetime.UTC).strftime(f"%Y-%m-%dT%H:%M:%S.{until % 1000:03}Z")
        restore = ("backup", "restore", "after", *(f"--topic={topic}" for topic in TOPICS), "--group=words", f"--until={time}", *kubeconfig)
        unused_names = (f"{word}:{word.removeprefix('--topic=')}-2" if str(word).startswith("--topic=") else word for word in restore)
        trial = run([BIN / "penstock", *unused_names, "--dry-run"], check=False)
        self.assertRegex(trial.stdout, rf"Included +Topics +{len(TOPICS)} topics", trial.stderr)
        self.delete_application(self.demo)
        planned = json.loads(run([BIN / "penstock", *restore, "--dry-run", "-o", "json"], check=False).stdout)
        outcome = json.loads(self.penstock(*restore, "-o", "json"))
        self.assertEqual(gaps(outcome), gaps(planned))
        self.assertLessEqual(gaps(outcome), {"Group/words", f"Records/{REPARTITION}"})  # Streams may have purged that topic.
        self.written = at_the_time
        self.count(self.demo)

    def move(self, target, *source):
        """Cuts the application over with a backlog, and lets it continue there."""
        for arguments in (("create", "move", *source, "--topics", "text,words-*"), ("promote", "move", "--all"), ("delete", "move")):
            self.penstock("mirror", *arguments, "--bootstrap-server", target.bootstrap)
        self.add_words(target)
        self.count(target)
        self.add_words(target)

    def start_kafka(self):
        """Returns Apache Kafka, and the file with which a client reaches it over SASL_SSL."""
        authority, port = secure.Identity(self.home, "kafka-ca"), free_port()
        cluster = Cluster(self.home / "kafka", {1: "broker,controller"}, {
            **SMALL, **replicated(1), **secure.stores(authority, secure.Identity(self.home, "kafka", authority)),
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_SSL", "sasl.enabled.mechanisms": "PLAIN",
            "listener.name.sasl.plain.sasl.jaas.config": secure.jaas("PLAIN", user_alice=secure.PASSWORD),
            "connections.max.reauth.ms": "2000",
        }, of_kafka=(1,))
        cluster.nodes[1].properties["listeners"] += f",SASL://127.0.0.1:{port}"
        cluster.nodes[1].write_config()
        self.addCleanup(cluster.kill)
        settings = {"bootstrap.servers": f"127.0.0.1:{port}", "security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN",
                    **secure.stores(authority), "sasl.jaas.config": secure.jaas("PLAIN", username="alice", password=secure.PASSWORD)}
        path = self.home / "client.properties"
        path.write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
        return cluster.start(), path

    def test_a_migration_and_two_rounds_of_cutover_and_return(self):
        cluster, settings = self.start_kafka()
        kafka = Side(cluster.bootstrap)
        kafka.create("text")
        self.add_words(kafka)
        self.count(kafka)
        self.add_words(kafka)
        self.move(self.demo, "--source-config", settings)
        cluster.kill()

        self.write(self.manifests / "standby.yaml", self.cluster_file.read_text().replace("name: demo", "name: standby"))
        ready = wait_until(lambda: [one for one in self.status()["clusters"] if one["name"] == "standby" and one["ready"]], WAIT_SECONDS,
                           "the standby is ready")
        active, standby = self.demo, Side(ready[0]["brokers"][0]["address"])
        grant = admin.AclBinding("TOPIC", "words-", "PREFIXED", "User:words", "*", "ALL", "ALLOW")
        everything = admin.AclBindingFilter("ANY", None, "ANY", None, None, "ANY", "ANY")
        results(active.admin.create_acls([grant]))
        for _ in range(4):
            self.move(standby, "--source", active.bootstrap, "--acls")
            self.assertEqual(standby.admin.describe_acls(everything).result(WAIT_SECONDS), [grant])
            results(active.admin.delete_acls([everything]))
            self.delete_application(active)
            active, standby = standby, active

    def test_the_cli_changes_a_mirror(self):
        with other_cluster(self.home / "source", "orders") as source:
            for arguments in (("create", "old", "--source", source.bootstrap), ("pause", "old"), ("resume", "old"),
                              ("promote", "old", "--all")):
                self.penstock("mirror", *arguments, "--bootstrap-server", self.bootstrap)
        self.demo.write("orders", 1)
        self.assertEqual(len(self.demo.read("orders")), 2)


if __name__ == "__main__":
    unittest.main(verbosity=2)
