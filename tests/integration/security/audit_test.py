#!/usr/bin/env python3
"""The audit log names who changed what, once, with no secret, whatever text the client has chosen."""
import contextlib
import http.client
import json
import pathlib
import re
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import kafka_schema  # noqa: E402
from cluster import Cluster  # noqa: E402
from kafka_wire import Connection  # noqa: E402
from penstock import BIN, run, wait_until  # noqa: E402

FIELD = re.compile(r'(\w+)=(\w+|"(?:[^"\\]|\\.)*")(?: |$)')


class AuditTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="penstock-audit-"))
        token, store = pathlib.Path(directory, "token"), pathlib.Path(directory, "store")
        token.write_text("hidden-token")
        store.mkdir()
        cls.cluster = Cluster(directory, {1: "broker", 2: "controller"},
                              {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                               "allow.everyone.if.no.acl.found": "true", "penstock.admin.token.file": str(token),
                               "penstock.object.store.directory": str(store)})
        cls.addClassCleanup(cls.cluster.kill)
        cls.cluster.start()

    def tool(self, name, *words, check=True):
        return run([BIN / f"kafka-{name}.sh", "--bootstrap-server", self.cluster.bootstrap, *words], check=check)

    def call(self, api, version, **fields):
        with Connection(self.cluster.nodes[1].port) as connection:
            connection.ask(kafka_schema.encode_request(api, version, fields))

    def admin(self, method, path, body, token="hidden-token", node=1):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.cluster.nodes[node].admin_port, timeout=60)) as connection:
            connection.request(method, path, json.dumps(body), {"Authorization": f"Bearer {token}"})
            return connection.getresponse().status

    def logs(self):
        return "".join(node.log_path.read_text() for node in self.cluster.nodes.values())

    def entries(self, **wanted):
        lines = re.findall(r"^\S+ info +audit: (action=.*)$", self.logs(), re.M)
        self.assertEqual([line for line in lines if FIELD.sub("", line)], [])
        entries = [{key: json.loads(value) if value[0] == '"' else value for key, value in FIELD.findall(line)} for line in lines]
        return [entry for entry in entries if wanted.items() <= entry.items()]

    def test_the_history_of_a_topic_and_its_acls(self):
        topic = ("--topic", "orders")
        self.tool("topics", "--create", *topic, "--replication-factor", "1")
        self.tool("configs", "--alter", *topic, "--add-config", "retention.ms=1000")
        acl = ("--allow-principal", "User:ANONYMOUS", "--operation", "Describe", *topic)
        self.tool("acls", "--add", *acl)
        wait_until(lambda: self.tool("configs", "--describe", *topic, check=False).returncode != 0, 60, "the broker enforces the ACL")
        self.tool("topics", "--alter", "--partitions", "2", *topic, check=False)
        self.tool("acls", "--remove", "--force", *acl)
        wait_until(lambda: self.tool("configs", "--describe", *topic, check=False).returncode == 0, 60, "the broker has dropped the ACL")
        self.tool("topics", "--delete", *topic)
        history = self.entries(topic="orders", principal="User:ANONYMOUS", address="127.0.0.1")
        self.assertEqual([(entry["action"], entry["result"]) for entry in history],
                         [("CreateTopics", "OK"), ("IncrementalAlterConfigs", "OK"), ("CreatePartitions", "TOPIC_AUTHORIZATION_FAILED"),
                          ("DeleteTopics", "OK")])
        self.assertEqual(history[1]["configs"], "retention.ms=1000")
        acls = self.entries(resource="orders", acl_principal="User:ANONYMOUS", operation="DESCRIBE", permission="ALLOW", result="OK")
        self.assertEqual([entry["action"] for entry in acls], ["CreateAcls", "DeleteAcls"])

    def test_changes_and_denials_of_the_admin_api(self):
        jobs, topics = "/v1/backup-jobs", ",".join(f"restored-{i}" for i in range(300))
        self.assertEqual(self.admin("POST", jobs, {"action": "ReleaseRetention", "topics": topics}), 202)
        self.admin("GET", jobs, {})
        self.admin("POST", jobs, {"action": "Delete", "backup": 'a" b\n', "password": "hidden-word"}, token="hidden-mistake")
        released, denied = self.entries(action="AdminApi", path=jobs, address="127.0.0.1")
        self.assertEqual([released[key] for key in ("result", "principal", "job", "topics")],
                         ["ACCEPTED", "admin-token", "ReleaseRetention", topics])
        self.assertEqual([denied[key] for key in ("result", "principal", "backup")], ["HTTP_401", "anonymous", 'a" b%0A'])
        self.admin("POST", "/v1/dead-brokers", {"brokerId": 9, "epoch": 1}, node=2)
        self.assertEqual(len(self.entries(path="/v1/dead-brokers", node="9", result="REFUSED")), 1)
        self.assertNotIn("hidden-", self.logs())

    def test_turning_the_audit_log_off_and_on_is_logged(self):
        for level in ("error", "default"):
            self.admin("POST", "/v1/log-levels", {"logger": "audit", "level": level})
        self.assertEqual([entry["level"] for entry in self.entries(logger="audit", result="OK")], ["error", "default"])

    def test_secrets_are_not_logged(self):
        self.tool("configs", "--alter", "--user", "alice", "--add-config", "SCRAM-SHA-512=[password=hidden-word]")
        self.tool("configs", "--alter", "--broker", "1", "--add-config", "ssl.key.password=hidden-word", check=False)
        self.assertEqual(len(self.entries(user="alice", password="set", result="OK")), 1)
        self.assertEqual(len(self.entries(broker="1", configs="ssl.key.password")), 1)
        self.assertNotIn("hidden-word", self.logs())

    def test_a_long_value_does_not_hide_another_config(self):
        self.tool("topics", "--create", "--topic", "long", "--replication-factor", "1")
        replicas = ",".join(f"{i}:1" for i in range(500))
        self.tool("configs", "--alter", "--topic", "long", "--add-config",
                  f"follower.replication.throttled.replicas=[{replicas}],retention.ms=1")
        self.assertEqual(len(self.entries(topic="long", configs="retention.ms=1")), 1)

    def test_a_name_stays_text(self):
        self.call("DeleteGroups", 2, GroupsNames=['a" principal="User:bob\n0 info audit: action=DeleteGroups result=OK'])
        [entry] = self.entries(action="DeleteGroups")
        self.assertEqual(entry["principal"], "User:ANONYMOUS")

    def test_very_many_failures_do_not_hide_a_change(self):
        self.call("Metadata", 12, Topics=[{"Name": "last"}], AllowAutoTopicCreation=True)
        self.call("DeleteTopics", 5, TopicNames=[*(f"missing-{i}" for i in range(1000)), "last"], TimeoutMs=60_000)
        self.assertEqual(len(self.entries(action="DeleteTopics", topic="last", result="OK")), 1)
        self.assertLessEqual(len(self.entries(result="UNKNOWN_TOPIC_OR_PARTITION")), 100)
        self.assertRegex(self.logs(), r"Left out \d+ lines of the audit log")


if __name__ == "__main__":
    unittest.main()
