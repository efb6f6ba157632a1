#!/usr/bin/env python3
"""Installs and runs the .deb, the tarball and the image with Podman, and builds the Dockerfile from a git URL.

    scripts/test --all packages
    tests/packages/run.py [CLASS[.TEST]...]

It needs root, `scripts/install-deps --package-tests`, a Debian mirror ($DEBIAN_MIRROR), and free ports 9092 to 9094. It needs no
container registry: debootstrap creates the base image, which is kept in build/debian-bookworm.tar. It compiles nothing:
docker_test.py builds the image from source.
"""
import functools
import os
import pathlib
import re
import shutil
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import compose_files
from build_inputs import DEBIAN_12, base_archive, base_name, git_url, prebuilt_checkout
from packages import RECORDS, ROOT, VERSION, private_podman
from penstock import BIN, run, wait_until

IMAGE = f"localhost/penstock:{VERSION}"
WORK = None


def setUpModule():
    global WORK
    if os.geteuid() != 0:
        raise unittest.SkipTest("debootstrap and systemd containers need root")
    WORK = unittest.enterModuleContext(private_podman())


def podman(*words, **options):
    return run(["podman", *words], **{"timeout": 300, **options})


@functools.cache
def release():
    run([ROOT / "scripts/release", "--allow-outdated", "localhost", WORK / "release"], timeout=600)
    return WORK / "release"


@functools.cache
def base_image():
    podman("import", base_archive(DEBIAN_12), base_name(DEBIAN_12))
    return base_name(DEBIAN_12)


def build(name, context):
    podman("build", "--isolation=chroot", "--network=host", "--pull=never", "--format=docker", "-t", name, context, timeout=1200)
    return name


@functools.cache
def debian_with_package(*more_packages):
    context = pathlib.Path(tempfile.mkdtemp(dir=WORK))
    shutil.copy(next(release().glob("*.deb")), context / "penstock.deb")
    (context / "Dockerfile").write_text(
        f"FROM {base_image()}\nCOPY penstock.deb /\n"
        f"RUN apt-get update && apt-get install -y --no-install-recommends /penstock.deb {' '.join(more_packages)}\n")
    return build("localhost/" + "-".join(["deb", *more_packages]), context)


class ContainerTest(unittest.TestCase):
    def start(self, *words):
        """Starts a container with no network but loopback."""
        container = podman("run", "--detach", "--network=none", *words).stdout.strip()
        self.addCleanup(podman, "rm", "--force", "--volumes", "--time=0", container)
        return container

    def shell(self, container, script, text=None, check=True):
        return podman("exec", *(["-i"] if text else []), container, "sh", "-ec", script, input_text=text, check=check)

    def wait_for(self, container, script):
        try:
            wait_until(lambda: self.shell(container, script, check=False).returncode == 0, 120, script)
        except AssertionError:
            logs = podman("logs", container)
            self.fail(f"Timed out waiting for `{script}`:\n{logs.stdout[-3000:]}{logs.stderr[-3000:]}")

    def produce(self, container, server="localhost:9092"):
        self.wait_for(container, f"kafka-topics.sh --bootstrap-server {server} --create --if-not-exists --topic kept --partitions 1")
        self.shell(container, f"kafka-console-producer.sh --bootstrap-server {server} --topic kept", RECORDS)

    def check_records(self, container, server="localhost:9092"):
        self.wait_for(container, f"kafka-get-offsets.sh --bootstrap-server {server} --topic kept | grep :100")
        command = f"kafka-console-consumer.sh --bootstrap-server {server} --topic kept --from-beginning --max-messages 100"
        self.assertEqual(self.shell(container, command).stdout, RECORDS)

    def http_get(self, container, port, path):
        request = f"GET {path} HTTP/1.1\r\nHost: localhost:{port}\r\nConnection: close\r\n\r\n"
        script = f"exec 3<>/dev/tcp/127.0.0.1/{port}; cat >&3; cat <&3"
        return podman("exec", "-i", container, "bash", "-ec", script, input_text=request).stdout

    def check_compose_file(self, image):
        podman("tag", image, "localhost/penstock:dev")
        compose = ["podman-compose", "-p", "penstock-test", "-f", ROOT / "compose.yaml"]
        self.addCleanup(podman, "network", "rm", "--force", "penstock-test_default")
        self.addCleanup(run, [*compose, "down", "-v"], timeout=300)
        run([*compose, "up", "-d"], timeout=300)
        self.produce("penstock-test_kafka-0_1", "kafka-1:9092")
        self.check_records("penstock-test_kafka-2_1", "kafka-0:9092")
        described = run([BIN / "kafka-topics.sh", "--bootstrap-server", "127.0.0.1:9092", "--describe", "--topic", "kept"])
        self.assertIn("ReplicationFactor: 3", described.stdout)
        self.assertIn("min.insync.replicas=2", described.stdout)


