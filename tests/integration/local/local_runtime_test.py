"""penstock-local runs pods as processes that outlive it, and cleans up what is deleted. Driven over plain HTTP."""
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
from other_user import OTHER_USER, get_as  # noqa: E402
from penstock import BIN, free_port, wait_until  # noqa: E402

PODS = "/api/v1/namespaces/default/pods"
SETS = "/apis/apps/v1/namespaces/default/statefulsets"
SERVER = """
import http.server, sys
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(open(sys.argv[3], 'rb').read())
    def log_message(self, *arguments):
        pass
http.server.ThreadingHTTPServer.allow_reuse_address = True
http.server.ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
"""


class LocalRuntimeTest(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="penstock-local-"))
        self.addCleanup(shutil.rmtree, self.home, ignore_errors=True)
        self.port = free_port()
        self.service_port = free_port()
        self.process = None
        self.addCleanup(self.stop)
        self.start()

    def start(self):
        with open(self.home / "local.log", "ab") as log:
            self.process = subprocess.Popen([BIN / "penstock-local", "--home", self.home], stdout=log, stderr=log)
        config = self.home / "kubeconfig"
        # It syncs files first, on a disk that other tests keep busy.
        wait_until(lambda: self.process.poll() is not None or (config.exists() and self.answers()), 90, "the API")
        self.assertIsNone(self.process.poll(), (self.home / "local.log").read_text())

    def stop(self):
        if self.process is not None:
            self.process.send_signal(signal.SIGTERM)
            self.assertEqual(self.process.wait(timeout=60), 0)
            self.process = None

    def kill(self):
        self.process.kill()
        self.process.wait()

    @property
    def server(self):
        return re.search(r"http://[0-9.:]+", (self.home / "kubeconfig").read_text()).group()

    def test_only_the_owner_and_root_may_use_the_api(self):
        secrets = self.server + "/api/v1/secrets"
        self.assertEqual(get_as(os.geteuid(), secrets)[0], 200)
        status, body = get_as(OTHER_USER, secrets)
        self.assertEqual(status, 403)
        self.assertIn(f"this connection is from UID {OTHER_USER}", body)

    def call(self, method, path, body=None, content_type="application/json", headers=None):
        return self.call_text(method, path, None if body is None else json.dumps(body), content_type, headers)

    def call_text(self, method, path, text=None, content_type="application/json", headers=None):
        data = None if text is None else text.encode()
        request = urllib.request.Request(self.server + path, data, {"Content-Type": content_type, **(headers or {})},
                                         method=method)
        try:
            with urllib.request.urlopen(request, timeout=10) as reply:
                return reply.status, json.load(reply)
        except urllib.error.HTTPError as error:
            return error.code, json.load(error)

    def answers(self):
        try:
            return self.call("GET", "/version")[0] == 200
        except OSError:
            return False

    def make_set(self, replicas=1, **probes):
        (self.home / "server.py").write_text(SERVER)
        self.call("POST", "/api/v1/namespaces/default/configmaps",
                  {"metadata": {"name": "web"}, "data": {"file": "peer web-0.web.default.svc under /data"}})
        container = {"name": "web", "command": [sys.executable, str(self.home / "server.py")],
                     "args": ["$(POD_IP)", str(self.port), "/etc/web/file"],
                     "env": [{"name": "POD_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}}],
                     "readinessProbe": {"httpGet": {"path": "/", "port": self.port}, "periodSeconds": 1},
                     "volumeMounts": [{"name": "config", "mountPath": "/etc/web"},
                                      {"name": "data", "mountPath": "/data"}], **probes}
        labels = {"app": "web"}
        status, made = self.call("POST", SETS, {
            "metadata": {"name": "web"},
            "spec": {"serviceName": "web", "replicas": replicas, "podManagementPolicy": "Parallel",
                     "updateStrategy": {"type": "OnDelete"}, "selector": {"matchLabels": labels},
                     "template": {"metadata": {"labels": labels},
                                  "spec": {"containers": [container], "terminationGracePeriodSeconds": 5,
                                           "volumes": [{"name": "config", "configMap": {"name": "web"}}]}},
                     "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {}}]}})
        self.assertEqual(status, 201, made)
        self.call("POST", "/api/v1/namespaces/default/services",
                  {"metadata": {"name": "web"},
                   "spec": {"selector": labels, "ports": [{"port": self.service_port, "targetPort": self.port}]}})
        wait_until(lambda: len(self.ready_pids()) == replicas, 30, "pods are ready")

    def pids(self):
        pods = self.call("GET", PODS)[1]["items"]
        return {p["metadata"]["name"]: int(p["metadata"]["annotations"].get("penstock.dev/pid") or 0) for p in pods
                if "annotations" in p["metadata"]}

    def ready_pids(self):
        pods = self.call("GET", PODS)[1]["items"]
        return {p["metadata"]["name"]: int(p["metadata"]["annotations"]["penstock.dev/pid"]) for p in pods
                if p["metadata"].get("annotations", {}).get("penstock.dev/pid")
                and any(c["type"] == "Ready" and c["status"] == "True" for c in p["status"]["conditions"])}

    def fetch(self):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.service_port}/", timeout=10) as reply:
            return reply.read().decode()

    def test_a_port_that_is_not_a_number_is_rejected(self):
        for port in ("abc", "80x", "", "65536"):
            done = subprocess.run([BIN / "penstock-local", "--port", port, "--version"], capture_output=True, text=True, timeout=60)
            self.assertNotEqual(done.returncode, 0, port)
            self.assertIn("--port: must be a number", done.stderr)

    def test_a_pod_sees_this_machine(self):
        self.make_set()
        volume = self.home / "volumes" / "default" / "data-web-0"
        self.assertEqual(self.fetch(), f"peer 127.0.0.2 under {volume}")
        self.assertTrue(volume.is_dir())

    def test_a_second_service_with_the_same_port_has_an_address_of_its_own(self):
        self.make_set()
        services = "/api/v1/namespaces/default/services"
        spec = {"selector": {"app": "nobody"}, "ports": [{"port": self.service_port, "targetPort": self.port}]}
        self.assertEqual(self.call("POST", services, {"metadata": {"name": "web-2"}, "spec": spec})[0], 201)

        def address(name):
            ingress = self.call("GET", f"{services}/{name}")[1].get("status", {}).get("loadBalancer", {}).get("ingress")
            return ingress and ingress[0]["hostname"]
        wait_until(lambda: address("web-2"), 10, "the second one is served")
        self.assertEqual(address("web"), "localhost")
        self.assertRegex(address("web-2"), r"^127\.0\.0\.([3-9]|\d\d)$")
        self.assertIn("peer", self.fetch())
        with socket.create_connection((address("web-2"), self.service_port), timeout=10):
            pass

    def test_a_huge_field_behind_a_body_ends_only_its_connection(self):
        with socket.create_connection(self.server.split("//")[1].rsplit(":", 1), timeout=10) as client:
            try:
                client.sendall(b"GET / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\nX: " + b"a" * 66000 + b"\r\n\r\n")
                client.recv(1)
            except ConnectionError:
                pass
        self.assertTrue(self.answers())

    def test_who_asks_for_a_log_is_told_where_it_is(self):
        self.make_set()
        status, answer = self.call("GET", f"{PODS}/web-0/log")
        self.assertEqual(status, 404)
        path = re.search(r"logs/\S+", answer["message"])
        self.assertTrue(path and (self.home / path[0]).exists(), answer)

    def test_errors_that_cannot_be_written_are_no_crash(self):
        for status, *arguments in ([2, "--nonsense"], [1, "--home", self.home]):
            with self.subTest(arguments), open("/dev/full", "wb") as full:
                self.assertEqual(subprocess.run([BIN / "penstock-local", *arguments], stderr=full, timeout=60).returncode, status)

    def test_a_killed_process_comes_back(self):
        self.make_set()
        for _ in range(3):
            before = self.ready_pids()["web-0"]
            os.kill(before, signal.SIGKILL)
            wait_until(lambda: self.ready_pids().get("web-0", before) != before, 60, "another process")
        pod = self.call("GET", PODS + "/web-0")[1]
        self.assertEqual(pod["status"]["containerStatuses"][0]["restartCount"], 3)

    def test_a_process_that_hangs_is_replaced(self):
        probe = {"httpGet": {"path": "/", "port": self.port}, "periodSeconds": 1}
        # Without a startup probe a slow start on a busy machine counts as a death.
        self.make_set(startupProbe={**probe, "failureThreshold": 30},
                      livenessProbe={**probe, "timeoutSeconds": 3, "failureThreshold": 2})
        before = self.ready_pids()["web-0"]
        os.kill(before, signal.SIGSTOP)
        wait_until(lambda: self.ready_pids().get("web-0", before) != before, 60, "another process")
        self.assertRaises(ProcessLookupError, os.kill, before, 0)

    def test_a_protected_cluster_is_not_deleted(self):
        clusters = "/apis/penstock.dev/v1alpha1/namespaces/default/kafkaclusters"
        cluster = {"metadata": {"name": "demo"}, "spec": {"storage": {"size": "1Gi"}, "deletionProtection": True}}
        self.assertEqual(self.call("POST", clusters, cluster)[0], 201)
        status, answer = self.call("DELETE", clusters + "/demo")
        self.assertEqual(status, 403)
        self.assertIn("spec.deletionProtection", answer["message"])
        self.call("PATCH", clusters + "/demo", {"spec": {"deletionProtection": False}}, "application/merge-patch+json")
        self.assertEqual(self.call("DELETE", clusters + "/demo")[0], 200)

    def test_processes_outlive_it_and_are_taken_up_again(self):
        self.make_set(replicas=2)
        before = self.ready_pids()
        self.kill()
        for pid in before.values():
            os.kill(pid, 0)  # Raises when it is gone.
        self.start()
        wait_until(lambda: self.ready_pids() == before, 20, "the same processes")
        self.assertIn("peer", self.fetch())
        # Its end is seen although it is no child of the new one.
        os.kill(before["web-1"], signal.SIGKILL)
        wait_until(lambda: self.ready_pids().get("web-1", before["web-1"]) != before["web-1"], 60, "another process")

    def test_deletion_ends_processes_and_leaves_data(self):
        self.make_set(replicas=2)
        pids = self.ready_pids().values()
        self.assertEqual(self.call("DELETE", SETS + "/web")[0], 200)
        wait_until(lambda: not self.call("GET", PODS)[1]["items"], 20, "the pods are gone")
        for pid in pids:
            self.assertRaises(ProcessLookupError, os.kill, pid, 0)
        self.assertTrue((self.home / "volumes/default/data-web-0").is_dir())
        self.call("DELETE", "/api/v1/namespaces/default/persistentvolumeclaims/data-web-0")
        wait_until(lambda: not (self.home / "volumes/default/data-web-0").exists(), 60, "the volume is gone")

    def test_a_pod_that_could_not_start_can_be_deleted(self):
        pod = {"metadata": {"name": "stuck"},
               "spec": {"containers": [{"name": "c", "command": ["true"]}],
                        "volumes": [{"name": "v", "configMap": {"name": "not-there"}}]}}
        self.assertEqual(self.call("POST", PODS, pod)[0], 201)
        wait_until(lambda: self.call("GET", PODS + "/stuck")[1].get("status", {}).get("phase") == "Pending", 20,
                   "it waits")
        self.call("DELETE", PODS + "/stuck")
        wait_until(lambda: not self.call("GET", PODS)[1]["items"], 20, "it is gone, and penstock-local is not")

    def test_scale_down_removes_the_highest(self):
        self.make_set(replicas=2)
        status, scale = self.call("PATCH", SETS + "/web/scale", {"spec": {"replicas": 1}},
                                  "application/merge-patch+json")
        self.assertEqual((status, scale["spec"]["replicas"]), (200, 1))
        wait_until(lambda: list(self.pids()) == ["web-0"], 20, "one pod is left")

    def test_invalid_topics_and_foreign_pages_are_refused(self):
        topic = {"apiVersion": "penstock.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {"name": "t"},
                 "spec": {"clusterRef": {"name": "demo"}, "partitions": 0}}
        path = "/apis/penstock.dev/v1alpha1/namespaces/default/kafkatopics"
        status, reply = self.call("POST", path, topic)
        self.assertEqual((status, reply["reason"]), (422, "Invalid"))
        self.assertIn("spec.partitions", reply["message"])
        for headers in ({"Origin": "http://example.org"}, {"Origin": "http://127.0.0.1"}, {"Host": "127.evil.com"},
                        {"Host": "127.0.0.1.evil.com:6443"}):
            self.assertEqual(self.call("GET", path, headers=headers)[0], 403, headers)
        self.assertEqual(self.call("GET", path, headers={"Host": "localhost:6443"})[0], 200)

    def test_deeply_nested_json_is_refused(self):
        for opening, closing in (("[", "]"), ('{"a":', "}")):
            nested = opening * 300_000 + "1" + closing * 300_000
            for text in (opening * 300_000, nested, '{"metadata": {"name": "a"}, "data": %s}' % nested):
                for content_type in ("application/json", "application/yaml"):
                    status = self.call_text("POST", "/api/v1/namespaces/default/configmaps", text, content_type)[0]
                    self.assertIn(status, (400, 413))
        self.assertTrue(self.answers())


if __name__ == "__main__":
    unittest.main()
