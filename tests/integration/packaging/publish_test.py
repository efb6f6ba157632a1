#!/usr/bin/env python3
"""Runs scripts/publish against a real registry and a mock of GitHub, both on loopback, with the real charts and tiny images."""
import hashlib
import io
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import unittest
import urllib.request
from unittest import mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
from fake_github import REPOSITORY, TOKEN, FakeGitHub
from packages import ROOT, VERSION
from penstock import BIN, run, wait_until
from ports import free_port

TAG = f"v{VERSION}"
TOOLS = ("buildah", "helm", "docker-registry", "cosign")
DEB = f"penstock_{VERSION}_arm64.deb"


def sha256(content):
    return hashlib.sha256(content).hexdigest()


def tar(files):
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    return buffer.getvalue()


def image_archive(name, architecture, content):
    layer = tar({architecture: content})
    config = {"architecture": architecture, "os": "linux", "rootfs": {"type": "layers", "diff_ids": [f"sha256:{sha256(layer)}"]}}
    manifest = [{"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar"]}]
    return tar({"layer.tar": layer, "config.json": json.dumps(config).encode(), "manifest.json": json.dumps(manifest).encode()})


@unittest.skipUnless(all(map(shutil.which, TOOLS)), f"one of these is not installed: {TOOLS}")
class PublishTest(unittest.TestCase):
    def setUp(self):
        self.work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="penstock-publish-")))
        self.github = self.enterContext(FakeGitHub(TAG))
        self.enterContext(mock.patch.dict(os.environ, GITHUB_API_URL=self.github.url, GITHUB_REPOSITORY=REPOSITORY, GITHUB_TOKEN=TOKEN,
                                          HOME=str(self.work), KUBECONFIG=f"{self.work}/local/kubeconfig", no_proxy="127.0.0.1,localhost",
                                          # Nothing listens there, so a request to Sigstore fails on this machine.
                                          HTTPS_PROXY=f"http://127.0.0.1:{free_port()}", NO_PROXY="", COSIGN_PASSWORD="throwaway"))
        run(["cosign", "generate-key-pair", "--output-key-prefix", self.work / "cosign"])
        self.host = f"127.0.0.1:{free_port()}"
        self.registry = f"{self.host}/some-team/streams"
        run(["helm", "package", *ROOT.glob("charts/penstock-*"), "--destination", self.work / "amd64"])
        shutil.copytree(self.work / "amd64", self.work / "arm64")
        self.build(b"first build")

    def add(self, architecture, name, content):
        folder = self.work / architecture
        (folder / name).write_bytes(content)
        lines = [f"{sha256(path.read_bytes())}  {path.name}\n" for path in sorted(folder.iterdir()) if path.name != "SHA256SUMS"]
        (folder / "SHA256SUMS").write_text("".join(lines))

    def build(self, content):
        for architecture in ("amd64", "arm64"):
            image = image_archive(f"{self.registry}/penstock:{VERSION}", architecture, content)
            self.add(architecture, f"penstock-{VERSION}-image-{architecture}.tar", image)
            self.add(architecture, f"penstock_{VERSION}_{architecture}.deb", content)
            sbom = {"bomFormat": "CycloneDX", "specVersion": "1.5", "components": [{"name": architecture, "version": content.decode()}]}
            self.add(architecture, f"penstock-{VERSION}-{architecture}.cdx.json", json.dumps(sbom).encode())

    def start(self, ready, *command):
        log = self.work / f"{pathlib.Path(command[0]).name}.log"
        with open(log, "w") as output:
            self.addCleanup(self.enterContext(subprocess.Popen(command, stdout=output, stderr=output)).terminate)
        wait_until(lambda: ready in log.read_text(), 60, log.read_text)

    def start_registry(self):
        config = {"version": "0.1", "storage": {"filesystem": {"rootdirectory": f"{self.work}/registry"}}, "http": {"addr": self.host}}
        (self.work / "registry.yaml").write_text(json.dumps(config))
        self.start("listening on", "docker-registry", "serve", self.work / "registry.yaml")

    def publish(self, *options, tag=TAG, architectures=("amd64", "arm64"), check=True):
        return run([sys.executable, ROOT / "scripts/publish", "--registry-host", self.host, "--plain-http",
                    "--key", self.work / "cosign.key", *options, tag,
                    *(self.work / name for name in architectures)], timeout=240, check=check)

    def assert_fails(self, message, *options, **arguments):
        done = self.publish(*options, check=False, **arguments)
        self.assertEqual(done.returncode, 1)
        self.assertIn(message, done.stderr)
        self.assertNotIn("Published", done.stdout)

    def image_index(self):
        headers = {"Accept": "application/vnd.docker.distribution.manifest.list.v2+json"}
        request = urllib.request.Request(f"http://{self.host}/v2/some-team/streams/penstock/manifests/{VERSION}", headers=headers)
        with urllib.request.urlopen(request, timeout=60) as response:
            return {image["platform"]["architecture"]: image["digest"] for image in json.load(response)["manifests"]}

    def check_helm_installs(self):
        self.start("Serving the Kubernetes API", BIN / "penstock-local", "--home", self.work / "local")
        options, charts = ["--plain-http", "--version", VERSION], f"oci://{self.registry}/charts"
        # penstock-local accepts neither Helm's release record, which is protobuf, nor the kinds of the operator's chart.
        installed = run(["helm", "install", "demo", f"{charts}/penstock-cluster", *options, "--dry-run=server"])
        self.assertIn("kind: KafkaCluster", installed.stdout)
        self.assertIn("kind: Deployment", run(["helm", "template", f"{charts}/penstock-operator", *options, "--kube-version=1.34"]).stdout)

    def run_documented_verification(self, key):
        """Runs the manual's commands for a release that was signed with a key, in a folder with the release's files."""
        folder = pathlib.Path(tempfile.mkdtemp(dir=self.work))
        for name, content in {**self.github.assets, "cosign.pub": key.read_bytes()}.items():
            (folder / name).write_bytes(content)
        blocks = re.findall(r"<!-- run by: tests/integration/packaging/publish_test.py -->\n```sh\n(.*?)```",
                            (ROOT / "docs/security/supply-chain.md").read_text(), re.S)
        script = "".join(blocks).replace("ghcr.io/OWNER/NAME", self.registry).replace("VERSION", VERSION)
        return run(["env", "-C", folder, "bash", "-ec", script], timeout=240, check=False)

    def check_signatures(self):
        done = self.run_documented_verification(self.work / "cosign.pub")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn(f"{DEB}: OK", done.stdout)
        run(["cosign", "generate-key-pair", "--output-key-prefix", self.work / "other"])
        self.assertNotEqual(self.run_documented_verification(self.work / "other.pub").returncode, 0)
        with mock.patch.dict(self.github.assets, SHA256SUMS=self.github.assets["SHA256SUMS"].split(b"\n", 1)[1]):
            self.assertNotEqual(self.run_documented_verification(self.work / "cosign.pub").returncode, 0)

    def test_a_release_survives_partial_failures_and_then_never_changes(self):
        self.start_registry()
        self.github.failing = DEB
        self.assert_fails("returned 502")
        self.github.failing, self.github.truncated = None, DEB
        self.assert_fails(f"{DEB} in the GitHub release is missing or differs")
        self.assertTrue(self.github.release["draft"])

        self.github.truncated = None
        self.build(b"second build")
        self.assertIn(f"Published and verified {TAG}", self.publish().stdout)
        self.assertFalse(self.github.release["draft"])
        index, assets = self.image_index(), dict(self.github.assets)
        self.assertEqual(set(index), {"amd64", "arm64"})
        self.assertEqual(set(assets), {path.name for path in self.work.glob("a*64/*")} | {"SHA256SUMS.sigstore.json"})
        self.assertEqual(assets["SHA256SUMS"].decode().splitlines(),
                         [f"{sha256(assets[name])}  {name}" for name in sorted(assets) if not name.startswith("SHA256SUMS")])
        self.check_helm_installs()
        self.check_signatures()

        self.assertIn("only verified", self.publish().stdout)
        self.build(b"third build")
        self.assert_fails("in the registry differs")
        self.assertEqual((self.image_index(), self.github.assets), (index, assets))

    def test_wrong_input_is_refused_before_anything_is_uploaded(self):
        self.assertEqual(self.publish("--check", architectures=()).stdout, f"registry={self.registry}\n")
        self.assert_fails(f"the tag must be {TAG}", tag=f"{TAG}-rc1")
        self.assert_fails(f"Missing penstock-{VERSION}-image-arm64.tar", architectures=["amd64"])
        self.github.tag = None
        self.assert_fails(f"tags/{TAG} returned 404")
        self.github.tag = TAG
        self.add("arm64", f"penstock-{VERSION}-image-arm64.tar", image_archive("localhost/penstock:dev", "arm64", b""))
        self.assert_fails("holds localhost/penstock:dev")
        (self.work / "arm64" / DEB).write_text("corrupt")
        self.assert_fails("does not match its checksum")
        self.add("arm64", f"penstock-cluster-{VERSION}.tgz", b"another commit")
        self.assert_fails("from the same commit")
        self.add("amd64", "UNOPTIMIZED", b"")
        self.assert_fails("not fully optimized")
        self.add("amd64", "OUTDATED", b"")
        self.assert_fails("may lack security updates")
        self.assertEqual(self.github.release, {})


if __name__ == "__main__":
    unittest.main()
