"""Runs the commands on the pages of docs/ as a reader would type them: in order, from the checkout, with the programs on the PATH."""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "scripts"))
from docsite import blocks  # noqa: E402
from isolation import hide_local_cluster  # noqa: E402

hide_local_cluster()

BIN = pathlib.Path(os.environ.get("PENSTOCK_BIN", ROOT / "build/release/bin")).resolve()
NODE_BIN = pathlib.Path(os.environ.get("PENSTOCK_NODE_HOME", "/var/lib/penstock-node")) / "bin"
BLOCK_SECONDS = 180
REPEAT_SECONDS = 60
# Debian 12 has neither in a version that will do; tests/e2e/cluster builds them.
OPTIONAL_PROGRAMS = ("kubectl", "helm")


def pages_of(place):
    """{page: its blocks that are run there}; only the pages whose path has $PENSTOCK_PAGES in it."""
    pages = {}
    for block in blocks.of_all_pages(ROOT)[0]:
        if block.place == place and os.environ.get("PENSTOCK_PAGES", "") in block.page:
            pages.setdefault(block.page, []).append(block)
    return pages


class Reader:
    """Has a folder that looks like the checkout, so that what commands write stays out of the real one."""

    def __init__(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="penstock-pages-"))
        for name in ("charts", "crds", "manifests", "scripts", "tests"):
            (self.folder / name).symlink_to(ROOT / name)
        (self.folder / "build/release").mkdir(parents=True)
        (self.folder / "build/release/bin").symlink_to(BIN)
        self.home = self.folder / ".penstock"
        self.environment = {**os.environ, "PATH": f"{BIN}:{os.environ['PATH']}:{NODE_BIN}", "PENSTOCK_BIN": str(BIN),
                            "PENSTOCK_HOME": str(self.home), "KUBECONFIG": str(self.home / "kubeconfig"),
                            "KUBECACHEDIR": str(self.folder / ".kube"), "no_proxy": "*"}
        self.variables = self.folder / ".variables"
        self.sessions = []

    def close(self):
        self.end_page()
        shutil.rmtree(self.folder, ignore_errors=True)

    def type(self, text):
        """Exit status and output. Variables stay for the rest of the page, and so does what is left in the background."""
        script = f"[ ! -f {self.variables} ] || . {self.variables}\nset -ae\n{text}\nexport -p >{self.variables}\n"
        with tempfile.TemporaryFile() as output:
            process = subprocess.Popen(["bash", "-c", script], cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL,
                                       stdout=output, stderr=output, start_new_session=True)
            try:
                status = process.wait(BLOCK_SECONDS)
            except subprocess.TimeoutExpired:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
                status = f"nothing in {BLOCK_SECONDS} s"
            if re.search(r"(?<!&)&\s*(#.*)?$", text, re.M):
                self.sessions.append(process.pid)
            return status, os.pread(output.fileno(), 1 << 24, 0).decode(errors="replace")

    def end_page(self):
        for session in self.sessions:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(session, signal.SIGTERM)
        self.sessions = []
        self.variables.unlink(missing_ok=True)

    def run(self, block):
        deadline = time.monotonic() + (REPEAT_SECONDS if block.is_repeated else 0)
        while True:
            status, output = self.type(block.text)
            missing = [one for one in block.prints if not re.search(one, output, re.M)]
            if status == 0 and not missing:
                return
            if time.monotonic() >= deadline:
                what = f"does not print {missing}" if status == 0 else f"ends with {status}"
                raise AssertionError(f"{block} {what}; docs/internals/writing.md has the marks\n{block.text}\n--- it printed\n{output[-3000:]}")
            time.sleep(0.5)

    def read_page(self, test, page):
        """Skips what is left of it where a block needs a program that is not here."""
        try:
            for block in page:
                for program in OPTIONAL_PROGRAMS:
                    if re.search(rf"\b{program} ", block.text) and not shutil.which(program, path=self.environment["PATH"]):
                        test.skipTest(f"{block} needs {program}")
                self.run(block)
        finally:
            self.end_page()
