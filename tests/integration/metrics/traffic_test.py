#!/usr/bin/env python3
"""A broker's account of its traffic: who sees which names, its bounds, and the times of use."""
import os
import pathlib
import re
import sys
import tempfile
import unittest
import unittest.mock
import uuid

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import kafka_schema
import kafka_wire
from console import PASSWORDS, create_topics, fill_guarded, guarded_broker, produce, tell
from penstock import BIN, MEMORY_SCALE, kcat, metrics, metrics_text, run, wait_until
from secure import Client


class TrafficTest(unittest.TestCase):
    def setUp(self):
        directory = self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-traffic-"))
        self.broker = guarded_broker(directory, {"penstock.traffic.interval.ms": 2400, "penstock.reactors": 2})
        self.addCleanup(self.broker.stop)

    def report(self):
        return tell(self.broker, "DescribeLogDirs", 4, Topics=[], IncludeTraffic=True)["Traffic"]

    def use_of(self, name):
        rows = [row for row in self.report()["Topics"] if row["Name"] == name]
        return rows and {key: rows[0][key] for key in ("LastWriteMs", "LastReadMs", "ObservedSinceMs")}

    def test_acls_decide_who_sees_which_names(self):
        fill_guarded(self.broker)
        with Client(int(self.broker.logins.rpartition(":")[2])) as reader:
            reader.log_in("SCRAM-SHA-512", "reader", PASSWORDS["reader"])

            def reports():
                own = reader.call("DescribeLogDirs", 4, client="mine", Topics=[], IncludeTraffic=True)["Traffic"]
                whole = self.report()
                has_both = {"User:reader", "User:ANONYMOUS"} <= {row["Principal"] for row in whole["Clients"]}
                return has_both and own["Clients"] and len(own["Topics"]) > 1 and (own, whole)
            own, whole = wait_until(reports, 60, "both users are counted")
            self.assertNotEqual(reader.call("DescribeLogDirs", 4, Topics=None, IncludeTraffic=True)["ErrorCode"], 0)
        self.assertEqual({row["Principal"] for row in own["Clients"]}, {"User:reader"})
        self.assertEqual({row["Name"] for row in own["Topics"]}, {"public", "listed"})
        self.assertEqual((own["HasFlows"], own["Flows"], whole["HasFlows"]), (False, [], True))
        self.assertIn("secret", {row["Name"] for row in whole["Topics"]})

    def test_the_heaviest_client_keeps_its_name_among_many(self):
        with Client(self.broker.port) as client:
            for start in range(0, 5000, 100):
                names = ["heavy" if number % 10 == 0 else f"light-{number}" for number in range(start, start + 100)]
                client.send(b"".join(kafka_schema.encode_request("Metadata", 4, {"Topics": []}, client=name) for name in names))
                for _ in names:
                    client.answer()

        def requests():
            found = {re.search(r'client_id="(.*)"', name)[1]: value for name, value in metrics(self.broker, "node").items()
                     if name.startswith("penstock_client_requests_total")}
            return found.get("heavy", 0) > 450 and found
        counted = wait_until(requests, 60, "the heaviest client has its requests")
        self.assertLessEqual(len(counted), 101)

    def anonymous_megabytes(self):
        status = pathlib.Path(f"/proc/{self.broker.process.pid}/status").read_text()
        return int(re.search(r"RssAnon:\s+(\d+)", status)[1]) * 1024 / 1e6

    def send_as(self, names, last):
        """Sends a request with each client ID, then many as `last`. Returns the most anonymous memory that the broker had meanwhile."""
        names, peak = names + [last] * 500, 0
        clients = [self.enterContext(Client(self.broker.port)) for _ in range(4)]
        for start in range(0, len(names), 500):
            client = clients[start // 500 % len(clients)]
            batch = names[start:start + 500]
            client.send(b"".join(kafka_wire.request(kafka_wire.METADATA, 1, kafka_wire.array([]), client=name) for name in batch))
            for _ in batch:
                client.answer()
            peak = max(peak, self.anonymous_megabytes())
        wait_until(lambda: f'client_id="{last}"' in metrics_text(self.broker, "node"), 60, "the last requests are counted")
        return max(peak, self.anonymous_megabytes())

    def test_many_client_ids_take_little_memory(self):
        # AddressSanitizer's quarantine and fake stacks would grow with the number of requests.
        options = os.environ.get("ASAN_OPTIONS", "") + ":quarantine_size_mb=0:detect_stack_use_after_return=0"
        self.broker.stop()
        with unittest.mock.patch.dict(os.environ, ASAN_OPTIONS=options):
            self.broker.start()
        run([BIN / "kafka-configs", "--bootstrap-server", self.broker.bootstrap, "--alter", "--entity-type", "clients", "--entity-default",
             "--add-config", "request_percentage=1000"])
        before = self.send_as(["same"] * 2000, "warm")
        added = self.send_as([str(uuid.UUID(int=number)) for number in range(100_000)], "last") - before
        print(f"100,000 client IDs added {added:.1f} MB to {before:.1f} MB.", flush=True)
        self.assertLess(added, 10 * MEMORY_SCALE)

    def test_times_of_use_survive_a_kill_and_are_unknown_after_corruption(self):
        create_topics(self.broker, ["idle", "used"])
        idle = wait_until(lambda: self.use_of("idle"), 60, "the first topic is observed")
        self.assertEqual(wait_until(lambda: self.use_of("used"), 60, "the topic is observed")["LastWriteMs"], -1)
        produce(self.broker, "used", "a\n")
        wait_until(lambda: self.use_of("used")["LastWriteMs"] > 0, 60, "the write is counted")
        self.assertEqual(self.use_of("used")["LastReadMs"], -1)
        kcat(self.broker, "-C", "-t", "used", "-c", "1")
        use = wait_until(lambda: (found := self.use_of("used"))["LastReadMs"] > 0 and found, 60, "the read is counted")
        file = self.broker.data / ".topic-use"
        wait_until(lambda: f" {use['LastWriteMs']} {use['LastReadMs']} " in file.read_text(), 60, "the times are saved")
        self.broker.kill()
        self.broker.start()
        self.assertEqual({**self.use_of("used"), "ObservedSinceMs": 0}, {**use, "ObservedSinceMs": 0})
        self.assertEqual(self.use_of("idle"), idle)
        self.broker.stop()
        file.write_bytes(file.read_bytes()[:-20])
        self.broker.start()
        self.assertGreater(self.use_of("idle")["ObservedSinceMs"], use["LastReadMs"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
