#!/usr/bin/env python3
"""scripts/docs builds the site of this checkout, and finds each kind of mistake in a small one."""
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from pages import BIN, ROOT, Reader, blocks  # noqa: E402
from penstock import run  # noqa: E402

MISTAKES = {
    "[a](gone.md)": "broken link to gone.md",
    "[a](../scripts/gone)": "broken link to ../scripts/gone",
    "[a](README.md#strat)": "docs/README.md has no heading #strat",
    "[a](#nowhere)": "has no heading #nowhere",
    "`penstock statsu`": "unknown command penstock statsu",
    "`kafka-topics.sh --describe --under-replicated`": "kafka-topics has no option --under-replicated",
    "<!-- run: moon -->\n```sh\ntrue\n```": "unknown place 'moon'",
    "<!-- not run: -->\n```sh\ntrue\n```": "a 'not run' mark needs a reason",
    "<!-- run by: tests/gone.py -->\n\n    kubectl get pods": "test tests/gone.py does not exist",
    "<!-- prints: x -->\n```yaml\na: b\n```": "no command block follows this mark",
}


class SiteTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-site-")))
        self.site = self.folder / "site"

    def test_the_site_has_a_reference_of_everything(self):
        print(run([ROOT / "scripts/docs", "--output", self.site], timeout=240).stdout)
        self.assertIn("minInSyncReplicas", (self.site / "reference/kafkatopic.html").read_text())
        self.assertIn('id="penstock-status"', (self.site / "reference/commands.html").read_text())
        steps = (self.site / "security/index.html").read_text().partition("<ol>")[2].partition("</ol>")[0]
        self.assertIn("Test the new listener", steps, "A code block must not end a numbered list.")
        tools = (self.site / "reference/kafka-tools.html").read_text()
        for tool in BIN.glob("kafka-*.sh"):
            self.assertIn(f'id="{tool.stem}"', tools)

    def test_mistakes_are_named_and_a_new_page_is_in_the_navigation(self):
        (self.folder / "docs").mkdir()
        (self.folder / "docs/README.md").write_text("# Home\n\n## Start\n\n[Operations](operations.md)\n")
        (self.folder / "docs/new.md").write_text("# Nobody links this\n\n[Right](README.md#start), `[a](code.md)`\n")
        (self.folder / "docs/operations.md").write_text("# Operations\n\n" + "\n\n".join(MISTAKES) + "\n")
        done = run([ROOT / "scripts/docs", "--source", self.folder, "--output", self.site], timeout=240, check=False)
        self.assertEqual(done.returncode, 1)
        for told in MISTAKES.values():
            self.assertIn(told, done.stderr)
        self.assertEqual(len(done.stderr.splitlines()), len(MISTAKES), done.stderr)
        self.assertIn("Nobody links this", (self.site / "index.html").read_text())

    def test_a_folder_of_other_files_is_not_replaced(self):
        (self.folder / "mine").write_text("kept")
        self.assertIn("does not contain a generated site", run([ROOT / "scripts/docs", "--output", self.folder], check=False).stderr)
        self.assertEqual((self.folder / "mine").read_text(), "kept")

    def test_a_block_that_fails_or_prints_something_else_is_found(self):
        reader = Reader()
        self.addCleanup(reader.close)
        reader.run(blocks.Block("page", 1, "word=one"))
        reader.run(blocks.Block("page", 2, "echo $word", prints=("^one$",)))
        for block in (blocks.Block("page", 3, "false\ntrue"), blocks.Block("page", 4, "echo $word", prints=("two",))):
            with self.assertRaisesRegex(AssertionError, str(block)):
                reader.run(block)


if __name__ == "__main__":
    unittest.main(verbosity=2)