class DebTest(ContainerTest):
    def test_package_alone_runs_a_local_cluster(self):
        container = self.start("--init", "--user=1234", "--workdir=/tmp", "--env=HOME=/tmp", debian_with_package(), "sleep", "infinity")
        self.shell(container, "penstock up --detach")
        self.produce(container)
        self.check_records(container)
        self.assertRegex(self.http_get(container, 9640, "/"), r"(?s)^HTTP/1.1 200.*<html")
        self.shell(container, "penstock down --clean")

    def test_service_runs_and_its_data_outlives_the_package(self):
        container = self.start("--systemd=always", debian_with_package("systemd"), "/lib/systemd/systemd")
        self.wait_for(container, "systemctl is-active multi-user.target")
        self.assertEqual(self.shell(container, "systemd-analyze verify penstock-broker.service 2>&1").stdout, "")
        self.assertEqual(self.shell(container, "systemctl is-active penstock-broker", check=False).stdout, "inactive\n")
        self.shell(container, """
            runuser -u penstock -- kafka-storage.sh format --standalone --config /etc/penstock/server.properties \
              --cluster-id "$(kafka-storage.sh random-uuid)"
            systemctl enable --now penstock-broker""")
        self.produce(container)
        main_pid = "systemctl show --value -p MainPID penstock-broker"
        pid = self.shell(container, main_pid).stdout.strip()
        self.assertEqual(self.shell(container, f"stat -c %U /proc/{pid}").stdout, "penstock\n")

        # An upgrade keeps the config and does not restart the broker.
        self.shell(container, "echo '# edited' >>/etc/penstock/server.properties; dpkg -i /penstock.deb")
        self.shell(container, "grep edited /etc/penstock/server.properties")
        self.assertEqual(self.shell(container, main_pid).stdout.strip(), pid)

        self.shell(container, f"dpkg --purge penstock; test ! -e /proc/{pid}; test ! -e /etc/penstock")
        self.shell(container, "dpkg -i /penstock.deb; systemctl start penstock-broker")
        self.check_records(container)


class TarballTest(ContainerTest):
    def test_it_runs_a_local_cluster_on_a_system_without_any_library(self):
        context = pathlib.Path(tempfile.mkdtemp(dir=WORK))
        shutil.copy(shutil.which("busybox"), context)
        shutil.copy(next(release().glob("*-linux-*.tar.gz")), context / "penstock.tgz")
        (context / "Dockerfile").write_text(
            'FROM scratch\nCOPY busybox /bin/\nCOPY penstock.tgz /\nRUN ["/bin/busybox", "--install", "-s", "/bin"]\n'
            "RUN mkdir -m 1777 /tmp /elsewhere && tar -xzf /penstock.tgz -C /elsewhere --strip-components=1\n"
            "ENV PATH=/bin:/elsewhere/bin HOME=/tmp\nWORKDIR /tmp\nUSER 1234\n")
        container = self.start("--init", build("localhost/tarball", context), "sleep", "86400")
        self.shell(container, "penstock up --detach")
        self.produce(container)
        self.check_records(container)
        self.assertEqual(len(self.shell(container, "pidof penstock-broker").stdout.split()), 3)
        self.assertIn("200 OK", self.shell(container, "wget -S -O /dev/null http://127.0.0.1:9640/").stderr)
        self.shell(container, "penstock down --clean; ! pidof penstock-broker")

    def test_its_unit_runs_a_broker(self):
        container = self.start("--systemd=always", debian_with_package("systemd"), "/lib/systemd/systemd")
        self.wait_for(container, "systemctl is-active multi-user.target")
        self.shell(container, "dpkg --purge penstock; userdel penstock; rmdir /var/lib/penstock; mkdir /opt/penstock")
        podman("cp", next(release().glob("*-linux-*.tar.gz")), f"{container}:/penstock.tgz")
        self.shell(container, "tar -xzf /penstock.tgz -C /opt/penstock --strip-components=1; ln -s /opt/penstock/bin/* /usr/local/bin/")
        for block in re.findall(r"```sh\n(.*?)```", (ROOT / "docs/start/systemd.md").read_text(), re.S):
            self.shell(container, block.replace("sudo -u penstock", "runuser -u penstock --").replace("sudo ", ""))
        self.produce(container)
        self.check_records(container)


