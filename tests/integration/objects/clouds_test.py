"""The Azure back end against Azurite, and the Google Cloud back end against a mock. The identity services are mocks."""
import unittest

from mock_server import STORED, MockServer, error, reply
from store_tool import Store, StoreTest

import libraries
from azurite import KEY, Azurite, account_sas, sas
from fake_gcs import FakeGcs
from fake_identity import GOOGLE_TOKEN, FakeIdentity, leave_the_network

LISTING = ('<?xml version="1.0" encoding="utf-8"?><EnumerationResults ServiceEndpoint="https://shop.test/" ContainerName="kafka">'
           "<Blobs><Blob><Name>a</Name><Properties><Last-Modified>Sat, 02 Jan 2027 03:04:05 GMT</Last-Modified>"
           "<Content-Length>5</Content-Length></Properties><OrMetadata /></Blob></Blobs><NextMarker /></EnumerationResults>")


def setUpModule() -> None:
    libraries.azurite()
    leave_the_network()


class CloudTest(StoreTest):
    server: Azurite | FakeGcs

    def setUp(self) -> None:
        super().setUp()
        self.identity = FakeIdentity(self.addCleanup, self.directory)

    def store(self, variables: dict[str, str] | None = None, **changes: str) -> Store:
        settings = self.server.settings("workload-identity") | changes
        store: Store = self.open(self.server.endpoint, self.identity.variables | (variables or {}), **settings)
        return store

    def assert_unusable(self, store: Store, fault: str, text: str) -> None:
        """No call may report an absent object or a successful delete, and the reason must not change between calls."""
        for call in (("check",), ("get", "a"), ("put", "a", "x")):
            self.assert_fails(store.call(*call), fault, text)
        self.assert_fails(store.call("head", "a"), fault)
        self.assertEqual(store.call("check"), store.call("check"))
        self.assertEqual(store.call("delete", "a", "b"), ("failed", f"a={fault} b={fault}"))

    def check_that_the_token_stays_private(self) -> None:
        first, second = MockServer(self), MockServer(self)
        first.script(reply(307, Location=f"{second.endpoint}/kafka/a"))
        self.assert_fails(self.store(endpoint=first.endpoint).call("get", "a"), "invalid_request", "HTTP 307")
        self.assert_fails(self.store(endpoint=f"http://other.localhost:{second.server_port}").call("get", "a"),
                          "wrong_credentials", "without TLS")
        self.assertEqual(second.requests, [])


