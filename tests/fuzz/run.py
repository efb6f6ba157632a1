#!/usr/bin/env python3
"""Runs one libFuzzer target of the preset `fuzz`, and prints its coverage. `scripts/test --all fuzz` runs them all.

The corpus grows in corpus/NAME beside the program, so a later run continues from it. An input that fails is saved in findings/NAME.
Fix the fault, and copy that input to tests/fuzz/regressions/NAME, which every build replays.
"""
import argparse
import os
import pathlib
import re
import shutil
import subprocess
import sys

INPUT_BYTES_MAX = 8192
# An input that takes this long counts as a hang.
INPUT_SECONDS_MAX = 60
MEMORY_MB_MAX = 3000
LOG_LINES_SHOWN = 60
LEAK_SUPPRESSIONS = pathlib.Path(__file__).resolve().parents[1] / "support/lsan.supp"


def report_coverage(log: str, pattern: str) -> None:
    """Prints the edges that were reached in each matching source file, and its functions that were never called."""
    files: dict[str, list[tuple[int, int, str]]] = {}
    for reached, edges, function, path in re.findall(r"^(?:UN)?COVERED_FUNC: hits: \d+ edges: (\d+)/(\d+) (.*) (\S+):\d+$", log, re.M):
        if re.search(pattern, path) and not path.startswith("/usr/"):
            files.setdefault(path, []).append((int(reached), int(edges), function))
    for path, functions in sorted(files.items()):
        print(f"{sum(one[0] for one in functions)} of {sum(one[1] for one in functions)} edges in {path}")
        for name in sorted({function[:140] for reached, _, function in functions if reached == 0}):
            print(f"    never called: {name}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=pathlib.Path, help="such as build/fuzz/tests/fuzz/fuzz_kafka_decode")
    parser.add_argument("seeds", nargs="*", type=pathlib.Path, help="files to add to the corpus")
    parser.add_argument("--seconds", type=int, default=os.environ.get("PENSTOCK_FUZZ_SECONDS", "120"),
                        help="how long to run (default: $PENSTOCK_FUZZ_SECONDS, or 120)")
    parser.add_argument("--coverage", metavar="REGEX", help="afterwards, report on the source files whose paths match")
    options = parser.parse_intermixed_args()
    if options.seconds < 1:
        parser.error("the time must be at least one second")
    name = options.program.name.removeprefix("fuzz_")
    corpus, findings = (options.program.parent / folder / name for folder in ("corpus", "findings"))
    for folder in (corpus, findings):
        folder.mkdir(parents=True, exist_ok=True)
    for seed in options.seeds:
        shutil.copy(seed, corpus / f"{seed.parent.name}-{seed.name}")
    command = [str(options.program), f"-max_total_time={options.seconds}", f"-max_len={INPUT_BYTES_MAX}", f"-timeout={INPUT_SECONDS_MAX}",
               f"-rss_limit_mb={MEMORY_MB_MAX}", f"-artifact_prefix={findings}/", "-print_funcs=0",
               "-detect_leaks=0",  # Leaks are checked once, at exit. Some targets keep state between inputs.
               f"-print_coverage={int(bool(options.coverage))}", str(corpus)]
    environment = {**os.environ, "PENSTOCK_FUZZ_WRITE_SEEDS": str(corpus), "UBSAN_OPTIONS": "print_stacktrace=1",
                   "LSAN_OPTIONS": f"suppressions={LEAK_SUPPRESSIONS}"}
    log_path = options.program.with_suffix(".log")
    with log_path.open("w") as output:
        status = subprocess.run(command, stdout=output, stderr=output, env=environment).returncode
    log = log_path.read_text(errors="replace")
    done = re.search(r"^#(\d+)\s+DONE\s+cov: (\d+)", log, re.M)
    if status != 0 or not done:
        report = re.search(r"^.*(FATAL|runtime error|Assertion|ERROR: |terminate called)", log, re.M)
        lines = log[report.start():].splitlines()[:LOG_LINES_SHOWN] if report else log.splitlines()[-LOG_LINES_SHOWN:]
        print("\n".join(line[:300] for line in lines))
        print(f"{name} FAILED with status {status}. The whole log is {log_path}, and the input is in {findings}.")
        return 1
    result = f"{name}: {int(done[1]):,} inputs in {options.seconds} s reached {int(done[2]):,} edges, and found nothing."
    options.program.with_suffix(".result").write_text(result + "\n")
    print(result)
    if options.coverage:
        report_coverage(log, options.coverage)
    return 0


if __name__ == "__main__":
    sys.exit(main())
