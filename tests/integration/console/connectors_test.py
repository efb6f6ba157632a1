#!/usr/bin/env python3
"""The console reads the state of connectors from Kafka Connect's status topics, with the user's permissions."""
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from connect_status import ERROR, ROOT_CAUSE, TRACE, oversized_status_topic, status, status_topic, write_statuses
from console import tell
from console_admin import DESCRIBE, READ, TOPIC, GuardedConsoleTest, acl, create_acls
from penstock import metrics

SHOP = "prod.shop.connect-status"
OWN = "my_connect_statuses"
LARGE = "connect-cluster-status"


class ConnectorsTest(GuardedConsoleTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        running = status("RUNNING")
        status_topic(cls.broker, SHOP, ("status-connector-orders-1", running), ("status-task-orders-1-0", running),
                     ("status-task-orders-1-0", status("FAILED", TRACE, "10.0.0.2:8083")),
                     ("status-task-orders-1-1", running), ("status-task-orders-1-1", status("UNASSIGNED", generation=1)),
                     ("status-task-orders-1-2", running), ("status-task-orders-1-2", ""),
                     ("status-connector-deleted", running), ("status-task-deleted-0", running), ("status-connector-deleted", ""),
                     ("status-topic-orders:connector-orders-1", '{"topic":{"name":"orders"}}'), ("status-task-orders-1-x", running),
                     *(("status-connector-orders-1", invalid) for invalid in ("{", "7", "[" * 100_000, '{"state":1}')))
        status_topic(cls.broker, OWN, ("status-connector-long", status("FAILED", "€" * 30_000 + "\n" + TRACE)))
        status_topic(cls.broker, "order-status", ("order-1", running))
        status_topic(cls.broker, "copy-of-connect-status", ("status-connector-copy", running), policy="delete")
        create_acls(cls.broker, acl(TOPIC, OWN, READ), acl(TOPIC, SHOP, DESCRIBE))

    def clusters(self, token: str) -> dict[str, dict]:
        return {cluster["topic"]: cluster for cluster in self.ok("connectors", token)["clusters"]}

    def test_the_latest_status_of_each_task_with_its_cause(self) -> None:
        clusters = self.clusters(self.admin)
        self.assertEqual(set(clusters), {SHOP, OWN})
        [connector] = clusters[SHOP]["connectors"]
        self.assertEqual((connector["name"], connector["state"]), ("orders-1", "RUNNING"))
        self.assertEqual([tuple(map(task.get, ("id", "state", "worker", "error", "rootCause"))) for task in connector["tasks"]],
                         [(0, "FAILED", "10.0.0.2:8083", ERROR, ROOT_CAUSE), (1, "RUNNING", "10.0.0.1:8083", None, None)])
        self.assertEqual(self.ok("connector-trace", self.admin, topic=SHOP, connector="orders-1", task=0)["trace"], TRACE)
        for task, expected in ((1, 404), (9, 404), ("0", 400)):
            self.assertEqual(self.console.call("connector-trace", self.admin, topic=SHOP, connector="orders-1", task=task)[0], expected)

    def test_a_long_trace_is_cut_and_keeps_its_root_cause(self) -> None:
        [connector] = self.clusters(self.admin)[OWN]["connectors"]
        self.assertEqual((connector["error"], connector["rootCause"]), ("€" * 166 + "…", ROOT_CAUSE))
        trace = self.ok("connector-trace", self.admin, topic=OWN, connector="long")
        self.assertEqual((trace["trace"], trace["cut"]), ("€" * (65536 // 3), True))

    def test_a_topic_that_was_not_read_to_its_end_has_no_states(self) -> None:
        oversized_status_topic(self.broker, LARGE)
        self.addCleanup(tell, self.broker, "DeleteTopics", 3, TopicNames=[LARGE], TimeoutMs=60000)
        cluster = self.clusters(self.admin)[LARGE]
        # A slow machine reaches the console's time limit first.
        self.assertRegex(cluster["problem"], "not read to its end: .*(at most 16 MiB|timed out after 10 seconds)")
        self.assertEqual(cluster["connectors"], [{"name": "flapping"}])
        self.assertEqual(self.console.call("connector-trace", self.admin, topic=LARGE, connector="flapping")[0], 503)

    def test_a_log_that_does_not_start_at_zero(self) -> None:
        name = "trimmed-status"
        status_topic(self.broker, name, ("status-connector-a", status("RUNNING")), policy="compact,delete")
        self.addCleanup(tell, self.broker, "DeleteTopics", 3, TopicNames=[name], TimeoutMs=60000)
        partitions = [{"PartitionIndex": index, "Offset": -1} for index in range(5)]
        trimmed = tell(self.broker, "DeleteRecords", 1, Topics=[{"Name": name, "Partitions": partitions}], TimeoutMs=60000)
        self.assertEqual(sum(one["LowWatermark"] for one in trimmed["Topics"][0]["Partitions"]), 1)
        write_statuses(self.broker, name, ("status-connector-a", status("PAUSED")))
        self.assertEqual(self.clusters(self.admin)[name]["connectors"][0]["state"], "PAUSED")

    def test_a_user_sees_only_readable_topics_and_raises_no_alert(self) -> None:
        refusals = metrics(self.broker).get("penstock_authorization_refusals_total")
        clusters = self.clusters(self.reader)
        self.assertEqual(set(clusters), {SHOP, OWN})
        self.assertEqual(clusters[OWN]["connectors"][0]["state"], "FAILED")
        self.assertEqual(clusters[SHOP], {"topic": SHOP, "confirmed": False, "connectors": [],
                                          "problem": "You do not have the Read permission on this topic."})
        self.assertEqual(metrics(self.broker).get("penstock_authorization_refusals_total"), refusals)
        _, refused = self.console.call("connector-trace", self.reader, topic=SHOP, connector="orders-1", task=0)
        self.assertIn("Read permission", refused["error"])
        self.assertEqual(self.console.call("connectors")[0], 401)


if __name__ == "__main__":
    unittest.main(verbosity=2)
