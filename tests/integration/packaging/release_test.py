#!/usr/bin/env python3
"""Checks the artifacts of scripts/release without a container runtime. tests/packages/run.py installs and runs them."""
import hashlib
import json
import os
import pathlib
import re
import shutil
import sys
import tarfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
from invented_advisories import AptRepository, Trivy
from packages import IMAGE_BYTES_MAX, PROGRAMS, RECORDS, ROOT, VERSION, private_image_store, produce_and_consume
from penstock import BIN, run
from ports import free_port

REGISTRY = "registry.example.com:5000/team"
IMAGE = f"{REGISTRY}/penstock:{VERSION}"


@unittest.skipUnless(shutil.which("buildah"), "buildah is not installed")
class ReleaseTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.work = cls.enterClassContext(private_image_store("vfs"))
        cls.out = cls.work / "the release"
        run(["env", f"PENSTOCK_BIN={BIN}", ROOT / "scripts/release", "--allow-outdated", REGISTRY + "/", cls.out], timeout=280)
        cls.tarball_root = cls.work / "moved here"
        cls.tarball_root.mkdir()
        run(["tar", "-xzf", cls.artifact("*-linux-*.tar.gz"), "-C", cls.tarball_root, "--strip-components=1"])
        cls.image_root = cls.work / "image"
        cls.image_root.mkdir()
        with tarfile.open(cls.artifact("*-image-*.tar")) as archive:
            cls.image_manifest = json.load(archive.extractfile("manifest.json"))[0]
            for layer in cls.image_manifest["Layers"]:
                archive.extract(layer, cls.work)
                run(["tar", "-xpf", cls.work / layer, "-C", cls.image_root])

    @classmethod
    def artifact(cls, pattern):
        (path,) = cls.out.glob(pattern)
        return path

    def in_image(self, script):
        namespace = [] if os.geteuid() == 0 else ["--map-root-user"]
        return run(["unshare", *namespace, "--root", self.image_root, "/usr/bin/env", "PATH=/usr/bin", "sh", "-ec", script]).stdout

    def test_checksums_cover_every_artifact(self):
        listed = dict(reversed(line.split()) for line in (self.out / "SHA256SUMS").read_text().splitlines())
        actual = {path.name: hashlib.sha256(path.read_bytes()).hexdigest() for path in self.out.iterdir() if path.name != "SHA256SUMS"}
        self.assertEqual(listed, actual)

    def test_image_is_within_its_size_limit(self):
        # The quickstart's programs are larger than those of the packages.
        allowance = 30_000_000 if (self.out / "UNOPTIMIZED").exists() else 0
        self.assertLess(self.artifact("*-image-*.tar").stat().st_size, IMAGE_BYTES_MAX + allowance)

    def test_artifacts_are_marked_unless_they_are_fully_optimized(self):
        is_optimized = "PENSTOCK_OPTIMIZE_ALL:BOOL=ON" in (BIN.parent / "CMakeCache.txt").read_text()
        self.assertEqual((self.out / "UNOPTIMIZED").exists(), not is_optimized)

    def test_charts_do_not_depend_on_the_time_of_the_build(self):
        with tarfile.open(self.artifact("penstock-operator-*.tgz")) as chart:
            self.assertEqual({member.mtime for member in chart}, {946684800})

    def test_image_has_the_tools_at_the_paths_of_other_kafka_images(self):
        for tool in ("/opt/kafka/bin/kafka-topics.sh", "/opt/bitnami/kafka/bin/kafka-topics.sh", "/bin/kafka-topics", "kafka-topics.sh"):
            self.assertIn("--bootstrap-server", self.in_image(f"{tool} --help 2>&1"))

    def test_image_has_what_kubectl_cp_and_health_checks_run(self):
        self.assertEqual(self.in_image("tar cf - etc/passwd | tar -xmf - -C /tmp; sleep 0; cat /tmp/etc/passwd | grep -c ^penstock"), "1\n")
        self.assertIn("-z", self.in_image("nc -h 2>&1"))

    def test_image_has_what_bitnamis_chart_and_debeziums_files_run(self):
        printed = self.in_image(r"""
            . /opt/bitnami/scripts/libos.sh
            . /opt/bitnami/scripts/libkafka.sh
            KAFKA_CONF_FILE=/tmp/chart.properties
            printf 'node.id = 1\\\n2\npassword="placeholder-0"' >$KAFKA_CONF_FILE
            kafka_server_conf_set node.id "$(echo kafka-controller-10 | rev | cut -d- -f1 | rev)"
            replace_in_file $KAFKA_CONF_FILE 'placeholder-[0-9]' 'a/b|c'
            for program in /bin/{pgrep,wait-for-port,cub} /{entrypoint,run,docker-entrypoint}.sh /kafka/bin/kafka-topics.sh; do
              retry_while "test -x $program" 1
            done
            retry_while false 2 0 || cat $KAFKA_CONF_FILE""")
        self.assertEqual(printed, 'password="a/b|c"\nnode.id=10\n')

    def test_wrappers_of_health_checks_run_the_nc_and_the_shell_on_the_path(self):
        for wrapper in ("timeout 30", "env", "echo | xargs"):
            self.assertIn("OpenBSD", self.in_image(f"{wrapper} nc -h 2>&1"))
            self.assertRegex(self.in_image(f"{wrapper} sh -c 'echo $BASH_VERSION'"), r"^\d")

    def test_any_user_can_write_to_the_data_directories_of_the_image(self):
        for path in ("var/lib/penstock", "var/lib/kafka/data", "tmp/kafka-logs", "tmp/kraft-combined-logs", "bitnami/kafka", "kafka/data"):
            self.assertEqual((self.image_root / path).stat().st_mode & 0o7777, 0o1777, path)

    def test_manifests_name_the_released_image(self):
        self.assertEqual(self.image_manifest["RepoTags"], [IMAGE])
        for name in ("install.yaml", "install-namespaced.yaml"):
            self.assertEqual(set(re.findall(r"(?:image|value): (\S*penstock:\S+)", (self.out / name).read_text())), {IMAGE})
        self.assertEqual((self.out / "base.yaml").read_text(), (ROOT / "manifests/base.yaml").read_text())

    @unittest.skipUnless(shutil.which("helm"), "helm is not installed")
    def test_chart_names_the_released_image(self):
        rendered = run(["helm", "template", "p", self.out / f"penstock-operator-{VERSION}.tgz", "--kube-version", "1.32.0"]).stdout
        self.assertEqual(set(re.findall(r"(?:image|value): (\S*penstock:\S+)", rendered)), {IMAGE})
        self.assertIn(f"app.kubernetes.io/version: {VERSION}\n", rendered)
        rendered = run(["helm", "template", "p", self.out / f"penstock-cluster-{VERSION}.tgz", "--kube-version", "1.32.0"]).stdout
        self.assertIn(f'image: "{IMAGE}"\n', rendered)

    def test_sbom_lists_the_packages_of_the_image(self):
        versions = {one["name"]: one["version"] for one in json.loads(self.artifact("*.cdx.json").read_text())["components"]}
        self.assertEqual(versions["penstock"], VERSION)
        openssl = "libssl3t64" if "libssl3t64" in versions else "libssl3"
        for package in ("libc6", openssl, "librdkafka1", "bash", "netcat-openbsd", "ca-certificates", "libavro-dev", "libprotobuf-dev",
                        "nlohmann-json3-dev", "rapidjson-dev"):
            self.assertEqual(versions[package], run(["dpkg-query", "-W", "-f=${Version}", package]).stdout)

    @unittest.skipUnless(shutil.which("trivy") and shutil.which("go"), "trivy or go is not installed")
    def test_trivy_finds_advisories_in_the_image_and_in_its_sbom(self):
        # Advisories name source packages. Protobuf is linked statically, Asio is only headers, and zlib's version has an epoch.
        boost = run(["dpkg-query", "--search", "/usr/include/boost/asio.hpp"]).stdout.split(":")[0]
        sources = dict(run(["dpkg-query", "-W", "-f=${source:Package} ${source:Version}", package]).stdout.split()
                       for package in ("libssl-dev", "libc6-dev", "libprotobuf-dev", "zlib1g-dev", "bash", boost))
        trivy = Trivy(self.work / "trivy", sources)
        for target in (["image", "--input", self.artifact("*-image-*.tar")], ["sbom", self.artifact("*.cdx.json")]):
            self.assertEqual(trivy.scan(*target), (1, {f"OPEN-{source}" for source in sources}), target)

    def test_an_available_update_is_reported_for_an_image_and_stops_a_release(self):
        self.assertTrue((self.out / "OUTDATED").exists())
        repository = AptRepository(self.work / "apt")
        repository.offer("libstdc++6", "99")
        report = r"libstdc\+\+6 \S+ \(99 is available\)"
        release = ("env", f"PENSTOCK_BIN={BIN}", ROOT / "scripts/release")
        done = repository.run(*release, "--without-deb", REGISTRY, self.work / "refused")
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertRegex(done.stderr, rf"(?s)has no package lists.*may lack security updates.*{report}.*pass --allow-outdated")
        self.assertFalse((self.work / "refused").exists())
        # The .deb uses the system's libstdc++.
        self.assertEqual(repository.run(*release, "--only-deb", REGISTRY, self.work / "deb only").returncode, 0)
        self.assertEqual({path.name for path in (self.work / "deb only").iterdir()} - {"UNOPTIMIZED"},
                         {self.artifact("*.deb").name, "SHA256SUMS"})
        repository.run("apt-get", "update")
        done = repository.run(ROOT / "packaging/image/assemble", BIN, self.work / "outdated")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stderr, report)

    def test_only_fresh_package_lists_prove_that_there_is_no_update(self):
        repository = AptRepository(self.work / "current")
        check = (ROOT / "packaging/check-updates", "--refresh", "bash")
        self.assertIn("Failed to download", repository.run(*check).stderr)
        repository.offer("bash", "0.1")
        self.assertEqual(repository.run(*check).returncode, 0)

    def test_deb_has_its_dependencies_and_keeps_an_edited_config(self):
        root = self.work / "deb"
        run(["dpkg-deb", "--raw-extract", self.artifact("*.deb"), root])
        self.assertRegex((root / "DEBIAN/control").read_text(), rf"(?s)Version: {VERSION}\n.*Depends: [^\n]*libssl3")
        self.assertEqual((root / "DEBIAN/conffiles").read_text(), "/etc/penstock/server.properties\n")
        self.assertIn(IMAGE, (root / "usr/share/penstock/manifests/install.yaml").read_text())
        self.assertFalse((root / "var").exists(), "dpkg must not own the data directory")

    def test_tarball_runs_from_any_directory_with_only_its_own_libraries(self):
        root = self.tarball_root
        for program in PROGRAMS:
            trace = run(["env", "LD_DEBUG=libs", root / "bin" / program, "--version"]).stderr
            loaded = re.findall(r"calling init: (.*)", trace[trace.index(f"{root}/lib/penstock"):])
            self.assertIn(f"{root}/lib/penstock/libc.so.6", loaded)
            self.assertEqual([path for path in loaded if not path.startswith(str(root))], [])
        (self.work / "kafka-storage.sh").symlink_to(root / "bin/kafka-storage.sh")

        def command(name):
            return [root / "bin" / name]

        self.assertEqual(produce_and_consume(command, root), RECORDS)
        # kafka-storage.sh runs the penstock-broker beside it, also when it is called through a link.
        cluster_id = re.search(r"cluster.id=(.*)", (root / "data/meta.properties").read_text())[1]
        run([self.work / "kafka-storage.sh", "format", "-c", root / "server.properties", "-t", cluster_id, "--standalone", "-g"])

    def test_image_and_tarball_read_a_key_store_with_legacy_encryption(self):
        folder = self.image_root / "tmp"
        run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=a", "-keyout", folder / "key",
             "-out", folder / "cert"])
        run(["openssl", "pkcs12", "-export", "-legacy", "-in", folder / "cert", "-inkey", folder / "key", "-passout", "pass:secret",
             "-out", folder / "store"])
        (folder / "config").write_text("security.protocol=SSL\nssl.keystore.type=PKCS12\nssl.keystore.location=store\n"
                                       "ssl.keystore.password=secret\nrequest.timeout.ms=2000\ndefault.api.timeout.ms=2000\n")
        # The tool connects only after it has read the key store.
        arguments = f"--bootstrap-server 127.0.0.1:{free_port()} --command-config config --list"
        self.assertIn("Connection refused", self.in_image(f"cd /tmp; ! kafka-topics.sh {arguments} 2>&1"))
        done = run(["env", "-C", folder, "LD_DEBUG=libs", self.tarball_root / "bin/kafka-topics.sh", *arguments.split()], check=False)
        self.assertIn("Connection refused", done.stderr)
        self.assertIn(f"calling init: {self.tarball_root}/lib/penstock/ossl-modules/legacy.so", done.stderr)


class ArgumentsTest(unittest.TestCase):
    def test_an_invalid_registry_is_refused(self):
        for registry in ("https://example.com", "example.com/Team", "example.com/a:1", "a b", "example.com/a|b", "team", ""):
            done = run([ROOT / "scripts/release", registry], check=False)
            self.assertEqual(done.returncode, 1, registry)
            self.assertIn(f"'{registry}'", done.stderr)


if __name__ == "__main__":
    unittest.main()
