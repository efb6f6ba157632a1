#!/usr/bin/env python3
"""Runs `penstock-broker --from-environment` with the variables of each file in compose/, as processes on loopback.

Only addresses and the data directory are adapted. tests/packages runs the same files unchanged in containers.
"""
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
from compose_files import RECORDS, Client, read_services, sasl
from isolation import use_default_ports
from other_user import OTHER_USER
from penstock import BIN, run, wait_until
from ports import free_port
from zookeeper_mode import INHERITED

COMMAND = [BIN / "penstock-broker", "--from-environment"]
IMAGE_SCRIPTS = pathlib.Path(__file__).resolve().parents[3] / "packaging/image"


def setUpModule():
    use_default_ports()


def script(name, *arguments):
    """Runs one of the image's scripts on this host."""
    return run(["env", f"PATH={BIN}:{os.environ['PATH']}", IMAGE_SCRIPTS / name, *arguments], timeout=180, check=False)


class Project:
    """The services of a compose file. Each port of each container gets a free port of this host."""

    def __init__(self, name, directory):
        self.services = read_services(name)
        self.directory = directory
        self.ports = {}
        self.published = {published.split(":")[0]: (service, published.split(":")[1])
                          for service, spec in self.services.items() for published in spec.get("ports", [])}
        self.processes = []
        self.client = Client(self.address(*self.published["9092"]), self.services)

    def address(self, service, port):
        if (service, port) not in self.ports:
            self.ports[service, port] = free_port()
        return f"127.0.0.1:{self.ports[service, port]}"

    def environment(self, service):
        def adapt(variable, match):
            host, port = match.groups()
            if host == "localhost" and variable.endswith("ADVERTISED_LISTENERS"):
                return self.address(*self.published[port])
            return self.address(host if host in self.services else service, port)

        given = self.services[service]["environment"]
        prefix = "KAFKA_CFG_" if "KAFKA_CFG_NODE_ID" in given else "KAFKA_"
        adapted = {variable: re.sub(r"([\w.-]*):(\d{4,5})\b", lambda match, variable=variable: adapt(variable, match), value)
                   for variable, value in given.items()}
        return {**INHERITED, f"{prefix}PENSTOCK_ADMIN_LISTENER": "", **adapted, f"{prefix}LOG_DIRS": str(self.directory / service)}

    def start(self):
        for service in self.services:
            with open(self.directory / f"{service}.log", "ab") as log:
                self.processes.append(subprocess.Popen(COMMAND, env=self.environment(service), stdout=log, stderr=log))

    def log(self):
        return "".join(path.read_text() for path in sorted(self.directory.glob("*.log")))

    def wait_ready(self, starts=1):
        def is_ready():
            assert all(process.poll() is None for process in self.processes), self.log()
            return self.log().count(" is ready") == starts * len(self.services)

        wait_until(is_ready, 120, "all nodes are ready")

    def kill(self):
        while self.processes:
            process = self.processes.pop()
            process.kill()
            process.wait()


