// A random history of writes, transactions, config changes, compaction, tiering, retention and crashes, with
// incremental backups, deletions and corrupt objects. The last backup is restored into a cluster with other
// defaults, and by topic into its source. Both must equal the source at the cut.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "tests/sim/backup_site.h"
#include "tests/sim/faults.h"
#include "tests/sim/random_writes.h"
#include "tests/sim/scenario_parts.h"

namespace penstock::sim {

namespace {

using metadata::ResourceType;
using SiteContents = std::map<std::string, TopicContents>;

constexpr std::array<const char*, 5> kBackupTopics = {"events", "profiles", "ledger", "archive", "cold"};

class BackupStory {
 public:
  explicit BackupStory(std::uint64_t seed)
      : seed_(seed),
        source_(seed, "source", {{"log.roll.ms", "1000"}, {"log.cleaner.min.cleanable.ratio", "0.01"}}, 0) {}

  Outcome run() {
    create_topics();
    for (int round = 0; round < 3 && !has_failed(); ++round) {
      change_source();
      if (round < 2) take_earlier_backup(round);
    }
    take_compared_backup();
    if (!has_failed()) restore_cluster();
    if (!has_failed()) restore_topic();
    Outcome outcome = outcome_of(source_.cluster, source_.faults_injected + target_faults_);
    outcome.seen.merge(seen_);
    return outcome;
  }

 private:
  bool has_failed() const { return source_.cluster.has_failed(); }
  Client& client() { return *source_.cluster.client; }
  int below(std::uint64_t bound) { return static_cast<int>(source_.cluster.random().below(bound)); }
  std::string some_topic() { return kBackupTopics.at(static_cast<std::size_t>(below(kBackupTopics.size()))); }
  void set(ResourceType type, const std::string& resource, const char* name, const char* value) {
    source_.run(change_config(client(), type, resource, name, value), fmt::format("set {}", name));
  }

