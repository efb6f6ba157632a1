"""The stage `connectors` of run.py, which prepares what connectors_view.js expects."""
import contextlib
from collections.abc import Callable
from pathlib import Path

from admin_stage import HTML
from connect import Worker
from connect_status import TRACE, oversized_status_topic, status, status_topic
from console import Console
from penstock import Broker, wait_until


def run(stack: contextlib.ExitStack, directory: Path, _stages: set[str], browse: Callable[[str, Console, str], None]) -> None:
    broker = Broker(directory).start()
    stack.callback(broker.stop)
    worker = Worker(directory, broker.bootstrap, {"status.storage.topic": "mm2-status.src.internal",
                                                  **{f"{kind}.storage.replication.factor": 1 for kind in ("config", "offset", "status")}})
    stack.callback(worker.stop)
    worker.start()
    running = status("RUNNING")
    status_topic(broker, "prod.shop.connect-status", ("status-connector-archive", running), ("status-task-archive-0", running),
                 ("status-connector-orders", running), ("status-task-orders-0", running),
                 ("status-task-orders-1", status("FAILED", TRACE, "10.0.0.2:8083")),
                 ("status-task-orphan-0", status("FAILED", "The connector has no status record.")))
    status_topic(broker, "my_connect_statuses", (f"status-connector-{HTML}", status("FAILED", f"{HTML}\nCaused by: {HTML}")))
    oversized_status_topic(broker, "connect-cluster-status")
    config = {"connector.class": "Lines$Source", "topic": "lines", "file": str(directory / "missing.txt")}
    wait_until(lambda: worker.ask("real/config", config), 180, "the worker has accepted the connector")
    wait_until(lambda: [task["state"] for task in (worker.ask("real/status") or {}).get("tasks", [])] == ["FAILED"],
               60, "its task has failed")
    console = Console(broker.bootstrap, {}, "--name", "demo")
    stack.callback(console.stop)
    browse("connectors", console, "connectors_view.js")