class Azure(CloudTest):
    server: Azurite

    @classmethod
    def setUpClass(cls) -> None:
        cls.server = Azurite(cls.addClassCleanup)

    def test_contract_with_workload_identity(self) -> None:
        self.check_contract(self.server.endpoint, variables=self.identity.variables, **self.server.settings("workload-identity"))

    def test_each_credential_deletes_in_a_batch(self) -> None:
        # This is how Windows PowerShell saves the output of the Azure CLI.
        (self.directory / "AZURE_STORAGE_SAS_TOKEN").write_text(f'"?{sas()}"\r\n', encoding="utf-16")
        for store in (self.store(), self.store({"AZURE_STORAGE_KEY": KEY}, credentials="environment"),
                      self.store(credentials="files", credentials_directory=str(self.directory))):
            self.assertEqual(store.call("check"), ("ok", ""))
            self.assertEqual(store.call("put", "batch/a =+b", "x")[0], "ok")
            self.assertEqual(store.call("delete", "batch/a =+b", "batch/absent"), ("ok", ""))
            self.assertEqual(store.call("list", "batch/"), ("ok", "0"))
            self.assertEqual([one for one in self.server.requests() if one.startswith("DELETE") and "/batch/" in one], [])

    def test_a_failed_batch_is_deleted_singly(self) -> None:
        # Azurite responds with 500 to a batch that has an account SAS.
        store = self.store({"AZURE_STORAGE_SAS_TOKEN": f"{self.server.endpoint}?{account_sas()}"}, credentials="environment")
        self.assertEqual(store.call("put", "single", "x")[0], "ok")
        self.assertEqual(store.call("delete", "single", "absent"), ("ok", ""))
        self.assert_fails(store.call("head", "single"), "not_found")

    def test_a_wrong_setting_is_named_and_deletes_nothing(self) -> None:
        right = self.store()
        self.assertEqual(right.call("put", "a", "kept")[0], "ok")
        self.assert_unusable(self.store(bucket="other"), "wrong_bucket", "ContainerNotFound")
        self.assert_unusable(self.store({"AZURE_CLIENT_ID": "other"}), "wrong_credentials", "HTTP 401 invalid_client: AADSTS700213")
        self.assert_unusable(self.store({"AZURE_AUTHORITY_HOST": ""}), "wrong_credentials", "AZURE_AUTHORITY_HOST is not set")
        for variables, fault, text in [({"AZURE_STORAGE_KEY": KEY.replace("key", "old")}, "wrong_credentials", "InvalidAuthenticationInfo"),
                                       ({"AZURE_STORAGE_SAS_TOKEN": sas(expiry="2020-01-01T00:00:00Z")}, "denied", "HTTP 403"),
                                       ({"AZURE_STORAGE_SAS_TOKEN": sas("t")}, "denied", "AuthorizationPermissionMismatch"),
                                       ({"AZURE_STORAGE_KEY": f"AccountName=shop;AccountKey={KEY}"}, "wrong_credentials", "base64"),
                                       ({"AZURE_STORAGE_SAS_TOKEN": KEY}, "wrong_credentials", "is not a SAS token"),
                                       ({}, "wrong_credentials", "exactly one of")]:
            with self.subTest(text):
                self.assert_unusable(self.store(variables, credentials="environment"), fault, text)
        self.identity.audience = "https://other.test"
        self.assert_unusable(self.store(), "wrong_credentials", "audience")
        self.assertEqual(right.call("get", "a"), ("ok", "kept"))

    def test_a_token_is_cached_until_it_is_rejected(self) -> None:
        mock = MockServer(self)
        mock.script(error(503, "ServerBusy"), STORED, STORED, error(401, "InvalidAuthenticationInfo"), STORED)
        store = self.store(endpoint=mock.endpoint)
        for number, issued in enumerate((1, 1, 2)):
            self.identity.token_file.write_text(f"canary.rotated.{number}")
            self.assertEqual((store.call("put", "a", "x")[0], self.identity.issued), ("ok", issued))

    def test_the_token_stays_private(self) -> None:
        self.check_that_the_token_stays_private()

    def test_only_complete_responses_count(self) -> None:
        mock = MockServer(self)
        store = self.store({"AZURE_STORAGE_SAS_TOKEN": "sv=1&sig=canary%2Bsignature"}, endpoint=mock.endpoint, credentials="environment")
        # Azure starts its XML with a byte order mark.
        mock.script(reply(200, "\ufeff" + LISTING, Content_Length=len(LISTING) + 3))
        self.assertEqual(store.call("list", "a"), ("ok", "1"))
        for old, new in (("<NextMarker />", ""), ("Blobs>", "Containers>"), (">5<", "><"), (">a<", ">b<"), ("</EnumerationResults>", "")):
            mock.script(reply(200, LISTING.replace(old, new)))
            self.assert_fails(store.call("list", "a"), "corrupt")
        mock.script(reply(200, LISTING.replace("<Properties>", "<Properties><ResourceType>file</ResourceType>")))
        self.assert_fails(store.call("list", "a"), "invalid_request", "hierarchical namespace")
        for response, fault in ((reply(404), "wrong_bucket"), (error(404, "ResourceNotFound"), "wrong_bucket"),
                                (error(400, "InvalidUri", "canary%2Bsignature canary+signature"), "invalid_request"),
                                (reply(200, "changed", x_ms_meta_crc32c="AAAAAA=="), "corrupt")):
            mock.script(response)
            self.assert_fails(store.call("get", "a"), fault)
        parts = ((3, "404 Not Found\r\nx-ms-error-code: ContainerNotFound"), (2, "404 Not Found\r\nx-ms-error-code: BlobNotFound"),
                 (0, "202 Accepted"))
        body = "".join(f"--b\r\nContent-ID: {number}\r\n\r\nHTTP/1.1 {text}\r\n\r\n" for number, text in parts)
        mock.script(reply(202, body), error(409, "BlobImmutableDueToPolicy"))
        self.assertEqual(store.call("delete", "a", "b", "c", "d"), ("failed", "b=denied d=denied"))


class Google(CloudTest):
    server: FakeGcs

    def setUp(self) -> None:
        super().setUp()
        self.server = FakeGcs(self.addCleanup)

    def test_contract_with_workload_identity(self) -> None:
        self.check_contract(self.server.endpoint, variables=self.identity.variables, **self.server.settings("workload-identity"))

    def test_an_hmac_key_or_an_access_token_needs_no_metadata_server(self) -> None:
        self.identity.metadata.clear()
        for store in (self.store(credentials="static"),
                      self.store({"CLOUDSDK_AUTH_ACCESS_TOKEN": GOOGLE_TOKEN}, credentials="environment")):
            self.assertEqual(store.call("check"), ("ok", ""))
            self.assertEqual(store.call("delete", "a", "b"), ("ok", ""))
        self.assertEqual(self.server.changes_over_limit, [])

    def test_the_checksum_is_sent_and_verified(self) -> None:
        store = self.store()
        store.call("put", "a", "123456789")
        # The check value of CRC-32C is E3069283.
        self.assertEqual(self.server.hashes["a"], "crc32c=4waSgw==")
        self.server.hashes["a"] = "md5=AAAA, crc32c=AAAAAA=="
        self.assert_fails(store.call("get", "a"), "corrupt")

    def test_a_wrong_setting_is_named(self) -> None:
        self.assert_unusable(self.store(bucket="other"), "wrong_bucket", "NoSuchBucket")
        mock = MockServer(self)
        mock.script(reply(403, f"<Error><Code>AccessDenied</Code><Details>{GOOGLE_TOKEN} lacks storage.objects.list</Details></Error>"))
        self.assert_unusable(self.store(endpoint=mock.endpoint), "denied", "lacks storage.objects.list")
        for status, body, fault, text in [(403, "Unable to generate access token\n", "wrong_credentials", "Unable to generate"),
                                          (200, '{"access_token": "canary-other"}', "wrong_credentials", "AuthenticationRequired"),
                                          (200, '{"access_token": "canary\\r\\nA: b"}', "corrupt", "no valid access_token"),
                                          (503, "", "unavailable", "failed 4 times")]:
            self.identity.metadata["token"] = status, body
            self.assert_unusable(self.store(), fault, text)

    def test_the_token_stays_private(self) -> None:
        self.check_that_the_token_stays_private()


if __name__ == "__main__":
    unittest.main()
