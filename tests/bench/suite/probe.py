"""Records the latency of one librdkafka producer while something else happens."""
import contextlib
import dataclasses
import subprocess
import time
from collections.abc import Iterator

from . import BenchError, Sample
from .systems import BENCH_PROGRAMS

PROBE_TOPIC, PROBE_PARTITIONS = "probe", 6


@dataclasses.dataclass
class Trace:
    began: float = 0  # This is a reading of time.monotonic().
    seconds: float = 0
    latencies: list[tuple[float, float]] = dataclasses.field(default_factory=list)  # Each has the second of its send, and milliseconds.
    failed: int = 0

    def sample(self) -> Sample:
        if not (ordered := sorted(latency for _, latency in self.latencies)):
            raise BenchError("The probe's producer got no acknowledgement.")
        return {"p50_ms": ordered[len(ordered) // 2], "p99_ms": ordered[len(ordered) * 99 // 100], "max_ms": ordered[-1],
                "failed": self.failed, "seconds": self.seconds}


@contextlib.contextmanager
def probing(bootstrap: str, partitions: int = PROBE_PARTITIONS, rate: int = 500) -> Iterator[Trace]:
    """The trace is complete after the block."""
    command = [str(BENCH_PROGRAMS / "bench-probe"), "--bootstrap", bootstrap, "--topic", PROBE_TOPIC,
               "--partitions", str(partitions), "--rate", str(rate)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        try:
            if not process.stdout or process.stdout.readline() != "ready\n":
                raise BenchError("bench-probe failed to start.")
            trace = Trace(time.monotonic())
            yield trace
            trace.seconds = time.monotonic() - trace.began
            lines = process.communicate()[0].splitlines()
        finally:
            process.kill()
    if process.returncode != 0:
        raise BenchError(f"bench-probe exited with status {process.returncode}.")
    records = [[int(word) for word in line.split()] for line in lines]
    trace.latencies = [(due / 1e9 - trace.began, latency / 1e6) for due, latency in records if latency >= 0]
    trace.failed = len(records) - len(trace.latencies)
