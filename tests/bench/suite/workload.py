"""Runs the clients of one row once against one system, and derives the figures."""
import concurrent.futures
import dataclasses
import json
import re
import shlex
from collections.abc import Sequence
from math import ceil

import penstock

from . import BenchError, Sample, machine
from .rows import BYTE_RATE, LARGE, Kind, Row
from .systems import BENCH_PROGRAMS, System, java_command

TOPIC, COLD_TOPIC = "load", "cold"
TOPIC_BYTES_MAX = 300e6  # A larger topic is deleted after its run, which bounds the disk space and the dirty pages.
WINDOW_MB_PER_SECOND = 600  # A window ends early when it has written this much for each of its seconds, over all replicas.
BACKLOG_MB_PER_SECOND = 300
COLD_MB_PER_SECOND = 100
TOOL_RECORDS_PER_SECOND = 50_000
RAMP_SHARE = 1 / 6


@dataclasses.dataclass(frozen=True)
class Workload:
    row: Row
    seconds: float
    extra_arguments: str = ""
    wrapper: str = ""  # It is put before the measured client's command, with {pids} and {system} replaced.

    @property
    def new_page_cache_bytes(self) -> float:
        """Returns the most that a run adds to the page cache, including its ramp. Small requests add little."""
        if self.row.kind is Kind.COLD:
            return 2e6 * COLD_MB_PER_SECOND * self.seconds
        writes_much = BYTE_RATE in self.row.figures and self.row.kind is not Kind.BACKLOG
        return (1.3e6 * WINDOW_MB_PER_SECOND if writes_much else 1e8) * self.seconds

    def prepare(self, system: System) -> None:
        """Creates and fills the topics that the next run needs."""
        if TOPIC not in system.topics:
            system.create_topic(TOPIC, self.row)
            if self.row.kind is Kind.BACKLOG:
                self.fill(system, TOPIC, BACKLOG_MB_PER_SECOND * self.seconds)
            else:
                # A follower of a new partition can back off for a second. This waits for an ack from each of six partitions.
                self.load(system, TOPIC, "--producers 6 --ramp-seconds 0 --seconds 0.001")
        if self.row.kind is Kind.COLD:
            if COLD_TOPIC not in system.topics:
                system.create_topic(COLD_TOPIC, self.row)
                self.fill(system, COLD_TOPIC, COLD_MB_PER_SECOND * self.seconds * (1 + 2 * RAMP_SHARE))
            machine.evict_from_page_cache(system.log_files(COLD_TOPIC))

    def run(self, system: System) -> Sample:
        if self.row.kind in (Kind.PERF_TOOL, Kind.JAVA_TOOL):
            sample = self.run_perf_tool(system)
        elif self.row.kind is Kind.COLD:
            sample = self.run_beside_cold_reader(system)
        else:
            sample = self.run_load(system)
        payload_bytes = sample["produced_bytes"] or sample["consumed_bytes"]
        sample["cpu_seconds_per_gb"] = sample["broker_cpu_seconds"] / payload_bytes * 1e9
        sample["megabytes_per_second"] = payload_bytes / sample["seconds"] / 1e6
        if sample.get("requests"):
            sample["cpu_us_per_request"] = sample["broker_cpu_seconds"] / sample["requests"] * 1e6
            sample["requests_per_second"] = sample["requests"] / sample["seconds"]
        return sample

    def free_disk_space(self, system: System) -> None:
        """A backlog is written again for each run, because a kernel that reclaims idle memory would evict parts of it."""
        if self.row.kind is Kind.BACKLOG or sum(file.stat().st_size for file in system.log_files(TOPIC)) > TOPIC_BYTES_MAX:
            system.delete_topic(TOPIC)

    def client(self, system: System, command: Sequence[object], is_measured: bool) -> str:
        wrapper = self.wrapper.replace("{pids}", ",".join(map(str, system.pids))).replace("{system}", system.name)
        done = penstock.run([*shlex.split(wrapper if is_measured else ""), *command], timeout=1800, check=False)
        if done.returncode != 0:
            raise BenchError(f"Row {self.row.name} failed on {system.name}: {done.stderr}\nIts brokers' output:\n{system.output()}")
        return str(done.stdout)

    def load(self, system: System, topic: str, arguments: str, is_measured: bool = False) -> Sample:
        command = [BENCH_PROGRAMS / "bench-load", *system.client_arguments(self.row), "--topic", topic,
                   "--pids", ",".join(map(str, system.pids)), *arguments.split()]
        return dict(json.loads(self.client(system, command, is_measured)))

    def fill(self, system: System, topic: str, megabytes: float) -> None:
        self.load(system, topic, f"{LARGE} --batch-records 240 --in-flight 1 --ramp-seconds 0 --seconds 600 --megabytes {ceil(megabytes)}")

    def run_load(self, system: System) -> Sample:
        window = (f"--seconds {self.seconds} --ramp-seconds {self.seconds * RAMP_SHARE} "
                  f"--megabytes {ceil(WINDOW_MB_PER_SECOND * self.seconds / self.row.replicas)}")
        return self.load(system, TOPIC, f"{window} {self.row.arguments} {self.extra_arguments}", is_measured=True)

    def run_beside_cold_reader(self, system: System) -> Sample:
        """The reader has a fixed rate, so that every system has the same disturbance for the whole window."""
        before = sum(map(machine.disk_read_bytes, system.pids))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            reader = pool.submit(self.load, system, COLD_TOPIC,
                                 f"--producers 0 --consumers 1 --record-bytes 1024 --consume-megabytes {COLD_MB_PER_SECOND}")
            sample = self.run_load(system)
        cold = reader.result()
        disk_share = (sum(map(machine.disk_read_bytes, system.pids)) - before) / cold["consumed_bytes"]
        if disk_share < 0.9:
            raise BenchError(f"{system.name} read only {disk_share:.0%} of the cold topic from a disk. Put --directory on a local disk.")
        return sample | {"cold_megabytes_per_second": cold["consumed_bytes"] / cold["seconds"] / 1e6}

    def run_perf_tool(self, system: System) -> Sample:
        def end_offsets() -> int:
            lines = penstock.run([penstock.BIN / "kafka-get-offsets.sh", "--bootstrap-server", system.bootstrap, "--topic", TOPIC]).stdout
            return sum(int(line.rsplit(":", 1)[1]) for line in lines.split())

        tool = (java_command("org.apache.kafka.tools.ProducerPerformance") if self.row.kind is Kind.JAVA_TOOL
                else [str(penstock.BIN / "kafka-producer-perf-test.sh")])
        records, offsets = round(TOOL_RECORDS_PER_SECOND * self.seconds), end_offsets()
        broker_cpu, client_cpu = sum(map(machine.cpu_seconds, system.pids)), machine.children_cpu_seconds()
        output = self.client(system, [*tool, "--bootstrap-server", system.bootstrap, "--topic", TOPIC, "--num-records", records,
                                      "--throughput", -1, "--record-size", 1024, *self.extra_arguments.split()], is_measured=True)
        sample = {"broker_cpu_seconds": sum(map(machine.cpu_seconds, system.pids)) - broker_cpu,
                  "client_cpu_seconds": machine.children_cpu_seconds() - client_cpu,
                  "seconds": records / float(re.findall(r"([\d.]+) records/sec", output)[-1]), "produced_bytes": records * 1024}
        if (stored := end_offsets() - offsets) != records:
            raise BenchError(f"The perf tool sent {records} records to {system.name}, but the end offsets grew by {stored}.")
        return sample
