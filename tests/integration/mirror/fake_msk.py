"""A mock of MSK's IAM listener in front of a real broker. It accepts a token only if AWS's own signer produces the same bytes."""
import base64
import datetime
import struct
import sys
import threading
import time
import urllib.parse
from typing import Any
from unittest import mock

import kafka_wire
import libraries
import secure
from liar import Liar, Passage
from token_issuer import ROLE_KEY, server_tls

sys.path[:0] = [str(libraries.of_python("botocore")), str(libraries.of_python("aws-msk-iam-sasl-signer-python", "--no-deps"))]
# The signer needs boto3 only to call STS, which it must never do here.
sys.modules["boto3"] = mock.NonCallableMock(spec=[])
from aws_msk_iam_sasl_signer import MSKAuthTokenProvider
from botocore.credentials import CredentialProvider, Credentials

REGION = "eu-west-1"
USER_KEY = ("AKIAUSER", "canary/of+the-user")
SASL_HANDSHAKE, SASL_AUTHENTICATE, SASL_AUTHENTICATION_FAILED = 17, 36, 58


def aws_token(key: tuple[str, ...], signed_at: datetime.datetime) -> str:
    provider = mock.Mock(spec=CredentialProvider, load=lambda: Credentials(*key))
    with (mock.patch("botocore.auth.get_current_datetime", return_value=signed_at),
          mock.patch.object(MSKAuthTokenProvider, "__get_user_agent__", return_value="penstock")):
        return str(MSKAuthTokenProvider.generate_auth_token_from_credentials_provider(REGION, provider)[0])


def short_string(text: str) -> bytes:
    return struct.pack(">h", len(text)) + text.encode()


class IamPassage(Passage):
    server: "FakeMsk"

    def handle(self) -> None:
        with kafka_wire.Connection(self.server.broker.port) as upstream:
            while size := self.rfile.read(4):
                request = self.rfile.read(struct.unpack(">i", size)[0])
                key, version = struct.unpack(">hh", request[:4])
                if key == SASL_HANDSHAKE:
                    response = request[4:8] + struct.pack(">hi", 0, 1) + short_string("OAUTHBEARER")
                elif key == SASL_AUTHENTICATE:
                    with self.server.lock:
                        error = self.server.authenticate(request.partition(b"n,,\1")[2].decode())
                    code = struct.pack(">h", SASL_AUTHENTICATION_FAILED if error else 0)
                    response = request[4:8] + code + short_string(error) + bytes(12 if version else 4)
                else:
                    response = self.server.retell(request, upstream.ask(size + request))
                self.wfile.write(kafka_wire.frame(response))


class FakeMsk(Liar):
    def __init__(self, broker: secure.SecureBroker) -> None:
        super().__init__(broker, {})
        self.RequestHandlerClass, self.tls, self.lock = IamPassage, server_tls(broker.identity), threading.Lock()
        self.connects_to_throttle = 0
        self.accepted_keys: set[str] = set()

    def get_request(self) -> tuple[Any, Any]:
        connection, address = super().get_request()
        return self.tls.wrap_socket(connection, server_side=True, do_handshake_on_connect=False), address

    def handle_error(self, request: object, client_address: object) -> None:
        if not isinstance(sys.exception(), OSError | EOFError):
            super().handle_error(request, client_address)

    def authenticate(self, message: str) -> str:
        """Returns the error, or an empty string."""
        if self.connects_to_throttle:
            self.connects_to_throttle -= 1
            return "[1234]: Too many connects"
        token = message.removeprefix("auth=Bearer ").removesuffix("\1\1")
        query = dict(urllib.parse.parse_qsl(base64.urlsafe_b64decode(token + "==").decode()))
        signed_at = datetime.datetime.strptime(query["X-Amz-Date"], "%Y%m%dT%H%M%S%z")
        for key in (USER_KEY, ROLE_KEY):
            if token == aws_token(key, signed_at) and abs(time.time() - signed_at.timestamp()) < 900:
                self.accepted_keys.add(key[0])
                return ""
        return f"[1234]: Access denied for {token}"