class ImageTest(ContainerTest):
    @classmethod
    def setUpClass(cls):
        podman("load", "-i", next(release().glob("*-image-*.tar")))

    def test_default_command_passes_common_health_checks(self):
        container = self.start("--read-only", "--cap-drop=ALL", "--hostname=kafka", "--add-host=kafka:127.0.0.1", IMAGE)
        self.produce(container)
        for check in ("nc -z localhost 9092", "nc -vz -w 1 localhost 9092", "! nc -z localhost 9", "echo >/dev/tcp/localhost/9092",
                      "timeout 3 nc -z localhost 9092", "timeout 3 sh -c '</dev/tcp/localhost/9092'", "! timeout 3 nc -z localhost 9",
                      "kafka-topics --bootstrap-server localhost:9092 --list | grep -q kept",
                      "/opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server localhost:9092",
                      "timeout 30 /opt/bitnami/kafka/bin/kafka-topics.sh --bootstrap-server localhost:9092 --list"):
            self.shell(container, check)

    def test_new_volumes_are_writable_by_the_users_of_other_kafka_images_too(self):
        paths = ("/var/lib/penstock", "/var/lib/kafka/data", "/tmp/kafka-logs", "/tmp/kraft-combined-logs", "/bitnami/kafka")
        for user in ("65532:65532", "1000:1000", "1001:0"):
            volumes = [f"--volume=new-{user.partition(':')[0]}-{number}:{path}" for number, path in enumerate(paths)]
            podman("run", "--rm", "--network=none", "--read-only", f"--user={user}", *volumes, IMAGE, "mkdir", *(f"{p}/x" for p in paths))

    def test_broker_follows_the_limits_of_a_cgroup_below_the_root(self):
        # With the host's view of the cgroups, the broker is placed like a systemd service. With cgroup v1, systemd itself cannot
        # set limits inside a container.
        container = self.start("--cgroupns=host", "--volume=/sys/fs/cgroup:/sys/fs/cgroup:ro", "--memory=512m", "--cpus=1", IMAGE)
        self.wait_for(container, "wget -q -O /dev/null http://127.0.0.1:9644/readyz")
        limit = re.search(r"^penstock_memory_limit_bytes (\S+)", self.http_get(container, 9644, "/metrics"), re.M)
        self.assertEqual(float(limit[1]), 512 << 20)
        self.assertEqual(self.shell(container, "cat /proc/1/task/*/comm | grep ^reactor-").stdout, "reactor-0\n")

    def test_compose_file_runs_three_brokers(self):
        self.check_compose_file(IMAGE)