  void create_topics() {
    const auto create = [&](const char* name, int partitions, std::map<std::string, std::string> configs) {
      source_.run(client().create_topic(name, partitions, BackupSite::kNodes, std::move(configs)),
                  "create a topic");
    };
    create("events", 1, {{"delete.retention.ms", "500"}});
    create("profiles", 1, {{"cleanup.policy", "compact"}, {"delete.retention.ms", "500"}});
    create("ledger", 2, {});
    create("archive", 1, {{"remote.storage.enable", "true"}, {"local.retention.ms", "500"}});
    create("cold", 1, {{"remote.storage.enable", "true"}, {"local.retention.ms", "90000000"}});
    // This is more than a chunk, so that later backups can reuse one.
    source_.run(produce_batches(client(), "events", 6, 80'000), "produce");
  }

  void change_source() {
    for (const char* topic : {"events", "profiles", "archive", "cold"})
      source_.run(produce_batches(client(), topic, 3 + below(8), 100), "produce");
    source_.run(transact(client(), fmt::format("producer-{}", below(2))), "run transactions");
    for (int changes = 2 + below(4); changes > 0 && !has_failed(); --changes) change_something();
  }

  void change_something() {
    switch (below(9)) {
      case 0:
        return set(ResourceType::kBroker, "", "min.insync.replicas", "2");
      case 1:
        return set(ResourceType::kBroker, "", "log.message.timestamp.type", "LogAppendTime");
      case 2:  // This is below the local retention of "cold".
        return set(ResourceType::kBroker, "", "log.retention.ms", "80000000");
      case 3:
        for (const char* broker : {"1", "2", "3"})
          set(ResourceType::kBroker, broker, "message.max.bytes", "2000000");
        return;
      case 4:
        return set(ResourceType::kTopic, below(2) == 0 ? "archive" : "ledger", "retention.bytes", "3000");
      case 5:  // A log that was once compacted is always read again, so half of the seeds leave it alone.
        if (seed_ % 2 == 0 || backups_ == 0) return;
        set(ResourceType::kTopic, "events", "cleanup.policy", "compact");
        source_.cluster.run_for(base::seconds(2));
        source_.run(produce_batches(client(), "events", 2, 10), "produce");
        source_.cluster.run_for(base::seconds(3));
        return set(ResourceType::kTopic, "events", "cleanup.policy", "delete");
      case 6:
        source_.kill_some();
        return source_.settle();
      default:
        const std::string topic = below(2) == 0 ? "archive" : some_topic();
        source_.run(delete_records_below(client(), topic, below(30)), "delete records");
    }
  }

  // Producers write during these backups, and the later ones build on them.
  void take_earlier_backup(int round) {
    const std::string name = fmt::format("earlier-{}", round);
    writer_.reactor().post([this] { aio::start_detached(produce_batches(writer_, "events", 5, 10)); });
    source_.complete_job({{"action", "Create"}, {"backup", name}}, below(2));
    ++backups_;
    if (below(3) == 0 && !has_failed()) corrupt_chunk(name);
    if (round > 0 && below(2) == 0)
      source_.run_job({{"action", "Delete"}, {"backup", "earlier-0"}}, below(2));
  }

  void corrupt_chunk(const std::string& backup) {
    for (auto& [key, object] : source_.bucket.objects) {
      if (key.starts_with("source/backups/") && key.ends_with(".log")) ++object.content.back();
    }
    ++seen_["backups with corrupt objects"];
    const nlohmann::json job = source_.run_job({{"action", "Verify"}, {"backup", backup}}, 0);
    if (job.value("reason", "") != "BackupCorrupt" && !has_failed())
      source_.cluster.history.violation("a corrupt backup was verified: " + job.dump());
  }

  static SiteContents read_all(BackupSite& site) {
    SiteContents contents;
    for (const char* topic : kBackupTopics) contents[topic] = site.read_topic(topic);
    return contents;
  }

  // The cut is known if the source is the same before and after the backup.
  void take_compared_backup() {
    for (int attempt = 0; attempt < 10 && !has_failed(); ++attempt) {
      source_.cluster.run_for(base::seconds(6));
      backup_ = fmt::format("compared-{}", attempt);
      at_cut_ = read_all(source_);
      source_.complete_job({{"action", "Create"}, {"backup", backup_}}, attempt == 0 ? below(2) : 0);
      if (read_all(source_) == at_cut_) return;
    }
    if (!has_failed()) source_.cluster.history.violation("the source keeps changing without producers");
  }

  static bool deletes_by_itself(const TopicContents& topic) {
    return topic.configs.at("cleanup.policy") != "delete" || topic.configs.at("retention.bytes") != "-1";
  }

  void compare(const std::string& name, TopicContents wanted, const TopicContents& restored,
               bool are_records_kept) {
    History& history = source_.cluster.history;
    if (wanted.configs.at("retention.ms") == "80000000" &&
        wanted.configs.at("local.retention.ms") == "90000000")
      wanted.configs["local.retention.ms"] = "-2";
    if (restored.partitions.size() != wanted.partitions.size())
      return history.violation(name + " was not restored");
    for (const auto& [config, value] : wanted.configs) {
      if (restored.configs.at(config) != value)
        history.violation(
            fmt::format("{} has {}={} instead of {}", name, config, restored.configs.at(config), value));
    }
    for (std::size_t i = 0; are_records_kept && i < wanted.partitions.size(); ++i) {
      const std::string difference = wanted.partitions[i].difference(restored.partitions[i]);
      if (!difference.empty()) history.violation(fmt::format("the restored {}-{} {}", name, i, difference));
    }
  }

  void restore_cluster() {
    base::Properties defaults = {
        {"log.cleanup.policy", "compact"}, {"log.retention.ms", "1000"}, {"message.max.bytes", "500000"}};
    if (below(2) == 0) defaults = {{"log.retention.bytes", "100"}, {"compression.type", "lz4"}};
    BackupSite& target =
        *std::make_unique<BackupSite>(seed_ + 1, "target", defaults, source_.wall_ms() - start_ms_).release();
    for (const auto& [key, object] : source_.bucket.objects) {
      if (key.starts_with("source/backups/")) target.bucket.objects[key] = object;
    }
    const bool is_held = below(3) > 0;
    target.complete_job(
        {{"action", "Restore"}, {"backup", backup_}, {"prefix", "source"}, {"suspendRetention", is_held}},
        below(3));
    for (auto& host : target.cluster.hosts) host->kill();
    target.settle();
    target.cluster.run_for(base::seconds(below(5)));
    if (!target.cluster.has_failed())
      target.expect([&] { return target.is_only_remote("archive"); },
                    "a replica keeps a tiered topic on its disk");
    const SiteContents restored = read_all(target);
    if (is_held && !target.cluster.has_failed()) check_release(target);
    target_faults_ = target.faults_injected;
    for (const std::string& violation : target.cluster.history.violations())
      source_.cluster.history.violation("in the restored cluster: " + violation);
    for (const auto& [name, wanted] : at_cut_) {
      if (!has_failed()) compare(name, wanted, restored.at(name), is_held || !deletes_by_itself(wanted));
    }
  }

  static void check_release(BackupSite& target) {
    target.complete_job({{"action", "ReleaseRetention"}}, 0);
    const metadata::ImagePtr image = target.cluster.newest_image();
    for (const char* topic : kBackupTopics) {
      for (const auto& [name, value] : image->configs({ResourceType::kTopic, topic})) {
        if (name.starts_with("penstock."))
          target.cluster.history.violation(fmt::format("{} keeps {}", topic, name));
      }
    }
  }

  // A producer tries to write to the topic until it succeeds.
  aio::Task<> intrude() {
    while (!has_intruded_ && is_intruding_) {
      has_intruded_ = co_await produce_once(writer_, "copy", 1);
      co_await writer_.pause(base::milliseconds(100));
    }
  }

  void restore_topic() {
    const std::string name = some_topic();
    TopicContents wanted = at_cut_.at(name);
    nlohmann::json request = {{"action", "RestoreTopics"},
                              {"backup", backup_},
                              {"topics", name + ":copy"},
                              {"suspendRetention", true}};
    if (const auto& entries = wanted.partitions.front().entries; below(3) > 0 && !entries.empty()) {
      const std::int64_t until_ms = entries[static_cast<std::size_t>(below(entries.size()))].timestamp;
      request["untilMs"] = until_ms;
      for (LogContents& log : wanted.partitions) log = log.until(until_ms);
    }
    const bool exists = below(3) == 0;
    if (exists)
      source_.run(
          client().create_topic("copy", static_cast<int>(wanted.partitions.size()), BackupSite::kNodes, {}),
          "create a topic");
    is_intruding_ = below(2) == 0;
    const bool has_intruder = is_intruding_;
    writer_.reactor().call_after(source_.cluster.some_time(base::milliseconds(500)),
                                 [this] { aio::start_detached(intrude()); });
    const nlohmann::json job = source_.run_job(request, below(3));
    if (job["state"] != "Completed" && (!exists || !has_intruder || job.value("reason", "") != "TopicExists"))
      return source_.cluster.history.violation("the topic restore did not complete: " + job.dump());
    if (has_intruder) source_.expect([this] { return has_intruded_; }, "the topic stays read-only");
    TopicContents restored = source_.read_topic("copy");
    if (job["state"] != "Completed" || has_failed())
      return void(++seen_["topics that a producer filled first"]);
    if (has_intruder) drop_intruder(wanted.partitions.front().end, restored.partitions.front());
    if (job.value("account", nlohmann::json()).dump().contains("come from the backup")) {
      ++seen_["compacted topics with the values of an earlier backup"];
      drop_compacted(wanted.partitions.front(), restored.partitions.front());
    }
    compare("copy", wanted, restored, true);
  }

  // An earlier backup brings back records that compaction has removed from the source.
  static void drop_compacted(const LogContents& source, LogContents& log) {
    std::erase_if(log.entries, [&](const LogContents::Entry& entry) {
      return entry.offset < source.end &&
             !std::ranges::binary_search(source.entries, entry.offset, {}, &LogContents::Entry::offset);
    });
  }

  // Its records may only follow the restored ones and their abort markers.
  static void drop_intruder(std::int64_t restored_end, LogContents& log) {
    while (!log.entries.empty() && log.entries.back().offset >= restored_end &&
           log.entries.back().kind == LogContents::Entry::Kind::kPlain) {
      log.last_stable = std::min(log.last_stable, log.end = log.entries.back().offset);
      log.entries.pop_back();
    }
  }

  const std::uint64_t seed_;
  BackupSite source_;
  const std::int64_t start_ms_ = source_.wall_ms() - 10'000;  // The target's clock must not be behind.
  Client writer_{source_.cluster.network, "writer", BackupSite::kNodes};
  std::string backup_;
  SiteContents at_cut_;
  int backups_ = 0;
  int target_faults_ = 0;
  bool is_intruding_ = false;
  bool has_intruded_ = false;
  std::map<std::string, std::uint64_t> seen_;
};

}  // namespace

// The scenario is never freed, because tasks that it has posted still refer to it.
Outcome run_backups(std::uint64_t seed) { return std::make_unique<BackupStory>(seed).release()->run(); }

}  // namespace penstock::sim
