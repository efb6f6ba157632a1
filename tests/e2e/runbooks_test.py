#!/usr/bin/env python3
"""Runs every command of the runbooks and troubleshooting pages on manifests/examples/production, with nothing but a kubeconfig."""
import json
import re
import sys
import unittest

sys.path.insert(0, __file__.rsplit("/tests/", 1)[0] + "/tests/support")
from kubernetes import ONE_BROKER, READY_SECONDS, condition, kubectl, records, wait_until
from pages import ROOT, Reader, blocks
from production import ProductionTest, diagnostics, labeled, wait_for
from runbook_commands import FOLDERS, all_pages, commands_of

PAGES = all_pages()
# This command prints something only during an incident, whereas the rest of its page needs a healthy cluster.
FINDINGS = next(block for block in PAGES["troubleshooting/doctor"] if "NeedsAttention" in block.text)
PAGES["troubleshooting/doctor"].remove(FINDINGS)
NOT_RUN = {
    "kubectl describe certificates": "It needs cert-manager, which the production example does not use.",
    "penstock rebalance --balance-disks": "The page gives it only for clusters without Kubernetes.",
}
# The tests set up an incident for these pages. All other pages run on the healthy cluster.
INCIDENTS = {
    "backup": ("runbooks/backup-fails", "runbooks/backup-too-old", "runbooks/object-storage-fails"),
    "broker": ("runbooks/cluster-silent", "runbooks/no-active-controller", "runbooks/node-down", "runbooks/partitions-offline",
               "runbooks/partitions-under-replicated", "runbooks/partitions-under-min-isr"),
    "cancellation": ("troubleshooting/backups",),
    "connect": ("runbooks/connect-workers-down", "runbooks/connector-fails"),
    "disk": ("runbooks/disk-full",),
    "memory": ("runbooks/node-restarting",),
    "mirror": ("runbooks/mirror-behind", "operations/mirroring", "security/token-logins"),
    "transaction": ("runbooks/transaction-stuck",),
}
PLACEHOLDERS = {"NAMESPACE": "kafka", "NAME": "example", "GROUP": "stuck", "TOPIC": "unmanaged", "N": "0", "OFFSET": "5",
                "SEGMENT": "00000000000000000000.log"}
# The reader adds these arguments to a command that a sentence only names, or confirms it at the prompt.
ARGUMENTS = {
    "penstock mirror resume": " example",
    "penstock mirror update": " example --bytes-per-second 1Mi",
    "kubectl penstock backup delete NAME": " --yes",
}
# The first pattern that matches a command gives the pattern for its output. A command without an entry fails.
OUTPUTS = {
    "backup cancel": "Cancelled the job Create",
    "backup create": "Created backup manual-",
    "backup delete": "Deleted backup example",
    "backup describe": r"^ *test +\d",
    "backup list": "^example ",
    "backup release-retention": "^No restore suspends the retention or compaction of .*unmanaged",
    "brokers list": "zone-a",
    "doctor --help": "exit status",
    r"doctor \|\|": "MinISRAboveReplicas",
    "doctor": "3 brokers",
    "groups describe": r"test +0 +10 +5,?000",
    "groups list": "^stuck ",
    "mirror (list|status|resume|update)": "example",
    "penstock status": "KafkaCluster kafka/demo",
    "penstock transactions$": "--transactional-id open",
    "topics list --internal": "__consumer_offsets",
    "configs.sh --alter": "Completed updating",
    "configs.sh --describe --entity-type clients": "consumer_byte_rate=",
    "configs.sh --describe --entity-type topics --entity-name test$": "^Dynamic configs for topic test ",
    "configs.sh --describe --entity-type topics": "retention.ms=604800000",
    "configs.sh --describe --entity-type users": "shop.api.*producer_byte_rate=",
    "configs.sh --describe --topic": "max.message.bytes=",
    "consumer-groups.sh --describe": "stuck +test +0 +10 +5000 +4990",
    "consumer-groups.sh .*--reset-offsets": "stuck +test +0 +4711",
    "delete-records.sh": r"unmanaged-0\s+low_watermark: 5",
    "dump-log.sh": "payload: record-4999",
    "election-type preferred": "Successfully completed leader election.*unmanaged-0",
    "election-type unclean": "Valid replica already elected",
    "topics.sh --create": "Created topic",
    "topics.sh --delete": r"\A\Z",
    "topics.sh --describe --unavailable": r"Topic: offline\s.*Leader: none",
    "topics.sh --describe --under": r"Topic: test\s.*Isr: [01],[01]\s",
    "topics.sh --describe": r"Topic: test\s.*Isr: \d,\d,\d",
    "topics.sh --list": "^shop.orders$",
    "describe kafkacluster": "Type: +BackupsHealthy",
    "describe kafkaconnect": "Type: +Ready",
    "describe pod": "Restart Count",
    "get deployment,pods,leases": "^lease.*penstock-operator",
    "get nodes": "^node1 .*zone-a",
    "get pvc": "^data-demo-0 +Bound .*10Gi",
    "get (penstock|kafkatopics.*--all-namespaces)": "^shop .*shop.orders",
    "get pods": "demo-2 .*Pending",
    "jsonpath.*NeedsAttention": "(?i)broker 2|demo-2",
    "jsonpath.*Stalled": '"type":"Stalled"',
    "jsonpath.*balancing": '"state":',
    "jsonpath.*faultTolerance": "partitionsAtRisk",
    "jsonpath.*notAfter": "demo-nodes-tls",
    "jsonpath.*spec.config": "auto.create.topics.enable",
    "logs demo-0 >demo-0.log": r"\Ano failures logged$| tiered-storage: ",
    "kubectl .*logs": "Z (info|warn) ",
    "kubectl patch": "patched",
    "GET /metrics": "^penstock_disk_oldest_call_seconds",
    "scale deployment": "scaled",
    "uncordon": "node1 .*uncordoned",
}


