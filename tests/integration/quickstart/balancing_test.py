#!/usr/bin/env python3
"""Balancing with real brokers in local mode."""
import sys
import time
import unittest
from typing import Any

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from local_cluster import LocalClusterTest
from penstock import BIN, kcat, run, wait_until
from placement import find_throttles, find_uneven

CLUSTER = "/apis/penstock.dev/v1alpha1/namespaces/default/kafkaclusters/demo"
MIB = 1 << 20
PARTITIONS = 8


class BalancingTest(LocalClusterTest):
    changes = (("partitions: 3", f"partitions: {PARTITIONS}"),)

    def tool(self, name: str, *arguments: str) -> str:
        return str(run([BIN / name, "--bootstrap-server", self.bootstrap, *arguments]).stdout)

    def balancing(self) -> dict[str, Any]:
        return dict(self.api(CLUSTER)["status"].get("balancing", {}))

    def wait_for(self, seconds: int, **fields: Any) -> None:
        try:
            wait_until(lambda: fields.items() <= self.balancing().items(), seconds, f"status.balancing has {fields}")
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.balancing()}\n{self.logs()}") from None

    def change(self, replicas: int, balancing: str) -> None:
        text = self.cluster_text.replace("replicas: 3", f"replicas: {replicas}")
        self.write(self.cluster_file, f"{text}  balancing: {{{balancing}}}\n")

    def fill(self, mebibytes: int) -> int:
        """Writes that much to each partition, and returns the number of records."""
        for partition in range(PARTITIONS):
            kcat(self, "-P", "-t", "test", "-p", str(partition), input_text=("x" * 16383 + "\n") * 64 * mebibytes)
        return PARTITIONS * 64 * mebibytes

    def check_balanced(self, brokers: range, records: int) -> None:
        self.wait_for(120, state="Balanced", brokers=list(brokers))
        self.assertEqual(find_uneven(self.tool, brokers), [])
        wait_until(lambda: not find_throttles(self.tool), 30, "the throttle is removed")
        self.assertEqual(len(kcat(self, "-C", "-t", "test", "-e", "-q", "-f", "%o\n").stdout.split()), records)

    def test_a_new_broker_gets_its_share(self) -> None:
        # A new cluster is balanced too, if its topic was created while a broker was still starting.
        self.wait_for(120, state="Balanced", brokers=[0, 1, 2])
        records = self.fill(1)
        earlier = len(self.events("BalancingFinished"))
        self.change(4, "")
        self.check_balanced(range(4), records)
        wait_until(lambda: len(self.events("BalancingFinished")) > earlier, 30, "an event reports the end of balancing")
        self.assertEqual(len(self.events("BalancingFinished")), earlier + 1)

    def test_the_throttle_holds_across_an_operator_crash(self) -> None:
        self.wait_for(120, state="Balanced", brokers=[0, 1, 2])
        records = self.fill(12)
        rate = 3 * MIB
        self.change(4, f"bytesPerSecond: {rate}")
        self.wait_for(60, state="Rebalancing")
        began, planned = time.monotonic(), self.balancing()
        self.kill("penstock-operator")
        self.start_operator()
        self.wait_for(180, state="Balanced")
        seconds = time.monotonic() - began
        print(f"copied {planned['remainingBytes'] / MIB:.0f} MiB in {seconds:.1f} s at a throttle of {rate / MIB} MiB/s; "
              f"the estimate was {planned['estimatedSeconds']} s")
        self.assertAlmostEqual(planned["remainingBytes"] / MIB, 6 * 12, delta=12)
        # The throttle is paid after each fetch, so one fetch from each leader is free. A slow machine only lowers the rate.
        self.assertLess(planned["remainingBytes"] - 12 * MIB, rate * seconds)
        self.check_balanced(range(4), records)

    def test_a_throttle_that_is_too_low_stalls_until_it_is_raised(self) -> None:
        records = self.fill(8)
        self.change(4, "bytesPerSecond: 1Ki")

        def write_and_check() -> bool:
            """Any throttle admits a batch every 10 seconds, so only further writes keep the lag from falling."""
            nonlocal records
            records += self.fill(1)
            return {"state": "Stalled", "reason": "NotCatchingUp"}.items() <= self.balancing().items()
        wait_until(write_and_check, 450, lambda: f"balancing stalls: {self.balancing()}", interval=8)
        self.assertTrue(self.is_ready())
        self.change(4, "bytesPerSecond: 100Mi")
        self.check_balanced(range(4), records)
        self.change(4, "mode: Off")
        self.wait_for(30, mode="Off", state="Off")


if __name__ == "__main__":
    unittest.main()
