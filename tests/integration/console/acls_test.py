#!/usr/bin/env python3
"""The console lists ACLs for the users who may describe the cluster."""
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from console_admin import PREFIXED, READ, TOPIC, GuardedConsoleTest, acl, create_acls  # noqa: E402
from penstock import metrics  # noqa: E402


class AclsTest(GuardedConsoleTest):
    def test_a_search_finds_what_applies_among_thousands(self) -> None:
        create_acls(self.broker, *(acl(TOPIC, f"team-{number}", READ, f"User:team-{number}") for number in range(5100)),
                    acl(TOPIC, "pub", READ, "User:*", PREFIXED))
        everything = self.ok("acls", self.admin)
        self.assertEqual((everything["count"], len(everything["acls"])), (5105, 5000))
        applying = self.ok("acls", self.admin, resourceType="TOPIC", resourceName="public")["acls"]
        self.assertEqual([(one["principal"], one["operation"], one["patternType"]) for one in applying],
                         [("User:*", "READ", "PREFIXED"), ("User:reader", "READ", "LITERAL"), ("User:reader", "DESCRIBE", "LITERAL")])
        self.assertEqual([one["resourceName"] for one in self.ok("acls", self.admin, principal="User:team-999")["acls"]],
                         ["pub", "team-999"])
        for values in ({"resourceType": "QUEUE"}, {"resourceName": 1}, {"principal": "x" * 40000}):
            self.assertEqual(self.console.call("acls", self.admin, **values)[0], 400)

    def test_a_user_without_permission_sees_none_and_raises_no_alert(self) -> None:
        refusals = metrics(self.broker).get("penstock_authorization_refusals_total")
        self.assertEqual(self.ok("acls", self.reader), {"authorized": False})
        self.assertEqual(metrics(self.broker).get("penstock_authorization_refusals_total"), refusals)
        self.assertEqual(self.console.call("acls")[0], 401)

    def test_a_cluster_without_an_authorizer(self) -> None:
        self.assertEqual(self.plain_console(self.bare_broker()).call("acls"), (200, {"authorized": True, "hasAuthorizer": False}))


if __name__ == "__main__":
    unittest.main(verbosity=2)
