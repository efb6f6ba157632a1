"""Faults of mirrors."""
from other_cluster import other_cluster
from penstock import BIN, kcat, metrics, run, wait_until
from ward import SECONDS, Ward


class Mirrors(Ward):
    def test_source_of_a_mirror_is_lost(self):
        self.start(1, {"penstock.mirror.sync.interval.ms": "100"})
        with other_cluster(self.directory / "source", "orders") as source:
            run([BIN / "penstock", "mirror", "create", "old", "--source", source.bootstrap, "--bootstrap-server", self.node.bootstrap])
            self.expect_nothing()
        wait_until(lambda: metrics(self.node, "node").get('penstock_mirror_problems{mirror="old"}'), SECONDS, "the source is missed")
        self.assertIn("SourceUnreachable", self.mend(self.expect("MirrorFails", "mirror old")))

    def test_pattern_of_a_mirror_is_a_regular_expression(self):
        self.start(1, {"penstock.mirror.sync.interval.ms": "100"})
        with other_cluster(self.directory / "source", "orders") as source:
            kcat(source, "-P", "-t", "audit-eu", input_text="record\n")
            run([BIN / "penstock", "mirror", "create", "old", "--source", source.bootstrap, "--topics", "orders,audit-.*",
                 "--bootstrap-server", self.node.bootstrap])
            self.assertIn("audit-eu", self.mend(self.expect("MirrorIncomplete", "mirror old")))
