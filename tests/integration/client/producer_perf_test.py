#!/usr/bin/env python3
"""kafka-producer-perf-test batches as Java's tool does, and survives the loss of a leader."""
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from cluster import Cluster
from penstock import BIN, kcat, run, wait_until
from safety import describe, stored_records, wait_isr


class ProducerPerfTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = tempfile.mkdtemp(prefix="penstock-test-")
        cls.addClassCleanup(shutil.rmtree, directory, ignore_errors=True)
        overrides = {"auto.create.topics.enable": "false", "transaction.state.log.num.partitions": "1"}
        cls.cluster = Cluster(directory, dict.fromkeys((1, 2, 3), "broker,controller"), overrides)
        cls.addClassCleanup(cls.cluster.kill)
        cls.cluster.start()
        cls.node = cls.cluster.nodes[1]

    def create(self, topic, assignment, *options):
        run([BIN / "kafka-topics", "--bootstrap-server", self.cluster.bootstrap, "--create", "--topic", topic,
             "--replica-assignment", assignment, *options])

    def command(self, topic, records, *options, rate=-1):
        return [BIN / "kafka-producer-perf-test", "--bootstrap-server", self.cluster.bootstrap, "--topic", topic,
                "--num-records", str(records), "--throughput", str(rate), *options]

    def assert_each_stored_once(self, topic, records):
        stored = stored_records(self.node, topic, "read_committed")
        self.assertEqual(sorted(map(int, stored)), list(range(records)))
        self.assertEqual({len(places) for places in stored.values()}, {1})
        last = {}
        for number in range(records):
            partition, offset = stored[str(number)][0]
            self.assertGreater(offset, last.get(partition, -1))
            last[partition] = offset

    def test_a_request_has_a_batch_of_each_partition_of_its_broker(self):
        self.create("shared", ",".join(["1:2:3"] * 4))
        output = run(self.command("shared", 6000, "--record-size", "1024", "--print-metrics")).stdout
        self.assertIn("6000 records sent", output)
        requests = float(re.search(r"request-total:\S+ +: ([\d.]+)", output)[1])
        self.assertLess(requests, 6000 / 15, "15 of these records fill a batch")

    def test_every_codec_and_both_clients_store_each_record_once(self):
        cases = [(f"compression.type={codec}", False) for codec in ("gzip", "snappy", "lz4", "zstd")]
        cases += [("acks=1", False), ("batch.size=0", False), ("batch.num.messages=10", True)]
        cases += [("batchsize=10", False), ("request.required.acks=-1", True)]
        for i, (setting, uses_librdkafka) in enumerate(cases):
            with self.subTest(setting):
                self.create(f"case{i}", "1:2")
                result = run(self.command(f"case{i}", 300, "--payload-monotonic", "--command-property", setting))
                self.assertEqual("librdkafka" in result.stderr, uses_librdkafka, result.stderr)
                self.assert_each_stored_once(f"case{i}", 300)

    def test_a_batch_that_is_too_large_for_the_topic_is_split(self):
        for i, setting in enumerate(("compression.type=none", "compression.type=zstd", "enable.idempotence=false")):
            with self.subTest(setting):
                self.create(f"split{i}", "1:2", "--config", "max.message.bytes=1000")
                result = run(self.command(f"split{i}", 5000, "--payload-monotonic", "--command-property", setting,
                                          "max.in.flight.requests.per.connection=1"))
                self.assertEqual(result.stderr, "")
                self.assert_each_stored_once(f"split{i}", 5000)

    def test_split_batches_keep_their_order_with_five_requests_in_flight(self):
        self.create("pipelined", "1:2", "--config", "max.message.bytes=1000")
        run(self.command("pipelined", 20000, "--payload-monotonic", "--command-property", "linger.ms=60000"))
        self.assert_each_stored_once("pipelined", 20000)

    def test_refused_records_and_a_missing_topic_are_reported(self):
        self.create("small", "1", "--config", "max.message.bytes=500")
        refused = run(self.command("small", 40, "--record-size", "9000"), check=False)
        self.assertEqual((refused.returncode, refused.stderr.splitlines()[-1]), (1, "ERROR Records that were not sent: 40"))
        missing = run(self.command("missing", 1, "--record-size", "1", "--command-property", "max.block.ms=200"),
                      check=False)
        self.assertEqual(missing.returncode, 1)
        self.assertIn("no metadata after 200 ms", missing.stderr)

    def test_the_console_producer_keeps_the_order_of_split_batches_without_idempotence(self):
        self.create("serial", "1", "--config", "max.message.bytes=50000")
        run([BIN / "penstock", "produce", "serial", "--bootstrap-server", self.cluster.bootstrap, "--request-required-acks", "1"],
            input_text="".join(f"{number:055}\n" for number in range(30000)))
        wait_until(lambda: "offset 30000" in kcat(self.node, "-Q", "-t", "serial:0:-1").stdout, 60, "the records are readable")
        self.assertEqual([int(line) for line in kcat(self.node, "-C", "-t", "serial", "-e").stdout.split()], list(range(30000)))

    def test_the_console_producer_loses_nothing_when_a_leader_is_killed(self):
        self.create("typed", "2:1:3")
        command = [BIN / "penstock", "produce", "typed", "--bootstrap-server", self.cluster.bootstrap, "--batch-size", "200"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as producer:
            print(*range(20000), sep="\n", file=producer.stdin, flush=True)
            wait_until(lambda: "offset 0" not in kcat(self.node, "-Q", "-t", "typed:0:-1", check=False).stdout, 60,
                       "the first records are stored")
            self.cluster.nodes[2].kill()
            _, errors = producer.communicate("\n".join(map(str, range(20000, 30000))), timeout=120)
        self.cluster.nodes[2].start()
        self.assertEqual(producer.returncode, 0, errors)
        wait_isr(self.node, "typed", {1, 2, 3})
        self.assert_each_stored_once("typed", 30000)

    def test_no_record_is_lost_or_duplicated_when_a_leader_is_killed(self):
        self.create("failover", "3:1:2,3:2:1,2:1:3")
        command = self.command("failover", 20000, "--payload-monotonic", "--command-property", "batch.size=200",
                               rate=15000)
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as producer:
            wait_until(lambda: "offset 0" not in kcat(self.node, "-Q", "-t", "failover:0:-1", check=False).stdout, 60,
                       "the first records are stored")
            self.cluster.nodes[3].kill()
            output, errors = producer.communicate(timeout=120)
        self.assertRegex(output, r"(?m)^20000 records sent.*99.9th", errors)
        wait_until(lambda: all(leader != 3 for leader, _ in describe(self.node, "failover").values()), 60, "new leaders")
        self.cluster.nodes[3].start()
        wait_isr(self.node, "failover", {1, 2, 3})
        self.assert_each_stored_once("failover", 20000)


if __name__ == "__main__":
    unittest.main(verbosity=2)
