#include "tests/sim/application_site.h"

#include <memory>
#include <utility>

#include "kafka/messages/alter_partition_reassignments_request.h"
#include "kafka/messages/alter_partition_reassignments_response.h"
#include "tests/sim/faults.h"
#include "tests/sim/scenario_parts.h"

namespace penstock::sim {

namespace {

aio::Task<> add_third_replica(Client& client, std::string topic) {
  kafka::AlterPartitionReassignmentsRequest request;
  request.timeout_ms = 1000;
  request.topics.emplace_back().name = std::move(topic);
  request.topics.front().partitions.push_back({.partition_index = 0, .replicas = {{3, 2, 1}}});
  while (true) {
    const auto done = co_await client.call(client.any_broker(), request);
    if (done && done->error_code == 0 && done->responses.at(0).partitions.at(0).error_code == 0) co_return;
    co_await client.pause(base::milliseconds(200));
  }
}

}  // namespace

ApplicationSite::ApplicationSite(std::uint64_t seed)
    : site(seed, "source", {{"log.cleaner.min.cleanable.ratio", "0.01"}}, 0), seed_(seed) {
  base::Random& random = site.cluster.random();
  inputs.has_fast_clock = random.below(2) == 0;
  inputs.uses_old_transactions = random.below(3) == 0;
  has_retention = random.below(3) == 0;
  has_quick_compaction = random.below(2) == 0;
  has_skewed_brokers = random.below(3) == 0;
  for (auto& host : site.cluster.hosts) {
    if (has_skewed_brokers)
      host->set_clock({.ahead_ms = static_cast<std::int64_t>(random.below(2001)) - 1000});
  }
  is_distant = seed % 5 >= 2;
  if (is_distant) site.bucket.inject = testing::distant_store(random);
  create_topics();
  applications_.start();
  has_compacted_offsets = random.below(4) == 0;
  if (!has_compacted_offsets) return;
  site.expect([this] { return site.cluster.newest_image()->topic("__consumer_offsets") != nullptr; },
              "no job starts");
  site.run(change_config(*site.cluster.client, metadata::ResourceType::kTopic, "__consumer_offsets",
                         "segment.ms", "3000"),
           "set a config");
}

void ApplicationSite::create_topics() {
  for (const std::string name : kApplicationTopics) {
    std::map<std::string, std::string> configs;
    if (name == "profiles" || name == "connect-offsets") {
      configs = {{"cleanup.policy", "compact"}};
    } else if (site.cluster.random().below(4) == 0) {
      configs = {{"remote.storage.enable", "true"}, {"local.retention.ms", "2000"}};
    }
    if (name == "rows" && has_retention) configs["retention.bytes"] = "3000";
    if (!configs.empty() && (has_quick_compaction || !configs.contains("cleanup.policy")))
      configs["segment.ms"] = "3000";
    if (name.ends_with("-repartition")) configs["retention.ms"] = "-1";
    site.run(site.cluster.client->create_topic(name, name == "transfers" ? 2 : 1,
                                               name == "orders" ? 2 : BackupSite::kNodes, std::move(configs)),
             "create a topic");
  }
}

void ApplicationSite::run_through_fault() {
  Cluster& cluster = site.cluster;
  cluster.run_for(base::seconds(1) + cluster.some_time(base::seconds(3)));
  Host& host = cluster.host(some_node(cluster));
  const std::uint64_t kind = cluster.random().below(6);
  if (kind == 0) site.kill_some();
  if (kind == 1) host.set_blocking_max(base::milliseconds(300));
  if (kind == 2) fill_disk(cluster, host.id());
  if (kind == 3) site.run(add_third_replica(*cluster.client, "orders"), "add a replica");
  site.faults_injected += kind == 1 || kind == 2 ? 1 : 0;
  cluster.run_for(cluster.some_time(base::seconds(3)));
  host.set_blocking_max(std::nullopt);
  site.settle();
}

void ApplicationSite::stop_applications() {
  applications_.stop();
  site.expect([this] { return applications_.has_stopped(); }, "the applications do not stop");
}

std::pair<BackupSite&, nlohmann::json> ApplicationSite::restore_elsewhere(const nlohmann::json& request) {
  BackupSite& target =
      *std::make_unique<BackupSite>(seed_ + 1, "target", base::Properties(), site.wall_ms() - start_ms_)
           .release();
  if (is_distant) target.bucket.inject = testing::distant_store(target.cluster.random());
  const std::string folder = request["prefix"].get<std::string>() + "/backups/";
  for (const auto& [key, object] : site.bucket.objects) {
    if (key.starts_with(folder)) target.bucket.objects[key] = object;
  }
  return {target, target.complete_job(request, static_cast<int>(site.cluster.random().below(2)))};
}

void ApplicationSite::report(const Judgement& judgement, const BackupSite* other) {
  if (other != nullptr && other->cluster.has_failed()) {
    for (const std::string& violation : other->cluster.history.violations())
      site.cluster.history.violation("in the restored cluster: " + violation);
    return;
  }
  for (const std::string& violation : judgement.violations) site.cluster.history.violation(violation);
}

}  // namespace penstock::sim
