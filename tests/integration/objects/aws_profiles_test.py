"""`penstock backup --store` selects the same key, token, region and endpoint as botocore, on which the AWS CLI is built."""
import os
import sys
import unittest
from unittest import mock

from mock_server import MockServer, reply
from store_tool import StoreTest, penstock

import libraries
from fake_identity import leave_the_network

sys.path.insert(0, str(libraries.of_python("botocore")))
import botocore.session
from botocore.configprovider import ConfiguredEndpointProvider


def key(name: str) -> str:
    return f"aws_access_key_id = {name}\naws_secret_access_key = secret\n"


OWN_KEY = {"AWS_ACCESS_KEY_ID": "own", "AWS_SECRET_ACCESS_KEY": "secret"}
NO_ENDPOINT = {"AWS_ENDPOINT_URL": ""}
# Each case has the variables, the config file and the credentials file. One without AWS_ENDPOINT_URL has no region, so a command
# that missed the profile's endpoint would fail before it connects.
CASES = [
    (OWN_KEY | NO_ENDPOINT, "[default]\nendpoint_url = URL/profile\n", ""),
    (OWN_KEY | {"AWS_SECURITY_TOKEN": "legacy"}, "[default]\nregion = one\n", "[default]\n" + key("a")),
    ({"AWS_DEFAULT_PROFILE": "shop"}, "", f"[default]\n{key('a')}[shop]\n{key('b')}aws_security_token = legacy\n"),
    ({"AWS_PROFILE": "my shop"}, "[profile 'my shop']\n" + key("a"), ""),
    ({"AWS_PROFILE": "a[1]"}, "[DEFAULT]\nregion: one\n[profile a[1]] ; comment\n" + key("a"), ""),
    ({}, f"[profile default]\nregion = one\n{key('a')}[default]\n{key('b')}", ""),
    ({}, "[default]\nnote = first\n  second\n\n  region = part-of-the-note\n" + key("a"), ""),
    ({}, "[default]\nregion = one\ncredential_process = false\naws_session_token = other\n", "[default]\nREGION=two\n" + key("a")),
    ({}, "[default]\nsso_start_url = URL\n", ("[default]\n" + key("a")).replace("\n", "\r")),
    ({"AWS_DEFAULT_REGION": "two"}, "[default]\nregion = one\n" + key("a"), ""),
    (OWN_KEY | NO_ENDPOINT, '[default]\nendpoint_url = URL/all\nservices = s\n[services "s"]\ns3 =\n\tendpoint_url = URL/s3\n', ""),
    (OWN_KEY, "[default]\nservices = s\n[services s]\ns3 =\n endpoint_url = URL/s3\n", ""),
    (OWN_KEY | {"AWS_ENDPOINT_URL_S3": "URL/s3"}, "", ""),
]


def setUpModule() -> None:
    leave_the_network()


class Profiles(StoreTest):
    def test_same_choices_as_botocore(self) -> None:
        server = MockServer(self)
        (self.directory / ".aws").mkdir()
        for variables, config, credentials in CASES:
            (self.directory / ".aws/config").write_text(config.replace("URL", server.endpoint))
            (self.directory / ".aws/credentials").write_text(credentials)
            given = {"AWS_EC2_METADATA_DISABLED": "true", "AWS_ENDPOINT_URL": "URL/variable"} | variables
            environment = {name: value.replace("URL", server.endpoint) for name, value in given.items() if value}
            with self.subTest(variables=variables, config=config), mock.patch.dict(os.environ, environment, HOME=str(self.directory)):
                server.script(reply(200, "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>"))
                penstock.run([penstock.BIN / "penstock", "backup", "list", "--store", "s3://kafka"])
                request, session = server.requests[0], botocore.session.Session()
                expected, region = session.get_credentials(), session.get_config_variable("region") or "us-east-1"
                self.assertRegex(request.headers["Authorization"], rf"Credential={expected.access_key}/\d+/{region}/")
                self.assertEqual(request.headers["x-amz-security-token"], expected.token)
                self.assertEqual(server.endpoint + request.target.partition("/kafka?")[0],
                                 ConfiguredEndpointProvider(session.full_config, session.get_scoped_config(), "s3").provide())


if __name__ == "__main__":
    unittest.main()
