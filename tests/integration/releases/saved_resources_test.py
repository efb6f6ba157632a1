#!/usr/bin/env python3
"""Today's operator and brokers adopt the resources and volumes that earlier releases saved. tests/fixtures/write.py wrote them."""
import json
import pathlib
import sys
import tarfile
import tempfile
import unittest

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TESTS / "support"), str(TESTS / "fixtures")]
import programs
from isolation import use_default_ports
from penstock import run, wait_until
from write import CLIENT_SETTINGS


def setUpModule():
    use_default_ports()


def project(actual, saved):
    """`actual` without the fields that `saved` lacks, because a later release may add objects and default fields."""
    if isinstance(actual, dict) and isinstance(saved, dict):
        return {key: project(value, saved[key]) for key, value in actual.items() if key in saved}
    return actual


def migrate(spec):
    """Replaces the removed fields that the fixtures up to 0.6.0 use, as penstock-local must."""
    if isinstance(image := spec["image"], dict):
        spec["image"], spec["resources"] = image["reference"], spec["podTemplate"]["resources"]
        spec["podTemplate"] = {"spec": {"containers": [{"name": "broker", "imagePullPolicy": image["pullPolicy"]}]}}


class SavedResourcesTest(unittest.TestCase):
    maxDiff = None

    def check_user(self, runtime):
        secret = runtime.secret("api")
        (runtime.home / "ca.crt").write_text(secret["ca.crt"])
        options = ("security.protocol=sasl_ssl", "sasl.mechanism=SCRAM-SHA-512", "sasl.username=api",
                   f"sasl.password={secret['password']}", f"ssl.ca.location={runtime.home}/ca.crt")
        read = run(["kcat", "-b", "localhost:9094", "-C", "-t", "orders", "-e", "-q", *(f"-X{one}" for one in options)])
        self.assertCountEqual(read.stdout.splitlines(), [f"order {i}" for i in range(12)])

    def check_client_settings(self, runtime):
        """The operator removes only the default quotas that it manages, so it must recognize those of the release's operator."""
        manifest = runtime.manifests / "kafka.yaml"
        self.assertIn(CLIENT_SETTINGS, manifest.read_text())
        runtime.write(manifest, manifest.read_text().replace(CLIENT_SETTINGS, ""))
        wait_until(lambda: not any(runtime.client_settings()), 60, lambda: f"these are removed: {runtime.client_settings()}")

    def check(self, release, home):
        expected = json.loads((programs.FIXTURES / release / "local.json").read_text())
        migrate(expected["resources"]["KafkaCluster/demo"]["spec"])
        with tarfile.open(programs.FIXTURES / release / "local.tar.gz") as tar:
            tar.extractall(home)
        runtime = programs.FixtureRuntime(home, programs.is_basic(release))
        try:
            runtime.run_programs()
            runtime.wait_reconciled()
            actual = runtime.content()
            self.assertEqual(project(actual["resources"], expected["resources"]), expected["resources"])
            self.assertEqual(actual["cluster"], expected["cluster"])
            if not runtime.basic:
                self.check_user(runtime)
            if programs.format_version(release) >= 8:
                self.check_client_settings(runtime)
        finally:
            runtime.stop()

    def test_resources_and_records_are_kept(self):
        for release in programs.releases():
            with self.subTest(release), tempfile.TemporaryDirectory(prefix="penstock-test-") as home:
                self.check(release, pathlib.Path(home))


if __name__ == "__main__":
    unittest.main(verbosity=2)
