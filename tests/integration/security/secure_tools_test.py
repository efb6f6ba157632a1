#!/usr/bin/env python3
"""Our tools with a Java client.properties; kafka-acls and kafka-configs for users beside Apache Kafka's, against one broker."""
import pathlib
import re
import shutil
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import penstock  # noqa: E402
import secure  # noqa: E402

# Each story leaves nothing behind, so that the other tool can go through it too.
ACLS = """\
--add --allow-principal User:a --allow-principal User:b --allow-host 10.0.0.1 --operation Read --operation DescribeConfigs --topic t
--add --allow-principal User:a --allow-host 10.0.0.1 --operation READ --operation write --topic t
--add --deny-principal User:c --topic * --cluster
--add --deny-principal User:c --cluster kafka-cluster
--add --allow-principal User:d --producer --idempotent --consumer --topic t --group g --transactional-id x --resource-pattern-type prefixed
--list
--list --topic t
--list --topic tt --resource-pattern-type match --principal User:d --principal User:nobody
--remove --force --allow-principal User:d --consumer --topic t --group g --resource-pattern-type prefixed
--list --principal User:d
--remove --force --topic t --topic * --transactional-id x --resource-pattern-type any
--remove --force --cluster
--list
--add --list
--add --topic t
--add --allow-principal User:a
--add --allow-principal User:a --consumer --topic t
--add --allow-principal User:a --producer --topic t --operation Read
--add --allow-principal User:a --topic t --resource-pattern-type any
--add --allow-principal User:a --group g --operation Write
--add --allow-principal a --topic t"""
CONFIGS = """\
--alter --user u --add-config SCRAM-SHA-256=[iterations=8192,password=x]
--alter --user u --add-config producer_byte_rate=10485760,request_percentage=12.5
--alter --entity-type users --entity-default --entity-type clients --entity-name c --add-config consumer_byte_rate=1024
--alter --user u --client c --add-config consumer_byte_rate=20000000
--alter --ip 10.0.0.1 --add-config connection_creation_rate=5
--describe --entity-type users
--describe --user nobody
--describe --entity-type users --entity-type clients
--describe --user-defaults --client c
--describe --entity-type ips
--alter --user u --delete-config SCRAM-SHA-256
--alter --user u --delete-config producer_byte_rate,request_percentage
--alter --user-defaults --client c --delete-config consumer_byte_rate
--alter --user u --client c --delete-config consumer_byte_rate
--alter --ip 10.0.0.1 --delete-config connection_creation_rate
--describe --user u
--alter --user u --delete-config SCRAM-SHA-256
--alter --user u --delete-config producer_byte_rate
--alter --user u --add-config producer_byte_rate=much
--alter --user u --add-config producer_byte_rate=-1
--alter --user u --add-config retention.ms=1
--alter --user u --add-config SCRAM-SHA-256=[iterations=1,password=x]
--alter --user u --add-config SCRAM-SHA-256=[password=x],producer_byte_rate=1
--alter --user-defaults --add-config SCRAM-SHA-256=[password=x]
--alter --client c --add-config SCRAM-SHA-256=[password=x]
--alter --ip 10.0.0.1 --add-config producer_byte_rate=1
--alter --entity-type users --entity-name u --entity-type clients --add-config producer_byte_rate=1"""


def in_any_order(text):
    """Java's hash tables have one of their own."""
    return sorted(sorted(re.split(", | are ", line.lstrip(" "))) for line in text.splitlines())


def ours(tool, *arguments, **options):
    return penstock.run([penstock.BIN / f"kafka-{tool}.sh", *arguments], **options)


