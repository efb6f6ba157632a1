#include "tests/sim/backup_site.h"

#include <memory>
#include <utility>

#include <fmt/format.h>

#include "tests/sim/faults.h"
#include "tests/sim/scenario_parts.h"

namespace penstock::sim {

namespace {

constexpr int kJobAttemptsMax = 12;

ClusterOptions site_options(const std::string& prefix, base::Properties properties) {
  properties.merge(BackupSite::properties_for(prefix));
  // The cluster's own checks look at no partition, because the scenario compares whole topics.
  return {.nodes = BackupSite::kNodes,
          .partitions = 0,
          .replicas = BackupSite::kNodes,
          .are_others_idle = true,
          .properties = std::move(properties)};
}

aio::Task<> run_and_note(aio::Task<> task, std::shared_ptr<bool> is_done) {
  co_await std::move(task);
  *is_done = true;
}

aio::Task<> answer_into(Run* process, net::HttpRequest request,
                        std::shared_ptr<std::optional<net::HttpReply>> reply) {
  server::AdminRoutes routes;
  process->backups().add_routes(routes);
  *reply = co_await routes.api.answer(std::move(request));
}

aio::Task<> read_until_done(Client& client, std::string topic, int partition,
                            std::shared_ptr<LogContents> contents) {
  std::optional<LogContents> read;
  while (!(read = co_await read_log_contents(client, topic, partition)))
    co_await client.pause(base::seconds(1));
  *contents = std::move(*read);
}

}  // namespace

base::Properties BackupSite::properties_for(const std::string& prefix) {
  return {{"remote.log.storage.system.enable", "true"},
          {"penstock.object.store.directory", "/bucket"},
          {"penstock.object.store.prefix", prefix},
          {"remote.log.manager.task.interval.ms", "500"},
          {"rlmm.config.remote.log.metadata.topic.num.partitions", "1"},
          {"offsets.topic.num.partitions", "1"},
          {"transaction.state.log.num.partitions", "1"},
          {"log.retention.check.interval.ms", "1000"},
          {"log.cleaner.backoff.ms", "300"},
          {"log.cleaner.dedupe.buffer.size", "1048576"},
          {"log.segment.delete.delay.ms", "100"},
          {"replica.lag.time.max.ms", "3000"}};
}

BackupSite::BackupSite(std::uint64_t seed, const std::string& prefix, base::Properties defaults,
                       std::int64_t ahead_ms)
    : cluster(seed, speed_of(seed), site_options(prefix, std::move(defaults))), ahead_ms_(ahead_ms) {
  cluster.network.bucket = &bucket;
  bucket.inject = testing::random_store_faults(cluster.random(), 0);
  for (auto& host : cluster.hosts) host->set_clock({.ahead_ms = ahead_ms});
  settle();
}

void BackupSite::expect(const std::function<bool()>& condition, const std::string& otherwise) {
  if (!cluster.run_until(condition, 5 * kPatience) && !cluster.has_failed())
    cluster.history.violation(otherwise);
}

void BackupSite::run(aio::Task<> task, const std::string& what) {
  const auto is_done = std::make_shared<bool>(false);
  cluster.client->reactor().post([task = std::move(task), is_done]() mutable {
    aio::start_detached(run_and_note(std::move(task), is_done));
  });
  expect([&] { return *is_done; }, "cannot " + what);
}

void BackupSite::settle() {
  cluster.network.heal();
  for (auto& host : cluster.hosts) {
    if (!host->is_running()) cluster.start_host(host->id());
  }
  expect([this] { return cluster.is_whole() && cluster.is_spared(1); }, "a replica stays out of sync");
}

void BackupSite::kill_some() {
  ++faults_injected;
  if (cluster.random().below(3) > 0) return cluster.host(some_node(cluster)).kill();
  for (auto& host : cluster.hosts) host->kill();
}

void BackupSite::inject_fault() {
  const testing::MemoryBucket::Injector usual = bucket.inject;
  const std::uint64_t kind = cluster.random().below(5);
  faults_injected += kind < 2 ? 1 : 0;
  if (kind == 0) {
    cut_off(cluster, some_node(cluster));
  } else if (kind == 1) {
    bucket.inject = testing::random_store_faults(cluster.random(), 30);
  } else {
    kill_some();
  }
  cluster.run_for(cluster.some_time(base::seconds(5)));
  bucket.inject = usual;
  settle();
}

nlohmann::json BackupSite::call(Host& host, const Run* process, const char* method, const std::string& body) {
  Run* const current = host.run();
  if (current != process || current == nullptr) return nullptr;
  const auto reply = std::make_shared<std::optional<net::HttpReply>>();
  net::HttpRequest request;
  request.method = method;
  request.target = "/v1/backup-jobs";
  request.body = body;
  current->control().post([=] { aio::start_detached(answer_into(current, request, reply)); });
  expect([&] { return reply->has_value(); }, "the admin API does not respond");
  if (*reply && (*reply)->status == 400) cluster.history.violation("a job was rejected: " + (*reply)->body);
  return *reply && (*reply)->status < 300 ? nlohmann::json::parse((*reply)->body) : nullptr;
}

nlohmann::json BackupSite::run_job_on(Host& host, const nlohmann::json& request,
                                      const std::function<void()>& meanwhile) {
  const Run* process = host.run();
  nlohmann::json job = {{"state", "Lost"}};
  if (call(host, process, "POST", request.dump()).is_null()) return job;
  if (meanwhile) meanwhile();
  const base::MonoTime deadline = cluster.scheduler.now() + 10 * kPatience;
  do {
    cluster.run_for(base::milliseconds(100));
    const nlohmann::json listed = call(host, process, "GET", "");
    job = listed.is_null() ? nlohmann::json{{"state", "Lost"}} : listed["jobs"].back();
  } while (job["state"] == "Running" && cluster.scheduler.now() < deadline && !cluster.has_failed());
  return job;
}

nlohmann::json BackupSite::run_job(const nlohmann::json& request, int faults) {
  nlohmann::json job = {{"state", "Lost"}};
  for (int attempt = 0; attempt < kJobAttemptsMax && !cluster.has_failed(); ++attempt) {
    settle();
    job = run_job_on(cluster.host(some_node(cluster)), request, [&] {
      if (faults-- <= 0) return;
      cluster.run_for(cluster.some_time(base::milliseconds(1500)));
      inject_fault();
    });
    const std::string reason = job.value("reason", "");
    const bool may_pass = reason == "ClusterUnavailable" || reason == "StoreError" || reason == "Conflict";
    if (job["state"] != "Lost" && (!may_pass || request["action"] == "Delete")) break;
    // The lock of a killed deletion lasts for ten minutes.
    cluster.run_for(base::seconds(2 * attempt * attempt));
  }
  return job;
}

nlohmann::json BackupSite::complete_job(const nlohmann::json& request, int faults) {
  nlohmann::json job = run_job(request, faults);
  if (job["state"] != "Completed" && !cluster.has_failed())
    cluster.history.violation(fmt::format("the job {} did not complete: {}", request.dump(), job.dump()));
  return job;
}

TopicContents BackupSite::read_topic(const std::string& topic) {
  TopicContents contents;
  settle();
  if (cluster.has_failed()) return contents;
  const metadata::ImagePtr image = cluster.newest_image();
  if (!image->topic(topic)) return contents;
  contents.configs = cluster.host(1).run()->parts().services.config->topic_values(*image, topic).properties;
  for (int partition = 0; partition < image->topic(topic)->partition_count(); ++partition) {
    const auto log = std::make_shared<LogContents>();
    run(read_until_done(*cluster.client, topic, partition, log), "read " + topic);
    contents.partitions.push_back(*log);
  }
  return contents;
}

bool BackupSite::is_only_remote(const std::string& topic) {
  const replication::PartitionKey key{cluster.newest_image()->topic(topic)->id, kafka::PartitionId(0)};
  return std::ranges::all_of(cluster.hosts, [&](const auto& host) {
    replication::Partition* replica =
        host->is_ready() ? host->run()->parts().services.replicas->set_of(key).find(key) : nullptr;
    return replica != nullptr && replica->log().local_start_offset() == replica->log_end_offset();
  });
}

}  // namespace penstock::sim
