#!/usr/bin/env python3
"""Two workers run a connector from a plugin image, in a namespace with the restricted Pod Security Standard."""
import json
import pathlib
import re
import shutil
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from connect import QUICK_WORKER, ROOT, WORKER_CLASS, compile_lines, lines_connector, ready_condition, resource
from kubernetes import NamespaceTest, records, wait_until
from penstock import KAFKA_LIBS, run

IMAGE = "localhost/connect:test"
TIMEOUT = 300


def load_image(folder):
    """Assembles this machine's Java, Kafka's jars and a start script. The plugin is outside of plugin.path."""
    root = folder / "root"
    java = pathlib.Path(shutil.which("java")).resolve().parents[1]
    shutil.copytree(java, root / "java", ignore=shutil.ignore_patterns("jmods", "legal", "man", "src.zip", "docs"),
                    ignore_dangling_symlinks=True)
    libraries = run(["ldd", *(java / "lib").glob("lib[jnz]*.so"), java / "lib/server/libjvm.so"], check=False).stdout
    for library in set(re.findall(r"\s(/(?:usr/)?lib(?:64|/\w+-linux-gnu)/\S+) \(", libraries)):
        (root / library[1:]).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(library, root / library[1:])
    for name in ("bin", "opt/kafka/bin", "opt/kafka/libs"):
        (root / name).mkdir(parents=True)
    shutil.copy("/bin/busybox", root / "bin/sh")
    (root / "bin/cp").symlink_to("sh")
    for jar in KAFKA_LIBS.glob("*.jar"):
        shutil.copy(jar, root / "opt/kafka/libs")
    script = root / "opt/kafka/bin/connect-distributed.sh"
    script.write_text("#!/bin/sh\nexec /java/bin/java $KAFKA_HEAP_OPTS -XX:TieredStopAtLevel=1 "
                      f"-Dorg.slf4j.simpleLogger.defaultLogLevel=warn -cp '/opt/kafka/libs/*' {WORKER_CLASS} \"$@\"\n")
    script.chmod(0o755)
    compile_lines(root / "lines")
    (folder / "Dockerfile").write_text("FROM scratch\nCOPY root /\nENV PATH=/bin\n")
    run(["buildah", "bud", "--quiet", "--isolation", "chroot", "--format", "docker", "-t", IMAGE, folder], timeout=TIMEOUT)
    run(["buildah", "push", "--quiet", IMAGE, f"docker-archive:{folder}/image.tar:{IMAGE}"], timeout=TIMEOUT)
    run([ROOT / "tests/e2e/cluster", "load", folder / "image.tar"], timeout=TIMEOUT)


class ConnectTest(NamespaceTest):
    def put_secret(self, count):
        data = {"lines": "".join(line + "\n" for line in records(count)), "path": "/mnt/secrets/input/lines"}
        self.apply(json.dumps({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "input"}, "stringData": data}))

    def wait_reason(self, kind, name, reason):
        wait_until(lambda: ready_condition(self.get(kind, name)).get("reason") == reason, TIMEOUT, f"{kind} {name} is {reason}")

    def workers(self):
        return {pod["metadata"]["uid"] for pod in self.items("pods", "-l", "penstock.dev/connect=files")}

    def test_a_connector_follows_its_secret_and_a_reverted_image(self):
        load_image(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-connect-"))))
        self.kubectl("label", "--overwrite", "namespace", self.namespace, "pod-security.kubernetes.io/enforce=restricted")
        self.start_cluster()
        self.put_secret(10)
        self.apply(json.dumps(resource("KafkaConnect", "files", clusterRef={"name": "demo"}, image=IMAGE, replicas=2, config=QUICK_WORKER,
                                       plugins=[{"name": "lines", "image": IMAGE, "path": "/lines"}], secrets=[{"name": "input"}],
                                       resources={"limits": {"memory": "512Mi"}})))
        self.apply(json.dumps(lines_connector("lines", "${dir:/mnt/secrets/input:path}")))
        self.wait_reason("kcw", "files", "WorkersReady")
        self.wait_reason("kcn", "lines", "Running")
        self.assertRegex(self.get("kcn", "lines")["status"]["tasks"][0]["worker"], "^files-workers-[01]$")
        self.assertEqual(self.consume(10), records(10))

        self.patch("kcw", "files", {"image": "localhost/missing:1", "podTemplate": {"spec": {"containers": [
            {"name": "connect", "imagePullPolicy": "Never"}]}}})
        self.wait_reason("kcw", "files", "WorkersFailing")
        self.wait_reason("kcn", "lines", "Running")
        self.patch("kcw", "files", {"image": IMAGE, "podTemplate": None})
        self.wait_reason("kcw", "files", "WorkersReady")

        before = self.workers()
        self.put_secret(20)
        wait_until(lambda: not before & self.workers(), TIMEOUT, "both workers have restarted")
        self.wait_reason("kcw", "files", "WorkersReady")
        self.assertEqual(self.consume(20), records(20))

        self.kubectl("delete", "kcn", "lines")
        self.kubectl("scale", "kcw", "files", "--replicas=0")
        self.wait_reason("kcw", "files", "Stopped")
        self.assertNotIn("unmanagedConnectors", self.get("kcw", "files")["status"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
