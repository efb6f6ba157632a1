#!/usr/bin/env python3
"""Each bug that tests/*/drill plants can be planted: its patch applies to the source as it is."""
import argparse
import pathlib
import subprocess
import sys


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--source", default=pathlib.Path(__file__).resolve().parents[2], type=pathlib.Path)
    source = parser.parse_args().source
    patches = sorted(source.glob("tests/*/drill/*.patch"))
    wrong = 0
    for patch in patches:
        tried = subprocess.run(["git", "apply", "--check", str(patch)], cwd=source, capture_output=True, text=True)
        if tried.returncode != 0:
            wrong += 1
            print(f"{patch.relative_to(source)}: {tried.stderr.strip()}")
    print(f"planted bugs: {len(patches)} patches, {wrong} do not apply")
    return 1 if wrong or not patches else 0


if __name__ == "__main__":
    sys.exit(main())