class OtherImagesTest(ContainerTest):
    """The image in the place of apache/kafka, confluentinc/cp-kafka, bitnami/kafka and debezium/kafka."""

    @classmethod
    def setUpClass(cls):
        run([ROOT / "scripts/image", WORK / "swapped.tar", "localhost/penstock:swapped"], timeout=600)
        podman("load", "-i", WORK / "swapped.tar")

    def check_swap(self, name):
        text = (compose_files.DIRECTORY / f"{name}.yaml").read_text()
        (WORK / f"{name}.yaml").write_text(re.sub(r"image: \S+", "image: localhost/penstock:swapped", text))
        services = compose_files.read_services(name)
        compose = ["podman-compose", "-p", name, "-f", WORK / f"{name}.yaml"]
        client = compose_files.Client("localhost:9092", services)
        self.addCleanup(podman, "network", "rm", "--force", f"{name}_default")
        self.addCleanup(run, [*compose, "down", "-v"], timeout=300)
        run([*compose, "up", "-d"], timeout=300)
        client.wait_for_brokers()
        client.produce()
        for service, spec in services.items():
            if "healthcheck" in spec:
                self.assertIn("orders", self.shell(f"{name}_{service}_1", spec["healthcheck"]["test"]).stdout)
        # New containers find the records only if they are on the volumes of the file.
        run([*compose, "down"], timeout=300)
        run([*compose, "up", "-d"], timeout=300)
        client.wait_for_brokers()
        self.assertEqual(client.consume(), compose_files.RECORDS)

    def test_compose_files_run_with_only_the_image_name_changed(self):
        names = sorted(path.stem for path in compose_files.DIRECTORY.glob("*.yaml"))
        self.assertEqual(len(names), 7)
        for name in names:
            with self.subTest(name):
                try:
                    self.check_swap(name)
                finally:
                    self.doCleanups()

    def test_a_plain_run_serves_the_host_on_either_port(self):
        for port in (9092, 9094):
            container = podman("run", "--detach", f"--publish=127.0.0.1:9092:{port}", "localhost/penstock:swapped").stdout.strip()
            self.addCleanup(podman, "rm", "--force", "--volumes", "--time=0", container)
            client = compose_files.Client("localhost:9092", {"kafka": {"ports": [], "environment": {}}})
            client.wait_for_brokers()
            client.produce()
            self.assertEqual(client.consume(), compose_files.RECORDS)
            self.doCleanups()

    def test_a_broker_in_zookeeper_mode_passes_the_health_checks_of_that_mode(self):
        variables = ["--env=KAFKA_ZOOKEEPER_CONNECT=localhost", "--env=KAFKA_BROKER_ID=1", "--env=KAFKA_ADVERTISED_HOST_NAME=localhost"]
        container = self.start("--read-only", *variables, "localhost/penstock:swapped", "sleep", "86400")
        self.shell(container, "! zookeeper-shell zk:2181 ls /brokers/ids")
        podman("exec", "--detach", container, "/etc/confluent/docker/run")
        self.produce(container)
        self.shell(container, "timeout 3 nc -z localhost 9092")
        self.assertEqual(self.shell(container, "echo ls /brokers/ids | zookeeper-shell.sh zk:2181").stdout, "[1]\n")
        self.assertIn('"PLAINTEXT://localhost:9092"', self.shell(container, "zookeeper-shell zk:2181 get /brokers/ids/1").stdout)
        self.assertIn("does not exist", self.shell(container, "! zookeeper-shell zk:2181 get /brokers/ids/2").stderr)
        self.assertIn("no metadata in ZooKeeper", self.shell(container, "! zookeeper-shell zk:2181 ls /brokers/topics").stderr)

    def test_a_command_keeps_the_cluster_id_in_a_file_on_the_volume_and_cub_waits(self):
        command = ("cd /var/lib/kafka/data; test -s id.txt || kafka-storage random-uuid >id.txt; "
                   "CLUSTER_ID=$(<id.txt) exec /etc/confluent/docker/run")
        container = self.start("--volume=with-id:/var/lib/kafka/data", "localhost/penstock:swapped", "bash", "-c", command)
        self.shell(container, "cub kafka-ready -b localhost:9092 1 120; kafka-topics --create --topic jobs")
        self.shell(container, "cd /var/lib/kafka/data; grep -Ff id.txt meta.properties")

    def test_a_volume_of_another_user_is_reported_and_then_used(self):
        options = ["--volume=of-appuser:/var/lib/kafka/data", "localhost/penstock:swapped"]
        first = self.start("--user=1000:1000", *options)
        self.produce(first)
        podman("stop", first)
        refused = podman("run", "--rm", "--network=none", *options, check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn('`user: "1000:1000"`', refused.stderr)
        self.check_records(self.start("--user=1000:1000", *options))


class DockerfileTest(ContainerTest):
    def test_image_from_a_git_url_runs_the_compose_file(self):
        base_image()
        with git_url(prebuilt_checkout(WORK / "checkout")) as url:
            image = build("localhost/penstock:dev", url)
        self.assertEqual(podman("run", "--rm", "--network=none", image, "penstock", "--version").stdout, f"penstock {VERSION}\n")
        self.check_compose_file(image)


if __name__ == "__main__":
    unittest.main(verbosity=2)
