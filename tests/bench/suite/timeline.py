"""Records and draws a producer's latency during a replication factor change and a leader kill."""
import collections
import dataclasses
import math
import os
import time

from . import machine
from .bulk_cluster import BulkCluster, spread
from .bulk_rows import OPERATOR_THROTTLE
from .plots import COLORS, WIDTH, text
from .probe import Trace, probing

PAUSE_SECONDS, FAILOVER_SECONDS, STEP_SECONDS = 3, 15, 0.25
LEFT, RIGHT, TOP, DECADE_HEIGHT, PANEL_HEIGHT = 70, 880, 60, 28, 200
DECADES = {0: "1 ms", 1: "10 ms", 2: "100 ms", 3: "1 s", 4: "10 s"}
LOWEST, HIGHEST = -0.7, 4.4  # These are the powers of ten at the ends of the axis.
KAFKA_COLOR = "#d55e00"


@dataclasses.dataclass(frozen=True)
class Timeline:
    trace: Trace
    copied_at: float


def record(system: BulkCluster, megabytes: int) -> Timeline:
    node = system.cluster.nodes[3]
    with system.topic(spread(1), megabytes):
        os.sync()
        with machine.backed_free_memory(2.5e6 * megabytes), probing(system.cluster.bootstrap) as trace:
            time.sleep(PAUSE_SECONDS)
            system.reassign(spread(3), OPERATOR_THROTTLE)
            copied_at = time.monotonic() - trace.began
            time.sleep(PAUSE_SECONDS)
            node.kill()
            time.sleep(FAILOVER_SECONDS)
        node.start()
        system.wait_for_copies(spread(3))
    system.restore_leaders()
    return Timeline(trace, copied_at)


def draw_panel(name: str, timeline: Timeline, top: int, seconds: float) -> list[str]:
    def x_of(second: float) -> float:
        return round(LEFT + (RIGHT - LEFT) * second / seconds, 1)

    def y_of(power: float) -> float:
        return round(top + (HIGHEST - min(max(power, LOWEST), HIGHEST)) * DECADE_HEIGHT, 1)

    longest: dict[int, float] = collections.defaultdict(float)
    for second, latency in timeline.trace.latencies:
        step = int(second / STEP_SECONDS)
        longest[step] = max(longest[step], latency)
    points = " ".join(f"{x_of((step + 0.5) * STEP_SECONDS)},{y_of(math.log10(ms))}" for step, ms in sorted(longest.items()))
    color, bottom, killed = COLORS.get(name, KAFKA_COLOR), y_of(LOWEST), x_of(timeline.copied_at + PAUSE_SECONDS)
    return [f'<path d="M{x_of(PAUSE_SECONDS)} {top}H{x_of(timeline.copied_at)}V{bottom}H{x_of(PAUSE_SECONDS)}z" fill="#f0f0f0"/>',
            *(f'<path d="M{LEFT} {y_of(power)}H{RIGHT}" stroke="#ddd"/>{text(LEFT - 8, y_of(power) + 4, label, "end")}'
              for power, label in DECADES.items()),
            *(text(x_of(second), bottom + 16, f"{second} s", "middle") for second in range(0, int(seconds), 5)),
            f'<g font-weight="bold" fill="{color}">{text(10, top - 6, name.capitalize())}</g>',
            text(x_of(PAUSE_SECONDS), top - 6, "Another topic: 1 replica to 3"), text(killed, top - 6, "kill -9 of a leader"),
            f'<path d="M{killed} {top}V{bottom}" stroke="black" stroke-dasharray="4"/>',
            f'<polyline points="{points}" fill="none" stroke="{color}" stroke-width="2"/>']


def draw(timelines: dict[str, Timeline]) -> str:
    seconds, height = max(each.trace.seconds for each in timelines.values()), PANEL_HEIGHT * len(timelines) + 30
    title = f"The longest wait of a producer with acks=all, in each {STEP_SECONDS * 1000:.0f} ms"
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="13">',
                      '<rect width="100%" height="100%" fill="white"/>', f'<g font-weight="bold">{text(10, 20, title)}</g>',
                      *(part for index, (name, each) in enumerate(timelines.items())
                        for part in draw_panel(name, each, TOP + PANEL_HEIGHT * index, seconds)), "</svg>\n"])
