#!/usr/bin/env python3
"""Runs the outbox example and the procedures of the Kafka Connect pages on the local runtime, over TLS and with their ACLs."""
import base64
import copy
import json
import os
import signal
import sys
import unittest

import yaml

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from connect import QUICK_WORKER, RESOURCES, ROOT, lines_connector, lines_workers, ready_condition, resource, worker_command
from libraries import of_python
from local_cluster import LocalClusterTest
from penstock import BIN, KAFKA_LIBS, run, wait_until
from postgres import Postgres

EXAMPLE = ROOT / "manifests/examples/connect"
PODS = "/api/v1/namespaces/default/pods"
TIMEOUT = 240


def wait(condition, what):
    return wait_until(condition, TIMEOUT, what, interval=0.5)


def includes(live, given):
    """Returns whether `live` is `given` with defaults."""
    if isinstance(given, dict):
        return all(key in live and includes(live[key], value) for key, value in given.items())
    return len(live) == len(given) and all(includes(*pair) for pair in zip(live, given)) if isinstance(given, list) else live == given


class ConnectCase(LocalClusterTest):
    starts_empty = True
    operator_options = ()

    def file_of(self, one):
        return self.manifests / f"{one['kind']}-{one['metadata']['name']}.yaml"

    def apply(self, *resources):
        for one in resources:
            self.write(self.file_of(one), json.dumps(one))

    def live(self, one):
        items = self.api(f"{RESOURCES}/{one['kind'].lower()}s")["items"]
        return next((item for item in items if item["metadata"]["name"] == one["metadata"]["name"]), None)

    def wait_for(self, one, reason):
        """Returns the status once the Ready condition has this reason for the spec of `one`."""
        def with_reason():
            live = self.live(one)
            return live and includes(live["spec"], one["spec"]) and ready_condition(live).get("reason") == reason and live["status"]
        return wait(with_reason, lambda: f"{reason}: {(self.live(one) or {}).get('status')}\n{self.logs()}")

    def penstock(self, *arguments, check=True):
        return run([BIN / "penstock", *arguments, "--kubeconfig", self.home / "kubeconfig"], check=check, timeout=TIMEOUT)

    def worker_pids(self):
        return {pod["metadata"]["name"]: pod["metadata"]["annotations"].get("penstock.dev/pid") for pod in self.api(PODS)["items"]
                if "penstock.dev/connect" in pod["metadata"]["labels"]}


class OutboxCase(ConnectCase):
    brokers_and_workers = (1, 1)

    def setUp(self):
        super().setUp()
        self.rows = 0
        self.postgres = Postgres(self, "shop")
        self.postgres.run((EXAMPLE / "outbox.sql").read_text())
        self.cluster, _, admin = yaml.safe_load_all((ROOT / "manifests/quickstart-secure.yaml").read_text())
        self.cluster["spec"].update(replicas=self.brokers_and_workers[0], objectStorage={"directory": {}},
                                    storage={"size": "1Gi", "reclaimPolicy": "Delete"})
        self.user, self.connect, self.connector = yaml.safe_load_all((EXAMPLE / "outbox.yaml").read_text())
        # The local runtime has no mount paths that a connector's config could name, so the password is a variable.
        variable = {"name": "PASSWORD", "valueFrom": {"secretKeyRef": {"name": "shop-db", "key": "password"}}}
        self.connect["spec"].update(replicas=self.brokers_and_workers[1], command=worker_command(),
                                    config={**QUICK_WORKER, "plugin.path": str(KAFKA_LIBS / "plugins")},
                                    podTemplate={"spec": {"containers": [{"name": "connect", "env": [variable]}]}})
        self.config = self.connector["spec"]["config"]
        self.config.update({"database.hostname": "127.0.0.1", "database.port": self.postgres.port, "database.password": "${env:PASSWORD}"})
        self.set_database_password("first")
        self.insert()
        self.apply(self.cluster, admin, self.user, self.connect, self.connector)
        self.wait_for(self.connector, "Running")

    def set_database_password(self, password):
        self.postgres.run(f"ALTER ROLE debezium PASSWORD '{password}'")
        self.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "shop-db"}, "stringData": {"password": password}})

    def insert(self, count=50):
        self.postgres.run("INSERT INTO outbox (aggregatetype, aggregateid, type, payload) SELECT 'order', n % 7, 'created', to_jsonb(n) "
                          f"FROM generate_series({self.rows}, {self.rows + count - 1}) n")
        self.rows += count

    def delivered(self):
        secret = self.api("/api/v1/namespaces/default/secrets/admin")["data"]
        properties = self.home / "admin.properties"
        properties.write_bytes(base64.b64decode(secret["client.properties"]))
        done = run([BIN / "kafka-console-consumer.sh", "--bootstrap-server", "localhost:9094", "--command-config", properties, "--topic",
                    "outbox.event.order", "--from-beginning", "--timeout-ms", "2000"], check=False)
        return [int(line) for line in done.stdout.split()]

    def wait_delivered(self):
        wait(lambda: set(self.delivered()) == set(range(self.rows)),
             lambda: f"{self.rows} rows, but {len(set(self.delivered()))}: {self.live(self.connector)['status']}\n{self.logs()}")


