"""Signatures, compared with botocore's, and the credential sources, against mocks on loopback."""
import hashlib
import json
import sys
import unittest
import urllib.parse

from mock_server import STORED, MockServer, error, reply
from store_tool import StoreTest, minio

import libraries
from isolation import isolate

sys.path.insert(0, str(libraries.of_python("botocore")))
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

ROLE = "arn:aws:iam::123456789012:role/kafka"
EXPIRATION = "2999-01-01T00:00:00Z"


def setUpModule():
    isolate()


def temporary_key(number):
    return f"canary-id-{number}", f"canary/secret+{number}", f"canary/session+{number}=="


def sts_reply(number):
    fields = zip(("AccessKeyId", "SecretAccessKey", "SessionToken", "Expiration"), (*temporary_key(number), EXPIRATION))
    text = "".join(f"\n  <{name}>{value}</{name}>" for name, value in fields)
    return reply(200, '<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">'
                      f"<AssumeRoleWithWebIdentityResult><Credentials>{text}</Credentials></AssumeRoleWithWebIdentityResult>"
                      "</AssumeRoleWithWebIdentityResponse>")


def agent_reply(number, **changes):
    fields = zip(("AccessKeyId", "SecretAccessKey", "Token", "Expiration"), (*temporary_key(number), EXPIRATION))
    return reply(200, json.dumps({**dict(fields), **changes}))


