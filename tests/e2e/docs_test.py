#!/usr/bin/env python3
"""The commands of docs/ that need a real Kubernetes. Each page has a namespace of its own, with manifests/examples applied."""
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from kubernetes import CLUSTER, NamespaceTest, kubectl  # noqa: E402
from pages import Reader, pages_of  # noqa: E402

BEGINS_EMPTY = "docs/start/kubernetes.md"


class DocsTest(NamespaceTest):
    def read(self, page, has_cluster):
        reader = Reader()
        self.addCleanup(reader.close)
        reader.home.mkdir()
        config = reader.home / "kubeconfig"
        config.write_text(kubectl("config", "view", "--raw", "--minify", "--flatten").stdout)
        kubectl("--kubeconfig", config, "config", "set-context", "--current", "--namespace", self.namespace)
        if has_cluster:
            self.start_cluster(manifest=CLUSTER)
        reader.read_page(self, page)

    def test_the_start(self):
        self.read(pages_of("kubernetes").get(BEGINS_EMPTY, []), has_cluster=False)


for name, blocks in pages_of("kubernetes").items():
    if name != BEGINS_EMPTY:
        setattr(DocsTest, "test_" + "".join(one if one.isalnum() else "_" for one in name.removesuffix(".md")),
                lambda self, page=blocks: self.read(page, has_cluster=True))

if __name__ == "__main__":
    unittest.main(verbosity=2)
