"""The S3 back end against servers that fail, stall or return wrong responses."""
import unittest

from mock_server import DROP, HANG, STORED, MockServer, Reply, error, reply
from store_tool import StoreTest, penstock

CRC32C_OF_DIGITS = "4waSgw=="  # This is the standard check value, for "123456789".


class Misbehaving(StoreTest):
    def setUp(self):
        super().setUp()
        self.server = MockServer(self)
        self.store = self.open(self.server.endpoint)

    def call(self, replies, *words):
        self.server.script(*replies)
        return self.store.call(*words)

    def test_retries_send_the_whole_body_again(self):
        result = self.call([DROP, error(503, "SlowDown"), error(400, "BadDigest"), STORED], "put", "a", "123456789")
        self.assertEqual(result, ("ok", str(0xE3069283)))
        sent = [(request.body, request.headers["x-amz-checksum-crc32c"]) for request in self.server.requests]
        self.assertEqual(sent, [(b"123456789", CRC32C_OF_DIGITS)] * 4)

    def test_only_transient_faults_are_retried(self):
        for response, fault, requests in [(error(503, "SlowDown"), "throttled", 4), (reply(502, "<html>"), "unavailable", 4),
                                          (error(403, "AccessDenied"), "denied", 1), (error(507, "XMinioStorageFull"), "full", 1),
                                          (error(400, "ExpiredToken"), "wrong_credentials", 1),
                                          (reply(301, x_amz_bucket_region="us-west-2"), "wrong_region", 1),
                                          (reply(307, Location=self.server.endpoint), "invalid_request", 1)]:
            with self.subTest(fault):
                self.assert_fails(self.call([response], "put", "a", "x"), fault, "put s3://kafka/a: ")
                self.assertEqual(len(self.server.requests), requests)

    def test_only_no_such_key_proves_absence(self):
        for words in [("get", "a"), ("head", "a"), ("range", "a", 0, 1)]:
            self.assert_fails(self.call([error(404, "NoSuchKey")], *words), "not_found")
            self.assert_fails(self.call([error(403, "AccessDenied")], *words), "denied")
            self.assert_fails(self.call([reply(404, "<html>Not found</html>")], *words), "wrong_bucket")
            self.assert_fails(self.call([reply(404, "<Error>", Content_Length=99, closes=True)], *words), "unavailable")
        self.assert_fails(self.call([error(404, "NoSuchKey")], "list", "a"), "wrong_bucket")

    def test_a_page_from_a_proxy_is_not_a_success(self):
        page = reply(200, "<html>Sign in</html>")
        self.assert_fails(self.call([page], "put", "a", "x"), "corrupt")
        self.assert_fails(self.call([reply()], "put", "a", "x"), "corrupt")
        self.assert_fails(self.call([error(200, "InternalError")], "put", "a", "x"), "unavailable")
        self.assert_fails(self.call([page], "list", "a"), "corrupt")
        self.assertEqual(self.call([page], "delete", "a"), ("failed", "a=corrupt"))
        self.assertEqual(self.call([page], "delete", "a", "b"), ("failed", "a=corrupt b=corrupt"))
        self.assert_fails(self.call([Reply(b"not HTTP at all\r\n\r\n", closes=True)], "get", "a"), "corrupt")

    def test_a_range_must_be_the_requested_one(self):
        chunked = {"Content_Length": None, "Transfer_Encoding": "chunked"}
        for response, expected in [(reply(206, "234", Content_Range="bytes 2-4/10"), "ok"),
                                   (reply(200, "234", Content_Range="bytes 2-4/10"), "ok"),
                                   (reply(206, "1\r\n2\r\n2\r\n34\r\n0\r\n\r\n", Content_Range="bytes 2-4/10", **chunked), "ok"),
                                   (reply(200, "0123456789"), "corrupt"),
                                   (reply(206, "234"), "corrupt"),
                                   (reply(206, "012", Content_Range="bytes 0-2/10"), "corrupt"),
                                   (reply(206, "23", Content_Range="bytes 2-3/10"), "corrupt"),
                                   (reply(206, "01234", Content_Range="bytes 2-4/10"), "corrupt"),
                                   (reply(206, "5\r\n01234\r\n0\r\n\r\n", Content_Range="bytes 2-4/10", **chunked), "corrupt"),
                                   (reply(206, "23", Content_Range="bytes 2-4/10", Content_Length=3, closes=True), "unavailable")]:
            with self.subTest(response.data):
                outcome, value = self.call([response], "range", "a", 2, 3)
                self.assertEqual(outcome, expected, value)
                self.assertEqual(value == "234", expected == "ok")

    def test_a_whole_object_is_verified_and_bounded(self):
        good, bad = (reply(200, text, x_amz_checksum_crc32c=CRC32C_OF_DIGITS) for text in ("123456789", "123456780"))
        self.assertEqual(self.call([bad, good], "get", "a"), ("ok", "123456789"))
        self.assert_fails(self.call([bad], "get", "a"), "corrupt", "CRC-32C")
        self.assert_fails(self.call([reply(200, "x", Content_Length=1 << 60)], "get", "a"), "out_of_range")
        self.assert_fails(self.call([reply(200, "x" * 101, Content_Length=None, closes=True)], "get", "a"), "out_of_range")
        self.assert_fails(self.call([reply(200, "x", Content_Length=1 << 60)], "list", "a"), "corrupt")

    def test_a_batch_delete_needs_a_confirmation_for_each_key(self):
        body = "<DeleteResult><Deleted><Key>a</Key></Deleted><Error><Key>b</Key><Code>AccessDenied</Code></Error></DeleteResult>"
        self.assertEqual(self.call([reply(200, body)], "delete", "a", "b", "c"), ("failed", "b=denied c=unavailable"))

    def test_deletes_one_by_one_without_batch_support(self):
        replies = [error(501, "NotImplemented"), reply(204), error(403, "AccessDenied"), error(404, "NoSuchKey")]
        self.assertEqual(self.call(replies, "delete", "a", "b", "c"), ("failed", "b=denied"))

    def test_reuses_a_connection_and_replaces_a_closed_one(self):
        store = self.open(self.server.endpoint, attempts=1)
        self.server.script(STORED, error(404, "NoSuchKey"), reply(200, "x", closes=True), reply(200, "y"))
        outcomes = [store.call(*words)[0] for words in [("put", "a", "x"), ("get", "b"), ("get", "a"), ("get", "a")]]
        self.assertEqual(outcomes, ["ok", "not_found", "ok", "ok"])
        ports = [request.client_port for request in self.server.requests]
        self.assertEqual([port == ports[0] for port in ports], [True, True, True, False])

    def test_reports_a_rejection_that_arrives_during_the_upload(self):
        segment = self.sparse_file(64 << 20)
        self.assert_fails(self.call([error(403, "AccessDenied", reads_body=False)], "upload", "a", segment), "denied")

    def test_withholds_the_end_of_a_corrupt_file(self):
        self.assert_fails(self.call([STORED], "upload", "a", self.sparse_file(1 << 20), 1), "corrupt", "segment")
        penstock.wait_until(lambda: self.server.requests, 10, "the server has read the request")
        self.assertLess(len(self.server.requests[0].body), 1 << 20)

    def test_times_out_at_each_stage(self):
        store = self.open(self.server.endpoint, timeout_ms=100, attempts=1)
        segment = self.sparse_file(64 << 20)
        for response, words in [(HANG, ("get", "a")), (reply(200, "x", Content_Length=2), ("get", "a")),
                                (Reply(None, reads_body=False), ("upload", "a", segment))]:
            self.server.script(response)
            self.assert_fails(store.call(*words), "timed_out")

    def test_cancels_a_request_and_a_backoff(self):
        store = self.open(self.server.endpoint, timeout_ms=3_600_000, retry_backoff_ms=20_000)
        for response in [HANG, error(503, "SlowDown")]:
            self.server.script(response)
            store.send("cancel-get", "a")
            penstock.wait_until(lambda: self.server.requests, 30, "the request has arrived")
            self.assert_fails(store.call("now"), "cancelled")


if __name__ == "__main__":
    unittest.main()
