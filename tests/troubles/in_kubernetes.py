"""Faults of Kubernetes that penstock-local cannot have. A mock API server shows the objects as Kubernetes leaves them."""
import datetime
import http.server
import json
import threading
import urllib.parse

from penstock import BIN, run
from ward import Ward, ask

CLUSTERS = "/apis/penstock.dev/v1alpha1/namespaces/kafka/kafkaclusters"
LEASE = "/apis/coordination.k8s.io/v1/namespaces/penstock-system/leases/penstock-operator"


def conditions(**statuses):
    return [{"type": name, "status": status} for name, status in statuses.items()]


def pod(number):
    return {"metadata": {"name": f"demo-{number}", "namespace": "kafka", "labels": {"penstock.dev/cluster": "demo"}},
            "spec": {"nodeName": f"n{number}"},
            "status": {"phase": "Running", "conditions": conditions(Ready="True", ContainersReady="True"),
                       "containerStatuses": [{"name": "broker", "ready": True, "state": {"running": {}}}]}}


class Kubernetes(Ward):
    def serve(self, cluster_id):
        """Serves a healthy KafkaCluster with the brokers 1 to 3. `self.objects` maps a path to an object or an HTTP status."""
        self.pods = {number: pod(number) for number in (1, 2, 3)}
        cluster = {"metadata": {"name": "demo", "namespace": "kafka", "generation": 1},
                   "status": {"observedGeneration": 1, "clusterId": cluster_id, "controllerId": 1, "readyReplicas": 3,
                              "conditions": [{"type": "Ready", "status": "True", "observedGeneration": 1}],
                              "brokers": [{"id": number, "pod": f"demo-{number}", "ready": True} for number in self.pods]}}
        objects = self.objects = {CLUSTERS: {"items": [cluster]}, CLUSTERS + "/demo": cluster,
                                  "/api/v1/namespaces/kafka/pods": {"items": list(self.pods.values())},
                                  "/api/v1/namespaces/kafka/services": {"items": []},
                                  "/api/v1/pods": {"items": [{"status": {"conditions": conditions(Ready="True")}}]}}

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                found = objects.get(urllib.parse.urlsplit(self.path).path, 404)
                status = found if isinstance(found, int) else 200
                body = json.dumps(found if status == 200 else {"kind": "Status", "code": status}).encode()
                self.send_response(status)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        kubeconfig = self.directory / "mock.kubeconfig"
        kubeconfig.write_text(json.dumps({
            "current-context": "mock", "contexts": [{"name": "mock", "context": {"cluster": "mock"}}],
            "clusters": [{"name": "mock", "cluster": {"server": f"http://127.0.0.1:{server.server_port}"}}]}))
        self.where = ("--kubeconfig", kubeconfig, "-n", "kafka")

    def status(self, *options):
        return run([BIN / "penstock", "status", *self.where, *options], check=False)

    def test_node_is_dead(self):
        self.start(3)
        self.create("orders", "1:2:3,2:3:1,3:1:2")
        self.serve(ask(self.node, "Metadata", 4, Topics=[])["ClusterId"])
        self.nodes[2].kill()
        self.wait_for_isr("orders", 1, 3)
        # The node controller changes only this condition of the pod.
        self.pods[2]["status"]["conditions"][0]["status"] = "False"
        self.objects["/api/v1/nodes/n2"] = {"status": {"conditions": [{
            "type": "Ready", "status": "Unknown", "message": "Kubelet stopped posting node status.",
            "lastTransitionTime": "2026-01-02T03:04:05Z"}]}}
        report = self.doctor("demo", *self.where)
        node, broker = report["findings"][:2]
        self.assertEqual([(one["reason"], one["subject"], one["causes"]) for one in (node, broker)],
                         [("NodeDown", "node n2", []), ("BrokerDown", "broker 2", [1])])
        self.assertIn("Kubelet stopped posting", node["evidence"][0])
        self.assertNotRegex(str(node["remedies"] + broker["remedies"]), " logs |delete pod|taint")
        self.expect_in_console(broker, report)  # The console does not read Nodes or pods.

        status = self.status("--check")
        self.assertEqual(status.returncode, 2)
        self.assertRegex(status.stdout, r"(?s)demo-2 .* Unknown.*pod demo-2: its Kubernetes node n2 appears to be down")

        # After five minutes the pod is evicted. This user may not read Nodes.
        self.pods[2]["metadata"]["deletionTimestamp"] = "2026-01-02T03:09:05Z"
        self.objects["/api/v1/nodes/n2"] = 403
        report = self.doctor("demo", *self.where)
        self.assertIn("taint node n2 node.kubernetes.io/out-of-service", report["findings"][0]["remedies"][-1]["command"])
        self.assertIn("Kubernetes node n2", [one["what"] for one in report["unseen"]])

    def test_operator_is_frozen(self):
        self.serve("any")
        now = datetime.datetime.now(datetime.UTC)
        for hours, is_silent in (1, False), (-1, True):
            renewed = (now + datetime.timedelta(hours=hours)).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
            self.objects[LEASE] = {"spec": {"holderIdentity": "frozen", "leaseDurationSeconds": 15, "renewTime": renewed}}
            self.assertEqual("operatorSilentSeconds" in json.loads(self.status("-o", "json").stdout), is_silent)
            self.assertEqual("the operator last renewed its Lease" in self.status().stdout, is_silent)