class EnvironmentTest(unittest.TestCase):
    def project(self, name, **variables):
        project = Project(name, pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-environment-"))))
        for service in project.services.values():
            service["environment"].update(variables)
        self.addCleanup(project.kill)
        return project

    def serve(self, name, replicas, **variables):
        project = self.project(name, **variables)
        project.start()
        project.wait_ready()
        project.client.wait_for_brokers()
        self.assertEqual([len(partition["replicas"]) for partition in project.client.produce()], [replicas] * 3)
        self.assertEqual(project.client.consume(), RECORDS)
        self.assertNotIn("canary", project.log())
        return project

    def test_apache_single_node_among_kubernetes_service_links(self):
        project = self.serve("apache-single", 1, KAFKA_PORT="tcp://127.0.0.1:1", KAFKA_SERVICE_HOST="127.0.0.1")
        self.assertEqual(project.log().count("KAFKA_HEAP_OPTS"), 1)
        self.assertNotIn("unknown configs", project.log())

    def test_apache_cluster(self):
        self.serve("apache-cluster", 2)

    def test_confluent_single_node(self):
        self.serve("confluent-single", 1)

    def test_confluent_cluster(self):
        self.serve("confluent-cluster", 3)

    def test_bitnami_cluster(self):
        self.serve("bitnami-cluster", 3)

    def test_debezium_nodes_form_one_cluster_for_which_cub_waits(self):
        project = self.project("debezium-cluster")
        project.services["a1"]["environment"]["CONTROLLER_PORT"] = project.address("a1", "9093").split(":")[1]
        project.start()
        cub = ["confluent/cub", "kafka-ready", "-b", project.address("a2", "9092")]
        waited = script(*cub, 2, 120)
        self.assertEqual(waited.returncode, 0, waited.stderr + project.log())
        project.wait_ready()
        self.assertEqual([len(partition["replicas"]) for partition in project.client.produce()], [2] * 3)
        self.assertEqual(project.client.consume(), RECORDS)
        self.assertEqual(script(*cub, 3, 1).returncode, 1)
        self.assertIn("-b is required", script("confluent/cub", "kafka-ready", "-z", "localhost", 1, 1).stderr)

    def test_a_node_that_was_formatted_without_its_debezium_variables_keeps_its_records(self):
        project = self.project("debezium-cluster", KAFKA_DEFAULT_REPLICATION_FACTOR="1", NODE_ID="", NODE_ROLE="")
        del project.services["a2"]
        project.start()
        project.wait_ready()
        project.client.produce()
        project.processes[0].terminate()
        self.assertEqual(project.processes.pop().wait(60), 0)
        project.services["a1"]["environment"].update(NODE_ID="2", NODE_ROLE="broker")
        project.start()
        project.wait_ready(starts=2)
        self.assertEqual(project.client.consume(), RECORDS)
        self.assertIn("Ignoring the variables NODE_ID, NODE_ROLE", project.log())

    def test_a_volume_with_an_unrelated_file_is_formatted(self):
        project = self.project("apache-single")
        unrelated = project.directory / "broker/id.txt"
        unrelated.parent.mkdir()
        unrelated.write_text("kept")
        project.start()
        project.wait_ready()
        self.assertEqual(unrelated.read_text(), "kept")

    def test_probes_and_scrapers_find_the_broker_only_while_it_runs(self):
        project = self.project("apache-single", KAFKA_PENSTOCK_MONITOR_LISTENER="0.0.0.0:9404")
        project.start()
        pid, port = str(project.processes[0].pid), project.address("broker", "9404").split(":")[1]
        wait = ["bitnami/wait-for-port", "--host=127.0.0.1", port]
        self.assertEqual(script(*wait, "--state=inuse", "--timeout=120").returncode, 0)
        project.wait_ready()
        self.assertIn(pid, script("pgrep", "-f", "kafka").stdout.split())
        self.assertEqual(script("pgrep", "-f", f"absent-{project.directory.name}").returncode, 1)
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=60) as response:
            self.assertIn(b"penstock_", response.read())
        project.kill()
        self.assertNotIn(pid, script("pgrep", "-f", "kafka").stdout.split())
        self.assertEqual(script(*wait, "-t", 0).returncode, 1)
        self.assertEqual(script(*wait, "-s", "free").returncode, 0)

    def test_brokers_authenticate_with_a_single_controller_by_scram(self):
        project = self.project("bitnami-cluster", KAFKA_CFG_CONTROLLER_QUORUM_VOTERS="0@kafka-0:9093",
                               KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL="SCRAM-SHA-256")
        for broker in ("kafka-1", "kafka-2"):
            project.services[broker]["environment"].update(KAFKA_CFG_PROCESS_ROLES="broker",
                                                           KAFKA_CFG_LISTENERS="INTERNAL://:9092,EXTERNAL://:9094")
        project.start()
        project.wait_ready()

    def test_bitnami_single_node_keeps_its_data_and_never_formats_over_it(self):
        project = self.serve("bitnami-single", 1)
        project.processes[0].terminate()
        self.assertEqual(project.processes.pop().wait(60), 0)
        project.start()
        project.wait_ready(starts=2)
        self.assertEqual(project.client.consume(), RECORDS)
        self.assertEqual(project.log().count("Formatting"), 1)

        project.kill()
        meta = project.directory / "kafka/meta.properties"
        meta.unlink()
        project.start()
        self.assertEqual(project.processes[0].wait(60), 1)
        self.assertIn("Refusing to format", project.log())
        self.assertFalse(meta.exists())

    def test_an_invalid_config_leaves_the_directory_unformatted(self):
        project = self.project("apache-single", KAFKA_LOG_RETENTION_HOURS="a week")
        project.start()
        self.assertEqual(project.processes[0].wait(60), 1)
        self.assertIn("config log.retention.hours", project.log())
        self.assertFalse((project.directory / "broker").exists())

    def test_the_volume_of_another_user_is_refused_with_the_name_of_its_owner(self):
        if os.geteuid() != 0:
            self.skipTest("acting as another user needs root")
        project = self.serve("apache-single", 1)
        project.kill()
        run(["chown", "-R", "1000:1001", project.directory])
        # The other user may not be able to reach the build directory.
        program = shutil.copy(COMMAND[0], project.directory)
        volume = project.directory / "broker"
        for directory_mode, file_mode in (0o700, 0o600), (0o777, 0o600), (0o777, 0o644):
            with self.subTest(directory_mode=oct(directory_mode), file_mode=oct(file_mode)):
                for path, mode in (project.directory, 0o755), (volume, directory_mode), (volume / "meta.properties", file_mode):
                    path.chmod(mode)
                refused = subprocess.run([program, *COMMAND[1:]], env=project.environment("broker"), user=OTHER_USER, group=OTHER_USER,
                                         extra_groups=[], capture_output=True, text=True, timeout=60)
                self.assertEqual(refused.returncode, 1)
                self.assertIn('`user: "1000:1001"`', refused.stderr)

    def test_a_node_starts_although_the_default_admin_port_is_taken(self):
        project = self.project("apache-single")
        taken = self.enterContext(socket.socket())
        taken.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        taken.bind(("127.0.0.1", 9644))
        taken.listen()
        environment = project.environment("broker")
        del environment["KAFKA_PENSTOCK_ADMIN_LISTENER"]
        project.environment = lambda _: environment
        project.start()
        project.wait_ready()
        self.assertIn("Running without an admin port", project.log())

    def test_the_jaas_file_of_the_jvm_options_defines_the_users(self):
        project = self.project("apache-single", KAFKA_SASL_ENABLED_MECHANISMS="PLAIN",
                               KAFKA_LISTENER_SECURITY_PROTOCOL_MAP="CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:SASL_PLAINTEXT")
        jaas = project.directory / "jaas.conf"
        jaas.write_text('KafkaServer {\n  org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="canary";\n};\n')
        project.services["broker"]["environment"]["KAFKA_OPTS"] = f"-Dcanary=1 -Djava.security.auth.login.config={jaas}"
        project.start()
        project.wait_ready()
        for password, status in (("canary", 0), ("wrong", 1)):
            listed = run([*project.client.kcat, *sasl("PLAIN", "alice", password), "-L", "-m", 30 if status == 0 else 1], check=False)
            self.assertEqual(listed.returncode, status, listed.stderr)
        self.assertNotIn("canary", project.log())


if __name__ == "__main__":
    unittest.main()
