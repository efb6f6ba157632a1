#!/usr/bin/env python3
"""scripts/install-deps keeps the installed headers. The real apt plans each installation, on a made-up mirror and system."""
import os
import pathlib
import re
import shutil
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests/support"))
from penstock import run  # noqa: E402


def package(name, version, source, depends=""):
    return f"Package: {name}\nVersion: {version}\nSource: {source}\nArchitecture: all\nDepends: {depends}\n"


def glibc(version):
    exact = f"libc6 (= {version})"
    return [package("libc6", version, "glibc"), package("libc6-dev", version, "glibc", exact),
            package("libc6-i386", version, "glibc", exact), package("locales", version, "glibc")]


class InstallDepsTest(unittest.TestCase):
    def install(self, dependency, mirror):
        """Returns the script's output and the upgraded packages, on a system with glibc 1 where kcat needs `dependency`."""
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-apt-")))
        installed = [*glibc(1)[:2], package("chromium", 1, "chromium")]
        files = {
            "status": "".join(f"{one}Status: install ok installed\n\n" for one in installed),
            "Packages": "".join(f"{one}Filename: a.deb\nSize: 1\n\n" for one in [*mirror, package("kcat", 1, "kcat", dependency)]),
            "apt.conf": f'Dir "{root}";\nDir::State::status "{root}/status";\nDir::Cache "{root}";\n',
            "sudo": '#!/bin/sh\nexec "$@"\n',
            "apt-get": f'#!/bin/sh\ncase "$*" in *update*) exit ;; esac\n'
                       f'exec {shutil.which("apt-get")} --simulate --with-source {root}/Packages "$@" >{root}/plan\n'}
        for name, text in files.items():
            (root / name).write_text(text)
            (root / name).chmod(0o755)
        done = run(["env", f"PATH={root}:{os.environ['PATH']}", f"APT_CONFIG={root}/apt.conf", f"DPKG_ADMINDIR={root}",
                    ROOT / "scripts/install-deps", "--browser"])
        plan = (root / "plan").read_text()
        self.assertIn("Inst kcat", plan)
        return done.stdout, re.findall(r"^Inst (\S+) \[", plan, re.M)

    def test_a_package_from_the_same_source_upgrades_nothing(self):
        self.assertEqual(self.install("locales", glibc(2))[1], [])

    def test_an_exact_dependency_is_installed_at_the_current_version(self):
        self.assertEqual(self.install("libc6-i386", glibc(1) + glibc(2))[1], [])

    def test_an_unavoidable_upgrade_is_announced(self):
        output, upgraded = self.install("libc6-i386", glibc(2))
        self.assertIn("libc6-dev", upgraded)
        self.assertIn("the next build starts over", output)


if __name__ == "__main__":
    unittest.main(verbosity=2)
