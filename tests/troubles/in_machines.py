"""Disks, clocks, certificates and limits."""
import os
import pathlib
import shutil
import struct
import subprocess
import time
import unittest
import zlib

import kafka_wire
import secure
from built import built
from config_client import ConfigClient
from penstock import metrics, wait_until
from ward import SECONDS, Ward, ask, records
from world import shim

MB = 1 << 20
CLOCK = pathlib.Path(__file__).with_name("clock.c")
needs_root = unittest.skipUnless(os.geteuid() == 0, "only root can mount a small disk")
preloads = unittest.skipIf(os.environ.get("PENSTOCK_SANITIZE"), "a sanitizer's runtime wants to be loaded before everything else")


class Disks(Ward):
    def start_with_small_disk(self):
        """That of broker 2."""
        self.prepare(3, {"log.segment.bytes": str(MB), "replica.lag.time.max.ms": "2000"})
        data = self.nodes[2].data
        formatted = data.rename(data.with_name("formatted"))
        data.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=180m", "none", data], check=True)
        self.addCleanup(subprocess.run, ["umount", data], check=True)
        self.addCleanup(self.cluster.kill)
        shutil.copytree(formatted, data, dirs_exist_ok=True)
        self.cluster.start()
        self.create("orders", "1:2:3")
        self.batch = records(1, 500_000)
        for _ in range(40):
            self.write("orders", 0, self.batch)
        wait_until(lambda: sum(log.stat().st_size for log in data.glob("orders-0/*.log")) >= 40 * 500_000, SECONDS, "it is copied")
        return data

    def fill(self, data, left):
        with open(data / "filler", "ab", buffering=0) as filler:
            while shutil.disk_usage(data).free > left:
                filler.write(bytes(4096))

    @needs_root
    def test_disk_at_90_percent(self):
        self.fill(self.start_with_small_disk(), 18 * MB)
        finding = self.expect("DiskNearlyFull", "broker 2")
        self.assertIn("90% full", finding["evidence"][0])
        self.assertIn("retention.bytes", finding["remedies"][0]["command"])
        self.mend(finding)

    @needs_root
    def test_disk_full(self):
        data = self.start_with_small_disk()
        self.fill(data, 0)
        wait_until(lambda: metrics(self.nodes[2])["penstock_disk_full"], SECONDS, "the broker has measured its disk")
        self.write("orders", 0, self.batch)
        self.wait_for_isr("orders", 1, 3)
        self.expect("DiskFull", "broker 2", "PartitionsUnderReplicated")

    def start_with_slow_disk(self, overrides=None):
        self.prepare(3, {"log.segment.bytes": str(MB), **(overrides or {})})
        slow = self.directory / "slow"
        self.nodes[2].environment = {"LD_PRELOAD": str(shim()), "FAULT_SHIM_SLOW": str(slow)}
        self.cluster.start()
        self.create("bad", "2:1")
        batch = records(1, 600_000)
        for _ in range(6):
            self.write("bad", 0, batch, self.nodes[2])
        slow.write_text("700 /bad-")

        def read():
            with kafka_wire.Connection(self.nodes[2].port) as client:
                client.socket.settimeout(SECONDS)
                client.ask(kafka_wire.fetch(0))
        for _ in range(3):
            self.keep_doing(read, 0)

    @preloads
    def test_slow_disk(self):
        self.start_with_slow_disk()
        self.expect("DiskSlow", "broker 2")

    @preloads
    def test_client_dominates_a_slow_disk(self):
        self.start_with_slow_disk({"penstock.traffic.interval.ms": "24000"})
        self.create("flood", "2", f"segment.bytes={1000 * MB}")
        client, batch = "--it's $(noisy)", records(1, 900_000)
        self.keep_doing(lambda: self.write("flood", 0, batch, self.nodes[2], client))
        wait_until(lambda: any(row["BytesIn"] > 2 * MB for row in ask(
            self.nodes[2], "DescribeLogDirs", 4, Topics=[], IncludeTraffic=True)["Traffic"]["Clients"]), SECONDS, "its traffic is counted")
        report = self.doctor()
        self.expect("DiskSlow", "broker 2", "ClientDominates", report=report)
        self.mend(next(one for one in report["findings"] if one["reason"] == "ClientDominates"))
        wait_until(lambda: any(name.startswith("penstock_throttled_seconds") and client in name for name in metrics(self.nodes[2], "node")),
                   SECONDS, "the quota throttles the client")

    def test_damaged_segment(self):
        self.start(1, {"log.segment.bytes": str(MB), "penstock.scrub.interval.ms": "1000"})
        self.create("orders", "1")
        batch = records(1, 400_000)
        for _ in range(6):
            self.write("orders", 0, batch)
        with open(self.node.data / "orders-0" / f"{0:020}.log", "r+b") as segment:
            segment.seek(1000)
            segment.write(b"rot")
        wait_until(lambda: metrics(self.node)["penstock_damaged_segments"] > 0, 2 * SECONDS, "it is noticed")
        self.expect("SegmentsDamaged", "broker 1")

    def test_unreadable_topic_config(self):
        self.start()
        with ConfigClient(self.node.port) as client:
            client.create_topics({"orders": {"leader.replication.throttled.replicas": "2147483648:1"}})
        wait_until(lambda: metrics(self.node)["penstock_unreadable_config_topics"] > 0, SECONDS, "it is noticed")
        self.assertIn("2147483648:1", self.mend(self.expect("TopicConfigUnreadable", "topic orders")))

    def test_log_in_an_old_format(self):
        self.start()
        self.create("orders", "1")
        self.write("orders", 0, records(1))
        self.node.stop()
        message = struct.pack(">bbqii", 1, 0, 1000, -1, 40) + bytes(40)
        entry = struct.pack(">qiI", 0, len(message) + 4, zlib.crc32(message)) + message
        (self.node.data / "orders-0" / f"{0:020}.log").write_bytes(entry)
        self.node.start()
        self.expect("LogsUnopened", "broker 1")
        ask(self.node, "DeleteTopics", 1, TopicNames=["orders"], TimeoutMs=30_000)
        wait_until(lambda: metrics(self.node)["penstock_unopened_logs"] == 0, SECONDS, "the deleted topic no longer counts")

    def test_stray_log(self):
        self.start()
        self.create("orders", "1")
        self.write("orders", 0, records(1))
        self.node.stop()
        shutil.copytree(self.node.data / "orders-0", self.node.data / "forgotten-0")
        (self.node.data / "forgotten-0" / "partition.metadata").unlink()
        self.node.start()
        self.assertIn("forgotten-0", self.mend(self.expect("StrayLogs", "broker 1")))


