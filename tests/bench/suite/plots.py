"""Draws each system's figures relative to Kafka's as SVG, on a logarithmic axis."""
import math
from collections.abc import Callable
from xml.sax.saxutils import escape

from .report import measured_rows, measured_systems
from .results import Results
from .rows import Figure
from .stats import Ratio
from .systems import FLOOR, KAFKA, PENSTOCK, PREVIOUS

PLOTS: dict[str, tuple[str, Callable[[Figure], bool]]] = {
    "cpu": ("Broker CPU time relative to Kafka (less is better)", lambda figure: figure.key.startswith("cpu_")),
    "rate": ("Throughput relative to Kafka (more is better)", lambda figure: figure.is_rate),
    "latency": ("Latency relative to Kafka (less is better)", lambda figure: figure.key.endswith("_ms")),
}
# People with color vision deficiencies can tell these colors apart.
COLORS = {PENSTOCK: "#0072b2", FLOOR: "#555555", PREVIOUS: "#e69f00"}
WIDTH, LEFT, RIGHT, TOP, LINE_HEIGHT = 900, 250, 870, 60, 30
Line = tuple[str, dict[str, Ratio]]


def text(x: float, y: float, content: str, anchor: str = "start") -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" text-anchor="{anchor}">{escape(content)}</text>'


def draw(title: str, lines: list[Line], systems: list[str]) -> str:
    """A dot is the geometric mean over the pairs, and its bar is their range."""
    values = [1, *(value for _, ratios in lines for ratio in ratios.values() for value in ratio.values)]
    low, high = math.floor(math.log2(min(values)) - 0.01), math.ceil(math.log2(max(values)) + 0.01)
    bottom = TOP + LINE_HEIGHT * len(lines)

    def x_of(value: float) -> float:
        return LEFT + (RIGHT - LEFT) * (math.log2(value) - low) / (high - low)

    parts = ['<rect width="100%" height="100%" fill="white"/>', f'<g font-weight="bold">{text(10, 20, title)}</g>']
    for index, system in enumerate(systems):
        parts += [f'<circle cx="{LEFT + 140 * index}" cy="41" r="4" fill="{COLORS[system]}"/>',
                  text(LEFT + 140 * index + 10, 45, system.capitalize())]
    for power in range(low, high + 1):
        tick = "Kafka" if power == 0 else f"{2**power}" if power > 0 else f"1/{2**-power}"
        parts += [f'<path d="M{x_of(2**power):.1f} {TOP}V{bottom}" stroke="{"#ddd" if power else "black"}"/>',
                  text(x_of(2**power), bottom + 18, tick, "middle")]
    for index, (label, ratios) in enumerate(lines):
        middle = TOP + LINE_HEIGHT * (index + 0.5)
        parts += [f'<path d="M10 {middle + LINE_HEIGHT / 2}H{RIGHT}" stroke="#eee"/>', text(LEFT - 10, middle + 4, label, "end")]
        for system, ratio in ratios.items():
            y, color = middle + 8 * (systems.index(system) - (len(systems) - 1) / 2), COLORS[system]
            parts += [f'<path d="M{x_of(min(ratio.values)):.1f} {y}H{x_of(max(ratio.values)):.1f}" stroke="{color}" stroke-width="2"/>',
                      f'<circle cx="{x_of(ratio.mean):.1f}" cy="{y}" r="4" fill="{color}"/>']
    root = f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {bottom + 30}" font-family="sans-serif" font-size="13">'
    return "\n".join([root, *parts, "</svg>\n"])


def plots(results: Results) -> dict[str, tuple[str, str]]:
    """Returns the title and the SVG of each plot that has data, by file name."""
    drawn, systems = {}, [system for system in measured_systems(results) if system in COLORS]
    for name, (title, includes) in PLOTS.items():
        lines: list[Line] = []
        for row, result in measured_rows(results):
            for figure in filter(includes, row.figures):
                kafka = result.better_kafka(figure) or KAFKA
                ratios = {system: ratio for system in COLORS if (ratio := result.ratio(figure.key, system, kafka))}
                percentile = f" {figure.label.split()[-2]}" if name == "latency" else ""
                if ratios:
                    lines.append((row.name + percentile + ("" if result.is_settled(kafka) else " (not settled)"), ratios))
        if lines:
            drawn[f"benchmark-{name}.svg"] = title, draw(title, lines, systems)
    return drawn
