#!/usr/bin/env python3
"""Runs the cases of outages.py as tests."""
import argparse
import os
import unittest

import outages
from isolation import isolate

needs_shim = unittest.skipIf(os.environ.get("PENSTOCK_SANITIZE"), "a sanitizer's runtime wants to be loaded before everything else")


def run(name):
    outages.run_case(name, argparse.Namespace(benchmark=False, kafka=False))


class Disks(unittest.TestCase):
    @needs_shim
    def test_stall_then_power_loss(self):
        run("stall-then-power-loss")

    def test_crash_and_power_loss(self):
        run("crash-and-power-loss")

    @needs_shim
    def test_stall_then_two_crashes(self):
        run("stall-then-two-crashes")

    @needs_shim
    def test_hung_store_directory(self):
        run("hung-store-directory")


class Throttles(unittest.TestCase):
    def test_leftover_throttle(self):
        run("leftover-throttle")


class Freezes(unittest.TestCase):
    def test_silent_leader(self):
        run("silent-leader")

    def test_silent_controller(self):
        run("silent-controller")


@unittest.skipUnless(os.geteuid() == 0 and os.path.exists("/dev/net/tun") and isolate(), "cutting the network needs root and TUN")
class Cuts(unittest.TestCase):
    def test_cut_off_leader(self):
        run("cut-off-leader")

    def test_short_cut(self):
        run("short-cut")

    def test_whole_network(self):
        run("whole-network")

    def test_lagging_follower(self):
        run("lagging-follower")


if __name__ == "__main__":
    unittest.main()
