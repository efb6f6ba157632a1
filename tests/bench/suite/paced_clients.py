"""Runs many clients over links of limited speed, in one thread. Each has one request in flight."""
import dataclasses
import select
import socket
import struct
import time
from collections.abc import Callable

TICK_SECONDS = 0.05
REQUEST_TIMEOUT_SECONDS = 30  # This is the default of Kafka's clients.
BUFFER_BYTES = 64 << 10
RESPONSE_HEAD_BYTES = 64


@dataclasses.dataclass(frozen=True)
class Traffic:
    request: bytes
    bytes_per_second: float
    is_success: Callable[[bytes], bool]  # It gets the start of the response, with its length field.


class Client:
    def __init__(self, port: int, traffic: Traffic) -> None:
        self.traffic = traffic
        self.socket = socket.socket()
        # Small buffers keep the client from sending or receiving far ahead of its link.
        for option in (socket.SO_SNDBUF, socket.SO_RCVBUF):
            self.socket.setsockopt(socket.SOL_SOCKET, option, BUFFER_BYTES)
        self.socket.setblocking(False)
        self.socket.connect_ex(("127.0.0.1", port))
        self.link_free_at = time.monotonic()
        self.begin_request()

    def begin_request(self) -> None:
        self.began, self.sent, self.received, self.head = time.monotonic(), 0, 0, b""

    @property
    def events(self) -> int:
        return (select.EPOLLOUT if self.sent < len(self.traffic.request) else select.EPOLLIN) | select.EPOLLONESHOT

    def transfer(self, scratch: memoryview) -> bool:
        """Returns whether the response is complete."""
        allowed = min(int(self.traffic.bytes_per_second * TICK_SECONDS), len(scratch))
        if self.sent < len(self.traffic.request):
            count = self.socket.send(memoryview(self.traffic.request)[self.sent:self.sent + allowed])
            self.sent += count
        else:
            if not (count := self.socket.recv_into(scratch, allowed)):
                raise ConnectionResetError
            self.head += scratch[:min(count, RESPONSE_HEAD_BYTES - len(self.head))]
            self.received += count
        self.link_free_at = max(self.link_free_at, time.monotonic() - 2 * TICK_SECONDS) + count / self.traffic.bytes_per_second
        return self.received >= 4 and self.received == 4 + struct.unpack_from(">i", self.head)[0]


def run_clients(port: int, traffic: Traffic, count: int, seconds: float, each_second: Callable[[], None]) -> int:
    """Returns the bytes of the successful requests and their responses. After a timeout, a client retries on a new connection."""
    clients: dict[int, Client] = {}
    resting: set[Client] = set()
    scratch, completed_bytes = memoryview(bytearray(1 << 20)), 0
    poller = select.epoll()

    def connect(replaced: Client | None = None) -> None:
        if replaced:
            resting.discard(clients.pop(replaced.socket.fileno()))
            replaced.socket.close()
        client = Client(port, traffic)
        clients[client.socket.fileno()] = client
        poller.register(client.socket, client.events)

    try:
        for _ in range(count):
            connect()
        began = checked = time.monotonic()
        while (now := time.monotonic()) < began + seconds:
            for client in [client for client in resting if client.link_free_at <= now]:
                resting.remove(client)
                poller.modify(client.socket, client.events)
            for client in [clients[descriptor] for descriptor, _ in poller.poll(TICK_SECONDS / 5)]:
                resting.add(client)
                try:
                    if client.transfer(scratch):
                        completed_bytes += client.sent + client.received if traffic.is_success(client.head) else 0
                        client.begin_request()
                except BlockingIOError:
                    pass
                except OSError:
                    connect(client)
            if now >= checked + 1:
                checked = now
                each_second()
                for client in [client for client in clients.values() if now - client.began > REQUEST_TIMEOUT_SECONDS]:
                    connect(client)
    finally:
        poller.close()
        for client in clients.values():
            client.socket.close()
    return completed_bytes