class Signing(StoreTest):
    def setUp(self):
        super().setUp()
        self.s3, self.service = MockServer(self), MockServer(self)
        self.token = self.directory / "token"
        self.token.write_text("canary.token+1\n")

    def assert_signed(self, request, key_id, secret, session_token=None):
        """botocore re-encodes the path and the query, and signs what the server has received."""
        path, _, query = request.target.partition("?")
        url = f"http://{request.headers['Host']}{urllib.parse.quote(urllib.parse.unquote(path), safe='/~')}"
        ignored = ("authorization", "accept-encoding", "content-length")
        expected = AWSRequest(request.method, url, params=dict(urllib.parse.parse_qsl(query, keep_blank_values=True)),
                              headers={name: value for name, value in request.headers.items() if name.lower() not in ignored})
        expected.context["timestamp"] = request.headers["x-amz-date"]
        signer = S3SigV4Auth(Credentials(key_id, secret, session_token), "s3", minio.REGION)
        signature = signer.signature(signer.string_to_sign(expected, signer.canonical_request(expected)), expected)
        names = signer.signed_headers(signer.headers_to_sign(expected))
        self.assertEqual(request.headers["Authorization"],
                         f"AWS4-HMAC-SHA256 Credential={signer.scope(expected)}, SignedHeaders={names}, Signature={signature}")
        self.assertEqual(request.headers["x-amz-security-token"], session_token)
        payload_hash = "UNSIGNED-PAYLOAD" if len(request.body) > 256 << 10 else hashlib.sha256(request.body).hexdigest()
        self.assertEqual(request.headers["x-amz-content-sha256"], payload_hash)

    def web_identity(self):
        return self.open(self.s3.endpoint, {"AWS_ROLE_ARN": ROLE, "AWS_WEB_IDENTITY_TOKEN_FILE": str(self.token)},
                         credentials="web-identity", sts_endpoint=self.service.endpoint)

    def pod_identity(self):
        variables = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{self.service.endpoint}/v1/credentials",
                     "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(self.token)}
        return self.open(self.s3.endpoint, variables, credentials="pod-identity")

    def check_rotation(self, store, rotate):
        """The first key serves two calls. Then S3 rejects it, and the call continues with the second key."""
        self.s3.script(STORED, STORED, error(400, "ExpiredToken"), STORED)
        self.assertEqual([store.call("put", "a", "x")[0] for _ in range(2)], ["ok", "ok"])
        rotate()
        self.assertEqual(store.call("put", "a", "x")[0], "ok")
        for request, number in zip(self.s3.requests, (1, 1, 1, 2), strict=True):
            self.assert_signed(request, *temporary_key(number))

    def test_every_request_has_the_signature_of_botocore(self):
        key = "a b/!\"#$%&'()*+,-.:;<=>?@[\\]^_`{|}~"
        calls = [("put", key, "x"), ("upload", key, self.sparse_file(1 << 20)), ("get", key), ("range", key, 5, 7), ("head", key),
                 ("list", key, "1/a+b=="), ("delete", key), ("delete", key, "b")]
        for addressing, checksum, host in [("path", "crc32c", "s3.localhost"), ("virtual-host", "md5", "kafka.s3.localhost")]:
            store = self.open(f"http://s3.localhost:{self.s3.server_port}", addressing=addressing, checksum=checksum, prefix="p")
            for words in calls:
                with self.subTest(addressing=addressing, call=words[0]):
                    self.s3.script(error(403, "AccessDenied"))
                    store.call(*words)
                    (request,) = self.s3.requests
                    self.assertEqual(request.headers["Host"], f"{host}:{self.s3.server_port}")
                    self.assert_signed(request, minio.ACCESS_KEY_ID, minio.SECRET_ACCESS_KEY)

    def test_an_endpoint_with_a_path_and_encryption_headers_are_signed(self):
        for addressing, targets in [("path", ["/storage/v%3A1/kafka/a", "/storage/v%3A1/kafka"]),
                                    ("virtual-host", ["/storage/v%3A1/a", "/storage/v%3A1/"])]:
            store = self.open(f"http://s3.localhost:{self.s3.server_port}/storage/v%3A1/", addressing=addressing, encryption="sse-kms",
                              kms_key_id="alias/kafka")
            self.s3.script(error(403, "AccessDenied"))
            store.call("put", "a", "x")
            store.call("list", "a")
            for request, target in zip(self.s3.requests, targets, strict=True):
                self.assertEqual(request.target.partition("?")[0], target)
                self.assert_signed(request, minio.ACCESS_KEY_ID, minio.SECRET_ACCESS_KEY)

    def test_a_redirected_request_is_signed_for_its_location(self):
        self.s3.script(error(307, "TemporaryRedirect", Location=f"http://kafka.s3.localhost:{self.service.server_port}/a%20b?rk=e2%2F"))
        self.service.script(STORED)
        self.assertEqual(self.open(self.s3.endpoint).call("put", "a b", "x")[0], "ok")
        (request,) = self.service.requests
        self.assertEqual((request.headers["Host"], request.target), (f"kafka.s3.localhost:{self.service.server_port}", "/a%20b?rk=e2%2F"))
        self.assert_signed(request, minio.ACCESS_KEY_ID, minio.SECRET_ACCESS_KEY)

    def test_sts_uses_the_endpoint_of_the_environment(self):
        self.service.script(sts_reply(1))
        self.s3.script(STORED)
        variables = {"AWS_ROLE_ARN": ROLE, "AWS_WEB_IDENTITY_TOKEN_FILE": str(self.token),
                     "AWS_ENDPOINT_URL": f"{self.service.endpoint}/sts"}
        self.assertEqual(self.open(self.s3.endpoint, variables, credentials="web-identity").call("put", "a", "x")[0], "ok")
        self.assertEqual([request.target for request in self.service.requests], ["/sts"])

    def test_an_invalid_identity_token_is_retried_up_to_the_attempts(self):
        self.s3.script(STORED)
        self.service.script(error(400, "InvalidIdentityToken"), sts_reply(1))
        self.assertEqual(self.web_identity().call("put", "a", "x")[0], "ok")
        for code, requests in [("InvalidIdentityToken", 4), ("AccessDenied", 1)]:
            self.service.script(error(400, code))
            self.assert_fails(self.web_identity().call("put", "a", "x"), "wrong_credentials", code)
            self.assertEqual(len(self.service.requests), requests)

    def test_the_pod_identity_agents_reason_is_kept(self):
        store = self.pod_identity()
        for status, text, fault in [(404, "(ResourceNotFoundException): no association for canary.token+1", "wrong_credentials"),
                                    (429, "Too Many Requests", "throttled"), (500, "Unable to serialize credentials", "unavailable")]:
            self.service.script(reply(status, text + "\n"))
            self.assert_fails(store.call("put", "a", "x"), fault, f"HTTP {status}: {text.replace('canary.token+1', '*' * 14)}")

    def test_web_identity(self):
        self.service.script(error(400, "IDPCommunicationError"), sts_reply(1), sts_reply(2))
        self.check_rotation(self.web_identity(), lambda: self.token.write_text("canary.token+2"))
        form = {"Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15", "RoleArn": ROLE, "RoleSessionName": "penstock"}
        self.assertEqual([dict(urllib.parse.parse_qsl(request.body.decode())) for request in self.service.requests],
                         [{**form, "WebIdentityToken": f"canary.token+{number}"} for number in (1, 1, 2)])

    def test_pod_identity(self):
        self.service.script(agent_reply(1), agent_reply(2))
        self.check_rotation(self.pod_identity(), lambda: self.token.write_text("canary.token+2"))
        self.assertEqual([(request.target, request.headers["Authorization"]) for request in self.service.requests],
                         [("/v1/credentials", f"canary.token+{number}") for number in (1, 2)])

    def test_a_container_token_in_a_variable(self):
        self.service.script(agent_reply(1))
        self.s3.script(STORED)
        variables = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": self.service.endpoint, "AWS_CONTAINER_AUTHORIZATION_TOKEN": "Basic canary"}
        self.assertEqual(self.open(self.s3.endpoint, variables, credentials="pod-identity").call("put", "a", "x")[0], "ok")
        self.assertEqual(self.service.requests[0].headers["Authorization"], "Basic canary")

    def test_a_missing_identity_fails_only_the_calls(self):
        for source, variable in (("web-identity", "AWS_ROLE_ARN"), ("pod-identity", "AWS_CONTAINER_CREDENTIALS_FULL_URI")):
            store = self.open(self.s3.endpoint, credentials=source, sts_endpoint=self.service.endpoint)
            fault, message = store.call("put", "a", "x")
            self.assertEqual(fault, "wrong_credentials")
            self.assertIn(f"{variable} is not set", message)
        self.assertEqual(self.s3.requests + self.service.requests, [])

    def test_files(self):
        def write_key(number):
            for name, value in zip(("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"), temporary_key(number)):
                (self.directory / name).write_text(value + "\n")

        write_key(1)
        self.check_rotation(self.open(self.s3.endpoint, credentials="files", credentials_directory=self.directory), lambda: write_key(2))

    def test_a_failed_source_has_no_fallback(self):
        rejection = "<ErrorResponse><Error><Code>InvalidIdentityToken</Code><Message>canary.token+1</Message></Error></ErrorResponse>"
        self.service.script(reply(400, rejection))
        self.assert_fails(self.web_identity().call("check"), "wrong_credentials", f"for role {ROLE}: HTTP 400 InvalidIdentityToken")
        store = self.pod_identity()
        for response in [reply(200, "canary"), reply(200, "[" * 60_000), agent_reply(1, Token=5), agent_reply(1, Token="canary\r\nA: b"),
                         agent_reply(1, Expiration="soon")]:
            self.service.script(response)
            self.assert_fails(store.call("check"), "corrupt", "EKS Pod Identity Agent")
        self.token.write_text("canary\nsecond line")
        self.assert_fails(store.call("check"), "wrong_credentials", "one line")
        self.token.unlink()
        self.assert_fails(store.call("check"), "wrong_credentials", str(self.token))
        self.assertEqual(self.s3.requests, [])

    def test_credentials_that_a_server_quotes_are_masked(self):
        self.service.script(agent_reply(1))
        self.s3.script(error(400, "InvalidToken", " ".join(temporary_key(1))))
        self.assert_fails(self.pod_identity().call("check"), "wrong_credentials", "InvalidToken: ****")


if __name__ == "__main__":
    unittest.main()
