"""An S3 bucket in memory that responds late, and that may throttle its clients."""
import time
from collections.abc import Callable
from xml.sax.saxutils import escape

from fake_s3 import AddCleanup, FakeS3, Response, error


class DistantS3(FakeS3):
    """`delay` returns the seconds that a request of so many bytes takes. Requests beyond `requests_max` get 503 SlowDown."""

    def __init__(self, add_cleanup: AddCleanup) -> None:
        self.delay: Callable[[int], float] = lambda _: 0
        self.requests_max = 10_000
        self.running = self.most_running = self.throttled = 0
        super().__init__(add_cleanup)

    def call(self, method: str, key: str, query: dict[str, str], body: bytes, byte_range: str | None) -> Response:
        with self.lock:
            if self.running >= self.requests_max:
                self.throttled += 1
                return error(503, "SlowDown")
            self.running += 1
            self.most_running = max(self.most_running, self.running)
        response = super().call(method, key, query, body, byte_range)
        time.sleep(self.delay(len(body) + len(response[1])))
        with self.lock:
            self.running -= 1
        return response

    def list_page(self, query: dict[str, str]) -> str:
        """Returns all keys in one page."""
        return "<IsTruncated>false</IsTruncated>" + "".join(
            f"<Contents><Key>{escape(key)}</Key><Size>{len(content)}</Size><LastModified>{modified.isoformat()}</LastModified></Contents>"
            for key, (content, modified) in sorted(item for item in self.objects.items() if item[0].startswith(query["prefix"])))