class OutboxTest(OutboxCase):
    def test_mistakes_and_failures_are_reported_and_lose_no_row(self):
        self.wait_delivered()
        spec = self.connector["spec"]
        for field, value, reason, words in (("class", "com.example.Missing", "PluginMissing", "com.example.Missing"),
                                            ("config", {**self.config, "database.dbname": "typo"}, "InvalidConfig", "typo")):
            wrong = {**self.connector, "spec": {**spec, field: value}}
            self.apply(wrong)
            status = self.wait_for(wrong, reason)
            self.assertIn(words, status["rejection"]["message"])
            self.assertEqual([task["state"] for task in status["tasks"]], ["Running"])
        self.apply(self.connector)
        self.wait_for(self.connector, "Running")

        # The user may not write this topic, so the task fails until the ACLs allow it.
        self.user["spec"]["authorization"]["acls"][2]["operations"] = ["Describe"]
        self.apply(self.user)
        self.wait_for(self.user, "Synced")
        self.insert()
        self.assertIn("TopicAuthorizationException", self.wait_for(self.connector, "TaskFailed")["cause"])
        wait(lambda: "TopicAuthorizationException" in self.penstock("doctor", check=False).stdout, "the doctor shows the cause")
        self.user["spec"]["authorization"]["acls"][2]["operations"] = ["Create", "Write"]
        self.apply(self.user)
        self.assertGreater(self.wait_for(self.connector, "Running")["restarts"]["count"], 0)
        self.wait_delivered()

        self.file_of(self.connector).unlink()
        wait(lambda: not self.live(self.connector), "the KafkaConnector is gone")
        self.insert()
        self.apply(self.connector)
        self.wait_delivered()
        self.assertEqual(self.delivered().count(0), 1, "Without its offsets, the connector would have taken another snapshot.")


