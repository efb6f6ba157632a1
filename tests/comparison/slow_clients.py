"""Clients on slow links, which keep large requests and responses unfinished on a broker."""
import contextlib
import socket
import threading

import kafka_wire
from cluster import Node
from kafka_schema import encode_request

RECORD_BYTES = 900_000
TICK_SECONDS = 0.1


def run_slow_clients(node: Node, topic: str, count: int, seconds: float, stopping: threading.Event) -> None:
    """Each of `count` producers takes `seconds` to send one record, and as many consumers read at that rate.

    The node may restart meanwhile, so a connection that fails is abandoned.
    """
    produce = kafka_wire.produce(kafka_wire.batch(kafka_wire.record(value=bytes(RECORD_BYTES))), topic, acks=1)
    partitions = [{"Partition": 0, "FetchOffset": 0, "PartitionMaxBytes": RECORD_BYTES}]
    fetch = encode_request("Fetch", 11, {"MaxWaitMs": 5000, "MinBytes": 1, "Topics": [{"Topic": topic, "Partitions": partitions}]})
    step_bytes = round(len(produce) * TICK_SECONDS / seconds)
    with contextlib.ExitStack() as stack:
        unsent: dict[socket.socket, memoryview] = {}
        with contextlib.suppress(OSError, EOFError):
            stack.enter_context(kafka_wire.Connection(node.port, node.host)).ask(produce)  # The consumers read this record.
            for content in (produce, fetch) * count:
                connection = stack.enter_context(kafka_wire.Connection(node.port, node.host)).socket
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, step_bytes)
                connection.setblocking(False)
                unsent[connection] = memoryview(content)
        for _ in range(0, len(produce), step_bytes):
            for connection, rest in unsent.items():
                with contextlib.suppress(OSError):
                    unsent[connection] = rest[connection.send(rest[:step_bytes]):]
                    connection.recv(step_bytes)
            if stopping.wait(TICK_SECONDS):
                return
