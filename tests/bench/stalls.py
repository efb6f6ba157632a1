#!/usr/bin/env python3
"""Measures the longest reactor stalls while integration tests run, and fails if one exceeds its limit. Run it on an idle machine."""
import argparse
import os
import pathlib
import re
import subprocess
import sys
import tempfile

TESTS = pathlib.Path(__file__).resolve().parents[1]
# When too many pages are dirty, the kernel pauses a writer for up to 200 ms, and several times in one large write.
DISK_CALL = re.compile(r"\S*(?: \S+)?(?:::write_at|Posix(?:Disk|File)::\w+)\(\)")


def longest_stalls(test):
    """Returns the longest stall in milliseconds for each call stack."""
    with tempfile.TemporaryDirectory(prefix="penstock-stalls-") as directory:
        log = pathlib.Path(directory) / "stalls"
        done = subprocess.run([sys.executable, "-B", test], env={**os.environ, "PENSTOCK_STALL_LOG": str(log)},
                              capture_output=True, text=True)
        if done.returncode != 0:
            sys.exit(f"{test} failed:\n{done.stderr[-4000:]}")
        if not log.exists():
            print(f"{test.name} was not measured, because it stopped no broker cleanly.")
            return {}
        stalls = sorted((int(ms), stack) for ms, stack in re.findall(r"stalled for (\d+) ms in (.*)", log.read_text()))
    print(f"{test.name}: {len(stalls)} stalls of more than 20 ms", flush=True)
    return {stack: ms for ms, stack in stalls}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tests", nargs="*", type=pathlib.Path, default=sorted(TESTS.glob("integration/broker/*_test.py")),
                        help="the test files to run (default: those of tests/integration/broker)")
    parser.add_argument("--limit-ms", type=int, default=250, help="the longest acceptable stall (default: 250)")
    parser.add_argument("--disk-limit-ms", type=int, default=3000, help="the same for a stall in a disk call (default: 3000)")
    args = parser.parse_args()
    too_long = 0
    for test in args.tests:
        for stack, ms in longest_stalls(test).items():
            is_too_long = ms > (args.disk_limit_ms if DISK_CALL.match(stack) else args.limit_ms)
            too_long += is_too_long
            print(f"{ms:8} ms{' (too long)' if is_too_long else ''} in {stack}")
    return f"{too_long} call stacks stalled a reactor for too long." if too_long else 0


if __name__ == "__main__":
    sys.exit(main())
