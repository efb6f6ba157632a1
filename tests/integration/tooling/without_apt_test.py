#!/usr/bin/env python3
"""Without apt, the README's two commands use the installed dependencies, or a container, or list what is missing."""
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]
PROGRAMS = ("bash", "cmake", "dirname", "id", "kcat", "ninja", "pkg-config", "realpath", "uname")


class WithoutAptTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-no-apt-")))
        shutil.copytree(ROOT / "scripts", self.root / "scripts")
        self.bin = self.root / "bin"
        self.bin.mkdir()
        compiler = subprocess.check_output([ROOT / "scripts/install-deps", "--print-compiler"], text=True).strip()
        for name, path in {**{name: shutil.which(name) for name in PROGRAMS}, "python3": sys.executable, "clang++": compiler}.items():
            self.fake(f"bin/{name}", f'exec {path} "$@"')

    def fake(self, name, script):
        (self.root / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.root / name).chmod(0o755)

    def script(self, name, *arguments, **environment):
        done = subprocess.run([self.root / "scripts" / name, *arguments], env={"PATH": str(self.bin), **environment},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120)
        return done.returncode, done.stdout

    def test_installed_dependencies_are_accepted(self):
        self.assertEqual(self.script("install-deps"), (0, ""))

    def test_only_the_tests_need_kcat(self):
        (self.bin / "kcat").unlink()
        self.assertEqual(self.script("install-deps", "--build"), (0, ""))
        self.assertEqual(self.script("install-deps")[0], 1)

    def test_an_old_clang_is_passed_over(self):
        (self.bin / "clang++").rename(self.bin / "clang++-21")
        self.fake("bin/clang++", "echo Ubuntu clang version 18.1.3")
        self.assertEqual(self.script("install-deps", "--print-compiler"), (0, f"{self.bin}/clang++-21\n"))

    def test_both_commands_list_exactly_what_is_missing(self):
        (self.bin / "ninja").unlink()
        self.fake("bin/cmake", "echo cmake version 3.22.1")
        installer = self.root / "scripts/install-deps"
        installer.write_text(installer.read_text().replace("libavro.a", "libabsent.a"))
        for command in ("quickstart", "test"):
            status, output = self.script(command)
            self.assertEqual((status, [line.strip() for line in output.splitlines() if line.startswith("  ")]), (1, [
                "cmake 4.4 or later (PyPI package cmake)", "the program ninja (Debian package ninja-build)",
                "libabsent.a (Debian package libavro-dev)"]), output)
            self.assertIn("start Docker or Podman", output)

    def test_both_commands_use_a_container_unless_they_are_in_one(self):
        self.fake("bin/uname", "echo Darwin")
        self.fake("scripts/in-container", 'echo "CONTAINER $*"')
        (self.root / ".penstock").mkdir()
        for command in ("quickstart --secure --detach", "quickstart --stop", "test"):
            status, output = self.script(*command.split())
            self.assertEqual((status, output.splitlines()[-1]), (0, f"CONTAINER scripts/{command}"))
        self.assertEqual(self.script("test", PENSTOCK_IN_CONTAINER="1")[0], 1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
