#!/usr/bin/env python3
"""Plants troubles in running clusters, one at a time, and sees that `penstock doctor` names the cause first.

    run.py                  all of them; root for those of disks
    run.py --quick          a few
    run.py disk member      those with one of these words in their names
"""
import pathlib
import sys
import unittest

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "support"), str(TESTS / "faults")]
import in_brokers  # noqa: E402
import in_clients  # noqa: E402
import in_kubernetes  # noqa: E402
import in_machines  # noqa: E402
import in_mirrors  # noqa: E402
import in_object_storage  # noqa: E402
import in_resources  # noqa: E402
import isolation  # noqa: E402
import none_at_all  # noqa: E402

QUICK = ("under_load", "broker_is_killed", "wrong_advertised_address", "min_isr_above", "dead_member", "hanging_transaction",
         "expired_certificate", "controller_is_away", "old_format", "operator_is_frozen")


def main():
    words = QUICK if sys.argv[1:] == ["--quick"] else sys.argv[1:]
    loader = unittest.TestLoader()
    loader.testNamePatterns = [f"*{word}*" for word in words] or None
    modules = (none_at_all, in_machines, in_brokers, in_clients, in_mirrors, in_object_storage, in_resources, in_kubernetes)
    suite = unittest.TestSuite(loader.loadTestsFromModule(module) for module in modules)
    if suite.countTestCases() == 0:
        sys.exit(__doc__)
    isolation.isolate()  # The doctor also tries the default admin ports.
    sys.exit(not unittest.TextTestRunner(verbosity=2).run(suite).wasSuccessful())


if __name__ == "__main__":
    main()
