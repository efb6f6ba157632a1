#!/usr/bin/env python3
"""A real Prometheus scrapes the pods and the kubelet: the dashboards have data, also the panels that show the kubelet's figures.

With PENSTOCK_DASHBOARDS=FOLDER also the dashboards in there, such as Strimzi's.
"""
import json
import os
import pathlib
import sys
import tempfile
import unittest

sys.path[:0] = [__file__.rsplit("/tests/", 1)[0] + f"/tests/{folder}" for folder in ("support", "monitoring")]
import dashboards  # noqa: E402
from kubernetes import CLUSTER, OPERATOR_NAMESPACE, NamespaceTest, kubectl  # noqa: E402
from kubernetes_load import HOME, IS_OUR_NODE  # noqa: E402
from prometheus import CHART, Prometheus, discovered, rendered, scrape_configs  # noqa: E402

# The kubelet measures volumes of the type `local`, as it does a driver's. The default class makes a hostPath, of which it tells nothing.
MEASURED = """\
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: measured
  annotations: {defaultVolumeType: local}
provisioner: rancher.io/local-path
volumeBindingMode: WaitForFirstConsumer
"""
# What Strimzi's dashboards ask of the kubelet, for a cluster named demo.
OF_KUBELET = ['container_memory_usage_bytes{namespace="%s", pod=~"demo-.+", container="kafka"}',
              'container_cpu_usage_seconds_total{namespace="%s", pod=~"demo-.+", container="kafka"}',
              'kubelet_volume_stats_available_bytes{namespace="%s", persistentvolumeclaim=~"data(-[0-9]+)?-demo-.+"}']


def kubelet_scrapes():
    keys = {key: str(HOME / "run/pki" / name) for key, name in (("ca_file", "ca.crt"), ("cert_file", "admin.crt"), ("key_file", "admin.key"))}
    return [{"job_name": "kubelet" + path, "scheme": "https", "metrics_path": path, "tls_config": keys, "honor_labels": True,
             "scrape_interval": "5s", "static_configs": [{"targets": ["127.0.0.1:10250"]}]} for path in ("/metrics", "/metrics/cadvisor")]


@unittest.skipUnless(IS_OUR_NODE, "it needs the kubelet's port and the pods' addresses")
class MonitoringTest(NamespaceTest):
    def work(self):
        self.produce(300)
        self.in_pod("kafka-console-consumer.sh --topic test --group readers --from-beginning --max-messages 280")

    def test_the_dashboards_have_data(self):
        if "cannot find filesystem" in kubectl("get", "--raw", "/api/v1/nodes/node1/proxy/stats/summary", check=False).stderr:
            self.skipTest("this kubelet measures no disks; start tests/e2e/cluster with PENSTOCK_NODE_MEASURES_DISKS=true")
        kubectl("apply", "-f", "-", stdin=MEASURED)
        self.addCleanup(kubectl, "delete", "storageclass", "measured")
        self.start_cluster(manifest=CLUSTER.replace("size:", "storageClassName: measured\n    size:") + "  certificates: {}\n")
        operators = json.loads(kubectl("-n", OPERATOR_NAMESPACE, "get", "pods", "-o", "json").stdout)["items"]
        for pod in operators:  # The chart's PodMonitor is for the chart's operator, and this one is that of install.yaml.
            pod["metadata"]["labels"] = rendered("deployment")[0]["spec"]["template"]["metadata"]["labels"]
        targets = discovered([pod for pod in self.items("pod") + operators if "podIP" in pod["status"]])
        scrapes = [one for monitor in rendered("pod_monitors") for one in scrape_configs(monitor, targets)]
        prometheus = Prometheus(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())), scrapes + kubelet_scrapes())
        self.addCleanup(prometheus.stop)
        for selector in OF_KUBELET:
            prometheus.wait(lambda: len(prometheus.query(selector % self.namespace)) == 3, f"{selector} for each of three brokers")
        for folder in filter(None, [CHART / "monitoring/dashboards", os.environ.get("PENSTOCK_DASHBOARDS")]):
            paths = sorted(pathlib.Path(folder).glob("*.json"))
            self.assertTrue(paths, f"{folder} has no dashboard")
            for path in paths:
                def check():
                    return dashboards.check(prometheus, path, has_kubelet=True)
                prometheus.wait(lambda: not check()[0], lambda: f"data for {check()[0]}", self.work)
                print("  {}: {} queries have data; not asked: {} of a JVM".format(path.name, *check()[1]), flush=True)


if __name__ == "__main__":
    unittest.main(verbosity=2)