def as_typed(command, page):
    """Fills in the placeholders. Pages that are not written for the plugin get the prefix that docs/runbooks/README.md describes."""
    command += ARGUMENTS.get(command, "")
    if not page.startswith(FOLDERS):
        command = re.sub(r"^(penstock |(?=kafka-))", "kubectl penstock ", command)
    return re.sub(r"\b[A-Z]+\b", lambda word: PLACEHOLDERS.get(word[0], word[0]), command)


def expected_output(command):
    return next((output for pattern, output in OUTPUTS.items() if re.search(pattern, command)), None)


def create(kind, name, **spec):
    kubectl("create", "-f", "-", stdin=labeled("penstock.dev/v1alpha1", kind, name, spec=spec))


class CoverageTest(unittest.TestCase):
    """These tests need no Kubernetes."""
    commands = {command for page in PAGES.values() for block in page for command in commands_of(block)}

    def test_every_command_has_an_expected_output(self):
        self.assertEqual([command for command in self.commands - set(NOT_RUN) if not expected_output(command)], [])

    def test_every_exception_is_still_in_a_page(self):
        self.assertEqual({*NOT_RUN, *ARGUMENTS} - self.commands, set())


class RunbooksTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.reader = Reader()
        cls.addClassCleanup(cls.reader.close)
        cls.reader.home.mkdir()
        config = cls.reader.home / "kubeconfig"
        config.write_text(kubectl("config", "view", "--raw", "--minify", "--flatten").stdout)
        kubectl("--kubeconfig", config, "config", "set-context", "--current", "--namespace=kafka")
        create("KafkaTopic", "test", clusterRef={"name": "demo"}, partitions=1)
        wait_for("kafka", "kafkatopic/test")
        wait_for("kafka", "kafkacluster/demo", condition="ObjectStorageReady")
        cls.shell("seq -f record-%g 0 4999 | kubectl penstock produce test")
        cls.shell("kubectl penstock kafka-consumer-groups.sh --group stuck --topic test --reset-offsets --to-offset 10 --execute")
        cls.shell("kubectl penstock kafka-topics.sh --create --topic unmanaged --replica-assignment 0:1:2")

    @classmethod
    def shell(cls, command):
        status, output = cls.reader.type(command)
        if status != 0:
            raise AssertionError(f"{command} exited with {status}:\n{output[-3000:]}")
        return output

    def setUp(self):
        super().setUp()
        self.addCleanup(self.reader.end_page)
        wait_for("kafka", "kafkacluster/demo", "kafkatopic/test")

    def follow(self, *pages):
        """Runs the pages' commands, and returns their output."""
        return "".join(self.run_block(block) for page in pages for block in PAGES[page])

    def test_a_noisy_client_is_found_and_limited(self):
        lines = (ROOT / "docs/operations/traffic.md").read_text().split("\n")
        find, users, limit, check, unused = (text for _, _, text in blocks.code_of(lines) if text.startswith("kubectl"))

        def is_found():
            self.shell("seq 1000 | kubectl penstock produce shop.orders --kafka-user shop/shop.api")
            return re.search(r"(?m)^User:shop.api +[1-9]", self.shell(find))
        wait_until(is_found, READY_SECONDS, "top shows the user")
        variants = re.findall(r"\| `(top [^`]+)` \|", "\n".join(lines))
        self.assertEqual(len(variants), 4)
        for variant in variants:
            self.assertRegex(self.shell(f"kubectl penstock -n kafka {variant} --once"), "(?m)^(USER|TOPIC) ")
        self.assertRegex(self.shell(users), "(?m)^shop +shop.api")
        self.addCleanup(kubectl, "-n", "shop", "patch", "kafkauser", "shop.api", "--type=merge", "-p", '{"spec": {"quotas": null}}')
        self.shell(limit)
        wait_until(lambda: "producer_byte_rate=2097152" in self.shell(check), READY_SECONDS, "the quota is set")
        # A broker measures the rate over 11 seconds, so these 30 MB exceed the quota.
        self.shell("seq -f %010000g 3000 | kubectl penstock produce shop.orders --partition 0 --kafka-user shop/shop.api")
        scrape = r'''exec 3<>/dev/tcp/$POD_IP/9404; printf "GET /metrics HTTP/1.0\r\n\r\n" >&3; cat <&3'''
        throttled = [line for broker in range(3) for line in self.in_pod(scrape, f"demo-{broker}").stdout.splitlines()
                     if line.startswith("penstock_throttled_seconds")]
        self.assertIn('quota="producer_byte_rate",user="shop.api"', "".join(throttled))
        listed = self.shell(unused)
        self.assertRegex(listed, "(?m)^unmanaged ")
        self.assertNotRegex(listed, "(?m)^shop.orders ")

    def run_block(self, block):
        printed = ""
        for command in commands_of(block):
            if command in NOT_RUN:
                continue
            with self.subTest(str(block), command=command):
                output = self.shell(as_typed(command, block.page))
                printed += output
                self.assertIsNotNone(expected_output(command), "Add the command to OUTPUTS.")
                self.assertRegex(output, f"(?m){expected_output(command)}")
                if patched := re.search(r"^(\S+)/(\S+) patched", output, re.M):
                    ready = self.reconciled(*patched.groups())
                    self.assertNotEqual(ready["reason"], "InvalidSpec", ready)
        with self.subTest(str(block)):
            for pattern in block.prints:
                self.assertRegex(printed, f"(?m){pattern}")
        return printed

    def reconciled(self, kind, name):
        """Waits until the operator has seen the current spec, and returns the Ready condition."""
        return wait_until(lambda: condition(self.get(kind, name), "Ready"), READY_SECONDS, diagnostics)

    def wait_for_output(self, pattern, *words):
        wait_until(lambda: re.search(pattern, self.plugin(*words).stdout), READY_SECONDS, f"{words} prints {pattern}")

    def wait_for_config(self, config):
        self.wait_for_output(rf" {config} ", "configs", "--describe", "--topic", "test")

    def test_backups(self):
        self.plugin("backup", "create", "example")
        self.follow(*INCIDENTS["backup"])
        self.assertIsNone(self.get("kafkabackup", "example"))

    def test_broker_down(self):
        self.plugin("backup", "create", "example")
        self.plugin("topics", "--create", "--topic", "offline", "--replica-assignment", 2, "--config", "min.insync.replicas=1")
        self.patch("kafkatopic", "test", {"minInSyncReplicas": 3})
        wait_for("kafka", "kafkatopic/test")
        kubectl("taint", "node", "node1", "runbooks:NoSchedule")
        self.addCleanup(kubectl, "taint", "node", "node1", "runbooks-")
        self.kubectl("delete", "pod", "demo-2", "--grace-period=1")
        self.wait_for_output("Leader: none", "topics", "--describe", "--topic", "offline")
        self.follow(*INCIDENTS["broker"])
        self.wait_for_config("min.insync.replicas=2")
        # The condition can still hold a finding of an earlier test.
        wait_until(lambda: re.search(expected_output(FINDINGS.text), str(condition(self.get("kafkacluster", "demo"), "NeedsAttention"))),
                   READY_SECONDS, diagnostics)
        self.run_block(FINDINGS)
        # This backup waits for the offline partition until the page cancels it.
        self.plugin("backup", "create", "before-upgrade", "--no-wait")
        self.addCleanup(self.kubectl, "delete", "kafkabackup/before-upgrade", "--wait=false")
        wait_until(lambda: self.get("kafkabackup", "before-upgrade").get("status", {}).get("job"), READY_SECONDS, diagnostics)
        self.follow(*INCIDENTS["cancellation"])

    def test_connect_without_workers(self):
        create("KafkaConnect", "example", clusterRef={"name": "demo"}, image="localhost/penstock:dev", userRef={"name": "missing"})
        self.addCleanup(self.kubectl, "delete", "kafkaconnect,kafkaconnector", "--all")
        create("KafkaConnector", "example", connectRef={"name": "example"}, **{"class": "FileStreamSource"})
        reasons = [self.reconciled(kind, "example")["reason"] for kind in ("kafkaconnect", "kafkaconnector")]
        for page, reason in zip(INCIDENTS["connect"], reasons, strict=True):
            self.assertIn(reason, self.follow(page))

    def test_disk_space(self):
        # The test node's volumes cannot grow, so the cluster is Ready again only with its former size.
        self.addCleanup(self.patch, "kafkacluster", "demo", {"storage": self.get("kafkacluster", "demo")["spec"]["storage"]})
        self.follow(*INCIDENTS["disk"])
        self.wait_for_config("retention.ms=86400000")

    def test_healthy_cluster(self):
        self.plugin("produce", "unmanaged", stdin="\n".join(records(10)) + "\n")
        self.plugin("configs", "--alter", "--entity-type", "clients", "--entity-name", "slow", "--add-config", "consumer_byte_rate=1000")
        # Reordering the replicas leaves a leader that is not the preferred one.
        order = {"version": 1, "partitions": [{"topic": "unmanaged", "partition": 0, "replicas": [1, 0, 2]}]}
        self.plugin("kafka-reassign-partitions", "--execute", "--reassignment-json-file", "/dev/stdin", stdin=json.dumps(order))
        segment = PLACEHOLDERS["SEGMENT"]
        self.shell(f"kubectl exec demo-0 -- cat /var/lib/penstock/data/test-0/{segment} >{segment}")
        self.follow(*(page for page in PAGES if not any(page in pages for pages in INCIDENTS.values())))
        self.wait_for_config("max.message.bytes=4194304")

    def test_mirror(self):
        source = "runbooks-source"
        self.create_namespace(source)
        kubectl("-n", source, "apply", "-f", "-", stdin=ONE_BROKER.replace("spec:", "spec:\n  networkPolicy: None"))
        wait_for(source, "kafkacluster/demo")
        self.shell(f"kubectl penstock topics create mirrored -n {source}")
        address = kubectl("-n", source, "get", "kafkacluster/demo", "-o", "jsonpath={.status.bootstrapServers}").stdout
        self.plugin("mirror", "create", "example", "--source", address)
        self.wait_for_output("Mirroring", "mirror", "status", "example")
        self.assertRegex(self.follow(*INCIDENTS["mirror"]), "mirrored +Mirroring")

    def test_open_transaction(self):
        self.shell("kubectl penstock kafka-producer-perf-test --topic shop.orders --num-records 600 --record-size 10 --throughput 2 "
                   "--transactional-id open --transaction-duration-ms 600000 --command-property transaction.timeout.ms=600000 &")
        self.wait_for_output("Ongoing", "transactions")
        printed = self.follow(*INCIDENTS["transaction"])
        self.shell(re.search("kubectl penstock transactions forceTerminateTransaction.*", printed)[0])
        self.wait_for_output("^No ", "transactions")

    def test_raising_the_memory_limit(self):
        """This test sorts last, so that no other test waits for the rest of the rolling restart."""
        def restarted():
            return [pod["metadata"]["name"] for pod in self.items("pod", "-l", "penstock.dev/cluster=demo")
                    if pod["spec"]["containers"][0]["resources"]["limits"]["memory"] == "2Gi"]

        self.assertEqual(restarted(), [])
        self.follow(*INCIDENTS["memory"])
        wait_for("kafka", f"pod/{wait_until(restarted, READY_SECONDS, diagnostics)[0]}")


if __name__ == "__main__":
    unittest.main(verbosity=2)
