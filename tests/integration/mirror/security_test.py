#!/usr/bin/env python3
"""Mirrors from a source with TLS, SASL and ACLs."""
import contextlib
import os
import sys
import unittest
from unittest import mock

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import secure
from mirror_sites import WAIT_SECONDS, MirrorTest, admin, gaps, results
from odd_client import OddClient
from penstock import BIN, run, wait_until

AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
              "super.users": "User:ANONYMOUS;User:CN=mirror,O=tests"}


def acl(name, principal, operation, kind="TOPIC"):
    return admin.AclBinding(kind, name, "LITERAL", principal, "*", operation, "ALLOW")


class SecureSourceTest(MirrorTest):
    def setUp(self):
        super().setUp()
        (self.directory / "source").mkdir()
        self.broker = secure.SecureBroker(self.directory / "source", {**AUTHORIZER, "connections.max.reauth.ms": "1000"})
        self.source = self.start(self.broker)
        self.objects = self.directory / "objects"
        self.objects.mkdir()
        self.start_standby(overrides={**AUTHORIZER, "penstock.object.store.directory": self.objects})
        self.source.create("orders")
        self.source.write("orders", 10)

    def client_file(self, listener, settings):
        path = self.directory / "client.properties"
        settings = {"bootstrap.servers": f"127.0.0.1:{self.broker.ports[listener]}", **settings}
        path.write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
        return "--source-config", path

    def with_password(self, mechanism, password):
        return self.client_file("SASL", {"security.protocol": "SASL_SSL", "sasl.mechanism": mechanism,
                                         **secure.stores(self.broker.authority),
                                         "sasl.jaas.config": secure.jaas(mechanism, username="alice", password=password)})

    def test_passwords_and_permissions_are_checked_and_never_shown(self):
        shown = self.mirror("create", "old", *self.with_password("SCRAM-SHA-512", "not-" + secure.PASSWORD), status=1)
        self.assertIn("AuthenticationFailed", shown)
        self.assertIn("NoTopics", self.mirror("create", "old", *self.with_password("PLAIN", secure.PASSWORD), status=1))
        results(self.source.admin.create_acls([acl("orders", "User:alice", name) for name in ("DESCRIBE", "DESCRIBE_CONFIGS")]))
        self.assertIn("PermissionDenied", self.mirror("create", "old", *self.with_password("PLAIN", secure.PASSWORD), status=1))
        results(self.source.admin.create_acls([acl("orders", "User:alice", "READ")]))
        self.wait_copied(self.source, "orders")
        shown += self.mirror("update", "old", *self.with_password("SCRAM-SHA-256", secure.PASSWORD))
        self.source.write("orders", 10)
        self.wait_copied(self.source, "orders")
        shown += self.mirror("verify", "old", *self.with_password("PLAIN", secure.PASSWORD)) + self.mirror("status", "old", "-o", "json")
        configs = run([BIN / "kafka-configs", "--bootstrap-server", self.standby.bootstrap, "--describe", "--broker-defaults"]).stdout
        self.assertIn("penstock.mirror.source.old", configs)
        self.assertNotIn(secure.PASSWORD, shown + configs + self.standby_cluster.nodes[1].log_path.read_text())
        backup = run([BIN / "penstock", "backup", "create", "standby", "--admin-url",
                      f"http://127.0.0.1:{self.standby_cluster.nodes[1].admin_port}"], timeout=WAIT_SECONDS)
        self.assertNotIn("being restored", backup.stdout + backup.stderr)
        stored = b"".join(path.read_bytes() for path in self.objects.rglob("*") if path.is_file())
        self.assertIn(b"orders", stored)
        self.assertNotIn(secure.PASSWORD.encode(), stored)
        self.assertNotIn(b"penstock.mirror", stored)

    def test_a_deleted_mirror_leaves_its_password_in_no_file(self):
        def files():
            return [path for path in self.standby_cluster.nodes[1].data.rglob("*") if path.is_file()]

        def has_password(path):
            with contextlib.suppress(FileNotFoundError):
                return secure.PASSWORD.encode() in path.read_bytes()

        self.allow_alice()
        for is_killed in (False, True):
            self.mirror("create", "old", *self.with_password("PLAIN", secure.PASSWORD), "--groups", "")
            self.wait_copied(self.source, "orders")
            self.assertTrue(any(map(has_password, files())))
            self.mirror("delete", "old", "--force")
            if is_killed:
                self.standby_cluster.kill()
                self.standby_cluster.start()
            wait_until(lambda: not any(map(has_password, files())), WAIT_SECONDS, "no file has the password")
        self.standby_cluster.kill()
        self.standby_cluster.start()
        self.assertEqual([path for path in files() if path.stat().st_mode & 0o007], [])
        self.mirror("create", "old", *self.with_password("PLAIN", secure.PASSWORD), "--groups", "")
        self.source.write("orders", 10)
        self.wait_copied(self.source, "orders")

    def allow_alice(self):
        results(self.source.admin.create_acls([acl("orders", "User:alice", name) for name in ("DESCRIBE_CONFIGS", "READ")]))

    def test_groups_that_the_user_may_not_describe_delay_a_cutover(self):
        self.allow_alice()
        self.source.commit("billing", "orders", 4)
        self.mirror("create", "old", *self.with_password("PLAIN", secure.PASSWORD), status=None)
        self.mirror("promote", "old", "--all", "--wait", "0")
        status = self.wait_status(lambda status: "HiddenGroups" in status["topics"]["orders"].get("waitingFor", ""), "the cutover waits")
        self.assertEqual(gaps(status), {"HiddenGroups"})
        results(self.source.admin.create_acls([acl("*", "User:alice", "DESCRIBE", "GROUP")]))
        self.mirror("promote", "old", "--all")
        self.assertEqual(self.standby.committed("billing", "orders"), 4)

    def test_the_login_of_a_jaas_file_is_stored_and_outlives_its_sessions(self):
        self.allow_alice()
        options = self.client_file("SASL", {"security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN",
                                            **secure.stores(self.broker.authority)})
        self.assertIn("sasl.jaas.config", self.mirror("create", "old", *options, status=1))
        path = self.directory / "client.jaas"
        path.write_text(f"KafkaClient {{ {secure.jaas('PLAIN', username='alice', password=secure.PASSWORD)} }};")
        with mock.patch.dict(os.environ, KAFKA_OPTS=f"-Djava.security.auth.login.config={path}"):
            self.mirror("create", "old", *options, "--groups", "")
        first = self.status()["lastContactMs"]
        self.wait_status(lambda status: self.assertEqual(status["problems"], []) or status["lastContactMs"] > first + 3000,
                         "sessions have expired")
        self.assertNotIn("SourceUnreachable", self.standby_cluster.nodes[1].log_path.read_text())

    def test_acls_follow_the_selection_and_never_lock_out_moved_applications(self):
        def acls():
            everything = admin.AclBindingFilter("ANY", None, "ANY", None, None, "ANY", "ANY")
            return {(one.name, one.principal) for one in self.standby.admin.describe_acls(everything).result(WAIT_SECONDS)}
        results(self.source.admin.create_acls([acl(topic, "User:shop", "WRITE") for topic in ("orders", "other")]))
        self.mirror("create", "old", "--source", self.source.bootstrap, "--topics", "orders", "--acls")
        self.assertEqual(acls(), {("orders", "User:shop")})
        self.mirror("pause", "old")
        results(self.source.admin.create_acls([acl("orders", "User:late", "READ")]))
        self.mirror("promote", "old", "--all", "--wait", "0", status=None)
        self.mirror("resume", "old", status=None)
        self.mirror("promote", "old", "--all")
        granted = {("orders", "User:shop"), ("orders", "User:late")}
        self.assertEqual(acls(), granted)
        results(self.source.admin.delete_acls([admin.AclBindingFilter("ANY", None, "ANY", None, None, "ANY", "ANY")]))
        self.mirror("promote", "old", "--cancel")
        first = self.status()["lastContactMs"]
        self.wait_status(lambda status: status["lastContactMs"] > first + 500, "later passes have run")
        self.assertEqual(acls(), granted)

    def test_revocations_are_copied_with_the_acls(self):
        revocation = {"ResourceType": 6, "ResourceName": "penstock.revocation/1700000000/deleted", "ResourcePatternType": 3,
                      "Principal": "Revoked:CN=api", "Host": "*", "Operation": 2, "PermissionType": 2}
        grant = {**revocation, "ResourceName": "token", "Principal": "User:api", "PermissionType": 3}
        created = OddClient(self.broker).ask("CreateAcls", 3, {"Creations": [revocation, grant]})["Results"]
        self.assertEqual([row["ErrorCode"] for row in created], [0, 0])
        self.mirror("create", "old", "--source", self.source.bootstrap, "--topics", "orders", "--acls")
        tokens = {"ResourceTypeFilter": 6, "ResourceNameFilter": None, "PatternTypeFilter": 1, "PrincipalFilter": None,
                  "HostFilter": None, "Operation": 1, "PermissionType": 1}
        copied = OddClient(self.standby_cluster.nodes[1]).ask("DescribeAcls", 3, tokens)["Resources"]
        self.assertEqual([resource["ResourceName"] for resource in copied], [revocation["ResourceName"]])

    def test_acls_follow_over_mutual_tls(self):
        identity = secure.Identity(self.directory, "mirror", self.broker.authority)
        store = self.directory / "mirror.p12"
        secure.openssl("pkcs12", "-export", "-in", identity.both, "-out", store, "-passout", "pass:changeit")
        options = self.client_file("MUTUAL", {"security.protocol": "SSL", **secure.stores(self.broker.authority),
                                              "ssl.keystore.location": store, "ssl.keystore.password": "changeit"})
        copied, own = acl("orders", "User:shop", "WRITE"), acl("orders", "User:local", "READ")
        results(self.source.admin.create_acls([copied, own, acl("kafka-cluster", "User:old-broker", "CLUSTER_ACTION", "BROKER")]))
        results(self.standby.admin.create_acls([own]))
        self.mirror("create", "old", *options, "--acls")
        store.unlink()
        everything = admin.AclBindingFilter("ANY", None, "ANY", None, None, "ANY", "ANY")

        def principals():
            return sorted(binding.principal for binding in self.standby.admin.describe_acls(everything).result(WAIT_SECONDS))
        self.assertEqual(principals(), ["User:local", "User:shop"])
        self.standby_cluster.kill()
        self.standby_cluster.start()
        results(self.source.admin.delete_acls([everything]))
        wait_until(lambda: principals() == ["User:local"], WAIT_SECONDS, "only the copied ACL is deleted")
        self.source.write("orders", 1)
        self.wait_copied(self.source, "orders")


if __name__ == "__main__":
    unittest.main(verbosity=2)
