#!/usr/bin/env python3
"""A broker's log: as JSON, its levels while it runs, and the requests of one client or topic."""
import json
import pathlib
import re
import unittest
import urllib.error
import urllib.request

from watched import PATIENCE, batch, call, create, produce, try_produce
import kafka_schema
import kafka_wire
from penstock import BIN, BrokerTest, JavaTool, run, wait_until

SOURCE = pathlib.Path(__file__).parents[3]
BROKER_LOGGER = 8
SET, DELETE, APPEND = range(3)
INVALID_CONFIG, INVALID_REQUEST = 40, 42


class LogsTest(BrokerTest):
    overrides = {"penstock.log.format": "json"}

    def lines(self, module):
        lines = [json.loads(line) for line in self.broker.log_path.read_text().split("\n")[:-1]]
        self.assertEqual({tuple(line) for line in lines}, {("time", "level", "module", "message")})
        return [line["message"] for line in lines if line["module"] == module]

    def ask(self, path, body=None, method=None):
        request = urllib.request.Request(f"http://127.0.0.1:{self.broker.admin_port}/v1/{path}",
                                         body and json.dumps(body).encode(), method=method)
        with urllib.request.urlopen(request, timeout=10) as reply:
            return json.loads(reply.read())

    def alter(self, *changes, node="1", is_check=False):
        configs = [{"Name": name, "ConfigOperation": operation, "Value": level} for name, operation, level in changes]
        resources = [{"ResourceType": BROKER_LOGGER, "ResourceName": node, "Configs": configs}]
        return call(self.broker, "IncrementalAlterConfigs", 1, Resources=resources, ValidateOnly=is_check)["Responses"][0]["ErrorCode"]

    def is_server_debugged(self):
        before = len(self.lines("server"))
        with kafka_wire.Connection(self.broker.port) as connection:
            connection.send(kafka_wire.request(999, 0, b""))
            connection.ends()
        return any("API key 999 is not supported" in line for line in self.lines("server")[before:])

    def test_kafkas_tool_sets_levels(self):
        tool = JavaTool("org.apache.kafka.tools.ConfigCommand")
        self.addCleanup(tool.stop)
        of = ("--bootstrap-server", self.broker.bootstrap, "--entity-type", "broker-loggers", "--entity-name", "1")
        self.assertFalse(self.is_server_debugged())
        self.assertEqual(tool.run(*of, "--alter", "--add-config", "server=DEBUG,root=ERROR,kafka.request.logger=DEBUG")[1], 0)
        self.assertTrue(self.is_server_debugged())
        described = dict(re.findall(r"  (\S+)=(\w+) sensitive", tool.run(*of, "--describe")[0]))
        self.assertEqual((described["server"], described["raft"]), ("DEBUG", "ERROR"))
        self.assertTrue(any(line.startswith("DescribeConfigs v") for line in self.lines("requests")))
        ours = (BIN / "kafka-configs.sh", *of)
        self.assertEqual(sorted(run([*ours, "--describe"]).stdout.splitlines()), sorted(tool.run(*of, "--describe")[0].splitlines()))
        run([*ours, "--alter", "--delete-config", "server,kafka.request.logger"])
        self.assertFalse(self.is_server_debugged())
        self.assertEqual(self.ask("request-log"), {"seconds": 0})

    def test_levels_of_modules_and_what_is_refused(self):
        modules = {name for folder in ("base", "kafka", "broker") for path in (SOURCE / folder).rglob("*.[ch]*")
                   for name in re.findall(r'Logger \w+\("([^"]+)"\)', path.read_text())}
        self.assertEqual(set(self.ask("log-levels")), modules | {"root", "kafka.request.logger"})
        debug = ("server", SET, "DEBUG")
        for wrong, error in ((("nobody", SET, "INFO"), INVALID_CONFIG), (("raft", SET, "LOUD"), INVALID_CONFIG),
                             (("root", DELETE, None), INVALID_REQUEST), (("raft", APPEND, "INFO"), INVALID_REQUEST),
                             (debug, INVALID_REQUEST)):
            self.assertEqual(self.alter(debug, wrong), error, wrong)
        self.assertEqual(self.alter(debug, node="2"), INVALID_REQUEST)
        self.assertEqual(self.alter(debug, is_check=True), 0)
        same = {"ResourceType": BROKER_LOGGER, "ResourceName": "1", "Configs": [{"Name": "net", "ConfigOperation": SET, "Value": "INFO"}]}
        answers = call(self.broker, "IncrementalAlterConfigs", 1, Resources=[same, same])["Responses"]
        self.assertEqual([answer["ErrorCode"] for answer in answers], [0, INVALID_REQUEST])
        self.assertFalse(any("Log level changed" in line for line in self.lines("server")))
        self.assertEqual(self.ask("log-levels", {"logger": "raft", "level": "debug"})["raft"], "DEBUG")
        self.assertFalse(self.is_server_debugged())
        self.ask("log-levels", {"level": "debug"})
        self.assertTrue(self.is_server_debugged())

    def test_not_for_a_website_whose_name_leads_here(self):
        url = f"http://127.0.0.1:{self.broker.admin_port}/v1/request-log"
        urllib.request.urlopen(urllib.request.Request(url, headers={"Host": "localhost:9644"}), timeout=10).close()
        with self.assertRaisesRegex(urllib.error.HTTPError, "403"):
            urllib.request.urlopen(urllib.request.Request(url, headers={"Host": "evil.example:9644"}), timeout=10)

    def test_requests_of_a_client_or_a_topic_for_a_while(self):
        for topic in ("a", "b"):
            create(self.broker, topic, [1])
            produce(self.broker, topic, 0, batch(1))
        for wrong in ({"client": "x"}, {"seconds": 3601}, {"seconds": 5, "clinet": "x"}):
            with self.assertRaisesRegex(urllib.error.HTTPError, "400"):
                self.ask("request-log", wrong)

        def logged(wanted):
            self.ask("request-log", {"seconds": 600, **wanted})
            before = len(self.lines("requests"))
            for client, topic, partition in (("x", "a", 0), ("x", "b", 9), ("y\n", "a", 0)):
                try_produce(self.broker, topic, partition, batch(1), client)
            return [" ".join(re.findall(r"(?:client|topic|error)=(\S+)", line)) for line in self.lines("requests")[before:]]
        self.assertEqual(logged({"client": "x"}), ['"x" "a"', '"x" "b" UNKNOWN_TOPIC_OR_PARTITION'])
        self.assertEqual(logged({"topic": "a", "user": "ANONYMOUS"}), ['"x" "a"', '"y%0A" "a"'])
        self.assertEqual(logged({"user": "User:alice"}), [])

        self.ask("request-log", {"seconds": 600, "client": "flood"})
        with kafka_wire.Connection(self.broker.port) as connection:
            connection.send(kafka_schema.encode_request("ApiVersions", 0, {}, client="flood") * 3000)
            for _ in range(3000):
                connection.answer()
        self.ask("request-log", method="DELETE")
        lines = self.lines("requests")
        left_out = sum(int(line.split()[3]) for line in lines if line.startswith("Request logging skipped"))
        self.assertGreater(left_out, 0)
        self.assertEqual(left_out + sum(line.startswith("ApiVersions") for line in lines), 3000)

        self.ask("request-log", {"seconds": 1, "client": "x"})
        wait_until(lambda: try_produce(self.broker, "a", 0, batch(1), "x") == 0 and
                   self.lines("requests")[-1] == "Request logging disabled", PATIENCE, "it ends by itself")


class ManyPartitionsTest(BrokerTest):
    overrides = {"penstock.log.format": "json", "offsets.topic.num.partitions": "50"}  # noqa: RUF012

    def info_lines(self):
        lines = [json.loads(line) for line in self.broker.log_path.read_text().split("\n")[:-1]]
        return [line["message"] for line in lines if line["level"] == "info"]

    def test_creating_the_offsets_topic_logs_a_summary(self):
        before = len(self.info_lines())
        call(self.broker, "FindCoordinator", 3, Key="group", KeyType=0)
        wait_until(lambda: any("from 50 coordinator partition(s)" in line for line in self.info_lines()),
                   PATIENCE, "the groups are loaded")
        lines = self.info_lines()[before:]
        self.assertLessEqual(len(lines), 6, lines)
        self.assertIn("Became leader of 50 partition(s): __consumer_offsets-0 (epoch 0, offset 0)", "\n".join(lines))


if __name__ == "__main__":
    unittest.main()
