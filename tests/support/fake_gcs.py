"""A mock of the XML API of Google Cloud Storage. It checks bearer tokens, but not the signatures of HMAC keys."""
import datetime
import email.utils
from xml.sax.saxutils import escape

from fake_identity import GOOGLE_TOKEN
from fake_s3 import AddCleanup, FakeS3, Handler, Response, error


def rejection(request: Handler) -> Response | None:
    names = [name.lower() for name in request.headers]
    is_signed = "/auto/s3/aws4_request" in request.headers["Authorization"]
    if not is_signed and request.headers["Authorization"] != f"Bearer {GOOGLE_TOKEN}":
        return error(401, "AuthenticationRequired")
    if not request.path.startswith(("/kafka/", "/kafka?")):
        return error(404, "NoSuchBucket")
    if any(name.startswith(("x-goog-", "x-amz-checksum") if is_signed else "x-amz-") for name in names):
        return error(400, "InvalidArgument")
    # Google would accept an upload without a checksum, and a client would fall back after its 400 for a batch delete.
    assert request.command != "POST"
    assert request.command != "PUT" or ("content-md5" if is_signed else "x-goog-hash") in names
    return None


class FakeGcs(FakeS3):
    def __init__(self, add_cleanup: AddCleanup) -> None:
        self.hashes: dict[str, str] = {}
        self.changes_over_limit: list[str] = []  # Google allows one change per object per second.
        super().__init__(add_cleanup)

    def settings(self, credentials: str) -> dict[str, str]:
        """Returns the configs that select the bucket, without their prefix."""
        return {"provider": "gcs", "bucket": "kafka", "endpoint": self.endpoint, "region": "", "credentials": credentials}

    def serve(self, request: Handler, key: str, query: dict[str, str], body: bytes) -> Response:
        if rejected := rejection(request):
            return rejected
        if len(body) < int(request.headers.get("Content-Length", 0)):
            return error(400, "IncompleteBody")
        if request.command == "PUT":
            self.hashes[key] = request.headers.get("x-goog-hash", "")
        return super().serve(request, key, query, body)

    def call_object(self, method: str, key: str, body: bytes, byte_range: str | None) -> Response:
        if method != "PUT" and key not in self.objects:
            return error(404, "NoSuchKey")
        if method in ("PUT", "DELETE"):
            if key in self.objects and datetime.datetime.now(datetime.UTC) - self.objects[key][1] < datetime.timedelta(seconds=1):
                self.changes_over_limit.append(key)
            return super().call_object(method, key, body, None)
        content, modified = self.objects[key]
        if byte_range:
            first, last = map(int, byte_range.removeprefix("bytes=").split("-"))
            if first >= len(content):
                return error(416, "InvalidRange")
            byte_range = f"bytes={first}-{min(last, len(content) - 1)}"
        status, part, headers = super().call_object("GET", key, body, byte_range)
        return status, part, headers | {"Last-Modified": email.utils.format_datetime(modified, True), "x-goog-hash": self.hashes[key]}

    def list_page(self, query: dict[str, str]) -> str:
        prefix, entries = query["prefix"], {}
        for key, (content, modified) in self.objects.items():
            if "delimiter" in query and (end := key.find("/", len(prefix)) + 1):
                entries[key[:end]] = f"<CommonPrefixes><Prefix>{escape(key[:end])}</Prefix></CommonPrefixes>"
            else:
                entries[key] = (f"<Contents><Key>{escape(key)}</Key><Size>{len(content)}</Size>"
                                f"<LastModified>{modified.isoformat()}</LastModified></Contents>")
        names = sorted(name for name in entries if name.startswith(prefix) and name > query.get("continuation-token", ""))
        page = names[:int(query["max-keys"])]
        token = f"<NextContinuationToken>{escape(page[-1])}</NextContinuationToken>" if page != names else ""
        return f"<IsTruncated>{'true' if token else 'false'}</IsTruncated>{token}" + "".join(entries[name] for name in page)
