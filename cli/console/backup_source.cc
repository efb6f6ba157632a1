#include "cli/console/backup_source.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/aio/sleep.h"
#include "cli/client/client_config.h"
#include "cli/rebalance/managed.h"
#include "operator/kube/http_client.h"
#include "operator/resources/backup/backup_rows.h"
#include "operator/resources/backup/backup_summary.h"
#include "operator/resources/desired/console_status.h"

namespace penstock::console {
namespace {

using resources::BackupSummary;

constexpr base::Duration kSummaryAgeMin = base::seconds(2);
constexpr base::Duration kBucketSummaryAgeMin = base::seconds(30);
constexpr base::Duration kSummaryAgeMax = base::seconds(300);
// A page waits for these requests, and so does a console that is stopping.
constexpr base::Duration kResourceRequestTimeout = base::seconds(5);
constexpr base::Duration kBucketListTimeout = base::seconds(30);
// A ConfigMap holds no more.
constexpr std::size_t kSummaryFileBytesMax = 1 << 20;

// The arguments outlive the call.
aio::Task<> add_resources(kube::KubeClient& client, const kube::Json& cluster, BackupSummary::List list,
                          BackupSummary& summary) {
  const bool is_backups = list == BackupSummary::List::kBackups;
  const kube::Kind kind = is_backups ? kube::kKafkaBackupKind : kube::kKafkaRestoreKind;
  const kube::PageCallback add_page = [&](const kube::Json& items, bool is_first) {
    if (is_first) summary.clear(list);
    for (const kube::Json& item : items) {
      if (kube::text_at(item, "/spec/clusterRef/name") != kube::name_of(cluster)) continue;
      summary.add(list, is_backups ? resources::row_of_backup_resource(item)
                                   : resources::row_of_restore_resource(item));
    }
  };
  const auto listed = co_await client.list_pages(kind, {.ns = kube::namespace_of(cluster)}, add_page);
  if (!listed) summary.add_problem(fmt::format("Failed to list {}s: {}", kind.kind, listed.error().what()));
}

// Adds the result of the last of `jobs` that has verified the backup.
kube::Json row_with_verification(const kube::Json& backup, const kube::Json& jobs) {
  kube::Json row = resources::row_of_stored_backup(backup);
  std::string failure;
  for (const kube::Json& job : jobs) {
    // An earlier job has verified another backup of the same name.
    if (kube::text_at(job, "/action") != "Verify" ||
        kube::text_at(job, "/backup") != kube::text_at(backup, "/name") ||
        kube::number_at(job, "/startTimeMs", 0) < kube::number_at(backup, "/timeMs", 0))
      continue;
    // Any other failure says nothing about the backup.
    const bool is_corrupt = kube::text_at(job, "/reason") == "BackupCorrupt";
    if (!is_corrupt && kube::text_at(job, "/state") != "Completed") continue;
    row["verification"] = is_corrupt ? "Failed" : "Passed";
    failure = kube::text_at(job, "/message");
  }
  if (!failure.empty()) row["notes"].push_back(failure);
  return row;
}

}  // namespace

BackupSource::BackupSource(cli::backups::Runtime runtime, const BalancingOrigin& status)
    : runtime_(runtime), ns_(status.ns) {
  if (!status.file.empty())
    file_ = std::filesystem::path(status.file).replace_filename(resources::kConsoleBackupsKey);
  if (!status.credentials) return;
  kube_ = std::make_unique<kube::HttpKubeClient>(
      runtime.reactor, runtime.random, *status.credentials,
      kube::HttpClientOptions{.call_timeout = kResourceRequestTimeout, .attempts_max = 1});
}

BackupSource::~BackupSource() = default;

base::Result<> BackupSource::use_admin_port(cli::backups::BrokerSettings settings) {
  settings.list_timeout = kBucketListTimeout;
  TRY_ASSIGN(broker_, cli::backups::open_broker_target(runtime_, settings, following_));
  return {};
}

aio::Task<> BackupSource::stop() {
  if (kube_) co_await kube_->stop();
}

aio::Task<base::Result<view::Json>> BackupSource::read(std::string cluster_id) {
  if (!broker_ && !kube_ && file_.empty()) co_return view::Json{{"source", "None"}};
  const base::MonoTime began_at = runtime_.reactor.now();
  if (began_at >= refreshes_at_ || cluster_id != cluster_id_) {
    auto reading = broker_ ? read_broker(cluster_id) : kube_ ? read_resources(cluster_id) : read_file();
    const base::Result<view::Json> summary = co_await std::move(reading);
    summary_json_ =
        summary ? base::Result<std::string>(view::text_of(*summary)) : base::fail(summary.error());
    cluster_id_ = std::move(cluster_id);
    const base::MonoTime now = runtime_.reactor.now();
    const base::Duration age_min = broker_ && summary ? kBucketSummaryAgeMin : kSummaryAgeMin;
    refreshes_at_ = now + std::clamp<base::Duration>(10 * (now - began_at), age_min, kSummaryAgeMax);
  }
  if (!summary_json_) co_return base::fail(summary_json_.error());
  co_return kube::parse_json(*summary_json_);
}

aio::Task<base::Result<view::Json>> BackupSource::read_file() {
  const base::Result<std::string> text = co_await aio::run_blocking(
      runtime_.reactor, [this] { return cli::read_file_up_to(file_, kSummaryFileBytesMax); });
  if (!text) co_return base::fail(text.error().context("the operator has not passed them to the console"));
  CO_TRY_ASSIGN(view::Json json, kube::parse_json(*text));
  if (!json.is_object()) co_return base::fail(base::Errc::kCorrupt, file_ + " is not a JSON object");
  json["source"] = "Operator";
  co_return json;
}

aio::Task<base::Result<view::Json>> BackupSource::read_resources(std::string cluster_id) {
  CO_TRY_ASSIGN(const kube::Json cluster, co_await cli::find_cluster_by_id(*kube_, ns_, cluster_id));
  BackupSummary summary;
  co_await add_resources(*kube_, cluster, BackupSummary::List::kBackups, summary);
  co_await add_resources(*kube_, cluster, BackupSummary::List::kRestores, summary);
  view::Json json = summary.to_json(kube::object_at(cluster, "/spec"), kube::object_at(cluster, "/status"));
  json["source"] = "Resources";
  co_return json;
}

aio::Task<base::Result<view::Json>> BackupSource::read_broker(std::string cluster_id) {
  // Permissions in one cluster must not reveal the backups of another.
  CO_TRY_ASSIGN(const kube::Json cluster, co_await broker_->get("/v1/cluster"));
  if (kube::text_at(cluster, "/clusterId") != cluster_id)
    co_return base::fail(base::Errc::kConflict, "--admin-url belongs to a broker of another cluster");
  CO_TRY_ASSIGN(const kube::Json storage, co_await broker_->get("/v1/object-storage"));
  const bool has_storage = kube::flag_at(storage, "/configured");
  BackupSummary summary;
  if (has_storage) {
    const auto jobs = co_await broker_->get("/v1/backup-jobs");
    if (!jobs) summary.add_problem("Failed to list the restores and verifications: " + jobs.error().what());
    const kube::Json response = jobs.value_or(kube::Json());
    if (const auto backups = co_await broker_->list("")) {
      for (const kube::Json& backup : *backups)
        summary.add(BackupSummary::List::kBackups,
                    row_with_verification(backup, kube::list_at(response, "/jobs")));
    } else {
      summary.add_problem("Failed to list the backups: " + backups.error().what());
    }
    for (const kube::Json& job : kube::list_at(response, "/jobs")) {
      if (kube::text_at(job, "/action").starts_with("Restore") && !kube::flag_at(job, "/dryRun"))
        summary.add(BackupSummary::List::kRestores, resources::row_of_restore_job(job));
    }
  }
  view::Json json = summary.to_json();
  json["hasStorage"] = has_storage;
  json["location"] = kube::text_at(storage, "/backups/location", kube::text_at(storage, "/location"));
  json["source"] = "Broker";
  co_return json;
}

}  // namespace penstock::console
