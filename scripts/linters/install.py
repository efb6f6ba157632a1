"""Installs the pinned linters from PyPI, npm and Maven Central into build/linters, once for each version of their lists."""
import fcntl
import hashlib
import shutil
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
BUILD = ROOT / "build" / "linters"


def _install(name: str, lists: list[str], command: list[str]) -> Path:
    """Runs `command` in a folder that holds copies of `lists`. Raises CalledProcessError if it fails."""
    folder = BUILD / name
    stamp = folder / "installed"
    digest = hashlib.sha256(sys.version.encode() + b"".join((HERE / file).read_bytes() for file in lists)).hexdigest()
    BUILD.mkdir(parents=True, exist_ok=True)
    with open(BUILD / f"{name}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not stamp.exists() or stamp.read_text() != digest:
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()
            for file in lists:
                shutil.copy(HERE / file, folder)
            subprocess.run(command, cwd=folder, check=True, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            stamp.write_text(digest)
    return folder


def python_linters() -> Path:
    """Returns the folder that holds ruff and mypy."""
    pip = [sys.executable, "-m", "pip", "install", "--no-deps", "--no-compile", "--target", "site", "-r", "requirements.txt"]
    return _install("python", ["requirements.txt"], pip) / "site"


def eslint() -> Path:
    """Returns the folder that holds ESLint's node_modules and a copy of its config, which imports from them."""
    return _install("node", ["package.json", "package-lock.json", "eslint.config.js"], ["npm", "ci", "--no-audit", "--no-fund"])


def checkstyle() -> Path:
    """Returns the folder that holds Checkstyle's jars."""
    return _install("java", ["pom.xml"], ["mvn", "-B", "-q", "dependency:copy-dependencies", "-DoutputDirectory=jars"]) / "jars"
