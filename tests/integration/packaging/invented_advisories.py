"""Offline sources of invented security news: a Trivy database and an apt repository."""
import datetime
import json
import pathlib
import platform

from penstock import run


class Trivy:
    """Has two advisories for each source package. The installed version fixes FIXED-SOURCE, and the next one fixes OPEN-SOURCE."""

    def __init__(self, cache, versions):
        self.cache = cache
        (cache / "db").mkdir(parents=True)
        release = f"debian {platform.freedesktop_os_release()['VERSION_ID']}"
        entries = []
        for source, version in versions.items():
            for name, fixed in ((f"FIXED-{source}", version), (f"OPEN-{source}", f"{version}+1")):
                entries += [{"buckets": [release, source], "key": name, "value": {"FixedVersion": fixed}},
                            {"buckets": ["vulnerability"], "key": name, "value": {"Title": "Invented for a test", "Severity": "HIGH"}}]
        run(["go", "run", "-C", pathlib.Path(__file__).with_name("trivy_db"), "-buildvcs=false", ".", cache / "db/trivy.db"],
            json.dumps(entries), timeout=600)
        now = datetime.datetime.now(datetime.UTC).isoformat()
        (cache / "db/metadata.json").write_text(json.dumps({"Version": 2, "NextUpdate": now, "UpdatedAt": now, "DownloadedAt": now}))

    def scan(self, *target):
        """Returns the exit status and the advisories that were found."""
        done = run(["trivy", *target, "--cache-dir", self.cache, "--scanners=vuln", "--exit-code=1", "--format=json", "--offline-scan",
                    "--skip-db-update", "--skip-java-db-update", "--skip-version-check", "--disable-telemetry"], timeout=300, check=False)
        assert done.stdout, done.stderr
        results = json.loads(done.stdout).get("Results", [])
        return done.returncode, {one["VulnerabilityID"] for result in results for one in result.get("Vulnerabilities", [])}


class AptRepository:
    """A repository in a directory. Commands that it runs see no other source, and none of this machine's package lists."""

    def __init__(self, directory):
        self.directory = directory
        for folder in ("lists/partial", "cache", "empty", "repository"):
            (directory / folder).mkdir(parents=True)
        (directory / "sources.list").write_text(f"deb [trusted=yes] file:{directory}/repository ./\n")
        settings = {"Dir::Etc::SourceList": "sources.list", "Dir::Etc::SourceParts": "empty", "Dir::Etc::Parts": "empty",
                    "Dir::Etc::PreferencesParts": "empty", "Dir::State::Lists": "lists", "Dir::Cache": "cache"}
        (directory / "apt.conf").write_text("".join(f'{key} "{directory / name}";\n' for key, name in settings.items()) +
                                            'APT::Sandbox::User "root";\n')

    def offer(self, package, version):
        architecture = run(["dpkg", "--print-architecture"]).stdout.strip()
        (self.directory / "repository/Packages").write_text(f"Package: {package}\nVersion: {version}\nArchitecture: {architecture}\n"
                                                            "Filename: absent.deb\nSize: 1\n\n")

    def run(self, *command):
        return run(["env", f"APT_CONFIG={self.directory}/apt.conf", *command], timeout=280, check=False)