class FaultsTest(OutboxCase):
    brokers_and_workers = (3, 2)

    def roll(self, change):
        before = self.worker_pids()
        change()
        self.insert()
        wait(lambda: not set(before.values()) & set(self.worker_pids().values()), "both workers have restarted")
        self.wait_for(self.connect, "WorkersReady")
        self.insert()
        self.wait_delivered()

    def rotate_kafka_password(self):
        self.user["metadata"]["annotations"] = {"penstock.dev/rotate": "1"}
        self.apply(self.user)

    def restore(self):
        self.penstock("backup", "create", "before")
        self.insert()
        self.wait_delivered()
        prefix = self.live(self.cluster)["status"]["objectStorage"]["prefix"]
        self.file_of(self.cluster).unlink()
        wait(lambda: not self.api("/api/v1/namespaces/default/persistentvolumeclaims")["items"], "the PVCs are gone")
        self.insert()
        self.cluster["spec"].update(restoreFrom={"backup": "before", "prefix": prefix},
                                    objectStorage={"directory": {}, "prefix": "restored"})
        self.apply(self.cluster)
        self.wait_for(self.connect, "RestoreNotConfirmed")
        wait(lambda: not self.worker_pids(), "the workers have stopped")
        # The replication slot has moved past the rows that the backup lacks, so the manual asks for a new snapshot.
        self.connect["spec"]["resumeAfterRestore"] = "before"
        self.connector["spec"]["state"] = "Stopped"
        self.apply(self.connector, self.connect)
        self.wait_for(self.connect, "WorkersReady")
        self.wait_for(self.connector, "Stopped")
        self.assertRegex(self.penstock("status").stdout, r"outbox .* true +Stopped")
        address = self.api(PODS + "/shop-workers-0")["status"]["podIP"]
        run(["curl", "-f", "--retry", "5", "--retry-all-errors", "-X", "DELETE", f"http://{address}:8083/connectors/outbox/offsets"])
        self.connector["spec"]["state"] = "Running"
        self.apply(self.connector)

    def test_every_row_survives_a_worker_kill_a_failover_a_rotation_and_a_restore(self):
        self.wait_for(self.connect, "WorkersReady")
        worker = self.wait_for(self.connector, "Running")["tasks"][0]["worker"]
        self.insert(5000)
        os.kill(int(self.worker_pids()[worker]), signal.SIGKILL)
        self.insert()
        self.wait_delivered()

        for node in self.brokers():
            self.insert(1000)
            self.wait_restarted(node, self.kill_broker(node))
        self.wait_delivered()

        self.roll(self.rotate_kafka_password)
        self.user["spec"]["authentication"]["rotationOverlap"] = "1s"
        self.apply(self.user)
        wait(lambda: "formerPasswordUntil" not in self.live(self.user)["status"], "the previous password has expired")
        self.roll(lambda: self.set_database_password("second"))

        self.restore()
        self.wait_delivered()
        self.wait_for(self.connector, "Running")


