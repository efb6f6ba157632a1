"""Runs gofmt and go vet."""
import os
import shutil
import subprocess
from pathlib import Path

from linters.install import ROOT

GO = shutil.which("go", path=f"{ROOT}/build/tools/bin:{os.environ['PATH']}:/usr/local/go/bin") or "go"
# go vet compiles every dependency. scripts/test uses the same settings, so that the tests share those objects.
UNOPTIMIZED = {"CGO_ENABLED": "0", "GOFLAGS": "'-gcflags=all=-N -l -dwarf=false'"}
# The tests build single files that have no go.mod in this module.
DEFAULT_MODULE = ROOT / "tests/integration/transactions/franz_go"
# The dependencies of these take 90 s to compile, and no test of the default run needs them.
LARGE_MODULES = (ROOT / "tests/integration/gitops/evaluate", ROOT / "tests/packages/clients/go")


def gofmt(files: list[Path]) -> str:
    root = subprocess.run([GO, "env", "GOROOT"], check=True, capture_output=True, text=True).stdout.strip()
    done = subprocess.run([Path(root, "bin", "gofmt"), "-d", *files], capture_output=True, text=True)
    output = done.stdout + done.stderr
    return f"gofmt exited with {done.returncode}:\n{output}" if output or done.returncode != 0 else ""


def _vet_target(file: Path) -> tuple[Path, str]:
    """Returns the working directory and the argument of go vet, which checks whole packages."""
    in_module = any((folder / "go.mod").exists() for folder in file.parents if folder.is_relative_to(ROOT))
    return (file.parent, ".") if in_module else (DEFAULT_MODULE, str(file))


def _is_released(folder: Path) -> bool:
    """Returns true if git shows that the folder is unchanged since the last release, which passed `scripts/test --all`."""
    release = (ROOT / "tests/fixtures/releases.txt").read_text().split()[-1]
    changes = [subprocess.run(["git", *command, "--", folder], cwd=ROOT, capture_output=True)
               for command in (["diff", "--name-only", release], ["ls-files", "--others"])]
    return all(done.returncode == 0 and not done.stdout for done in changes)


def vet(files: list[Path]) -> str:
    findings = ""
    for folder, target in sorted(set(map(_vet_target, files))):
        if folder in LARGE_MODULES and os.environ.get("PENSTOCK_TEST_ALL") != "1" and _is_released(folder):
            print(f"lint: {folder.relative_to(ROOT)} is unchanged since the last release, so only `scripts/test --all` runs go vet on it")
            continue
        done = subprocess.run([GO, "vet", target], cwd=folder, env={**os.environ, **UNOPTIMIZED}, capture_output=True, text=True)
        if done.returncode != 0:
            findings += f"go vet failed in {folder.relative_to(ROOT)}:\n{done.stdout}{done.stderr}"
    return findings
