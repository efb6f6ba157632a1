#!/usr/bin/env python3
"""Checks that Git tracks no stray file, such as a link to a path of one machine, build output or the leftovers of a merge.

It checks the files in Git's index, so untracked files in a checkout do not fail it.
"""
import argparse
import os
import subprocess
import sys
from collections.abc import Iterator
from fnmatch import fnmatchcase
from pathlib import Path

# Most stray files are written to the working directory of a command, so each top-level name must be listed.
TOP_LEVEL = {
    ".ci", ".clang-format", ".clang-tidy", ".devcontainer", ".dockerignore", ".gitattributes", ".github", ".gitignore",
    ".python-version",
    "CHANGELOG.md", "CMakeLists.txt", "CMakePresets.json", "CONTRIBUTING.md", "Dockerfile", "LICENSE", "README.md", "SECURITY.md",
    "base", "broker", "charts", "cli", "cmake", "compose.yaml", "crds", "docs", "kafka", "manifests", "mypy.ini", "operator",
    "packaging", "ruff.toml", "scripts", "tests",
}
LEFTOVERS = ("*~", "#*#", "*.swp", "*.bak", "*.tmp", "*.orig", "*.rej", ".DS_Store", "nohup.out", "perf.data*", "hs_err_pid*")
# These start ELF files (which include core dumps), static libraries and Java classes.
COMPILED_MAGIC = (b"\x7fELF", b"!<arch>\n", b"\xca\xfe\xba\xbe")
FILE_BYTES_MAX = 1 << 20


def tracked_files(source: Path, *options: str) -> set[Path]:
    listed = subprocess.run(["git", "-C", source, "ls-files", "-z", "--cached", *options], capture_output=True)
    if listed.returncode != 0:
        sys.exit(f"Cannot list the tracked files of {source}: {os.fsdecode(listed.stderr).strip()}")
    return {source / os.fsdecode(name) for name in listed.stdout.split(b"\0") if name}


def content_problems(path: Path, source: Path, tracked: set[Path]) -> Iterator[str]:
    if path.is_symlink():
        target = Path(os.path.realpath(path))
        is_tracked = target.is_relative_to(source) and target.exists() and any(file.is_relative_to(target) for file in tracked)
        if path.readlink().is_absolute() or not is_tracked:
            yield f"it links to {path.readlink()}, which is not a relative path to a tracked file or folder"
    elif path.is_dir():
        yield "it is a nested Git repository"
    elif path.is_file():
        if path.stat().st_size > FILE_BYTES_MAX:
            yield f"it is larger than {FILE_BYTES_MAX >> 20} MiB"
        with path.open("rb") as stream:
            if stream.read(8).startswith(COMPILED_MAGIC):
                yield "it is compiled code or a core dump"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--source", default=Path(__file__).resolve().parents[2], type=Path, metavar="DIR", help="the checkout to check")
    source = parser.parse_args().source.resolve()
    tracked = tracked_files(source)
    # --exclude-standard would add the user's own ignore rules, which differ between machines.
    ignored = tracked_files(source, "--ignored", "--exclude-per-directory=.gitignore")
    findings = []
    for path in sorted(tracked):
        name = path.relative_to(source)
        problems = list(content_problems(path, source, tracked))
        if name.parts[0] not in TOP_LEVEL:
            problems.append(f"{name.parts[0]} is not in TOP_LEVEL of scripts/checks/stray_files.py")
        if any(fnmatchcase(path.name, pattern) for pattern in LEFTOVERS):
            problems.append("it is a leftover of an editor, a merge or a tool")
        if path in ignored:
            problems.append(".gitignore excludes it")
        if problems:
            findings.append(f"{name}: {'; '.join(problems)}")
    if findings:
        sys.exit("\n".join([*findings, "Untrack each stray file with `git rm --cached FILE`."]))
    print(f"None of the {len(tracked)} tracked files is stray.")


if __name__ == "__main__":
    main()
