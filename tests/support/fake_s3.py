"""An S3 bucket in memory on loopback, with the documented behaviors that MinIO and SeaweedFS lack. It checks no signatures."""
import datetime
import http.server
import threading
import urllib.parse
from collections.abc import Callable
from xml.etree import ElementTree
from xml.sax.saxutils import escape

Response = tuple[int, bytes | memoryview, dict[str, str]]
AddCleanup = Callable[[Callable[[], None]], object]
EXPIRING_RULE = ("<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/><NoncurrentVersionExpiration><NoncurrentDays>7"
                 "</NoncurrentDays></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>")


def error(status: int, code: str) -> Response:
    return status, f"<Error><Code>{code}</Code></Error>".encode(), {}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "FakeS3"

    def respond(self) -> None:
        url = urllib.parse.urlsplit(self.path)
        key = urllib.parse.unquote(url.path).removeprefix("/kafka").removeprefix("/")
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        status, content, headers = self.server.serve(self, key, query, body)
        self.send_response(status)
        for name, value in {"Content-Length": str(len(content)), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(content)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = respond

    def log_message(self, *arguments: object) -> None:
        """The requests are not logged."""


class FakeS3(http.server.ThreadingHTTPServer):
    """Every listing alternates between an empty page and a page with one key."""
    request_queue_size = 256

    def __init__(self, add_cleanup: AddCleanup) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.endpoint = f"http://127.0.0.1:{self.server_port}"
        self.lock = threading.Lock()
        self.objects: dict[str, tuple[bytes, datetime.datetime]] = {}
        self.request_count = 0
        self.is_write_once = False
        self.version_id: str | None = None
        self.lifecycle = error(404, "NoSuchLifecycleConfiguration")
        threading.Thread(target=self.serve_forever, args=(0.01,)).start()
        add_cleanup(self.server_close)
        add_cleanup(self.shutdown)

    def properties(self) -> dict[str, str]:
        """Returns the configs that select this bucket."""
        settings = {"bucket": "kafka", "endpoint": self.endpoint, "access.key.id": "canary-id", "secret.access.key": "canary-secret"}
        return {f"penstock.object.store.{name}": value for name, value in settings.items()}

    def handle_error(self, request: object, client_address: object) -> None:
        """A broker that stops resets its connections, so the default would print each of those."""

    def serve(self, request: Handler, key: str, query: dict[str, str], body: bytes) -> Response:
        with self.lock:
            self.request_count += 1
        return self.call(request.command, key, query, body, request.headers.get("Range"))

    def call(self, method: str, key: str, query: dict[str, str], body: bytes, byte_range: str | None) -> Response:
        with self.lock:
            return self.call_object(method, key, body, byte_range) if key else self.call_bucket(query, body)

    def call_object(self, method: str, key: str, body: bytes, byte_range: str | None) -> Response:
        if method != "GET" and self.is_write_once and key in self.objects:
            return error(403, "AccessDenied")
        if method == "PUT":
            self.objects[key] = body, datetime.datetime.now(datetime.UTC)
            return 200, b"", {"ETag": '"tag"', **({"x-amz-version-id": self.version_id} if self.version_id else {})}
        if method == "DELETE":
            self.objects.pop(key, None)
            return 204, b"", {}
        if key not in self.objects:
            return error(404, "NoSuchKey")
        content = self.objects[key][0]
        if not byte_range:
            return 200, content, {}
        first, last = map(int, byte_range.removeprefix("bytes=").split("-"))
        return 206, memoryview(content)[first:last + 1], {"Content-Range": f"bytes {first}-{last}/{len(content)}"}

    def call_bucket(self, query: dict[str, str], body: bytes) -> Response:
        if "lifecycle" in query:
            return self.lifecycle
        if "delete" not in query:
            return 200, f"<ListBucketResult>{self.list_page(query)}</ListBucketResult>".encode(), {}
        results = ""
        for key in (element.text or "" for element in ElementTree.fromstring(body).iterfind(".//{*}Key")):
            is_deleted = self.call_object("DELETE", key, b"", None)[0] == 204
            named = f"<Key>{escape(key)}</Key>"
            results += f"<Deleted>{named}</Deleted>" if is_deleted else f"<Error>{named}<Code>AccessDenied</Code></Error>"
        return 200, f"<DeleteResult>{results}</DeleteResult>".encode(), {}

    def list_page(self, query: dict[str, str]) -> str:
        kind, _, after = query.get("continuation-token", "empty:").partition(":")
        more = "<IsTruncated>true</IsTruncated><NextContinuationToken>{}</NextContinuationToken>"
        if kind == "empty":
            return more.format(f"key:{escape(after)}")
        key = min((key for key in self.objects if key.startswith(query["prefix"]) and key > after), default=None)
        if key is None:
            return "<IsTruncated>false</IsTruncated>"
        content, modified = self.objects[key]
        return (f"{more.format(f'empty:{escape(key)}')}<Contents><Key>{escape(key)}</Key><Size>{len(content)}</Size>"
                f"<LastModified>{modified.isoformat()}</LastModified></Contents>")
