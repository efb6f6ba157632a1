#!/usr/bin/env python3
"""Checks that the Helm chart has the version of CMakeLists.txt. Run it with --update after you change that version."""
import argparse
import re
import sys
from pathlib import Path

CHART = "charts/penstock-operator/Chart.yaml"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--source", default=Path(__file__).resolve().parents[2], type=Path)
    parser.add_argument("--update", action="store_true", help="write the version into the chart")
    args = parser.parse_args()
    project = re.search(r"^project\(penstock VERSION (\d+\.\d+\.\d+) ", (args.source / "CMakeLists.txt").read_text(), re.M)
    if not project:
        sys.exit("CMakeLists.txt has no line `project(penstock VERSION X.Y.Z ...)`.")
    version = project[1]
    text = (args.source / CHART).read_text()
    wanted, count = re.subn(r"^(version|appVersion): .*$", rf"\1: {version}", text, flags=re.M)
    if count != 2:
        sys.exit(f"{CHART} must have one `version` and one `appVersion`.")
    if args.update:
        (args.source / CHART).write_text(wanted)
    elif text != wanted:
        sys.exit(f"{CHART} does not have version {version}. Run `scripts/checks/version.py --update`.")
    print(f"The chart has version {version}.")


if __name__ == "__main__":
    main()
