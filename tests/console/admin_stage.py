"""The stage `admin` of run.py, which prepares what admin_views.js expects."""
import contextlib
import json
import os
from collections.abc import Callable
from pathlib import Path
from unittest import mock

from console import Console, commit, create_topics, fill_guarded, produce
from console_admin import PREFIXED, READ, TOPIC, acl, admin_url, back_up_and_restore, broker_with_store, create_acls
from group_members import ConsumerMember
from penstock import Broker

HTML = "<img src=x onerror=alert(1)><script>alert(2)</script>"
# This is 2026-01-02T03:04:05Z.
NEWEST_MS = 1_767_323_045_000


def operator_summary() -> dict[str, object]:
    backups = [{"name": f"nightly-{number}", "state": "Completed", "timeMs": NEWEST_MS - number * 86_400_000, "sizeBytes": 3 << 30,
                "uploadedBytes": 5 << 20, "topics": 12, "groups": 4} for number in range(1000)]
    backups[0] |= {"verification": "Passed", "pinned": True}
    backups[1] = {"name": "nightly-1", "state": "Failed", "reason": "StoreError", "timeMs": backups[1]["timeMs"], "notes": [HTML]}
    restore = {"name": "spec.restoreFrom", "backup": "nightly-9", "state": "Running", "wholeCluster": True, "timeMs": NEWEST_MS}
    return {"hasStorage": True, "location": "s3://backups/demo", "schedule": "0 2 * * *", "timeZone": "Europe/Berlin", "nextMs": NEWEST_MS,
            "backups": backups, "backupCount": 2500, "restores": [restore], "restoreCount": 1, "problems": []}


def run(stack: contextlib.ExitStack, directory: Path, _stages: set[str], browse: Callable[[str, Console, str], None]) -> None:
    def visit(story: str, bootstrap: str, *options: str) -> None:
        console = Console(bootstrap, {}, "--name", "demo", *options)
        stack.callback(console.stop)
        browse(story, console, "admin_views.js")

    broker = broker_with_store(directory)
    stack.callback(broker.stop)
    fill_guarded(broker)
    back_up_and_restore(broker)
    create_topics(broker, ["orders"], 3)
    produce(broker, "orders", "record\n" * 10, "-p", "0")
    produce(broker, "orders", "record\n" * 5, "-p", "2")
    commit(broker, HTML, "orders", {0: 4, 1: 0})
    commit(broker, "readers", "listed", {0: 1})
    stack.enter_context(ConsumerMember(broker, "busy", ["orders"])).join()
    create_acls(broker, *(acl(TOPIC, f"team-{number}.", READ, f"User:team-{number}", PREFIXED) for number in range(6000)),
                acl(TOPIC, HTML, READ, f"User:{HTML}"))
    visit("guarded", broker.logins, *broker.console_options, "--access", "read-write", *admin_url(broker))

    (directory / "bare").mkdir()
    bare = Broker(directory / "bare").start()
    stack.callback(bare.stop)
    create_topics(bare, ["orders"])
    commit(bare, "billing", "orders", {0: 0})
    visit("bare", bare.bootstrap, *admin_url(bare))
    (directory / "backups.json").write_text(json.dumps(operator_summary()))
    with mock.patch.dict(os.environ, PENSTOCK_BALANCING_STATUS_FILE=str(directory / "balancing.json")):
        visit("deployed", bare.bootstrap)
