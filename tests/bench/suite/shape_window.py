"""Measures what the brokers use while the traffic of one shape flows."""
import contextlib
import math
import pathlib
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Sequence

import penstock

from . import BenchError, Sample, machine, stats
from .session import progress
from .shape_cluster import ShapeCluster
from .shape_report import is_disturbed
from .shape_traffic import Traffic

COUNT_SYSTEM_CALLS = ("perf", "stat", "-x", ",", "-e", "raw_syscalls:sys_enter")
SYSTEM_CALL_MS = 1000
KAFKA_WINDOW_SECONDS = 15
ATTEMPTS_MAX = 4


def cpu_seconds(pids: Sequence[int]) -> float:
    return sum(map(machine.cpu_seconds, pids))


def status_field(process: pathlib.Path, name: str) -> int:
    return int(re.findall(rf"^{name}:\s+(\d+)", (process / "status").read_text(), re.M)[0])


def wakeups_by_thread(pids: Sequence[int]) -> dict[pathlib.Path, int]:
    """Counts voluntary context switches. The involuntary ones depend on what else the machine runs."""
    counts = {}
    for thread in (thread for pid in pids for thread in pathlib.Path(f"/proc/{pid}/task").iterdir()):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has exited.
            counts[thread] = status_field(thread, "voluntary_ctxt_switches")
    return counts


def can_count_system_calls() -> bool:
    return bool(shutil.which("perf") and re.search(r"^[1-9]\d*,", penstock.run([*COUNT_SYSTEM_CALLS, "true"], check=False).stderr, re.M))


def system_calls_per_second(pids: Sequence[int]) -> float:
    output = penstock.run([*COUNT_SYSTEM_CALLS, "-p", ",".join(map(str, pids)), "-I", SYSTEM_CALL_MS, "--interval-count", 1]).stderr
    if not (interval := re.search(r"^ *(?P<seconds>[\d.]+),(?P<calls>\d+),", output, re.M)):
        raise BenchError(f"Failed to count system calls. Use --without-system-calls. perf printed:\n{output}")
    return int(interval["calls"]) / float(interval["seconds"])


def warm_up_kafka(pids: Sequence[int], seconds_max: float) -> bool:
    """Returns whether the CPU cost and the JIT compiler settled in time."""
    costs: list[float] = []
    for _ in range(int(seconds_max / KAFKA_WINDOW_SECONDS)):
        cpu, compiler = cpu_seconds(pids), machine.compiler_cpu_seconds(pids)
        time.sleep(KAFKA_WINDOW_SECONDS)
        costs.append(cpu_seconds(pids) - cpu)
        share = (machine.compiler_cpu_seconds(pids) - compiler) / costs[-1]
        progress(f"warming up Kafka: {costs[-1] / KAFKA_WINDOW_SECONDS:.2f} cores, JIT {share:.0%}")
        if stats.has_settled(costs, share):
            return True
    return False


def measure(cluster: ShapeCluster, traffic: Traffic, seconds: float, wrapper: Sequence[str], counts_system_calls: bool) -> Sample:
    """Finishes the traffic. Metrics scrapes and system call tracing cost the brokers CPU time, so both stay outside the window."""
    def counters() -> list[float]:
        return [cpu_seconds(cluster.pids), cpu_seconds(traffic.pids), machine.busy_seconds(), machine.stolen_seconds()]

    requests, scraped = cluster.request_counts(), time.monotonic()
    wakeups = wakeups_by_thread(cluster.pids)
    begin_ns, before = time.monotonic_ns(), counters()
    subprocess.run([*wrapper, "sleep", str(seconds)], stdout=sys.stderr, check=True)
    end_ns, after = time.monotonic_ns(), counters()
    woken = sum(count - wakeups.get(thread, 0) for thread, count in wakeups_by_thread(cluster.pids).items())
    sample = {f"{api.lower()}_requests_per_second": (count - requests[api]) / (time.monotonic() - scraped)
              for api, count in cluster.request_counts().items()}
    sample["rss_mb"] = max(status_field(pathlib.Path(f"/proc/{pid}"), "VmRSS") for pid in cluster.pids) * 1024 / 1e6
    system_calls = system_calls_per_second(cluster.pids) if counts_system_calls else None

    latencies = sorted(latency for due, latency in traffic.finish().items() if begin_ns <= due < end_ns)
    if not cluster.has_full_isrs():
        raise BenchError(f"An ISR on {cluster.name} shrank during the run. Broker output:\n{cluster.output()}")
    if not (records := len(latencies)):
        raise BenchError("No record was sent during the window. Raise --seconds or --rate.")
    elapsed = (end_ns - begin_ns) / 1e9
    brokers, clients, busy, stolen = (end - begin for begin, end in zip(before, after))
    if system_calls is not None:
        sample["system_calls_per_record"] = system_calls * elapsed / records
    return {"cpu_us_per_record": brokers / records * 1e6, "wakeups_per_record": woken / records, **sample,
            **{f"p{rank}_ms": latencies[math.ceil(records * rank / 100) - 1] / 1e6 for rank in (50, 99)},
            "records": records, "seconds": elapsed, "client_cores": clients / elapsed,
            "other_cores": max(busy - brokers - clients, 0) / elapsed, "stolen_cores": stolen / elapsed}


def repeat_while_disturbed(run: Callable[[], Sample]) -> Sample:
    """Returns the first sample that the hypervisor did not disturb, or else the least disturbed one. It never selects by the result."""
    samples = [run()]
    while is_disturbed(samples[-1]) and len(samples) < ATTEMPTS_MAX:
        progress(f"repeating the window, because the hypervisor took {samples[-1]['stolen_cores']:.2f} cores")
        samples.append(run())
    return min(samples, key=lambda sample: sample["stolen_cores"])
