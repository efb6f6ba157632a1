#!/usr/bin/env python3
"""`penstock NOUN VERB` against real brokers: what it shows, what it refuses, and a cluster that is half there."""
import json
import os
import pathlib
import pty
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

import yaml

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import cluster  # noqa: E402
import penstock  # noqa: E402
import secure  # noqa: E402
from ports import free_port  # noqa: E402


class Verbs(unittest.TestCase):
    maxDiff = None
    bootstrap = None

    @classmethod
    def setUpClass(cls):
        cls.directory = pathlib.Path(tempfile.mkdtemp(prefix="penstock-verbs-"))
        cls.addClassCleanup(shutil.rmtree, cls.directory, ignore_errors=True)

    def environment(self):
        return {**os.environ, "PENSTOCK_BOOTSTRAP_SERVERS": self.bootstrap, "PATH": f"{penstock.BIN}:{os.environ['PATH']}"}

    def do(self, *words, status=0, text=None, program="penstock"):
        done = subprocess.run([program, *map(str, words)], input=text, capture_output=True, text=True, timeout=120,
                              env=self.environment(), errors="surrogateescape")
        self.assertEqual(done.returncode, status, f"{words}\n{done.stdout}{done.stderr}")
        return done

    def json(self, *words):
        return json.loads(self.do(*words, "-o", "json").stdout)

    def rows(self, *words):
        return [line.split() for line in self.do(*words).stdout.splitlines()]

    def refused(self, *words):
        return self.do(*words, status=1).stderr

    def start(self, *words, **options):
        process = subprocess.Popen(["penstock", *words], env=self.environment(), text=True, **options)
        self.addCleanup(process.communicate)
        self.addCleanup(process.terminate)
        return process

    def fill(self, topic, count, *options):
        self.do("topics", "create", topic, *options)
        self.do("produce", topic, "-K", ":", text="".join(f"k{i}:{i}\n" for i in range(count)))

    def read(self, topic, group, count):
        self.do("consume", topic, "--group", group, "--from-beginning", "--max-messages", count)


class Quotas(Verbs):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # The commands recognize the operator's brokers by these two configs.
        token = cls.directory / "token"
        token.write_text("0123456789abcdef0123456789abcdef")
        broker = penstock.Broker(cls.directory, {
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,LOOPBACK:PLAINTEXT",
            "penstock.admin.token.file": token}).start()
        cls.addClassCleanup(broker.stop)
        cls.bootstrap = broker.bootstrap

    def test_describe_shows_the_defaults_that_apply(self):
        def wait_for_defaults(user, **expected):
            def are_shown():
                shown = self.do("users", "describe", user, "-o", "json")
                defaults = json.loads(shown.stdout)["users"][0]["defaultQuotas"]
                return {key: (one["rate"], one["perClientId"]) for key, one in defaults.items()} == expected
            penstock.wait_until(are_shown, 30, f"the defaults of {user} are {expected}")

        wait_for_defaults("ANONYMOUS")
        self.do("kafka-configs", "--alter", "--user-defaults", "--add-config", "producer_byte_rate=1000,consumer_byte_rate=2000")
        self.do("kafka-configs", "--alter", "--user", "ANONYMOUS", "--client-defaults", "--add-config", "producer_byte_rate=3000")
        wait_for_defaults("ANONYMOUS", producer_byte_rate=(3000, True), consumer_byte_rate=(2000, False))
        self.assertIn(["producer_byte_rate", "3000", "each", "client", "ID"], self.rows("users", "describe", "ANONYMOUS"))
        self.do("users", "limit", "ANONYMOUS", "producer_byte_rate=4000", "consumer_byte_rate=4000")
        wait_for_defaults("ANONYMOUS", producer_byte_rate=(3000, True))
        self.assertIn("does not exist", self.refused("users", "describe", "nobody"))

    def test_limit_says_that_the_operator_reverts_it(self):
        self.assertIn("spec.quotas", self.do("users", "limit", "shop", "producer_byte_rate=1000").stderr)


