"""A mock on loopback of an OAuth token endpoint, of AWS STS and of the EKS Pod Identity Agent."""
import base64
import http.server
import json
import os
import ssl
import threading
import time
import unittest
import urllib.parse
from typing import Any

import secure
from isolation import isolate

CLIENT_ID, CLIENT_SECRET = "mirror", "canary+of/the=client"
ROLE, POD_TOKEN = "arn:aws:iam::111122223333:role/mirror", "canary-of-the-pod"
# These are the key ID, the secret and the session token.
ROLE_KEY = ("ASIAROLE", "canary/of+the-role", "canary+of/the=session")


def isolate_from_clouds() -> None:
    """Leaves this process only loopback, and none of the user's credentials or proxies."""
    if not isolate():
        raise unittest.SkipTest("mocks of identity services need a network namespace")
    for name in [name for name in os.environ if name.startswith("AWS_") or name.upper().endswith("_PROXY")]:
        del os.environ[name]
    os.environ.update(AWS_CONFIG_FILE=os.devnull, AWS_SHARED_CREDENTIALS_FILE=os.devnull)


def server_tls(identity: secure.Identity) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(identity.both)
    return context


class Handler(http.server.BaseHTTPRequestHandler):
    server: "TokenIssuer"

    def respond(self) -> None:
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()))
        self.server.forms.append(form)
        routes = {"/token": self.server.token, "/sts": self.server.sts, "/agent": self.server.agent}
        status, body = routes[self.path](form, self.headers.get("Authorization", "")) if self.path in routes else (404, "")
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    do_GET = do_POST = respond  # noqa: N815

    def log_message(self, *arguments: object) -> None:
        """The requests are not logged."""


class TokenIssuer(http.server.ThreadingHTTPServer):
    """It serves HTTPS, and is a context manager. It uses the CA and the signing key of `broker`."""

    def __init__(self, broker: secure.SecureBroker, port: int = 0) -> None:
        super().__init__(("127.0.0.1", port), Handler)
        self.socket = server_tls(broker.identity).wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.broker, self.url = broker, f"https://127.0.0.1:{self.server_address[1]}"
        self.lifetime_seconds, self.delay_seconds, self.trusts_pod = 3600, 0, True
        self.forms: list[dict[str, str]] = []
        threading.Thread(target=self.serve_forever, args=(0.05,)).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def handle_error(self, request: object, client_address: object) -> None:
        """Tests kill clients, and let them distrust the certificate."""

    def properties(self, **options: Any) -> dict[str, Any]:
        """Returns the properties of a Java client. `options` replace those of its JAAS line."""
        stores = secure.stores(self.broker.authority)
        options = {"clientId": CLIENT_ID, "clientSecret": CLIENT_SECRET, "scope": "kafka read", **stores, **options}
        return {"security.protocol": "SASL_SSL", **stores, "sasl.mechanism": "OAUTHBEARER",
                "sasl.login.callback.handler.class": "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
                "sasl.oauthbearer.token.endpoint.url": self.url + "/token", "sasl.jaas.config": secure.jaas("OAUTHBEARER", **options)}

    def token(self, form: dict[str, str], authorization: str) -> tuple[int, str]:
        time.sleep(self.delay_seconds)
        basic = base64.b64decode(authorization.removeprefix("Basic ")).decode()
        proofs = [form.get(name) for name in ("refresh_token", "password", "client_assertion")]
        if basic != f"{CLIENT_ID}:{CLIENT_SECRET}" and CLIENT_SECRET not in proofs:
            return 401, json.dumps({"error": "invalid_client", "error_description": f"No match for {basic or proofs}"})
        token = self.broker.signer.token(exp=round(time.time()) + self.lifetime_seconds, aud=form.get("audience", "kafka"))
        return 200, json.dumps({"access_token": token, "token_type": "Bearer", "expires_in": self.lifetime_seconds})

    def sts(self, form: dict[str, str], _: str) -> tuple[int, str]:
        if not self.trusts_pod or (form["RoleArn"], form["WebIdentityToken"]) != (ROLE, POD_TOKEN):
            return 403, ("<ErrorResponse><Error><Code>AccessDenied</Code>"
                         "<Message>Not authorized to perform sts:AssumeRoleWithWebIdentity</Message></Error></ErrorResponse>")
        fields = "".join(f"<{name}>{value}</{name}>" for name, value in role_credentials("SessionToken").items())
        return 200, (f"<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>{fields}"
                     "</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>")

    def agent(self, _: dict[str, str], authorization: str) -> tuple[int, str]:
        return (200, json.dumps(role_credentials("Token"))) if authorization == POD_TOKEN else (400, "Invalid token")


def role_credentials(token_field: str) -> dict[str, str]:
    return {**dict(zip(("AccessKeyId", "SecretAccessKey", token_field), ROLE_KEY, strict=True)),
            "Expiration": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3600))}
