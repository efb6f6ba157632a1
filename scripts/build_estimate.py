"""Estimates the time that a build has left. Counting steps would not do, because a few translation units take most of it."""
import re
from pathlib import Path

# A cost is the compile time in seconds on a typical core. Finished objects correct it for this machine.
OBJECT_COST = 1.5
SOURCE_MB_COSTS = {"0": 70.0, "z": 110.0}
OPTIMIZED_SOURCE_MB_COST = 150.0
# The typical speed counts as this much finished work, so that the first small objects do not decide the estimate.
PRIOR_COST = 20.0
# This is the assumed size of a source file that the build has yet to generate.
GENERATED_BYTES = 20_000


def cost_of(source: Path, command: str) -> float:
    files = [Path(name) for name in re.findall(r'#include "(.*)"', source.read_text())] if source.parent.name == "Unity" else [source]
    size = sum(GENERATED_BYTES if "generated" in file.parts else file.stat().st_size for file in files)
    level = ["0", *re.findall(r" -O(\w)", command)][-1]
    return OBJECT_COST + size / 1e6 * SOURCE_MB_COSTS.get(level, OPTIMIZED_SOURCE_MB_COST)


class Estimate:
    """Assumes that `jobs` compilers are always busy, and take the objects that are left in the order of `costs`.

    Times are seconds since the start of the build.
    """

    def __init__(self, costs: dict[str, float], jobs: int) -> None:
        self.costs = costs
        self.jobs = jobs
        self.finished: list[tuple[str, float]] = []

    def finish(self, name: str, now: float) -> None:
        if name in self.costs:
            self.finished.append((name, now))

    def seconds_left(self, now: float) -> float:
        finished = dict(self.finished)
        # Ninja does not keep the order of its dry run, so only the time at which each compiler became free is known.
        freed = ([0.0] * self.jobs + list(finished.values()))[-self.jobs:]
        slowness = (PRIOR_COST + sum(freed)) / (PRIOR_COST + sum(self.costs[name] for name in finished))
        left = [name for name in self.costs if name not in finished]
        starts = dict(zip(left, freed, strict=False))
        compilers = [0.0] * min(self.jobs, len(left) + 1)
        for name in left:
            compilers[compilers.index(min(compilers))] += max(0, self.costs[name] * slowness - (now - starts.get(name, now)))
        return max(compilers)

    def describe(self, now: float) -> str:
        seconds = self.seconds_left(now)
        left = f"about {round(seconds / 60)} min" if seconds >= 50 else "less than a minute"
        return f"Compiled {len(self.finished)} of {len(self.costs)} objects in {now:.0f} s; {left} left."
