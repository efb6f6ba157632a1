#include "broker/server/subsystems/backups.h"

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/config_text.h"
#include "base/net/json_reply.h"
#include "base/percent_decode.h"
#include "base/text.h"
#include "broker/backup/cluster_state.h"
#include "broker/server/env/json_text.h"
#include "broker/server/env/logger.h"
#include "broker/tiering/counters.h"
#include "kafka/restore_configs.h"
#include "kafka/topic_lifecycle.h"

namespace penstock::server {

namespace {

base::Gauge restore_pending(
    "penstock_restore_pending",
    "1 while this broker rejects producers and consumers until a restore has completed.");

const base::Family restore_unfinished(base::Family::kGauge, "penstock_restore_unfinished", "topic,backup",
                                      "1 for each of up to 100 topics whose restore has not completed. The "
                                      "leader of its first partition reports it.");
const base::Family retention_held(
    base::Family::kGauge, "penstock_retention_held", "topic",
    "1 for each of up to 100 topics whose retention a completed restore has left "
    "suspended. The leader of its first partition reports it.");
const base::Family restore_gaps(
    base::Family::kGauge, "penstock_restore_gap", "backup,item,state",
    "1 for each item that is Missing or Unknown in the account of this broker's last restore, for a day.");

base::Result<std::optional<std::string>> prefix_in_query(std::string_view query) {
  constexpr std::string_view kParameter = "prefix=";
  if (query.empty()) return std::nullopt;
  if (!query.starts_with(kParameter) || query.contains('&'))
    return base::fail(base::Errc::kInvalidArgument, "The only query parameter is prefix");
  auto prefix = base::percent_decode(query.substr(kParameter.size()));
  if (!prefix) return base::fail(base::Errc::kInvalidArgument, "prefix: invalid percent-encoding");
  return prefix;
}

}  // namespace

base::Result<> BackupSubsystem::open() {
  node().services.backup_guards = &guards_;
  if (!objects_.config().is_configured()) return {};
  aio::Reactor& reactor = node().bulk();
  const kafka::StoreFactory& factory = objects_.backup_factory();
  if (objects_.has_backup_store()) {
    tiering_check_ = std::make_unique<TieringStoreCheck>(objects_.open_store(objects_.factory(), reactor),
                                                         node().environment->random());
  }
  backup_links_ = replication_.make_bulk_links("backup");
  restore_links_ = replication_.make_bulk_links("penstock-backup-restore");
  service_ = std::make_unique<backup::BackupService>(backup::BackupService::Parts{
      .reactor = reactor,
      .configs = *node().services.config,
      .random = node().environment->random(),
      .budget = transfers_.budget(),
      .backup_links = *backup_links_,
      .restore_links = *restore_links_,
      .own_store = objects_.open_store(factory, reactor),
      .root_store = objects_.open_store(factory.without_prefix(), reactor),
      .own_prefix = factory.prefix(),
      .cluster_id = node().services.cluster_id,
      .is_restore_required = config_.is_restore_required(),
      .count_store_errors = [this] { return tiering_check_ ? 0 : remote::store_error_count(); },
      .is_compaction_paused = [this, &reactor] { return guards_.is_compaction_held(reactor.now()); },
      .cut_order = {base::split_list(config_.position_topics()), base::split_list(config_.schema_topics())}});
  describer_ = std::make_unique<BackupDescriber>(objects_.open_store(factory.without_prefix(), reactor),
                                                 factory.prefix());
  return {};
}

void BackupSubsystem::start() {
  if (service_) node().bulk().post([this] { service_->start(); });
  if (tiering_check_) node().bulk().post([this] { tiering_check_->start(); });
}

aio::Task<> BackupSubsystem::stop() {
  if (service_) co_await aio::call_on(node().control(), node().bulk(), [this] { return stop_service(); });
}

aio::Task<> BackupSubsystem::stop_service() {
  service_->cancel();
  co_await backup_links_->stop(node().bulk());
  co_await restore_links_->stop(node().bulk());
  co_await service_->stop();
  co_await describer_->stop();
  if (tiering_check_) co_await tiering_check_->stop();
}

void BackupSubsystem::before_image(const metadata::MetadataImage& image) {
  const bool rejects = backup::restore_status(image, config_.is_restore_required()).rejects_clients();
  if (rejects == guards_.is_restoring()) return;
  guards_.set_restoring(rejects);
  restore_pending.set(rejects ? 1 : 0);
  if (rejects) {
    log.info("Rejecting producers and consumers until a restore has completed");
  } else {
    log.info("Accepting producers and consumers, because no restore is pending");
  }
}

// A broker confirms the hold of commits, so the other hold must already be in effect by then.
void BackupSubsystem::after_image(const metadata::MetadataImage& image) {
  const base::MonoTime now = node().control().now();
  guards_.hold_compaction(backup::live_hold(image, backup::kCompactionHold), now,
                          backup::kCompactionHoldLease);
  guards_.hold_commits(backup::live_hold(image, backup::kCommitHold), now, backup::kCommitHoldLease);
}

void BackupSubsystem::write_metrics(base::Exposition& out) const {
  constexpr int kTopicsMax = 100;
  constexpr std::int64_t kGapsShownMs = 86'400'000;
  if (!service_) return;
  const metadata::ImagePtr image = node().metadata->images().current();
  int unfinished = 0;
  int held = 0;
  for (const std::string& name : image->configured_names(metadata::ResourceType::kTopic)) {
    const std::string owner = backup::topic_config(*image, name, kafka::kReadOnlyConfig);
    const bool is_unfinished = owner.starts_with(kafka::lifecycle::kRestoreOwnerPrefix);
    const std::string hold = backup::topic_config(*image, name, kafka::kRetentionHoldConfig);
    if (!is_unfinished && base::parse_config_boolean(hold) != true) continue;
    const peers::TopicPtr topic = image->topic(name);
    if (!topic || peers::leader_of(*topic, 0) != node().id()) continue;
    if (++(is_unfinished ? unfinished : held) > kTopicsMax) continue;
    if (is_unfinished) {
      out.add_count(restore_unfinished, 1, {name, base::split(owner, '/')[1]});
    } else {
      out.add_count(retention_held, 1, {name});
    }
  }
  const auto restore = service_->last_restore();
  if (node().control().wall_ms() - restore.end_ms > kGapsShownMs) return;
  std::set<std::string> listed;
  for (const account::Entry& gap : restore.gaps) {
    if (listed.insert(gap.item).second)
      out.add_count(restore_gaps, 1, {restore.backup, gap.item, account::state_name(gap.state)});
  }
}

void BackupSubsystem::add_routes(AdminRoutes& routes) {
  const auto add = [&](const char* method, const char* path, auto handler) {
    if (!service_) {
      return routes.api.add(method, path, [](const net::HttpRequest& request) {
        if (request.target == "/v1/object-storage")
          return net::json_reply(200, {{"configured", false}, {"providers", objects::kProviders}});
        return net::json_error(409,
                               "Backups need a node with the broker role, and with "
                               "penstock.object.store.bucket or penstock.object.store.directory");
      });
    }
    routes.api.add(method, path, [this, handler](net::HttpRequest request) {
      return aio::call_on(node().control(), node().bulk(), [this, handler, request = std::move(request)] {
        return (this->*handler)(request);
      });
    });
  };
  add("GET", "/v1/object-storage", &BackupSubsystem::describe_store);
  add("GET", "/v1/backups", &BackupSubsystem::describe_backups);
  add("GET", "/v1/backups/*", &BackupSubsystem::describe_backups);
  add("POST", "/v1/backup-pins/*", &BackupSubsystem::set_pinned);
  add("DELETE", "/v1/backup-pins/*", &BackupSubsystem::set_pinned);
  add("GET", "/v1/backup-contents/*", &BackupSubsystem::describe_contents);
  add("GET", "/v1/backup-jobs", &BackupSubsystem::answer_jobs);
  add("POST", "/v1/backup-jobs", &BackupSubsystem::answer_jobs);
}

aio::Task<net::HttpReply> BackupSubsystem::describe_store(net::HttpRequest /*request*/) {
  auto described = nlohmann::ordered_json::parse(service_->describe_store().body);
  if (tiering_check_) {
    nlohmann::ordered_json backups = std::exchange(described, tiering_check_->describe());
    described["backups"] = std::move(backups);
  }
  described["providers"] = objects::kProviders;
  co_return net::json_reply(200, described);
}

aio::Task<net::HttpReply> BackupSubsystem::describe_backups(net::HttpRequest request) {
  const auto prefix = prefix_in_query(net::query_of(request));
  if (!prefix) co_return net::json_error(400, prefix.error().what());
  const std::string name(
      base::trim_start(net::path_of(request).substr(std::string_view("/v1/backups").size()), "/"));
  co_return co_await service_->describe_backups(name, *prefix);
}

aio::Task<net::HttpReply> BackupSubsystem::set_pinned(net::HttpRequest request) {
  const std::string_view path = net::path_of(request);
  return service_->set_pinned(std::string(path.substr(path.rfind('/') + 1)), request.method == "POST");
}

aio::Task<net::HttpReply> BackupSubsystem::describe_contents(net::HttpRequest request) {
  return describer_->describe(std::move(request));
}

aio::Task<net::HttpReply> BackupSubsystem::answer_jobs(net::HttpRequest request) {
  // Until the broker is ready, its metadata may be stale, and so would be the state of a restore.
  if (!node().is_ready) co_return net::json_error(503, "This broker is starting or shutting down");
  if (request.method == "GET") co_return service_->describe_jobs();
  const auto members = read_json_object(request.body);
  co_return members ? service_->start_job(*members) : net::json_error(400, members.error().what());
}

}  // namespace penstock::server
