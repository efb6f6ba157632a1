"""Makes the disk of a node slow or hung, with write_shim.c."""
import contextlib

from built import ROOT, built

HUNG_MS = 3_600_000


class SlowDisk:
    """Create it before the node starts. `directory` is the data directory by default."""

    def __init__(self, node, directory=None):
        source = ROOT / "tests" / "faults" / "write_shim.c"
        library = built("write_shim.so", [source], ["clang-19", "-O1", "-shared", "-fPIC", source])
        self.data = directory or node.data
        self.control = node.directory / "write-delay"
        node.environment = {"LD_PRELOAD": str(library), "FAULT_WRITE_CONTROL": str(self.control)}

    @contextlib.contextmanager
    def delayed(self, ms, only_partitions=False):
        """Each write and flush takes `ms`. With `only_partitions`, those of the metadata log are not delayed."""
        pending = self.control.with_suffix(".new")
        pending.write_text(f"{ms} {self.data} {'__cluster_metadata' if only_partitions else '//'}")
        pending.rename(self.control)
        try:
            yield
        finally:
            self.control.unlink()

    def hung(self, only_partitions=False):
        return self.delayed(HUNG_MS, only_partitions)
