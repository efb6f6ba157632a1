#!/usr/bin/env python3
"""franz-go's own tests of its client, against three brokers. TestTxnEtl has chains of groups that consume, process and produce
records while their clients are disturbed. Brokers stay alive, because these tests fail on a connection that is refused for half a
second. tests/faults kills them under the same client."""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from cluster import Cluster  # noqa: E402
from outbox import HAS_GO, ROOT, TOOLS  # noqa: E402

MODULE = ROOT / "tests/integration/transactions/franz_go"
TEST = ("go", "test", "github.com/twmb/franz-go/pkg/kgo", "-count=1", "-v", "-timeout", "600s")
OVERRIDES = {"default.replication.factor": "3", "min.insync.replicas": "2"}
# This test stops polling after it has seen two topics, and then requires two particular ones. On a real broker, it also subscribes to
# __consumer_offsets, so it fails whenever that topic arrives first. tests/integration/groups/same_as_kafka_test.py covers the feature.
RACY_TEST = "Test848RegexBrokerResolves"


@unittest.skipUnless(HAS_GO, "there is no Go")
class FranzGoTest(unittest.TestCase):
    def test_its_transactions_pass_while_clients_are_disturbed(self):
        self.run_suite("-run", "TestTxnEtl", KGO_TEST_CHAOS="1")

    def test_its_whole_suite_passes(self):
        print(f"Not run, because it depends on the order of fetch responses: {RACY_TEST}")
        self.run_suite("-skip", f"^{RACY_TEST}$", KGO_TEST_RECORDS="50000")

    def run_suite(self, *arguments, **variables):
        directory = tempfile.mkdtemp(prefix="penstock-test-")
        self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        cluster = Cluster(directory, dict.fromkeys((1, 2, 3), "broker,controller"), OVERRIDES)
        self.addCleanup(cluster.kill)
        cluster.start()
        environment = {**os.environ, "PATH": TOOLS, "KGO_SEEDS": cluster.bootstrap, "KGO_TEST_RF": "3",
                       "KGO_TEST_RECORDS": "200000", "KGO_LOG_LEVEL": "error", **variables}
        test = subprocess.run([*TEST, *arguments], cwd=MODULE, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, check=False)
        print(*(line for line in test.stdout.splitlines() if line.lstrip().startswith(("--- FAIL", "--- SKIP"))), sep="\n")
        # Tests run in parallel, so the message of one that fails is rarely at the end.
        failures = re.findall(r"(?:.*\n){,5} *--- FAIL.*", test.stdout)
        self.assertEqual(test.returncode, 0, "\n".join(failures)[:5000] + test.stdout[-2000:])


if __name__ == "__main__":
    unittest.main(verbosity=2)
