"""Mocks of Microsoft Entra ID and of GKE's metadata server, on loopback."""
import base64
import http.server
import json
import os
import pathlib
import threading
import time
import unittest
import urllib.parse

from fake_s3 import AddCleanup
from isolation import isolate

CLIENT_ID = "11111111-2222-3333-4444-555555555555"
GOOGLE_ACCOUNT = "kafka@shop.iam.test"
GOOGLE_TOKEN = "ya29.canary-token"
METADATA_PATH = "/computeMetadata/v1/instance/service-accounts/default/"


def leave_the_network() -> None:
    """Makes sure that this process and its children reach only their own servers, and inherit no cloud identity."""
    if not isolate():
        raise unittest.SkipTest("the tests of cloud identities need a network namespace")
    for name in list(os.environ):
        if name.startswith(("AWS_", "AZURE_", "GCE_", "CLOUDSDK_")) or name.upper().endswith("_PROXY"):
            del os.environ[name]


class Handler(http.server.BaseHTTPRequestHandler):
    server: "FakeIdentity"

    def respond(self) -> None:
        if (self.command, self.path) == ("POST", "/tenant/oauth2/v2.0/token"):
            form = self.rfile.read(int(self.headers["Content-Length"])).decode()
            status, body = self.server.exchange(dict(urllib.parse.parse_qsl(form)))
        elif self.command == "GET" and self.headers["Metadata-Flavor"] == "Google":
            status, body = self.server.metadata[self.path.removeprefix(METADATA_PATH)]
        else:
            status, body = 404, ""
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    do_GET = do_POST = respond

    def log_message(self, *arguments: object) -> None:
        """The requests are not logged."""


class FakeIdentity(http.server.ThreadingHTTPServer):
    """`variables` point a program to it. Entra ID accepts only the current content of `token_file`."""

    def __init__(self, add_cleanup: AddCleanup, directory: pathlib.Path) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.token_file = directory / "azure-identity-token"
        self.token_file.write_text("canary.service+account")
        self.audience = "https://storage.azure.com"
        self.issued = 0
        self.metadata = {"email": (200, GOOGLE_ACCOUNT), "token": (200, json.dumps({"access_token": GOOGLE_TOKEN, "expires_in": 3599}))}
        host = f"127.0.0.1:{self.server_port}"
        self.variables = {"AZURE_CLIENT_ID": CLIENT_ID, "AZURE_TENANT_ID": "tenant", "AZURE_AUTHORITY_HOST": f"http://{host}/",
                          "AZURE_FEDERATED_TOKEN_FILE": str(self.token_file), "GCE_METADATA_HOST": host}
        threading.Thread(target=self.serve_forever, args=(0.01,)).start()
        add_cleanup(self.server_close)
        add_cleanup(self.shutdown)

    def exchange(self, form: dict[str, str]) -> tuple[int, str]:
        if form != {"grant_type": "client_credentials", "client_id": CLIENT_ID, "scope": "https://storage.azure.com/.default",
                    "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
                    "client_assertion": self.token_file.read_text()}:
            reason = f"AADSTS700213: No matching federated identity record for {form['client_assertion']}.\r\nTrace ID: {time.time()}"
            return 401, json.dumps({"error": "invalid_client", "error_description": reason})
        self.issued += 1
        now = int(time.time())
        claims = {"aud": self.audience, "iss": "https://sts.windows.net/tenant/", "iat": now - 60, "nbf": now - 60, "exp": now + 3600}
        parts = [base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") for part in ({"alg": "RS256"}, claims)]
        return 200, json.dumps({"token_type": "Bearer", "expires_in": 3599, "access_token": ".".join([*parts, f"canary{self.issued}"])})
