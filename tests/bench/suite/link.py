"""A link with a round-trip time, inside the caller's own network namespace.

A server listens on NEAR, and its clients connect to FAR. A process reads their packets from a TUN device, holds each for half of the
round trip, swaps its addresses, and writes it back. TCP therefore sees the delay, with its windows and its slow start.
"""
import collections
import contextlib
import fcntl
import multiprocessing
import os
import pathlib
import select
import socket
import struct
import subprocess
import threading
import time

DEVICE, NEAR, FAR = "distance", "10.214.0.1", "10.214.0.2"
TUNSETIFF, TUNSETOFFLOAD = 0x400454CA, 0x400454D0
# With segmentation offload, one read returns up to 64 KiB of a connection's packets, after a header of 10 bytes.
TUN_WITH_OFFLOAD_HEADER, CHECKSUM_AND_TCP_OFFLOAD = 0x5001, 0x3
IP_HEADER, SOURCE, DESTINATION = 10, slice(22, 26), slice(26, 30)
READ_BYTES = 66_000
READS_PER_TURN = 16
STREAM_RAMP_SECONDS, STREAM_SECONDS = 1.5, 2


def pass_packets(device: int, delay_seconds: float) -> None:
    """TCP's windows bound the queue."""
    queue: collections.deque[tuple[float, bytearray]] = collections.deque()
    while True:
        select.select([device], [], [], max(queue[0][0] - time.monotonic(), 0) if queue else None)
        with contextlib.suppress(BlockingIOError):
            for _ in range(READS_PER_TURN):
                packet = bytearray(os.read(device, READ_BYTES))
                if packet[IP_HEADER] >> 4 == 4:
                    packet[SOURCE], packet[DESTINATION] = packet[DESTINATION], packet[SOURCE]
                    queue.append((time.monotonic() + delay_seconds, packet))
        while queue and queue[0][0] <= time.monotonic():
            os.write(device, queue.popleft()[1])


class Link:
    """`stack` removes it. Its delay is constant, because TCP remembers the shortest round trip of a connection."""

    def __init__(self, stack: contextlib.ExitStack, round_trip_ms: float) -> None:
        device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        stack.callback(os.close, device)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), TUN_WITH_OFFLOAD_HEADER))
        fcntl.ioctl(device, TUNSETOFFLOAD, CHECKSUM_AND_TCP_OFFLOAD)
        subprocess.run(["ip", "addr", "add", f"{NEAR}/24", "dev", DEVICE], check=True)
        subprocess.run(["ip", "link", "set", DEVICE, "txqueuelen", "20000", "up"], check=True)
        process = multiprocessing.get_context("fork").Process(target=pass_packets, args=(device, round_trip_ms / 2000), daemon=True)
        process.start()
        stack.callback(process.join)
        stack.callback(process.kill)

    def carried_bytes(self) -> int:
        """Counts both directions, with the IP headers."""
        rows = (line.replace(":", " ").split() for line in pathlib.Path("/proc/thread-self/net/dev").read_text().splitlines())
        return next(int(row[9]) for row in rows if row[0] == DEVICE)

    def stream_megabytes_per_second(self) -> float:
        """Measures one TCP connection with the kernel's default buffers, after its slow start."""
        def send(connection: socket.socket) -> None:
            block = bytes(1 << 20)
            with connection, contextlib.suppress(OSError):
                while True:
                    connection.sendall(block)

        def receive(seconds: float) -> float:
            began, size = time.monotonic(), 0
            while time.monotonic() - began < seconds:
                size += client.recv_into(buffer)
            return size / (time.monotonic() - began) / 1e6

        buffer = bytearray(1 << 20)
        with socket.create_server((NEAR, 0)) as server, socket.create_connection((FAR, server.getsockname()[1]), 10) as client:
            threading.Thread(target=send, args=(server.accept()[0],), daemon=True).start()
            receive(STREAM_RAMP_SECONDS)
            return receive(STREAM_SECONDS)
