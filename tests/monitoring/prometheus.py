"""Debian's Prometheus, as a process of a test."""
import fcntl
import json
import pathlib
import re
import shutil
import subprocess
import sys
import time
import urllib.error
import urllib.parse
import urllib.request

import yaml

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/support"))
from pages import NODE_BIN  # noqa: E402
from ports import free_port  # noqa: E402

CHART = ROOT / "charts/penstock-operator"
ALERTS = CHART / "monitoring/alerts.yaml"
# Long enough for every shortened window to pass.
WAIT_SECONDS = 120


def program(name):
    """prometheus or promtool. Where there is none it is unpacked into build/: installing it would start a server."""
    if found := shutil.which(name):
        return found
    folder = ROOT / "build/prometheus"
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "unpacked", "a") as mark:
        fcntl.flock(mark, fcntl.LOCK_EX)
        if mark.seek(0, 2) == 0:
            # Since Debian 13, promtool is a package of its own.
            offered = subprocess.run(["apt-cache", "pkgnames", "prom"], check=True, capture_output=True, text=True).stdout.split()
            names = ["prometheus", *(["promtool"] if "promtool" in offered else [])]
            subprocess.run(["apt-get", "-o", "Acquire::Retries=3", "-qq", "download", *names], cwd=folder, check=True)
            for package in sorted(folder.glob("*.deb")):
                subprocess.run(["dpkg-deb", "--extract", package, folder], check=True)
                package.unlink()
            mark.write("yes\n")
    return folder / "usr/bin" / name


def rendered(template):
    """The objects of one of the chart's templates."""
    command = [shutil.which("helm") or NODE_BIN / "helm", "template", "x", CHART, "--kube-version=1.34.0",
               "--set", "monitoring.podMonitor.create=true", "--show-only", f"templates/{template}.yaml"]
    return list(yaml.safe_load_all(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout))


def shortened(rules):
    """The text of a rule file with seconds for its minutes and hours. Only durations change."""
    rules = re.sub(r"for: \d+[mh]", "for: 2s", rules)
    rules = re.sub(r"\[(5m|10m|15m)\]", "[20s]", rules)
    rules = re.sub(r"\[(30m|\d+h)\]", "[60s]", rules)
    return re.sub(r"(_seconds\)) > \d{3,}", r"\1 > 5", rules)


def discovered(pods):
    """A target for each port of each pod, with the labels of Prometheus's discovery in Kubernetes, which Debian leaves out."""
    targets = []
    for pod in pods:
        meta = pod["metadata"]
        of_pod = {"namespace": meta["namespace"], "pod_name": meta["name"]}
        for kind in ("label", "annotation"):
            of_pod.update((f"pod_{kind}_" + re.sub(r"\W", "_", key), value) for key, value in meta.get(kind + "s", {}).items())
        for container in pod["spec"]["containers"]:
            for port in container["ports"]:
                labels = {**of_pod, "pod_container_name": container["name"], "pod_container_port_name": port["name"]}
                targets.append({"targets": [f"{pod['status']['podIP']}:{port['containerPort']}"],
                                "labels": {f"__meta_kubernetes_{key}": value for key, value in labels.items()}})
    return targets


def scrape_configs(monitor, targets):
    """What the Prometheus Operator makes of a PodMonitor."""
    def relabelings(given):
        return [{re.sub("[A-Z]", lambda found: "_" + found[0].lower(), key): value for key, value in one.items()} for one in given]

    def keep(label, values):
        return {"action": "keep", "source_labels": ["__meta_kubernetes_pod_" + re.sub(r"\W", "_", label)], "regex": "|".join(values)}

    selector = monitor["spec"]["selector"]
    chosen = [keep(f"label_{key}", [value]) for key, value in selector["matchLabels"].items()]
    chosen += [keep(f"label_{one['key']}", one["values"]) for one in selector.get("matchExpressions", [])]
    named = [{"source_labels": [f"__meta_kubernetes_{source}"], "target_label": label}
             for label, source in (("namespace", "namespace"), ("pod", "pod_name"), ("container", "pod_container_name"))]
    return [{"job_name": f"{monitor['metadata']['name']}/{endpoint['port']}", "static_configs": targets,
             "honor_labels": endpoint.get("honorLabels", False),
             "relabel_configs": [*chosen, keep("container_port_name", [endpoint["port"]]), *named, *relabelings(endpoint["relabelings"])],
             "metric_relabel_configs": relabelings(endpoint.get("metricRelabelings", []))}
            for endpoint in monitor["spec"]["podMetricsEndpoints"]]


class Prometheus:
    """Scrapes and evaluates the shortened alerts each second."""

    def __init__(self, directory, scrapes):
        self.url = f"http://127.0.0.1:{free_port()}"
        (directory / "alerts.yaml").write_text(shortened(ALERTS.read_text()))
        (directory / "prometheus.yaml").write_text(json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "scrape_configs": scrapes,
            "rule_files": ["alerts.yaml", str(CHART / "monitoring/strimzi.yaml")]}))
        self.log = directory / "prometheus.log"
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(
                [program("prometheus"), f"--config.file={directory}/prometheus.yaml", f"--storage.tsdb.path={directory}/series",
                 f"--web.listen-address={self.url.removeprefix('http://')}"], stdout=log, stderr=log)

    def stop(self):
        self.process.kill()
        self.process.wait()

    def ask(self, path, **parameters):
        try:
            with urllib.request.urlopen(f"{self.url}/api/v1/{path}?{urllib.parse.urlencode(parameters)}", timeout=30) as reply:
                return json.load(reply)["data"]
        except urllib.error.HTTPError as error:
            if error.code == 503:  # It is starting.
                raise
            raise AssertionError(f"{parameters}: {error.read().decode()}") from None

    def query(self, expression):
        """Series with a number."""
        return [one for one in self.ask("query", query=expression)["result"] if one["value"][1] != "NaN"]

    def wait(self, condition, what, meanwhile=lambda: None):
        deadline = time.monotonic() + WAIT_SECONDS
        while time.monotonic() < deadline and self.process.poll() is None:
            try:
                if value := condition():
                    return value
            except urllib.error.URLError:
                pass
            meanwhile()
            time.sleep(0.5)
        if self.process.poll() is not None:
            raise AssertionError(f"Prometheus has ended:\n{self.log.read_text()[-2000:]}")
        raise AssertionError(f"not within {WAIT_SECONDS} s: {what() if callable(what) else what}")

    def alerts(self, name=None):
        """Those that fire or are about to."""
        return [one for one in self.ask("alerts")["alerts"] if name in (None, one["labels"]["alertname"])]

    def wait_firing(self, name, labels, meanwhile=lambda: None):
        def firing():
            return [one for one in self.alerts(name) if one["state"] == "firing" and labels.items() <= one["labels"].items()]
        summary = self.wait(firing, lambda: f"{name} fires with {labels}; there are {self.alerts()}", meanwhile)[0]["annotations"]["summary"]
        print(f"  {name}: {summary}", flush=True)

    def wait_quiet(self, name=None):
        self.wait(lambda: not self.alerts(name), lambda: f"these end: {self.alerts(name)}")
