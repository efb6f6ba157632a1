"""Runs MinIO on loopback for a test. scripts/install-tools installs it."""
import os
import pathlib
import shutil
import ssl
import subprocess
import tempfile
import unittest
import urllib.request

from penstock import READY_SECONDS, wait_until
from ports import free_port

BUCKET = "kafka"
REGION = "eu-west-1"
ACCESS_KEY_ID = "canary-access-key"
SECRET_ACCESS_KEY = "canary/secret+key"


class Minio:
    """A server with one empty bucket. `identity` and `ca`, from secure.py, enable TLS. Call close() at the end."""

    def __init__(self, identity=None, ca=None, parent=None):
        if not shutil.which("minio"):
            raise unittest.SkipTest("minio is not installed; run scripts/install-tools")
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="penstock-minio-", dir=parent))
        self.port, self.console_port = free_port(), free_port()
        self.endpoint = f"{'https' if identity else 'http'}://127.0.0.1:{self.port}"
        self.process = None
        # With a single drive, each folder is a bucket.
        (self.directory / "data" / BUCKET).mkdir(parents=True)
        (self.directory / "certs").mkdir()
        if identity:
            shutil.copy(identity.certificate, self.directory / "certs" / "public.crt")
            shutil.copy(identity.key, self.directory / "certs" / "private.key")
        context = ssl.create_default_context(cafile=ca.certificate) if identity else None
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))

    def properties(self):
        """Returns the configs that select this server's bucket."""
        settings = {"bucket": BUCKET, "endpoint": self.endpoint, "region": REGION, "access.key.id": ACCESS_KEY_ID,
                    "secret.access.key": SECRET_ACCESS_KEY}
        return {f"penstock.object.store.{name}": value for name, value in settings.items()}

    def start(self):
        """Starts the server, or restarts it after kill() with the same port and data."""
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.directory), "MINIO_UPDATE": "off", "MINIO_BROWSER": "off",
                       "MINIO_ROOT_USER": ACCESS_KEY_ID, "MINIO_ROOT_PASSWORD": SECRET_ACCESS_KEY, "MINIO_SITE_REGION": REGION,
                       "MINIO_DOMAIN": "s3.localhost", "MINIO_CI_CD": "on"}
        command = ["minio", "server", "--quiet", "--address", f"127.0.0.1:{self.port}", "--console-address",
                   f"127.0.0.1:{self.console_port}", "--certs-dir", self.directory / "certs", self.directory / "data"]
        with open(self.directory / "log", "ab") as log:
            self.process = subprocess.Popen(command, env=environment, stdout=log, stderr=log)
        wait_until(self.is_ready, READY_SECONDS, "MinIO is ready")
        return self

    def is_ready(self):
        if self.process.poll() is not None:
            raise AssertionError(f"MinIO exited:\n{(self.directory / 'log').read_text()}")
        try:
            with self.opener.open(f"{self.endpoint}/minio/health/cluster", timeout=5):
                return True
        except OSError:
            return False

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def close(self):
        self.kill()
        shutil.rmtree(self.directory)
