// bench-load puts the same load on any Kafka broker, and prints one JSON object about its window.
//
// A run has a ramp, which is not measured, the window, and a drain. It fails unless every partition's end
// offset matches the acknowledged records and every consumer has received all of them. Without producers, the
// consumers read the topic from its start, and the window lasts until they reach its end.
#include <sys/prctl.h>
#include <unistd.h>

#include <csignal>
#include <ctime>

#include "tests/bench/native/consumer.h"
#include "tests/bench/native/producer.h"

namespace penstock::bench {
namespace {

constexpr std::int64_t kTimeoutNs = 300 * kSecondNs;
constexpr Option kLoadOptions[] = {
    {"--host", "127.0.0.1", "IPv4 address of a broker."},
    {"--port", "9092", "Port of that broker."},
    {"--tls-ca", "", "Use TLS, and trust the CA in this PEM file."},
    {"--tls-pem", "", "With --tls-ca, authenticate with the key and certificate in this file."},
    {"--topic", "bench", "An existing topic that no other client writes to."},
    {"--producers", "1", "Producers, each with one connection. They are spread over the leaders."},
    {"--record-bytes", "100", "Size of a record's value."},
    {"--batch-records", "1", "Records in a batch. A request has one batch."},
    {"--lz4", "0", "1 compresses the batches."},
    {"--in-flight", "1", "Requests in flight for each producer, at most 5."},
    {"--sticky-bytes", "16384", "Bytes after which a producer moves to its leader's next partition."},
    {"--partitions-per-producer", "0", "Partitions that a producer writes to. 0 is all of its leader's."},
    {"--rate", "0", "Requests per second of all producers together. 0 is a closed loop."},
    {"--transaction-requests", "0", "Requests in a transaction. 0 disables transactions."},
    {"--consumers", "0", "Consumers, each of which reads all partitions."},
    {"--consume-megabytes", "0", "Limit in MB/s for each consumer and leader. 0 is no limit."},
    {"--ramp-seconds", "0.5", "Time before the window."},
    {"--seconds", "3", "Length of the window."},
    {"--megabytes", "2000", "End the window early after this many MB, and the ramp after a fifth of them."},
    {"--pids", "", "Broker processes whose CPU time is measured, separated by commas."},
};

double cpu_seconds(const std::vector<int>& pids) {
  double seconds = 0;
  for (const int pid : pids) {
    clockid_t clock{};
    timespec used{};
    if (clock_getcpuclockid(pid, &clock) != 0 || clock_gettime(clock, &used) != 0) {
      fail(fmt::format("Failed to read the CPU time of process {}", pid));
    }
    seconds += static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / kSecondNs;
  }
  return seconds;
}

void print_percentiles(std::string_view name, std::vector<std::int64_t>& latencies_ns) {
  if (latencies_ns.empty()) return;
  std::ranges::sort(latencies_ns);
  const auto at_ms = [&](std::size_t per_mille) {
    return static_cast<double>(latencies_ns[(latencies_ns.size() * per_mille + 999) / 1000 - 1]) / 1e6;
  };
  fmt::print(R"(, "{0}_p50_ms": {1}, "{0}_p99_ms": {2}, "{0}_max_ms": {3})", name, at_ms(500), at_ms(990),
             at_ms(1000));
}

ProducerSettings producer_settings(const Options& options) {
  const ProducerSettings settings{
      .record_bytes = options.integer("--record-bytes", 8, 1 << 20),
      .batch_records = options.integer("--batch-records", 1, 100'000),
      .is_compressed = options.integer("--lz4", 0, 1) == 1,
      .in_flight_max = options.integer("--in-flight", 1, 5),
      .sticky_bytes = options.integer("--sticky-bytes", 0),
      .partitions_per_producer = options.integer("--partitions-per-producer", 0, 100'000),
      .transaction_requests = options.integer("--transaction-requests", 0)};
  const bool has_consumers = options.integer("--consumers", 0, 1000) > 0;
  if (std::int64_t{settings.record_bytes} * settings.batch_records > 16 << 20)
    fail("A batch is limited to 16 MiB");
  if (settings.transaction_requests > 0 && settings.in_flight_max > 1)
    fail("Transactions need --in-flight 1");
  if (has_consumers && (settings.is_compressed || settings.transaction_requests > 0)) {
    fail("--consumers cannot be combined with --lz4 or --transaction-requests");
  }
  if (!has_consumers && options.integer("--producers", 0, 10'000) == 0)
    fail("Set --producers or --consumers");
  return settings;
}

class Load {
 public:
  explicit Load(const Options& options)
      : settings_(producer_settings(options)),
        rate_(options.decimal("--rate", 0, 1e6)),
        ramp_seconds_(options.decimal("--ramp-seconds", 0, 600)),
        window_seconds_(options.decimal("--seconds", 0.001, 600)),
        window_bytes_(std::int64_t{options.integer("--megabytes", 1)} * 1'000'000),
        pids_(options.integers("--pids")),
        tls_(tls_client_context(options.text("--tls-ca"), options.text("--tls-pem"))),
        topic_(loop_, {options.text("--host"), options.integer("--port", 1, 65535)}, tls_.get(),
               options.text("--topic")),
        tally_{.expected_offsets = topic_.end_offsets()} {
    const base::Bytes batch = build_batch(settings_);
    for (int i = 0; i < options.integer("--producers", 0, 10'000); ++i) {
      producers_.emplace_back(settings_, batch, topic_, tally_, i);
    }
    const ConsumerSettings consumer{
        .record_bytes = settings_.record_bytes,
        .is_from_start = producers_.empty(),
        .bytes_per_second_max = options.decimal("--consume-megabytes", 0, 1e6) * 1e6};
    for (int i = 0; i < options.integer("--consumers", 0); ++i) {
      for (const Topic::Leader& leader : topic_.leaders())
        consumers_.emplace_back(consumer, topic_, leader, tally_);
    }
  }

  void run() {
    started_ns_ = now_ns();
    if (rate_ == 0) std::ranges::for_each(producers_, &Producer::start_closed_loop);
    if (!producers_.empty()) produce_for(ramp_seconds_, window_bytes_ / 5);
    const Snapshot begin = snapshot();
    tally_.window_begin_ns = begin.at_ns;
    producers_.empty() ? drain() : produce_for(window_seconds_, window_bytes_);
    // A window without an acknowledgement would have no cost per request.
    while (!producers_.empty() && tally_.counts.requests == begin.counts.requests) {
      if (now_ns() > begin.at_ns + kTimeoutNs) fail("No request was acknowledged for five minutes");
      produce_for(0.01, 1);
    }
    const Snapshot end = snapshot();
    tally_.window_end_ns = end.at_ns;
    submit_due_requests(end.at_ns);
    drain();
    verify_end_offsets();
    print(begin, end);
  }

 private:
  struct Snapshot {
    std::int64_t at_ns;
    Counts counts;
    double broker_cpu_seconds;
    double client_cpu_seconds;
  };

  Snapshot snapshot() const { return {now_ns(), tally_.counts, cpu_seconds(pids_), cpu_seconds({getpid()})}; }

  // Returns the time at which the next request is due. The schedule never waits for a response.
  std::int64_t submit_due_requests(std::int64_t now) {
    while (rate_ > 0 && !producers_.empty()) {
      const auto due_ns =
          started_ns_ + static_cast<std::int64_t>(static_cast<double>(submitted_) / rate_ * kSecondNs);
      if (due_ns > now) return due_ns;
      producers_[submitted_++ % producers_.size()].submit(due_ns);
    }
    return kNever;
  }

  void poll(std::int64_t now, std::int64_t deadline_ns) {
    for (Consumer& consumer : consumers_) deadline_ns = std::min(deadline_ns, consumer.poll(now));
    loop_.run_once(deadline_ns);
  }

  void produce_for(double seconds, std::int64_t bytes) {
    const std::int64_t end_ns = now_ns() + static_cast<std::int64_t>(seconds * kSecondNs);
    const std::int64_t end_bytes = tally_.counts.produced_bytes + bytes;
    for (auto now = now_ns(); now < end_ns && tally_.counts.produced_bytes < end_bytes; now = now_ns()) {
      poll(now, std::min(end_ns, submit_due_requests(now)));
    }
  }

  void drain() {
    std::ranges::for_each(producers_, &Producer::finish);
    const std::int64_t deadline_ns = now_ns() + kTimeoutNs;
    while (!std::ranges::all_of(producers_, &Producer::is_idle) ||
           !std::ranges::all_of(consumers_, &Consumer::has_caught_up)) {
      if (now_ns() > deadline_ns) fail("Acknowledgements or records are still missing after five minutes");
      poll(now_ns(), deadline_ns);
    }
  }

  void verify_end_offsets() const {
    const auto compare = [this]() -> std::string {
      const std::vector<std::int64_t> offsets = topic_.end_offsets();
      const auto [actual, expected] = std::ranges::mismatch(offsets, tally_.expected_offsets);
      if (actual == offsets.end()) return "";
      return fmt::format("Partition {}-{} ends at offset {}, but the acknowledged records end at {}",
                         topic_.name(), actual - offsets.begin(), *actual, *expected);
    };
    // A coordinator writes the markers of a transaction after it has acknowledged the commit.
    if (settings_.transaction_requests > 0) return retry(compare);
    if (const std::string problem = compare(); !problem.empty()) fail(problem);
  }

  void print(const Snapshot& begin, const Snapshot& end) {
    fmt::print(
        R"({{"seconds": {}, "requests": {}, "produced_bytes": {}, "consumed_bytes": {}, )"
        R"("broker_cpu_seconds": {}, "client_cpu_seconds": {})",
        static_cast<double>(end.at_ns - begin.at_ns) / kSecondNs, end.counts.requests - begin.counts.requests,
        end.counts.produced_bytes - begin.counts.produced_bytes,
        end.counts.consumed_bytes - begin.counts.consumed_bytes,
        end.broker_cpu_seconds - begin.broker_cpu_seconds, end.client_cpu_seconds - begin.client_cpu_seconds);
    print_percentiles("ack", tally_.ack_ns);
    print_percentiles("end_to_end", tally_.end_to_end_ns);
    print_percentiles("commit", tally_.commit_ns);
    fmt::print("}}\n");
  }

  const ProducerSettings settings_;
  const double rate_;
  const double ramp_seconds_;
  const double window_seconds_;
  const std::int64_t window_bytes_;
  const std::vector<int> pids_;
  const TlsContext tls_;
  EventLoop loop_;
  Topic topic_;
  Tally tally_;
  std::deque<Producer> producers_;
  std::deque<Consumer> consumers_;
  std::int64_t started_ns_ = 0;
  std::size_t submitted_ = 0;
};

}  // namespace
}  // namespace penstock::bench

int main(int argc, char** argv) {
  using namespace penstock::bench;
  std::signal(SIGPIPE, SIG_IGN);
  // The default slack would add up to 50 microseconds to every latency at a fixed rate.
  prctl(PR_SET_TIMERSLACK, 1);
  Load(Options(argc, argv, kLoadOptions)).run();
}
