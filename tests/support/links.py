"""Gives each node a network namespace, and connects them with a bridge in the caller's own namespace.

The kernel forwards the packets. The relay of tests/faults/network.py can starve on a busy machine, which would be a real outage.
The namespaces have no names, so they disappear with their processes, however the test exits.
"""
import contextlib
import itertools
import os
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor

from isolation import enter_network_namespace, isolate
from penstock import run


def create_namespace() -> int:
    def enter() -> int:
        enter_network_namespace()
        return os.open("/proc/thread-self/ns/net", os.O_RDONLY)
    with ThreadPoolExecutor(1) as thread:
        return thread.submit(enter).result()


class Links:
    """Only one instance can exist at a time. `stack` removes its devices."""

    def __init__(self, stack: contextlib.ExitStack, nodes: Iterable[int]) -> None:
        if not isolate():
            raise AssertionError("Failed to create a network namespace. Run this test as root.")
        self.hosts = {node: f"10.215.0.{node}" for node in nodes}
        self._namespaces: dict[int, str] = {}
        run("ip link add name switch0 up type bridge".split())
        stack.callback(run, "ip link del dev switch0".split())
        run("ip addr add 10.215.0.254/24 dev switch0".split())
        for node, host in self.hosts.items():
            descriptor = create_namespace()
            stack.callback(os.close, descriptor)
            self._namespaces[node] = f"/proc/{os.getpid()}/fd/{descriptor}"
            run(f"ip link add name node{node} up master switch0 type veth peer name net0 netns {self._namespaces[node]}".split())
            stack.callback(run, f"ip link del dev node{node}".split())
            self._run(node, f"ip addr add {host}/24 dev net0")
            self._run(node, "ip link set dev net0 up")

    def launcher(self, node: int) -> tuple[str, ...]:
        return ("nsenter", f"--net={self._namespaces[node]}")

    def _run(self, node: int, command: str) -> None:
        run([*self.launcher(node), *command.split()])

    @contextlib.contextmanager
    def _changed(self, node: int, command: str, undo: str) -> Iterator[None]:
        self._run(node, command)
        try:
            yield
        finally:
            self._run(node, undo)

    def limited(self, node: int, mbit_per_second: int) -> contextlib.AbstractContextManager[None]:
        """Limits the node's outgoing bandwidth."""
        return self._changed(node, f"tc qdisc add dev net0 root tbf rate {mbit_per_second}mbit burst 128kb latency 50ms",
                             "tc qdisc del dev net0 root")

    def vanished(self, node: int) -> contextlib.AbstractContextManager[None]:
        """The node's address neither accepts nor refuses connections, like that of a deleted pod."""
        return self._changed(node, "ip link set dev net0 down", "ip link set dev net0 up")

    @contextlib.contextmanager
    def cut_off(self, node: int) -> Iterator[None]:
        """Drops all packets between this node and the others. Clients still reach it."""
        with contextlib.ExitStack() as stack:
            for source, target in itertools.permutations(self.hosts, 2):
                if node in (source, target):
                    # No device has this address, so the bridge floods the packets and every node ignores them.
                    entry = f"{self.hosts[target]} dev net0"
                    stack.enter_context(self._changed(source, f"ip neigh replace {entry} lladdr 02:00:00:00:00:00 nud permanent",
                                                      f"ip neigh del {entry}"))
            yield
