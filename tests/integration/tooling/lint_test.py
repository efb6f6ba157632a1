#!/usr/bin/env python3
"""Each linter of scripts/lint reports a planted fault, and clang-tidy's cache does not hide one."""
import json
import pathlib
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests/support"))
from penstock import BIN, run  # noqa: E402


class LintTest(unittest.TestCase):
    def setUp(self):
        (ROOT / "build").mkdir(exist_ok=True)
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=ROOT / "build")))
        # A build directory of its own keeps this test away from the cache of checks.lint.
        for name in ("compile_commands.json", "generated"):
            (self.folder / name).symlink_to(BIN.parent / name)

    def lint(self, files):
        for name, text in files.items():
            (self.folder / name).write_text(text)
        return run([ROOT / "scripts/lint", "--build-dir", self.folder, *(self.folder / name for name in files)], timeout=280, check=False)

    def test_script_faults_are_reported(self):
        done = self.lint({"a.py": "import os\ndef f(x):\n    return x\n", "b": "#!/bin/sh\nls $1\n", "c.js": "missing();\n"})
        self.assertEqual(done.returncode, 1)
        for finding in ("F401", "no-untyped-def", "SC2086", "no-undef"):
            self.assertIn(finding, done.stdout)

    def test_go_and_java_faults_are_reported(self):
        done = self.lint({"a.go": "package a\nfunc F(x int) {\nx = x\n}\n",
                          "A.java": 'class A { boolean f(String s) { return s == ""; } }\n'})
        self.assertEqual(done.returncode, 1)
        for finding in ("+\tx = x", "self-assignment", "StringLiteralEquality"):
            self.assertIn(finding, done.stdout)

    def test_a_change_to_an_included_header_is_checked_again(self):
        source = {"a.cc": '#include "a.h"\ndouble half(Number n) { return n / 2; }\n'}
        header = self.folder / "a.h"
        unlisted_fault = "inline double third(int n) { return n / 3; }\n"
        header.write_text("using Number = double;\n" + unlisted_fault)
        done = self.lint(source)
        self.assertEqual(done.returncode, 0, done.stdout)
        header.write_text("using Number = int;\n" + unlisted_fault)
        done = self.lint(source)
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stdout, r"a\.cc:2.*bugprone-integer-division")

    def test_the_modules_of_a_folder_are_checked_together_unless_their_names_collide(self):
        (self.folder / "Unity").mkdir()
        entries = []
        for target, source in (("penstock_m", "m.cc"), ("unit_m_other", "m_test.cc")):
            unity = self.folder / "Unity" / f"{target}.cxx"
            unity.write_text(f'#include "{self.folder / source}"\n')
            entries.append({"file": str(unity), "command": f"c++ -o m/CMakeFiles/{target}.dir/Unity/unity.o -c {unity}"})
        (self.folder / "compile_commands.json").unlink()
        (self.folder / "compile_commands.json").write_text(json.dumps(entries))
        fault = "static double {}(int n) {{ return n / 2; }}\n"
        for name_in_test, collides in (("other", False), ("half", True)):
            done = self.lint({"m.cc": fault.format("half"), "m_test.cc": fault.format(name_in_test)})
            self.assertEqual(done.returncode, 1)
            self.assertEqual("separately" in done.stderr, collides, done.stderr)
            self.assertNotIn("redefinition", done.stdout)
            for file in ("m", "m_test"):
                self.assertRegex(done.stdout, rf"/{file}\.cc:1.*bugprone-integer-division")


if __name__ == "__main__":
    unittest.main(verbosity=2)
