"""Drives penstock-test-objects (store_tool.cc)."""
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import minio
import penstock

TOOL = penstock.BIN / "penstock-test-objects"
ENVIRONMENT = {name: value for name, value in os.environ.items()
               if not name.startswith(("AWS_", "AZURE_", "GCE_", "CLOUDSDK_")) and not name.upper().endswith("_PROXY")}


class Store:
    """One process, and so one store with its connections and credentials."""

    def __init__(self, properties, variables):
        self.process = subprocess.Popen([TOOL, properties], env={**ENVIRONMENT, **variables}, text=True, stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def send(self, *words):
        print(*words, sep="\t", file=self.process.stdin, flush=True)

    def call(self, *words):
        """Returns "ok" and the value, or the fault and the error."""
        self.send(*words)
        line = self.process.stdout.readline()
        if not line:
            raise AssertionError(f"The tool exited: {self.process.stderr.read()}")
        # Every credential in these tests contains this word.
        if "canary" in line:
            raise AssertionError(f"The result contains a credential: {line}")
        return tuple(line.rstrip("\n").split("\t", 1))

    def peak_memory_bytes(self):
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return int(status.split("VmHWM:")[1].split()[0]) * 1024

    def close(self):
        try:
            _, log = self.process.communicate(timeout=60)
        finally:
            self.process.kill()
        if self.process.returncode != 0 or "canary" in log:
            raise AssertionError(f"The tool exited with {self.process.returncode}: {log}")


class StoreTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-objects-")))

    def write_properties(self, endpoint, /, **changes):
        """The names in `changes` have underscores in place of dots."""
        settings = {"endpoint": endpoint, "bucket": minio.BUCKET, "region": minio.REGION, "access_key_id": minio.ACCESS_KEY_ID,
                    "secret_access_key": minio.SECRET_ACCESS_KEY, "retry_backoff_ms": 1, **changes}
        with tempfile.NamedTemporaryFile("w", dir=self.directory, delete=False) as file:
            file.writelines(f"penstock.object.store.{name.replace('_', '.')}={value}\n" for name, value in settings.items())
        return file.name

    def open(self, endpoint, /, variables=None, **changes):
        store = Store(self.write_properties(endpoint, **changes), variables or {})
        self.addCleanup(store.close)
        return store

    def check_contract(self, endpoint, /, excluded=(), variables=None, **changes):
        environment = {**ENVIRONMENT, **(variables or {}), "GTEST_FILTER": "*-" + ":".join(f"*.{name}/*" for name in excluded)}
        done = subprocess.run([TOOL, self.write_properties(endpoint, **changes), "contract"], env=environment, capture_output=True,
                              text=True, timeout=240)
        self.assertEqual(done.returncode, 0, done.stdout[-3000:] + done.stderr[-3000:])
        self.assertRegex(done.stdout, r"\[  PASSED  \] [1-9]")

    def sparse_file(self, size_bytes):
        with open(self.directory / "segment", "wb") as file:
            file.truncate(size_bytes)
        return file.name

    def assert_fails(self, result, fault, text=""):
        self.assertEqual(result[0], fault, result)
        self.assertIn(text, result[1])
