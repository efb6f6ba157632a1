#!/usr/bin/env python3
"""The quickstart and the packages configure the build with tests off, in a new build directory."""
import json
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from penstock import run

ROOT = pathlib.Path(__file__).resolve().parents[3]


class ConfigureTest(unittest.TestCase):
    def test_the_programs_configure_without_the_tests_folder(self):
        work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-configure-")))
        build = work / "build"
        run(["cmake", "-S", ROOT, "-B", build, "--preset", "release", "-DPENSTOCK_TESTS=OFF",
             "-DCMAKE_DISABLE_FIND_PACKAGE_GTest=ON"], timeout=240)
        sources = [pathlib.Path(entry["file"]) for entry in json.loads((build / "compile_commands.json").read_text())]
        self.assertIn(ROOT / "broker/server/main.cc", sources)
        self.assertEqual([file for file in sources if {ROOT / "tests", build / "tests"} & set(file.parents)], [])
        self.assertFalse((build / "tests/CMakeFiles").exists())


if __name__ == "__main__":
    unittest.main()
