// One broker or three write a plain and a compacted topic. In each round a broker is stopped or killed, one
// bit flips in one of its files, and it starts, takes more records and is killed again. Every kind of file is
// equally likely. No replica may serve a wrong batch, start later or end earlier than before. With three
// replicas every batch must become readable again; a sole replica may lose the batch that was hit.
#include <algorithm>

#include <fmt/core.h>

#include "tests/sim/age_writer.h"
#include "tests/sim/bit_flips.h"
#include "tests/sim/scenario_parts.h"

namespace penstock::sim {

namespace {

constexpr int kFlipRounds = 8;
constexpr AgePlan kFlipsPlan{.wall_rate = 8640};

aio::SimScheduler::Options flips_clocks() {
  aio::SimScheduler::Options options;
  options.wall_rate = kFlipsPlan.wall_rate;
  return options;
}

ClusterOptions flips_options(std::uint64_t seed) {
  const int nodes = seed % 2 == 0 ? 3 : 1;
  ClusterOptions options{.nodes = nodes,
                         .replicas = nodes,
                         .min_insync_replicas = std::min(nodes, 2),
                         .are_others_idle = true,
                         .properties = kFlipsPlan.properties()};
  options.properties["log.roll.ms"] = std::to_string(2 * AgePlan::kDayMs);
  options.properties["log.index.interval.bytes"] = "300";
  options.properties["penstock.scrub.interval.ms"] = "40000";
  options.properties["penstock.tail.cache.bytes.max"] = "0";
  return options;
}

class Flips {
 public:
  explicit Flips(std::uint64_t seed) : cluster_(*new Cluster(seed, flips_clocks(), flips_options(seed))) {
    const auto replicas = static_cast<std::int16_t>(cluster_.options.replicas);
    writers_.push_back(std::make_unique<AgeWriter>(
        cluster_.network, kFlipsPlan,
        AgeWriter::Options{.topic = "plain", .configs = {{"retention.ms", "-1"}}, .replicas = replicas}));
    writers_.push_back(
        std::make_unique<AgeWriter>(cluster_.network, kFlipsPlan,
                                    AgeWriter::Options{.topic = "latest",
                                                       .configs = {{"cleanup.policy", "compact"}},
                                                       .has_keys = true,
                                                       .replicas = replicas}));
  }

  Outcome run() {
    for (auto& host : cluster_.hosts) cluster_.start_host(host->id());
    settle();
    for (auto& writer : writers_) writer->start();
    write(3 * kFlipsPlan.day());
    int rounds = 0;
    for (; rounds < kFlipRounds && !cluster_.has_failed(); ++rounds) run_round();
    Outcome outcome = outcome_of(cluster_, rounds);
    for (const auto& [what, count] : seen_) outcome.seen[what] = count;
    return outcome;
  }

 private:
  // What reads of one replica return, by base offset. A batch is kept from its magic byte on.
  struct Served {
    std::map<std::int64_t, base::Bytes> batches;
    std::vector<std::int64_t> unreadable;
  };

  bool is_sole() const { return cluster_.options.replicas == 1; }
  bool is_in_sync() {
    const metadata::ImagePtr image = cluster_.newest_image();
    return std::ranges::all_of(writers_, [&](const auto& writer) {
      const auto topic = image->topic(writer->topic());
      if (topic == nullptr) return writer->written().empty();
      const auto* partition = image->partition(topic->id, kafka::PartitionId(0));
      return partition != nullptr && partition->leader >= 0 &&
             std::ssize(partition->isr) == cluster_.options.replicas;
    });
  }
  void settle() {
    expect_within(
        cluster_, [this] { return cluster_.is_whole() && is_in_sync(); }, 3 * kPatience,
        "the cluster does not recover");
  }
  void write(base::Duration duration) {
    for (auto& writer : writers_) writer->wake();
    cluster_.run_for(duration);
    for (auto& writer : writers_) writer->rest();
    expect_within(
        cluster_,
        [this] { return std::ranges::all_of(writers_, [](auto& each) { return each->is_resting(); }); },
        kPatience, "a producer does not finish");
    cluster_.run_for(base::seconds(2));
  }

