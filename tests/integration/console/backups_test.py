#!/usr/bin/env python3
"""The console lists backups and restores from a broker, from Kubernetes and from the operator, within each user's permissions."""
import contextlib
import json
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from console import Console, ask  # noqa: E402
from console_admin import CLUSTER, DESCRIBE, TOPIC, GuardedConsoleTest, acl, admin_url, back_up_and_restore, create_acls  # noqa: E402
from isolation import use_default_ports  # noqa: E402
from local_cluster import LocalClusterTest  # noqa: E402
from penstock import BIN, run, wait_until  # noqa: E402


def setUpModule() -> None:
    use_default_ports()


class BrokerSourceTest(GuardedConsoleTest):
    def test_each_user_sees_what_their_permissions_allow(self) -> None:
        back_up_and_restore(self.broker)
        summary = self.ok("backups", self.admin)
        self.assertEqual([(one["name"], one["state"], one["topics"]) for one in summary["backups"]], [("first", "Completed", 3)])
        self.assertEqual([(one["state"], one["topics"]) for one in summary["restores"]],
                         [("Completed", ["secret-copy"]), ("Completed", ["public-copy"])])
        self.assertIn("Topic secret is restored as public-copy.", summary["restores"][1]["notes"])
        self.assertEqual(self.ok("backups", self.reader), {"authorized": False})

        create_acls(self.broker, acl(TOPIC, "public-copy", DESCRIBE), acl(CLUSTER, "kafka-cluster", DESCRIBE))
        summary = self.ok("backups", self.reader)
        self.assertEqual((len(summary["backups"]), [one["topics"] for one in summary["restores"]], summary["hiddenRestores"]),
                         (1, [["public-copy"]], 1))
        self.assertNotIn("secret", json.dumps(summary))

    def test_without_a_source_or_a_bucket(self) -> None:
        bare = self.bare_broker()
        self.assertEqual(self.plain_console(bare).call("backups")[1], {"authorized": True, "source": "None"})
        self.assertFalse(self.plain_console(bare, *admin_url(bare)).call("backups")[1]["hasStorage"])
        refused = run([BIN / "penstock", "console", "--bootstrap-server", bare.bootstrap, "--listen", "127.0.0.1:0",
                       "--admin-url", "nonsense"], check=False)
        self.assertIn("--admin-url must have the form", refused.stderr)


class OperatorSourceTest(LocalClusterTest):
    changes = (("replicas: 3", 'replicas: 1\n  objectStorage: {directory: {}}\n  console: {}\n  balancing: {mode: "Off"}'),
               ("replicationFactor: 3", "replicationFactor: 1"), ("minInSyncReplicas: 2", "minInSyncReplicas: 1"))

    def test_the_deployed_console_shows_what_a_kubeconfig_shows(self) -> None:
        kubeconfig = self.home / "kubeconfig"
        # The second backup makes the operator reconcile the cluster before its next resync.
        for words in (["create", "first"], ["restore", "first", "--topic", "test:copy"], ["create", "second"]):
            run([BIN / "penstock", "backup", *words, "--kubeconfig", kubeconfig], timeout=120)
        outside = Console(self.bootstrap, {}, "--status-kubeconfig", kubeconfig)
        self.addCleanup(outside.stop)
        summary = outside.call("backups")[1]
        self.assertEqual([(one["name"], one["state"]) for one in summary["backups"]], [("second", "Completed"), ("first", "Completed")])
        self.assertEqual([(one["backup"], one["state"], one["topics"]) for one in summary["restores"]], [("first", "Completed", ["copy"])])

        def deployed_console_agrees() -> bool:
            with contextlib.suppress(OSError):
                return ask("localhost:9640", "backups")[1] == {**outside.call("backups")[1], "source": "Operator"}
            return False
        wait_until(deployed_console_agrees, 120, "the operator has passed on the backups")


if __name__ == "__main__":
    unittest.main(verbosity=2)
