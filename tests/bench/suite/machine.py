"""Reads what processes and the whole machine use."""
import contextlib
import datetime
import mmap
import os
import pathlib
import platform
import re
import resource
import subprocess
import time
from collections.abc import Iterable, Iterator

from . import BenchError

TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")
CORES = os.cpu_count() or 1
BUSY_CORES_MAX = 0.2
QUIET_SECONDS = 0.3
HUGE_PAGE_BYTES = 2 << 20


def cpu_seconds(pid: int) -> float:
    """Reads the CPU clock of the process, which Linux encodes in this clock ID."""
    return time.clock_gettime(~pid << 3 | 2)


def children_cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def compiler_cpu_seconds(pids: Iterable[int]) -> float:
    """Returns the CPU time of the JVMs' JIT compiler threads."""
    ticks = 0
    for stat in (stat for pid in pids for stat in pathlib.Path(f"/proc/{pid}/task").glob("*/stat")):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has exited.
            name, fields = stat.read_text().rsplit(")", 1)
            if "CompilerThre" in name:
                ticks += sum(map(int, fields.split()[11:13]))
    return ticks / TICKS_PER_SECOND


def busy_seconds() -> float:
    """Returns a counter of the time that the cores were not idle. It includes time that a hypervisor took."""
    idle, waiting = pathlib.Path("/proc/stat").read_text().split()[4:6]
    return time.monotonic() * CORES - (int(idle) + int(waiting)) / TICKS_PER_SECOND


def stolen_seconds() -> float:
    """Returns a counter of the time that a hypervisor kept runnable cores waiting."""
    return int(pathlib.Path("/proc/stat").read_text().split()[8]) / TICKS_PER_SECOND


def memory_mb(pid: int) -> float:
    """Returns the anonymous resident memory in millions of bytes."""
    return int(re.findall(r"RssAnon:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[0]) * 1024 / 1e6


def disk_read_bytes(pid: int) -> int:
    return int(re.findall(r"\bread_bytes: (\d+)", pathlib.Path(f"/proc/{pid}/io").read_text())[0])


def wait_until_quiet(timeout_seconds: float) -> None:
    deadline = time.monotonic() + timeout_seconds
    while True:
        before = busy_seconds()
        time.sleep(QUIET_SECONDS)
        busy_cores = (busy_seconds() - before) / QUIET_SECONDS
        if busy_cores <= BUSY_CORES_MAX:
            return
        if time.monotonic() > deadline:
            raise BenchError(f"The machine is busy: {busy_cores:.1f} cores are in use, and the limit is {BUSY_CORES_MAX}. "
                             "Stop the other work and run the same command again. It resumes after the last finished row.")


def evict_from_page_cache(files: Iterable[pathlib.Path]) -> None:
    for path in files:
        with open(path, "rb") as file:
            os.fdatasync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def touch_free_memory(size_bytes: float) -> None:
    """Has the same purpose as backed_free_memory(), for a few seconds. It leaves whole blocks, which large writes need."""
    with map_free_memory(size_bytes, mmap.MADV_HUGEPAGE):
        pass


@contextlib.contextmanager
def map_free_memory(size_bytes: float, advice: int) -> Iterator[mmap.mmap]:
    available = int(re.findall(r"MemAvailable:\s+(\d+)", pathlib.Path("/proc/meminfo").read_text())[0]) * 1024
    blocks = max(int(min(size_bytes, available / 2)) // HUGE_PAGE_BYTES, 1)
    with mmap.mmap(-1, blocks * HUGE_PAGE_BYTES, flags=mmap.MAP_PRIVATE) as memory:
        with contextlib.suppress(OSError):  # The kernel may have no transparent huge pages.
            memory.madvise(advice)
        memory[::mmap.PAGESIZE] = bytes(len(memory) // mmap.PAGESIZE)
        yield memory


@contextlib.contextmanager
def backed_free_memory(size_bytes: float) -> Iterator[None]:
    """Keeps this much free memory backed by the host, if the machine is a VM with free page reporting.

    Such a guest returns free blocks of 2 MiB to its host within seconds. Writing to the page cache then costs several times
    as much CPU time, depending on what ran just before. So this touches the memory, and frees all but one page of each block.
    The kernel cannot return the fragments, and allocates them first.
    """
    with map_free_memory(size_bytes, mmap.MADV_NOHUGEPAGE) as memory:
        for start in range(0, len(memory), HUGE_PAGE_BYTES):
            memory.madvise(mmap.MADV_DONTNEED, start + mmap.PAGESIZE, HUGE_PAGE_BYTES - mmap.PAGESIZE)
        yield


def describe(directory: pathlib.Path) -> str:
    return f"{datetime.date.today()}, {describe_host(directory)}"


def describe_host(directory: pathlib.Path) -> str:
    cpu_info = pathlib.Path("/proc/cpuinfo").read_text()
    models = re.findall(r"model name\s*: (.*)", cpu_info) or [platform.machine()]
    # A hypervisor can report the same name for processors of different generations.
    family = "".join(f" (family {number})" for number in re.findall(r"cpu family\s*: (.*)", cpu_info)[:1])
    memory_gib = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    file_system = subprocess.check_output(["df", "--output=fstype", directory], text=True).split()[-1]
    kernel = ".".join(platform.release().split(".")[:2])
    congestion = pathlib.Path("/proc/sys/net/ipv4/tcp_congestion_control").read_text().strip()
    return f"{models[0]}{family}, {CORES} cores, {memory_gib:.0f} GiB of memory, Linux {kernel}, {file_system}, TCP {congestion}"
