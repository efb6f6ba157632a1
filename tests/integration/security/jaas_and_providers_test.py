#!/usr/bin/env python3
"""JAAS files and config providers, in the broker and in the tools."""
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
import penstock
from ports import free_port
from secure import Client, jaas

JAAS_FILE = """\
// Users of all listeners without a section of their own.
KafkaServer {
    org.apache.kafka.common.security.scram.ScramLoginModule required user_eve="canary-eve";
    org.apache.kafka.common.security.plain.PlainLoginModule required
        username="node" password="${node.password}"  /* For the controller. */
        user_node="${node.password}"
        user_alice="canary-alice";
};
own.KafkaServer {
    org.apache.kafka.common.security.plain.PlainLoginModule REQUIRED user_bob=canary-bob;
};
KafkaClient {
    org.apache.kafka.common.security.plain.PlainLoginModule required username="alice" password="canary-alice";
};
"""
PROVIDERS = {"config.providers": "file,dir,env",
             **{f"config.providers.{name}.class": f"org.apache.kafka.common.config.provider.{kind}ConfigProvider"
                for name, kind in (("file", "File"), ("dir", "Directory"), ("env", "EnvVar"))}}


class JaasAndProviders(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))
        cls.jaas_file, cls.secrets = cls.directory / "kafka jaas.conf", cls.directory / "secrets.properties"
        cls.jaas_file.write_text(JAAS_FILE)
        cls.secrets.write_text("carol=canary-carol\npartitions=7\n")
        (cls.directory / "dave").write_text("canary-dave")
        cls.options = f"-Xmx1G -Djava.security.auth.login.config={cls.jaas_file.as_uri()} -Dnode.password=canary-node"
        cls.ports = {name: free_port() for name in ("CONTROLLER", "SHARED", "OWN", "INLINE")}
        users = jaas("PLAIN", user_carol=f"${{file:{cls.secrets}:carol}}", user_dave=f"${{dir:{cls.directory}:dave}}",
                     user_frank="${env:FRANK}")
        cls.broker = penstock.Broker(cls.directory, {
            "listeners": ",".join(f"{name}://127.0.0.1:{port}" for name, port in cls.ports.items()),
            "listener.security.protocol.map": ",".join(f"{name}:SASL_PLAINTEXT" for name in cls.ports),
            "inter.broker.listener.name": "SHARED", "sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.inter.broker.protocol": "PLAIN",
            "sasl.mechanism.controller.protocol": "PLAIN", "listener.name.inline.plain.sasl.jaas.config": users,
            "num.partitions": f"${{file:{cls.secrets}:partitions}}", "custom.secret": "${env:FRANK}", "broker.rack": "${env:NO_SUCH_RACK}",
            "connection.failed.authentication.delay.ms": 1, "penstock.log.level": "debug", **PROVIDERS})
        cls.broker.environment = {"KAFKA_OPTS": cls.options, "FRANK": "canary-frank"}
        cls.broker.start()
        cls.addClassCleanup(cls.broker.stop)

    def run_program(self, program, *arguments, options=None, **more):
        environment = (f"KAFKA_OPTS={self.options if options is None else options}", "FRANK=canary-frank")
        done = penstock.run(["env", *environment, penstock.BIN / program, *arguments], check=False, **more)
        self.assertNotIn("canary", done.stdout + done.stderr)
        return done

    def tool(self, name, *arguments, listener="SHARED", properties=None, **more):
        path = self.directory / "client.properties"
        properties = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN", **(properties or {})}
        path.write_text("".join(f"{key}={value}\n" for key, value in properties.items()))
        return self.run_program(f"kafka-{name}.sh", "--bootstrap-server", f"127.0.0.1:{self.ports[listener]}", "--command-config", path,
                                *arguments, **more)

    def test_a_listener_takes_its_config_then_its_section_then_kafka_server(self):
        def authenticates(listener, user):
            with Client(self.ports[listener]) as client:
                return client.log_in("PLAIN", user, f"canary-{user}")["ErrorCode"] == 0

        users = ("alice", "bob", "carol", "dave", "eve", "frank", "node")
        self.assertEqual({listener: [user for user in users if authenticates(listener, user)] for listener in self.ports},
                         {"CONTROLLER": ["alice", "node"], "SHARED": ["alice", "node"], "OWN": ["bob"],
                          "INLINE": ["carol", "dave", "frank"]})

    def test_tools_use_kafka_client_unless_they_have_a_jaas_config(self):
        self.assertEqual(self.tool("console-producer", "--topic", "records", input_text="hello\n").returncode, 0)
        self.assertEqual(self.tool("topics", "--list").stdout, "records\n")
        own = {"sasl.jaas.config": jaas("PLAIN", username="carol", password=f"${{file:{self.secrets}:carol}}"), **PROVIDERS}
        done = self.tool("topics", "--list", listener="INLINE", properties=own)
        self.assertEqual((done.stdout, done.stderr), ("records\n", ""))

    def test_errors_name_the_jaas_file_and_the_cause(self):
        path = self.directory / "bad.conf"
        options = f"-Djava.security.auth.login.config={path}"
        for text, cause in ((JAAS_FILE, "line 5: ${...} refers to a system property"), ("Client { M required; };", "section Kafka"),
                            ('KafkaServer {\n M required a="canary"\n};', "line 3: expected an option, or ';'")):
            path.write_text(text)
            for done in (self.tool("topics", "--list", options=options),
                         self.run_program("penstock-broker", self.broker.config, options=options)):
                self.assertEqual(done.returncode, 1)
                self.assertIn(f"JAAS file {path}: {cause}", done.stdout + done.stderr)

    def test_resolved_secrets_are_neither_described_nor_logged(self):
        described = self.tool("configs", "--describe", "--all", "--broker", "1").stdout
        for entry in ("num.partitions=7 ", "custom.secret=null ", "inline.plain.sasl.jaas.config=null ", "config.providers=file,dir,env "):
            self.assertIn(entry, described)
        log = self.broker.log_path.read_text()
        self.assertIn("did not resolve a variable in broker.rack", log)
        self.assertNotIn("canary", log)
        mistaken = self.run_program("penstock-broker", self.broker.config, "--override", f"num.partitions=${{file:{self.secrets}:carol}}")
        self.assertIn("config num.partitions: the value from the config provider is not valid", mistaken.stderr)

    def test_dynamic_configs_are_never_resolved(self):
        path = self.directory / "added.properties"
        path.write_text(f"log.retention.ms=${{file:{self.secrets}:carol}}\n" + "".join(f"{k}={v}\n" for k, v in PROVIDERS.items()))
        self.assertEqual(self.tool("configs", "--alter", "--broker", "1", "--add-config-file", path).returncode, 1)
        path.write_text(f"log.retention.ms=${{file:{self.secrets}:partitions}}\n")
        done = self.tool("configs", "--alter", "--broker", "1", "--add-config-file", path)
        self.assertIn("${file:", done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
