"""The stage `connectors` of run.py, which prepares what connectors_view.js expects."""
import contextlib
from collections.abc import Callable
from pathlib import Path

from admin_stage import HTML
from connect_status import TRACE, oversized_status_topic, status, status_topic
from console import Console
from penstock import Broker


def run(stack: contextlib.ExitStack, directory: Path, _stages: set[str], browse: Callable[[str, Console, str], None]) -> None:
    broker = Broker(directory).start()
    stack.callback(broker.stop)
    running = status("RUNNING")
    status_topic(broker, "prod.shop.connect-status", ("status-connector-archive", running), ("status-task-archive-0", running),
                 ("status-connector-orders", running), ("status-task-orders-0", running),
                 ("status-task-orders-1", status("FAILED", TRACE, "10.0.0.2:8083")))
    status_topic(broker, "my_connect_statuses", (f"status-connector-{HTML}", status("FAILED", f"{HTML}\nCaused by: {HTML}")))
    oversized_status_topic(broker, "connect-cluster-status")
    console = Console(broker.bootstrap, {}, "--name", "demo")
    stack.callback(console.stop)
    browse("connectors", console, "connectors_view.js")