class ProceduresTest(ConnectCase):
    """A source copies a file to a topic, and sinks copy that to other files."""

    def start_workers(self, *sinks, is_exactly_once=False):
        cluster, topic, admin = yaml.safe_load_all((ROOT / "manifests/quickstart-secure.yaml").read_text())
        cluster["spec"]["replicas"] = 1
        topic["spec"].update(partitions=1, replicationFactor=1, minInSyncReplicas=1)
        self.connect = lines_workers(self.home, userRef={"name": "workers"}, podTemplate={"spec": {"terminationGracePeriodSeconds": 10}})
        group = "default.files.connect"
        # These are the ACLs of docs/operations/connect.md.
        acls = [("Group", group, "Read"), ("Topic", group + "-", "Create Read Write DescribeConfigs"), ("Topic", "test", "Read Write"),
                ("Group", "connect-", "Read Delete")]
        if is_exactly_once:
            self.connect["spec"]["config"]["exactly.once.source.support"] = "enabled"
            acls += [("TransactionalId", name, "Write") for name in ("connect-cluster-" + group, group + "-")]
        user = resource("KafkaUser", "workers", clusterRef={"name": "demo"}, authentication={"type": "ScramSha512"}, authorization={
            "acls": [{"resource": {"type": kind, "name": name, "patternType": "Prefixed"}, "operations": operations.split()}
                     for kind, name, operations in acls]})
        self.lines = []
        self.add_lines()
        self.connectors = {name: lines_connector(name, self.home / name) for name in ("source", *sinks)}
        for name in sinks:
            self.connectors[name]["spec"]["class"] = "Lines$Sink"
            self.connectors[name]["spec"]["config"]["topics"] = "test"
        self.cluster, self.user = cluster, user
        self.apply(cluster, topic, admin, user, self.connect, *self.connectors.values())
        for name in sinks:
            self.wait_copied(name, self.lines)

    def add_lines(self):
        self.lines = [str(number) for number in range(len(self.lines) + 1000)]
        self.write(self.home / "source", "\n".join(self.lines))

    def copied(self, name):
        return (self.home / name).read_text().split() if (self.home / name).exists() else []

    def wait_copied(self, name, lines):
        wait(lambda: len(self.copied(name)) >= len(lines), lambda: f"{name} has {len(lines)} lines\n{self.logs()}")
        self.assertTrue(self.copied(name) == lines, f"{name} has other lines, {len(self.copied(name))} in all")

    def change(self, one, reason, config=None, **spec):
        one["spec"].update(spec)
        one["spec"]["config"].update(config or {})
        self.apply(one)
        return self.wait_for(one, reason)

    def delete(self, *resources):
        for one in resources:
            self.file_of(one).unlink()
        wait(lambda: not any(map(self.live, resources)), "the resources are gone")

    def offsets(self, name, method, *options):
        address = self.api(f"{PODS}/{self.connect['metadata']['name']}-workers-0")["status"]["podIP"]
        return run(["curl", "--fail-with-body", "-X", method, *options, f"http://{address}:8083/connectors/{name}/offsets"]).stdout

    def test_changes_without_workers_apply_before_a_task_runs(self):
        names = ("stopped", "paused", "deleted", "moved")
        self.start_workers(*names, "kept")
        stopped, paused, deleted, moved = map(self.connectors.get, names)
        self.change(self.connect, "Stopped", replicas=0)
        self.add_lines()
        self.change(stopped, "WorkersNotReady", state="Stopped")
        self.change(paused, "WorkersNotReady", state="Paused")
        self.change(moved, "WorkersNotReady", {"file": str(self.home / "elsewhere")})
        self.delete(deleted)
        self.change(self.connect, "WorkersStarting", replicas=1)
        # Without the operator, no request can stop a sink just in time.
        self.kill("penstock-operator")
        self.wait_copied("kept", self.lines)
        self.start_operator()
        self.wait_for(stopped, "Stopped")
        self.wait_for(paused, "Paused")
        self.wait_copied("elsewhere", self.lines[1000:])
        self.assertEqual([len(self.copied(name)) for name in names], [1000] * 4)

        saved = self.offsets("stopped", "GET")
        self.offsets("stopped", "DELETE")
        self.assertEqual(json.loads(self.offsets("stopped", "GET")), {"offsets": []})
        self.offsets("stopped", "PATCH", "--json", saved)
        self.change(stopped, "Running", state="Running")
        self.wait_copied("stopped", self.lines)

    def test_a_connector_that_cannot_generate_tasks_is_reported_and_can_be_paused(self):
        self.start_workers("sink")
        sink = self.connectors["sink"]
        self.change(sink, "TasksOutdated", {"fault": "throw"})
        self.assertIn("Failed to reconfigure", (self.home / "logs/files-workers-0.log").read_text())
        del sink["spec"]["config"]["fault"]
        self.change(sink, "Running")

        self.change(sink, "WorkersNotReady", {"fault": "hang"})
        self.assertIn("The connector sink blocks pod files-workers-0", str(self.wait_for(self.connect, "WorkerBlocked")))
        self.change(sink, "Paused", state="Paused")
        self.wait_for(self.connect, "WorkersReady")
        self.change(sink, "Running", {"fault": "none"}, state="Running")
        self.add_lines()
        self.wait_copied("sink", self.lines)

    def test_only_committed_config_records_count(self):
        sys.path.insert(0, str(of_python("confluent-kafka")))
        from confluent_kafka import Producer  # noqa: PLC0415 (The other tests do not need it installed.)

        self.start_workers("sink", "mistyped", is_exactly_once=True)
        sink, mistyped = self.connectors["sink"], self.connectors["mistyped"]
        topic = self.change(self.connect, "Stopped", replicas=0)["groupId"] + "-configs"
        secret = {key: base64.b64decode(value) for key, value in self.api("/api/v1/namespaces/default/secrets/admin")["data"].items()}
        producer = Producer({"bootstrap.servers": "localhost:9094", "security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512",
                             "sasl.username": "admin", "sasl.password": secret["password"].decode(),
                             "ssl.ca.pem": secret["ca.crt"].decode(), "transactional.id": "leader"})
        producer.init_transactions(TIMEOUT)
        producer.begin_transaction()
        producer.produce(topic, key="connector-sink", value=None)
        self.assertEqual(producer.flush(TIMEOUT), 0)
        self.add_lines()
        self.change(sink, "WorkersNotReady", state="Stopped")
        self.change(mistyped, "WorkersNotReady", {"errors.tolerance": "al"})
        self.change(self.connect, "ConfigTopicUnavailable", replicas=1)
        producer.abort_transaction(TIMEOUT)
        self.wait_for(self.connect, "WorkersStarting")
        self.assertIn("Requesting to stop the connector sink", (self.home / "penstock-operator.log").read_text())
        self.wait_for(sink, "Stopped")
        wait(lambda: "does not resume" in str(self.wait_for(mistyped, "InvalidConfig")), "the status reports the stop")
        self.change(mistyped, "Running", {"errors.tolerance": "all"})
        self.wait_copied("mistyped", self.lines)
        self.assertEqual(len(self.copied("sink")), 1000)

    def test_renamed_workers_continue_from_their_offsets(self):
        self.start_workers("sink", is_exactly_once=True)
        group = self.wait_for(self.connect, "WorkersReady")["groupId"]
        self.delete(self.connect, *self.connectors.values())
        self.connect["metadata"]["name"] = "renamed"
        self.connect["spec"]["groupId"] = group
        for name, one in self.connectors.items():
            one["metadata"]["name"] = "renamed-" + name
            one["spec"].update(connectRef={"name": "renamed"}, connectorName=name)
        self.apply(self.connect, *self.connectors.values())
        self.wait_for(self.connectors["source"], "Running")
        self.add_lines()
        self.wait_copied("sink", self.lines)

        self.change(self.connectors["source"], "Stopped", state="Stopped")
        self.offsets("source", "DELETE")
        self.change(self.connectors["source"], "Running", state="Running")
        self.wait_copied("sink", self.lines * 2)

    def test_a_promotion_starts_the_workers_of_a_standby(self):
        self.start_workers("sink", "stopped")
        standby = copy.deepcopy([self.cluster, self.user, self.connect, *self.connectors.values()])
        for one in standby[3:]:
            one["spec"].update(connectRef={"name": "standby-files"}, connectorName=one["metadata"]["name"])
        for one in standby:
            one["metadata"]["name"] = "standby-" + one["metadata"]["name"]
        cluster, user, connect, _, _, stopped = standby
        cluster["spec"]["listeners"][0]["port"] = 9194
        target = user["spec"]["clusterRef"] = {"name": "standby-demo"}
        connect["spec"].update(clusterRef=target, userRef={"name": "standby-workers"}, groupId="default.files.connect")
        stopped["spec"]["state"] = "Stopped"
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "old", "labels": {"penstock.dev/mirror-source": "true"}},
                  "data": self.api("/api/v1/namespaces/default/secrets/admin")["data"]}
        mirror = resource("KafkaMirror", "old", clusterRef=target,
                          source={"bootstrapServers": "localhost:9094", "secretRef": {"name": "old"}})
        self.apply(secret, mirror, *standby)
        self.wait_for(connect, "TopicsReadOnly")
        self.change(self.connect, "Stopped", replicas=0)
        self.add_lines()
        mirror["spec"]["promote"] = [{"topics": ["*"], "mode": "Planned"}]
        self.apply(mirror)
        self.wait_copied("sink", self.lines)
        self.wait_for(stopped, "Stopped")
        self.assertEqual(len(self.copied("stopped")), 1000)


if __name__ == "__main__":
    unittest.main(verbosity=2)