  void run_round() {
    Host& host = *cluster_.hosts.at(cluster_.random().below(cluster_.hosts.size()));
    const Served before = read(host, writers_[0]->topic());
    const bool is_clean = cluster_.random().below(2) == 0;
    if (is_clean) {
      host.stop();
      cluster_.run_until([&] { return !host.is_running(); }, kPatience);
    }
    if (host.is_running()) host.kill();
    cluster_.run_for(base::seconds(12));  // Its session expires.
    auto damaged = host.disk().copy(testing::SimDisk::MadeOf::kBlocks);
    const std::string where = flip_bit_of_any_kind(*damaged, cluster_.random());
    cluster_.replace_disk(host.id(), std::move(damaged), ("has a flipped bit in " + where).c_str(), false);
    ++seen_[is_clean ? "flipped bits after a clean stop" : "flipped bits after a kill"];
    if (is_sole() && where.contains("/plain-0/") && where.contains(".log ")) ++losses_allowed_;
    is_compacted_hit_ |= is_sole() && where.contains("/latest-0/") && where.contains(".log ");
    cluster_.start_host(host.id());
    settle();
    if (cluster_.has_failed()) return;
    expect_no_wrong_batch(host, before);
    write(kFlipsPlan.day());
    host.kill();
    cluster_.start_host(host.id());
    settle();
    for (auto& each : cluster_.hosts) expect_repaired(*each, before);
  }

  // Reports corruption to the broker as a fetch does.
  Served read(Host& host, const std::string& topic) {
    Served served;
    if (!host.is_ready()) return served;
    auto& replicas = *host.run()->parts().services.replicas;
    for (std::size_t i = 0; i < replicas.reactor_count(); ++i) {
      replicas.set(i).for_each([&](replication::Partition& partition) {
        if (partition.name() != topic + "-0") return;
        storage::Log& log = partition.log();
        for (kafka::Offset at = log.log_start_offset(); at < log.log_end_offset();) {
          const auto result = log.read({.from = at, .is_memory_required = true});
          if (!result) {
            served.unreadable.push_back(at.value());
            replicas.set(i).report_damage(partition.key());
          }
          ++at;
          kafka::BatchCursor cursor(result ? result->records.bytes : base::ByteSpan());
          for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
            if (!(*batch)->is_crc_valid()) complain(host, topic + " serves a batch with a wrong CRC");
            const base::ByteSpan bytes = (*batch)->bytes().subspan(kafka::kBatchMagicAt);
            served.batches[(*batch)->base_offset().value()].assign(bytes.begin(), bytes.end());
            at = std::max(at, (*batch)->next_offset());
          }
        }
      });
    }
    return served;
  }

  void expect_no_wrong_batch(Host& host, const Served& before) {
    for (const auto& [offset, bytes] : read(host, writers_[0]->topic()).batches) {
      const auto known = before.batches.find(offset);
      if (known != before.batches.end() && known->second != bytes)
        complain(host, fmt::format("the batch at offset {} has changed", offset));
    }
  }

  // Returns how many acknowledged batches of the plain topic the replica does not serve.
  int count_lost(Host& host) {
    const Served served = read(host, writers_[0]->topic());
    return static_cast<int>(std::ranges::count_if(
        writers_[0]->written(),
        [&](const AgeWriter::Written& batch) { return !served.batches.contains(batch.offset); }));
  }

  void expect_repaired(Host& host, const Served& before) {
    const auto is_repaired = [&] {
      return count_lost(host) <= losses_allowed_ &&
             (is_compacted_hit_ || read(host, writers_[1]->topic()).unreadable.empty());
    };
    for (int i = 0; i < 60 && !cluster_.has_failed() && !is_repaired(); ++i)
      cluster_.run_for(base::seconds(10));
    if (cluster_.has_failed()) return;
    if (!is_repaired())
      complain(host, fmt::format("ten minutes later it lacks {} acknowledged batches, or a compacted one",
                                 count_lost(host)));
    expect_no_wrong_batch(host, before);
    const auto& written = writers_[0]->written();
    if (std::ranges::adjacent_find(written, std::greater_equal<>(), &AgeWriter::Written::offset) !=
        written.end())
      complain(host, "an offset was acknowledged twice");
  }

  void complain(Host& host, const std::string& what) {
    cluster_.history.violation(fmt::format("node {}: {}", host.id(), what));
  }

  Cluster& cluster_;
  std::vector<std::unique_ptr<AgeWriter>> writers_;
  int losses_allowed_ = 0;
  bool is_compacted_hit_ = false;
  std::map<std::string, std::uint64_t> seen_;
};

}  // namespace

// The scenario is never freed, because work that it has posted still refers to it.
Outcome run_flips(std::uint64_t seed) { return (new Flips(seed))->run(); }

}  // namespace penstock::sim
