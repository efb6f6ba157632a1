"""A running cluster of Penstock or Apache Kafka with default timeouts, whose nodes can be paused and restarted."""
import contextlib
import re
import shutil
import signal
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from admin_client import AdminClient, Assignment, request
from client_process import LIBRARIES, command_of
from cluster import READY_SECONDS, Cluster
from links import Links
from penstock import wait_until


def prepare() -> None:
    """Call this before the first Testbed, after which the process cannot download anything."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    for library in LIBRARIES:
        command_of(library)


class Testbed:
    """All nodes are brokers. Nodes 1 to 3 are the voters, or only node 1 in a smaller cluster. `stack` removes everything."""

    def __init__(self, stack: contextlib.ExitStack, size: int, is_kafka: bool, reactors: int = 2) -> None:
        self.is_kafka = is_kafka
        self.directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="penstock-comparison-")))
        voters = 3 if size >= 3 else 1
        roles = {node: "broker,controller" if node <= voters else "broker" for node in range(1, size + 1)}
        self.links = Links(stack, roles)
        # The periodic election would add a step to whichever schedule happens to be running.
        overrides = {"auto.leader.rebalance.enable": "false", "log.cleaner.dedupe.buffer.size": "4194304", "penstock.reactors": reactors}
        self.cluster = Cluster(self.directory, roles, overrides, of_kafka=roles if is_kafka else (), hosts=self.links.hosts)
        stack.callback(self.cluster.kill)
        self.nodes = self.cluster.nodes
        self.admin = AdminClient(self.cluster)
        self._pause_locks = {node: threading.Lock() for node in roles}
        for node in self.nodes.values():
            node.launcher = self.links.launcher(node.node_id)
        self.cluster.start()
        self._wait_unfenced()

    def _wait_unfenced(self) -> None:
        for node in self.nodes.values():
            wait_until(lambda: (found := request(node, "Metadata", 9, {"Topics": []})) and len(found["Brokers"]) == len(self.nodes),
                       READY_SECONDS, f"broker {node.node_id} lists all brokers")

    def restart(self, node: int) -> None:
        self.nodes[node].stop()
        self.nodes[node].start()
        self._wait_unfenced()

    @contextlib.contextmanager
    def paused(self, node: int) -> Iterator[None]:
        """A node that is restarting may have no process to pause."""
        with self._pause_locks[node], contextlib.ExitStack() as stack:
            if process := self.nodes[node].process:
                stack.callback(process.send_signal, signal.SIGCONT)
                process.send_signal(signal.SIGSTOP)
            yield

    def remove_frozen_follower(self, topic: str, assignment: Assignment, node: int) -> None:
        """Writes with acks=all wait for the follower when the reassignment removes it. It is frozen for less than 2 s."""
        target = [[replicas[0], *(other for other in replicas[1:] if other != node)] for replicas in assignment]
        with ThreadPoolExecutor(1) as thread, self.paused(node):
            time.sleep(0.5)
            reassignment = thread.submit(self.admin.reassign, topic, target, node=self.nodes[assignment[0][0]])
            time.sleep(0.7)
        reassignment.result()

    def demotions(self) -> list[str]:
        return re.findall(r"Demoting broker .*", "".join(node.log_path.read_text(errors="replace") for node in self.nodes.values()))

    def save_logs(self, name: str) -> None:
        target = tempfile.mkdtemp(prefix=f"penstock-logs-{name}-")
        shutil.copytree(self.directory, target, ignore=shutil.ignore_patterns("data"), dirs_exist_ok=True)
        print(f"The logs of {name} are in {target}", file=sys.stderr, flush=True)
