#!/usr/bin/env python3
"""Checks how the results of the OpenMessaging Benchmark are read and judged, without running it."""
import dataclasses
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "bench"))
from openmessaging import results_table
from suite import BenchError
from suite.omb_workloads import REPLICA_BYTES_MAX, WORKLOADS, ReplicaFiles, check_retention, parse_result, replica_files
from suite.results import RowResult

RESULT = {"publishRate": [700, 249, 251], "backlog": [9000, 2], "publishErrorRate": [0, 0], "aggregatedPublishLatency99pct": 4.5,
          "aggregatedEndToEndLatency99pct": 6}


class ResultTest(unittest.TestCase):
    def test_the_table_has_both_percentiles(self):
        result = RowResult({"kafka": [parse_result(WORKLOADS["keyed"], RESULT, "") | {"cpu_seconds": 12}]})
        self.assertEqual(results_table(["kafka"], {"keyed": result}).splitlines()[3:],
                         ["|  | Publish p99 in ms | 4.50 |", "|  | End-to-end p99 in ms | 6.00 |"])

    def test_a_rate_that_was_not_carried_fails(self):
        for key, message in ("publishRate", "producers reached only 240"), ("backlog", "lag of 260"), ("publishErrorRate", "errors"):
            self.assertRaisesRegex(BenchError, message, parse_result, WORKLOADS["keyed"], RESULT | {key: [700, 220, 260]}, "")

    def test_a_backlog_must_be_drained(self):
        sample = parse_result(WORKLOADS["backlog"], RESULT, "INFO --- Completed backlog draining in 3.25 s ---\n")
        self.assertEqual(sample, {"records_per_second": 250, "publish_p99_ms": 4.5, "drain_seconds": 3.25})
        self.assertRaisesRegex(BenchError, "drained", parse_result, WORKLOADS["backlog"], RESULT, "Completed backlog build in 66.0 s")

    def test_a_renamed_segment_is_not_deleted_yet(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        replica = directory / "data-0/test-topic-0000000-a-0"
        replica.mkdir(parents=True)
        for name in "005.log.deleted", "009.log", "009.index":
            (replica / name).write_text("abc")
        self.assertEqual(replica_files(directory), {replica: ReplicaFiles(5, 6)})

    def test_retention_must_delete_on_every_replica(self):
        workload = dataclasses.replace(WORKLOADS["retention"], partitions=1)
        before, after = (dict.fromkeys("abc", ReplicaFiles(offset, 100)) for offset in (5, 9))
        check_retention(workload, before, after)
        self.assertRaisesRegex(BenchError, "found 0", check_retention, workload, {}, {})
        self.assertRaisesRegex(BenchError, "c had not reached", check_retention, workload, before | {"c": ReplicaFiles(0, 100)}, after)
        for files in before["c"], ReplicaFiles(9, REPLICA_BYTES_MAX + 1):
            self.assertRaisesRegex(BenchError, "did not keep up in c", check_retention, workload, before, after | {"c": files})


if __name__ == "__main__":
    unittest.main()
