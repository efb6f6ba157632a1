#!/usr/bin/env python3
"""Kafka's tools for nodes, features, moves, files and load: ours beside Apache Kafka's, against the same cluster of ours."""
import json
import pathlib
import re
import shutil
import signal
import struct
import subprocess
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import cluster  # noqa: E402
import penstock  # noqa: E402
from tool_comparison import ToolComparison  # noqa: E402

CLUSTER, QUORUM, FEATURES, STORAGE = "kafka-cluster", "kafka-metadata-quorum", "kafka-features", "kafka-storage"
REASSIGN, DUMP = "kafka-reassign-partitions", "kafka-dump-log"
PRODUCE, CONSUME = "kafka-producer-perf-test", "kafka-consumer-perf-test"
ID = r"[\w-]{22}"
# Also lines of progress, which come on a slow machine.
RATES = r"(?m)^.* max latency\.\n|^In steady state\.\n|[\d.]+(?= records/sec| MB/sec| ms )"
# All of a consumer's summary but for its amounts of MB and records.
TIMES = r"(?m)^\d[^,]*, \d[^,]*(?=, [\d.]+)|, [^,\n]+(?=, \d+(, [^,\n]+){5}$)|(, [\w.]*[\dNy]){5}$"


class ClusterTools(ToolComparison):
    overrides = {"log.index.interval.bytes": "200", "offsets.topic.num.partitions": "1",
                 "transaction.state.log.num.partitions": "1"}

    @property
    def server(self):
        return ["--bootstrap-server", self.cluster.bootstrap]

    @property
    def controller(self):
        return ["--bootstrap-controller", self.cluster.nodes[1].controller]

    def until(self, text, tool, *arguments):
        penstock.wait_until(lambda: text in self.ours(tool, *self.server, *arguments, check=False).stdout, 60, text)

    def test_cluster(self):
        for where in (self.server, self.controller):
            self.assertIn(penstock.CLUSTER_ID, self.alike(CLUSTER, "cluster-id", *where))
            self.alike(CLUSTER, "list-endpoints", *where)
        self.alike(CLUSTER, "api-versions", *self.server)
        self.alike(CLUSTER, "api-versions", *self.controller)
        self.alike(CLUSTER, "cluster-id", "-b", self.cluster.bootstrap, "--config", self.file("none", ""))
        self.alike(CLUSTER, "list-endpoints", "--include-fenced-brokers", *self.controller)
        self.alike(CLUSTER, "cluster-id", "-C", self.cluster.nodes[2].bootstrap, said="endpoint")
        self.alike(CLUSTER, "unregister", "--id", 77, *self.server)
        self.alike(CLUSTER, "unregister-controller", "--id", 77, *self.server)
        self.alike(CLUSTER, "unregister", *self.server, said="[id]")

    def test_a_node_joins_the_quorum_leaves_it_and_is_forgotten(self):
        node = self.cluster.add(4, "broker,controller")
        node.start()
        self.addCleanup(self.cluster.nodes.pop, 4)
        self.addCleanup(node.stop)
        add = ["--command-config", node.config, "add-controller"]
        remove = ["remove-controller", "-i", 4, "-d", node.directory_id]

        def voters():
            return cluster.status(self.ours(QUORUM, *self.server, "describe", "--status").stdout)["CurrentVoters"]
        self.same(QUORUM, *add, "--dry-run")
        self.assertNotIn(node.directory_id, voters())
        self.same(QUORUM, *add, between=lambda: (self.assertIn(node.directory_id, voters()),
                                                 self.ours(QUORUM, *self.server, *remove)))
        self.same(QUORUM, *add)
        self.same(QUORUM, *remove, "--dry-run", "--unregister")
        self.assertIn(node.directory_id, voters())
        self.same(QUORUM, *remove, between=lambda: self.ours(QUORUM, *self.controller, *add))
        self.same(QUORUM, *remove)
        self.same(QUORUM, *remove, "--unregister", said="kafka-cluster.sh unregister-controller --id 4")
        node.stop()
        self.until(" fenced", CLUSTER, "list-endpoints", "--include-fenced-brokers")
        self.alike(CLUSTER, "list-endpoints", "--include-fenced-brokers", *self.server)
        for verb, kind in (("unregister", "Broker"), ("unregister-controller", "Controller")):
            self.assertEqual(self.ours(CLUSTER, verb, "-i", 4, *self.server).stdout, f"{kind} 4 is no longer registered.\n")
            self.alike(CLUSTER, verb, "-i", 4, *self.server)

    def test_describing_the_quorum(self):
        moving = r"(?<=Watermark:) +\d+|(?<=\t)-?\d+( ms ago)? *(?=\t)"
        for where in (self.server, self.controller):
            self.assertIn('"endpoints": ["CONTROLLER://', self.alike(QUORUM, *where, "describe", "--status", varying=moving))
        self.assertIn("Observer", self.same(QUORUM, "describe", "--replication", varying=moving))
        self.assertIn(" ms ago", self.same(QUORUM, "describe", "--replication", "--human-readable", varying=moving))
        for wrong in (["describe"], ["describe", "--status", "--replication"], ["describe", "--status", "--human-readable"],
                      ["add-controller"], ["--command-config", self.cluster.nodes[2].config, "add-controller"]):
            self.same(QUORUM, *wrong)
        self.same(QUORUM, "remove-controller", "-i", 1, "-d", "no", said="Failed to parse --controller-directory-id")
        self.same(QUORUM, "remove-controller", "-i", 1, said="[controller-directory-id]")
        self.same(QUORUM, "explain", said="choose from describe")

    def test_features(self):
        self.assertIn("4.4-IV2", self.same(FEATURES, "describe", varying=r"Epoch: \d+"))
        self.same(FEATURES, "describe", "--node-id", 2, varying=r"Epoch: \d+")
        self.alike(FEATURES, *self.controller, "describe", "--node-id", 1, varying=r"Epoch: \d+")
        elr = "eligible.leader.replicas.version"
        self.same(FEATURES, "disable", "--feature", elr, "--dry-run")
        self.same(FEATURES, "downgrade", "--feature", "transaction.version=1")
        self.until("FinalizedVersionLevel: 1                Epoch: ", FEATURES, "describe")
        self.same(FEATURES, "upgrade", "--feature", "transaction.version=2", "--feature", f"{elr}=1")
        for arguments in (["upgrade", "--feature", "transaction.version=9"],
                          ["downgrade", "--metadata", "4.3", "--dry-run"], ["upgrade"], ["upgrade", "--feature", "a"],
                          ["upgrade", "--feature", "a=b"], ["upgrade", "--release-version", "4.4", "--feature", "a=1"],
                          ["disable", "--feature", "a", "--feature", "a"], ["describe", "--node-id=-1"]):
            self.same(FEATURES, *arguments)
        self.ours(FEATURES, *self.server, "downgrade", "--feature", "transaction.version=1", "--feature", "share.version=0")
        told = self.ours(FEATURES, *self.server, "upgrade", "--release-version", "4.4")
        self.assertIn("transaction.version was upgraded to 2.\n", told.stdout)
        self.assertIn("share.version was upgraded to 2.\n", told.stdout)
        self.assertNotIn("Skipping", told.stderr)
        self.until("FinalizedVersionLevel: 2 ", FEATURES, "describe")
        self.assertEqual(self.ours(FEATURES, *self.server, "upgrade", "--release-version", "4.5-IV0", check=False).returncode, 1)

    def test_what_releases_have(self):
        for tool in (FEATURES, STORAGE):
            self.alike(tool, "version-mapping")
            self.alike(tool, "feature-dependencies", "--feature", "metadata.version=21", "--feature", "share.version=2",
                       "--feature", "eligible.leader.replicas.version=1")
            self.alike(tool, "feature-dependencies", "--feature", "nope=1")
            self.alike(tool, "feature-dependencies", "--feature", "metadata.version=99")
        self.alike(STORAGE, "feature-dependencies", "--feature", "group.version=2")
        for release in ("3.3-IV3", "3.8", "3.9.1", "4.0-IV1", "4.0", "4.1", "4.2-IV0", "4.3", "4.4-IV0", "4.5-IV0", "4.5", "2.8"):
            self.alike(FEATURES, "version-mapping", "--release-version", release)

    def test_storage(self):
        node = cluster.Node(f"{self.directory}/new", 7, "broker,controller", ["localhost:9093"])
        config = ["--config", node.config]
        format_ = ["format", *config, "--cluster-id", penstock.CLUSTER_ID]
        # Kafka's tool also lists the records that it writes.
        anew = {"varying": r"Bootstrap metadata: .*\n", "between": lambda: shutil.rmtree(node.data)}
        self.assertRegex(self.alike(STORAGE, "random-uuid", varying=ID), f"^{ID}$")
        self.alike(STORAGE, "info", *config)
        self.alike(STORAGE, *format_, said="--standalone")
        for how in (["--standalone"], ["-N", "-r", "4.3"], ["--initial-controllers", node.voter]):
            self.assertIn("Formatting", self.alike(STORAGE, *format_, *how, **anew))
            shutil.rmtree(node.data)
        self.ours(STORAGE, *format_, "-s", "-S", "SCRAM-SHA-256=[name=ann,password=secret]")
        self.assertIn("node.id=7", self.alike(STORAGE, "info", *config))
        self.alike(STORAGE, *format_, "-s")
        self.alike(STORAGE, *format_, "-s", "--ignore-formatted")
        self.alike(STORAGE, "format", *config, "-t", cluster.directory_id(), "-s", "-g", said="is formatted for node 7 of",
                   varying=anew["varying"])
        self.alike(STORAGE, *format_, "-s", "-g", "-r", "4.3", "-f", "metadata.version=31", said="--release-version cannot be combined with")
        self.alike(STORAGE, *format_, "-s", "-g", "-r", "", said="needs a value")
        self.alike(STORAGE, "format", *config, said="[cluster-id]")
        files = ",".join(map(str, node.data.rglob("*.checkpoint")))
        self.assertIn('"name":"ann"', self.alike(DUMP, "--files", files, "--cluster-metadata-decoder"))

    def plan(self, topic, *replicas, **more):
        entries = [{"topic": topic, "partition": i, "replicas": one, **more} for i, one in enumerate(replicas)]
        return ["--reassignment-json-file", self.file("plan.json", json.dumps({"version": 1, "partitions": entries}))]

    def test_moving_partitions(self):
        self.topic("m", 10, "1:2,2:1")
        topics = ["--topics-to-move-json-file", self.file("topics.json", '{"topics": [{"topic": "m"}]}')]
        told = self.same(REASSIGN, "--generate", *topics, "--broker-list", "2,3", varying=r'[23],[23](?=\],"log_dirs":\["any)')
        rollback, proposed = (line for line in told.splitlines() if line.startswith("{"))
        self.assertEqual(sorted(one["replicas"] for one in json.loads(proposed)["partitions"]), [[2, 3], [3, 2]])

        def go(name, text):
            plan = ["--reassignment-json-file", self.file(name, text)]
            self.ours(REASSIGN, *self.server, "--execute", *plan)
            self.until("m-0 is completed.\nReassignment of partition m-1 is completed.", REASSIGN, "--verify", *plan)
            self.until("Clearing", REASSIGN, "--verify", *plan)
            self.same(REASSIGN, "--verify", *plan)
        go("there.json", proposed)
        go("back.json", rollback)
        self.assertIn("moving log directory", self.same(REASSIGN, "--execute", "--reassignment-json-file", self.file("back.json", rollback)))
        self.refused("Failed to alter dir for m-0-1", "--execute", *self.plan("m", [1, 2], log_dirs=["/else", "any"]))
        self.same(REASSIGN, "--list")
        self.same(REASSIGN, "--execute", *self.plan("m", [1, 2]))
        self.same(REASSIGN, "--verify", *self.plan("m", [3, 1]), "--preserve-throttles")
        self.same(REASSIGN, "--verify", *self.plan("m", [1, 2], log_dirs=["/else", "any"]))
        self.same(REASSIGN, "--cancel", *self.plan("m", [3, 1]))

    def test_a_throttled_move_is_seen_and_cancelled(self):
        self.topic("slow", 0, "1")
        self.ours(PRODUCE, *self.server, "--topic", "slow", "--num-records", 300, "--record-size", 50000, "--throughput", -1)
        plan = self.plan("slow", [2])

        def throttles():
            return self.ours("kafka-configs", *self.server, "--describe", "--topic", "slow").stdout

        def cancel():
            self.until("follower.replication.throttled.replicas=0:2 ", "kafka-configs", "--describe", "--topic", "slow")
            self.assertIn("leader.replication.throttled.replicas=0:1 ", throttles())
            self.until("leader.replication.throttled.rate=1024 ", "kafka-configs", "--describe", "--broker", "1")
            self.ours(REASSIGN, *self.server, "--cancel", *plan)
            penstock.wait_until(lambda: "throttled" not in throttles(), 60, "no throttles")
            self.until("replica set is 1 rather", REASSIGN, "--verify", *plan)
        self.same(REASSIGN, "--execute", *plan, "--throttle", 1024, between=cancel)
        self.assertIn("adding: 2. removing: 1.", self.same(REASSIGN, "--list"))
        self.alike(REASSIGN, *self.controller, "--list")
        self.assertIn("still in progress", self.same(REASSIGN, "--verify", *plan))
        self.refused("Use --additional", "--execute", *plan)
        self.alike(REASSIGN, *self.controller, "--cancel", *plan, between=lambda: self.ours(
            REASSIGN, *self.server, "--execute", *plan, "--throttle", 1024))

    def refused(self, said, *arguments):
        """Kafka's tool writes its errors, and their stack traces, to stdout."""
        self.same(REASSIGN, *arguments, said=said, varying=r"(?s)(Error|Cannot execute).*")

    def test_moves_that_cannot_be(self):
        self.topic("n", 0, "1:2")
        for said, topic, replicas in (("Unknown broker id 9", "n", [[1, 9]]), ("multiple entries for 1", "n", [[1, 1]]),
                                      ("Topic nope not found", "nope", [[1]]), ("cannot be empty", "n", [[]]),
                                      ("Unable to find partition: n-1", "n", [[1], [2]]), ("cannot be empty", "n", [])):
            self.refused(said, "--execute", *self.plan(topic, *replicas))
        self.refused("n-0: ", "--execute", *self.plan("n", [1]), "--disallow-replication-factor-change")
        self.refused("not a valid JSON", "--execute", "--reassignment-json-file", self.file("broken.json", "{"))
        topics = ["--topics-to-move-json-file", self.file("n.json", '{"topics": [{"topic": "n"}]}')]
        self.refused("n-0: its replication factor is 2", "--generate", *topics, "--broker-list", "1")
        self.refused("duplicate entries", "--generate", *topics, "--broker-list", "1,1")
        self.same(REASSIGN, "--execute")
        self.same(REASSIGN, "--list", "--verify", said="together")
        self.same(REASSIGN, "--list", "--throttle", 5, said="--throttle can't be used with --list")

    def copy_of(self, partition):
        """The files of a partition of broker 1, which change no more. An index may just be written, under another name."""
        return shutil.copytree(self.cluster.nodes[1].data / partition, pathlib.Path(self.directory) / partition,
                               ignore=shutil.ignore_patterns("*.tmp"))

    def test_dumping_a_partition(self):
        self.topic("files", 5, "1")
        write = ["kafka-console-producer", *self.server, "--topic", "files"]
        for codec in ("gzip", "snappy", "lz4", "zstd"):
            self.ours(*write, "--compression-codec", codec, "--property", "parse.headers=true",
                      input_text=30 * f"a:1,b:2\t{codec} és {codec}\n")
        load = [PRODUCE, *self.server, "--topic", "files", "--record-size", 9, "--transactional-id", "dumped"]
        with subprocess.Popen([str(one) for one in (penstock.BIN / load[0], *load[1:], "--num-records", 2, "--throughput", 0)]) as open_:
            self.until("files:0:126", "kafka-get-offsets", "--topic", "files")
            open_.kill()
        self.ours(*load, "--num-records", 3, "--throughput", -1)  # Aborts that one.
        self.until("files:0:131", "kafka-get-offsets", "--topic", "files")
        self.ours("kafka-configs", *self.server, "--alter", "--topic", "files", "--add-config", "segment.ms=1")
        data = self.cluster.nodes[1].data / "files-0"
        penstock.wait_until(lambda: self.ours(*write, input_text="x\n") and list(data.glob("*.snapshot")), 60, "a new segment")
        penstock.wait_until(lambda: len(list(data.glob(f"{20 * '0'}.*index"))) == 3, 60, "the indexes of the first segment")
        copy = self.copy_of("files-0")
        first = f"{copy}/{20 * '0'}"
        for arguments in ([], ["--deep-iteration"], ["--print-data-log", "--skip-record-metadata"], ["--max-bytes", 300]):
            self.alike(DUMP, "--files", f"{first}.log", *arguments)
        self.assertIn("endTxnMarker: ABORT", self.alike(DUMP, "--files", f"{first}.log", "--print-data-log"))
        for arguments in ([], ["--verify-index-only"], ["--index-sanity-check"]):
            self.alike(DUMP, "--files", ",".join(map(str, copy.glob(f"{20 * '0'}.*index"))), *arguments)
        self.assertIn("firstOffset: 125", self.alike(DUMP, "--files", f"{first}.txnindex"))
        self.assertIn("lastSequence", self.alike(DUMP, "--files", f"{next(copy.glob('*.snapshot'))},{copy}/partition.metadata"))
        index, log = pathlib.Path(f"{first}.index"), pathlib.Path(f"{first}.log")
        index.write_bytes(index.read_bytes()[:3] + b"\x01" + index.read_bytes()[4:])
        self.alike(DUMP, "--files", index, said="Index offset: 1, log offset: ")
        log.write_bytes(log.read_bytes()[:70] + b"!" + log.read_bytes()[71:-5])
        self.assertRegex(self.alike(DUMP, "--files", log), r"(?s)isvalid: false.*Found \d+ invalid bytes")
        log.write_bytes(bytes(100))
        self.alike(DUMP, "--files", log, said="at position 0")
        log.write_bytes(struct.pack(">qiib", 0, 20 << 20, 0, 2) + bytes(21 << 20))
        self.assertIn("the CRC of those bytes does not match", self.ours(DUMP, "--files", log, check=False).stderr)
        self.alike(DUMP, "--files", f"{copy}/7.log", said="No such file")
        self.alike(DUMP, "--files", log, "--value-decoder-class", "my.Own", said="my.Own", varying="Dumping .*\n")
        self.alike(DUMP, "--deep-iteration")

    def test_dumping_a_file_without_an_end(self):
        endless, sparse = (pathlib.Path(self.directory) / name for name in ("1.snapshot", "2.txnindex"))
        endless.symlink_to("/dev/zero")
        with open(sparse, "w") as file:
            file.truncate(1 << 40)
        for path in (endless, sparse):
            done = self.ours(DUMP, "--files", path, check=False)
            self.assertEqual(done.returncode, 1)
            self.assertIn("is larger than the limit", done.stderr)

    def test_dumping_a_large_batch(self):
        self.topic("large", 0, "1")
        self.ours("kafka-configs", *self.server, "--alter", "--topic", "large", "--add-config", "max.message.bytes=20000000")
        self.until("max.message.bytes=20000000", "kafka-configs", "--describe", "--topic", "large")
        self.ours(PRODUCE, *self.server, "--topic", "large", "--num-records", 1, "--throughput", -1, "--record-size", 17 << 20,
                  "--command-property", "max.request.size=20000000")
        self.assertIn("isvalid: true", self.alike(DUMP, "--files", self.copy_of("large-0") / f"{20 * '0'}.log"))

    def test_the_records_of_controller_and_coordinators(self):
        self.topic("read", 3)
        self.ours("kafka-console-consumer", *self.server, "--topic", "read", "--group", 'a "group"', "--from-beginning",
                  "--max-messages", 3)
        self.ours("kafka-consumer-groups", *self.server, "--delete", "--group", 'a "group"')
        self.ours("kafka-configs", *self.server, "--alter", "--client", "c", "--add-config",
                  "producer_byte_rate=20000000,request_percentage=12.5")
        self.ours(PRODUCE, *self.server, "--topic", "read", "--payload-monotonic", "--num-records", 2, "--throughput", -1,
                  "--transaction-duration-ms", 100)
        for partition, decoder, part in (("__cluster_metadata-0", "cluster-metadata", "REGISTER_BROKER_RECORD"),
                                         ("__consumer_offsets-0", "offsets", '"subscription":{"topics":["read"]'),
                                         ("__transaction_state-0", "transaction-log", '"transactionStatus":"Ongoing"')):
            log = self.cluster.nodes[1].data / partition / f"{20 * '0'}.log"
            penstock.wait_until(lambda: part in self.ours(DUMP, "--files", log, f"--{decoder}-decoder", check=False).stdout, 60, part)
            self.alike(DUMP, "--files", self.copy_of(partition) / log.name, f"--{decoder}-decoder")

    def test_load(self):
        self.topic("load", 0, "1:2:3")
        load = ["--topic", "load", "--throughput", -1, "--num-records"]
        self.assertIn("500 records sent", self.same(PRODUCE, *load, 500, "--record-size", 2000, varying=RATES))
        self.same(PRODUCE, *load, 50, "--payload-monotonic", "--warmup-records", 20, "--key-distribution", "range",
                  "--record-key-range", 7, varying=RATES)
        self.alike(PRODUCE, *load, 50, "--payload-file", self.file("payloads", ";aa;bb;;cc;"), "--payload-delimiter", ";",
                   "--producer-props", "acks=1", f"bootstrap.servers={self.cluster.bootstrap}", varying=RATES)
        lines = self.ours("kafka-console-consumer", *self.server, "--topic", "load", "--from-beginning", "--max-messages", 1200,
                          "--property", "print.key=true").stdout.splitlines()
        self.assertRegex(lines[0], "^null\t[A-Z]{2000}$")
        self.assertEqual(len(set(lines[0][5:])), 26)
        self.assertEqual(lines[1000:1050], lines[1050:1100])
        self.assertEqual(set(lines[1100:1150]), set(lines[1150:]))
        self.assertRegex(self.same(CONSUME, "--topic", "load", "--num-records", 1200, "--timeout", 60000, varying=TIMES),
                         r", 1\.90\d\d, [\d.]+, 1200, ")
        self.same(CONSUME, "--include", "lo.d", "--messages", 1200, "--hide-header", "--timeout", 60000, varying=TIMES)
        self.assertIn("WARNING", self.same(CONSUME, "--topic", "load", "--num-records", 1, "--from-latest", "--timeout", 200,
                                           "--show-detailed-stats"))
        self.same(CONSUME, "--topic", "load", said="--num-records")
        self.same(CONSUME, "--topic", "load", "--include", "l", "--num-records", 1, said="together")
        for said, *wrong in (("greater than zero", 0, "--record-size", 1), ("--record-size", 1),
                             ("strictly fewer", 5, "--record-size", 1, "--warmup-records", 5),
                             ("--record-key-range is required", 5, "--record-size", 1, "--key-distribution", "random")):
            self.same(PRODUCE, *load, *wrong, said=said)

    def test_load_keeps_its_rate_counts_what_is_refused_and_ends_on_a_signal(self):
        self.topic("paced", 0, "1")
        load = [*self.server, "--topic", "paced", "--num-records"]
        told = self.ours(PRODUCE, *load, 51, "--throughput", 100, "--record-size", 1, "--reporting-interval", 100, "--print-metrics").stdout
        self.assertLessEqual(float(re.search(r"(?m)^51 records sent, ([\d.]+) .*99.9th", told)[1]), 102)
        self.assertIn("max latency.\n", told)
        self.assertRegex(told, r"record-send-total:\S+ +: 51\.000")
        told = self.ours(CONSUME, *load, 51, "--group", "paced", "--timeout", 60000, "--print-metrics").stdout
        self.assertRegex(told, r"records-consumed-total:\S+ +: 51\.000")
        self.assertRegex(self.ours("kafka-consumer-groups", *self.server, "--describe", "--group", "paced").stdout, r"paced +0 +51 +51 ")
        refused = self.ours(PRODUCE, *load, 3, "--throughput", -1, "--record-size", 2000000, check=False)
        self.assertEqual((refused.returncode, refused.stderr.splitlines()[-1]), (1, "ERROR Records that were not sent: 3"))
        with subprocess.Popen([penstock.BIN / PRODUCE, *load, "9", "--throughput", "0", "--record-size", "1"], text=True,
                              stdout=subprocess.PIPE) as waiting:
            self.until("paced:0:52", "kafka-get-offsets", "--topic", "paced")
            waiting.send_signal(signal.SIGINT)
            self.assertRegex(waiting.communicate(timeout=60)[0], "(?m)^1 records sent.*99.9th")


if __name__ == "__main__":
    unittest.main(verbosity=2)
