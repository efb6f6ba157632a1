#include "broker/server/subsystems/mirrors.h"

#include <set>
#include <vector>

#include "broker/mirror/mirror_service.h"

namespace penstock::server {

namespace {

const base::Family mirror_lag_records(base::Family::kGauge, "penstock_mirror_lag_records", "mirror",
                                      "Records that a mirror has yet to copy, as of its last contact with "
                                      "its source. Only the coordinator reports it.");
const base::Family mirror_lag_seconds(base::Family::kGauge, "penstock_mirror_lag_seconds", "mirror",
                                      "Seconds since all topics of a mirror had every record of their "
                                      "source. It also grows while the source is unreachable.");
const base::Family mirror_problems(
    base::Family::kGauge, "penstock_mirror_problems", "mirror",
    "Problems of a mirror and its topics, which `penstock mirror status` lists.");
const base::Family mirror_paused(base::Family::kGauge, "penstock_mirror_paused", "mirror",
                                 "1 while a mirror is paused.");
const base::Family mirror_partition_limit(
    base::Family::kGauge, "penstock_mirror_partition_limit_bytes_per_second", "mirror",
    "The rate to which the source's socket.send.buffer.bytes limits each partition. It is reported only "
    "while that is low and the mirror is behind.");
const base::Family mirror_gaps(
    base::Family::kGauge, "penstock_mirror_gap", "mirror,item,state",
    "1 for each item that is Missing or Unknown in a mirror's account. A planned cutover waits for these.");

}  // namespace

MirrorSubsystem::MirrorSubsystem(NodeContext& context, ReplicationSubsystem& replication,
                                 TransferSubsystem& transfers)
    : Subsystem(context, Role::kBroker, {&config_}), replication_(replication), transfers_(transfers) {}

MirrorSubsystem::~MirrorSubsystem() = default;

void MirrorSubsystem::start() {
  may_run_ = true;
  after_image(*node().metadata->images().current());
}

void MirrorSubsystem::after_image(const metadata::MetadataImage& image) {
  if (!may_run_ || service_ || !mirror::has_mirrors(image)) return;
  links_ = replication_.make_bulk_links("mirror");
  sockets_ = node().environment->transport(node().bulk());
  service_ = std::make_unique<mirror::MirrorService>(
      mirror::BrokerContext{.reactor = node().bulk(),
                            .sockets = *sockets_,
                            .random = node().environment->random(),
                            .budget = transfers_.budget(),
                            .links = *links_,
                            .replicas = *node().services.replicas,
                            .config = config_,
                            .cluster_id = node().services.cluster_id});
  node().bulk().post([this] { service_->start(); });
}

aio::Task<> MirrorSubsystem::stop() {
  may_run_ = false;
  if (service_) co_await aio::call_on(node().control(), node().bulk(), [this] { return stop_service(); });
}

aio::Task<> MirrorSubsystem::stop_service() {
  service_->cancel();
  co_await links_->stop(node().bulk());
  co_await service_->stop();
}

void MirrorSubsystem::write_metrics(base::Exposition& out) const {
  const auto mirrors = service_ ? service_->summaries() : std::vector<mirror::MirrorSummary>();
  for (const auto& mirror : mirrors) out.add_count(mirror_lag_records, mirror.lag_records, {mirror.name});
  for (const auto& mirror : mirrors)
    out.add(mirror_lag_seconds, static_cast<double>(mirror.lag_ms) / 1000, {mirror.name});
  for (const auto& mirror : mirrors) out.add_count(mirror_problems, mirror.problems, {mirror.name});
  for (const auto& mirror : mirrors) out.add_count(mirror_paused, mirror.is_paused ? 1 : 0, {mirror.name});
  for (const auto& mirror : mirrors) {
    if (mirror.send_buffer_limit)
      out.add_count(mirror_partition_limit, mirror.send_buffer_limit->bytes_per_second, {mirror.name});
  }
  for (const auto& mirror : mirrors) {
    std::set<std::string> listed;
    for (const account::Entry& gap : mirror.gaps) {
      if (listed.insert(gap.item).second)
        out.add_count(mirror_gaps, 1, {mirror.name, gap.item, account::state_name(gap.state)});
    }
  }
}

}  // namespace penstock::server
