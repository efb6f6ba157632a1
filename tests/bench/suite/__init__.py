"""Holds the parts of tests/bench/run.py. Importing the package makes the modules of tests/support importable."""
import os
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests" / "support"))
# scripts/test installs its tools there, and sudo resets the environment.
sys.path.append(str(ROOT / "build/tools/python"))
os.environ["PATH"] += f":{ROOT}/build/tools/bin:/usr/local/go/bin"
os.environ.setdefault("PYTHONPATH", sys.path[-1])

Sample = dict[str, float]  # It holds the figures of one run of one row on one system.


class BenchError(Exception):
    """Ends the benchmark with a message and without a traceback."""
