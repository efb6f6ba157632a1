"""Runs Azurite, Microsoft's emulator of Azure Blob Storage, on loopback and without telemetry."""
import base64
import hmac
import http.client
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import tempfile
import urllib.parse

import libraries
import secure
from fake_s3 import AddCleanup
from penstock import READY_SECONDS, wait_until
from ports import free_port

ACCOUNT = "shop"
CONTAINER = "kafka"
KEY = "canary+account/key" + "A" * 68 + "=="
SAS_VERSION = "2022-11-02"
EXPIRY = "2999-01-01T00:00:00Z"


def signed_query(fields: dict[str, str], lines: list[str]) -> str:
    signature = hmac.digest(base64.b64decode(KEY), "\n".join(lines).encode(), "sha256")
    return urllib.parse.urlencode(fields | {"sv": SAS_VERSION, "sig": base64.b64encode(signature).decode()})


def account_sas() -> str:
    return signed_query({"sp": "rwdlc", "ss": "b", "srt": "sco", "se": EXPIRY},
                        [ACCOUNT, "rwdlc", "b", "sco", "", EXPIRY, "", "", SAS_VERSION, "", ""])


def sas(permissions: str = "rwdl", expiry: str = EXPIRY) -> str:
    """Returns a SAS for the container."""
    return signed_query({"sp": permissions, "se": expiry, "sr": "c"},
                        [permissions, "", expiry, f"/blob/{ACCOUNT}/{CONTAINER}", "", "", "", SAS_VERSION, "c", *[""] * 7])


class Azurite:
    """A server with one empty container. It checks a bearer token's issuer, audience and expiry, and accepts one only with TLS."""

    def __init__(self, add_cleanup: AddCleanup, has_tls: bool = True) -> None:
        directory = pathlib.Path(tempfile.mkdtemp(prefix="penstock-azurite-"))
        add_cleanup(lambda: shutil.rmtree(directory))
        self.log, port = directory / "log", free_port()
        self.endpoint = f"{'https' if has_tls else 'http'}://127.0.0.1:{port}/{ACCOUNT}"
        self.ca_file = ""
        command = ["node", libraries.azurite(), "--disableTelemetry", "--inMemoryPersistence",
                   "--blobHost", "127.0.0.1", "--blobPort", str(port)]
        connection = http.client.HTTPConnection("127.0.0.1", port)
        if has_tls:
            ca = secure.Identity(directory, "ca")
            own, self.ca_file = secure.Identity(directory, "azurite", ca), str(ca.certificate)
            command += ["--oauth", "basic", "--cert", own.both, "--key", own.both]
            connection = http.client.HTTPSConnection("127.0.0.1", port, context=ssl.create_default_context(cafile=self.ca_file))
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(command, cwd=directory, stdout=log, stderr=log,
                                            env={"PATH": os.environ["PATH"], "AZURITE_ACCOUNTS": f"{ACCOUNT}:{KEY}"})
        add_cleanup(self.kill)
        wait_until(self.is_ready, 4 * READY_SECONDS, "Azurite is ready")
        connection.request("PUT", f"/{ACCOUNT}/{CONTAINER}?restype=container&{account_sas()}")
        response = connection.getresponse()
        assert response.status == 201, response.read()
        connection.close()

    def is_ready(self) -> bool:
        assert self.process.poll() is None, f"Azurite exited:\n{self.log.read_text()}"
        return "successfully listens" in self.log.read_text()

    def settings(self, credentials: str) -> dict[str, str]:
        """Returns the configs that select the container, without their prefix."""
        return {"provider": "azure", "storage.account": ACCOUNT, "bucket": CONTAINER, "endpoint": self.endpoint, "ca.file": self.ca_file,
                "region": "", "credentials": credentials}

    def requests(self) -> list[str]:
        """Returns the method and the target of each request so far."""
        return re.findall(r'"([A-Z]+ \S+) HTTP/1.1"', self.log.read_text())

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()
