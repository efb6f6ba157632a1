#!/usr/bin/env python3
"""Runs the benchmark for a moment, and checks that its load program notices wrong results. No timing is asserted."""
import os
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile
import unittest

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TESTS / "support"))
from penstock import BIN, free_port, run, wait_until

LOAD, FLOOR = BIN.parent / "tests/bench-load", BIN.parent / "tests/bench-floor"
ONE_REQUEST = ("--ramp-seconds", 0, "--seconds", 0.001, "--rate", 0.001, "--record-bytes", 10_000)


class BenchTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def spawn(self, *command):
        process = self.enterContext(subprocess.Popen([str(part) for part in command], stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        return process

    def start_floor(self, node, *ports):
        """Returns the log of partition 0."""
        directory = pathlib.Path(tempfile.mkdtemp(dir=self.directory))
        self.spawn(FLOOR, "--node", node, "--ports", ",".join(map(str, ports)), "--directory", directory)
        return directory / "0.log"

    def test_rows_run_on_penstock_and_on_the_floor(self):
        table = run([sys.executable, TESTS / "bench/run.py", "--quick", "--systems", "penstock,floor", "--rows", "small-tls-3,end-to-end-3",
                     "--pairs", 1, "--seconds", 0.1, "--directory", self.directory], timeout=240).stdout
        for figure in "Requests/s", "End-to-end p99 ms":
            self.assertRegex(table, rf"\| {figure} \| [\d.,]+ \| [\d.,]+ \| [\d.]+ \(")
        self.assertEqual(list(self.directory.iterdir()), [])

    def test_the_probe_measures_a_reassignment(self):
        table = run([sys.executable, TESTS / "bench/bulk_work.py", "--quick", "--without-kafka", "--rows", "replicas", "--pairs", 1,
                     "--megabytes", 30, "--directory", self.directory], timeout=240).stdout
        self.assertRegex(table, r"\(`replicas`\) \| [\d.,]+ \| [\d.,]+ \([\d.,-]+\) \| [\d.]+ \|")
        self.assertEqual(list(self.directory.iterdir()), [])

    def test_every_command_verb_and_route_is_timed_or_has_a_reason(self):
        check = "import commands; commands.NOT_TIMED.pop('console'); print(*commands.coverage_problems(), sep='\\n')"
        problems = run(["env", "-C", TESTS / "bench", f"PENSTOCK_BIN={BIN}", sys.executable, "-B", "-c", check]).stdout
        self.assertEqual(problems, "console is neither timed nor listed in NOT_TIMED\n")

    def small_row(self, *options):
        return [sys.executable, TESTS / "bench/run.py", "--quick", "--systems", "penstock", "--rows", "small", "--seconds", "0.1",
                "--directory", self.directory, *options]

    def test_a_closed_terminal_stops_the_brokers_and_removes_their_data(self):
        bench = self.spawn("env", "--default-signal=HUP", *self.small_row("--pairs", 1000))
        broker = int(bench.stderr.readline().split()[-1])
        bench.send_signal(signal.SIGHUP)
        self.assertIn("Interrupted", bench.communicate(timeout=60)[1])
        self.assertFalse(os.path.exists(f"/proc/{broker}"))
        self.assertEqual(list(self.directory.iterdir()), [])

    def test_a_missing_program_or_a_bad_directory_is_named_without_a_traceback(self):
        (self.directory / "file").touch()
        for command, message in ((["env", f"PATH={self.directory}", *self.small_row()], "not in PATH: kcat"),
                                 (self.small_row("--directory", self.directory / "file"), "File exists")):
            errors = run(command, check=False).stderr
            self.assertIn(message, errors)
            self.assertNotIn("Traceback", errors)

    def test_results_from_another_machine_are_not_resumed(self):
        (self.directory / "results.json").write_text('{"setup": {"machine": "another machine"}}')
        command = [word for word in self.small_row() if word != "--quick"]
        self.assertIn("different values of: machine", run(command, check=False).stderr)

    def test_end_offsets_must_match_the_acknowledged_records(self):
        # Node 1 follows a silent socket, so no record of node 0 is acknowledged until both producers have written.
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        leader, other = free_port(), free_port()
        log = self.start_floor(0, leader, other)
        self.start_floor(1, silent.getsockname()[1], other)
        producers = [self.spawn(LOAD, "--port", leader, *ONE_REQUEST) for _ in range(2)]
        wait_until(lambda: log.exists() and log.stat().st_size > 20_000, 60, "both records are in the leader's log")
        replica = self.start_floor(1, leader, free_port())
        for producer in producers:
            self.assertIn("bench-0 ends at offset 2, but the acknowledged records end at 1", producer.communicate(timeout=60)[1])
            self.assertEqual(producer.returncode, 1)
        self.assertEqual(replica.read_bytes(), log.read_bytes())

    def test_a_consumer_rejects_a_corrupt_batch(self):
        port = free_port()
        log = self.start_floor(0, port)
        run([LOAD, "--port", port, *ONE_REQUEST])
        consume = [LOAD, "--port", port, "--producers", 0, "--consumers", 1, "--record-bytes", 10_000]
        self.assertIn('"consumed_bytes": 10000,', run(consume).stdout)
        with open(log, "r+b") as file:
            file.seek(5000)
            file.write(b"!")
        self.assertIn("Partition 0 has no valid batch at offset 0", run(consume, check=False).stderr)


if __name__ == "__main__":
    unittest.main()
