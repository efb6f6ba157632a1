#!/usr/bin/env python3
"""Compares what producers see on Penstock and on Apache Kafka when no broker crashes. It needs root.

docs/internals/faults.md explains the checks.
"""
import argparse
import sys
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[1] / folder) for folder in ("support", "faults")]
from cases import CASES, run_case
from comparison import run_kafka, run_penstock
from schedule import generate
from testbed import prepare


def main() -> int:
    cases = "".join(f"\n  {name:31}{case.run.__doc__}" for name, case in CASES.items())
    parser = argparse.ArgumentParser(description=__doc__, epilog=f"cases:{cases}", formatter_class=argparse.RawDescriptionHelpFormatter)
    selection = parser.add_mutually_exclusive_group(required=True)
    selection.add_argument("--schedules", type=int, metavar="N", help="run the schedules of seeds 1 to N")
    selection.add_argument("--seeds", type=int, nargs="+", metavar="SEED", help="run the schedules of these seeds")
    selection.add_argument("--cases", nargs="*", choices=CASES, metavar="CASE", help="run these named cases, or all of them")
    parser.add_argument("--side", choices=("kafka", "penstock"), help="run only this side (default: both)")
    parser.add_argument("--untimed", action="store_true", help="omit the comparisons that depend on the machine's speed")
    arguments = parser.parse_args()
    if arguments.schedules is not None and arguments.schedules < 1:
        parser.error("--schedules must be at least 1")

    prepare()
    problems = []
    for side in [arguments.side] if arguments.side else ["kafka", "penstock"]:
        if arguments.cases is not None:
            problems += [problem for name in arguments.cases or CASES for problem in run_case(name, side == "kafka")]
        else:
            schedules = [generate(seed) for seed in arguments.seeds or range(1, arguments.schedules + 1)]
            problems += run_kafka(schedules) if side == "kafka" else run_penstock(schedules, not arguments.untimed)
    print(*problems, f"Problems found: {len(problems)}", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
