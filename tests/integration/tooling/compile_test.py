#!/usr/bin/env python3
"""scripts/compile passes on the compiler's errors, and estimates the time that is left from a simulated clock."""
import pathlib
import shutil
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests/support"), str(ROOT / "scripts")]
from build_estimate import Estimate  # noqa: E402
from penstock import run  # noqa: E402


class CompileTest(unittest.TestCase):
    def test_the_estimate_follows_a_machine_that_is_twice_as_slow(self):
        estimate = Estimate(dict.fromkeys("abcdef", 300), jobs=2)
        self.assertEqual(estimate.describe(60), "Compiled 0 of 6 objects in 60 s; about 14 min left.")
        estimate.finish("a", 600)
        estimate.finish("b", 600)
        self.assertEqual(estimate.describe(900), "Compiled 2 of 6 objects in 900 s; about 15 min left.")

    def test_the_estimate_holds_if_ninja_starts_the_objects_in_another_order(self):
        estimate = Estimate(dict.fromkeys("abcdef", 300), jobs=2)
        estimate.finish("f", 300)
        estimate.finish("e", 300)
        self.assertEqual(estimate.seconds_left(300), 600)

    def test_more_compilers_do_not_shorten_the_largest_object(self):
        self.assertEqual(Estimate({"a": 100, "b": 10}, jobs=64).seconds_left(0), 100)

    def test_a_build_reports_its_result(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock compile ")))
        (root / "CMakeLists.txt").write_text(
            f"cmake_minimum_required(VERSION 4.4)\ninclude([[{ROOT}/cmake/PenstockFindClang.cmake]])\nproject(sample CXX)\n"
            "file(GLOB files CONFIGURE_DEPENDS *.cc)\nadd_library(sample ${files})\n")
        (root / "sample.cc").write_text("int number = undeclared;\n")
        run(["cmake", "-S", root, "-B", root / "build", "-GNinja", "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON", "-DCMAKE_UNITY_BUILD=ON"])
        command = [ROOT / "scripts/compile", root / "build"]
        failed = run(command, check=False)
        self.assertEqual(failed.returncode, 1)
        self.assertIn("undeclared identifier", failed.stdout)
        (root / "sample.cc").write_text("int number = 1;\n")
        self.assertIn("Compiled in", run(command).stdout)
        self.assertNotIn("Compiled in", run(command).stdout)
        self.assertIn("JOBS must be a positive number", run(["env", "JOBS=0", *command], check=False).stderr)

    def test_mistakes_are_named_and_can_be_corrected(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-compile-")))
        shutil.copytree(ROOT / "scripts", root / "scripts")
        shutil.copy(ROOT / "CMakePresets.json", root)
        (root / "scripts/install-tools").unlink()
        (root / "sample.cc").touch()
        # The build sends SIGINT to scripts/compile, which is the parent of Ninja.
        (root / "interrupt").write_text('read -r _ _ _ parent _ </proc/"$1"/stat && kill -INT "$parent"\n')
        (root / "CMakeLists.txt").write_text(
            f"cmake_minimum_required(VERSION 4.4)\ninclude([[{ROOT}/cmake/PenstockFindClang.cmake]])\nproject(sample CXX)\n"
            f"include([[{ROOT}/cmake/PenstockCompiler.cmake]])\nadd_library(sample sample.cc)\n"
            f"add_custom_target(core_tests sh {root}/interrupt $$PPID)\n")
        for variable, arguments, status, text in (("CXX=", ["--cii"], 2, "Unknown argument --cii"),
                                                  ("PRESET=relase", [], 2, "Unknown preset"),
                                                  ("CXX=g++", [], 1, "clang 19"), ("CXX=", [], 130, "Run the same command")):
            done = run(["env", "PRESET=release", variable, root / "scripts/test", *arguments], check=False, timeout=240)
            self.assertEqual(done.returncode, status, done)
            self.assertIn(text, done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
