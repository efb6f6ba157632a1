#include "broker/server/subsystems/maintenance.h"

#include <utility>

#include <nlohmann/json.hpp>

#include "broker/handlers/backup_guards.h"
#include "broker/server/env/logger.h"

namespace penstock::server {

base::Result<> MaintenanceSubsystem::open() {
  replication::ReplicaManager& replicas = *node().services.replicas;
  base::Random& random = node().environment->random();
  const base::Hash128 hash_key{.high = random.next(), .low = random.next()};
  const auto free_bytes = [this] {
    return node().environment->free_bytes(node().directory).value_or(INT64_MAX);
  };
  cleaner_ = std::make_unique<replication::LogCleaner>(
      replicas, node().control(), replication::CleanerLimits(config_), hash_key,
      replication::LogCleaner::Hooks{
          .on_damage = [this](const replication::PartitionKey& key) { scrubber_->look_at(key); },
          .free_bytes = free_bytes,
          .is_paused =
              [this](base::MonoTime now) { return node().services.backup_guards->is_compaction_held(now); }});
  auto open_replica = [this](aio::Reactor& reactor, replication::ReplicaAddress address) {
    return replication::open_replica(reactor, replication_.transport(reactor), std::move(address));
  };
  scrubber_ = std::make_unique<replication::LogScrubber>(
      replicas, node().control(),
      replication::ScrubberOptions{.disk = &node().environment->disk(),
                                   .interval = replication_.config().scrub_interval(),
                                   .open_replica = std::move(open_replica),
                                   .free_bytes = free_bytes});
  replicas.on_damage(scrubber_->alarm());
  in_effect_ = node().properties;
  return {};
}

void MaintenanceSubsystem::fit_to_memory() {
  replication::CleanerConfig config;
  if (const auto loaded = config.load(node().memory.refit(in_effect_)); !loaded) {
    log.error("Failed to apply the log cleaner's configs; keeping the previous values: {}",
              loaded.error().what());
    return;
  }
  cleaner_->set_limits(replication::CleanerLimits(config));
}

void MaintenanceSubsystem::reconfigure(const base::Properties& in_effect) {
  in_effect_ = in_effect;
  fit_to_memory();
}

void MaintenanceSubsystem::start() {
  cleaner_->start();
  scrubber_->start();
}

aio::Task<> MaintenanceSubsystem::stop() {
  co_await cleaner_->stop();
  co_await scrubber_->stop();
}

void MaintenanceSubsystem::describe(nlohmann::ordered_json& broker) const {
  constexpr std::size_t kLossesMax = 20;
  const auto report = scrubber_ ? scrubber_->report() : replication::LogScrubber::Report{};
  broker["mendedSegments"] = report.mended;
  broker["damagedSegments"] = report.segments;
  auto& losses = broker["damage"] = nlohmann::ordered_json::array();
  for (const replication::LogScrubber::Loss& loss : report.losses) {
    if (losses.size() == kLossesMax) break;
    losses.push_back({{"partition", loss.partition},
                      {"firstOffset", loss.from.value()},
                      {"lastOffset", loss.to.value() - 1},
                      {"reason", loss.reason}});
  }
}

}  // namespace penstock::server
