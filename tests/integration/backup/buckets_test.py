#!/usr/bin/env python3
"""Backups in write-once and versioned buckets whose listings have empty pages, and the AWS profile of `penstock backup --store`."""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
import urllib.request

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from fake_s3 import EXPIRING_RULE, FakeS3, error  # noqa: E402
from penstock import BIN, Broker, kcat, metrics, wait_until  # noqa: E402


class BucketsTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-test-")))
        self.bucket = FakeS3(self.addCleanup)
        self.environment = {"HOME": str(self.directory)} | {name: value for name, value in os.environ.items() if "SAN_OPTIONS" in name}

    def start(self):
        self.broker = Broker(self.directory, self.bucket.properties())
        self.addCleanup(self.broker.stop)
        self.broker.start()
        self.url = f"http://127.0.0.1:{self.broker.admin_port}"
        kcat(self.broker, "-P", "-t", "orders", input_text="record\n")

    def backup(self, *arguments, status=0):
        done = subprocess.run([BIN / "penstock", "backup", *arguments], capture_output=True, text=True, timeout=120, env=self.environment)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def storage(self):
        with urllib.request.urlopen(f"{self.url}/v1/object-storage", timeout=10) as response:
            return json.load(response)

    def test_a_write_once_bucket_takes_one_backup_after_another(self):
        self.bucket.is_write_once = True
        self.start()
        for name in ("first", "second", "third"):
            self.backup("create", name, "--admin-url", self.url)
        for _ in range(2):
            self.assertIn("AccessDenied", self.backup("delete", "first", "--yes", "--admin-url", self.url, status=1).stderr)
        self.backup("verify", "first", "--admin-url", self.url)
        self.bucket.is_write_once = False
        self.backup("delete", "first", "--yes", "--admin-url", self.url)
        self.backup("verify", "third", "--admin-url", self.url)

    def test_a_versioned_bucket_is_reported_until_it_has_the_rule(self):
        self.bucket.version_id = "3HL4kqtJ"
        self.start()
        cases = [(self.bucket.lifecycle, "Add the lifecycle rule {", (1, 0)),
                 (error(403, "AccessDenied"), "allow s3:GetLifecycleConfiguration", (0, 1)),
                 ((200, EXPIRING_RULE.encode(), {}), "no warning", (0, 0))]
        for number, (self.bucket.lifecycle, warning, gauges) in enumerate(cases):
            # The broker checks the store after each job.
            self.backup("create", f"backup-{number}", "--admin-url", self.url)
            wait_until(lambda warning=warning: warning in self.storage().get("warning", "no warning"), 60, f"the broker reports: {warning}")
            self.assertEqual((self.storage()["state"], self.storage()["versioned"]), ("Ready", True))
            values = metrics(self.broker, "node")
            self.assertEqual(tuple(values[f"penstock_object_storage_lifecycle_rule_{name}"] for name in ("missing", "unverified")), gauges)

    def test_the_command_uses_the_aws_profile(self):
        (self.directory / ".aws").mkdir()
        (self.directory / ".aws" / "credentials").write_text("[shop]\naws_access_key_id = id\naws_secret_access_key = canary\n")
        # Without a region, a command that ignored the endpoint would fail before it connects.
        (self.directory / ".aws" / "config").write_text(f"[profile shop]\nendpoint_url = {self.bucket.endpoint}\n")
        self.environment["AWS_PROFILE"] = "shop"
        self.assertEqual(json.loads(self.backup("list", "--store", "s3://kafka", "-o", "json").stdout)["backups"], [])
        self.environment["AWS_PROFILE"] = "mistyped"
        self.assertIn("the profile mistyped is neither in", self.backup("list", "--store", "s3://kafka", status=1).stderr)
        self.backup("list", "--store", self.directory)


if __name__ == "__main__":
    unittest.main()
