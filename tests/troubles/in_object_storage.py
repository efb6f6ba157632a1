"""Faults of the object store, of backups and of restores."""
import shutil
import time
import urllib.request

from fake_s3 import FakeS3
from penstock import BIN, metrics, run, wait_until
from ward import SECONDS, Ward, records


class ObjectStorage(Ward):
    def start_with_store(self, overrides=None):
        self.bucket = self.directory / "bucket"
        self.bucket.mkdir()
        self.start(1, {"penstock.object.store.directory": str(self.bucket), "penstock.object.store.prefix": "main", **(overrides or {})})

    def wait_metric(self, name, condition):
        wait_until(lambda: condition(metrics(self.node, "node").get(name, -1)), SECONDS, f"{name} has the expected value")

    def fail_backup(self, *arguments):
        done = run([BIN / "penstock", "backup", *arguments, "--admin-url", f"http://127.0.0.1:{self.node.admin_port}"], check=False)
        self.assertNotEqual(done.returncode, 0, done.stdout)

    def test_bucket_is_missing(self):
        self.start_with_store({"remote.log.storage.system.enable": "true", "remote.log.manager.task.interval.ms": "100",
                               "rlmm.config.remote.log.metadata.topic.num.partitions": "1",
                               "rlmm.config.remote.log.metadata.topic.replication.factor": "1"})
        self.create("orders", "1", "remote.storage.enable=true", "segment.bytes=1048576")
        self.node.stop()
        self.bucket.rename(self.directory / "moved")
        self.node.start()
        for _ in range(3):
            self.write("orders", 0, records(1, 600_000))
        # The command would stop before it starts a job, because it cannot list the backups.
        urllib.request.urlopen(f"http://127.0.0.1:{self.node.admin_port}/v1/backup-jobs", b'{"action": "Create", "backup": "a"}').close()
        self.wait_metric('penstock_backup_job_failures_total{action="Create"}', lambda value: value == 1)
        self.wait_metric("penstock_object_storage_failing", lambda value: value == 1)
        self.wait_metric("penstock_remote_upload_lag_bytes", lambda value: value > 0)
        self.expect("ObjectStorageFails", "cluster", "UploadsBehind", "BackupsFail")

    def test_versioned_bucket_has_no_lifecycle_rule(self):
        bucket = FakeS3(self.addCleanup)
        bucket.version_id = "3HL4kqtJ"
        self.start(1, bucket.properties())
        self.wait_metric("penstock_object_storage_lifecycle_rule_missing", lambda value: value == 1)
        self.expect("BucketKeepsVersions", "cluster")

    def test_restore_is_not_started_and_then_fails(self):
        self.start_with_store({"penstock.restore.required": "true"})
        self.expect("RestoreUnfinished", "cluster")
        self.fail_backup("restore", "missing", "--prefix", "source")
        self.expect("RestoreFailed", "cluster")

    def test_restore_stops_at_a_missing_object(self):
        self.start_with_store()
        self.create("orders", "1")
        self.write("orders", 0, records(1, 10_000))
        run([BIN / "penstock", "backup", "create", "nightly", "--admin-url", f"http://127.0.0.1:{self.node.admin_port}"])
        self.node.stop()
        shutil.rmtree(self.node.directory)
        max((path for path in self.bucket.rglob("*") if path.is_file()), key=lambda path: path.stat().st_size).unlink()
        self.start(1, {"penstock.object.store.directory": str(self.bucket), "penstock.object.store.prefix": "copy"})
        self.fail_backup("restore", "nightly", "--prefix", "main")
        report = self.doctor()
        self.assertIn("nightly", self.expect("RestoreFailed", "cluster", report=report)["evidence"][0])
        self.assertEqual(len(report["findings"]), 1, report)

    def test_restore_of_a_topic_stops_and_another_lacks_records(self):
        self.start_with_store()
        self.create("orders", "1")
        self.write("orders", 0, records(1, 10_000, timestamp=int(time.time() * 1000)))
        command = [BIN / "penstock", "backup"]
        target = ["--admin-url", f"http://127.0.0.1:{self.node.admin_port}"]
        run([*command, "create", "nightly", *target])
        run([*command, "restore", "nightly", "--topic", "orders:later", "--until", "2100-01-01T00:00:00Z", *target])
        self.expect("RestoreIncomplete", "backup nightly")
        max((path for path in self.bucket.rglob("*") if path.is_file()), key=lambda path: path.stat().st_size).unlink()
        self.fail_backup("restore", "nightly", "--topic", "orders:copy")
        finding = self.expect("TopicRestoreUnfinished", "topic copy")
        self.assertIn("BackupCorrupt", self.mend(finding, change=("http://BROKER:9644", target[1])))
