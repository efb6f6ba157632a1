"""Computes paired ratios, and decides whether a JVM is warm."""
import dataclasses
import math
import statistics
from collections.abc import Sequence

# These are the 97.5% quantiles of Student's t for 1 to 10 degrees of freedom. More pairs use the last, which errs on the wide side.
T_QUANTILES = (12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262, 2.228)
SETTLED_CHANGE = 0.05
SETTLED_COMPILER_SHARE = 0.05
IDLE_COMPILER_SHARE = 0.01


def number(value: float) -> str:
    """Formats three significant digits, or all digits before the point of a number below a million."""
    if abs(value) >= 1e6:
        return f"{value / 1e6:,.1f} million"
    digits = 2 - math.floor(math.log10(abs(value))) if value else 0
    return f"{value:,.{min(max(digits, 0), 3)}f}"


def median_and_range(values: Sequence[float]) -> str:
    return f"{number(statistics.median(values))} ({number(min(values))}-{number(max(values))})"


def spread(values: Sequence[float]) -> str:
    return f"{statistics.median(values):.2f} ({min(values):.2f}-{max(values):.2f})"


@dataclasses.dataclass(frozen=True)
class Ratio:
    """Holds one ratio for each pair of runs."""
    values: tuple[float, ...]

    @classmethod
    def of(cls, numerators: Sequence[float], denominators: Sequence[float]) -> "Ratio":
        return cls(tuple(a / b for a, b in zip(numerators, denominators, strict=True)))

    @property
    def mean(self) -> float:
        return statistics.geometric_mean(self.values)

    @property
    def interval(self) -> tuple[float, float]:
        """Returns the 95% confidence interval of the geometric mean."""
        count = len(self.values)
        if count < 2:
            return 0, math.inf
        error = statistics.stdev(map(math.log, self.values)) / math.sqrt(count)
        factor = math.exp(T_QUANTILES[min(count - 1, len(T_QUANTILES)) - 1] * error)
        return self.mean / factor, self.mean * factor

    def __str__(self) -> str:
        digits = 3 if self.mean < 0.1 else 2
        return f"{self.mean:.{digits}f} ({min(self.values):.{digits}f}-{max(self.values):.{digits}f})"


def has_settled(costs: Sequence[float], compiler_share: float) -> bool:
    """Judges the CPU costs of consecutive windows, and the JIT compiler's share of the last one.

    The cost alone is not enough: while the compiler has a backlog, it can stay level at several times its final value.
    Once the compiler is idle, a rising cost is the machine's noise, which a longer warm-up does not remove.
    """
    if len(costs) < 2 or compiler_share >= SETTLED_COMPILER_SHARE:
        return False
    change = costs[-1] / costs[-2] - 1
    return change > -SETTLED_CHANGE and (change < SETTLED_CHANGE or compiler_share < IDLE_COMPILER_SHARE)


def interleaved(systems: Sequence[str], pairs: int) -> list[str]:
    """Reverses the order in every other round, so that a drift of the machine favors no system."""
    return [system for pair in range(pairs) for system in (reversed(systems) if pair % 2 else systems)]
