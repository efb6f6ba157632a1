#!/usr/bin/env python3
"""What the CLI and the console show of the operator's balancing, and that `penstock rebalance` leaves the work to the operator."""
import contextlib
import json
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from console import Console, ask  # noqa: E402
from local_cluster import LocalClusterTest  # noqa: E402
from penstock import BIN, kcat, run, wait_until  # noqa: E402


class ManagedCluster(LocalClusterTest):
    changes = (("replicas: 3", "replicas: 1"), ("replicationFactor: 3", "replicationFactor: 1"), ("Replicas: 2", "Replicas: 1"))

    def penstock(self, *words, status=0, input_text=None):
        done = run([BIN / "kubectl-penstock", *words, "--kubeconfig", self.home / "kubeconfig"], input_text, check=False, timeout=300)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def manifest(self, balancing):
        return self.cluster_text.replace("replicas: 3", "replicas: 2") + f"  console: {{}}\n  balancing: {balancing}\n"

    def balancing(self):
        return json.loads(self.penstock("status", "-o", "json").stdout)["clusters"][0]["balancing"] or {}

    def test_the_commands_preview_and_follow_the_operator(self):
        self.penstock("topics", "create", "orders", "-p", 4, "-r", 1)
        # The batches are small, because any throttle admits one every 10 seconds.
        kcat(self, "-P", "-t", "orders", "-K:", "-X", "batch.size=20000",
             input_text="".join(f"{key}:{'x' * 1000}\n" for key in range(16_000)))
        self.write(self.cluster_file, self.manifest('{mode: "Off"}'))
        wait_until(lambda: len(self.brokers()) == 2 and self.is_ready(), 120, "the second broker is ready")

        self.assertIn("set spec.balancing.mode to OnScale", self.penstock("rebalance", "--yes", status=2).stdout)
        self.assertIn("lower spec.replicas", self.penstock("rebalance", "--drain", 1, "--yes", status=1).stderr)
        self.assertIn("lower spec.replicas", self.penstock("rebalance", "--drain", 0, "--dry-run", status=2).stdout)
        # An address alone is enough to recognize the operator.
        by_address = run([BIN / "penstock", "rebalance", "--bootstrap-server", "localhost:9092", "--yes", "-o", "json"], check=False)
        preview = json.loads(by_address.stdout)
        self.assertEqual((by_address.returncode, preview["managedByOperator"], preview["plan"]["runningMoves"]), (2, True, 0))

        slow = self.manifest("{mode: OnScale, bytesPerSecond: 1Ki}")
        planned = json.loads(self.penstock("plan", "-f", "-", "-o", "json", input_text=slow, status=3).stdout)
        self.assertEqual(planned["bytesMoved"], preview["plan"]["bytes"])
        self.write(self.cluster_file, slow)
        wait_until(lambda: self.balancing().get("runningMoves"), 60, "the operator rebalances")
        self.assertRegex(self.penstock("status").stdout, r"balancing \(OnScale\): \w+.*\n +\d+ moves? \(\d+ running\) and [\d.]+ MiB left")
        self.assertIn("The operator continues", self.penstock("rebalance", "--timeout", 0, status=3).stderr)

        console = Console("localhost:9092", {}, "--status-kubeconfig", self.home / "kubeconfig")
        self.addCleanup(console.stop)
        shown = console.call("cluster")[1]
        self.assertGreater(min(shown["balancing"]["remainingBytes"], shown["reassignments"]["remainingBytes"]), 0)

        def pod_shows_the_status():
            with contextlib.suppress(OSError):
                return (ask("localhost:9640", "cluster")[1].get("balancing") or {}).get("remainingMoves")
        wait_until(pod_shows_the_status, 60, "the console's pod shows the status")

        self.write(self.cluster_file, self.manifest("{mode: OnScale}"))
        self.penstock("rebalance")
        self.assertEqual(self.balancing()["state"], "Balanced")
        self.assertIn("No moves are planned", self.penstock("rebalance").stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)
