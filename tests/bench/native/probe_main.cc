// bench-probe sends small records with librdkafka at a fixed rate, until its standard input is closed.
//
// It prints "ready" when every partition has acknowledged a record. At the end, it prints a line for each
// later record: when it was due and how long its acknowledgement took from then, in nanoseconds. A failed
// send has -1.
#include <librdkafka/rdkafka.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <deque>
#include <thread>

#include <fmt/format.h>

#include "tests/bench/native/program.h"

namespace penstock::bench {
namespace {

constexpr int kFlushTimeoutMs = 120'000;
constexpr Option kProbeOptions[] = {
    {"--bootstrap", "127.0.0.1:9092", "Addresses of brokers, separated by commas."},
    {"--topic", "probe", "An existing topic."},
    {"--partitions", "6", "Partitions of the topic. Each gets a record in turn."},
    {"--rate", "500", "Records per second."},
};

struct ProbeRecord {
  std::int64_t due_ns = 0;
  std::int64_t latency_ns = -1;
};

void on_delivery(rd_kafka_t* /*producer*/, const rd_kafka_message_t* message, void* /*opaque*/) {
  auto* record = static_cast<ProbeRecord*>(message->_private);
  if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) record->latency_ns = now_ns() - record->due_ns;
}

rd_kafka_t* create_producer(const std::string& bootstrap) {
  const std::map<std::string, std::string> configs = {{"bootstrap.servers", bootstrap},
                                                      {"acks", "all"},
                                                      {"linger.ms", "0"},
                                                      {"socket.nagle.disable", "true"},
                                                      {"log_level", "2"}};
  std::array<char, 256> error{};
  rd_kafka_conf_t* conf = rd_kafka_conf_new();
  rd_kafka_conf_set_dr_msg_cb(conf, on_delivery);
  for (const auto& [name, value] : configs) {
    if (rd_kafka_conf_set(conf, name.c_str(), value.c_str(), error.data(), error.size()) != RD_KAFKA_CONF_OK)
      fail(error.data());
  }
  rd_kafka_t* producer = rd_kafka_new(RD_KAFKA_PRODUCER, conf, error.data(), error.size());
  if (producer == nullptr) fail(error.data());
  return producer;
}

// Returns false if the standard input is closed before that time.
bool wait_until_due(std::int64_t due_ns) {
  const std::int64_t wait_ns = std::max<std::int64_t>(due_ns - now_ns(), 0);
  const timespec wait{wait_ns / kSecondNs, wait_ns % kSecondNs};
  pollfd input{STDIN_FILENO, POLLIN, 0};
  return ::ppoll(&input, 1, &wait, nullptr) == 0;
}

void run_probe(const Options& options) {
  const int partitions = options.integer("--partitions", 1);
  const std::int64_t interval_ns = kSecondNs / options.integer("--rate", 1, 100'000);
  rd_kafka_t* producer = create_producer(options.text("--bootstrap"));
  rd_kafka_topic_t* topic = rd_kafka_topic_new(producer, options.text("--topic").c_str(), nullptr);
  std::string value(100, 'x');
  std::deque<ProbeRecord> records;
  const auto send = [&](std::int64_t due_ns) {
    const auto partition = static_cast<std::int32_t>(std::ssize(records) % partitions);
    rd_kafka_produce(topic, partition, 0, value.data(), value.size(), nullptr, 0,
                     &records.emplace_back(due_ns));
  };

  for (int i = 0; i < partitions; ++i) send(now_ns());
  rd_kafka_flush(producer, kFlushTimeoutMs);
  if (std::ranges::count(records, -1, &ProbeRecord::latency_ns) > 0) fail("Failed to send the first records");
  records.clear();
  if (std::puts("ready") < 0 || std::fflush(stdout) != 0) fail_system_call("write to the standard output");
  {
    const std::jthread listener([producer](const std::stop_token& stop) {
      while (!stop.stop_requested()) rd_kafka_poll(producer, 10);
    });
    for (std::int64_t due_ns = now_ns(); wait_until_due(due_ns); due_ns += interval_ns) send(due_ns);
  }
  rd_kafka_flush(producer, kFlushTimeoutMs);
  for (const ProbeRecord& record : records) fmt::print("{} {}\n", record.due_ns, record.latency_ns);
  rd_kafka_topic_destroy(topic);
  rd_kafka_destroy(producer);
}

}  // namespace
}  // namespace penstock::bench

int main(int argc, char** argv) {
  penstock::bench::run_probe({argc, argv, penstock::bench::kProbeOptions});
  return 0;
}
