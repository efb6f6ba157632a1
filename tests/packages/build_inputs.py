"""The inputs of the tests that build images: a base image that needs no registry, and copies of the checkout."""
import contextlib
import os
import pathlib
import shutil
import subprocess
import tempfile

from packages import PROGRAMS, ROOT
from penstock import BIN, run, wait_until
from ports import free_port

# The .deb and the dev container use Debian 12, and the Dockerfile uses Debian 13.
DEBIAN_12, DEBIAN_13 = "bookworm", "trixie"
PREBUILT = "packaging/prebuilt"
LOCAL_AUTHORITIES = "/usr/local/share/ca-certificates"


def base_name(release):
    return f"docker.io/library/debian:{release}-slim"


def base_archive(release):
    """Returns the root file system of a bare Debian, to be imported as base_name(). It comes from $DEBIAN_MIRROR."""
    archive = ROOT / f"build/debian-{release}.tar"
    if not archive.exists():
        archive.parent.mkdir(exist_ok=True)
        mirror = os.environ.get("DEBIAN_MIRROR", "http://deb.debian.org/debian")
        with tempfile.TemporaryDirectory(prefix="penstock-debian-") as work:
            run(["debootstrap", "--variant=minbase", release, f"{work}/root", mirror], timeout=1200)
            # The build downloads CMake over HTTPS, and this host may reach PyPI through a proxy with a certificate authority of its own.
            if os.path.isdir(LOCAL_AUTHORITIES):
                shutil.copytree(LOCAL_AUTHORITIES, f"{work}/root{LOCAL_AUTHORITIES}", dirs_exist_ok=True)
            run(["tar", "-C", f"{work}/root", "-cf", f"{archive}.part", "."], timeout=300)
        os.rename(f"{archive}.part", archive)
    return archive


def copy_checkout(target):
    """Copies the files of the work tree that git does not ignore."""
    for name in run(["git", "-C", ROOT, "ls-files", "-z", "--cached", "--others", "--exclude-standard"]).stdout.split("\0"):
        if (ROOT / name).is_file():
            (target / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, target / name, follow_symlinks=False)
    return target


def prebuilt_checkout(target):
    """Copies the checkout, and replaces the Dockerfile's compile step with a copy of the programs under test, which need Debian 12."""
    (copy_checkout(target) / PREBUILT).mkdir()
    for path in [*(BIN / program for program in PROGRAMS), *BIN.glob("kafka-*")]:
        shutil.copy(path, target / PREBUILT, follow_symlinks=False)
    (target / "packaging/build-programs").write_text(f"#!/bin/sh\nmkdir -p build/package && cp -a {PREBUILT} build/package/bin\n")
    dockerfile = target / "Dockerfile"
    dockerfile.write_text(dockerfile.read_text().replace(base_name(DEBIAN_13), base_name(DEBIAN_12)))
    return target


@contextlib.contextmanager
def git_url(copy):
    """Commits a copy of the checkout, and serves it on loopback."""
    git = ["git", "-C", copy, "-c", "user.name=Test", "-c", "user.email=test@localhost", "-c", "core.compression=0"]
    for command in (["init", "--initial-branch=master"], ["add", "."], ["commit", "--no-gpg-sign", "--message=Test"]):
        run([*git, *command], timeout=300)
    port = free_port()
    url = f"git://127.0.0.1:{port}/{copy.name}/.git"
    daemon = pathlib.Path(run(["git", "--exec-path"]).stdout.strip()) / "git-daemon"
    with subprocess.Popen([daemon, "--export-all", f"--base-path={copy.parent}", "--listen=127.0.0.1", f"--port={port}"]) as server:
        try:
            wait_until(lambda: run(["git", "ls-remote", url], check=False).returncode == 0, 30, "the git daemon")
            yield url
        finally:
            server.terminate()