class SecureTools(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.directory = pathlib.Path(tempfile.mkdtemp(prefix="penstock-test-"))
        cls.addClassCleanup(shutil.rmtree, cls.directory, ignore_errors=True)
        cls.javas = penstock.JavaTools()
        cls.javas.start()
        cls.addClassCleanup(cls.javas.stop)
        cls.broker = secure.SecureBroker(cls.directory, {
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:ANONYMOUS;User:alice;User:CN=carol,O=tests"})
        cls.broker.start()
        cls.addClassCleanup(cls.broker.stop)

    def config(self, listener, properties):
        properties = {"bootstrap.servers": f"127.0.0.1:{self.broker.ports[listener]}", **secure.stores(self.broker.authority),
                      "security.protocol": "SASL_SSL" if listener == "SASL" else "SSL", **properties}
        with tempfile.NamedTemporaryFile("w", dir=self.directory, delete=False) as file:
            file.writelines(f"{name}={value}\n" for name, value in properties.items())
        return "--command-config", file.name

    def login(self, user="alice", password=secure.PASSWORD, mechanism="SCRAM-SHA-512", **more):
        return self.config("SASL", {"sasl.mechanism": mechanism, **more,
                                    "sasl.jaas.config": secure.jaas(mechanism, username=user, password=password)})

    def same(self, tool, java_class, story):
        calls = [["--bootstrap-server", self.broker.bootstrap, *line.split()] for line in story.splitlines()]
        theirs = [self.javas.run("org.apache.kafka.tools." + java_class, *call) for call in calls]
        for call, javas in zip(calls, theirs):
            with self.subTest(" ".join(call)):
                done = ours(tool, *call, check=False)
                self.assertEqual(done.returncode, javas.returncode, done.stderr + javas.stderr[:500])
                if done.returncode == 0:
                    self.assertEqual(in_any_order(done.stdout), in_any_order(javas.stdout))
                else:
                    said = done.stderr.splitlines()[0].removeprefix(f"kafka-{tool}.sh: ")
                    self.assertIn(said.split(" [")[0], javas.stdout + javas.stderr)

    def test_acls_as_javas(self):
        self.same("acls", "AclCommand", ACLS)

    def test_configs_as_javas(self):
        self.same("configs", "ConfigCommand", CONFIGS)

    def test_removal_asks(self):
        about = (*self.login(), "--group", "asked")
        ours("acls", *about, "--add", "--allow-principal", "User:a")
        for answer in "ny":
            self.assertIn("Are you sure", ours("acls", *about, "--remove", input_text=answer + "\n").stdout)
            self.assertEqual("User:a" in ours("acls", *about, "--list").stdout, answer == "n")

    def test_acls_at_the_controller(self):
        about = ("--bootstrap-controller", f"127.0.0.1:{self.broker.ports['CONTROLLER']}", "--group", "direct")
        ours("acls", *about, "--add", "--allow-principal", "User:a")
        penstock.wait_until(lambda: "User:a" in ours("acls", *about, "--list").stdout, 30, "it is listed")
        ours("acls", *about, "--remove", "--force")
        penstock.wait_until(lambda: "User:a" not in ours("acls", *about, "--list").stdout, 30, "it is gone")

    def test_every_way_in(self):
        carol, store = secure.Identity(self.directory, "carol", self.broker.authority), self.directory / "carol.p12"
        secure.openssl("pkcs12", "-export", "-in", carol.both, "-out", store, "-passout", "pass:of-store")
        ways = {"scram": self.login(), "plain": self.login(mechanism="PLAIN"),
                "pkcs12": self.config("MUTUAL", {"ssl.keystore.location": store, "ssl.keystore.password": "of-store"})}
        for name, config in ways.items():
            with self.subTest(name):
                self.assertNotIn("Ignoring the property", ours("topics", *config, "--create", "--topic", name).stderr)
                ours("console-producer", *config, "--topic", name, input_text="hello\n")
                read = ours("console-consumer", *config, "--topic", name, "--from-beginning", "--max-messages", "1")
                self.assertEqual(read.stdout, "hello\n")
                read = ours("console-consumer", *config, "--topic", name, "--from-beginning", "--max-messages", "1",
                            "--command-property", "group.protocol=consumer")
                self.assertEqual((read.stdout, read.stderr), ("hello\n", "Processed a total of 1 messages\n"))
                load = (*config, "--topic", name, "--num-records", "5")
                self.assertIn("5 records sent", ours("producer-perf-test", *load, "--throughput", "-1", "--record-size", "9").stdout)
                self.assertRegex(ours("consumer-perf-test", *load, "--timeout", "60000").stdout, r"\d, 5, \d")
                self.assertIn("Metadata(3)", ours("cluster", "api-versions", *config).stdout)

    def test_unused_oauth_properties_name_the_missing_settings(self) -> None:
        config = self.login(**{"sasl.oauthbearer.scope": "kafka"})
        warnings = ours("topics", *config, "--list").stderr
        self.assertIn("'sasl.oauthbearer.scope': it needs sasl.mechanism=OAUTHBEARER", warnings)
        self.assertNotIn("does not support", warnings)

    def test_a_refusal_is_told_and_not_tried_again(self):
        """A tool that did would outlast the test."""
        stranger = secure.Identity(self.directory, "stranger")
        ours("configs", *self.login(), "--alter", "--user", "dave", "--add-config", "SCRAM-SHA-512=[password=of-dave]")
        patient = {"default.api.timeout.ms": 600000}
        for said, config in (("authentication failed", self.login(password="wrong", **patient)),
                             ("certificate", self.login(**secure.stores(stranger), **patient)),
                             ("alert", self.config("MUTUAL", patient)),
                             ("authorization failed", self.login("dave", "of-dave"))):
            for tool in (["topics", "--create"], ["console-producer", "--sync"], ["console-consumer"], ["console-share-consumer"],
                         ["console-consumer", "--command-property", "group.protocol=consumer"]):
                with self.subTest(said, tool=tool):
                    done = ours(*tool, *config, "--topic", "closed", input_text="hello\n", check=False)
                    self.assertEqual(done.returncode, 1)
                    self.assertIn(said, (done.stdout + done.stderr).lower())


if __name__ == "__main__":
    unittest.main(verbosity=2)