class Machines(Ward):
    @preloads
    def test_clock_off(self):
        self.prepare(3)
        self.nodes[3].environment = {"LD_PRELOAD": str(built("clock.so", [CLOCK], ["clang-19", "-shared", "-fPIC", CLOCK]))}
        self.cluster.start()
        self.assertRegex(self.expect("ClockOff", "broker 3")["evidence"][0], "4m59s|5m0s")

    def test_leaked_connections(self):
        self.start(1, {"max.connections.per.ip.overrides": "127.0.0.2:3"})
        self.keep_doing(lambda: self.enterContext(kafka_wire.Connection(self.node.port, source="127.0.0.2")))
        self.expect("ConnectionsRefused", "broker 1")


class Doors(Ward):
    def start_secure(self, overrides=None):
        self.node = secure.SecureBroker(self.directory, overrides)
        self.addCleanup(self.node.stop)
        self.address = f"127.0.0.1:{self.node.ports['SASL']}"
        return self.node

    def renew(self, **options):
        secure.Identity(self.directory, "broker", self.node.authority, **options)

    def as_alice(self, password=secure.PASSWORD):
        config = self.directory / "client.properties"
        properties = {"security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512", **secure.stores(self.node.authority),
                      "sasl.jaas.config": secure.jaas("SCRAM", username="alice", password=password)}
        config.write_text("".join(f"{name}={value}\n" for name, value in properties.items()))
        return self.doctor("--command-config", config, at=self.address)

    def test_expired_certificate(self):
        self.start_secure()
        self.renew(days=0)  # It ends in the second in which it begins.
        made = time.time()
        self.node.start()
        wait_until(lambda: time.time() > made + 2, SECONDS, "the certificate has ended")
        self.expect("CertificateExpired", self.address, report=self.as_alice())
        self.expect("CertificateExpired", "broker 1")

    def test_certificate_about_to_expire(self):
        self.start_secure()
        self.renew(days=2)
        self.node.start()
        self.expect("CertificateExpires", "broker 1", report=self.as_alice())

    def test_certificate_for_another_name(self):
        self.start_secure()
        self.renew(hosts="DNS:elsewhere.example")
        self.node.start()
        self.assertIn("elsewhere.example", self.mend(self.expect("CertificateRefused", self.address, report=self.as_alice())))

    def test_key_file_cut_off(self):
        self.start_secure().start()
        self.node.identity.both.write_text(self.node.identity.both.read_text()[:100])
        wait_until(lambda: metrics(self.node)["penstock_certificate_files_unusable"] == 1, SECONDS, "it is noticed")
        self.expect("KeysUnusable", "broker 1", report=self.as_alice())

    def test_wrong_password_or_protocol(self):
        self.start_secure().start()
        self.expect_nothing(self.as_alice())
        self.expect("LoginRefused", self.address, report=self.as_alice("guessed"))
        self.expect("WrongProtocol", self.address, report=self.doctor(at=self.address))
        clear = f"127.0.0.1:{self.node.ports['CLEAR']}"
        self.expect("WrongProtocol", clear, report=self.doctor(at=clear))

    def test_application_with_an_old_password(self):
        self.start_secure().start()

        def log_in():
            with self.node.connect() as client:
                client.log_in(secret="old")
        for _ in range(2):
            self.keep_doing(log_in)
        self.expect("LoginsFail", "broker 1", report=self.as_alice())

    def test_user_without_rights_is_told_what_is_hidden(self):
        self.start_secure({"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                           "super.users": "User:ANONYMOUS"}).start()
        report = self.as_alice()
        self.expect_nothing(report)
        self.assertIn("the metadata quorum", [one["what"] for one in report["unseen"] if "not authorized" in one["why"]])

    def test_application_without_rights(self):
        self.start_secure({"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                           "super.users": "User:ANONYMOUS"}).start()
        client = self.enterContext(self.node.connect())
        client.log_in()
        self.keep_doing(lambda: client.call("Metadata", 4, Topics=[{"Name": "payroll"}]))
        self.expect("AccessDenied", "broker 1")
