"""Fixtures for the console's ACL, backup and reset tests."""
import json
import shutil
import tempfile
import unittest
from pathlib import Path
from typing import Any

from console import Console, fill_guarded, guarded_broker, tell
from group_members import OVERRIDES
from penstock import BIN, Broker, run, wait_until

TOPIC, GROUP, CLUSTER = 2, 3, 4
LITERAL, PREFIXED = 3, 4
READ, DESCRIBE = 3, 8
DENY, ALLOW = 2, 3


def acl(resource: int, name: str, operation: int, principal: str = "User:reader", pattern: int = LITERAL) -> dict[str, Any]:
    return {"ResourceType": resource, "ResourceName": name, "ResourcePatternType": pattern, "Principal": principal, "Host": "*",
            "Operation": operation, "PermissionType": ALLOW}


def create_acls(broker: Broker, *acls: dict[str, Any]) -> None:
    """Returns when the broker has applied them."""
    assert not any(result["ErrorCode"] for result in tell(broker, "CreateAcls", 1, Creations=acls)["Results"])
    last = acls[-1]
    wait_until(lambda: tell(broker, "DescribeAcls", 1, ResourceTypeFilter=last["ResourceType"], ResourceNameFilter=last["ResourceName"],
                            PatternTypeFilter=1, PrincipalFilter=last["Principal"], HostFilter=None, Operation=last["Operation"],
                            PermissionType=1)["Resources"], 60, "the ACLs apply")


def admin_url(broker: Broker) -> tuple[str, str]:
    return "--admin-url", f"http://127.0.0.1:{broker.admin_port}"


def broker_with_store(directory: Path) -> Broker:
    """Returns a started guarded_broker() that takes backups and all types of groups."""
    (directory / "bucket").mkdir()
    return guarded_broker(directory / "broker", {**OVERRIDES, "penstock.object.store.directory": directory / "bucket",
                                                 "penstock.object.store.prefix": "demo"})


def back_up_and_restore(broker: Broker) -> None:
    """Takes the backup `first`, and restores the topic `secret` as `public-copy` and as `secret-copy`."""
    for words in (["create", "first"], *(["restore", "first", "--topic", f"secret:{name}-copy"] for name in ("public", "secret"))):
        run([BIN / "penstock", "backup", *words, *admin_url(broker)])


class GuardedConsoleTest(unittest.TestCase):
    """Has a broker with the topics and groups of fill_guarded(), and a console that may write."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.directory = Path(tempfile.mkdtemp(prefix="penstock-console-"))
        cls.addClassCleanup(shutil.rmtree, cls.directory, ignore_errors=True)
        cls.broker = broker_with_store(cls.directory)
        cls.addClassCleanup(cls.broker.stop)
        fill_guarded(cls.broker)
        cls.console = Console(cls.broker.logins, {}, *cls.broker.console_options, "--access", "read-write", *admin_url(cls.broker))
        cls.addClassCleanup(cls.console.stop)
        cls.admin, cls.reader = cls.console.log_in("admin"), cls.console.log_in("reader")

    def ok(self, call: str, token: str, **values: Any) -> dict[str, Any]:
        status, response = self.console.call(call, token, **values)
        self.assertEqual(status, 200, json.dumps(response))
        return response

    def plain_console(self, broker: Broker, *options: str) -> Console:
        """Returns a console without logins."""
        console = Console(broker.bootstrap, {}, *options)
        self.addCleanup(console.stop)
        return console

    def bare_broker(self) -> Broker:
        """Returns a broker without an authorizer and without an object store."""
        broker = Broker(tempfile.mkdtemp(dir=self.directory)).start()
        self.addCleanup(broker.stop)
        return broker