class OneBroker(Verbs):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.broker = secure.SecureBroker(cls.directory, {
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:ANONYMOUS", "group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 3})
        cls.broker.start()
        cls.addClassCleanup(cls.broker.stop)
        cls.bootstrap = cls.broker.bootstrap

    def login(self, user, password):
        path = self.directory / f"{user}.properties"
        path.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\n"
                        f"sasl.jaas.config={secure.jaas('SCRAM-SHA-512', username=user, password=password)}\n")
        return "--bootstrap-server", f"127.0.0.1:{self.broker.ports['CLEAR']}", "--command-config", path

    def test_a_topic_from_beginning_to_end(self):
        self.fill("orders", 10, "-p", 2, "-c", "retention.ms=60000000")
        self.assertEqual(self.rows("topics", "list", "ord*")[1][:4], ["orders", "2", "1", "10"])
        self.assertIn("orders", self.do("topics", "--list").stdout.split())
        self.assertIn("already exists", self.refused("topics", "create", "orders"))
        self.do("topics", "create", "orders", "--if-not-exists")
        self.do("topics", "grow", "orders", "-p", 3)
        self.assertIn("cannot be reduced", self.refused("topics", "grow", "orders", "-p", 2))
        topic, = self.json("topics", "describe", "orders")["topics"]
        self.assertEqual((topic["partitionCount"], topic["records"], topic["health"]), (3, 10, "healthy"))
        self.assertGreater(topic["bytes"], 0)
        self.assertEqual(yaml.safe_load(self.do("topics", "describe", "orders", "-o", "yaml").stdout)["topics"], [topic])
        self.assertIn("Did you mean 'orders'?", self.refused("topics", "delete", "orders", "ordres"))
        self.refused("topics", "delete", "order.")
        self.assertEqual(self.json("topics", "delete", "orders")["deleted"], ["orders"])

    def test_configs_say_where_they_come_from(self):
        self.do("topics", "create", "tuned")

        def becomes(value, source):
            penstock.wait_until(lambda: self.rows("configs", "describe", "topic/tuned", "retention.ms")[1]
                                == ["retention.ms", source, value], 30, f"{value} of {source}")
        becomes("604800000", "default")
        self.do("configs", "set", "cluster", "log.retention.ms=90000000")
        becomes("90000000", "cluster")
        self.assertIn("it was 90000000 (cluster)", self.do("configs", "set", "topic/tuned", "retention.ms=70000000").stdout)
        becomes("70000000", "topic")
        self.assertIn(["topic/tuned", "retention.ms", "70000000"], self.rows("configs"))
        self.do("configs", "set", "group/tuned", "share.isolation.level=read_committed")
        penstock.wait_until(lambda: ["group/tuned", "share.isolation.level", "read_committed"] in self.rows("configs"), 30,
                            "the group config is listed")
        self.do("configs", "unset", "topic/tuned", "retention.ms")
        becomes("90000000", "cluster")
        self.assertIn("Did you mean 'retention.ms'?", self.refused("configs", "set", "topic/tuned", "retension.ms=1"))
        self.assertIn("Did you mean 'retention.ms'?", self.refused("configs", "unset", "topic/tuned", "retension.ms"))
        self.assertIn("topic/NAME", self.refused("configs", "describe", "tuned"))
        self.assertIn("brokers list", self.refused("configs", "describe", "broker/77"))

    def test_a_group_lags_is_reset_and_deleted(self):
        self.fill("bills", 10, "-p", 1)
        self.read("bills", "billing", 4)
        self.assertRegex(self.do("groups", "list", "-t", "bills").stdout, r"TOPICS +TYPE\nbilling +Empty +0 +6 +(\d+m)?\d+s +bills +Classic\n$")

        def lag():
            return self.json("groups", "describe", "billing")["groups"][0]["lag"]
        self.assertIn("--execute", self.do("groups", "reset", "billing", "--to", "latest").stderr)
        self.assertEqual(lag(), 6)
        for to, expected in (("+2", 4), ("-3", 7), ("9", 1), ("-1h", 10), ("2999-01-01T00:00:00Z", 0), ("earliest", 10)):
            self.assertTrue(self.json("groups", "reset", "billing", "--to", to, "--execute")["executed"])
            self.assertEqual(lag(), expected, to)
        member = self.start("consume", "bills", "--group", "billing", "--command-property", "client.id=a\x1b[2Jb",
                            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        penstock.wait_until(lambda: self.json("groups", "describe", "billing")["groups"][0]["partitions"][0]["member"], 30, "it is held")
        self.assertIn(r"a\x1b[2Jb", self.do("groups", "describe", "billing").stdout)
        self.assertIn("Stop its consumers first", self.refused("groups", "reset", "billing", "--to", "0", "--execute"))
        self.assertIn("Stop its consumers first", self.refused("groups", "delete", "billing"))
        member.terminate()
        member.wait()
        self.do("groups", "delete", "billing")
        self.assertIn("groups list", self.refused("groups", "describe", "billing"))

    def test_a_suggested_command_takes_a_name_with_a_dash_as_a_name(self):
        self.do("topics", "create", "--", "-dashed")
        suggested = self.refused("topics", "create", "--", "-dashed").split("'")[3]
        self.assertIn("-dashed", self.do("-c", suggested, program="sh").stdout)

    def test_a_group_is_reset_from_a_file(self):
        self.fill("rents", 10, "-p", 1)
        self.read("rents", "renting", 4)
        path = self.directory / "offsets.csv"

        def committed():
            return self.json("groups", "describe", "renting")["groups"][0]["partitions"][0]["committed"]
        for rows, expected in (("rents,0,7\n", 7), ("other,rents,0,1\nrenting,rents,0,2\n", 2)):
            path.write_text(rows)
            before = committed()
            self.do("groups", "reset", "renting", "--from-file", path)
            self.assertEqual(committed(), before)
            self.do("groups", "reset", "renting", "--from-file", path, "--execute")
            self.assertEqual(committed(), expected)
        for rows, why in (("rents,0,5\nrents,3,5\n", "rents-3"), ("rents,0,5\ntotal,,5\n", "2"), ("other,rents,0,1\n", "no rows")):
            path.write_text(rows)
            self.assertIn(why, self.refused("groups", "reset", "renting", "--from-file", path, "--execute"))
            self.assertEqual(committed(), 2)

    def test_an_emptied_topic_keeps_its_offsets_and_a_reader_learns_what_was_deleted(self):
        self.fill("drafts", 10, "-p", 1)
        self.fill("balances", 3, "-c", "cleanup.policy=compact")
        self.refused("topics", "empty", "drafts", "draft")
        self.assertIn("cleanup.policy", self.refused("topics", "empty", "drafts", "balances"))
        for protocol in ("classic", "consumer"):
            self.do("groups", "reset", protocol, "--topic", "drafts", "--to", 4, "--execute")
        self.assertEqual([topic["records"] for topic in self.json("topics", "describe", "balances", "drafts")["topics"]], [3, 10])
        self.assertEqual(self.json("topics", "empty", "drafts")["emptied"], ["drafts"])
        self.do("produce", "drafts", text="new\n")
        self.assertEqual(self.json("consume", "drafts", "--exit-at-end")["offset"], 10)
        deleted = ("consume", "drafts", "--partition", 0, "--offset", 4)
        for done in (self.do(*deleted, "--exit-at-end", status=1), self.do(*deleted, "--max-messages", 1)):
            self.assertEqual(done.stdout, "new\n")
            self.assertIn("Offsets 4 to 9 of drafts-0 were deleted", done.stderr)
        for protocol in ("classic", "consumer"):
            done = self.do("consume", "drafts", "--group", protocol, "--command-property", f"group.protocol={protocol}", "--max-messages", 1)
            self.assertEqual(done.stdout, "new\n")
            self.assertIn("reset", done.stderr)

    def test_a_reset_is_of_whole_topics(self):
        self.fill("wide", 1, "-p", 3)
        self.read("wide", "narrow", 1)
        self.assertEqual([one["to"] for one in self.json("groups", "reset", "narrow", "--to", "earliest")["partitions"]], [0, 0, 0])

    def test_a_user_with_few_rights_sees_what_it_may(self):
        self.fill("mine", 3)
        self.do("topics", "create", "theirs")
        password = self.json("users", "create", "shop")["password"]
        self.assertIn("users password shop", self.refused("users", "create", "shop"))
        self.do("acls", "--add", "--allow-principal", "User:shop", "--operation", "Read", "--topic", "mine")
        self.do("acls", "--add", "--deny-principal", "User:shop", "--operation", "Write", "--topic", "mine")
        self.assertNotIn("KafkaUser", self.do("users", "limit", "shop", "producer_byte_rate=1000000").stderr)
        penstock.wait_until(lambda: self.json("users", "describe", "shop")["users"][0]["quotas"], 30, "the quota is there")
        self.assertIn(["shop", "SCRAM-SHA-512", "2", "producer_byte_rate=1000000"], self.rows("users"))
        seen = self.json("topics", "list", *self.login("shop", password))
        self.assertEqual([(t["name"], t["records"], t["bytes"]) for t in seen["topics"]], [("mine", 3, None)])
        self.assertEqual({gap["code"] for gap in seen["gaps"]}, {"permission_denied"})
        self.assertIn("users describe", self.refused("topics", "delete", "mine", *self.login("shop", password)))
        self.do("users", "password", "shop", "--password-file", "-", text="another one\n")
        self.do("topics", *self.login("shop", "another one"))
        self.refused("topics", *self.login("shop", password))
        self.do("users", "delete", "shop")
        left, = self.json("users", "describe", "shop")["users"]
        self.assertEqual((left["passwords"], [acl["permission"] for acl in left["acls"]]), ([], ["DENY"]))

    def test_watch_tells_what_changes(self):
        self.fill("watched", 1)
        watch = self.start("topics", "list", "watched", "-w", "--interval", "1", "-o", "json", stdout=subprocess.PIPE)
        self.assertEqual(json.loads(watch.stdout.readline())["topics"][0]["records"], 1)
        self.do("produce", "watched", text="more\n")
        self.assertNotEqual(watch.stdout.readline(), "")
        self.assertIsNone(watch.poll())

    def test_records_as_json_and_yaml(self):
        self.do("topics", "create", "raw")
        self.do("produce", "raw", "-K", "=", text="no=1e3\nbytes=\udcff\n")
        self.assertIn("unexpected argument", self.refused("consume", "raw", "other"))
        self.do("--topic", "raw", "--from-beginning", "true", "left", "--max-messages", 1, program="kafka-console-consumer.sh")
        words = "consume", "raw", "--from-beginning", "--max-messages", 2, "-o"
        first, second = map(json.loads, self.do(*words, "json").stdout.splitlines())
        self.assertEqual((first["key"], first["value"], second["offset"], second["valueBase64"]), ("no", "1e3", 1, "/w=="))
        self.assertEqual(list(yaml.safe_load_all(self.do(*words, "yaml").stdout)), [first, second])

    def test_perf_measures_and_makes_no_topic(self):
        self.do("topics", "create", "scratch", "-p", 2)
        self.assertIn("Did you mean 'scratch'?", self.refused("perf", "produce", "scrach"))
        written = self.json("perf", "produce", "scratch", "--records", 2000, "--size", 100)
        self.assertEqual((written["records"], written["failed"]), (2000, 0))
        self.assertEqual(self.json("topics", "list", "scratch")["topics"][0]["records"], 2000)
        self.assertEqual(self.json("perf", "consume", "scratch")["records"], 2000)

    def test_shells_complete_topics_and_groups(self):
        self.fill("completed", 1)
        self.read("completed", "odd $(name)", 1)

        def bash(line):
            script = ('source <(penstock completion bash); COMP_LINE=$1; COMP_POINT=${#1}; _penstock; '
                      'printf "%s\\n" "${COMPREPLY[@]}"')
            return self.do("-c", script, "bash", line, program="bash").stdout.splitlines()
        self.assertEqual(bash("penstock topics desc"), ["describe"])
        self.assertEqual(bash("penstock topics describe compl"), ["completed"])
        self.assertEqual(bash("kafka-topics.sh --describe --topic=compl"), ["completed"])
        self.assertEqual(bash("penstock groups reset od"), [r"odd\ \$\(name\)"])
        self.assertEqual(bash(f"penstock topics describe --bootstrap-server 127.0.0.1:{free_port()} compl"), [""])
        self.assertEqual(self.do("consume", "--bootstrap-server", self.bootstrap, "compl", program="kubectl_complete-penstock").stdout,
                         "completed\n:4\n")
        self.assertIn(f"'kubectl penstock topics list --bootstrap-server {self.bootstrap}'",
                      self.do("topics", "describe", "zzz", "--bootstrap-server", self.bootstrap, program="kubectl-penstock", status=1).stderr)
        with self.subTest("fish"):
            if not shutil.which("fish"):
                self.skipTest("fish is not installed")
            script = "penstock completion fish | source; complete -C 'penstock configs describe topic/compl'"
            self.assertEqual(self.do("--no-config", "-c", script, program="fish").stdout.split(), ["topic/completed"])
        with self.subTest("zsh"):
            if not shutil.which("zsh"):
                self.skipTest("zsh is not installed")
            self.assertIn("describe completed", self.typed_in_zsh("penstock topics describe compl\t"))

    def typed_in_zsh(self, keys):
        """The line after these keys."""
        (self.directory / ".zshrc").write_text(
            "autoload -U compinit; compinit -u -D; source <(penstock completion zsh)\n"
            "show() { print -r -- \"<$BUFFER>\" >$ZDOTDIR/line; exit }; zle -N show; bindkey '^B' show; PS1=ready\n")
        terminal, theirs = pty.openpty()
        self.addCleanup(os.close, terminal)
        shell = subprocess.Popen(["zsh", "-d", "-i"], stdin=theirs, stdout=theirs, stderr=theirs, start_new_session=True,
                                 env={**self.environment(), "ZDOTDIR": str(self.directory), "TERM": "xterm"})
        self.addCleanup(shell.kill)
        os.close(theirs)
        shown = b""
        while b"ready" not in shown:
            shown += os.read(terminal, 4096)
        os.write(terminal, keys.encode() + b"\x02")
        shell.wait(60)
        return (self.directory / "line").read_text()

    def test_nobody_there(self):
        self.assertIn("--bootstrap-server", self.refused("brokers", "--bootstrap-server", f"127.0.0.1:{free_port()}"))


class ThreeBrokers(Verbs):
    def test_a_broker_that_hangs_and_then_is_down(self):
        nodes = cluster.Cluster(self.directory, {1: "broker,controller", 2: "broker", 3: "broker"},
                                {"offsets.topic.num.partitions": 3, "group.initial.rebalance.delay.ms": 0})
        self.addCleanup(nodes.kill)
        self.bootstrap = nodes.start().nodes[1].bootstrap
        self.fill("spread", 30, "-p", 3, "-r", 3)
        self.do("topics", "--create", "--topic", "apart", "--replica-assignment", "1,2")
        for partition in (0, 1):
            self.do("produce", "apart", "--partition", partition, text=f"{partition}\n")
        self.assertEqual([(row[0], row[3], row[4]) for row in self.rows("brokers")[1:]],
                         [("1", "up", "leader"), ("2", "up", "observer"), ("3", "up", "observer")])
        self.assertEqual(self.rows("topics", "list", "--unhealthy")[1:], [])
        nodes.nodes[3].process.send_signal(signal.SIGSTOP)
        # Whether it is fenced by now or only silent, the others are told of.
        terminal, theirs = pty.openpty()
        self.addCleanup(os.close, terminal)
        self.addCleanup(os.close, theirs)
        listing = self.start("brokers", "-o", "json", "--timeout", "9", stdout=subprocess.PIPE, stderr=theirs)
        first, second, third = json.load(listing.stdout)["brokers"]
        self.assertTrue(first["answers"] and second["answers"] and not third["answers"])
        if not third["fenced"]:
            self.assertIn(b"reading brokers", os.read(terminal, 4096))
        nodes.nodes[3].process.kill()
        penstock.wait_until(lambda: self.rows("brokers")[3][3] == "down", 60, "broker 3 is down")
        penstock.wait_until(lambda: [(t["name"], t["health"], t["records"]) for t in self.json("topics", "list", "--unhealthy")["topics"]]
                            == [("spread", "under-replicated", 30)], 30, "the others lead")

        # A reader without an end does not wait for a partition that has no leader, and reads it when it returns.
        nodes.nodes[2].stop()
        self.do("consume", "apart", "--exit-at-end", status=1)
        reader = self.start("consume", "apart", "--from-beginning", stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.assertEqual(reader.stdout.readline(), "0\n")
        nodes.nodes[2].start()
        self.assertEqual(reader.stdout.readline(), "1\n")


if __name__ == "__main__":
    unittest.main()
