"""Measures rows: it starts the systems, warms them up, and runs them in turn."""
import contextlib
import dataclasses
import os
import pathlib
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence

from . import BenchError, Sample, machine, memory, stats
from .results import RowResult, Warmup
from .secured import SecuredBrokers
from .systems import FLOOR, KAFKA_JVMS, Brokers, Floor, System
from .workload import Workload

QUIET_TIMEOUT_SECONDS = 60


def progress(message: str) -> None:
    print(time.strftime("%T"), message, file=sys.stderr, flush=True)


@dataclasses.dataclass(frozen=True)
class Session:
    directory: pathlib.Path
    programs: dict[str, pathlib.Path]  # It has the directory of each Penstock build.
    pairs: int
    warmup_window_seconds: float
    warmup_seconds_max: float
    needs_quiet: bool

    @contextlib.contextmanager
    def start(self, names: Sequence[str], nodes: int, has_tls: bool, is_secured: bool = False) -> Iterator[list[System]]:
        """Systems stay up between rows. They are not suspended, because their sessions and leases would expire."""
        with tempfile.TemporaryDirectory(prefix="data-", dir=self.directory) as data, contextlib.ExitStack() as stack:
            systems: list[System] = []
            for name in names:
                arguments = (name, pathlib.Path(data) / name, nodes)
                if name == FLOOR:
                    systems.append(Floor(*arguments, has_tls))
                else:
                    programs = None if name in KAFKA_JVMS else self.programs[name]
                    systems.append(SecuredBrokers(*arguments, programs) if is_secured else Brokers(*arguments, has_tls, programs))
                stack.callback(systems[-1].stop)
                systems[-1].start()
            yield systems

    def measure(self, workload: Workload, systems: Sequence[System]) -> RowResult:
        by_name = {system.name: system for system in systems}
        result = RowResult({name: [] for name in by_name})
        for system in systems:
            if system.name in KAFKA_JVMS:
                result.warmups[system.name] = self.warm_up(workload, system)
            else:
                self.run_unmeasured(workload, system)
        for name in stats.interleaved(list(by_name), self.pairs):
            sample = self.run_measured(workload, by_name[name], [system for system in systems if system.name != name])
            result.samples[name].append(sample)
            figures = ", ".join(f"{figure.label} {stats.number(sample[figure.key])}" for figure in workload.row.figures)
            progress(f"{workload.row.name} on {name}: {figures}; other work {sample['other_cores']:.2f} cores")
        for system in systems:
            for topic in sorted(system.topics):
                system.delete_topic(topic)
        return result

    def run_unmeasured(self, workload: Workload, system: System) -> Sample:
        workload.prepare(system)
        sample = dataclasses.replace(workload, wrapper="").run(system)
        workload.free_disk_space(system)
        return sample

    def run_measured(self, workload: Workload, system: System, idle: Sequence[System]) -> Sample:
        def counters() -> list[float]:
            return [time.monotonic(), machine.busy_seconds() - machine.children_cpu_seconds(), sum(map(machine.cpu_seconds, system.pids)),
                    sum(machine.cpu_seconds(pid) for other in idle for pid in other.pids), machine.compiler_cpu_seconds(system.pids)]

        workload.prepare(system)
        if self.needs_quiet:
            os.sync()
            machine.wait_until_quiet(QUIET_TIMEOUT_SECONDS)
        machine.touch_free_memory(workload.new_page_cache_bytes)
        before = counters()
        sample = workload.run(system)
        seconds, busy, own, of_idle, compiler = (end - begin for begin, end in zip(before, counters()))
        workload.free_disk_space(system)
        if missing := [figure.label for figure in workload.row.figures if figure.key not in sample]:
            raise BenchError(f"The window of {workload.row.name} on {system.name} was too short for {missing[0]}. Raise --seconds.")
        return sample | {"other_cores": max(busy - own, 0) / seconds, "idle_systems_cores": of_idle / seconds,
                         "compiler_share": compiler / own, "client_cores": sample["client_cpu_seconds"] / sample["seconds"]}

    def warm_up(self, workload: Workload, kafka: System) -> Warmup:
        """Repeats the row's own run, because a new kind of traffic makes the JVM compile again."""
        cost = workload.row.figures[0]
        began, warmup = time.monotonic(), Warmup()
        while True:
            window_end = time.monotonic() + self.warmup_window_seconds
            cpu, compiler = sum(map(machine.cpu_seconds, kafka.pids)), machine.compiler_cpu_seconds(kafka.pids)
            samples: list[Sample] = []
            while not samples or time.monotonic() < window_end:
                samples.append(self.run_unmeasured(workload, kafka))
            share = (machine.compiler_cpu_seconds(kafka.pids) - compiler) / (sum(map(machine.cpu_seconds, kafka.pids)) - cpu)
            work = sum(sample["broker_cpu_seconds"] / sample[cost.key] for sample in samples)
            warmup.costs.append(sum(sample["broker_cpu_seconds"] for sample in samples) / work)
            warmup.seconds = time.monotonic() - began
            warmup.is_settled = stats.has_settled(warmup.costs, share)
            progress(f"{workload.row.name}: warming up {kafka.name}: {cost.label} {stats.number(warmup.costs[-1])}, JIT {share:.0%}")
            if warmup.is_settled or warmup.seconds >= self.warmup_seconds_max:
                return warmup

    def measure_memory(self, names: Sequence[str]) -> RowResult:
        result = RowResult({name: [] for name in names})
        for name in stats.interleaved(names, self.pairs):
            with self.start([name], nodes=1, has_tls=False) as (system,):
                result.samples[name].append(memory.measure(system))
            progress(f"memory of {name}: " + ", ".join(f"{key} {value:.1f}" for key, value in result.samples[name][-1].items()))
        return result
